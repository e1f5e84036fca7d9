//! Reads the lag of each consumer group: the number of records between its committed offsets and the ends of the logs,
//! summed over all partitions. It's read twice a minute for the metrics and the status. Nothing is decided from it.

use futures::future::join_all;
use jiff::{SignedDuration, Timestamp};
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::planner::cluster::snapshot::GroupLags;
use productionkafka_decisions::planner::cluster::snapshot::kafka::KafkaSnapshot;
use productionkafka_kafka_client::topics::internal_topics::OPERATOR_PREFIX;
use productionkafka_kafka_client::{KafkaAdmin, LogEnds};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const INTERVAL: SignedDuration = SignedDuration::from_secs(20);
/// For all groups of one coordinator. The cluster's next reconciliation waits for it.
const TIMEOUT: Duration = Duration::from_secs(10);
/// Number of groups that are reported, those with the largest lag first: a metric must not have too many label values.
const MAX_REPORTED_GROUPS: usize = 100;

type CoordinatorAnswer = Result<BTreeMap<String, Option<u64>>, String>;

/// The last result.
#[derive(Clone, Debug, Default)]
pub struct ConsumerLag {
    at: Option<Timestamp>,
    /// Lag of each group in records, the largest first.
    pub groups: Vec<(String, u64)>,
    /// Groups that consume, but have committed no offsets that can be read.
    pub(crate) unknown: Vec<String>,
    has_failed: bool,
    /// Why `groups` is incomplete or old. A single failure changes no status.
    problem: Option<String>,
}

impl ConsumerLag {
    /// Asks the unfenced brokers if the last result is outdated.
    pub async fn observe(&mut self, admin: &dyn KafkaAdmin, kafka: &KafkaSnapshot, ends: &LogEnds) {
        if self.at.is_some_and(|at| is_recent(at, INTERVAL, kafka.at)) {
            return;
        }
        self.at = Some(kafka.at);

        let requests: Vec<_> = kafka.all_serving().map(|broker| ask(admin, broker, ends)).collect();
        let mut answers = join_all(requests).await;
        let mut partitions = kafka.partitions.iter().flat_map(|view| &view.partitions);
        if partitions.any(|partition| partition.topic == "__consumer_offsets" && partition.leader.is_none()) {
            answers.push(Err("a partition of __consumer_offsets has no leader".to_owned()));
        }

        self.record_answers(answers);
    }

    pub fn lags(&self) -> GroupLags {
        GroupLags {
            groups: self.groups.clone(),
            problem: self.problem.clone(),
        }
    }

    /// A group that can't be read keeps its last lag, so that a failure doesn't end its alert.
    fn record_answers(&mut self, answers: Vec<CoordinatorAnswer>) {
        let last: BTreeMap<String, u64> = self.groups.drain(..).collect();
        let mut problem = answers.iter().find_map(|answer| answer.as_ref().err()).cloned();
        let mut lags = if problem.is_some() {
            last.clone()
        } else {
            BTreeMap::new()
        };

        let mut unknown = BTreeSet::new();
        if problem.is_some() {
            unknown.extend(self.unknown.drain(..));
        }

        for (group, lag) in answers.into_iter().flatten().flatten() {
            // Mirrors and restores keep their positions in groups, which stay for days after their resource is deleted.
            if group.starts_with(OPERATOR_PREFIX) {
                continue;
            }

            if lag.is_none() {
                problem.get_or_insert_with(|| {
                    format!("group {group:.249} has committed no offsets, or they can't be read")
                });
                unknown.insert(group.clone());
            } else {
                unknown.remove(&group);
            }
            if let Some(lag) = lag.or_else(|| last.get(&group).copied()) {
                lags.insert(group, lag);
            }
        }

        self.groups = lags.into_iter().collect();
        self.groups.sort_by_key(|(_, lag)| Reverse(*lag));
        self.groups.truncate(MAX_REPORTED_GROUPS);
        self.groups.shrink_to_fit();
        self.unknown = unknown.into_iter().take(MAX_REPORTED_GROUPS).collect();

        let has_failed_before = std::mem::replace(&mut self.has_failed, problem.is_some());
        self.problem = if has_failed_before { problem } else { None };
    }
}

async fn ask(admin: &dyn KafkaAdmin, broker: i32, ends: &LogEnds) -> CoordinatorAnswer {
    let cause = match tokio::time::timeout(TIMEOUT, admin.group_lags(broker, ends)).await {
        Ok(Ok(lags)) => return Ok(lags),
        Ok(Err(error)) => error.explain(),
        Err(_) => format!("no answer within {} s", TIMEOUT.as_secs()),
    };
    Err(format!("broker {broker} doesn't report its groups: {cause:.300}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_request_keeps_the_last_lag_and_is_reported() {
        let mut lag = ConsumerLag::default();
        lag.record_answers(vec![Ok([("slow".into(), Some(105))].into())]);
        lag.record_answers(vec![Ok([("slow".into(), None)].into())]);
        assert_eq!(lag.problem, None);

        lag.record_answers(vec![Err("timeout".into()), Ok([("fast".into(), Some(0))].into())]);
        assert_eq!(lag.groups, [("slow".to_owned(), 105), ("fast".to_owned(), 0)]);
        assert_eq!(lag.problem.as_deref(), Some("timeout"));

        lag.record_answers(vec![Ok(BTreeMap::new())]);
        assert!(lag.groups.is_empty() && lag.problem.is_none());
    }

    #[test]
    fn a_group_without_a_commit_is_named_until_it_commits() {
        let mut lag = ConsumerLag::default();

        lag.record_answers(vec![Ok([("stuck".into(), None), ("fine".into(), Some(0))].into())]);
        lag.record_answers(vec![Err("timeout".into())]);
        assert_eq!(lag.unknown, ["stuck"]);

        lag.record_answers(vec![Ok([("stuck".into(), Some(3))].into())]);
        assert!(lag.unknown.is_empty());
    }

    #[test]
    fn only_the_groups_with_the_largest_lag_are_reported() {
        let mut lag = ConsumerLag::default();
        lag.record_answers(vec![Ok((0..300)
            .map(|index| (format!("g{index}"), Some(index)))
            .collect())]);

        assert_eq!(lag.groups.len(), MAX_REPORTED_GROUPS);
        assert_eq!(lag.groups[0], ("g299".to_owned(), 299));
    }

    #[test]
    fn the_group_of_a_mirror_is_no_consumer() {
        let lags = ["__productionkafka-mirror-orders", "billing"].map(|group| (group.to_owned(), Some(200_000)));
        let mut cache = ConsumerLag::default();

        cache.record_answers(vec![Ok(lags.into())]);

        assert_eq!(cache.groups, [("billing".to_owned(), 200_000)]);
    }
}
