//! Tells the first start of a cluster, and its start after hibernation, from an outage, by the times of its conditions.

use crate::model::time::age::is_recent;
use crate::planner::rolling_update::POD_START_TIMEOUT;
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::{Condition, ConditionStatus, ConditionType, NodePhase, ProductionKafkaStatus};

/// Least time between two statuses of a first start that differ only in its progress.
const PROGRESS_INTERVAL: SignedDuration = SignedDuration::from_secs(5);

/// Whether a later status can take the place of this one. During the first start, each step of each pod changes it, which
/// would cause several writes a second.
pub fn can_wait(
    new: &ProductionKafkaStatus,
    old: &ProductionKafkaStatus,
    written_at: Timestamp,
    now: Timestamp,
) -> bool {
    let with_new_progress = ProductionKafkaStatus {
        brokers: new.brokers,
        nodes: new.nodes.clone(),
        quorum: new.quorum.clone(),
        next_action: new.next_action.clone(),
        conditions: new.conditions.clone(),
        ..old.clone()
    };
    let verdicts = |status: &ProductionKafkaStatus| -> Vec<_> {
        let conditions = status.conditions.iter().cloned();
        conditions
            .map(|condition| Condition {
                message: String::new(),
                ..condition
            })
            .collect()
    };

    is_recent(written_at, PROGRESS_INTERVAL, now)
        && is_first_start(new, now)
        && with_new_progress == *new
        && verdicts(old) == verdicts(new)
}

fn time_of(condition: &Condition) -> Option<Timestamp> {
    condition.last_transition_time.parse().ok()
}

pub fn unready_since(status: &ProductionKafkaStatus) -> Option<Timestamp> {
    let mut conditions = status.conditions.iter();
    let ready = conditions.find(|condition| condition.is(ConditionType::Ready))?;
    if ready.status != ConditionStatus::False {
        return None;
    }
    time_of(ready)
}

/// Whether the cluster was never ready, isn't late, and has no node that fails. If `Ready` had changed even once, some
/// other condition would be older.
pub fn is_first_start(status: &ProductionKafkaStatus, now: Timestamp) -> bool {
    let Some(since) = unready_since(status) else {
        return false;
    };

    status.conditions.iter().filter_map(time_of).all(|time| time >= since) && starts_well(status, since, now)
}

/// Whether the cluster starts after hibernation, isn't late, and has no node that fails. Only a hibernated cluster is
/// ready while its partitions are unknown. An outdated status can look the same, but its certificates were unknown, too.
pub fn is_waking(status: &ProductionKafkaStatus, now: Timestamp) -> bool {
    let Some(since) = unready_since(status) else {
        return false;
    };

    let is_older = |condition: &&Condition| time_of(condition).is_some_and(|time| time < since);
    let is_still_unknown = |kind| {
        let mut older = status.conditions.iter().filter(is_older);
        let found = older.find(|condition| condition.is(kind));
        found.map(|condition| condition.status == ConditionStatus::Unknown)
    };

    is_still_unknown(ConditionType::FullyReplicated) == Some(true)
        && is_still_unknown(ConditionType::CertificatesValid) == Some(false)
        && starts_well(status, since, now)
}

fn starts_well(status: &ProductionKafkaStatus, since: Timestamp, now: Timestamp) -> bool {
    now.duration_since(since) < POD_START_TIMEOUT && status.nodes.iter().all(|node| node.phase != NodePhase::Failing)
}
