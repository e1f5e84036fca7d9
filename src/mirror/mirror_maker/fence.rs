//! Ends MirrorMaker's copying for good, and finds out how far it got.

use super::connector::NAME;
use super::offsets::Offsets;
use super::tail::Tail;
use super::verify::{Check, verify};
use crate::kafka::coordinators::{Coordinator, Transactional};
use crate::kafka::log_client::{Log, by_leader};
use crate::kafka::records::{Batch, Run};
use crate::kafka::{ClusterMetadata, CommittedOffset, KafkaError, LogPosition, Positions, TopicPartition};
use crate::mirror::clients::Clients;
use crate::mirror::position::{self, StoredPosition};
use crate::mirror::settings::{Settings, offset_syncs_topic, workers_prefix};
use futures::future::try_join_all;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// Syncs that are read at most. Only the last ones are ahead of the stored positions.
const LAST_SYNCS: i64 = 100_000;
/// A failover must not wait for the other cluster.
const SOURCE_LIMIT: Duration = Duration::from_secs(3);
/// Attempts to find all copies at rest. The markers of aborted transactions take a moment.
const ATTEMPTS: usize = 10;

/// Says that a connector may be ahead of the stored positions. It's stored with them, as the note of the report's partition.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Lease {
    tasks: usize,
    /// The ends of the two topics before the connector was created.
    offsets: i64,
    syncs: i64,
}

fn topic(settings: &Settings, name: &str) -> String {
    workers_prefix(&settings.name) + name
}

impl Lease {
    pub async fn new(clients: &Clients, tasks: usize) -> Result<Self, KafkaError> {
        let Clients { settings, target, .. } = clients;
        let offsets = Tail::end(target, &topic(settings, "offset")).await?;
        Ok(Self {
            tasks,
            offsets,
            syncs: Tail::end(target, &offset_syncs_topic(&settings.name)).await?,
        })
    }

    pub fn offsets(self, settings: &Settings) -> Offsets {
        Offsets {
            committed: Tail {
                topic: topic(settings, "offset"),
                next: self.offsets,
            },
            syncs: Tail {
                topic: offset_syncs_topic(&settings.name),
                next: self.syncs,
            },
            partitions: BTreeMap::new(),
        }
    }

    async fn read(clients: &Clients) -> Result<Option<Self>, KafkaError> {
        let own = clients.settings.own_name();
        let stored = clients
            .target
            .positions(&own, Some(vec![TopicPartition::new(&own, 0)]))
            .await?;
        Ok(stored
            .values()
            .find_map(|position| serde_json::from_str(&position.note).ok()))
    }
}

/// Stores positions together with the lease, or with its end.
pub async fn commit(
    clients: &Clients,
    producer: &mut Transactional,
    positions: &BTreeMap<TopicPartition, StoredPosition>,
    lease: Option<Lease>,
) -> Result<(), KafkaError> {
    let own = clients.settings.own_name();
    let mut all: Positions = positions
        .iter()
        .map(|(id, stored)| (id.clone(), stored.to_position()))
        .collect();
    all.insert(
        TopicPartition::new(&own, 0),
        CommittedOffset {
            next: LogPosition::at(0),
            note: serde_json::json!(lease).to_string(),
        },
    );
    clients
        .target
        .commit_in_transaction(producer, &mut Coordinator::of_group(&own), all)
        .await?;
    clients.target.end_transaction(producer, true).await
}

/// Returns the positions that the caller has to commit, once a report has the losses.
pub async fn fence(clients: &Clients) -> Result<BTreeMap<TopicPartition, StoredPosition>, KafkaError> {
    let Some(mut lease) = Lease::read(clients).await? else {
        return Ok(BTreeMap::new());
    };
    remove_connector(clients, lease.tasks).await?;
    let now = Lease::new(clients, 0).await?;
    if now.offsets < lease.offsets {
        let topic = topic(&clients.settings, "offset");
        clients.losses.add(format!(
            "topic {topic} was deleted, so the last records that MirrorMaker copied may be here twice"
        ));
    }
    lease.syncs = lease.syncs.max(now.syncs - LAST_SYNCS);
    let ours = clients.target.layout(None).await?;
    clients.target.use_brokers(&ours);
    let mut copies = copies(clients, &ours, at_rest(clients, &ours, lease).await?).await?;
    verify(clients, &mut copies, true).await;
    Ok(copies
        .into_iter()
        .map(|copy| (copy.log.partition, copy.stored))
        .collect())
}

/// Writes what the leader of the workers would write to stop and delete the connector (KIP-618), because workers that are down would
/// start it again later. A task that starts after this ends by itself, and all others are fenced.
async fn remove_connector(clients: &Clients, tasks: usize) -> Result<(), KafkaError> {
    let (Clients { settings, target, .. }, mut fences) = (clients, Vec::new());
    let entries = [
        (format!("commit-{NAME}"), Some(r#"{"tasks":0}"#)),
        (format!("connector-{NAME}"), None),
        (format!("target-state-{NAME}"), None),
    ];
    let config = topic(settings, "config");
    if target.first_log(&config).await?.is_some() {
        target
            .append_batch(
                &config,
                Batch::of_entries(&entries, Timestamp::now().as_millisecond()).encode(None),
            )
            .await?;
    }
    for task in 0..tasks {
        let id = format!("{}-{NAME}-{task}", workers_prefix(&settings.name));
        fences.push(async move { target.start_producer(&id).await });
    }
    try_join_all(fences).await.map(drop)
}

/// The partitions that MirrorMaker has written to, each with the end of its copy.
async fn at_rest(clients: &Clients, ours: &ClusterMetadata, lease: Lease) -> Result<Offsets, KafkaError> {
    let (mut offsets, mut busy) = (
        lease.offsets(&clients.settings),
        TopicPartition::new(topic(&clients.settings, "offset"), 0),
    );
    for _ in 0..ATTEMPTS {
        let logs: Vec<Log> = offsets.partitions.keys().filter_map(|id| ours.log(id)).collect();
        let is_read = offsets.read(clients, &by_leader(&logs)).await?;
        let exists = |id: &TopicPartition| {
            ours.topics
                .get(&id.topic)
                .is_some_and(|topic| topic.partitions.contains_key(&id.partition))
        };
        offsets.partitions.retain(|id, _| exists(id));
        match offsets.partitions.iter().find(|(_, copied)| copied.end.is_none()) {
            None if is_read => return Ok(offsets),
            Some((id, _)) if is_read => busy = id.clone(),
            _ => {}
        }
        sleep(Duration::from_millis(200)).await;
    }
    Err(KafkaError::missing(
        "ListOffsets",
        &format!("a stable end of {busy}, which needs a leader and no other writer"),
    ))
}

async fn copies(clients: &Clients, ours: &ClusterMetadata, offsets: Offsets) -> Result<Vec<Check>, KafkaError> {
    let first = |id: &TopicPartition| TopicPartition::new(&id.topic, 0);
    let ids: std::collections::BTreeSet<_> = offsets
        .partitions
        .keys()
        .flat_map(|id| [id.clone(), first(id)])
        .collect();
    let positions = position::read(&clients.target, &clients.settings.own_name(), &Vec::from_iter(ids)).await?;
    // Without the other cluster, the positions are checked when copying continues.
    let theirs = timeout(SOURCE_LIMIT, clients.source.layout(None))
        .await
        .ok()
        .and_then(Result::ok);
    if let Some(theirs) = &theirs {
        clients.source.use_brokers(theirs);
    }
    let copies = offsets.partitions.into_iter().filter_map(|(id, copied)| {
        // A connector that moves to another worker finds new partitions by itself. A deleted copy has no positions at all.
        let stored = positions.get(&id).cloned().or_else(|| {
            let map = std::iter::once(Run {
                from: 0,
                to: 0,
                count: 0,
            })
            .collect();
            Some(StoredPosition {
                next: LogPosition::at(0),
                map,
                ..positions.get(&first(&id))?.clone()
            })
        })?;
        let original = TopicPartition::new(id.topic.strip_prefix(clients.settings.prefix())?, id.partition);
        let source = theirs
            .as_ref()
            .and_then(|theirs| theirs.log(&original))
            .filter(|log| log.topic == stored.topic);
        Some(Check::new(ours.log(&id)?, source, stored, copied))
    });
    Ok(copies.collect())
}
