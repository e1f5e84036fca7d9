//! Runs suites on the running local cluster, on a temporary one, or on the caller's own cluster.

use crate::checks;
use crate::checks::background::Beside;
use crate::cli::{CheckArgs, Part, TestArgs};
use anyhow::{Context as _, Result, bail};
use e2e_suites::harness::suite::Suite;
use e2e_suites::harness::{Context, Report, existing_cluster, install, resources};
use e2e_suites::suites;
use local_cluster::args::{Target, UpArgs};
use local_cluster::build::operator::{self, Purpose};
use local_cluster::cluster::{Spec, containerd, down, enter, up};
use local_cluster::progress;
use std::collections::BTreeSet;
use std::process::ExitCode;
use std::time::Instant;

/// Name of the temporary cluster that is started if no cluster is running and `--name` isn't given.
const TEMPORARY_CLUSTER: &str = "test";

/// Cores that two clusters need. On two cores, they leave no time to the slow checks, and some tests take three times
/// as long.
const CORES_FOR_TWO: usize = 4;

/// Runs suites and prints a summary line for each. The exit code is a failure if a test failed.
pub fn test(target: &Target, arguments: &TestArgs) -> Result<ExitCode> {
    let mut suites = chosen(&arguments.suites)?;
    if arguments.suites.is_empty() && !arguments.full {
        suites.retain(|suite| !suites::LONG.contains(&suite.name));
        println!("skipped suites {}: --full", suites::LONG.join(", "));
    }

    if arguments.check {
        let quick = checks::check(CheckArgs::only(Part::Quick))?;
        if quick != ExitCode::SUCCESS {
            return Ok(quick);
        }
    }

    let begun = Instant::now();
    let is_measured = arguments.full || suites.iter().any(|suite| suites::MEASURING.contains(&suite.name));
    let purpose = if is_measured {
        Purpose::Measurement
    } else {
        Purpose::Suites
    };

    let passed = on_cluster(target, arguments, &suites, purpose, |context| {
        let slow = if arguments.check {
            Some(Beside::slow_checks(arguments)?)
        } else {
            None
        };

        let mut summary = vec![format!("cluster and images: {:.0} s", begun.elapsed().as_secs_f64())];
        let mut failures = Vec::new();

        let has_cores = std::thread::available_parallelism().is_ok_and(|cores| cores.get() >= CORES_FOR_TWO);
        let is_shared = arguments.suites.is_empty() && has_cores && !arguments.one_cluster && context.is_local();
        let mut second = if is_shared {
            Some(SecondCluster::start(context, arguments)?)
        } else {
            None
        };

        let mut left_behind: &[&str] = &[];
        for suite in &suites {
            if is_shared && suites::ON_SECOND_CLUSTER.contains(&suite.name) {
                continue;
            }

            if suite.name == suites::LAST
                && let Some(others) = second.as_mut().and_then(|second| second.suites.take())
            {
                let failed = others.finish()?;
                let result = if failed.is_empty() { "passed" } else { "failed" };
                summary.push(format!("{}: {result}", suites::ON_SECOND_CLUSTER.join(", ")));
                failures.extend(failed);
            }

            // A failed suite keeps its pods for inspection, and they would take the cores from the next one.
            for namespace in left_behind {
                if let Err(error) = resources::discard(context, namespace) {
                    println!("namespace {namespace} stays: {error:#}");
                }
            }

            println!("suite {}: {}", suite.name, suite.about);
            let started = Instant::now();
            let report = run_suite(suite, context);
            let line = closing_line(suite, &report, started);
            println!("{line}");
            summary.push(line);
            left_behind = if report.failed.is_empty() {
                &[]
            } else {
                suite.namespaces
            };
            failures.extend(report.failed);
        }
        drop(second);

        if let Some(slow) = slow {
            failures.extend(slow.finish()?);
        }

        if summary.len() > 2 {
            println!(
                "all in all, {:.0} s:\n  {}",
                begun.elapsed().as_secs_f64(),
                summary.join("\n  ")
            );
        }

        // Their own lines may be far above, and CI systems often show only the end of a log.
        for failure in &failures {
            println!("failed: {failure:.600}");
        }
        Ok(failures.is_empty())
    })?;

    Ok(if passed { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// A copy of the local cluster with suites of its own. It ends when this is dropped, unless `--keep` is set.
struct SecondCluster {
    name: String,
    keep: bool,
    suites: Option<Beside>,
}

impl SecondCluster {
    fn start(context: &Context, arguments: &TestArgs) -> Result<Self> {
        let Spec {
            nodes, kafka, network, ..
        } = Spec::read(&context.target().name)?;
        let name = context.second_cluster();
        ensure_down(&name)?;

        let mut second = Self {
            name,
            keep: arguments.keep,
            suites: None,
        };

        up::up(
            &second.name,
            &UpArgs {
                nodes,
                kafka,
                network,
                default_kubelet: false,
            },
        )?;
        containerd::load(&second.name, &operator::archive())?;
        second.suites = Some(Beside::suites(&second.name, suites::ON_SECOND_CLUSTER, arguments)?);
        Ok(second)
    }
}

impl Drop for SecondCluster {
    fn drop(&mut self) {
        self.suites = None;
        if let Err(error) = end(&self.name, self.keep) {
            println!("{error:#}");
        }
    }
}

fn ensure_down(name: &str) -> Result<()> {
    if enter::is_up(name)? {
        bail!("cluster {name} is up already: another run uses it, or end it with `cargo e2e --name {name} down`");
    }
    Ok(())
}

fn end(cluster: &str, keep: bool) -> Result<()> {
    if keep {
        println!("cluster {cluster} is kept: end it with `cargo e2e --name {cluster} down`");
        return Ok(());
    }
    down::down(cluster)
}

/// Summary line of a suite.
fn closing_line(suite: &Suite, report: &Report, started: Instant) -> String {
    let name = suite.name;
    let passed = report.passed;
    let failed = report.failed.len();
    let seconds = started.elapsed().as_secs_f64();

    format!("{name}: {passed} passed, {failed} failed ({seconds:.0} s)")
}

/// Runs the benchmarks of suites and prints `name value unit` lines.
pub fn bench(target: &Target, arguments: &TestArgs) -> Result<ExitCode> {
    let suites = chosen(&arguments.suites)?;
    on_cluster(target, arguments, &suites, Purpose::Measurement, |context| {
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

/// Runs a suite. If it returns an error, that counts as one failed test.
fn run_suite(suite: &Suite, context: &Context) -> Report {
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

fn chosen(names: &[String]) -> Result<Vec<&'static Suite>> {
    if names.is_empty() {
        return Ok(suites::ALL.iter().collect());
    }

    let mut chosen = Vec::new();
    for name in names {
        let found = suites::find(name);
        if found.is_empty() {
            let known: Vec<&str> = suites::ALL.iter().map(|suite| suite.name).collect();
            bail!("no suite {name}; there are: {}", known.join(", "));
        }
        chosen.extend(found);
    }
    Ok(chosen)
}

fn on_cluster(
    target: &Target,
    arguments: &TestArgs,
    suites: &[&Suite],
    purpose: Purpose,
    work: impl FnOnce(&Context) -> Result<bool>,
) -> Result<bool> {
    let purpose = needs_operator(suites).then_some(purpose);
    let nodes = suites.iter().map(|suite| suite.nodes).max().unwrap_or(1);

    if target.use_current_context {
        return as_guest(target, arguments, suites, work);
    }

    if enter::is_up(&target.name)? {
        let spec = Spec::read(&target.name)?;
        if spec.nodes < nodes {
            bail!(
                "these suites need {nodes} nodes, cluster {} has {}",
                spec.name,
                spec.nodes
            );
        }

        let missing = suites
            .iter()
            .flat_map(|suite| suite.kafka)
            .find(|version| !spec.kafka.iter().any(|loaded| loaded == **version));
        if let Some(version) = missing {
            bail!(
                "these suites need Kafka {version}, which cluster {} was started without (--kafka)",
                spec.name
            );
        }

        if let Some(purpose) = purpose
            && !arguments.image_loaded
        {
            containerd::load(&target.name, &operator::image_for(purpose)?)?;
        }
        return work(&context_for(target, arguments)?);
    }

    let is_named = target.name != local_cluster::args::DEFAULT_CLUSTER;
    let fresh = Target {
        name: if is_named {
            target.name.clone()
        } else {
            TEMPORARY_CLUSTER.to_owned()
        },
        ..target.clone()
    };
    let name = &fresh.name;
    ensure_down(name)?;

    let kafka: BTreeSet<&str> = suites.iter().flat_map(|suite| suite.kafka).copied().collect();
    let kafka = kafka.into_iter().map(str::to_owned).collect();
    let network = local_cluster::args::Network::default();
    let loaded = operator::image_beside(purpose, || {
        up::up(
            name,
            &UpArgs {
                nodes,
                kafka,
                network,
                default_kubelet: false,
            },
        )
    })
    .and_then(|archive| archive.map_or(Ok(()), |archive| containerd::load(name, &archive)));
    let result = loaded.and_then(|()| work(&context_for(&fresh, arguments)?));

    end(name, arguments.keep)?;
    result
}

/// Runs `work` on the caller's own cluster. Afterwards it deletes what was created, unless a test failed or
/// `--keep` is set.
fn as_guest(
    target: &Target,
    arguments: &TestArgs,
    suites: &[&Suite],
    work: impl FnOnce(&Context) -> Result<bool>,
) -> Result<bool> {
    let context = context_for(target, arguments)?;
    let mut namespaces: Vec<&str> = suites.iter().flat_map(|suite| suite.namespaces).copied().collect();
    if needs_operator(suites) {
        namespaces.push(install::NAMESPACE);
    }

    existing_cluster::arrive(&context, &namespaces)?;
    let result = work(&context);

    if !arguments.keep && matches!(result, Ok(true)) {
        existing_cluster::leave(&context, &namespaces)?;
    } else {
        println!(
            "what was made is kept; to remove it:\n  {}",
            existing_cluster::how_to_leave(&namespaces)
        );
    }
    result
}

fn context_for(target: &Target, arguments: &TestArgs) -> Result<Context> {
    let mut context = Context::new(target.clone(), arguments.full, arguments.only.clone())?;
    context.quick = arguments.quick;
    Ok(context)
}

fn needs_operator(suites: &[&Suite]) -> bool {
    suites.iter().any(|suite| suite.operator)
}
