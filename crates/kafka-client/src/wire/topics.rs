//! `CreateTopics`, `CreatePartitions`, `DeleteTopics`.
//!
//! These requests are repeated only if the first attempt was certainly not carried out. Otherwise the second attempt
//! would fail because the first one succeeded (`TOPIC_ALREADY_EXISTS`, `INVALID_PARTITIONS`,
//! `UNKNOWN_TOPIC_OR_PARTITION`).

use super::{settled, text, topic_name, verdict};
use crate::client::call::{Api, Refusal, Repeat};
use crate::errors::{Outcomes, ProtocolFault};
use crate::topics::topic_id::TopicId;
use crate::views::{NewPartitions, NewTopic};
use kafka_protocol::messages::create_partitions_request::CreatePartitionsTopic;
use kafka_protocol::messages::create_topics_request::{
    CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig,
};
use kafka_protocol::messages::delete_topics_request::DeleteTopicState;
use kafka_protocol::messages::{
    BrokerId, CreatePartitionsRequest, CreatePartitionsResponse, CreateTopicsRequest, CreateTopicsResponse,
    DeleteTopicsRequest, DeleteTopicsResponse,
};

/// Tells the broker to use its default (KIP-464).
const BROKER_DEFAULT: i8 = -1;
/// First version of `DeleteTopics` that accepts topic ids (KIP-516).
const FIRST_WITH_IDS: i16 = 6;

pub(crate) struct CreateTopics {
    pub topics: Vec<NewTopic>,
    pub validate_only: bool,
    pub timeout_ms: i32,
}

/// Creates one topic with these replicas for each partition.
pub(crate) struct CreateAssignedTopic {
    topic: CreateTopics,
    replicas: Vec<Vec<i32>>,
}

pub(crate) struct CreatePartitions {
    pub topics: Vec<NewPartitions>,
    pub validate_only: bool,
    pub timeout_ms: i32,
}

pub(crate) struct DeleteTopics {
    pub topics: Vec<TopicId>,
    pub timeout_ms: i32,
}

impl Api for CreateTopics {
    const NAME: &'static str = "CreateTopics";
    const REPEAT: Repeat = Repeat::IfNotDone;
    const NEWEST: i16 = 7;
    type Request = CreateTopicsRequest;
    type Output = Outcomes<String>;

    fn request(&self, _version: i16) -> Result<CreateTopicsRequest, ProtocolFault> {
        Ok(CreateTopicsRequest::default()
            .with_topics(self.topics.iter().map(creatable).collect())
            .with_timeout_ms(self.timeout_ms)
            .with_validate_only(self.validate_only))
    }

    fn read(&self, response: CreateTopicsResponse) -> Result<Outcomes<String>, Refusal> {
        let outcomes = response.topics.iter().map(|topic| {
            let outcome = verdict(topic.error_code, topic.error_message.as_ref());
            (topic.name.to_string(), outcome)
        });
        settled(outcomes.collect())
    }
}

impl CreateAssignedTopic {
    pub(crate) fn new(topic: NewTopic, replicas: Vec<Vec<i32>>, timeout_ms: i32) -> Self {
        let topic = CreateTopics {
            topics: vec![topic],
            validate_only: false,
            timeout_ms,
        };
        Self { topic, replicas }
    }
}

impl Api for CreateAssignedTopic {
    const NAME: &'static str = CreateTopics::NAME;
    const REPEAT: Repeat = CreateTopics::REPEAT;
    const NEWEST: i16 = 7;
    type Request = CreateTopicsRequest;
    type Output = Outcomes<String>;

    fn request(&self, version: i16) -> Result<CreateTopicsRequest, ProtocolFault> {
        let assignments = (0..).zip(&self.replicas).map(|(partition, brokers)| {
            CreatableReplicaAssignment::default()
                .with_partition_index(partition)
                .with_broker_ids(brokers.iter().copied().map(BrokerId).collect())
        });

        let mut request = self.topic.request(version)?;
        if let Some(topic) = request.topics.first_mut() {
            topic.assignments = assignments.collect();
        }
        Ok(request)
    }

    fn read(&self, response: CreateTopicsResponse) -> Result<Outcomes<String>, Refusal> {
        self.topic.read(response)
    }
}

fn creatable(topic: &NewTopic) -> CreatableTopic {
    let configs = topic.config.iter().map(|(name, value)| {
        CreatableTopicConfig::default()
            .with_name(text(name))
            .with_value(Some(text(value)))
    });

    CreatableTopic::default()
        .with_name(topic_name(&topic.name))
        .with_num_partitions(topic.partitions.unwrap_or(BROKER_DEFAULT.into()))
        .with_replication_factor(topic.replication_factor.unwrap_or(BROKER_DEFAULT.into()))
        .with_configs(configs.collect())
}

impl Api for CreatePartitions {
    const NAME: &'static str = "CreatePartitions";
    const REPEAT: Repeat = Repeat::IfNotDone;
    const NEWEST: i16 = 3;
    type Request = CreatePartitionsRequest;
    type Output = Outcomes<String>;

    fn request(&self, _version: i16) -> Result<CreatePartitionsRequest, ProtocolFault> {
        let topics = self.topics.iter().map(|topic| {
            CreatePartitionsTopic::default()
                .with_name(topic_name(&topic.topic))
                .with_count(topic.count)
                .with_assignments(None)
        });

        Ok(CreatePartitionsRequest::default()
            .with_topics(topics.collect())
            .with_timeout_ms(self.timeout_ms)
            .with_validate_only(self.validate_only))
    }

    fn read(&self, response: CreatePartitionsResponse) -> Result<Outcomes<String>, Refusal> {
        let outcomes = response.results.iter().map(|topic| {
            let outcome = verdict(topic.error_code, topic.error_message.as_ref());
            (topic.name.to_string(), outcome)
        });
        settled(outcomes.collect())
    }
}

impl Api for DeleteTopics {
    const NAME: &'static str = "DeleteTopics";
    const REPEAT: Repeat = Repeat::IfNotDone;
    const NEWEST: i16 = 6;
    type Request = DeleteTopicsRequest;
    type Output = Outcomes<TopicId>;

    fn request(&self, version: i16) -> Result<DeleteTopicsRequest, ProtocolFault> {
        if version < FIRST_WITH_IDS {
            return Err(ProtocolFault::Unencodable { version });
        }

        let topics = self.topics.iter();
        let topics = topics.map(|TopicId(id)| DeleteTopicState::default().with_name(None).with_topic_id(*id));
        Ok(DeleteTopicsRequest::default()
            .with_topics(topics.collect())
            .with_timeout_ms(self.timeout_ms))
    }

    fn read(&self, response: DeleteTopicsResponse) -> Result<Outcomes<TopicId>, Refusal> {
        let outcomes = response.responses.iter().map(|topic| {
            let outcome = verdict(topic.error_code, topic.error_message.as_ref());
            (TopicId(topic.topic_id), outcome)
        });
        settled(outcomes.collect())
    }
}
