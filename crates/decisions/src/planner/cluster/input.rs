//! Everything that the planner of a cluster knows, and the parts of it that are known while it is still being observed.

use super::report::Report;
use super::snapshot::kafka::KafkaSnapshot;
use super::snapshot::live::LiveState;
use super::snapshot::objects::{KubernetesView, WatchedObjects};
use super::snapshot::pod::KafkaPod;
use super::snapshot::{ClaimSize, Snapshot};
use crate::model::listeners::ports;
use crate::model::state::observed_state::VolumeId;
use crate::model::{Cluster, ClusterState, Node, ObservedListeners, Roles};
use crate::planner::capacity::{Usage, Volume};
use crate::planner::hibernation::Stage;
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

/// What is known once the objects are rendered. The observers start from it, so none can see a field of the
/// [`Snapshot`] that isn't read yet.
#[derive(Clone, Copy)]
pub struct BaseInput<'a> {
    pub resource: &'a ProductionKafka,
    pub cluster: &'a Cluster,
    pub state: &'a ClusterState,
    pub revisions: &'a BTreeMap<String, String>,
    pub pods: &'a [KafkaPod],
    pub addresses: &'a ObservedListeners,
    pub hibernation: &'a Stage,
    pub nodes_without_claims: &'a BTreeSet<i32>,
    pub now: Timestamp,
}

impl<'a> BaseInput<'a> {
    pub fn nodes(&self) -> Vec<Node<'a>> {
        self.cluster.nodes(self.state)
    }

    pub fn node(&self, id: i32) -> Option<Node<'a>> {
        self.nodes().into_iter().find(|node| node.id == id)
    }

    /// The node's pod according to the watch cache.
    pub fn pod(&self, node: &Node<'_>) -> Option<&'a KafkaPod> {
        self.pods.iter().find(|pod| pod.name == node.names.pod)
    }

    /// The node's roles, without one that it has just gained: its pod only has that role after a restart.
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

    pub fn annotation(&self, name: &str) -> Option<&'a str> {
        self.resource.annotations().get(name).map(String::as_str)
    }

    pub const fn status(&self) -> Option<&'a ProductionKafkaStatus> {
        self.resource.status.as_ref()
    }
}

/// What the rules about filling volumes depend on. Their observer asks these rules, too, which brokers to read next.
#[derive(Clone, Copy)]
pub struct DiskInput<'a> {
    pub cluster: &'a Cluster,
    pub state: &'a ClusterState,
    /// By name of the PVC.
    pub sizes: &'a BTreeMap<String, ClaimSize>,
    pub usage: Option<&'a Usage>,
    pub now: Timestamp,
}

impl<'a> DiskInput<'a> {
    pub fn node(&self, id: i32) -> Option<Node<'a>> {
        self.cluster.nodes(self.state).into_iter().find(|node| node.id == id)
    }

    /// The volumes whose usage is known.
    pub fn volumes(&self) -> impl Iterator<Item = &'a Volume> + use<'a> {
        self.usage.into_iter().flat_map(|usage| &usage.volumes)
    }
}

impl ClusterInput {
    pub fn base(&self) -> BaseInput<'_> {
        BaseInput {
            resource: &self.resource,
            cluster: &self.cluster,
            state: &self.state,
            revisions: &self.revisions,
            pods: &self.snapshot.pods,
            addresses: &self.snapshot.addresses,
            hibernation: &self.snapshot.hibernation,
            nodes_without_claims: &self.snapshot.volumes.nodes_without_claims,
            now: self.now,
        }
    }

    pub fn disks(&self) -> DiskInput<'_> {
        DiskInput {
            cluster: &self.cluster,
            state: &self.state,
            sizes: &self.snapshot.volumes.sizes,
            usage: self.snapshot.volumes.usage.as_deref(),
            now: self.now,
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
        self.base().node(id)
    }

    pub fn pod(&self, node: &Node<'_>) -> Option<&KafkaPod> {
        self.base().pod(node)
    }

    pub fn current_roles(&self, node: &Node<'_>) -> Roles {
        self.base().current_roles(node)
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
        self.base().annotation(name)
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

    /// The log directories that a broker has taken offline.
    pub fn failed_dirs(&self, node: i32) -> Option<&Vec<String>> {
        KafkaSnapshot::offline_dirs(self.kafka(), self.snapshot.volumes.usage.as_deref(), node)
    }

    /// When Kafka has taken this volume offline, if that was because it is full.
    pub(crate) fn offline_full_at(&self, node: i32, index: usize) -> Option<Timestamp> {
        let offline = self.snapshot.volumes.offline_full.as_ref()?;
        offline.get(&VolumeId { node, index }).copied()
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
