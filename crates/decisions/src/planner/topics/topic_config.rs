//! Decides which settings of a topic are set, removed or kept.

use crate::model::settings::config_values::is_same;
use productionkafka_kafka_client::configs::ConfigOp;
use std::collections::{BTreeMap, BTreeSet};

/// Temporary configuration of topics whose replicas are being moved.
const TOPIC_THROTTLE_KEYS: [&str; 2] = [
    "follower.replication.throttled.replicas",
    "leader.replication.throttled.replicas",
];

/// Merges topic configuration as `kubectl apply` does: sets what differs, removes keys in `applied` that the resource
/// doesn't name any more, and keeps everything else. `current` is the topic's own configuration.
pub fn topic_edits(
    wanted: &BTreeMap<String, String>,
    current: &BTreeMap<String, String>,
    applied: &BTreeSet<String>,
) -> Vec<ConfigOp> {
    let differing = wanted
        .iter()
        .filter(|(name, value)| !current.get(*name).is_some_and(|actual| is_same(actual, value)));
    let mut ops: Vec<ConfigOp> = differing
        .map(|(name, value)| ConfigOp::Set {
            name: name.clone(),
            value: value.clone(),
        })
        .collect();

    let removed = others(wanted, current).filter(|(name, _)| applied.contains(*name));
    ops.extend(removed.map(|(name, _)| ConfigOp::Delete { name: name.clone() }));
    ops
}

/// Configuration of a topic that its resource doesn't name.
pub fn others<'a>(
    wanted: &BTreeMap<String, String>,
    current: &'a BTreeMap<String, String>,
) -> impl Iterator<Item = (&'a String, &'a String)> {
    let is_other = |name: &str| !wanted.contains_key(name) && !TOPIC_THROTTLE_KEYS.contains(&name);
    current.iter().filter(move |(name, _)| is_other(name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::settings::broker_config::tests::{delete, set};
    use std::collections::BTreeMap;
    use std::collections::BTreeSet;

    #[test]
    fn only_topic_configuration_that_the_resource_has_set_is_removed() {
        let map = |all: &[(&str, &str)]| -> BTreeMap<String, String> {
            all.iter()
                .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()))
                .collect()
        };
        let wanted = map(&[("a", "1"), ("b", "2")]);
        let current = map(&[
            ("a", "1"),
            ("b", "9"),
            ("c", "3"),
            ("by-hand", "4"),
            (TOPIC_THROTTLE_KEYS[0], "0:1"),
        ]);
        let applied = ["a", "c", "gone", TOPIC_THROTTLE_KEYS[0]].map(str::to_owned).into();

        let ops = topic_edits(&wanted, &current, &applied);
        assert_eq!(ops, [set("b", "2"), delete("c")]);
        assert_eq!(topic_edits(&BTreeMap::new(), &current, &BTreeSet::new()), []);
    }
}
