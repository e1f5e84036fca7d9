//! Three small Kafka nodes with both roles and nearly all defaults, and the tools that tests use on them.

use crate::kafka_tools::Admin;
use crate::plugin::Plugin;
use crate::resources::{self, SMALL_JVM};
use crate::witness::Witness;
use crate::{Context, TestCluster};
use anyhow::Result;
use serde_json::json;
use std::ops::Deref;
use std::time::Duration;

pub const CLUSTER: &str = "orders";
pub const BROKERS: [i32; 3] = [0, 1, 2];
pub const LISTENER: &str = "scram";
pub const LISTENER_PORT: u16 = 9094;
/// Followers fetch from this port.
pub const INTERNAL_PORT: u16 = 9091;

const START_TIMEOUT: Duration = Duration::from_mins(5);

/// It also has all methods of [`TestCluster`].
pub struct ThreeNodes<'a> {
    cluster: TestCluster<'a>,
    pub admin: Admin<'a>,
    pub plugin: Plugin<'a>,
    pub witness: Witness<'a>,
}

impl<'a> Deref for ThreeNodes<'a> {
    type Target = TestCluster<'a>;

    fn deref(&self) -> &Self::Target {
        &self.cluster
    }
}

pub fn pod(broker: i32) -> String {
    format!("{CLUSTER}-brokers-{broker}-0")
}

/// Installs the operator, and replaces the namespace by one with a cluster that is ready. Its volumes have the default
/// StorageClass unless one is named.
pub fn start_cluster<'a>(context: &'a Context, namespace: &'a str, class: Option<&str>) -> Result<TestCluster<'a>> {
    let mut pool = resources::pool("brokers", "Broker", 3);
    resources::merge(&mut pool, &json!({"roles": ["Controller", "Broker"], "firstNodeId": 0}));
    if let Some(class) = class {
        let volume = json!({"size": "2Gi", "storageClassName": class});
        resources::merge(&mut pool, &json!({"storage": {"volumes": [volume]}}));
    }

    let spec = json!({
        "nodePools": [pool],
        "listeners": [{"name": LISTENER, "port": LISTENER_PORT, "authentication": {"type": "ScramSha512"}}],
        "tuning": {"jvm": {"options": SMALL_JVM}},
        // Kafka's percentile shows a busy computer for many minutes. The probe has limits of its own.
        "monitoring": {"thresholds": {"requestP99Milliseconds": 3_600_000}},
    });
    let manifest = resources::resource("ProductionKafka", namespace, CLUSTER, &spec);

    let cluster = TestCluster::new(context, namespace, CLUSTER);
    resources::clean(context, namespace)?;
    cluster.start(&manifest.to_string(), START_TIMEOUT)?;
    Ok(cluster)
}

impl<'a> ThreeNodes<'a> {
    /// Starts the tools for a cluster of [`start_cluster`], and lets the witness watch it.
    pub fn watch(cluster: TestCluster<'a>, witness: &Witness<'a>) -> Result<Self> {
        let namespace = cluster.namespace;
        let address = |broker: i32| format!("{}.{CLUSTER}-nodes.{namespace}.svc:{INTERNAL_PORT}", pod(broker));

        let mut admin = cluster.start_admin(&pod(0))?;
        admin.set_bootstrap(BROKERS.map(address).join(","));
        witness.watch(namespace, CLUSTER)?;

        Ok(Self {
            cluster,
            admin,
            plugin: Plugin::install(cluster.context, namespace)?,
            witness: witness.clone(),
        })
    }
}
