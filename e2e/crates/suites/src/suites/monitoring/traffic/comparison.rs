//! The operator's defaults against a bare Kafka: the same image, TLS, login and replication, but Kafka's defaults, and no
//! exporter, probes or operator.
//!
//! On two cores, the compilers of the JVMs compete with the traffic for minutes, and the computer's speed drifts. So both
//! clusters run at the same time, and get the same warm-up. They take turns for their highest rates.

use super::cluster::{Cluster, METRICS_PORT, TIMEOUT, TOPIC};
use super::cpu;
use super::samples::{Sample, Samples};
use super::tools::{RECORDS, Tools};
use anyhow::{Result, bail, ensure};
use e2e_harness::{Context, resources};
use serde_json::json;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

pub const BARE_NAMESPACE: &str = "traffic-bare";

const TURNS: usize = 5;
/// It includes one scrape of each node, and three of the kubelet's readiness probes.
const LATENCY_SECONDS: u32 = 30;
/// After the traffic, the compilers go on for minutes, and take as much CPU time as the idle brokers.
const COMPILERS_SETTLE: Duration = Duration::from_mins(2);
const SCRAPE_INTERVAL: Duration = Duration::from_secs(30);

/// Removes the operator's tuning and limits. Without the variable, Kafka's script takes a heap of 1 GiB. The short DNS
/// cache only lets the restarted nodes find each other sooner.
const KAFKA_DEFAULTS: &str = r"
sed -i -E '/^(replica\.fetch|max\.connection|connections\.max|log\.cleaner|num\.)/d' /tmp/server.properties
unset KAFKA_HEAP_OPTS
export KAFKA_OPTS=-Djava.security.properties=/etc/kafka/operator/java.security";

pub fn run(context: &Context, samples: &mut Samples) -> Result<()> {
    let bare = start_bare(context)?;
    // The bare one's heap. `auto` gives it to a pod of 4Gi, and with half of it the collector runs twice as often.
    let ours = Cluster::start(context, 3, &json!({"jvm": {"heap": "1g"}}))?;
    while_scraping(&ours, || compare(&bare, &ours, samples))?;
    resources::clean(context, BARE_NAMESPACE)
}

fn start_bare(context: &Context) -> Result<Cluster<'_>> {
    let mut cluster = Cluster::start_in(context, BARE_NAMESPACE, 3, &json!({"monitoring": {"probe": false}}))?;
    cluster.restart_without_operator(KAFKA_DEFAULTS)?;
    cluster.abandon()?;
    elect_preferred_leaders(&cluster)?;
    Ok(cluster)
}

fn compare(bare: &Cluster<'_>, ours: &Cluster<'_>, samples: &mut Samples) -> Result<()> {
    let mut sides = [("bare", Tools::start(bare, "")?), ("ours", Tools::start(ours, "")?)];
    for (_, tools) in &sides {
        tools.warm_up(2 * RECORDS)?;
    }

    for _ in 0..TURNS {
        sides.reverse();
        for (subject, tools) in &sides {
            tools.measure_producer(RECORDS / 2, subject, samples)?;
            tools.measure_consumer(RECORDS, subject, samples)?;
        }
        for figure in ["produced", "consumed"] {
            samples.add_ratio_of_turn("ours", "bare", figure)?;
        }
    }

    // Readers have changed which code is hot, so the compilers begin again.
    for _ in 0..2 * TURNS {
        measure_together(&sides, |tools| tools.warm_up(RECORDS / 2).map(|()| Vec::new()), samples)?;
    }
    for _ in 0..TURNS {
        measure_together(&sides, |tools| tools.cpu_per_record(RECORDS / 2), samples)?;
        samples.add_ratio_of_turn("ours", "bare", "cpu_per_record")?;
        measure_together(&sides, |tools| tools.latency(LATENCY_SECONDS), samples)?;
        samples.add_ratio_of_turn("ours", "bare", "p99")?;
    }

    std::thread::sleep(COMPILERS_SETTLE);
    for _ in 0..TURNS {
        cpu::measure_idle(&[("bare", bare), ("ours", ours)], SCRAPE_INTERVAL, samples)?;
        samples.add_ratio_of_turn("ours", "bare", "idle_cpu")?;
    }

    let mut of_ours = sides.iter().filter(|(subject, _)| *subject == "ours");
    of_ours.try_for_each(|(_, tools)| measure_profiles(tools, samples))
}

/// Measures both sides at the same time. From one minute to the next, the same cluster's CPU time varies by a quarter,
/// and its p99 by a factor of two.
fn measure_together(
    sides: &[(&str, Tools<'_>); 2],
    measure: fn(&Tools<'_>) -> Result<Vec<Sample>>,
    samples: &mut Samples,
) -> Result<()> {
    let measured = std::thread::scope(|scope| {
        let clients = sides.each_ref().map(|(_, tools)| scope.spawn(move || measure(tools)));
        clients.map(|client| client.join().unwrap_or_else(|_| bail!("a measurement has crashed")))
    });

    for ((subject, _), all) in sides.iter().zip(measured) {
        samples.add_all(subject, all?);
    }
    Ok(())
}

/// After the restart, one broker would lead all partitions for five minutes.
fn elect_preferred_leaders(cluster: &Cluster<'_>) -> Result<()> {
    let admin = cluster.admin()?;
    cluster
        .context
        .wait_until("each broker leads its partitions", TIMEOUT, || {
            admin.tool(
                "kafka-leader-election.sh",
                "--election-type preferred --all-topic-partitions",
            )?;

            let partitions = admin.tool("kafka-topics.sh", &format!("--describe --topic {TOPIC}"))?;
            let is_even = (100..=102).all(|id| partitions.matches(&format!("Leader: {id}")).count() == 4);
            ensure!(is_even, "{partitions}");
            Ok(Some(()))
        })
}

fn measure_profiles(tools: &Tools<'_>, samples: &mut Samples) -> Result<()> {
    for profile in ["Balanced", "Throughput"] {
        tools.use_profile(profile)?;
        tools.measure_producer(2 * RECORDS, profile, samples)?;
        samples.add_ratio_of_turn(profile, "bare", "produced")?;
    }

    tools.use_profile("Latency")?;
    samples.add_all("Latency", tools.latency(LATENCY_SECONDS)?);
    Ok(())
}

fn while_scraping(cluster: &Cluster<'_>, measure: impl FnOnce() -> Result<()>) -> Result<()> {
    let (running, ended) = mpsc::channel();
    std::thread::scope(|scope| {
        let scraper = scope.spawn(move || scrape_until(cluster, &ended));
        let measured = measure();

        drop(running);
        let scrapes_result = scraper.join().unwrap_or_else(|_| bail!("the scraper has crashed"));
        measured.and(scrapes_result)
    })
}

/// Like Prometheus, it spreads its targets over the interval.
fn scrape_until(cluster: &Cluster<'_>, ended: &Receiver<()>) -> Result<()> {
    let distance = SCRAPE_INTERVAL / u32::try_from(cluster.nodes.len())?;
    for node in cluster.nodes.iter().cycle() {
        let start = Instant::now();
        cluster.scrape(node, METRICS_PORT, "")?;

        if ended.recv_timeout(distance.saturating_sub(start.elapsed())) == Err(RecvTimeoutError::Disconnected) {
            break;
        }
    }
    Ok(())
}
