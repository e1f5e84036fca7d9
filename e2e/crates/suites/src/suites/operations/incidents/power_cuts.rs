//! Brokers lose power. The test stops their processes, shortens their last segments, and kills them.

use super::advice;
use super::lost_volumes::follow_status;
use anyhow::{Result, ensure};
use e2e_harness::install;
use e2e_harness::ledger::{Ledger, Load};
use e2e_harness::setups::bounded_cluster::{BROKERS, BoundedCluster, CLUSTER, NAMESPACE, TIMEOUT, address, pod};
use e2e_harness::setups::power_loss::{CONTROLLER, lose_unflushed_ends, reboot, stop, write_future_record};
use e2e_harness::witness::Expected;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

const THREE_PARTITIONS: &str = "100:101:102,101:102:100,102:100:101";

/// Runs a shell command in the directory of each replica on the broker whose name matches the pattern.
fn in_replicas(cluster: &BoundedCluster<'_>, broker: i32, pattern: &str, line: &str) -> Result<String> {
    let each = format!("for replica in kafka-log/{pattern}; do [ ! -d $replica ] || (cd $replica && {line}); done");
    let outputs = [0, 1].map(|volume| cluster.in_volume(broker, volume, &each));
    let output: String = outputs.into_iter().collect::<Result<_>>()?;
    ensure!(!output.is_empty(), "broker {broker} has no replica {pattern}");
    Ok(output)
}

fn cut_in_half(cluster: &BoundedCluster<'_>, broker: i32, partition: &str) -> Result<()> {
    let line = "last=$(ls *.log | tail -1) && truncate -s $(($(stat -c %s $last) / 2)) $last && echo cut";
    in_replicas(cluster, broker, partition, line).map(drop)
}

fn all_pods() -> Vec<String> {
    BROKERS.into_iter().map(pod).chain([CONTROLLER.to_owned()]).collect()
}

fn wait_registered(cluster: &BoundedCluster<'_>, brokers: &[i32]) -> Result<()> {
    cluster
        .context
        .wait_until(&format!("the brokers {brokers:?} serve"), TIMEOUT, || {
            for broker in brokers {
                let ready = cluster.field(&format!("pod/{}", pod(*broker)), ".status.containerStatuses[0].ready")?;
                ensure!(ready == "true", "{}", cluster.status("nextAction")?);
            }
            Ok(Some(()))
        })
}

/// Also checks that all replicas have the same bytes, and deletes the topic.
fn expect_whole(cluster: &BoundedCluster<'_>, topic: &str, partitions: i32, records: u32) -> Result<()> {
    wait_registered(cluster, &BROKERS)?;
    cluster.expect_records(topic, records)?;
    cluster.wait_nothing_to_do()?;

    for partition in 0..partitions {
        let name = format!("{topic}-{partition}");
        let digests = BROKERS.map(|broker| in_replicas(cluster, broker, &name, "cat *.log | sha256sum"));
        let digests: BTreeSet<String> = digests.into_iter().collect::<Result<_>>()?;
        ensure!(digests.len() == 1, "the replicas of {name} differ");
    }
    cluster.delete_topic(topic)
}

/// Whichever broker leads last, it lacks records of one partition.
fn cut_one_partition_each(cluster: &BoundedCluster<'_>, pods: &[String], topic: &str) -> Result<()> {
    cluster.create_topic(topic, THREE_PARTITIONS, 2)?;
    cluster.write(topic, 6000)?;

    let _stopped = stop(cluster, pods)?;
    for (partition, broker) in (0..).zip(BROKERS) {
        cut_in_half(cluster, broker, &format!("{topic}-{partition}"))?;
    }
    reboot(cluster, pods)?;
    expect_whole(cluster, topic, 3, 6000)?;

    let log = cluster.kubectl(&["logs", &pod(100), "-c", "kafka"])?;
    for line in log.lines().filter(|line| line.starts_with("copied")) {
        println!("          {line}");
    }
    Ok(())
}

pub fn all_return(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    cut_one_partition_each(cluster, &all_pods(), "payments")
}

/// Whichever broker leads last, one of its logs has a hole with 11 MB of valid batches after it.
pub fn early_holes(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    let topics = BROKERS.map(|broker| format!("hole{broker}"));
    for topic in &topics {
        cluster.create_topic(topic, "100:101:102", 2)?;
        cluster.write(topic, 1200)?;
    }

    let _stopped = stop(cluster, &all_pods())?;
    for (topic, broker) in topics.iter().zip(BROKERS) {
        let line = "dd if=/dev/zero of=$(ls *.log) bs=4096 seek=250 count=1 conv=notrunc 2>&1";
        in_replicas(cluster, broker, &format!("{topic}-0"), line)?;
    }
    reboot(cluster, &all_pods())?;

    topics
        .iter()
        .try_for_each(|topic| expect_whole(cluster, topic, 1, 1200))
}

/// Only broker 100 has all records. A named pipe in the place of an index holds up its reading until the test opens it.
/// Each broker also has many other logs.
pub fn slow_disk(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    // Both delays together exceed the time after which a wait is reported, and with `--full` also its limit.
    let delay = Duration::from_secs(cluster.context.size::<45, 180>().into());
    let many_logs = u32::from(cluster.context.size::<200, 4000>());
    let index = "00000000000000000000.index";

    cluster.create_topic("slow", "101:102:100,102:101:100", 2)?;
    cluster.write("slow", 1000)?;
    create_many_logs(cluster, many_logs)?;

    let _stopped = stop(cluster, &all_pods())?;
    in_replicas(
        cluster,
        100,
        "slow-?",
        &format!("rm {index} && mkfifo -m 666 {index} && echo held"),
    )?;
    for broker in [101, 102] {
        cut_in_half(cluster, broker, "slow-?")?;
        damage_some_of_many_logs(cluster, broker)?;
    }
    reboot(cluster, &all_pods())?;

    let mut log = String::new();
    for partition in ["slow-0", "slow-1"] {
        std::thread::sleep(delay);
        cluster.wait_status("nextAction", "broker 100 hasn't answered the comparison of logs")?;
        advice::follow(cluster, "elect", "waits for 100")?;

        // Once Kafka has loaded thousands of logs, the kubelet has rotated these lines away.
        log = cluster.kubectl(&["logs", &pod(101), "-c", "kafka"])?;

        let release = format!("mv {index} pipe && timeout 60 tee pipe </dev/null && rm pipe && echo released");
        in_replicas(cluster, 100, partition, &release)?;
    }
    expect_whole(cluster, "slow", 2, 1000)?;

    // A consumer of thousands of partitions may need long for its first record.
    cluster.expect_records_with_timeout("wide", many_logs, Duration::from_secs(120))?;
    cluster.delete_topic("wide")?;

    // The container that has reported the wait had read all logs.
    for expected in [
        "logs read for the comparison: 0",
        "broker 100 is still reading its logs",
    ] {
        ensure!(
            log.contains(expected),
            "broker 101 hasn't logged {expected:?}: {log:.3000}"
        );
    }
    Ok(())
}

/// Each broker gets `count` logs, with about one record each.
fn create_many_logs(cluster: &BoundedCluster<'_>, count: u32) -> Result<()> {
    let topic = format!("--create --topic wide --partitions {count} --replication-factor 3");
    cluster.admin.tool_within(180, "kafka-topics.sh", &topic)?;

    let in_turns = "partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner";
    let options = format!("{in_turns} batch.size=0 delivery.timeout.ms=280000 --throughput -1");
    let printed = cluster.produce("wide", count, &options)?;
    ensure!(printed.contains(&format!("{count} records sent")), "{printed:.2000}");
    cluster.wait_nothing_to_do()
}

fn damage_some_of_many_logs(cluster: &BoundedCluster<'_>, broker: i32) -> Result<()> {
    for volume in [0, 1] {
        cluster.in_volume(
            broker,
            volume,
            "find kafka-log -path '*/wide-*0/*.log' -exec truncate -s -100 {} +",
        )?;
    }
    Ok(())
}

/// No disk has the newest records, and no operator has seen them.
pub fn without_operator(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    let _down = cluster
        .witness
        .expect(Expected::OperatorDown, "the operator is stopped during the power cut");

    cluster.create_topic("unseen", "100:101:102", 2)?;
    install::scale(cluster.context, 0)?;
    cluster.write("unseen", 1000)?;

    let _stopped = stop(cluster, &all_pods())?;
    for broker in BROKERS {
        cut_in_half(cluster, broker, "unseen-0")?;
    }
    reboot(cluster, &all_pods())?;
    wait_registered(cluster, &BROKERS)?;

    install::scale(cluster.context, 1)?;
    cluster.wait_status("nextAction", "may have lost the newest records of unseen-0")?;
    cluster.wait_nothing_to_do()?;
    cluster.delete_topic("unseen")
}

pub fn late_last_leader(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    cluster.create_topic("late", "100:101:102", 2)?;
    cluster.write("late", 1000)?;

    let mut first = cluster.freeze(100)?;
    let _second = cluster.freeze(101)?;
    let _last = cluster.freeze(102)?;
    first.go_on()?;
    reboot(cluster, &[pod(101)])?;
    wait_registered(cluster, &[100, 101])?;

    cut_in_half(cluster, 102, "late-0")?;
    reboot(cluster, &[pod(102)])?;
    expect_whole(cluster, "late", 1, 1000)
}

pub fn dead_machine(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    cluster.create_topic("dead", "100:101:102,101:102:100", 2)?;
    cluster.write("dead", 2000)?;

    let mut dead = cluster.freeze(100)?;
    let others = [pod(101), pod(102)];
    let _stopped = stop(cluster, &others)?;
    cut_in_half(cluster, 101, "dead-0")?;
    cut_in_half(cluster, 102, "dead-1")?;
    reboot(cluster, &others)?;

    let waits = ["broker 101 waits for 100", "broker 102 waits for 100"];
    println!("{}", cluster.plugin.eventually("elect orders", 3, &waits)?);
    cluster.wait_status("nextAction", "broker 100 hasn't answered the comparison of logs")?;

    let starts = ["broker 101 starts without 100", "broker 102 starts without 100"];
    println!(
        "{}",
        cluster.plugin.expect("elect orders --without 100 --yes", 0, &starts)?
    );

    wait_registered(cluster, &[101, 102])?;
    dead.go_on()?;
    expect_whole(cluster, "dead", 2, 2000)
}

/// Only the dead broker and the crashed one have replicas of `pair-0`.
pub fn crash_beside_dead_machine(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    cluster.create_topic("pair", "101:100", 1)?;
    cluster.write("pair", 500)?;

    let mut dead = cluster.freeze(100)?;
    let killed = Instant::now();
    cluster.kill_and_wait(101)?;
    println!(
        "          broker 101 was ready {} s after the kill",
        killed.elapsed().as_secs()
    );

    ensure_never_logged(cluster, 101, "the broker doesn't start")?;

    // The dead broker has left the ISR of `pair-0` while the minimum was in sync, so it isn't eligible.
    let _stopped = stop(cluster, &[pod(101)])?;
    reboot(cluster, &[pod(101)])?;
    wait_registered(cluster, &[101])?;
    ensure_never_logged(cluster, 101, "broker 100 may have records")?;

    dead.go_on()?;
    cluster.wait_nothing_to_do()?;
    cluster.expect_records("pair", 500)?;
    cluster.delete_topic("pair")
}

fn ensure_never_logged(cluster: &BoundedCluster<'_>, broker: i32, text: &str) -> Result<()> {
    let log = cluster.kubectl(&["logs", &pod(broker), "-c", "kafka"])?;
    let line = log.lines().find(|line| line.contains(text));
    ensure!(line.is_none(), "{line:?}");
    Ok(())
}

pub fn timestamps_out_of_order(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    let _unavailable = cluster
        .witness
        .expect(Expected::OtherPartitionsUnavailable, "dated-0 waits for an election");
    let _lost = cluster
        .witness
        .expect(Expected::OtherRecordsLost, "its last leader loses its volumes");

    cluster.create_topic("dated", "100:101:102", 2)?;
    write_future_record(cluster, "dated")?;

    // The first leader gets the longest log, with records that no other broker has.
    let mut followers = stop(cluster, &[pod(101)])?;
    let mut last = cluster.freeze(102)?;
    cluster.admin.set_bootstrap(address(100));
    cluster.produce("dated", 800, "acks=1 --throughput -1")?;
    let _deposed = cluster.freeze(100)?;
    followers.go_on()?;
    last.go_on()?;
    cluster.admin.set_bootstrap(address(101));
    cluster.write("dated", 500)?;

    let _intact = cluster.freeze(101)?;
    let _last = cluster.freeze(102)?;
    cluster.lose_volumes(102, &[0, 1])?;
    reboot(cluster, &[pod(100), pod(101)])?;
    cluster.admin.set_bootstrap(BROKERS.map(address).join(","));

    wait_registered(cluster, &[100, 101])?;
    let choice = ["100: 801 (epoch 0)", "--yes elects 101"];
    cluster.plugin.eventually("elect orders --topic dated", 0, &choice)?;
    follow_status(cluster)?;
    cluster.wait_status("dataLoss.message", "dated-0")?;
    expect_whole(cluster, "dated", 1, 501)
}

pub fn under_load(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    let load = Load {
        rate: 600,
        ..Load::new("cuts")
    };
    let ledger = Ledger::start(cluster.context, NAMESPACE, CLUSTER, load.in_batches())?;
    let pods = all_pods();

    let mut outages = Vec::new();
    for seed in 0..u8::try_from(cluster.context.size::<2, 20>())? {
        cluster.wait_nothing_to_do()?;
        ledger.wait_written(3000, TIMEOUT)?;
        let _stopped = stop(cluster, &pods)?;
        lose_unflushed_ends(cluster, &ledger, &BROKERS, seed)?;

        reboot(cluster, &pods)?;
        let returned = Instant::now();
        ledger.wait_written(600, TIMEOUT)?;
        outages.push(returned.elapsed().as_secs());
        wait_registered(cluster, &BROKERS)?;
    }

    let report = ledger.finish()?;
    let findings = &report.findings;
    println!("          seconds from the deletion of the pods until writes succeed: {outages:?}");
    println!(
        "          {} records acknowledged, {} lost",
        findings.acked, findings.lost
    );
    report.verdict()?;
    cluster.wait_nothing_to_do()
}

pub fn both_roles(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    cluster.replace(|context| BoundedCluster::start_with_both_roles(context, &["1Gi", "1Gi"]))?;

    cluster.create_topic("shared", THREE_PARTITIONS, 2)?;
    cluster.write("shared", 3000)?;
    let two = [pod(100), pod(101)];
    let _stopped = stop(cluster, &two)?;
    for broker in [100, 101] {
        cluster.delete_claim_of(broker, 1)?;
    }
    reboot(cluster, &two)?;
    expect_whole(cluster, "shared", 3, 3000)?;

    cut_one_partition_each(cluster, &BROKERS.map(pod), "payments")?;
    only_clean_node_has_all(cluster)
}

/// Its Kafka can't answer the two others, because it needs them for a quorum.
fn only_clean_node_has_all(cluster: &BoundedCluster<'_>) -> Result<()> {
    cluster.create_topic("clean", "100:101:102", 2)?;
    cluster.write("clean", 1000)?;

    cluster.kubectl(&["delete", "pod", &pod(102)])?;
    let crashed = [pod(100), pod(101)];
    let _stopped = stop(cluster, &crashed)?;
    for broker in [100, 101] {
        cut_in_half(cluster, broker, "clean-0")?;
    }
    reboot(cluster, &crashed)?;

    expect_whole(cluster, "clean", 1, 1000)?;

    // Otherwise its Kafka has waited a minute for a quorum, while the two others waited for its logs.
    let path = ".status.containerStatuses[?(@.name==\"kafka\")].restartCount";
    let restarts = cluster.field(&format!("pod/{}", pod(102)), path)?;
    ensure!(
        restarts == "0",
        "the container of node 102 has restarted {restarts} times"
    );
    Ok(())
}
