//! Each step of the probe fails against a scripted broker.

use super::client::{ProbeClient, WriteAttempt};
use super::fault::FaultKind;
use super::listener::{AdvertisedListener, ListenerAccess, ListenerCheck};
use crate::connection::endpoint::{Endpoints, Target};
use crate::test_support::scripted::pki::TestCa;
use crate::test_support::scripted::{Script, ScriptedBroker, Step};
use crate::topics::internal_topics::PROBE_TOPIC;
use crate::{ClientIdentity, ClientOptions, KafkaAdmin, KafkaClient, PartitionState, TopicId, Transport};
use bytes::Bytes;
use kafka_protocol::messages::describe_log_dirs_response::{
    DescribeLogDirsPartition, DescribeLogDirsResult, DescribeLogDirsTopic,
};
use kafka_protocol::messages::fetch_response::{FetchableTopicResponse, PartitionData};
use kafka_protocol::messages::list_offsets_response::{ListOffsetsPartitionResponse, ListOffsetsTopicResponse};
use kafka_protocol::messages::list_partition_reassignments_response::{
    OngoingPartitionReassignment, OngoingTopicReassignment,
};
use kafka_protocol::messages::metadata_response::{MetadataResponsePartition, MetadataResponseTopic};
use kafka_protocol::messages::produce_response::{PartitionProduceResponse, TopicProduceResponse};
use kafka_protocol::messages::{
    ApiVersionsRequest, DescribeLogDirsRequest, DescribeLogDirsResponse, FetchRequest, FetchResponse,
    ListOffsetsRequest, ListOffsetsResponse, ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse,
    MetadataRequest, MetadataResponse, ProduceRequest, ProduceResponse, TopicName,
};
use kafka_protocol::protocol::StrBytes;
use std::collections::BTreeSet;
use std::io;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::io::AsyncReadExt;
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

const HOST: &str = "orders-brokers-100-0.orders-nodes.kafka.svc";
const SLOW: Duration = Duration::from_millis(400);

fn access(identity: &ClientIdentity) -> ListenerAccess {
    let mut access = ListenerAccess::new(identity.client_config().unwrap());
    access.resolver = |_, port| Ok(vec![SocketAddr::from(([127, 0, 0, 1], port))]);
    access.limit = Duration::from_secs(1);
    access
}

fn check(port: u16) -> ListenerCheck {
    ListenerCheck::new(AdvertisedListener {
        name: "scram".to_owned(),
        host: HOST.to_owned(),
        port,
        has_sasl: true,
    })
}

#[tokio::test]
async fn a_listener_is_asked_again_on_the_same_connection_which_outlives_dns() {
    let ca = TestCa::new();
    let broker = ScriptedBroker::tls(Script::new(), ca.server(&[HOST])).await;
    let mut access = access(&ca.client());
    let mut check = check(broker.port());
    check.run(&access).await.unwrap();

    access.resolver = |_, _| Err(io::Error::other("no such name"));
    let fault = check.run(&access).await.unwrap_err();

    assert_eq!(fault.kind, FaultKind::Dns);
    assert_eq!(fault.detail, "the DNS lookup: no such name");
    assert!(check.is_connected());
    assert_eq!(broker.connections(), 1);
    assert_eq!(broker.asked::<ApiVersionsRequest>(), [i16::MAX, i16::MAX]);
}

#[tokio::test]
async fn a_fault_of_tls_says_whose_certificate_was_rejected() {
    let ca = TestCa::new();
    let other = TestCa::new();

    for (name, client, expected) in [
        ("another-name", ca.client(), FaultKind::Certificate),
        (HOST, ca.client_trusting(&other), FaultKind::Certificate),
        (HOST, other.client_trusting(&ca), FaultKind::Login),
    ] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut check = check(listener.local_addr().unwrap().port());
        let access = access(&client);

        // The socket stays open, so that no reset overtakes the alert.
        let server = async {
            let (tcp, _) = listener.accept().await.unwrap();
            TlsAcceptor::from(ca.server(&[name])).accept(tcp).into_fallible().await
        };
        let (result, _socket) = tokio::join!(check.run(&access), server);

        assert_eq!(result.unwrap_err().kind, expected);
    }
}

#[tokio::test]
async fn a_port_that_is_silent_or_closed_fails_at_its_step() {
    let ca = TestCa::new();
    let access = access(&ca.client());
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut check = check(listener.local_addr().unwrap().port());

    let only_handshake = async {
        let (tcp, _) = listener.accept().await.unwrap();
        let mut stream = TlsAcceptor::from(ca.server(&[HOST])).accept(tcp).await.unwrap();
        let _ = stream.read_to_end(&mut Vec::new()).await;
    };
    let (result, ()) = tokio::join!(check.run(&access), only_handshake);
    assert_eq!(result.unwrap_err().detail, "a request: timed out");

    let fault = check.run(&access).await.unwrap_err();
    assert_eq!(fault.kind, FaultKind::NoAnswer);
    assert_eq!(fault.detail, "the TLS handshake: timed out");

    drop(listener);
    assert_eq!(check.run(&access).await.unwrap_err().kind, FaultKind::Connection);
}

#[tokio::test]
async fn a_name_that_hangs_takes_one_thread_and_delays_no_other_broker() {
    static LOOKUPS: AtomicUsize = AtomicUsize::new(0);
    static GATE: tokio::sync::RwLock<()> = tokio::sync::RwLock::const_new(());

    let ca = TestCa::new();
    let broker = ScriptedBroker::tls(Script::new(), ca.server(&[HOST])).await;
    let mut access = access(&ca.client());
    let resolver = access.resolver;
    let limit = access.limit;
    access.limit = Duration::from_millis(20);
    access.resolver = |_, _| {
        LOOKUPS.fetch_add(1, Ordering::SeqCst);
        drop(GATE.blocking_read());
        Err(io::Error::other("no answer"))
    };

    let closed = GATE.write().await;
    let mut hanging = check(broker.port());
    for _ in 0..10 {
        assert_eq!(hanging.run(&access).await.unwrap_err().kind, FaultKind::Dns);
    }
    access.resolver = resolver;
    access.limit = limit;
    check(broker.port()).run(&access).await.unwrap();

    assert!(LOOKUPS.load(Ordering::SeqCst) <= 1);
    drop(closed);
}

#[test]
fn only_listeners_with_tls_are_read_from_a_brokers_settings() {
    let listeners = AdvertisedListener::all(
        "MTLS://[fd00::1]:31000, OLD://a.example:9092,SCRAM://a.example:9094",
        "CONTROLLER:SSL,MTLS:SSL,OLD:SASL_PLAINTEXT,SCRAM:SASL_SSL",
    );

    let found: Vec<_> = listeners
        .iter()
        .map(|found| (found.name.as_str(), found.host.as_str(), found.port, found.has_sasl))
        .collect();
    assert_eq!(
        found,
        [("mtls", "fd00::1", 31000, false), ("scram", "a.example", 9094, true)]
    );
}

fn name(topic: &'static str) -> TopicName {
    TopicName(StrBytes::from_static_str(topic))
}

fn produced(error_code: i16) -> ProduceResponse {
    let partition = PartitionProduceResponse::default().with_error_code(error_code);
    let topic = TopicProduceResponse::default().with_name(name(PROBE_TOPIC));
    ProduceResponse::default().with_responses(vec![topic.with_partition_responses(vec![partition])])
}

/// A replica whose log ends at this offset.
fn replica(end: i64) -> Script {
    Script::new().on::<ListOffsetsRequest>(move |_, _| {
        let partition = ListOffsetsPartitionResponse::default().with_offset(end);
        let topic = ListOffsetsTopicResponse::default().with_name(name(PROBE_TOPIC));
        Step::Reply(ListOffsetsResponse::default().with_topics(vec![topic.with_partitions(vec![partition])]))
    })
}

/// Broker 0 leads, and broker 2 is one record behind.
async fn write(produce: fn() -> Step<ProduceResponse>, records: &'static [u8]) -> WriteAttempt {
    let leader = replica(8)
        .on::<ProduceRequest>(move |_, _| produce())
        .on::<FetchRequest>(move |_, _| {
            let partition = PartitionData::default().with_records(Some(Bytes::from_static(records)));
            let topic = FetchableTopicResponse::default().with_partitions(vec![partition]);
            Step::Reply(FetchResponse::default().with_responses(vec![topic]))
        });
    let brokers = [
        ScriptedBroker::plain(leader).await,
        ScriptedBroker::plain(replica(8)).await,
        ScriptedBroker::plain(replica(7)).await,
    ];

    let client = ProbeClient::new(Transport::Plain, SLOW * 4);
    let endpoints = (0..).zip(&brokers).map(|(id, broker)| broker.endpoint(Some(id), HOST));
    client.use_brokers(endpoints.collect());

    let partition = PartitionState {
        topic: PROBE_TOPIC.to_owned(),
        topic_id: TopicId::default(),
        partition: 0,
        leader: Some(0),
        replicas: vec![0, 1, 2],
        isr: vec![0, 1, 2],
        elr: None,
        last_leader: None,
        offline: Vec::new(),
        internal: false,
    };
    client.write(&partition, 0, SLOW).await
}

#[tokio::test]
async fn a_write_that_fails_says_how() {
    let (missing, moved, alone, storage, hanging) = tokio::join!(
        write(|| Step::Reply(produced(0)), b""),
        write(|| Step::Reply(produced(6)), b"batch"),
        write(|| Step::Reply(produced(19)), b"batch"),
        write(|| Step::Reply(produced(56)), b"batch"),
        write(|| Step::Silence, b"batch"),
    );

    assert!(hanging.is_leader_late);
    for (attempt, expected) in [
        (missing, FaultKind::Error),
        (moved, FaultKind::NotLeader),
        (alone, FaultKind::NotReplicated),
        (storage, FaultKind::Error),
        (hanging, FaultKind::NoAnswer),
    ] {
        assert_eq!(attempt.result.unwrap_err().kind, expected);
    }
}

#[tokio::test]
async fn a_slow_write_names_the_follower_that_it_waits_for() {
    let attempt = write(|| Step::ReplyAfter(SLOW * 2, produced(0)), b"batch").await;

    assert!(attempt.result.unwrap() > SLOW);
    assert_eq!(attempt.late_followers, BTreeSet::from([2]));
    assert!(!attempt.is_leader_late);
}

#[tokio::test]
async fn only_a_request_that_names_the_topic_of_the_probe_gets_it() {
    let script = Script::new().on::<MetadataRequest>(|_, _| {
        let topics = ["orders", PROBE_TOPIC].map(|topic| {
            MetadataResponseTopic::default()
                .with_name(Some(name(topic)))
                .with_partitions(vec![MetadataResponsePartition::default()])
        });
        Step::Reply(MetadataResponse::default().with_topics(topics.into()))
    });
    let broker = ScriptedBroker::plain(script).await;
    let endpoints = Endpoints {
        brokers: vec![broker.endpoint(Some(0), HOST)],
        controllers: Vec::new(),
    };
    let probe = ProbeClient::new(Transport::Plain, Duration::from_secs(8));
    probe.use_brokers(endpoints.brokers.clone());
    let client = KafkaClient::new(Transport::Plain, endpoints, ClientOptions::default());

    let all = client.partitions().await.unwrap().partitions;
    assert_eq!(all.iter().map(|state| &state.topic).collect::<Vec<_>>(), ["orders"]);
    let layout = client.layout(None).await.unwrap();
    assert_eq!(layout.topics.keys().collect::<Vec<_>>(), ["orders"]);
    assert_eq!(probe.partitions(Target::Brokers).await.unwrap().len(), 1);
}

#[tokio::test]
async fn neither_disks_nor_reassignments_show_the_topic_of_the_probe() {
    let script = Script::new()
        .on::<DescribeLogDirsRequest>(|_, _| {
            let topic = DescribeLogDirsTopic::default()
                .with_name(name(PROBE_TOPIC))
                .with_partitions(vec![DescribeLogDirsPartition::default()]);
            let directory = DescribeLogDirsResult::default().with_topics(vec![topic]);
            Step::Reply(DescribeLogDirsResponse::default().with_results(vec![directory]))
        })
        .on::<ListPartitionReassignmentsRequest>(|_, _| {
            let topic = OngoingTopicReassignment::default()
                .with_name(name(PROBE_TOPIC))
                .with_partitions(vec![OngoingPartitionReassignment::default()]);
            Step::Reply(ListPartitionReassignmentsResponse::default().with_topics(vec![topic]))
        });
    let broker = ScriptedBroker::plain(script).await;
    let client = ProbeClient::new(Transport::Plain, Duration::from_secs(8));
    client.use_brokers(vec![broker.endpoint(Some(0), HOST)]);

    let directories = client.admin.describe_log_dirs(vec![0]).await.unwrap();
    assert_eq!(directories[&0].as_ref().unwrap()[0].replicas, []);
    assert!(client.admin.list_partition_reassignments().await.unwrap().is_empty());
}
