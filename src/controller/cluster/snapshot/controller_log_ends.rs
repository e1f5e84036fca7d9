//! Reads how far each running controller's metadata log goes, from the controller's metrics. It's only needed while
//! there is no active controller, when Kafka's API doesn't report it. A person who has to choose the controller to
//! recover from needs these numbers.
//!
//! Each request costs a busy JVM seconds, so a result is used for a while. This module must not decide anything.

use super::exporter;
use crate::controller::context::Context;
use jiff::{SignedDuration, Timestamp};
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::planner::cluster::input::BaseInput;
use productionkafka_decisions::planner::cluster::snapshot::ControllerLogEnd;
use productionkafka_runtime::scrape;
use std::time::Duration;

/// How long a result is used.
const CACHE_LIFETIME: SignedDuration = SignedDuration::from_secs(20);
/// A controller whose JVM has little CPU takes seconds to answer. Without an active controller there is nothing else to
/// do anyway.
const METRICS_TIMEOUT: Duration = Duration::from_secs(10);
/// Gauges of Kafka's Raft client (KIP-595, `kafka.server:type=raft-metrics`) in the exporter.
const GAUGES: [&str; 3] = [
    "kafka_server_raft_metrics_current_epoch",
    "kafka_server_raft_metrics_log_end_offset",
    "kafka_server_raft_metrics_high_watermark",
];

/// The last result, and when it was read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ControllerLogEnds {
    at: Option<Timestamp>,
    pub found: Option<Vec<ControllerLogEnd>>,
}

/// Asks all running controllers. `last` is the result of the last call.
pub async fn observe(context: &Context, input: &BaseInput<'_>, last: ControllerLogEnds) -> ControllerLogEnds {
    let now = context.now();
    if last.at.is_some_and(|at| is_recent(at, CACHE_LIFETIME, now)) {
        return last;
    }
    if !input.cluster.jmx_exporter {
        return ControllerLogEnds::default();
    }

    let nodes = input.cluster.controller_nodes(input.state).into_iter();
    let requests = nodes.filter_map(|node| {
        let pod = input.pod(&node).filter(|pod| pod.running && !pod.terminating)?;
        let answer = exporter::read(context, pod, &GAUGES, METRICS_TIMEOUT);
        Some(async move { read(node.id, &answer.await?) })
    });

    let found = futures::future::join_all(requests).await;
    ControllerLogEnds {
        at: Some(now),
        found: Some(found.into_iter().flatten().collect()),
    }
}

fn read(id: i32, text: &str) -> Option<ControllerLogEnd> {
    let [epoch, log_end, committed] = GAUGES.map(|name| gauge(text, name));
    Some(ControllerLogEnd {
        id,
        epoch: epoch?,
        log_end: log_end?,
        committed: committed?,
    })
}

#[expect(clippy::cast_possible_truncation, reason = "offsets and epochs are whole numbers")]
fn gauge(text: &str, name: &str) -> Option<i64> {
    scrape::sum(text, name, str::is_empty).map(|value| value as i64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_controllers_metrics_are_only_used_if_they_are_complete() {
        let text = "# HELP kafka_server_raft_metrics_current_epoch x\n\
            kafka_server_raft_metrics_current_epoch 7.0\n\
            kafka_server_raft_metrics_log_end_offset 4711.0\n\
            kafka_server_raft_metrics_high_watermark 4.7E3\n";
        let expected = ControllerLogEnd {
            id: 2,
            epoch: 7,
            log_end: 4711,
            committed: 4700,
        };
        assert_eq!(read(2, text), Some(expected));
        assert_eq!(read(2, "kafka_server_raft_metrics_current_epoch 7.0\n"), None);
        assert_eq!(read(2, "kafka_server_raft_metrics_current_epoch_x 7.0\n"), None);
    }
}
