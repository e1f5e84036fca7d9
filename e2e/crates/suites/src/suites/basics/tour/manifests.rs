//! Manifests and commands as people write them: values without quotes or in another spelling than Kafka's, settings that repeat
//! the spec, a needless ACL, and short host names.

use anyhow::{Result, ensure};
use e2e_harness::setups::six_nodes::application::Application;
use e2e_harness::setups::six_nodes::{CLUSTER, NAMESPACE, test_cluster};
use e2e_harness::test_cluster::{ROLLED, pod_history};
use e2e_harness::{Context, resources};
use serde_json::json;
use std::time::Duration;

const RESOURCES: &str = r#"
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaTopic
metadata: {name: unquoted, namespace: NAMESPACE}
spec:
  cluster: orders
  config:
    retention.ms: 604800000
    min.insync.replicas: 2
    preallocate: false
    min.cleanable.dirty.ratio: "0.50"
    cleanup.policy: compact, delete
---
apiVersion: productionkafka.dev/v1alpha1
kind: KafkaUser
metadata: {name: viewer, namespace: NAMESPACE}
spec:
  cluster: orders
  authentication: {type: ScramSha512}
  acls:
  - {resource: {type: Topic, name: "*"}, operations: [Read, Describe]}
  - {resource: {type: Cluster}, operations: [Read, Describe]}
"#;

pub fn take_effect(context: &Context, application: &Application<'_>) -> Result<()> {
    let cluster = test_cluster(context);
    let before = cluster.pod_uids()?;
    let admin = cluster.start_admin("orders-brokers-100-0")?;
    admin.tool("kafka-topics.sh", "--create --topic unquoted --partitions 3")?;

    let config = |config| cluster.change(&json!({"tuning": {"config": config}}));
    let rejected = config(json!({"min.insync.replicas": 1}))
        .err()
        .map_or_default(|error| error.to_string());
    ensure!(
        rejected.contains("use highAvailability.minInSyncReplicas"),
        "a contradiction gives: {rejected}"
    );

    let generation = config(json!({
        "default.replication.factor": "3", "offsets.topic.replication.factor": 3, "min.insync.replicas": "2",
        "auto.create.topics.enable": false, "log.retention.hours": "72",
    }))?;
    context.apply(&RESOURCES.replace("NAMESPACE", NAMESPACE))?;

    let ready = |object| resources::wait_ready(context, NAMESPACE, object, Duration::from_mins(2));
    ready("pkt/unquoted")?;
    contains(
        &ready("pku/viewer")?.to_string(),
        &[
            "Allow Read Topic *",
            "warning: spec.acls[1].operations: Kafka never asks for Read",
        ],
    )?;
    cluster.wait_settled(generation)?;

    let topics = admin.tool("kafka-topics.sh", "--describe --topic 'unquoted|payments'")?;
    contains(
        &topics,
        &[
            "retention.ms=604800000",
            "preallocate=false",
            "min.insync.replicas=2",
            "retention.ms=259200000",
        ],
    )?;
    ensure!(before == cluster.pod_uids()?, "pods have restarted");

    context.wait_until("the brokers have their short names", Duration::from_mins(2), || {
        application.connect("orders-scram-bootstrap:9094").map(Some)
    })
}

/// The API server reads the write of a status as YAML, which can't have these characters without an escape.
pub fn control_characters(context: &Context) -> Result<()> {
    const VALUE: &str = "a\u{7f}b\u{85}c\u{9f}d\u{2028}e\u{ffff}f";
    const ESCAPED: &str = r"a\u007fb\u0085c\u009fd\u2028e\ufffff";

    context.apply(&format!(
        "apiVersion: productionkafka.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {{name: odd, namespace: {NAMESPACE}}}\n\
         spec: {{cluster: {CLUSTER}}}"
    ))?;
    // Not with an apply: kubectl doesn't escape them either.
    let patch = format!(r#"{{"spec": {{"config": {{"compression.type": "{ESCAPED}"}}}}}}"#);
    context.kubectl(&["-n", NAMESPACE, "patch", "pkt/odd", "--type=merge", "-p", &patch])?;

    resources::wait_message(context, NAMESPACE, "pkt/odd", &[VALUE])?;
    context.kubectl(&["-n", NAMESPACE, "delete", "pkt/odd"]).map(drop)
}

fn contains(text: &str, parts: &[&str]) -> Result<()> {
    ensure!(
        parts.iter().all(|part| text.contains(part)),
        "not all of {parts:?} are in {text}"
    );
    Ok(())
}

pub fn rollout_restart(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);
    let before = cluster.pod_uids()?;
    let replaced = || cluster.pod_uids().map(|now| pod_history::replaced(&before, &now));
    cluster.kubectl(&["rollout", "restart", "statefulset/orders-brokers-101"])?;
    context.wait_until("a pod is replaced", ROLLED, || Ok(replaced()?.pop()))?;
    cluster.wait_settled(cluster.generation()?)?;
    let replaced = replaced()?;
    ensure!(replaced == ["orders-brokers-101-0"], "{replaced:?} have restarted");
    Ok(())
}
