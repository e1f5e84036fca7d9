//! The probe's metrics. Each scrape reads them from the running probes, so a series ends with its broker or cluster.

use super::counters::{CheckCounters, Seconds};
use super::registry::Probes;
use super::state::State;
use productionkafka_runtime::metrics::{GaugeFamily, MeasuredFamily, Measurement, Metrics};
use productionkafka_runtime::mutex::lock;
use std::sync::Arc;

/// The values of the labels after those of the cluster, and the value of the series.
type Series<T> = Vec<(Vec<String>, T)>;

/// From now on, each scrape has the probes' series.
pub fn export(metrics: &Metrics, probes: &Arc<Probes>) {
    let source = Arc::clone(probes);
    metrics.export(move || vec![last_checks(&source)]);
    let source = Arc::clone(probes);
    metrics.export_measurements(move || measurements(&source));
}

fn last_checks(probes: &Probes) -> GaugeFamily {
    GaugeFamily {
        name: "probe_last_check_timestamp_seconds",
        help: "When the probe last ended a check",
        label_names: &["namespace", "name"],
        series: of_all(probes, |state| {
            let at = state.results.at.unwrap_or(state.results.started);
            vec![(Vec::new(), at.as_second())]
        }),
    }
}

fn measurements(probes: &Probes) -> Vec<MeasuredFamily> {
    let family =
        |name, help, label_names: &'static [&'static str], read: fn(&State) -> Series<Measurement>| MeasuredFamily {
            name,
            help,
            label_names,
            series: of_all(probes, read),
        };

    vec![
        family(
            "probe_seconds",
            "Seconds in which a client could write to all brokers, or couldn't",
            &["namespace", "name", "result"],
            |state| seconds(&[], &state.counters.cluster),
        ),
        family(
            "probe_write_seconds",
            "Seconds in which the probe could write to the broker's partition, or couldn't",
            &["namespace", "name", "broker", "result"],
            |state| {
                writes(state)
                    .flat_map(|(labels, check)| seconds(&labels, &check.seconds))
                    .collect()
            },
        ),
        family(
            "probe_listener_seconds",
            "Seconds in which the listener worked for the probe, or didn't",
            &["namespace", "name", "broker", "listener", "result"],
            |state| {
                listeners(state)
                    .flat_map(|(labels, check)| seconds(&labels, &check.seconds))
                    .collect()
            },
        ),
        family(
            "probe_write_duration_seconds",
            "Duration of the probe's successful writes to the broker's partition",
            &["namespace", "name", "broker"],
            |state| histograms(writes(state)),
        ),
        family(
            "probe_listener_duration_seconds",
            "Duration of the probe's successful requests to the listener",
            &["namespace", "name", "broker", "listener"],
            |state| histograms(listeners(state)),
        ),
    ]
}

fn of_all<T>(probes: &Probes, read: fn(&State) -> Series<T>) -> Series<T> {
    let mut all = Vec::new();
    for (key, shared) in &*lock(&probes.running) {
        let series = read(&shared.state());
        for (own, value) in series {
            let labels = [key.namespace.clone(), key.name.clone()].into_iter().chain(own);
            all.push((labels.collect(), value));
        }
    }
    all
}

fn writes(state: &State) -> impl Iterator<Item = (Vec<String>, &CheckCounters)> {
    let all = state.counters.writes.iter();
    all.map(|(id, check)| (vec![id.to_string()], check))
}

fn listeners(state: &State) -> impl Iterator<Item = (Vec<String>, &CheckCounters)> {
    let all = state.counters.listeners.iter();
    all.map(|((id, name), check)| (vec![id.to_string(), name.clone()], check))
}

fn seconds(labels: &[String], seconds: &Seconds) -> Series<Measurement> {
    let series = |result: &str, count: u64| {
        let labels = labels.iter().cloned().chain([result.to_owned()]);
        (labels.collect::<Vec<_>>(), Measurement::Counter(count))
    };
    vec![series("good", seconds.good), series("bad", seconds.bad)]
}

fn histograms<'a>(checks: impl Iterator<Item = (Vec<String>, &'a CheckCounters)>) -> Series<Measurement> {
    let series = checks.map(|(labels, check)| (labels, Measurement::Histogram(check.latencies.clone())));
    series.collect()
}
