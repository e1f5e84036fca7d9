//! How the operator reaches Kafka: admin clients, the certificates that listeners present, and the metrics of nodes.

use futures::FutureExt;
use futures::future::BoxFuture;
use productionkafka_decisions::pki;
use productionkafka_kafka_client::admin::KafkaAdmin;
use productionkafka_kafka_client::client::{ClientOptions, KafkaClient};
use productionkafka_kafka_client::connection::endpoint::Endpoints;
use productionkafka_kafka_client::connection::served_certificate;
use productionkafka_kafka_client::connection::tls::{ClientIdentity, TlsError};
use productionkafka_kafka_client::{Direct, Transport};
use productionkafka_runtime::metrics::Metrics;
use productionkafka_runtime::{dns, scrape};
use productionkafka_transfer::connect::{ConnectClient, Worker};
use std::io;
use std::sync::Arc;
use std::time::Duration;

/// Connects to Kafka. Tests replace it with an in-memory cluster.
pub trait Connections: Send + Sync {
    fn open(&self, identity: &ClientIdentity, endpoints: Endpoints) -> Result<Arc<dyn KafkaAdmin>, TlsError>;

    /// A client for the REST API of a Connect worker.
    fn worker(&self, worker: Worker, tls: Arc<rustls::ClientConfig>, limit: Duration) -> ConnectClient {
        ConnectClient::new(worker, tls, limit)
    }

    /// The serial number of the certificate that a server presents, and after a space a digest of its chain. `None` if the
    /// server doesn't answer.
    fn certificate(&self, address: String, limit: Duration) -> BoxFuture<'_, Option<String>>;

    /// Metrics that a node exports; `None` if it doesn't answer.
    fn metrics(&self, address: String, path: String, limit: Duration) -> BoxFuture<'_, Option<String>>;

    /// What the leader among the operator's pods in this namespace answers on its port for previews.
    fn ask_operator(&self, _namespace: String, _path: String) -> BoxFuture<'_, io::Result<String>> {
        async { Err(io::ErrorKind::Unsupported.into()) }.boxed()
    }

    /// The TTL with which cluster DNS answers for a name. Only the operator's pod can ask it.
    fn dns_ttl(&self, _name: String, _limit: Duration) -> BoxFuture<'_, io::Result<Duration>> {
        async { Err(io::ErrorKind::Unsupported.into()) }.boxed()
    }
}

/// Opens real clients, and counts their calls in the metrics.
pub struct Network(pub Metrics);

impl Connections for Network {
    fn open(&self, identity: &ClientIdentity, endpoints: Endpoints) -> Result<Arc<dyn KafkaAdmin>, TlsError> {
        let options = ClientOptions {
            // A reconciliation asks each broker several questions, and must stay quick while one hangs.
            silent_node_pause: Duration::from_secs(15),
            client_id: "productionkafka".into(),
            call_timeout: Duration::from_secs(8),
            attempt_timeout: Duration::from_secs(4),
            ..ClientOptions::default()
        };

        let client = KafkaClient::new(Transport::Tls(identity.client_config()?), endpoints, options);
        Ok(Arc::new(client.observed(Arc::new(self.0.clone()))))
    }

    fn certificate(&self, address: String, limit: Duration) -> BoxFuture<'_, Option<String>> {
        async move { pki::chain::id(&served_certificate::chain(&Direct, &address, limit).await?) }.boxed()
    }

    fn metrics(&self, address: String, path: String, limit: Duration) -> BoxFuture<'_, Option<String>> {
        async move { scrape::text(&address, &path, limit).await }.boxed()
    }

    fn dns_ttl(&self, name: String, limit: Duration) -> BoxFuture<'_, io::Result<Duration>> {
        async move { dns::ttl(&name, limit).await }.boxed()
    }
}
