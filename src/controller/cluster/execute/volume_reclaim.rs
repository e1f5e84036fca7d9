//! Deletes volumes that no Kafka node uses any more, if their pool had `storage.reclaim: Delete` while they were in
//! use. The PVC has an annotation with this policy, so a volume that was kept on purpose is still kept when the policy
//! changes later.
//!
//! There are two cases:
//! - A broker was decommissioned. `decommission` calls this when the broker's pod and registration are gone.
//! - A volume was replaced. The previous one is deleted when every pod runs what the resource asks for, and Kafka
//!   reports that every partition has a leader and all its replicas in sync.
//!
//! It must not delete a PVC that is in use according to the cluster state, a PVC without the annotation, or a previous
//! volume of a controller.

use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::applied_cache::ObjectKey;
use crate::k8s::{apply, request};
use crate::kafka::KafkaAdmin;
use crate::kafka::views::PartitionState;
use crate::model::{Cluster, ClusterNames, ClusterState, NodeNames, NodeVolume, NodeVolumes, Roles};
use crate::render::{ObjectKind, labels};
use kube::ResourceExt;
use kube::core::DynamicObject;

/// Names of the PVCs that a node used earlier and doesn't use any more.
fn former(names: &NodeNames, known: &NodeVolumes) -> Vec<String> {
    let current = |index: usize| known.disks.get(index).map(|disk| disk.generation);
    let at = |(index, used): (usize, &u32)| {
        let kept = current(index);
        let gone = (0..*used).filter(move |generation| Some(*generation) != kept);
        gone.map(move |generation| names.claim(index, generation))
    };
    known.used.iter().enumerate().flat_map(at).collect()
}

/// Names of the PVCs that a node uses.
fn current(names: &NodeNames, known: &NodeVolumes) -> Vec<String> {
    let disks = known.disks.iter().enumerate();
    disks
        .map(|(index, disk): (usize, &NodeVolume)| names.claim(index, disk.generation))
        .collect()
}

/// Names of all PVCs that a node uses or used earlier.
fn all(names: &NodeNames, known: &NodeVolumes) -> Vec<String> {
    let nothing = NodeVolumes {
        disks: Vec::new(),
        used: known.used.clone(),
    };
    former(names, &nothing)
}

/// Deletes the volumes of a removed node. Returns true until they're gone. Previous volumes of controllers are kept: a
/// controller only gets a new volume when a lost quorum is recovered, and the previous one may have the only copy of
/// the metadata that was abandoned.
pub async fn of_removed(
    context: &Context,
    id: i32,
    names: &NodeNames,
    roles: Roles,
    state: &ClusterState,
) -> Result<bool, ReconcileError> {
    let Some(known) = state.disks.get(&id).filter(|_| context.settings.may_delete_volumes) else {
        return Ok(false);
    };
    let mut left = false;
    let claims = if roles.controller {
        current(names, known)
    } else {
        all(names, known)
    };
    for name in claims {
        left |= delete(context, &claim(names.namespace(), &name), id).await?;
    }
    Ok(left)
}

/// A PVC that its node has used earlier and doesn't use any more.
pub struct ReplacedVolume {
    node: i32,
    claim: ObjectKey,
}

/// Returns the replaced volumes that may be deleted now. Every pod must have the revision that was rendered from
/// `state`. Sends no request if there are no such volumes.
pub async fn plan(
    context: &Context,
    cluster: &Cluster,
    state: &ClusterState,
    admin: &dyn KafkaAdmin,
) -> Vec<ReplacedVolume> {
    let leftover = leftovers(context, &cluster.names, cluster, state);
    if leftover.is_empty() || !context.settings.may_delete_volumes {
        return Vec::new();
    }
    // If Kafka doesn't respond, the volumes are kept and the reconciliation continues.
    let view = admin.partitions().await.ok();
    let is_safe = view.is_some_and(|view| view.errors.is_empty() && view.partitions.iter().all(is_whole));
    if is_safe { leftover } else { Vec::new() }
}

pub async fn delete_replaced(context: &Context, volumes: &[ReplacedVolume]) -> Result<(), ReconcileError> {
    for volume in volumes {
        delete(context, &volume.claim, volume.node).await?;
    }
    Ok(())
}

/// Whether every replica is in sync. For a partition without a leader, Kafka only reports which replicas were in sync
/// before.
fn is_whole(partition: &PartitionState) -> bool {
    partition.leader.is_some() && partition.isr.len() == partition.replicas.len()
}

/// Replaced PVCs that still exist according to the watch cache and have the annotation `Delete`.
fn leftovers(context: &Context, names: &ClusterNames, cluster: &Cluster, state: &ClusterState) -> Vec<ReplacedVolume> {
    let mut found = Vec::new();
    for node in cluster.nodes(state).iter().filter(|node| !node.roles.controller) {
        let Some(known) = state.disks.get(&node.id) else {
            continue;
        };
        for name in former(&node.names, known) {
            let claim = claim(&names.namespace, &name);
            let meta = context.objects.child(&claim);
            let says = |(name, value): &(String, String)| name == labels::RECLAIM && value == "Delete";
            if meta.is_some_and(|meta| meta.annotations.iter().any(says)) {
                found.push(ReplacedVolume { node: node.id, claim });
            }
        }
    }
    found
}

/// Deletes the PVC if `is_to_go` allows it. Returns true while such a PVC exists.
async fn delete(context: &Context, key: &ObjectKey, id: i32) -> Result<bool, ReconcileError> {
    let Some(live) = request::get(context, key).await? else {
        return Ok(false);
    };
    if !is_to_go(&live, id) {
        return Ok(false);
    }
    if live.metadata.deletion_timestamp.is_none() {
        tracing::info!(claim = %key.name, node = id, "deleting a volume that no node uses");
        apply::delete(context, key, &live.uid().unwrap_or_default()).await?;
    }
    Ok(true)
}

/// Whether the PVC belongs to the operator and to this node, and has the annotation `Delete`.
fn is_to_go(live: &DynamicObject, id: i32) -> bool {
    let label = |name: &str| live.labels().get(name).map(String::as_str);
    label(labels::MANAGED_BY) == Some(labels::OPERATOR)
        && label(labels::NODE_ID) == Some(id.to_string().as_str())
        && live.owner_references().is_empty()
        && live
            .annotations()
            .get(labels::RECLAIM)
            .is_some_and(|word| word == "Delete")
}

fn claim(namespace: &str, name: &str) -> ObjectKey {
    ObjectKey::new(ObjectKind::PersistentVolumeClaim, namespace, name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{NodeVolume, validate::tests::valid_cluster};
    use serde_json::json;

    #[test]
    fn pvcs_in_use_are_not_among_the_former_ones() {
        let names = valid_cluster().names.node("brokers", 100);
        let disk = |generation| NodeVolume {
            generation,
            class: None,
        };
        let known = NodeVolumes {
            disks: vec![disk(2)],
            used: vec![3, 1],
        };
        let pod = &names.pod;
        let first = [format!("data-0-{pod}"), format!("data-0-{pod}-1")];
        let second = format!("data-1-{pod}");
        assert_eq!(
            former(&names, &known),
            [first.as_slice(), std::slice::from_ref(&second)].concat()
        );
        let all_of = [first.as_slice(), &[format!("data-0-{pod}-2"), second]].concat();
        assert_eq!(all(&names, &known), all_of);
    }

    #[test]
    fn only_pvcs_of_the_node_with_the_delete_annotation_are_deleted() {
        let claim = |manager: &str, id: &str, word: &str| -> DynamicObject {
            serde_json::from_value(json!({
                "apiVersion": "v1", "kind": "PersistentVolumeClaim",
                "metadata": {
                    "name": "c",
                    "labels": {"app.kubernetes.io/managed-by": manager, "productionkafka.dev/node-id": id},
                    "annotations": {"productionkafka.dev/reclaim": word},
                },
            }))
            .unwrap()
        };
        assert!(is_to_go(&claim("productionkafka", "100", "Delete"), 100));
        assert!(!is_to_go(&claim("productionkafka", "101", "Delete"), 100));
        assert!(!is_to_go(&claim("somebody", "100", "Delete"), 100));
        assert!(!is_to_go(&claim("productionkafka", "100", "Retain"), 100));
    }

    #[test]
    fn replaced_volumes_are_kept_while_a_partition_is_out_of_sync_or_has_no_leader() {
        for (leader, isr, expected) in [
            (Some(1), vec![1, 2], true),
            (None, vec![1, 2], false),
            (Some(1), vec![1], false),
        ] {
            let partition = PartitionState {
                topic: "orders".into(),
                topic_id: crate::kafka::TopicId::default(),
                partition: 0,
                leader,
                replicas: vec![1, 2],
                isr,
                elr: None,
                offline: Vec::new(),
                internal: false,
            };
            assert_eq!(is_whole(&partition), expected, "{partition:?}");
        }
    }
}
