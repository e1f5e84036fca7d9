//! Which certificates the client and the server accept.

use kafka_protocol::messages::DescribeClusterRequest;

use super::super::test_support::scripted::ScriptedBroker;
use super::super::test_support::scripted::pki::TestCa;
use super::*;

fn over_tls(identity: &ClientIdentity, endpoint: Endpoint) -> KafkaClient {
    let transport = Transport::Tls(identity.client_config().unwrap());
    KafkaClient::new(transport, brokers(vec![endpoint]), quick())
}

#[tokio::test]
async fn mutual_tls_verifies_the_host_name_and_not_the_address() {
    let ca = TestCa::new();
    let broker = ScriptedBroker::tls(answers_cluster(), ca.server(&[HOST])).await;
    over_tls(&ca.client(), broker.endpoint(Some(100), HOST))
        .describe_cluster(false)
        .await
        .unwrap();
}

#[tokio::test]
async fn a_server_certificate_of_another_ca_is_rejected() {
    let ours = TestCa::new();
    let theirs = TestCa::new();
    let broker = ScriptedBroker::tls(answers_cluster(), theirs.server(&[HOST])).await;
    let client = over_tls(&theirs.client_trusting(&ours), broker.endpoint(Some(100), HOST));

    let error = client.describe_cluster(false).await.unwrap_err();

    let KafkaError::Tls { source, .. } = &error else {
        panic!("{error:?}")
    };
    assert!(
        source.to_string().contains("UnknownIssuer") || source.to_string().contains("BadSignature"),
        "{source}"
    );
    assert_eq!(broker.asked::<DescribeClusterRequest>(), [] as [i16; 0]);
}

#[tokio::test]
async fn a_server_certificate_for_another_name_is_rejected() {
    let ca = TestCa::new();
    let broker = ScriptedBroker::tls(
        answers_cluster(),
        ca.server(&["orders-brokers-101-0.orders-nodes.kafka.svc"]),
    )
    .await;

    let error = over_tls(&ca.client(), broker.endpoint(Some(100), HOST))
        .describe_cluster(false)
        .await
        .unwrap_err();

    let KafkaError::Tls {
        source, server_name, ..
    } = &error
    else {
        panic!("{error:?}")
    };
    assert_eq!(server_name, HOST);
    assert!(source.to_string().contains("not valid for name"), "{source}");
}

#[tokio::test]
async fn the_server_rejects_a_client_certificate_of_another_ca() {
    let ours = TestCa::new();
    let theirs = TestCa::new();
    let broker = ScriptedBroker::tls(answers_cluster(), ours.server(&[HOST])).await;
    let client = over_tls(&theirs.client_trusting(&ours), broker.endpoint(Some(100), HOST));

    client.describe_cluster(false).await.unwrap_err();
    assert_eq!(broker.asked::<DescribeClusterRequest>(), [] as [i16; 0]);
}

#[test]
fn debug_of_an_identity_hides_the_key() {
    let identity = TestCa::new().client();
    let shown = format!("{identity:?}");
    assert!(shown.contains("Secret(…)"), "{shown}");
    assert!(!shown.contains(std::str::from_utf8(identity.key.expose()).unwrap()));
}

#[test]
fn an_identity_without_a_certificate_is_rejected() {
    let identity = ClientIdentity {
        chain: Vec::new(),
        ..TestCa::new().client()
    };
    let error = identity.client_config().unwrap_err();
    assert!(
        matches!(
            error,
            TlsError::Empty {
                what: "client certificate"
            }
        ),
        "{error:?}"
    );

    let identity = ClientIdentity {
        ca: b"nonsense".to_vec(),
        ..TestCa::new().client()
    };
    let error = identity.client_config().unwrap_err();
    assert!(
        matches!(
            error,
            TlsError::Empty {
                what: "certificate authority"
            }
        ),
        "{error:?}"
    );
}
