//! Divides an edit into parts that can take effect without each other, so that an invalid field holds back only its own part.

use crate::model::KafkaVersion;
use crate::model::settings::config_values::TIME_SYNONYMS;
use crate::model::settings::dynamic_config::is_dynamic;
use crate::model::settings::retention::brokers_keep_less;
use productionkafka_api::ProductionKafkaSpec;
use std::collections::BTreeSet;

/// Copies fields that depend on each other from the second spec into the first.
pub type Part = fn(&mut ProductionKafkaSpec, &ProductionKafkaSpec);

/// It says when pods may restart, so whatever could restart one waits while it is invalid.
pub const MAINTENANCE: Part = |spec, edited| spec.maintenance = edited.maintenance.clone();

/// Everything except `maintenance` and `tuning.config`. Security comes first, because it restricts the later parts.
pub const PARTS: [Part; 9] = [
    |spec, edited| {
        spec.security = edited.security.clone();
        spec.listeners.clone_from(&edited.listeners);
        spec.bootstrap_aliases.clone_from(&edited.bootstrap_aliases);
    },
    |spec, edited| spec.teams.clone_from(&edited.teams),
    // New nodes get their racks once, and the replication factor needs enough brokers.
    |spec, edited| {
        spec.node_pools.clone_from(&edited.node_pools);
        spec.high_availability = edited.high_availability.clone();
    },
    // A plugin or a JVM option may work only with one image.
    |spec, edited| {
        spec.version.clone_from(&edited.version);
        spec.image.clone_from(&edited.image);
        spec.upgrade = edited.upgrade.clone();
        spec.tiered_storage.clone_from(&edited.tiered_storage);

        let config = std::mem::take(&mut spec.tuning.config);
        spec.tuning = edited.tuning.clone();
        spec.tuning.config = config;
    },
    |spec, edited| spec.capacity = edited.capacity.clone(),
    |spec, edited| spec.default_user_quotas.clone_from(&edited.default_user_quotas),
    |spec, edited| spec.services = edited.services.clone(),
    |spec, edited| spec.logging = edited.logging.clone(),
    |spec, edited| spec.monitoring = edited.monitoring.clone(),
];

/// Returns `spec` with each setting of `edited` with which it stays valid.
pub fn with_valid_settings(
    mut spec: ProductionKafkaSpec,
    edited: &ProductionKafkaSpec,
    is_valid: impl Fn(&ProductionKafkaSpec) -> bool,
) -> ProductionKafkaSpec {
    let keys = spec.tuning.config.keys().chain(edited.tuning.config.keys());
    let keys: BTreeSet<String> = keys.map(|key| main_key(key).to_owned()).collect();

    let mut shortening = Vec::new();
    let mut has_invalid_setting = false;
    for key in keys {
        let candidate = with_setting(&spec, edited, &key);
        if candidate.tuning.config == spec.tuning.config {
            continue;
        }

        if brokers_keep_less(&candidate.tuning.config, &spec.tuning.config) {
            shortening.push(key);
        } else if is_valid(&candidate) {
            spec = candidate;
        } else {
            has_invalid_setting = true;
        }
    }

    // The invalid setting may be a misspelt one that was meant to keep those records.
    if has_invalid_setting {
        return spec;
    }
    for key in shortening {
        let candidate = with_setting(&spec, edited, &key);
        if is_valid(&candidate) {
            spec = candidate;
        }
    }
    spec
}

/// Whether Kafka can go from the settings of one spec to those of the other without a restart.
pub fn changes_only_dynamic_settings(before: &ProductionKafkaSpec, after: &ProductionKafkaSpec) -> bool {
    let Some(version) = KafkaVersion::release(&before.version) else {
        return false;
    };

    let keys = before.tuning.config.keys().chain(after.tuning.config.keys());
    let mut changed = keys.filter(|key| before.tuning.config.get(*key) != after.tuning.config.get(*key));
    changed.all(|key| is_dynamic(main_key(key), version))
}

/// `log.retention.hours` and `log.retention.ms` are one setting.
fn main_key(key: &str) -> &str {
    let synonym = TIME_SYNONYMS.iter().find(|synonym| synonym.key == key);
    synonym.map_or(key, |synonym| synonym.in_milliseconds)
}

fn with_setting(spec: &ProductionKafkaSpec, edited: &ProductionKafkaSpec, setting: &str) -> ProductionKafkaSpec {
    let mut spec = spec.clone();
    spec.tuning.config.retain(|key, _| main_key(key) != setting);

    let written = edited.tuning.config.iter().filter(|(key, _)| main_key(key) == setting);
    spec.tuning
        .config
        .extend(written.map(|(key, value)| (key.clone(), value.clone())));
    spec
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::resource::valid_resource;

    fn spec(settings: &str) -> ProductionKafkaSpec {
        let pairs = settings.split_whitespace().map(|pair| pair.split_once('=').unwrap());
        let mut spec = valid_resource().spec;
        spec.tuning.config = pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
        spec
    }

    #[test]
    fn an_invalid_setting_holds_back_only_those_that_delete_records() {
        for (before, edited, expected) in [
            ("", "typo=1 log.retention.ms=-1", "log.retention.ms=-1"),
            ("", "typo=1 num.partitions=3", "num.partitions=3"),
            (
                "log.retention.hours=200",
                "typo=1 log.retention.ms=-1",
                "log.retention.ms=-1",
            ),
            (
                "log.retention.ms=-1",
                "typo=1 log.retention.ms=1",
                "log.retention.ms=-1",
            ),
            ("log.retention.ms=-1", "log.retention.ms=1", "log.retention.ms=1"),
        ] {
            let is_valid = |spec: &ProductionKafkaSpec| !spec.tuning.config.contains_key("typo");

            let merged = with_valid_settings(spec(before), &spec(edited), is_valid);

            assert_eq!(merged.tuning.config, spec(expected).tuning.config, "{edited}");
        }
    }
}
