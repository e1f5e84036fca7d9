//! What the kept results say: which suites have passed with their present inputs, and when each has last passed. Pure.

use super::times::Times;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    Passed,
    Failed,
}

/// One run of all tests of a suite, or of the slow checks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    pub name: String,
    /// Digest of the files that can change the outcome.
    pub inputs: String,
    pub outcome: Outcome,
    pub finished: Timestamp,
    pub times: Times,
    /// Whether it ran with `--full`.
    pub full: bool,
    /// The permissions that the operator has used, on all clusters of the suite.
    pub permissions: BTreeSet<String>,
}

#[derive(Debug, Default)]
pub struct History {
    /// The oldest is first.
    records: Vec<Record>,
}

impl History {
    pub fn new(mut records: Vec<Record>) -> Self {
        records.sort_by_key(|record| record.finished);
        Self { records }
    }

    /// The newest pass with these inputs, unless the suite has failed with them since. If `full` is set, only a pass with
    /// `--full` counts.
    pub fn current_pass(&self, name: &str, inputs: &str, full: bool) -> Option<&Record> {
        self.newest_first(name)
            .filter(|record| record.inputs == inputs)
            .take_while(|record| record.outcome == Outcome::Passed)
            .find(|record| record.full || !full)
    }

    /// The current pass of a suite, or else its last pass and a newer failure, as one line.
    pub fn describe(&self, name: &str, inputs: &str) -> String {
        if let Some(record) = self.current_pass(name, inputs, false) {
            return format!("current  {}", describe_pass(record));
        }

        let last_pass = self.newest_first(name).find(|record| record.outcome == Outcome::Passed);
        let passed = last_pass.map_or_else(|| "never passed".to_owned(), describe_pass);

        match self.newest_first(name).next() {
            Some(record) if record.outcome == Outcome::Failed => {
                format!("missing  {passed}; FAILED {}", occasion(record))
            }
            _ => format!("missing  {passed}"),
        }
    }

    fn newest_first(&self, name: &str) -> impl Iterator<Item = &Record> {
        self.records.iter().rev().filter(move |record| record.name == name)
    }
}

fn describe_pass(record: &Record) -> String {
    format!("passed {} in {}", occasion(record), record.times)
}

fn occasion(record: &Record) -> String {
    let time = record.finished.strftime("%Y-%m-%d %H:%M UTC");
    let full = if record.full { " with --full" } else { "" };
    format!("{time}{full}")
}

#[cfg(test)]
mod tests {
    use super::Outcome::{Failed, Passed};
    use super::*;

    fn record(minute: i64, inputs: &str, outcome: Outcome) -> Record {
        Record {
            name: "smoke".to_owned(),
            inputs: inputs.to_owned(),
            outcome,
            finished: Timestamp::from_second(minute * 60).unwrap(),
            times: Times {
                seconds: 75,
                cpu_seconds: 50,
                waiting_seconds: 50,
            },
            full: false,
            permissions: BTreeSet::new(),
        }
    }

    #[test]
    fn only_the_newest_result_with_the_same_inputs_decides() {
        for (records, has_passed) in [
            (vec![], false),
            (vec![record(1, "a", Passed)], true),
            (vec![record(1, "b", Passed)], false),
            (vec![record(2, "a", Failed), record(1, "a", Passed)], false),
            (vec![record(2, "a", Passed), record(1, "a", Failed)], true),
            (vec![record(1, "a", Passed), record(2, "b", Failed)], true),
        ] {
            let history = History::new(records);
            assert_eq!(
                history.current_pass("smoke", "a", false).is_some(),
                has_passed,
                "{history:?}"
            );
            assert!(history.current_pass("tour", "a", false).is_none());
        }
    }

    #[test]
    fn a_pass_at_the_usual_size_does_not_replace_a_full_run() {
        let short = History::new(vec![record(1, "a", Passed)]);
        assert!(short.current_pass("smoke", "a", true).is_none());

        let full = History::new(vec![Record {
            full: true,
            ..record(1, "a", Passed)
        }]);
        assert!(full.current_pass("smoke", "a", true).is_some() && full.current_pass("smoke", "a", false).is_some());
    }

    #[test]
    fn without_a_current_pass_the_last_one_is_shown_with_a_newer_failure() {
        let describe = |records| History::new(records).describe("smoke", "now");
        let passed = "passed 1970-01-01 00:02 UTC in 75 s, CPU 50 s, waiting 50 s";
        let pass = record(2, "earlier", Passed);

        assert_eq!(describe(vec![]), "missing  never passed");
        assert_eq!(
            describe(vec![record(2, "now", Passed), record(3, "other", Failed)]),
            format!("current  {passed}")
        );
        assert_eq!(
            describe(vec![record(1, "now", Failed), pass.clone()]),
            format!("missing  {passed}")
        );
        assert_eq!(
            describe(vec![record(1, "a", Passed), pass, record(3, "now", Failed)]),
            format!("missing  {passed}; FAILED 1970-01-01 00:03 UTC")
        );
    }
}
