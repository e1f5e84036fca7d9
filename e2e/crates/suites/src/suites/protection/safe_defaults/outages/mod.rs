//! The cluster stays up, and comes back. The most destructive test is the last one.

mod full_disks;
mod lost_node;
mod lost_processes;

use super::{CLUSTER, NAMESPACE};
use anyhow::{Result, ensure};
use e2e_harness::kafka_tools::Admin;
use e2e_harness::{Context, Report, TestCluster};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_mins(4);
const PODS: [&str; 3] = ["orders-nodes-0-0", "orders-nodes-1-0", "orders-nodes-2-0"];
const RECORDS: u32 = 900;

pub fn tests(context: &Context, report: &mut Report) -> Result<()> {
    let cluster = TestCluster::new(context, NAMESPACE, CLUSTER);

    report.test(
        "outages: the operator may delete a mirror's pod, and evict only Kafka's",
        || lost_node::policy(cluster),
    );
    if !context.is_local() {
        report.skip(
            "outages",
            "they need the processes and the bounded volumes of the local cluster",
        );
        return Ok(());
    }

    report.test(
        "outages: no loss is reported after all processes are killed together",
        || lost_processes::killed_together(cluster),
    );
    report.test("outages: all records come back from one intact disk", || {
        lost_processes::one_disk_left(cluster)
    });
    full_disks::tests(context, report)
}

/// Creates a topic with records in three partitions.
fn with_records<'a>(cluster: TestCluster<'a>, topic: &str) -> Result<Admin<'a>> {
    let [first, ..] = PODS;
    let admin = cluster.start_admin(first)?;
    admin.tool("kafka-topics.sh", &format!("--create --topic {topic} --partitions 3"))?;

    let settings = "acks=all partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner";
    let load = format!("--num-records {RECORDS} --record-size 100 --throughput -1 --command-property {settings}");
    let printed = admin.tool("kafka-producer-perf-test.sh", &format!("--topic {topic} {load}"))?;
    ensure!(printed.contains(&format!("{RECORDS} records sent")), "{printed}");
    Ok(admin)
}

fn expect_records(admin: &Admin<'_>, topic: &str) -> Result<()> {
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
fn wait_status(cluster: TestCluster<'_>, path: &str, text: &str) -> Result<()> {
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
