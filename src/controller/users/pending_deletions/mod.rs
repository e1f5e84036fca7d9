//! Revokes the access of users whose resource is gone: they were deleted while Kafka didn't answer, or without their
//! finalizer. Two ConfigMaps remember them, also until a new resource has adopted the cluster.
//!
//! An entry must stay until an observation has shown that nothing is left, and its name is reserved.

pub(super) mod recording;
pub(super) mod stored_record;

use super::cache::UsersCache;
use super::change::carry_out;
use super::reconciliation::Reconciliation;
use super::{refresh, revoked_certificates};
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::queue::requeue::RECHECK_INTERVAL;
use crate::error::{ReconcileError, in_kafka};
use kube::ResourceExt;
use productionkafka_decisions::model::ClusterNames;
use productionkafka_decisions::planner::users::change::QUOTA_BATCH;
use productionkafka_decisions::planner::users::pending_deletions::{
    Handover, Leftovers, PendingDeletion, leftovers, pending_deletions,
};
use productionkafka_decisions::planner::users::record::RecordedUser;
use std::cell::LazyCell;
use std::collections::{BTreeSet, HashSet};

async fn load_records(context: &Context, names: &ClusterNames, cache: &mut UsersCache) -> Result<(), ReconcileError> {
    cache.deleted.load(context, names, names.deleted_users()).await?;
    cache.managed.load(context, names, names.managed_users()).await
}

/// Returns the names that aren't free yet. New users with them must wait, so that they inherit nothing.
pub(super) async fn finish(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
) -> Result<BTreeSet<String>, ReconcileError> {
    let context = reconciliation.context;
    let names = &handle.cluster.names;
    load_records(context, names, reconciliation.cache).await?;

    let (mut finished, pending): (Vec<_>, Vec<_>) = gone_users(reconciliation, handle)
        .into_iter()
        .partition(|deletion| deletion.handover == Handover::Done);
    let Attempt { remaining, rejection } = revoke_access(reconciliation, handle, &pending).await?;

    // A user that is about to take something over could still be rejected.
    for deletion in pending {
        if deletion.handover == Handover::Nothing && !remaining.contains(&deletion.user.name) {
            finished.push(deletion);
        } else {
            reconciliation.requeue.wait(RECHECK_INTERVAL);
        }
    }

    let cache = &mut *reconciliation.cache;
    for deletion in &finished {
        cache.managed.record.remove(&deletion.uid);
        cache.deleted.record.remove(&deletion.uid);
    }
    // In the other order, an interruption would make a deleted user look like one that has vanished.
    if cache.managed.try_to_save(context, names).await {
        cache.deleted.try_to_save(context, names).await;
    }
    cache.report.revocation_problem = rejection
        .or_else(|| cache.deleted.problem())
        .or_else(|| cache.managed.problem());

    for (name, others) in reconciliation
        .cache
        .managed
        .record
        .earlier_others(reconciliation.users())
    {
        if let Some(known) = reconciliation.cache.users.get_mut(&name) {
            known.ownership.earlier_others = others;
        }
    }
    Ok(remaining)
}

fn gone_users(reconciliation: &Reconciliation<'_>, handle: &ClusterHandle) -> Vec<PendingDeletion> {
    let stores = &reconciliation.context.stores;
    let cluster = &handle.cluster;

    // A resource may have become readable since this reconciliation began.
    let current_uids = LazyCell::new(|| {
        let users = stores.users_of(cluster).into_iter();
        let staying = users.filter(|user| user.metadata.deletion_timestamp.is_none());
        staying.filter_map(|user| user.uid()).collect::<HashSet<String>>()
    });
    let has_vanished = |uid: &str, user: &RecordedUser| {
        let namespace = user.team.as_ref().unwrap_or(&cluster.names.namespace);
        stores.knows_applied_users(namespace) && !current_uids.contains(uid)
    };

    let cache = &*reconciliation.cache;
    pending_deletions(
        reconciliation.users(),
        &cache.deleted.record,
        &cache.managed.record,
        &cluster.teams,
        has_vanished,
    )
}

/// The result of an attempt to revoke the access of deleted users.
#[derive(Default)]
struct Attempt {
    /// The names that aren't free yet. Only the next observation proves a deletion.
    remaining: BTreeSet<String>,
    rejection: Option<String>,
}

/// The cached snapshot is dropped, so that Kafka is observed again.
async fn revoke_access(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
    pending: &[PendingDeletion],
) -> Result<Attempt, ReconcileError> {
    if pending.is_empty() {
        return Ok(Attempt::default());
    }

    let context = reconciliation.context;
    let admin = handle.admin.as_ref();
    let name_of = |deletion: &PendingDeletion| deletion.user.name.clone();

    let principals = pending
        .iter()
        .map(|deletion| format!("User:{}", deletion.user.name))
        .collect();
    reconciliation.cache.snapshot = None;
    refresh::refresh(admin, reconciliation.cache, None, &principals, context.now()).await?;
    let Some(snapshot) = reconciliation.cache.snapshot.take() else {
        return Ok(Attempt {
            remaining: pending.iter().map(name_of).collect(),
            rejection: None,
        });
    };

    // Before the ACLs are deleted, because they may be all that says what a user has had.
    let is_reserved = revoked_certificates::reserve_names(reconciliation, handle, pending, &snapshot).await?;

    let Leftovers {
        change,
        acls,
        names: mut remaining,
    } = leftovers(pending, &snapshot);
    for user in &remaining {
        tracing::info!(user, "revoking the access of a user whose resource is gone");
    }
    let known_acls = &reconciliation.cache.acls;
    let unsafe_to_reuse = pending
        .iter()
        .filter(|deletion| !is_reserved || deletion.may_regain_acls(known_acls));
    remaining.extend(unsafe_to_reuse.map(name_of));

    let mut rejections = Vec::new();
    for batch in acls.chunks(QUOTA_BATCH) {
        let outcomes = admin
            .delete_acls(batch.to_vec())
            .await
            .map_err(in_kafka("delete the ACLs of deleted users"))?;
        rejections.extend(
            outcomes
                .into_values()
                .filter_map(|outcome| Some(outcome.err()?.to_string())),
        );
    }
    let of_change = carry_out(reconciliation, handle, change, snapshot).await?;
    rejections.extend(of_change.into_iter().map(|(_, why)| why));
    reconciliation.cache.snapshot = None;

    let rejection = rejections
        .first()
        .map(|error| format!("a deleted user keeps its access, and the operator tries again: {error}"));
    Ok(Attempt { remaining, rejection })
}
