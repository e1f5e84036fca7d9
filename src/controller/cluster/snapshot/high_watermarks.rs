//! Notices lost records as a consumer does (KIP-320). It remembers each partition's high watermark with its leader
//! epoch, and asks the next leader where that epoch ends. So new records at the same offsets don't hide a loss.
//!
//! The offsets are only in memory, because an idle cluster must cause no writes. A power failure also ends the
//! operator, so a new process reports a possible loss where a partition depends on a PVC that was created again.

use crate::api::DataLossStatus;
use crate::api::conditions::rfc3339;
use crate::kafka::{KafkaAdmin, KafkaError, LogEnd, LogEnds, PartitionState, PartitionsView, TopicId, TopicPartition};
use crate::model::age::is_recent;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::rolling_update::ShortList;
use futures::future::join_all;
use jiff::{SignedDuration, Timestamp};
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

struct LeaderAnswer {
    ends: LogEnds,
    /// For partitions with another leader epoch than before: where the former one ends now.
    epoch_ends: BTreeMap<TopicPartition, i64>,
}

impl HighWatermarks {
    /// Returns the high watermarks if it has read them just now.
    pub async fn observe(&mut self, admin: Option<&dyn KafkaAdmin>, input: &ClusterInput) -> Option<LogEnds> {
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

        let Some((admin, view)) = admin.zip(input.partitions()) else {
            self.is_incomplete = true;
            return None;
        };

        self.is_incomplete |= view.partitions.iter().any(|partition| partition.leader.is_none());
        if !self.is_incomplete && self.read_at.is_some_and(|at| is_recent(at, INTERVAL, input.now)) {
            return None;
        }
        self.read_at = Some(input.now);

        let mut lost = ShortList::default();
        if view.errors.is_empty() && input.state.recovery.is_none() {
            self.forget_missing_topics(view, &mut lost);
        }
        self.note_unverifiable(view, &(&observed.unchecked_brokers - &self.checked_brokers));
        let ends = self.read(admin, view, &mut lost).await;
        self.is_incomplete = ends.len() < view.partitions.len();

        if view.errors.is_empty() {
            let checked = returned.into_iter().filter(|broker| has_read_all(view, &ends, *broker));
            self.checked_brokers.extend(checked);
        }

        let mut possibly_lost = ShortList::default();
        for id in self.unverifiable.extract_if(.., |id| ends.contains_key(id)) {
            possibly_lost.push(|| id.to_string());
        }

        if let Some(message) = describe(&lost, &possibly_lost) {
            self.loss = Some(DataLossStatus {
                noticed_at: rfc3339(input.now),
                message,
            });
        }
        Some(ends)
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

    fn forget_missing_topics(&mut self, view: &PartitionsView, lost: &mut ShortList) {
        let existing: BTreeSet<TopicId> = view.partitions.iter().map(|partition| partition.topic_id).collect();
        let is_loss = std::mem::take(&mut self.has_seen_recovery);
        for (_, topic) in Arc::make_mut(&mut self.topics).extract_if(.., |id, _| !existing.contains(id)) {
            if is_loss {
                lost.push(|| format!("topic {}", topic.name));
            }
        }
    }

    async fn read(&mut self, admin: &dyn KafkaAdmin, view: &PartitionsView, lost: &mut ShortList) -> LogEnds {
        let mut by_leader: BTreeMap<i32, Vec<&PartitionState>> = BTreeMap::new();
        for partition in &view.partitions {
            if let Some(leader) = partition.leader {
                by_leader.entry(leader).or_default().push(partition);
            }
        }

        let mut requests = Vec::new();
        for (leader, partitions) in &by_leader {
            requests.push(tokio::time::timeout(TIMEOUT, self.ask(admin, *leader, partitions)));
        }
        let answers = join_all(requests).await;

        let mut ends = LogEnds::new();
        for ((leader, partitions), answer) in by_leader.into_iter().zip(answers) {
            match answer {
                Ok(Ok(answer)) => {
                    for partition in partitions {
                        if let Some(end) = self.compare(partition, &answer, lost) {
                            ends.insert(partition.id(), end);
                        }
                    }
                }
                Ok(Err(error)) => tracing::debug!(leader, %error, "can't read the high watermarks"),
                Err(error) => tracing::debug!(leader, %error, "can't read the high watermarks"),
            }
        }
        ends
    }

    fn known(&self, partition: &PartitionState) -> Option<LogEnd> {
        self.topics
            .get(&partition.topic_id)?
            .ends
            .get(&partition.partition)
            .copied()
    }

    async fn ask(
        &self,
        admin: &dyn KafkaAdmin,
        leader: i32,
        partitions: &[&PartitionState],
    ) -> Result<LeaderAnswer, KafkaError> {
        let ids = partitions.iter().copied().map(PartitionState::id).collect();
        let ends = admin.high_watermarks(leader, ids).await?;

        let mut former_epochs = BTreeMap::new();
        for partition in partitions {
            if let Some(known) = self.known(partition)
                && ends.get(&partition.id()).is_some_and(|end| end.epoch != known.epoch)
            {
                former_epochs.insert(partition.id(), known.epoch);
            }
        }
        let epoch_ends = if former_epochs.is_empty() {
            BTreeMap::new()
        } else {
            admin.epoch_ends(leader, former_epochs).await?
        };
        Ok(LeaderAnswer { ends, epoch_ends })
    }

    /// Remembers and returns the new end. If the answer is incomplete, the former one stays for the next comparison.
    fn compare(&mut self, partition: &PartitionState, answer: &LeaderAnswer, lost: &mut ShortList) -> Option<LogEnd> {
        let id = partition.id();
        let end = *answer.ends.get(&id)?;
        if let Some(known) = self.known(partition)
            && known.epoch != end.epoch
        {
            let epoch_end = *answer.epoch_ends.get(&id)?;
            let kept = if epoch_end < 0 { end.offset } else { epoch_end };
            if kept < known.offset {
                lost.push(|| format!("{id} (offsets {kept} to {})", known.offset - 1));
            }
        }

        let topic = Arc::make_mut(&mut self.topics).entry(partition.topic_id);
        let topic = topic.or_insert_with(|| KnownTopic {
            name: id.topic,
            ends: BTreeMap::new(),
        });
        topic.ends.insert(partition.partition, end);
        Some(end)
    }
}

fn has_read_all(view: &PartitionsView, ends: &LogEnds, broker: i32) -> bool {
    let mut partitions = view
        .partitions
        .iter()
        .filter(|partition| partition.replicas.contains(&broker));
    partitions.all(|partition| ends.contains_key(&partition.id()))
}

fn describe(lost: &ShortList, possibly_lost: &ShortList) -> Option<String> {
    if !lost.is_empty() {
        return Some(format!("Kafka has lost at least {:.800}", lost.to_string()));
    }
    (!possibly_lost.is_empty()).then(|| {
        format!(
            "Kafka may have lost records of {:.800}, because the last leader has a new PVC",
            possibly_lost.to_string()
        )
    })
}
