//! Plays `e2e/inputs/kafka-rules.txt` on real Kafka.

use super::fixture::{BROKERS, TIMEOUT, TestCluster, address, pod};
use crate::harness::Processes;
use crate::witness::Expected;
use anyhow::{Context as _, Result, ensure};
use local_cluster::build::ledger;
use local_cluster::paths;
use std::collections::BTreeMap;
use std::time::Duration;

const JAR: &str = "/tmp/ledger.jar";
const TOPIC: &str = "rules";

pub fn agree(cluster: &mut TestCluster<'_>) -> Result<()> {
    let _unavailable = cluster.witness.expect(
        Expected::OtherPartitionsUnavailable,
        "the table stops both replicas of rules-0",
    );
    let _lost = cluster
        .witness
        .expect(Expected::OtherRecordsLost, "the table erases the records of rules-0");

    let table = std::fs::read_to_string(paths::repository().join("e2e/inputs/kafka-rules.txt"))?;
    cluster.admin.put(&ledger::jar()?.to_string_lossy(), JAR)?;
    // The table leaves this broker alone.
    cluster.admin.set_bootstrap(address(102));

    let mut frozen = BTreeMap::new();
    for (step, expected) in table.lines().filter_map(|line| line.split_once(" | ")) {
        let answer = play(cluster, step.trim(), &mut frozen)?;
        if expected == "rejected" {
            ensure!(answer.trim() == expected, "Kafka has accepted `{step}`");
            continue;
        }
        cluster
            .context
            .wait_until(&format!("`{step}` gives {expected}"), TIMEOUT, || {
                let state = request(cluster, "describe")?;
                ensure!(state.trim() == expected, "{state}");
                Ok(Some(()))
            })?;
    }

    cluster.admin.set_bootstrap(BROKERS.map(address).join(","));
    cluster.wait_status("dataLoss.message", "rules-0 (offsets 0 to 99)")?;
    cluster.request("acknowledge-data-loss")?;
    cluster.delete_topic(TOPIC)?;
    cluster.settle()
}

fn request(cluster: &TestCluster<'_>, words: &str) -> Result<String> {
    cluster
        .admin
        .java(JAR, "-XX:TieredStopAtLevel=1 ledger.Partition", words)
}

fn play<'a>(cluster: &TestCluster<'a>, step: &str, frozen: &mut BTreeMap<i32, Processes<'a>>) -> Result<String> {
    let (verb, argument) = step.split_once(' ').unwrap_or((step, ""));
    let broker = || argument.parse::<i32>();

    match verb {
        "create" => cluster.create_topic(TOPIC, &argument.replace(',', ":"), 2)?,
        "write" => cluster.write(TOPIC, argument.parse()?)?,
        "freeze" => drop(frozen.insert(broker()?, cluster.freeze(broker()?)?)),
        "thaw" => drop(frozen.remove(&broker()?)),
        "crash" => {
            let broker = broker()?;
            frozen.remove(&broker).context("the broker is frozen")?.kill()?;
            cluster.context.wait_until("the broker is back", TIMEOUT, || {
                Ok(cluster.admin.brokers()?.contains(&broker).then_some(()))
            })?;
        }
        "wipe" => {
            cluster.lose_volumes(broker()?, &[0, 1])?;
            let pod = format!("pod/{}", pod(broker()?));
            cluster.context.wait_until("the new pod exists", TIMEOUT, || {
                cluster.annotate(&pod, "accept-data-loss", "true").map(Some)
            })?;
        }
        "cordon" => configure(cluster, broker()?, "--add-config 'cordoned.log.dirs=*'")?,
        "uncordon" => configure(cluster, broker()?, "--delete-config cordoned.log.dirs")?,
        _ => return request(cluster, step),
    }
    Ok(String::new())
}

fn configure(cluster: &TestCluster<'_>, broker: i32, change: &str) -> Result<()> {
    cluster
        .admin
        .tool("kafka-configs.sh", &format!("--alter --broker {broker} {change}"))?;
    // The controller learns of a cordon with the next heartbeat.
    std::thread::sleep(Duration::from_secs(4));
    Ok(())
}
