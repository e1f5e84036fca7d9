//! The nodes of the cluster, and records that must survive an outage.

use anyhow::{Result, ensure};
use e2e_harness::TestCluster;
use e2e_harness::kafka_tools::Admin;
use std::time::Duration;

pub const TIMEOUT: Duration = Duration::from_mins(4);
pub const PODS: [&str; 3] = ["orders-nodes-0-0", "orders-nodes-1-0", "orders-nodes-2-0"];
const RECORDS: u32 = 900;

/// Creates a topic with records in three partitions.
pub fn with_records<'a>(cluster: TestCluster<'a>, topic: &str) -> Result<Admin<'a>> {
    let [first, ..] = PODS;
    let admin = cluster.start_admin(first)?;
    admin.tool("kafka-topics.sh", &format!("--create --topic {topic} --partitions 3"))?;

    let settings = "acks=all partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner";
    let load = format!("--num-records {RECORDS} --record-size 100 --throughput -1 --command-property {settings}");
    let printed = admin.tool("kafka-producer-perf-test.sh", &format!("--topic {topic} {load}"))?;
    ensure!(printed.contains(&format!("{RECORDS} records sent")), "{printed}");
    Ok(admin)
}

pub fn expect_records(admin: &Admin<'_>, topic: &str) -> Result<()> {
    let options = format!("--from-beginning --max-messages {RECORDS} --timeout-ms 40000");
    let found = admin.tool(
        "kafka-console-consumer.sh",
        &format!("--topic {topic} {options} 2>/dev/null | wc -l"),
    )?;
    ensure!(
        found.trim() == RECORDS.to_string(),
        "{} of {RECORDS} records are readable",
        found.trim()
    );
    Ok(())
}

/// Waits until a field of the status contains `text`.
pub fn wait_status(cluster: TestCluster<'_>, path: &str, text: &str) -> Result<()> {
    cluster
        .context
        .wait_until(&format!("status.{path} has {text:?}"), TIMEOUT, || {
            let value = cluster.status(path)?;
            ensure!(
                value.contains(text),
                "it is {value:?}; {}",
                cluster.status("nextAction")?
            );
            Ok(Some(()))
        })
}
