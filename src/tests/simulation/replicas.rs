//! The replicas on the volumes of the simulated brokers.

use super::partition::Leadership;
use crate::kafka::{LogEnd, PartitionState, ReplicaLog, ReplicaLogs, TopicPartition};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub struct Replication {
    pub partitions: BTreeMap<TopicPartition, Leadership>,
    /// Records of each replica, by uid of the PVC. Kafka has run on all of these volumes.
    pub volumes: BTreeMap<String, BTreeMap<TopicPartition, i64>>,
    /// The volumes that each broker has started with last.
    pub mounts: BTreeMap<i32, Vec<String>>,
    /// Bytes of other files, by broker and volume. By default, half of the volume.
    pub ballast: BTreeMap<(i32, usize), i64>,
    pub preferred_dirs: BTreeMap<(i32, TopicPartition), String>,
    /// Brokers that can lead and follow.
    pub active: BTreeSet<i32>,
    pub crashed: BTreeSet<i32>,
    /// Otherwise preferred leaders are restored at once, as with a short `leader.imbalance.check.interval.seconds`.
    pub keeps_leaders: bool,
}

impl Replication {
    pub fn records_on(&self, volumes: &[String], id: &TopicPartition) -> Option<i64> {
        volumes.iter().find_map(|uid| self.volumes.get(uid)?.get(id).copied())
    }

    pub fn records(&self, broker: i32, id: &TopicPartition) -> Option<i64> {
        self.records_on(self.mounts.get(&broker)?, id)
    }

    /// A new replica gets the directory that was requested, or the one with the fewest replicas.
    pub fn store(&mut self, broker: i32, id: &TopicPartition, records: i64) {
        let preferred = self.preferred_dirs.remove(&(broker, id.clone()));
        let rank = |(index, uid): &(usize, &String)| {
            let replicas = &self.volumes[*uid];
            (
                !replicas.contains_key(id),
                preferred != Some(crate::render::log_dir(*index)),
                replicas.len(),
            )
        };

        let (_, uid) = self.mounts[&broker].iter().enumerate().min_by_key(rank).unwrap();
        self.volumes.get_mut(uid).unwrap().insert(id.clone(), records);
    }

    /// A broker that has crashed, or has other volumes, is no eligible leader any more.
    pub fn register(&mut self, broker: i32, volumes: Vec<String>) {
        if self.crashed.remove(&broker) || self.mounts.get(&broker) != Some(&volumes) {
            for partition in self.partitions.values_mut() {
                partition.elr.remove(&broker);
            }
        }

        for uid in &volumes {
            self.volumes.entry(uid.clone()).or_default();
        }
        self.mounts.insert(broker, volumes);
    }

    pub fn logs(&self, partition: &PartitionState) -> ReplicaLogs {
        let id = partition.id();
        let logs = partition
            .replicas
            .iter()
            .filter(|broker| self.active.contains(broker))
            .map(|broker| {
                let offset = self.records(*broker, &id).unwrap_or(0);
                (
                    *broker,
                    ReplicaLog {
                        end: LogEnd { epoch: 0, offset },
                        high_watermark: offset,
                    },
                )
            });

        [(id.clone(), logs.collect())].into()
    }
}
