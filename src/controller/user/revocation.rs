//! Revokes the ACLs of deleted users at once. An ACL Job would do the same, but its pod takes seconds to start, and until
//! then a certificate of a deleted user would keep its access.
//!
//! This module must only delete ACLs that Kafka has for certain, and that no Job may be changing. For all others, and if
//! Kafka rejects a deletion, an ACL Job follows.

use super::cache::UsersCache;
use super::deletion::{kept, names};
use super::foreign_access::Others;
use super::grants;
use super::snapshot::UsersSnapshot;
use crate::api::KafkaUser;
use crate::kafka::{AclBinding, KafkaAdmin, Outcomes};
use crate::planner::acl::batches::{AclState, PrincipalAcls};
use std::collections::BTreeSet;

/// ACLs to delete from one principal.
pub struct Revocation {
    pub acls: BTreeSet<AclBinding>,
    /// What stays, because it doesn't belong to the resource.
    pub left: PrincipalAcls,
}

/// The ACLs of a user that is being deleted, under each of its names.
pub fn of(user: &KafkaUser, others: &Others, cache: &UsersCache, snapshot: &UsersSnapshot) -> Vec<Revocation> {
    let is_certain = cache.is_alone && cache.jobs.iter().all(|job| job.grants.is_some());
    let revocation = |name: String| {
        let principal = format!("User:{name}");
        let all = grants::wanted(user, Some(others), &cache.closed, &name);
        let left = kept(user, others, &name);
        let acls: BTreeSet<AclBinding> = all.difference(&left).cloned().collect();
        let is_known = !acls.is_empty() && cache.known.has(&PrincipalAcls::of(&principal, &all));
        // Kubernetes may run a Job's pod again, which would bring the ACLs back.
        let is_free = !cache.jobs.iter().any(|job| job.changes(&principal));
        (is_known && is_free).then(|| Revocation {
            acls,
            left: PrincipalAcls::of(&principal, &left),
        })
    };
    let names = names(user, snapshot).into_iter().filter(|_| is_certain);
    names.filter_map(revocation).collect()
}

/// Deletes the ACLs, and records that in `known` and `look`.
pub async fn carry_out(
    admin: &dyn KafkaAdmin,
    revocations: Vec<Revocation>,
    known: &mut AclState,
    snapshot: &mut UsersSnapshot,
) {
    if revocations.is_empty() {
        return;
    }
    let all: Vec<AclBinding> = revocations.iter().flat_map(|one| &one.acls).cloned().collect();
    let outcomes = admin.delete_acls(all).await.unwrap_or_else(|error| {
        tracing::warn!(%error, "can't revoke the ACLs of deleted users; an ACL Job follows");
        Outcomes::new()
    });
    for one in revocations {
        let is_deleted = |acl: &AclBinding| outcomes.get(acl).is_some_and(Result::is_ok);
        if one.acls.iter().all(is_deleted) {
            known.note_applied(&one.left);
            snapshot.note_acls(&one.left);
        } else {
            known.changing(&one.left);
        }
    }
}
