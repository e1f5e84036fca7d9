//! Two clusters, `east` and `west`, each in a namespace of its own. West mirrors east over the network, with nothing but an
//! address and a Secret, as it would mirror a cluster in another data center. The tests run in this order.

mod bench;
mod blocked_switch;
mod copies;
mod failover;
mod lost_node;
mod managed_copy;
mod migration;
mod mirror_maker;
mod recovery_point;
mod rules;
mod sites;
mod stars;
mod switchover;

use anyhow::Result;
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Report, diagnosis, install, resources};
use sites::{EAST, Sites, WEST};

pub const SUITE: Suite = Suite {
    name: "mirror",
    about: "a copy of another cluster: exactly once, positions of groups, planned switch, failover, and the way back",
    nodes: 1,
    kafka: &["4.4.0", local_cluster::versions::MIRROR_MAKER],
    operator: true,
    namespaces: &[EAST, WEST],
    run,
    bench: Some(bench::run),
};

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    for namespace in [EAST, WEST] {
        resources::clean(context, namespace)?;
    }

    let is_up = report.setup("two clusters are Ready, and west mirrors east", || {
        sites::start(context, &resources::SMALL_JVM)
    });
    if is_up {
        let sites = Sites::clients(context)?;
        rules::run(context, &mut report);
        copies::run(&sites, &mut report);
        managed_copy::run(&sites, &mut report);
        stars::run(&sites, &mut report);
        blocked_switch::run(&sites, &mut report);
        recovery_point::run(&sites, &mut report);
        lost_node::run(&sites, &mut report);
        switchover::run(&sites, &mut report);
        mirror_maker::run(&sites, &mut report);
        failover::run(&sites, &mut report);
        migration::run(&sites, &mut report);
    }

    if report.failed.is_empty() {
        for namespace in [EAST, WEST] {
            resources::discard(context, namespace)?;
        }
    } else {
        for namespace in [EAST, WEST] {
            diagnosis::print(context, namespace, install::NAMESPACE);
        }
    }
    Ok(report)
}

/// The part of this suite that the suite `tour` runs.
pub fn copy_one_topic(context: &Context) -> Result<()> {
    for namespace in [EAST, WEST] {
        resources::clean(context, namespace)?;
    }
    sites::start(context, &resources::SMALL_JVM)?;
    copies::new_topic(&Sites::clients(context)?)?;
    [EAST, WEST]
        .into_iter()
        .try_for_each(|namespace| resources::discard(context, namespace))
}
