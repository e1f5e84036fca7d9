//! Tests of users and topics: ACLs compared with those that Kafka's own tools set, credential rotation under load,
//! changes by other tools, cleanup of deleted users, and that no secret leaks.

mod acl_matrix;
mod authentication;
mod bench;
pub mod connector_oauth;
mod credential_rotation;
mod deletion_baseline;
mod drift;
mod existing;
mod external_clients;
mod external_listeners;
mod few_users;
mod fixture;
mod gateway;
mod import;
mod mirror_logins;
mod secret_leaks;
mod topics;
mod user_lifecycle;

use anyhow::Result;
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Report, resources};
use fixture::{NAMESPACE, start};
use local_cluster::versions::DEFAULT_KAFKA;

pub const SUITE: Suite = Suite {
    name: "access",
    about: "users, rights, credentials and topics against Kafka's own tools",
    nodes: 3,
    kafka: &[DEFAULT_KAFKA],
    operator: true,
    namespaces: &[NAMESPACE],
    run,
    bench: Some(bench::run),
};

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    resources::clean(context, NAMESPACE)?;

    let up = report.setup("one controller and three brokers are Ready", || start(context));
    if up {
        report.test(
            "rights by the operator and by kafka-acls.sh let Kafka's tools do the same",
            || acl_matrix::run(context),
        );
        drift::run(context, &mut report);
        import::run(context, &mut report);
        topics::run(context, &mut report);
        existing::run(context, &mut report);
        credential_rotation::run(context, &mut report);
        user_lifecycle::run(context, &mut report);
        external_listeners::run(context, &mut report);
        secret_leaks::run(context, &mut report);
    }

    resources::end(context, NAMESPACE, report)
}
