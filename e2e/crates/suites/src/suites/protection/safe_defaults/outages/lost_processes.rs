//! All nodes crash, and two of three lose their disks.

use super::fixture::{PODS, TIMEOUT, expect_records, wait_status, with_records};
use anyhow::{Result, ensure};
use e2e_harness::objects::Cluster;
use e2e_harness::plugin::Plugin;
use e2e_harness::{Processes, TestCluster, say};

const FULLY_REPLICATED: &str = r#"conditions[?(@.type=="FullyReplicated")].status"#;
const QUORUM_HEALTHY: &str = r#"conditions[?(@.type=="QuorumHealthy")].status"#;

pub fn killed_together(cluster: TestCluster<'_>) -> Result<()> {
    const TOPIC: &str = "outages-killed";
    let admin = with_records(cluster, TOPIC)?;

    Processes::of(cluster.context, cluster.namespace, &PODS)?.kill()?;
    cluster.wait_for("the operator notices it", TIMEOUT, |resource| {
        !resource.has_nothing_to_do()
    })?;
    wait_until_whole(cluster)?;
    expect_records(&admin, TOPIC)?;

    let logs = PODS.map(|pod| cluster.kubectl(&["logs", pod, "-c", "kafka"]));
    let logs = logs.into_iter().collect::<Result<String>>()?;
    ensure!(
        logs.to_lowercase().contains("unclean"),
        "Kafka has held no unclean election"
    );

    let reported = cluster.status("dataLoss.message")?;
    ensure!(reported.is_empty(), "{reported}");
    Ok(())
}

pub fn one_disk_left(cluster: TestCluster<'_>) -> Result<()> {
    const TOPIC: &str = "outages-survivor";
    let admin = with_records(cluster, TOPIC)?;
    let plugin = Plugin::install(cluster.context, cluster.namespace)?;

    // Both fail at the same moment, so the metadata still has them in sync.
    let [_, lost @ ..] = PODS;
    let mut processes = Processes::of(cluster.context, cluster.namespace, &lost)?;
    processes.stop()?;
    for pod in lost {
        let claim = format!("data-0-{pod}");
        cluster.context.delete_claim(cluster.namespace, cluster.name, &claim)?;
    }
    cluster.kubectl(&[&["delete", "pod", "--grace-period=1"], &lost[..]].concat())?;
    wait_status(cluster, "cause", "QuorumLost")?;

    let command = format!("quorum {}", cluster.name);
    let flags = "--go-on-with 0 --accept-metadata-loss";
    plugin.eventually(&command, 0, &[flags])?;
    plugin.eventually(&format!("{command} {flags}"), 0, &["requested"])?;

    wait_until_whole(cluster)?;
    expect_records(&admin, TOPIC)?;

    // The survivor has a new pod, and nobody knows what the lost disks had.
    let reported = cluster.status("dataLoss.message")?;
    say(&format!("the status says: {reported:.200}"));
    ensure!(!reported.contains("has lost"), "{reported}");
    cluster.request("acknowledge-data-loss")?;
    cluster
        .wait_for("the operator has nothing to do", TIMEOUT, Cluster::has_nothing_to_do)
        .map(drop)
}

fn wait_until_whole(cluster: TestCluster<'_>) -> Result<()> {
    wait_status(cluster, QUORUM_HEALTHY, "True")?;
    wait_status(cluster, "brokers", "3/3")?;
    wait_status(cluster, FULLY_REPLICATED, "True")
}
