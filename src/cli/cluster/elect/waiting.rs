//! Brokers whose start is blocked. They answer no requests, but log what they have and why they wait.

use crate::cli::cluster::selected::SelectedCluster;
use crate::cli::error::CommandError;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use kube::api::LogParams;
use productionkafka_api::conditions::rfc3339;
use productionkafka_decisions::model::start_check::{ACCEPT_DATA_LOSS, BLOCK_PREFIX};
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::planner::start_check::broker_start::{
    REASONS_PREFIX, REPORT_PREFIX, WaitReasons, WaitingReplicas,
};
use productionkafka_decisions::render::labels::BROKER;
use productionkafka_decisions::stored::start_block::{FORMER_VOLUME_FULL, FORMER_WAIT_ENDED};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;
use std::collections::BTreeSet;
use std::fmt;

/// The kubelet counts each 16 KiB as a line, so this has room for the report of 100,000 replicas.
const LOG_LINES: u16 = 1000;

pub struct WaitingBroker {
    pub id: i32,
    pod: String,
    pub replicas: WaitingReplicas,
    reasons: WaitReasons,
}

/// A broker that waits for others which don't answer.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct BrokerWait {
    pub broker: i32,
    waits_for: BTreeSet<i32>,
    /// It waits for nothing but the abandoned brokers.
    pub can_start: bool,
    /// Its pod has got the annotation that ends the wait.
    released: bool,
}

pub async fn brokers(cluster: &SelectedCluster) -> Result<Vec<WaitingBroker>, CommandError> {
    let pods = cluster.objects::<Pod>();
    let last_lines = LogParams {
        container: Some("kafka".into()),
        tail_lines: Some(LOG_LINES.into()),
        ..LogParams::default()
    };
    let previous_lines = LogParams {
        previous: true,
        ..last_lines.clone()
    };

    let mut waiting = Vec::new();
    for pod in broker_pods(cluster).filter(|pod| pod.start_blocked.is_some() || !pod.ready) {
        let read = pods.api.logs(&pod.name, &last_lines);
        let read = pods.call("read the log of", &pod.name, read).await;

        // A pod logs its wait long before its status has it. The others may have no log yet, or be unreachable.
        let log = match read {
            Ok(log) if last_report::<WaitReasons>(&log, REASONS_PREFIX).is_some() => log,
            _ if pod.start_blocked.is_none() => continue,
            // The container restarts to get the wait into the status, just when the status recommends this command.
            Ok(log) if is_before_first_result(&log) => {
                let read = pods.api.logs(&pod.name, &previous_lines);
                pods.call("read the previous log of", &pod.name, read).await?
            }
            read => read?,
        };

        if let Some((id, replicas)) = pod.node_id.zip(last_report(&log, REPORT_PREFIX)) {
            waiting.push(WaitingBroker {
                id,
                pod: pod.name,
                replicas,
                reasons: last_report(&log, REASONS_PREFIX).unwrap_or_default(),
            });
        }
    }
    Ok(waiting)
}

fn broker_pods(cluster: &SelectedCluster) -> impl Iterator<Item = KafkaPod> {
    cluster
        .pods
        .iter()
        .filter(|pod| pod.labels().contains_key(BROKER))
        .map(KafkaPod::of)
}

pub fn runs_no_broker(cluster: &SelectedCluster) -> bool {
    !broker_pods(cluster).any(|pod| pod.ready)
}

/// Whether each broker waits, or doesn't answer those that do. The pod of a dead machine stays ready for a while.
pub fn all_wait_or_are_absent(cluster: &SelectedCluster, waiting: &[WaitingBroker]) -> bool {
    let is_down = |id| {
        waiting
            .iter()
            .any(|broker| broker.id == id || broker.reasons.absent_brokers.contains(&id))
    };
    waiting.iter().any(WaitingBroker::waits_for_others)
        && broker_pods(cluster).all(|pod| pod.node_id.is_some_and(is_down))
}

/// Whether the container's first check of the replicas still runs.
fn is_before_first_result(log: &str) -> bool {
    let is_whole = log.lines().count() < LOG_LINES.into();
    let results = [REPORT_PREFIX, BLOCK_PREFIX, FORMER_WAIT_ENDED, FORMER_VOLUME_FULL];

    is_whole && !results.iter().any(|result| log.contains(result))
}

fn last_report<T: DeserializeOwned>(log: &str, prefix: &str) -> Option<T> {
    let mut lines = log.lines().rev().take_while(|line| *line != FORMER_WAIT_ENDED);
    lines.find_map(|line| serde_json::from_str::<Option<T>>(line.strip_prefix(prefix)?).ok())?
}

impl WaitingBroker {
    pub fn waits_for_others(&self) -> bool {
        !self.reasons.absent_brokers.is_empty()
    }

    /// Lets the broker start if it has no other reason to wait. `elected` are the partitions that get another leader.
    pub async fn end_wait(
        &self,
        cluster: &SelectedCluster,
        abandoned: &BTreeSet<i32>,
        elected: &BTreeSet<String>,
        is_confirmed: bool,
    ) -> Result<BrokerWait, CommandError> {
        let can_start = self.reasons.end_without(abandoned, elected);
        let released = can_start && is_confirmed;

        if released {
            let patch = json!({"metadata": {"annotations": {ACCEPT_DATA_LOSS: rfc3339(Timestamp::now())}}});
            cluster.objects::<Pod>().patch(&self.pod, patch).await?;
        }

        Ok(BrokerWait {
            broker: self.id,
            waits_for: self.reasons.absent_brokers.clone(),
            can_start,
            released,
        })
    }
}

impl fmt::Display for BrokerWait {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let broker = self.broker;
        let absent: Vec<String> = self.waits_for.iter().map(i32::to_string).collect();
        let absent = absent.join(",");

        if self.released {
            write!(
                formatter,
                "broker {broker} starts without {absent} once the operator has told its pod"
            )
        } else if self.can_start {
            write!(formatter, "--yes lets broker {broker} start without {absent}")
        } else {
            write!(
                formatter,
                "broker {broker} waits for {absent}, which may have more: start it, or add --without {absent}"
            )
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_whole_report_counts_until_the_wait_ends() {
        let log = format!("{REPORT_PREFIX}[1]\n{REPORT_PREFIX}[2]\n{REPORT_PREFIX}[3");
        assert_eq!(last_report(&log, REPORT_PREFIX), Some([2]));

        for end in [format!("{REPORT_PREFIX}null"), FORMER_WAIT_ENDED.to_owned()] {
            let log = format!("{log}\n{end}\nINFO Recovering 40 logs");
            assert_eq!(last_report::<[i32; 1]>(&log, REPORT_PREFIX), None);
        }
    }

    #[test]
    fn the_previous_report_counts_only_until_the_new_container_has_a_result() {
        for (log, expected) in [
            (String::new(), true),
            ("broker 100 doesn't report its logs: timed out".to_owned(), true),
            (format!("{REPORT_PREFIX}{{}}"), false),
            (format!("/data-0 {FORMER_VOLUME_FULL}"), false),
            (format!("{FORMER_WAIT_ENDED}\nINFO Recovering 40 logs"), false),
            ("INFO Loading a log\n".repeat(LOG_LINES.into()), false),
        ] {
            assert_eq!(is_before_first_result(&log), expected, "{log:.80}");
        }
    }
}
