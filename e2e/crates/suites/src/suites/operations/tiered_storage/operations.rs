//! What happens to every cluster sooner or later, while most of its records are only in the bucket.

use super::fixture::{
    HEALTH, HISTORY, RECORDS, RESTART_TIMEOUT, SEGMENT_BYTES, TieredCluster, install_client, tiered_config,
};
use super::storage_plugin::Kind;
use anyhow::{Result, ensure};
use e2e_harness::kafka_tools::Admin;
use e2e_harness::resources;
use e2e_harness::setups::bounded_cluster::{BROKERS, NAMESPACE, TIMEOUT, pod};
use local_cluster::versions::DEFAULT_KAFKA;
use serde_json::json;
use std::time::Instant;

pub const SEGMENTS: &str = "segments";
const THROTTLE: u64 = 2 << 20;
const LOST: i32 = 102;

fn as_float(bytes: u64) -> Result<f64> {
    Ok(f64::from(u32::try_from(bytes)?))
}

fn throttle(cluster: &TieredCluster<'_>, topic: &str) -> Result<()> {
    let arguments = format!("--alter --topic {topic} --add-config 'follower.replication.throttled.replicas=*'");
    cluster.kafka.admin.tool("kafka-configs.sh", &arguments).map(drop)
}

/// Returns the seconds from the first segment of the topic on the new volume until all its replicas are in sync.
fn refill(cluster: &TieredCluster<'_>, topic: &str) -> Result<f64> {
    let kafka = &cluster.kafka;
    let uid = kafka.pod_uid(LOST)?;
    let expected = cluster.local_bytes(100, topic)?;

    let lost_at = Instant::now();
    kafka.lose_volumes(LOST, &[0])?;
    kafka.wait_replaced(LOST, &uid)?;

    cluster
        .context
        .wait_until("the broker has created its replicas", TIMEOUT, || {
            let found = kafka.in_volume(LOST, 0, &format!("find . -name '{topic}-0'"))?;
            Ok((!found.trim().is_empty()).then_some(()))
        })?;
    let begun = Instant::now();

    // Kafka's tools take seconds to start, so the volume is watched. Replicas roll their segments at the same records.
    cluster
        .context
        .wait_until("the replicas are copied", RESTART_TIMEOUT, || {
            let local = cluster.local_bytes(LOST, topic)?;
            ensure!(
                local >= expected.min(cluster.local_bytes(100, topic)?),
                "{local} of {expected} bytes"
            );
            Ok(Some(()))
        })?;

    let seconds = begun.elapsed().as_secs_f64();
    println!(
        "          {topic}: copied in {seconds:.0} s, {} s after the loss",
        lost_at.elapsed().as_secs()
    );

    cluster.context.wait_until("all replicas are in sync", TIMEOUT, || {
        let lagging = kafka
            .admin
            .tool("kafka-topics.sh", "--describe --under-replicated-partitions")?;
        ensure!(lagging.trim().is_empty(), "{lagging:.500}");
        Ok(Some(()))
    })?;
    Ok(seconds)
}

pub fn lost_disk(cluster: &TieredCluster<'_>) -> Result<()> {
    let admin = &cluster.kafka.admin;
    let alter = format!("--alter --entity-type brokers --entity-name {LOST}");
    admin.tool(
        "kafka-configs.sh",
        &format!("{alter} --add-config follower.replication.throttled.rate={THROTTLE}"),
    )?;
    throttle(cluster, HISTORY)?;

    let tiered = refill(cluster, HISTORY)?;
    let copied = cluster.copied_bytes(LOST)?;
    let limit = as_float(cluster.local_bytes(100, HISTORY)? + 3 * 2 * SEGMENT_BYTES)?;
    println!("          {copied} bytes were copied, and the limit is {limit}");

    cluster.create_topic("local", 3, &json!({"segment.bytes": SEGMENT_BYTES}))?;
    cluster.client("transactions", "local", RECORDS)?;
    throttle(cluster, "local")?;
    let local = refill(cluster, "local")?;
    println!("          {:.1} times as fast", local / tiered);

    admin.tool(
        "kafka-configs.sh",
        &format!("{alter} --delete-config follower.replication.throttled.rate"),
    )?;
    cluster.delete_topic("local")?;
    cluster.wait_ready()?;

    // The new replicas lead, so they serve the history.
    admin.tool(
        "kafka-leader-election.sh",
        "--election-type preferred --all-topic-partitions",
    )?;
    cluster.read_history()?;
    ensure!(copied <= limit, "more than the local records were copied");
    ensure!(local >= 5.0 * tiered, "tiering saves too little");
    Ok(())
}

/// Creates a topic with one record in each segment, unless it exists.
pub fn write_segments(cluster: &TieredCluster<'_>) -> Result<()> {
    if cluster.objects(SEGMENTS)? > 0 {
        return Ok(());
    }

    let count = cluster.context.size::<1_000, 10_000>().into();
    let partitions = 12;
    let mut config = tiered_config();
    resources::merge(&mut config, &json!({"segment.ms": 1_000, "local.retention.ms": 1_000}));
    cluster.create_topic(SEGMENTS, partitions, &config)?;

    let begun = Instant::now();
    cluster.client("segments", SEGMENTS, count)?;
    cluster
        .context
        .wait_until("all segments are only remote", RESTART_TIMEOUT, || {
            let objects = cluster.objects(SEGMENTS)?;
            ensure!(objects >= 2 * count, "{objects} objects");
            Ok((cluster.local_bytes(100, SEGMENTS)? == 0).then_some(()))
        })?;

    println!(
        "          {count} segments were written and uploaded in {} s",
        begun.elapsed().as_secs()
    );
    Ok(())
}

pub fn upgrade(cluster: &TieredCluster<'_>) -> Result<()> {
    write_segments(cluster)?;

    let before = cluster.processes()?;
    let with_gate = cluster.during("oldest", SEGMENTS, || {
        match cluster.storage.kind {
            Kind::Test => cluster.kafka.edit(&json!({"version": DEFAULT_KAFKA}))?,
            // It doesn't load on that version.
            Kind::Aiven => cluster.kafka.request("restart")?,
        }
        cluster.wait_restarted(&before, before.len())
    })?;

    // Each broker restarts as soon as the last is ready, and leads again at once.
    let without_gate = cluster.during("oldest", SEGMENTS, || {
        for broker in BROKERS {
            let uid = cluster.kafka.pod_uid(broker)?;
            cluster.kafka.kubectl(&["delete", "pod", &pod(broker)])?;
            cluster.kafka.wait_replaced(broker, &uid)?;

            let selector = format!("statefulset.kubernetes.io/pod-name={}", pod(broker));
            cluster.context.wait_ready_pods(NAMESPACE, &selector, 1, TIMEOUT)?;

            // It fails for replicas that aren't in sync yet.
            let _ = cluster.kafka.admin.tool(
                "kafka-leader-election.sh",
                "--election-type preferred --all-topic-partitions",
            );
        }
        cluster.wait_ready()
    })?;
    println!("          longest wait for an old record: {with_gate} ms, and {without_gate} ms without the gate");

    cluster.read_history()
}

pub fn drain(cluster: &TieredCluster<'_>) -> Result<()> {
    let kafka = &cluster.kafka;
    kafka.edit(&json!({"nodePools/1/replicas": 4}))?;
    cluster.context.wait_until("the new broker runs", TIMEOUT, || {
        Ok(kafka.admin.brokers()?.contains(&103).then_some(()))
    })?;

    let partition = |number| json!({"topic": HISTORY, "partition": number, "replicas": [103, 100, 101]});
    let moves = json!({"version": 1, "partitions": ([0, 1, 2].map(partition))});
    kafka.admin.write("/tmp/moves.json", &moves.to_string())?;
    // The probe moves its own partitions when a broker comes.
    kafka.admin.tool(
        "kafka-reassign-partitions.sh",
        "--execute --additional --reassignment-json-file /tmp/moves.json",
    )?;

    cluster.context.wait_until("broker 102 has no history", TIMEOUT, || {
        Ok((cluster.local_bytes(102, HISTORY)? == 0).then_some(()))
    })?;

    let before = cluster.copied_bytes(102)?;
    kafka.edit(&json!({"nodePools/1/replicas": 3}))?;
    cluster
        .context
        .wait_until("broker 103 is removed", RESTART_TIMEOUT, || {
            ensure!(
                !cluster.processes()?.contains_key(&pod(103)),
                "{}",
                kafka.status("nextAction")?
            );
            Ok(Some(()))
        })?;

    let copied = cluster.copied_bytes(102)? - before;
    let limit = as_float(cluster.local_bytes(100, HISTORY)? + 3 * 2 * SEGMENT_BYTES)?;
    println!("          {copied} bytes were copied, and the limit is {limit}");
    ensure!(copied > 0.0 && copied <= limit);

    cluster.wait_ready()?;
    cluster.read_history()
}

pub fn hibernate(cluster: &TieredCluster<'_>) -> Result<()> {
    cluster.kafka.edit(&json!({"maintenance/hibernated": true}))?;
    cluster.context.wait_until("no node runs", TIMEOUT, || {
        Ok(cluster.processes()?.is_empty().then_some(()))
    })?;

    cluster.kafka.edit(&json!({"maintenance/hibernated": false}))?;
    cluster.wait_ready()?;
    cluster.read_history()?;
    cluster.kafka.wait_status(HEALTH, "True")
}

/// The metadata manager's clients use the node's certificate.
pub fn replace_ca(cluster: &TieredCluster<'_>) -> Result<()> {
    let trusted = || resources::secret_text(cluster.context, NAMESPACE, "orders-operator-tls", "ca.crt");
    let old = trusted()?;
    cluster
        .kafka
        .edit(&json!({"security": {"tls": {"trustOverlap": "10s"}}}))?;
    cluster.kafka.request("replace-cluster-ca")?;

    cluster
        .context
        .wait_until("the old CA is gone", 2 * RESTART_TIMEOUT, || {
            ensure!(
                !trusted()?.contains(old.trim()),
                "{}",
                cluster.kafka.status("nextAction")?
            );
            Ok(Some(()))
        })?;
    cluster.wait_ready()?;

    // The client's pod still has the old certificate.
    let admin = Admin::start(cluster.context, NAMESPACE, "orders", &pod(100))?;
    install_client(&admin)?;
    cluster.read_history()?;
    cluster.kafka.wait_status(HEALTH, "True")
}
