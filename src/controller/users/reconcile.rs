//! Reconciles all `KafkaUser`s of a cluster together: credentials and their Secrets, quotas, ACLs and statuses. One
//! request to Kafka reads or changes many users. A failure of one user doesn't affect the others.
//!
//! While nothing changes, a reconciliation reads and writes nothing. Once a minute everything is compared with Kafka.

use super::cache::UsersCache;
use super::reconciliation::{CHUNK, Reconciliation};
use super::{
    acl_job_state, acls, anonymous, change, deletion, notes, pending_deletions, refresh, revocation,
    revoked_certificates, secret_updates, status, teams,
};
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::queue::requeue::Requeue;
use crate::controller::{not_allowed, resource};
use crate::error::ReconcileError;
use crate::k8s::finalizers::{self, Finalizer};
use crate::k8s::resource_cache::Selection;
use kube::ResourceExt;
use productionkafka_api::{KafkaUser, TeamResource};
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::users::principals::{FINALIZER, has_finalizer};
use productionkafka_decisions::planner::users::teams::{SortedUsers, sort_users};
use std::collections::{BTreeMap, HashMap};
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
    } = sort_users(users, &teams, cluster.is_some(), &cache.revoked, context.now());
    cache.revoked = revoked;

    let mut reconciliation = Reconciliation {
        context,
        cluster,
        cache,
        staying,
        leaving,
        completeness,
        requeue: Requeue::after(IDLE_INTERVAL),
    };

    let result = run(&mut reconciliation, key).await;
    not_allowed::report(context, unreported, &mut reconciliation.requeue).await;
    Some(result.map(|()| reconciliation.requeue))
}

async fn run(reconciliation: &mut Reconciliation<'_>, key: &ClusterKey) -> Result<(), ReconcileError> {
    forget(reconciliation);

    // Users whose finalizer is added here are processed by the next reconciliation.
    let context = reconciliation.context;
    let work = missing_finalizers(reconciliation);
    let (finalizer_results, result) = futures::join!(
        finalizers::of_each(context, FINALIZER, work),
        run_steps(reconciliation, key)
    );

    // The statuses come last. After a step has failed, none is written.
    let failed = note_finalizers(reconciliation, &finalizer_results?);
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
    let context = reconciliation.context;

    // Observe. Secrets come before Kafka: Kubernetes deletes one from a backup within seconds.
    notes::note_applied(reconciliation);
    secret_updates::rescue(reconciliation).await;
    let Some(handle) = reconciliation.cluster else {
        pending_deletions::release_without_cluster(context, key, &reconciliation.leaving).await?;
        let ready_states = report_missing_cluster(reconciliation, key);
        return Ok(Progress {
            ready_states,
            is_full: false,
        });
    };
    reconciliation.cache.cluster_missing.ended();
    acls::close_topics(reconciliation, key);
    acls::note_declared_topics(reconciliation, handle);
    // Before Kafka is observed, because the ACLs that a running Job changes prove nothing.
    acl_job_state::follow(context, handle, reconciliation.cache).await?;
    // This writes to Kafka. It comes before the observation, so that no new user inherits from a deleted one.
    let unrevoked = Box::pin(pending_deletions::finish(reconciliation, handle)).await?;
    let is_full = refresh::observe_kafka(reconciliation, handle).await?;
    // This writes to Kafka, too. It needs no plan, and no failure of a later step holds it up.
    anonymous::reconcile(context, handle, reconciliation.cache, is_full).await;

    // Plan. Deleted users block names, a blocked user is no successor, and the findings need both.
    notes::note_foreign_access(reconciliation, handle, is_full);
    revoked_certificates::follow_deleted_users(reconciliation, handle).await?;
    notes::note_predecessors(reconciliation);
    let refused = notes::note_findings(reconciliation, handle, &unrevoked);
    notes::note_limits_of_teams(reconciliation, handle);

    // Act. Deleted users come first, because keys and ACL Jobs of the others may take long.
    revocation::revoke(reconciliation, handle).await?;
    // Kafka is changed to match the Secrets, and only for users whose status records that they are applied.
    let mut ready_states = secret_updates::prepare(reconciliation, handle, &refused, is_full).await?;
    notes::report_partial_specs(reconciliation, &mut ready_states);
    notes::note_rejections(&mut reconciliation.cache.users, &ready_states);
    reconciliation.cache.report.secrets = secret_updates::secrets_report(reconciliation, handle);
    // A user's Secret says which names it has in Kafka, and each name gets quotas and ACLs.
    acls::compute_grants(reconciliation, handle, &refused);
    change::change_kafka(reconciliation, handle, &refused, is_full, &mut ready_states).await?;
    acls::write_acls(reconciliation, handle, &refused, is_full).await?;
    // After the steps that need the observation, because a correction drops it.
    teams::correct_acls(reconciliation, handle, key).await?;
    // Last, so that it sees what was revoked, which Jobs were started, and which successors have taken over.
    deletion::remove_finalizers(reconciliation).await?;
    acls::request_observation(reconciliation);

    Ok(Progress { ready_states, is_full })
}

/// Forgets users that don't exist any more, or that were deleted and created again.
fn forget(reconciliation: &mut Reconciliation<'_>) {
    let uids: HashMap<String, String> = reconciliation
        .staying
        .iter()
        .chain(&reconciliation.leaving)
        .map(|user| (user.full_name(), user.uid().unwrap_or_default()))
        .collect();

    reconciliation
        .cache
        .users
        .retain(|name, cached| uids.get(name) == Some(&cached.uid));
    for (name, uid) in uids {
        let cached = reconciliation.cache.users.entry(name).or_default();
        cached.uid = uid;
    }
}

/// Users without a finalizer, a limited number of them. Nothing is created for such a user: it could be deleted at
/// any time, and what was created for it would stay in Kafka.
fn missing_finalizers(reconciliation: &Reconciliation<'_>) -> Vec<(Arc<KafkaUser>, Finalizer)> {
    let without_finalizer = reconciliation.staying.iter().filter(|user| !has_finalizer(user));
    let failed_at = |user: &KafkaUser| {
        reconciliation
            .cache
            .users
            .get(&user.full_name())?
            .retries
            .finalizer_failed_at
    };
    let batch = finalizers::next(without_finalizer.map(|user| (failed_at(user), user)), CHUNK);
    batch
        .into_iter()
        .map(|user| (Arc::clone(user), Finalizer::Add))
        .collect()
}

/// Notes which users got their finalizer. Returns the states of those for which that failed. These users wait, and
/// the others go on.
fn note_finalizers(
    reconciliation: &mut Reconciliation<'_>,
    results: &[(Arc<KafkaUser>, Result<(), ReconcileError>)],
) -> BTreeMap<String, ReadyState> {
    let now = reconciliation.context.now();
    let mut ready_states = BTreeMap::new();
    for (user, result) in results {
        let name = user.full_name();
        let cached = reconciliation.cache.users.entry(name.clone()).or_default();
        cached.retries.finalizer_failed_at = result.is_err().then_some(now);
        if let Some(state) = resource::after_finalizer(result, &mut reconciliation.requeue) {
            ready_states.insert(name, state);
        }
    }
    ready_states
}

/// The states of users whose cluster doesn't exist or can't be reached. Users that are ready aren't reported while
/// the cluster exists, because they keep everything they have.
fn report_missing_cluster(reconciliation: &mut Reconciliation<'_>, key: &ClusterKey) -> BTreeMap<String, ReadyState> {
    if reconciliation.staying.is_empty() && reconciliation.leaving.is_empty() {
        return BTreeMap::new();
    }

    let Some(absence) =
        reconciliation
            .cache
            .cluster_missing
            .note(reconciliation.context, key, &mut reconciliation.requeue)
    else {
        return BTreeMap::new();
    };

    let users = reconciliation.staying.iter();
    let ready_states = users
        .filter_map(|user| Some((user.full_name(), absence.stored(key, is_ready(user))?)))
        .collect();

    for cached in reconciliation.cache.users.values_mut() {
        cached.status.is_settled = false;
        cached.secret.inputs_hash = None;
        cached.retries.stuck_at = None;
    }
    ready_states
}

fn is_ready(user: &KafkaUser) -> bool {
    let generation = user.metadata.generation;
    let status = user.status.as_ref();
    status.is_some_and(|status| resource::is_ready(status.observed_generation, generation, &status.conditions))
}
