//! Installs the operator for the demo and the suites: both charts, in a restricted namespace of its own, with the
//! image of this checkout.

use super::objects::Pod;
use super::{Context, RELEASE};
use anyhow::{Context as _, Result};
use local_cluster::build::released::{self, Released};
use local_cluster::build::{self};
use local_cluster::cluster::containerd;
use local_cluster::exec;
use serde::Deserialize;
use std::time::{Duration, UNIX_EPOCH};

/// Namespace of the operator.
pub const NAMESPACE: &str = "productionkafka-system";
/// Label selector of the operator's pods.
pub const SELECTOR: &str = "app.kubernetes.io/name=productionkafka";
/// User name of the operator at the API server.
pub const ACCOUNT: &str = "system:serviceaccount:productionkafka-system:productionkafka";

/// Installs or upgrades the charts. `values` is YAML for the operator's chart.
pub fn operator(context: &Context, values: &str) -> Result<()> {
    context.restricted_namespace(NAMESPACE)?;
    let timers = if context.has_short_timers {
        "extraArgs: [--short-timers]\n"
    } else {
        ""
    };
    context
        .install_operator(NAMESPACE, &format!("{}{timers}{values}", image(context)))
        .context("install the charts")?;

    // Helm waits until the new pods are ready, but not until the old ones are being terminated.
    let deployment = format!("deployment/{RELEASE}");
    let words = ["-n", NAMESPACE, "rollout", "status", &deployment, "--timeout=120s"];
    context.kubectl(&words).map(drop)
}

/// Installs the released version from its own charts. Only for local clusters.
pub fn released(context: &Context, released: &Released) -> Result<()> {
    containerd::load(&context.target().name, &released.archive)?;
    context.restricted_namespace(NAMESPACE)?;

    let install = |chart, values: &str| context.install_chart_of(&released.charts, chart, NAMESPACE, values);
    install("productionkafka-crds", "")?;
    let values = format!(
        "image: {{repository: {}, tag: {}}}\n",
        build::operator::REPOSITORY,
        released::TAG
    );
    install(RELEASE, &values)
}

/// Uninstalls a Helm release if it exists, and waits until its objects are gone.
pub fn uninstall(context: &Context, release: &str, namespace: &str) -> Result<()> {
    let words = [
        "helm",
        "uninstall",
        release,
        "--namespace",
        namespace,
        "--ignore-not-found",
        "--wait",
    ];
    exec::output(&mut context.command(&words)?).with_context(|| format!("uninstall {release}"))?;
    Ok(())
}

/// The operator's pods, except those that are being deleted.
pub fn pods(context: &Context) -> Result<Vec<Pod>> {
    let mut pods: Vec<Pod> = context.list(NAMESPACE, &["pods", "-l", SELECTOR])?;
    pods.retain(|pod| !pod.metadata.is_being_deleted());
    Ok(pods)
}

#[derive(Deserialize)]
struct Lease {
    spec: LeaseSpec,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct LeaseSpec {
    holder_identity: Option<String>,
}

/// Name of the operator's pod that holds the Lease, unless it is being deleted.
pub fn leader(context: &Context) -> Result<Option<String>> {
    let lease: Lease = context.get(NAMESPACE, &["lease", RELEASE])?;
    let holder = lease.spec.holder_identity;

    let pods = pods(context)?;
    Ok(holder.filter(|holder| pods.iter().any(|pod| pod.metadata.name == *holder)))
}

/// The log of the operator. With several replicas, `kubectl` picks one of the pods.
pub fn operator_log(context: &Context) -> Result<String> {
    let deployment = format!("deployment/{RELEASE}");
    context.kubectl(&["-n", NAMESPACE, "logs", &deployment])
}

/// Scales the operator to `count` replicas, and waits until exactly that many pods are ready.
pub fn scale(context: &Context, count: usize) -> Result<()> {
    let deployment = format!("deployment/{RELEASE}");
    let replicas = format!("--replicas={count}");
    context.kubectl(&["-n", NAMESPACE, "scale", &deployment, &replicas])?;
    context.wait_ready_pods(NAMESPACE, SELECTOR, count, Duration::from_mins(2))
}

/// Chart values for the operator image: the one built here, or on the caller's own cluster the chosen one.
fn image(context: &Context) -> String {
    if context.is_local() {
        image_mark()
    } else {
        crate::images::operator_image(context.target())
    }
}

/// A pod annotation that changes with the image. The tag stays the same, so without it, pods would keep the old
/// image.
fn image_mark() -> String {
    let built = std::fs::metadata(build::operator::archive()).and_then(|file| file.modified());
    let Some(time) = built.ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok()) else {
        return String::new();
    };
    format!("podAnnotations: {{e2e/image-built: \"{}\"}}\n", time.as_secs())
}

/// All metrics of the operator, as text.
pub fn metrics(context: &Context) -> Result<String> {
    let pods = pods(context)?;
    let pod = pods.first().context("the operator's pod")?;
    let name = &pod.metadata.name;

    let path = format!("/api/v1/namespaces/{NAMESPACE}/pods/{name}:8080/proxy/metrics");
    context.kubectl(&["get", "--raw", &path])
}

/// Value of the operator's first metric whose name and labels end with `ends`.
pub fn metric(context: &Context, ends: &str) -> Result<Option<u64>> {
    let value = metrics(context)?
        .lines()
        .find_map(|line| line.split_once(ends)?.1.trim().parse().ok());
    Ok(value)
}
