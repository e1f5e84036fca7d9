//! A cluster of six nodes, and topics that each have a user of the same name.

use anyhow::Result;
use e2e_harness::setups::six_nodes::{self, CLUSTER, NAMESPACE, READY};
use e2e_harness::{Context, resources};
use local_cluster::versions::DEFAULT_KAFKA;
use serde_json::{Value, json};

/// The command then connects to the brokers directly, as kcat does. Elsewhere it forwards their ports.
pub const AS_IN_A_POD: &str = "KUBERNETES_SERVICE_HOST=kubernetes.default.svc";

pub fn cluster(memory_of_brokers: &str) -> Value {
    let memory = json!({"memory": memory_of_brokers});
    let mut brokers = resources::pool("brokers", "Broker", 3);
    let size =
        json!({"resources": {"requests": memory, "limits": memory}, "storage": {"volumes": [{"size": "100Gi"}]}});
    resources::merge(&mut brokers, &size);
    let pools = json!([resources::pool("controllers", "Controller", 3), brokers]);

    let mut cluster = six_nodes::resource_to_apply();
    // The volumes are folders of a disk that other programs fill, too.
    let thresholds = json!({"diskWarningPercent": 98, "diskCriticalPercent": 99});
    // The kcat of Debian 12 can't log in to Kafka 4 with SCRAM.
    let listener = json!({"name": "mtls", "port": 9094, "authentication": {"type": "Mtls"}});
    let spec = json!({"version": DEFAULT_KAFKA, "nodePools": pools, "listeners": [listener], "monitoring": {"thresholds": thresholds}});
    resources::merge(&mut cluster, &json!({"spec": spec}));
    cluster
}

pub fn topic(name: &str, patch: &Value) -> Value {
    let mut spec = json!({"cluster": CLUSTER, "deletionPolicy": "Delete"});
    resources::merge(&mut spec, patch);
    resources::resource("KafkaTopic", NAMESPACE, name, &spec)
}

/// It may write and read the topic of its name.
pub fn user(name: &str, quotas: &Value) -> Value {
    let own = json!({"name": name});
    let roles = json!([{"type": "Producer", "topic": own}, {"type": "Consumer", "topic": own, "group": own}]);
    let spec = json!({"cluster": CLUSTER, "authentication": {"type": "Mtls"}, "roles": roles, "quotas": quotas});
    resources::resource("KafkaUser", NAMESPACE, name, &spec)
}

pub fn create_topic_and_user(context: &Context, name: &str, spec: &Value, quotas: &Value) -> Result<()> {
    context.apply(&topic(name, spec).to_string())?;
    context.apply(&user(name, quotas).to_string())?;
    resources::wait_ready(context, NAMESPACE, &format!("pkt/{name}"), READY)?;
    resources::wait_ready(context, NAMESPACE, &format!("pku/{name}"), READY).map(drop)
}

pub fn delete_topic_and_user(context: &Context, name: &str) -> Result<()> {
    context.kubectl(&["-n", NAMESPACE, "delete", "pku,pkt", name]).map(drop)
}

/// `topic produce` or `topic consume`, as the topic's user.
pub fn command(verb: &str, name: &str) -> String {
    format!("productionkafka topic {verb} {CLUSTER} {name} -n {NAMESPACE} --user {name}")
}
