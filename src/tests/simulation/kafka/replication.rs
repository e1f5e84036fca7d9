//! Records in the simulated Kafka: the volumes that have them, copies that take time, and reassignments. A replica is a
//! number of records. `kafka_rules` checks this model against real Kafka.

use super::KafkaState;
use super::partition::Election;
use crate::tests::simulation::GreyFailure;
use productionkafka_kafka_client::log::metadata_log::{self, LeaderChange, Leadership};
use productionkafka_kafka_client::{BrokerError, ErrorCode, LogDir, LogDirReplica, PartitionState, TopicPartition};
use std::collections::{BTreeMap, BTreeSet};

pub const RECORD_BYTES: i64 = 100_000;
const VOLUME_BYTES: i64 = 1 << 30;
/// Records in one step: for a move, and for a replica that catches up without a throttle.
const THROTTLED: i64 = 4;
const UNTHROTTLED: i64 = 100;
const MOVES_ENDING_IN_A_STEP: usize = 3;

fn assignment<'a>(state: &'a KafkaState, id: &TopicPartition) -> Option<&'a Vec<i32>> {
    state
        .topics
        .get(&id.topic)?
        .replicas
        .get(usize::try_from(id.partition).ok()?)
}

fn ids(state: &KafkaState) -> Vec<TopicPartition> {
    let topics = state.topics.iter();
    topics
        .flat_map(|(name, topic)| {
            (0..)
                .zip(&topic.replicas)
                .map(move |(index, _)| TopicPartition::new(name, index))
        })
        .collect()
}

fn minimum(state: &KafkaState, id: &TopicPartition) -> usize {
    let key = super::settings::MINIMUM;
    let value = state.topics[&id.topic].config.get(key).or(state.defaults.get(key));
    value
        .map_or(1, |value| value.parse().unwrap())
        .min(assignment(state, id).unwrap().len())
}

/// Fences the brokers that aren't `running`, elects leaders, and lets replicas that have everything join the ISR.
pub fn update(state: &mut KafkaState, running: &[i32]) {
    let active = running
        .iter()
        .filter(|id| !state.lagging.contains(id) && !state.failed_disks.contains(id));
    state.replication.active = active.copied().collect();

    for id in ids(state) {
        let replicas = assignment(state, &id).unwrap();
        let active = &state.replication.active;
        let is_settled = state.replication.partitions.get(&id).is_some_and(|partition| {
            partition.leader == replicas.first().copied()
                && partition.isr.len() == replicas.len()
                && replicas
                    .iter()
                    .all(|broker| partition.isr.contains(broker) && active.contains(broker))
        });
        if !is_settled || has_isolated_leader(state, &id) {
            update_partition(state, &id);
        }
    }
}

fn has_isolated_leader(state: &KafkaState, id: &TopicPartition) -> bool {
    let Some(GreyFailure::Isolated(broker)) = state.grey_failure else {
        return false;
    };
    let partition = state.replication.partitions.get(id);
    partition.is_some_and(|partition| partition.leader == Some(broker))
}

fn update_partition(state: &mut KafkaState, id: &TopicPartition) {
    let replicas: BTreeSet<i32> = assignment(state, id).unwrap().iter().copied().collect();
    let active = &replicas & &state.replication.active;
    let minimum = minimum(state, id);

    let partition = state.replication.partitions.entry(id.clone()).or_default();

    // It is new, or a test has replaced all its replicas.
    if partition.last_leader.is_none() && partition.isr.is_disjoint(&replicas) {
        partition.isr.clone_from(&active);
    }
    partition.set_isr(&partition.isr & &active, minimum);
    elect(state, id, Election::Online);

    if has_isolated_leader(state, id) {
        let partition = state.replication.partitions.get_mut(id).unwrap();
        partition.set_isr(partition.leader.into_iter().collect(), minimum);
    }

    for broker in active {
        let is_added = state
            .moving
            .get(id)
            .is_some_and(|(ongoing, _)| ongoing.adding.contains(&broker));
        if fetch(state, id, broker, 0) && !is_added {
            join_isr(state, id, broker);
        }
    }

    if !state.replication.keeps_leaders {
        elect(state, id, Election::Preferred);
    }
}

/// Returns whether the partition has got a new leader.
pub fn elect(state: &mut KafkaState, id: &TopicPartition, election: Election) -> bool {
    let Some(replicas) = assignment(state, id).cloned() else {
        return false;
    };
    let replication = &mut state.replication;
    let partition = replication.partitions.get_mut(id).unwrap();
    let eligible = &partition.isr | &partition.elr;
    let former_elr = partition.elr.clone();
    let was_offline = partition.last_leader.is_some();
    let Some(leader) = partition.elect(election, &replicas, &replication.active) else {
        if !was_offline && let Some(last_leader) = partition.last_leader {
            log_change(state, id, Leadership::Ended { last_leader });
        }
        return false;
    };

    let records = replication.records(leader, id).unwrap_or(0);
    let partition = replication.partitions.get_mut(id).unwrap();
    partition.epoch_ends.push(records);
    partition.acknowledged = records;

    // Kafka's record has only the fields that change.
    let leader_field = leader.to_be_bytes();
    let mut record = BTreeMap::from([(metadata_log::LEADER_TAG, &leader_field[..])]);
    if was_offline {
        record.insert(metadata_log::LAST_KNOWN_ELR_TAG, metadata_log::EMPTY_LIST);
    }
    if partition.elr != former_elr {
        record.insert(metadata_log::ELR_TAG, &[]);
    }
    if !eligible.contains(&leader) && !partition.is_recovering {
        partition.is_recovering = true;
        partition.recovery_marks += 1;
        record.insert(metadata_log::LEADER_RECOVERY_STATE_TAG, metadata_log::RECOVERING);
    }

    let leadership = metadata_log::leadership(&record).unwrap();
    if was_offline || leadership != Leadership::CleanElection {
        log_change(state, id, leadership);
    }
    true
}

fn log_change(state: &mut KafkaState, id: &TopicPartition, leadership: Leadership) {
    state.leader_changes.push(LeaderChange {
        offset: state.records,
        topic: state.topics[&id.topic].id,
        partition: id.partition,
        leadership,
    });
    state.records += 1;
}

/// Returns whether the replica has all records of its leader.
fn fetch(state: &mut KafkaState, id: &TopicPartition, broker: i32, max_records: i64) -> bool {
    let own = state.replication.records(broker, id).unwrap_or(0);
    let partition = &state.replication.partitions[id];
    let end = partition.acknowledged;
    if partition.leader.is_none() || has_isolated_leader(state, id) {
        return false;
    }

    if own > end && !state.replication.abandoned.contains(&broker) {
        state.note_violation(&format!(
            "erased records: broker {broker} truncates {id} from {own} to {end}"
        ));
    }

    state.replication.uncommitted.remove(&(broker, id.clone()));
    state.replication.store(broker, id, end.min(own + max_records));
    own + max_records >= end
}

fn join_isr(state: &mut KafkaState, id: &TopicPartition, broker: i32) {
    let minimum = minimum(state, id);
    let partition = state.replication.partitions.get_mut(id).unwrap();
    partition.is_recovering &= partition.isr.contains(&broker);
    partition.set_isr(&partition.isr | &[broker].into(), minimum);
    complete_move(state, id);
}

/// Lets time pass for the replicas that are behind.
pub fn copy(state: &mut KafkaState) {
    let mut ended = 0;
    for id in ids(state) {
        let replication = &state.replication;
        let replicas = assignment(state, &id).unwrap().iter().copied();
        let behind: Vec<i32> = replicas
            .filter(|broker| replication.active.contains(broker) && !replication.partitions[&id].isr.contains(broker))
            .collect();

        for broker in behind {
            let ongoing = state
                .moving
                .get(&id)
                .filter(|(ongoing, _)| ongoing.adding.contains(&broker));
            let rate = match ongoing {
                Some((_, age)) if *age == 0 || state.copies_stall || ended == MOVES_ENDING_IN_A_STEP => continue,
                Some(_) => THROTTLED,
                None => UNTHROTTLED,
            };
            if fetch(state, &id, broker, rate) {
                ended += usize::from(rate == THROTTLED);
                join_isr(state, &id, broker);
            }
        }
    }

    state.moving.values_mut().for_each(|(_, age)| *age += 1);
    if !state.copies_stall {
        state.replication.copy_futures();
    }
}

/// Writes with `acks=all` to each partition of the topic that accepts that.
pub fn produce(state: &mut KafkaState, topic: &str, records: i64) {
    for id in ids(state).into_iter().filter(|id| id.topic == topic) {
        let minimum = minimum(state, &id);
        let partition = state.replication.partitions.entry(id.clone()).or_default();
        if partition.isr.len() >= minimum {
            partition.acknowledged += records;
            let end = partition.acknowledged;
            for broker in partition.isr.clone() {
                state.replication.store(broker, &id, end);
            }
        }
    }
}

pub fn reassign(state: &mut KafkaState, id: &TopicPartition, target: &[i32]) -> Result<(), BrokerError> {
    let is_cordoned = |broker: &&i32| {
        state
            .broker_configs
            .get(broker)
            .is_some_and(|config| config.contains_key("cordoned.log.dirs"))
    };
    if let Some(broker) = target.iter().find(is_cordoned) {
        return Err(BrokerError::new(
            ErrorCode::INVALID_REPLICA_ASSIGNMENT,
            Some(format!("broker {broker} is cordoned")),
        ));
    }

    let current = state.replicas_of(id).clone();
    let adding: Vec<i32> = target
        .iter()
        .copied()
        .filter(|broker| !current.contains(broker))
        .collect();
    let removing: Vec<i32> = current.into_iter().filter(|broker| !target.contains(broker)).collect();
    let replicas = [target, &removing].concat();
    state.replicas_of(id).clone_from(&replicas);

    // An empty list doesn't replace that of an earlier request.
    let (ongoing, _) = state.moving.entry(id.clone()).or_default();
    ongoing.replicas = replicas;
    if !adding.is_empty() {
        ongoing.adding = adding;
    }
    if !removing.is_empty() {
        ongoing.removing = removing;
    }

    complete_move(state, id);
    Ok(())
}

fn complete_move(state: &mut KafkaState, id: &TopicPartition) {
    let Some((ongoing, _)) = state.moving.get(id).cloned() else {
        return;
    };
    let stays_in_sync =
        |broker: &i32| state.replication.partitions[id].isr.contains(broker) && !ongoing.removing.contains(broker);
    let mut target = ongoing
        .replicas
        .iter()
        .filter(|broker| !ongoing.removing.contains(broker));

    let is_smaller = ongoing.adding.len() < ongoing.removing.len();
    if ongoing.adding.iter().all(stays_in_sync) && (!is_smaller || target.all(stays_in_sync)) {
        end_move(state, id, &ongoing.removing);
    }
}

pub fn cancel(state: &mut KafkaState, id: &TopicPartition) -> Result<(), BrokerError> {
    let (ongoing, _) = state
        .moving
        .get(id)
        .cloned()
        .ok_or(BrokerError::new(ErrorCode::NO_REASSIGNMENT_IN_PROGRESS, None))?;

    if state.replication.partitions[id]
        .isr
        .iter()
        .all(|broker| ongoing.adding.contains(broker))
    {
        return Err(BrokerError::new(ErrorCode::INVALID_REPLICA_ASSIGNMENT, None));
    }

    end_move(state, id, &ongoing.adding);
    Ok(())
}

fn end_move(state: &mut KafkaState, id: &TopicPartition, dropped: &[i32]) {
    // Kafka takes the minimum from before the change, so a dropped replica can stay eligible.
    let minimum = minimum(state, id);
    state.moving.remove(id);
    state.replicas_of(id).retain(|broker| !dropped.contains(broker));

    let replication = &mut state.replication;
    let partition = replication.partitions.get_mut(id).unwrap();
    partition.set_isr(&partition.isr - &dropped.iter().copied().collect(), minimum);

    for uid in dropped
        .iter()
        .filter_map(|broker| replication.mounts.get(broker))
        .flatten()
    {
        replication.volumes.get_mut(uid).unwrap().remove(id);
    }

    elect(state, id, Election::Online);
}

pub fn describe(state: &KafkaState, running: &[i32]) -> Vec<PartitionState> {
    let described = ids(state).into_iter().map(|id| {
        let replicas = assignment(state, &id).unwrap().iter().copied();
        let partition = &state.replication.partitions[&id];
        PartitionState {
            topic_id: state.topics[&id.topic].id,
            topic: id.topic,
            partition: id.partition,
            leader: partition.leader,
            isr: replicas
                .clone()
                .filter(|broker| partition.isr.contains(broker))
                .collect(),
            elr: Some(partition.elr.iter().copied().collect()),
            last_leader: partition.last_leader,
            offline: replicas
                .clone()
                .filter(|broker| !running.contains(broker) || state.failed_disks.contains(broker))
                .collect(),
            replicas: replicas.collect(),
            internal: false,
        }
    });
    described.collect()
}

pub fn log_dirs(state: &KafkaState, broker: i32) -> Vec<LogDir> {
    let replication = &state.replication;
    let dirs = replication
        .mounts
        .get(&broker)
        .into_iter()
        .flatten()
        .enumerate()
        .map(|(index, uid)| {
            let stored = replication.volumes[uid]
                .iter()
                .filter(|(id, _)| assignment(state, id).is_some_and(|replicas| replicas.contains(&broker)));
            let ballast = replication.ballast.get(&(broker, index)).unwrap_or(&(VOLUME_BYTES / 2));
            let records: i64 = stored.clone().map(|(_, records)| records).sum();

            // Also without records, partitions have different sizes. A new replica gets these bytes last.
            let overhead = |id: &TopicPartition| {
                let is_new = state
                    .moving
                    .get(id)
                    .is_some_and(|(ongoing, _)| ongoing.adding.contains(&broker));
                if is_new {
                    0
                } else {
                    1000 * (i64::from(id.partition) + 1)
                }
            };

            let replicas = stored.map(|(id, records)| LogDirReplica {
                partition: id.clone(),
                size_bytes: records * RECORD_BYTES + overhead(id),
                offset_lag: 0,
                future: false,
            });

            let futures = replication.futures.iter();
            let futures = futures.filter(|((of, _), future)| *of == broker && future.volume == index);
            let futures = futures.map(|((_, id), _)| LogDirReplica {
                partition: id.clone(),
                size_bytes: 0,
                offset_lag: 0,
                future: true,
            });

            let size = replication.sizes.get(uid).unwrap_or(&VOLUME_BYTES);
            LogDir {
                path: productionkafka_decisions::render::log_dir(index),
                error: (index == 0 && state.failed_disks.contains(&broker)
                    || index == 1 && state.full_volumes.contains(&broker))
                .then(|| BrokerError::new(ErrorCode::KAFKA_STORAGE_ERROR, None)),
                total_bytes: Some(*size),
                usable_bytes: Some((size - ballast - records * RECORD_BYTES).max(0)),
                replicas: replicas.chain(futures).collect(),
            }
        });
    dirs.collect()
}
