//! Gives users their ACLs. Those that aren't known to be in Kafka are written to documents, which are named after the
//! hash of their content, and an ACL Job applies them.
//!
//! A few Jobs may run at the same time, so that no user waits for another one's Job. This module must not start a Job
//! for a principal while another Job may still change that principal, whichever process started it: the older document
//! could be applied last.

use super::acl_job;
use super::cache::UsersCache;
use super::reconciliation::{Reconciliation, cluster_facts};
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::mirror::read_only_topics;
use crate::error::ReconcileError;
use crate::k8s::apply;
use crate::k8s::apply::applied_cache::ObjectKey;
use kube::ResourceExt;
use productionkafka_api::{Pattern, TeamResource};
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::UserReason;
use productionkafka_decisions::planner::users::acl::batches::PrincipalAcls;
use productionkafka_decisions::planner::users::acl::user_acls::{
    OutdatedPrincipals, can_wait_for_more_users, grants_of, is_prunable, missing_acls, orphaned_acls,
};
use productionkafka_decisions::planner::users::acl::{AclDocument, bindings, fence, partial};
use productionkafka_decisions::planner::users::known::RunningJob;
use productionkafka_decisions::planner::users::principals::principal_of;
use productionkafka_decisions::render::{self, ObjectKind};
use std::collections::BTreeMap;
use std::time::Duration;

/// Wait before the next check of a running Job. Normally an event reports its end; this is for a missed event.
const JOB_POLL_INTERVAL: Duration = Duration::from_secs(2);

/// Jobs that run at the same time. Each changes the ACLs of other principals.
const MAX_CONCURRENT_JOBS: usize = 4;

/// Reconciliations in a row that start no Job, because more new users follow. Otherwise each of them would start a
/// pod.
const MAX_JOB_DELAYS: u8 = 3;

/// Notes to which topics users can't write, because they are copied from another cluster.
pub(super) fn close_topics(reconciliation: &mut Reconciliation<'_>, key: &ClusterKey) {
    let closed = read_only_topics::topics(&reconciliation.context.stores.mirrors_of(key));
    if closed != reconciliation.cache.acls.closed_topics {
        reconciliation.cache.acls.closed_topics = closed;
        for cached in reconciliation.cache.users.values_mut() {
            cached.status.is_settled = false;
        }
    }
}

/// Determines the ACLs of each user, under each of its names in Kafka.
/// The states of rejected users get the changes that wait.
pub(super) fn compute_grants(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
    ready_states: &mut BTreeMap<String, ReadyState>,
) {
    let mirrors = reconciliation.context.stores.mirrors_of(&handle.key);
    let mirrored: Vec<Pattern> = mirrors.iter().flat_map(|mirror| mirror.spec.copies()).collect();

    let cache = &mut *reconciliation.cache;
    let snapshot = cache.snapshot.as_ref();
    for user in &reconciliation.staying {
        let Some(cached) = cache.users.get_mut(&user.full_name()) else {
            continue;
        };
        if cached.status.is_settled || cached.access.is_withheld {
            continue;
        }

        if let Some(part) = &mut cached.access.partial {
            let present = snapshot.and_then(|snapshot| partial::present_acls(user, snapshot, &cache.acls));
            part.acls = present.map(|mut present| match &cached.succession.reservation {
                // The spec is valid, and waits only for its name.
                Some(reservation) if part.state.has_reason(UserReason::NameTaken) => {
                    reservation.limit(bindings::bindings(&user.spec, &principal_of(user)), &present)
                }
                _ => {
                    // These are added again while the topics are closed. A failover must be able to lift them.
                    present.retain(|acl| !fence::is_denial(acl, &mirrored));
                    partial::applicable_acls(user, &cluster_facts(handle), &present)
                }
            });

            if let (Some(acls), Some(state)) = (&part.acls, ready_states.get_mut(&user.full_name())) {
                *state = state
                    .clone()
                    .with_waiting_changes(&partial::waiting_changes(user, acls));
            }
        }
        cached.access.grants = grants_of(user, cached, &cache.acls, snapshot);
    }
}

/// Drops the observation of Kafka if a user needs a newer one. While a Job runs, that would prove nothing.
pub(super) fn request_observation(reconciliation: &mut Reconciliation<'_>) {
    let users = reconciliation.users();
    let mut staying = users.staying.iter().filter_map(|user| users.get(user));
    if staying.any(|known| known.access.needs_observation()) && users.acls.jobs.is_empty() {
        reconciliation.cache.snapshot = None;
        reconciliation.requeue.wait(JOB_POLL_INTERVAL);
    }
}

/// Has an ACL Job write the ACLs that aren't in Kafka yet, and delete those that nobody should have.
pub(super) async fn write_acls(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
    is_full: bool,
) -> Result<(), ReconcileError> {
    let Some(snapshot) = &reconciliation.cache.snapshot else {
        return Ok(());
    };

    let users = reconciliation.users();
    let facts = cluster_facts(handle);
    let knows_all_users = |namespace: &str| reconciliation.context.stores.knows_all_users(namespace);
    let prunes = |principal: &str| reconciliation.prunes(handle) && is_prunable(principal, &facts, knows_all_users);

    let mut missing = missing_acls(users, is_full);
    let orphaned = orphaned_acls(users, &facts, snapshot, &missing.kept, prunes);
    missing.principals.extend(orphaned);

    if reconciliation.cache.job_delays < MAX_JOB_DELAYS && can_wait_for_more_users(users, &missing, snapshot) {
        reconciliation.cache.job_delays += 1;
        reconciliation.requeue.wait(Duration::ZERO);
        return Ok(());
    }
    reconciliation.cache.job_delays = 0;

    if let Some(again) = run_acl_jobs(reconciliation.context, handle, reconciliation.cache, &missing).await? {
        reconciliation.requeue.wait(again);
    }

    let now = reconciliation.context.now();
    if let Some(snapshot) = &reconciliation.cache.snapshot
        && reconciliation.cache.acls.expects_acls(now)
    {
        reconciliation.requeue.sooner(snapshot.pause());
    }

    let first_failure = missing
        .principals
        .iter()
        .find_map(|grant| reconciliation.cache.acls.in_kafka.failure(grant));
    let problem =
        first_failure.map(|failure| format!("{} (next try in {} s)", failure.why, failure.wait(now).as_secs()));
    reconciliation.cache.report.trouble = problem;
    Ok(())
}

/// Starts the next Job if ACLs are missing that no running Job writes. Returns when to check again.
async fn run_acl_jobs(
    context: &Context,
    handle: &ClusterHandle,
    cache: &mut UsersCache,
    missing: &OutdatedPrincipals,
) -> Result<Option<Duration>, ReconcileError> {
    if cache.acls.jobs.len() >= MAX_CONCURRENT_JOBS {
        return Ok(Some(JOB_POLL_INTERVAL));
    }

    let has_no_job = |grant: &&PrincipalAcls| !cache.acls.jobs.iter().any(|job| job.changes(&grant.principal));
    let without_job = missing.principals.iter().filter(has_no_job);
    let (next, wait) = cache.acls.in_kafka.next(without_job, context.now());
    if next.is_empty() && !cache.acls.jobs.is_empty() {
        return Ok(Some(wait.map_or(JOB_POLL_INTERVAL, |wait| wait.min(JOB_POLL_INTERVAL))));
    }

    if next.is_empty() {
        if missing.principals.is_empty() && !cache.is_clean {
            // The next reconciliation checks that the deletions took effect.
            cache.is_clean = remove_documents(context, &handle.key, &[]).await? == 0;
        }
        return Ok(wait);
    }

    cache.is_clean = false;
    let grants: Vec<PrincipalAcls> = next.into_iter().cloned().collect();
    let documents = AclDocument::split(&grants, |grant| missing.bindings(grant, &cache.users, &cache.acls));
    let texts: Vec<String> = documents.iter().map(AclDocument::to_json).collect();
    let hash = AclDocument::hash_of_all(documents);
    let name = handle.cluster.names.acl_job(&hash);

    let running: Vec<&str> = cache.acls.jobs.iter().map(|job| job.name.as_str()).collect();
    if !delete_finished_jobs(context, &handle.key, &name, &running).await? {
        cache.acls.has_listed_jobs = false;
        return Ok(Some(JOB_POLL_INTERVAL));
    }

    acl_job::permissions::ensure(handle.admin.as_ref(), handle.state.principals).await?;
    let image = &context.settings.operator_image;
    for child in render::acl_job(&handle.cluster, &handle.state, image, &hash, &texts) {
        if let Err(error) = apply::child(context, &handle.key.namespace, &child).await {
            // The API server may have created the object all the same, and the Job may end before the next
            // reconciliation.
            cache.acls.has_listed_jobs = false;
            cache.snapshot = None;
            return Err(error);
        }
    }

    for grant in &grants {
        cache.acls.in_kafka.changing(grant);
    }
    let grants = grants.into_iter().map(|grant| (grant.principal.clone(), grant));
    cache.acls.jobs.push(RunningJob {
        name,
        grants: Some(grants.collect()),
        start_problem: None,
        since: context.now(),
    });
    Ok(Some(JOB_POLL_INTERVAL))
}

/// Deletes finished Jobs and their documents, but none of the Jobs that are known to run. Returns `false` if another
/// Job is running, or if a deleted Job still has the name of the next one. Reads from the API server, not from the
/// cache.
async fn delete_finished_jobs(
    context: &Context,
    key: &ClusterKey,
    next: &str,
    running: &[&str],
) -> Result<bool, ReconcileError> {
    let mut jobs = acl_job::state::list(context, key, ObjectKind::Job).await?;
    jobs.retain(|job| !running.contains(&job.name_any().as_str()));
    if jobs
        .iter()
        .any(|job| acl_job::state::ended(&job.data, context.now()).is_none())
    {
        return Ok(false);
    }

    let is_name_free = jobs.iter().all(|job| job.name_any() != next);
    for job in jobs {
        let job_key = ObjectKey::new(ObjectKind::Job, &key.namespace, &job.name_any());
        apply::delete(context, &job_key, &job.uid().unwrap_or_default()).await?;
    }

    remove_documents(context, key, &[running, &[next]].concat()).await?;
    Ok(is_name_free)
}

/// Deletes the documents of finished Jobs, but not those of the Jobs to `keep`. Returns how many it found.
async fn remove_documents(context: &Context, key: &ClusterKey, keep: &[&str]) -> Result<usize, ReconcileError> {
    let is_kept = |name: &str| name.rsplit_once('-').is_some_and(|(job, _)| keep.contains(&job));
    let mut count = 0;
    for config_map in acl_job::state::list(context, key, ObjectKind::ConfigMap).await? {
        if is_kept(&config_map.name_any()) {
            continue;
        }
        let document_key = ObjectKey::new(ObjectKind::ConfigMap, &key.namespace, &config_map.name_any());
        apply::delete(context, &document_key, &config_map.uid().unwrap_or_default()).await?;
        count += 1;
    }

    Ok(count)
}
