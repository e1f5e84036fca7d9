//! The tour on a cluster like those of users: without zones and unevenly loaded, behind a DNS cache, with a webhook that
//! changes pods, and with permissions for owner references.

mod admission;
mod dns_cache;
mod placement;
pub mod versions;

use anyhow::Result;
use e2e_harness::setups::own_cluster::on_cluster_with;
use e2e_harness::setups::six_nodes::{self, NAMESPACE};
use e2e_harness::suite::Suite;
use e2e_harness::witness::Witness;
use e2e_harness::{Context, Measurement, Report, resources};
use local_cluster::versions::DEFAULT_KAFKA;
use serde_json::{Value, json};

pub const SUITE: Suite = Suite {
    name: "platforms",
    about: "the tour without zones, behind a DNS cache, and with a webhook that changes pods",
    nodes: 0,
    kafka: &[],
    operator: true,
    namespaces: &[],
    run,
    bench: Some(bench),
};

const FLAGS: &str = "--nodes=3 --no-zones --dns-cache --enforce-owner-references";

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if !context.is_local() {
        report.skip("other platforms", "it starts a local cluster");
        return Ok(report);
    }

    on_cluster_with(context, FLAGS, |own| tests(own, report))
}

fn tests(context: &Context, mut report: Report) -> Result<Report> {
    let _webhook = admission::start_webhook(context)?;
    placement::load_two_machines(context)?;

    report.test(
        "brokers stay on the one machine of their volumes, and the status warns of it",
        || placement::on_one_machine(context),
    );
    resources::clean(context, NAMESPACE)?;

    if report.setup("three controllers and three brokers are Ready", || {
        six_nodes::start_as(context, &manifest())
    }) {
        report.test("the pods of each role run on three machines", || {
            placement::is_spread(context)
        });
        report.test(
            "plan shows no change for the requests that the webhook has raised",
            || admission::plan_is_empty(context),
        );
        report.test("a sidecar keeps no ACL Job running", || admission::jobs_end(context));
        report.test("a restarted broker leads once DNS has its new address", || {
            dns_cache::leads_with_known_address(context)
        });
        crate::suites::basics::tour::steps(context, &mut report, &Witness::new(context))?;
    }
    crate::suites::basics::tour::end(context, report)
}

fn bench(context: &Context) -> Result<Vec<Measurement>> {
    on_cluster_with(context, "--nodes=1 --no-zones --dns-cache", |own| {
        six_nodes::start_as(own, &manifest())?;
        dns_cache::bench(own)
    })
}

fn manifest() -> Value {
    let mut cluster = six_nodes::resource_to_apply();
    let without_zones = json!({"spec": {"version": DEFAULT_KAFKA, "highAvailability": null}});
    resources::merge(&mut cluster, &without_zones);
    cluster
}
