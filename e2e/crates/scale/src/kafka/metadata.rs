//! Responses about nodes, the quorum and partitions.

use kafka_protocol::ResponseError;
use kafka_protocol::messages::api_versions_response::{ApiVersion, FinalizedFeatureKey, SupportedFeatureKey};
use kafka_protocol::messages::describe_cluster_response::DescribeClusterBroker;
use kafka_protocol::messages::describe_log_dirs_response::{
    DescribeLogDirsPartition, DescribeLogDirsResult, DescribeLogDirsTopic,
};
use kafka_protocol::messages::describe_quorum_response::{PartitionData, ReplicaState, TopicData};
use kafka_protocol::messages::describe_topic_partitions_response::{
    Cursor, DescribeTopicPartitionsResponsePartition, DescribeTopicPartitionsResponseTopic,
};
use kafka_protocol::messages::metadata_response::{MetadataResponsePartition, MetadataResponseTopic};
use kafka_protocol::messages::{
    ApiKey, ApiVersionsResponse, BrokerId, DescribeClusterRequest, DescribeClusterResponse, DescribeLogDirsRequest,
    DescribeLogDirsResponse, DescribeQuorumResponse, DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse,
    MetadataRequest, MetadataResponse, TopicName,
};
use kafka_protocol::protocol::StrBytes;
use uuid::Uuid;

use super::state::{Cluster, Topic};

const REPLICATION_FACTOR: usize = 3;
/// Feature levels of Kafka 4.3.
const FEATURES: [(&str, i16); 2] = [("metadata.version", 30), ("kraft.version", 1)];
/// Endpoint type of KIP-919.
const CONTROLLERS: i8 = 2;
/// Kafka's pages have 2000 partitions, and the existing topics have 10.
const TOPICS_PER_PAGE: usize = 200;
const LOG_END_OFFSET: i64 = 1000;
const MIB: i64 = 1 << 20;
const GIB: i64 = 1 << 30;

pub fn api_versions() -> ApiVersionsResponse {
    let mut response = ApiVersionsResponse::default().with_finalized_features_epoch(1);
    for api in ApiKey::iter() {
        let range = api.valid_versions();
        let versions = ApiVersion::default()
            .with_api_key(api as i16)
            .with_min_version(range.min)
            .with_max_version(range.max);
        response.api_keys.push(versions);
    }

    for (name, level) in FEATURES {
        let supported = SupportedFeatureKey::default()
            .with_name(name.into())
            .with_max_version(level);
        response.supported_features.push(supported);

        let finalized = FinalizedFeatureKey::default()
            .with_name(name.into())
            .with_max_version_level(level);
        response.finalized_features.push(finalized);
    }
    response
}

impl Topic {
    fn id(self) -> Uuid {
        Uuid::from_u64_pair(1, self.number as u64)
    }

    /// Up to three brokers in a row. The first one leads.
    fn replicas(self, partition: i32, brokers: &[BrokerId]) -> impl Iterator<Item = BrokerId> {
        let first = self.first_leader + partition.unsigned_abs() as usize;
        let replication_factor = brokers.len().min(REPLICATION_FACTOR);
        (first..first + replication_factor).filter_map(move |position| brokers.get(position % brokers.len()).copied())
    }

    /// Whether [`Self::replicas`] has the broker at this position of the list. All brokers search all partitions in
    /// one process, and with that iterator, 200 of them would miss the operator's timeout.
    const fn has_replica_at(self, partition: i32, position: usize, broker_count: usize) -> bool {
        let first = (self.first_leader + partition.unsigned_abs() as usize) % broker_count;
        (position + broker_count - first) % broker_count < REPLICATION_FACTOR
    }
}

impl Cluster {
    fn active_controller(&self) -> BrokerId {
        BrokerId(self.voters.keys().next().copied().unwrap_or(-1))
    }

    fn broker_ids(&self) -> Vec<BrokerId> {
        self.brokers.iter().copied().map(BrokerId).collect()
    }

    pub fn describe(&self, request: &DescribeClusterRequest) -> DescribeClusterResponse {
        let ids = match request.endpoint_type {
            CONTROLLERS => self.voters.keys().copied().map(BrokerId).collect(),
            _ => self.broker_ids(),
        };
        let nodes = ids
            .into_iter()
            .map(|id| DescribeClusterBroker::default().with_broker_id(id));

        DescribeClusterResponse::default()
            .with_cluster_id(self.id.clone().into())
            .with_controller_id(self.active_controller())
            .with_brokers(nodes.collect())
    }

    pub fn quorum(&self) -> DescribeQuorumResponse {
        let now = jiff::Timestamp::now().as_millisecond();
        let replica = |id: &i32| {
            ReplicaState::default()
                .with_replica_id(BrokerId(*id))
                .with_replica_directory_id(self.voters.get(id).copied().unwrap_or_default())
                .with_log_end_offset(LOG_END_OFFSET)
                .with_last_fetch_timestamp(now)
                .with_last_caught_up_timestamp(now)
        };

        let observers = self.brokers.iter().filter(|id| !self.voters.contains_key(id));
        let log = PartitionData::default()
            .with_leader_id(self.active_controller())
            .with_leader_epoch(1)
            .with_high_watermark(LOG_END_OFFSET)
            .with_current_voters(self.voters.keys().map(replica).collect())
            .with_observers(observers.map(replica).collect());

        let topic = TopicData::default().with_topic_name(TopicName("__cluster_metadata".into()));
        DescribeQuorumResponse::default().with_topics(vec![topic.with_partitions(vec![log])])
    }

    pub fn metadata(&self, request: MetadataRequest) -> MetadataResponse {
        let names: Vec<StrBytes> = match request.topics {
            Some(named) => named.into_iter().filter_map(|topic| Some(topic.name?.0)).collect(),
            None => self.topics.keys().cloned().collect(),
        };

        let brokers = self.broker_ids();
        let topics = names.into_iter().map(|name| {
            let topic = self.topics.get(&name);
            let described = MetadataResponseTopic::default().with_name(Some(name.into()));
            let Some(topic) = topic else {
                return described.with_error_code(ResponseError::UnknownTopicOrPartition.code());
            };

            let partitions = (0..topic.partitions).map(|index| {
                let replicas = || topic.replicas(index, &brokers);
                MetadataResponsePartition::default()
                    .with_partition_index(index)
                    .with_leader_id(replicas().next().unwrap_or_default())
                    .with_isr_nodes(replicas().collect())
                    .with_replica_nodes(replicas().collect())
            });
            described
                .with_topic_id(topic.id())
                .with_partitions(partitions.collect())
        });
        MetadataResponse::default().with_topics(topics.collect())
    }

    pub fn partition_page(&self, request: DescribeTopicPartitionsRequest) -> DescribeTopicPartitionsResponse {
        let brokers = self.broker_ids();
        let first_topic = request.cursor.unwrap_or_default().topic_name.0;
        let mut rest = self.topics.range(first_topic..);

        let topics = rest.by_ref().take(TOPICS_PER_PAGE).map(|(name, topic)| {
            let partitions = (0..topic.partitions).map(|index| {
                let replicas = || topic.replicas(index, &brokers);
                DescribeTopicPartitionsResponsePartition::default()
                    .with_partition_index(index)
                    .with_leader_id(replicas().next().unwrap_or_default())
                    .with_isr_nodes(replicas().collect())
                    .with_replica_nodes(replicas().collect())
            });

            DescribeTopicPartitionsResponseTopic::default()
                .with_name(Some(name.clone().into()))
                .with_topic_id(topic.id())
                .with_partitions(partitions.collect())
        });
        let page = DescribeTopicPartitionsResponse::default().with_topics(topics.collect());

        let next_cursor = rest
            .next()
            .map(|(name, _)| Cursor::default().with_topic_name(name.clone().into()));
        page.with_next_cursor(next_cursor)
    }

    pub fn log_dirs(&self, broker: i32, request: &DescribeLogDirsRequest) -> DescribeLogDirsResponse {
        // A request without a list asks for all topics. Lists aren't scripted, and get only the size of the volume.
        let topics = if request.topics.is_none() {
            self.logs_of(broker)
        } else {
            Vec::new()
        };

        let directory = DescribeLogDirsResult::default()
            .with_log_dir(self.files.get("log.dirs").cloned().unwrap_or_default().into())
            .with_total_bytes(100 * GIB)
            .with_usable_bytes(90 * GIB)
            .with_topics(topics);
        DescribeLogDirsResponse::default().with_results(vec![directory])
    }

    /// The replicas on a broker, by topic.
    fn logs_of(&self, broker: i32) -> Vec<DescribeLogDirsTopic> {
        let Some(position) = self.brokers.iter().position(|id| *id == broker) else {
            return Vec::new();
        };
        let broker_count = self.brokers.len();

        let mut topics = Vec::new();
        for (name, topic) in &self.topics {
            let logs: Vec<_> = (0..topic.partitions)
                .filter(|index| topic.has_replica_at(*index, position, broker_count))
                .map(|index| {
                    DescribeLogDirsPartition::default()
                        .with_partition_index(index)
                        .with_partition_size(MIB)
                })
                .collect();
            if logs.is_empty() {
                continue;
            }

            let described = DescribeLogDirsTopic::default()
                .with_name(name.clone().into())
                .with_partitions(logs);
            topics.push(described);
        }
        topics
    }
}
