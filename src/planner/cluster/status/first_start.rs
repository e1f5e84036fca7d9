//! Tells the first start of a cluster from an outage, by the times of its conditions.

use crate::api::{Condition, ConditionStatus, ConditionType, NodePhase, ProductionKafkaStatus};
use crate::planner::rolling_update::POD_START_TIMEOUT;
use jiff::Timestamp;

fn time_of(condition: &Condition) -> Option<Timestamp> {
    condition.last_transition_time.parse().ok()
}

pub(crate) fn unready_since(status: &ProductionKafkaStatus) -> Option<Timestamp> {
    let mut conditions = status.conditions.iter();
    let ready = conditions.find(|condition| condition.is(ConditionType::Ready))?;
    if ready.status != ConditionStatus::False {
        return None;
    }
    time_of(ready)
}

/// Whether the cluster was never ready, isn't late, and has no node that fails. If `Ready` had changed even once, some
/// other condition would be older.
pub(crate) fn is_first_start(status: &ProductionKafkaStatus, now: Timestamp) -> bool {
    let Some(since) = unready_since(status) else {
        return false;
    };

    status.conditions.iter().filter_map(time_of).all(|time| time >= since)
        && now.duration_since(since) < POD_START_TIMEOUT
        && status.nodes.iter().all(|node| node.phase != NodePhase::Failing)
}
