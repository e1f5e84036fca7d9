//! What the status concludes from the probe, for alerts. Restarts and short pauses aren't part of it.

use super::cluster_facts::ClusterFacts;
use productionkafka_api::{ProbeFault, ProbeStatus};
use productionkafka_runtime::metrics::GaugeFamily;

pub(super) fn families(clusters: &[ClusterFacts]) -> [GaugeFamily; 2] {
    [
        GaugeFamily {
            name: "cluster_probe_failing",
            help: "1 for each lasting failure in status.probe; without a listener, writes fail",
            label_names: &["namespace", "name", "listener", "broker", "fault"],
            series: series(clusters, failures),
        },
        GaugeFamily {
            name: "cluster_slow_broker",
            help: "1 for the broker for which the probe's writes wait",
            label_names: &["namespace", "name", "broker"],
            series: series(clusters, |probe| {
                probe.slow_broker.iter().map(|id| vec![id.to_string()]).collect()
            }),
        },
    ]
}

/// `labels`: those after the cluster's own, for each series.
fn series(clusters: &[ClusterFacts], labels: fn(&ProbeStatus) -> Vec<Vec<String>>) -> Vec<(Vec<String>, i64)> {
    let mut all = Vec::new();
    for cluster in clusters {
        let probe = cluster.observed_status().and_then(|status| status.probe.as_ref());
        for own in probe.map_or_default(labels) {
            all.push(([cluster.labels(), own].concat(), 1));
        }
    }
    all
}

/// No broker is named for what isn't its fault.
fn failures(probe: &ProbeStatus) -> Vec<Vec<String>> {
    let mut all = Vec::new();
    if probe.cut_off || !probe.out_of_reach.is_empty() {
        all.push(vec![String::new(), String::new(), "CutOff".to_owned()]);
    }
    if probe.cut_off {
        return all;
    }

    for failure in &probe.failures {
        let listener = failure.listener.clone().unwrap_or_default();
        let labels = |broker: String| vec![listener.clone(), broker, failure.fault.to_string()];
        if failure.fault == ProbeFault::Dns {
            all.push(labels(String::new()));
        } else {
            all.extend(failure.brokers.iter().map(|id| labels(id.to_string())));
        }
    }
    all
}
