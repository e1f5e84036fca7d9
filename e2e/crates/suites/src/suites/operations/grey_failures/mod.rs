//! Failures that leave Kafka's processes running: the first line of the status must name the cause, an alert must fire,
//! and the command that the status advises must cure it. The suite knows the product only through kubectl, the plugin and the metrics.

mod availability;
mod bench;
mod failures;
mod probe_faults;

use anyhow::Result;
use availability::BadSeconds;
use e2e_harness::setups::sick_broker::fixture::Fixture;
use e2e_harness::suite::Suite;
use e2e_harness::witness::Witness;
use e2e_harness::{Context, Report, resources};
use local_cluster::versions::DEFAULT_KAFKA;
use std::time::Duration;

const NAMESPACE: &str = "grey-failures";

pub const SUITE: Suite = Suite {
    name: "grey-failures",
    about: "the status names a broker that runs but doesn't serve, and its advice cures that",
    nodes: 3,
    kafka: &[DEFAULT_KAFKA],
    operator: true,
    namespaces: &[NAMESPACE],
    run,
    bench: Some(bench::run),
};

/// The measured seconds can be too high by this much.
const VIEW_INTERVAL: Duration = Duration::from_secs(2);

type Test = fn(&Fixture<'_>) -> Result<()>;

/// The alert on bad seconds remembers five minutes, so the tests that judge it come first.
const FIRST_TESTS: [(&str, Test); 4] = [
    (
        "a rolling restart raises no alarm of the probe",
        failures::rolling_restart,
    ),
    (
        "a listener that only the operator can't reach pages nobody",
        probe_faults::listener_out_of_reach,
    ),
    (
        "a broker that only the operator can't reach pages nobody",
        probe_faults::broker_out_of_reach,
    ),
    (
        "a broker that keeps pausing raises an alert, and is named",
        failures::pausing_broker,
    ),
];

/// Steady failures, whose bad seconds the probe and the witness must count alike.
const TESTS: [(&str, Test); 9] = [
    ("a dead listener is named and cured", failures::dead_listener),
    (
        "a leader that its followers can't reach is named and cured",
        failures::isolated_leader,
    ),
    ("a broker that loses packets is named and cured", failures::packet_loss),
    ("no broker is blamed while DNS is down", failures::dns_down),
    ("a broker without CPU time is named and cured", failures::starved_broker),
    (
        "a broker with a hanging disk is named and cured",
        failures::hanging_disk,
    ),
    ("a majority that hangs is a lost quorum", failures::hanging_majority),
    (
        "a forced restart gives an isolated leader no partition back",
        failures::forced_restart,
    ),
    ("a broker with a read-only disk is named", failures::read_only_disk),
];

/// These make the probe's count useless.
const LAST_TESTS: [(&str, Test); 2] = [
    ("the probe takes back changes of its topic", probe_faults::changed_topic),
    (
        "the probe goes on without the API server",
        probe_faults::without_api_server,
    ),
];

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if !context.is_local() {
        report.skip(
            "grey failures",
            "the faults need the Kubernetes nodes of a local cluster",
        );
        return Ok(report);
    }

    let witness = Witness::observing_every(context, VIEW_INTERVAL);
    let mut started = None;
    report.setup("three nodes are Ready, and have a witness", || {
        started = Some(Fixture::start(context, NAMESPACE, &witness)?);
        Ok(())
    });

    if let Some(fixture) = started {
        for (name, test) in FIRST_TESTS {
            report.test(name, || test(&fixture));
        }

        let bad_seconds = BadSeconds::from_now(&fixture);
        for (name, test) in TESTS {
            report.test(name, || {
                let result = test(&fixture);
                bad_seconds.print();
                result
            });
        }
        report.test("the probe counts the witness's bad seconds", || bad_seconds.agree());

        for (name, test) in LAST_TESTS {
            report.test(name, || test(&fixture));
        }
    }

    witness.judge(&mut report);
    resources::end(context, NAMESPACE, report)
}
