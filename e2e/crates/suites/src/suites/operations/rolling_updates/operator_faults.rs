//! Rolling restarts while the operator is killed repeatedly, while other pods are killed, and while the operator
//! can't reach Kafka.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::ledger::{Ledger, Load};
use e2e_harness::objects::Pod;
use e2e_harness::setups::six_nodes::{CLUSTER, NAMESPACE, test_cluster};
use e2e_harness::test_cluster::{ROLLED, pod_history};
use e2e_harness::tools::operator_kills::{kill, leader};
use e2e_harness::{Context, Report, say};
use jiff::Timestamp;
use serde_json::json;
use std::thread::sleep;
use std::time::Duration;

/// Maximum number of kills during one rolling restart.
const KILLS: u32 = 6;
/// Each operator runs this much longer than the one before.
const LIFETIME_INCREMENT: Duration = Duration::from_millis(1_100);
/// Ports of the internal listeners: controllers and brokers.
const INTERNAL: &str = "9090,9091";

pub fn run(context: &Context, report: &mut Report) {
    report.test(
        "the operator is killed through a whole roll: the same roll goes on",
        || killed(context),
    );
    report.test("other pods are killed through a whole roll: it waits for each", || {
        disturbed(context)
    });
    report.test("cut off from Kafka, the operator restarts nothing and says so", || {
        cut_off(context)
    });
}

/// Restarts all six nodes while the operator is killed repeatedly, each time a little later after it became leader.
/// The next operator must wait until the Lease expires, so only a few kills fit into one rolling restart.
fn killed(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);
    let before = cluster.pod_uids()?;
    let since = Timestamp::now();

    let kills = cluster.under_load("killed", |_| {
        let generation = cluster.request_restart()?;
        let kills = killed_through(context, KILLS, || cluster.has_replaced_all(&before, generation))?;
        context.wait_until("the roll is over", ROLLED, || {
            Ok(cluster.has_replaced_all(&before, generation)?.then_some(()))
        })?;
        Ok(kills)
    })?;

    say(&format!("the operator was killed {kills} times"));
    ensure!(kills > 1, "the operator was killed {kills} times only");
    let taken = cluster.evictions_by_pod(since)?;
    ensure!(
        taken.len() == 6 && taken.values().all(|times| *times == 1),
        "pods taken away: {taken:?}"
    );
    Ok(())
}

/// Kills the leading operator until `over` returns true, but at most `most` times. Each one runs a little longer
/// than the one before. Returns the number of kills.
fn killed_through(context: &Context, most: u32, over: impl Fn() -> Result<bool>) -> Result<u32> {
    let mut kills: u32 = 0;
    while kills < most && !over()? {
        let leader = leader(context)?;
        sleep(Duration::from_millis(500) + LIFETIME_INCREMENT * kills);
        kill(context, &leader)?;
        kills += 1;
    }
    Ok(kills)
}

/// Kills another broker each time one restarts. With two of three brokers down, partitions are below their minimum
/// because of the test. The rolling restart may only continue when all are ready, and no acknowledged record may be
/// lost.
fn disturbed(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);
    let before = cluster.pod_uids()?;
    let since = Timestamp::now();
    let load = Load {
        rate: 1000,
        ..Load::new("disturbed")
    };
    let ledger = Ledger::start(context, NAMESPACE, CLUSTER, load)?;

    let generation = cluster.request_restart()?;
    let killed = kill_others(context, &before);
    let over = context.wait_until("the roll is over", ROLLED, || {
        Ok(cluster.has_replaced_all(&before, generation)?.then_some(()))
    });

    let report = ledger.finish()?;
    report.print_figures();
    let killed = killed?;
    over?;
    report.verdict()?;

    let evictions = cluster.evictions(since)?;
    for Away { pod, from, to } in killed {
        say(&format!("{pod} was killed and away until {to}"));
        let early = evictions.iter().find(|(_, at)| from < *at && *at < to);
        ensure!(early.is_none(), "evicted while {pod} was away: {early:?}");
    }
    Ok(())
}

/// A pod that was killed, and the time in which it wasn't ready.
struct Away {
    pod: String,
    from: Timestamp,
    to: Timestamp,
}

/// Kills another broker while one restarts, twice. The first one that is killed needs no restart of its own.
fn kill_others(context: &Context, before: &pod_history::Pods) -> Result<Vec<Away>> {
    let cluster = test_cluster(context);
    let mut old: Vec<&String> = before.keys().filter(|pod| pod.contains("-brokers-")).collect();
    let brokers = old.clone();
    let mut killed = Vec::new();
    for _ in 0..2 {
        let restarting = context.wait_until("the next broker has a new pod", ROLLED, || {
            let now = cluster.pod_uids()?;
            let is_new = |pod: &&String| now.get(*pod).is_some_and(|now| before.get(*pod) != Some(now));
            Ok(old.iter().copied().find(is_new))
        })?;

        let other = brokers.iter().copied().rfind(|pod| *pod != restarting);
        let pod = other.context("another broker")?;
        old.retain(|name| ![pod, restarting].contains(name));
        let from = Timestamp::now();
        cluster.kubectl(&["delete", "pod", pod, "--force", "--grace-period=0"])?;

        let to = context.wait_until("the killed broker is back", Duration::from_mins(3), || {
            let pod: Pod = context.get(NAMESPACE, &["pod", pod])?;
            Ok(pod.ready_since().filter(|since| *since > from))
        })?;
        let pod = pod.clone();
        killed.push(Away { pod, from, to });
    }
    Ok(killed)
}

fn cut_off(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);
    let before = cluster.pod_uids()?;
    let since = Timestamp::now();

    let mut wall = Wall::build(context)?;
    let config = json!({"group.initial.rebalance.delay.ms": "2500"});
    let generation = cluster.change(&json!({"tuning": {"config": config}}))?;
    let says = cluster.wait_for(
        "the status says that Kafka is out of reach",
        Duration::from_mins(2),
        |resource| {
            let reasons = resource.status.rollout_blocked_by();
            reasons.iter().any(|reason| reason.contains("reached"))
        },
    )?;

    sleep(Duration::from_secs(context.size::<20, 300>().into()));
    let replaced = cluster.replaced_pods(&before)?;
    ensure!(replaced.is_empty(), "replaced while cut off: {replaced:?}");
    ensure!(cluster.evictions_by_pod(since)?.is_empty(), "pods were taken away");
    say(&says.summary());

    wall.fall()?;
    cluster.wait_settled(generation)?;
    let replaced = cluster.replaced_pods(&before)?;
    ensure!(replaced.len() == 3, "replaced pods: {replaced:?}");
    Ok(())
}

/// Drops packets from the operator to Kafka, in the operator's own network namespace.
struct Wall<'a> {
    context: &'a Context,
    process: String,
    stands: bool,
}

impl<'a> Wall<'a> {
    fn build(context: &'a Context) -> Result<Self> {
        let process = context.wait_until("the operator runs", Duration::from_mins(1), || {
            let found = context.sh("pgrep -f '^/productionkafka run' | head -1")?;
            Ok(Some(found.trim().to_owned()).filter(|found| !found.is_empty()))
        })?;
        let wall = Self {
            context,
            process,
            stands: true,
        };
        wall.rule("-A").context("keep the operator from Kafka")?;
        Ok(wall)
    }

    fn rule(&self, verb: &str) -> Result<()> {
        let rule = format!("OUTPUT -p tcp -m multiport --dports {INTERNAL} -j DROP");
        let line = format!("nsenter -t {} -n iptables {verb} {rule}", self.process);
        self.context.sh(&line).map(drop)
    }

    fn fall(&mut self) -> Result<()> {
        self.stands = false;
        self.rule("-D")
    }
}

impl Drop for Wall<'_> {
    fn drop(&mut self) {
        if self.stands {
            // Fails if the operator's process has ended, and its network namespace with it.
            let _ = self.rule("-D");
        }
    }
}
