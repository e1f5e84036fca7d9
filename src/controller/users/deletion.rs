//! Deletes users. Their credentials, quotas and ACLs are deleted first, for all users in the same requests, then the
//! finalizer is removed. What doesn't belong to the resource stays: if the resource was never applied, that is
//! everything. If Kafka doesn't answer, `pending_deletions` does that later.

use super::reconciliation::Reconciliation;
use super::revoked_certificates::is_recorded;
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::queue::requeue::RECHECK_INTERVAL;
use crate::error::ReconcileError;
use crate::k8s::finalizers::{self, Finalizer};
use kube::ResourceExt;
use productionkafka_api::{KafkaUser, TeamResource};
use productionkafka_decisions::planner::users::deletion::is_gone;
use productionkafka_decisions::planner::users::principals::{FINALIZER, has_finalizer, name_of};
use productionkafka_decisions::planner::users::succession;
use std::sync::Arc;

/// The first error. The finalizers of the other users were tried, too.
pub(super) fn first_problem(results: Vec<(Arc<KafkaUser>, Result<(), ReconcileError>)>) -> Result<(), ReconcileError> {
    results.into_iter().try_for_each(|(_, result)| result)
}

/// Removes the finalizers of users that have nothing left in Kafka, and of those whose name in Kafka belongs to another
/// resource, once their certificates are recorded. A failure for one user doesn't block the others.
pub(super) async fn remove_finalizers(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
) -> Result<(), ReconcileError> {
    let users = reconciliation.users();
    let in_use = succession::names_in_use(users);
    let can_go = |user: &&Arc<KafkaUser>| {
        is_recorded(user, &reconciliation.cache.deleted_certificates)
            && (in_use.contains(&name_of(user)) || is_gone(users, user, reconciliation.cache.snapshot.as_ref()))
    };
    let waiting = users.leaving.iter().filter(|user| has_finalizer(user));
    let (releasable, blocked): (Vec<_>, Vec<_>) = waiting.partition(can_go);
    let are_all_released = blocked.is_empty();

    let removals = releasable
        .into_iter()
        .map(|user| (Arc::clone(user), Finalizer::Remove))
        .collect();
    let results = finalizers::of_each(reconciliation.context, FINALIZER, removals).await?;
    for (user, _) in results.iter().filter(|(_, result)| result.is_ok()) {
        if user.team().is_some() {
            reconciliation.cache.revoked.extend(user.uid());
        }

        // Nothing was revoked for a resource that has lost its status, so its entry stays.
        let known = reconciliation.cache.users.remove(&user.full_name());
        if let Some(known) = known.filter(|known| known.ownership.others.is_some()) {
            reconciliation.cache.managed.record.remove(&known.uid);
        }
    }
    let managed = &mut reconciliation.cache.managed;
    managed.try_to_save(reconciliation.context, &handle.cluster.names).await;
    first_problem(results)?;

    if !are_all_released {
        reconciliation.requeue.sooner(RECHECK_INTERVAL);
    }
    Ok(())
}
