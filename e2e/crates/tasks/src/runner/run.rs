//! Runs the slow checks and batches of suites. A failure doesn't stop the run, so that one run shows all problems.

use super::build;
use super::cluster::{self, Image};
use super::journal::Journal;
use super::lanes;
use super::stopwatch::Stopwatch;
use super::summary::{self, Summary};
use crate::checks::background::{Beside, Depth};
use crate::cli::TestArgs;
use anyhow::{Context as _, Result, bail};
use e2e_harness::permissions::Recorder;
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Report, resources};
use e2e_suites::plan::inputs::CHECKS;
use e2e_suites::results::Outcome;
use e2e_suites::suites;
use local_cluster::args::Target;
use local_cluster::progress;
use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroUsize;
use std::path::Path;
use std::process::ExitCode;
use std::sync::mpsc;
use std::thread;
use std::time::Instant;

pub struct Run<'a> {
    target: &'a Target,
    arguments: &'a TestArgs,
    journal: Journal,
    follows_all_suites: bool,
    /// Of the suites that have passed. It also has those of this run whose results aren't kept.
    permissions_by_suite: BTreeMap<String, BTreeSet<String>>,
    summary: Summary,
    begun: Instant,
}

impl<'a> Run<'a> {
    pub fn new(target: &'a Target, arguments: &'a TestArgs, journal: Journal, follows_all_suites: bool) -> Self {
        Self {
            target,
            arguments,
            permissions_by_suite: journal.permissions_by_suite(),
            journal,
            follows_all_suites,
            summary: Summary::default(),
            begun: Instant::now(),
        }
    }

    /// Runs each suite in a process of its own, with the operator in the folder `built`, and `count` of them at a time.
    pub fn in_lanes(&mut self, suites: &[&'static Suite], count: NonZeroUsize, built: &Path) -> Result<()> {
        for end in lanes::run(suites, count, built, self.arguments.full) {
            let name = end.suite;
            let word = if end.result.is_ok() { "passed" } else { "failed" };
            self.summary
                .lines
                .push(format!("{name}: {word} side by side ({} s)", end.took.as_secs()));
            if let Err(error) = end.result {
                self.summary.failures.push(format!("suite {name}: {error:#}"));
            }
        }

        // The processes have kept their results, which the last suite needs.
        self.journal = Journal::open(self.target, self.arguments)?;
        self.permissions_by_suite = self.journal.permissions_by_suite();
        Ok(())
    }

    /// Runs the slow checks, and waits for them.
    pub fn slow_checks(&mut self, depth: Depth) -> Result<()> {
        let stopwatch = Stopwatch::start(None);
        let failures = Beside::slow_checks(depth, self.arguments.full)?.finish()?;
        let times = stopwatch.stop()?;

        let (outcome, word) = if failures.is_empty() {
            (Outcome::Passed, "passed")
        } else {
            (Outcome::Failed, "failed")
        };
        self.summary.lines.push(format!("{CHECKS}: {word} ({times})"));
        self.summary.failures.extend(failures);

        if depth == Depth::Nightly {
            self.journal.keep(CHECKS, outcome, times, BTreeSet::new())?;
        }
        Ok(())
    }

    /// Runs suites on one cluster, and the slow checks of depth `beside` at the same time, also if the cluster fails.
    pub fn batch(&mut self, suites: &[&'static Suite], built: Option<&Path>, beside: Option<Depth>) {
        let full = self.arguments.full;
        let slow_checks = move || {
            let Some(depth) = beside else { return Ok(Vec::new()) };
            println!("the slow checks run at the same time");
            Beside::slow_checks(depth, full)?.finish()
        };

        // The checks and the image share Cargo's lock. The suites wait for the image, so it is built first.
        let checked = side_by_side(slow_checks, |start_checks| {
            let image = Image {
                purpose: build::purpose(suites, self.arguments),
                built,
                after_build: start_checks,
            };
            self.suites_on_cluster(suites, image);
        });

        let failures = checked.unwrap_or_else(|error| vec![format!("run the slow checks: {error:#}")]);
        self.summary.failures.extend(failures);
    }

    fn suites_on_cluster(&mut self, suites: &[&'static Suite], image: Image<'_>) {
        let started = Instant::now();
        let earlier_failures = self.summary.failures.len();

        let ran = cluster::run_on(self.target, self.arguments, suites, image, |context| {
            let line = format!("cluster and images: {} s", started.elapsed().as_secs());
            self.summary.lines.push(line);

            self.one_after_the_other(suites, context)?;
            Ok(self.summary.failures.len() == earlier_failures)
        });

        if let Err(error) = ran {
            let names: Vec<&str> = suites.iter().map(|suite| suite.name).collect();
            println!("error: {error:#}");
            self.summary
                .failures
                .push(format!("run {}: {error:#}", names.join(", ")));
        }
    }

    /// Prints the summary. The exit code is a failure if anything has failed, or if a test that was asked for hasn't run.
    pub fn finish(self) -> ExitCode {
        let is_local = !self.target.use_current_context;
        let missing = self.summary.missing_tests(&self.arguments.only, is_local);
        let Summary { lines, failures, .. } = self.summary;

        if lines.len() > 2 {
            let seconds = self.begun.elapsed().as_secs();
            println!("all in all, {seconds} s:\n  {}", lines.join("\n  "));
        }

        // Their own lines may be far above, and CI systems often show only the end of a log.
        for failure in failures.iter().chain(&missing) {
            println!("failed: {failure:.600}");
        }

        if failures.is_empty() && missing.is_empty() {
            ExitCode::SUCCESS
        } else {
            ExitCode::FAILURE
        }
    }

    fn one_after_the_other(&mut self, suites: &[&'static Suite], context: &mut Context) -> Result<()> {
        context.expects_all_suites = self.follows_all_suites;

        let mut left_behind: &[&str] = &[];
        for suite in suites {
            // A failed suite keeps its pods for inspection, and they would take the cores from the next one.
            for namespace in left_behind {
                if let Err(error) = resources::discard(context, namespace) {
                    println!("namespace {namespace} stays: {error:#}");
                }
            }

            context.permissions_by_suite.clone_from(&self.permissions_by_suite);
            context.has_short_timers = !suites::WITH_REAL_TIMERS.contains(&suite.name);
            let has_failed = self.suite(suite, context)? == Some(Outcome::Failed);
            left_behind = if has_failed { suite.namespaces } else { &[] };
        }
        Ok(())
    }

    fn suite(&mut self, suite: &Suite, context: &Context) -> Result<Option<Outcome>> {
        println!("suite {}: {}", suite.name, suite.about);
        let recorder = Recorder::start(context)?;
        let stopwatch = Stopwatch::start(context.is_local().then(|| context.target().clone()));
        let report = report_of(suite, context);
        let times = stopwatch.stop()?;

        let outcome = summary::outcome(&report);
        println!("{}", summary::closing_line(suite.name, &report, times));
        self.summary.add(suite.name, report, times);

        let permissions = recorder.finish(context).context("read the audit log")?;
        if outcome == Some(Outcome::Passed) && self.arguments.has_all_tests() {
            self.permissions_by_suite
                .insert(suite.name.to_owned(), permissions.clone());
        } else {
            self.permissions_by_suite.remove(suite.name);
        }

        // Without the other suites, the last one may skip its search for unused permissions. A resumed run must not
        // take that for a pass.
        let is_complete = suite.name != suites::LAST || self.follows_all_suites;
        if let Some(outcome) = outcome
            && is_complete
        {
            self.journal.keep(suite.name, outcome, times, permissions)?;
        }
        Ok(outcome)
    }
}

/// Runs a suite. If it returns an error, that counts as one failed test.
fn report_of(suite: &Suite, context: &Context) -> Report {
    let _step = progress::step(format!("suite {}", suite.name));
    match (suite.run)(context) {
        Ok(report) => report,
        Err(error) => {
            let mut report = Report::default();
            report.setup("suite runs to its end", || Err(error));
            report
        }
    }
}

/// Runs `work`, and `checks` from the moment at which `work` calls its argument or ends. Returns the result of `checks`.
///
/// The checks have a thread of their own, because Linux ends their process with the thread that has started it.
fn side_by_side<T: Send>(
    checks: impl FnOnce() -> Result<T> + Send,
    work: impl FnOnce(&(dyn Fn() + Sync)),
) -> Result<T> {
    let (start, started) = mpsc::channel();

    thread::scope(|scope| {
        let checking = scope.spawn(move || {
            // An error means that the work has ended without a call.
            let _ = started.recv();
            checks()
        });

        work(&|| {
            // Nobody receives a second call.
            let _ = start.send(());
        });
        drop(start);

        checking.join().unwrap_or_else(|_| bail!("their thread has crashed"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn the_checks_start_after_the_build_and_before_the_cluster_is_up() {
        let (sender, has_started) = mpsc::channel();

        let checked = side_by_side(
            || Ok(sender.send(())?),
            |after_build| {
                assert!(has_started.recv_timeout(Duration::from_millis(50)).is_err());
                after_build();
                assert!(has_started.recv_timeout(Duration::from_mins(1)).is_ok());
            },
        );
        assert!(checked.is_ok());
    }

    #[test]
    fn the_checks_report_although_nothing_was_built_or_started() {
        assert_eq!(side_by_side(|| Ok("clippy"), |_| ()).unwrap(), "clippy");
    }
}
