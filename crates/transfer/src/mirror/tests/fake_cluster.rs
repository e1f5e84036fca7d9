//! A Kafka cluster with one broker that keeps its logs in memory. It knows what a mirror needs: topics, logs,
//! transactions, and positions of one group at a time.
//!
//! An aborted transaction leaves no records, because the mirror doesn't see them anyway.

use bytes::{Bytes, BytesMut};
use kafka_protocol::messages::create_topics_response::CreatableTopicResult;
use kafka_protocol::messages::delete_records_response::{DeleteRecordsPartitionResult, DeleteRecordsTopicResult};
use kafka_protocol::messages::describe_configs_response::{DescribeConfigsResourceResult, DescribeConfigsResult};
use kafka_protocol::messages::describe_share_group_offsets_response::{
    DescribeShareGroupOffsetsResponseGroup, DescribeShareGroupOffsetsResponsePartition,
    DescribeShareGroupOffsetsResponseTopic,
};
use kafka_protocol::messages::fetch_response::{FetchableTopicResponse, PartitionData};
use kafka_protocol::messages::find_coordinator_response::Coordinator;
use kafka_protocol::messages::incremental_alter_configs_response::AlterConfigsResourceResponse;
use kafka_protocol::messages::list_groups_response::ListedGroup;
use kafka_protocol::messages::list_offsets_response::{ListOffsetsPartitionResponse, ListOffsetsTopicResponse};
use kafka_protocol::messages::metadata_response::{
    MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_protocol::messages::offset_commit_response::{OffsetCommitResponsePartition, OffsetCommitResponseTopic};
use kafka_protocol::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartitions, OffsetFetchResponseTopics,
};
use kafka_protocol::messages::produce_response::{PartitionProduceResponse, TopicProduceResponse};
use kafka_protocol::messages::txn_offset_commit_response::{
    TxnOffsetCommitResponsePartition, TxnOffsetCommitResponseTopic,
};
use kafka_protocol::messages::{
    BrokerId, CreateTopicsRequest, CreateTopicsResponse, DeleteRecordsRequest, DeleteRecordsResponse,
    DescribeConfigsRequest, DescribeConfigsResponse, DescribeShareGroupOffsetsRequest,
    DescribeShareGroupOffsetsResponse, EndTxnRequest, EndTxnResponse, FetchRequest, FetchResponse,
    FindCoordinatorRequest, FindCoordinatorResponse, IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse,
    InitProducerIdRequest, InitProducerIdResponse, ListGroupsRequest, ListGroupsResponse, ListOffsetsRequest,
    ListOffsetsResponse, MetadataRequest, MetadataResponse, OffsetCommitRequest, OffsetCommitResponse,
    OffsetFetchRequest, OffsetFetchResponse, ProduceRequest, ProduceResponse, ProducerId, TxnOffsetCommitRequest,
    TxnOffsetCommitResponse,
};
use kafka_protocol::protocol::StrBytes;
use kafka_protocol::records::{Compression, Record, RecordBatchEncoder, RecordEncodeOptions, TimestampType};
use productionkafka_kafka_client::records::Batch;
use productionkafka_kafka_client::test_support::scripted::pki::TestCa;
use productionkafka_kafka_client::test_support::scripted::{Script, ScriptedBroker, Step};
use productionkafka_kafka_client::{CommittedOffset, LogPosition, TopicPartition};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use uuid::Uuid;

/// Name and id of the only broker.
const HOST: &str = "localhost";
const BROKER: BrokerId = BrokerId(1);
const UNKNOWN_TOPIC: i16 = 3;
const NOT_LEADER: i16 = 6;
const NOT_AUTHORIZED: i16 = 29;
const UNKNOWN_MEMBER: i16 = 25;
const GROUP_NOT_AUTHORIZED: i16 = 30;
const INVALID_CONFIG: i16 = 40;
const UNKNOWN_TOPIC_ID: i16 = 100;
const OFFSET_OUT_OF_RANGE: i16 = 1;
/// `timestamp` of a `ListOffsets` request for the first offset.
const EARLIEST: i64 = -2;
const EARLIEST_LOCAL: i64 = -4;
/// The broker's defaults for topics.
const DEFAULTS: [(&str, &str); 5] = [
    ("cleanup.policy", "delete"),
    ("compression.type", "producer"),
    ("delete.retention.ms", "86400000"),
    ("max.message.bytes", "1048588"),
    ("retention.ms", "604800000"),
];

pub struct FakeCluster {
    broker: ScriptedBroker,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
pub struct State {
    id: String,
    port: u16,
    logs: BTreeMap<TopicPartition, Log>,
    /// Topic ids. A topic that is created again has another one.
    topics: BTreeMap<String, Uuid>,
    created: u128,
    positions: BTreeMap<String, BTreeMap<TopicPartition, CommittedOffset>>,
    open: Transaction,
    epoch: i16,
    /// Error codes with which writes to these topics are rejected.
    pub rejects: BTreeMap<String, i16>,
    /// Number of transactions with records that were aborted.
    pub aborted: usize,
    /// Error codes with which topics of these names can't be created.
    pub forbids: BTreeMap<String, i16>,
    /// Topics whose partition has no leader.
    pub offline: Vec<String>,
    /// Topics that the client may not describe.
    pub hidden: Vec<String>,
    /// Topics whose records are only in tiered storage, and can't be read from there.
    pub remote: BTreeMap<String, RemoteFault>,
    pub groups_with_members: Vec<String>,
    /// The topic that each share group reads.
    pub share_groups: BTreeMap<String, String>,
    /// The client may describe no group of an application.
    pub hides_groups: bool,
    /// The settings that topics have themselves.
    configs: BTreeMap<String, BTreeMap<String, String>>,
    /// A request that changes one of these settings is rejected.
    pub invalid_settings: Vec<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum RemoteFault {
    Timeout,
    MissingMetadata,
}

#[derive(Default)]
struct Log {
    start: i64,
    /// The next offset.
    end: i64,
    batches: Vec<StoredBatch>,
}

struct StoredBatch {
    /// The offset after its last record.
    end: i64,
    bytes: Bytes,
}

/// What an open transaction has written.
#[derive(Default)]
struct Transaction {
    batches: Vec<(TopicPartition, Bytes)>,
    positions: BTreeMap<String, BTreeMap<TopicPartition, CommittedOffset>>,
}

impl Log {
    /// Stores a batch at the next offset, which it returns.
    fn append(&mut self, batch: &Bytes) -> i64 {
        let base_offset = self.end;
        let mut stored = BytesMut::from(&batch[..]);
        stored[..8].copy_from_slice(&base_offset.to_be_bytes());

        self.end += record_count(batch);
        self.batches.push(StoredBatch {
            end: self.end,
            bytes: stored.freeze(),
        });
        base_offset
    }
}

/// Number of records in an encoded batch.
fn record_count(batch: &Bytes) -> i64 {
    i64::from(i32::from_be_bytes(batch[57..61].try_into().unwrap()))
}

impl State {
    /// Writes records with these values.
    pub fn write(&mut self, topic: &str, values: &[&str]) {
        let log = self.logs.get_mut(&TopicPartition::new(topic, 0)).unwrap();
        for value in values {
            log.append(&Batch::of_value(value.as_bytes(), 0).encode(None));
        }
    }

    /// Creates an empty topic with one partition, in place of one with the same name. Like Kafka, it forgets the
    /// positions of groups in a deleted topic.
    pub fn create(&mut self, topic: &str) {
        for positions in self.positions.values_mut() {
            positions.retain(|id, _| id.topic != topic);
        }

        self.created += 1;
        self.topics.insert(topic.to_owned(), Uuid::from_u128(self.created));
        self.logs.insert(TopicPartition::new(topic, 0), Log::default());
    }

    /// Gives a topic a value of its own, or removes that.
    pub fn configure(&mut self, topic: &str, name: &str, value: Option<&str>) {
        let own = self.configs.entry(topic.to_owned()).or_default();
        match value {
            Some(value) => own.insert(name.to_owned(), value.to_owned()),
            None => own.remove(name),
        };
    }

    pub fn own_setting(&self, topic: &str, name: &str) -> Option<&str> {
        self.configs.get(topic)?.get(name).map(String::as_str)
    }

    pub fn commit(&mut self, group: &str, topic: &str, offset: i64, note: &str) {
        let positions = self.positions.entry(group.to_owned()).or_default();
        positions.insert(TopicPartition::new(topic, 0), position(offset, Some(text(note))));
    }

    pub fn committed(&self, group: &str, topic: &str) -> Option<i64> {
        let position = self.positions.get(group)?.get(&TopicPartition::new(topic, 0))?;
        Some(position.next.offset)
    }

    pub fn delete_group(&mut self, group: &str) {
        self.positions.remove(group);
    }

    fn may_describe(&self, group: &str) -> bool {
        !self.hides_groups || group.starts_with("__")
    }

    /// Deletes all records before this offset.
    pub fn expire(&mut self, topic: &str, start: i64) {
        let log = self.logs.get_mut(&TopicPartition::new(topic, 0)).unwrap();
        log.start = start;
        log.batches.retain(|batch| batch.end > start);
    }

    /// Removes the record at this offset, as compaction does.
    pub fn compact(&mut self, topic: &str, offset: i64) {
        let log = self.logs.get_mut(&TopicPartition::new(topic, 0)).unwrap();
        log.batches.retain(|batch| batch.end != offset + 1);
    }

    /// The values in a topic.
    pub fn values(&self, topic: &str) -> Vec<String> {
        let log = self.logs.get(&TopicPartition::new(topic, 0));
        let batches = log.into_iter().flat_map(|log| &log.batches);
        batches.flat_map(|batch| values_of(&batch.bytes)).collect()
    }

    fn fetch(&self, wanted: &TopicPartition, from: i64) -> PartitionData {
        let data = PartitionData::default().with_partition_index(wanted.partition);
        match self.logs.get(wanted) {
            Some(_) if self.offline.contains(&wanted.topic) => data.with_error_code(NOT_LEADER),
            Some(_) if self.hidden.contains(&wanted.topic) => data.with_error_code(NOT_AUTHORIZED),
            None => data.with_error_code(UNKNOWN_TOPIC),
            Some(_) if self.remote.get(&wanted.topic) == Some(&RemoteFault::MissingMetadata) => {
                data.with_error_code(OFFSET_OUT_OF_RANGE)
            }
            Some(log) if from < log.start || from > log.end => data.with_error_code(OFFSET_OUT_OF_RANGE),
            Some(log) => {
                let later = log.batches.iter().filter(|batch| batch.end > from);
                let records: Vec<u8> = later.flat_map(|batch| batch.bytes.to_vec()).collect();
                data.with_log_start_offset(log.start)
                    .with_high_watermark(log.end)
                    .with_last_stable_offset(log.end)
                    .with_aborted_transactions(None)
                    .with_records(Some(Bytes::from(records)))
            }
        }
    }

    fn produce(&mut self, to: TopicPartition, batch: Bytes, is_transactional: bool) -> PartitionProduceResponse {
        let answer = PartitionProduceResponse::default().with_index(to.partition);
        if let Some(code) = self.rejects.get(&to.topic) {
            return answer.with_error_code(*code);
        }
        let Some(log) = self.logs.get_mut(&to) else {
            return answer.with_error_code(UNKNOWN_TOPIC);
        };

        if !is_transactional {
            return answer.with_base_offset(log.append(&batch));
        }

        let earlier = self.open.batches.iter().filter(|(id, _)| *id == to);
        let base = log.end + earlier.map(|(_, batch)| record_count(batch)).sum::<i64>();
        self.open.batches.push((to, batch));
        answer.with_base_offset(base)
    }

    fn end_transaction(&mut self, is_committed: bool) {
        let transaction = std::mem::take(&mut self.open);
        self.epoch += 1;
        if !is_committed {
            self.aborted += usize::from(!transaction.batches.is_empty());
            return;
        }

        let mut written = Vec::new();
        for (id, batch) in transaction.batches {
            if let Some(log) = self.logs.get_mut(&id) {
                log.append(&batch);
                written.push(id);
            }
        }

        // The marker of the transaction also takes an offset.
        written.sort();
        written.dedup();
        for id in written {
            self.logs.get_mut(&id).unwrap().append(&commit_marker());
        }

        for (group, positions) in transaction.positions {
            self.positions.entry(group).or_default().extend(positions);
        }
    }
}

fn commit_marker() -> Bytes {
    let record = Record {
        transactional: true,
        control: true,
        delete_horizon: false,
        partition_leader_epoch: -1,
        producer_id: 7,
        producer_epoch: 0,
        timestamp_type: TimestampType::Creation,
        offset: 0,
        sequence: -1,
        timestamp: 0,
        key: Some(Bytes::from_static(&[0, 0, 0, 1])),
        value: None,
        headers: [].into(),
    };
    let options = RecordEncodeOptions {
        version: 2,
        compression: Compression::None,
    };

    let mut bytes = BytesMut::new();
    RecordBatchEncoder::encode(&mut bytes, &[record], &options).unwrap();
    bytes.freeze()
}

/// The values of the records in a stored batch.
fn values_of(batch: &Bytes) -> Vec<String> {
    let records = kafka_protocol::records::RecordBatchDecoder::decode(&mut batch.clone()).unwrap();
    let values = records.records.into_iter().filter_map(|record| record.value);
    values
        .map(|value| String::from_utf8_lossy(&value).into_owned())
        .collect()
}

fn text(value: &str) -> StrBytes {
    StrBytes::from_string(value.to_owned())
}

fn position(offset: i64, note: Option<StrBytes>) -> CommittedOffset {
    let note = note.map_or_default(|note| note.to_string());
    let next = LogPosition::at(offset);
    CommittedOffset { next, note }
}

/// Groups answers for partitions by topic.
fn by_topic<K: Ord, P, T>(answers: Vec<(K, P)>, topic: impl Fn(&K, Vec<P>) -> T) -> Vec<T> {
    let mut topics: BTreeMap<K, Vec<P>> = BTreeMap::new();
    for (name, answer) in answers {
        topics.entry(name).or_default().push(answer);
    }
    topics
        .into_iter()
        .map(|(name, answers)| topic(&name, answers))
        .collect()
}

impl FakeCluster {
    /// Starts a cluster, and writes the credentials of a client into a folder.
    pub async fn start(id: &str, credentials: &Path) -> Self {
        let ca = TestCa::new();
        let (chain, key) = ca.leaf(&["mirror"]);
        let files = [
            ("ca.crt", &ca.pem),
            ("user.crt", &chain),
            ("user.key", &key),
            ("tls.crt", &chain),
            ("tls.key", &key),
        ];
        for (name, text) in files {
            std::fs::write(credentials.join(name), text).unwrap();
        }

        let state = Arc::new(Mutex::new(State {
            id: id.to_owned(),
            ..State::default()
        }));
        let broker = ScriptedBroker::tls(script(&state), ca.server(&[HOST])).await;
        state.lock().unwrap().port = broker.port();

        Self { broker, state }
    }

    pub fn address(&self) -> String {
        format!("{HOST}:{}", self.broker.port())
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    /// Waits until the state is as wanted. Panics after half a minute.
    pub async fn until(&self, what: &str, mut condition: impl FnMut(&mut State) -> bool) {
        for _ in 0..600 {
            if condition(&mut self.state()) {
                return;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        panic!("waited in vain: {what}");
    }
}

fn script(state: &Arc<Mutex<State>>) -> Script {
    Script::new()
        .on::<MetadataRequest>(with_state(state, metadata))
        .on::<DescribeConfigsRequest>(with_state(state, describe_configs))
        .on::<IncrementalAlterConfigsRequest>(with_state(state, alter_configs))
        .on::<CreateTopicsRequest>(with_state(state, create_topics))
        .on::<ListOffsetsRequest>(with_state(state, list_offsets))
        .on::<FetchRequest>(with_state(state, fetch))
        .on::<ProduceRequest>(with_state(state, produce))
        .on::<DeleteRecordsRequest>(with_state(state, delete_records))
        .on::<FindCoordinatorRequest>(|request, _| find_coordinator(request))
        .on::<InitProducerIdRequest>(with_state(state, init_producer_id))
        .on::<EndTxnRequest>(with_state(state, |state, request: EndTxnRequest| {
            end_txn(state, request.committed)
        }))
        .on::<ListGroupsRequest>(with_state(state, |state, _: ListGroupsRequest| list_groups(state)))
        .on::<DescribeShareGroupOffsetsRequest>(with_state(state, share_offsets))
        .offering::<DescribeShareGroupOffsetsRequest>(0, 0)
        .on::<OffsetFetchRequest>(with_state(state, offset_fetch))
        .on::<OffsetCommitRequest>(with_state(state, offset_commit))
        .on::<TxnOffsetCommitRequest>(with_state(state, txn_offset_commit))
}

/// A handler that locks the state for each request.
fn with_state<R, S>(
    state: &Arc<Mutex<State>>,
    answer: fn(&mut State, R) -> S,
) -> impl Fn(R, usize) -> S + Send + Sync + use<R, S> {
    let state = Arc::clone(state);
    move |request, _| answer(&mut state.lock().unwrap(), request)
}

fn metadata(state: &mut State, request: MetadataRequest) -> Step<MetadataResponse> {
    let names: Vec<String> = match request.topics {
        None => state
            .topics
            .keys()
            .filter(|name| !state.hidden.contains(name))
            .cloned()
            .collect(),
        Some(topics) => topics
            .into_iter()
            .filter_map(|topic| Some(topic.name?.to_string()))
            .collect(),
    };
    let topics = names.into_iter().map(|name| topic_metadata(state, &name)).collect();

    let broker = MetadataResponseBroker::default()
        .with_node_id(BROKER)
        .with_host(text(HOST))
        .with_port(state.port.into());
    let response = MetadataResponse::default().with_cluster_id(Some(text(&state.id)));
    Step::Reply(response.with_brokers(vec![broker]).with_topics(topics))
}

fn topic_metadata(state: &State, name: &str) -> MetadataResponseTopic {
    let answer = MetadataResponseTopic::default().with_name(Some(text(name).into()));
    if state.hidden.iter().any(|topic| topic == name) {
        return answer.with_error_code(NOT_AUTHORIZED);
    }
    let Some(id) = state.topics.get(name) else {
        return answer.with_error_code(UNKNOWN_TOPIC);
    };

    let is_offline = state.offline.iter().any(|topic| topic == name);
    let leader = if is_offline { BrokerId(-1) } else { BROKER };
    let partition = MetadataResponsePartition::default()
        .with_leader_id(leader)
        .with_replica_nodes(vec![BROKER])
        .with_isr_nodes(vec![BROKER]);
    answer.with_topic_id(*id).with_partitions(vec![partition])
}

fn describe_configs(state: &mut State, request: DescribeConfigsRequest) -> Step<DescribeConfigsResponse> {
    const OF_TOPIC: i8 = 1;
    const OF_KAFKA: i8 = 5;

    let results = request.resources.into_iter().map(|resource| {
        let entries = DEFAULTS.map(|(name, default)| {
            let own = state.own_setting(&resource.resource_name, name);
            DescribeConfigsResourceResult::default()
                .with_name(text(name))
                .with_value(Some(text(own.unwrap_or(default))))
                .with_config_source(if own.is_some() { OF_TOPIC } else { OF_KAFKA })
        });
        DescribeConfigsResult::default()
            .with_resource_type(resource.resource_type)
            .with_resource_name(resource.resource_name)
            .with_configs(entries.into())
    });
    Step::Reply(DescribeConfigsResponse::default().with_results(results.collect()))
}

fn alter_configs(state: &mut State, request: IncrementalAlterConfigsRequest) -> Step<IncrementalAlterConfigsResponse> {
    let mut responses = Vec::new();
    for resource in request.resources {
        let mut names = resource.configs.iter().map(|config| config.name.to_string());
        let is_invalid = names.any(|name| state.invalid_settings.contains(&name));

        for config in resource.configs.iter().filter(|_| !is_invalid) {
            state.configure(&resource.resource_name, &config.name, config.value.as_deref());
        }
        responses.push(
            AlterConfigsResourceResponse::default()
                .with_resource_type(resource.resource_type)
                .with_resource_name(resource.resource_name)
                .with_error_code(if is_invalid { INVALID_CONFIG } else { 0 }),
        );
    }

    Step::Reply(IncrementalAlterConfigsResponse::default().with_responses(responses))
}

fn create_topics(state: &mut State, request: CreateTopicsRequest) -> Step<CreateTopicsResponse> {
    let mut topics = Vec::new();
    for topic in request.topics {
        let name = topic.name.to_string();
        let code = state.forbids.get(&name).copied().unwrap_or_default();
        if code == 0 {
            state.create(&name);
            for config in &topic.configs {
                state.configure(&name, &config.name, config.value.as_deref());
            }
        }
        topics.push(
            CreatableTopicResult::default()
                .with_name(topic.name)
                .with_error_code(code),
        );
    }

    Step::Reply(CreateTopicsResponse::default().with_topics(topics))
}

fn list_offsets(state: &mut State, request: ListOffsetsRequest) -> Step<ListOffsetsResponse> {
    let mut answers = Vec::new();
    for topic in request.topics {
        for partition in topic.partitions {
            let id = TopicPartition::new(topic.name.to_string(), partition.partition_index);
            let answer = ListOffsetsPartitionResponse::default().with_partition_index(id.partition);
            let answer = match state.logs.get(&id) {
                None => answer.with_error_code(UNKNOWN_TOPIC),
                Some(log) if partition.timestamp == EARLIEST => answer.with_offset(log.start),
                Some(log) if partition.timestamp == EARLIEST_LOCAL && !state.remote.contains_key(&id.topic) => {
                    answer.with_offset(log.start)
                }
                Some(log) => answer.with_offset(log.end),
            };
            answers.push((id.topic, answer));
        }
    }

    let topics = by_topic(answers, |name, partitions| {
        ListOffsetsTopicResponse::default()
            .with_name(text(name).into())
            .with_partitions(partitions)
    });
    Step::Reply(ListOffsetsResponse::default().with_topics(topics))
}

fn fetch(state: &mut State, request: FetchRequest) -> Step<FetchResponse> {
    let mut topics = Vec::new();
    // Kafka counts a remote read as a full response, even if it times out.
    let mut is_full = false;

    for topic in request.topics {
        // Newer versions name topics by their ids.
        let found = state.topics.iter().find(|(_, id)| **id == topic.topic_id);
        is_full |= found.is_some_and(|(name, _)| state.remote.get(name) == Some(&RemoteFault::Timeout));

        let mut answers = Vec::new();
        for partition in topic.partitions {
            let answer = match found {
                Some((name, _)) => state.fetch(&TopicPartition::new(name, partition.partition), partition.fetch_offset),
                None => PartitionData::default().with_error_code(UNKNOWN_TOPIC_ID),
            };
            answers.push(if is_full {
                answer.with_records(Some(Bytes::new()))
            } else {
                answer
            });
        }
        topics.push(
            FetchableTopicResponse::default()
                .with_topic_id(topic.topic_id)
                .with_partitions(answers),
        );
    }

    // Like Kafka, it delays an empty answer, so that the mirror doesn't spin.
    let mut answers = topics.iter().flat_map(|topic| &topic.partitions);
    let is_empty = answers.all(|data| data.error_code == 0 && data.records.as_ref().is_none_or(Bytes::is_empty));
    let delay = Duration::from_millis(if is_empty { 20 } else { 0 });

    Step::ReplyAfter(delay, FetchResponse::default().with_responses(topics))
}

fn produce(state: &mut State, request: ProduceRequest) -> Step<ProduceResponse> {
    let is_transactional = request.transactional_id.is_some();
    let mut answers = Vec::new();
    for topic in request.topic_data {
        for partition in topic.partition_data {
            let id = TopicPartition::new(topic.name.to_string(), partition.index);
            let answer = state.produce(id, partition.records.unwrap(), is_transactional);
            answers.push((topic.name.to_string(), answer));
        }
    }

    let topics = by_topic(answers, |name, partitions| {
        TopicProduceResponse::default()
            .with_name(text(name).into())
            .with_partition_responses(partitions)
    });
    Step::Reply(ProduceResponse::default().with_responses(topics))
}

fn delete_records(state: &mut State, request: DeleteRecordsRequest) -> Step<DeleteRecordsResponse> {
    let mut topics = Vec::new();
    for topic in request.topics {
        let low_watermark = topic.partitions[0].offset;
        state.expire(&topic.name, low_watermark);

        let partition = DeleteRecordsPartitionResult::default().with_low_watermark(low_watermark);
        topics.push(
            DeleteRecordsTopicResult::default()
                .with_name(topic.name)
                .with_partitions(vec![partition]),
        );
    }

    Step::Reply(DeleteRecordsResponse::default().with_topics(topics))
}

fn list_groups(state: &State) -> Step<ListGroupsResponse> {
    let names: BTreeSet<&String> = state.groups_with_members.iter().chain(state.positions.keys()).collect();
    let groups = names.into_iter().filter(|name| state.may_describe(name)).map(|name| {
        let has_members = state.groups_with_members.contains(name);
        ListedGroup::default()
            .with_group_id(text(name).into())
            .with_protocol_type(text("consumer"))
            .with_group_state(text(if has_members { "Stable" } else { "Empty" }))
    });
    let share_groups = state.share_groups.keys().map(|name| {
        ListedGroup::default()
            .with_group_id(text(name).into())
            .with_group_type(text("share"))
    });
    Step::Reply(ListGroupsResponse::default().with_groups(groups.chain(share_groups).collect()))
}

fn share_offsets(
    state: &mut State,
    request: DescribeShareGroupOffsetsRequest,
) -> Step<DescribeShareGroupOffsetsResponse> {
    let groups = request.groups.into_iter().map(|group| {
        let topic = DescribeShareGroupOffsetsResponseTopic::default()
            .with_topic_name(text(&state.share_groups[group.group_id.as_str()]).into())
            .with_partitions(vec![DescribeShareGroupOffsetsResponsePartition::default()]);
        DescribeShareGroupOffsetsResponseGroup::default()
            .with_group_id(group.group_id)
            .with_topics(vec![topic])
    });
    Step::Reply(DescribeShareGroupOffsetsResponse::default().with_groups(groups.collect()))
}

fn find_coordinator(request: FindCoordinatorRequest) -> Step<FindCoordinatorResponse> {
    let coordinators = request
        .coordinator_keys
        .into_iter()
        .map(|key| Coordinator::default().with_key(key).with_node_id(BROKER));
    Step::Reply(FindCoordinatorResponse::default().with_coordinators(coordinators.collect()))
}

fn init_producer_id(state: &mut State, request: InitProducerIdRequest) -> Step<InitProducerIdResponse> {
    // The only transaction belongs to the producer that copies records.
    if !request.transactional_id.unwrap().ends_with(":report") {
        state.end_transaction(false);
    }

    Step::Reply(
        InitProducerIdResponse::default()
            .with_producer_id(ProducerId(7))
            .with_producer_epoch(state.epoch),
    )
}

fn end_txn(state: &mut State, is_committed: bool) -> Step<EndTxnResponse> {
    state.end_transaction(is_committed);

    Step::Reply(
        EndTxnResponse::default()
            .with_producer_id(ProducerId(7))
            .with_producer_epoch(state.epoch),
    )
}

fn offset_fetch(state: &mut State, request: OffsetFetchRequest) -> Step<OffsetFetchResponse> {
    let mut groups = Vec::new();
    for group in request.groups {
        let mut answers = Vec::new();
        for (id, position) in state.positions.get(group.group_id.as_str()).into_iter().flatten() {
            let answer = OffsetFetchResponsePartitions::default()
                .with_partition_index(id.partition)
                .with_committed_offset(position.next.offset)
                .with_metadata(Some(text(&position.note)));
            answers.push((id.topic.clone(), answer));
        }

        let topics = by_topic(answers, |name, partitions| {
            OffsetFetchResponseTopics::default()
                .with_name(text(name).into())
                .with_partitions(partitions)
        });
        let is_allowed = state.may_describe(&group.group_id);
        groups.push(
            OffsetFetchResponseGroup::default()
                .with_error_code(if is_allowed { 0 } else { GROUP_NOT_AUTHORIZED })
                .with_group_id(group.group_id)
                .with_topics(topics),
        );
    }

    Step::Reply(OffsetFetchResponse::default().with_groups(groups))
}

fn offset_commit(state: &mut State, request: OffsetCommitRequest) -> Step<OffsetCommitResponse> {
    let has_members = state.groups_with_members.contains(&request.group_id.to_string());
    let group = state.positions.entry(request.group_id.to_string()).or_default();

    let mut topics = Vec::new();
    for topic in request.topics {
        let mut answers = Vec::new();
        for partition in topic.partitions {
            let id = TopicPartition::new(topic.name.to_string(), partition.partition_index);
            let answer = OffsetCommitResponsePartition::default().with_partition_index(partition.partition_index);
            if has_members {
                answers.push(answer.with_error_code(UNKNOWN_MEMBER));
            } else {
                group.insert(id, position(partition.committed_offset, partition.committed_metadata));
                answers.push(answer);
            }
        }
        topics.push(
            OffsetCommitResponseTopic::default()
                .with_name(topic.name)
                .with_partitions(answers),
        );
    }

    Step::Reply(OffsetCommitResponse::default().with_topics(topics))
}

fn txn_offset_commit(state: &mut State, request: TxnOffsetCommitRequest) -> Step<TxnOffsetCommitResponse> {
    let group = state.open.positions.entry(request.group_id.to_string()).or_default();

    let mut topics = Vec::new();
    for topic in request.topics {
        let mut answers = Vec::new();
        for partition in topic.partitions {
            let id = TopicPartition::new(topic.name.to_string(), partition.partition_index);
            group.insert(id, position(partition.committed_offset, partition.committed_metadata));
            answers.push(TxnOffsetCommitResponsePartition::default().with_partition_index(partition.partition_index));
        }
        topics.push(
            TxnOffsetCommitResponseTopic::default()
                .with_name(topic.name)
                .with_partitions(answers),
        );
    }

    Step::Reply(TxnOffsetCommitResponse::default().with_topics(topics))
}
