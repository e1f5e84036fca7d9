//! Changes a running cluster while producers and a consumer use it. No record may be lost, duplicated or reordered,
//! no partition may have fewer in-sync replicas than its minimum, and invalid changes must be stopped.

mod bench;
mod blocked_restarts;
mod drains;
mod failing_changes;
mod lost_kubernetes_node;
mod operator_faults;
mod released_operator;
mod restarts;
mod scaling;
mod static_setting;
mod volumes;
mod zones;

use anyhow::Result;
use e2e_harness::setups::six_nodes::{
    NAMESPACE, operator_upgrade, resource_to_apply, resource_with_short_canary_soak, start, start_as,
};
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Figures, Measurement, Report, resources};
use local_cluster::versions::FIRST_RELEASE;
use serde_json::{Value, json};

pub const SUITE: Suite = Suite {
    name: "rolling-updates",
    about: "restarts and upgrades under load: nothing lost, no partition below its minimum",
    nodes: 3,
    kafka: &["4.2.1", "4.3.2", "4.4.0"],
    operator: true,
    namespaces: &[NAMESPACE],
    run: |context| run(context, test_upgrades),
    bench: Some(measure),
};

pub const FAULTS: Suite = Suite {
    name: "rolling-faults",
    about: "the operator, pods and Kubernetes nodes fail or are drained under load",
    run: |context| run(context, test_faults),
    bench: None,
    ..SUITE
};

pub const HALTS: Suite = Suite {
    name: "rolling-halts",
    about: "changes that can't work reach at most one pod, and can be reverted",
    run: |context| run(context, test_halts),
    ..FAULTS
};

pub const VOLUMES: Suite = Suite {
    name: "volume-changes",
    about: "volumes grow, come, go, fail and are lost under load",
    run: |context| run(context, test_volumes),
    ..FAULTS
};

pub const SCALING: Suite = Suite {
    name: "broker-scaling",
    about: "brokers come, leave and are replaced under load",
    run: |context| run(context, test_scaling),
    ..FAULTS
};

fn run(context: &Context, tests: fn(&Context, &mut Report)) -> Result<Report> {
    let mut report = Report::of(context);
    if context.audit.is_none() {
        report.skip(
            "changes under load",
            "needs the images and processes of the local cluster",
        );
        return Ok(report);
    }

    resources::clean(context, NAMESPACE)?;
    tests(context, &mut report);
    resources::end(context, NAMESPACE, report)
}

/// Returns whether the cluster is ready.
fn start_kafka(context: &Context, report: &mut Report, resource: &Value) -> bool {
    report.setup("three controllers and three brokers are Ready", || {
        start_as(context, resource)
    })
}

/// The cluster after the first upgrade.
fn resource_with_kafka_4_3() -> Value {
    let mut resource = resource_with_short_canary_soak();
    resources::merge(&mut resource, &json!({"spec": {"version": "4.3.2"}}));
    resource
}

fn test_upgrades(context: &Context, report: &mut Report) {
    let from_release = released_operator::is_selected(report);
    let mut follows = false;
    let up = report.setup("Kafka 4.2.1: three controllers and three brokers are Ready", || {
        follows = from_release && operator_upgrade::start(context, FIRST_RELEASE, &resource_to_apply())?;
        if follows { Ok(()) } else { start(context) }
    });
    if !up {
        return;
    }

    if follows {
        released_operator::run(context, report);
    } else if from_release {
        report.skip("the way from the released operator", "the repository has no history");
    }
    restarts::run(context, report);
    restarts::upgrade_first(context, report);
}

/// These faults also happen during the canary soak, so it has its default length.
fn test_faults(context: &Context, report: &mut Report) {
    if start_kafka(context, report, &resource_to_apply()) {
        operator_faults::run(context, report);
        blocked_restarts::run(context, report);
        drains::run(context, report);
        lost_kubernetes_node::run(context, report);
    }
}

fn test_halts(context: &Context, report: &mut Report) {
    if start_kafka(context, report, &resource_to_apply()) {
        failing_changes::run(context, report);
    }
}

fn test_volumes(context: &Context, report: &mut Report) {
    if start_kafka(context, report, &resource_with_kafka_4_3()) {
        volumes::run(context, report);
    }
}

fn test_scaling(context: &Context, report: &mut Report) {
    if start_kafka(context, report, &resource_with_kafka_4_3()) {
        scaling::run(context, report);
        restarts::upgrade_last(context, report);
        zones::run(context, report);
    }
}

fn measure(context: &Context) -> Result<Vec<Measurement>> {
    let mut figures = Figures::default();
    if context.measures("restarts") {
        bench::restarts(context, &mut figures)?;
    }
    if context.measures("static_setting") {
        static_setting::compare_with_release(context, &mut figures)?;
    }
    Ok(figures.0)
}
