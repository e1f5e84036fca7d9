//! Which restarts of the only replica are reported as a loss.

use super::fixture::{TIMEOUT, TestCluster};
use anyhow::{Result, ensure};
use serde_json::json;

/// Unlike `TestCluster::settle`, this acknowledges nothing.
fn expect_no_loss(cluster: &TestCluster<'_>, topic: &str) -> Result<()> {
    cluster
        .context
        .wait_until("the cluster is settled", TIMEOUT, || cluster.ensure_settled().map(Some))?;
    cluster.expect_records(topic, 500)?;

    let loss = cluster.status("dataLoss.message")?;
    ensure!(loss.is_empty(), "{loss}");
    cluster.delete_topic(topic)
}

pub fn added_volume(cluster: &mut TestCluster<'_>) -> Result<()> {
    cluster.create_topic("roomy", "100", 1)?;
    cluster.write("roomy", 500)?;

    let uid = cluster.pod_uid(100)?;
    cluster.edit(&json!({"nodePools/1/storage/volumes/-": {"size": "1Gi", "storageClassName": "bounded"}}))?;
    cluster.wait_replaced(100, &uid)?;
    expect_no_loss(cluster, "roomy")
}

pub fn killed_process(cluster: &mut TestCluster<'_>) -> Result<()> {
    cluster.create_topic("kept", "100", 1)?;
    cluster.write("kept", 500)?;

    cluster.kill_and_wait(100)?;
    expect_no_loss(cluster, "kept")
}
