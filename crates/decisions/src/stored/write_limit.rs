//! The keys `throttledWrites` and `deniedWrites` of the cluster state, in the form that version 0.5.0 reads and writes.

use crate::model::disks::throttled_writes::{DeniedWrites, ThrottledWrites, WriteLimit};
use crate::model::state::observed_state::VolumeId;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeSet;

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Keys {
    #[serde(skip_serializing_if = "Option::is_none")]
    throttled_writes: Option<ThrottledWrites>,
    #[serde(skip_serializing_if = "Option::is_none")]
    denied_writes: Option<Denial>,
}

/// All but the topics repeats `throttledWrites`.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Denial {
    topics: BTreeSet<String>,
    volumes: BTreeSet<VolumeId>,
    until_percent: i32,
    largest_topics: Vec<String>,
}

impl Serialize for WriteLimit {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let keys = Keys {
            throttled_writes: self.throttled().cloned(),
            denied_writes: self.denied().map(|denied| Denial {
                topics: denied.topics.clone(),
                volumes: denied.throttled.volumes.clone(),
                until_percent: denied.throttled.until_percent,
                largest_topics: denied.throttled.largest_topics.clone(),
            }),
        };
        keys.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for WriteLimit {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let keys = Keys::deserialize(deserializer)?;
        let Some(denial) = keys.denied_writes else {
            return Ok(keys.throttled_writes.map_or(Self::Open, Self::Throttled));
        };

        // Version 0.3.0 denied writes without a quota. So did later ones if they couldn't delete their ACLs.
        let throttled = keys.throttled_writes.unwrap_or(ThrottledWrites {
            bytes_per_second: u32::MAX,
            volumes: denial.volumes,
            until_percent: denial.until_percent,
            largest_topics: denial.largest_topics,
            ..ThrottledWrites::default()
        });
        Ok(Self::Denied(DeniedWrites {
            throttled,
            topics: denial.topics,
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::state::observed_state::ObservedState;
    use serde_json::json;

    #[test]
    fn a_denial_without_a_quota_is_kept_until_its_acls_are_deleted() {
        let volumes = [VolumeId { node: 100, index: 0 }];
        let denial = json!({"topics": ["a"], "volumes": volumes, "untilPercent": 90, "largestTopics": ["a"]});
        let stored = json!({"deniedWrites": denial, "servedClaims": {"100": []}}).to_string();
        let mut state: ObservedState = serde_json::from_str(&stored).unwrap();

        state.writes.set_throttled(None);
        assert_eq!(json!(state)["deniedWrites"], denial);

        state.writes.set_denied(None);
        assert!(matches!(state.writes, WriteLimit::Throttled(_)));

        state.writes.set_throttled(None);
        assert_eq!(json!(state.writes), json!({}));
    }
}
