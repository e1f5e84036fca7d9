//! A rolling restart must wait for a lagging follower, for a manual reassignment, and for a broker that recovers
//! its logs after an unclean stop. Each time it must report the reason, restart no other pod, and continue by itself.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::kafka_tools::Admin;
use e2e_harness::objects::Cluster;
use e2e_harness::setups::six_nodes::{CLUSTER, NAMESPACE, test_cluster};
use e2e_harness::test_cluster::pod_history;
use e2e_harness::{Context, Processes, Report, say};
use jiff::Timestamp;
use serde_json::json;
use std::thread::sleep;
use std::time::Duration;

/// Long enough for Kafka to fence a silent broker (`broker.session.timeout.ms`, 9 s), and to copy a replica.
const OUT: Duration = Duration::from_mins(2);
const SAID: Duration = Duration::from_mins(2);
/// Replication throttles in bytes per second.
const SLOW: u32 = 1_000;
const FAST: u32 = 100_000_000;
/// Path of the reassignment plan in the administrator's pod.
const PLAN: &str = "/tmp/moving.json";
/// Bytes per second that a broker may read from its volume while it recovers.
const READ_SLOWLY: u32 = 3_000_000;

pub fn run(context: &Context, report: &mut Report) {
    report.test(
        "a follower lags, and replicas are being moved: the roll waits for both",
        || lagging(context),
    );
    report.test("a broker recovers its logs: the roll waits and counts down", || {
        recovering(context)
    });
}

fn admin(context: &Context) -> Result<Admin<'_>> {
    test_cluster(context).start_admin(&format!("{CLUSTER}-brokers-100-0"))
}

/// Writes records of 1000 bytes with `acks=1`.
fn fill(admin: &Admin<'_>, topic: &str, records: u32) -> Result<()> {
    let load = format!("--topic {topic} --num-records {records} --record-size 1000 --throughput -1");
    let properties = "--command-property acks=1 enable.idempotence=false";
    admin
        .tool("kafka-producer-perf-test.sh", &format!("{load} {properties}"))
        .map(drop)
}

/// Waits until the rolling restart is blocked for this reason.
fn held(context: &Context, why: &str) -> Result<Cluster> {
    let held = test_cluster(context).wait_for(&format!("it waits: {why}"), SAID, |resource| {
        let reasons = resource.status.rollout_blocked_by();
        reasons.iter().any(|reason| reason.contains(why))
    })?;
    say(&format!("held: {:?}", held.status.rollout_blocked_by()));
    Ok(held)
}

/// Checks that no pod is replaced for 15 s.
fn nothing_goes(context: &Context, before: &pod_history::Pods) -> Result<()> {
    sleep(Duration::from_secs(15));
    let replaced = test_cluster(context).replaced_pods(before)?;
    ensure!(replaced.is_empty(), "replaced while it should wait: {replaced:?}");
    Ok(())
}

fn lagging(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);
    let admin = admin(context)?;
    let before = cluster.pod_uids()?;
    let since = Timestamp::now();

    cluster.under_load("lagging", |_| {
        throttled_follower(context, &admin)?;
        slow_move(&admin)?;

        let config = json!({"group.initial.rebalance.delay.ms": "2750"});
        let generation = cluster.change(&json!({"tuning": {"config": config}}))?;
        let before = lagging_broker_goes_first(context, &before)?;
        held(context, "lagging-0")?;
        nothing_goes(context, &before)?;

        freed_follower(&admin)?;
        held(context, "being reassigned: moving-0")?;
        nothing_goes(context, &before)?;

        end_move(context, &admin)?;
        cluster.wait_settled(generation).map(drop)
    })?;

    each_once(context, since, 3)?;

    for topic in ["lagging", "moving"] {
        admin.tool("kafka-topics.sh", &format!("--delete --topic {topic}"))?;
    }
    Ok(())
}

/// Its restart takes no in-sync replica from the topic `lagging`, and may cure it. Returns the pods after that.
fn lagging_broker_goes_first(context: &Context, before: &pod_history::Pods) -> Result<pod_history::Pods> {
    let cluster = test_cluster(context);
    let lagging = format!("{CLUSTER}-brokers-101-0");

    let after = context.wait_until("a broker has a new pod", 2 * SAID, || {
        let pods = cluster.pod_uids()?;
        Ok((pods.len() == before.len() && pods != *before).then_some(pods))
    })?;
    let names = pod_history::replaced(before, &after);
    ensure!(names == [lagging], "replaced first: {names:?}");
    Ok(after)
}

fn each_once(context: &Context, since: Timestamp, count: usize) -> Result<()> {
    let taken = test_cluster(context).evictions_by_pod(since)?;
    ensure!(
        taken.len() == count && taken.values().all(|times| *times == 1),
        "pods taken away: {taken:?}"
    );
    Ok(())
}

/// Makes broker 101 lag: it is paused while records are written, and then replicates them very slowly. Kafka
/// throttles only replicas that aren't in sync.
fn throttled_follower(context: &Context, admin: &Admin<'_>) -> Result<()> {
    let topic =
        "--create --topic lagging --replica-assignment 100:101:102 --config follower.replication.throttled.replicas=*";
    admin.tool("kafka-topics.sh", topic)?;
    let rate = format!(
        "--alter --entity-type brokers --entity-name 101 --add-config follower.replication.throttled.rate={SLOW}"
    );
    admin.tool("kafka-configs.sh", &rate)?;
    let mut paused = Processes::of(context, NAMESPACE, &[&format!("{CLUSTER}-brokers-101-0")])?;
    paused.stop()?;
    context.wait_until("the follower leaves the ISR", OUT, || {
        let under = admin.tool("kafka-topics.sh", "--describe --under-replicated-partitions")?;
        Ok(under.contains("Topic: lagging").then_some(()))
    })?;
    fill(admin, "lagging", 20_000)?;
    paused.go_on()
}

fn freed_follower(admin: &Admin<'_>) -> Result<()> {
    let rate = "--alter --entity-type brokers --entity-name 101 --delete-config follower.replication.throttled.rate";
    admin.tool("kafka-configs.sh", rate)?;
    let throttled =
        "--alter --entity-type topics --entity-name lagging --delete-config follower.replication.throttled.replicas";
    admin.tool("kafka-configs.sh", throttled).map(drop)
}

/// Moves a replica slowly with Kafka's own tool. The topic needs only one in-sync replica, so that only the
/// reassignment blocks the restart.
fn slow_move(admin: &Admin<'_>) -> Result<()> {
    let topic = "--create --topic moving --replica-assignment 100:101 --config min.insync.replicas=1";
    admin.tool("kafka-topics.sh", topic)?;
    fill(admin, "moving", 20_000)?;
    let plan = json!({"version": 1, "partitions": [{"topic": "moving", "partition": 0, "replicas": [100, 102]}]});
    admin.write(PLAN, &plan.to_string())?;
    reassign(admin, &format!("--execute --throttle {SLOW}"))
}

fn end_move(context: &Context, admin: &Admin<'_>) -> Result<()> {
    reassign(admin, &format!("--execute --additional --throttle {FAST}"))?;
    context.wait_until("the replica has moved", OUT, || {
        let moving = admin.tool("kafka-reassign-partitions.sh", "--list")?;
        Ok(moving.contains("No partition reassignments found").then_some(()))
    })?;
    // Removes the throttles. This may need several attempts, because the restart continues and may affect the broker
    // that the tool asks.
    context.wait_until("the throttles are taken back", OUT, || {
        reassign(admin, "--verify").map(Some)
    })
}

fn reassign(admin: &Admin<'_>, arguments: &str) -> Result<()> {
    let file = format!("--reassignment-json-file {PLAN}");
    admin
        .tool("kafka-reassign-partitions.sh", &format!("{file} {arguments}"))
        .map(drop)
}

/// Kills broker 101 with 240 MB of unflushed records, and makes it read them slowly after its restart.
fn recovering(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);
    let admin = admin(context)?;
    let topic = "--create --topic recovery --partitions 60 --replication-factor 3";
    admin.tool("kafka-topics.sh", topic)?;
    // In parts, because a tool may run for a minute.
    for _ in 0..8 {
        fill(&admin, "recovery", 30_000)?;
    }
    cluster.wait_settled(cluster.generation()?)?;
    let before = cluster.pod_uids()?;
    let since = Timestamp::now();

    cluster.under_load("recovering", |_| {
        let disk = SlowDisk::of(context, &format!("{CLUSTER}-brokers-101-0"))?;
        disk.killed()?;

        let generation = cluster.request_restart()?;
        let counted = counted_down(context)?;
        say(&format!("logs left to recover: {counted:?}"));
        let replaced = cluster.replaced_pods(&before)?;
        ensure!(replaced.is_empty(), "replaced while it should wait: {replaced:?}");

        disk.read_at(0)?;
        cluster.wait_settled(generation).map(drop)
    })?;

    each_once(context, since, before.len())?;
    admin.tool("kafka-topics.sh", "--delete --topic recovery").map(drop)
}

/// Two different numbers of remaining logs in the status. The second one is smaller.
fn counted_down(context: &Context) -> Result<[u64; 2]> {
    let first = logs_left(&held(context, "recovers its logs after an unclean stop")?);
    let first = first.context("the roll says how many logs are left")?;
    let later = test_cluster(context).wait_for("fewer logs are left", SAID, |resource| {
        logs_left(resource).is_some_and(|left| left < first)
    })?;
    Ok([first, logs_left(&later).unwrap_or_default()])
}

/// Parses the number in `broker 101 recovers its logs after an unclean stop, 42 to go`.
fn logs_left(resource: &Cluster) -> Option<u64> {
    resource.status.rollout_blocked_by().iter().find_map(|text| {
        let left = text.strip_suffix(" to go")?.rsplit_once(' ')?.1;
        left.parse().ok()
    })
}

/// The volume of one broker, whose files this machine caches.
struct SlowDisk<'a> {
    context: &'a Context,
    pod: String,
    uid: String,
    folder: String,
}

impl<'a> SlowDisk<'a> {
    fn of(context: &'a Context, pod: &str) -> Result<Self> {
        let cluster = test_cluster(context);
        let uid = ["-n", NAMESPACE, "get", "pod", pod, "-o", "jsonpath={.metadata.uid}"];
        let claim = "jsonpath={.spec.volumes[?(@.name==\"data-0\")].persistentVolumeClaim.claimName}";
        let claim = cluster.kubectl(&["get", "pod", pod, "-o", claim])?;
        Ok(Self {
            context,
            pod: pod.to_owned(),
            uid: context.kubectl(&uid)?,
            folder: cluster.claim_folder(&claim)?,
        })
    }

    /// Kills the broker's process. The next one in the same pod finds no cached files, and can only read slowly.
    fn killed(&self) -> Result<()> {
        self.context.sh("sync")?;
        let started = self.started()?;
        Processes::of(self.context, NAMESPACE, &[&self.pod])?.kill()?;
        let forget = "dd if=\"$file\" iflag=nocache count=0 status=none";
        let line = format!("for file in $(find {} -name '*.log'); do {forget}; done", self.folder);
        self.context.sh(&line)?;
        self.context
            .wait_until("another process of the broker runs", SAID, || {
                let now = self.started()?;
                Ok((!now.is_empty() && now != started).then_some(()))
            })?;
        self.read_at(READ_SLOWLY)
    }

    /// Limits how fast the pod's containers can read from the volume's device, in bytes per second. 0 means no limit.
    fn read_at(&self, bytes: u32) -> Result<()> {
        let device = format!("$(stat -c %Hd:%Ld {})", self.folder);
        let found = format!(
            "find /sys/fs/cgroup -path '*pod{}*' -name blkio.throttle.read_bps_device",
            self.uid.replace('-', "[-_]")
        );
        let line = format!("for file in $({found}); do echo {device} {bytes} > $file; echo $file; done");
        let limited = self.context.sh(&line)?;
        ensure!(!limited.trim().is_empty(), "no control group of {}", self.pod);
        Ok(())
    }

    /// Start time of the running container. Empty if none runs.
    fn started(&self) -> Result<String> {
        let at = "jsonpath={.status.containerStatuses[0].state.running.startedAt}";
        self.context
            .kubectl(&["-n", NAMESPACE, "get", "pod", &self.pod, "-o", at])
    }
}

impl Drop for SlowDisk<'_> {
    fn drop(&mut self) {
        // If the limit is already removed, this changes nothing. An error is less important than the test's own.
        let _ = self.read_at(0);
    }
}
