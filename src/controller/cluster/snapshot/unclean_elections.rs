//! Follows the metadata log, because an unclean leader election may lose records that are newer than the last reading of
//! the high watermarks. The log also has the elections that happened while no operator ran.
//!
//! Kafka also calls it unclean if it elects the last leader after a crash. That replica was in sync to the end, so it has all
//! acknowledged records if its kernel has survived. Such an election isn't reported.

use super::broker_processes::{BrokerProcesses, Process};
use super::kafka::KafkaReading;
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::{DataLossEntry, DataLossReason};
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::planner::cluster::input::BaseInput;
use productionkafka_decisions::planner::cluster::snapshot::ElectionCheck;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_kafka_client::log::Leader;
use productionkafka_kafka_client::log::metadata_log::{LeaderChange, Leadership};
use productionkafka_kafka_client::{KafkaAdmin, KafkaError, PartitionState, PartitionsView, TopicId};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// The status waits for the answers, so that it isn't green after a loss.
const TIMEOUT: Duration = Duration::from_secs(3);
/// A change of the active controller causes errors for a shorter time.
const REPORT_ERRORS_AFTER: SignedDuration = SignedDuration::from_mins(2);

type PartitionsByTopic = BTreeMap<TopicId, BTreeSet<i32>>;

#[derive(Clone, Default)]
pub struct UncleanElections {
    pub check: ElectionCheck,
    failing_since: Option<Timestamp>,
    /// As they were when the log was last read to its end.
    processes: BrokerProcesses,
    /// For each offline partition, the process that has led it last. Its successor may be ready long before the election.
    last_leaders: BTreeMap<(TopicId, i32), Arc<Process>>,
}

impl UncleanElections {
    /// Returns the new possible losses.
    pub async fn observe(
        &mut self,
        admin: &dyn KafkaAdmin,
        input: &BaseInput<'_>,
        kafka: &KafkaReading,
    ) -> Vec<DataLossEntry> {
        self.check.problem = None;
        let quorum = kafka.current.as_ref().and_then(|current| current.quorum.as_ref());
        let Some((view, quorum)) = kafka.partitions().zip(quorum) else {
            return Vec::new();
        };
        let Some((leader, end)) = quorum.leader_id.zip(quorum.high_watermark) else {
            return Vec::new();
        };
        let controller = Leader {
            id: leader,
            epoch: Some(quorum.leader_epoch),
        };

        // Without a saved offset, the search begins now. The log gets shorter only when the quorum is recovered.
        let known = self.check.next_offset.or(input.state.observed.elections_checked_until);
        self.check.next_offset = Some(known.map_or(end, |offset| offset.min(end)));

        let mut changes = Vec::new();
        let read = self.read_changes_until(admin, controller, end, &mut changes);
        match tokio::time::timeout(TIMEOUT, read).await {
            Ok(Ok(())) => self.failing_since = None,
            Ok(Err(error)) => self.note_failure(&error.explain(), input.now),
            Err(timeout) => self.note_failure(&timeout.to_string(), input.now),
        }

        let pods = input.pods;
        let mut elected = PartitionsByTopic::new();
        for change in &changes {
            self.follow(change, pods, &mut elected);
        }

        // An earlier observation that stands in for a failed one is older than the pods.
        let snapshots = kafka.current.as_ref().zip(kafka.before.as_ref());
        let is_repeated = snapshots.is_some_and(|(now, before)| Arc::ptr_eq(now, before));
        if self.check.next_offset == Some(end) && !is_repeated {
            self.processes.remember_ready(pods);
            self.forget_deleted_topics(view);
        }
        possible_losses(view, elected)
    }

    /// Records after `end` are left for the next time, because the names of their topics may not be known yet.
    async fn read_changes_until(
        &mut self,
        admin: &dyn KafkaAdmin,
        controller: Leader,
        end: i64,
        changes: &mut Vec<LeaderChange>,
    ) -> Result<(), KafkaError> {
        while let Some(offset) = self.check.next_offset.filter(|offset| *offset < end) {
            let page = admin.unclean_elections(controller, offset).await?;
            if page.next_offset <= offset {
                return Err(KafkaError::missing("Fetch", &format!("offset {offset}")));
            }

            changes.extend(page.changes.iter().filter(|change| change.offset < end));
            self.check.next_offset = Some(page.next_offset.min(end));
            self.failing_since = None;
        }
        Ok(())
    }

    /// Adds the partition to `elected` if the change may have lost records.
    fn follow(&mut self, change: &LeaderChange, pods: &[KafkaPod], elected: &mut PartitionsByTopic) {
        let partition = (change.topic, change.partition);
        let last = self.last_leaders.remove(&partition);

        match change.leadership {
            Leadership::Ended { last_leader } => {
                let process = self.processes.of(last_leader);
                self.last_leaders.extend(process.map(|process| (partition, process)));
            }
            Leadership::CleanElection => {}
            Leadership::UncleanElection { winner } => {
                self.check.last_election = Some(change.offset);

                let is_harmless =
                    last.is_some_and(|last| winner == Some(last.node) && last.has_restarted_in_place(pods));
                if !is_harmless {
                    elected.entry(change.topic).or_default().insert(change.partition);
                }
            }
        }
    }

    fn forget_deleted_topics(&mut self, view: &PartitionsView) {
        if !self.last_leaders.is_empty() && view.errors.is_empty() {
            let existing: BTreeSet<TopicId> = view.partitions.iter().map(|state| state.topic_id).collect();
            self.last_leaders.retain(|(topic, _), _| existing.contains(topic));
        }
    }

    fn note_failure(&mut self, error: &str, now: Timestamp) {
        tracing::debug!(error, "can't read the metadata log");

        let since = *self.failing_since.get_or_insert(now);
        if !is_recent(since, REPORT_ERRORS_AFTER, now) {
            self.check.problem = Some(format!(
                "the active controller doesn't send its metadata log, so it is unknown whether a leader election has \
                 lost records: {error}"
            ));
        }
    }
}

fn possible_losses(view: &PartitionsView, mut elected: PartitionsByTopic) -> Vec<DataLossEntry> {
    let entry = |topic: &str, partitions| DataLossEntry::new(DataLossReason::UncleanElection, topic, partitions);
    if elected.is_empty() {
        return Vec::new();
    }

    let mut losses = Vec::new();
    for first in PartitionState::by_topic(&view.partitions).filter_map(<[_]>::first) {
        if let Some(partitions) = elected.remove(&first.topic_id) {
            losses.push(entry(&first.topic, partitions));
        }
    }

    // The other topics were deleted, unless Kafka has failed to describe some.
    if !view.errors.is_empty() {
        losses.extend(
            elected
                .into_iter()
                .map(|(id, partitions)| entry(&id.to_string(), partitions)),
        );
    }
    losses
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pods(sandbox_second: i64, process: &str) -> [KafkaPod; 2] {
        [100, 101].map(|node| KafkaPod {
            node_id: Some(node),
            ip: Some("10.0.0.1".into()),
            address_since: Timestamp::from_second(sandbox_second).ok(),
            process: Some(process.into()),
            ready: true,
            ..KafkaPod::default()
        })
    }

    #[test]
    fn only_the_election_of_a_last_leader_that_has_restarted_in_place_is_harmless() {
        let ended = Leadership::Ended { last_leader: 100 };

        for (situation, before, winner, sandbox_second, is_reported) in [
            ("killed processes", vec![ended], 100, 1, false),
            ("a power cut", vec![ended], 100, 2, true),
            ("another replica wins", vec![ended], 101, 1, true),
            ("the last leader is unknown", vec![], 100, 1, true),
            (
                "another one has led since",
                vec![ended, Leadership::CleanElection],
                100,
                1,
                true,
            ),
        ] {
            let change = |leadership| LeaderChange {
                offset: 0,
                topic: TopicId::default(),
                partition: 0,
                leadership,
            };
            let mut elections = UncleanElections::default();
            let mut elected = PartitionsByTopic::new();
            elections.processes.remember_ready(&pods(1, "first"));

            let restarted = pods(sandbox_second, "second");
            for leadership in before {
                elections.follow(&change(leadership), &restarted, &mut elected);
            }
            // Kafka waits with the election until the other eligible replicas are back.
            elections.processes.remember_ready(&restarted);
            let election = Leadership::UncleanElection { winner: Some(winner) };
            elections.follow(&change(election), &restarted, &mut elected);

            assert_eq!(!elected.is_empty(), is_reported, "{situation}");
        }
    }
}
