//! Checks one listener of one broker at its advertised address: DNS, TCP, TLS and a request.
//!
//! A handshake costs a broker many times what a request does, so one connection stays open. On a healthy listener,
//! nothing here may count as a failed login: it never begins SASL, and closes connections without a TLS alert.

use super::fault::{Fault, FaultKind};
use crate::connection::Stream;
use crate::connection::pool::bounded;
use bytes::BufMut;
use kafka_protocol::messages::ApiVersionsRequest;
use kafka_protocol::protocol::Request;
use rustls::ClientConfig;
use rustls_pki_types::ServerName;
use std::io;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::Semaphore;
use tokio::time::Instant;
use tokio_rustls::TlsConnector;

/// After this time, a check makes a new handshake.
const CONNECTION_LIFETIME: Duration = Duration::from_mins(1);
const MAX_RESPONSE_BYTES: u64 = 64 * 1024;
const CORRELATION_ID: i32 = 1;

/// The system's resolver blocks a thread, and can't be cancelled. So a name that hangs gets one thread, a listener a
/// few, and all listeners together leave most of the runtime's 512.
const LOOKUPS_PER_LISTENER: usize = 8;
static ALL_LOOKUPS: Semaphore = Semaphore::const_new(128);

type Resolver = fn(&str, u16) -> io::Result<Vec<SocketAddr>>;

/// What the checks of one listener at all brokers share.
pub struct ListenerAccess {
    tls: Arc<ClientConfig>,
    lookups: Arc<Semaphore>,
    pub(super) resolver: Resolver,
    /// Time limit of each step.
    pub(super) limit: Duration,
}

impl ListenerAccess {
    pub fn new(tls: Arc<ClientConfig>) -> Self {
        Self {
            tls,
            lookups: Arc::new(Semaphore::new(LOOKUPS_PER_LISTENER)),
            resolver: |host, port| Ok((host, port).to_socket_addrs()?.collect()),
            limit: Duration::from_secs(3),
        }
    }

    async fn resolve(&self, host: &str, port: u16, turn: &Arc<Semaphore>) -> io::Result<Vec<SocketAddr>> {
        if let Ok(address) = host.parse::<IpAddr>() {
            return Ok(vec![SocketAddr::new(address, port)]);
        }

        let turn = Arc::clone(turn).acquire_owned().await;
        let own = Arc::clone(&self.lookups).acquire_owned().await;
        let shared = ALL_LOOKUPS.acquire().await;
        let resolver = self.resolver;
        let host = host.to_owned();
        let lookup = tokio::task::spawn_blocking(move || {
            let found = resolver(&host, port);
            drop(turn);
            drop(own);
            drop(shared);
            found
        });
        lookup.await.map_err(io::Error::other)?
    }
}

/// A listener with TLS, as a broker advertises it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AdvertisedListener {
    /// In lower case.
    pub name: String,
    /// Without the brackets of an IPv6 address.
    pub host: String,
    pub port: u16,
    pub has_sasl: bool,
}

impl AdvertisedListener {
    /// Parses the values of `advertised.listeners` and `listener.security.protocol.map`.
    pub(super) fn all(advertised: &str, protocols: &str) -> Vec<Self> {
        let parse = |entry: &str| {
            let (name, address) = entry.trim().split_once("://")?;
            let (host, port) = address.rsplit_once(':')?;
            let mut pairs = protocols.split(',').filter_map(|pair| pair.trim().split_once(':'));
            let (_, protocol) = pairs.find(|(listener, _)| *listener == name)?;

            let listener = Self {
                name: name.to_ascii_lowercase(),
                host: host.trim_matches(['[', ']']).to_owned(),
                port: port.parse().ok()?,
                has_sasl: protocol == "SASL_SSL",
            };
            protocol.ends_with("SSL").then_some(listener)
        };
        advertised.split(',').filter_map(parse).collect()
    }
}

pub struct ListenerCheck {
    pub listener: AdvertisedListener,
    open: Option<OpenConnection>,
    /// Taken while a lookup of this name runs.
    lookup: Arc<Semaphore>,
}

struct OpenConnection {
    stream: Box<dyn Stream>,
    since: Instant,
}

impl ListenerCheck {
    pub fn new(listener: AdvertisedListener) -> Self {
        Self {
            listener,
            open: None,
            lookup: Arc::new(Semaphore::new(1)),
        }
    }

    /// Whether a connection has answered in the last check. Clients that are connected then work, even if new ones fail.
    pub const fn is_connected(&self) -> bool {
        self.open.is_some()
    }

    pub fn disconnect(&mut self) {
        self.open = None;
    }

    /// Returns how long the request took.
    pub async fn run(&mut self, access: &ListenerAccess) -> Result<Duration, Fault> {
        let has_sasl = self.listener.has_sasl;
        let open = self.open.take();
        let asked = async move {
            let mut open = open?;
            let answer = bounded(access.limit, ask(&mut open.stream, has_sasl)).await;
            Some((open, answer))
        };
        let (tcp, asked) = futures::future::join(dial(&self.listener, &self.lookup, access), asked).await;

        match asked {
            Some((open, Ok(took))) => {
                let is_recent = open.since.elapsed() < CONNECTION_LIFETIME;
                self.open = Some(open);
                if is_recent {
                    return tcp.map(|_| took);
                }
            }
            Some((_, Err(error))) if error.kind() == io::ErrorKind::TimedOut => {
                // A broker that hangs still accepts connections, so this tells it from a way that is blocked.
                let blocked = tcp.err().filter(|fault| fault.kind == FaultKind::Connection);
                return Err(blocked.unwrap_or_else(|| unanswered(&error)));
            }
            // Brokers and load balancers may close a connection, and clients then open another.
            Some((_, Err(_))) | None => {}
        }

        let stream = bounded(access.limit, handshake(&self.listener.host, access, tcp?)).await;
        let mut stream = stream.map_err(|error| Fault::of_step(FaultKind::NoAnswer, "the TLS handshake", &error))?;
        let answer = bounded(access.limit, ask(&mut stream, has_sasl)).await;
        let took = answer.map_err(|error| unanswered(&error))?;

        self.open = Some(OpenConnection {
            stream,
            since: Instant::now(),
        });
        Ok(took)
    }
}

fn unanswered(error: &io::Error) -> Fault {
    Fault::of_step(FaultKind::NoAnswer, "a request", error)
}

async fn dial(
    listener: &AdvertisedListener,
    turn: &Arc<Semaphore>,
    access: &ListenerAccess,
) -> Result<TcpStream, Fault> {
    let addresses = bounded(access.limit, access.resolve(&listener.host, listener.port, turn)).await;
    let addresses = addresses.map_err(|error| Fault::of_step(FaultKind::Dns, "the DNS lookup", &error))?;

    let tcp = bounded(access.limit, TcpStream::connect(addresses.as_slice())).await;
    tcp.map_err(|error| Fault::of_step(FaultKind::Connection, "the TCP connection", &error))
}

async fn handshake(host: &str, access: &ListenerAccess, tcp: TcpStream) -> io::Result<Box<dyn Stream>> {
    tcp.set_nodelay(true)?;
    let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
    let stream = TlsConnector::from(Arc::clone(&access.tls)).connect(name, tcp).await?;
    Ok(Box::new(stream))
}

/// Sends `ApiVersions`, and returns how long the response took.
async fn ask(stream: &mut Box<dyn Stream>, has_sasl: bool) -> io::Result<Duration> {
    let began = Instant::now();
    stream.write_all(&api_versions_frame(has_sasl)).await?;
    stream.flush().await?;

    let length = u64::from(stream.read_u32().await?);
    if !(4..=MAX_RESPONSE_BYTES).contains(&length) || stream.read_i32().await? != CORRELATION_ID {
        return Err(io::Error::other("the response isn't one of Kafka"));
    }

    let rest = length - 4;
    if tokio::io::copy(&mut stream.take(rest), &mut tokio::io::sink()).await? < rest {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    Ok(began.elapsed())
}

/// Before a SASL login, Kafka answers a version that it knows only once, but one that it doesn't know any number of
/// times (KIP-511, `SaslServerAuthenticator`). The codec can't encode such a version.
fn api_versions_frame(has_sasl: bool) -> Vec<u8> {
    const NO_CLIENT_ID: i16 = -1;
    const NO_TAGGED_FIELDS: u8 = 0;

    let mut frame = Vec::new();
    frame.put_i32(if has_sasl { 11 } else { 10 });
    frame.put_i16(ApiVersionsRequest::KEY);
    frame.put_i16(if has_sasl { i16::MAX } else { 0 });
    frame.put_i32(CORRELATION_ID);
    frame.put_i16(NO_CLIENT_ID);
    if has_sasl {
        frame.put_u8(NO_TAGGED_FIELDS);
    }
    frame
}
