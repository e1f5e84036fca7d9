//! Runs tests on the caller's own cluster without side effects: it uses the caller's images, leaves existing
//! namespaces alone, and deletes what was created.

use super::context::MARK;
use super::{Context, RELEASE, install};
use anyhow::{Context as _, Result, bail};

/// Prints which cluster is used. Fails if one of the namespaces exists and was not created by this program.
pub fn arrive(context: &Context, namespaces: &[&str]) -> Result<()> {
    let current = context
        .kubectl(&["config", "current-context"])
        .context("read the current context of KUBECONFIG")?;
    let server = [
        "config",
        "view",
        "--minify",
        "-o",
        "jsonpath={.clusters[0].cluster.server}",
    ];
    println!("using the context {} at {}", current.trim(), context.kubectl(&server)?);

    for namespace in namespaces {
        let found = context.kubectl(&["get", "namespace", namespace, "--ignore-not-found", "-o", "json"])?;
        if !found.trim().is_empty() && !found.contains(MARK) {
            bail!("namespace {namespace} is there already and was not made by this program: use another cluster");
        }
    }
    Ok(())
}

/// Deletes what was created: first the resources, while the operator still runs, then the operator. The CRDs stay,
/// because deleting them would delete all resources of their kinds in the cluster.
pub fn leave(context: &Context, namespaces: &[&str]) -> Result<()> {
    let resource_namespaces = namespaces.iter().filter(|name| **name != install::NAMESPACE);
    for namespace in resource_namespaces {
        context.delete_namespace(namespace)?;
    }

    if namespaces.contains(&install::NAMESPACE) {
        for release in [RELEASE, "productionkafka-crds"] {
            install::uninstall(context, release, install::NAMESPACE)?;
        }
        context.delete_namespace(install::NAMESPACE)?;
    }

    println!("removed: {}", namespaces.join(", "));
    Ok(())
}

/// Shell commands that do the same as [`leave`].
pub fn how_to_leave(namespaces: &[&str]) -> String {
    let others: Vec<&str> = namespaces
        .iter()
        .copied()
        .filter(|name| *name != install::NAMESPACE)
        .collect();
    let delete_clusters = |namespace: &&str| {
        let names = r"'{range .items[*]}{.metadata.labels.productionkafka\.dev/cluster},{end}'";
        format!(
            "kubectl -n {namespace} delete pk --all && kubectl annotate --overwrite namespace {namespace} \
             productionkafka.dev/allow-deletion=$(kubectl -n {namespace} get secrets -o jsonpath={names})"
        )
    };
    let mut lines: Vec<String> = others.iter().map(delete_clusters).collect();
    lines.push(format!(
        "kubectl delete namespace --ignore-not-found {}",
        others.join(" ")
    ));

    if namespaces.contains(&install::NAMESPACE) {
        let system = install::NAMESPACE;
        lines.push(format!("helm uninstall -n {system} {RELEASE} productionkafka-crds"));
        lines.push(format!("kubectl delete namespace {system}"));
    }
    lines.join("\n  ")
}

#[cfg(test)]
mod tests {
    use crate::images::operator_image;
    use crate::images::with_kafka_image;
    use local_cluster::args::Images;
    use local_cluster::args::Target;

    fn target(use_current_context: bool, image: &str) -> Target {
        let images = Images {
            operator_image: Some(image.to_owned()),
            kafka_image: Some(image.to_owned()),
        };
        Target {
            name: "local".to_owned(),
            use_current_context,
            images,
        }
    }

    #[test]
    fn an_image_is_split_into_repository_and_tag_or_digest() {
        let values = |image| operator_image(&target(true, image));
        assert_eq!(values("r:5000/o:1"), "image: {repository: \"r:5000/o\", tag: \"1\"}\n");
        assert_eq!(values("r:5000/o"), "image: {repository: \"r:5000/o\"}\n");
        assert_eq!(
            values("r/o@sha256:ab"),
            "image: {repository: \"r/o\", digest: \"sha256:ab\"}\n"
        );
        assert_eq!(operator_image(&target(false, "r/o")), "");
    }

    #[test]
    fn clusters_and_pods_get_the_chosen_kafka_image() {
        let yaml = "kind: Namespace\n---\nkind: ProductionKafka\nspec:\n  version: 4.4.0\n---\nkind: Pod\nspec:\n  \
            containers: [{image: docker.io/apache/kafka:4.4.0}]\n";
        let changed = with_kafka_image(&target(true, "r/k:1"), yaml);
        assert_eq!(
            changed,
            "kind: Namespace\n---\nkind: ProductionKafka\nspec:\n  image: r/k:1\n  version: 4.4.0\n---\n\
            kind: Pod\nspec:\n  containers: [{image: r/k:1}]\n"
        );
        assert_eq!(with_kafka_image(&target(false, "r/k:1"), yaml), yaml);
    }
}
