//! Deletes volumes that no Kafka node uses any more, if their pool had `storage.reclaim: Delete` while they were in
//! use. The PVC has an annotation with this policy, so a volume that was kept on purpose is still kept when the policy
//! changes later. The pool must still have that policy, too: a PVC that is going to be replaced keeps its annotation.
//!
//! There are two cases:
//! - A broker was decommissioned. `decommission` calls this when the broker's pod and registration are gone.
//! - A volume was replaced. The previous one is deleted when every pod runs what the resource asks for, and Kafka
//!   reports that every partition has a leader and all its replicas in sync.
//!
//! It must not delete a PVC that is in use according to the cluster state, a PVC without the annotation, or a previous
//! volume of a controller.

use crate::model::{Node, NodeNames, NodeVolume, NodeVolumes, Pool};
use crate::planner::cluster::action::{Action, Plan};
use crate::planner::cluster::input::ClusterInput;
use crate::planner::rolling_update::{KafkaView, Partition};
use crate::render::labels;
use kube::ResourceExt;
use kube::core::DynamicObject;
use productionkafka_api::Reclaim;
use std::collections::BTreeSet;

/// The next ones are listed once these are deleted.
const MAX_LISTED: usize = 100;

pub fn plan(input: &ClusterInput, plan: &mut Plan) {
    plan.actions.extend(outdated_marks(input));

    let mut replaced = Vec::new();
    for node in &input.nodes() {
        let claims = of_replaced(input, node)
            .into_iter()
            .filter(|claim| is_deletable(input, claim));
        replaced.extend(claims.map(|claim| Action::DeleteVolume { node: node.id, claim }));
    }

    // Until the new volumes have caught up, a previous one may have the last copy of some records.
    let is_safe = |kafka: &KafkaView| kafka.partitions.iter().all(is_whole);
    if !replaced.is_empty() && input.is_settled() && plan.read_kafka(input).is_some_and(is_safe) {
        plan.actions.extend(replaced);
    }
}

/// The admission policy reads the mark from the PVC, because the status is gone once somebody deletes the cluster.
fn outdated_marks(input: &ClusterInput) -> Vec<Action> {
    let volumes = &input.snapshot.volumes;
    let unused: BTreeSet<String> = unused(input).into_iter().collect();
    let outdated = unused.symmetric_difference(&volumes.marked_unused);
    outdated
        .filter(|claim| !volumes.deleted.contains(*claim))
        .map(|claim| Action::MarkVolume {
            claim: claim.clone(),
            is_unused: unused.contains(claim),
        })
        .collect()
}

/// The PVCs that no node has, runs with or has last run with. The admission policy lets people delete only these, so a
/// PVC without a pod isn't enough: the cluster may be hibernated.
pub(crate) fn unused(input: &ClusterInput) -> Vec<String> {
    let mounted = input.snapshot.pods.iter().flat_map(|pod| pod.claims.iter().cloned());
    let mut in_use: BTreeSet<String> = mounted.collect();
    for node in &input.nodes() {
        let assigned = input.state.disks.get(&node.id).map(|known| &known.disks);
        let last_used = input.state.observed.volumes_in_use.get(&node.id);
        for volumes in assigned.into_iter().chain(last_used) {
            let claims = volumes.iter().enumerate();
            in_use.extend(claims.map(|(index, volume)| node.names.claim(index, volume.generation)));
        }
    }

    let claims = input.snapshot.volumes.claims.keys();
    let unused = claims.filter(|claim| !in_use.contains(*claim));
    unused.take(MAX_LISTED).cloned().collect()
}

/// The PVCs to delete with a node. Previous volumes of controllers are kept: a controller only gets a new volume when a
/// lost quorum is recovered, and the previous one may have the only copy of the metadata that was abandoned.
pub(crate) fn of_removed(input: &ClusterInput, id: i32, names: &NodeNames) -> Vec<String> {
    let pool = input
        .cluster
        .pools
        .iter()
        .find(|pool| input.state.pool_of(id) == Some(&pool.name));
    match (input.state.disks.get(&id), pool) {
        (_, Some(pool)) if !deletes_volumes(input, pool) => Vec::new(),
        (Some(known), Some(pool)) if pool.roles.controller => current(names, known),
        (Some(known), Some(_)) => all(names, known),
        // The last policy of a pool that has left the spec is unknown.
        (None, _) | (_, None) => Vec::new(),
    }
}

/// The PVCs to delete once the new volumes of a broker have all its replicas.
pub(crate) fn of_replaced(input: &ClusterInput, node: &Node<'_>) -> Vec<String> {
    // A controller's previous volume may have the only copy of the metadata that a quorum recovery abandoned.
    if node.roles.controller || !deletes_volumes(input, node.pool) {
        return Vec::new();
    }

    let known = input.state.disks.get(&node.id);
    known.map_or_default(|known| former(&node.names, known))
}

/// `Retain` also counts in an edit that is rejected for another field.
fn deletes_volumes(input: &ClusterInput, pool: &Pool) -> bool {
    let mut edited = input
        .resource
        .spec
        .node_pools
        .iter()
        .filter(|edited| edited.name == pool.name);
    pool.reclaim == Reclaim::Delete && edited.all(|edited| edited.storage.reclaim == Reclaim::Delete)
}

/// According to the watch cache.
pub(crate) fn is_deletable(input: &ClusterInput, claim: &str) -> bool {
    input.snapshot.volumes.may_delete && input.snapshot.volumes.claims.get(claim) == Some(&true)
}

/// Names of the PVCs that a node used earlier and doesn't use any more.
fn former(names: &NodeNames, known: &NodeVolumes) -> Vec<String> {
    let current = |index: usize| known.disks.get(index).map(|disk| disk.generation);
    let former_at_index = |(index, used): (usize, &u32)| {
        let kept = current(index);
        let gone = (0..*used).filter(move |generation| Some(*generation) != kept);
        gone.map(move |generation| names.claim(index, generation))
    };
    known.used.iter().enumerate().flat_map(former_at_index).collect()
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

/// Whether every replica is in sync. For a partition without a leader, Kafka only reports which replicas were in sync
/// before.
fn is_whole(partition: &Partition) -> bool {
    partition.leader.is_some() && partition.isr.len() == partition.replicas.len()
}

/// Whether the PVC belongs to the operator and to this node, and has the annotation `Delete`.
pub(crate) fn may_reclaim(live: &DynamicObject, id: i32) -> bool {
    let label = |name: &str| live.labels().get(name).map(String::as_str);
    label(labels::MANAGED_BY) == Some(labels::OPERATOR)
        && label(labels::NODE_ID) == Some(id.to_string().as_str())
        && live.owner_references().is_empty()
        && live
            .annotations()
            .get(labels::RECLAIM)
            .is_some_and(|policy| policy == "Delete")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::NodeVolume;
    use crate::test_support::resource::valid_cluster;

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
    fn replaced_volumes_are_kept_while_a_partition_is_out_of_sync_or_has_no_leader() {
        for (leader, isr, expected) in [
            (Some(1), vec![1, 2], true),
            (None, vec![1, 2], false),
            (Some(1), vec![1], false),
        ] {
            let partition = Partition {
                topic: "orders".into(),
                partition: 0,
                leader,
                replicas: vec![1, 2],
                isr,
                elr: Vec::new(),
                min_isr: 1,
                reassigning: false,
                adding: Vec::new(),
            };
            assert_eq!(is_whole(&partition), expected, "{partition:?}");
        }
    }

    #[test]
    fn only_pvcs_of_the_node_with_the_delete_annotation_are_deleted() {
        let claim = |manager: &str, id: &str, policy: &str| -> DynamicObject {
            serde_json::from_value(serde_json::json!({
                "apiVersion": "v1", "kind": "PersistentVolumeClaim",
                "metadata": {
                    "name": "c",
                    "labels": {"app.kubernetes.io/managed-by": manager, "productionkafka.dev/node-id": id},
                    "annotations": {"productionkafka.dev/reclaim": policy},
                },
            }))
            .unwrap()
        };
        assert!(may_reclaim(&claim("productionkafka", "100", "Delete"), 100));
        assert!(!may_reclaim(&claim("productionkafka", "101", "Delete"), 100));
        assert!(!may_reclaim(&claim("somebody", "100", "Delete"), 100));
        assert!(!may_reclaim(&claim("productionkafka", "100", "Retain"), 100));
    }
}
