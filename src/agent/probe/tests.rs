//! The decision as a table, and the requests against a scripted node.

use kafka_protocol::messages::describe_cluster_response::DescribeClusterBroker;
use kafka_protocol::messages::describe_quorum_response::{PartitionData, ReplicaState, TopicData};
use kafka_protocol::messages::{
    BrokerId, DescribeClusterRequest, DescribeClusterResponse, DescribeQuorumRequest, DescribeQuorumResponse, TopicName,
};
use kafka_protocol::protocol::StrBytes;
use std::path::Path;

use super::node::client;
use super::*;
use axum::http::{Request, StatusCode};
use productionkafka_kafka_client::BrokerState;
use productionkafka_kafka_client::test_support::scripted::pki::TestCa;
use productionkafka_kafka_client::test_support::scripted::{Script, ScriptedBroker, Step};
use tower::ServiceExt as _;

const HOST: &str = "orders-brokers-100-0.orders-nodes.kafka.svc";
const BROKER: Node = Node {
    id: 100,
    broker: true,
    controller: false,
};
const CONTROLLER: Node = Node {
    id: 0,
    broker: false,
    controller: true,
};

fn cluster(controller_id: Option<i32>, brokers: &[(i32, bool)]) -> ProbeResult {
    let state = |(id, fenced): &(i32, bool)| BrokerState {
        id: *id,
        host: HOST.to_owned(),
        port: 9091,
        rack: None,
        fenced: *fenced,
    };
    let brokers = brokers.iter().map(state).collect();
    ProbeResult::Cluster(ClusterView {
        cluster_id: "TEgxAmaTT0OrL3bKwUBMwg".to_owned(),
        controller_id,
        brokers,
    })
}

fn no(why: &str) -> Verdict {
    Verdict::No(why.to_owned())
}

#[test]
fn each_probe_has_the_expected_result() {
    use Kind::{Live, Ready, Startup};
    use Verdict::Yes;
    let mute = || ProbeResult::Mute("handshake failed".to_owned());
    let cases = [
        (Startup, BROKER, ProbeResult::Refused, Verdict::NotYet),
        (Startup, CONTROLLER, ProbeResult::Refused, Verdict::NotYet),
        (
            Ready,
            CONTROLLER,
            ProbeResult::Refused,
            no("port 9090 refuses connections"),
        ),
        (Startup, BROKER, mute(), no("handshake failed")),
        (Startup, BROKER, ProbeResult::Speaks, Yes),
        (Startup, CONTROLLER, ProbeResult::Speaks, Yes),
        (Ready, BROKER, ProbeResult::Refused, no("port 9091 refuses connections")),
        (Ready, BROKER, mute(), no("handshake failed")),
        (Ready, CONTROLLER, mute(), no("handshake failed")),
        (Ready, CONTROLLER, ProbeResult::Speaks, Yes),
        (Ready, BROKER, ProbeResult::Speaks, Yes),
        (Ready, BROKER, cluster(Some(101), &[(100, false), (101, false)]), Yes),
        (
            Ready,
            BROKER,
            cluster(Some(101), &[(100, true), (101, false)]),
            no("broker 100 is fenced"),
        ),
        (
            Ready,
            BROKER,
            cluster(Some(101), &[(101, false)]),
            no("broker 100 is not registered"),
        ),
        (Ready, BROKER, cluster(None, &[(100, true), (101, true)]), Yes),
        (Ready, BROKER, cluster(None, &[]), Yes),
        (Live, BROKER, ProbeResult::Refused, no("port 9091 refuses connections")),
        (Live, BROKER, mute(), Yes),
        (Live, CONTROLLER, ProbeResult::Speaks, Yes),
        (Live, BROKER, cluster(Some(101), &[(100, true)]), Yes),
    ];

    for (kind, node, seen, expected) in cases {
        assert_eq!(judge(kind, node, &seen), expected, "{kind:?} {node:?} {seen:?}");
    }
}

#[test]
fn id_and_roles_are_read_from_server_properties() {
    let path = Path::new("server.properties");
    let parsed = |text: &str| Node::parse(path, text.as_bytes());

    assert_eq!(
        parsed("# node.id=7\nprocess.roles=broker\nnode.id=100\n").unwrap(),
        BROKER
    );
    assert_eq!(parsed("node.id = 0\nprocess.roles = controller\n").unwrap(), CONTROLLER);
    let both = parsed("node.id=1\nprocess.roles=controller,broker").unwrap();
    assert!(both.broker && both.controller);

    for (text, missing) in [
        ("process.roles=broker", "node.id"),
        ("node.id=1", "process.roles"),
        ("node.id=x", "numeric node.id"),
    ] {
        let error = parsed(text).unwrap_err();
        assert!(
            matches!(error, ProbeError::Missing { key, .. } if key == missing),
            "{text}: {error}"
        );
    }
}

struct Files {
    dir: tempfile::TempDir,
}

impl Files {
    fn new(ca: &TestCa) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let (chain, key) = ca.leaf(&[HOST]);
        std::fs::write(dir.path().join("node.pem"), format!("{key}{chain}")).unwrap();
        std::fs::write(dir.path().join("cluster-ca.crt"), &ca.pem).unwrap();
        std::fs::write(
            dir.path().join("server.properties"),
            "node.id=100\nprocess.roles=broker\n",
        )
        .unwrap();
        Self { dir }
    }

    fn args(&self) -> Args {
        let config = self.dir.path().join("server.properties");
        Args {
            config,
            tls: self.dir.path().to_owned(),
            host: HOST.to_owned(),
        }
    }
}

async fn seen(script: Script, about_the_cluster: bool) -> ProbeResult {
    let ca = TestCa::new();
    let files = Files::new(&ca);
    let broker = ScriptedBroker::tls(script, ca.server(&[HOST])).await;
    let args = files.args();
    let client = client(&args, own(&args, format!("127.0.0.1:{}", broker.port())))
        .await
        .unwrap();
    ask(&client, about_the_cluster).await
}

#[tokio::test]
async fn the_probe_uses_the_certificate_of_the_node() {
    let described = Script::new().on::<DescribeClusterRequest>(|request: DescribeClusterRequest, _| {
        assert!(request.include_fenced_brokers);
        Step::Reply(DescribeClusterResponse::default())
    });
    assert!(matches!(seen(described, true).await, ProbeResult::Cluster(_)));
    assert_eq!(seen(Script::new(), false).await, ProbeResult::Speaks);
}

#[tokio::test]
async fn a_node_that_cannot_describe_the_cluster_still_answers_the_probe() {
    for step in [
        || Step::Silence,
        || Step::Hangup,
        || Step::Reply(DescribeClusterResponse::default().with_error_code(7)),
    ] as [fn() -> Step<DescribeClusterResponse>; 3]
    {
        let script = Script::new().on::<DescribeClusterRequest>(move |_, _| step());
        assert_eq!(seen(script, true).await, ProbeResult::Speaks);
    }
}

#[tokio::test]
async fn a_node_with_a_certificate_for_another_name_fails_the_probe() {
    let ca = TestCa::new();
    let files = Files::new(&ca);
    let broker = ScriptedBroker::tls(Script::new(), ca.server(&["other.kafka.svc"])).await;
    let args = files.args();
    let client = client(&args, own(&args, format!("127.0.0.1:{}", broker.port())))
        .await
        .unwrap();

    let ProbeResult::Mute(why) = ask(&client, false).await else {
        panic!("must not pass")
    };
    assert!(why.contains("not valid for name"), "{why}");
}

#[tokio::test]
async fn only_a_closed_port_counts_as_refused() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    assert_eq!(connect(&address).await, ProbeResult::Speaks);
    drop(listener);
    assert_eq!(connect(&address).await, ProbeResult::Refused);
}

#[tokio::test]
async fn missing_files_fail_readiness_but_not_liveness() {
    let dir = tempfile::tempdir().unwrap();
    let routes = server::routes(&Args {
        config: dir.path().join("none"),
        tls: dir.path().to_owned(),
        host: HOST.to_owned(),
    });

    assert_eq!(get(&routes, "/live").await, StatusCode::OK);
    assert_eq!(get(&routes, "/ready").await, StatusCode::SERVICE_UNAVAILABLE);
    assert_eq!(get(&routes, "/startup").await, StatusCode::SERVICE_UNAVAILABLE);
}

/// Also checks that the answer tells nothing else.
async fn get(routes: &axum::Router, path: &str) -> StatusCode {
    let request = Request::get(path).body(axum::body::Body::empty()).unwrap();
    let response = routes.clone().oneshot(request).await.unwrap();
    let status = response.status();
    assert!(
        axum::body::to_bytes(response.into_body(), 1024)
            .await
            .unwrap()
            .is_empty()
    );
    status
}

#[tokio::test]
async fn probes_share_a_connection_until_it_is_closed() {
    let ca = TestCa::new();
    let files = Files::new(&ca);
    let args = files.args();
    let broker = ScriptedBroker::tls(Script::new(), ca.server(&[HOST])).await;
    let mut connections = Connections::default();

    for (closes, expected) in [(false, 1), (true, 1), (false, 2)] {
        let endpoint = own(&args, format!("127.0.0.1:{}", broker.port()));
        let client = connections.to(&args, endpoint).await.unwrap();
        assert_eq!(ask(client.as_ref(), false).await, ProbeResult::Speaks);
        assert_eq!(broker.connections(), expected);
        if closes {
            connections.close();
        }
    }
}

/// A controller that reports `leader` as the active controller, with its endpoint at this port of localhost.
fn controllers(leader: i32, port: u16) -> Script {
    Script::new().on::<DescribeClusterRequest>(move |request: DescribeClusterRequest, _| {
        assert_eq!(request.endpoint_type, 2, "controllers are asked for (KIP-919)");
        let controller = DescribeClusterBroker::default()
            .with_broker_id(BrokerId(leader))
            .with_host(StrBytes::from_static_str("localhost"))
            .with_port(i32::from(port));
        Step::Reply(
            DescribeClusterResponse::default()
                .with_controller_id(BrokerId(leader))
                .with_brokers(vec![controller]),
        )
    })
}

fn soon() -> Instant {
    Instant::now() + LIMIT
}

fn described() -> Script {
    let replica = |id| {
        ReplicaState::default()
            .with_replica_id(BrokerId(id))
            .with_log_end_offset(500)
            .with_last_caught_up_timestamp(1_000)
    };
    let partition = PartitionData::default()
        .with_leader_id(BrokerId(1))
        .with_current_voters(vec![replica(1)])
        .with_observers(vec![replica(0)]);
    let topic = TopicData::default()
        .with_topic_name(TopicName(StrBytes::from_static_str("__cluster_metadata")))
        .with_partitions(vec![partition]);
    let answer = DescribeQuorumResponse::default().with_topics(vec![topic]);
    Script::new().on::<DescribeQuorumRequest>(move |_, _| Step::Reply(answer.clone()))
}

#[tokio::test]
async fn the_leader_is_asked_whether_the_controller_follows() {
    let ca = TestCa::new();
    let files = Files::new(&ca);
    let args = files.args();
    let leader = ScriptedBroker::tls(described(), ca.server(&["localhost"])).await;
    let port = leader.port();
    let follower = ScriptedBroker::tls(controllers(1, port), ca.server(&[HOST])).await;
    let asked = client(&args, own(&args, format!("127.0.0.1:{}", follower.port())))
        .await
        .unwrap();

    let told = controller_role::role(&args, CONTROLLER, &asked, &mut Connections::default(), soon())
        .await
        .unwrap();
    let Role::Follows(view) = &told else { panic!("{told:?}") };
    assert_eq!(view.leader_id, Some(1));
    assert_eq!(controller_role::judge(CONTROLLER.id, &told), Verdict::Yes);

    drop(leader);
    let told = controller_role::role(&args, CONTROLLER, &asked, &mut Connections::default(), soon())
        .await
        .unwrap();
    assert_eq!(told, Role::Untold, "a leader that doesn't answer here may be well");
}

#[tokio::test]
async fn a_controller_without_a_leader_is_detected() {
    let ca = TestCa::new();
    let files = Files::new(&ca);
    let args = files.args();
    let alone = ScriptedBroker::tls(controllers(-1, 1), ca.server(&[HOST])).await;
    let asked = client(&args, own(&args, format!("127.0.0.1:{}", alone.port())))
        .await
        .unwrap();

    assert_eq!(
        controller_role::role(&args, CONTROLLER, &asked, &mut Connections::default(), soon())
            .await
            .unwrap(),
        Role::Leaderless
    );
}

#[tokio::test]
async fn a_slow_controller_does_not_count_as_one_without_metadata() {
    let ca = TestCa::new();
    let files = Files::new(&ca);
    let args = files.args();
    let without_metadata = || Step::Reply(DescribeClusterResponse::default().with_error_code(35));

    for (step, expected) in [
        (without_metadata as fn() -> Step<_>, Role::Mute),
        (|| Step::Silence, Role::Untold),
    ] {
        let script = Script::new().on::<DescribeClusterRequest>(move |_, _| step());
        let node = ScriptedBroker::tls(script, ca.server(&[HOST])).await;
        let asked = client(&args, own(&args, format!("127.0.0.1:{}", node.port())))
            .await
            .unwrap();

        assert_eq!(
            controller_role::role(&args, CONTROLLER, &asked, &mut Connections::default(), soon())
                .await
                .unwrap(),
            expected
        );
    }
}
