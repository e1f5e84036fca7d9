//! Slow, silent and misbehaving nodes: which requests are retried, which are not, and how errors are reported.

use std::time::Duration;

use kafka_protocol::messages::create_topics_response::CreatableTopicResult;
use kafka_protocol::messages::{
    AddRaftVoterRequest, CreatePartitionsRequest, CreateTopicsRequest, CreateTopicsResponse, DeleteTopicsRequest,
    DescribeClusterRequest, MetadataRequest, MetadataResponse, ProduceRequest, RemoveRaftVoterRequest,
    RemoveRaftVoterResponse, TopicName, UnregisterBrokerRequest,
};
use kafka_protocol::protocol::StrBytes;

use super::super::connection::response_memory::ResponseBudget;
use super::super::log::Leader;
use super::super::log::log_client::Log;
use super::super::test_support::scripted::{Script, ScriptedBroker, Step};
use super::super::topics::topic_id::TopicId;
use super::*;
use kafka_protocol::messages::UnregisterControllerRequest;

#[tokio::test]
async fn a_silent_node_is_not_asked_again_during_its_pause() {
    for (pause, is_asked_again) in [(Duration::from_hours(1), false), (Duration::ZERO, true)] {
        // The kernel accepts the connections, and nobody answers.
        let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        silent.set_nonblocking(true).unwrap();
        let endpoint = Endpoint {
            node_id: Some(100),
            address: silent.local_addr().unwrap().to_string(),
            server_name: HOST.to_owned(),
        };
        let options = ClientOptions {
            dial_timeout: Duration::from_millis(100),
            retries: 0,
            silent_node_pause: pause,
            ..quick()
        };
        let client = KafkaClient::new(Transport::Plain, brokers(vec![endpoint]), options);

        let first = client.describe_cluster(false).await.unwrap_err();
        let second = client.describe_cluster(false).await.unwrap_err();

        assert_eq!(second.explain(), first.explain());
        let connections = std::iter::from_fn(|| silent.accept().ok()).count();
        assert_eq!(connections, 1 + usize::from(is_asked_again));
    }
}

#[tokio::test]
async fn a_timeout_error_names_the_request() {
    let script = Script::new().on::<DescribeClusterRequest>(|_, _| Step::Silence);
    let broker = ScriptedBroker::plain(script).await;
    let options = ClientOptions {
        call_timeout: Duration::from_millis(600),
        ..quick()
    };
    let client = KafkaClient::new(Transport::Plain, brokers(vec![broker.endpoint(None, HOST)]), options);

    let error = client.describe_cluster(false).await.unwrap_err();

    let KafkaError::Timeout { api, after, last } = &error else {
        panic!("{error:?}")
    };
    assert_eq!((*api, *after), ("DescribeCluster", Duration::from_millis(600)));
    assert!(matches!(last.as_deref(), Some(KafkaError::Timeout { .. })), "{last:?}");
    assert_eq!(
        error.explain(),
        "DescribeCluster got no answer within 600ms: DescribeCluster got no answer within 400ms"
    );
}

#[tokio::test]
async fn after_a_timeout_another_node_gets_the_request() {
    let silent = ScriptedBroker::plain(Script::new().on::<DescribeClusterRequest>(|_, _| Step::Silence)).await;
    let live = ScriptedBroker::plain(answers_cluster()).await;
    let client = plain(brokers(vec![
        silent.endpoint(Some(100), HOST),
        live.endpoint(Some(101), HOST),
    ]));

    client.describe_cluster(false).await.unwrap();
    client.describe_cluster(false).await.unwrap();

    assert_eq!(
        silent.asked::<DescribeClusterRequest>().len(),
        1,
        "the second call starts where the first succeeded"
    );
}

#[tokio::test]
async fn a_closed_connection_is_opened_again() {
    let script = Script::new().on::<DescribeClusterRequest>(|_, nth| match nth {
        1 => Step::Hangup,
        _ => Step::Reply(cluster()),
    });
    let broker = ScriptedBroker::plain(script).await;
    let client = client_of(&broker);

    client.describe_cluster(false).await.unwrap();
    assert_eq!(broker.connections(), 1);

    client.describe_cluster(false).await.unwrap();
    assert_eq!(broker.connections(), 2);

    client.describe_cluster(false).await.unwrap();
    assert_eq!(broker.connections(), 2, "a live connection is used again");
}

fn topic_result(code: i16) -> Step<CreateTopicsResponse> {
    let result = CreatableTopicResult::default()
        .with_name(TopicName(StrBytes::from_static_str("payments")))
        .with_error_code(code);
    Step::Reply(CreateTopicsResponse::default().with_topics(vec![result]))
}

fn payments() -> Vec<NewTopic> {
    vec![NewTopic {
        name: "payments".to_owned(),
        partitions: Some(6),
        replication_factor: Some(3),
        config: [("min.insync.replicas".to_owned(), "2".to_owned())].into(),
    }]
}

#[tokio::test]
async fn a_request_is_repeated_after_not_controller() {
    let script = Script::new()
        .on::<CreateTopicsRequest>(|_, nth| topic_result(if nth == 0 { ErrorCode::NOT_CONTROLLER.0 } else { 0 }));
    let broker = ScriptedBroker::plain(script).await;

    let outcomes = client_of(&broker).create_topics(payments(), false).await.unwrap();

    assert_eq!(outcomes, Outcomes::from([("payments".to_owned(), Ok(()))]));
    assert_eq!(broker.asked::<CreateTopicsRequest>().len(), 2);
}

#[tokio::test]
async fn creating_a_topic_is_not_repeated_if_its_result_is_unknown() {
    let hangs_up = Script::new().on::<CreateTopicsRequest>(|_, _| Step::Hangup);
    let times_out = Script::new().on::<CreateTopicsRequest>(|_, _| topic_result(ErrorCode::REQUEST_TIMED_OUT.0));
    for script in [hangs_up, times_out] {
        let broker = ScriptedBroker::plain(script).await;
        let error = client_of(&broker).create_topics(payments(), false).await.unwrap_err();
        assert!(!error.is_certainly_not_done(), "{error:?}");
        assert_eq!(broker.asked::<CreateTopicsRequest>().len(), 1);
    }
}

#[tokio::test]
async fn a_batch_without_a_sequence_number_is_not_sent_twice() {
    let broker = ScriptedBroker::plain(Script::new().on::<ProduceRequest>(|_, _| Step::Hangup)).await;
    let client = plain(brokers(vec![broker.endpoint(Some(100), HOST)]));
    let log = Log {
        partition: TopicPartition::new("payments", 0),
        topic: TopicId::default(),
        leader: Leader { id: 100, epoch: None },
    };

    let error = client.produce_once(&log, "batch".into()).await.unwrap_err();

    assert!(!error.is_certainly_not_done(), "{error:?}");
    assert_eq!(broker.asked::<ProduceRequest>().len(), 1);
}

#[tokio::test]
async fn a_rejected_topic_is_an_outcome_with_the_reason() {
    let script = Script::new().on::<CreateTopicsRequest>(|request: CreateTopicsRequest, _| {
        assert!(request.validate_only);
        let topic = &request.topics[0];
        assert_eq!(
            (topic.num_partitions, topic.replication_factor, topic.configs.len()),
            (6, 3, 1)
        );

        let result = CreatableTopicResult::default()
            .with_name(topic.name.clone())
            .with_error_code(ErrorCode::INVALID_REPLICATION_FACTOR.0)
            .with_error_message(Some(StrBytes::from_static_str("only 1 broker")));
        Step::Reply(CreateTopicsResponse::default().with_topics(vec![result]))
    });
    let broker = ScriptedBroker::plain(script).await;

    let outcomes = client_of(&broker).create_topics(payments(), true).await.unwrap();

    let error = outcomes["payments"].as_ref().unwrap_err();
    assert_eq!(error.code, ErrorCode::INVALID_REPLICATION_FACTOR);
    assert_eq!(error.to_string(), "InvalidReplicationFactor (38): only 1 broker");
}

fn fault_of(error: &KafkaError) -> &ProtocolFault {
    match error {
        KafkaError::Protocol { what, .. } => what,
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn a_response_above_its_size_limit_is_rejected_before_it_is_read() {
    const MIB: usize = 1024 * 1024;
    for (length, limit) in [
        (2 * 1024 * 1024 + 1, 2 * MIB),
        (i32::MAX, 2 * MIB),
        (3, 8 * MIB + 4096),
        (-1, 8 * MIB + 4096),
    ] {
        let script = Script::new().on::<DescribeClusterRequest>(move |_, _| Step::FrameLength(length));
        let broker = ScriptedBroker::plain(script).await;
        let error = client_of(&broker).describe_cluster(false).await.unwrap_err();
        let length = length.into();
        assert_eq!(*fault_of(&error), ProtocolFault::FrameLength { length, limit });
    }
}

#[tokio::test]
async fn the_api_versions_response_is_limited_to_64_kib() {
    let script = (0..5_000).fold(answers_cluster(), |script, index| {
        script.feature(&format!("feature-{index}"), 1)
    });
    let broker = ScriptedBroker::plain(script).await;

    let error = client_of(&broker).describe_cluster(false).await.unwrap_err();

    let ProtocolFault::FrameLength { limit, .. } = fault_of(&error) else {
        panic!("{error:?}")
    };
    assert_eq!(*limit, 64 * 1024);
}

fn large() -> DescribeClusterResponse {
    cluster().with_error_message(Some(StrBytes::from_string("x".repeat(100_000))))
}

#[tokio::test]
async fn a_large_response_is_read_completely() {
    let script = Script::new().on::<DescribeClusterRequest>(|_, _| Step::Reply(large()));
    let broker = ScriptedBroker::plain(script).await;
    let view = client_of(&broker).describe_cluster(false).await.unwrap();
    assert_eq!(view.brokers.len(), 2);
}

/// The broker of one cluster announces a large response and doesn't send it. Meanwhile there is no memory for the
/// response of another cluster.
#[tokio::test]
async fn large_responses_of_all_clusters_share_one_memory_limit() {
    let budget = std::sync::Arc::new(ResponseBudget::new(150_000));
    let client = |broker: &ScriptedBroker, attempt: u64| {
        let endpoints = brokers(vec![broker.endpoint(Some(100), HOST)]);
        let options = ClientOptions {
            attempt_timeout: Duration::from_millis(attempt),
            retries: 0,
            ..quick()
        };
        KafkaClient::within(std::sync::Arc::clone(&budget), Transport::Plain, endpoints, options)
    };

    let stalls = Script::new().on::<DescribeClusterRequest>(|_, _| Step::FrameLength(100_000));
    let stalls = ScriptedBroker::plain(stalls).await;
    let answers = Script::new()
        .on::<DescribeClusterRequest>(|_, _| Step::Reply(large()))
        .on::<MetadataRequest>(|_, _| Step::Reply(MetadataResponse::default()));
    let answers = ScriptedBroker::plain(answers).await;
    let stalled = client(&stalls, 1_500);
    let other = client(&answers, 600);

    let waits = async {
        tokio::time::sleep(Duration::from_millis(300)).await;
        let error = other.describe_cluster(false).await.unwrap_err();
        let address = answers.endpoint(None, HOST).address;
        assert!(
            matches!(&error, KafkaError::NoRoom { address: named, .. } if *named == address),
            "{error:?}"
        );
        assert!(error.to_string().contains(&address), "{error}");
        other.partitions().await.expect("small answers need no room");
    };
    let (ended, ()) = tokio::join!(stalled.describe_cluster(false), waits);
    assert!(
        matches!(ended, Err(KafkaError::Timeout { .. } | KafkaError::Disconnected { .. })),
        "{ended:?}"
    );

    drop(stalled);
    let view = other.describe_cluster(false).await.expect("the memory is free again");
    assert_eq!(view.brokers.len(), 2);
}

#[tokio::test]
async fn a_request_is_not_repeated_after_an_invalid_response() {
    let script = Script::new()
        .on::<DescribeClusterRequest>(|_, _| Step::Garbage(vec![0, 1, 2]))
        .on::<MetadataRequest>(|_, _| Step::Reply(MetadataResponse::default()));
    let bad = ScriptedBroker::plain(script).await;
    let client = client_of(&bad);

    let first = client.describe_cluster(false).await.unwrap_err();
    let second = client.describe_cluster(false).await.unwrap_err();

    assert_eq!(first.to_string(), second.to_string(), "what is reported stays the same");
    assert_eq!(bad.asked::<DescribeClusterRequest>().len(), 1);
    client.partitions().await.expect("other requests go on");

    let good = ScriptedBroker::plain(answers_cluster()).await;
    client_of(&good)
        .describe_cluster(false)
        .await
        .expect("other clusters are asked");

    let both = plain(brokers(vec![
        bad.endpoint(Some(100), HOST),
        good.endpoint(Some(101), HOST),
    ]));
    for _ in 0..2 {
        both.describe_cluster(false).await.expect("another broker answers");
    }
    assert_eq!(bad.asked::<DescribeClusterRequest>().len(), 2);
}

#[tokio::test]
async fn an_undecodable_response_is_a_protocol_error() {
    let script = Script::new().on::<DescribeClusterRequest>(|_, _| Step::Garbage(vec![0, 1, 2]));
    let broker = ScriptedBroker::plain(script).await;

    let error = client_of(&broker).describe_cluster(false).await.unwrap_err();
    assert!(
        matches!(
            error,
            KafkaError::Protocol {
                what: ProtocolFault::Undecodable,
                ..
            }
        ),
        "{error:?}"
    );
}

#[tokio::test]
async fn responses_on_one_connection_may_arrive_out_of_order() {
    let slow = Duration::from_millis(250);
    let script = Script::new()
        .on::<DescribeClusterRequest>(move |_, _| Step::ReplyAfter(slow, cluster()))
        .on::<MetadataRequest>(|_, _| Step::Reply(MetadataResponse::default()));
    let broker = ScriptedBroker::plain(script).await;
    let client = client_of(&broker);
    let order = std::sync::Mutex::new(Vec::new());

    let first = async {
        client.describe_cluster(false).await.unwrap();
        order.lock().unwrap().push("cluster");
    };
    let second = async {
        client.partitions().await.unwrap();
        order.lock().unwrap().push("partitions");
    };
    tokio::join!(first, second);

    assert_eq!(*order.lock().unwrap(), ["partitions", "cluster"]);
    assert_eq!(broker.connections(), 1);
}

#[tokio::test(start_paused = true)]
async fn a_throttled_connection_pauses_as_long_as_the_broker_asks() {
    let pause = 30_000;
    let script =
        Script::new().on::<DescribeClusterRequest>(move |_, _| Step::Reply(cluster().with_throttle_time_ms(pause)));
    let broker = ScriptedBroker::plain(script).await;
    let options = ClientOptions {
        call_timeout: Duration::from_secs(90),
        ..quick()
    };
    let client = KafkaClient::new(Transport::Plain, brokers(vec![broker.endpoint(None, HOST)]), options);

    client.describe_cluster(false).await.unwrap();
    let answered = tokio::time::Instant::now();
    client.describe_cluster(false).await.unwrap();

    assert!(
        answered.elapsed() >= Duration::from_secs(30),
        "rested {:?}",
        answered.elapsed()
    );
}

#[tokio::test]
async fn callers_of_an_unreachable_node_share_one_connection_attempt() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let accepted = std::sync::Mutex::new(Vec::new());
    let accepting = async {
        while let Ok((socket, _)) = listener.accept().await {
            accepted.lock().unwrap().push(socket);
        }
    };

    let options = ClientOptions {
        dial_timeout: Duration::from_millis(300),
        retries: 0,
        ..quick()
    };
    let endpoint = Endpoint {
        node_id: None,
        address,
        server_name: HOST.to_owned(),
    };
    let client = KafkaClient::new(Transport::Plain, brokers(vec![endpoint]), options);

    let calls = futures::future::join_all((0..4).map(|_| client.describe_cluster(false)));
    let results = tokio::select! {
        results = calls => results,
        () = accepting => panic!("the listener ended"),
    };

    let timeouts = results
        .iter()
        .filter(|result| matches!(result, Err(KafkaError::Timeout { api: "ApiVersions", .. })));
    assert_eq!((timeouts.count(), accepted.lock().unwrap().len()), (4, 1));
}

#[test]
fn a_certificate_error_is_not_retried() {
    let source = std::sync::Arc::new(std::io::Error::new(std::io::ErrorKind::InvalidData, "UnknownIssuer"));
    let address = "10.0.0.1:9091".to_owned();
    let server_name = HOST.to_owned();

    assert!(
        !KafkaError::Tls {
            address,
            server_name,
            source
        }
        .is_retriable()
    );
}

/// A leader that steps down answers that it isn't the leader, but the next leader may still commit what it has written.
#[tokio::test]
async fn a_voter_change_is_not_repeated_after_any_response() {
    let script = Script::new().on::<RemoveRaftVoterRequest>(|_, _| {
        Step::Reply(RemoveRaftVoterResponse::default().with_error_code(ErrorCode::NOT_LEADER_OR_FOLLOWER.0))
    });
    let broker = ScriptedBroker::plain(script).await;
    let voter = VoterKey {
        id: 3,
        directory_id: "TEgxAmaTT0OrL3bKwUBMwg".to_owned(),
    };

    let order = client_of(&broker)
        .remove_raft_voter(Target::Brokers, "TEgxAmaTT0OrL3bKwUBMwg".to_owned(), voter)
        .await;

    assert_eq!(order.unwrap_err().code(), Some(ErrorCode::NOT_LEADER_OR_FOLLOWER));
    assert_eq!(broker.asked::<RemoveRaftVoterRequest>().len(), 1);
}

/// These requests must not be repeated automatically: the caller first checks whether they took effect.
#[tokio::test]
async fn requests_that_are_unsafe_to_repeat_are_sent_only_once() {
    async fn asked_once<R: kafka_protocol::protocol::Request + Send + 'static, T>(
        order: impl AsyncFnOnce(KafkaClient) -> Result<T, KafkaError>,
    ) {
        let broker = ScriptedBroker::plain(Script::new().on::<R>(|_, _| Step::Hangup)).await;
        let error = order(client_of(&broker)).await.err().unwrap();
        assert!(!error.is_certainly_not_done(), "{error:?}");
        assert_eq!(broker.asked::<R>().len(), 1, "{error:?}");
    }

    let voter = || VoterKey {
        id: 3,
        directory_id: "TEgxAmaTT0OrL3bKwUBMwg".to_owned(),
    };
    let cluster = || "TEgxAmaTT0OrL3bKwUBMwg".to_owned();

    asked_once::<CreatePartitionsRequest, _>(async |client| {
        let more = NewPartitions {
            topic: "payments".to_owned(),
            count: 9,
        };
        client.create_partitions(vec![more], false).await
    })
    .await;
    asked_once::<DeleteTopicsRequest, _>(async |client| client.delete_topics(vec![TopicId::default()]).await).await;
    asked_once::<AddRaftVoterRequest, _>(async |client| {
        client
            .add_raft_voter(Target::Brokers, cluster(), voter(), Vec::new())
            .await
    })
    .await;
    asked_once::<RemoveRaftVoterRequest, _>(async |client| {
        client.remove_raft_voter(Target::Brokers, cluster(), voter()).await
    })
    .await;
    asked_once::<UnregisterControllerRequest, _>(async |client| client.unregister_controller(4).await).await;
    asked_once::<UnregisterBrokerRequest, _>(async |client| client.unregister_broker(101).await).await;
}
