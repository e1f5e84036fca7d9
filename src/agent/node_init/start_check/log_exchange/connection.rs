//! The connection between two brokers that wait for their start.
//!
//! It uses the port and the certificates of the inter-broker listener, which the NetworkPolicies already allow. ALPN
//! tells it apart from Kafka's protocol. Each message is a length of four bytes and JSON, or record batches.

use crate::agent::node_init::segments::MAX_BATCH_BYTES;
use productionkafka_decisions::planner::start_check::start_decision::StoredLogs;
use productionkafka_kafka_client::{ClientIdentity, LogEnd, TlsError};
use rustls::ClientConfig;
use rustls::server::ParsedCertificate;
use rustls_pki_types::ServerName;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::{TlsAcceptor, TlsConnector, TlsStream};

const PROTOCOL: &[u8] = b"productionkafka-logs/1";
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
const MESSAGE_TIMEOUT: Duration = Duration::from_secs(60);
/// A chunk may end with the largest batch.
const MAX_MESSAGE_BYTES: u32 = 2 * MAX_BATCH_BYTES;

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Request {
    /// The answer is a [`Comparison`]. So both brokers learn the other's logs, also if one starts right afterwards.
    Compare { logs: StoredLogs },
    /// The answer is the source of a chunk followed by its batches, or `null`.
    Read { partition: String, after: LogEnd },
}

/// The answer to [`Request::Compare`].
#[derive(Serialize, Deserialize)]
#[serde(untagged)]
pub enum Comparison {
    Logs(StoredLogs),
    /// The broker is still reading its logs, and has finished this many.
    Reading(usize),
}

#[derive(Clone)]
pub struct Tls {
    connector: TlsConnector,
    acceptor: TlsAcceptor,
}

pub struct Connection(TlsStream<TcpStream>);

impl Tls {
    pub fn new(identity: &ClientIdentity) -> Result<Self, TlsError> {
        let mut client = ClientConfig::clone(&*identity.client_config()?);
        client.alpn_protocols = vec![PROTOCOL.to_vec()];
        let mut server = identity.server_config()?;
        server.alpn_protocols = vec![PROTOCOL.to_vec()];

        Ok(Self {
            connector: Arc::new(client).into(),
            acceptor: Arc::new(server).into(),
        })
    }

    pub async fn connect(&self, address: &str, host: &str) -> io::Result<Connection> {
        let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
        let handshake = async {
            let stream = TcpStream::connect(address).await?;
            stream.set_nodelay(true)?;
            self.connector.connect(name, stream).await
        };
        Connection::over(timeout(CONNECT_TIMEOUT, handshake).await??.into())
    }

    pub async fn accept(&self, stream: TcpStream) -> io::Result<Connection> {
        stream.set_nodelay(true)?;
        Connection::over(timeout(CONNECT_TIMEOUT, self.acceptor.accept(stream)).await??.into())
    }
}

impl Connection {
    fn over(stream: TlsStream<TcpStream>) -> io::Result<Self> {
        if stream.get_ref().1.alpn_protocol() != Some(PROTOCOL) {
            return Err(io::Error::other("Kafka already runs there"));
        }
        Ok(Self(stream))
    }

    /// Whether the certificate of the other side is for this host.
    pub fn is_from(&self, host: &str) -> bool {
        let leaf = self.0.get_ref().1.peer_certificates().and_then(<[_]>::first);
        let leaf = leaf.and_then(|leaf| ParsedCertificate::try_from(leaf).ok());
        leaf.zip(ServerName::try_from(host).ok())
            .is_some_and(|(leaf, name)| rustls::client::verify_server_name(&leaf, &name).is_ok())
    }

    pub async fn send(&mut self, message: &(impl Serialize + Sync)) -> io::Result<()> {
        self.send_bytes(&serde_json::to_vec(message)?).await
    }

    pub async fn receive<T: DeserializeOwned>(&mut self) -> io::Result<T> {
        Ok(serde_json::from_slice(&self.receive_bytes().await?)?)
    }

    pub async fn send_bytes(&mut self, bytes: &[u8]) -> io::Result<()> {
        let length = u32::try_from(bytes.len()).map_err(io::Error::other)?;
        let write = async {
            self.0.write_u32(length).await?;
            self.0.write_all(bytes).await?;
            self.0.flush().await
        };
        timeout(MESSAGE_TIMEOUT, write).await?
    }

    pub async fn receive_bytes(&mut self) -> io::Result<Vec<u8>> {
        let read = async {
            let length = self.0.read_u32().await?;
            if length > MAX_MESSAGE_BYTES {
                return Err(io::Error::other(format!("a message of {length} bytes is too long")));
            }

            let mut bytes = vec![0; length as usize];
            self.0.read_exact(&mut bytes).await?;
            Ok(bytes)
        };
        timeout(MESSAGE_TIMEOUT, read).await?
    }
}
