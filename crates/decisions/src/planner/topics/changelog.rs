//! Keeps Kafka from deleting the state of a Streams application by its age. Streams compacts the changelogs that it creates,
//! but uses one that exists as it is. Pure.

use crate::model::Finding;
use std::collections::BTreeMap;

const POLICY: &str = "cleanup.policy";

/// Whether the topic is named like a changelog, and nobody has said what it is. `config`: its own settings.
fn is_undecided(topic: &str, config: &BTreeMap<String, String>) -> bool {
    topic.ends_with("-changelog") && !config.contains_key(POLICY)
}

/// The settings with which the topic is created. Compaction would delete records of a topic that only has such a name, so
/// the default is to keep all.
pub fn initial_config(topic: &str, written: &BTreeMap<String, String>) -> BTreeMap<String, String> {
    let mut config = written.clone();
    if is_undecided(topic, &config) {
        config
            .entry("retention.ms".to_owned())
            .or_insert_with(|| "-1".to_owned());
    }
    config
}

/// `config`: the topic's own settings in Kafka, or those of its resource if they aren't known.
pub fn warning(topic: &str, config: &BTreeMap<String, String>) -> Option<Finding> {
    let message = "is missing, and a changelog of Kafka Streams without compaction grows for ever, or loses the application's \
        state by its retention: write compact, or compact,delete with retention.ms for a windowed store; for any other topic, \
        write delete";
    let path = format!("spec.config[{POLICY}]");
    is_undecided(topic, config).then(|| Finding::warning("ChangelogWithoutCompaction", path, message))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_changelog_without_a_policy_keeps_its_records_and_gets_a_warning() {
        for (name, config, retention, warns) in [
            ("a-changelog", json!({}), Some("-1"), true),
            ("a-changelog", json!({"retention.bytes": "9"}), Some("-1"), true),
            ("a-changelog", json!({"retention.ms": "9"}), Some("9"), true),
            ("a-changelog", json!({"cleanup.policy": "compact"}), None, false),
            ("a-changelog", json!({"cleanup.policy": "compact,delete"}), None, false),
            ("a-changelog", json!({"cleanup.policy": "delete"}), None, false),
            ("a-repartition", json!({}), None, false),
        ] {
            let written = serde_json::from_value(config.clone()).unwrap();

            let initial = initial_config(name, &written);
            assert_eq!(initial.get("retention.ms").map(String::as_str), retention, "{config}");
            assert_eq!(warning(name, &initial).is_some(), warns, "{name} {config}");
        }
    }
}
