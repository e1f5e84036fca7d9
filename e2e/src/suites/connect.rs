//! Connect workers on a real Kafka. No resource creates workers, so the test is in the operator's library
//! (`src/tests/connect_workers.rs`). This suite prepares a Kafka cluster, and runs that test in the cluster's network.

use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::Suite;
use crate::build::kafka_variants::WITH_CONNECTOR;
use crate::harness::kafka_tools::Admin;
use crate::harness::{Context, Report, resources};
use crate::local_cluster::containerd;
use crate::{build, exec, paths};

const NAMESPACE: &str = "connect";
/// Records that the connector writes while its workers crash.
const NUMBERS: usize = 10_000;
const READY: Duration = Duration::from_mins(5);

pub const SUITE: Suite = Suite {
    name: "connect",
    about: "Connect workers and their REST API over mutual TLS",
    nodes: 1,
    kafka: &["4.4.0"],
    operator: true,
    namespaces: &[NAMESPACE],
    run,
    bench: None,
};

const MANIFEST: &str = r"
apiVersion: productionkafka.dev/v1alpha1
kind: ProductionKafka
metadata: {name: orders, namespace: connect}
spec:
  version: 4.4.0
  highAvailability: {replicationFactor: 1, minInSyncReplicas: 1}
  nodePools:
  - name: node
    roles: [Controller, Broker]
    replicas: 1
    storage: {volumes: [{size: 5Gi}]}
    resources: {requests: {cpu: 100m, memory: 1Gi}, limits: {memory: 1Gi}}
  listeners: [{name: scram, port: 9094, authentication: {type: ScramSha512}}]
  tuning: {jvm: {options: [-XX:TieredStopAtLevel=1, -XX:+UseSerialGC]}}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaTopic
metadata: {name: lines, namespace: connect}
spec: {cluster: orders, partitions: 1}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaTopic
metadata: {name: numbers, namespace: connect}
spec: {cluster: orders, partitions: 1}
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata: {name: exports, namespace: connect}
spec:
  cluster: orders
  authentication: {type: ScramSha512}
  roles:
  - {type: Connect, group: {name: exports}}
  - {type: Producer, topic: {name: lines}}
  - {type: Producer, topic: {name: numbers}}
";

fn run(context: &Context) -> Result<Report> {
    let mut report = Report::of(context);
    let name = "two workers accept only certificates of their own CA, and write each record once although both crash";
    if !context.is_local() {
        report.skip(name, "it needs the network of a local cluster");
        return Ok(report);
    }
    report.test(name, || {
        let tests = library_tests()?;
        start(context)?;
        let mut test = context.command(&[&tests, "--ignored", "--nocapture", "tests::connect_workers::"])?;
        test.env("E2E_OPERATOR_IMAGE", build::operator::image_name());
        test.env("E2E_WORKER_IMAGE", WITH_CONNECTOR.image);
        let output = exec::output(test.env("E2E_NUMBERS", NUMBERS.to_string()))?;
        ensure!(output.contains("ok. 1 passed"), "the test didn't run: {output}");
        written_once(context)
    });
    resources::end(context, NAMESPACE, report)
}

fn start(context: &Context) -> Result<()> {
    containerd::load(&context.target().name, &WITH_CONNECTOR.build()?)?;
    resources::clean(context, NAMESPACE)?;
    resources::start(context, NAMESPACE, ("orders", MANIFEST), READY)?;
    for object in ["pkt/lines", "pkt/numbers", "pku/exports"] {
        resources::wait_ready(context, NAMESPACE, object, READY)?;
    }
    Ok(())
}

/// Reads the topic with Kafka's own consumer. The crashed workers must have left records of aborted transactions.
fn written_once(context: &Context) -> Result<()> {
    let admin = Admin::start(context, NAMESPACE, "orders", "orders-node-0-0")?;
    let read = |level: &str| -> Result<Vec<usize>> {
        let all = "--topic numbers --partition 0 --offset earliest --timeout-ms 8000";
        let text = admin.tool("kafka-console-consumer.sh", &format!("{all} --isolation-level {level}"))?;
        Ok(text.lines().filter_map(|line| line.parse().ok()).collect())
    };
    let (committed, sent) = (read("read_committed")?, read("read_uncommitted")?.len());
    let count = committed.len();
    println!("          {sent} records sent, {count} committed");
    ensure!(
        committed.into_iter().eq(0..NUMBERS),
        "these aren't the numbers up to {NUMBERS} in order"
    );
    ensure!(sent > count, "no worker has crashed within a transaction");
    Ok(())
}

/// Compiles the unit tests, and returns the path of the library's test program.
fn library_tests() -> Result<String> {
    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.args(["test", "--workspace", "--lib", "--no-run", "--message-format=json"]);
    let messages = exec::output(cargo.current_dir(paths::repository()))?;
    let mut messages = messages
        .lines()
        .filter_map(|line| serde_json::from_str::<Value>(line).ok());
    let program = messages.find_map(|message| Some(message.get("executable")?.as_str()?.to_owned()));
    program.context("Cargo has built no test program")
}
