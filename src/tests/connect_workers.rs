//! Rendered Connect workers and the REST client, on real Kubernetes and Kafka. `cargo e2e test connect` prepares the
//! namespace and runs this test inside the local cluster's network.

use crate::api::ProductionKafka;
use crate::connect::{Config, ConnectClient, Failure, Offset, State, TargetState, Worker};
use crate::kafka::ClientIdentity;
use crate::model::validate::tests::facts;
use crate::model::{ports, validate};
use crate::pki::{self, AuthorityRequest, CertificateAuthority, KeyAlgorithm, Leaf, LeafRequest, Usages};
use crate::render::labels;
use crate::render::workers::{STORE_PASSWORD, WorkerCertificate, Workers, objects};
use crate::secret::Secret;
use http::StatusCode;
use jiff::Timestamp;
use serde_json::{Value, json};
use std::fmt::Debug;
use std::process::Command;
use std::time::Duration;

const DOMAIN: &str = "exports.connect.svc";
/// The connector in `e2e/connector`.
const CLASS: &str = "connector.Counter";
const TEXTS: &str = "org.apache.kafka.connect.storage.StringConverter";
const DAY: Duration = Duration::from_hours(24);

#[tokio::test]
#[ignore = "needs a cluster: cargo e2e test connect"]
async fn two_workers_run_connectors_and_accept_only_their_own_ca() {
    let ca = new_ca();
    start(&ca);
    let workers = [0, 1].map(|number| client(number, &ca, &ca));
    let no_certificate =
        crate::kafka::tls::anonymous(ca.cert_pem().as_bytes(), crate::kafka::tls::Trust::Given).unwrap();
    let anonymous = ConnectClient::new(worker(0), no_certificate, Duration::from_mins(1));
    for stranger in [client(0, &new_ca(), &ca), anonymous] {
        let error = stranger.health().await.unwrap_err();
        assert!(matches!(error.failure, Failure::Connection(_)), "{error:?}");
    }
    // Only one worker leads, so the other one has to forward its requests.
    for (client, name) in workers.iter().zip(["first", "second one"]) {
        send_every_request(client, name).await;
    }
    count_through_crashes(&workers[0]).await;
}

fn given(variable: &str) -> String {
    std::env::var(variable).expect("the suite connect sets it")
}

/// The offsets of a connector that writes this number next.
fn at(next: u64) -> Vec<Offset> {
    vec![Offset {
        partition: json!({"counter": "only"}),
        offset: json!({"next": next}),
    }]
}

async fn send_every_request(client: &ConnectClient, name: &str) {
    let mut config: Config = serde_json::from_value(json!({"name": name, "connector.class": CLASS})).unwrap();
    let problems = client.validate(CLASS, &config).await.unwrap();
    assert_eq!(problems.iter().map(|one| &one.key).collect::<Vec<_>>(), ["topic"]);
    config.0.insert("topic".into(), "lines".into());
    client.create(name, &config, TargetState::Stopped).await.unwrap();
    let states = async || {
        let connector = client.connectors().await.unwrap().remove(name)?;
        let tasks = connector.tasks.iter().map(|task| task.instance.state);
        Some([connector.instance.state].into_iter().chain(tasks).collect::<Vec<_>>())
    };
    until(&states, Some(vec![State::Stopped])).await;
    client.set_offsets(name, &at(5)).await.unwrap();
    assert_eq!(client.offsets(name).await.unwrap(), at(5));

    // The default converter can't write texts.
    client.set_state(name, TargetState::Running).await.unwrap();
    until(&states, Some(vec![State::Running, State::Failed])).await;
    client.restart_failed(name).await.unwrap();
    config.0.insert("value.converter".into(), TEXTS.into());
    client.configure(name, &config).await.unwrap();
    until(async || client.offsets(name).await.ok(), Some(at(10))).await;

    client.set_state(name, TargetState::Paused).await.unwrap();
    until(&states, Some(vec![State::Paused; 2])).await;
    client.delete(name).await.unwrap();
    let deleted_again = async || client.delete(name).await.err()?.status();
    until(deleted_again, Some(StatusCode::NOT_FOUND)).await;
}

/// The suite reads the topic afterwards.
async fn count_through_crashes(client: &ConnectClient) {
    let numbers: u64 = given("E2E_NUMBERS").parse().unwrap();
    let settings = json!({
        "connector.class": CLASS, "value.converter": TEXTS, "topic": "numbers", "transaction.boundary": "interval",
        "until": numbers.to_string(), "crash.at": (numbers / 3).to_string(),
    });
    let config = serde_json::from_value(settings).unwrap();
    client.create("numbers", &config, TargetState::Running).await.unwrap();
    until(async || client.offsets("numbers").await.ok(), Some(at(numbers))).await;
    let restarts = "get pods exports-0 exports-1 -o jsonpath={..containerStatuses[0].restartCount}";
    assert_eq!(String::from_utf8(kubectl(restarts)).unwrap(), "1 1");
}

/// Applies the objects of two workers, and waits until their probes succeed.
fn start(ca: &CertificateAuthority) {
    let resource: ProductionKafka = serde_json::from_slice(&kubectl("get pk orders -o json")).unwrap();
    let cluster = validate(&resource, &facts()).unwrap();
    let leaf = leaf(ca);
    let workers = Workers {
        name: "exports",
        owner: labels::owner("ProductionKafka", "orders", &cluster.uid),
        cluster: &cluster,
        image: &given("E2E_WORKER_IMAGE"),
        operator_image: &given("E2E_OPERATOR_IMAGE"),
        operator_namespace: None,
        replicas: 2,
        resources: &serde_json::from_value(json!({"limits": {"memory": "1Gi"}})).unwrap(),
        credentials_secret: "exports-kafka-credentials",
        credentials_revision: "1",
        certificate: &WorkerCertificate {
            store: pki::pkcs12(&leaf, ca.cert_pem(), STORE_PASSWORD).unwrap(),
            ca: ca.cert_pem().into(),
            chain: leaf.cert_pem,
            key: leaf.key_pem,
        },
        config: [("plugin.discovery".into(), "service_load".into())].into(),
        egress_ports: [].into(),
    };
    let items: Vec<Value> = objects(&workers).into_iter().map(|object| object.body).collect();
    let file = tempfile::NamedTempFile::new().unwrap();
    serde_json::to_writer(&file, &json!({"apiVersion": "v1", "kind": "List", "items": items})).unwrap();
    kubectl(&format!("apply --server-side -f {}", file.path().display()));
    kubectl("rollout status statefulset/exports --timeout=4m");
}

fn kubectl(words: &str) -> Vec<u8> {
    let output = Command::new("kubectl")
        .arg("--namespace=connect")
        .args(words.split(' '))
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    output.stdout
}

fn new_ca() -> CertificateAuthority {
    let request = AuthorityRequest {
        common_name: "exports CA".into(),
        organisation: None,
        algorithm: KeyAlgorithm::default(),
        lifetime: DAY,
    };
    CertificateAuthority::generate(&request, Timestamp::now()).unwrap()
}

fn leaf(ca: &CertificateAuthority) -> Leaf {
    let request = LeafRequest {
        common_name: "exports".into(),
        organisation: None,
        dns_names: vec![format!("*.{DOMAIN}")],
        ip_addresses: Vec::new(),
        usages: Usages::Both,
        algorithm: KeyAlgorithm::default(),
        lifetime: DAY,
    };
    pki::issue(ca, &request, Timestamp::now()).unwrap()
}

fn worker(number: u8) -> Worker {
    let host = format!("exports-{number}.{DOMAIN}");
    Worker {
        address: format!("{host}.cluster.local:{}", ports::CONNECT),
        host,
    }
}

fn client(number: u8, issuer: &CertificateAuthority, trusted: &CertificateAuthority) -> ConnectClient {
    let leaf = leaf(issuer);
    let identity = ClientIdentity {
        ca: trusted.cert_pem().into(),
        key: Secret::new(leaf.key_pem.expose()),
        chain: leaf.cert_pem.into(),
    };
    ConnectClient::new(
        worker(number),
        identity.client_config().unwrap(),
        Duration::from_secs(100),
    )
}

async fn until<T: PartialEq + Debug>(observe: impl AsyncFn() -> T, expected: T) {
    for _ in 0..360 {
        if observe().await == expected {
            return;
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    assert_eq!(observe().await, expected);
}
