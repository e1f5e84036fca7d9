//! Follows the work that a broker's plugin has to do, and finds what fails or hangs.
//!
//! Kafka counts errors only for whole topics, and none for a call that never returns. So each piece of work is judged by
//! whether it advances.

use crate::model::text::short_list;
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeMap;

const LISTED_NAMES: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Operation {
    /// Of a partition that the broker leads.
    Upload,
    /// Of the expired segments of a topic.
    Delete,
    /// A new replica loads its leader epochs and the state of its producers.
    LoadState,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Work {
    pub operation: Operation,
    /// The partition or the topic.
    pub name: String,
}

#[derive(Clone, Copy, Debug)]
pub struct WorkSample {
    /// It grows when the work advances.
    pub position: i64,
    /// Kafka's count for this operation and the whole topic.
    pub errors: i64,
}

#[derive(Clone, Copy, Debug)]
struct Progress {
    /// The furthest position, and the errors when it was reached.
    best: WorkSample,
    advanced_at: Timestamp,
    state: State,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum State {
    Failing,
    Stalled,
    Working,
    /// It was due at the first check, and hasn't advanced since. An earlier process of the operator may have reported it.
    Undecided,
}

/// All work that was due at the last check. `None` before the first.
#[derive(Clone, Debug, Default)]
pub struct PendingWork(Option<BTreeMap<Work, Progress>>);

impl PendingWork {
    pub fn record(&mut self, due: BTreeMap<Work, WorkSample>, now: Timestamp, stall_timeout: SignedDuration) {
        let before = self.0.take();
        let state = if before.is_none() {
            State::Undecided
        } else {
            State::Working
        };

        let pending = due.into_iter().map(|(work, sample)| {
            let progress = match before.as_ref().and_then(|before| before.get(&work)) {
                Some(old) if sample.position <= old.best.position => old.standing_still(sample, now, stall_timeout),
                _ => Progress {
                    best: sample,
                    advanced_at: now,
                    state,
                },
            };
            (work, progress)
        });
        self.0 = Some(pending.collect());
    }

    pub fn is_decided(&self) -> bool {
        self.0
            .iter()
            .flatten()
            .all(|(_, progress)| progress.state != State::Undecided)
    }

    /// Whether the problems name a partition of this topic for its uploads.
    pub fn reports_uploads_of(&self, topic: &str) -> bool {
        self.reported().any(|(work, _)| {
            work.operation == Operation::Upload && work.name.rsplit_once('-').is_some_and(|(own, _)| own == topic)
        })
    }

    /// Each is the rest of a sentence that begins with the broker.
    pub fn problems(&self, stall_timeout: SignedDuration) -> Vec<String> {
        let mut groups: BTreeMap<_, Vec<String>> = BTreeMap::new();
        for (work, progress) in self.reported() {
            groups
                .entry((work.operation, progress.state))
                .or_default()
                .push(work.name.clone());
        }

        let problems = groups.into_iter().map(|((operation, state), names)| match state {
            State::Failing => operation.failing(names),
            _ => operation.stalled(names, stall_timeout),
        });
        problems.collect()
    }

    fn reported(&self) -> impl Iterator<Item = (&Work, &Progress)> {
        self.0
            .iter()
            .flatten()
            .filter(|(_, progress)| matches!(progress.state, State::Failing | State::Stalled))
    }
}

impl Progress {
    pub fn standing_still(self, sample: WorkSample, now: Timestamp, stall_timeout: SignedDuration) -> Self {
        let state = if sample.errors > self.best.errors {
            State::Failing
        } else if now.duration_since(self.advanced_at) >= stall_timeout {
            State::Stalled
        } else {
            self.state
        };
        Self { state, ..self }
    }
}

impl Operation {
    pub(super) fn failing(self, names: Vec<String>) -> String {
        let names = listed(names);
        match self {
            Self::Upload => format!("can't upload {names}, and its log has the cause"),
            Self::Delete => format!("can't delete expired segments of {names}, and its log has the cause"),
            Self::LoadState => format!("can't load the state of its new replica of {names}, and its log has the cause"),
        }
    }

    pub(super) fn stalled(self, names: Vec<String>, stall_timeout: SignedDuration) -> String {
        let names = listed(names);
        let what = match self {
            Self::Upload => format!("has uploaded nothing of {names}"),
            Self::Delete => format!("has had expired segments of {names} to delete"),
            Self::LoadState => format!("has waited for the state of its new replica of {names}"),
        };
        format!("{what} for {} minutes, without an error", stall_timeout.as_mins())
    }
}

pub(super) fn listed(names: Vec<String>) -> String {
    short_list(names.into_iter(), LISTED_NAMES).join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::time::timing::Timing;

    const STALL_TIMEOUT: SignedDuration = Timing::REAL.tiering_stall_timeout;

    /// Samples of position and errors, five minutes apart. `None` if nothing is due.
    fn after(samples: &[Option<[i64; 2]>]) -> PendingWork {
        let work = Work {
            operation: Operation::Upload,
            name: "clicks-1".to_owned(),
        };

        let mut pending = PendingWork::default();
        for (index, sample) in (0..).zip(samples) {
            let due = sample.map(|[position, errors]| (work.clone(), WorkSample { position, errors }));
            let now = Timestamp::from_second(index * 300).unwrap();
            pending.record(due.into_iter().collect(), now, STALL_TIMEOUT);
        }
        pending
    }

    #[test]
    fn work_is_reported_until_it_advances() {
        let failing = "can't upload clicks-1, and its log has the cause";
        let stalled = "has uploaded nothing of clicks-1 for 15 minutes, without an error";

        for (samples, expected) in [
            (&[Some([5, 9]); 3][..], ""),
            (&[Some([5, 9]); 4], stalled),
            (&[Some([5, 0]), Some([2, 0]), Some([5, 0]), Some([4, 0])], stalled),
            (&[Some([5, 0]), Some([5, 1]), Some([5, 1])], failing),
            (&[Some([5, 0]), Some([5, 1]), Some([6, 2])], ""),
            (&[Some([5, 0]), Some([5, 1]), None], ""),
        ] {
            assert_eq!(after(samples).problems(STALL_TIMEOUT).concat(), expected, "{samples:?}");
        }
    }

    #[test]
    fn work_that_a_new_operator_finds_is_undecided_until_it_advances() {
        assert!(!after(&[Some([5, 0]); 3]).is_decided());
        assert!(after(&[Some([5, 0]), Some([6, 0])]).is_decided());
        assert!(after(&[None, Some([5, 0])]).is_decided());
    }
}
