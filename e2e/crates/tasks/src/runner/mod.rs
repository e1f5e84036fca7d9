//! `cargo e2e test` and `cargo e2e bench`: chooses suites, runs them cluster by cluster, and keeps their results.

pub mod build;
mod choice;
mod cluster;
mod cpu_time;
mod journal;
mod lanes;
pub mod listing;
mod run;
mod stopwatch;
mod summary;

use self::choice::Choice;
use self::cluster::Image;
use self::journal::Journal;
use self::run::Run;
use crate::checks;
use crate::checks::background::Depth;
use crate::cli::{CheckArgs, Part, TestArgs};
use anyhow::{Context as _, Result, ensure};
use e2e_harness::Extent;
use e2e_suites::plan::Table;
use e2e_suites::suites;
use local_cluster::args::Target;
use local_cluster::build::operator::Purpose;
use std::process::ExitCode;

/// Runs suites and prints a summary line for each. The exit code is a failure if a test failed.
pub fn test(target: &Target, arguments: &TestArgs) -> Result<ExitCode> {
    let mut choice = Choice::of(arguments)?;
    let journal = Journal::open(target, arguments)?;

    // The quick checks take seconds, so they run even if the slow ones have passed before.
    let has_quick_checks = choice.slow_checks.is_some();
    if arguments.resume {
        choice.leave_out_passed(|name| journal.has_passed(name));
    }

    // Only one cluster can be kept, and one that is already running is used for all suites.
    let is_temporary = !choice.suites.is_empty() && cluster::is_temporary(target)?;
    let may_start_several = is_temporary && !arguments.one_cluster && !arguments.keep;
    let in_lanes = if may_start_several && arguments.side_by_side.is_some() {
        choice.take_those_for_lanes(&Table::read()?)
    } else {
        Vec::new()
    };
    let batches = choice.batches(may_start_several)?;
    if arguments.dry_run {
        listing::batches(&in_lanes, &batches, choice.slow_checks);
        return Ok(ExitCode::SUCCESS);
    }

    if has_quick_checks {
        let quick = checks::check(CheckArgs::only(Part::Quick))?;
        if quick != ExitCode::SUCCESS {
            return Ok(quick);
        }
    }

    let mut run = Run::new(target, arguments, journal, choice.follows_all_suites);
    let built = build::for_batches(arguments, &in_lanes, &batches)?;

    // The nightly checks have a result of their own. The usual ones use the time in which the suites wait.
    let mut beside = choice.slow_checks;
    if let Some(depth) = beside.take_if(|depth| *depth == Depth::Nightly || batches.is_empty()) {
        run.slow_checks(depth)?;
    }

    if let Some((count, built)) = arguments.side_by_side.zip(built.as_deref()) {
        run.in_lanes(&in_lanes, count, built)?;
    }
    if batches.is_empty() && in_lanes.is_empty() {
        println!("there is no suite to run");
    }
    for batch in &batches {
        run.batch(batch, built.as_deref(), beside.take());
    }
    Ok(run.finish())
}

/// Runs the benchmarks of suites and prints `name value unit` lines.
pub fn bench(target: &Target, arguments: &TestArgs) -> Result<ExitCode> {
    let is_for_tests = arguments.shard.is_some() || arguments.changed.is_some() || arguments.built.is_some();
    ensure!(
        !is_for_tests && !arguments.resume && !arguments.dry_run && arguments.side_by_side.is_none(),
        "--shard, --changed, --built, --resume, --dry-run and --side-by-side are for `cargo e2e test` only"
    );

    let suites = choice::named(&arguments.suites)?;
    let image = Image {
        purpose: Purpose::Measurement,
        built: None,
        after_build: &|| (),
    };

    cluster::run_on(target, arguments, &suites, image, |context| {
        if arguments.full {
            context.set_extent(Extent::FullBenchmark);
        }

        for suite in &suites {
            let Some(bench) = suite.bench else { continue };
            for figure in bench(context).with_context(|| format!("measure {}", suite.name))? {
                println!("{} {} {}", figure.name, figure.value, figure.unit);
            }
        }
        Ok(true)
    })?;
    Ok(ExitCode::SUCCESS)
}

/// Renews the manual's screenshot. No result is kept, because it isn't a test.
pub fn screenshots(target: &Target) -> Result<()> {
    let mut suite = suites::screenshots::SUITE;
    // One Kubernetes node is enough, but with three the picture shows three zones.
    if cluster::is_temporary(target)? {
        suite.nodes = 3;
    }
    let image = Image {
        purpose: Purpose::Suites,
        built: None,
        after_build: &|| (),
    };

    let is_written = cluster::run_on(target, &TestArgs::default(), &[&suite], image, |context| {
        Ok((suite.run)(context)?.failed.is_empty())
    })?;
    ensure!(is_written, "the screenshot wasn't renewed: see the failed step above");
    Ok(())
}
