//! The ordinary incidents. Where plain Kafka needs a person, that person acts without delay.

use super::stage::{BURSTS, Guards, Stage};
use anyhow::{Result, anyhow, ensure};
use e2e_harness::setups::bounded_cluster::{BROKERS, BoundedCluster, NAMESPACE, TIMEOUT, pod};
use e2e_harness::setups::power_loss;
use serde_json::json;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

pub struct Incident {
    pub name: &'static str,
    pub play: fn(&Stage<'_>) -> Result<()>,
}

/// The kubelet delays each further restart of a container. So in this order, each process that is killed has a new pod.
pub const INCIDENTS: &[Incident] = &[
    Incident {
        name: "one_killed",
        play: |stage| stage.cluster.kill_and_wait(LEADER),
    },
    Incident {
        name: "machine_restarted",
        play: restart_machine,
    },
    Incident {
        name: "two_killed",
        play: kill_two,
    },
    Incident {
        name: "pod_deleted",
        play: |stage| delete_pod(stage, LEADER),
    },
    Incident {
        name: "killed_beside_dead_machine",
        play: kill_beside_dead_machine,
    },
    Incident {
        name: "machine_drained",
        play: drain,
    },
    Incident {
        name: "burst_at_85_percent",
        play: burst,
    },
    Incident {
        name: "second_volumes_full",
        play: fill_second_volumes,
    },
    Incident {
        name: "volume_added",
        play: add_volume,
    },
];

const LEADER: i32 = 100;

fn delete_pod(stage: &Stage<'_>, broker: i32) -> Result<()> {
    stage.cluster.kubectl(&["delete", "pod", &pod(broker)])?;
    stage.wait_ready(broker)
}

fn restart_machine(stage: &Stage<'_>) -> Result<()> {
    let pods = [pod(LEADER)];
    let _stopped = power_loss::stop(&stage.cluster, &pods)?;
    power_loss::reboot(&stage.cluster, &pods)
}

fn kill_two(stage: &Stage<'_>) -> Result<()> {
    let mut follower = stage.cluster.process(101)?;
    follower.kill()?;
    stage.cluster.kill_and_wait(LEADER)
}

fn kill_beside_dead_machine(stage: &Stage<'_>) -> Result<()> {
    let mut dead = stage.cluster.freeze(102)?;
    stage.cluster.kill_and_wait(LEADER)?;
    stage.cluster.witness.client(NAMESPACE)?.wait_until_working()?;
    dead.go_on()
}

/// All pods share one Kubernetes node, so only the leader's pod is evicted.
fn drain(stage: &Stage<'_>) -> Result<()> {
    let cluster = &stage.cluster;
    let node = cluster.field(&format!("pod/{}", pod(LEADER)), ".spec.nodeName")?;
    let selector = format!("--pod-selector=statefulset.kubernetes.io/pod-name={}", pod(LEADER));

    let drained = cluster.kubectl(&["drain", &node, &selector, "--delete-emptydir-data", "--timeout=3m"]);
    cluster.kubectl(&["uncordon", &node])?;
    drained.map(drop)
}

fn remove_ballast(stage: &Stage<'_>, volume: u8) -> Result<()> {
    for broker in BROKERS {
        stage.cluster.in_volume(broker, volume, "rm most")?;
    }
    Ok(())
}

fn burst(stage: &Stage<'_>) -> Result<()> {
    for broker in BROKERS {
        stage.cluster.leave_free(broker, 0, 149)?;
    }
    stage.cluster.write(BURSTS, 2000)?;

    // The operator reads the volumes at least once in this time.
    thread::sleep(Duration::from_mins(1));
    remove_ballast(stage, 0)
}

/// On both sides, the volumes may grow once writes have stopped: all volumes have failed, or `protectDisks` rejects writes.
fn fill_second_volumes(stage: &Stage<'_>) -> Result<()> {
    let cluster = &stage.cluster;
    let size = cluster.in_volume(LEADER, 1, "df -BM --output=size . | tail -1 | tr -d ' M'")?;
    let larger = format!("{}Mi", size.trim().parse::<u32>()? * 3 / 2);

    for broker in BROKERS {
        cluster.leave_free(broker, 1, 1)?;
    }

    // The producer takes up to 20 s to give up, and the person doesn't wait for that.
    let have_stopped = AtomicBool::new(false);
    thread::scope(|scope| {
        let producer = scope.spawn(|| burst_until(cluster, &have_stopped));
        let waited = cluster
            .context
            .wait_until("writes have stopped", TIMEOUT, || expect_no_writes(cluster).map(Some));
        have_stopped.store(true, Ordering::Relaxed);
        waited?;

        if stage.guards() == Guards::On {
            cluster.edit(&json!({"nodePools/1/storage/volumes/1/maxSize": larger}))?;
            cluster.wait_nothing_to_do_within(2 * TIMEOUT)?;
        } else {
            enlarge_and_restart_by_hand(stage, &larger)?;
        }
        producer
            .join()
            .map_err(|_| anyhow!("the producer's thread has panicked"))?
    })?;
    remove_ballast(stage, 1)
}

fn burst_until(cluster: &BoundedCluster<'_>, is_over: &AtomicBool) -> Result<()> {
    // With `acks=all`, chance would decide whether the last broker rejects the burst before its volume is full.
    let options = "acks=1 request.timeout.ms=3000 delivery.timeout.ms=10000 --throughput -1";
    while !is_over.load(Ordering::Relaxed) {
        cluster.produce(BURSTS, 300, options)?;
    }
    Ok(())
}

fn expect_no_writes(cluster: &BoundedCluster<'_>) -> Result<()> {
    if cluster.status("cause")? == "WritesDenied" {
        return Ok(());
    }
    for name in BROKERS.map(pod) {
        let log = cluster.kubectl(&["logs", &name, "-c", "kafka"])?;
        ensure!(
            log.contains("Stopping serving logs in dir"),
            "the volume of {name} works"
        );
    }
    Ok(())
}

fn enlarge_and_restart_by_hand(stage: &Stage<'_>, size: &str) -> Result<()> {
    let cluster = &stage.cluster;
    let patch = json!({"spec": {"resources": {"requests": {"storage": size}}}}).to_string();
    for broker in BROKERS {
        cluster.kubectl(&["patch", &cluster.claim(broker, 1)?, "-p", &patch])?;
    }

    for broker in BROKERS {
        cluster.context.wait_until("the volume has grown", TIMEOUT, || {
            let free = cluster.in_volume(broker, 1, "df -BM --output=avail . | tail -1 | tr -d ' M'")?;
            ensure!(free.trim().parse::<u32>()? > 50, "{free} MiB are free");
            Ok(Some(()))
        })?;
        delete_pod(stage, broker)?;
    }
    Ok(())
}

/// Without the operator, nothing renders the larger pods. So plain Kafka only gets the restarts that a new volume needs.
fn add_volume(stage: &Stage<'_>) -> Result<()> {
    let cluster = &stage.cluster;
    if stage.guards() == Guards::Off {
        for broker in BROKERS {
            delete_pod(stage, broker)?;
            stage.wait_in_sync()?;
        }
        return Ok(());
    }

    let last_pod = cluster.pod_uid(102)?;
    let volume = json!({"size": "256Mi", "storageClassName": "bounded"});
    cluster.edit(&json!({"nodePools/1/storage/volumes/-": volume}))?;
    cluster.wait_replaced(102, &last_pod)?;
    cluster.wait_nothing_to_do()
}
