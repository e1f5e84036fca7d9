//! `status.rebalance`: the progress, what is left, and what blocks it. Pure.

use super::goal::RequestedGoal;
use super::{Sample, Work, progress};
use crate::model::text::{first_chars, short_list};
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::conditions::rfc3339;
use productionkafka_api::{RebalanceGoal, RebalancePhase, RebalanceStatus};
use std::collections::BTreeSet;
use std::time::Duration;

/// The result of one reconciliation.
#[derive(Default)]
pub struct Step {
    /// What is left to copy, if known.
    pub left: Option<Work>,
    pub blocked: Vec<String>,
    /// `None` keeps the notes of the last status.
    pub notes: Option<Vec<String>>,
    pub moving: bool,
    pub over: bool,
    /// Partitions whose moves the operator has begun.
    pub partitions: Vec<String>,
    /// Brokers that are being decommissioned, or whose cordon isn't removed yet.
    pub leaving: BTreeSet<i32>,
}

const MAX_REASONS: usize = 10;
const MAX_REASON_CHARS: usize = 300;

/// The status that is written before anything is changed.
pub fn begun(asked: &RequestedGoal, last: Option<&RebalanceStatus>, now: Timestamp) -> RebalanceStatus {
    let open = last.filter(|last| last.phase != RebalancePhase::Finished);
    let former = open.into_iter().flat_map(|last| last.leaving.iter().copied());
    let mut leaving: Vec<i32> = former.chain(asked.leaving.iter().copied()).collect();
    leaving.sort_unstable();
    leaving.dedup();

    RebalanceStatus {
        phase: RebalancePhase::Starting,
        goal: asked.goal.unwrap_or_default(),
        since: rfc3339(now),
        answered: last.and_then(|last| last.answered.clone()),
        leaving,
        partitions: open.map_or_default(|last| last.partitions.clone()),
        ..RebalanceStatus::default()
    }
}

/// The status after a reconciliation.
pub fn stands(asked: &RequestedGoal, step: &Step, last: Option<&RebalanceStatus>, now: Timestamp) -> RebalanceStatus {
    let same = last.filter(|last| asked.goal.is_none_or(|goal| goal == last.goal));
    let since = same.map_or_else(|| rfc3339(now), |last| last.since.clone());

    let answered = match asked.request {
        Some(request) if step.over && asked.goal == Some(RebalanceGoal::Spread) => Some(request.to_string()),
        _ => last.and_then(|last| last.answered.clone()),
    };
    let leaving = if step.over {
        Vec::new()
    } else {
        step.leaving.iter().copied().collect()
    };

    let counted = RebalanceStatus {
        phase: phase(step),
        goal: asked.goal.or(last.map(|last| last.goal)).unwrap_or_default(),
        since,
        finished: step.over.then(|| rfc3339(now)),
        answered,
        leaving,
        partitions: step.partitions.clone(),
        blocked_by: reasons(&step.blocked),
        notes: step
            .notes
            .clone()
            .or_else(|| Some(same?.notes.clone()))
            .unwrap_or_default(),
        ..RebalanceStatus::default()
    };
    with_progress(counted, step, same, now)
}

/// Adds the numbers to a status: the total, what is left, and the expected end.
fn with_progress(
    mut status: RebalanceStatus,
    step: &Step,
    same: Option<&RebalanceStatus>,
    now: Timestamp,
) -> RebalanceStatus {
    let work = |replicas: i64, bytes: i64| Work {
        replicas: unsigned(replicas),
        bytes: unsigned(bytes),
    };
    let total = same.map_or_else(Work::default, |last| work(last.replicas_total, last.bytes_total));
    let known = same.map_or_else(Work::default, |last| work(last.replicas_left, last.bytes_left));
    let left = step.left.unwrap_or(known);

    let elapsed = status.since.parse().map(|since: Timestamp| now.duration_since(since));
    let moved = progress(total, left, &[]).moved.bytes;
    let samples = [
        sample(Duration::ZERO, 0),
        sample(elapsed.unwrap_or_default().unsigned_abs(), moved),
    ];
    let current = progress(total, left, &samples);

    status.percent = match (step.over, current.total == Work::default()) {
        (true, _) => 100,
        (false, true) => 0,
        (false, false) => i32::from(current.percent).min(99),
    };
    status.replicas_total = signed(current.total.replicas);
    status.replicas_left = signed(left.replicas);
    status.bytes_total = signed(current.total.bytes);
    status.bytes_left = signed(left.bytes);
    status.expected = if step.moving && !step.over {
        current.remaining_time.and_then(|remaining| expected(now, remaining))
    } else {
        None
    };

    // Keep the last byte counts: they change with every reading, and each change is a write to the API server.
    if let Some(last) = same
        && last.phase == RebalancePhase::Moving
        && status.phase == last.phase
        && status.percent == last.percent
        && status.replicas_left == last.replicas_left
    {
        status.bytes_total = last.bytes_total;
        status.bytes_left = last.bytes_left;
    }
    status
}

fn phase(step: &Step) -> RebalancePhase {
    match (step.over, step.moving, step.blocked.is_empty()) {
        (true, _, _) => RebalancePhase::Finished,
        (_, false, false) => RebalancePhase::Waiting,
        _ => RebalancePhase::Moving,
    }
}

fn reasons(all: &[String]) -> Vec<String> {
    let shortened = all.iter().map(|reason| first_chars(reason, MAX_REASON_CHARS));
    short_list(shortened, MAX_REASONS)
}

fn sample(at: Duration, moved_bytes: u64) -> Sample {
    Sample { at, moved_bytes }
}

/// The expected end, in whole minutes, because it is an estimate and each change is a write to the API server.
fn expected(now: Timestamp, remaining: Duration) -> Option<String> {
    let end = now.checked_add(SignedDuration::try_from(remaining).ok()?).ok()?;
    Some(end.strftime("%Y-%m-%dT%H:%M:00Z").to_string())
}

fn signed(count: u64) -> i64 {
    i64::try_from(count).unwrap_or(i64::MAX)
}

fn unsigned(count: i64) -> u64 {
    u64::try_from(count).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    fn asked(request: i64) -> RequestedGoal {
        RequestedGoal {
            goal: Some(RebalanceGoal::Spread),
            leaving: BTreeSet::new(),
            request: Some(at(request)),
        }
    }

    fn step(replicas: u64, bytes: u64) -> Step {
        Step {
            left: Some(Work { replicas, bytes }),
            moving: bytes > 0,
            over: bytes == 0,
            ..Step::default()
        }
    }

    #[test]
    fn the_status_shows_the_progress_from_start_to_end() {
        let begun = begun(&asked(5), None, at(10));
        assert_eq!(
            (begun.phase, begun.answered.as_deref()),
            (RebalancePhase::Starting, None)
        );

        let first = stands(&asked(5), &step(4, 400), Some(&begun), at(12));
        assert_eq!(
            (first.percent, first.bytes_total, first.expected.clone()),
            (0, 400, None)
        );

        let half = stands(&asked(5), &step(2, 200), Some(&first), at(130));
        assert_eq!(
            (half.percent, half.bytes_left, half.since.as_str()),
            (50, 200, "1970-01-01T00:00:10Z")
        );
        assert_eq!(half.expected.as_deref(), Some("1970-01-01T00:04:00Z"));

        let over = stands(&asked(5), &step(0, 0), Some(&half), at(200));
        assert_eq!((over.phase, over.percent), (RebalancePhase::Finished, 100));
        assert_eq!(over.answered.as_deref(), Some("1970-01-01T00:00:05Z"));
        assert_eq!(over.bytes_total, 400, "what was moved stays to be seen");
    }

    #[test]
    fn reasons_in_the_status_are_limited() {
        let blocked: Vec<String> = (0..30).map(|number| format!("{number}{}", "x".repeat(1_000))).collect();
        let blocked = Step {
            blocked,
            ..Step::default()
        };

        let status = stands(&asked(5), &blocked, None, at(10));
        assert_eq!((status.phase, status.blocked_by.len()), (RebalancePhase::Waiting, 11));
        assert_eq!(status.percent, 0, "nothing is known yet");
        assert!(status.blocked_by.iter().all(|reason| reason.len() <= 300));
    }
}
