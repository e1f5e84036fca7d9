//! Kafka's configuration: the effective value of a key, the source of the value, and changes to it.

use std::fmt;

/// The broker, topic or group that a configuration belongs to.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ConfigResource {
    /// One broker's own dynamic configuration.
    Broker(i32),
    /// The defaults of all brokers (resource BROKER with an empty name).
    ClusterDefault,
    Topic(String),
    /// A group of any type. It needn't exist.
    Group(String),
    /// Levels of the loggers in one node's process (KIP-412).
    Loggers(i32),
}

impl fmt::Display for ConfigResource {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Broker(id) => write!(out, "broker {id}"),
            Self::ClusterDefault => out.write_str("all brokers"),
            Self::Topic(name) => write!(out, "topic {name}"),
            Self::Group(name) => write!(out, "group {name}"),
            Self::Loggers(id) => write!(out, "the loggers of node {id}"),
        }
    }
}

/// The source of an effective value, in Kafka's order of precedence.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum ConfigSource {
    DynamicTopic,
    DynamicBroker,
    DynamicDefaultBroker,
    /// `server.properties`.
    StaticBroker,
    Default,
    /// A source that has no name here (loggers, client metrics, groups, or one of a newer Kafka).
    Other(i8),
}

/// One key as `DescribeConfigs` reports it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConfigEntry {
    pub name: String,
    /// `None` if unset or `sensitive`.
    pub value: Option<String>,
    pub source: ConfigSource,
    /// Whether a change needs a restart of the broker.
    pub read_only: bool,
    pub sensitive: bool,
    /// All sources that have a value, the effective one first; empty unless the query asks for synonyms.
    pub synonyms: Vec<ConfigSynonym>,
}

/// The value that one source has for a key, even if a source with higher precedence overrides it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConfigSynonym {
    /// The key in that source, e.g. `log.retention.ms` for a topic's `retention.ms`.
    pub name: String,
    /// `None` if the key is sensitive.
    pub value: Option<String>,
    pub source: ConfigSource,
}

/// Selects what to read of each resource's configuration. The default is all keys without synonyms.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ConfigQuery {
    /// `None` means all keys.
    pub keys: Option<Vec<String>>,
    pub synonyms: bool,
}

/// A change of one key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ConfigOp {
    Set {
        name: String,
        value: String,
    },
    /// Removes the dynamic value, so that the source with the next lower precedence applies.
    Delete {
        name: String,
    },
}

impl ConfigOp {
    pub fn name(&self) -> &str {
        match self {
            Self::Set { name, .. } | Self::Delete { name } => name,
        }
    }
}

/// The changes of one resource.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConfigChange {
    pub resource: ConfigResource,
    pub ops: Vec<ConfigOp>,
}

/// Resource types on the wire (Kafka's `ConfigResource.Type`).
const TOPIC: i8 = 2;
const BROKER: i8 = 4;
const BROKER_LOGGER: i8 = 8;
const GROUP: i8 = 32;

impl ConfigResource {
    pub(crate) fn wire(&self) -> (i8, String) {
        match self {
            Self::Broker(id) => (BROKER, id.to_string()),
            Self::ClusterDefault => (BROKER, String::new()),
            Self::Topic(name) => (TOPIC, name.clone()),
            Self::Group(name) => (GROUP, name.clone()),
            Self::Loggers(id) => (BROKER_LOGGER, id.to_string()),
        }
    }

    pub(crate) fn from_wire(resource_type: i8, name: &str) -> Option<Self> {
        match (resource_type, name) {
            (TOPIC, name) => Some(Self::Topic(name.to_owned())),
            (GROUP, name) => Some(Self::Group(name.to_owned())),
            (BROKER, "") => Some(Self::ClusterDefault),
            (BROKER, id) => id.parse().ok().map(Self::Broker),
            (BROKER_LOGGER, id) => id.parse().ok().map(Self::Loggers),
            _ => None,
        }
    }
}

impl ConfigSource {
    pub(crate) fn from_wire(source: i8) -> Self {
        match source {
            1 => Self::DynamicTopic,
            2 => Self::DynamicBroker,
            3 => Self::DynamicDefaultBroker,
            4 => Self::StaticBroker,
            5 => Self::Default,
            other => Self::Other(other),
        }
    }
}
