//! The commands that take a node out of service, repair or replace it, and bring it back. Kafka's own tools check the
//! results. The suite `grey-failures` runs them against a sick broker.

mod bench;
mod commands;
mod dead_machines;
mod repairs;

use anyhow::Result;
use commands::NAMESPACE;
use e2e_harness::setups::sick_broker::fixture::Fixture;
use e2e_harness::suite::Suite;
use e2e_harness::witness::Witness;
use e2e_harness::{Context, Report, resources};
use local_cluster::versions::DEFAULT_KAFKA;

pub const SUITE: Suite = Suite {
    name: "out-of-service",
    about: "nodes are demoted, stopped, repaired, replaced and brought back without losing a record",
    nodes: 3,
    kafka: &[DEFAULT_KAFKA],
    operator: true,
    namespaces: &[NAMESPACE],
    run,
    bench: Some(bench::run),
};

type Test = fn(&Fixture<'_>) -> Result<()>;

/// The last two change the cluster for good.
const ON_LOCAL_DISKS: [(&str, Test); 8] = [
    ("a command refuses beside a wrong entry", commands::wrong_entry),
    ("a topic is emptied after a preview", commands::empty_topic),
    (
        "a demoted broker leads nothing, and gets every place back",
        commands::demote,
    ),
    ("the active controller stops, and no second node does", commands::stop),
    (
        "a shell repairs a full volume, and never shares it with Kafka",
        repairs::full_volume,
    ),
    ("a stopped node gets empty volumes", repairs::replace_stopped_node),
    (
        "the last step of the quorum's recovery runs as printed",
        repairs::metadata_log,
    ),
    ("a node on a dead machine comes back elsewhere", dead_machines::replace),
];

const ON_NETWORK_DISKS: [(&str, Test); 2] = [
    (
        "a node leaves a dead machine with its network disk",
        dead_machines::move_with_disk,
    ),
    (
        "a node on a dead machine gets a new network disk",
        dead_machines::replace,
    ),
];

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if !context.is_local() {
        report.skip("nodes out of service", "needs the Kubernetes nodes of a local cluster");
        return Ok(report);
    }

    let witness = Witness::new(context);
    for (class, tests) in [("ext4", ON_LOCAL_DISKS.as_slice()), ("network", &ON_NETWORK_DISKS)] {
        if tests.iter().any(|(name, _)| report.selects(name)) {
            on_new_cluster(context, &witness, class, tests, &mut report);
        }
    }

    witness.judge(&mut report);
    resources::end(context, NAMESPACE, report)
}

/// `class` is the StorageClass of its volumes.
fn on_new_cluster<'a>(
    context: &'a Context,
    witness: &Witness<'a>,
    class: &str,
    tests: &[(&str, Test)],
    report: &mut Report,
) {
    let mut started = None;
    report.setup("three nodes are Ready, and have a witness and records", || {
        witness.leave()?;
        let fixture = started.insert(Fixture::start_with_class(context, NAMESPACE, witness, class)?);
        commands::fill_topic(fixture, commands::TOPIC)
    });

    if let Some(fixture) = started {
        for (name, test) in tests {
            report.test(name, || test(&fixture));
        }
    }
}
