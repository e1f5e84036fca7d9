//! The resources of a run. Each cluster has a namespace of its own.

use anyhow::Result;
use serde_json::{Value, json};

use crate::api::{ACCOUNT, ApiServer, CLUSTER, NAMESPACE, TOPIC, USER};

/// Name of every cluster.
pub const NAME: &str = "orders";
/// A pool can't have more nodes.
const MAX_POOL_SIZE: u32 = 100;

#[derive(Clone, clap::Args)]
pub struct Size {
    #[arg(long, default_value_t = 1)]
    pub clusters: u32,
    /// Brokers of each cluster. Up to three are also the controllers. More get three separate ones.
    #[arg(long, default_value_t = 3)]
    pub brokers: u32,
    /// KafkaTopics of each cluster, and as many KafkaUsers.
    #[arg(long, default_value_t = 0)]
    pub applications: u32,
    /// KafkaTopics of each cluster that have no user.
    #[arg(long, default_value_t = 0)]
    pub more_topics: u32,
    /// Topics with ten partitions each that Kafka has without a resource.
    #[arg(long, default_value_t = 0)]
    pub existing_topics: u32,
    /// Consumer groups of each cluster. Each is behind in one of the existing topics.
    #[arg(long, default_value_t = 0, requires = "existing_topics")]
    pub groups: u32,
    #[arg(long, default_value = "EcdsaP256")]
    pub key_algorithm: String,
}

pub fn namespace(number: u32) -> String {
    format!("team-{number}")
}

impl Size {
    pub fn has_separate_controllers(&self) -> bool {
        self.brokers > 3
    }

    /// Creates one cluster with its topics and users.
    pub async fn create(&self, api: &ApiServer, namespace: &str) -> Result<()> {
        api.of(NAMESPACE, "").create(namespace, json!({})).await?;
        api.of(ACCOUNT, namespace).create("default", json!({})).await?;
        api.of(CLUSTER, namespace).create(NAME, self.cluster()).await?;

        for number in 0..self.applications {
            let name = format!("application-{number}");
            let topic = json!({"spec": {"cluster": NAME, "partitions": 3}});
            api.of(TOPIC, namespace).create(&name, topic).await?;

            let user = json!({"spec": {
                "cluster": NAME,
                "authentication": {"type": "ScramSha512"},
                "acls": [{"resource": {"type": "Topic", "name": name}, "operations": ["Read", "Write", "Describe"]}],
            }});
            api.of(USER, namespace).create(&name, user).await?;
        }

        for number in 0..self.more_topics {
            let topic = json!({"spec": {"cluster": NAME, "partitions": 1}});
            api.of(TOPIC, namespace)
                .create(&format!("topic-{number}"), topic)
                .await?;
        }
        Ok(())
    }

    pub fn cluster(&self) -> Value {
        json!({"spec": {
            "version": "4.3.2",
            "nodePools": self.pools(),
            "highAvailability": {"replicationFactor": self.brokers.min(3), "minInSyncReplicas": self.brokers.min(2)},
            "security": {"tls": {"keyAlgorithm": self.key_algorithm}},
            "listeners": [{"name": "scram", "port": 9094, "authentication": {"type": "ScramSha512"}}],
        }})
    }

    fn pools(&self) -> Vec<Value> {
        if !self.has_separate_controllers() {
            return vec![pool("nodes", &["Controller", "Broker"], self.brokers)];
        }

        let mut pools = vec![pool("controllers", &["Controller"], 3)];
        for index in 0..self.brokers.div_ceil(MAX_POOL_SIZE) {
            let remaining = self.brokers - index * MAX_POOL_SIZE;
            let replicas = remaining.min(MAX_POOL_SIZE);
            pools.push(pool(&format!("brokers{index}"), &["Broker"], replicas));
        }
        pools
    }
}

fn pool(name: &str, roles: &[&str], replicas: u32) -> Value {
    json!({"name": name, "roles": roles, "replicas": replicas, "storage": {"volumes": [{"size": "100Gi"}]}})
}
