//! `DescribeLogDirs` and `AlterReplicaLogDirs` (KIP-113). Both are about the log dirs of the node that gets the
//! request.

use super::{by_topic, counted, settled, text, topic_name, verdict};
use crate::client::call::{Api, Refusal, Repeat};
use crate::connection::sizes::{EntryCount, check_names};
use crate::errors::{Outcomes, ProtocolFault};
use crate::partition::{LogDir, LogDirReplica, TopicPartition};
use crate::topics::internal_topics::PROBE_TOPIC;
use kafka_protocol::messages::alter_replica_log_dirs_request::{AlterReplicaLogDir, AlterReplicaLogDirTopic};
use kafka_protocol::messages::describe_log_dirs_response::DescribeLogDirsResult;
use kafka_protocol::messages::{
    AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse, DescribeLogDirsRequest, DescribeLogDirsResponse,
};
use std::collections::BTreeMap;
use std::sync::Arc;

pub(crate) struct DescribeLogDirs {
    /// Counts the replicas of all brokers that are asked.
    pub listed: Arc<EntryCount>,
}

/// Moves replicas to other log dirs, given by path.
pub(crate) struct AlterLogDirs {
    pub moves: Vec<(TopicPartition, String)>,
}

impl Api for DescribeLogDirs {
    const NAME: &'static str = "DescribeLogDirs";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 4;
    type Request = DescribeLogDirsRequest;
    type Output = Vec<LogDir>;

    fn request(&self, _version: i16) -> Result<DescribeLogDirsRequest, ProtocolFault> {
        Ok(DescribeLogDirsRequest::default().with_topics(None))
    }

    fn read(&self, response: DescribeLogDirsResponse) -> Result<Vec<LogDir>, Refusal> {
        verdict(response.error_code, None)?;

        let topics = response.results.iter().flat_map(|dir| &dir.topics);
        let names = topics.map(|topic| (&topic.name.0, topic.partitions.len()));
        self.listed.add(check_names(names)?)?;

        Ok(response.results.iter().map(log_dir).collect())
    }
}

fn log_dir(dir: &DescribeLogDirsResult) -> LogDir {
    let topics = dir.topics.iter().filter(|topic| topic.name.as_str() != PROBE_TOPIC);
    let replicas = topics.flat_map(|topic| {
        topic.partitions.iter().map(|partition| LogDirReplica {
            partition: TopicPartition::new(topic.name.to_string(), partition.partition_index),
            size_bytes: partition.partition_size,
            offset_lag: partition.offset_lag,
            future: partition.is_future_key,
        })
    });

    LogDir {
        path: dir.log_dir.to_string(),
        error: verdict(dir.error_code, None).err(),
        total_bytes: counted(dir.total_bytes),
        usable_bytes: counted(dir.usable_bytes),
        replicas: replicas.collect(),
    }
}

impl Api for AlterLogDirs {
    const NAME: &'static str = "AlterReplicaLogDirs";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 2;
    type Request = AlterReplicaLogDirsRequest;
    type Output = Outcomes<TopicPartition>;

    fn request(&self, _version: i16) -> Result<AlterReplicaLogDirsRequest, ProtocolFault> {
        let mut dirs: BTreeMap<&str, Vec<&TopicPartition>> = BTreeMap::new();
        for (partition, path) in &self.moves {
            dirs.entry(path).or_default().push(partition);
        }

        let dirs = dirs.into_iter().map(|(path, partitions)| {
            let topics = by_topic(partitions).into_iter().map(|(topic, partitions)| {
                AlterReplicaLogDirTopic::default()
                    .with_name(topic_name(topic))
                    .with_partitions(partitions)
            });
            AlterReplicaLogDir::default()
                .with_path(text(path))
                .with_topics(topics.collect())
        });

        Ok(AlterReplicaLogDirsRequest::default().with_dirs(dirs.collect()))
    }

    fn read(&self, response: AlterReplicaLogDirsResponse) -> Result<Outcomes<TopicPartition>, Refusal> {
        let topics = response.results.iter();
        check_names(topics.map(|topic| (&topic.topic_name.0, topic.partitions.len())))?;

        let outcomes = response.results.iter().flat_map(|topic| {
            topic.partitions.iter().map(|partition| {
                let id = TopicPartition::new(topic.topic_name.to_string(), partition.partition_index);
                (id, verdict(partition.error_code, None))
            })
        });
        let outcomes: Outcomes<TopicPartition> = outcomes.collect();

        for (partition, _) in &self.moves {
            if !outcomes.contains_key(partition) {
                return Err(ProtocolFault::Missing(partition.to_string()).into());
            }
        }
        settled(outcomes)
    }
}
