//! The probe's connections to the brokers' internal listener: its writes and reads, and the requests about its topic.

use super::fault::{Fault, FaultKind};
use super::listener::AdvertisedListener;
use crate::client::{ClientOptions, KafkaClient};
use crate::configs::{ConfigEntry, ConfigQuery, ConfigResource, ConfigSource};
use crate::connection::endpoint::{Endpoint, Endpoints, Target};
use crate::connection::pool::Transport;
use crate::errors::{BrokerError, ErrorCode, KafkaError, Outcomes};
use crate::log::Leader;
use crate::log::log_client::Log;
use crate::records::Batch;
use crate::topics::internal_topics::PROBE_TOPIC;
use crate::views::{NewTopic, PartitionState};
use crate::wire::partitions::Partitions;
use crate::wire::topics::CreateAssignedTopic;
use futures::future::join_all;
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout};

/// The topic inherits `min.insync.replicas`, and no default of the cluster that would make it grow or reject a record.
const TOPIC_CONFIG: [(&str, &str); 8] = [
    ("cleanup.policy", "delete"),
    ("compression.type", "producer"),
    ("message.timestamp.type", "LogAppendTime"),
    ("retention.ms", "3600000"),
    ("segment.bytes", "1048576"),
    ("segment.index.bytes", "65536"),
    ("segment.ms", "3600000"),
    ("unclean.leader.election.enable", "false"),
];

pub fn topic_config() -> BTreeMap<String, String> {
    TOPIC_CONFIG
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
        .into()
}

const ADVERTISED: &str = "advertised.listeners";
const PROTOCOLS: &str = "listener.security.protocol.map";

pub struct ProbeClient {
    writer: KafkaClient,
    /// A broker answers the requests of a connection in their order, so a write that waits would delay all others.
    pub admin: KafkaClient,
}

/// One write with `acks=all`, and the read of its record.
#[derive(Debug)]
pub struct WriteAttempt {
    /// How long the write took.
    pub result: Result<Duration, Fault>,
    /// In-sync followers that didn't have the record when the write had become slow.
    pub late_followers: BTreeSet<i32>,
    /// The leader was slow in a request that needs no follower.
    pub is_leader_late: bool,
}

fn log_of(partition: &PartitionState, leader: i32) -> Log {
    Log {
        partition: partition.id(),
        topic: partition.topic_id,
        leader: Leader {
            id: leader,
            epoch: None,
        },
    }
}

impl ProbeClient {
    /// `limit`: how long a write may take. A leader that waits for its followers says so before that.
    pub fn new(transport: Transport, limit: Duration) -> Self {
        let options = |attempt_timeout: Duration| ClientOptions {
            client_id: "productionkafka-probe".to_owned(),
            call_timeout: limit * 5 / 4,
            attempt_timeout,
            retries: 0,
            ..ClientOptions::default()
        };

        Self {
            writer: KafkaClient::new(transport.clone(), Endpoints::default(), options(limit)),
            admin: KafkaClient::new(transport, Endpoints::default(), options(limit / 2)),
        }
    }

    /// Connections to the brokers that stay are kept.
    pub fn use_brokers(&self, brokers: Vec<Endpoint>) {
        let endpoints = Endpoints {
            brokers,
            controllers: Vec::new(),
        };
        self.writer.caller.set_endpoints(endpoints.clone());
        self.admin.caller.set_endpoints(endpoints);
    }

    /// The partitions of the probe's topic in their order; none if it doesn't exist.
    pub async fn partitions(&self, target: Target) -> Result<Vec<PartitionState>, KafkaError> {
        let of = Some(vec![PROBE_TOPIC.to_owned()]);
        let mut view = self.admin.caller.call(target, Partitions { of }).await?;

        let error = view.errors.remove(PROBE_TOPIC);
        if let Some(error) = error.filter(|error| error.code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) {
            return Err(KafkaError::of_topic("Metadata", PROBE_TOPIC, error));
        }

        view.partitions.retain(|partition| partition.topic == PROBE_TOPIC);
        view.partitions.sort_by_key(|partition| partition.partition);
        Ok(view.partitions)
    }

    /// `replicas`: those of each partition.
    pub async fn create_topic(&self, replicas: Vec<Vec<i32>>) -> Result<Outcomes<String>, KafkaError> {
        let topic = NewTopic {
            name: PROBE_TOPIC.to_owned(),
            partitions: None,
            replication_factor: None,
            config: topic_config(),
        };

        let api = CreateAssignedTopic::new(topic, replicas, self.admin.broker_timeout_ms());
        self.admin.caller.call(Target::Brokers, api).await
    }

    /// The listeners that the running process advertises. While the spec changes, they differ from those in it.
    pub async fn listeners(&self, broker: i32) -> Result<Vec<AdvertisedListener>, KafkaError> {
        let query = ConfigQuery {
            keys: Some(vec![ADVERTISED.to_owned(), PROTOCOLS.to_owned()]),
            synonyms: false,
        };
        let entries = self.settings_of(ConfigResource::Broker(broker), query).await?;
        let entries = entries.map_err(|error| KafkaError::rejected("DescribeConfigs", broker, error))?;

        let value = |key: &str| {
            let entry = entries.iter().find(|entry| entry.name == key);
            entry.and_then(|entry| entry.value.clone()).unwrap_or_default()
        };
        Ok(AdvertisedListener::all(&value(ADVERTISED), &value(PROTOCOLS)))
    }

    /// The settings that the probe's topic has itself.
    pub async fn own_settings(&self) -> Result<BTreeMap<String, String>, KafkaError> {
        let topic = ConfigResource::Topic(PROBE_TOPIC.to_owned());
        let entries = self.settings_of(topic, ConfigQuery::default()).await?;
        let entries = entries.map_err(|error| KafkaError::of_topic("DescribeConfigs", PROBE_TOPIC, error))?;

        let own = entries
            .into_iter()
            .filter(|entry| entry.source == ConfigSource::DynamicTopic);
        Ok(own.filter_map(|entry| Some((entry.name, entry.value?))).collect())
    }

    async fn settings_of(
        &self,
        resource: ConfigResource,
        query: ConfigQuery,
    ) -> Result<Result<Vec<ConfigEntry>, BrokerError>, KafkaError> {
        let mut described = self.admin.configs_of(vec![resource.clone()], query).await?;
        let entries = described.remove(&resource);
        entries.ok_or_else(|| KafkaError::missing("DescribeConfigs", &resource))
    }

    /// Writes one record, and returns its offset.
    pub async fn append(&self, partition: &PartitionState, leader: i32) -> Result<i64, KafkaError> {
        let batch = Batch::of_value(b"probe", Timestamp::now().as_millisecond()).encode(None);
        self.writer.produce_once(&log_of(partition, leader), batch).await
    }

    /// If the write takes longer than `slow`, the replicas are asked whom it waits for.
    pub async fn write(&self, partition: &PartitionState, leader: i32, slow: Duration) -> WriteAttempt {
        let log = log_of(partition, leader);
        let (running, ended) = oneshot::channel::<()>();

        let writing = async {
            let began = Instant::now();
            let offset = self.append(partition, leader).await;
            drop(running);

            let offset = offset.map_err(|error| Fault::of_request("a write", &error))?;
            let took = began.elapsed();
            self.read(&log, offset).await?;
            Ok::<_, Fault>((took, began.elapsed().saturating_sub(took)))
        };
        let watching = async {
            if timeout(slow, ended).await.is_ok() {
                return BTreeSet::new();
            }
            self.late_replicas(partition, leader, slow).await
        };
        let (result, mut late) = futures::future::join(writing, watching).await;

        let has_slow_answer = match &result {
            Ok((_, read)) => *read > slow,
            Err(fault) => fault.kind == FaultKind::NoAnswer,
        };
        let is_leader_late = late.remove(&leader) || has_slow_answer;
        WriteAttempt {
            result: result.map(|(took, _)| took),
            late_followers: late,
            is_leader_late,
        }
    }

    async fn read(&self, log: &Log, offset: i64) -> Result<(), Fault> {
        let fetched = self.writer.fetch_one(log, offset, 1).await;
        let fetched = fetched.map_err(|error| Fault::of_request("a read", &error))?;

        if fetched.records.is_empty() {
            return Err(Fault {
                kind: FaultKind::Error,
                detail: "a read: the record that was just written is missing".to_owned(),
            });
        }
        Ok(())
    }

    /// The in-sync replicas that don't answer in time, or whose log is shorter than the leader's.
    async fn late_replicas(&self, partition: &PartitionState, leader: i32, slow: Duration) -> BTreeSet<i32> {
        // A request isn't cancelled when it is late, because it may be opening the connection.
        let end_at = |broker: i32| async move {
            let began = Instant::now();
            let asked = [partition.id()];
            let ends = self.admin.log_ends(broker, &asked).await.ok();
            let end = ends.and_then(|ends| ends.into_values().next());
            (broker, end.filter(|_| began.elapsed() <= slow).map(|end| end.offset))
        };
        let ends = join_all(partition.isr.iter().copied().map(end_at)).await;

        let of_leader = ends.iter().find(|(broker, _)| *broker == leader);
        let of_leader = of_leader.and_then(|(_, end)| *end);
        let late = ends.iter().filter(|(_, end)| end.is_none() || *end < of_leader);
        late.map(|(broker, _)| *broker).collect()
    }
}
