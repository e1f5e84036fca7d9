//! The cluster that the tests in this folder share.

use anyhow::Result;
use e2e_harness::client_pod::Client;
use e2e_harness::setups::three_nodes::{self, ThreeNodes};
use e2e_harness::witness::Witness;
use e2e_harness::{Context, resources};
use serde_json::{Value, json};
use std::ops::Deref;
use std::time::Duration;

pub use three_nodes::CLUSTER;

pub const NAMESPACE: &str = "clients";
pub const TIMEOUT: Duration = Duration::from_mins(2);

/// It also has all fields and methods of [`ThreeNodes`].
pub struct Fixture<'a>(ThreeNodes<'a>);

impl<'a> Deref for Fixture<'a> {
    type Target = ThreeNodes<'a>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl<'a> Fixture<'a> {
    pub fn start(context: &'a Context, witness: &Witness<'a>) -> Result<Self> {
        let cluster = three_nodes::start_cluster(context, NAMESPACE, None)?;
        ThreeNodes::watch(cluster, witness).map(Self)
    }

    /// Applies a KafkaTopic or KafkaUser of this cluster, and waits until it is ready.
    pub fn create(&self, kind: &str, name: &str, spec: &Value) -> Result<()> {
        let mut resource = resources::resource(kind, NAMESPACE, name, spec);
        resources::merge(&mut resource, &json!({"spec": {"cluster": CLUSTER}}));
        self.context.apply(&resource.to_string())?;

        let object = format!("{}.productionkafka.dev/{name}", kind.to_lowercase());
        resources::wait_ready(self.context, NAMESPACE, &object, TIMEOUT).map(drop)
    }

    /// Starts a pod with Kafka's tools and the user's Secret. It has the user's name.
    pub fn client(&self, user: &str) -> Result<Client<'a>> {
        Client::start(self.context, NAMESPACE, user, &[&format!("{user}-kafka-credentials")])
    }
}
