//! Makes ordinary mistakes and causes ordinary incidents on the cluster of README.md, without any option. None of them may
//! lose records, leak them, or give a wrong result.

mod access;
mod brokers;
mod facts;
mod first_start;
mod outages;
mod records;

use anyhow::Result;
use e2e_harness::setups::manual_manifests::{self, NAMESPACE, TARGET as CLUSTER};
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Report, install, resources};
use local_cluster::versions::DEFAULT_KAFKA;
use std::time::Duration;

pub const SUITE: Suite = Suite {
    name: "safe-defaults",
    about: "ordinary mistakes and incidents on the README's cluster cause no loss, no leak and no wrong result",
    nodes: 1,
    kafka: &[DEFAULT_KAFKA],
    operator: true,
    namespaces: &[
        NAMESPACE,
        first_start::NAMESPACE,
        access::deleted_users::TEAM,
        facts::TEAM,
    ],
    run,
    bench: None,
};

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    resources::clean(context, NAMESPACE)?;

    if report.setup("the cluster of the README is Ready", || start(context)) {
        access::tests(context, &mut report)?;
        facts::tests(context, &mut report)?;
        brokers::tests(context, &mut report)?;
        records::tests(context, &mut report)?;
        report.test("first start: an edit corrects pools that never started", || {
            first_start::corrected_pools(context)
        });
        outages::tests(context, &mut report)?;
    }
    resources::end(context, NAMESPACE, report)
}

fn start(context: &Context) -> Result<()> {
    install::operator(context, "")?;
    context.restricted_namespace(NAMESPACE)?;
    context.apply(&manual_manifests::readme_cluster()?.to_string())?;
    resources::wait_ready(context, NAMESPACE, &format!("pk/{CLUSTER}"), Duration::from_mins(10)).map(drop)
}
