//! Reads in which zones new Kafka nodes can run, and in which zone the volume of each existing node is. It must not
//! change anything.

use super::disks::volume_claims;
use super::objects;
use crate::controller::context::Context;
use crate::controller::resource::is_older;
use crate::error::ReconcileError;
use crate::k8s::apply;
use crate::k8s::request::{allowed, bounded};
use jiff::Timestamp;
use k8s_openapi::api::core::v1::{Node, NodeSelector, PersistentVolume};
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use productionkafka_api::ProductionKafka;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::model::validate::facts::Claim;
use productionkafka_decisions::model::zones::{VolumeZone, WorkerNode, Zones};
use productionkafka_decisions::model::{ClusterNames, ClusterState, ValidationFacts};
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Kubernetes nodes per request: a large cluster has thousands of them, and the objects are large.
const PAGE_SIZE: u32 = 100;

/// How often the zones are read again while a pod can't be scheduled.
const RECHECK_INTERVAL: Duration = Duration::from_secs(30);

/// Lists the Kubernetes nodes that have the topology label. Returns `None` if the operator may not list them.
pub async fn worker_nodes(context: &Context, topology: &str) -> Result<Option<Vec<WorkerNode>>, ReconcileError> {
    list_nodes(context, ListParams::default().labels(topology), worker_node).await
}

/// Lists Kubernetes nodes, and keeps a `part` of each. Returns `None` if the operator may not list them.
pub async fn list_nodes<T>(
    context: &Context,
    parameters: ListParams,
    part: fn(Node) -> T,
) -> Result<Option<Vec<T>>, ReconcileError> {
    let api: Api<Node> = Api::all(context.client.clone());
    let mut parameters = parameters.limit(PAGE_SIZE);
    let mut worker_nodes = Vec::new();

    loop {
        let list = bounded("list", "Node", "", "", api.list(&parameters)).await;
        let Some(list) = allowed(list)? else { return Ok(None) };
        worker_nodes.extend(list.items.into_iter().map(part));
        match list.metadata.continue_.filter(|token| !token.is_empty()) {
            Some(token) => parameters = parameters.continue_token(&token),
            None => return Ok(Some(worker_nodes)),
        }
    }
}

pub(super) fn worker_node(node: Node) -> WorkerNode {
    let name = node.name_any();
    let spec = node.spec.unwrap_or_default();
    WorkerNode {
        name,
        labels: node.metadata.labels.unwrap_or_default(),
        taints: spec.taints.unwrap_or_default(),
        cordoned: spec.unschedulable.unwrap_or_default(),
    }
}

/// Reads the zones again while a pod can't be scheduled: its volume may have been created in another zone than the one
/// that was chosen for the node. `last`: when this was last done.
pub async fn follow(
    context: &Context,
    resource: &ProductionKafka,
    facts: &mut ValidationFacts,
    state: Option<&ClusterState>,
    last: &mut Option<Timestamp>,
) -> Result<(), ReconcileError> {
    let rack = resource.spec.high_availability.rack.as_ref();
    let Some(topology) = rack.map(|rack| rack.topology_key.as_str()) else {
        return Ok(());
    };

    let key = &ClusterKey::of(resource);
    let pods = context.stores.pods_of(key);
    let is_stuck = |pod: &KafkaPod| pod.worker_node.is_none() && !pod.terminating && pod.trouble.is_some();
    if !pods.iter().any(is_stuck) || !is_older(*last, RECHECK_INTERVAL, context.now()) {
        return Ok(());
    }
    *last = Some(context.now());

    let worker_nodes = worker_nodes(context, topology).await?;
    let lookup = ZoneLookup {
        context,
        resource,
        names: &objects::names_of(context, resource),
        topology,
        worker_nodes: worker_nodes.as_deref().unwrap_or_default(),
        claims: &volume_claims::claims_of(context, key).await?,
        state,
    };
    facts.places = lookup.zones().await?;
    Ok(())
}

/// The zones of these Kubernetes nodes, sorted.
pub fn names_of<'a>(worker_nodes: impl IntoIterator<Item = &'a WorkerNode>, topology: &str) -> Vec<String> {
    let zones = worker_nodes
        .into_iter()
        .filter_map(|worker_node| worker_node.labels.get(topology));
    zones.cloned().collect::<BTreeSet<String>>().into_iter().collect()
}

/// The cluster whose zones are read.
pub struct ZoneLookup<'a> {
    pub context: &'a Context,
    pub resource: &'a ProductionKafka,
    pub names: &'a ClusterNames,
    pub topology: &'a str,
    pub worker_nodes: &'a [WorkerNode],
    pub claims: &'a [Claim],
    pub state: Option<&'a ClusterState>,
}

impl ZoneLookup<'_> {
    pub async fn zones(&self) -> Result<Zones, ReconcileError> {
        Ok(Zones {
            of_pools: self.of_pools(),
            homes: self.homes().await?,
        })
    }

    /// Zones in which a Kubernetes node accepts the pool's pods. If there is none, all zones: such a Kubernetes node
    /// may be added later.
    fn of_pools(&self) -> BTreeMap<String, Vec<String>> {
        let pools = self.resource.spec.node_pools.iter();
        pools
            .map(|pool| {
                let accepting = self
                    .worker_nodes
                    .iter()
                    .filter(|worker_node| worker_node.takes(&pool.template) && !worker_node.is_unreachable());
                let zones = names_of(accepting, self.topology);
                let all = || names_of(self.worker_nodes, self.topology);
                (pool.name.clone(), if zones.is_empty() { all() } else { zones })
            })
            .collect()
    }

    async fn homes(&self) -> Result<BTreeMap<i32, VolumeZone>, ReconcileError> {
        let Some(state) = self.state else {
            return Ok(BTreeMap::new());
        };

        let pods = self.context.stores.pods_of(&ClusterKey::of(self.resource));
        let nodes = state
            .disks
            .keys()
            .map(|id| self.read_volume_zone(state, *id, &pods))
            .collect();
        let homes = apply::run_concurrently(nodes).await?;
        Ok(homes.into_iter().flatten().collect())
    }

    /// Returns the zone of a node's volume. If the pod is scheduled, that's the zone of its Kubernetes node. Otherwise
    /// the PersistentVolume is read, unless the node's zone is recorded and there is no pod. `None`: the node has no
    /// volume yet, or one that isn't bound to a zone.
    async fn read_volume_zone(
        &self,
        state: &ClusterState,
        id: i32,
        pods: &[KafkaPod],
    ) -> Result<Option<(i32, VolumeZone)>, ReconcileError> {
        let pod = pods.iter().find(|pod| pod.node_id == Some(id));
        let name = pod.and_then(|pod| pod.worker_node.as_ref());
        let worker_node = name.and_then(|name| self.worker_nodes.iter().find(|worker_node| worker_node.name == *name));
        if let Some(zone) = worker_node.and_then(|worker_node| worker_node.labels.get(self.topology)) {
            return Ok(Some((id, VolumeZone::Zone(zone.clone()))));
        }

        let Some(volume) = self.volume(state, id) else {
            return Ok(name.map(|_| (id, VolumeZone::Unknown)));
        };
        let is_recorded_without_pod = pod.is_none() && state.racks.contains_key(&id);
        if name.is_some() || is_recorded_without_pod {
            return Ok(Some((id, VolumeZone::Unknown)));
        }

        let api: Api<PersistentVolume> = Api::all(self.context.client.clone());
        let read = bounded("get", "PersistentVolume", "", volume, api.get_opt(volume)).await;
        let affinity = match allowed(read)?.flatten().and_then(|volume| volume.spec) {
            None => return Ok(Some((id, VolumeZone::Unknown))),
            Some(spec) => spec.node_affinity.and_then(|affinity| affinity.required),
        };
        Ok(affinity.map(|affinity| (id, self.zone_of(&affinity, state.racks.get(&id)))))
    }

    /// Name of the PersistentVolume of the node's first PVC, once it's bound.
    fn volume(&self, state: &ClusterState, id: i32) -> Option<&str> {
        let generation = state.disks.get(&id)?.disks.first()?.generation;
        let claim = self.names.node(state.pool_of(id)?, id).claim(0, generation);
        self.claims.iter().find(|known| known.name == claim)?.volume.as_deref()
    }

    /// The zone of the Kubernetes nodes that can mount the volume. If there are none, the zone in the volume's own node
    /// affinity.
    fn zone_of(&self, affinity: &NodeSelector, recorded: Option<&String>) -> VolumeZone {
        let near = self
            .worker_nodes
            .iter()
            .filter(|worker_node| worker_node.is_in(affinity));
        let mut zones = names_of(near, self.topology);
        if zones.is_empty() {
            let expressions = affinity
                .node_selector_terms
                .iter()
                .flat_map(|term| term.match_expressions.iter().flatten());
            let named = expressions.filter(|expression| expression.key == self.topology);
            zones = named
                .flat_map(|expression| expression.values.iter().flatten().cloned())
                .collect();
        }

        let known = recorded.filter(|zone| zones.contains(zone));
        known
            .or(zones.first())
            .map_or(VolumeZone::Unknown, |zone| VolumeZone::Zone(zone.clone()))
    }
}
