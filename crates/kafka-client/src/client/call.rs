//! One admin call from start to end: which nodes get the request, when it is retried and when the call fails.
//!
//! Each call has one deadline for all its attempts. The client tries the candidate nodes one after another, and starts
//! another round only after transient errors. A request that must not be carried out twice is repeated only if the
//! error proves that the first attempt was not carried out.

use super::silent_nodes::SilentNodes;
use super::throttle::Throttled;
use crate::connection::endpoint::{Endpoint, Endpoints, Target};
use crate::connection::invalid_responses::Nonsense;
use crate::connection::pool::{Pool, Transport};
use crate::connection::{Connection, answer};
use crate::errors::{BrokerError, KafkaError, ProtocolFault};
use crate::mutex::lock;
use backon::{BackoffBuilder, ExponentialBuilder};
use kafka_protocol::protocol::Request;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError, RwLock};
use std::time::Duration;
use tokio::time::{Instant, timeout, timeout_at};

/// First pause between two rounds over the candidate nodes.
const FIRST_PAUSE: Duration = Duration::from_millis(100);
const LONGEST_PAUSE: Duration = Duration::from_secs(2);
/// Upper limit for the pause that a node can request with `throttle_time_ms`.
const LONGEST_THROTTLE: Duration = Duration::from_mins(1);

/// One kind of request: how to build it and how to read its response.
pub(crate) trait Api: Send + Sync {
    const NAME: &'static str;
    const REPEAT: Repeat;
    /// The newest version that `request` and `read` are written for. It doesn't follow the codec, because a later version can
    /// drop a field, as when topics are named by their ids.
    const NEWEST: i16;
    type Request: Request<Response: Send + Throttled> + Send + Sync;
    type Output: Send;

    /// Builds the request in `version`, which the client and the node agreed on.
    fn request(&self, version: i16) -> Result<Self::Request, ProtocolFault>;
    fn read(&self, response: Response<Self>) -> Result<Self::Output, Refusal>;
    /// The request for the page after `page`, sent to the same node; `None` after the last page.
    fn following(&self, _page: &Self::Output) -> Option<Self>
    where
        Self: Sized,
    {
        None
    }
    /// Appends a later page to the earlier ones.
    fn append(_pages: &mut Self::Output, _page: Self::Output) {}
}

pub(crate) type Response<A> = <<A as Api>::Request as Request>::Response;

/// Whether a request may be sent again when the result of the first attempt is unknown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Repeat {
    /// Repeating the request has no further effect.
    Safe,
    /// Only if the first attempt was certainly not carried out.
    IfNotDone,
    /// Only if no node received the first attempt. For changes that a leader may have written to the log before it
    /// steps down and answers that it isn't the leader.
    IfNotSent,
}

/// A response that reports an error or can't be read.
#[derive(Debug)]
pub(crate) enum Refusal {
    Broker(BrokerError),
    Fault(ProtocolFault),
}

impl From<BrokerError> for Refusal {
    fn from(error: BrokerError) -> Self {
        Self::Broker(error)
    }
}

impl From<ProtocolFault> for Refusal {
    fn from(fault: ProtocolFault) -> Self {
        Self::Fault(fault)
    }
}

/// Is notified after each call: of the request's name in the protocol, `ok` or the category of the error, and the
/// duration including all attempts.
pub trait Observer: Send + Sync {
    fn called(&self, api: &'static str, outcome: &'static str, took: Duration);
}

/// Limits of one call.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Limits {
    /// Time for all attempts together.
    pub call: Duration,
    /// Time for one response of one node.
    pub attempt: Duration,
    /// Rounds over the candidate nodes after the first one.
    pub retries: usize,
    /// Time for each step of a new connection.
    pub dial: Duration,
    pub silent_node_pause: Duration,
}

/// Sends requests to the nodes of one cluster, with retries and deadlines.
pub(crate) struct Caller {
    pool: Arc<Pool>,
    limits: Limits,
    endpoints: Arc<RwLock<Endpoints>>,
    observer: Option<Arc<dyn Observer>>,
    nonsense: Nonsense,
    silent_nodes: SilentNodes,
    /// Index of the endpoint that last answered, for each kind of node. The next call starts there.
    broker_cursor: AtomicUsize,
    controller_cursor: AtomicUsize,
    /// The sum of the pauses that nodes have asked for.
    throttle_time: Mutex<Duration>,
}

impl Caller {
    pub(crate) fn new(pool: Pool, limits: Limits, endpoints: Endpoints) -> Self {
        Self {
            pool: Arc::new(pool),
            limits,
            endpoints: Arc::new(RwLock::new(endpoints)),
            observer: None,
            nonsense: Nonsense::default(),
            silent_nodes: SilentNodes::new(limits.dial, limits.silent_node_pause),
            broker_cursor: AtomicUsize::new(0),
            controller_cursor: AtomicUsize::new(0),
            throttle_time: Mutex::default(),
        }
    }

    pub(crate) fn take_throttle_time(&self) -> Duration {
        std::mem::take(&mut *lock(&self.throttle_time))
    }

    /// Notifies `observer` of each call.
    pub(crate) fn observed(mut self, observer: Arc<dyn Observer>) -> Self {
        self.observer = Some(observer);
        self
    }

    /// Replaces the endpoints. Connections to endpoints that stay are kept.
    pub(crate) fn set_endpoints(&self, endpoints: Endpoints) {
        self.pool.retain(&endpoints);
        *self.endpoints.write().unwrap_or_else(PoisonError::into_inner) = endpoints;
    }

    /// Uses these brokers from now on, and the bootstrap addresses if none of them answers.
    pub(crate) fn set_brokers(&self, mut brokers: Vec<Endpoint>) {
        let mut endpoints = self.endpoints.read().unwrap_or_else(PoisonError::into_inner).clone();
        brokers.sort_by_key(|broker| broker.node_id);
        brokers.extend(endpoints.brokers.into_iter().filter(|known| known.node_id.is_none()));
        endpoints.brokers = brokers;
        self.set_endpoints(endpoints);
    }

    /// Uses the endpoints of another caller from now on.
    pub(crate) fn follow(&mut self, other: &Self) {
        self.endpoints = Arc::clone(&other.endpoints);
    }

    pub(crate) fn transport(&self) -> Transport {
        self.pool.transport()
    }

    /// Begins to connect to the first `count` brokers. A call that needs one of them meanwhile gets the same result.
    pub(crate) fn connect_ahead(&self, count: usize) {
        let brokers = self.candidates(Target::Brokers).into_iter().map(|(_, broker)| broker);
        for broker in brokers.filter(|broker| broker.node_id.is_some()).take(count) {
            let pool = Arc::clone(&self.pool);
            tokio::spawn(async move { pool.connection(&broker).await.map(drop) });
        }
    }

    /// Sends a request to `target` and, where that is safe, repeats it until the deadline.
    pub(crate) async fn call<A: Api>(&self, target: Target, api: A) -> Result<A::Output, KafkaError> {
        let start = Instant::now();
        let result = self.call_with_deadline(target, api).await;

        if let Some(observer) = &self.observer {
            let outcome = result.as_ref().err().map_or("ok", KafkaError::category);
            observer.called(A::NAME, outcome, start.elapsed());
        }
        result
    }

    async fn call_with_deadline<A: Api>(&self, target: Target, api: A) -> Result<A::Output, KafkaError> {
        if let [(_, only)] = self.candidates(target).as_slice()
            && let Some(error) = self.silent_nodes.recent_failure(&only.address)
        {
            return Err(error);
        }

        let mut last_error = None;
        let deadline = Instant::now() + self.limits.call;

        match timeout_at(deadline, self.call_with_retries(target, &api, &mut last_error)).await {
            Ok(result) => result,
            Err(_) => Err(KafkaError::Timeout {
                api: A::NAME,
                after: self.limits.call,
                last: last_error.map(Box::new),
            }),
        }
    }

    async fn call_with_retries<A: Api>(
        &self,
        target: Target,
        api: &A,
        last_error: &mut Option<KafkaError>,
    ) -> Result<A::Output, KafkaError> {
        let mut pauses = ExponentialBuilder::default()
            .with_min_delay(FIRST_PAUSE)
            .with_max_delay(LONGEST_PAUSE)
            .with_max_times(self.limits.retries)
            .with_jitter()
            .build();

        loop {
            let error = match self.try_each_candidate(target, api, last_error).await {
                Round::Done(result) => return result,
                Round::Again(error) => error,
            };

            match pauses.next() {
                Some(pause) => tokio::time::sleep(pause).await,
                None => return Err(error),
            }
        }
    }

    /// Tries each candidate node once.
    async fn try_each_candidate<A: Api>(
        &self,
        target: Target,
        api: &A,
        last_error: &mut Option<KafkaError>,
    ) -> Round<A::Output> {
        // A transient error is reported in preference to any other, because it is the reason for another round.
        let mut fault = KafkaError::NoEndpoint { target };
        let mut has_transient_error = false;

        for (index, endpoint) in self.candidates(target) {
            if let Some(error) = self.nonsense.reason(A::NAME, &endpoint.address) {
                if !has_transient_error {
                    fault = error;
                }
                continue;
            }

            match self.attempt(&endpoint, api).await {
                Ok(output) => {
                    self.remember(target, index);
                    return Round::Done(Ok(output));
                }
                Err(error) => {
                    *last_error = Some(error.clone());
                    self.nonsense.note(A::NAME, &endpoint.address, &error);
                    if is_final(A::REPEAT, &error) {
                        return Round::Done(Err(error));
                    }

                    if may_answer_later(&error) {
                        has_transient_error = true;
                        fault = error;
                    } else if !has_transient_error {
                        fault = error;
                    }
                }
            }
        }

        if has_transient_error {
            Round::Again(fault)
        } else {
            Round::Done(Err(fault))
        }
    }

    /// Reads all pages of a response from one node.
    async fn attempt<A: Api>(&self, endpoint: &Endpoint, api: &A) -> Result<A::Output, KafkaError> {
        let began = Instant::now();
        let connection = self.pool.connection(endpoint).await;
        self.silent_nodes
            .note_connection(&endpoint.address, began, connection.as_ref().err());

        let connection = connection?;
        let mut pages = self.request_page(&connection, endpoint, api).await?;

        let mut following = api.following(&pages);
        while let Some(api) = following {
            let page = self.request_page(&connection, endpoint, &api).await?;
            following = api.following(&page);
            A::append(&mut pages, page);
        }
        Ok(pages)
    }

    async fn request_page<A: Api>(
        &self,
        connection: &Connection,
        endpoint: &Endpoint,
        api: &A,
    ) -> Result<A::Output, KafkaError> {
        connection.resumed().await;

        let version =
            connection
                .versions()
                .best::<A::Request>(A::NEWEST)
                .ok_or_else(|| KafkaError::UnsupportedApi {
                    api: A::NAME,
                    address: endpoint.address.clone(),
                })?;

        let request = api.request(version).map_err(|what| connection.fault(A::NAME, what))?;
        let answer = timeout(self.limits.attempt, connection.exchange(A::NAME, &request, version)).await;
        let Ok(answer) = answer else {
            connection.retire();
            return Err(KafkaError::Timeout {
                api: A::NAME,
                after: self.limits.attempt,
                last: None,
            });
        };

        let answer = answer?;
        let _decode_lock = connection.turn(&answer).await;
        let response = answer::read::<A::Request>(answer, version)
            .ok_or_else(|| connection.fault(A::NAME, ProtocolFault::Undecodable))?;

        if let Some(pause) = throttle(response.throttle_ms()) {
            connection.pause(pause);
            *lock(&self.throttle_time) += pause;
        }

        api.read(response).map_err(|refusal| match refusal {
            Refusal::Broker(error) => connection.rejection(A::NAME, error),
            Refusal::Fault(what) => connection.fault(A::NAME, what),
        })
    }

    /// Whether the client has an endpoint for `target`.
    pub(crate) fn knows(&self, target: Target) -> bool {
        !self.candidates(target).is_empty()
    }

    /// The endpoints of `target`, beginning with the one that last answered.
    fn candidates(&self, target: Target) -> Vec<(usize, Endpoint)> {
        let endpoints = self.endpoints.read().unwrap_or_else(PoisonError::into_inner);
        match target {
            Target::Brokers => rotated(&endpoints.brokers, self.broker_cursor.load(Ordering::Relaxed)),
            Target::Controllers => rotated(&endpoints.controllers, self.controller_cursor.load(Ordering::Relaxed)),
            Target::Node(id) => with_node_id(endpoints.brokers.iter().chain(&endpoints.controllers), id),
            Target::Controller(id) => with_node_id(endpoints.controllers.iter(), id),
        }
    }

    fn remember(&self, target: Target, index: usize) {
        match target {
            Target::Brokers => self.broker_cursor.store(index, Ordering::Relaxed),
            Target::Controllers => self.controller_cursor.store(index, Ordering::Relaxed),
            Target::Node(_) | Target::Controller(_) => {}
        }
    }
}

fn with_node_id<'a>(mut endpoints: impl Iterator<Item = &'a Endpoint>, id: i32) -> Vec<(usize, Endpoint)> {
    let found = endpoints.find(|endpoint| endpoint.node_id == Some(id));
    found.map(|endpoint| (0, endpoint.clone())).into_iter().collect()
}

enum Round<T> {
    Done(Result<T, KafkaError>),
    Again(KafkaError),
}

/// True if no other candidate node may be tried after this error.
fn is_final(repeat: Repeat, error: &KafkaError) -> bool {
    let is_rejected = matches!(error, KafkaError::Broker { .. }) && !error.is_retriable();
    let may_be_done = match repeat {
        Repeat::Safe => false,
        Repeat::IfNotDone => !error.is_certainly_not_done(),
        Repeat::IfNotSent => !error.is_certainly_not_sent(),
    };
    is_rejected || may_be_done
}

/// True if the same node may answer a little later.
fn may_answer_later(error: &KafkaError) -> bool {
    error.is_retriable() || matches!(error, KafkaError::Timeout { .. })
}

fn rotated(endpoints: &[Endpoint], start: usize) -> Vec<(usize, Endpoint)> {
    let start = start.checked_rem(endpoints.len()).unwrap_or(0);
    let indexed = endpoints.iter().cloned().enumerate();
    indexed.clone().skip(start).chain(indexed.take(start)).collect()
}

fn throttle(milliseconds: i32) -> Option<Duration> {
    let pause = Duration::from_millis(u64::try_from(milliseconds).ok()?);
    (!pause.is_zero()).then_some(pause.min(LONGEST_THROTTLE))
}
