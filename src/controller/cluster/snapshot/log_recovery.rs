//! Finds out why a pod isn't ready: Kubernetes rejects it, its Kubernetes node doesn't answer, or Kafka recovers its
//! logs after an unclean stop, which can take hours. Kubernetes and the pod's metrics are only asked while a pod is
//! missing or takes longer than usual.
//!
//! Reading the metrics costs a broker that starts with little CPU several seconds, so it's done rarely and not for a
//! start of normal duration. This module must not decide anything: whether a delay blocks the rolling update is up to
//! the planner.

use super::exporter;
use crate::controller::context::Context;
use crate::k8s::pods::eviction;
use crate::k8s::request::bounded;
use jiff::SignedDuration;
use k8s_openapi::api::core::v1::Node as WorkerNode;
use kube::api::Api;
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::model::{Cluster, Node};
use productionkafka_decisions::planner::cluster::input::BaseInput;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::planner::cluster::snapshot::{StartupDelay, StartupDelays};
use productionkafka_decisions::planner::rolling_update::{POD_START_TIMEOUT, Recovery};
use productionkafka_runtime::scrape;
use std::time::Duration;

/// Younger pods aren't checked.
const MIN_POD_AGE: SignedDuration = SignedDuration::from_secs(10);
/// The metrics are only read if the start takes longer than this.
const USUAL_START_TIME: SignedDuration = SignedDuration::from_mins(1);
/// How long a result is used.
const CACHE_LIFETIME: SignedDuration = SignedDuration::from_secs(20);
/// Timeout for the metrics of one pod.
const METRICS_TIMEOUT: Duration = Duration::from_secs(5);
/// Gauge of Kafka's `LogManager` (KIP-831) in the exporter. There is one for each log directory.
const LOGS: &str = "kafka_log_logmanager_remaininglogstorecover";

/// Checks every pod that should be ready. `last` is the result of the last call.
pub async fn observe(context: &Context, input: &BaseInput<'_>, last: &StartupDelays) -> StartupDelays {
    let mut delays = StartupDelays::new();
    let now = context.now();

    for node in input.nodes() {
        let Some(pod) = input.pod(&node) else {
            if input.cluster.maintenance.stopped.contains(&node.id) {
                continue;
            }
            let known = last.get(&node.names.pod).filter(|known| known.uid.is_empty());
            delays.insert(
                node.names.pod.clone(),
                check_missing_pod(context, input.cluster, &node, known).await,
            );
            continue;
        };

        let Some(age) = pod.created.map(|created| now.duration_since(created)) else {
            continue;
        };
        // Kubernetes marks all pods of a lost Kubernetes node as not ready, also those that wait or are being deleted.
        if pod.ready || age < MIN_POD_AGE {
            continue;
        }

        let known = last
            .get(&pod.name)
            .filter(|known| known.uid == pod.uid && known.process == pod.process)
            .filter(|known| is_recent(known.at, CACHE_LIFETIME, now));
        let delay = if let Some(known) = known {
            known.clone()
        } else {
            let reading = read_recovery_progress(context, input.cluster, &node, pod, age).await;
            let before = last.get(&pod.name).filter(|before| before.process == pod.process);
            let recovering_at = match reading {
                Recovery::Progressing { .. } => Some(now),
                _ => before.and_then(|before| before.recovering_at),
            };
            let has_just_recovered = recovering_at.is_some_and(|at| is_recent(at, POD_START_TIMEOUT, now));

            StartupDelay {
                at: now,
                uid: pod.uid.clone(),
                rejected: None,
                lost: lost(context, pod).await,
                recovery: combined(reading, before.map(|before| before.recovery), has_just_recovered),
                process: pod.process.clone(),
                recovering_at,
            }
        };
        delays.insert(pod.name.clone(), delay);
    }

    delays
}

/// Checks a pod that doesn't exist. Kubernetes normally creates it at once. If it's still missing at the next check, a
/// dry run shows why.
async fn check_missing_pod(
    context: &Context,
    cluster: &Cluster,
    node: &Node<'_>,
    known: Option<&StartupDelay>,
) -> StartupDelay {
    let now = context.now();
    if let Some(known) = known.filter(|known| is_recent(known.at, CACHE_LIFETIME, now)) {
        return known.clone();
    }

    let rejected = match known {
        Some(_) => Box::pin(eviction::dry_run_replacement(
            context,
            cluster.names.namespace.as_str(),
            node.names.stateful_set.as_str(),
            None,
            None,
        ))
        .await
        .ok()
        .flatten(),
        None => None,
    };

    StartupDelay {
        at: now,
        uid: String::new(),
        rejected,
        lost: None,
        recovery: Recovery::Unknown,
        process: None,
        recovering_at: None,
    }
}

/// Returns a message if the kubelet of the pod's Kubernetes node doesn't report. `None` also if the operator may not
/// read Kubernetes nodes.
async fn lost(context: &Context, pod: &KafkaPod) -> Option<String> {
    let worker_node = pod.worker_node.as_deref()?;
    let api: Api<WorkerNode> = Api::all(context.client.clone());
    let found = bounded("get", "Node", "", worker_node, api.get(worker_node))
        .await
        .ok()?;
    is_unreachable(&found).then(|| format!("Kubernetes node {worker_node} doesn't answer"))
}

fn is_unreachable(worker_node: &WorkerNode) -> bool {
    let conditions = worker_node
        .status
        .iter()
        .flat_map(|status| status.conditions.iter().flatten());
    let mut ready = conditions.filter(|condition| condition.type_ == "Ready");
    ready.any(|condition| condition.status == "Unknown")
}

async fn read_recovery_progress(
    context: &Context,
    cluster: &Cluster,
    node: &Node<'_>,
    pod: &KafkaPod,
    age: SignedDuration,
) -> Recovery {
    if !node.roles.broker || pod.unready_since.is_some() {
        return Recovery::No;
    }
    if !pod.running || pod.terminating || !cluster.jmx_exporter || age < USUAL_START_TIME {
        return Recovery::Unknown;
    }

    let text = exporter::read(context, pod, &[LOGS], METRICS_TIMEOUT).await;
    text.map_or(Recovery::Unknown, |text| read(&text))
}

/// A recovering broker may be too busy to answer. After its last log, it gets the usual time to become ready.
fn combined(reading: Recovery, before: Option<Recovery>, has_just_recovered: bool) -> Recovery {
    match (reading, before) {
        (Recovery::Unknown, Some(before @ Recovery::Progressing { .. })) => before,
        (Recovery::No, _) if has_just_recovered => Recovery::Progressing { logs_left: 0 },
        _ => reading,
    }
}

/// Adds up the gauges of all log directories. They only exist during a recovery
/// (`LogManager.removeLogRecoveryMetrics`).
fn read(text: &str) -> Recovery {
    match scrape::sum(text, LOGS, |_| true) {
        Some(logs) if logs > 0.0 => Recovery::Progressing {
            logs_left: to_count(logs),
        },
        _ => Recovery::No,
    }
}

/// Converts a count that the exporter wrote as a floating-point number.
fn to_count(count: f64) -> u64 {
    format!("{count:.0}").parse().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_gauges_of_all_log_directories_are_added_up() {
        let text = "# TYPE kafka_log_logmanager_remaininglogstorecover gauge\n\
            kafka_log_logmanager_remaininglogstorecover{dir=\"/var/lib/kafka/data-0/kafka-log\"} 12.0\n\
            kafka_log_logmanager_remaininglogstorecover{dir=\"/var/lib/kafka/data-1/kafka-log\"} 3.0\n\
            kafka_log_logmanager_remaininglogstorecover_other 99.0\n";
        assert_eq!(read(text), Recovery::Progressing { logs_left: 15 });
        assert_eq!(
            read("kafka_log_logmanager_remaininglogstorecover{dir=\"/d\"} 0.0"),
            Recovery::No
        );
        assert_eq!(read("jvm_info 1.0"), Recovery::No);
    }

    #[test]
    fn a_kubernetes_node_that_reports_not_ready_counts_as_answering() {
        let worker_node = |status: &str| -> WorkerNode {
            let conditions =
                json!([{"type": "MemoryPressure", "status": "Unknown"}, {"type": "Ready", "status": status}]);
            serde_json::from_value(json!({"metadata": {"name": "m"}, "status": {"conditions": conditions}})).unwrap()
        };
        assert!(is_unreachable(&worker_node("Unknown")));
        assert!(!is_unreachable(&worker_node("False")));
        assert!(!is_unreachable(&worker_node("True")));
    }

    #[test]
    fn a_recovery_outlasts_a_missed_reading_and_its_last_log() {
        let recovering = Recovery::Progressing { logs_left: 9 };
        assert_eq!(combined(Recovery::Unknown, Some(recovering), false), recovering);
        assert_eq!(
            combined(Recovery::No, Some(recovering), true),
            Recovery::Progressing { logs_left: 0 }
        );
        assert_eq!(combined(Recovery::No, Some(recovering), false), Recovery::No);
    }
}
