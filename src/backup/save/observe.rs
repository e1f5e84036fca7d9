//! Reads what Kafka has. Whatever can't be read stays as the last checkpoint has it, and is a problem.

use crate::backup::checkpoint::{Checkpoint, GroupPosition, Topic};
use crate::backup::clients::Clients;
use crate::backup::settings::Settings;
use crate::kafka::log_client::{Log, by_leader};
use crate::kafka::{ClusterMetadata, ErrorCode, KafkaError, TopicPartition};
use crate::mirror::{describe_topics, name_to_check};
use jiff::Timestamp;
use std::collections::BTreeSet;

/// Topics whose settings are in memory at the same time.
const CHUNK: usize = 200;

/// The topics to save, with what the last checkpoint knows of them.
pub async fn topics(
    clients: &Clients,
    settings: &Settings,
    layout: &mut ClusterMetadata,
    last: &Checkpoint,
    problems: &mut Vec<String>,
) -> Result<Checkpoint, KafkaError> {
    // Kafka leaves topics without an ACL out of a list, so those that should be there are named.
    let known = last.topics.keys().filter(|name| settings.saves_topic(name)).cloned();
    let named: BTreeSet<String> = known
        .chain(settings.topics.iter().map(name_to_check))
        .filter(|name| !layout.topics.contains_key(name))
        .collect();
    let more = clients.layout(Some(named.into_iter().collect())).await?;
    layout.topics.extend(more.topics);
    layout.errors.extend(more.errors);
    let mut state = Checkpoint::default();
    for (name, topic) in layout.topics.iter().filter(|(name, _)| settings.saves_topic(name)) {
        let id = topic.id.to_string();
        let known = last
            .topics
            .get(name)
            .filter(|known| known.id == id)
            .cloned()
            .unwrap_or_default();
        let partition_count = i32::try_from(topic.partitions.len())
            .unwrap_or(i32::MAX)
            .max(known.partition_count);
        state.topics.insert(
            name.clone(),
            Topic {
                id,
                partition_count,
                ..known
            },
        );
    }
    for (name, error) in layout
        .errors
        .iter()
        .filter(|(_, error)| error.code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
    {
        state.problems.push(format!("Kafka doesn't describe topic {name}: {error}; check its name, and remove any ACL that denies it to everybody"));
        state
            .topics
            .extend(last.topics.get(name).map(|known| (name.clone(), known.clone())));
    }
    let unmatched = settings
        .topics
        .iter()
        .filter(|pattern| pattern.name != "*" && !state.topics.keys().any(|name| pattern.matches(name)));
    problems.extend(unmatched.map(|pattern| {
        format!(
            "spec.topics: {} matches no topic: correct it, or remove it",
            pattern.name
        )
    }));
    Ok(state)
}

/// This comes before the ends are read, so that no group is ahead of them.
pub async fn settings_and_groups(
    clients: &Clients,
    settings: &Settings,
    layout: &ClusterMetadata,
    state: &mut Checkpoint,
) {
    let names: Vec<String> = state.topics.keys().cloned().collect();
    for chunk in names.chunks(CHUNK) {
        for (name, config) in describe_topics(&clients.admin, chunk.to_vec()).await {
            match config {
                Ok(config) => state.topics.entry(name).or_default().config = config.portable(),
                Err(error) => state.problems.push(format!(
                    "the settings of topic {name} aren't saved: {}",
                    error.explain()
                )),
            }
        }
    }
    let names = group_names(clients, settings, layout, state).await;
    let all = clients.admin.positions_of(&names, false).await;
    for topic in state.topics.values_mut() {
        topic
            .groups
            .retain(|group, _| all.get(group).is_some_and(Result::is_err));
    }
    for (group, positions) in all {
        let positions = positions.inspect_err(|error| {
            state
                .problems
                .push(format!("group {group} isn't saved: {}", error.explain()));
        });
        for (id, position) in positions.into_iter().flatten() {
            if let Some(topic) = state.topics.get_mut(&id.topic) {
                let position = GroupPosition {
                    offset: position.next.offset,
                    metadata: position.note,
                };
                topic
                    .groups
                    .entry(group.clone())
                    .or_default()
                    .insert(id.partition, position);
            }
        }
    }
}

/// Kafka doesn't list a group while it has no coordinator, so the known ones are named, too.
async fn group_names(
    clients: &Clients,
    settings: &Settings,
    layout: &ClusterMetadata,
    state: &mut Checkpoint,
) -> Vec<String> {
    let mut names: BTreeSet<String> = state
        .topics
        .values()
        .flat_map(|topic| topic.groups.keys().cloned())
        .collect();
    for broker in layout
        .brokers
        .iter()
        .filter_map(|broker| broker.node_id)
        .filter(|_| !settings.groups.is_empty())
    {
        match clients.admin.list_groups(broker).await {
            Ok(groups) => names.extend(
                groups
                    .into_iter()
                    .filter(|group| !group.is_share)
                    .map(|group| group.name),
            ),
            Err(error) => state.problems.push(format!(
                "new groups of broker {broker} aren't saved: {}",
                error.explain()
            )),
        }
    }
    names.into_iter().filter(|name| settings.has_group(name)).collect()
}

/// Notes where these partitions begin and end. Returns those for which that is known.
pub async fn ranges(
    clients: &Clients,
    layout: &ClusterMetadata,
    own: &[TopicPartition],
    state: &mut Checkpoint,
    problems: &mut Vec<String>,
) -> Result<Vec<Log>, KafkaError> {
    let logs: Vec<Log> = own.iter().filter_map(|id| layout.log(id)).collect();
    let (ranges, mut known) = (clients.admin.log_ranges(&by_leader(&logs)).await, Vec::new());
    // Kafka gives the ranges by name, so they may be those of a new topic.
    let later = clients.layout(Some(state.topics.keys().cloned().collect())).await?;
    let topic_id = |layout: &ClusterMetadata, id: &TopicPartition| layout.topics.get(&id.topic).map(|topic| topic.id);
    for id in own.iter().filter(|id| topic_id(&later, id) == topic_id(layout, id)) {
        match ranges.get(id).zip(state.topics.get_mut(&id.topic)) {
            Some((Ok(range), topic)) => {
                let partition = topic.partitions.entry(id.partition).or_default();
                (partition.start, partition.end) = (range.start, range.end);
                if partition.generation == 0 {
                    partition.begin_again(None, Timestamp::now());
                }
                known.extend(layout.log(id));
            }
            Some((Err(error), _)) => problems.push(format!("{id} isn't saved: {}", error.explain())),
            None => problems.push(format!(
                "{id} isn't saved: it has no leader; start the brokers with its replicas"
            )),
        }
    }
    Ok(known)
}
