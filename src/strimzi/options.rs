//! What the user has chosen for an import.

use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The mirror's user on the old cluster has the name of the `Kafka`, and then this.
pub(crate) const MIRROR_USER_SUFFIX: &str = "-productionkafka-mirror";

#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Names of clusters, by their names in Strimzi.
    pub new_names: BTreeMap<String, String>,
    /// Keeps the bootstrap address, the cluster CA and the names of users' Secrets.
    pub keeps_client_config: bool,
    /// The last day of security exceptions. `None`: none are written.
    pub exceptions_until: Option<jiff::civil::Date>,
}

impl Options {
    pub(super) fn exception(&self, cluster: &str) -> Option<Value> {
        let reason = format!("applications of the Strimzi cluster {cluster} aren't hardened yet");
        Some(json!({"reason": reason, "until": self.exceptions_until?.to_string()}))
    }
}
