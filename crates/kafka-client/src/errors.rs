//! Errors of calls to Kafka, and which of them are worth a retry.

use super::configs::{ConfigEntry, ConfigResource};
use super::connection::endpoint::Target;
use kafka_protocol::ResponseError;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};
use thiserror::Error;

/// A Kafka error code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ErrorCode(pub i16);

impl ErrorCode {
    pub const UNKNOWN_SERVER_ERROR: Self = Self(-1);
    pub const OFFSET_OUT_OF_RANGE: Self = Self(1);
    pub const CORRUPT_MESSAGE: Self = Self(2);
    pub const UNKNOWN_TOPIC_OR_PARTITION: Self = Self(3);
    pub const LEADER_NOT_AVAILABLE: Self = Self(5);
    pub const NOT_LEADER_OR_FOLLOWER: Self = Self(6);
    pub const REQUEST_TIMED_OUT: Self = Self(7);
    pub const BROKER_NOT_AVAILABLE: Self = Self(8);
    pub const REPLICA_NOT_AVAILABLE: Self = Self(9);
    pub const MESSAGE_TOO_LARGE: Self = Self(10);
    pub const NETWORK_EXCEPTION: Self = Self(13);
    pub const COORDINATOR_LOAD_IN_PROGRESS: Self = Self(14);
    pub const COORDINATOR_NOT_AVAILABLE: Self = Self(15);
    pub const NOT_COORDINATOR: Self = Self(16);
    pub const RECORD_LIST_TOO_LARGE: Self = Self(18);
    pub const NOT_ENOUGH_REPLICAS: Self = Self(19);
    pub const UNKNOWN_MEMBER_ID: Self = Self(25);
    pub const TOPIC_AUTHORIZATION_FAILED: Self = Self(29);
    pub const GROUP_AUTHORIZATION_FAILED: Self = Self(30);
    pub const CLUSTER_AUTHORIZATION_FAILED: Self = Self(31);
    pub const INVALID_TIMESTAMP: Self = Self(32);
    pub const UNSUPPORTED_VERSION: Self = Self(35);
    pub const TOPIC_ALREADY_EXISTS: Self = Self(36);
    pub const INVALID_PARTITIONS: Self = Self(37);
    pub const INVALID_REPLICATION_FACTOR: Self = Self(38);
    pub const INVALID_REPLICA_ASSIGNMENT: Self = Self(39);
    pub const INVALID_CONFIG: Self = Self(40);
    pub const NOT_CONTROLLER: Self = Self(41);
    pub const INVALID_REQUEST: Self = Self(42);
    pub const POLICY_VIOLATION: Self = Self(44);
    pub const OUT_OF_ORDER_SEQUENCE_NUMBER: Self = Self(45);
    pub const DUPLICATE_SEQUENCE_NUMBER: Self = Self(46);
    pub const INVALID_PRODUCER_EPOCH: Self = Self(47);
    pub const INVALID_TXN_STATE: Self = Self(48);
    pub const INVALID_PRODUCER_ID_MAPPING: Self = Self(49);
    pub const CONCURRENT_TRANSACTIONS: Self = Self(51);
    pub const TRANSACTIONAL_ID_AUTHORIZATION_FAILED: Self = Self(53);
    pub const KAFKA_STORAGE_ERROR: Self = Self(56);
    pub const LOG_DIR_NOT_FOUND: Self = Self(57);
    pub const SASL_AUTHENTICATION_FAILED: Self = Self(58);
    pub const UNKNOWN_PRODUCER_ID: Self = Self(59);
    pub const UNKNOWN_LEADER_EPOCH: Self = Self(75);
    pub const PREFERRED_LEADER_NOT_AVAILABLE: Self = Self(80);
    pub const ELECTION_NOT_NEEDED: Self = Self(84);
    pub const NO_REASSIGNMENT_IN_PROGRESS: Self = Self(85);
    pub const INVALID_RECORD: Self = Self(87);
    pub const UNSTABLE_OFFSET_COMMIT: Self = Self(88);
    pub const THROTTLING_QUOTA_EXCEEDED: Self = Self(89);
    pub const PRODUCER_FENCED: Self = Self(90);
    pub const RESOURCE_NOT_FOUND: Self = Self(91);
    pub const INVALID_UPDATE_VERSION: Self = Self(95);
    pub const FEATURE_UPDATE_FAILED: Self = Self(96);
    pub const UNKNOWN_TOPIC_ID: Self = Self(100);
    pub const TRANSACTION_ABORTABLE: Self = Self(120);
    pub const DUPLICATE_VOTER: Self = Self(126);
    pub const VOTER_NOT_FOUND: Self = Self(127);
    pub const CONTROLLER_ID_NOT_REGISTERED: Self = Self(136);

    /// True if the same request may succeed later or on another node, without any change to the cluster.
    pub fn is_retriable(self) -> bool {
        matches!(
            self,
            Self::LEADER_NOT_AVAILABLE
                | Self::NOT_LEADER_OR_FOLLOWER
                | Self::REQUEST_TIMED_OUT
                | Self::BROKER_NOT_AVAILABLE
                | Self::NETWORK_EXCEPTION
                | Self::COORDINATOR_LOAD_IN_PROGRESS
                | Self::COORDINATOR_NOT_AVAILABLE
                | Self::NOT_COORDINATOR
                | Self::CONCURRENT_TRANSACTIONS
                | Self::UNSTABLE_OFFSET_COMMIT
                | Self::NOT_CONTROLLER
                | Self::THROTTLING_QUOTA_EXCEEDED
        )
    }

    /// True if Kafka's own producers and consumers try again, perhaps with new metadata (`RetriableException`).
    pub fn is_transient(self) -> bool {
        self.is_retriable() || ResponseError::try_from_code(self.0).is_some_and(|error| error.is_retriable())
    }
}

impl fmt::Display for ErrorCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match ResponseError::try_from_code(self.0) {
            Some(ResponseError::Unknown(code)) => write!(f, "Kafka error {code}"),
            Some(known) => write!(f, "{known:?} ({})", self.0),
            None => f.write_str("no error"),
        }
    }
}

/// An error that Kafka returned: its code and, if there is one, its message.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub struct BrokerError {
    pub code: ErrorCode,
    pub message: Option<String>,
}

impl BrokerError {
    pub fn new(code: ErrorCode, message: Option<String>) -> Self {
        Self { code, message }
    }

    /// `Ok` for Kafka's error code 0.
    pub(crate) fn check(code: i16, message: Option<&str>) -> Result<(), Self> {
        // To a request that it denies, Kafka can answer with a dump of its own object for that request.
        let says_something = |text: &&str| !text.is_empty() && !text.starts_with("Request Request(");
        match code {
            0 => Ok(()),
            code => Err(Self::new(
                ErrorCode(code),
                message.filter(says_something).map(str::to_owned),
            )),
        }
    }
}

impl fmt::Display for BrokerError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.message {
            Some(message) => write!(f, "{}: {message}", self.code),
            None => write!(f, "{}", self.code),
        }
    }
}

/// Why a whole call to Kafka failed.
#[derive(Debug, Clone, Error)]
pub enum KafkaError {
    #[error("no known endpoint for {target}")]
    NoEndpoint { target: Target },
    #[error("{0}")]
    Credentials(String),
    #[error("connect to {address}")]
    Connect { address: String, source: Arc<io::Error> },
    #[error("TLS handshake with {address} as {server_name}")]
    Tls {
        address: String,
        server_name: String,
        source: Arc<io::Error>,
    },
    #[error("connection to {address} broke")]
    Disconnected { address: String, source: Arc<io::Error> },
    /// Kafka may have carried out the request nevertheless.
    #[error("{api} got no answer within {after:?}")]
    Timeout {
        api: &'static str,
        after: Duration,
        /// The last error before the deadline; `None` if no attempt had ended.
        #[source]
        last: Option<Box<KafkaError>>,
    },
    /// Kafka may have carried out the request nevertheless.
    #[error(
        "no memory for the answer of {address} to {api} ({size} bytes) within {after:?}, because answers of other \
         clusters take it"
    )]
    NoRoom {
        api: &'static str,
        address: String,
        size: usize,
        after: Duration,
    },
    #[error("{address} does not support {api} in a version this client speaks")]
    UnsupportedApi { api: &'static str, address: String },
    #[error("{api} refused by {address}: {error}")]
    Broker {
        api: &'static str,
        address: String,
        error: BrokerError,
    },
    #[error("{address} answered {api} with something this client cannot read: {what}")]
    Protocol {
        api: &'static str,
        address: String,
        what: ProtocolFault,
    },
}

/// How a request or response violated the protocol.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum ProtocolFault {
    #[error("a frame of {length} bytes, the limit is {limit}")]
    FrameLength { length: i64, limit: usize },
    #[error("a body that does not decode")]
    Undecodable,
    #[error("a request that does not encode in version {version}")]
    Unencodable { version: i16 },
    #[error("no entry for {0}")]
    Missing(String),
    /// The metadata of a committed offset isn't what its owner stores there.
    #[error("{0}")]
    Note(String),
    #[error("an identifier that is no Kafka id: {0}")]
    Identifier(String),
    #[error("a page that does not come after the one before: {0}")]
    Page(String),
    #[error("{entries} entries that take {memory} bytes, more than the largest cluster has")]
    TooMuch { entries: usize, memory: usize },
}

impl KafkaError {
    /// A broker has returned an error for one item of a request.
    pub fn rejected(api: &'static str, broker: i32, error: BrokerError) -> Self {
        let address = format!("broker {broker}");
        Self::Broker { api, address, error }
    }

    /// The same for a request that any broker may have got.
    pub fn of_cluster(api: &'static str, error: BrokerError) -> Self {
        let address = "the cluster".to_owned();
        Self::Broker { api, address, error }
    }

    /// The same for a topic.
    pub fn of_topic(api: &'static str, topic: &str, error: BrokerError) -> Self {
        let address = format!("the cluster for topic {topic}");
        Self::Broker { api, address, error }
    }

    /// A response says nothing about an item of its request.
    pub fn missing(api: &'static str, what: &dyn fmt::Display) -> Self {
        Self::Protocol {
            api,
            address: "the cluster".to_owned(),
            what: ProtocolFault::Missing(what.to_string()),
        }
    }

    /// A fixed word for metrics and status conditions.
    pub fn category(&self) -> &'static str {
        match self {
            Self::NoEndpoint { .. } => "no_endpoint",
            Self::Credentials(_) => "credentials",
            Self::Connect { .. } => "connect",
            Self::Tls { .. } => "tls",
            Self::Disconnected { .. } => "disconnected",
            Self::Timeout { .. } => "timeout",
            Self::NoRoom { .. } => "no_room",
            Self::UnsupportedApi { .. } => "unsupported_api",
            Self::Broker { .. } => "broker",
            Self::Protocol { .. } => "protocol",
        }
    }

    /// The error and all its causes in one line.
    pub fn explain(&self) -> String {
        let mut text = self.to_string();
        let mut cause = std::error::Error::source(self);
        while let Some(error) = cause {
            text.push_str(": ");
            text.push_str(&error.to_string());
            cause = error.source();
        }
        text
    }

    /// The error code that Kafka returned, if any.
    pub fn code(&self) -> Option<ErrorCode> {
        match self {
            Self::Broker { error, .. } => Some(error.code),
            _ => None,
        }
    }

    /// True if another node, or the same one a little later, may answer.
    pub fn is_retriable(&self) -> bool {
        match self {
            Self::Connect { .. } | Self::NoRoom { .. } => true,
            // rustls reports a rejected certificate as InvalidData. It stays rejected until it is replaced.
            Self::Tls { source, .. } | Self::Disconnected { source, .. } => source.kind() != io::ErrorKind::InvalidData,
            Self::Broker { error, .. } => error.code.is_retriable(),
            _ => false,
        }
    }

    /// True if a producer or consumer may succeed later, perhaps with new metadata.
    pub fn is_transient(&self) -> bool {
        match self {
            Self::NoEndpoint { .. } | Self::Timeout { .. } => true,
            Self::Broker { error, .. } => error.code.is_transient(),
            _ => self.is_retriable(),
        }
    }

    /// The size of a response to `Fetch` that was rejected for it. A broker sends the first batch whole, however large
    /// it is.
    pub fn oversized_fetch(&self) -> Option<i64> {
        match self {
            Self::Protocol {
                api: "Fetch",
                what: ProtocolFault::FrameLength { length, .. },
                ..
            } if *length > 4 => Some(*length),
            _ => None,
        }
    }

    /// True if Kafka never sends such a response, so that a retry is unlikely to help.
    pub(crate) fn is_nonsense(&self) -> bool {
        use ProtocolFault::{FrameLength, Page, TooMuch, Undecodable};

        let Self::Protocol { what, .. } = self else {
            return false;
        };

        matches!(what, FrameLength { .. } | Undecodable | Page(_) | TooMuch { .. }) && self.oversized_fetch().is_none()
    }

    /// True if the request certainly reached no node.
    pub fn is_certainly_not_sent(&self) -> bool {
        matches!(
            self,
            Self::NoEndpoint { .. }
                | Self::Credentials(_)
                | Self::Connect { .. }
                | Self::Tls { .. }
                | Self::UnsupportedApi { .. }
        )
    }

    /// True if the request was certainly not carried out. Not valid for voter changes: a leader that steps down answers
    /// them with these codes even if the change may still be committed (`LeaderState.close`).
    pub fn is_certainly_not_done(&self) -> bool {
        match self {
            error if error.is_certainly_not_sent() => true,
            Self::Broker { error, .. } => {
                matches!(
                    error.code,
                    ErrorCode::NOT_CONTROLLER | ErrorCode::NOT_LEADER_OR_FOLLOWER
                )
            }
            _ => false,
        }
    }
}

/// The result of each item of a batch, e.g. of each topic. An item that Kafka rejects does not fail the others.
pub type Outcomes<K> = BTreeMap<K, Result<(), BrokerError>>;

/// The configuration of each requested resource.
pub type ResourceConfigs = BTreeMap<ConfigResource, Result<Vec<ConfigEntry>, BrokerError>>;
