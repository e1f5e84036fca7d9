//! Measures the lag of groups: the range of each log, the timestamp of the oldest unread record, and the limits that may
//! delete it. Only sizes are estimated. What can't be read, or exceeds the budget, stays unknown.

use super::expiry::{Expiry, Limits};
use super::lag::{Finding, Next, PartitionLag, PartitionsByGroup, ranks};
use super::record_reads::{Tier, Wanted};
use super::record_sizes::{LocalLog, bytes_from, grid};
use super::search::{Hit, LagMemory, Place, Search};
use crate::client::KafkaClient;
use crate::configs::{ConfigQuery, ConfigResource};
use crate::connection::endpoint::Target;
use crate::errors::KafkaError;
use crate::log::log_client::{Edge, Log, by_leader};
use crate::partition::TopicPartition;
use crate::topics::topic_config::TopicConfig;
use crate::wire::log_ends::LogSizes;
use futures::future::{join, join_all};
use jiff::Timestamp;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// For each group and partition, at most.
const SAMPLES_OF_UNREAD: i64 = 32;
const SAMPLES_OF_READ: i64 = 8;
/// In the memory, and new ones in one measurement.
const MAX_SAMPLES: usize = 20_000;
const MAX_NEW_SAMPLES: usize = 2_000;

/// A log that a group is behind in.
struct UnreadLog {
    log: Log,
    start: i64,
    end: i64,
    /// Earlier records are only in remote storage.
    local_start: Option<i64>,
    limits: Option<Limits>,
    /// On the leader's volume. It is only read for a topic with `retention.bytes`.
    bytes: Option<i64>,
}

type UnreadLogs = BTreeMap<TopicPartition, UnreadLog>;

impl UnreadLog {
    fn place(&self, offset: i64) -> Place {
        Place {
            topic: self.log.topic,
            partition: self.log.partition.partition,
            offset,
        }
    }

    fn expiry(&self, partition: &PartitionLag, memory: &LagMemory) -> Finding<Expiry> {
        let (Some(limits), Some(offset), Some(oldest)) =
            (self.limits, partition.unread_from(), partition.oldest.found())
        else {
            return Finding::Unknown;
        };

        let unread_bytes = match limits.bytes {
            Some(_) => self.unread_bytes(offset, memory),
            None => Some(0),
        };
        unread_bytes.map_or(Finding::Unknown, |bytes| {
            let expiry = limits.expiry(oldest, bytes, memory.read_at);
            expiry.map_or(Finding::Absent, Finding::Found)
        })
    }

    fn unread_bytes(&self, offset: i64, memory: &LagMemory) -> Option<i64> {
        let log = LocalLog {
            offsets: self.local_start?..self.end,
            bytes: self.bytes,
        };
        let samples = memory.samples.range(self.place(0)..=self.place(i64::MAX));
        let samples: Vec<(i64, i64)> = samples.map(|(place, size)| (place.offset, *size)).collect();
        bytes_from(offset, &log, &samples)
    }
}

impl KafkaClient {
    /// Fills in the partitions of each group. Returns the memory for the next call.
    pub async fn measure_lags(
        &self,
        groups: &mut PartitionsByGroup,
        last: &LagMemory,
    ) -> Result<LagMemory, KafkaError> {
        let now = Timestamp::now();
        let mut logs = self.read_ranges(groups).await?;
        self.confirm_deleted_offsets(groups).await;
        self.read_limits(&mut logs).await;

        let mut memory = carried_over(last, groups, &logs, now);
        let local = self.search_all(due_searches(groups, &logs, last, Tier::Local, now), Tier::Local, now);
        let remote = self.search_all(due_searches(groups, &logs, last, Tier::Remote, now), Tier::Remote, now);
        let (local, remote) = join(local, remote).await;
        memory.searches.extend(local.into_iter().chain(remote));

        for (group, partitions) in groups.iter_mut() {
            for partition in partitions {
                if let Some(log) = logs.get(&partition.id) {
                    fill_in(group, partition, log, &memory, last);
                }
            }
        }

        memory.samples = self.renew_samples(wanted_samples(groups, &logs, last), last).await;
        for partition in groups.values_mut().flatten() {
            if let Some(log) = logs.get(&partition.id) {
                partition.expiry = log.expiry(partition, &memory);
            }
        }
        Ok(memory)
    }

    /// Reads those of the samples that the last measurement didn't have.
    async fn renew_samples(&self, wanted: Vec<(Place, &Log)>, last: &LagMemory) -> BTreeMap<Place, i64> {
        let mut samples = BTreeMap::new();
        let mut missing = Vec::new();
        for (place, log) in wanted {
            if let Some(size) = last.samples.get(&place) {
                samples.insert(place, *size);
            } else {
                missing.push((place, log));
            }
        }

        missing.truncate(MAX_NEW_SAMPLES);
        samples.extend(self.sample_sizes(&missing).await);
        samples
    }

    /// Sets the start and the end of each partition. Returns the logs that a group is behind in.
    async fn read_ranges(&self, groups: &mut PartitionsByGroup) -> Result<UnreadLogs, KafkaError> {
        let ids: BTreeSet<TopicPartition> = groups.values().flatten().map(|lag| lag.id.clone()).collect();
        if ids.is_empty() {
            return Ok(UnreadLogs::new());
        }

        let topics: BTreeSet<String> = ids.iter().map(|id| id.topic.clone()).collect();
        let metadata = self.layout(Some(topics.into_iter().collect())).await?;
        let logs: Vec<Log> = ids.iter().filter_map(|id| metadata.log(id)).collect();
        let ranges = self.log_ranges(&by_leader(&logs)).await;

        // A task of Kafka Streams has one number for all its topics, also for those with fewer partitions.
        let exists = |id: &TopicPartition| {
            let topic = metadata.topics.get(&id.topic);
            topic.is_none_or(|topic| topic.partitions.contains_key(&id.partition))
        };
        for partitions in groups.values_mut() {
            partitions.retain(|partition| partition.offset != Finding::Absent || exists(&partition.id));
        }

        let mut unread = UnreadLogs::new();
        for partition in groups.values_mut().flatten() {
            let range = ranges.get(&partition.id).and_then(|range| range.as_ref().ok());
            partition.start = range.map(|range| range.start);
            partition.end = range.map(|range| range.end);

            if let (Some(range), Some(log)) = (range, metadata.log(&partition.id))
                && partition.searched_from().is_some_and(|position| position < range.end)
            {
                let log = UnreadLog {
                    log,
                    start: range.start,
                    end: range.end,
                    local_start: None,
                    limits: None,
                    bytes: None,
                };
                unread.insert(partition.id.clone(), log);
            }
        }
        Ok(unread)
    }

    /// Kafka Streams deletes records right after it has committed them, so an offset that was read before the start of its
    /// log proves no loss.
    async fn confirm_deleted_offsets(&self, groups: &mut PartitionsByGroup) {
        let mut names = Vec::new();
        for (name, partitions) in &*groups {
            if partitions.iter().any(PartitionLag::is_out_of_range) {
                names.push(name.clone());
            }
        }

        for (name, positions) in self.positions_of(&names, false).await {
            let positions = positions.unwrap_or_default();
            for partition in groups.get_mut(&name).into_iter().flatten() {
                if let Some(committed) = positions.get(&partition.id).filter(|_| partition.is_out_of_range()) {
                    partition.offset = Finding::Found(committed.next.offset);
                }
            }
        }
    }

    /// A user who may only consume doesn't get the settings, and no team's user gets the sizes.
    async fn read_limits(&self, logs: &mut UnreadLogs) {
        let topics: BTreeSet<ConfigResource> = logs.keys().map(|id| ConfigResource::Topic(id.topic.clone())).collect();
        let query = ConfigQuery {
            keys: Some(Limits::KEYS.map(str::to_owned).into()),
            synonyms: false,
        };
        let configs = self.configs_of(topics.into_iter().collect(), query).await;

        let mut limits: BTreeMap<String, Limits> = BTreeMap::new();
        for answer in configs.unwrap_or_default() {
            if let (ConfigResource::Topic(topic), Ok(entries)) = answer {
                limits.insert(topic, Limits::of(&TopicConfig::of(entries)));
            }
        }

        let leaders = by_leader(logs.values().map(|unread| &unread.log));
        let mut requests = Vec::new();
        for (leader, mut partitions) in leaders.clone() {
            partitions.retain(|id| limits.get(&id.topic).is_some_and(|limits| limits.bytes.is_some()));
            if !partitions.is_empty() {
                requests.push(self.caller.call(Target::Node(leader), LogSizes(partitions)));
            }
        }

        let (mut local_starts, sizes) = join(self.log_offsets(Edge::LocalStart, &leaders), join_all(requests)).await;
        let sizes: BTreeMap<TopicPartition, i64> = sizes.into_iter().flatten().flatten().collect();
        for (id, log) in logs {
            log.local_start = local_starts.remove(id).and_then(Result::ok);
            log.limits = limits.get(&id.topic).copied();
            log.bytes = sizes.get(id).copied();
        }
    }
}

/// The last searches that a group still needs, and an empty one for each new place.
fn carried_over(last: &LagMemory, groups: &PartitionsByGroup, logs: &UnreadLogs, now: Timestamp) -> LagMemory {
    let mut memory = LagMemory {
        read_at: now,
        ..LagMemory::default()
    };

    for partition in groups.values().flatten() {
        let (Some(log), Some(position)) = (logs.get(&partition.id), partition.searched_from()) else {
            continue;
        };
        memory.ends.insert((log.log.topic, partition.id.partition), log.end);

        // The search at a deleted offset still knows whether that was a record.
        for place in [log.place(position), log.place(position.max(log.start))] {
            let search = last.searches.get(&place).copied();
            memory
                .searches
                .insert(place, search.unwrap_or(Search::at(place.offset)));
        }
    }
    memory
}

/// The searches that are due in one tier, in the order in which they get the budget.
fn due_searches<'a>(
    groups: &PartitionsByGroup,
    logs: &'a UnreadLogs,
    last: &LagMemory,
    tier: Tier,
    now: Timestamp,
) -> Vec<Wanted<'a>> {
    let mut due = Vec::new();
    let ranked = groups.iter().flat_map(|(group, partitions)| {
        let ranked = partitions.iter().zip(ranks(partitions));
        ranked.map(move |(partition, rank)| (group, partition, rank))
    });
    for (group, partition, rank) in ranked {
        let (Some(log), Some(position)) = (logs.get(&partition.id), partition.searched_from()) else {
            continue;
        };
        let place = log.place(position.max(log.start));
        let known = last.searches.get(&place).copied();
        let search = known.unwrap_or(Search::at(place.offset));

        let is_in_tier = |local_start| (search.next < local_start) == (tier == Tier::Remote);
        let compacts = log.limits.is_some_and(|limits| limits.compacts);
        if log.local_start.is_some_and(is_in_tier) && search.is_due(log.end, compacts, now) {
            // A group that stands still comes first, because one read serves it for good. One that keeps up comes last.
            let is_waiting = known.is_some_and(|known| matches!(known.hit, Hit::Nothing | Hit::Undecided));
            let keeps_up = last.written_after(group, place).is_some();
            let lag = log.end.saturating_sub(place.offset);

            let wanted = Wanted {
                place,
                log: &log.log,
                from: search.next,
            };
            due.push(((!is_waiting, keeps_up, rank, Reverse(lag)), wanted));
        }
    }

    due.sort_by_key(|(urgency, _)| *urgency);
    let mut seen = BTreeSet::new();
    let all = due.into_iter().map(|(_, wanted)| wanted);
    all.filter(|wanted| seen.insert(wanted.place)).collect()
}

/// The places at which the size of records is sampled. A coarse grid of every log comes before a fine one of any.
fn wanted_samples<'a>(groups: &PartitionsByGroup, logs: &'a UnreadLogs, last: &LagMemory) -> Vec<(Place, &'a Log)> {
    let mut wanted = BTreeMap::new();
    for (group, partitions) in groups {
        for partition in partitions {
            let Some(log) = logs.get(&partition.id) else { continue };
            let (Some(unread), Some(local_start)) = (partition.unread_from(), log.local_start) else {
                continue;
            };

            // A group that keeps up would need new samples each time, for the writes of a few seconds.
            let keeps_up = last.written_after(group, log.place(unread)).is_some();
            if keeps_up || log.limits.is_none_or(|limits| limits.bytes.is_none()) {
                continue;
            }

            let mut points = grid(unread.max(local_start)..log.end, SAMPLES_OF_UNREAD);
            if log.bytes.is_some() {
                points.extend(grid(local_start..unread, SAMPLES_OF_READ));
            }
            for (rank, offset) in points {
                wanted.insert((rank, log.place(offset)), &log.log);
            }
            while wanted.len() > MAX_SAMPLES {
                wanted.pop_last();
            }
        }
    }

    let mut seen = BTreeSet::new();
    let all = wanted.into_iter().map(|((_, place), log)| (place, log));
    all.filter(|(place, _)| seen.insert(*place)).collect()
}

fn fill_in(group: &str, partition: &mut PartitionLag, log: &UnreadLog, memory: &LagMemory, last: &LagMemory) {
    let Some(position) = partition.searched_from() else {
        return;
    };
    let place = log.place(position.max(log.start));
    let Some(search) = memory.searches.get(&place) else {
        return;
    };

    // A share group may have an unfinished record before its position, so only its count tells.
    if partition.unfinished.is_none() || partition.offset == Finding::Found(position) {
        skip_handled(partition, search, log.end);
    }
    if partition.offset == Finding::Absent {
        return;
    }

    let at_position = memory.searches.get(&log.place(position));
    partition.deleted = at_position.and_then(|search| search.deleted(partition, log.start));

    if search.hit == Hit::OpenTransaction {
        partition.next = Next::Transaction;
    }
    partition.oldest = search.oldest(log.end);

    if let Finding::Found(time) = partition.oldest {
        // A group that has read what the log had last time keeps up, however old the timestamps are.
        let oldest = last
            .written_after(group, place)
            .map_or(time, |written| written.max(time));
        partition.oldest = Finding::Found(oldest);
    }
}

/// Markers, aborted records and what compaction has removed are no lag, and neither is the last record that was handled.
fn skip_handled(partition: &mut PartitionLag, search: &Search, end: i64) {
    partition.first_unread = Some(search.next);

    if search.hit == Hit::Undecided {
        partition.next = Next::Undecided;
    } else if search.is_last(end) && partition.may_have_handled(search.next) {
        partition.next = Next::LastRecord;
        partition.first_unread = Some(end);
    }
}
