//! Ends MirrorMaker's copying for good, and finds out how far it got.

use super::connector::NAME;
use super::offsets::Offsets;
use super::verify::{Check, verify};
use crate::mirror::clients::Clients;
use crate::mirror::offset_map::OffsetMap;
use crate::mirror::position::{self, StoredPosition};
use crate::mirror::settings::{Settings, offset_syncs_topic, workers_prefix};
use crate::mirror::tombstones;
use futures::future::try_join_all;
use jiff::Timestamp;
use productionkafka_kafka_client::groups::coordinators::{Coordinator, Transactional};
use productionkafka_kafka_client::log::log_client::{Log, by_leader};
use productionkafka_kafka_client::log::tail::Tail;
use productionkafka_kafka_client::records::Batch;
use productionkafka_kafka_client::topics::topic_descriptions::describe_topics;
use productionkafka_kafka_client::{
    ClusterMetadata, CommittedOffset, KafkaError, LogPosition, Positions, TopicPartition,
};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// Syncs that are read at most. Only the last ones are ahead of the stored positions.
const MAX_SYNCS_READ: i64 = 100_000;
/// A failover must not wait for the other cluster.
const SOURCE_TIMEOUT: Duration = Duration::from_secs(3);
/// Attempts to find all copies at rest. The markers of aborted transactions take a moment.
const MAX_ATTEMPTS: usize = 10;
const RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// Says that a connector may be ahead of the stored positions. It's stored with them, as the note of the report's
/// partition.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Lease {
    tasks: usize,
    /// The ends of the two topics before the connector was created.
    offsets: i64,
    syncs: i64,
}

fn workers_topic(settings: &Settings, name: &str) -> String {
    workers_prefix(&settings.name) + name
}

impl Lease {
    pub async fn new(clients: &Clients, tasks: usize) -> Result<Self, KafkaError> {
        let Clients { settings, target, .. } = clients;
        let offsets = Tail::end(target, &workers_topic(settings, "offset")).await?;
        let syncs = Tail::end(target, &offset_syncs_topic(&settings.name)).await?;
        Ok(Self { tasks, offsets, syncs })
    }

    pub fn offsets(self, settings: &Settings) -> Offsets {
        Offsets {
            committed: Tail {
                topic: workers_topic(settings, "offset"),
                next: self.offsets,
            },
            syncs: Tail {
                topic: offset_syncs_topic(&settings.name),
                next: self.syncs,
            },
            partitions: BTreeMap::new(),
            has_unreadable_record: false,
        }
    }

    async fn read(clients: &Clients) -> Result<Option<Self>, KafkaError> {
        let own_name = clients.settings.own_name();
        let report_partition = TopicPartition::new(&own_name, 0);
        let stored = clients
            .target
            .positions(&own_name, Some(vec![report_partition]))
            .await?;

        // To ignore the note would let MirrorMaker copy on, beside whoever writes next.
        let Some(position) = stored.values().next() else {
            return Ok(None);
        };
        serde_json::from_str(&position.note).map_err(|error| {
            position::unreadable_note(format!(
                "the lease of MirrorMaker ({error}); upgrade the operator, or remove spec.mirrorMaker and delete the \
                 offset of topic {own_name} from group {own_name}"
            ))
        })
    }
}

/// Stores positions together with the lease, or with its end.
pub async fn commit(
    clients: &Clients,
    producer: &mut Transactional,
    positions: &BTreeMap<TopicPartition, StoredPosition>,
    lease: Option<Lease>,
) -> Result<(), KafkaError> {
    let Clients { settings, target, .. } = clients;
    let own_name = settings.own_name();

    let mut offsets: Positions = positions
        .iter()
        .map(|(id, stored)| (id.clone(), stored.to_position()))
        .collect();
    let lease_offset = CommittedOffset {
        next: LogPosition::at(0),
        note: serde_json::json!(lease).to_string(),
    };
    offsets.insert(TopicPartition::new(&own_name, 0), lease_offset);

    // If the lease ended without the final positions, MirrorMaker's last records would be copied again.
    let mut coordinator = Coordinator::of_group(&own_name);
    target
        .commit_in_transaction(producer, &mut coordinator, offsets)
        .await?;
    target.end_transaction(producer, true).await
}

/// Returns the positions that the caller has to commit, once a report has the losses. `followed_until`: the copies
/// lack no tombstone from before.
pub async fn fence(
    clients: &Clients,
    followed_until: Timestamp,
) -> Result<BTreeMap<TopicPartition, StoredPosition>, KafkaError> {
    let Some(mut lease) = Lease::read(clients).await? else {
        return Ok(BTreeMap::new());
    };
    remove_connector(clients, lease.tasks).await?;

    let current_ends = Lease::new(clients, 0).await?;
    if current_ends.offsets < lease.offsets {
        let topic = workers_topic(&clients.settings, "offset");
        clients.losses.add(format!(
            "topic {topic} was deleted, so the last records that MirrorMaker copied may be here twice"
        ));
    }
    lease.syncs = lease.syncs.max(current_ends.syncs - MAX_SYNCS_READ);

    let target_metadata = clients.target.layout(None).await?;
    clients.target.use_brokers(&target_metadata);
    let offsets = read_at_rest(clients, &target_metadata, lease).await?;
    if offsets.has_unreadable_record {
        clients.losses.add(format!(
            "topic {} has a record that isn't an offset of MirrorMaker, so the last records that it copied may be here \
             twice",
            offsets.committed.topic
        ));
    }

    let mut checks = prepare_checks(clients, &target_metadata, offsets).await?;
    note_ages(clients, &mut checks, followed_until).await;
    verify(clients, &mut checks, true).await;
    Ok(checks
        .into_iter()
        .map(|check| (check.log.partition, check.stored))
        .collect())
}

/// Writes what the leader of the workers would write to stop and delete the connector (KIP-618), because workers that
/// are down would start it again later. A task that starts after this ends by itself, and all others are fenced.
async fn remove_connector(clients: &Clients, tasks: usize) -> Result<(), KafkaError> {
    let Clients { settings, target, .. } = clients;

    let config_topic = workers_topic(settings, "config");
    if target.first_log(&config_topic).await?.is_some() {
        let entries = [
            (format!("commit-{NAME}"), Some(r#"{"tasks":0}"#)),
            (format!("connector-{NAME}"), None),
            (format!("target-state-{NAME}"), None),
        ];
        let batch = Batch::of_entries(&entries, Timestamp::now().as_millisecond()).encode(None);
        target.append_batch(&config_topic, batch).await?;
    }

    // A new producer with the id of a task aborts its open transaction, and Kafka rejects the task's later writes.
    let mut fences = Vec::new();
    for task in 0..tasks {
        let transactional_id = format!("{}-{NAME}-{task}", workers_prefix(&settings.name));
        fences.push(async move { target.start_producer(&transactional_id).await });
    }
    try_join_all(fences).await?;
    Ok(())
}

/// The partitions that MirrorMaker has written to, each with the end of its copy.
async fn read_at_rest(
    clients: &Clients,
    target_metadata: &ClusterMetadata,
    lease: Lease,
) -> Result<Offsets, KafkaError> {
    let mut offsets = lease.offsets(&clients.settings);
    let mut busy = TopicPartition::new(workers_topic(&clients.settings, "offset"), 0);

    for _ in 0..MAX_ATTEMPTS {
        let logs: Vec<Log> = offsets
            .partitions
            .keys()
            .filter_map(|id| target_metadata.log(id))
            .collect();
        let is_complete = offsets.read(clients, &by_leader(&logs)).await?;

        // A deleted copy never gets an end. One that only has no leader must be waited for.
        offsets.partitions.retain(|id, _| has_partition(target_metadata, id));

        if is_complete {
            match offsets.partitions.iter().find(|(_, progress)| progress.end.is_none()) {
                Some((id, _)) => busy = id.clone(),
                None => return Ok(offsets),
            }
        }
        sleep(RETRY_INTERVAL).await;
    }

    Err(KafkaError::missing(
        "ListOffsets",
        &format!("a stable end of {busy}, which needs a leader and no other writer"),
    ))
}

fn has_partition(metadata: &ClusterMetadata, id: &TopicPartition) -> bool {
    metadata
        .topics
        .get(&id.topic)
        .is_some_and(|topic| topic.partitions.contains_key(&id.partition))
}

async fn prepare_checks(
    clients: &Clients,
    target_metadata: &ClusterMetadata,
    offsets: Offsets,
) -> Result<Vec<Check>, KafkaError> {
    let ids: BTreeSet<TopicPartition> = offsets
        .partitions
        .keys()
        .flat_map(|id| [id.clone(), first_partition(id)])
        .collect();
    let positions = position::read(&clients.target, &clients.settings.own_name(), &Vec::from_iter(ids)).await?;

    // Without the other cluster, the positions are checked when copying continues.
    let source_metadata = timeout(SOURCE_TIMEOUT, clients.source.layout(None))
        .await
        .ok()
        .and_then(Result::ok);
    if let Some(metadata) = &source_metadata {
        clients.source.use_brokers(metadata);
    }

    let checks = offsets.partitions.into_iter().filter_map(|(id, progress)| {
        // The note stays as it is, and the next session reports it.
        if positions.unreadable.contains(&id) {
            return None;
        }

        let stored = stored_or_initial(&positions.readable, &id)?;
        let target_log = target_metadata.log(&id)?;

        let original = TopicPartition::new(id.topic.strip_prefix(clients.settings.prefix())?, id.partition);
        let source_log = source_metadata
            .as_ref()
            .and_then(|metadata| metadata.log(&original))
            .filter(|log| log.topic == stored.topic);
        Some(Check::new(target_log, source_log, stored, progress))
    });
    Ok(checks.collect())
}

/// The copies have the settings of the originals, which may not answer.
async fn note_ages(clients: &Clients, checks: &mut [Check], followed_until: Timestamp) {
    let names: BTreeSet<String> = checks.iter().map(|check| check.log.partition.topic.clone()).collect();
    let configs = describe_topics(&clients.target, Vec::from_iter(names)).await;

    for check in checks {
        // A failover doesn't wait for settings.
        let retention = match configs.get(&check.log.partition.topic) {
            Some(Ok(config)) => tombstones::retention_of(config),
            _ => Some(tombstones::DEFAULT_RETENTION),
        };
        check.note_age(followed_until, retention);
    }
}

/// `None` for a copy that was deleted, which has no positions at all.
fn stored_or_initial(
    positions: &BTreeMap<TopicPartition, StoredPosition>,
    id: &TopicPartition,
) -> Option<StoredPosition> {
    if let Some(stored) = positions.get(id) {
        return Some(stored.clone());
    }

    // A connector that moves to another worker finds new partitions by itself, and copies them from their beginning.
    let first = positions.get(&first_partition(id))?;
    let mut initial = StoredPosition {
        next: LogPosition::at(0),
        primary_epoch: first.primary_epoch,
        topic: first.topic,
        map: OffsetMap::default(),
        misses_tombstones: false,
    };
    initial.continue_at(0);
    Some(initial)
}

fn first_partition(id: &TopicPartition) -> TopicPartition {
    TopicPartition::new(&id.topic, 0)
}
