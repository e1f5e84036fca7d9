//! `examples/connect.yaml` with real connectors and servers: PostgreSQL, Debezium, Kafka, Iceberg's sink and S3. The tests run in
//! this order, on a local cluster that enforces NetworkPolicies.

mod boundary;
mod connectors;
mod workers;

use anyhow::Result;
use e2e_harness::server_pod::{self, S3, SILENT};
use e2e_harness::setups::debezium::{Pipeline, READY};
use e2e_harness::setups::own_cluster;
use e2e_harness::suite::Suite;
use e2e_harness::{Context, Report, TestCluster, resources};
use local_cluster::build::test_programs::servers;
use local_cluster::cluster::{Spec, containerd};
use local_cluster::versions::{DEFAULT_KAFKA, MIRROR_MAKER};
use serde_json::json;

const NAMESPACE: &str = "connect";

pub const SUITE: Suite = Suite {
    name: "connect",
    about: "PostgreSQL to Kafka to S3 with real connectors: killed workers, failures, and what connectors can reach",
    nodes: 0,
    kafka: &[],
    operator: true,
    namespaces: &[NAMESPACE],
    run,
    bench: None,
};

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    if !context.is_local() {
        report.skip("Connect", "it needs the images and processes of a local cluster");
        return Ok(report);
    }
    if Spec::read(&context.target().name)?.network.enforce_policies {
        return tests(context, report);
    }

    let flags = format!("--nodes=1 --kafka {DEFAULT_KAFKA} {MIRROR_MAKER}");
    own_cluster::on_own_cluster(context, &flags, |own| tests(own, report))
}

fn tests(context: &Context, mut report: Report) -> Result<Report> {
    let it = &Pipeline {
        context,
        namespace: NAMESPACE,
        cluster: "dev",
    };

    if report.setup(
        "two workers download one plugin, copy another, and run both connectors",
        || start(it),
    ) {
        report.test(
            "ten workers are killed under load, and each row is in the topic and the table once",
            || workers::kills(it),
        );
        report.test(
            "a rejected change leaves the connector running, and its status has no Secret",
            || connectors::rejected(it),
        );
        report.test("a validation that hangs delays no other connector", || {
            connectors::hanging_validation(it)
        });
        report.test(
            "a failed task is restarted until it has its ACL, and a deleted connector ends",
            || connectors::failure(it),
        );
        report.test(
            "a connector is paused and stopped, and its offsets are read, reset and set",
            || connectors::offsets(it),
        );
        report.test("the REST API accepts only the operator and the workers", || {
            boundary::rest_api(it)
        });
        report.test(
            "a connector reaches no Secret, file or address that isn't granted",
            || boundary::grants(it),
        );
        report.test("verify checks the workers", || boundary::controls(it));
        report.test(
            "a wrong checksum stops one worker, and a changed Secret restarts them one at a time",
            || workers::updates(it),
        );
        report.test(
            "200 connectors cause no writes while idle, and take less than 10 MiB",
            || connectors::many(it),
        );
        report.test(
            "kubectl scale changes the workers, and a listed ServiceAccount is accepted",
            || workers::scale_and_account(it),
        );
        report.test("a pod that Kubernetes rejects replaces no worker", || {
            workers::rejected_pod(it)
        });
        report.test("workers trust a bundle of two CAs beside the public ones", || {
            workers::trusted_bundle(it)
        });
    }

    resources::end(context, NAMESPACE, report)
}

fn start(it: &Pipeline<'_>) -> Result<()> {
    let context = it.context;
    resources::clean(context, NAMESPACE)?;
    containerd::load(&context.target().name, &servers::iceberg()?)?;

    let patch =
        json!({"metadata": {"namespace": NAMESPACE}, "spec": {"tuning": {"jvm": {"options": resources::SMALL_JVM}}}});
    TestCluster::new(context, NAMESPACE, "dev")
        .start(&resources::example("dev.yaml", "dev", &patch)?.to_string(), READY)?;

    server_pod::start(context, NAMESPACE, &[S3, SILENT])?;
    it.start(&json!({}))?;

    it.apply(
        "shop.lake-control",
        "shop.lake-control",
        &json!({"cluster": it.cluster}),
    )?;
    let config = json!({
        "iceberg.catalog.s3.endpoint": "http://s3:7070", "iceberg.catalog.s3.path-style-access": true,
        "iceberg.control.commit.interval-ms": 5000, "iceberg.control.commit.timeout-ms": 10_000,
    });
    it.apply("lake", "lake", &json!({"config": config}))?;
    it.ready("pkcr/lake")?;

    it.table_has_all_rows()
}
