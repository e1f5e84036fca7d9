//! Compares settings: the dynamic configuration in Kafka and the nodes' `.properties` files. Pure.

use super::SettingChange;
use productionkafka_decisions::model::Cluster;
use productionkafka_decisions::model::settings::{broker_tuning, dynamic_config};
use productionkafka_decisions::planner::cluster::input::ClusterInput;
use productionkafka_kafka_client::configs::ConfigOp;
use std::collections::{BTreeMap, BTreeSet};

/// Changes of the dynamic configuration, with the final value of settings that change in steps. Sensitive values are
/// hidden.
pub fn changes(input: &ClusterInput, edits: &[ConfigOp]) -> Vec<SettingChange> {
    let wanted = input.cluster.dynamic_config();
    let settings = input.live.broker_settings.clone().unwrap_or_default();

    let change = |key: &str| {
        let mut entry = settings.defaults.iter().flatten().find(|entry| entry.name == key);
        // The size of a thread pool is only known to the brokers.
        if entry.is_none() && dynamic_config::is_pool(key) {
            entry = settings.brokers.values().flatten().find(|entry| entry.name == key);
        }

        let is_sensitive = entry.is_some_and(|entry| entry.sensitive);
        let shown = |value: &String| if is_sensitive { "(hidden)" } else { value }.to_owned();
        SettingChange {
            key: key.to_owned(),
            old: entry.and_then(|entry| entry.value.as_ref()).map(shown),
            new: wanted.get(key).map(shown),
            why: None,
        }
    };

    edits.iter().map(ConfigOp::name).map(change).collect()
}

/// Settings that differ between two `.properties` files.
pub(crate) fn of_files(old: &str, new: &str) -> Vec<SettingChange> {
    between(&lines(old), &lines(new))
}

/// Changes of the dynamic configuration, if Kafka has that of the former spec.
pub(super) fn of_specs(old: &Cluster, new: &Cluster) -> Vec<SettingChange> {
    let configs = [old, new].map(Cluster::dynamic_config);
    let [old, new] = configs.each_ref().map(|config| {
        config
            .iter()
            .map(|(key, value)| (key.as_str(), value.as_str()))
            .collect()
    });
    between(&old, &new)
}

fn between(old: &BTreeMap<&str, &str>, new: &BTreeMap<&str, &str>) -> Vec<SettingChange> {
    let keys: BTreeSet<&str> = old.keys().chain(new.keys()).copied().collect();

    let change = |key: &str| {
        let value = |file: &BTreeMap<&str, &str>| file.get(key).map(|value| (*value).to_owned());
        let old = value(old);
        let new = value(new);
        let key = key.to_owned();
        let why = None;
        (old != new).then_some(SettingChange { key, old, new, why })
    };

    keys.into_iter().filter_map(change).collect()
}

/// Adds the tuning profile's reason to each setting that isn't in the resource.
pub(crate) fn explain<'a>(changes: impl Iterator<Item = &'a mut SettingChange>, own: &BTreeMap<String, String>) {
    for change in changes.filter(|change| change.new.is_some() && !own.contains_key(&change.key)) {
        change.why = broker_tuning::reason(&change.key);
    }
}

fn lines(text: &str) -> BTreeMap<&str, &str> {
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    lines.filter_map(|line| line.split_once('=')).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_compared_by_key_without_comments() {
        let change = |key: &str, old: Option<&str>, new: Option<&str>| SettingChange {
            key: key.into(),
            old: old.map(str::to_owned),
            new: new.map(str::to_owned),
            why: None,
        };

        assert_eq!(
            of_files("a=1\nb=2\n# c=3\nd=x=y\n", "a=1\nb=3\ne=5\nd=x=y\n"),
            [change("b", Some("2"), Some("3")), change("e", None, Some("5"))]
        );
        assert_eq!(of_files("a=1", "a=1"), []);
    }
}
