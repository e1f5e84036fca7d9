//! Reads a window from Kafka, and stores its cut in a checkpoint. The order of the requests is what makes it exact.

use super::cut::{self, Cut};
use super::error::CutError;
use super::window::{LoggedOffsetCommit, Offsets, Scan, Window};
use crate::backup::checkpoint::{Checkpoint, Cuts, GroupPosition, PartitionCut};
use crate::backup::clients::Clients;
use crate::backup::segment::LARGEST_BATCH;
use crate::backup::settings::Settings;
use productionkafka_kafka_client::log::log_client::{Edge, Log, by_leader};
use productionkafka_kafka_client::records::{
    CommittedBatches, OffsetCommit, Record, StoredBatch, TransactionChange, TransactionPart, Unreadable,
};
use productionkafka_kafka_client::{ClusterMetadata, ErrorCode, KafkaError, LogPosition, TopicPartition};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::time::Duration;

pub const TRANSACTION_LOG: &str = "__transaction_state";
const OFFSETS_LOG: &str = "__consumer_offsets";

/// Scans of all partitions. The cut is at one of them.
const FULL_SCANS: usize = 4;
/// Further scans have only the partitions that aren't aligned, so they are faster.
const SCANS_PER_TRY: usize = 16;
const MAX_TRIES: usize = 32;
/// The round saves no record meanwhile.
const TIMEOUT: Duration = Duration::from_secs(20);
const FETCH_BYTES: i32 = 4 << 20;
/// About 50 MiB of memory.
const MAX_OFFSET_COMMITS: usize = 300_000;

/// Kafka's own logs before the groups' offsets are read. The records after this correct those offsets to the cut.
pub struct Beginning {
    metadata: ClusterMetadata,
    /// The last stable offsets of `__consumer_offsets`.
    offsets_log: Offsets,
}

struct Observer<'a> {
    clients: &'a Clients,
    logs: BTreeMap<TopicPartition, Log>,
    /// The partitions of `__transaction_state`.
    coordinators: BTreeSet<TopicPartition>,
    /// The next offset to read in each log.
    positions: Offsets,
    window: Window,
}

/// All partitions of one of Kafka's own topics. None if it doesn't exist yet.
fn internal_logs(metadata: &ClusterMetadata, topic: &str) -> Result<Vec<Log>, CutError> {
    if let Some(error) = metadata.errors.get(topic)
        && error.code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
    {
        return Err(CutError::Kafka(KafkaError::of_topic("Metadata", topic, error.clone())));
    }

    let layout = metadata.topics.get(topic);
    let numbers = layout.into_iter().flat_map(|layout| layout.partitions.keys());
    let ids = numbers.map(|number| TopicPartition::new(topic, *number));
    ids.map(|id| metadata.log(&id).ok_or(CutError::NoLeader(id))).collect()
}

async fn internal_topics(clients: &Clients) -> Result<ClusterMetadata, KafkaError> {
    let names = vec![TRANSACTION_LOG.to_owned(), OFFSETS_LOG.to_owned()];
    clients.metadata(Some(names)).await
}

async fn offsets<'a>(
    clients: &Clients,
    edge: Edge,
    logs: impl IntoIterator<Item = &'a Log>,
) -> Result<Offsets, KafkaError> {
    let answers = clients.admin.log_offsets(edge, &by_leader(logs)).await;
    answers.into_iter().map(|(id, offset)| Ok((id, offset?))).collect()
}

impl Beginning {
    pub async fn read(clients: &Clients) -> Result<Self, CutError> {
        let metadata = internal_topics(clients).await?;

        let mut offsets_log = Offsets::new();
        if metadata.topics.contains_key(TRANSACTION_LOG) {
            offsets_log = offsets(clients, Edge::Stable, &internal_logs(&metadata, OFFSETS_LOG)?).await?;
        }
        Ok(Self { metadata, offsets_log })
    }

    /// Finds the cut of the topics in `state`, and sets its groups' offsets to those at the cut.
    pub async fn find_cuts(
        self,
        clients: &Clients,
        settings: &Settings,
        metadata: &ClusterMetadata,
        state: &mut Checkpoint,
    ) -> Result<Cuts, CutError> {
        let coordinators = internal_logs(&self.metadata, TRANSACTION_LOG)?;
        if coordinators.is_empty() {
            // Kafka creates the topic for the first transactional producer.
            if internal_topics(clients).await?.topics.contains_key(TRANSACTION_LOG) {
                return Err(CutError::TopicChanged(TRANSACTION_LOG.to_owned()));
            }
            return Ok(Cuts::new());
        }

        let saved: Vec<Log> = state.partition_ids().filter_map(|id| metadata.log(&id)).collect();

        let observe = async {
            let starts = offsets(clients, Edge::Start, &saved).await?;
            let cut = self.observe(clients, coordinators, saved).await?;
            self.check_topics(clients, settings, metadata).await?;
            Ok::<_, CutError>((starts, cut))
        };
        let observed = tokio::time::timeout(TIMEOUT, observe).await;
        let (starts, mut cut) = observed.map_err(|_| CutError::Timeout)??;

        for commit in std::mem::take(&mut cut.offset_commits) {
            if settings.has_group(&commit.group) {
                set_position(state, commit);
            }
        }
        Ok(stored_cuts(starts, cut))
    }

    async fn observe(&self, clients: &Clients, coordinators: Vec<Log>, saved: Vec<Log>) -> Result<Cut, CutError> {
        // In this order, each marker from before the window belongs to a commit from before it.
        let mut positions = offsets(clients, Edge::End, &saved).await?;
        positions.extend(self.offsets_log.clone());
        let written: BTreeSet<TopicPartition> = positions.keys().cloned().collect();
        positions.extend(offsets(clients, Edge::End, &coordinators).await?);

        let offsets_logs = internal_logs(&self.metadata, OFFSETS_LOG)?;
        let logs = coordinators.iter().cloned().chain(saved).chain(offsets_logs);
        let mut observer = Observer {
            clients,
            logs: logs.map(|log| (log.partition.clone(), log)).collect(),
            coordinators: coordinators.into_iter().map(|log| log.partition).collect(),
            positions,
            window: Window::default(),
        };
        observer.observe_all(&written).await?;

        for _ in 0..MAX_TRIES {
            match cut::find(&observer.window, FULL_SCANS) {
                Err(CutError::Unaligned(partitions)) => observer.observe_more(&partitions).await?,
                found => return found,
            }
        }
        cut::find(&observer.window, FULL_SCANS)
    }

    /// A transaction in the cut may have written to a partition that is newer than the metadata.
    async fn check_topics(
        &self,
        clients: &Clients,
        settings: &Settings,
        metadata: &ClusterMetadata,
    ) -> Result<(), CutError> {
        for (name, now) in clients.metadata(None).await?.topics {
            let before = match name.as_str() {
                OFFSETS_LOG => self.metadata.topics.get(&name),
                _ if settings.saves_topic(&name) => metadata.topics.get(&name),
                _ => continue,
            };

            if before.is_none_or(|before| before.id != now.id || before.partitions.len() < now.partitions.len()) {
                return Err(CutError::TopicChanged(name));
            }
        }
        Ok(())
    }
}

fn set_position(state: &mut Checkpoint, commit: OffsetCommit) {
    let Some(topic) = state.topics.get_mut(&commit.partition.topic) else {
        return;
    };

    let positions = topic.groups.entry(commit.group.clone()).or_default();
    match commit.position {
        Some((offset, metadata)) => positions.insert(commit.partition.partition, GroupPosition { offset, metadata }),
        None => positions.remove(&commit.partition.partition),
    };

    if positions.is_empty() {
        topic.groups.remove(&commit.group);
    }
}

fn stored_cuts(starts: Offsets, mut cut: Cut) -> Cuts {
    let mut cuts = Cuts::new();
    for (id, start) in starts {
        if let Some(&end) = cut.ends.get(&id) {
            let open = cut.open.remove(&id).unwrap_or_default();
            let topic = cuts.entry(id.topic).or_default();
            topic.insert(id.partition, PartitionCut { start, end, open });
        }
    }
    cuts
}

impl Observer<'_> {
    fn logs_of<'s>(&'s self, ids: &'s BTreeSet<TopicPartition>) -> impl Iterator<Item = &'s Log> {
        ids.iter().filter_map(|id| self.logs.get(id))
    }

    async fn offsets(&self, edge: Edge, ids: &BTreeSet<TopicPartition>) -> Result<Offsets, KafkaError> {
        offsets(self.clients, edge, self.logs_of(ids)).await
    }

    /// Those of the partitions that have an open transaction before these offsets.
    async fn with_open_transactions(
        &self,
        ids: &BTreeSet<TopicPartition>,
        ends: &Offsets,
    ) -> Result<BTreeSet<TopicPartition>, KafkaError> {
        let stable = self.offsets(Edge::Stable, ids).await?.into_iter();
        let open = stable.filter(|(id, stable)| Some(stable) < ends.get(id));
        Ok(open.map(|(id, _)| id).collect())
    }

    async fn observe_all(&mut self, written: &BTreeSet<TopicPartition>) -> Result<(), CutError> {
        self.add_earlier_transactions(written).await?;
        let last = self.scan(written, FULL_SCANS).await?;

        // Both come before the coordinators' logs are read, so those show each commit that has ended meanwhile.
        let mut transactional = self.with_open_transactions(written, &last.ends).await?;
        for broker in by_leader(self.logs_of(&self.coordinators)).into_keys() {
            let producers = self.clients.admin.committing_producers(broker).await?;
            self.window.committing.extend(producers);
        }
        self.read_logs(self.offsets(Edge::End, &self.coordinators).await?)
            .await?;

        // In the other partitions, all transactions were committed before the window. They aren't fetched.
        let commits = self.window.producers.values().flat_map(|log| &log.commits);
        transactional.extend(commits.flat_map(|commit| commit.partitions.iter().cloned()));

        let mut ends = last.ends;
        ends.retain(|id, _| id.topic == OFFSETS_LOG || transactional.contains(id));
        self.window.writes.retain(|(id, _), _| ends.contains_key(id));
        self.read_logs(ends).await
    }

    async fn observe_more(&mut self, partitions: &BTreeSet<TopicPartition>) -> Result<(), CutError> {
        let last = self.scan(partitions, SCANS_PER_TRY).await?;
        self.read_logs(last.after).await?;
        self.read_logs(last.ends).await
    }

    /// Adds the first batches of the transactions that began before the window, which may have been minutes ago.
    async fn add_earlier_transactions(&mut self, written: &BTreeSet<TopicPartition>) -> Result<(), KafkaError> {
        let open = self.with_open_transactions(written, &self.positions).await?;

        for (leader, partitions) in by_leader(self.logs_of(&open)) {
            for ((id, producer), first) in self.clients.admin.transaction_starts(leader, partitions).await? {
                if Some(&first) < self.positions.get(&id) {
                    self.window.add_batch(&id, first, producer, TransactionPart::Records);
                }
            }
        }
        Ok(())
    }

    /// Adds scans to the window, and returns the last one.
    async fn scan(&mut self, partitions: &BTreeSet<TopicPartition>, count: usize) -> Result<Scan, KafkaError> {
        let mut last = Scan {
            after: self.offsets(Edge::End, &self.coordinators).await?,
            ..Scan::default()
        };

        for _ in 0..count {
            let ends = self.offsets(Edge::End, partitions).await?;
            let after = self.offsets(Edge::End, &self.coordinators).await?;
            last = Scan {
                before: last.after,
                ends,
                after,
            };
            self.window.scans.push(last.clone());
        }
        Ok(last)
    }

    /// Adds the logs to the window, at least up to these offsets.
    async fn read_logs(&mut self, ends: Offsets) -> Result<(), CutError> {
        loop {
            let mut requests: BTreeMap<i32, Vec<_>> = BTreeMap::new();
            for (id, end) in &ends {
                if let Some((log, position)) = self.logs.get(id).zip(self.positions.get(id))
                    && position < end
                {
                    let from = log.from(LogPosition::at(*position));
                    requests.entry(log.leader.id).or_default().push(from);
                }
            }
            if requests.is_empty() {
                return Ok(());
            }

            for (leader, from) in requests {
                for (id, part) in self.clients.admin.fetch_uncommitted(leader, from, FETCH_BYTES).await? {
                    let part = part.map_err(|error| KafkaError::rejected("Fetch", leader, error))?;
                    for batch in CommittedBatches::of(&part) {
                        let batch = batch.map_err(|error| CutError::Unreadable(id.clone(), error))?;
                        self.add_batch(&id, &batch)?;
                    }
                }
            }
        }
    }

    fn add_batch(&mut self, id: &TopicPartition, batch: &StoredBatch) -> Result<(), CutError> {
        let unreadable = |error| CutError::Unreadable(id.clone(), error);

        // A record that is gone may have been one that is counted.
        if self.positions.insert(id.clone(), batch.end().offset) != Some(batch.first) {
            return Err(CutError::LogChanged(id.clone()));
        }

        let producer = batch.transactional_producer();
        if let Some(producer) = producer {
            let part = batch.transaction_part().map_err(unreadable)?;
            self.window.add_batch(id, batch.first, producer, part);
        }

        if id.topic == TRANSACTION_LOG {
            for (offset, change) in parse_records(batch, TransactionChange::of).map_err(unreadable)? {
                self.window.add_change(id, offset, change)?;
            }
        } else if id.topic == OFFSETS_LOG && batch.is_visible {
            let commits = parse_records(batch, OffsetCommit::of).map_err(unreadable)?;
            let logged = commits.into_iter().map(|(offset, commit)| LoggedOffsetCommit {
                offset,
                producer,
                commit,
            });

            let all = &mut self.window.offset_commits;
            all.entry(id.clone()).or_default().extend(logged);
            if all.values().map(Vec::len).sum::<usize>() > MAX_OFFSET_COMMITS {
                return Err(CutError::TooManyOffsetCommits);
            }
        }
        Ok(())
    }
}

/// What `parse` finds in the records of a batch, with their offsets.
fn parse_records<T>(
    batch: &StoredBatch,
    parse: impl Fn(&Record<'_>) -> Result<Option<T>, Unreadable>,
) -> Result<Vec<(i64, T)>, Unreadable> {
    let mut parsed = Vec::new();
    let _all = batch.each_record(batch.first, LARGEST_BATCH, |record| {
        let found = parse(&record).transpose();
        parsed.extend(found.map(|found| Ok((record.offset, found?))));
        ControlFlow::Continue(())
    })?;
    parsed.into_iter().collect()
}
