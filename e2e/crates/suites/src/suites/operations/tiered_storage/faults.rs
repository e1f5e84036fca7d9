//! Wrong settings, and a bucket that is down.

use super::fixture::{HEALTH, TieredCluster, tiered_config};
use super::storage_plugin::KEYS;
use anyhow::{Result, ensure};
use e2e_harness::setups::bounded_cluster::{CLUSTER, NAMESPACE, TIMEOUT};
use e2e_harness::{documented, server_pod};
use serde_json::json;
use std::time::{Duration, Instant};

const RUNBOOK: &str = include_str!("../../../../../../../docs/runbooks/tiered-storage.md");

/// Makes a mistake, waits until the status has its cause, and corrects it.
fn stops_at_one_broker(
    cluster: &TieredCluster<'_>,
    cause: &str,
    mistake: impl FnOnce() -> Result<()>,
    correction: impl FnOnce() -> Result<()>,
) -> Result<()> {
    let before = cluster.processes()?;
    mistake()?;

    let halted = cluster
        .context
        .wait_until(&format!("the restart halts for {cause}"), 2 * TIMEOUT, || {
            let message = cluster.kafka.status("conditions[?(@.type==\"Stalled\")].message")?;
            ensure!(
                message.contains(cause),
                "{message}; {}",
                cluster.kafka.status("nextAction")?
            );
            println!("          {message}");
            Ok(Some(()))
        });
    let restarted = cluster.restarted(&before)?;

    let broken = cluster.processes()?;
    correction()?;
    cluster.wait_restarted(&broken, 1)?;
    halted?;

    ensure!(restarted.len() == 1, "{restarted:?} have restarted");
    Ok(())
}

pub fn wrong_key(cluster: &TieredCluster<'_>) -> Result<()> {
    let patch = json!({"stringData": {"AWS_SECRET_ACCESS_KEY": "wrong"}}).to_string();
    stops_at_one_broker(
        cluster,
        "from the bucket",
        || {
            cluster
                .kafka
                .kubectl(&["patch", "secret", KEYS, "-p", &patch])
                .map(drop)
        },
        || server_pod::s3_keys(cluster.context, NAMESPACE, KEYS),
    )
}

pub fn wrong_plugin(cluster: &TieredCluster<'_>) -> Result<()> {
    for (cause, edit) in [
        ("NoSuchManager", json!({"tieredStorage/className": "NoSuchManager"})),
        (
            "sha512",
            json!({"tieredStorage/plugin/archives/0/sha512": "1".repeat(128)}),
        ),
    ] {
        let correction = json!({"tieredStorage": cluster.storage.spec(CLUSTER)});
        stops_at_one_broker(
            cluster,
            cause,
            || cluster.kafka.edit(&edit),
            || cluster.kafka.edit(&correction),
        )?;
    }
    Ok(())
}

pub fn harmful_edits(cluster: &TieredCluster<'_>) -> Result<()> {
    let kafka = &cluster.kafka;
    let before = cluster.processes()?;

    for (edit, message) in [
        (
            json!({"tieredStorage": cluster.storage.spec("other")}),
            "makes any uploaded segments unreadable",
        ),
        (
            json!({"tieredStorage/config/fetch.chunk.cache.path": "/var/lib/kafka/data-0"}),
            "a plugin may empty it",
        ),
    ] {
        kafka.edit(&edit)?;
        let rejected = kafka.wait_status("nextAction", message);

        kafka.edit(&json!({"tieredStorage": cluster.storage.spec(CLUSTER)}))?;
        cluster.wait_ready()?;
        rejected?;
    }

    ensure!(cluster.restarted(&before)?.is_empty(), "a node has restarted");
    Ok(())
}

/// Nothing is due for upload, and the cache has the records that the operator has read so far.
pub fn outage_behind_cache(cluster: &TieredCluster<'_>) -> Result<()> {
    cluster.kafka.wait_status(HEALTH, "True")?;

    cluster.without_bucket(|| {
        cluster.wait_problem("from the bucket", Instant::now())?;
        cluster
            .kafka
            .plugin
            .expect("replace orders --node 101", 3, &["need the bucket"])
            .map(drop)
    })?;

    cluster.kafka.wait_status(HEALTH, "True")
}

pub fn outage(cluster: &TieredCluster<'_>) -> Result<()> {
    let kafka = &cluster.kafka;
    cluster.create_topic("live", 1, &tiered_config())?;
    kafka.wait_status(HEALTH, "True")?;
    let before = cluster.processes()?;

    let written = cluster.during("steady", "live", || {
        cluster.without_bucket(|| {
            let begun = Instant::now();
            kafka.wait_status("tieredStorage.problems", "can't upload live")?;
            kafka.wait_status(HEALTH, "False")?;
            println!(
                "          reported after {} s: {}",
                begun.elapsed().as_secs(),
                kafka.status("nextAction")?
            );

            let shortest_outage = Duration::from_mins(cluster.context.size::<1, 10>().into());
            std::thread::sleep(shortest_outage.saturating_sub(begun.elapsed()));

            kafka.wait_status("conditions[?(@.type==\"Ready\")].status", "True")?;
            kafka.wait_status("tieredStorage", "hoursUntilFull")?;
            diagnose(cluster)?;
            cluster
                .kafka
                .plugin
                .expect("replace orders --node 100 --yes", 3, &["bucket"])
                .map(drop)
        })?;

        let begun = Instant::now();
        kafka.wait_status(HEALTH, "True")?;
        println!("          healthy {} s after its return", begun.elapsed().as_secs());
        Ok(())
    })?;

    ensure!(cluster.restarted(&before)?.is_empty(), "a node has restarted");
    cluster.client("read", "live", written)?;
    cluster.delete_topic("live")
}

/// Runs the commands of the runbook while the only partition of `live` can't be uploaded.
fn diagnose(cluster: &TieredCluster<'_>) -> Result<()> {
    let mut printed = String::new();
    for command in documented::commands(RUNBOOK, "\n## Diagnose\n") {
        // Any broker may lead the partition.
        for broker in ["100", "101", "102"] {
            let command = command
                .replace("-n kafka", &format!("-n {NAMESPACE}"))
                .replace("100", broker);
            printed += &cluster.kafka.plugin.sh(&format!("{command} || true"))?;
        }
    }

    for part in ["can't upload live", "hoursUntilFull", "RemoteStorageException"] {
        ensure!(
            printed.contains(part),
            "the runbook's commands don't show {part:?}: {printed}"
        );
    }
    Ok(())
}
