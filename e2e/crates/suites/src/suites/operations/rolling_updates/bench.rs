//! Measures a rolling restart of three controllers and three brokers under load: the total time, each restart, the
//! time between two restarts, and the producers' latency in each phase. The times of restarts come from the API server.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::audit::Entry;
use e2e_harness::ledger::{Latency, Ledger, Load, Report};
use e2e_harness::setups::six_nodes::{self, NAMESPACE, test_cluster};
use e2e_harness::test_cluster::ROLLED;
use e2e_harness::{Context, Figures, install, resources};
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// Each rolling restart has five intervals between restarts. Four give enough values for a 95th percentile.
const ROLLS: usize = 4;

/// The values of each figure, by name and unit.
#[derive(Default)]
struct Samples(BTreeMap<(String, &'static str), Vec<f64>>);

impl Samples {
    fn add(&mut self, name: &str, value: f64, unit: &'static str) {
        self.0.entry((name.to_owned(), unit)).or_default().push(value);
    }

    fn add_latency(&mut self, name: &str, latency: Latency) {
        for (quantile, microseconds) in [("p50", latency.p50), ("p99", latency.p99), ("max", latency.max)] {
            self.add(
                &format!("{name}_produce_{quantile}"),
                f64::from(microseconds) / 1000.0,
                "ms",
            );
        }
    }
}

pub fn restarts(context: &Context, figures: &mut Figures) -> Result<()> {
    resources::clean(context, NAMESPACE)?;
    six_nodes::start_as(context, &six_nodes::resource_to_apply())?;
    let mut samples = Samples::default();
    let mut pauses = Vec::new();
    samples.add_latency("calm", without_restarts(context)?);
    for number in 0..ROLLS {
        pauses.extend(roll(context, number, &mut samples)?.iter().filter_map(Step::pause));
    }
    for ((name, unit), values) in samples.0 {
        figures.add_spread(&name, values, unit);
    }
    figures.add("restart_from_ready_to_next_eviction_p95", percentile_95(pauses)?, "s");
    resources::clean(context, NAMESPACE)
}

/// Restarts all nodes once.
fn roll(context: &Context, number: usize, samples: &mut Samples) -> Result<Vec<Step>> {
    let cluster = test_cluster(context);
    let ledger = warm_load(context, &format!("roll-{number}"))?;
    let since = Timestamp::now();
    let before = cluster.pod_uids()?;
    let begun = Instant::now();
    let waited_before = waited_for_cpu();

    let generation = cluster.request_restart()?;
    context.wait_until("the roll is over", ROLLED, || {
        Ok(cluster.has_replaced_all(&before, generation)?.then_some(()))
    })?;

    let whole = begun.elapsed().as_secs_f64();
    samples.add("roll_of_6_nodes", whole, "s");
    if let Some((now, before)) = waited_for_cpu().zip(waited_before) {
        samples.add("roll_time_without_a_free_core", (now - before) / whole * 100.0, "%");
    }

    let report = ledger.finish()?;
    report.verdict()?;
    samples.add("roll_longest_ack_gap", report.longest_ack_gap().as_secs_f64(), "s");
    samples.add_latency("roll", report.latency);

    let steps = steps(context, since)?;
    ensure!(
        steps.len() == before.len(),
        "{} of {} restarts",
        steps.len(),
        before.len()
    );
    for step in &steps {
        add_step(step, &report, samples);
    }
    Ok(steps)
}

/// No record passes through a controller. So the latency during its restart shows what the start of any JVM on the same
/// cores costs.
fn add_step(step: &Step, report: &Report, samples: &mut Samples) {
    let role = if step.pod.contains("-controllers-") {
        "controller"
    } else {
        "broker"
    };

    samples.add("restart_from_eviction_to_ready", seconds(step.evicted, step.ready), "s");
    // A controller has caught up once it is ready. A broker's replicas may still have to, which takes Kafka's time.
    if let Some(pause) = step.pause() {
        samples.add(&format!("{role}_from_ready_to_next_eviction"), pause, "s");
    }

    for (phase, from, to) in [
        ("stops", step.evicted, step.stopped),
        ("starts", step.stopped, step.ready),
        ("returns", step.ready, step.next.unwrap_or(Timestamp::MAX)),
    ] {
        let latency = report.latency_between(from, to);
        if latency != Latency::default() {
            samples.add_latency(&format!("{role}_{phase}"), latency);
        }
    }
}

/// The load is small, because six JVMs share the cores with it. With 2,000 records per second on two cores, half of all
/// records wait 250 ms for a core, which hides what a restart adds.
pub fn warm_load<'a>(context: &'a Context, name: &str) -> Result<Ledger<'a>> {
    let warm_up_ms = 10_000;
    let ledger = Ledger::start(
        context,
        NAMESPACE,
        six_nodes::CLUSTER,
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

fn without_restarts(context: &Context) -> Result<Latency> {
    let ledger = warm_load(context, "calm")?;
    std::thread::sleep(Duration::from_secs(20));
    Ok(ledger.finish()?.latency)
}

/// The times of one restart.
struct Step {
    pod: String,
    evicted: Timestamp,
    /// The kubelet has removed the old pod.
    stopped: Timestamp,
    /// The kubelet's last status update of the new pod.
    ready: Timestamp,
    /// The next eviction; `None` for the last restart.
    next: Option<Timestamp>,
}

impl Step {
    /// Seconds for replicas to catch up, and for the operator's own work.
    fn pause(&self) -> Option<f64> {
        self.next.map(|next| seconds(self.ready, next))
    }
}

fn steps(context: &Context, since: Timestamp) -> Result<Vec<Step>> {
    let audit = context.audit.as_ref().context("the cluster has an audit log")?;
    let evictions: Vec<Entry> = audit
        .since(since, install::ACCOUNT)?
        .into_iter()
        .filter(|entry| entry.resource() == "pods/eviction" && !entry.is_dry_run() && code(entry) < 300)
        .collect();

    let mut of_kubelets = Vec::new();
    for number in 1..=3 {
        of_kubelets.extend(audit.since(since, &format!("system:node:node-{number}"))?);
    }

    let mut steps = Vec::new();
    for (index, eviction) in evictions.iter().enumerate() {
        let pod = eviction.name();
        let evicted = eviction.request_received_timestamp;
        let next = evictions.get(index + 1).map(|next| next.request_received_timestamp);
        let writes = |resource: &'static str| {
            let of_pod = of_kubelets
                .iter()
                .filter(move |entry| entry.is_write() && entry.resource() == resource && entry.name() == pod);
            let times = of_pod.map(|entry| entry.request_received_timestamp);
            times.filter(move |at| *at > evicted && next.is_none_or(|next| *at < next))
        };
        steps.push(Step {
            pod: pod.to_owned(),
            evicted,
            stopped: writes("pods")
                .min()
                .with_context(|| format!("the deletion of pod {pod}"))?,
            ready: writes("pods/status")
                .max()
                .with_context(|| format!("the start of pod {pod}"))?,
            next,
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
