//! The tasks of a probe against scripted brokers.

use super::access::Access;
use super::cluster_probe::ClusterProbe;
use super::metrics;
use super::registry::Probes;
use super::targets::Targets;
use bytes::Bytes;
use kafka_protocol::messages::create_acls_response::AclCreationResult;
use kafka_protocol::messages::fetch_response::{FetchableTopicResponse, PartitionData};
use kafka_protocol::messages::metadata_response::{MetadataResponsePartition, MetadataResponseTopic};
use kafka_protocol::messages::produce_response::{PartitionProduceResponse, TopicProduceResponse};
use kafka_protocol::messages::{
    BrokerId, CreateAclsRequest, CreateAclsResponse, DeleteTopicsRequest, DeleteTopicsResponse, DescribeAclsRequest,
    DescribeAclsResponse, DescribeConfigsRequest, DescribeConfigsResponse, FetchRequest, FetchResponse,
    MetadataRequest, MetadataResponse, ProduceRequest, ProduceResponse, TopicName,
};
use kafka_protocol::protocol::StrBytes;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_kafka_client::Transport;
use productionkafka_kafka_client::probe::client::ProbeClient;
use productionkafka_kafka_client::test_support::scripted::{Script, ScriptedBroker, Step};
use productionkafka_kafka_client::topics::internal_topics::PROBE_TOPIC;
use productionkafka_runtime::metrics::Metrics;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicI32, Ordering};
use std::time::Duration;

fn topic_name() -> TopicName {
    TopicName(StrBytes::from_static_str(PROBE_TOPIC))
}

/// A replica of the partition of broker 0. Broker 0 hands it to broker 1 when it gets a write.
async fn broker(id: i32, leader: &Arc<AtomicI32>) -> ScriptedBroker {
    let read = Arc::clone(leader);
    let moved = Arc::clone(leader);

    let script = Script::new()
        .on::<MetadataRequest>(move |_, _| {
            let partition = MetadataResponsePartition::default()
                .with_leader_id(BrokerId(read.load(Ordering::SeqCst)))
                .with_replica_nodes(vec![BrokerId(0), BrokerId(1)]);
            let topic = MetadataResponseTopic::default().with_name(Some(topic_name()));
            Step::Reply(MetadataResponse::default().with_topics(vec![topic.with_partitions(vec![partition])]))
        })
        .on::<ProduceRequest>(move |_, _| {
            moved.store(1, Ordering::SeqCst);
            let partition = PartitionProduceResponse::default().with_error_code(if id == 1 { 0 } else { 6 });
            let topic = TopicProduceResponse::default().with_name(topic_name());
            let topic = topic.with_partition_responses(vec![partition]);
            Step::Reply(ProduceResponse::default().with_responses(vec![topic]))
        })
        .on::<FetchRequest>(|_, _| {
            let partition = PartitionData::default().with_records(Some(Bytes::from_static(b"batch")));
            let topic = FetchableTopicResponse::default().with_partitions(vec![partition]);
            Step::Reply(FetchResponse::default().with_responses(vec![topic]))
        })
        .on::<DescribeAclsRequest>(|_, _| Step::Reply(DescribeAclsResponse::default()))
        .on::<CreateAclsRequest>(|_, _| {
            Step::Reply(CreateAclsResponse::default().with_results(vec![AclCreationResult::default()]))
        })
        .on::<DescribeConfigsRequest>(|_, _| Step::Reply(DescribeConfigsResponse::default()))
        .on::<DeleteTopicsRequest>(|_, _| Step::Reply(DeleteTopicsResponse::default()));
    ScriptedBroker::plain(script).await
}

async fn start(is_on: bool) -> (ClusterProbe, [ScriptedBroker; 2]) {
    let leader = Arc::new(AtomicI32::new(0));
    let brokers = [broker(0, &leader).await, broker(1, &leader).await];
    let access = Access {
        client: ProbeClient::new(Transport::Plain, Duration::from_secs(20)),
        listeners: BTreeMap::new(),
        has_client_certificate: false,
    };

    let mut probe = ClusterProbe::start(access, is_on, jiff::Timestamp::now);
    let endpoints = (0..)
        .zip(&brokers)
        .map(|(id, broker)| broker.endpoint(Some(id), "kafka"));
    probe.set_targets(&Targets {
        brokers: BTreeMap::from([(0, Some("first".to_owned())), (1, None)]),
        endpoints: endpoints.collect(),
        ..Targets::default()
    });
    (probe, brokers)
}

async fn until(is_done: impl Fn() -> bool) {
    let waiting = async {
        while !is_done() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(Duration::from_mins(1), waiting).await.unwrap();
}

#[tokio::test]
async fn a_leader_that_moves_is_followed_and_the_series_end_with_their_broker() {
    let (mut probe, brokers) = start(true).await;
    let key = ClusterKey {
        namespace: "kafka".to_owned(),
        name: "orders".to_owned(),
    };
    let probes = Arc::new(Probes::default());
    probes.publish(&key, &probe.shared);
    let exported = Metrics::new("1");
    metrics::export(&exported, &probes);
    let has = |text: &str| exported.encode().unwrap().contains(text);

    let writes = r#"probe_write_duration_seconds_count{namespace="kafka",name="orders",broker="0"}"#;
    until(|| has(writes) && !has(&format!("{writes} 0"))).await;
    assert_ne!(brokers[0].asked::<ProduceRequest>(), [] as [i16; 0]);
    assert_ne!(brokers[1].asked::<FetchRequest>(), [] as [i16; 0]);
    assert!(probe.shared.state().results.brokers[&0].write.failure.is_none());
    assert!(has(
        r#"productionkafka_probe_seconds_total{namespace="kafka",name="orders",result="bad"} 0"#
    ));

    probe.set_targets(&Targets::default());
    assert!(!has("broker="));
    probes.forget(&key);
    assert!(!has("productionkafka_probe_"));
}

#[tokio::test]
async fn more_records_are_written_than_measured_only_while_pods_are_restarted() {
    let (probe, brokers) = start(true).await;
    // Each measured write is followed by a read, and only one write is on its way at a time.
    let unread = || {
        let written = brokers[1].asked::<ProduceRequest>().len();
        written.saturating_sub(brokers[1].asked::<FetchRequest>().len())
    };

    until(|| brokers[1].asked::<FetchRequest>().len() >= 2).await;
    assert!(unread() <= 1);

    probe.shared.is_restarting.send_replace(true);
    until(|| unread() >= 5).await;
}

#[tokio::test]
async fn a_topic_that_exists_without_its_denial_gets_it_once() {
    let (_probe, brokers) = start(true).await;
    let creations = || -> usize {
        let counts = brokers.iter().map(|broker| broker.asked::<CreateAclsRequest>().len());
        counts.sum()
    };

    until(|| creations() > 0 && brokers[1].asked::<FetchRequest>().len() >= 2).await;
    assert_eq!(creations(), 1);
}

#[tokio::test]
async fn a_probe_that_is_off_deletes_its_topic_and_writes_nothing() {
    let (_probe, brokers) = start(false).await;

    until(|| !brokers[0].asked::<DeleteTopicsRequest>().is_empty()).await;

    assert!(brokers.iter().all(|broker| broker.asked::<ProduceRequest>().is_empty()));
}
