//! Reaches the pods of a cluster through the API server, from a computer that has no route to them.

use crate::controller::cluster::traffic_server;
use crate::controller::connections::Connections;
use bytes::Bytes;
use futures::future::{BoxFuture, select_ok};
use http::{Request, header};
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::ResourceExt as _;
use kube::api::{Api, ListParams};
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::render::labels::{CLUSTER, NODE_ID};
use productionkafka_kafka_client::connection::served_certificate;
use productionkafka_kafka_client::{
    ClientIdentity, ClientOptions, Dialer, Direct, Endpoints, KafkaAdmin, KafkaClient, Stream, TlsError, Transport,
};
use productionkafka_runtime::http::exchange;
use productionkafka_runtime::scrape;
use productionkafka_runtime::telemetry::message;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OnceCell;
use tokio::time::timeout;

/// Selects the operator's Deployment and its pods.
pub const OPERATOR_SELECTOR: &str = "app.kubernetes.io/name=productionkafka";
/// The traffic of 130,000 partitions takes a third of it.
const MAX_ANSWER_BYTES: usize = 16 << 20;

const DIRECT_DIAL_TIMEOUT: Duration = Duration::from_secs(2);
const DIAL_TIMEOUT: Duration = Duration::from_secs(6);

#[derive(Clone)]
pub struct PortForward {
    api: Api<Pod>,
    selector: ListParams,
    pods: Arc<OnceCell<Vec<KafkaPod>>>,
}

/// Selects the Kafka pods of a cluster.
pub fn nodes_of(cluster: &str) -> ListParams {
    ListParams::default().labels(&format!("{CLUSTER}={cluster},{NODE_ID}"))
}

/// Empty if the Secret has no such key.
pub fn bytes(secret: &Secret, key: &str) -> Vec<u8> {
    let value = secret.data.as_ref().and_then(|data| data.get(key));
    value.map_or_default(|value| value.0.clone())
}

/// The certificate `NAME.crt` of a Secret with its key, for a client that trusts `ca`.
pub fn identity(secret: &Secret, name: &str, ca: Vec<u8>) -> ClientIdentity {
    ClientIdentity {
        ca,
        chain: bytes(secret, &format!("{name}.crt")),
        key: productionkafka_kafka_client::Secret::new(bytes(secret, &format!("{name}.key"))),
    }
}

/// The certificate in a Secret of the operator, with which a command logs in.
pub fn client_identity(secret: &Secret) -> ClientIdentity {
    identity(secret, "tls", bytes(secret, "ca.crt"))
}

impl PortForward {
    pub fn new(client: &kube::Client, cluster: &ClusterKey) -> Self {
        Self {
            api: Api::namespaced(client.clone(), &cluster.namespace),
            selector: nodes_of(&cluster.name),
            pods: Arc::default(),
        }
    }

    /// Saves the list of the pods before the first connection.
    pub fn with_pods(self, pods: &[Pod]) -> Self {
        let pods = pods.iter().map(KafkaPod::of).collect();
        Self {
            pods: Arc::new(OnceCell::new_with(Some(pods))),
            ..self
        }
    }

    pub fn client(&self, identity: &ClientIdentity, endpoints: Endpoints) -> Result<KafkaClient, TlsError> {
        Ok(KafkaClient::new(
            Transport::Tunnel(identity.client_config()?, Arc::new(self.clone())),
            endpoints,
            client_options(),
        ))
    }

    async fn forward(&self, address: &str) -> io::Result<Box<dyn Stream>> {
        let (host, port) = address.rsplit_once(':').ok_or(io::ErrorKind::InvalidInput)?;
        let port = port.parse().map_err(io::Error::other)?;

        let list = || async {
            self.api
                .list(&self.selector)
                .await
                .map(|pods| pods.iter().map(KafkaPod::of).collect())
        };
        let pods = self.pods.get_or_try_init(list).await.map_err(io::Error::other)?;
        let pod = &pods
            .iter()
            .find(|pod| pod.host().as_deref() == Some(host))
            .ok_or(io::ErrorKind::HostUnreachable)?
            .name;

        forward_port(&self.api, pod, port).await
    }
}

pub fn client_options() -> ClientOptions {
    ClientOptions {
        client_id: "kubectl-productionkafka".into(),
        dial_timeout: DIAL_TIMEOUT,
        retries: 2,
        ..ClientOptions::default()
    }
}

pub async fn forward_port(api: &Api<Pod>, pod: &str, port: u16) -> io::Result<Box<dyn Stream>> {
    let forwarder = api.portforward(pod, &[port]).await;
    let mut forwarder = forwarder.map_err(|error| {
        io::Error::other(format!(
            "forward a port of pod {pod} (permission pods/portforward): {error}"
        ))
    })?;
    Ok(Box::new(
        forwarder.take_stream(port).ok_or(io::ErrorKind::NotConnected)?,
    ))
}

/// Connects to an address of the pod network, directly or with `forward`. In a pod, the direct way is tried first.
pub async fn directly_or(
    address: &str,
    forward: impl Future<Output = io::Result<Box<dyn Stream>>>,
) -> io::Result<Box<dyn Stream>> {
    let is_in_pod = std::env::var_os("KUBERNETES_SERVICE_HOST").is_some();
    if is_in_pod && let Ok(Ok(stream)) = timeout(DIRECT_DIAL_TIMEOUT, Direct.dial(address)).await {
        return Ok(stream);
    }

    let forwarded = forward.await;
    if forwarded.is_err()
        && !is_in_pod
        && let Ok(Ok(stream)) = timeout(DIRECT_DIAL_TIMEOUT, Direct.dial(address)).await
    {
        return Ok(stream);
    }
    forwarded
}

impl Dialer for PortForward {
    fn dial<'a>(&'a self, address: &'a str) -> BoxFuture<'a, io::Result<Box<dyn Stream>>> {
        Box::pin(directly_or(address, self.forward(address)))
    }
}

impl Connections for PortForward {
    fn open(&self, identity: &ClientIdentity, endpoints: Endpoints) -> Result<Arc<dyn KafkaAdmin>, TlsError> {
        let client = self.client(identity, endpoints)?;
        client.connect_to_brokers_ahead();
        Ok(Arc::new(client))
    }

    fn certificate(&self, address: String, limit: Duration) -> BoxFuture<'_, Option<String>> {
        Box::pin(async move {
            productionkafka_decisions::pki::chain::id(
                &served_certificate::chain(self, &address, limit.max(DIAL_TIMEOUT)).await?,
            )
        })
    }

    fn metrics(&self, address: String, path: String, limit: Duration) -> BoxFuture<'_, Option<String>> {
        let fetch = async move { scrape::over(self.dial(&address).await.ok()?, &address, &path).await };
        Box::pin(async move { timeout(limit, fetch).await.ok()? })
    }

    fn ask_operator(&self, namespace: String, path: String) -> BoxFuture<'_, io::Result<String>> {
        let api = Api::namespaced(self.api.clone().into_client(), &namespace);
        Box::pin(async move { timeout(DIAL_TIMEOUT, ask_leader(&api, &path)).await? })
    }
}

/// Asks all pods of the operator, of which only the leader listens.
async fn ask_leader(api: &Api<Pod>, path: &str) -> io::Result<String> {
    let selector = ListParams::default().labels(OPERATOR_SELECTOR);
    let pods = api.list_metadata(&selector).await;
    let pods = pods.map_err(|error| io::Error::other(format!("list the operator's pods: {}", message(&error))))?;
    if pods.items.is_empty() {
        return Err(io::Error::other("the operator has no pod"));
    }

    let ask = async |pod: String| {
        let stream = forward_port(api, &pod, traffic_server::PORT).await?;
        let request = Request::get(path).header(header::HOST, "localhost").body(Bytes::new());
        let response = exchange(stream, request.map_err(io::Error::other)?, MAX_ANSWER_BYTES).await?;
        if !response.status().is_success() {
            return Err(io::Error::other(format!("pod {pod} answers {}", response.status())));
        }
        String::from_utf8(response.into_body().into()).map_err(io::Error::other)
    };
    let (answer, _) = select_ok(pods.iter().map(|pod| Box::pin(ask(pod.name_any())))).await?;
    Ok(answer)
}
