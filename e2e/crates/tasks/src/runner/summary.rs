//! Judges the reports of a run, and collects the lines that end its output. Pure.

use e2e_harness::Report;
use e2e_suites::results::{Outcome, Times};

/// `None` if the suite has run no test. It has then neither passed nor failed.
pub fn outcome(report: &Report) -> Option<Outcome> {
    if !report.failed.is_empty() {
        return Some(Outcome::Failed);
    }
    (!report.tested.is_empty()).then_some(Outcome::Passed)
}

/// Summary line of a suite.
pub fn closing_line(suite: &str, report: &Report, times: Times) -> String {
    let counts = if outcome(report).is_some() {
        format!("{} passed, {} failed", report.passed, report.failed.len())
    } else {
        "no test ran".to_owned()
    };

    format!("{suite}: {counts}, {} skipped ({times})", report.skipped)
}

#[derive(Default)]
pub struct Summary {
    pub lines: Vec<String>,
    pub failures: Vec<String>,
    /// Names of the tests that have run.
    tested: Vec<String>,
    suites_without_tests: Vec<&'static str>,
}

impl Summary {
    pub fn add(&mut self, suite: &'static str, report: Report, times: Times) {
        self.lines.push(closing_line(suite, &report, times));
        if outcome(&report).is_none() {
            self.suites_without_tests.push(suite);
        }

        self.failures.extend(report.failed);
        self.tested.extend(report.tested);
    }

    /// Failures for tests that were asked for and haven't run.
    pub fn missing_tests(&self, only: &[String], is_local: bool) -> Vec<String> {
        if only.is_empty() {
            // Many suites can't run on the caller's own cluster, and say so.
            if !is_local && !self.tested.is_empty() {
                return Vec::new();
            }

            let suites = self.suites_without_tests.iter();
            return suites.map(|suite| format!("suite {suite} has run no test")).collect();
        }

        // A failed setup also keeps the selected tests from running.
        if !self.failures.is_empty() {
            return Vec::new();
        }

        only.iter()
            .filter(|text| !self.tested.iter().any(|name| name.contains(*text)))
            .map(|text| format!("--only {text:?} selects no test that runs here"))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_setup_only() -> Report {
        let mut report = Report::default();
        report.setup("brokers are Ready", || Ok(()));
        report.skip("the audit log names users", "not a local cluster");
        report
    }

    fn with_test() -> Report {
        let mut report = with_setup_only();
        report.test("a node is drained", || Ok(()));
        report
    }

    fn summary() -> Summary {
        let mut summary = Summary::default();
        let times = Times {
            seconds: 9,
            cpu_seconds: 4,
            waiting_seconds: 7,
        };
        summary.add("smoke", with_test(), times);
        summary.add("scale", with_setup_only(), Times::default());
        summary
    }

    #[test]
    fn a_suite_without_a_test_has_not_passed_and_skipped_tests_are_counted() {
        assert_eq!(outcome(&with_test()), Some(Outcome::Passed));
        assert_eq!(outcome(&with_setup_only()), None);
        assert_eq!(
            summary().lines,
            [
                "smoke: 2 passed, 0 failed, 1 skipped (9 s, CPU 4 s, waiting 7 s)",
                "scale: no test ran, 1 skipped (0 s, CPU 0 s, waiting 0 s)"
            ]
        );
    }

    #[test]
    fn a_failed_setup_fails_its_suite() {
        let mut report = Report::default();
        report.setup("brokers are Ready", || anyhow::bail!("they aren't"));

        assert_eq!(outcome(&report), Some(Outcome::Failed));
    }

    #[test]
    fn a_suite_without_a_test_fails_the_run_unless_others_have_run_on_the_callers_cluster() {
        assert_eq!(summary().missing_tests(&[], true), ["suite scale has run no test"]);
        assert_eq!(summary().missing_tests(&[], false), [] as [String; 0]);

        let mut nothing = Summary::default();
        nothing.add("scale", with_setup_only(), Times::default());
        assert_eq!(nothing.missing_tests(&[], false).len(), 1);
    }

    #[test]
    fn each_text_of_only_must_select_a_test_in_some_suite() {
        let only = ["drained", "Ready"].map(str::to_owned);

        assert_eq!(
            summary().missing_tests(&only, true),
            ["--only \"Ready\" selects no test that runs here"]
        );
    }
}
