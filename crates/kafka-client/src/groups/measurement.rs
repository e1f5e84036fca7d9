//! Measures the lag of groups: the range of each log, the timestamp of the oldest unread record, and the limits that may
//! delete it. Nothing is interpolated. What can't be read, or exceeds the budget, stays unknown.

use super::expiry::{Expiry, Limits, scaled};
use super::lag::{Finding, Next, PartitionLag, PartitionsByGroup, ranks};
use super::record_reads::{Tier, Wanted};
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

    fn expiry(&self, offset: i64, oldest: Timestamp, now: Timestamp) -> Finding<Expiry> {
        let unread_bytes = self.bytes.zip(self.local_start).map(|(bytes, local_start)| {
            scaled(
                bytes,
                self.end.saturating_sub(offset),
                self.end.saturating_sub(local_start),
            )
        });

        match self.limits {
            Some(limits) if limits.bytes.is_none() || unread_bytes.is_some() => limits
                .expiry(oldest, unread_bytes.unwrap_or(0), now)
                .map_or(Finding::Absent, Finding::Found),
            _ => Finding::Unknown,
        }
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

        for (group, partitions) in groups {
            for partition in partitions {
                if let Some(log) = logs.get(&partition.id) {
                    fill_in(group, partition, log, &memory, last);
                }
            }
        }
        Ok(memory)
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

    /// A user who may only consume gets neither the settings nor the sizes.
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
        partition.expiry = log.expiry(search.next, oldest, memory.read_at);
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
