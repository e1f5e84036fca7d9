//! What the tests in this folder share.

use anyhow::Result;
use e2e_harness::objects::Cluster;
use e2e_harness::resources::{self, SMALL_JVM};
use e2e_harness::setups::identity_providers;
use e2e_harness::{Context, TestCluster};
use local_cluster::versions::DEFAULT_KAFKA;
use serde_json::{Value, json};
use std::time::Duration;

pub const NAMESPACE: &str = identity_providers::NAMESPACE;

pub const CLUSTER: &str = identity_providers::CLUSTER;

/// Name of a broker pod that keeps running.
pub const BROKER: &str = "orders-brokers-100-0";

pub const READY: Duration = Duration::from_mins(5);

/// Time limit for a user to become ready. Its ACLs are set by a Job.
pub const TIME_LIMIT: Duration = Duration::from_mins(2);

pub fn start(context: &Context) -> Result<()> {
    test_cluster(context).start(&resource().to_string(), READY)
}

/// The suite's cluster. Clients must re-authenticate every 10 s, so that an old password is soon tried again.
pub fn resource() -> Value {
    json!({
        "apiVersion": "productionkafka.dev/v1alpha1",
        "kind": "ProductionKafka",
        "metadata": {"name": CLUSTER, "namespace": NAMESPACE},
        "spec": {
            "version": DEFAULT_KAFKA,
            "nodePools": [resources::pool("controllers", "Controller", 1), resources::pool("brokers", "Broker", 3)],
            "listeners": [
                {"name": "scram", "port": 9094, "authentication": {"type": "ScramSha512"}},
                {"name": "mtls", "port": 9095, "authentication": {"type": "Mtls"}},
            ],
            "security": {"delegationTokens": {"expiry": "1h"}},
            "tuning": {
                "config": {"connections.max.reauth.ms": "10000"},
                "jvm": {"options": SMALL_JVM},
            },
        },
    })
}

/// Merges `spec` into the spec of an object such as `pku/app`.
pub fn change(context: &Context, object: &str, spec: &Value) -> Result<()> {
    let patch = json!({"spec": spec}).to_string();
    let words = ["-n", NAMESPACE, "patch", object, "--type=merge", "-p", &patch];
    context.kubectl(&words).map(drop)
}

/// Sets the cluster's listeners to the suite's own and `more`.
pub fn listen(context: &Context, more: Vec<Value>) -> Result<()> {
    let own = resource();
    let own = own.pointer("/spec/listeners").and_then(Value::as_array).cloned();
    let all: Vec<Value> = own.into_iter().flatten().chain(more).collect();
    change(context, &format!("pk/{CLUSTER}"), &json!({"listeners": all}))
}

/// Creates a user, and waits until it is ready.
pub fn user(context: &Context, name: &str, spec: &Value) -> Result<()> {
    let mut object = json!({
        "apiVersion": "productionkafka.dev/v1alpha1", "kind": "KafkaUser",
        "metadata": {"name": name, "namespace": NAMESPACE},
        "spec": {"cluster": CLUSTER, "authentication": {"type": "ScramSha512"}},
    });
    if let (Some(all), Some(more)) = (
        object.pointer_mut("/spec").and_then(Value::as_object_mut),
        spec.as_object(),
    ) {
        all.extend(more.clone());
    }
    context.apply(&object.to_string())?;
    resources::wait_ready(context, NAMESPACE, &format!("pku/{name}"), TIME_LIMIT).map(drop)
}

pub fn test_cluster(context: &Context) -> TestCluster<'_> {
    TestCluster::new(context, NAMESPACE, CLUSTER)
}

/// Waits until the rolling restart is complete and the cluster is ready.
pub fn wait_rolled_out(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);
    cluster.wait_for("the roll is over", Duration::from_mins(8), Cluster::is_rolled_out)?;
    cluster.wait_ready(READY)
}

/// The manifest of one of many users.
pub fn numbered_user(number: usize) -> String {
    format!(
        "---\napiVersion: productionkafka.dev/v1alpha1\nkind: KafkaUser\nmetadata: {{name: many-{number}, namespace: {NAMESPACE}}}\n\
         spec:\n  cluster: {CLUSTER}\n  authentication: {{type: ScramSha512}}\n  acls:\n  \
         - {{resource: {{type: Topic, name: many-{number}}}, operations: [Read, Write, Describe]}}\n"
    )
}

/// Whether each resource of this kind is ready.
pub fn readiness(context: &Context, kind: &str) -> Result<Vec<bool>> {
    let path = "jsonpath={range .items[*]}Ready={.status.conditions[?(@.type==\"Ready\")].status}{\"\\n\"}{end}";
    let text = context.kubectl(&["-n", NAMESPACE, "get", kind, "-o", path])?;
    Ok(text.lines().map(|line| line == "Ready=True").collect())
}
