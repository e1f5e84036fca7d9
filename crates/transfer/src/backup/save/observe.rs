//! Reads topics, settings and offsets from Kafka. What can't be read keeps its value from the last checkpoint, and is
//! reported as a problem.

use crate::backup::checkpoint::{Checkpoint, GroupPosition, Topic, Transactions};
use crate::backup::clients::Clients;
use crate::backup::report::LISTED;
use crate::backup::settings::Settings;
use crate::backup::transactions::Beginning;
use crate::mirror::name_to_check;
use crate::mirror::settings::BELONGS_TO_CLUSTER;
use jiff::Timestamp;
use productionkafka_kafka_client::log::log_client::{Log, by_leader};
use productionkafka_kafka_client::topics::internal_topics::belongs_to_cluster;
use productionkafka_kafka_client::topics::topic_descriptions::describe_topics;
use productionkafka_kafka_client::{ClusterMetadata, ErrorCode, KafkaError, TopicPartition};
use std::collections::BTreeSet;

/// Topics whose settings are in memory at the same time.
const TOPICS_PER_REQUEST: usize = 200;

/// The topics to save, with what the last checkpoint knows of them.
pub async fn topics(
    clients: &Clients,
    settings: &Settings,
    metadata: &mut ClusterMetadata,
    last: &Checkpoint,
    problems: &mut Vec<String>,
) -> Result<Checkpoint, KafkaError> {
    // Metadata for all topics omits those that ACLs deny, so the expected topics are requested by name.
    let known = last.topics.keys().filter(|name| settings.saves_topic(name)).cloned();
    let unlisted: BTreeSet<String> = known
        .chain(settings.topics.iter().map(name_to_check))
        .filter(|name| !metadata.topics.contains_key(name))
        .collect();
    let by_name = clients.metadata(Some(unlisted.into_iter().collect())).await?;
    metadata.topics.extend(by_name.topics);
    metadata.errors.extend(by_name.errors);

    let state = initial_state(settings, metadata, last);

    for pattern in &settings.topics {
        if pattern.name != "*" && !state.topics.keys().any(|name| pattern.matches(name)) {
            let why = if belongs_to_cluster(&pattern.name) {
                BELONGS_TO_CLUSTER
            } else {
                "matches no topic: correct it, or remove it"
            };
            problems.push(format!("spec.topics: {} {why}", pattern.name));
        }
    }
    Ok(state)
}

fn initial_state(settings: &Settings, metadata: &ClusterMetadata, last: &Checkpoint) -> Checkpoint {
    let mut state = Checkpoint::default();
    for (name, described) in &metadata.topics {
        if !settings.saves_topic(name) {
            continue;
        }

        // A topic that was created again has other records at the same offsets, so it gets new directories.
        let id = described.id.to_string();
        let mut topic = match last.topics.get(name) {
            Some(known) if known.id == id => known.clone(),
            _ => Topic { id, ..Topic::default() },
        };

        // Kafka can't remove partitions, so a lower count comes from old metadata.
        let partition_count = i32::try_from(described.partitions.len()).unwrap_or(i32::MAX);
        topic.partition_count = topic.partition_count.max(partition_count);

        // A partition has extra replicas during a reassignment, so take the minimum.
        topic.replication_factor = described.partitions.values().map(|partition| partition.replicas).min();
        state.topics.insert(name.clone(), topic);
    }

    for (name, error) in &metadata.errors {
        if error.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION {
            continue;
        }

        state.problems.push(format!(
            "Kafka doesn't describe topic {name}: {error}; check its name, and remove any ACL that denies it to \
             everybody"
        ));

        // The topic may still exist. If it were left out, its saved records would expire.
        if let Some(known) = last.topics.get(name) {
            state.topics.insert(name.clone(), known.clone());
        }
    }

    state
}

/// Reads topic settings, committed offsets, and the transactions that match those. Call it before `ranges`, so that
/// none of them is beyond the checkpoint's log end offset.
pub async fn settings_and_groups(
    clients: &Clients,
    settings: &Settings,
    metadata: &ClusterMetadata,
    state: &mut Checkpoint,
) {
    topic_settings(clients, state).await;

    let beginning = Beginning::read(clients).await;
    let groups = group_names(clients, settings, metadata, state).await;
    committed_offsets(clients, &groups, state).await;

    let cuts = match beginning {
        Ok(beginning) => beginning.find_cuts(clients, settings, metadata, state).await,
        Err(error) => Err(error),
    };
    state.transactions = Some(match cuts {
        Ok(cuts) => Transactions::Cut(cuts),
        Err(error) => Transactions::Unknown(format!(
            "the backup couldn't tell which transactions were committed: {error}"
        )),
    });
}

async fn topic_settings(clients: &Clients, state: &mut Checkpoint) {
    let names: Vec<String> = state.topics.keys().cloned().collect();
    for chunk in names.chunks(TOPICS_PER_REQUEST) {
        for (name, config) in describe_topics(&clients.admin, chunk.to_vec()).await {
            match config {
                Ok(config) => {
                    let topic = state.topics.entry(name).or_default();
                    topic.cluster_config = config.cluster_specific();
                    topic.config = config.portable();
                }
                Err(error) => {
                    let problem = format!("the settings of topic {name} aren't saved: {}", error.explain());
                    state.problems.push(problem);
                }
            }
        }
    }
}

async fn committed_offsets(clients: &Clients, groups: &[String], state: &mut Checkpoint) {
    let by_group = clients.admin.positions_of(groups, false).await;

    // Only a group that can't be read keeps the offsets of the last checkpoint.
    for topic in state.topics.values_mut() {
        topic
            .groups
            .retain(|group, _| by_group.get(group).is_some_and(Result::is_err));
    }

    for (group, offsets) in by_group {
        let offsets = match offsets {
            Ok(offsets) => offsets,
            Err(error) => {
                let problem = format!("group {group} isn't saved: {}", error.explain());
                state.problems.push(problem);
                continue;
            }
        };

        for (id, committed) in offsets {
            if let Some(topic) = state.topics.get_mut(&id.topic) {
                let position = GroupPosition {
                    offset: committed.next.offset,
                    metadata: committed.note,
                };
                let positions = topic.groups.entry(group.clone()).or_default();
                positions.insert(id.partition, position);
            }
        }
    }
}

async fn group_names(
    clients: &Clients,
    settings: &Settings,
    metadata: &ClusterMetadata,
    state: &mut Checkpoint,
) -> Vec<String> {
    if settings.groups.is_empty() {
        return Vec::new();
    }

    // Kafka doesn't list a group while it has no coordinator, so the groups of the last checkpoint are added.
    let mut names: BTreeSet<String> = state
        .topics
        .values()
        .flat_map(|topic| topic.groups.keys().cloned())
        .collect();

    for broker in metadata.brokers.iter().filter_map(|broker| broker.node_id) {
        match clients.admin.list_groups(broker).await {
            Ok(groups) => {
                for group in groups {
                    if !group.is_share {
                        names.insert(group.name);
                    } else if settings.has_group(&group.name) && state.share_groups.len() < LISTED {
                        state.share_groups.push(group.name);
                    }
                }
            }
            Err(error) => {
                let problem = format!("new groups of broker {broker} aren't saved: {}", error.explain());
                state.problems.push(problem);
            }
        }
    }

    names.into_iter().filter(|name| settings.has_group(name)).collect()
}

/// Stores the log start and end offsets of these partitions in `state`. Returns the logs whose offsets were read.
pub async fn ranges(
    clients: &Clients,
    metadata: &ClusterMetadata,
    own_partitions: &[TopicPartition],
    state: &mut Checkpoint,
    problems: &mut Vec<String>,
) -> Result<Vec<Log>, KafkaError> {
    let logs: Vec<Log> = own_partitions.iter().filter_map(|id| metadata.log(id)).collect();
    let ranges = clients.admin.log_ranges(&by_leader(&logs)).await;
    let metadata_after = clients.metadata(Some(state.topics.keys().cloned().collect())).await?;

    let mut observed = Vec::new();
    for id in own_partitions {
        // `ListOffsets` identifies topics by name, so the offsets may belong to a topic that was just recreated.
        let id_before = metadata.topics.get(&id.topic).map(|topic| topic.id);
        let id_after = metadata_after.topics.get(&id.topic).map(|topic| topic.id);
        if id_before != id_after {
            continue;
        }

        let (Some(range), Some(topic)) = (ranges.get(id), state.topics.get_mut(&id.topic)) else {
            problems.push(format!(
                "{id} isn't saved: it has no leader; start the brokers with its replicas"
            ));
            continue;
        };
        match range {
            Ok(range) => {
                let partition = topic.partitions.entry(id.partition).or_default();
                partition.start = range.start;
                partition.end = range.end;
                partition.end_read_at = Some(state.begun);

                let has_directory = partition.generation != 0;
                if !has_directory {
                    partition.begin_again(None, Timestamp::now());
                }
                observed.extend(metadata.log(id));
            }
            Err(error) => problems.push(format!("{id} isn't saved: {}", error.explain())),
        }
    }

    Ok(observed)
}
