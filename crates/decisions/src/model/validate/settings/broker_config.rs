//! Checks the broker settings in the spec. Users can't set what the operator owns, what loads code, or what weakens
//! the cluster.

use crate::model::Pool;
use crate::model::settings::broker_keys;
use crate::model::settings::broker_tuning::{self, BrokerSize};
use crate::model::settings::config_values::{TIME_SYNONYMS, is_same};
use crate::model::settings::properties::Key;
use crate::model::validate::findings::Findings;
use productionkafka_api::ProductionKafkaSpec;
use productionkafka_api::forbidden_settings::{
    CONSTANTS, MIN_IN_SYNC_REPLICAS, OWNED_PREFIXES, REPLICA_SELECTOR, REPLICATION_FACTOR, field_of,
};
use std::collections::BTreeMap;

/// Returns the settings of the profile, overridden by those of the user.
pub fn check(spec: &ProductionKafkaSpec, pools: &[Pool], findings: &mut Findings) -> BTreeMap<String, String> {
    let tuning = &spec.tuning;
    let user_settings = of_user(spec, findings);
    for (key, value) in &user_settings {
        if let Some(message) = problem(key, value, tuning.flush.acknowledge_cost) {
            let chosen = of_operator(spec, key).map(|chosen| format!(" (the operator sets {chosen}, not {value:.40})"));
            findings.add(
                format!("spec.tuning.config[{key}]"),
                message + &chosen.unwrap_or_default(),
            );
        }
    }

    let size = BrokerSize {
        cores: cores(pools),
        flushes: tuning.flush.acknowledge_cost,
    };
    let mut settings = broker_tuning::broker_settings(tuning.profile, size);
    settings.extend(user_settings);
    settings
}

/// The user's settings with times in milliseconds, and without those that only repeat what the operator sets.
pub fn of_user(spec: &ProductionKafkaSpec, findings: &mut Findings) -> BTreeMap<String, String> {
    let mut settings = spec.tuning.config.clone();
    settings.retain(|key, value| !of_operator(spec, key).is_some_and(|chosen| is_same(&chosen, value)));

    for synonym in &TIME_SYNONYMS {
        let Some(value) = settings.remove(synonym.key) else {
            continue;
        };
        let path = format!("spec.tuning.config[{}]", synonym.key);
        let Some(converted) = synonym.convert(&value).map(|converted| converted.to_string()) else {
            findings.add(
                path,
                format!("{value:?} isn't what Kafka takes: write a whole number from 1 on"),
            );
            continue;
        };

        let key = synonym.in_milliseconds;
        let set = settings.entry(key.to_owned()).or_insert_with(|| converted.clone());
        if !is_same(set, &converted) {
            findings.add(
                path,
                format!("means {key}={converted}, but another setting says {set}: remove one of them"),
            );
        }
    }

    settings
}

/// The value that the operator gives to this key on every broker.
fn of_operator(spec: &ProductionKafkaSpec, key: &str) -> Option<String> {
    let availability = &spec.high_availability;
    match field_of(key) {
        Some(REPLICATION_FACTOR) => Some(availability.replication_factor.to_string()),
        Some(MIN_IN_SYNC_REPLICAS) => Some(availability.min_in_sync_replicas.to_string()),
        _ if key == "auto.create.topics.enable" => Some(spec.security.auto_create_topics.is_some().to_string()),
        _ => {
            let replica_selector = availability.rack.is_some().then_some(REPLICA_SELECTOR);
            let mut known = CONSTANTS.into_iter().chain(replica_selector);
            known.find(|(name, _)| *name == key).map(|(_, value)| value.to_owned())
        }
    }
}

/// CPU cores of the smallest broker.
fn cores(pools: &[Pool]) -> u64 {
    let brokers = pools.iter().filter(|pool| pool.roles.broker);
    brokers.map(Pool::cores).min().unwrap_or_default()
}

/// Why users may not set this key or value, whatever Kafka allows.
pub fn problem(key: &str, value: &str, flush_acknowledged: bool) -> Option<String> {
    if let Err(invalid) = Key::parse(key) {
        return Some(invalid.message().into());
    }
    if key != key.to_ascii_lowercase() {
        return Some("isn't a Kafka key: write it in lower case".into());
    }
    if value.len() > 4096 || value.contains(['\n', '\r', '\0']) || value.contains("${") {
        return Some("its value has a line break, a ${…} reference or more than 4096 characters".into());
    }

    if let Some(field) = field_of(key) {
        return Some(format!("is set by the operator: use {field}"));
    }
    if OWNED_PREFIXES.iter().any(|prefix| key.starts_with(prefix)) {
        let owned = "belongs to the operator: it follows from listeners, nodePools and security";
        return broker_keys::removal(key).or_else(|| Some(owned.into()));
    }

    if key.contains(".class")
        || key.ends_with("reporters")
        || key.ends_with("interceptors")
        || key.starts_with("plugin.")
    {
        return Some("loads code into the broker, which isn't allowed: remove it".into());
    }
    if key.contains("password") || key.contains("secret") {
        return Some("is a secret, and configuration can be read by all who can read ConfigMaps: remove it".into());
    }
    if key.starts_with("unstable.") {
        return Some("lets in metadata that no released Kafka can read: remove it".into());
    }

    // The scheduler's interval alone has the same effect as log.flush.interval.ms.
    let is_flush_setting = key.starts_with("log.flush.interval") || key.starts_with("log.flush.scheduler");
    if is_flush_setting && !flush_acknowledged {
        return Some(
            "each flush blocks appends to its partition while replication already keeps acknowledged writes: \
             remove it, or set tuning.flush.acknowledgeCost"
                .into(),
        );
    }

    None
}
