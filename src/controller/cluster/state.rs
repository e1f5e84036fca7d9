//! Loads and stores the identity of a cluster (`ClusterState`) in its ConfigMap. The identity is created once. Every
//! later change carries the resourceVersion that was read, so that a concurrent change is never overwritten.

use super::snapshot::objects::{ask_planner, watched};
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::{apply, request};
use kube::ResourceExt;
use kube::core::DynamicObject;
use productionkafka_decisions::model::names::cluster_key;
use productionkafka_decisions::model::state::next_state::StateInput;
use productionkafka_decisions::model::validate::facts::Claim;
use productionkafka_decisions::model::{Cluster, ClusterNames, ClusterState, Zones};
use productionkafka_decisions::planner::cluster::first_start;
use productionkafka_decisions::planner::cluster::snapshot::objects::{KubernetesView, WatchedObjects};
use productionkafka_decisions::planner::cluster::state::{StatePlan, plan_former_listeners, plan_volumes, with_nodes};
use productionkafka_decisions::render::{self, ObjectKind};
use productionkafka_decisions::stored;

/// The identity as it was last read or written.
#[derive(Clone, Debug, Default)]
pub struct StateCache {
    /// The stored identity, with the resourceVersion of its ConfigMap.
    pub stored: Option<(String, ClusterState)>,
    /// The identity that was reconstructed from the cluster's remaining objects, until it's stored.
    pub recalled: Option<ClusterState>,
}

impl StateCache {
    pub fn state(&self) -> Option<&ClusterState> {
        self.stored.as_ref().map(|(_, state)| state)
    }
}

fn key_of(names: &ClusterNames) -> ObjectKey {
    ObjectKey::new(ObjectKind::ConfigMap, &names.namespace, &names.identity())
}

/// Returns the stored identity. The ConfigMap is only read if it has changed since the last read.
pub async fn load(
    context: &Context,
    names: &ClusterNames,
    cache: &mut StateCache,
) -> Result<Option<ClusterState>, ReconcileError> {
    let key = key_of(names);
    let seen = context.objects.child(&key).map(|meta| meta.resource_version);
    if let (Some((version, state)), Some(seen)) = (&cache.stored, &seen)
        && version == seen
    {
        return Ok(Some(state.clone()));
    }

    let live = request::get(context, &key).await?;
    match live {
        Some(object) => {
            let state = parse_state(&key, &object)?;
            cache.stored = Some((object.resource_version().unwrap_or_default(), state.clone()));
            Ok(Some(state))
        }
        // The ConfigMap was deleted while this process runs: write the cached identity back.
        None => match cache.stored.take() {
            Some((_, state)) => Ok(Some(write_state(context, names, cache, state).await?)),
            None => Ok(None),
        },
    }
}

fn parse_state(key: &ObjectKey, object: &DynamicObject) -> Result<ClusterState, ReconcileError> {
    stored::cluster_state::read(&object.data).map_err(|problem| key.unusable(problem))
}

/// Returns the identity with everything that the cluster's pools need, and stores it before anything is built on it.
/// `claims` are the existing PVCs.
pub async fn ensure(
    context: &Context,
    cluster: &Cluster,
    zones: &Zones,
    claims: &[Claim],
    cache: &mut StateCache,
) -> Result<ClusterState, ReconcileError> {
    let old = load(context, &cluster.names, cache).await?;
    let known = old.clone().or_else(|| cache.recalled.clone());
    let wanted = next(context, cluster, zones, claims, known).await?;

    if old.as_ref() == Some(&wanted) && !lacks_annotations(context, cluster, cache) {
        return Ok(wanted);
    }
    commit(context, cluster, cache, wanted).await
}

/// The state that follows the `known` one. Writes nothing.
pub async fn next(
    context: &Context,
    cluster: &Cluster,
    zones: &Zones,
    claims: &[Claim],
    known: Option<ClusterState>,
) -> Result<ClusterState, ReconcileError> {
    let watched = &watched(context, &cluster_key(&cluster.names));
    let state = &wanted(context, cluster, zones, known, watched)?;
    let view = KubernetesView {
        cluster,
        state,
        watched,
        now: context.now(),
    };

    let logged = |plan: StatePlan| {
        for note in plan.notes {
            tracing::warn!(cluster = %cluster.names.cluster, "{note}");
        }
        plan.state
    };

    let state = logged(ask_planner(context, cluster, |live| plan_volumes(view, claims, live)).await?);
    let view = KubernetesView { state: &state, ..view };
    let listeners = ask_planner(context, cluster, |live| plan_former_listeners(view, live)).await;
    Ok(request::allowed(listeners)?.map_or(state, logged))
}

/// Whether the ConfigMap is missing the annotations that keep Argo CD from deleting it.
fn lacks_annotations(context: &Context, cluster: &Cluster, cache: &StateCache) -> bool {
    let seen = context.objects.child(&key_of(&cluster.names));
    let known = cache.stored.as_ref().map(|(version, _)| version);
    seen.is_some_and(|seen| known == Some(&seen.resource_version) && !seen.is_kept_by_argo_cd())
}

/// Returns the identity that the cluster's pools need: `old` with what is missing added, or a new one.
pub fn wanted(
    context: &Context,
    cluster: &Cluster,
    zones: &Zones,
    old: Option<ClusterState>,
    watched: &WatchedObjects,
) -> Result<ClusterState, ReconcileError> {
    let mut has_no_randomness = false;
    let mut random_bytes = || {
        let mut bytes = [0_u8; 32];
        has_no_randomness |= !(context.environment.random)(&mut bytes);
        let mut half = [0_u8; 16];
        half.copy_from_slice(bytes.split_at(16).0);
        half
    };

    let plan = StateInput {
        names: &cluster.names,
        pools: &cluster.pools,
        zones: &[],
    };
    let state = plan.complete(old, &mut random_bytes);
    let state = &first_start::follow_spec(cluster, state, watched, &mut random_bytes);
    if has_no_randomness {
        return Err(ReconcileError::Randomness);
    }

    let view = KubernetesView {
        cluster,
        state,
        watched,
        now: context.now(),
    };
    Ok(with_nodes(view, zones))
}

/// Stores an identity, and records in it which Kafka version formats its new volumes.
pub async fn commit(
    context: &Context,
    cluster: &Cluster,
    cache: &mut StateCache,
    mut state: ClusterState,
) -> Result<ClusterState, ReconcileError> {
    if let Some((_, last)) = &cache.stored {
        state.record_formats(last, cluster.version);
    }
    write_state(context, &cluster.names, cache, state).await
}

/// Creates the ConfigMap, or replaces the version that was read.
async fn write_state(
    context: &Context,
    names: &ClusterNames,
    cache: &mut StateCache,
    state: ClusterState,
) -> Result<ClusterState, ReconcileError> {
    let child = render::identity_config_map(names, &state);
    let key = key_of(names);
    let written = if let Some((version, _)) = &cache.stored {
        apply::replace(context, &names.namespace, &child, version).await?
    } else {
        let Some(created) = apply::create(context, &names.namespace, &child).await? else {
            return adopt(context, &key, cache).await;
        };
        created
    };

    cache.stored = Some((written.resource_version().unwrap_or_default(), state.clone()));
    Ok(state)
}

/// Uses the identity that somebody else has created in the meantime.
async fn adopt(context: &Context, key: &ObjectKey, cache: &mut StateCache) -> Result<ClusterState, ReconcileError> {
    let Some(live) = request::get(context, key).await? else {
        return Err(key.unusable("appeared and vanished while it was created"));
    };

    let adopted = parse_state(key, &live)?;
    cache.stored = Some((live.resource_version().unwrap_or_default(), adopted.clone()));
    Ok(adopted)
}
