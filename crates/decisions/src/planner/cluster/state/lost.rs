//! Decides what becomes of a cluster whose identity ConfigMap is missing. With a new cluster id, the existing nodes
//! would reject their own disks. So a new identity is created only if nothing is left. Otherwise the identity is
//! reconstructed, or the cluster is blocked until a person restores the ConfigMap.

use crate::model::principals::Principals;
use crate::model::state::remaining_objects::{RemainingClaim, RemainingNode, RemainingObjects};
use crate::model::{ClusterNames, ClusterState};
use crate::planner::cluster::snapshot::objects::WatchedObjects;
use crate::render::labels::{self, CLUSTER as CLUSTER_LABEL};
use crate::render::{CLUSTER_ID, INITIAL_VOTERS, ObjectKind, SOLE_VOTER};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{Container, PersistentVolumeClaim, PodSpec};
use kube::ResourceExt;
use productionkafka_api::ProductionKafka;

/// `is_listed`: a live read has found a StatefulSet or a PVC.
pub fn has_existed(resource: &ProductionKafka, watched: &WatchedObjects, is_listed: bool) -> bool {
    let mut kinds = watched.objects.iter().map(|object| object.kind);
    is_listed
        || kinds.any(|kind| matches!(kind, ObjectKind::StatefulSet | ObjectKind::PersistentVolumeClaim))
        || resource
            .status
            .as_ref()
            .is_some_and(|status| status.cluster_id.is_some())
}

/// The error says what a person has to do.
pub fn reconstruct(
    resource: &ProductionKafka,
    names: &ClusterNames,
    sets: &[StatefulSet],
    claims: &[PersistentVolumeClaim],
) -> Result<ClusterState, String> {
    let topology = resource.spec.high_availability.rack.as_ref();
    let topology = topology.map(|rack| rack.topology_key.as_str());
    let remains = RemainingObjects {
        names,
        pools: &resource.spec.node_pools,
        nodes: sets.iter().filter_map(|set| remaining_node(set, topology)).collect(),
        claims: claims.iter().filter_map(claim).collect(),
        status: resource.status.as_ref(),
    };

    let id = remains.cluster_id().unwrap_or("(unknown id)");
    remains.identity().map_err(|why| {
        format!(
            "Kafka cluster {id} exists ({}), and its identity can't be read back: {why}. Restore the ConfigMap from a \
             backup. To create a new cluster instead and lose all records, delete the resource and the PVCs with the \
             label {CLUSTER_LABEL}={}, then create the resource again",
            remains.evidence(),
            names.cluster
        )
    })
}

fn remaining_node(set: &StatefulSet, topology: Option<&str>) -> Option<RemainingNode> {
    let template = &set.spec.as_ref()?.template;
    let pod = template.spec.as_ref()?;

    let annotations = template
        .metadata
        .as_ref()
        .and_then(|metadata| metadata.annotations.as_ref());
    let principals = annotations.and_then(|annotations| annotations.get(labels::PRINCIPALS));

    let variable = |name: &str| variable(pod, name);
    let volumes = pod.volumes.iter().flatten();
    let claims = volumes.filter_map(|volume| Some(volume.persistent_volume_claim.as_ref()?.claim_name.clone()));

    Some(RemainingNode {
        id: set.labels().get(labels::NODE_ID)?.parse().ok()?,
        pool: set.labels().get(labels::POOL)?.clone(),
        controller: set.labels().contains_key(labels::CONTROLLER),
        cluster_id: variable(CLUSTER_ID),
        rack: topology.and_then(|topology| rack(pod, topology)),
        changes_quorum: variable(INITIAL_VOTERS).is_some() || variable(SOLE_VOTER).is_some(),
        principals: principals.and_then(|text| Principals::parse(text)).unwrap_or_default(),
        has_murmur2: set.annotations().contains_key(labels::PARTITIONER),
        claims: claims.collect(),
    })
}

fn variable(pod: &PodSpec, name: &str) -> Option<String> {
    let containers = pod.init_containers.iter().flatten();
    let mut variables = containers.flat_map(|container: &Container| container.env.iter().flatten());
    variables.find(|variable| variable.name == name)?.value.clone()
}

/// The zone of the node. The operator adds it after the expressions of the user's own affinity.
fn rack(pod: &PodSpec, topology: &str) -> Option<String> {
    let affinity = pod.affinity.as_ref()?.node_affinity.as_ref()?;
    let required = affinity.required_during_scheduling_ignored_during_execution.as_ref()?;
    let last = required
        .node_selector_terms
        .first()?
        .match_expressions
        .as_ref()?
        .last()?;
    if last.key != topology {
        return None;
    }

    last.values.as_ref()?.first().cloned()
}

fn claim(claim: &PersistentVolumeClaim) -> Option<RemainingClaim> {
    Some(RemainingClaim {
        name: claim.name_any(),
        uid: claim.uid().unwrap_or_default(),
        node: claim.labels().get(labels::NODE_ID)?.parse().ok()?,
        pool: claim.labels().get(labels::POOL)?.clone(),
        class: claim.annotations().get(labels::STORAGE_CLASS).cloned(),
        deleting: claim.metadata.deletion_timestamp.is_some(),
    })
}
