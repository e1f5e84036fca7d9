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
use e2e_harness::setups::six_nodes::{NAMESPACE, operator_upgrade, resource_to_apply, start};
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Report, resources};
use local_cluster::versions::FIRST_RELEASE;

pub const SUITE: Suite = Suite {
    name: "rolling-updates",
    about: "restarts, upgrades and bad changes under load: nothing lost, no partition below its minimum",
    nodes: 3,
    kafka: &["4.2.1", "4.3.2", "4.4.0"],
    operator: true,
    namespaces: &[NAMESPACE],
    run,
    bench: Some(bench::run),
};

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if context.audit.is_none() {
        report.skip(
            "changes under load",
            "needs the images and processes of the local cluster",
        );
        return Ok(report);
    }

    resources::clean(context, NAMESPACE)?;
    let from_release = released_operator::is_selected(&report);
    let mut follows = false;
    let up = report.setup("Kafka 4.2.1: three controllers and three brokers are Ready", || {
        follows = from_release && operator_upgrade::start(context, FIRST_RELEASE, &resource_to_apply())?;
        if follows { Ok(()) } else { start(context) }
    });

    if up {
        if follows {
            released_operator::run(context, &mut report);
        } else if from_release {
            report.skip("the way from the released operator", "the repository has no history");
        }
        restarts::run(context, &mut report);
        if context.full {
            operator_faults::run(context, &mut report);
            blocked_restarts::run(context, &mut report);
            drains::run(context, &mut report);
            lost_kubernetes_node::run(context, &mut report);
            failing_changes::run(context, &mut report);
        } else {
            report.skip("faults, drains and changes that can't work", "takes an hour: --full");
        }
        restarts::upgrade_first(context, &mut report);
        volumes::run(context, &mut report);
        if context.full {
            scaling::run(context, &mut report);
            restarts::upgrade_last(context, &mut report);
        }
        zones::run(context, &mut report);
    }

    resources::end(context, NAMESPACE, report)
}
