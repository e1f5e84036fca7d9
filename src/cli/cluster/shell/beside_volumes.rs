//! A shell with the volumes of a stopped node. It has no keys, and needs neither Kafka nor the operator.

use super::job::{Additions, Model};
use crate::cli::cluster::selected::SelectedCluster;
use crate::cli::error::CommandError;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use kube::api::ListParams;
use productionkafka_decisions::render::labels::{CLUSTER, NODE_ID};
use serde_json::{Value, json};

/// The values are the cluster and the node id. The labels of a node would make the pod count as one.
const OF_CLUSTER: &str = "productionkafka.dev/shell-cluster";
const OF_NODE: &str = "productionkafka.dev/shell-node";

/// The names of the pods that have the volumes of this node.
pub async fn open_beside_volumes(cluster: &SelectedCluster, node: i32) -> Result<Vec<String>, CommandError> {
    let name = &cluster.key.name;
    let params = ListParams::default().labels(&format!("{OF_CLUSTER}={name},{OF_NODE}={node}"));
    let pods: Vec<Pod> = cluster.objects().list_as("the shells of", name, &params).await?;
    Ok(pods.iter().map(Pod::name_any).collect())
}

/// Returns the Job, and where its pod has the volumes.
pub async fn job(
    cluster: &SelectedCluster,
    node: i32,
    name: &str,
    minutes: u32,
) -> Result<(Value, Vec<String>), CommandError> {
    let set = cluster.stateful_set(node).await?;
    let spec = set
        .spec
        .as_ref()
        .filter(|spec| spec.replicas == Some(0) && cluster.pod(node).is_err());
    let model = spec.and_then(|spec| Model::of(cluster, set.labels(), spec.template.spec.as_ref()?));
    let model = model.ok_or_else(|| {
        CommandError::Failed(format!(
            "node {node} isn't stopped, so Kafka may be using its volumes: run `kubectl productionkafka stop {} -n {} --node \
             {node} --wait` first",
            cluster.key.name, cluster.key.namespace
        ))
    })?;

    let mut additions = Additions {
        labels: [
            (OF_CLUSTER.into(), cluster.key.name.clone()),
            (OF_NODE.into(), node.to_string()),
        ]
        .into(),
        affinity: Some(affinity(cluster, node, &model)),
        ..Additions::default()
    };
    let mut paths = Vec::new();
    let volumes = model.pod.volumes.iter().flatten();
    for volume in volumes.filter(|volume| volume.persistent_volume_claim.is_some()) {
        let mut mounts = model.kafka.volume_mounts.iter().flatten();
        if let Some(mount) = mounts.find(|mount| mount.name == volume.name) {
            additions.volumes.push(json!(volume));
            additions.mounts.push(json!(mount));
            paths.push(mount.mount_path.clone());
        }
    }
    Ok((model.job(name, minutes, additions), paths))
}

/// `ReadWriteOnce` lets two pods of one Kubernetes node share a volume. Anti-affinity works in both directions, and all
/// Kubernetes nodes have the same operating system, so the scheduler never runs Kafka and this shell at the same time.
///
/// The scheduler of Kubernetes 1.34 tries a pod that it has held back this way only after five minutes. So `shell` waits for
/// the end of its pod, and `bring-back` refuses while there is one.
fn affinity(cluster: &SelectedCluster, node: i32, model: &Model<'_>) -> Value {
    let term = json!({
        "labelSelector": {"matchLabels": {CLUSTER: cluster.key.name, NODE_ID: node.to_string()}},
        "topologyKey": "kubernetes.io/os",
    });
    json!({
        // A new volume is created where its first pod runs, so that must be in the node's zone.
        "nodeAffinity": model.pod.affinity.as_ref().and_then(|affinity| affinity.node_affinity.as_ref()),
        "podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]},
    })
}
