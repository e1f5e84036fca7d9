//! One connection to one Kafka node. Many requests can be in progress at once; the correlation id assigns each response
//! to its request.
//!
//! A task owns the socket and lives as long as the [`Connection`]. When the socket breaks, all waiting requests get the
//! error and the connection stays broken. The pool opens a new one.

pub(crate) mod answer;
pub(crate) mod api_versions;
pub mod endpoint;
mod frames;
pub(crate) mod invalid_responses;
pub(crate) mod node_versions;
pub(crate) mod pool;
pub(crate) mod response_memory;
pub mod sasl;
pub mod served_certificate;
pub(crate) mod sizes;
pub mod tls;

use super::errors::{BrokerError, KafkaError, ProtocolFault};
use super::mutex::lock;
use bytes::{BufMut, Bytes, BytesMut};
use endpoint::Endpoint;
use frames::{Fault, Frames, PendingRequest, PendingRequests};
use kafka_protocol::messages::{FetchRequest, RequestHeader};
use kafka_protocol::protocol::{Encodable, HeaderVersion, Request, StrBytes};
use node_versions::NodeVersions;
use response_memory::ResponseBudget;
use std::io;
use std::sync::atomic::{AtomicBool, AtomicI32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::sync::{MutexGuard, mpsc, oneshot};
use tokio::task::JoinHandle;
use tokio::time::Instant;

/// How many requests may queue for the socket before senders wait.
const SEND_QUEUE: usize = 32;

/// A byte stream to a node, plain or TLS.
pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// Settings that all connections of a client share.
#[derive(Debug, Clone)]
pub(crate) struct ConnectionSettings {
    /// Shown in the brokers' request log.
    pub client_id: String,
    /// Largest response to any request, in bytes.
    pub max_frame: usize,
    /// Largest response to `Fetch`, if it differs from that.
    pub max_fetch: Option<usize>,
    /// How long one response may take.
    pub patience: Duration,
    /// Memory for large responses.
    pub budget: Arc<ResponseBudget>,
}

/// A connection to one node.
pub(crate) struct Connection {
    endpoint: Endpoint,
    settings: ConnectionSettings,
    versions: NodeVersions,
    next_id: AtomicI32,
    frames: mpsc::Sender<Bytes>,
    waiting: Arc<Mutex<PendingRequests>>,
    quiet_until: Mutex<Option<Instant>>,
    retired: AtomicBool,
    /// Shortly before the broker ends the login.
    expires: Option<Instant>,
    driver: JoinHandle<()>,
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.driver.abort();
    }
}

impl Connection {
    /// Starts a connection on a connected stream. The versions that the node supports are not known yet.
    pub(crate) fn open<S: Stream + 'static>(stream: S, endpoint: Endpoint, settings: ConnectionSettings) -> Self {
        let (frames, queue) = mpsc::channel(SEND_QUEUE);
        let waiting = Arc::new(Mutex::new(PendingRequests::default()));
        let driver = tokio::spawn(run_connection(stream, queue, Arc::clone(&waiting), settings.clone()));

        Self {
            endpoint,
            settings,
            versions: NodeVersions::default(),
            next_id: AtomicI32::new(1),
            frames,
            waiting,
            quiet_until: Mutex::new(None),
            retired: AtomicBool::new(false),
            expires: None,
            driver,
        }
    }

    pub(crate) fn speak(&mut self, versions: NodeVersions) {
        self.versions = versions;
    }

    /// The broker closes the connection after this time, for example because a token expires. The pool replaces it
    /// earlier.
    pub(crate) fn lasts(&mut self, lifetime: Duration) {
        self.expires = Instant::now().checked_add(lifetime / 4 * 3);
    }

    pub(crate) fn address(&self) -> &str {
        &self.endpoint.address
    }

    pub(crate) fn versions(&self) -> &NodeVersions {
        &self.versions
    }

    /// False after the socket broke or the connection was retired. The pool then opens a new one.
    pub(crate) fn is_usable(&self) -> bool {
        let is_expired = self.expires.is_some_and(|expires| expires <= Instant::now());
        !is_expired && !self.retired.load(Ordering::Relaxed) && lock(&self.waiting).broken.is_none()
    }

    /// Accepts no new callers, e.g. because a response was overdue. Requests in progress may still be answered.
    pub(crate) fn retire(&self) {
        self.retired.store(true, Ordering::Relaxed);
    }

    /// Delays later requests, because the node asked for a pause (`throttle_time_ms`).
    pub(crate) fn pause(&self, pause: Duration) {
        *lock(&self.quiet_until) = Some(Instant::now() + pause);
    }

    /// Waits for the end of a pause that the node asked for.
    pub(crate) async fn resumed(&self) {
        let resume = *lock(&self.quiet_until);
        if let Some(instant) = resume {
            tokio::time::sleep_until(instant).await;
        }
    }

    /// Waits until this response may be decoded. Large responses are decoded one at a time.
    pub(super) async fn turn(&self, answer: &Bytes) -> Option<MutexGuard<'_, ()>> {
        self.settings.budget.decode_lock(answer).await
    }

    /// Sends `request` in `version` and waits for the body of the response. If the future is dropped, the response is
    /// discarded.
    pub(crate) async fn exchange<R: Request>(
        &self,
        api: &'static str,
        request: &R,
        version: i16,
    ) -> Result<Bytes, KafkaError> {
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        let frame = self
            .encode(request, version, id)
            .ok_or_else(|| self.fault(api, ProtocolFault::Unencodable { version }))?;

        let default_limit = sizes::largest::<R>().min(self.settings.max_frame);
        let largest = match self.settings.max_fetch {
            Some(max_fetch) if R::KEY == FetchRequest::KEY => max_fetch,
            _ => default_limit,
        };

        // The request is registered before it is sent, because a response that nobody waits for is skipped.
        let (sender, receiver) = oneshot::channel();
        let expected = PendingRequest { reply: sender, largest };
        let _pending = self.register(id, expected).map_err(|fault| self.broken(api, fault))?;
        if self.frames.send(frame).await.is_err() {
            return Err(self.broken(api, self.why_broken()));
        }

        let reply = receiver.await.unwrap_or_else(|_| Err(self.why_broken()));
        let frame = reply.map_err(|fault| self.broken(api, fault))?;
        let header = <R::Response as HeaderVersion>::header_version(version);
        answer::body(frame, header).ok_or_else(|| self.fault(api, ProtocolFault::Undecodable))
    }

    /// The codec's errors are text without structure, so callers report the version instead.
    fn encode<R: Request>(&self, request: &R, version: i16, id: i32) -> Option<Bytes> {
        let header = RequestHeader::default()
            .with_request_api_key(R::KEY)
            .with_request_api_version(version)
            .with_correlation_id(id)
            .with_client_id(Some(StrBytes::from_string(self.settings.client_id.clone())));
        let header_size = header.compute_size(R::header_version(version));
        let size = header_size.ok()? + request.compute_size(version).ok()?;

        let mut frame = BytesMut::with_capacity(size + 4);
        frame.put_i32(i32::try_from(size).ok()?);
        header.encode(&mut frame, R::header_version(version)).ok()?;
        request.encode(&mut frame, version).ok()?;
        Some(frame.freeze())
    }

    fn register(&self, id: i32, expected: PendingRequest) -> Result<PendingGuard<'_>, Fault> {
        let mut waiting = lock(&self.waiting);
        if let Some(fault) = &waiting.broken {
            return Err(fault.clone());
        }

        waiting.replies.insert(id, expected);
        Ok(PendingGuard {
            waiting: &self.waiting,
            id,
        })
    }

    fn why_broken(&self) -> Fault {
        let known = lock(&self.waiting).broken.clone();
        known.unwrap_or_else(|| Fault::Io(Arc::new(io::ErrorKind::ConnectionAborted.into())))
    }

    fn broken(&self, api: &'static str, fault: Fault) -> KafkaError {
        match fault {
            Fault::Io(source) => KafkaError::Disconnected {
                address: self.endpoint.address.clone(),
                source,
            },
            Fault::FrameLength { length, limit } => self.fault(api, ProtocolFault::FrameLength { length, limit }),
            Fault::NoRoom { size, after } => KafkaError::NoRoom {
                api,
                address: self.endpoint.address.clone(),
                size,
                after,
            },
        }
    }

    pub(crate) fn rejection(&self, api: &'static str, error: BrokerError) -> KafkaError {
        let address = self.endpoint.address.clone();
        KafkaError::Broker { api, address, error }
    }

    pub(crate) fn fault(&self, api: &'static str, what: ProtocolFault) -> KafkaError {
        KafkaError::Protocol {
            api,
            address: self.endpoint.address.clone(),
            what,
        }
    }
}

/// Removes a request from the waiting list when its caller has the response or has stopped waiting.
struct PendingGuard<'a> {
    waiting: &'a Mutex<PendingRequests>,
    id: i32,
}

impl Drop for PendingGuard<'_> {
    fn drop(&mut self) {
        lock(self.waiting).replies.remove(&self.id);
    }
}

async fn run_connection<S: Stream>(
    stream: S,
    queue: mpsc::Receiver<Bytes>,
    waiting: Arc<Mutex<PendingRequests>>,
    settings: ConnectionSettings,
) {
    let (reader, writer) = tokio::io::split(stream);
    let frames = Frames {
        reader,
        budget: settings.budget,
        patience: settings.patience,
    };

    let fault = tokio::select! {
        fault = frames.serve(&waiting) => fault,
        fault = write_frames(writer, queue) => fault,
    };

    let mut waiting = lock(&waiting);
    waiting.broken = Some(fault.clone());
    for (_, expected) in waiting.replies.drain() {
        // A caller that stopped waiting has dropped its receiver.
        drop(expected.reply.send(Err(fault.clone())));
    }
}

async fn write_frames(mut writer: impl AsyncWrite + Unpin, mut queue: mpsc::Receiver<Bytes>) -> Fault {
    while let Some(frame) = queue.recv().await {
        let written = async {
            writer.write_all(&frame).await?;
            writer.flush().await
        };
        if let Err(error) = written.await {
            return Fault::Io(Arc::new(error));
        }
    }
    Fault::Io(Arc::new(io::ErrorKind::ConnectionAborted.into()))
}
