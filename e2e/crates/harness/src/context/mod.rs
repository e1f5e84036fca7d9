//! Access to the cluster under test: kubectl and Helm, waiting for conditions, the audit log, and installing the
//! operator. All functions work on a local cluster and on the caller's own, except where `audit` is needed.

mod extent;
mod pod_deletion;

use super::Audit;
use super::objects::{List, Pod};
use anyhow::{Context as _, Result, bail, ensure};
use local_cluster::args::Target;
use local_cluster::cluster::{Spec, enter};
use local_cluster::{exec, paths};
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Mutex;
use std::thread::sleep;
use std::time::{Duration, Instant};

const ALLOW_DELETION: &str = "productionkafka.dev/allow-deletion";

/// Name of the Helm release and of the operator's Deployment.
pub const RELEASE: &str = "productionkafka";

/// [`Context::wait_until`] pauses for a tenth of the time that it has waited, within these limits. Each check starts a
/// process, and takes CPU time from the cluster.
const SHORTEST_PAUSE: Duration = Duration::from_millis(300);
const LONGEST_PAUSE: Duration = Duration::from_secs(1);

/// A command that runs against the target cluster: inside the local cluster, or with the caller's KUBECONFIG.
pub fn inside(target: &Target, words: &[String]) -> Result<Command> {
    if !target.use_current_context {
        return enter::command(&target.name, words);
    }

    let (program, arguments) = words.split_first().context("a command has at least one word")?;
    let mut command = Command::new(program);
    command.args(arguments);
    Ok(command)
}

/// How large tests and benchmarks are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Extent {
    Usual,
    /// `cargo e2e test --full`
    Full,
    /// `cargo e2e bench --full`
    FullBenchmark,
}

pub struct Context {
    target: Target,
    /// Suites ask [`Context::size`] instead.
    pub(crate) extent: Extent,
    /// Whether to leave out the tests that don't fit into `make test`.
    pub quick: bool,
    /// Whether the operator gets timers of seconds where it has minutes for users.
    pub has_short_timers: bool,
    /// Run only tests whose name contains one of these texts.
    pub only: Vec<String>,
    /// `None` on the caller's own cluster.
    pub audit: Option<Audit>,
    /// The permissions that the operator has used in each suite that has passed in this run, or has a current result.
    pub permissions_by_suite: BTreeMap<String, BTreeSet<String>>,
    /// Whether all other suites should have passed by now, so that a missing one is a failure.
    pub expects_all_suites: bool,
    /// The permissions that the operator has used on clusters that the running suite has started itself.
    pub(super) permissions_elsewhere: Mutex<BTreeSet<String>>,
}

impl Context {
    pub fn new(target: Target) -> Result<Self> {
        let audit = if target.use_current_context {
            None
        } else {
            Some(Audit::at(&Spec::read(&target.name)?.audit_log()))
        };

        Ok(Self {
            target,
            extent: Extent::Usual,
            quick: false,
            has_short_timers: false,
            only: Vec::new(),
            audit,
            permissions_by_suite: BTreeMap::new(),
            expects_all_suites: false,
            permissions_elsewhere: Mutex::default(),
        })
    }

    /// Whether `--only` selects this part of a benchmark.
    pub fn measures(&self, part: &str) -> bool {
        self.only.is_empty() || self.only.iter().any(|only| only == part)
    }

    /// Whether this is a local cluster, whose processes, logs and images are accessible. Otherwise it is the caller's
    /// own.
    pub fn is_local(&self) -> bool {
        !self.target.use_current_context
    }

    pub fn target(&self) -> &Target {
        &self.target
    }

    /// A command that runs against the cluster. Use it for streamed output or for a process that runs during the test.
    pub fn command(&self, words: &[&str]) -> Result<Command> {
        let words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
        inside(&self.target, &words)
    }

    /// Runs `kubectl` and returns its standard output.
    pub fn kubectl(&self, arguments: &[&str]) -> Result<String> {
        if pod_deletion::may_hang(arguments) {
            return self.delete_pods_and_wait(arguments);
        }

        exec::output(&mut self.command(&[&["kubectl"], arguments].concat())?)
    }

    /// Runs a `kubectl delete pod`, and returns its standard output once the pods are gone.
    fn delete_pods_and_wait(&self, arguments: &[&str]) -> Result<String> {
        let query = pod_deletion::uid_query(arguments);
        let deleted = self.kubectl(&query)?;
        let output = self.kubectl(&[arguments, &["--wait=false"]].concat())?;

        self.wait_until(
            &format!("kubectl {} has taken effect", arguments.join(" ")),
            pod_deletion::TIMEOUT,
            || {
                let present = self.kubectl(&query)?;
                for uid in deleted.split_whitespace() {
                    ensure!(!present.contains(uid), "the pod with the uid {uid} still exists");
                }
                Ok(Some(()))
            },
        )?;
        Ok(output)
    }

    /// Reads one object. `words` follow `kubectl get`, for example `["pod", name]`.
    pub fn get<T: DeserializeOwned>(&self, namespace: &str, words: &[&str]) -> Result<T> {
        self.kubectl_parsed(&[&["-n", namespace, "get"], words].concat())
    }

    /// Lists objects. `words` follow `kubectl get`, for example `["pods", "-l", selector]`.
    pub fn list<T: DeserializeOwned>(&self, namespace: &str, words: &[&str]) -> Result<Vec<T>> {
        Ok(self.get::<List<T>>(namespace, words)?.items)
    }

    /// Like [`Context::get`], for a kind without namespaces.
    pub fn get_global<T: DeserializeOwned>(&self, words: &[&str]) -> Result<T> {
        self.kubectl_parsed(&[&["get"], words].concat())
    }

    /// Like [`Context::list`], for a kind without namespaces, or with `--all-namespaces`.
    pub fn list_global<T: DeserializeOwned>(&self, words: &[&str]) -> Result<Vec<T>> {
        Ok(self.get_global::<List<T>>(words)?.items)
    }

    /// Runs `kubectl … -o json`, for an object that is edited or applied again with all its fields.
    pub fn kubectl_json(&self, arguments: &[&str]) -> Result<Value> {
        self.kubectl_parsed(arguments)
    }

    fn kubectl_parsed<T: DeserializeOwned>(&self, arguments: &[&str]) -> Result<T> {
        let text = self.kubectl(&[arguments, &["-o", "json"]].concat())?;
        serde_json::from_str(&text).with_context(|| format!("parse the answer of kubectl {}", arguments.join(" ")))
    }

    /// Server-side apply of YAML text. An error includes the API server's message. On the caller's own cluster, the
    /// Kafka image is replaced by the one that the caller chose.
    pub fn apply(&self, yaml: &str) -> Result<String> {
        let words = ["kubectl", "apply", "--server-side", "--force-conflicts", "-f", "-"];
        let yaml = crate::images::with_kafka_image(&self.target, yaml);
        exec::output_with_input(&mut self.command(&words)?, &yaml)
    }

    /// Runs a shell command inside the cluster's network and returns its standard output.
    pub fn sh(&self, line: &str) -> Result<String> {
        exec::output(&mut self.command(&["sh", "-c", line])?)
    }

    /// Calls `check` repeatedly until it returns a value. On timeout, the error includes the result of the last check.
    pub fn wait_until<T>(
        &self,
        what: &str,
        timeout: Duration,
        mut check: impl FnMut() -> Result<Option<T>>,
    ) -> Result<T> {
        let started = Instant::now();
        let deadline = started + timeout;

        loop {
            let attempt = check();
            if let Ok(Some(value)) = attempt {
                return Ok(value);
            }
            if Instant::now() > deadline {
                let last = match attempt {
                    Ok(_) => "not yet".to_owned(),
                    Err(error) => format!("{error:#}"),
                };
                bail!("waited {} s until {what}: {last}", timeout.as_secs());
            }

            sleep((started.elapsed() / 10).clamp(SHORTEST_PAUSE, LONGEST_PAUSE));
        }
    }

    /// Waits until the namespace has exactly `count` pods that match `selector`, and all are ready.
    pub fn wait_ready_pods(&self, namespace: &str, selector: &str, count: usize, timeout: Duration) -> Result<()> {
        self.wait_until(
            &format!("{count} pods {selector} in {namespace} are Ready"),
            timeout,
            || {
                let pods: Vec<Pod> = self.list(namespace, &["pods", "-l", selector])?;

                let ready = pods.iter().filter(|pod| pod.is_ready()).count();
                if ready == count && pods.len() == count {
                    Ok(Some(()))
                } else {
                    bail!("{ready} of {} are Ready", pods.len())
                }
            },
        )
    }

    /// Installs or upgrades the CRDs and the operator from this checkout's charts, and waits until the operator is
    /// ready. `values` is YAML.
    pub fn install_operator(&self, namespace: &str, values: &str) -> Result<()> {
        self.install_chart("productionkafka-crds", namespace, "")?;
        self.install_chart(RELEASE, namespace, values)
    }

    /// Installs or upgrades one of this checkout's charts as a release of the same name, and waits until it is ready.
    /// `values` is YAML. The chart is packaged first, as for a release, so it must not need other files.
    pub fn install_chart(&self, release: &str, namespace: &str, values: &str) -> Result<()> {
        let folder = tempfile::tempdir().context("a folder for the packaged chart")?;
        let chart = paths::repository().join("charts").join(release);
        let destination = folder.path().to_string_lossy();
        let words = [
            "helm",
            "package",
            &chart.to_string_lossy(),
            "--destination",
            &destination,
        ];
        exec::quietly(&mut self.command(&words)?)?;

        let package = folder
            .path()
            .join(format!("{release}-{}.tgz", env!("CARGO_PKG_VERSION")));
        self.install_from(&package, release, namespace, values)
    }

    /// Like [`Context::install_chart`], with a chart from another folder, which isn't packaged.
    pub fn install_chart_of(&self, charts: &Path, release: &str, namespace: &str, values: &str) -> Result<()> {
        self.install_from(&charts.join(release), release, namespace, values)
    }

    fn install_from(&self, chart: &Path, release: &str, namespace: &str, values: &str) -> Result<()> {
        let chart: PathBuf = chart
            .canonicalize()
            .with_context(|| format!("find the chart {}", chart.display()))?;
        let chart = chart.to_string_lossy();

        let words = [
            "helm",
            "upgrade",
            "--install",
            release,
            &chart,
            "--namespace",
            namespace,
            "--create-namespace",
        ];
        let rest = ["--values", "-", "--wait", "--timeout", "180s"];
        exec::output_with_input(&mut self.command(&[&words[..], &rest].concat())?, values).map(drop)
    }

    /// Gives the consent that the admission policy wants for each Kafka cluster with data in a namespace.
    pub fn allow_namespace_deletion(&self, namespace: &str) -> Result<()> {
        let names = r"jsonpath={.items[*].metadata.labels.productionkafka\.dev/cluster}";
        let selector = "app.kubernetes.io/component=certificates";
        let printed = self.kubectl(&["-n", namespace, "get", "secrets", "-l", selector, "-o", names])?;
        let clusters: std::collections::BTreeSet<&str> = printed.split_whitespace().collect();
        if clusters.is_empty() {
            return Ok(());
        }

        let consent = format!("{ALLOW_DELETION}={}", Vec::from_iter(clusters).join(","));
        self.kubectl(&["annotate", "--overwrite", "namespace", namespace, &consent])
            .map(drop)
    }

    /// Deletes a PVC that a node of this cluster uses. It exists until the pod is deleted.
    pub fn delete_claim(&self, namespace: &str, cluster: &str, claim: &str) -> Result<()> {
        let consent = format!("{ALLOW_DELETION}={cluster}");
        self.kubectl(&["-n", namespace, "annotate", "--overwrite", "pvc", claim, &consent])?;
        self.kubectl(&["-n", namespace, "delete", "pvc", claim, "--wait=false"])
            .map(drop)
    }

    /// Deletes a namespace, and waits until it is gone.
    pub fn delete_namespace(&self, namespace: &str) -> Result<()> {
        self.allow_namespace_deletion(namespace)?;
        self.kubectl(&[
            "delete",
            "namespace",
            namespace,
            "--ignore-not-found",
            "--wait",
            "--timeout=180s",
        ])
        .map(drop)
    }

    /// Creates a namespace that only admits pods of the restricted Pod Security profile, and labels it as created by
    /// this program. The label has its own field manager, so that applying another manifest of the namespace doesn't
    /// remove it.
    pub fn restricted_namespace(&self, namespace: &str) -> Result<()> {
        let labels = format!("pod-security.kubernetes.io/enforce: restricted, {MARK}: \"true\"");
        let yaml = format!("apiVersion: v1\nkind: Namespace\nmetadata: {{name: {namespace}, labels: {{{labels}}}}}\n");
        self.apply_as("e2e", &yaml)
    }

    /// Server-side apply with the given field manager.
    pub fn apply_as(&self, manager: &str, yaml: &str) -> Result<()> {
        let manager = format!("--field-manager={manager}");
        let words = [
            "kubectl",
            "apply",
            "--server-side",
            "--force-conflicts",
            &manager,
            "-f",
            "-",
        ];
        exec::output_with_input(&mut self.command(&words)?, yaml).map(drop)
    }
}

/// Label of the namespaces that the demo and the suites create. Namespaces without it are never used or deleted.
pub const MARK: &str = "e2e.productionkafka.dev/made-here";
