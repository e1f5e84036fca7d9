//! Replaces or removes volumes of brokers to match the resource: one broker at a time, and only while all of its
//! replicas are in sync on other brokers. The decision is saved in the cluster state. The broker's pod is outdated from
//! then on, so the rolling update restarts it under its usual guards, and the new volume is filled from the other
//! replicas. The previous PVC is kept, unless the resource asks to delete it (see `volume_reclaim`).
//!
//! Kafka isn't queried while every broker has the volumes that the resource asks for. It must not let a second broker
//! begin before the first one has all of its data again: both together may have all replicas of a partition.

use super::state_change::{StateChange, StateReason};
use crate::controller::context::Context;
use crate::error::{ReconcileError, in_kafka};
use crate::k8s::applied_cache::ObjectKey;
use crate::k8s::request;
use crate::kafka::KafkaAdmin;
use crate::kafka::views::PartitionsView;
use crate::model::{Cluster, ClusterState, Node, NodeVolumes, VolumeClaim};
use crate::planner::rolling_update::Policy;
use crate::render::ObjectKind;
use serde_json::Value;
use std::collections::BTreeSet;

/// Which node may replace its volumes now.
#[derive(Debug, PartialEq, Eq)]
pub enum Turn {
    /// Every node has the volumes that the resource asks for.
    Nobody,
    Node(i32),
    Wait(String),
}

/// What the choice depends on besides Kafka's replicas.
pub struct VolumeInput<'a> {
    pub cluster: &'a Cluster,
    pub state: &'a ClusterState,
    pub policy: &'a Policy,
    /// Every pod is ready and runs what the resource asks for.
    pub settled: bool,
}

impl VolumeInput<'_> {
    fn claim(&self, name: &str) -> ObjectKey {
        ObjectKey::new(ObjectKind::PersistentVolumeClaim, &self.cluster.names.namespace, name)
    }

    /// Brokers whose volumes differ from the resource, sorted by id. Nodes with the controller role are left out.
    pub fn candidates(&self) -> Vec<Node<'_>> {
        let nodes = self.cluster.nodes(self.state).into_iter();
        let differs = |node: &Node<'_>| {
            let disks = self.state.disks.get(&node.id);
            !node.leaving && !node.roles.controller && disks.is_some_and(|disks| disks.differs(&node.pool.volumes))
        };
        nodes.filter(differs).collect()
    }

    /// Returns the candidates, unless the policy or the state of the pods blocks all of them.
    pub fn before_kafka(&self) -> Result<Vec<Node<'_>>, Turn> {
        let candidates = self.candidates();
        if candidates.is_empty() {
            return Err(Turn::Nobody);
        }
        let waits = if self.policy.paused {
            Some("maintenance is paused")
        } else if !self.policy.window.is_open() {
            Some("no maintenance window is open")
        } else if !self.settled {
            Some("another node is being restarted, or isn't ready")
        } else {
            None
        };
        waits.map_or(Ok(candidates), |why| Err(Turn::Wait(why.to_owned())))
    }
}

/// Chooses a candidate whose data is in sync on other brokers. Pure.
fn by_replicas(candidates: &[Node<'_>], view: &PartitionsView, moving: usize) -> Turn {
    if !view.errors.is_empty() {
        return Turn::Wait("Kafka doesn't report every topic".into());
    }
    if moving > 0 {
        return Turn::Wait(format!("{moving} partitions are being moved"));
    }
    let lagging = view.partitions.iter().find(|one| one.isr.len() < one.replicas.len());
    if let Some(one) = lagging {
        return Turn::Wait(format!("{}-{} is under-replicated", one.topic, one.partition));
    }
    let mut only = None;
    for node in candidates {
        match view.partitions.iter().find(|one| one.replicas == [node.id]) {
            None => return Turn::Node(node.id),
            Some(one) => only = only.or(Some((node.id, one))),
        }
    }
    only.map_or(Turn::Nobody, |(id, one)| {
        let what = format!("{}-{}", one.topic, one.partition);
        Turn::Wait(format!(
            "{what} has its only replica on broker {id}, which would be lost: raise its replication factor"
        ))
    })
}

/// The next replacement.
#[derive(Default)]
pub struct VolumePlan {
    /// The volumes to assign to a node.
    pub change: Option<StateChange>,
    /// What is in progress or blocked.
    pub next: Option<String>,
}

impl VolumePlan {
    fn waits(why: String) -> Self {
        Self {
            change: None,
            next: Some(why),
        }
    }
}

/// Chooses a node from live data, and the volumes that it gets.
pub async fn plan(
    context: &Context,
    input: &VolumeInput<'_>,
    admin: &dyn KafkaAdmin,
) -> Result<VolumePlan, ReconcileError> {
    if let Some((node, lost)) = node_with_lost_volumes(context, input).await? {
        let disks = known(input, &node).without(&lost, &node.pool.volumes);
        return Ok(replace(input, node.id, disks));
    }
    let candidates = match input.before_kafka() {
        Ok(candidates) => candidates,
        Err(Turn::Wait(why)) => return Ok(VolumePlan::waits(why)),
        Err(_) => return Ok(VolumePlan::default()),
    };
    if let Some(change) = named(context, input, &candidates).await? {
        return Ok(VolumePlan {
            change: Some(change),
            next: None,
        });
    }
    let asked = futures::future::try_join(admin.partitions(), admin.list_partition_reassignments());
    let (view, moving) = asked.await.map_err(in_kafka("look whose disks can be replaced"))?;
    match by_replicas(&candidates, &view, moving.len()) {
        Turn::Nobody => Ok(VolumePlan::default()),
        Turn::Wait(why) => Ok(VolumePlan::waits(why)),
        Turn::Node(id) => {
            let node = candidates.iter().find(|node| node.id == id);
            let plan = node.map(|node| replace(input, id, known(input, node).replaced(&node.pool.volumes)));
            Ok(plan.unwrap_or_default())
        }
    }
}

fn known(input: &VolumeInput<'_>, node: &Node<'_>) -> NodeVolumes {
    input.state.disks.get(&node.id).cloned().unwrap_or_default()
}

/// Assigns these volumes to the node. Until the pod is observed to be outdated, the message is the only sign that the
/// replacement is in progress.
fn replace(input: &VolumeInput<'_>, id: i32, disks: NodeVolumes) -> VolumePlan {
    let mut next = input.state.clone();
    next.disks.insert(id, disks);
    let why = StateReason::VolumesReplaced(id);
    VolumePlan {
        change: Some(StateChange::new(next, why)),
        next: Some(format!("node {id} takes up its own")),
    }
}

/// Finds a node that has lost volumes which would be replaced anyway, and returns their positions. Such a node can't
/// start, and there is no data left to protect, so it doesn't have to wait. Its other volumes are left alone.
async fn node_with_lost_volumes<'s>(
    context: &Context,
    input: &'s VolumeInput<'_>,
) -> Result<Option<(Node<'s>, Vec<usize>)>, ReconcileError> {
    for node in input.candidates() {
        let mut lost = Vec::new();
        for index in known(input, &node).differing(&node.pool.volumes) {
            let Some(disk) = node.disks.get(index) else { continue };
            let key = input.claim(&disk.claim);
            if context.objects.child(&key).is_none() && request::get(context, &key).await?.is_none() {
                lost.push(index);
            }
        }
        if !lost.is_empty() {
            return Ok(Some((node, lost)));
        }
    }
    Ok(None)
}

/// Handles volumes that already have the storage class that the resource names now: it was the default class, or they were
/// restored into it. Only the name of the class is saved in this case.
async fn named(
    context: &Context,
    input: &VolumeInput<'_>,
    candidates: &[Node<'_>],
) -> Result<Option<StateChange>, ReconcileError> {
    let (mut next, mut changed) = (input.state.clone(), BTreeSet::new());
    for node in candidates {
        let Some(known) = next.disks.get_mut(&node.id) else {
            continue;
        };
        for (index, wanted) in unnamed(known, &node.pool.volumes) {
            let Some(disk) = known.disks.get_mut(index) else {
                continue;
            };
            let key = input.claim(&node.names.claim(index, disk.generation));
            let claim = request::get(context, &key).await?;
            let class = claim
                .as_ref()
                .and_then(|claim| claim.data.pointer("/spec/storageClassName"));
            if class.and_then(Value::as_str) == wanted.as_deref() {
                disk.class = wanted;
                changed.insert(node.id);
            }
        }
    }
    let why = StateReason::StorageClassNamed(changed);
    Ok((next != *input.state).then_some(StateChange::new(next, why)))
}

/// Positions of volumes for which the resource names another storage class than the cluster state, with that class.
fn unnamed(known: &NodeVolumes, wanted: &[VolumeClaim]) -> Vec<(usize, Option<String>)> {
    let pairs = known.disks.iter().zip(wanted).enumerate();
    pairs
        .filter(|(_, (disk, volume))| disk.class != volume.storage_class && volume.storage_class.is_some())
        .map(|(index, (_, volume))| (index, volume.storage_class.clone()))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kafka::TopicId;
    use crate::kafka::views::PartitionState;
    use crate::model::next_state::StateInput;
    use crate::model::validate::tests::valid_cluster;

    fn partition(topic: &str, replicas: &[i32], isr: &[i32]) -> PartitionState {
        PartitionState {
            topic: topic.into(),
            topic_id: TopicId::default(),
            partition: 0,
            leader: isr.first().copied(),
            replicas: replicas.to_vec(),
            isr: isr.to_vec(),
            elr: None,
            offline: Vec::new(),
            internal: false,
        }
    }

    fn view(partitions: Vec<PartitionState>) -> PartitionsView {
        PartitionsView {
            partitions,
            errors: std::collections::BTreeMap::new(),
        }
    }

    #[test]
    fn a_volume_is_replaced_only_while_all_its_data_is_in_sync_on_other_brokers() {
        let mut cluster = valid_cluster();
        let plan = StateInput {
            names: &cluster.names,
            pools: &cluster.pools,
            zones: &[],
        };
        let state = plan.complete(None, &mut || [1; 16]);
        for volume in &mut cluster.pools[1].volumes {
            volume.storage_class = Some("fast".into());
        }
        let nodes = cluster.nodes(&state);
        let brokers: Vec<Node<'_>> = nodes.into_iter().filter(|node| node.roles.broker).collect();
        let full = || partition("full", &[100, 101, 102], &[102, 100, 101]);
        let wait = |why: &str| Turn::Wait(why.to_owned());
        assert_eq!(by_replicas(&brokers, &view(vec![full()]), 0), Turn::Node(100));
        assert_eq!(
            by_replicas(&brokers, &view(vec![full()]), 2),
            wait("2 partitions are being moved")
        );
        let lagging = partition("late", &[101, 102], &[101]);
        assert_eq!(
            by_replicas(&brokers, &view(vec![full(), lagging]), 0),
            wait("late-0 is under-replicated")
        );
        let single = partition("single", &[100], &[100]);
        assert_eq!(
            by_replicas(&brokers, &view(vec![full(), single.clone()]), 0),
            Turn::Node(101)
        );
        let Turn::Wait(why) = by_replicas(&brokers[..1], &view(vec![single]), 0) else {
            panic!("it waits");
        };
        assert!(why.starts_with("single-0 has its only replica"), "{why}");
    }
}
