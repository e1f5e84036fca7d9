//! Makes the old cluster reject writes, with a size limit that no record fits. Unlike an ACL, that needs no authorizer and also
//! stops super users. Unlike a NetworkPolicy, it stops open connections. Replication and reads ignore the limit.

use super::old_cluster::{Brokers, OldCluster};
use super::record::{FormerLimits, Record};
use super::unfinished_writes::unfinished_write;
use super::wait::wait;
use crate::cli::error::CommandError;
use productionkafka_kafka_client::topics::internal_topics;
use productionkafka_kafka_client::topics::topic_config::{MARKER_BYTES, change};
use productionkafka_kafka_client::{
    ConfigChange, ConfigEntry, ConfigQuery, ConfigResource, ConfigSource, ErrorCode, KafkaAdmin,
};
use std::collections::BTreeMap;

const BROKER_LIMIT: &str = "message.max.bytes";
const TOPIC_LIMIT: &str = "max.message.bytes";
const KAFKA_DEFAULT_LIMIT: usize = 1_048_588;
const TRANSACTIONS: &str = "__transaction_state";

/// Afterwards, every acknowledged record is replicated and outside of an open transaction, so the mirror can read it.
pub async fn close(old: &OldCluster, record: &mut Record) -> Result<(), CommandError> {
    let brokers = old.brokers().await?;

    wait(async || {
        // The limit also rejects the marker that ends a transaction, so at first it leaves room for that.
        set_limit(old, record, MARKER_BYTES).await?;
        wait(async || unfinished_write(brokers).await).await?;

        // A broker reports a setting just before its logs have it. It applies settings in order, so the second proves the first.
        set_limit(old, record, 2).await?;
        set_limit(old, record, 1).await?;

        // A record of a few bytes is no larger than a marker, and may have begun another transaction.
        let unfinished = unfinished_write(brokers).await?;
        if unfinished.is_some() {
            set_limit(old, record, MARKER_BYTES).await?;
            reload_transactions(brokers).await?;
        }
        Ok(unfinished)
    })
    .await
}

/// The limit 0 tells the mirror to take over.
pub async fn confirm(old: &OldCluster, record: &mut Record) -> Result<(), CommandError> {
    set_limit(old, record, 0).await
}

/// Opens the old cluster after a failed `close`. The next run then begins with the checks again.
pub async fn give_up(old: &OldCluster, record: &mut Record) -> Result<(), CommandError> {
    if record.limits.is_empty() {
        return Ok(());
    }

    // This fails if another run has gone on meanwhile, after which the new cluster may accept writes.
    record.save(old).await?;
    reopen(old.brokers().await?, &record.limits).await?;

    record.limits = FormerLimits::default();
    record.save(old).await
}

pub async fn reopen(brokers: &Brokers, former: &FormerLimits) -> Result<(), CommandError> {
    let of_broker = |(id, value): (&i32, &Option<String>)| limit_change(ConfigResource::Broker(*id), value.clone());
    alter(brokers, former.brokers.iter().map(of_broker).collect()).await?;

    let topics = former.topics.clone().into_iter();
    let of_topics = topics.map(|(name, value)| limit_change(ConfigResource::Topic(name), value));
    alter(brokers, of_topics.collect()).await?;

    reload_transactions(brokers).await
}

/// A coordinator gives up on a transaction whose end the limit has rejected, which blocks that transactional id. Only a
/// new coordinator tries again, so each partition of the transaction log gets another leader for a moment.
async fn reload_transactions(Brokers { kafka, .. }: &Brokers) -> Result<(), CommandError> {
    let mut reordered = BTreeMap::new();
    let mut original = BTreeMap::new();
    for partition in kafka
        .partitions()
        .await?
        .partitions
        .iter()
        .filter(|partition| partition.topic == TRANSACTIONS)
    {
        let mut replicas = partition.replicas.clone();
        replicas.sort_by_key(|id| Some(*id) == partition.leader || !partition.isr.contains(id));
        reordered.insert(partition.id(), Some(replicas));
        original.insert(partition.id(), Some(partition.replicas.clone()));
    }
    if original.is_empty() {
        return Ok(());
    }

    let mut has_reloaded = original.values().flatten().all(|replicas| replicas.len() > 1);
    for order in [reordered, original] {
        let ids = order.keys().cloned().collect();
        let assigned = kafka.alter_partition_reassignments(order, true).await?;
        let elected = kafka.elect_preferred_leaders(Some(ids)).await?;
        has_reloaded &= assigned.values().chain(elected.values()).all(Result::is_ok);
    }

    if !has_reloaded {
        crate::cli::output::note(format_args!(
            "warning: a partition of {TRANSACTIONS} couldn't change its leader: if a transactional producer stays blocked, \
             restart the old brokers"
        ));
    }
    Ok(())
}

/// The brokers' limit also covers topics that are created later.
async fn set_limit(old: &OldCluster, record: &mut Record, limit: usize) -> Result<(), CommandError> {
    let brokers = old.brokers().await?;
    let all_brokers = || brokers.ids.iter().copied().map(ConfigResource::Broker);
    let topics = brokers
        .kafka
        .layout(None)
        .await?
        .topics
        .into_keys()
        .map(ConfigResource::Topic);

    let mut topic_changes = Vec::new();
    for (resource, entry) in read_size_limits(brokers, topics.chain(all_brokers()).collect()).await? {
        let own_value = |source| (entry.source == source).then(|| entry.value.clone()).flatten();
        let former = &mut record.limits;
        match &resource {
            ConfigResource::Broker(id) => {
                let value = own_value(ConfigSource::DynamicBroker);
                former.brokers.entry(*id).or_insert(value);
            }
            ConfigResource::Topic(name) => {
                if let Some(wanted) = topic_limit(name, &entry, limit) {
                    let value = own_value(ConfigSource::DynamicTopic);
                    former.topics.entry(name.clone()).or_insert(value);
                    topic_changes.push(limit_change(resource, Some(wanted.to_string())));
                }
            }
            ConfigResource::ClusterDefault | ConfigResource::Group(_) | ConfigResource::Loggers(_) => {}
        }
    }
    record.save(old).await?;

    let value = Some(limit.to_string());
    alter(brokers, topic_changes).await?;
    let broker_changes = all_brokers().map(|broker| limit_change(broker, value.clone()));
    alter(brokers, broker_changes.collect()).await?;

    wait(async || {
        let reported = read_size_limits(brokers, all_brokers().collect()).await?;
        let behind = all_brokers().find(|broker| reported.get(broker).is_none_or(|entry| entry.value != value));
        Ok(behind.map(|broker| format!("{broker} of the old cluster hasn't applied {BROKER_LIMIT}={limit}")))
    })
    .await
}

/// The limit that a topic needs as its own setting, if any.
fn topic_limit(name: &str, present: &ConfigEntry, limit: usize) -> Option<usize> {
    // No transaction may begin that no marker could end. Kafka's other topics stay open, so that consumers can commit.
    if name == TRANSACTIONS && limit < MARKER_BYTES {
        return Some(limit);
    }
    if internal_topics::is_internal(name) {
        let value = present.value.as_ref().and_then(|value| value.parse().ok());
        return value.max(Some(KAFKA_DEFAULT_LIMIT));
    }

    (present.source == ConfigSource::DynamicTopic).then_some(limit)
}

fn limit_change(resource: ConfigResource, value: Option<String>) -> ConfigChange {
    let name = if matches!(resource, ConfigResource::Topic(_)) {
        TOPIC_LIMIT
    } else {
        BROKER_LIMIT
    };
    ConfigChange {
        resource,
        ops: vec![change(name.to_owned(), value)],
    }
}

async fn read_size_limits(
    brokers: &Brokers,
    resources: Vec<ConfigResource>,
) -> Result<BTreeMap<ConfigResource, ConfigEntry>, CommandError> {
    let query = ConfigQuery {
        keys: Some(vec![BROKER_LIMIT.to_owned(), TOPIC_LIMIT.to_owned()]),
        synonyms: false,
    };

    let mut limits = BTreeMap::new();
    for (resource, entries) in brokers.kafka.query_configs(resources, query).await? {
        let entries = entries.map_err(|error| {
            CommandError::Failed(format!("read the size limit of {resource} of the old cluster: {error}"))
        })?;
        limits.extend(
            entries
                .into_iter()
                .find(|entry| entry.value.is_some())
                .map(|entry| (resource, entry)),
        );
    }
    Ok(limits)
}

async fn alter(brokers: &Brokers, changes: Vec<ConfigChange>) -> Result<(), CommandError> {
    for (resource, outcome) in brokers.kafka.incremental_alter_configs(changes, false).await? {
        if let Err(error) = outcome
            && error.code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
        {
            return Err(CommandError::Failed(format!(
                "change the size limit of {resource} of the old cluster: {error}"
            )));
        }
    }
    Ok(())
}
