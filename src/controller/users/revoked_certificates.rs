//! Keeps the record of certificates and logins that outlive their users (`planner::users::credentials`) in a ConfigMap of the
//! cluster. The ConfigMap outlives the cluster's resource, like the CA that signed these certificates.
//!
//! A user that has had credentials must not be released before the record lists them.

use super::cache::Record;
use super::credentials;
use super::reconciliation::{Reconciliation, cluster_facts};
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::records::Records;
use crate::error::ReconcileError;
use crate::k8s::apply;
use crate::k8s::apply::applied_cache::ObjectKey;
use kube::ResourceExt;
use productionkafka_api::{KafkaUser, TeamResource, UserAuthenticationType};
use productionkafka_decisions::model::ClusterNames;
use productionkafka_decisions::pki;
use productionkafka_decisions::planner::users::credentials::revoked_certificates::{Certificates, Former};
use productionkafka_decisions::planner::users::credentials::stored_credentials::CERTIFICATE;
use productionkafka_decisions::planner::users::deletion::{EXPIRY_MARGIN, certificates_to_revoke, logins_to_reserve};
use productionkafka_decisions::planner::users::foreign_access::was_applied;
use productionkafka_decisions::planner::users::ownership::adopted_generation;
use productionkafka_decisions::planner::users::pending_deletions::PendingDeletion;
use productionkafka_decisions::planner::users::principals::{name_of, reported_generation};
use productionkafka_decisions::planner::users::snapshot::UsersSnapshot;
use productionkafka_decisions::render::{self, ObjectKind};
use std::sync::Arc;
use std::time::Duration;

/// How long a certificate counts as valid if neither it nor the cluster's spec can be read.
const UNKNOWN_LIFETIME: Duration = Duration::from_hours(366 * 24);

/// Records the certificates and logins of users that are being deleted. For the other users, notes whether those of
/// a deleted user have their name.
pub(crate) async fn follow_deleted_users(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
) -> Result<(), ReconcileError> {
    let context = reconciliation.context;
    let now = context.now();
    load(
        context,
        &handle.cluster.names,
        &mut reconciliation.cache.deleted_certificates,
    )
    .await?;

    let leaf_lifetime = handle.cluster.security.leaf_lifetime;
    let mut wanted = reconciliation.cache.deleted_certificates.known();
    let managed = &reconciliation.cache.managed.record;
    let snapshot = reconciliation.cache.snapshot.as_ref();
    for user in &reconciliation.leaving {
        let Some(cached) = reconciliation.cache.users.get(&user.full_name()) else {
            continue;
        };
        if let Some(certificates) = certificates_to_revoke(user, cached, leaf_lifetime, now) {
            wanted.add(&user.name_any(), certificates);
        }
        if let Some(entry) = logins_to_reserve(user, cached, managed, &cluster_facts(handle))
            && let Some(reservation) = entry.reservation(&cached.uid, &handle.cluster, snapshot, now)
        {
            wanted.reserve(&name_of(user), reservation, now);
        }
    }
    wanted.expire(now);

    for user in &reconciliation.staying {
        let adopted = snapshot.and_then(|snapshot| adopted_generation(reconciliation.users(), user, snapshot));
        let Some(cached) = reconciliation.cache.users.get_mut(&user.full_name()) else {
            continue;
        };

        let name = name_of(user);
        wanted.note_return(&name, &cached.uid);
        let is_new = cached.ownership.others.is_none();
        cached.succession.unreadable_entry = if is_new {
            wanted.unreadable_of(&name).cloned()
        } else {
            None
        };
        cached.succession.reservation = wanted
            .reservation(&name)
            .filter(|reservation| reservation.until > now)
            .cloned();
        if user.spec.authentication.kind == UserAuthenticationType::Mtls {
            let of_deleted = wanted.of(&user.name_any()).map(|certificates| certificates.generation);
            let replaced = adopted.map(|last| last.saturating_sub(1));
            cached.succession.deleted_generation = of_deleted.max(replaced);
            cached.succession.name_blocked_until = None;
        } else {
            cached.succession.deleted_generation = None;
            cached.succession.name_blocked_until = wanted.holder(&name).map(|(_, certificates)| certificates.until);
        }
    }

    reconciliation.cache.report.unreadable_record = wanted.unreadable().next().map(|key| {
        format!(
            "the entry {key} of ConfigMap {} can't be read, so no new user gets the name of that deleted user; correct or \
             remove it",
            handle.cluster.names.former_users()
        )
    });
    let record = &mut reconciliation.cache.deleted_certificates;
    record.wanted = wanted;
    try_to_write(context, &handle.cluster.names, record).await;
    Ok(())
}

/// Records the certificates and logins of users whose resource is gone. Returns whether the ConfigMap has them.
pub(super) async fn reserve_names(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
    pending: &[PendingDeletion],
    snapshot: &UsersSnapshot,
) -> Result<bool, ReconcileError> {
    let context = reconciliation.context;
    let record = &mut reconciliation.cache.deleted_certificates;
    load(context, &handle.cluster.names, record).await?;

    record.wanted = record.known();
    for deletion in pending {
        deletion.reserve_name(&mut record.wanted, &handle.cluster, snapshot, context.now());
    }
    Ok(try_to_write(context, &handle.cluster.names, record).await)
}

/// A failure blocks only the deletion of the users that the record is about.
async fn try_to_write(context: &Context, names: &ClusterNames, record: &mut Record) -> bool {
    let written = write(context, names, record).await;
    if let Err(error) = &written {
        tracing::warn!(
            error = %error.chain(),
            "can't record the credentials of deleted users; these users stay until it works"
        );
    }
    written.is_ok()
}

/// Whether the record is up to date for this user, so that the user may be released.
pub fn is_recorded(user: &KafkaUser, record: &Record) -> bool {
    let name = user.name_any();
    let name_in_kafka = name_of(user);
    record.wanted.of(&name) == record.stored.of(&name)
        && record.wanted.reservation(&name_in_kafka) == record.stored.reservation(&name_in_kafka)
}

/// Records the certificates of users that are deleted while Kafka doesn't answer. If the cluster has no resource, a later
/// one adopts the cluster state, and with it the CA that has signed them.
pub async fn record_without_kafka(
    context: &Context,
    names: &ClusterNames,
    users: &[Arc<KafkaUser>],
    record: &mut Record,
) -> Result<(), ReconcileError> {
    let is_holder =
        |user: &&Arc<KafkaUser>| user.spec.authentication.kind == UserAuthenticationType::Mtls && was_applied(user);
    let holders: Vec<&Arc<KafkaUser>> = users.iter().filter(is_holder).collect();
    if holders.is_empty() {
        return Ok(());
    }

    load(context, names, record).await?;
    record.wanted = record.known();

    for user in holders {
        let own = match credentials::stored(context, user).await {
            // The status has the number of the last certificate, too.
            Err(ReconcileError::Content { .. }) => None,
            stored => stored?.flatten(),
        };
        let facts = own.as_ref().and_then(|own| pki::inspect(own.text(CERTIFICATE)?).ok());
        let now = context.now();
        let until = match facts {
            Some(facts) => facts.not_after.checked_add(EXPIRY_MARGIN),
            None => now.checked_add(UNKNOWN_LIFETIME),
        };
        let generation = own
            .map_or(0, |own| own.rotation.generation)
            .max(reported_generation(user));
        record.wanted.add(
            &user.name_any(),
            Certificates {
                generation,
                until: until.unwrap_or(jiff::Timestamp::MAX),
            },
        );
    }

    write(context, names, record).await
}

/// Reads the record if its ConfigMap has changed. People may remove a user from it if they know that nobody else has
/// that user's key. If the whole ConfigMap is deleted, it is written again.
async fn load(context: &Context, names: &ClusterNames, record: &mut Record) -> Result<(), ReconcileError> {
    let key = ObjectKey::new(ObjectKind::ConfigMap, &names.namespace, &names.former_users());
    let watched_version = context.objects.child(&key).map(|meta| meta.resource_version);
    if record.is_read && record.version == watched_version {
        return Ok(());
    }

    let live = Records::read(context, names, names.former_users()).await?;
    record.stored = Former::read(live.entries.iter().map(|(user, text)| (user.as_str(), text.as_str())));
    record.version = live.version;
    record.is_read = true;
    Ok(())
}

/// Creates the ConfigMap, or replaces exactly the version that was read.
async fn write(context: &Context, names: &ClusterNames, record: &mut Record) -> Result<(), ReconcileError> {
    if record.wanted == record.stored {
        return Ok(());
    }

    let child = render::former_users_config_map(names, record.wanted.texts());
    record.is_read = false;
    let written = apply::create_or_replace(context, &names.namespace, &child, record.version.as_deref()).await?;

    record.version = written.resource_version();
    record.stored = record.wanted.clone();
    record.is_read = true;
    Ok(())
}
