//! An edit is all that it takes to correct a first spec whose controllers never start.

use anyhow::{Result, ensure};
use e2e_harness::resources::{self, SMALL_JVM};
use e2e_harness::{Context, TestCluster};
use serde_json::json;
use std::time::Duration;

pub const NAMESPACE: &str = "first-start";
const TIMEOUT: Duration = Duration::from_mins(4);

/// A broker that has its volume already takes the place of controllers that fit no Kubernetes node.
pub fn corrected_pools(context: &Context) -> Result<()> {
    let mut controllers = resources::pool("controllers", "Controller", 3);
    resources::merge(&mut controllers, &json!({"resources": {"requests": {"cpu": "900"}}}));
    let mut brokers = resources::pool("brokers", "Broker", 1);
    let manifest = json!({
        "apiVersion": "productionkafka.dev/v1alpha1",
        "kind": "ProductionKafka",
        "metadata": {"name": "typo", "namespace": NAMESPACE},
        "spec": {
            "nodePools": [controllers, brokers],
            "highAvailability": {"replicationFactor": 1, "minInSyncReplicas": 1},
            "listeners": [{"name": "scram", "port": 9094, "authentication": {"type": "ScramSha512"}}],
            "tuning": {"jvm": {"options": SMALL_JVM}},
        },
    });

    let cluster = TestCluster::new(context, NAMESPACE, "typo");
    resources::clean(context, NAMESPACE)?;
    context.restricted_namespace(NAMESPACE)?;
    context.apply(&manifest.to_string())?;
    context.wait_until("the broker's volume is bound", TIMEOUT, || {
        let phase = cluster.field("pvc/data-0-typo-brokers-100-0", ".status.phase")?;
        Ok((phase == "Bound").then_some(()))
    })?;

    resources::merge(&mut brokers, &json!({"roles": ["Controller", "Broker"]}));
    let generation = cluster.change(&json!({"nodePools": [brokers]}))?;
    cluster.wait_settled(generation)?;

    let sets = cluster.kubectl(&["get", "statefulsets", "-o", "jsonpath={.items[*].metadata.name}"])?;
    ensure!(sets.trim() == "typo-brokers-100", "the StatefulSets are {sets}");
    resources::clean(context, NAMESPACE)
}
