//! What applications get from a cluster, and what its monitoring costs.
//!
//! The benchmark has three parts, which `--only` selects: `comparison`, `metrics` and `settings`. It also selects
//! single variants of `settings` by their names.

mod cluster;
mod comparison;
mod cpu;
mod distance;
mod exporters;
mod samples;
mod settings;
mod tools;

use anyhow::Result;
use cluster::NAMESPACE;
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Measurement, Report, install, resources};
use local_cluster::versions::DEFAULT_KAFKA;
use samples::Samples;

pub const SUITE: Suite = Suite {
    name: "traffic",
    about: "the metrics agent against the plain JMX exporter; benchmarks of producers and consumers",
    nodes: 1,
    kafka: &[DEFAULT_KAFKA],
    operator: true,
    namespaces: &[NAMESPACE, comparison::BARE_NAMESPACE],
    run,
    bench: Some(bench),
};

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if !context.is_local() {
        report.skip("the metrics agent", "it enters the network namespaces of pods");
        return Ok(report);
    }

    install::operator(context, "")?;
    report.test(
        "the agent has the series of the JMX exporter, while topics come and go",
        || exporters::test(context),
    );
    resources::end(context, NAMESPACE, report)
}

fn bench(context: &Context) -> Result<Vec<Measurement>> {
    let mut samples = Samples::default();
    install::operator(context, "")?;

    if context.measures("comparison") {
        comparison::run(context, &mut samples)?;
    }
    if context.measures("metrics") {
        exporters::bench(context, &mut samples)?;
    }
    for variant in settings::variants() {
        if context.measures("settings") || context.measures(variant.name) {
            settings::run(context, &variant, &mut samples)?;
        }
    }

    resources::clean(context, NAMESPACE)?;
    Ok(samples.into_measurements())
}
