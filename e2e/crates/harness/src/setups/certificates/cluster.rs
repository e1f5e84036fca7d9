//! Reads the cluster and its Secrets, and waits for its certificates.

use crate::objects::{Cluster, Pod, Secret};
use crate::{Context, TestCluster};
use anyhow::Result;
use std::collections::BTreeMap;
use std::time::Duration;

pub const NAMESPACE: &str = "trust";

pub const CLUSTER: &str = "orders";

pub const READY: Duration = Duration::from_mins(5);

/// Seconds in which both the old and the new credentials are valid.
pub const OVERLAP: u64 = 60;

/// Ports of the two client listeners.
pub const PORTS: [i32; 2] = [9094, 9095];

pub fn test_cluster(context: &Context) -> TestCluster<'_> {
    TestCluster::new(context, NAMESPACE, CLUSTER)
}

/// Requests an action by setting the annotation `productionkafka.dev/WHAT` to the current time.
pub fn ask(context: &Context, what: &str) -> Result<()> {
    let annotation = format!("productionkafka.dev/{what}={}", jiff::Timestamp::now());
    let words = [
        "-n",
        NAMESPACE,
        "annotate",
        "--overwrite",
        &format!("pk/{CLUSTER}"),
        &annotation,
    ];
    context.kubectl(&words).map(drop)
}

pub fn texts(context: &Context, secret: &str) -> Result<BTreeMap<String, String>> {
    let secret: Secret = context.get(NAMESPACE, &["secret", secret])?;
    secret.texts()
}

/// Pods of the Kafka nodes: name, uid with the number of restarts, and address.
pub fn node_processes(context: &Context) -> Result<BTreeMap<String, (String, String)>> {
    let pods = test_cluster(context).pods()?;
    let named = |pod: Pod| {
        let process = format!("{} {}", pod.metadata.uid, pod.restart_count()?);
        Some((pod.metadata.name, (process, pod.status.pod_ip?)))
    };
    Ok(pods.into_iter().filter_map(named).collect())
}

/// Waits until the cluster is ready, no change is in progress, and all its certificates are the current ones.
pub fn wait_certificates_current(context: &Context) -> Result<()> {
    let is_done =
        |resource: &Cluster| resource.is_rolled_out() && resource.reason("CertificatesValid") == Some("Current");
    test_cluster(context)
        .wait_for("all certificates are current", Duration::from_mins(10), is_done)
        .map(drop)
}

pub fn reason(resource: &Cluster, kind: &str) -> String {
    let condition = resource.last_condition(kind);
    condition.map_or_default(|condition| condition.reason.clone())
}
