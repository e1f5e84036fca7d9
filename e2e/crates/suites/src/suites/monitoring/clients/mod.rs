//! Tests that the status, the command line and the metrics show what applications experience: lag as time, failed
//! logins and throttled users. A team's problem must not change the cluster's health, which the witness checks.

mod fixture;
mod lag;
mod logins;

use anyhow::Result;
use e2e_harness::suite::Suite;
use e2e_harness::witness::Witness;
use e2e_harness::{Context, Report, resources};
use fixture::{Fixture, NAMESPACE};
use local_cluster::versions::DEFAULT_KAFKA;

pub const SUITE: Suite = Suite {
    name: "clients",
    about: "lag as time, failed logins and throttled users, against real clients",
    nodes: 3,
    kafka: &[DEFAULT_KAFKA],
    operator: true,
    namespaces: &[NAMESPACE],
    run,
    bench: None,
};

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    let witness = Witness::new(context);

    let mut started = None;
    report.setup("three nodes are Ready, and have a witness", || {
        started = Some(Fixture::start(context, &witness)?);
        Ok(())
    });
    if let Some(fixture) = started {
        lag::run(&fixture, &mut report);
        logins::run(&fixture, &mut report);
    }

    witness.judge(&mut report);
    resources::end(context, NAMESPACE, report)
}
