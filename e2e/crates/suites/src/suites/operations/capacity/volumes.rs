//! Producers fill bounded volumes.

use super::application::{Application, Writes};
use anyhow::{Result, ensure};
use e2e_harness::setups::bounded_cluster::{BROKERS, BoundedCluster, TIMEOUT, pod};
use serde_json::json;
use std::time::Instant;

pub const SIZE: &str = "256Mi";
const MAX_SIZE: &str = "1200Mi";
const MAX_SIZE_PATH: &str = "nodePools/1/storage/volumes/0/maxSize";
const TOPIC: &str = "clicks";

/// A little more than three times the size, at 1 % of the largest size in 5 s.
const WRITES: Writes<'static> = Writes {
    topic: TOPIC,
    records: 81_000,
    per_second: 255,
};

/// Identifies the Kafka process of each broker.
fn processes(cluster: &BoundedCluster<'_>) -> Result<Vec<String>> {
    let process = |broker| {
        cluster.field(
            &format!("pod/{}", pod(broker)),
            ".status.containerStatuses[0].containerID",
        )
    };
    BROKERS.into_iter().map(process).collect()
}

pub fn grow(cluster: &BoundedCluster<'_>, application: &Application<'_>) -> Result<()> {
    let before = processes(cluster)?;
    cluster.edit(&json!({
        MAX_SIZE_PATH: MAX_SIZE,
        "security/authorization/prune": true,
    }))?;
    let generation = cluster.field("pk/orders", ".metadata.generation")?;
    cluster.create_topic(TOPIC, "100:101:102,101:102:100,102:100:101", 2)?;

    application.write(WRITES)?;
    println!("          {}", cluster.status("nodes[1].volumes")?);
    print!(
        "{}",
        cluster.kubectl(&["get", "events", "--field-selector=reason=VolumeResized"])?
    );

    ensure!(processes(cluster)? == before, "a broker has restarted");
    ensure!(
        cluster.field("pk/orders", ".metadata.generation")? == generation,
        "the spec was written"
    );
    Ok(())
}

pub fn protect(cluster: &BoundedCluster<'_>, application: &Application<'_>) -> Result<()> {
    let before = processes(cluster)?;
    let acls = cluster.admin.rights()?;

    application.start_writing(WRITES)?;
    cluster.wait_status(
        "conditions[?(@.type==\"CapacitySufficient\")].reason",
        "VolumeCannotGrow",
    )?;
    cluster.wait_status("cause", "WritesThrottled")?;

    // With the quota, the producer would need an hour for this.
    for broker in BROKERS {
        cluster.leave_free(broker, 0, 9)?;
    }
    cluster.wait_status("capacity.writes", "Denied")?;
    cluster.wait_status("nextAction", "maxSize")?;
    application.is_denied(TOPIC)?;

    application.read(TOPIC, 1_000)?;
    let offsets = cluster
        .admin
        .tool("kafka-consumer-groups.sh", "--describe --group reader")?;
    ensure!(offsets.contains(TOPIC), "the group has committed nothing: {offsets}");

    // By now, `prune` has had its turn.
    application.is_denied(TOPIC)?;
    println!(
        "          used: {} %",
        cluster.status("nodes[*].volumes[0].usedPercent")?
    );
    application.stop()?;

    let begun = Instant::now();
    cluster.edit(&json!({MAX_SIZE_PATH: "1600Mi"}))?;
    cluster.wait_status("capacity.writes", "Open")?;
    println!(
        "          writes are allowed {} s after the edit",
        begun.elapsed().as_secs()
    );
    application.write(Writes { records: 100, ..WRITES })?;

    ensure!(processes(cluster)? == before, "a broker has stopped");
    ensure!(cluster.admin.rights()? == acls, "the ACLs have changed");
    Ok(())
}

pub fn replace(cluster: &BoundedCluster<'_>) -> Result<()> {
    cluster.delete_topic(TOPIC)?;
    let grown = cluster.field(&cluster.claim(100, 0)?, ".status.capacity.storage")?;
    ensure!(grown != SIZE);

    let uid = cluster.pod_uid(102)?;
    cluster.lose_volumes(102, &[0])?;
    cluster.wait_replaced(102, &uid)?;
    cluster
        .context
        .wait_until("the new volume has the grown size", TIMEOUT, || {
            let size = cluster.field(&cluster.claim(102, 0)?, ".status.capacity.storage")?;
            ensure!(size == grown, "it has {size}, not {grown}");
            Ok(Some(()))
        })
}
