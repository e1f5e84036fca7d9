//! `topic produce` and `topic consume` with many records, the preview of a rebalance, and the time that each command takes.

mod bench;
mod distance;
mod fixture;
mod preview;
mod records;

use anyhow::Result;
use e2e_harness::plugin::Plugin;
use e2e_harness::setups::six_nodes::{self, NAMESPACE};
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Report, resources};
use local_cluster::versions::DEFAULT_KAFKA;

pub const SUITE: Suite = Suite {
    name: "commands",
    about: "many records through `topic produce` and `topic consume`, and a rebalance's preview; benchmarks of the commands",
    nodes: 3,
    kafka: &[DEFAULT_KAFKA],
    operator: true,
    namespaces: &[NAMESPACE],
    run,
    bench: Some(bench::run),
};

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if !context.is_local() {
        report.skip("the commands", "it kills processes of the local cluster");
        return Ok(report);
    }

    let plugin = &Plugin::install(context, NAMESPACE)?;
    if report.setup("three controllers and three brokers are Ready", || {
        six_nodes::start_as(context, &fixture::cluster("1Gi"))
    }) {
        report.test("the preview of a rebalance shows the moves that happen", || {
            preview::shows_the_moves_that_happen(plugin)
        });
        report.test(
            "no record is lost, repeated or reordered while a leader crashes",
            || records::outlive_a_leader(plugin),
        );
        report.test(
            "a slow command shows its progress on a terminal, and only there",
            || records::show_progress(plugin),
        );
        report.test("an interrupted command reports each record that it has written", || {
            records::report_after_a_signal(plugin)
        });
        report.test("both commands keep to quotas and to the topic's largest batch", || {
            records::keep_to_limits(plugin)
        });
        report.test("a record without a key for a compacted topic gets advice", || {
            records::ask_for_a_key(plugin)
        });
    }
    resources::end(context, NAMESPACE, report)
}
