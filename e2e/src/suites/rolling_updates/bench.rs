//! Measures a rolling restart of three controllers and three brokers under load: the total time, each restart, and
//! the time between two restarts. All times come from the API server.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use jiff::Timestamp;

use super::{NAMESPACE, all_new, ask_for_restart, pod_history, start};
use crate::harness::audit::Entry;
use crate::harness::{Context, Figures, Measurement};
use crate::harness::{install, resources};
use crate::ledger::{Ledger, Load};

/// Each rolling restart has five intervals between restarts. Four give enough values for a 95th percentile.
const ROLLS: usize = 4;
/// The ledger's figures of how long producers wait for an acknowledgement.
const LATENCIES: [&str; 2] = ["produce_p99", "produce_max"];

pub fn run(context: &Context) -> Result<Vec<Measurement>> {
    let mut figures = Figures::default();
    resources::clean(context, NAMESPACE)?;
    start(context)?;

    for figure in without_restarts(context)? {
        figures.add(&format!("calm_{}", figure.name), figure.value, figure.unit);
    }
    let (mut whole, mut gaps, mut away) = (Vec::new(), Vec::new(), Vec::new());
    let (mut after_controller, mut after_broker) = (Vec::new(), Vec::new());
    let mut starved = Vec::new();
    let mut latencies: BTreeMap<String, Vec<f64>> = BTreeMap::new();
    for number in 0..ROLLS {
        let ledger = warm_load(context, &format!("roll-{number}"))?;
        let (since, before, begun) = (Timestamp::now(), pod_history::pods(context)?, Instant::now());
        let waited_before = waited_for_cpu();
        let generation = ask_for_restart(context)?;
        context.wait_until("the roll is over", super::ROLLED, || {
            Ok(all_new(context, &before, generation)?.then_some(()))
        })?;
        whole.push(begun.elapsed().as_secs_f64());
        let waited = waited_for_cpu().zip(waited_before).map(|(now, before)| now - before);
        starved.extend(waited.map(|waited| waited / begun.elapsed().as_secs_f64() * 100.0));
        let report = ledger.finish()?;
        report.verdict()?;
        gaps.push(report.longest_ack_gap().as_secs_f64());
        for figure in report.figures() {
            if LATENCIES.contains(&figure.name.as_str()) {
                latencies.entry(figure.name).or_default().push(figure.value);
            }
        }
        let steps = steps(context, since)?;
        // Printed to standard error, to find the cause of a long gap.
        eprintln!(
            "roll {number}: {}; microseconds: {:?}",
            report.where_longest(),
            report.latency
        );
        for step in &steps {
            eprintln!(
                "  {} left after {:.1} s and was ready {:.1} s later",
                step.pod, step.at, step.away
            );
        }
        ensure!(
            steps.len() == before.len(),
            "{} of {} restarts",
            steps.len(),
            before.len()
        );
        away.extend(steps.iter().map(|step| step.away));
        for step in steps {
            let added = if step.pod.contains("-controllers-") {
                &mut after_controller
            } else {
                &mut after_broker
            };
            added.extend(step.added);
        }
    }
    figures.add_spread("roll_of_6_nodes", whole, "s");
    figures.add_spread("roll_time_without_a_free_core", starved, "%");
    figures.add_spread("roll_longest_ack_gap", gaps, "s");
    for (name, values) in latencies {
        figures.add_spread(&format!("roll_{name}"), values, "ms");
    }
    figures.add_spread("restart_from_eviction_to_ready", away, "s");
    let all = [after_controller.as_slice(), after_broker.as_slice()].concat();
    figures.add("restart_from_ready_to_next_eviction_p95", percentile_95(all)?, "s");
    // A controller has caught up once it is ready. A broker's replicas may still have to, which takes Kafka's time.
    figures.add_spread("controller_from_ready_to_next_eviction", after_controller, "s");
    figures.add_spread("broker_from_ready_to_next_eviction", after_broker, "s");
    resources::clean(context, NAMESPACE)?;
    Ok(figures.0)
}

/// The load is small, because six JVMs share the cores with it. With 2,000 records per second on two cores, half of all
/// records wait 250 ms for a core, which hides what a restart adds.
fn warm_load<'a>(context: &'a Context, name: &str) -> Result<Ledger<'a>> {
    let warm_up_ms = 10_000;
    let ledger = Ledger::start(
        context,
        NAMESPACE,
        super::CLUSTER,
        Load {
            rate: 20,
            warm_up_ms,
            ..Load::new(name)
        },
    )?;
    std::thread::sleep(Duration::from_millis(warm_up_ms.into()));
    Ok(ledger)
}

/// Seconds since boot in which some process of this computer waited for a core. `None` if Linux doesn't count them.
fn waited_for_cpu() -> Option<f64> {
    let pressure = std::fs::read_to_string("/proc/pressure/cpu").ok()?;
    let (_, microseconds) = pressure.lines().next()?.split_once("total=")?;
    Some(microseconds.parse::<f64>().ok()? / 1e6)
}

fn without_restarts(context: &Context) -> Result<Vec<Measurement>> {
    let ledger = warm_load(context, "calm")?;
    std::thread::sleep(Duration::from_secs(20));
    let mut figures = ledger.finish()?.figures();
    figures.retain(|figure| LATENCIES.contains(&figure.name.as_str()));
    Ok(figures)
}

/// One restart.
struct Step {
    pod: String,
    /// Time of the eviction, in seconds after the restart was requested.
    at: f64,
    /// Seconds from the eviction until the new pod is ready, according to the kubelet's last status update.
    away: f64,
    /// Seconds from then to the next eviction: the time for replicas to catch up, and for the operator's own work.
    /// `None` for the last restart.
    added: Option<f64>,
}

fn steps(context: &Context, since: Timestamp) -> Result<Vec<Step>> {
    let audit = context.audit.as_ref().context("the cluster has an audit log")?;
    let evictions: Vec<Entry> = audit
        .since(since, install::ACCOUNT)?
        .into_iter()
        .filter(|entry| entry.resource() == "pods/eviction" && !entry.is_dry_run() && code(entry) < 300)
        .collect();
    let mut said: BTreeMap<String, Vec<Timestamp>> = BTreeMap::new();
    for number in 1..=3 {
        for entry in audit.since(since, &format!("system:node:node-{number}"))? {
            if entry.resource() == "pods/status" {
                let pod = entry.object_ref.clone().unwrap_or_default().name;
                said.entry(pod).or_default().push(entry.request_received_timestamp);
            }
        }
    }
    let mut steps = Vec::new();
    for (index, eviction) in evictions.iter().enumerate() {
        let begun = eviction.request_received_timestamp;
        let next = evictions.get(index + 1).map(|next| next.request_received_timestamp);
        let pod = eviction.object_ref.clone().unwrap_or_default().name;
        let words = said.get(&pod).map(Vec::as_slice).unwrap_or_default();
        let during = words
            .iter()
            .filter(|at| **at > begun && next.is_none_or(|next| **at < next));
        let ready = during.max().with_context(|| format!("{pod} came back"))?;
        steps.push(Step {
            pod,
            at: seconds(since, begun),
            away: seconds(begun, *ready),
            added: next.map(|next| seconds(*ready, next)),
        });
    }
    Ok(steps)
}

/// 95th percentile by the nearest-rank method.
fn percentile_95(mut values: Vec<f64>) -> Result<f64> {
    values.sort_by(f64::total_cmp);
    let rank = (values.len() * 95).div_ceil(100);
    let value = rank.checked_sub(1).and_then(|index| values.get(index));
    value.copied().context("there were restarts")
}

fn code(entry: &Entry) -> u16 {
    entry.response_status.as_ref().map_or(0, |status| status.code)
}

fn seconds(from: Timestamp, to: Timestamp) -> f64 {
    Duration::try_from(to.duration_since(from))
        .unwrap_or_default()
        .as_secs_f64()
}
