//! The connection to both clusters, and what is known of the partitions that are copied. After an error, a new session
//! begins with what Kafka has stored.

use super::offset_map::OffsetMap;
use super::partition::{Copied, Followed, Stored};
use super::problems::Problems;
use super::progress::Progress;
use super::settings::Settings;
use crate::kafka::log_client::{LogRange, Transactional};
use crate::kafka::views::{ClusterView, PartitionState};
use crate::kafka::{Endpoint, Endpoints, KafkaAdmin, KafkaClient, KafkaError, TopicId, TopicPartition};
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::time::Instant;

/// What a session needs from the mirror.
pub struct Clients {
    pub source: Arc<KafkaClient>,
    pub target: Arc<KafkaClient>,
    pub settings: Arc<Settings>,
    pub problems: Arc<Problems>,
}

pub struct Session {
    pub(super) clients: Clients,
    pub(super) writer: Transactional,
    /// The broker that coordinates the group with the mirror's positions.
    pub(super) coordinator: i32,
    pub(super) partitions: BTreeMap<TopicPartition, Copied>,
    /// Positions of partitions that aren't being copied yet.
    stored: BTreeMap<TopicPartition, Stored>,
    /// Positions that the other cluster has stored while it copied from this one.
    inherited: BTreeMap<TopicPartition, Stored>,
    /// The last epoch in which this cluster accepted writes.
    pub(super) led: i64,
    pub(super) source_brokers: Vec<i32>,
    pub(super) followed: Followed,
    /// The last round has copied something.
    pub(super) is_busy: bool,
    pub(super) rounds: usize,
    /// When a log of the source has last grown.
    pub(super) last_growth: Instant,
    /// Leaders of the source that don't answer, until they're tried again.
    pub(super) silent: BTreeMap<i32, Instant>,
    /// Partitions that Kafka doesn't accept, until they're tried again. Once it accepts them, they're removed.
    pub(super) blocked: BTreeMap<TopicPartition, Instant>,
    /// Partitions that can't be copied, with the number of their records in the source.
    pub(super) uncopied: BTreeMap<TopicPartition, i64>,
    /// At this time, all topics of the source were known here.
    known: Option<Timestamp>,
    /// A partition has another leader than the last refresh has found.
    pub is_outdated: bool,
}

/// A partition that wasn't copied before.
struct New<'a> {
    id: TopicPartition,
    theirs: &'a PartitionState,
    /// `None` if Kafka doesn't create it.
    ours: Option<&'a PartitionState>,
}

impl Session {
    /// Becomes the only writer of the copies. `peer`: the group in which the other cluster has stored its positions
    /// while it copied from this one.
    pub async fn begin(clients: Clients, led: i64, peer: Option<String>) -> Result<Self, KafkaError> {
        let name = clients.settings.own_name();
        let writer = clients.target.start_producer(&name).await?;
        let coordinator = clients.target.group_coordinator(&name).await?;
        let stored = positions(&clients.target, &name).await?;
        let inherited = match peer {
            Some(group) => positions(&clients.source, &group).await?,
            None => BTreeMap::new(),
        };
        Ok(Self {
            clients,
            writer,
            coordinator,
            partitions: BTreeMap::new(),
            stored: stored.into_iter().filter(|(_, stored)| stored.led == led).collect(),
            inherited,
            led,
            source_brokers: Vec::new(),
            followed: Followed::default(),
            is_busy: true,
            rounds: 0,
            last_growth: Instant::now(),
            silent: BTreeMap::new(),
            blocked: BTreeMap::new(),
            uncopied: BTreeMap::new(),
            known: None,
            is_outdated: true,
        })
    }

    /// Finds new topics and partitions, and the brokers that lead them.
    pub async fn refresh(&mut self) -> Result<(), KafkaError> {
        let asked = Timestamp::now();
        self.is_outdated = false;
        let source = find_brokers(&self.clients.source).await?;
        self.source_brokers = source.brokers.iter().map(|broker| broker.id).collect();
        find_brokers(&self.clients.target).await?;
        let theirs = self.clients.source.partitions().await?;
        let settings = Arc::clone(&self.clients.settings);
        let wanted = theirs.partitions.iter();
        let wanted: Vec<&PartitionState> = wanted
            .filter(|one| !one.internal && settings.has_topic(&one.topic))
            .collect();
        self.report_offline(&wanted);
        let ours = self.clients.target.partitions().await?;
        self.create_topics(&wanted, &ours).await?;
        let here = ours
            .partitions
            .iter()
            .map(|one| ((one.topic.as_str(), one.partition), one));
        let here: BTreeMap<(&str, i32), &PartitionState> = here.collect();
        let (mut new, mut all) = (Vec::new(), BTreeSet::new());
        for theirs in wanted {
            let id = TopicPartition::new(theirs.topic.clone(), theirs.partition);
            all.insert(id.clone());
            let ours = here.get(&(theirs.topic.as_str(), theirs.partition)).copied();
            let is_replaced = |known: &Copied| ours.is_some_and(|ours| ours.topic_id != known.copy);
            if self.partitions.get(&id).is_some_and(is_replaced) {
                // Somebody has deleted the copy, so copying begins again.
                self.partitions.remove(&id);
            }
            let known = self.partitions.get_mut(&id);
            if let Some(known) = known.filter(|known| known.topic == theirs.topic_id) {
                (known.source_leader, known.leader) = (theirs.leader, ours.and_then(|ours| ours.leader));
            } else {
                self.set_aside(&id);
                new.push(New { id, theirs, ours });
            }
        }
        self.partitions.retain(|id, _| all.contains(id));
        self.blocked.retain(|id, _| all.contains(id));
        self.add(new).await;
        self.measure_blocked(asked).await;
        if all.iter().all(|id| self.partitions.contains_key(id)) {
            self.known = Some(asked);
        }
        Ok(())
    }

    fn report_offline(&self, wanted: &[&PartitionState]) {
        const ABOUT: &str = "partitions without a leader";
        let Some(first) = wanted.iter().find(|one| one.leader.is_none()) else {
            return self.clients.problems.solve(ABOUT);
        };
        let text = format!(
            "{}-{} isn't copied: it has no leader on the other cluster; start one of the brokers {:?} there",
            first.topic, first.partition, first.replicas
        );
        self.clients.problems.report(ABOUT, &text);
    }

    /// Everything that was written to the copied topics before this time is here.
    pub fn complete_until(&self) -> Option<Timestamp> {
        let times = self
            .partitions
            .values()
            .map(|partition| partition.progress.complete_until());
        times.chain([self.known]).collect::<Option<Vec<_>>>()?.into_iter().min()
    }

    /// Whether everything that was written before this time is here.
    pub fn is_complete_since(&self, time: Timestamp) -> bool {
        self.complete_until() > Some(time)
    }

    /// Records of each topic that aren't copied yet.
    pub fn missing(&self) -> BTreeMap<&str, i64> {
        let copied = self
            .partitions
            .iter()
            .map(|(id, partition)| (id, partition.progress.missing()));
        let uncopied = self.uncopied.iter().map(|(id, records)| (id, *records));
        let mut missing = BTreeMap::new();
        for (id, records) in copied.chain(uncopied) {
            *missing.entry(id.topic.as_str()).or_default() += records;
        }
        missing
    }

    /// Stops copying a partition until the next refresh decides where to continue.
    pub(super) fn set_aside(&mut self, id: &TopicPartition) {
        if let Some(known) = self.partitions.remove(id) {
            self.stored.insert(id.clone(), known.stored(self.led));
        }
    }

    /// Stores all positions again, because Kafka deletes those that haven't changed for some days
    /// (`offsets.retention.minutes`).
    pub async fn renew_positions(&self) -> Result<(), KafkaError> {
        let copied = self
            .partitions
            .iter()
            .filter(|(_, partition)| !partition.map.is_empty());
        let positions = copied.map(|(id, partition)| (id.clone(), partition.stored(self.led).to_position()));
        let group = self.clients.settings.own_name();
        let stored = self
            .clients
            .target
            .set_positions(&group, self.coordinator, positions.collect());
        if let Err(error) = stored.await? {
            self.clients
                .problems
                .report(&group, &format!("Kafka doesn't store the mirror's positions: {error}"));
        }
        Ok(())
    }

    async fn add(&mut self, new: Vec<New<'_>>) {
        self.uncopied.clear();
        if new.is_empty() {
            return;
        }
        let theirs = by_leader(new.iter().map(|one| (one.theirs.leader, &one.id)));
        let ours = by_leader(new.iter().filter_map(|one| Some((one.ours?.leader, &one.id))));
        let theirs = self.clients.source.log_ranges(theirs).await;
        let ours = self.clients.target.log_ranges(ours).await;
        for one in new {
            let Some(range) = theirs.get(&one.id).copied() else {
                continue;
            };
            let here = one.ours.zip(ours.get(&one.id).copied());
            match here.and_then(|(copy, ours)| self.start(&one, range, copy, ours)) {
                Some(copied) => drop(self.partitions.insert(one.id, copied)),
                None => drop(self.uncopied.insert(one.id, range.end - range.start)),
            }
        }
    }

    /// Notes the ends of logs that aren't being read, so that the loss of a failover is known.
    async fn measure_blocked(&mut self, asked: Timestamp) {
        let blocked = self.blocked.keys();
        let blocked = blocked.filter_map(|id| Some((self.partitions.get(id)?.source_leader, id)));
        let leaders = by_leader(blocked);
        if leaders.is_empty() {
            return;
        }
        for (id, range) in self.clients.source.log_ranges(leaders).await {
            if let Some(partition) = self.partitions.get_mut(&id) {
                partition.progress.observe(asked, range.end);
            }
        }
    }

    /// Where to begin with a partition. `None` if it can't be copied.
    fn start(&mut self, new: &New<'_>, theirs: LogRange, copy: &PartitionState, ours: LogRange) -> Option<Copied> {
        let problems = Arc::clone(&self.clients.problems);
        let known = self.stored.remove(&new.id);
        let known = known.or_else(|| self.inherit(new, copy.topic_id, theirs));
        let id = &new.id;
        let (mut next, map) = match known {
            Some(known) if known.topic == new.theirs.topic_id => (known.next, known.map),
            Some(known) => {
                problems.lose(format!(
                    "{id}: the topic was deleted and created again on the other cluster; its new records follow the old ones \
                     here: to have only the new ones, delete the topic here"
                ));
                (theirs.start, known.map)
            }
            None if ours.start == ours.end => (theirs.start, OffsetMap::default()),
            None => {
                problems.report(&id.topic, &format!(
                        "{id} isn't copied: the topic here has records that the mirror didn't write; delete the topic here, or \
                         leave it out of spec.topics"
                    ),
                );
                return None;
            }
        };
        if next < theirs.start {
            problems.lose(format!(
                "{id}: {} records were deleted on the other cluster before they were copied (offsets {next} to {})",
                theirs.start - next,
                theirs.start - 1
            ));
            next = theirs.start;
        }
        if next > theirs.end {
            problems.lose(format!(
                "{id}: the other cluster has lost its last {} records, which exist only here",
                next - theirs.end
            ));
            next = theirs.end;
        }
        Some(Copied {
            source_leader: new.theirs.leader,
            leader: copy.leader,
            topic: new.theirs.topic_id,
            copy: copy.topic_id,
            next,
            map,
            begin: ours.end,
            progress: Progress::at(next, theirs.end),
        })
    }

    /// Continues after the last record that the other cluster got from here, if it was copied in that direction before.
    fn inherit(&self, new: &New<'_>, copy: TopicId, theirs: LogRange) -> Option<Stored> {
        let before = self.inherited.get(&new.id).filter(|before| before.topic == copy)?;
        let map = before.map.reversed();
        Some(Stored {
            next: map.end().map_or(theirs.start, |(next, _)| next),
            led: self.led,
            topic: new.theirs.topic_id,
            map,
        })
    }
}

impl Copied {
    pub(super) fn stored(&self, led: i64) -> Stored {
        Stored {
            next: self.next,
            led,
            topic: self.topic,
            map: self.map.clone(),
        }
    }
}

/// The positions that a mirror has stored in this group.
pub async fn positions(client: &KafkaClient, group: &str) -> Result<BTreeMap<TopicPartition, Stored>, KafkaError> {
    let positions = client.positions(group).await?.into_iter();
    Ok(positions
        .filter_map(|(id, position)| Some((id, Stored::parse(&position)?)))
        .collect())
}

/// Asks a cluster for its brokers, and uses them from now on.
pub async fn find_brokers(client: &KafkaClient) -> Result<ClusterView, KafkaError> {
    let view = client.describe_cluster(false).await?;
    let brokers = view.brokers.iter().map(|broker| Endpoint {
        node_id: Some(broker.id),
        address: if broker.host.contains(':') {
            format!("[{}]:{}", broker.host, broker.port)
        } else {
            format!("{}:{}", broker.host, broker.port)
        },
        server_name: broker.host.clone(),
    });
    client.set_endpoints(Endpoints {
        brokers: brokers.collect(),
        controllers: Vec::new(),
    });
    Ok(view)
}

/// Partitions by leader, without those that have none.
pub(super) fn by_leader<'a>(
    partitions: impl Iterator<Item = (Option<i32>, &'a TopicPartition)>,
) -> BTreeMap<i32, Vec<TopicPartition>> {
    let mut leaders: BTreeMap<i32, Vec<TopicPartition>> = BTreeMap::new();
    for (leader, partition) in partitions {
        if let Some(leader) = leader {
            leaders.entry(leader).or_default().push(partition.clone());
        }
    }
    leaders
}
