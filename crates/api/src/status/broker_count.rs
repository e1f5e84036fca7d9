//! `status.brokers`: two numbers that are stored as one text, because a column of `kubectl get` shows one field.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;

/// The brokers of a cluster, without those that are being decommissioned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BrokerCount {
    pub ready: u32,
    pub desired: u32,
}

impl fmt::Display for BrokerCount {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}/{}", self.ready, self.desired)
    }
}

impl Serialize for BrokerCount {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// Another text counts as unknown. An error would keep the operator from reading the resource, and so from correcting it.
pub(super) fn read<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<BrokerCount>, D::Error> {
    let parse = |text: String| {
        let (ready, desired) = text.split_once('/')?;
        Some(BrokerCount {
            ready: ready.parse().ok()?,
            desired: desired.parse().ok()?,
        })
    };
    Ok(Option::<String>::deserialize(deserializer)?.and_then(parse))
}
