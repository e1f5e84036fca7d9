//! Searches for what is left of a cluster whose identity ConfigMap is missing. With a new cluster id, the existing nodes
//! would reject their own disks. So a new identity is created only if nothing is left. Otherwise the identity is
//! reconstructed, or the cluster is blocked until a person restores the ConfigMap.

use crate::api::ProductionKafka;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::request::bounded;
use crate::model::names::cluster_key;
use crate::model::principals::Principals;
use crate::model::remaining_objects::{RemainingClaim, RemainingNode, RemainingObjects};
use crate::model::{ClusterNames, ClusterState};
use crate::render::labels::{self, CLUSTER as CLUSTER_LABEL};
use crate::render::{CLUSTER_ID, INITIAL_VOTERS, ObjectKind, SOLE_VOTER};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{Container, PersistentVolumeClaim, PodSpec};
use kube::ResourceExt;
use kube::api::{Api, ListParams};

/// Returns the reconstructed identity, or `None` if the cluster has never existed. `exists`: there is a StatefulSet or a
/// PVC.
pub async fn identity(
    context: &Context,
    resource: &ProductionKafka,
    names: &ClusterNames,
    exists: bool,
) -> Result<Option<ClusterState>, ReconcileError> {
    let status = resource.status.as_ref();
    let children = context.objects.children_of(&cluster_key(names));
    let mut children = children.iter().map(|(child, _)| child.kind);
    let watched = children.any(|kind| matches!(kind, ObjectKind::StatefulSet | ObjectKind::PersistentVolumeClaim));
    if !exists && !watched && status.is_none_or(|status| status.cluster_id.is_none()) {
        return Ok(None);
    }
    let (sets, claims) = read(context, names).await?;
    let topology = resource.spec.high_availability.rack.as_ref();
    let topology = topology.map(|rack| rack.topology_key.as_str());
    let remains = RemainingObjects {
        names,
        pools: &resource.spec.node_pools,
        nodes: sets.iter().filter_map(|set| node(set, topology)).collect(),
        claims: claims.iter().filter_map(claim).collect(),
        status,
    };
    match remains.identity() {
        Ok(state) => {
            tracing::warn!(cluster = %names.cluster, id = %state.cluster_id, "the identity ConfigMap is missing: its content was read back from the cluster");
            Ok(Some(state))
        }
        Err(why) => Err(lost(names, &remains, &why)),
    }
}

fn lost(names: &ClusterNames, remains: &RemainingObjects<'_>, why: &str) -> ReconcileError {
    let id = remains.cluster_id().unwrap_or("(unknown id)");
    ReconcileError::IdentityLost {
        namespace: names.namespace.clone(),
        name: names.identity(),
        problem: format!(
            "Kafka cluster {id} exists ({}), and its identity can't be read back: {why}. Restore the ConfigMap from a \
             backup. To create a new cluster instead and lose all records, delete the resource and the PVCs with the \
             label {CLUSTER_LABEL}={}, then create the resource again",
            remains.evidence(),
            names.cluster
        ),
    }
}

async fn read(
    context: &Context,
    names: &ClusterNames,
) -> Result<(Vec<StatefulSet>, Vec<PersistentVolumeClaim>), ReconcileError> {
    let parameters = ListParams::default().labels(&format!("{CLUSTER_LABEL}={}", names.cluster));
    let sets: Api<StatefulSet> = Api::namespaced(context.client.clone(), &names.namespace);
    let claims: Api<PersistentVolumeClaim> = Api::namespaced(context.client.clone(), &names.namespace);
    let (sets, claims) = futures::future::try_join(
        bounded(
            "list",
            "StatefulSet",
            names.namespace.as_str(),
            "",
            sets.list(&parameters),
        ),
        bounded(
            "list",
            "PersistentVolumeClaim",
            names.namespace.as_str(),
            "",
            claims.list(&parameters),
        ),
    )
    .await?;
    Ok((sets.items, claims.items))
}

fn node(set: &StatefulSet, topology: Option<&str>) -> Option<RemainingNode> {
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
    last.values.as_ref()?.first().filter(|_| last.key == topology).cloned()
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
