//! Reads the cluster state from its ConfigMap, as any release has written it.
//!
//! The last release must be able to read what this one writes for an upgraded cluster. It rejects unknown fields of
//! `identity.json`, so new fields go into `observed.json`, where it ignores them.

use crate::model::ClusterState;
use crate::model::state::{cluster_state, observed_state};
use serde_json::Value;

/// The state in the ConfigMap, or what is wrong with it and what to do.
pub fn read(config_map: &Value) -> Result<ClusterState, String> {
    let text = |key: &str| config_map.get("data")?.get(key)?.as_str();

    let key = cluster_state::KEY;
    let identity = text(key).ok_or_else(|| format!("the key {key} is missing; restore the ConfigMap from a backup"))?;
    let mut state: ClusterState = serde_json::from_str(identity).map_err(|error| unreadable_identity(&error))?;

    // Up to the first build of version 0.2.0, there was no such key. The operator then observes its content again.
    let key = observed_state::KEY;
    if let Some(observed) = text(key) {
        state.observed = serde_json::from_str(observed)
            .map_err(|error| format!("{key}: {error}; remove this key, and the operator observes its content again"))?;
    }

    Ok(state)
}

/// If a newer operator wrote the identity, the message doesn't suggest a backup: that could name volumes that have been
/// replaced since.
fn unreadable_identity(error: &serde_json::Error) -> String {
    let error = error.to_string();
    let field = error
        .strip_prefix("unknown field `")
        .and_then(|rest| rest.split('`').next());

    match field {
        Some(field) => {
            format!("it was written by a newer operator (field {field}): install that version of the operator")
        }
        None => format!("{error}; restore the ConfigMap from a backup"),
    }
}
