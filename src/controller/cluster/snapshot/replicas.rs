//! Reads from Kafka what the reassignment planner needs. Reassignments are listed before and after the partitions: if
//! they differ, the partitions have changed in the meantime and the result can't be used.

use productionkafka_decisions::planner::cluster::snapshot::live::ReplicaSnapshot;
use productionkafka_decisions::planner::reassignment::config_changes::{self, CORDONED};
use productionkafka_decisions::planner::reassignment::{
    Broker, BrokerState, LogDirSpace, OngoingReassignment, Partition, PartitionId, PlannerInput, Throttle,
    ThrottleTarget, Traffic,
};
use productionkafka_kafka_client::configs::{ConfigEntry, ConfigQuery, ConfigResource, ConfigSource};
use productionkafka_kafka_client::errors::{ErrorCode, KafkaError};
use productionkafka_kafka_client::{KafkaAdmin, LogDir, LogDirReplica, PartitionsView, Reassignment, TopicPartition};
use std::collections::{BTreeMap, BTreeSet};

type LogDirs = BTreeMap<i32, Result<Vec<LogDir>, KafkaError>>;

/// The settings of brokers and topics that reassignments use.
#[derive(Default)]
struct Settings {
    entries: Vec<(ConfigResource, ConfigEntry)>,
    /// Why some are missing.
    problems: Vec<String>,
}

/// Reads where the replicas are, how large they are, and which moves, throttles and cordons exist. Brokers in `removed`
/// aren't asked: they're being shut down. Moves may fill volumes up to `max_percent`.
pub async fn observe(
    admin: &dyn KafkaAdmin,
    leaving: &BTreeSet<i32>,
    removed: &BTreeSet<i32>,
    max_percent: u64,
) -> Result<ReplicaSnapshot, KafkaError> {
    let ongoing = admin.list_partition_reassignments().await?;
    let (cluster, partitions) = futures::future::try_join(admin.describe_cluster(true), admin.partitions()).await?;
    let ongoing_after = admin.list_partition_reassignments().await?;

    let up: BTreeSet<i32> = cluster
        .brokers
        .iter()
        .filter(|broker| !broker.fenced && !removed.contains(&broker.id))
        .map(|broker| broker.id)
        .collect();
    let dirs = admin.describe_log_dirs(up.iter().copied().collect());
    let (settings, dirs) = futures::future::try_join(read_settings(admin, &up, &partitions), dirs).await?;

    let unknown = reasons_for_incomplete_view(&ongoing, &ongoing_after, &partitions, &dirs);
    let cordoned = cordoned(&settings.entries);
    let log_dirs = open_log_dirs(&dirs, &settings.entries, &ongoing, max_percent);

    let brokers = cluster.brokers.iter().map(|broker| Broker {
        id: broker.id,
        rack: broker.rack.clone(),
        state: broker_state(broker.id, broker.fenced, leaving, &cordoned),
        capacity_bytes: capacity(broker.id, &dirs, &log_dirs),
    });
    let input = PlannerInput {
        brokers: brokers.collect(),
        partitions: sized(partitions, &sizes(&dirs)),
        ongoing: ongoing_moves(&ongoing),
        log_dirs,
        ..PlannerInput::default()
    };

    Ok(ReplicaSnapshot {
        left: replicas_on(&dirs, leaving),
        input,
        throttle: throttle_of(&settings.entries),
        up,
        cordoned,
        unknown: [unknown, settings.problems].concat(),
    })
}

async fn read_settings(
    admin: &dyn KafkaAdmin,
    brokers: &BTreeSet<i32>,
    partitions: &PartitionsView,
) -> Result<Settings, KafkaError> {
    let topics: BTreeSet<&String> = partitions.partitions.iter().map(|partition| &partition.topic).collect();
    let mut resources: Vec<ConfigResource> = brokers.iter().copied().map(ConfigResource::Broker).collect();
    resources.extend(topics.into_iter().cloned().map(ConfigResource::Topic));
    let query = ConfigQuery {
        keys: Some(config_changes::KEYS.iter().map(|key| (*key).to_owned()).collect()),
        synonyms: false,
    };

    let mut settings = Settings::default();
    for (resource, answer) in admin.query_configs(resources, query).await? {
        match answer {
            Ok(entries) => settings
                .entries
                .extend(entries.into_iter().map(|entry| (resource.clone(), entry))),
            // The topic was deleted a moment ago.
            Err(error) if error.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {}
            Err(error) => settings
                .problems
                .push(format!("the configuration of {resource} can't be read: {error}")),
        }
    }
    Ok(settings)
}

/// The directories that take new replicas, by broker. A broker that doesn't report the size of one is left out.
fn open_log_dirs(
    dirs: &LogDirs,
    settings: &[(ConfigResource, ConfigEntry)],
    ongoing: &BTreeMap<TopicPartition, Reassignment>,
    max_percent: u64,
) -> BTreeMap<i32, Vec<LogDirSpace>> {
    let of_broker = dirs.iter().filter_map(|(id, answer)| {
        let all = answer.as_ref().ok()?;
        let open = all
            .iter()
            .filter(|dir| dir.error.is_none() && !is_cordoned(settings, *id, &dir.path));
        let spaces = open.map(|dir| log_dir_space(dir, all.len() > 1, ongoing, max_percent));
        Some((*id, spaces.collect::<Option<Vec<_>>>()?))
    });
    of_broker.collect()
}

/// What the broker stores, and what moves may add to its `open` directories.
fn capacity(broker: i32, dirs: &LogDirs, open: &BTreeMap<i32, Vec<LogDirSpace>>) -> Option<u64> {
    let stored = stored_bytes(dirs.get(&broker)?.as_ref().ok()?);
    let free = open.get(&broker)?.iter().map(|space| space.free);
    Some(free.fold(stored, u64::saturating_add))
}

fn reasons_for_incomplete_view(
    before: &BTreeMap<TopicPartition, Reassignment>,
    after: &BTreeMap<TopicPartition, Reassignment>,
    partitions: &PartitionsView,
    dirs: &LogDirs,
) -> Vec<String> {
    let changed = (before != after).then(|| "reassignments are changing".to_owned());
    let failed = partitions
        .errors
        .iter()
        .map(|(topic, error)| format!("topic {topic} can't be read: {error}"));
    let silent = dirs.iter().filter_map(|(id, answer)| {
        let error = answer.as_ref().err()?;
        Some(format!("broker {id} doesn't say what its log dirs hold: {error}"))
    });
    changed.into_iter().chain(failed).chain(silent).collect()
}

/// Only rates that are set for a single broker or topic: cluster-wide rates come from the resource.
fn throttle_of(settings: &[(ConfigResource, ConfigEntry)]) -> Throttle {
    Throttle::observed(settings.iter().filter_map(|(resource, entry)| {
        let target = match (resource, entry.source) {
            (ConfigResource::Broker(id), ConfigSource::DynamicBroker) => ThrottleTarget::Broker(*id),
            (ConfigResource::Topic(topic), ConfigSource::DynamicTopic) => ThrottleTarget::Topic(topic.clone()),
            _ => return None,
        };
        Some((target, entry.name.as_str(), entry.value.as_deref()?))
    }))
}

/// Brokers that get no new replicas. A broker with only some cordoned directories still gets some.
fn cordoned(settings: &[(ConfigResource, ConfigEntry)]) -> BTreeSet<i32> {
    let cordons_all = |entry: &ConfigEntry| {
        let is_cordon = entry.source == ConfigSource::DynamicBroker && entry.name == CORDONED;
        is_cordon && entry.value.as_deref() == Some("*")
    };
    let cordons = settings.iter().filter(|(_, entry)| cordons_all(entry));
    cordons
        .filter_map(|(resource, _)| match resource {
            ConfigResource::Broker(id) => Some(*id),
            _ => None,
        })
        .collect()
}

fn replicas_on(dirs: &LogDirs, leaving: &BTreeSet<i32>) -> usize {
    let of_leaving = dirs.iter().filter(|(id, _)| leaving.contains(id));
    of_leaving
        .filter_map(|(_, dirs)| dirs.as_ref().ok())
        .flatten()
        .map(|dir| dir.replicas.len())
        .sum()
}

fn broker_state(id: i32, is_fenced: bool, leaving: &BTreeSet<i32>, cordoned: &BTreeSet<i32>) -> BrokerState {
    if is_fenced {
        BrokerState::Down
    } else if leaving.contains(&id) {
        BrokerState::Draining
    } else if cordoned.contains(&id) {
        BrokerState::Cordoned
    } else {
        BrokerState::Serving
    }
}

fn ongoing_moves(ongoing: &BTreeMap<TopicPartition, Reassignment>) -> BTreeMap<PartitionId, OngoingReassignment> {
    let moves = ongoing.iter().map(|(id, reassignment)| {
        let ongoing = OngoingReassignment {
            adding: reassignment.adding.clone(),
            removing: reassignment.removing.clone(),
        };
        (id.clone().into(), ongoing)
    });
    moves.collect()
}

/// Takes the names and lists over instead of copying them: this is the moment at which the operator needs most memory.
fn sized(partitions: PartitionsView, sizes: &BTreeMap<&TopicPartition, u64>) -> Vec<Partition> {
    let with_sizes = partitions.partitions.into_iter().map(|state| {
        let id = TopicPartition::new(state.topic, state.partition);
        Partition {
            bytes: sizes.get(&id).copied().unwrap_or_default(),
            id: id.into(),
            replicas: state.replicas,
            isr: state.isr,
            traffic: Traffic::default(),
        }
    });
    with_sizes.collect()
}

fn is_cordoned(settings: &[(ConfigResource, ConfigEntry)], broker: i32, path: &str) -> bool {
    let cordons = settings
        .iter()
        .filter(|(resource, entry)| *resource == ConfigResource::Broker(broker) && entry.name == CORDONED);
    let mut paths = cordons
        .filter_map(|(_, entry)| entry.value.as_deref())
        .flat_map(|list| list.split(','));
    paths.any(|cordoned| cordoned.trim() == path)
}

/// `None` if the broker doesn't report the size of the volume.
fn log_dir_space(
    dir: &LogDir,
    has_siblings: bool,
    ongoing: &BTreeMap<TopicPartition, Reassignment>,
    max_percent: u64,
) -> Option<LogDirSpace> {
    let sizes = |is_wanted: &dyn Fn(&LogDirReplica) -> bool| {
        let wanted = dir.replicas.iter().filter(|replica| is_wanted(replica));
        wanted
            .map(|replica| (replica.partition.clone().into(), bytes(replica.size_bytes)))
            .collect()
    };

    Some(LogDirSpace {
        path: dir.path.clone(),
        free: free_bytes(dir, max_percent)?,
        moving: sizes(&|replica| ongoing.contains_key(&replica.partition)),
        total: bytes(dir.total_bytes?),
        replicas: sizes(&|replica| has_siblings && !replica.future),
        incoming: sizes(&|replica| replica.future),
    })
}

pub fn stored_bytes(dirs: &[LogDir]) -> u64 {
    let replicas = dirs.iter().flat_map(|dir| &dir.replicas);
    replicas
        .map(|replica| bytes(replica.size_bytes))
        .fold(0, u64::saturating_add)
}

/// What moves may still write to a directory.
pub fn free_bytes(dir: &LogDir, max_percent: u64) -> Option<u64> {
    let reserve = bytes(dir.total_bytes?) / 100 * 100_u64.saturating_sub(max_percent);
    Some(bytes(dir.usable_bytes?).saturating_sub(reserve))
}

/// Size of each partition's largest replica: a replica that is still being copied is smaller.
fn sizes(dirs: &LogDirs) -> BTreeMap<&TopicPartition, u64> {
    let mut sizes = BTreeMap::new();
    let replicas = dirs
        .values()
        .filter_map(|dirs| dirs.as_ref().ok())
        .flatten()
        .flat_map(|dir| &dir.replicas);
    for replica in replicas {
        let size: &mut u64 = sizes.entry(&replica.partition).or_default();
        *size = (*size).max(bytes(replica.size_bytes));
    }
    sizes
}

fn bytes(count: i64) -> u64 {
    u64::try_from(count).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_decisions::test_support::partitions::offline;
    use productionkafka_kafka_client::PartitionState;

    #[test]
    fn partitions_get_their_sizes_without_being_copied() {
        let states: Vec<PartitionState> = (0..1_000)
            .map(|partition| PartitionState { partition, ..offline() })
            .collect();
        let replica = |state: &PartitionState| LogDirReplica {
            partition: state.id(),
            size_bytes: state.partition.into(),
            offset_lag: 0,
            future: false,
        };
        let dir = LogDir {
            path: "/data".to_owned(),
            error: None,
            total_bytes: None,
            usable_bytes: None,
            replicas: states.iter().map(replica).collect(),
        };
        let dirs = LogDirs::from([(100, Ok(vec![dir]))]);
        let view = PartitionsView {
            partitions: states,
            errors: BTreeMap::new(),
        };

        let mut partitions = Vec::new();
        let used = allocation_counter::measure(|| partitions = sized(view, &sizes(&dirs)));

        assert!(partitions.iter().map(|partition| partition.bytes).eq(0..1_000));
        assert!(used.count_total < 500, "{} allocations", used.count_total);
    }

    #[test]
    fn a_broker_with_some_cordoned_directories_is_not_cordoned() {
        let entry = |value: &str| ConfigEntry {
            name: CORDONED.to_owned(),
            value: Some(value.to_owned()),
            source: ConfigSource::DynamicBroker,
            read_only: false,
            sensitive: false,
            synonyms: Vec::new(),
        };
        let settings = [(100, "*"), (101, "/var/lib/kafka/data-1/kafka-log"), (102, "")];
        let settings = settings.map(|(id, value)| (ConfigResource::Broker(id), entry(value)));
        assert_eq!(cordoned(&settings), BTreeSet::from([100]));
    }
}
