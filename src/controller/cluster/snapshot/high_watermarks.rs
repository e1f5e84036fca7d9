//! Notices lost records as a consumer does (KIP-320). It remembers each partition's high watermark with its leader
//! epoch, and asks the next leader where that epoch ends. So new records at the same offsets don't hide a loss.
//!
//! The offsets are only in memory, because an idle cluster must cause no writes. A power failure also ends the
//! operator, so a new process reports a possible loss where a partition depends on a PVC that was created again.

use super::kafka::KafkaReading;
use futures::future::join_all;
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::{DataLossEntry, DataLossReason, DataLossStatus, LostOffsets};
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::planner::cluster::input::BaseInput;
use productionkafka_decisions::planner::cluster::status::{data_loss, loss_message};
use productionkafka_kafka_client::{
    KafkaAdmin, KafkaError, LogEnd, LogEnds, PartitionState, PartitionsView, TopicId, TopicPartition,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

const INTERVAL: SignedDuration = SignedDuration::from_secs(25);
/// The status waits for the answers, so that it isn't green after a loss.
const TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Clone, Default)]
pub struct HighWatermarks {
    read_at: Option<Timestamp>,
    topics: Arc<BTreeMap<TopicId, KnownTopic>>,
    /// A partition has no leader, or that leader hasn't answered.
    is_incomplete: bool,
    /// A recovery of the quorum abandons the newest metadata. At other times, topics vanish because somebody deletes
    /// them.
    has_seen_recovery: bool,
    /// Partitions whose end was never read and that depend on a new PVC, until they have a leader.
    unverifiable: BTreeSet<TopicPartition>,
    /// Those of the state's unchecked brokers that are back, and whose partitions were all read since.
    pub checked_brokers: BTreeSet<i32>,
    /// Until the status has it.
    pub loss: Option<DataLossStatus>,
}

#[derive(Clone)]
struct KnownTopic {
    name: String,
    ends: BTreeMap<i32, LogEnd>,
}

struct AskedPartition<'a> {
    state: &'a PartitionState,
    /// The leader epoch of the last reading.
    known_epoch: Option<i32>,
}

/// For partitions with another leader epoch than before: where the former one ends now.
type EpochEnds = BTreeMap<TopicPartition, i64>;

struct LeaderAnswer {
    ends: LogEnds,
    epoch_ends: EpochEnds,
}

impl HighWatermarks {
    /// Returns the high watermarks if it has read them just now.
    pub async fn observe(&mut self, input: &BaseInput<'_>, kafka: &KafkaReading) -> Option<LogEnds> {
        self.loss.take_if(|loss| {
            input
                .status()
                .is_some_and(|status| status.data_loss.as_ref() == Some(loss))
        });
        self.has_seen_recovery |= input.state.recovery.is_some();

        let observed = &input.state.observed;
        let returned = &observed.unchecked_brokers - &observed.recreated_claims;
        self.checked_brokers = &self.checked_brokers & &returned;
        self.is_incomplete |= self.checked_brokers != returned;

        let Some((admin, view)) = kafka.admin_and_partitions() else {
            self.is_incomplete = true;
            return None;
        };

        self.is_incomplete |= view.partitions.iter().any(|partition| partition.leader.is_none());
        if !self.is_incomplete && self.read_at.is_some_and(|at| is_recent(at, INTERVAL, input.now)) {
            return None;
        }
        self.read_at = Some(input.now);

        let mut lost = Vec::new();
        if view.errors.is_empty() && input.state.recovery.is_none() {
            self.forget_missing_topics(view, &mut lost);
        }
        self.note_unverifiable(view, &(&observed.unchecked_brokers - &self.checked_brokers));
        let ends = self.read_and_compare_ends(admin, view, &mut lost).await;
        self.is_incomplete = ends.len() < view.partitions.len();

        if view.errors.is_empty() {
            let checked = returned.into_iter().filter(|broker| has_read_all(view, &ends, *broker));
            self.checked_brokers.extend(checked);
        }

        for id in self.unverifiable.extract_if(.., |id| ends.contains_key(id)) {
            lost.push(DataLossEntry::new(DataLossReason::NewVolume, &id.topic, [id.partition]));
        }

        self.add_losses(input, lost);
        Some(ends)
    }

    /// After a new loss, the next reading is due at once, because it may show which offsets are lost.
    pub fn add_possible_losses(&mut self, input: &BaseInput<'_>, losses: Vec<DataLossEntry>) {
        self.is_incomplete |= !losses.is_empty();
        self.add_losses(input, losses);
    }

    fn add_losses(&mut self, input: &BaseInput<'_>, losses: Vec<DataLossEntry>) {
        if losses.is_empty() {
            return;
        }

        // The status has only the first ones.
        for loss in &losses {
            let partitions: Vec<String> = loss.partitions.iter().map(ToString::to_string).collect();
            let message = loss_message::of(std::slice::from_ref(loss), false);
            tracing::warn!(topic = loss.topic, partitions = partitions.join(", "), "{message}");
        }
        self.loss = Some(data_loss::with_new_losses(input, self.loss.as_ref(), losses));
    }

    fn note_unverifiable(&mut self, view: &PartitionsView, brokers: &BTreeSet<i32>) {
        for partition in &view.partitions {
            let depends_on = match partition.replicas.as_slice() {
                [only] => Some(*only),
                _ => partition.waits_for(),
            };
            if depends_on.is_some_and(|broker| brokers.contains(&broker)) && self.known(partition).is_none() {
                self.unverifiable.insert(partition.id());
            }
        }
    }

    fn forget_missing_topics(&mut self, view: &PartitionsView, lost: &mut Vec<DataLossEntry>) {
        let first_partitions = PartitionState::by_topic(&view.partitions).filter_map(<[_]>::first);
        let existing: BTreeSet<TopicId> = first_partitions.map(|partition| partition.topic_id).collect();
        let is_loss = std::mem::take(&mut self.has_seen_recovery);
        for (_, topic) in Arc::make_mut(&mut self.topics).extract_if(.., |id, _| !existing.contains(id)) {
            if is_loss {
                lost.push(DataLossEntry::new(DataLossReason::TopicLost, &topic.name, []));
            }
        }
    }

    async fn read_and_compare_ends(
        &mut self,
        admin: &dyn KafkaAdmin,
        view: &PartitionsView,
        lost: &mut Vec<DataLossEntry>,
    ) -> LogEnds {
        let by_leader = self.by_leader(view);
        let requests = by_leader
            .iter()
            .map(|(leader, partitions)| tokio::time::timeout(TIMEOUT, read_leader_ends(admin, *leader, partitions)));
        let answers = join_all(requests).await;

        let mut ends = Vec::with_capacity(view.partitions.len());
        let mut epoch_ends = BTreeMap::new();
        for (leader, answer) in by_leader.into_keys().zip(answers) {
            match answer {
                Ok(Ok(answer)) => {
                    ends.extend(answer.ends);
                    epoch_ends.extend(answer.epoch_ends);
                }
                Ok(Err(error)) => tracing::debug!(leader, %error, "can't read the high watermarks"),
                Err(error) => tracing::debug!(leader, %error, "can't read the high watermarks"),
            }
        }

        let ends: LogEnds = ends.into_iter().collect();
        for first in PartitionState::by_topic(&view.partitions).filter_map(<[_]>::first) {
            self.compare_topic_ends(first, &ends, &epoch_ends, lost);
        }
        ends
    }

    /// Searching once for each topic instead of each partition saves much time in a large cluster.
    fn by_leader<'a>(&self, view: &'a PartitionsView) -> BTreeMap<i32, Vec<AskedPartition<'a>>> {
        let mut by_leader: BTreeMap<i32, Vec<AskedPartition<'a>>> = BTreeMap::new();
        for partitions in PartitionState::by_topic(&view.partitions) {
            let topic = partitions.first().and_then(|first| self.topics.get(&first.topic_id));

            for state in partitions {
                let Some(leader) = state.leader else { continue };
                let known = topic.and_then(|topic| topic.ends.get(&state.partition));
                by_leader.entry(leader).or_default().push(AskedPartition {
                    state,
                    known_epoch: known.map(|end| end.epoch),
                });
            }
        }
        by_leader
    }

    fn known(&self, partition: &PartitionState) -> Option<LogEnd> {
        self.topics
            .get(&partition.topic_id)?
            .ends
            .get(&partition.partition)
            .copied()
    }

    /// Remembers the new ends of the topic that has this partition. If a former leader epoch now ends before the
    /// remembered high watermark, committed records were truncated, and they are added to `lost`.
    fn compare_topic_ends(
        &mut self,
        partition: &PartitionState,
        ends: &LogEnds,
        epoch_ends: &EpochEnds,
        lost: &mut Vec<DataLossEntry>,
    ) {
        let name = &partition.topic;
        let from_first = ends.range(TopicPartition::new(name, 0)..);
        let mut of_topic = from_first.take_while(|(id, _)| id.topic == *name).peekable();
        if of_topic.peek().is_none() {
            return;
        }

        let topic = Arc::make_mut(&mut self.topics).entry(partition.topic_id);
        let topic = topic.or_insert_with(|| KnownTopic {
            name: name.clone(),
            ends: BTreeMap::new(),
        });

        for (id, end) in of_topic {
            if let Some(known) = topic.ends.insert(id.partition, *end)
                && known.epoch != end.epoch
                && let Some(epoch_end) = epoch_ends.get(id).copied()
            {
                let kept = if epoch_end < 0 { end.offset } else { epoch_end };
                if kept < known.offset {
                    lost.push(DataLossEntry {
                        offsets: Some(LostOffsets {
                            first: kept,
                            last: known.offset - 1,
                        }),
                        ..DataLossEntry::new(DataLossReason::LogTruncated, name, [id.partition])
                    });
                }
            }
        }
    }
}

async fn read_leader_ends(
    admin: &dyn KafkaAdmin,
    leader: i32,
    partitions: &[AskedPartition<'_>],
) -> Result<LeaderAnswer, KafkaError> {
    let ids = partitions.iter().map(|asked| asked.state.id()).collect();
    let mut ends = admin.high_watermarks(leader, ids).await?;

    let mut former_epochs = BTreeMap::new();
    for asked in partitions {
        let Some(known) = asked.known_epoch else { continue };
        let id = asked.state.id();
        if ends.get(&id).is_some_and(|end| end.epoch != known) {
            former_epochs.insert(id, known);
        }
    }
    if former_epochs.is_empty() {
        return Ok(LeaderAnswer {
            ends,
            epoch_ends: EpochEnds::new(),
        });
    }

    // If the answer is incomplete, the former end stays for the next comparison.
    let epoch_ends = admin.epoch_ends(leader, former_epochs.clone()).await?;
    ends.retain(|id, _| !former_epochs.contains_key(id) || epoch_ends.contains_key(id));
    Ok(LeaderAnswer { ends, epoch_ends })
}

fn has_read_all(view: &PartitionsView, ends: &LogEnds, broker: i32) -> bool {
    let mut partitions = view
        .partitions
        .iter()
        .filter(|partition| partition.replicas.contains(&broker));
    partitions.all(|partition| ends.contains_key(&partition.id()))
}
