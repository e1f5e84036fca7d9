//! `render`: prints the objects that the operator would create for a resource, from the file alone. Values that are
//! random or assigned by Kubernetes have placeholders: cluster id, directory ids, certificates and addresses. Secrets
//! aren't printed.

use super::flags::ManifestFlag;
use super::manifests::offline::{self, OfflineError, Source};
use super::manifests::yaml::YamlError;
use productionkafka_decisions::model::state::next_state::StateInput;
use productionkafka_decisions::model::validate::is_reference;
use productionkafka_decisions::model::{Cluster, ObservedListeners};
use productionkafka_decisions::render::input::Input;
use productionkafka_decisions::render::{self, DEFAULT_OPERATOR_IMAGE, DesiredObject};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// Arguments of `render`.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    source: Source,
    #[command(flatten)]
    output: ManifestFlag,
    /// Image of the operator, whose binary prepares each pod.
    #[arg(long, env = "OPERATOR_IMAGE", default_value = DEFAULT_OPERATOR_IMAGE, value_parser = image)]
    operator_image: String,
}

fn image(text: &str) -> Result<String, String> {
    if is_reference(text) {
        Ok(text.to_owned())
    } else {
        Err("isn't an image, such as registry/path:tag".to_owned())
    }
}

#[derive(Debug, thiserror::Error)]
pub enum RenderError {
    #[error(transparent)]
    Offline(#[from] OfflineError),
    #[error(transparent)]
    Yaml(#[from] YamlError),
}

/// Prints one YAML document for each object.
pub fn run(args: &Args) -> Result<(), RenderError> {
    let cluster = offline::cluster(&args.source)?;
    for child in rendered_objects(&cluster, &args.operator_image, &args.source.zones) {
        args.output.print(&document(&child, &cluster))?;
    }
    Ok(())
}

fn rendered_objects(cluster: &Cluster, operator_image: &str, zones: &[String]) -> Vec<DesiredObject> {
    let plan = StateInput {
        names: &cluster.names,
        pools: &cluster.pools,
        zones,
    };
    // Placeholder ids that are distinct and the same on every run.
    let mut count = 0_u8;
    let state = plan.complete(None, &mut || {
        count = count.wrapping_add(1);
        [count; 16]
    });

    render::desired_objects(&Input {
        cluster,
        state: &state,
        operator_image,
        operator_namespace: None,
        metrics_from: &[],
        certificates: &BTreeMap::new(),
        withhold_voters: &BTreeSet::new(),
        addresses: &ObservedListeners {
            free_aliases: cluster.bootstrap_aliases.iter().cloned().collect(),
            ..ObservedListeners::default()
        },
    })
}

/// The object without its owner reference, because the owner doesn't exist.
fn document(child: &DesiredObject, cluster: &Cluster) -> Value {
    let mut body = child.body.clone();
    if let Some(metadata) = body.get_mut("metadata").and_then(Value::as_object_mut) {
        metadata.remove("ownerReferences");
        metadata
            .entry("namespace")
            .or_insert_with(|| json!(cluster.names.namespace));
    }
    body
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;

    #[test]
    fn every_example_renders_the_same_each_time() {
        for file in ["minimal.yaml", "production.yaml"] {
            let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("examples").join(file);
            let cluster = offline::of_path(&path).unwrap();

            let twice = [0, 1].map(|_| rendered_objects(&cluster, "operator:1", &["a".to_owned()]));
            let [first, second] =
                twice.map(|all| all.iter().map(|child| document(child, &cluster)).collect::<Vec<_>>());
            assert_eq!(first, second, "{file}");

            let sets = first.iter().filter(|object| object["kind"] == "StatefulSet");
            let nodes = cluster.brokers() + cluster.controllers();
            let combined = cluster
                .pools
                .iter()
                .filter(|pool| pool.roles.broker && pool.roles.controller);
            let combined_nodes: i32 = combined.map(|pool| pool.replicas).sum();
            assert_eq!(i32::try_from(sets.count()).unwrap(), nodes - combined_nodes, "{file}");

            for object in &first {
                assert_ne!(object["kind"], "Secret");
                assert!(object["metadata"]["name"].is_string() && object["metadata"]["namespace"].is_string());
                assert!(object["metadata"].get("ownerReferences").is_none());
            }
        }
    }
}
