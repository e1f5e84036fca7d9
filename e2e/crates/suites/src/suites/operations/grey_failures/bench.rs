//! Measures the CPU time that the probe costs an idle broker. The probe is turned on and off in turns, because a JVM
//! gets cheaper as it ages.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::setups::three_nodes::{self, BROKERS, CLUSTER};
use e2e_harness::{Context, Figures, Measurement, Processes, TestCluster, resources};
use serde_json::json;
use std::thread::sleep;
use std::time::{Duration, Instant};

const NAMESPACE: &str = "grey-failures";
const ROUNDS: usize = 3;
const WARM_UP: Duration = Duration::from_mins(1);
/// For the probe's topic and connections to come or go.
const SETTLING: Duration = Duration::from_secs(15);
/// The probe repeats its handshakes once in this time.
const MEASURING: Duration = Duration::from_mins(1);

/// Linux counts 100 ticks a second.
const MILLISECONDS_PER_TICK: f64 = 10.0;

pub fn run(context: &Context) -> Result<Vec<Measurement>> {
    let cluster = three_nodes::start_cluster(context, NAMESPACE, None)?;
    create_idle_topic(context)?;
    let pods = BROKERS.map(three_nodes::pod);
    let brokers = Processes::of(context, NAMESPACE, &pods.each_ref().map(String::as_str))?;
    sleep(WARM_UP);

    let mut without_probe = Vec::new();
    let mut costs = Vec::new();
    for _ in 0..ROUNDS {
        let on = idle_cpu(&cluster, &brokers, true)?;
        let off = idle_cpu(&cluster, &brokers, false)?;
        without_probe.push(off);
        costs.push(on - off);
    }
    resources::discard(context, NAMESPACE)?;

    let mut figures = Figures::default();
    figures.add_spread("idle_cpu_of_a_broker_without_probe", without_probe, "ms/s");
    figures.add_spread("cpu_that_the_probe_costs_a_broker", costs, "ms/s");
    Ok(figures.0)
}

/// Followers poll their leaders from the first replicated topic on. Without another one, the probe's would be charged
/// for that.
fn create_idle_topic(context: &Context) -> Result<()> {
    let spec = json!({"cluster": CLUSTER, "partitions": BROKERS.len()});
    context.apply(&resources::resource("KafkaTopic", NAMESPACE, "idle", &spec).to_string())?;
    resources::wait_ready(context, NAMESPACE, "kafkatopic/idle", Duration::from_mins(1)).map(drop)
}

/// The milliseconds that the average broker uses in a second.
fn idle_cpu(cluster: &TestCluster<'_>, brokers: &Processes<'_>, has_probe: bool) -> Result<f64> {
    cluster.patch(&json!({"monitoring": {"probe": has_probe}}))?;
    sleep(SETTLING);

    let before = average_ticks(cluster.context, brokers)?;
    let start = Instant::now();
    sleep(MEASURING);
    let ticks = average_ticks(cluster.context, brokers)? - before;
    let seconds = start.elapsed().as_secs_f64();

    let checked = cluster.status("probe.checkedListeners")?;
    ensure!(
        checked.is_empty() != has_probe,
        "the probe has checked the listeners {checked:?}"
    );
    Ok(ticks * MILLISECONDS_PER_TICK / seconds)
}

/// Fields 14 and 15 of `stat` are the time in user and in kernel mode. It fails if a process has ended.
fn average_ticks(context: &Context, brokers: &Processes<'_>) -> Result<f64> {
    let files: Vec<String> = brokers.ids().split(' ').map(|id| format!("/proc/{id}/stat")).collect();
    let average = "{ sum += $14 + $15 } END { printf \"%.2f\", sum / NR }";
    let printed = context.sh(&format!("awk '{average}' {}", files.join(" ")))?;
    printed.parse().with_context(|| format!("read {printed:?}"))
}
