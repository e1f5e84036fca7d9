//! Many clusters and large clusters. The benchmarks have a tenth of the size that the operator is meant for, and `--full`
//! adds the full and the double size. `e2e/crates/scale` has the program that plays Kubernetes' controllers and Kafka, and
//! measures.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Measurement, Report};
use local_cluster::args::{Network, Platform, UpArgs};
use local_cluster::build::operator::Purpose;
use local_cluster::build::test_programs::browser;
use local_cluster::build::toolchains::{cargo, packages};
use local_cluster::cluster::{Spec, down, up};
use local_cluster::{build, exec, paths};
use std::io::{BufRead as _, BufReader};
use std::path::PathBuf;
use std::process::Stdio;

pub const SUITE: Suite = Suite {
    name: "scale",
    about: "many and large clusters, with a real API server and a scripted Kafka",
    nodes: 0,
    kafka: &[],
    // The operator runs as a process, so the suite compiles it itself and needs no image.
    operator: false,
    namespaces: &[],
    run: |context| Ok(run(context)),
    bench: Some(bench),
};

/// Names of runs, and their arguments.
const TENTH: [(&str, &str); 5] = [
    ("teams_10", "--clusters=10 --applications=20"),
    ("clusters_100", "--clusters=100 --brokers=1"),
    ("brokers_10", "--brokers=10 --existing-topics=1000"),
    (
        "idle_clusters_100",
        "--clusters=100 --brokers=1 --existing-topics=10 --groups=10 --only-idle",
    ),
    (
        "idle_groups_1000",
        "--brokers=100 --existing-topics=1000 --groups=1000 --only-idle",
    ),
];
const LARGE: [(&str, &str); 7] = [
    ("teams_100", "--clusters=100 --applications=20"),
    ("teams_200", "--clusters=200 --applications=20 --memory-limit=512Mi"),
    ("clusters_1000", "--clusters=1000 --brokers=1 --memory-limit=1Gi"),
    ("clusters_2000", "--clusters=2000 --brokers=1 --memory-limit=2Gi"),
    ("brokers_100", "--brokers=100 --existing-topics=10000"),
    // The operator reads at most 131,072 partitions of a cluster.
    ("brokers_200", "--brokers=200 --existing-topics=13000"),
    (
        "rsa_100",
        "--brokers=100 --existing-topics=10000 --key-algorithm=Rsa4096",
    ),
];

fn run(context: &Context) -> Report {
    let mut report = Report::of(context);
    if context.is_local() {
        let name = "100 brokers with 100,000 partitions are created, changed, repaired and restarted";
        report.test(name, || {
            measure(
                context,
                &Programs::for_tests()?,
                "large",
                "--brokers=100 --existing-topics=10000 --applications=20",
            )
        });

        let name = "with 5,000 topics and 1,000 users, the page works in Chromium and nothing is written";
        report.test(name, || {
            packages::for_browser()?;
            let script = browser::scripts()?.join("visit.mjs");
            let arguments = format!("--applications=1000 --more-topics=4000 --browser={}", script.display());
            measure(context, &Programs::for_tests()?, "topics_5000", &arguments)
        });
    }
    report
}

/// A run takes minutes, so its figures are printed as they come, and none are returned. `SCALE_OPERATOR` can name a
/// binary, which is then measured instead of that of a release.
fn bench(context: &Context) -> Result<Vec<Measurement>> {
    if !context.is_local() {
        println!("not measured: many and large clusters, which need a local API server");
        return Ok(Vec::new());
    }
    let operator = match std::env::var_os("SCALE_OPERATOR") {
        Some(binary) => std::fs::canonicalize(binary).context("find SCALE_OPERATOR")?,
        None => build::operator::binary_for_release(&[])?,
    };
    let programs = Programs::with(operator)?;
    let large: &[_] = if context.is_full_benchmark() { &LARGE } else { &[] };
    for (name, arguments) in TENTH.iter().chain(large) {
        if context.measures(name) {
            measure(context, &programs, name, arguments)?;
        }
    }
    Ok(Vec::new())
}

struct Programs {
    /// The program in `e2e/crates/scale`.
    scale: PathBuf,
    operator: PathBuf,
}

impl Programs {
    fn for_tests() -> Result<Self> {
        build::operator::image_for(Purpose::Measurement)?;
        Self::with(build::operator::binary())
    }

    /// Compiles `e2e/crates/scale`. With `--workspace`, it shares its dependencies with the unit tests.
    fn with(operator: PathBuf) -> Result<Self> {
        let mut cargo = cargo::command();
        cargo.args(["build", "--quiet", "--workspace", "--example", "scale", "--target-dir"]);
        exec::run(cargo.arg(paths::cargo_target()))?;

        let scale = paths::cargo_target().join("debug/examples/scale");
        Ok(Self { scale, operator })
    }
}

/// Each run has an empty API server of its own.
fn measure(context: &Context, programs: &Programs, name: &str, arguments: &str) -> Result<()> {
    let target = context.target().for_own_cluster();
    up::up(
        &target.name,
        &UpArgs {
            nodes: 0,
            kafka: Vec::new(),
            network: Network::default(),
            default_kubelet: false,
            platform: Platform::default(),
        },
    )?;

    let measured = Context::new(target.clone()).and_then(|empty| print_figures(&empty, programs, name, arguments));
    down::down(&target.name)?;
    measured
}

fn print_figures(context: &Context, programs: &Programs, name: &str, arguments: &str) -> Result<()> {
    context.install_chart("productionkafka-crds", "default", "")?;
    // Each Kafka node takes a connection.
    let mut command = context.command(&["sh", "-c", r#"ulimit -n "$(ulimit -Hn)"; exec "$0" "$@""#])?;
    command.arg(&programs.scale).args(arguments.split(' '));
    command.arg("--operator").arg(&programs.operator);
    command
        .arg("--audit-log")
        .arg(Spec::read(&context.target().name)?.audit_log());
    let mut child = command.stdout(Stdio::piped()).spawn()?;
    for line in BufReader::new(child.stdout.take().context("the program's output")?).lines() {
        println!("{name}_{}", line?);
    }
    ensure!(child.wait()?.success(), "the run {name} failed");
    Ok(())
}
