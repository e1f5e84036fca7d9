//! Renders the charts and examples as other tools do: Flux and Argo CD from Git, and Helm as dependencies of another
//! chart.

use super::manifests::CHARTS;
use super::manifests::Kubeconform;
use anyhow::{Context as _, Result, bail, ensure};
use local_cluster::build::operator;
use local_cluster::build::toolchains::go;
use local_cluster::{digest, exec, paths};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use tempfile::TempDir;

const VERSION: &str = env!("CARGO_PKG_VERSION");
/// Its files are only complete after `kubectl kustomize`.
pub const REPOSITORY: &str = "examples/gitops/repository";

/// The repository as Flux fetches it: without symbolic links.
pub struct Checkout {
    root: TempDir,
    helm: PathBuf,
}

struct Release<'a> {
    name: &'a str,
    namespace: &'a str,
    values: Option<&'a Value>,
}

impl Checkout {
    pub fn new(helm: &Path) -> Result<Self> {
        let root = tempfile::tempdir()?;
        let mut copy = Command::new("cp");
        exec::quietly(
            copy.args(["-R", "charts", "crds", "examples"])
                .arg(root.path())
                .current_dir(paths::repository()),
        )?;
        exec::quietly(Command::new("find").arg(root.path()).args(["-type", "l", "-delete"]))?;

        Ok(Self {
            root,
            helm: helm.to_owned(),
        })
    }

    /// Checks that an example installs the definitions, an operator whose image can be pulled, and a cluster.
    pub fn example(&self, name: &str, kubeconform: &Kubeconform) -> Result<()> {
        let text = fs::read_to_string(self.root.path().join("examples/gitops").join(name))?;
        let rendered: Vec<String> = objects(&text)?
            .iter()
            .map(|object| self.render(object))
            .collect::<Result<_>>()?;
        let rendered = rendered.join("\n---\n");

        kubeconform.accepts(&rendered)?;
        for kind in ["CustomResourceDefinition", "Deployment", "ProductionKafka"] {
            ensure!(rendered.contains(&format!("\nkind: {kind}\n")), "it installs no {kind}");
        }
        ensure!(
            !rendered.contains(operator::REPOSITORY),
            "it doesn't set image.repository"
        );
        Ok(())
    }

    fn render(&self, object: &Value) -> Result<String> {
        let text = |pointer: &str| {
            object
                .pointer(pointer)
                .and_then(Value::as_str)
                .with_context(|| format!("{pointer} in {object}"))
        };
        let folder = |pointer: &str| text(pointer).map(|path| self.root.path().join(path));

        match text("/kind")? {
            "GitRepository" => Ok(String::new()),
            "Kustomization" => kustomize(&folder("/spec/path")?),
            "HelmRelease" => {
                let release = Release {
                    name: text("/spec/releaseName")?,
                    namespace: text("/spec/targetNamespace")?,
                    values: object.pointer("/spec/values"),
                };
                self.template(&self.with_revision(&folder("/spec/chart/spec/chart")?)?, &release)
            }
            "Application" => {
                let source = folder("/spec/source/path")?;
                if let Ok(file) = text("/spec/source/directory/include") {
                    return Ok(fs::read_to_string(source.join(file))?);
                }

                // The names of the definitions don't depend on the release.
                let name = if source.ends_with("productionkafka-crds") {
                    text("/metadata/name")?
                } else {
                    text("/spec/source/helm/releaseName")?
                };
                let release = Release {
                    name,
                    namespace: text("/spec/destination/namespace")?,
                    values: object.pointer("/spec/source/helm/valuesObject"),
                };
                self.template(&source, &release)
            }
            kind => bail!("this check doesn't know how a {kind} is rendered"),
        }
    }

    /// Flux packages a chart from Git with the commit in its version.
    fn with_revision(&self, chart: &Path) -> Result<PathBuf> {
        let version = format!("{VERSION}+0123456789ab");
        let mut package = Command::new(&self.helm);
        package.args(["package", "--version", &version]).arg(chart);
        exec::quietly(package.current_dir(self.root.path().join("charts")))?;
        Ok(format!("{}-{version}.tgz", chart.display()).into())
    }

    fn template(&self, chart: &Path, release: &Release<'_>) -> Result<String> {
        let mut helm = Command::new(&self.helm);
        helm.args(["template", release.name]).arg(chart);
        helm.args([
            "--namespace",
            release.namespace,
            "--kube-version=1.33.5-eks-1",
            "--include-crds",
            "--values",
            "-",
        ]);
        exec::output_with_input(&mut helm, &release.values.map_or_default(Value::to_string))
    }

    /// Checks that the operator's pod gets a short toleration for each taint of a lost node that the values don't cover.
    pub fn tolerations(&self) -> Result<()> {
        let chart = self.root.path().join("charts/productionkafka");
        for (given, expected) in [
            (json!([]), 2),
            (json!([{"operator": "Exists", "effect": "NoSchedule"}]), 2),
            (
                json!([{"key": "node.kubernetes.io/unreachable", "operator": "Exists"}]),
                1,
            ),
            (json!([{"operator": "Exists"}]), 0),
        ] {
            let values = json!({"tolerations": given});
            let release = Release {
                name: "productionkafka",
                namespace: "platform",
                values: Some(&values),
            };
            let found = self
                .template(&chart, &release)?
                .matches("tolerationSeconds: 30")
                .count();
            ensure!(
                found == expected,
                "{values} gives {found} short tolerations instead of {expected}"
            );
        }
        Ok(())
    }

    /// Checks a chart that has all three as dependencies, with conditions, global values, and with or without an alias.
    pub fn as_dependencies(&self, kubeconform: &Kubeconform) -> Result<()> {
        for alias in ["productionkafka", "kafkaOperator"] {
            let mut values = serde_json::Map::from_iter([("global".to_owned(), json!({"team": "platform"}))]);
            let dependencies = CHARTS.map(|chart| {
                let alias = if chart == "productionkafka" { alias } else { chart };
                values.insert(alias.to_owned(), json!({"enabled": true}));
                json!({"name": chart, "alias": alias, "version": VERSION, "condition": format!("{alias}.enabled")})
            });
            let chart =
                json!({"apiVersion": "v2", "name": "platform", "version": "1.0.0", "dependencies": dependencies});

            let folder = tempfile::tempdir()?;
            fs::write(folder.path().join("Chart.yaml"), chart.to_string())?;
            exec::quietly(
                Command::new("cp")
                    .arg("-R")
                    .arg(paths::repository().join("charts"))
                    .arg(folder.path()),
            )?;

            let rendered = self.template(
                folder.path(),
                &Release {
                    name: "productionkafka",
                    namespace: "platform",
                    values: Some(&values.into()),
                },
            )?;
            kubeconform.accepts(&rendered)?;
            has_valid_names(&rendered)?;
        }
        Ok(())
    }
}

/// Checks that references follow a `namePrefix`, and that a patch keeps the other items of a list.
pub fn overlays(kubeconform: &Kubeconform) -> Result<()> {
    for (overlay, lines) in [
        ("staging", ["cluster: staging-orders", "topicName: payments"]),
        ("production", ["name: scram", "name: mtls"]),
    ] {
        let rendered = kustomize(&paths::repository().join(REPOSITORY).join("overlays").join(overlay))?;
        kubeconform.accepts(&rendered)?;
        ensure!(
            lines.iter().all(|line| rendered.contains(line)),
            "{overlay} lacks one of {lines:?}"
        );
    }
    Ok(())
}

/// Flux writes a `kustomization.yaml` for a folder that has none.
fn kustomize(folder: &Path) -> Result<String> {
    let file = folder.join("kustomization.yaml");
    if !file.exists() {
        let files = digest::files(folder)?;
        let names: Vec<_> = files.iter().filter_map(|file| file.strip_prefix(folder).ok()).collect();
        fs::write(file, json!({"resources": names}).to_string())?;
    }
    exec::output(Command::new(go::one("kubectl")?).arg("kustomize").arg(folder))
}

fn objects(yaml: &str) -> Result<Vec<Value>> {
    let documents = yaml.split("\n---\n").filter(|text| text.contains("\nkind: "));
    documents.map(|text| Ok(serde_saphyr::from_str(text)?)).collect()
}

fn has_valid_names(yaml: &str) -> Result<()> {
    let mut seen = BTreeSet::new();
    for object in objects(yaml)? {
        let text = |field: &str| object.pointer(field).map_or_default(Value::to_string);
        let kind = text("/kind");
        let name = text("/metadata/name");

        ensure!(name == name.to_lowercase(), "{kind} {name} has capital letters");
        ensure!(seen.insert(format!("{kind} {name}")), "{kind} {name} is rendered twice");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A tool that deletes the namespace erases the cluster's volumes and CAs, whatever protects them.
    #[test]
    fn argo_cd_and_flux_keep_the_namespaces_of_the_examples() {
        let mut count = 0;

        for (file, text) in crate::checks::examples().unwrap() {
            for namespace in objects(&text)
                .unwrap()
                .iter()
                .filter(|object| object["kind"] == "Namespace")
            {
                let annotations = &namespace["metadata"]["annotations"];
                assert_eq!(
                    annotations["argocd.argoproj.io/sync-options"], "Prune=false,Delete=false",
                    "{file}"
                );
                assert_eq!(annotations["kustomize.toolkit.fluxcd.io/prune"], "disabled", "{file}");
                count += 1;
            }
        }

        assert_ne!(count, 0);
    }

    #[test]
    fn the_chart_has_a_copy_of_the_example() {
        assert_eq!(
            include_str!("../../../../../charts/productionkafka/files/dev.yaml"),
            include_str!("../../../../../examples/dev.yaml")
        );
    }
}
