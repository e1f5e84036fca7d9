//! Revokes the credentials, quotas and ACLs of deleted users at once. An ACL Job could delete the ACLs, too, but its
//! pod takes seconds to start, and until then a certificate of a deleted user would keep its access.
//!
//! This module must only delete ACLs that Kafka has for certain, and that no Job may be changing. For all others, and
//! if Kafka rejects a deletion, an ACL Job follows.

use super::change::carry_out;
use super::reconciliation::Reconciliation;
use crate::controller::cluster::handle::ClusterHandle;
use crate::error::ReconcileError;
use productionkafka_decisions::planner::users::acl::batches::AclState;
use productionkafka_decisions::planner::users::deletion::{Revocation, RevocationBatch, next_revocations};
use productionkafka_decisions::planner::users::snapshot::UsersSnapshot;
use productionkafka_kafka_client::{AclBinding, KafkaAdmin, Outcomes};
use std::time::Duration;

/// Deletes what users that are being deleted have in Kafka, many in one request. This comes before everything that
/// may take long for other users, such as their keys and ACL Jobs.
pub(super) async fn revoke(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
) -> Result<(), ReconcileError> {
    let Some(mut snapshot) = reconciliation.cache.snapshot.take() else {
        return Ok(());
    };

    let RevocationBatch {
        change,
        revocations,
        has_more,
    } = next_revocations(reconciliation.users(), &snapshot);
    if has_more {
        reconciliation.requeue.sooner(Duration::ZERO);
    }

    let in_kafka = &mut reconciliation.cache.acls.in_kafka;
    delete_acls(handle.admin.as_ref(), revocations, in_kafka, &mut snapshot).await;
    carry_out(reconciliation, handle, change, snapshot).await.map(drop)
}

/// Deletes the ACLs, and records that in `known` and `snapshot`.
async fn delete_acls(
    admin: &dyn KafkaAdmin,
    revocations: Vec<Revocation>,
    known: &mut AclState,
    snapshot: &mut UsersSnapshot,
) {
    if revocations.is_empty() {
        return;
    }

    let all: Vec<AclBinding> = revocations
        .iter()
        .flat_map(|revocation| &revocation.acls)
        .cloned()
        .collect();
    let outcomes = admin.delete_acls(all).await.unwrap_or_else(|error| {
        tracing::warn!(%error, "can't revoke the ACLs of deleted users; an ACL Job follows");
        Outcomes::new()
    });

    for revocation in revocations {
        let is_deleted = |acl: &AclBinding| outcomes.get(acl).is_some_and(Result::is_ok);
        if revocation.acls.iter().all(is_deleted) {
            known.note_applied(&revocation.left);
            snapshot.note_acls(&revocation.left);
        } else {
            known.changing(&revocation.left);
        }
    }
}
