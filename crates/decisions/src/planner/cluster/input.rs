//! Everything that the planner of a cluster knows.

use super::report::Report;
use super::snapshot::Snapshot;
use super::snapshot::kafka::KafkaSnapshot;
use super::snapshot::live::LiveState;
use super::snapshot::objects::{KubernetesView, WatchedObjects};
use super::snapshot::pod::KafkaPod;
use crate::model::listeners::ports;
use crate::model::state::observed_state::VolumeId;
use crate::model::{Cluster, ClusterState, Node, Roles};
use crate::planner::capacity::Volume;
use crate::render;
use jiff::Timestamp;
use kube::ResourceExt;
use productionkafka_api::{ProductionKafka, ProductionKafkaStatus};
use productionkafka_kafka_client::Target;
use productionkafka_kafka_client::views::{FeaturesView, PartitionsView, QuorumView};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Clone)]
pub struct ClusterInput {
    /// The resource, with the status that was written last.
    pub resource: ProductionKafka,
    /// The last valid spec.
    pub cluster: Arc<Cluster>,
    pub state: ClusterState,
    /// Revision that each StatefulSet should have, by its name.
    pub revisions: BTreeMap<String, String>,
    pub snapshot: Snapshot,
    pub live: LiveState,
    /// The report of the last plan, with the results of its actions.
    pub report: Report,
    pub now: Timestamp,
}

impl ClusterInput {
    pub fn new(
        resource: ProductionKafka,
        cluster: Arc<Cluster>,
        state: ClusterState,
        snapshot: Snapshot,
        now: Timestamp,
    ) -> Self {
        Self {
            resource,
            cluster,
            state,
            revisions: BTreeMap::new(),
            snapshot,
            live: LiveState::default(),
            report: Report::default(),
            now,
        }
    }

    pub fn view<'a>(&'a self, watched: &'a WatchedObjects) -> KubernetesView<'a> {
        KubernetesView {
            cluster: &self.cluster,
            state: &self.state,
            watched,
            now: self.now,
        }
    }

    pub fn nodes(&self) -> Vec<Node<'_>> {
        self.cluster.nodes(&self.state)
    }

    pub fn node(&self, id: i32) -> Option<Node<'_>> {
        self.nodes().into_iter().find(|node| node.id == id)
    }

    /// The node's pod according to the watch cache.
    pub fn pod(&self, node: &Node<'_>) -> Option<&KafkaPod> {
        self.snapshot.pods.iter().find(|pod| pod.name == node.names.pod)
    }

    /// The node's roles, without one that it has just gained: its pod only has that role after a restart.
    #[doc(hidden)]
    pub fn current_roles(&self, node: &Node<'_>) -> Roles {
        let Some(pod) = self.pod(node).filter(|pod| !pod.ports.is_empty()) else {
            return node.roles;
        };

        let listens_on = |wanted: i32| pod.ports.iter().any(|(_, port)| *port == wanted);
        Roles {
            controller: node.roles.controller && listens_on(ports::CONTROLLER),
            broker: node.roles.broker && listens_on(ports::REPLICATION),
        }
    }

    /// Brokers that have gained the role Controller, and can't vote until they have restarted.
    pub(crate) fn future_controllers(&self) -> BTreeSet<i32> {
        let mut nodes = self.nodes();
        nodes.retain(|node| node.roles.controller && !self.current_roles(node).controller);
        nodes.iter().map(|node| node.id).collect()
    }

    pub fn revision(&self, node: &Node<'_>) -> Option<&String> {
        self.revisions.get(&node.names.stateful_set)
    }

    /// Whether the node's pod is ready and up to date.
    pub fn is_current(&self, node: &Node<'_>) -> bool {
        self.pod(node).is_some_and(|pod| pod.runs(self.revision(node)))
    }

    pub fn is_settled(&self) -> bool {
        self.nodes().iter().all(|node| self.is_current(node))
    }

    /// Whether the Services for a new listener were only just created. Most get their address at once, and a broker
    /// that restarted now would have to restart again for it.
    pub fn expects_addresses(&self) -> bool {
        let observed = self.status().and_then(|status| status.observed_generation);
        observed < Some(self.cluster.generation)
            && !self.snapshot.addresses.missing(&self.cluster, &self.state).is_empty()
    }

    /// A command of the kubectl plugin for this cluster, as messages quote it.
    pub fn command(&self, subcommand: &str, flags: &str) -> String {
        let names = &self.cluster.names;
        let line = format!("{subcommand} {} -n {} {flags}", names.cluster, names.namespace);
        format!("`kubectl productionkafka {}`", line.trim_end())
    }

    pub fn annotation(&self, name: &str) -> Option<&str> {
        self.resource.annotations().get(name).map(String::as_str)
    }

    pub fn status(&self) -> Option<&ProductionKafkaStatus> {
        self.resource.status.as_ref()
    }

    pub fn kafka(&self) -> Option<&KafkaSnapshot> {
        self.snapshot.kafka.as_deref()
    }

    pub fn quorum(&self) -> Option<&QuorumView> {
        self.kafka()?.quorum.as_ref()
    }

    pub fn features(&self) -> Option<&FeaturesView> {
        self.kafka()?.features.as_ref()
    }

    pub fn partitions(&self) -> Option<&PartitionsView> {
        self.kafka()?.partitions.as_ref()
    }

    /// The last reading of a broker's volume.
    pub fn volume_usage(&self, node: i32, index: usize) -> Option<&Volume> {
        self.snapshot
            .volumes
            .usage
            .as_ref()?
            .volume(node, &render::log_dir(index))
    }

    /// The log directories that a broker has taken offline. One without established replicas only shows in the disk usage.
    #[doc(hidden)]
    pub fn failed_dirs(&self, node: i32) -> Option<&Vec<String>> {
        let with_replicas = self.kafka().and_then(|kafka| kafka.failed_dirs.get(&node));
        with_replicas.or_else(|| self.snapshot.volumes.usage.as_ref()?.failed_dirs.get(&node))
    }

    /// When Kafka has taken this volume offline, if that was because it is full.
    pub(crate) fn offline_full_at(&self, node: i32, index: usize) -> Option<Timestamp> {
        self.snapshot
            .offline_full_volumes
            .get(&VolumeId { node, index })
            .copied()
    }

    /// Where requests about this node itself go.
    pub fn target(&self, id: i32) -> Target {
        match self.node(id) {
            Some(node) if node.roles.broker => Target::Node(id),
            _ => Target::Controller(id),
        }
    }

    /// The finalized level of a feature.
    pub fn level(&self, feature: &str) -> Option<i16> {
        self.features()?.finalized.get(feature).copied()
    }
}
