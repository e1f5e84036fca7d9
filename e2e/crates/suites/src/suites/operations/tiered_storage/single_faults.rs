//! Each operation of the plugin fails, and hangs, for one partition. A hang is only reported after minutes, so the faults
//! overlap in time, but each has a topic of its own.

use super::fixture::{HEALTH, TieredCluster};
use anyhow::Result;
use e2e_harness::setups::bounded_cluster::{BROKERS, TIMEOUT};
use serde_json::json;
use std::time::Instant;

const MIB: u64 = 1 << 20;

struct Fault {
    /// As in `Faults.java`.
    operation: &'static str,
    mode: &'static str,
    broker: i32,
    problem: &'static str,
}

impl Fault {
    const fn new(operation: &'static str, mode: &'static str, broker: i32, problem: &'static str) -> Self {
        Self {
            operation,
            mode,
            broker,
            problem,
        }
    }

    fn topic(&self) -> String {
        format!("{}-{}", self.operation, self.mode)
    }

    /// Creates a topic with two partitions, of which the second has the fault.
    fn begin(&self, cluster: &TieredCluster<'_>) -> Result<()> {
        let Self {
            operation,
            mode,
            broker,
            ..
        } = *self;
        let topic = self.topic();
        let leader = if operation == "state" { 100 } else { broker };
        let retention = if operation == "delete" { 2 * MIB } else { 100 * MIB };
        cluster.in_broker(broker, &format!("touch /tmp/fault.{operation}.{topic}-1.{mode}"))?;

        let config = format!(
            "--config remote.storage.enable=true --config min.insync.replicas=1 --config segment.bytes={MIB} \
             --config local.retention.bytes={MIB} --config retention.bytes={retention}"
        );
        cluster.kafka.admin.tool(
            "kafka-topics.sh",
            &format!("--create --topic {topic} --replica-assignment {leader},{leader} {config}"),
        )?;
        cluster.client("transactions", &topic, 800)?;

        if operation == "state" {
            self.add_replica(cluster)?;
        }
        Ok(())
    }

    fn add_replica(&self, cluster: &TieredCluster<'_>) -> Result<()> {
        let topic = self.topic();
        cluster.context.wait_until("records are only remote", TIMEOUT, || {
            Ok((cluster.local_bytes(100, &topic)? < 5 * MIB).then_some(()))
        })?;

        let admin = &cluster.kafka.admin;
        let moves =
            json!({"version": 1, "partitions": [{"topic": topic, "partition": 1, "replicas": [100, self.broker]}]});
        admin.write("/tmp/moves.json", &moves.to_string())?;
        admin
            .tool(
                "kafka-reassign-partitions.sh",
                "--execute --additional --reassignment-json-file /tmp/moves.json",
            )
            .map(drop)
    }
}

/// The last one blocks a replica fetcher, and with it the creation of topics on its broker.
const FAULTS: [Fault; 8] = [
    Fault::new("copy", "fail", 100, "can't upload copy-fail-1,"),
    Fault::new("delete", "fail", 100, "can't delete expired segments of delete-fail,"),
    Fault::new(
        "state",
        "fail",
        101,
        "can't load the state of its new replica of state-fail-1,",
    ),
    Fault::new(
        "fetch",
        "fail",
        101,
        "can't read fetch-fail-1 from the bucket: Kafka answers",
    ),
    Fault::new(
        "index",
        "fail",
        102,
        "can't read index-fail-1 from the bucket: Kafka answers",
    ),
    Fault::new("copy", "hang", 100, "has uploaded nothing of copy-hang-1 for"),
    Fault::new(
        "delete",
        "hang",
        100,
        "has had expired segments of delete-hang to delete",
    ),
    Fault::new("state", "hang", 102, "state-hang-1 for 3 minutes"),
];

pub fn are_named(cluster: &TieredCluster<'_>) -> Result<()> {
    let named = begin_and_wait(cluster);

    for broker in BROKERS {
        cluster.in_broker(broker, "rm -f /tmp/fault.*")?;
    }
    named?;

    cluster.kafka.wait_status(HEALTH, "True")?;
    cluster.kafka.delete_topic("'.*-(fail|hang)'")
}

fn begin_and_wait(cluster: &TieredCluster<'_>) -> Result<()> {
    let mut begun = Vec::new();
    for fault in &FAULTS {
        begun.push(Instant::now());
        fault.begin(cluster)?;
    }

    for (fault, since) in FAULTS.iter().zip(begun) {
        cluster.wait_problem(fault.problem, since)?;
        if matches!(fault.operation, "fetch" | "index") {
            let_read_hang(cluster, fault)?;
        }
    }

    cluster
        .kafka
        .plugin
        .expect("replace orders --node 101", 3, &["need the bucket"])
        .map(drop)
}

/// The status has one failed read for each broker, so the same partition hangs after it has failed.
fn let_read_hang(cluster: &TieredCluster<'_>, fault: &Fault) -> Result<()> {
    let partition = format!("{}-1", fault.topic());
    let file = format!("/tmp/fault.{}.{partition}", fault.operation);

    cluster.in_broker(fault.broker, &format!("mv {file}.fail {file}.hang"))?;
    cluster.wait_problem(&format!("{partition} from the bucket: no records come"), Instant::now())?;

    cluster.in_broker(fault.broker, &format!("rm {file}.hang")).map(drop)
}
