//! The connections of a client: one per endpoint, opened on first use and replaced after it breaks.
//!
//! Callers that need the same node at the same time share one connection attempt and its result. The pool does not
//! retry.

use std::collections::HashMap;
use std::future::Future;
use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::future::BoxFuture;
use rustls::ClientConfig;
use rustls_pki_types::ServerName;
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout};
use tokio_rustls::TlsConnector;

use super::api_versions::negotiate;
use super::endpoint::{Endpoint, Endpoints};
use super::sasl::{self, Login};
use super::{Connection, ConnectionSettings, Stream};
use crate::errors::KafkaError;
use crate::mutex::lock;

/// How the client talks to a node.
#[derive(Clone)]
pub enum Transport {
    Tls(Arc<ClientConfig>),
    /// TLS over another way than a direct TCP connection.
    Tunnel(Arc<ClientConfig>, Arc<dyn Dialer>),
    /// The same with SASL.
    TunnelWithLogin(Arc<ClientConfig>, Arc<dyn Dialer>, Login),
    /// Each new connection gets the current credentials.
    Provided(Arc<dyn Credentials>),
    /// For tests only: the product has no plaintext listener.
    #[cfg(any(test, feature = "test-support"))]
    Plain,
}

/// Opens a byte stream to `host:port`.
pub trait Dialer: Send + Sync {
    fn dial<'a>(&'a self, address: &'a str) -> BoxFuture<'a, io::Result<Box<dyn Stream>>>;
}

/// A TCP connection.
pub struct Direct;

impl Dialer for Direct {
    fn dial<'a>(&'a self, address: &'a str) -> BoxFuture<'a, io::Result<Box<dyn Stream>>> {
        Box::pin(async move {
            let tcp = TcpStream::connect(address).await?;
            tcp.set_nodelay(true)?;
            Ok(Box::new(tcp) as Box<dyn Stream>)
        })
    }
}

/// How one connection is encrypted, and how it logs in.
#[derive(Default)]
pub struct Access {
    pub tls: Option<Arc<ClientConfig>>,
    pub login: Option<Login>,
}

/// Credentials that may change while a client runs.
pub trait Credentials: Send + Sync {
    /// An error says why there are none.
    fn current(&self) -> BoxFuture<'_, Result<Access, String>>;
}

type Slot = Arc<tokio::sync::Mutex<PooledConnection>>;

/// The connection to one endpoint, and the last connection attempt that failed.
#[derive(Default)]
struct PooledConnection {
    live: Option<Arc<Connection>>,
    failed: Option<(Instant, KafkaError)>,
}

/// The connections of one client.
pub(crate) struct Pool {
    transport: Transport,
    settings: ConnectionSettings,
    /// Time limit for the TCP connect, for the TLS handshake and for `ApiVersions`, each.
    dial_timeout: Duration,
    slots: Mutex<HashMap<Endpoint, Slot>>,
}

impl Pool {
    pub(crate) fn new(transport: Transport, settings: ConnectionSettings, dial_timeout: Duration) -> Self {
        Self {
            transport,
            settings,
            dial_timeout,
            slots: Mutex::default(),
        }
    }

    /// Returns the open connection to `endpoint`, or connects if there is none. Callers that waited for an attempt that
    /// failed get the same error, so that an unreachable node costs them one timeout together and not one each.
    pub(crate) async fn connection(&self, endpoint: &Endpoint) -> Result<Arc<Connection>, KafkaError> {
        let asked_at = Instant::now();
        let slot = Arc::clone(self.slots().entry(endpoint.clone()).or_default());
        let mut pooled = slot.lock().await;

        if let Some(connection) = pooled.live.as_ref().filter(|connection| connection.is_usable()) {
            return Ok(Arc::clone(connection));
        }
        if let Some((_, error)) = pooled.failed.as_ref().filter(|(failed_at, _)| *failed_at > asked_at) {
            return Err(error.clone());
        }

        pooled.live = None;
        match self.connect_and_log_in(endpoint).await {
            Ok(connection) => {
                let connection = Arc::new(connection);
                pooled.live = Some(Arc::clone(&connection));
                Ok(connection)
            }
            Err(error) => {
                pooled.failed = Some((Instant::now(), error.clone()));
                Err(error)
            }
        }
    }

    pub(crate) fn transport(&self) -> Transport {
        self.transport.clone()
    }

    /// Drops the connections to all other endpoints.
    pub(crate) fn retain(&self, endpoints: &Endpoints) {
        self.slots()
            .retain(|known, _| endpoints.brokers.contains(known) || endpoints.controllers.contains(known));
    }

    fn slots(&self) -> std::sync::MutexGuard<'_, HashMap<Endpoint, Slot>> {
        lock(&self.slots)
    }

    async fn connect_and_log_in(&self, endpoint: &Endpoint) -> Result<Connection, KafkaError> {
        let access = match &self.transport {
            Transport::Tls(config) | Transport::Tunnel(config, _) => Access {
                tls: Some(Arc::clone(config)),
                login: None,
            },
            Transport::TunnelWithLogin(config, _, login) => Access {
                tls: Some(Arc::clone(config)),
                login: Some(login.clone()),
            },
            Transport::Provided(credentials) => credentials.current().await.map_err(KafkaError::Credentials)?,
            #[cfg(any(test, feature = "test-support"))]
            Transport::Plain => Access::default(),
        };

        let dialer: &dyn Dialer = match &self.transport {
            Transport::Tunnel(_, tunnel) | Transport::TunnelWithLogin(_, tunnel, _) => &**tunnel,
            _ => &Direct,
        };

        let connected = bounded(self.dial_timeout, dialer.dial(&endpoint.address)).await;
        let mut stream = connected.map_err(|error| KafkaError::Connect {
            address: endpoint.address.clone(),
            source: Arc::new(error),
        })?;

        if let Some(config) = &access.tls {
            let tls = bounded(self.dial_timeout, handshake(config, endpoint, stream)).await;
            stream = Box::new(tls.map_err(|error| KafkaError::Tls {
                address: endpoint.address.clone(),
                server_name: endpoint.server_name.clone(),
                source: Arc::new(error),
            })?);
        }

        let mut connection = self.open(stream, endpoint).await?;
        if let Some(login) = &access.login {
            let logged_in = timeout(self.dial_timeout, sasl::log_in(&connection, login)).await;
            if let Some(lifetime) = logged_in.map_err(|_| self.overdue("SaslAuthenticate"))?? {
                connection.lasts(lifetime);
            }
        }

        Ok(connection)
    }

    async fn open(&self, stream: Box<dyn Stream>, endpoint: &Endpoint) -> Result<Connection, KafkaError> {
        let mut connection = Connection::open(stream, endpoint.clone(), self.settings.clone());
        let Ok(versions) = timeout(self.dial_timeout, negotiate(&connection)).await else {
            return Err(self.overdue("ApiVersions"));
        };
        connection.speak(versions?);
        Ok(connection)
    }

    const fn overdue(&self, api: &'static str) -> KafkaError {
        KafkaError::Timeout {
            api,
            after: self.dial_timeout,
            last: None,
        }
    }
}

async fn handshake(
    config: &Arc<ClientConfig>,
    endpoint: &Endpoint,
    tcp: Box<dyn Stream>,
) -> io::Result<tokio_rustls::client::TlsStream<Box<dyn Stream>>> {
    let name = ServerName::try_from(endpoint.server_name.clone()).map_err(io::Error::other)?;
    TlsConnector::from(Arc::clone(config)).connect(name, tcp).await
}

pub(crate) async fn bounded<T>(limit: Duration, work: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    timeout(limit, work)
        .await
        .unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
}
