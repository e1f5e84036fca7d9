//! Applications that can't work although the cluster does. None of this changes a condition.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Applications that keep failing to log in, or that a quota keeps delaying. Absent if there is nothing to report.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ApplicationsStatus {
    /// Clients that keep failing to log in. At most 20, the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub failed_logins: Vec<FailedLogin>,
    /// Users that a quota keeps delaying. At most 20, the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub throttled: Vec<ThrottledUser>,
    /// Brokers that count failed logins, but whose log doesn't say whose.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unknown_logins: Vec<i32>,
    /// Brokers that report throttled users only after their next restart.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unknown_throttling: Vec<i32>,
}

/// A client that keeps failing to log in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct FailedLogin {
    /// Its workload, such as `Deployment shop/billing`, or else its address.
    pub client: String,
    /// Why Kafka rejects it.
    pub reason: LoginFailure,
    /// The KafkaUser whose Secret the pod has, if it has exactly one. Kafka doesn't log the name that a client has tried.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// Time of the first failure (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub since: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema, strum::Display)]
pub enum LoginFailure {
    /// The name, password or token is wrong.
    Credentials,
    /// The listener doesn't have the client's SASL mechanism.
    Mechanism,
    /// The client sends requests without a login.
    NoLogin,
    /// The TLS handshake fails.
    Tls,
}

impl LoginFailure {
    /// The reason for people.
    pub const fn explanation(self) -> &'static str {
        match self {
            Self::Credentials => "wrong credentials",
            Self::Mechanism => "wrong SASL mechanism",
            Self::NoLogin => "SASL isn't configured",
            Self::Tls => "the TLS handshake fails",
        }
    }
}

/// A user whose requests Kafka keeps delaying.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ThrottledUser {
    /// Its name in Kafka.
    pub user: String,
    /// The quota that it exceeds on at least one broker.
    pub quota: QuotaField,
    /// When that was first observed (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub since: String,
}

/// A field of `quotas`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema, strum::Display)]
#[serde(rename_all = "camelCase")]
#[strum(serialize_all = "camelCase")]
pub enum QuotaField {
    ProducerByteRate,
    ConsumerByteRate,
    RequestPercentage,
    ControllerMutationRate,
}

impl QuotaField {
    /// The fields that can cause such a delay. Brokers forward the requests that create or delete partitions, and record
    /// their delay like that of any other request.
    pub const fn possible_causes(self) -> &'static str {
        match self {
            Self::ProducerByteRate => "producerByteRate",
            Self::ConsumerByteRate => "consumerByteRate",
            Self::RequestPercentage | Self::ControllerMutationRate => "requestPercentage or controllerMutationRate",
        }
    }
}
