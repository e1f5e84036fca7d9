//! Finds out whether the cluster can do without some volumes, and which topics fill them.

use super::filling::Filling;
use super::limits::THROTTLE_BEFORE;
use crate::model::disks::throttled_writes::ThrottledWrites;
use crate::model::state::observed_state::VolumeId;
use crate::model::text::short_list;
use crate::model::{ClusterState, Node, names};
use crate::planner::capacity::Volume;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::reassignment::{Partition, PlannerInput};
use crate::render;
use std::collections::{BTreeMap, BTreeSet};

/// What happens if these volumes fail.
pub struct Loss<'a> {
    pub input: &'a ClusterInput,
    pub placement: &'a PlannerInput,
    pub volumes: &'a BTreeSet<VolumeId>,
}

/// What a topic has on those volumes, and writes to them each second.
pub struct TopicLoad<'a> {
    pub name: &'a str,
    pub bytes: u64,
    pub rate: u64,
}

impl Loss<'_> {
    pub fn is_outage(&self) -> bool {
        self.stops_partitions() || self.stops_quorum()
    }

    /// The last readings of the volumes.
    pub fn usages(&self) -> impl Iterator<Item = &Volume> {
        self.volumes
            .iter()
            .filter_map(|id| self.input.volume_usage(id.node, id.index))
    }

    /// A quota counts on each leader, and a volume also has the followers of other leaders.
    pub fn copies(&self) -> u64 {
        self.input.cluster.replication_factor.max(1).unsigned_abs().into()
    }

    pub fn fillings(&self) -> impl Iterator<Item = Filling<'_>> {
        self.usages().map(|volume| Filling::of(self.input.disks(), volume))
    }

    /// Whether a broker's replica is on one of the volumes. If its place isn't known, it may be.
    fn holds(&self, partition: &Partition, broker: i32) -> bool {
        let mut own = self.volumes.iter().filter(|id| id.node == broker);
        own.any(|id| {
            let mut dirs = self.placement.log_dirs.get(&broker).into_iter().flatten();
            let dir = dirs.find(|dir| dir.replicas.contains_key(&partition.id));
            dir.is_none_or(|dir| dir.path == render::log_dir(id.index))
        })
    }

    /// A broker stops without its first volume, which has the metadata log.
    fn stops_node(&self, node: i32) -> bool {
        self.volumes.contains(&VolumeId { node, index: 0 })
    }

    /// Whether brokers that are away have time to return. Once writes are limited, the volumes only last because of that.
    fn outlasts_restart(&self) -> bool {
        let lasts = |id: &VolumeId| {
            let volume = self.input.volume_usage(id.node, id.index);
            volume.is_some_and(|volume| !Filling::of(self.input.disks(), volume).may_be_full_within(THROTTLE_BEFORE))
        };
        !is_active(&self.input.state) && self.volumes.iter().all(lasts)
    }

    fn stops_partitions(&self) -> bool {
        let cluster = &self.input.cluster;
        let factor = usize::try_from(cluster.replication_factor).unwrap_or_default();
        let minimum = usize::try_from(cluster.min_in_sync_replicas).unwrap_or_default();
        let has_begun = is_active(&self.input.state);
        let outlasts_restart = self.outlasts_restart();

        // A topic with fewer replicas was made to tolerate less, and isn't worth the writes of all others.
        let partitions = self.placement.partitions.iter();
        partitions
            .filter(|partition| partition.replicas.len() >= factor)
            .any(|partition| {
                let is_lost = |broker: &&i32| self.stops_node(**broker) || self.holds(partition, **broker);
                let in_sync = if outlasts_restart {
                    &partition.replicas
                } else {
                    &partition.isr
                };
                let lost = in_sync.iter().filter(is_lost).count();

                // A broker that has stopped meanwhile must not get writes as soon as it returns.
                let is_affected = lost > 0 || has_begun && partition.replicas.iter().any(|broker| is_lost(&broker));
                is_affected && in_sync.len() - lost < minimum
            })
    }

    fn stops_quorum(&self) -> bool {
        let nodes = self.input.nodes();
        let controllers = || nodes.iter().filter(|node| node.roles.controller);
        let runs = |node: &Node<'_>| self.outlasts_restart() || self.input.pod(node).is_some_and(|pod| pod.ready);
        let survives = |node: &&Node<'_>| !self.stops_node(node.id) && runs(node);

        controllers().any(|node| self.stops_node(node.id))
            && controllers().filter(survives).count() <= controllers().count() / 2
    }

    /// The topics that fill the volumes.
    pub fn topics(&self) -> Vec<TopicLoad<'_>> {
        let mut topics = BTreeMap::new();
        for partition in &self.placement.partitions {
            let name = partition.id.topic.as_str();
            for _ in partition
                .replicas
                .iter()
                .filter(|broker| self.holds(partition, **broker))
            {
                let topic = topics.entry(name).or_insert(TopicLoad {
                    name,
                    bytes: 0,
                    rate: 0,
                });
                topic.bytes += partition.bytes;
                topic.rate += partition.traffic.produced;
            }
        }
        topics.into_values().collect()
    }
}

/// Whether writes are throttled or denied.
pub const fn is_active(state: &ClusterState) -> bool {
    state.observed.writes.throttled().is_some()
}

pub fn until_there_is_room(throttled: &ThrottledWrites) -> String {
    let percent = throttled.until_percent;
    let name = |id: &VolumeId| format!("{} of broker {}", names::volume(id.index), id.node);
    format!(
        "until the volumes {} are below {percent} %; their largest topics are {}",
        short_list(throttled.volumes.iter().map(name), 5).join(", "),
        throttled.largest_topics.join(", ")
    )
}
