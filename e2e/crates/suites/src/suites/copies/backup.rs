//! Backups and restores on real Kafka and real servers of object storage, without Kubernetes. `e2e/programs/mirror` has the program.

use anyhow::{Result, ensure};
use e2e_harness::setups::mirror_program;
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Measurement, Report};
use local_cluster::build::operator::Purpose;
use local_cluster::build::released;
use local_cluster::build::test_programs::{neighbours, servers};
use local_cluster::build::toolchains::go;
use local_cluster::{paths, versions};
use std::path::Path;
use std::process::Command;

pub const SUITE: Suite = Suite {
    name: "backup",
    about: "exact restores after kills, deleted topics and damaged objects, on S3, Azure and GCS",
    nodes: 0,
    kafka: &[],
    operator: true,
    namespaces: &[],
    run,
    bench: Some(bench),
};

fn program(context: &Context, command: &str) -> Result<Command> {
    let mut program = mirror_program::program(context, command)?;
    program.arg("--s3").arg(go::one("versitygw")?);
    Ok(program)
}

/// `folder` gets the binary.
fn add_last_release(program: &mut Command, folder: &Path, purpose: Purpose) -> Result<()> {
    if let Some(release) = released::operator(versions::LAST_RELEASE, purpose)? {
        program.arg("--released").arg(release.unpack_binary(folder)?);
    }
    Ok(())
}

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if !context.is_local() {
        report.skip("backups on real Kafka", "it starts brokers on this computer");
        return Ok(report);
    }

    let folder = tempfile::tempdir()?;
    let mut program = program(context, "test")?;
    add_last_release(&mut program, folder.path(), Purpose::Suites)?;
    program.arg("--python").arg(neighbours::python()?);
    program
        .arg("--python-programs")
        .arg(neighbours::source().join("python"));
    program
        .arg("--samples")
        .arg(paths::repository().join("src/tests/released/backups"));
    program.arg("--gcs").arg(go::one("gcs")?);
    program.arg("--node-modules").arg(servers::azurite()?);

    mirror_program::scenarios(program, report)
}

/// Figures are printed as they come, and none are returned.
fn bench(context: &Context) -> Result<Vec<Measurement>> {
    if context.is_local() {
        let folder = tempfile::tempdir()?;
        let mut program = program(context, "bench-backup")?;
        program.arg("--delay").arg(go::one("delay")?);

        // The optimised build of the last release takes minutes, and only one case compares with it.
        if Report::of(context).selects("small_objects") {
            add_last_release(&mut program, folder.path(), Purpose::Measurement)?;
        }

        let has_passed = mirror_program::read_lines(&mut program, |line| println!("{line}"))?;
        ensure!(has_passed, "the benchmark failed; its logs are in target/e2e/mirror");
    } else {
        println!("not measured: backups, whose benchmark starts brokers on this computer");
    }
    Ok(Vec::new())
}
