//! Tests of certificates and CAs: they are renewed and replaced under load, without client errors and without
//! unnecessary restarts. Brokers must reject client certificates that the clients CA didn't sign. The suite also
//! tests deletion protection, admission policies and the security controls.

mod admission_policies;
mod bench;
mod ca_rotation;
mod cert_manager;
mod deletion_protection;
pub(super) mod external_ca;
mod failing_controls;
pub mod fixture;
mod foreign_certificates;
mod former_leader;
mod refused_evictions;
mod renewal;
mod security_controls;
pub mod setup;
mod shared_operator;
mod teams;
mod undone_deletion;
pub mod verify_pod;

use crate::harness::suite::Suite;
use crate::harness::{Context, Report, resources};
use anyhow::Result;
use fixture::NAMESPACE;
use local_cluster::versions::DEFAULT_KAFKA;
use setup::start;

pub const SUITE: Suite = Suite {
    name: "certificates",
    about: "certificates and authorities change under load",
    nodes: 3,
    kafka: &[DEFAULT_KAFKA],
    operator: true,
    namespaces: &[
        NAMESPACE,
        deletion_protection::NAME,
        shared_operator::fixture::NAME,
        "trust-open",
    ],
    run,
    bench: Some(bench::run),
};

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    resources::clean(context, NAMESPACE)?;
    let up = report.setup("one controller and three brokers are Ready", || start(context));
    if up {
        renewal::run(context, &mut report);
        foreign_certificates::run(context, &mut report);
        admission_policies::run(context, &mut report);
        teams::run(context, &mut report);
        shared_operator::run(context, &mut report);
        deletion_protection::run(context, &mut report);
        undone_deletion::run(context, &mut report);
        security_controls::run(context, &mut report);
        refused_evictions::run(context, &mut report);
        former_leader::run(context, &mut report);
        ca_rotation::run(context, &mut report);
        cert_manager::run(context, &mut report);
    }
    resources::end(context, NAMESPACE, report)
}
