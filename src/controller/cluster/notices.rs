//! The causes that the planner can't know: a rejected spec, a failed request, a blocked deletion.

use super::effective_spec::SpecCache;
use crate::api::ProductionKafka;
use crate::error::ReconcileError;
use crate::planner::cluster::cause::{Cause, Notice};
use crate::planner::cluster::deletion_protection::is_deletion_blocked;
use jiff::Timestamp;

pub fn of_error(error: &ReconcileError) -> Notice {
    match error {
        ReconcileError::IdentityLost { .. } => Cause::IdentityLost.with(error.chain()),
        _ => Cause::Failing.with(error.chain()),
    }
}

pub fn of_resource(resource: &ProductionKafka, cache: &SpecCache, now: Timestamp) -> Vec<Notice> {
    let mut notices = Vec::new();
    if let Some(refused) = &cache.refused
        && Some(refused.generation) == resource.metadata.generation
    {
        let running = refused.instead.as_ref().map(|instead| instead.cluster.generation);
        let running = running.map(|generation| format!("; the cluster keeps running with generation {generation}"));
        let cause = if refused.awaits(now) {
            Cause::Waiting
        } else {
            Cause::InvalidSpec
        };
        notices.push(cause.with(refused.findings.summary(1_000) + &running.unwrap_or_default()));
    }
    if let Some(since) = &resource.metadata.deletion_timestamp
        && is_deletion_blocked(resource)
    {
        notices.push(Cause::DeletionHeld.with(format!(
            "the resource was deleted at {}, but spec.maintenance.deletionProtection keeps Kafka running, and the operator manages \
             it as before. Kubernetes can't undo a deletion. To let it finish, set deletionProtection to false: Kafka stops; its \
             volumes, CAs and cluster state stay. Then apply the resource again to start Kafka with them", since.0)));
    }
    notices
}
