//! Compares the logs of a broker that is about to start with those of the brokers that run.
//!
//! The pod asks Kafka itself, so the check also works while the operator is down.

use super::properties::NodeConfig;
use super::{NodeInitError, segments};
use crate::agent::probe::node::{BROKER_PORT, transport};
use crate::kafka::{ClientOptions, Endpoint, Endpoints, KafkaAdmin as _, KafkaClient, PartitionState};
use crate::model::start_check::StartCheck;
use crate::planner::broker_start::{self, LocalLog, StartObstacle, WaitingReplica, WaitingReplicas};
use std::fs;
use std::path::{Path, PathBuf};

const TLS_DIRECTORY: &str = "/etc/kafka/tls";
/// Kafka creates this file in each log directory when it starts.
const CHECKPOINT: &str = "recovery-point-offset-checkpoint";

pub struct ReplicaCheck<'a> {
    pub broker: i32,
    pub config: &'a NodeConfig,
    pub cluster: &'a StartCheck,
    /// An earlier check has found that another replica has more records.
    pub was_behind: bool,
    pub attempt: usize,
}

#[derive(Default)]
pub struct Comparison {
    pub obstacles: Vec<StartObstacle>,
    pub without_leader: WaitingReplicas,
}

impl ReplicaCheck<'_> {
    pub async fn run(&self) -> Result<Comparison, NodeInitError> {
        let mut comparison = Comparison::default();
        let client = self.client().await?;
        let mut partitions = match client.partitions_with_elr().await {
            Ok(view) => view.partitions,
            Err(error) => {
                if self.may_be_snapshot() || self.has_lost_a_volume() {
                    comparison
                        .obstacles
                        .push(StartObstacle::Unreachable { cause: error.explain() });
                }
                return Ok(comparison);
            }
        };
        partitions.retain(|partition| partition.replicas.contains(&self.broker));

        let awaited = partitions
            .iter()
            .filter(|partition| partition.waits_for() == Some(self.broker));
        let (logs, errors) = client.replica_logs(&awaited.cloned().collect::<Vec<_>>()).await;
        for (broker, error) in errors {
            eprintln!("broker {broker} doesn't report its logs: {}", error.explain());
        }

        for partition in &partitions {
            let Some(local) = self.local_log(partition) else {
                continue;
            };
            let obstacle = broker_start::obstacle(self.broker, local, partition, &logs);
            if partition.leader.is_none() {
                let replica = WaitingReplica {
                    end_offset: local.end_offset,
                    blocks_start: obstacle.is_some(),
                };
                comparison.without_leader.insert(partition.id().to_string(), replica);
            }
            comparison.obstacles.extend(obstacle);
        }
        Ok(comparison)
    }

    async fn client(&self) -> Result<KafkaClient, NodeInitError> {
        let others = self.cluster.brokers.iter().filter(|(id, _)| **id != self.broker);
        let mut brokers: Vec<Endpoint> = others
            .map(|(id, host)| Endpoint {
                node_id: Some(*id),
                address: format!("{host}:{BROKER_PORT}"),
                server_name: host.clone(),
            })
            .collect();
        // Otherwise the same dead brokers could use up the time of every attempt.
        let first = self.attempt.checked_rem(brokers.len()).unwrap_or(0);
        brokers.rotate_left(first);

        let options = ClientOptions {
            client_id: "productionkafka-node-init".to_owned(),
            retries: 0,
            ..ClientOptions::default()
        };
        let transport = transport(Path::new(TLS_DIRECTORY))
            .await
            .map_err(|error| NodeInitError::Certificate(error.into()))?;
        Ok(KafkaClient::new(
            transport,
            Endpoints {
                brokers,
                controllers: Vec::new(),
            },
            options,
        ))
    }

    fn may_be_snapshot(&self) -> bool {
        self.was_behind || self.cluster.recreated_claims.contains(&self.broker)
    }

    fn has_lost_a_volume(&self) -> bool {
        let mut directories = self.config.directories.iter().enumerate();
        directories.any(|(index, path)| {
            self.cluster.has_used(self.broker, index) && matches!(path.join(CHECKPOINT).try_exists(), Ok(false))
        })
    }

    /// `None` if the replica may be on a volume that can't be read. Kafka then keeps it offline, and creates no empty
    /// one.
    fn local_log(&self, partition: &PartitionState) -> Option<LocalLog> {
        let Some(directory) = self.directory_of(partition) else {
            let is_missing = self.config.directories.iter().all(|path| fs::read_dir(path).is_ok());
            return is_missing.then_some(LocalLog {
                end_offset: 0,
                may_be_stale: true,
            });
        };

        // Only the ends of partitions without a leader are compared.
        let end_offset = if partition.leader.is_none() {
            segments::end_offset(&directory).ok()?
        } else {
            0
        };
        Some(LocalLog {
            end_offset,
            may_be_stale: self.may_be_snapshot(),
        })
    }

    /// A snapshot may have the directory of an earlier topic with the same name.
    fn directory_of(&self, partition: &PartitionState) -> Option<PathBuf> {
        let topic_id = partition.topic_id.to_string();
        let is_of_other_topic = |path: &Path| {
            fs::read_to_string(path.join("partition.metadata")).is_ok_and(|text| !text.contains(&topic_id))
        };

        let mut paths = self
            .config
            .directories
            .iter()
            .map(|path| path.join(partition.id().to_string()));
        paths.find(|path| path.is_dir() && !is_of_other_topic(path))
    }
}

pub fn explain(obstacle: &StartObstacle, cluster: &StartCheck) -> String {
    match obstacle {
        StartObstacle::FewerRecords {
            partition,
            own_end,
            broker,
            end,
        } => format!(
            "it would lead {partition} and erase records: its log ends at offset {own_end}, and that of broker \
             {broker} at {end}; run `kubectl productionkafka elect {} -n {}`",
            cluster.cluster, cluster.namespace
        ),
        StartObstacle::ReplicaUnknown { partition, broker } => format!(
            "it would lead {partition}, but may have lost records that broker {broker} has; start that broker, \
             or see docs/runbooks/lost-replicas.md"
        ),
        StartObstacle::InSync { partition } => format!(
            "it may have lost records of {partition}, and Kafka still counts it as in sync; check the controllers"
        ),
        StartObstacle::Unreachable { cause } => format!(
            "a volume is empty or was restored, and no other broker answers; start them, or see \
             docs/runbooks/lost-replicas.md ({cause})"
        ),
    }
}
