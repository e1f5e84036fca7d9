//! The mirror on real Kafka, with three brokers on each side and without Kubernetes. `e2e/programs/mirror` has the program that
//! starts them, causes the faults, and compares the copies.

use anyhow::Result;
use e2e_harness::setups::mirror_program::{program, scenarios};
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Report};
use local_cluster::build::operator::Purpose;
use local_cluster::build::released;
use local_cluster::versions;

pub const SUITE: Suite = Suite {
    name: "mirror-faults",
    about: "the mirror on real Kafka: exact copies, groups and a true status, during faults and after an upgrade",
    nodes: 0,
    kafka: &[],
    operator: true,
    namespaces: &[],
    run,
    bench: None,
};

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if !context.is_local() {
        report.skip("the mirror on real Kafka", "it starts brokers on this computer");
        return Ok(report);
    }
    let mut program = program(context, "test")?;
    let folder = tempfile::tempdir()?;
    if let Some(release) = released::operator(versions::LAST_RELEASE, Purpose::Suites)? {
        program.arg("--released").arg(release.unpack_binary(folder.path())?);
    }
    scenarios(program, report)
}
