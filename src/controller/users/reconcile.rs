//! Reconciles all `KafkaUser`s of a cluster together: credentials and their Secrets, quotas, ACLs and statuses. One
//! request to Kafka reads or changes many users. A failure of one user doesn't affect the others.
//!
//! While nothing changes, a reconciliation writes nothing, and reads only what `roles` waits for. Once a minute everything
//! is compared with Kafka.

use super::cache::{ShareGroupsCache, UsersCache};
use super::pending_deletions::recording;
use super::reconciliation::{Reconciliation, cluster_facts};
use super::refresh::Observation;
use super::roles::{internal_topics, share_groups};
use super::{
    acl_job, acls, anonymous, applications, change, deletion, pending_deletions, refresh, reverts, revocation,
    revoked_certificates, secret_updates, status, teams,
};
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::not_allowed;
use crate::controller::queue::finalizers::{self, DueFinalizer};
use crate::controller::queue::requeue::Requeue;
use crate::controller::resource::Absence;
use crate::error::ReconcileError;
use crate::k8s::finalizers::Finalizer;
use crate::k8s::resource_cache::{Completeness, Selection};
use productionkafka_api::{KafkaResource, KafkaUser, TeamResource};
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::teams::in_turns;
use productionkafka_decisions::planner::users::input::UsersInput;
use productionkafka_decisions::planner::users::plan::{self, UsersPlan};
use productionkafka_decisions::planner::users::principals::{FINALIZER, has_finalizer};
use productionkafka_decisions::planner::users::reverts::of_acls;
use productionkafka_decisions::planner::users::teams::{SortedUsers, sort_users};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// Time between reconciliations while nothing changes. They cost nothing, except the one that compares everything with
/// Kafka once a minute.
const IDLE_INTERVAL: Duration = Duration::from_secs(20);

/// Runs one reconciliation. Returns `None` if there's neither a cluster nor a user. `cluster` is `None` while no broker
/// answers.
pub async fn reconcile(
    context: &Context,
    key: &ClusterKey,
    cluster: Option<&ClusterHandle>,
    cache: &mut UsersCache,
) -> Option<Result<Requeue, ReconcileError>> {
    let teams = cluster.map_or_else(
        || context.stores.requested_teams(key),
        |handle| handle.cluster.teams.clone(),
    );

    let Selection {
        objects: users,
        completeness,
    } = context.stores.users.naming(key);
    let cluster_exists = context.stores.clusters.get(&key.namespace, &key.name).is_some();
    if users.is_empty() && !cluster_exists {
        cache.report.trouble = None;
        return None;
    }

    let SortedUsers {
        staying,
        leaving,
        unreported,
        revoked,
    } = sort_users(
        in_turns(users),
        &teams,
        cluster.is_some(),
        &cache.revoked,
        context.now(),
    );
    cache.revoked = revoked;
    cache.follow(staying.iter().chain(&leaving), context.now());

    let mut reconciliation = Reconciliation {
        context,
        cluster,
        cache,
        staying,
        leaving,
        completeness,
        requeue: Requeue::after(IDLE_INTERVAL),
    };

    applications::report::resume(&mut reconciliation, key);
    let result = run(&mut reconciliation, key).await;
    not_allowed::report(context, unreported, &mut reconciliation.requeue).await;
    Box::pin(applications::report::observe(&mut reconciliation)).await;
    Some(result.map(|()| reconciliation.requeue))
}

async fn run(reconciliation: &mut Reconciliation<'_>, key: &ClusterKey) -> Result<(), ReconcileError> {
    // Users whose finalizer is added here are processed by the next reconciliation.
    let context = reconciliation.context;
    let due = missing_finalizers(reconciliation);
    let (attempts, result) = futures::join!(
        finalizers::write_next(context, FINALIZER, due, reconciliation.chunk()),
        run_steps(reconciliation, key)
    );

    let attempts = attempts?;
    for (user, failed_at) in attempts.failure_times() {
        let cached = reconciliation.cache.users.entry(user.full_name()).or_default();
        cached.retries.finalizer_failed_at = failed_at;
    }
    let failed = attempts.follow_up(&mut reconciliation.requeue);

    // The statuses come last. After a step has failed, none is written.
    let Progress {
        mut ready_states,
        is_full,
    } = result?;
    ready_states.extend(failed);
    status::write_statuses(reconciliation, ready_states, is_full).await
}

/// What the steps leave for the statuses.
struct Progress {
    /// The states of the users that can't go on. Those of the others follow from their ACLs.
    ready_states: BTreeMap<String, ReadyState>,
    /// Everything was compared with Kafka.
    is_full: bool,
}

/// Carries out all steps except adding finalizers and writing statuses.
async fn run_steps(reconciliation: &mut Reconciliation<'_>, key: &ClusterKey) -> Result<Progress, ReconcileError> {
    // Secrets come before Kafka: Kubernetes deletes one from a backup within seconds.
    secret_updates::rescue(reconciliation).await;
    let Some(handle) = reconciliation.cluster else {
        reconciliation.cache.share_groups = ShareGroupsCache::default();
        let mut ready_states = BTreeMap::new();
        if let Some(absence) = note_absence(reconciliation, key) {
            recording::release_without_kafka(reconciliation, key, absence).await?;
            ready_states = report_missing_cluster(reconciliation, key, absence);
        }
        return Ok(Progress {
            ready_states,
            is_full: false,
        });
    };
    reconciliation.cache.cluster_missing.ended();

    let (observation, unrevoked) = Box::pin(observe(reconciliation, handle, key)).await?;
    let is_full = observation.is_full;

    let plan = plan::plan(&UsersInput {
        users: reconciliation.users(),
        facts: cluster_facts(handle),
        snapshot: reconciliation.cache.snapshot.as_ref(),
        has_unread_resource: reconciliation.completeness == Completeness::Unknown,
        unrevoked: &unrevoked,
        is_full,
        prunes: reconciliation.prunes(handle),
    });
    reconciliation
        .cache
        .record(&plan, &reconciliation.staying, &reconciliation.leaving);

    let ready_states = Box::pin(apply(reconciliation, handle, &plan, &observation)).await?;
    Ok(Progress { ready_states, is_full })
}

/// Reads all that the plan depends on. Also returns the names of users whose resource is gone, and that still
/// have access.
async fn observe(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
    key: &ClusterKey,
) -> Result<(Observation, BTreeSet<String>), ReconcileError> {
    let context = reconciliation.context;

    acls::close_topics(reconciliation, key);
    // Before Kafka is observed, because the ACLs that a running Job changes prove nothing.
    acl_job::state::follow(context, handle, reconciliation.cache).await?;
    // This writes to Kafka. It comes before the observation, so that no new user inherits from a deleted one.
    let unrevoked = Box::pin(pending_deletions::finish(reconciliation, handle)).await?;
    let observation = refresh::observe_kafka(reconciliation, handle).await?;
    // These write to Kafka, too. They need no plan, and no failure of a later step holds them up.
    Box::pin(internal_topics::follow(reconciliation, handle, observation.is_full)).await?;
    anonymous::reconcile(context, handle, reconciliation.cache, observation.is_full).await;
    revoked_certificates::follow_deleted_users(reconciliation, handle).await?;

    Ok((observation, unrevoked))
}

/// Carries out the plan. Returns the states of the users that can't go on.
async fn apply(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
    plan: &UsersPlan,
    observation: &Observation,
) -> Result<BTreeMap<String, ReadyState>, ReconcileError> {
    let is_full = observation.is_full;

    // Deleted users come first, because keys and ACL Jobs of the others may take long.
    revocation::revoke(reconciliation, handle).await?;

    // Kafka is changed to match the Secrets, and only for users whose status records that they are applied.
    let mut ready_states = secret_updates::prepare(reconciliation, handle, plan.refused(), is_full).await?;
    recording::record_managed(reconciliation, handle).await;
    // A user's Secret says which names it has in Kafka, and each name gets quotas and ACLs.
    acls::compute_grants(reconciliation, handle, &mut ready_states);
    change::change_kafka(reconciliation, handle, is_full, &mut ready_states).await?;

    // Before the ACLs, without which no consumer can start a group.
    Box::pin(share_groups::configure(reconciliation, handle)).await;
    let put_back = of_acls(
        reconciliation.users(),
        &cluster_facts(handle),
        &observation.changed_acls,
    );
    reverts::report(reconciliation.context, put_back).await;
    acls::write_acls(reconciliation, handle, is_full).await?;
    // After the steps that need the observation, because a correction drops it.
    teams::correct_acls(reconciliation, handle).await?;

    // Last, so that it sees what was revoked, which Jobs were started, and which successors have taken over.
    deletion::remove_finalizers(reconciliation, handle).await?;
    acls::request_observation(reconciliation);

    Ok(ready_states)
}

/// Nothing is created for a user without a finalizer: it could be deleted at any time, and what was created for it would
/// stay in Kafka.
fn missing_finalizers(reconciliation: &Reconciliation<'_>) -> Vec<DueFinalizer<KafkaUser>> {
    let due = |user: &Arc<KafkaUser>| DueFinalizer {
        resource: Arc::clone(user),
        change: Finalizer::Add,
        failed_at: reconciliation
            .users()
            .get(user)
            .and_then(|known| known.retries.finalizer_failed_at),
    };
    let without_finalizer = reconciliation.staying.iter().filter(|user| !has_finalizer(user));
    without_finalizer.map(due).collect()
}

/// Why no broker answers. `None` while that may be brief, or if no user is concerned.
fn note_absence(reconciliation: &mut Reconciliation<'_>, key: &ClusterKey) -> Option<Absence> {
    if reconciliation.staying.is_empty() && reconciliation.leaving.is_empty() {
        return None;
    }

    let missing = &mut reconciliation.cache.cluster_missing;
    missing.note(reconciliation.context, key, &mut reconciliation.requeue)
}

/// The states of users whose cluster doesn't exist or can't be reached. Users that are ready aren't reported while
/// the cluster exists, because they keep everything they have.
fn report_missing_cluster(
    reconciliation: &mut Reconciliation<'_>,
    key: &ClusterKey,
    absence: Absence,
) -> BTreeMap<String, ReadyState> {
    let users = reconciliation.staying.iter();
    let ready_states = users
        .filter_map(|user| Some((user.full_name(), absence.stored(key, user.is_ready())?)))
        .collect();

    for cached in reconciliation.cache.users.values_mut() {
        cached.status.is_settled = false;
        cached.secret.inputs_hash = None;
        cached.retries.stuck_at = None;
    }
    ready_states
}
