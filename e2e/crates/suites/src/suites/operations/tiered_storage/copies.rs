//! A mirror and a restore bring a tiered topic to a cluster whose disk is too small for it.

use super::fixture::{FIRST_KAFKA, RESTART_TIMEOUT, SEGMENT_BYTES, TieredCluster, client, install_client, tuning};
use super::storage_plugin::KEYS;
use anyhow::{Result, ensure};
use e2e_harness::kafka_tools::Admin;
use e2e_harness::objects::{Resource, Secret};
use e2e_harness::resources;
use e2e_harness::server_pod::S3;
use e2e_harness::setups::bounded_cluster::{self as source, CLUSTER, TIMEOUT, broker_pool};
use local_cluster::build::test_programs::tiered_storage::IMAGE;
use serde_json::{Value, json};

pub const NAMESPACE: &str = "tiered-target";
const TOPIC: &str = "large";
/// Their 810 MB are a little more than three times the target's volume.
const RECORDS: u64 = 81_000;
const VOLUME: &str = "256Mi";
/// A mirror doesn't pause, and Kafka may delete no segment of a new topic for 14 seconds or more. At this rate from each
/// of three brokers, the target's volume lasts about half a minute.
const MIRROR_BYTES_PER_SECOND: u64 = 2_000_000;

fn apply(cluster: &TieredCluster<'_>, namespace: &str, kind: &str, name: &str, spec: &Value) -> Result<()> {
    let metadata = json!({"name": name, "namespace": namespace});
    let resource =
        json!({"apiVersion": "productionkafka.dev/v1alpha1", "kind": kind, "metadata": metadata, "spec": spec});
    cluster.context.apply(&resource.to_string()).map(drop)
}

fn wait_condition(cluster: &TieredCluster<'_>, namespace: &str, object: &str, condition: &str) -> Result<()> {
    cluster
        .context
        .wait_until(&format!("{object} is {condition}"), RESTART_TIMEOUT, || {
            let resource: Resource = cluster.context.get(namespace, &[object])?;
            ensure!(resource.holds(condition), "{}", resource.summary());
            Ok(Some(()))
        })
}

fn start_target<'a>(cluster: &TieredCluster<'a>) -> Result<Admin<'a>> {
    let context = cluster.context;
    resources::clean(context, NAMESPACE)?;
    context.restricted_namespace(NAMESPACE)?;
    cluster.storage.create_secrets(context, NAMESPACE)?;

    let mut storage = cluster.storage.spec("target");
    json_patch::merge(
        &mut storage,
        &json!({"plugin": {"archives": null, "image": IMAGE, "directory": "/"}}),
    );
    let spec = json!({
        "nodePools": [resources::pool("controllers", "Controller", 1), broker_pool("brokers", 1, &[VOLUME])],
        "highAvailability": {"replicationFactor": 1, "minInSyncReplicas": 1},
        "listeners": [{"name": "scram", "port": 9094, "authentication": {"type": "ScramSha512"}}],
        "tuning": tuning(),
        "tieredStorage": storage,
        "version": FIRST_KAFKA,
    });

    apply(cluster, NAMESPACE, "ProductionKafka", CLUSTER, &spec)?;
    resources::wait_ready(context, NAMESPACE, "pk/orders", 2 * TIMEOUT)?;

    let admin = Admin::start(context, NAMESPACE, CLUSTER, &source::pod(100))?;
    install_client(&admin)?;
    Ok(admin)
}

fn mirror(cluster: &TieredCluster<'_>) -> Result<()> {
    let context = cluster.context;
    let acl =
        json!({"resource": {"type": "Topic", "name": TOPIC}, "operations": ["Read", "Describe", "DescribeConfigs"]});
    let user = json!({
        "cluster": CLUSTER,
        "authentication": {"type": "ScramSha512"},
        "acls": [acl],
        "quotas": {"consumerByteRate": MIRROR_BYTES_PER_SECOND},
    });
    apply(cluster, source::NAMESPACE, "KafkaUser", "mirror", &user)?;
    resources::wait_ready(context, source::NAMESPACE, "kafkauser/mirror", TIMEOUT)?;

    let credentials: Secret = context.get(source::NAMESPACE, &["secret", "mirror-kafka-credentials"])?;
    let metadata =
        json!({"name": "east", "namespace": NAMESPACE, "annotations": {"productionkafka.dev/credentials-of": "east"}});
    context.apply(
        &json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": credentials.data}).to_string(),
    )?;

    let servers = resources::secret_text(context, NAMESPACE, "east", "bootstrap.servers")?;
    let spec = json!({
        "cluster": CLUSTER,
        "source": {"bootstrapServers": [servers], "authentication": {"type": "ScramSha512", "secretName": "east"}},
        "topics": [{"name": TOPIC}],
        "groups": [],
        "topicPrefix": "east.",
        "toleratedDelay": "10s",
    });
    apply(cluster, NAMESPACE, "KafkaMirror", "east", &spec)?;
    wait_condition(cluster, NAMESPACE, "kafkamirror/east", "CaughtUp")
}

fn back_up_and_restore(cluster: &TieredCluster<'_>) -> Result<()> {
    let mut spec = json!({
        "cluster": CLUSTER,
        "storage": {
            "url": "s3://backups/orders",
            "endpoint": format!("http://s3.{}.svc:{}", source::NAMESPACE, S3.port),
            "region": "us-east-1",
            "secretName": KEYS,
        },
        "topics": [{"name": TOPIC}],
    });
    let restore = spec.clone();
    resources::merge(&mut spec, &json!({"interval": "10s", "retention": "1d"}));

    apply(cluster, source::NAMESPACE, "KafkaBackup", "large", &spec)?;
    wait_condition(cluster, source::NAMESPACE, "kafkabackup/large", "Complete")?;
    cluster.kafka.kubectl(&["delete", "kafkabackup/large"])?;

    apply(cluster, NAMESPACE, "KafkaRestore", "large", &restore)?;
    wait_condition(cluster, NAMESPACE, "kafkarestore/large", "Complete")
}

pub fn mirror_and_restore(cluster: &TieredCluster<'_>) -> Result<()> {
    let config = json!({
        "remote.storage.enable": true,
        "segment.bytes": 4 * SEGMENT_BYTES,
        "local.retention.bytes": SEGMENT_BYTES,
        "min.insync.replicas": 1,
    });
    let topic = json!({"cluster": CLUSTER, "partitions": 3, "replicationFactor": 1, "deletionPolicy": "Delete", "config": config});
    apply(cluster, source::NAMESPACE, "KafkaTopic", TOPIC, &topic)?;
    resources::wait_ready(cluster.context, source::NAMESPACE, "kafkatopic/large", TIMEOUT)?;

    // The topic is also deleted after a failure, because later tests need to know all tiered topics.
    let copied = write_and_copy(cluster);
    let deleted = cluster.delete_topic(TOPIC);
    copied.and(deleted)
}

fn write_and_copy(cluster: &TieredCluster<'_>) -> Result<()> {
    cluster.client("transactions", TOPIC, RECORDS)?;

    let target = start_target(cluster)?;
    mirror(cluster)?;
    client(&target, "read", "east.large", &RECORDS.to_string())?;

    back_up_and_restore(cluster)?;
    client(&target, "read", TOPIC, &RECORDS.to_string())?;

    resources::discard(cluster.context, NAMESPACE)
}
