//! Brokers that fail, and the restarts that repair them.

use anyhow::{Result, ensure};
use e2e_harness::resources::{SHORT_CANARY_SOAK, SMALL_JVM};
use e2e_harness::setups::bounded_cluster::{BROKERS, BoundedCluster, NAMESPACE, pod};
use e2e_harness::witness::Expected;
use serde_json::json;
use std::time::{Duration, Instant};

pub fn two_failed_volumes(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    // A new cluster, because the two brokers must share no partition. The witness's would be one, so it joins later.
    cluster.witness.leave()?;
    *cluster = BoundedCluster::start(cluster.context, 3, &["1Gi", "1Gi"])?;
    cluster.create_topic("spread", "100:101,100:101,100:102,100:102", 1)?;
    cluster.write("spread", 1000)?;

    for broker in [101, 102] {
        cluster.in_volume(broker, 1, "chmod 000 kafka-log")?;
    }
    cluster.wait_status("brokers", "1/3")?;
    for broker in [101, 102] {
        cluster.in_volume(broker, 1, "chmod 770 kafka-log")?;
    }

    cluster.restart(101)?;
    cluster.restart(102)?;
    cluster.wait_nothing_to_do()?;
    cluster.expect_records("spread", 1000)?;
    cluster.delete_topic("spread")
}

pub fn second_volumes_full(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    let _unavailable = cluster.witness.expect(
        Expected::OtherPartitionsUnavailable,
        "the full volumes may have replicas of other topics only",
    );

    // After moves, each broker has other replicas on that volume, and the guards may then allow no restart at all.
    // If the operator read the volumes in the seconds before the writes, `protectDisks` would keep them from running full.
    let spec = json!({"capacity": {"protectDisks": false}, "tuning": {"jvm": {"options": SMALL_JVM}}});
    cluster.replace(|context| BoundedCluster::start_with(context, 3, &["1Gi", "1Gi"], &spec))?;
    cluster.create_topic("burst", &["100:101:102"; 12].join(","), 1)?;
    cluster.write("burst", 500)?;
    for broker in BROKERS {
        cluster.leave_free(broker, 1, 1)?;
    }
    let gives_up_soon = "request.timeout.ms=5000 delivery.timeout.ms=30000 --throughput -1";
    cluster.produce("burst", 3000, gives_up_soon)?;
    cluster.wait_status("brokers", "0/3")?;

    // A single idle wait of the operator or of a starting broker would take as long.
    let timeout = Duration::from_mins(5);
    let begun = Instant::now();
    cluster.edit(&json!({"nodePools/1/storage/volumes/1/maxSize": "2Gi"}))?;
    cluster.wait_nothing_to_do_within(timeout)?;
    println!("          done {} s after the edit", begun.elapsed().as_secs());

    let records = cluster.count("burst")?;
    ensure!(records >= 500, "only {records} records are readable");
    for broker in BROKERS {
        cluster.in_volume(broker, 1, "rm most")?;
    }
    cluster.delete_topic("burst")
}

pub fn hanging_broker(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    let _process = cluster.freeze(100)?;
    let advice = cluster
        .wait_status("nextAction", "--node 100")
        .inspect_err(|error| println!("          {error}"));

    // This is what a controller stores when it loses an election.
    let file = "kafka-log/__cluster_metadata-0/quorum-state";
    cluster.in_volume(
        100,
        0,
        &format!("sed -i 's/\"votedId\":-1/\"votedId\":100/' {file} && grep votedId.:100 {file}"),
    )?;
    let uid = cluster.pod_uid(100)?;
    cluster.plugin.expect("restart orders --node 100", 0, &["requested"])?;
    cluster.wait_replaced(100, &uid)?;
    cluster.wait_nothing_to_do()?;
    advice
}

pub fn crashing_canary(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    cluster.use_default_canary_soak()?;
    let second = cluster.pod_uid(101)?;
    let third = cluster.pod_uid(102)?;
    cluster.edit(&json!({"nodePools/1/resources/limits/memory": "2900Mi"}))?;
    cluster.wait_replaced(101, &second)?;

    cluster.process(100)?.kill()?;
    cluster.wait_status("rollout.phase", "Halted")?;
    cluster.wait_status("nextAction", "node 100")?;
    cluster.wait_status("brokers", "3/3")?;

    cluster
        .edit(&json!({"nodePools/1/resources/limits/memory": "3Gi", "maintenance/canarySoak": SHORT_CANARY_SOAK}))?;
    cluster.wait_nothing_to_do()?;
    ensure!(cluster.pod_uid(102)? == third, "{} was restarted", pod(102));
    Ok(())
}

pub fn halt_beside_failed_volume(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    let _unavailable = cluster.witness.expect(
        Expected::OtherPartitionsUnavailable,
        "the failed volume may have replicas of other topics only",
    );

    cluster.use_default_canary_soak()?;
    cluster.create_topic("shared", &["100:101:102"; 6].join(","), 2)?;
    cluster.write("shared", 1000)?;

    let canary = cluster.pod_uid(100)?;
    cluster.edit(&json!({"nodePools/1/resources/limits/memory": "2900Mi"}))?;
    cluster.wait_replaced(100, &canary)?;
    cluster.wait_status("rollout.soakingSince", "T")?;

    cluster.in_volume(101, 1, "chmod 000 kafka-log")?;
    cluster.process(100)?.kill()?;
    cluster.wait_status("nextAction", "also, restarts are halted")?;
    cluster.in_volume(101, 1, "chmod 770 kafka-log")?;

    // This request has to wait for the repair of 101, and must still count afterwards.
    let canary = cluster.pod_uid(100)?;
    let request = "productionkafka.dev/restart=true";
    let annotate = ["-n", NAMESPACE, "annotate", "pod", &pod(100), request];
    cluster.context.kubectl(&annotate)?;
    cluster.wait_status("nextAction", "the requested restart of node 100 is blocked")?;

    cluster.wait_status("nextAction", "--node 101")?;
    cluster.restart(101)?;
    cluster.wait_replaced(100, &canary)?;

    cluster
        .edit(&json!({"nodePools/1/resources/limits/memory": "3Gi", "maintenance/canarySoak": SHORT_CANARY_SOAK}))?;
    cluster.wait_nothing_to_do()?;
    cluster.expect_records("shared", 1000)?;
    cluster.delete_topic("shared")
}
