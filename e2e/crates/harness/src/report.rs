//! Test results of a suite. Prints one line per test, and counts passed and failed tests.

use std::time::Instant;

use anyhow::Result;
use local_cluster::progress;

use super::Context;

/// One measurement of a benchmark.
#[derive(Clone, Debug)]
pub struct Measurement {
    pub name: String,
    pub value: f64,
    pub unit: &'static str,
}

impl Measurement {
    pub fn new(name: impl Into<String>, value: f64, unit: &'static str) -> Self {
        Self {
            name: name.into(),
            value,
            unit,
        }
    }
}

/// Results of one suite.
#[derive(Debug, Default)]
pub struct Report {
    pub passed: usize,
    /// The failed tests, each with its error.
    pub failed: Vec<String>,
    pub skipped: usize,
    /// Names of the selected tests that have run. Setup steps aren't among them.
    pub tested: Vec<String>,
    /// Run only tests whose name contains one of these texts. If empty, run all.
    only: Vec<String>,
    /// Whether to leave out the tests that don't fit into `make test`.
    quick: bool,
}

impl Report {
    /// An empty report with the context's choice of tests.
    pub fn of(context: &Context) -> Self {
        Self {
            only: context.only.clone(),
            quick: context.quick,
            ..Self::default()
        }
    }

    /// Whether `--only` lets this test run.
    pub fn selects(&self, name: &str) -> bool {
        self.only.is_empty() || self.only.iter().any(|only| name.contains(only))
    }

    /// Runs a step that prepares the tests, whatever `--only` selects. It doesn't count as a test that has run.
    pub fn setup(&mut self, name: &str, check: impl FnOnce() -> Result<()>) -> bool {
        self.run(name, check)
    }

    /// Like [`Report::test`], for a test that later ones need. It runs even if `--only` doesn't select it.
    pub fn prerequisite(&mut self, name: &str, check: impl FnOnce() -> Result<()>) -> bool {
        if self.selects(name) {
            self.test(name, check)
        } else {
            self.setup(name, check)
        }
    }

    /// Runs one test, prints its result, and returns whether it passed or was left out. The suite continues after a
    /// failure.
    pub fn test(&mut self, name: &str, check: impl FnOnce() -> Result<()>) -> bool {
        if !self.selects(name) {
            self.skipped += 1;
            return true;
        }

        self.tested.push(name.to_owned());
        self.run(name, check)
    }

    fn run(&mut self, name: &str, check: impl FnOnce() -> Result<()>) -> bool {
        let _step = progress::step(name);
        let started = Instant::now();
        let result = check();
        let seconds = started.elapsed().as_secs_f64();

        match &result {
            Ok(()) => {
                println!("  ok      {name} ({seconds:.1} s)");
                self.passed += 1;
            }
            Err(error) => {
                println!("  FAILED  {name} ({seconds:.1} s): {error:#}");
                self.failed.push(format!("{name}: {error:#}"));
            }
        }
        result.is_ok()
    }

    /// Like [`Report::test`], but not with `--quick`.
    pub fn unless_quick(&mut self, name: &str, check: impl FnOnce() -> Result<()>) {
        if self.quick {
            self.skip(name, "`make test-all` runs it");
        } else {
            self.test(name, check);
        }
    }

    /// Prints that a test can't run here, and why. It counts neither as passed nor as failed.
    pub fn skip(&mut self, name: &str, why: &str) {
        println!("  skipped {name}: {why}");
        self.skipped += 1;
    }
}

/// Prints a line of details below the test that it belongs to.
pub fn say(line: &str) {
    println!("          {line}");
}

#[cfg(test)]
mod tests {
    use anyhow::anyhow;

    use super::*;

    #[test]
    fn a_failure_is_counted_and_the_suite_continues() {
        let mut report = Report::default();
        assert!(!report.test("first", || Err(anyhow!("broken"))));
        assert!(report.test("second", || Ok(())));
        report.skip("third", "not here");

        assert_eq!(
            (report.passed, report.failed.as_slice(), report.skipped),
            (1, ["first: broken".to_owned()].as_slice(), 1)
        );
    }

    #[test]
    fn a_prerequisite_always_runs_and_is_a_test_only_if_it_is_selected() {
        let mut report = Report {
            only: vec!["grows".to_owned()],
            ..Report::default()
        };

        assert!(report.prerequisite("a volume grows", || Ok(())));
        assert!(!report.prerequisite("history 1", || Err(anyhow!("broken"))));

        assert_eq!(report.tested, ["a volume grows"]);
    }

    #[test]
    fn only_selected_tests_and_setup_steps_run() {
        let mut report = Report {
            only: vec!["drain".to_owned(), "lost".to_owned()],
            ..Report::default()
        };

        assert!(report.setup("start before the drain", || Ok(())));
        assert!(report.test("upgrade", || Err(anyhow!("not asked for"))));
        assert!(!report.test("every node is drained", || Err(anyhow!("broken"))));
        assert!(report.test("a lost machine", || Ok(())));

        assert_eq!((report.passed, report.failed.len(), report.skipped), (2, 1, 1));
        assert_eq!(report.tested, ["every node is drained", "a lost machine"]);
    }
}
