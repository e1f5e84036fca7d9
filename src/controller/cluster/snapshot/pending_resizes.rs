//! Finds volumes whose file system can only grow while no pod uses them. Kubernetes sets a condition on the PVC and waits
//! for the next pod of the node. With other storage drivers the condition is only there for a moment.

use crate::controller::context::Context;
use crate::k8s::request::bounded;
use crate::model::names::cluster_key;
use crate::model::{Cluster, ClusterNames, ClusterState};
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::render::{ObjectKind, labels};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use std::collections::{BTreeMap, BTreeSet};

/// Condition of a PVC whose volume has grown and whose file system hasn't yet.
const PENDING: &str = "FileSystemResizePending";
/// A kubelet that can grow a file system in use does so within two minutes.
const IN_USE: SignedDuration = SignedDuration::from_mins(5);

/// PVCs whose file system grows when the node's next pod starts.
#[derive(Clone, Debug, Default)]
pub struct Resizes {
    /// resourceVersion of each of the cluster's PVCs when they were last read, by name.
    read: BTreeMap<String, String>,
    /// Since when the file system waits to grow, by name of the PVC.
    waiting: BTreeMap<String, Timestamp>,
}

impl Resizes {
    /// Reads the PVCs again if one of them has changed. If that fails, the last result stays and the next call tries again.
    pub async fn observe(&mut self, context: &Context, names: &ClusterNames) {
        let children = context.objects.children_of(&cluster_key(names)).into_iter();
        let claims = children.filter(|(key, _)| key.kind == ObjectKind::PersistentVolumeClaim);
        let versions: BTreeMap<String, String> = claims.map(|(key, meta)| (key.name, meta.resource_version)).collect();
        if versions == self.read {
            return;
        }
        let (namespace, cluster) = (names.namespace.as_str(), names.cluster.as_str());
        let api: Api<PersistentVolumeClaim> = Api::namespaced(context.client.clone(), namespace);
        let parameters = ListParams::default().labels(&format!("{}={cluster}", labels::CLUSTER));
        let listed = api.list(&parameters);
        if let Ok(listed) = bounded("list", "PersistentVolumeClaim", namespace, cluster, listed).await {
            let waits = |claim: &PersistentVolumeClaim| Some((claim.name_any(), pending_since(claim)?));
            self.waiting = listed.items.iter().filter_map(waits).collect();
            self.read = versions;
        }
    }

    /// Uids of the pods that must be restarted so that a file system can grow.
    pub fn pods(&self, cluster: &Cluster, state: &ClusterState, pods: &[KafkaPod], now: Timestamp) -> BTreeSet<String> {
        if self.waiting.is_empty() {
            return BTreeSet::new();
        }
        let nodes = cluster.nodes(state).into_iter();
        let uid = nodes.filter_map(|node| {
            let pod = pods.iter().find(|pod| pod.name == node.names.pod)?;
            let mut waiting = node.disks.iter().filter_map(|disk| self.waiting.get(&disk.claim));
            let waits = |since: &Timestamp| {
                now.duration_since(*since) > IN_USE && pod.created.is_some_and(|created| created < *since)
            };
            waiting.any(waits).then(|| pod.uid.clone())
        });
        uid.collect()
    }
}

fn pending_since(claim: &PersistentVolumeClaim) -> Option<Timestamp> {
    let conditions = claim.status.as_ref()?.conditions.as_ref()?;
    let pending = conditions.iter().find(|condition| condition.type_ == PENDING)?;
    (pending.status == "True").then_some(pending.last_transition_time.as_ref()?.0)
}
