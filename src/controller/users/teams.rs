//! Corrects the ACLs of teams' users in Kafka, without an ACL Job.

use super::reconciliation::Reconciliation;
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::internal_acls::first_error;
use crate::error::{ReconcileError, in_kafka};
use productionkafka_decisions::planner::users::teams::{Corrections, corrections};

/// Corrects the ACLs of teams' users. One request either deletes or creates ACLs, and deletions come first.
pub(super) async fn correct_acls(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
) -> Result<(), ReconcileError> {
    let mirrors = reconciliation.context.stores.mirrors_of(&handle.key);
    let mirrored: Vec<_> = mirrors.iter().flat_map(|mirror| mirror.spec.copies()).collect();
    let Corrections { deleted, created } = corrections(
        reconciliation.users(),
        &handle.cluster.teams,
        reconciliation.cache.snapshot.as_ref(),
        &mirrored,
        reconciliation.prunes(handle),
    );

    let request = match (deleted.len(), created.len()) {
        (0, 0) => return Ok(()),
        (0, _) => handle.admin.create_acls(created),
        _ => handle.admin.delete_acls(deleted),
    };

    // The next reconciliation observes Kafka again, and does the rest.
    reconciliation.cache.snapshot = None;

    first_error(request.await.map_err(in_kafka("correct ACLs of teams"))?)
}
