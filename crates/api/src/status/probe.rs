//! What the probe has found. It has no times and no latencies, so that an idle cluster's status doesn't change.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What clients see, according to the operator's probe. Absent while the probe is off, or no broker serves.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ProbeStatus {
    /// The probe has written and read records.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub checks_writes: bool,
    /// Listeners that have answered the probe.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub checked_listeners: Vec<String>,
    /// Listeners with an address that has never answered the probe, such as that of a load balancer.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unchecked_listeners: Vec<String>,
    /// Checks of running brokers that keep failing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub failures: Vec<ProbeFailure>,
    /// Checks that fail only for the operator, because the broker answers clients or other brokers meanwhile.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub out_of_reach: Vec<ProbeFailure>,
    /// Present while short outages keep coming back.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub interruptions: Option<ProbeInterruptions>,
    /// No listener of any broker answers while writes work, so the cause may be on the probe's side.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cut_off: bool,
    /// Id of the broker for which writes wait.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub slow_broker: Option<i32>,
    /// Why the results are missing or incomplete.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unknown: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ProbeFailure {
    /// Name of the listener. Absent if writes fail.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub listener: Option<String>,
    /// `Dns`, `Connection`, `NoAnswer`, `Certificate`, `Login`, `NotReplicated` or `Error`.
    #[schemars(with = "String")]
    pub fault: ProbeFault,
    /// Ids of the brokers.
    pub brokers: Vec<i32>,
    /// The error of the first broker.
    pub detail: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ProbeInterruptions {
    /// Share of bad seconds in the last five minutes, rounded down to tens.
    pub bad_percent: i32,
    /// Id of the broker that nearly all of these failures have in common.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub broker: Option<i32>,
}

/// How a check fails.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    strum::Display,
    strum::IntoStaticStr,
)]
pub enum ProbeFault {
    /// The name doesn't resolve.
    Dns,
    /// No connection is accepted.
    Connection,
    /// The connection is open, and the broker is silent.
    NoAnswer,
    Certificate,
    Login,
    /// The leader answers, but its followers don't get the record.
    NotReplicated,
    /// Any other error, or a fault of another version of the operator.
    #[serde(other)]
    Error,
}

impl ProbeStatus {
    /// The brokers through which writes fail in this way.
    pub fn failing_leaders(&self, fault: ProbeFault) -> &[i32] {
        let mut failures = self.failures.iter();
        let found = failures.find(|failure| failure.listener.is_none() && failure.fault == fault);
        found.map_or(&[], |failure| &failure.brokers)
    }

    /// The first failure to resolve a name.
    pub fn dns_failure(&self) -> Option<&ProbeFailure> {
        self.failures.iter().find(|failure| failure.fault == ProbeFault::Dns)
    }
}
