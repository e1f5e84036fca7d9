//! Chooses the events of a rolling update: each restart, each new reason for waiting, a halt, and an update that has
//! waited for more than a week. There is no event for the normal time that a pod takes to become ready.

use super::rolling_update::PlannedRestart;
use crate::api::RolloutPhase;
use crate::planner::rolling_update::{BlockedReason, Decision};
use jiff::{SignedDuration, Timestamp};
use kube::runtime::events::EventType;

/// An event's type, reason and note.
pub type News = (EventType, &'static str, String);

/// Reasons for waiting that occur after every restart. While pods are being replaced, they cause no event.
const USUAL: [&str; 7] = [
    "PodNotReady",
    "ReplicasOutOfSync",
    "BrokerFenced",
    "BrokerUnregistered",
    "ControllerNotCaughtUp",
    "SettingsNotInForce",
    "ViewIncomplete",
];

/// A rolling update that has waited this long needs a user's attention.
const LONG: SignedDuration = SignedDuration::from_hours(7 * 24);
/// Saved with the reasons when the warning about the long wait was published.
const FOR_A_WEEK: &str = "ForAWeek";

/// Returns the events since the last reconciliation. `known` contains the reasons for waiting at that time, and is
/// updated. The events are repeated when the reasons change, but not when only the numbers in them change.
pub fn events(planned: &PlannedRestart, known: &mut Vec<&'static str>, now: Timestamp) -> Vec<News> {
    let note = planned.decision.to_string();
    let mut holds: Vec<&'static str> = match &planned.decision {
        Decision::Hold { reasons, .. } => reasons
            .shown
            .iter()
            .map(crate::planner::rolling_update::BlockedReason::name)
            .collect(),
        Decision::Halted { .. } => vec!["Halted"],
        _ => Vec::new(),
    };
    let is_late = has_waited_long(planned, &holds, now);
    holds.extend(is_late.then_some(FOR_A_WEEK));
    let usual = planned.phase() == RolloutPhase::Rolling && holds.iter().all(|hold| USUAL.contains(hold));
    let same = usual || holds == ["LeadersMoved"] || holds == *known;
    *known = holds;
    let normal = |reason| vec![(EventType::Normal, reason, note.clone())];
    match &planned.decision {
        Decision::Restart(restart) if restart.repair => normal("ReplacingPods"),
        Decision::Restart(restart) => {
            let mut all = normal("RestartingPods");
            let pauses = restart.warnings.iter();
            let pauses = pauses.filter(|warning| matches!(warning, BlockedReason::CertificateFirst { .. }));
            all.extend(pauses.map(|warning| {
                let note = format!("partitions on node {}: {warning}", restart.nodes());
                (EventType::Warning, warning.name(), note)
            }));
            all
        }
        Decision::ElectPreferredLeaders { .. } => normal("RestoringLeaders"),
        Decision::Hold { .. } if !same && is_late => {
            let note = format!("restarts have waited for more than a week: {note}");
            vec![(EventType::Warning, "RolloutWaiting", note)]
        }
        Decision::Hold { .. } if !same => normal("RolloutWaiting"),
        Decision::Halted { .. } if !same => vec![(EventType::Warning, "RolloutHalted", note)],
        _ => Vec::new(),
    }
}

/// Whether the update has waited for too long. Waiting for a maintenance window or during a pause is intended and
/// doesn't count.
fn has_waited_long(planned: &PlannedRestart, holds: &[&str], now: Timestamp) -> bool {
    let status = planned.status.as_ref();
    let since = status.and_then(|status| status.since.as_ref()?.parse::<Timestamp>().ok());
    planned.phase() == RolloutPhase::Waiting
        && holds.iter().any(|hold| *hold != "WindowClosed")
        && since.is_some_and(|since| now.duration_since(since) > LONG)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::RolloutStatus;
    use crate::planner::rolling_update::BlockedReasons;

    fn at(hours: i64) -> Timestamp {
        Timestamp::from_second(1_800_000_000 + hours * 3_600).unwrap()
    }

    fn waiting(reason: BlockedReason) -> PlannedRestart {
        let reasons = BlockedReasons {
            shown: vec![reason],
            total: 1,
        };
        PlannedRestart {
            decision: Decision::Hold {
                reasons,
                again: SignedDuration::ZERO,
            },
            status: Some(RolloutStatus {
                phase: RolloutPhase::Waiting,
                since: Some(at(0).to_string()),
                ..RolloutStatus::default()
            }),
            former: Vec::new(),
            ready: Vec::new(),
        }
    }

    #[test]
    fn a_rolling_update_that_waits_for_over_a_week_causes_one_warning() {
        let mut known = Vec::new();
        let blocked = waiting(BlockedReason::NoActiveController);
        let mut event_types = |hours| {
            let news = events(&blocked, &mut known, at(hours));
            news.into_iter().map(|(kind, ..)| kind).collect::<Vec<_>>()
        };
        assert_eq!(event_types(0), [EventType::Normal]);
        assert_eq!(event_types(168), []);
        assert_eq!(event_types(169), [EventType::Warning]);
        assert_eq!(event_types(400), []);
        let (opens, nodes) = (None, crate::planner::rolling_update::ShortList::default());
        let closed = waiting(BlockedReason::WindowClosed { nodes, opens });
        let news = events(&closed, &mut Vec::new(), at(400));
        assert_eq!(news[0].0, EventType::Normal, "a window is waited for on purpose");
    }
}
