//! A cluster of three controllers and three brokers, for changes under load.

pub mod application;
pub mod operator_upgrade;
pub mod rolling_changes;

use crate::resources::{self, SHORT_CANARY_SOAK, SMALL_JVM};
use crate::{Context, TestCluster};
use anyhow::{Context as _, Result};
use serde_json::Value;
use std::time::Duration;

pub const NAMESPACE: &str = "safe-change";

pub const CLUSTER: &str = "orders";

pub const READY: Duration = Duration::from_mins(5);

pub fn start(context: &Context) -> Result<()> {
    start_as(context, &resource_with_short_canary_soak())
}

/// Installs the operator, applies this resource, and waits until the cluster is ready.
pub fn start_as(context: &Context, resource: &Value) -> Result<()> {
    test_cluster(context).start(&resource.to_string(), READY)
}

pub fn resource_with_short_canary_soak() -> Value {
    let mut resource = resource_to_apply();
    let patch = serde_json::json!({"spec": {"maintenance": {"canarySoak": SHORT_CANARY_SOAK}}});
    resources::merge(&mut resource, &patch);
    resource
}

/// The cluster as it is created first. It only has fields that the first release knows.
pub fn resource_to_apply() -> Value {
    let pool = |name: &str, role: &str| {
        serde_json::json!({
            "name": name,
            "roles": [role],
            "replicas": 3,
            "storage": {"volumes": [{"size": "1Gi"}]},
            "resources": {"requests": {"cpu": "50m", "memory": "512Mi"}, "limits": {"memory": "1Gi"}},
        })
    };

    serde_json::json!({
        "apiVersion": "productionkafka.dev/v1alpha1",
        "kind": "ProductionKafka",
        "metadata": {"name": CLUSTER, "namespace": NAMESPACE},
        "spec": {
            "version": "4.2.1",
            "upgrade": {"soak": "5s"},
            "nodePools": [pool("controllers", "Controller"), pool("brokers", "Broker")],
            "highAvailability": {"rack": {"topologyKey": "topology.kubernetes.io/zone"}},
            "listeners": [{"name": "scram", "port": 9094, "authentication": {"type": "ScramSha512"}}],
            "tuning": {"jvm": {"options": SMALL_JVM}},
        },
    })
}

/// Merges fields into the brokers' pool. Returns the new generation.
pub fn brokers(context: &Context, fields: &Value) -> Result<i64> {
    let cluster = test_cluster(context);
    let mut pools = cluster.node_pools()?;
    let pool = pools.get_mut(1).and_then(Value::as_object_mut);
    let fields = fields.as_object().cloned().unwrap_or_default();
    pool.context("the second pool is that of the brokers")?.extend(fields);
    cluster.change(&serde_json::json!({"nodePools": pools}))
}

pub fn test_cluster(context: &Context) -> TestCluster<'_> {
    TestCluster::new(context, NAMESPACE, CLUSTER)
}
