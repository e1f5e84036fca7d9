//! Remote records are deleted only on request, and then all of them.

use super::fixture::{HISTORY, RESTART_TIMEOUT, SEGMENT_BYTES, TieredCluster, tuning};
use super::operations::{SEGMENTS, write_segments};
use anyhow::{Result, ensure};
use e2e_harness::resources;
use e2e_harness::setups::bounded_cluster::{CLUSTER, NAMESPACE, TIMEOUT};
use serde_json::json;

pub fn delete_topic(cluster: &TieredCluster<'_>) -> Result<()> {
    let kafka = &cluster.kafka;
    let resource = format!("kafkatopic/{SEGMENTS}");
    write_segments(cluster)?;
    kafka.create_topic("other", "100:101", 1)?;

    let longest = cluster.during("elect", "other", || {
        cluster.without_bucket(|| {
            kafka.kubectl(&["delete", &resource, "--wait=false"])?;
            resources::wait_message(cluster.context, NAMESPACE, &resource, &["is deleting them"])?;
            kafka.kill_pod(102)
        })?;

        cluster.context.wait_until("the topic is deleted", RESTART_TIMEOUT, || {
            let left = kafka.kubectl(&[
                "get",
                &resource,
                "--ignore-not-found",
                "-o=jsonpath={.status.conditions}",
            ])?;
            ensure!(left.is_empty(), "{left}");
            Ok(Some(()))
        })
    })?;
    println!("          the longest election of another topic took {longest} ms");

    let objects = cluster.objects(SEGMENTS)?;
    ensure!(objects == 0, "{objects} objects are left");
    kafka.delete_topic("other")?;
    cluster.wait_ready()
}

/// The line is removed before the operator has observed the topic that inherits it.
pub fn removed_retention(cluster: &TieredCluster<'_>) -> Result<()> {
    const TOPIC: &str = "without-retention";
    let kafka = &cluster.kafka;
    let keeps_all = || {
        let defaults = kafka.admin.tool("kafka-configs.sh", "--describe --broker-defaults");
        defaults.map(|defaults| defaults.contains("log.retention.ms=-1"))
    };

    kafka.edit(&json!({"tuning/config/log.retention.ms": -1}))?;
    cluster
        .context
        .wait_until("Kafka keeps all records", TIMEOUT, || Ok(keeps_all()?.then_some(())))?;
    cluster.create_topic(TOPIC, 1, &json!({"remote.storage.enable": true}))?;

    kafka.edit(&json!({"tuning": tuning()}))?;
    kafka.wait_status("nextAction", "would delete older records")?;
    ensure!(keeps_all()?, "Kafka has its default retention");

    cluster.delete_topic(TOPIC)?;
    kafka.edit(&json!({"tuning/config/log.retention.ms": 604_800_000}))?;
    cluster
        .context
        .wait_until("the edit is applied", TIMEOUT, || Ok((!keeps_all()?).then_some(())))?;
    cluster.wait_ready()
}

pub fn switch_off(cluster: &TieredCluster<'_>) -> Result<()> {
    let kafka = &cluster.kafka;
    let remove = r#"[{"op": "remove", "path": "/spec/tieredStorage"}]"#;
    let remove = || kafka.kubectl(&["patch", "pk", CLUSTER, "--type=json", "-p", remove]);
    let objects = cluster.objects(HISTORY)?;
    let before = cluster.processes()?;

    // A reverted commit.
    cluster.apply_topic(HISTORY, 3, &json!({"segment.bytes": SEGMENT_BYTES}))?;
    resources::wait_message(
        cluster.context,
        NAMESPACE,
        "kafkatopic/history",
        &["deletes all records in the bucket"],
    )?;
    remove()?;
    kafka.wait_status("nextAction", "is tiered")?;

    ensure!(cluster.objects(HISTORY)? == objects && cluster.restarted(&before)?.is_empty());
    cluster.read_history()?;

    kafka.edit(&json!({"tieredStorage": cluster.storage.spec(CLUSTER)}))?;
    for topic in kafka
        .kubectl(&["get", "kafkatopics", "-o=jsonpath={.items[*].metadata.name}"])?
        .split_whitespace()
    {
        if topic != HISTORY {
            cluster.delete_topic(topic)?;
        }
    }

    cluster.apply_topic(
        HISTORY,
        3,
        &json!({"remote.storage.enable": false, "remote.log.delete.on.disable": true}),
    )?;
    cluster.context.wait_until("the bucket is empty", TIMEOUT, || {
        Ok((cluster.objects(HISTORY)? == 0).then_some(()))
    })?;
    kafka.wait_status("tieredStorage.topics", "0")?;

    remove()?;
    cluster.wait_restarted(&before, before.len())
}
