//! The condition `DeletionHeld` of a resource whose deletion is blocked: since when, why, and how to let it finish.

use super::input::NOTHING_TO_DO;
use crate::api::conditions::{bounded, condition, merge};
use crate::api::{ConditionStatus, ConditionType, ProductionKafkaStatus};
use jiff::Timestamp;

const KIND: ConditionType = ConditionType::DeletionHeld;

/// Adds the condition to `status`. `since` is the time of the deletion, or `None` if the resource isn't being deleted.
pub fn held(
    mut status: ProductionKafkaStatus,
    since: Option<Timestamp>,
    old: Option<&ProductionKafkaStatus>,
    now: Timestamp,
) -> ProductionKafkaStatus {
    status.conditions.retain(|condition| !condition.is(KIND));
    let Some(since) = since else { return status };
    let message = format!(
        "deleted at {since}, but spec.maintenance.deletionProtection keeps Kafka running, and the operator manages it as \
         before. Kubernetes can't undo a deletion. To let it finish, set deletionProtection to false: Kafka stops; its \
         volumes, CAs and cluster state stay. Then apply the resource again to start Kafka with them"
    );
    let generation = status.observed_generation;
    let one = condition(KIND, ConditionStatus::True, "DeletionProtection", &message, generation);
    let before = old.map(|old| old.conditions.as_slice());
    status.conditions.extend(merge(before, vec![one], now));
    let first = "wait: the resource was deleted, and deletion protection keeps it (condition DeletionHeld)";
    let next = status.next_action.filter(|next| next != NOTHING_TO_DO);
    status.next_action = Some(next.map_or_else(|| first.to_owned(), |next| bounded(&format!("{first}; {next}"))));
    status
}
