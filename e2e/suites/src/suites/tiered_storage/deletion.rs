//! Remote records are deleted only on request, and then all of them.

use super::fixture::{HISTORY, RESTART_TIMEOUT, SEGMENT_BYTES, TieredCluster};
use super::operations::{SEGMENTS, write_segments};
use crate::harness::resources;
use crate::suites::incidents::fixture::{CLUSTER, NAMESPACE, TIMEOUT};
use anyhow::{Result, ensure};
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

    kafka.edit(&json!({"tieredStorage": cluster.storage(CLUSTER)}))?;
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
