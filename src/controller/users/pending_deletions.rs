//! Finishes the deletion of users that were deleted while their cluster had no resource, as by `helm uninstall`. Their
//! access is still on the volumes. A ConfigMap lists them until a new resource has adopted the cluster.

use super::change::carry_out;
use super::deletion::first_problem;
use super::reconciliation::Reconciliation;
use super::{refresh, revoked_certificates};
use crate::controller::cluster::deletion_protection;
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::queue::requeue::RECHECK_INTERVAL;
use crate::controller::records::Records;
use crate::error::{ReconcileError, in_kafka};
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::finalizers::{self, Finalizer};
use crate::k8s::{apply, request};
use kube::ResourceExt;
use productionkafka_api::KafkaUser;
use productionkafka_decisions::model::ClusterNames;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::planner::users::change::QUOTA_BATCH;
use productionkafka_decisions::planner::users::pending_deletions::{DeletedUser, Leftovers, leftovers};
use productionkafka_decisions::planner::users::principals::{FINALIZER, has_finalizer};
use productionkafka_decisions::planner::users::succession;
use productionkafka_decisions::render::ObjectKind;
use productionkafka_decisions::render::labels::Component;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

fn key(names: &ClusterNames) -> ObjectKey {
    ObjectKey::new(ObjectKind::ConfigMap, &names.namespace, &names.deleted_users())
}

/// Removes the finalizers of all users if the cluster doesn't exist. If it exists but doesn't answer, the users wait.
pub(super) async fn release_without_cluster(
    context: &Context,
    key: &ClusterKey,
    leaving: &[Arc<KafkaUser>],
) -> Result<(), ReconcileError> {
    let waiting = leaving.iter().filter(|user| has_finalizer(user));
    let removals: Vec<_> = waiting.map(|user| (Arc::clone(user), Finalizer::Remove)).collect();
    if removals.is_empty() || deletion_protection::cluster_exists(context, key).await? {
        return Ok(());
    }

    let users: Vec<&KafkaUser> = removals.iter().map(|(user, _)| user.as_ref()).collect();
    let names = ClusterNames {
        cluster: key.name.clone(),
        namespace: key.namespace.clone(),
        domain: context.settings.cluster_domain.clone(),
    };
    revoked_certificates::record_without_cluster(context, &names, &users).await?;
    record(context, &names, &users).await?;

    first_problem(finalizers::of_each(context, FINALIZER, removals).await?)
}

async fn record(context: &Context, names: &ClusterNames, users: &[&KafkaUser]) -> Result<(), ReconcileError> {
    let entry = |user: &&KafkaUser| Some((user.uid()?, json!(DeletedUser::of(user)?).to_string()));
    let mut texts: BTreeMap<String, String> = users.iter().filter_map(entry).collect();

    // Without the cluster state, nothing can be adopted.
    let state = ObjectKey::new(ObjectKind::ConfigMap, &names.namespace, &names.identity());
    if texts.is_empty() || request::get(context, &state).await?.is_none() {
        return Ok(());
    }

    let mut records = Records::read(context, names, names.deleted_users()).await?;
    texts.append(&mut records.entries);
    records.entries = texts;
    records.write(context, names, Component::Credentials).await
}

/// Returns the names that aren't free yet. New users with them must wait, so that they inherit nothing.
pub(super) async fn finish(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
) -> Result<BTreeSet<String>, ReconcileError> {
    let context = reconciliation.context;
    let names = &handle.cluster.names;
    let is_watched = context.objects.child(&key(names)).is_some();
    if !is_watched {
        reconciliation.cache.report.revocation_problem = None;
        return Ok(BTreeSet::new());
    }
    let mut records = Records::read(context, names, names.deleted_users()).await?;
    let Some(map_uid) = records.uid.clone() else {
        return Ok(BTreeSet::new());
    };

    let mut deleted = Vec::new();
    let mut unreadable = None;
    records.entries.retain(|entry, text| match DeletedUser::parse(text) {
        Ok(user) => {
            deleted.push(user);
            false
        }
        Err(error) => {
            unreadable = Some(format!(
                "a deleted user keeps its access, because the entry {entry} of ConfigMap {} can't be read; correct or remove it: {error}",
                names.deleted_users()
            ));
            true
        }
    });
    if deleted.is_empty() && unreadable.is_some() {
        reconciliation.cache.report.revocation_problem = unreadable;
        return Ok(BTreeSet::new());
    }

    let in_use = succession::names_in_use(reconciliation.users());
    deleted.retain(|user| !in_use.contains(&user.name));
    let replaced = succession::names_with_new_password(reconciliation.users());
    let Attempt { remaining, rejection } = revoke_access(reconciliation, handle, &deleted, &replaced).await?;
    reconciliation.cache.report.revocation_problem = rejection.or(unreadable);

    // Only the next observation proves a deletion. An ACL Job of the former resource could still bring ACLs back, and a
    // user that is about to replace a password could still be rejected.
    let keeps_password = deleted.iter().any(|user| replaced.contains(&user.name));
    if !remaining.is_empty() || keeps_password || !reconciliation.cache.acls.has_listed_jobs {
        reconciliation.requeue.wait(RECHECK_INTERVAL);
    } else if records.entries.is_empty() {
        apply::delete(context, &key(names), &map_uid).await?;
    } else {
        records.write(context, names, Component::Credentials).await?;
    }
    Ok(remaining)
}

/// The result of an attempt to revoke the access of deleted users.
struct Attempt {
    /// The users that still had something in Kafka.
    remaining: BTreeSet<String>,
    rejection: Option<String>,
}

/// The users in `replaced` keep their password. The cached snapshot is dropped, so that Kafka is observed again.
async fn revoke_access(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
    deleted: &[DeletedUser],
    replaced: &BTreeSet<String>,
) -> Result<Attempt, ReconcileError> {
    let context = reconciliation.context;
    let admin = handle.admin.as_ref();

    let principals = deleted.iter().map(|user| format!("User:{}", user.name)).collect();
    reconciliation.cache.snapshot = None;
    refresh::refresh(admin, reconciliation.cache, None, &principals, context.now()).await?;
    let Some(snapshot) = reconciliation.cache.snapshot.take() else {
        return Ok(Attempt {
            remaining: deleted.iter().map(|user| user.name.clone()).collect(),
            rejection: None,
        });
    };

    let Leftovers { change, acls, names } = leftovers(deleted, replaced, &snapshot);
    for user in &names {
        tracing::info!(
            user,
            "revoking the access of a user that was deleted without its cluster"
        );
    }
    let remaining = names.into_iter().collect();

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

    let rejection = rejections.first().map(|error| {
        format!(
            "a deleted user in ConfigMap {} keeps its access, and the operator tries again: {error}",
            handle.cluster.names.deleted_users()
        )
    });
    Ok(Attempt { remaining, rejection })
}
