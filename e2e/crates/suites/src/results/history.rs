//! What the kept results say: which suites have passed on a commit, and when each has last passed. Pure.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    Passed,
    Failed,
}

/// One run of all tests of a suite, or of the slow checks, on an unchanged commit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    pub name: String,
    pub commit: String,
    pub outcome: Outcome,
    pub finished: Timestamp,
    pub seconds: u64,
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

    /// Whether the suite has passed on this commit, and hasn't failed on it since. If `full` is set, only a pass with
    /// `--full` counts.
    pub fn has_passed(&self, name: &str, commit: &str, full: bool) -> bool {
        self.newest_first(name)
            .filter(|record| record.commit == commit)
            .take_while(|record| record.outcome == Outcome::Passed)
            .any(|record| record.full || !full)
    }

    /// The permissions that the operator has used in each suite that has passed on this commit.
    pub fn permissions_by_suite(&self, commit: &str) -> BTreeMap<String, BTreeSet<String>> {
        let mut by_suite = BTreeMap::new();
        for record in self.records.iter().filter(|record| record.commit == commit) {
            match record.outcome {
                Outcome::Passed => by_suite.insert(record.name.clone(), record.permissions.clone()),
                Outcome::Failed => by_suite.remove(&record.name),
            };
        }
        by_suite
    }

    /// The last pass of a suite and a newer failure, as one line.
    pub fn describe(&self, name: &str) -> String {
        let last_pass = self.newest_first(name).find(|record| record.outcome == Outcome::Passed);
        let passed = match last_pass {
            Some(record) => format!("passed {} in {} s", occasion(record), record.seconds),
            None => "never passed".to_owned(),
        };

        match self.newest_first(name).next() {
            Some(record) if record.outcome == Outcome::Failed => format!("{passed}; FAILED {}", occasion(record)),
            _ => passed,
        }
    }

    fn newest_first(&self, name: &str) -> impl Iterator<Item = &Record> {
        self.records.iter().rev().filter(move |record| record.name == name)
    }
}

fn occasion(record: &Record) -> String {
    let time = record.finished.strftime("%Y-%m-%d %H:%M UTC");
    let full = if record.full { " with --full" } else { "" };
    format!("{time} on {:.8}{full}", record.commit)
}

#[cfg(test)]
mod tests {
    use super::Outcome::{Failed, Passed};
    use super::*;

    fn record(minute: i64, commit: &str, outcome: Outcome) -> Record {
        Record {
            name: "smoke".to_owned(),
            commit: commit.to_owned(),
            outcome,
            finished: Timestamp::from_second(minute * 60).unwrap(),
            seconds: 75,
            full: false,
            permissions: BTreeSet::from([format!("get {commit}")]),
        }
    }

    #[test]
    fn only_the_newest_result_of_the_same_commit_decides() {
        for (records, has_passed) in [
            (vec![], false),
            (vec![record(1, "a", Passed)], true),
            (vec![record(1, "b", Passed)], false),
            (vec![record(2, "a", Failed), record(1, "a", Passed)], false),
            (vec![record(2, "a", Passed), record(1, "a", Failed)], true),
            (vec![record(1, "a", Passed), record(2, "b", Failed)], true),
        ] {
            let history = History::new(records);
            assert_eq!(history.has_passed("smoke", "a", false), has_passed, "{history:?}");
            assert!(!history.has_passed("tour", "a", false));

            let permissions = history.permissions_by_suite("a").remove("smoke");
            assert_eq!(permissions, has_passed.then(|| BTreeSet::from(["get a".to_owned()])));
        }
    }

    #[test]
    fn a_pass_without_the_long_tests_does_not_replace_a_full_run() {
        let short = History::new(vec![record(1, "a", Passed)]);
        assert!(!short.has_passed("smoke", "a", true));

        let full = History::new(vec![Record {
            full: true,
            ..record(1, "a", Passed)
        }]);
        assert!(full.has_passed("smoke", "a", true) && full.has_passed("smoke", "a", false));
    }

    #[test]
    fn the_last_pass_is_shown_with_a_failure_only_if_that_is_newer() {
        let describe = |records| History::new(records).describe("smoke");
        let passed = "passed 1970-01-01 00:02 UTC on 01234567 in 75 s";
        let pass = record(2, "0123456789", Passed);

        assert_eq!(describe(vec![]), "never passed");
        assert_eq!(describe(vec![record(1, "b", Failed), pass.clone()]), passed);
        assert_eq!(
            describe(vec![record(1, "a", Passed), pass, record(3, "b", Failed)]),
            format!("{passed}; FAILED 1970-01-01 00:03 UTC on b")
        );
    }
}
