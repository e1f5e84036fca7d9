//! The node that is probed, and how to connect to it.

use productionkafka_kafka_client::{
    ClientIdentity, ClientOptions, Endpoint, Endpoints, KafkaClient, Secret, TlsError, Transport,
};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;
use thiserror::Error;

/// Port of the inter-broker listener REPLICATION.
pub(crate) const BROKER_PORT: u16 = 9091;

/// Port of the listener CONTROLLER.
pub(crate) const CONTROLLER_PORT: u16 = 9090;

/// Tell the kubelet whether this Kafka node is started, ready or alive.
#[derive(Debug, Clone, clap::Args)]
pub struct Args {
    /// The node's server.properties, for `node.id` and `process.roles`.
    #[arg(long, value_name = "FILE", default_value = "/etc/kafka/operator/server.properties")]
    pub config: PathBuf,
    /// Directory with `node.pem` and `cluster-ca.crt`.
    #[arg(long, value_name = "DIR", default_value = "/etc/kafka/tls")]
    pub tls: PathBuf,
    /// The host name in the node's certificate.
    #[arg(long, env = "PK_NODE_HOST", value_name = "NAME")]
    pub host: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::Display)]
#[strum(serialize_all = "lowercase")]
pub enum Kind {
    Startup,
    Ready,
    Live,
}

/// Why the probe can't send its request.
#[derive(Debug, Error)]
pub(crate) enum ProbeError {
    #[error("read {}: {source}", path.display())]
    Read { path: PathBuf, source: io::Error },
    #[error("{} has no {key}", path.display())]
    Missing { path: PathBuf, key: &'static str },
    #[error("use the certificates in {}", dir.display())]
    Tls { dir: PathBuf, source: TlsError },
}

/// The endpoint of this node, with the host name in its certificate.
pub(crate) fn own(args: &Args, address: String) -> Endpoint {
    Endpoint {
        node_id: None,
        address,
        server_name: args.host.clone(),
    }
}

pub(crate) async fn read(path: &Path) -> Result<Vec<u8>, ProbeError> {
    tokio::fs::read(path).await.map_err(|source| ProbeError::Read {
        path: path.to_owned(),
        source,
    })
}

/// The node's certificate and key in this directory.
pub(crate) async fn identity(dir: &Path) -> Result<ClientIdentity, ProbeError> {
    let pem = read(&dir.join("node.pem")).await?;
    Ok(ClientIdentity {
        ca: read(&dir.join("cluster-ca.crt")).await?,
        key: Secret::new(pem.clone()),
        chain: pem,
    })
}

/// Mutual TLS with the node's certificate in this directory.
pub(crate) async fn transport(dir: &Path) -> Result<Transport, ProbeError> {
    let identity = identity(dir).await?;
    let config = identity.client_config().map_err(|source| ProbeError::Tls {
        dir: dir.to_owned(),
        source,
    })?;
    Ok(Transport::Tls(config))
}

pub(super) async fn client(args: &Args, endpoint: Endpoint) -> Result<KafkaClient, ProbeError> {
    let options = ClientOptions {
        silent_node_pause: Duration::ZERO,
        client_id: "productionkafka-probe".to_owned(),
        call_timeout: GREETING_LIMIT,
        attempt_timeout: GREETING_LIMIT,
        dial_timeout: GREETING_LIMIT,
        retries: 0,
        max_frame: MAX_FRAME,
        max_fetch: None,
    };
    let endpoints = Endpoints {
        brokers: vec![endpoint.clone()],
        controllers: vec![endpoint],
    };

    Ok(KafkaClient::new(transport(&args.tls).await?, endpoints, options))
}

/// The node's id and roles.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Node {
    pub(crate) id: i32,
    pub(crate) broker: bool,
    pub(crate) controller: bool,
}

impl Node {
    pub(crate) fn parse(path: &Path, text: &[u8]) -> Result<Self, ProbeError> {
        let text = String::from_utf8_lossy(text);
        let value = |key: &'static str| {
            text.lines()
                .filter_map(|line| line.split_once('='))
                .find(|(name, _)| name.trim() == key)
                .map(|(_, value)| value.trim())
                .ok_or_else(|| ProbeError::Missing {
                    path: path.to_owned(),
                    key,
                })
        };

        let id = value("node.id")?.parse().map_err(|_| ProbeError::Missing {
            path: path.to_owned(),
            key: "numeric node.id",
        })?;

        let roles = value("process.roles")?;
        let has_role = |name: &str| roles.split(',').any(|role| role.trim() == name);
        Ok(Self {
            id,
            broker: has_role("broker"),
            controller: has_role("controller"),
        })
    }

    pub(crate) fn port(self) -> u16 {
        if self.broker { BROKER_PORT } else { CONTROLLER_PORT }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Verdict {
    Yes,
    /// Kafka hasn't opened its port yet, which is how every start begins.
    NotYet,
    No(String),
}

/// Time limit of one call, including connect, TLS handshake and `ApiVersions`. It is shorter than the limit of the
/// probe.
pub(crate) const GREETING_LIMIT: Duration = Duration::from_millis(2500);

/// Largest response to a probe, in bytes.
pub(crate) const MAX_FRAME: usize = 4 * 1024 * 1024;
