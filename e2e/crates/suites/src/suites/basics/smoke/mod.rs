//! Installs the operator and a production-like cluster, and tests the basics: clients and their permissions,
//! quorum, steady state, repair of deleted objects, invalid input, deletion and recreation. The tests run in this
//! order on one cluster.

mod bench;
mod clients;
mod cluster_shapes;
mod drift;
mod examples;
mod fixture;
mod hardening;
mod hibernation;
pub mod invalid_clusters;
mod invalid_clusters_table;
mod invalid_users_and_topics;
mod metrics;
mod objects;
mod quorum;
mod rbac;
mod recreate;
mod setup;
mod steady_state;
mod strict_namespace;
mod strimzi;
mod tenant_install;

use anyhow::Result;
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Report, diagnosis, install};
use fixture::{NAMESPACE, NAMESPACES};
use jiff::Timestamp;

pub const SUITE: Suite = Suite {
    name: "smoke",
    about: "installation, Ready, clients, quorum, steady state, repair, bad input, hibernation, deletion and return",
    nodes: 3,
    kafka: &["4.2.2", "4.3.2", "4.4.0"],
    operator: true,
    namespaces: NAMESPACES,
    run,
    bench: Some(bench::run),
};

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    let since = Timestamp::now();
    setup::clean(context)?;

    let up = report.setup("charts install, the example is Ready within 5 minutes", || {
        setup::ready(context)
    });
    if !up {
        diagnosis::print(context, NAMESPACE, install::NAMESPACE);
        return Ok(report);
    }

    hardening::run(context, &mut report);
    let clients = clients::Clients::start(context)?;
    quorum::run(context, &clients, &mut report);
    clients::run(context, &clients, &mut report);
    steady_state::run(context, &clients, &mut report);
    drift::run(context, &mut report);
    invalid_clusters::run(context, &mut report);
    examples::run(context, &mut report);
    strimzi::run(context, &mut report);
    hibernation::run(context, &mut report);
    recreate::run(context, &mut report);

    setup::clean(context)?;
    cluster_shapes::run(context, &mut report);
    rbac::run(context, since, &mut report);
    // Must run after `rbac`, which finds forbidden requests, because a policy and a quota reject requests here.
    strict_namespace::run(context, &mut report);
    tenant_install::run(context, &mut report);

    if report.failed.is_empty() {
        setup::clean(context)?;
    } else {
        diagnosis::print(context, NAMESPACE, install::NAMESPACE);
    }
    Ok(report)
}
