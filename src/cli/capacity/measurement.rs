//! Reads the traffic of the last hour from Kafka's logs. That takes a few requests, and no waiting.

use crate::cli::cluster::group::lag::describe_all;
use crate::cli::error::CommandError;
use crate::cli::output::{self, terminal::plain};
use jiff::{SignedDuration, Timestamp};
use productionkafka_decisions::planner::capacity::growth::MeasuredPartition;
use productionkafka_decisions::planner::capacity::retention::{KEYS, Retention};
use productionkafka_decisions::planner::reassignment::load::float;
use productionkafka_kafka_client::log::log_client::{ByLeader, Edge};
use productionkafka_kafka_client::topics::internal_topics::is_internal;
use productionkafka_kafka_client::{
    ConfigQuery, ConfigResource, KafkaAdmin as _, KafkaClient, KafkaError, PartitionState, TopicPartition,
};
use std::collections::{BTreeMap, BTreeSet};

const PERIOD: SignedDuration = SignedDuration::from_hours(1);
/// So that the first records of a new topic don't count as its rate.
const SHORTEST_PERIOD: SignedDuration = SignedDuration::from_mins(1);

type ByPartition<T> = BTreeMap<TopicPartition, T>;

/// Fails unless each partition can be read: the sum of some would make the cluster look larger.
pub async fn of_partitions(kafka: &KafkaClient) -> Result<Vec<MeasuredPartition>, CommandError> {
    let mut partitions = kafka.partitions().await?.partitions;
    partitions.retain(|partition| !is_internal(&partition.topic));

    let mut leaders = ByLeader::new();
    for partition in &partitions {
        let offline = || CommandError::Failed(format!("{} has no leader: try again when it has", partition.id()));
        let leader = partition.leader.ok_or_else(offline)?;
        leaders.entry(leader).or_default().push(partition.id());
    }

    let traffic = read_traffic(kafka, &leaders).await?;
    let sizes = read_sizes(kafka, &leaders).await?;
    let retentions = read_retentions(kafka, &partitions).await?;
    let groups = count_groups(kafka).await?;

    let measured = partitions.iter().filter_map(|partition| {
        let id = partition.id();
        let traffic = traffic.get(&id)?;
        let stored_bytes = sizes.get(&id).copied().unwrap_or_default();
        Some(MeasuredPartition {
            records_per_second: traffic.records_per_second,
            bytes_per_second: traffic.records_per_second * stored_bytes / traffic.stored_records.max(1.0),
            stored_bytes,
            replicas: partition.replicas.len(),
            retention: retentions.get(&id.topic).copied().unwrap_or(Retention::UNLIMITED),
            groups: groups.get(&id).copied().unwrap_or(0),
        })
    });
    Ok(measured.collect())
}

struct Traffic {
    records_per_second: f64,
    /// On the leader's volume.
    stored_records: f64,
}

async fn read_traffic(kafka: &KafkaClient, leaders: &ByLeader) -> Result<ByPartition<Traffic>, KafkaError> {
    let now = Timestamp::now();
    let since = Edge::Time(now.as_millisecond() - PERIOD.as_secs() * 1000);
    let (firsts, times, starts) = futures::join!(
        kafka.log_offsets(since, leaders),
        kafka.log_times(since, leaders),
        kafka.log_offsets(Edge::LocalStart, leaders),
    );
    let ends = kafka.log_offsets(Edge::End, leaders).await;

    // Each map has an entry for each partition, so they are in the same order.
    let logs = firsts.into_iter().zip(times.into_values());
    let mut all = ByPartition::new();
    for (((id, first), time), (start, end)) in logs.zip(starts.into_values().zip(ends.into_values())) {
        let first = first?;
        let start = start?;
        let end = end?;
        let records_from = |offset: i64| float(end.saturating_sub(offset).max(0).unsigned_abs());

        // A log that is new, or has a short retention, covers less than the period.
        let covered = match time? {
            Some(time) if first <= start => now.duration_since(time).clamp(SHORTEST_PERIOD, PERIOD),
            _ => PERIOD,
        };
        let recent = if first < 0 { 0.0 } else { records_from(first) };
        let traffic = Traffic {
            records_per_second: recent / covered.as_secs_f64(),
            stored_records: records_from(start),
        };
        all.insert(id, traffic);
    }
    Ok(all)
}

/// Of the leaders' replicas.
async fn read_sizes(kafka: &KafkaClient, leaders: &ByLeader) -> Result<ByPartition<f64>, KafkaError> {
    let mut sizes = ByPartition::new();
    for (broker, dirs) in kafka.describe_log_dirs(leaders.keys().copied().collect()).await? {
        let led: BTreeSet<&TopicPartition> = leaders.get(&broker).into_iter().flatten().collect();
        for replica in dirs?.into_iter().flat_map(|dir| dir.replicas) {
            if !replica.future && led.contains(&replica.partition) {
                sizes.insert(replica.partition, float(replica.size_bytes.max(0).unsigned_abs()));
            }
        }
    }
    Ok(sizes)
}

async fn read_retentions(
    kafka: &KafkaClient,
    partitions: &[PartitionState],
) -> Result<BTreeMap<String, Retention>, KafkaError> {
    let topics: BTreeSet<&String> = partitions.iter().map(|partition| &partition.topic).collect();
    let resources = topics.into_iter().cloned().map(ConfigResource::Topic).collect();
    let query = ConfigQuery {
        keys: Some(KEYS.map(str::to_owned).into()),
        synonyms: false,
    };

    let mut retentions = BTreeMap::new();
    for answer in kafka.query_configs(resources, query).await? {
        if let (ConfigResource::Topic(topic), Ok(entries)) = answer {
            retentions.insert(topic, Retention::of(&entries));
        }
    }
    Ok(retentions)
}

async fn count_groups(kafka: &KafkaClient) -> Result<ByPartition<usize>, KafkaError> {
    let mut gaps = Vec::new();
    let groups = describe_all(kafka, &mut gaps).await?;
    gaps.iter().map(plain).for_each(output::note);

    let mut counts = ByPartition::new();
    for id in groups.into_iter().flat_map(|group| group.offsets.into_keys()) {
        *counts.entry(id).or_default() += 1;
    }
    Ok(counts)
}
