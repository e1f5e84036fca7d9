//! Chooses the events of a rolling update: each restart, each new reason for waiting, a halt, and an update that has
//! waited for more than a week. There is no event for the normal time that a pod takes to become ready.

use crate::planner::cluster::action::Event;
use crate::planner::cluster::cause::Cause;
use crate::planner::rolling_update::{BlockedReason, Decision, State};
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::RolloutPhase;

/// A rolling update that has waited this long needs a user's attention.
const LONG_WAIT: SignedDuration = SignedDuration::from_hours(7 * 24);

/// Saved with the reasons when the warning about the long wait was published.
const FOR_A_WEEK: &str = "ForAWeek";

/// Returns the events since the last reconciliation. `known` contains the reasons for waiting at that time, and is
/// updated. The events are repeated when the reasons change, but not when only the numbers in them change.
pub fn events(decision: &Decision, state: &State, known: &mut Vec<&'static str>, now: Timestamp) -> Vec<Event> {
    let event = |is_warning, reason, note| Event {
        is_warning,
        reason,
        note,
    };
    let before = std::mem::take(known);
    let note = decision.to_string();

    let next = match decision {
        Decision::Settled => return Vec::new(),
        Decision::Restart(restart) if restart.repair => return vec![event(false, "ReplacingPods", note)],
        Decision::Restart(restart) => {
            let mut events = vec![event(false, "RestartingPods", note)];
            for cost in &restart.warnings {
                let is_unexpected = matches!(cost, BlockedReason::CertificateFirst { .. });
                if is_unexpected || matches!(cost, BlockedReason::Unavailable { .. }) {
                    let note = format!("partitions on node {}: {cost}", restart.nodes());
                    events.push(event(is_unexpected, cost.name(), note));
                }
            }
            return events;
        }
        Decision::ElectPreferredLeaders { .. } => return vec![event(false, Cause::ElectingLeaders.reason(), note)],
        Decision::Halted { .. } => {
            known.push(Cause::RolloutHalted.reason());
            event(true, Cause::RolloutHalted.reason(), note)
        }
        Decision::Hold { reasons, .. } => {
            let reasons = &reasons.shown;
            known.extend(reasons.iter().map(BlockedReason::name));
            if *reasons == [BlockedReason::LeadersMoved]
                || state.phase == RolloutPhase::Rolling && reasons.iter().all(is_usual)
            {
                return Vec::new();
            }

            // Waiting for a maintenance window or during a pause is intended.
            let is_late = state.phase == RolloutPhase::Waiting
                && !matches!(reasons.as_slice(), [BlockedReason::WindowClosed { .. }])
                && state.since.is_some_and(|since| now.duration_since(since) > LONG_WAIT);
            let note = if is_late {
                known.push(FOR_A_WEEK);
                format!("restarts have waited for more than a week: {note}")
            } else {
                note
            };
            event(is_late, Cause::RolloutWaiting.reason(), note)
        }
    };

    if *known == before { Vec::new() } else { vec![next] }
}

/// Whether the reason occurs after every restart.
fn is_usual(reason: &BlockedReason) -> bool {
    matches!(
        reason,
        BlockedReason::ViewIncomplete
            | BlockedReason::Soaking { .. }
            | BlockedReason::AddressCached { .. }
            | BlockedReason::WriteUnconfirmed { .. }
            | BlockedReason::PodNotReady { .. }
            | BlockedReason::Unregistered { .. }
            | BlockedReason::Fenced { .. }
            | BlockedReason::OutOfSync { .. }
            | BlockedReason::OtherSettings { .. }
            | BlockedReason::NotCaughtUp { .. }
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::rolling_update::BlockedReasons;

    fn at(hours: i64) -> Timestamp {
        Timestamp::from_second(1_800_000_000 + hours * 3_600).unwrap()
    }

    fn waiting(reason: BlockedReason) -> Decision {
        Decision::Hold {
            reasons: BlockedReasons {
                shown: vec![reason],
                total: 1,
            },
            again: SignedDuration::ZERO,
        }
    }

    #[test]
    fn a_rolling_update_that_waits_for_over_a_week_causes_one_warning() {
        let mut known = Vec::new();
        let state = State {
            phase: RolloutPhase::Waiting,
            since: Some(at(0)),
            ..State::default()
        };
        let blocked = waiting(BlockedReason::NoActiveController);
        let mut event_types = |hours| {
            let news = events(&blocked, &state, &mut known, at(hours));
            news.into_iter().map(|event| event.is_warning).collect::<Vec<_>>()
        };

        assert_eq!(event_types(0), [false]);
        assert_eq!(event_types(168), [false; 0]);
        assert_eq!(event_types(169), [true]);
        assert_eq!(event_types(400), [false; 0]);

        let opens = None;
        let nodes = crate::planner::rolling_update::ShortList::default();
        let closed = waiting(BlockedReason::WindowClosed { nodes, opens });
        let news = events(&closed, &state, &mut Vec::new(), at(400));
        assert!(!news[0].is_warning, "a window is waited for on purpose");
    }
}
