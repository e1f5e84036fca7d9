//! Checks `spec.tieredStorage`, as far as that is possible without the plugin.

use super::facts::ValidationFacts;
use super::findings::Findings;
use super::{broker_config, objects, workers};
use crate::api::{Plugin, ProductionKafkaSpec, TieredStorage};
use crate::model::connect::SecretReference;
use crate::model::tiered_storage::{PLUGIN_PREFIX, RETENTION_SETTINGS, VOLUME_PREFIX};
use std::collections::BTreeMap;

const PATH: &str = "spec.tieredStorage";
const LONGEST_KEY: usize = 200;

pub fn check(spec: &ProductionKafkaSpec, facts: &ValidationFacts, findings: &mut Findings) {
    let Some(storage) = &spec.tiered_storage else {
        return check_removal(facts, findings);
    };

    check_removed_retention(spec, facts, findings);

    if !spec.monitoring.jmx_exporter {
        findings.add(
            "spec.monitoring.jmxExporter",
            "is needed with tieredStorage, because only the brokers' metrics show failed uploads: set it to true",
        );
    }

    workers::plugin_source(&Plugin::from(&storage.plugin), &format!("{PATH}.plugin"), findings);
    objects::selectors(&storage.egress, &format!("{PATH}.egress"), findings);
    for name in &storage.secrets {
        if spec.security.tls.has_ca_in(name) {
            findings.add(
                format!("{PATH}.secrets"),
                format!("Secret {name} has the key of a CA of this cluster: name another one"),
            );
        }
        workers::mounted_secret(name, &format!("{PATH}.secrets"), facts, findings);
    }

    for (key, value) in &storage.config {
        let path = format!("{PATH}.config[{key:.LONGEST_KEY$}]");
        if let Some(problem) = setting_problem(key, value) {
            findings.add(&path, problem);
        }
        for reference in SecretReference::all(value) {
            if let Some(problem) = reference_problem(reference, storage, facts) {
                findings.add(&path, problem);
            }
        }
    }

    for pool in &spec.node_pools {
        for volume in pool
            .template
            .volumes
            .iter()
            .filter(|volume| volume.name.starts_with(VOLUME_PREFIX))
        {
            findings.add(
                format!("spec.nodePools[{}].template.volumes[{}]", pool.name, volume.name),
                "has a name that the operator uses with tieredStorage: choose another",
            );
        }
    }
}

/// It's only a warning, because a NetworkPolicy of the user may allow the download.
pub(crate) fn blocked_download(spec: &ProductionKafkaSpec) -> Option<&'static str> {
    let storage = spec.tiered_storage.as_ref()?;
    let has_no_egress = storage.egress.is_empty() && storage.service_account_name.is_none();

    (spec.security.network_policy.enabled && has_no_egress && !storage.plugin.archives.is_empty()).then_some(
        "spec.tieredStorage.egress is empty, so the NetworkPolicy lets brokers neither download the plugin nor reach the \
         bucket: add a rule for their ports",
    )
}

/// After Kafka's default of 500 ms, a read from the bucket ends with neither records nor an error.
pub fn add_defaults(spec: &ProductionKafkaSpec, config: &mut BTreeMap<String, String>) {
    if spec.tiered_storage.is_some() {
        config
            .entry("remote.fetch.max.wait.ms".to_owned())
            .or_insert_with(|| "5000".to_owned());
    }
}

fn check_removal(facts: &ValidationFacts, findings: &mut Findings) {
    let tiered = facts
        .state
        .as_ref()
        .and_then(|state| state.observed.tiered_storage.as_ref());
    if let Some(topic) = tiered.and_then(|tiered| tiered.topic.as_ref()) {
        findings.add(
            PATH,
            format!(
                "is missing, but topic {topic} is tiered, and no broker would start: restore it, and first switch off \
                 tiering for each topic (docs/tiered-storage.md)"
            ),
        );
    }
}

/// Kafka applies its default at once, and deletes the older segments from the bucket within a minute.
fn check_removed_retention(spec: &ProductionKafkaSpec, facts: &ValidationFacts, findings: &mut Findings) {
    let Some(accepted) = &facts.accepted else { return };
    let Some(tiered) = facts
        .state
        .as_ref()
        .and_then(|state| state.observed.tiered_storage.as_ref())
    else {
        return;
    };

    // These have `log.retention.hours` and `log.retention.minutes` as `log.retention.ms`.
    let before = broker_config::of_user(&accepted.spec, &mut Findings::default());
    let after = broker_config::of_user(spec, &mut Findings::default());

    for setting in &RETENTION_SETTINGS {
        let key = setting.broker_key;
        let is_removed = before.get(key).is_some_and(|value| (setting.keeps_more)(value)) && !after.contains_key(key);

        // Until the operator has read the topics' settings, any tiered topic may inherit the value.
        let topic = match &tiered.inheriting {
            Some(inheriting) => inheriting.get(key),
            None => tiered.topic.as_ref(),
        };

        if is_removed && let Some(topic) = topic {
            findings.add(
                format!("spec.tuning.config[{key}]"),
                format!(
                    "is missing, so Kafka's default of {} would delete records of the tiered topic {topic} in the \
                     bucket: restore the line, write the value that you want, or first give each tiered topic its own {}",
                    setting.default, setting.topic_key
                ),
            );
        }
    }
}

fn setting_problem(key: &str, value: &str) -> Option<&'static str> {
    let is_allowed = |character: char| character.is_ascii_alphanumeric() || "._-".contains(character);
    if key.is_empty() || key.len() > LONGEST_KEY || !key.chars().all(is_allowed) {
        return Some("isn't the name of a setting: use up to 200 letters, digits, '.', '_' and '-'");
    }
    if key.starts_with(PLUGIN_PREFIX) {
        return Some("begins with rsm.config., which the operator adds: remove that prefix");
    }

    if has_kafka_logs(value) {
        return Some(
            "is a directory with Kafka's logs, and a plugin may empty it: use an emptyDir of the pool's template",
        );
    }

    let references = SecretReference::all(value).count();
    if value.matches("${").count() > references {
        return Some("names a config provider that the brokers don't have: use ${secret:NAME:KEY}");
    }

    let is_secret = [
        "password",
        "secret",
        "account.key",
        "connection.string",
        "sas.token",
        "session.token",
        "credentials.json",
    ]
    .iter()
    .any(|word| key.contains(word));
    let is_harmless = references > 0 || value.starts_with('/') || value.parse::<bool>().is_ok();
    (is_secret && !is_harmless)
        .then_some("is a secret, and everyone who can read ConfigMaps would see it: use ${secret:NAME:KEY}")
}

/// Whether a path is a log directory, is in one, or contains one. Aiven's plugin empties its cache directory at each start.
fn has_kafka_logs(value: &str) -> bool {
    let mut parts = Vec::new();
    for part in value.trim().split('/') {
        match part {
            "" | "." => {}
            ".." => {
                parts.pop();
            }
            name => parts.push(name),
        }
    }

    value.trim().starts_with('/')
        && match parts.as_slice() {
            ["var"] | ["var", "lib"] | ["var", "lib", "kafka"] => true,
            ["var", "lib", "kafka", volume] | ["var", "lib", "kafka", volume, "kafka-log", ..] => {
                volume.starts_with("data-")
            }
            _ => false,
        }
}

fn reference_problem(
    reference: Option<SecretReference<'_>>,
    storage: &TieredStorage,
    facts: &ValidationFacts,
) -> Option<String> {
    let Some(SecretReference { secret, key }) = reference else {
        return Some("has an incomplete reference to a Secret: write ${secret:NAME:KEY}".to_owned());
    };
    if storage.secrets.iter().all(|listed| listed != secret) {
        return Some(format!("Secret {secret} isn't in {PATH}.secrets: add it there"));
    }

    let keys = facts.secrets.as_ref()?.get(secret)?;
    (!keys.contains(key)).then(|| format!("Secret {secret} has no key {key}: add it"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_that_would_leak_or_not_arrive_are_rejected() {
        for (key, value, expected) in [
            ("chunk.size", "4194304", ""),
            ("storage.aws.secret.access.key", "${secret:tier:key}", ""),
            ("secret.file", "/etc/kafka/tiered-storage/secrets/tier/key", ""),
            ("storage.aws.secret.access.key", "hunter2", "is a secret"),
            ("storage.azure.account.key", "hunter2", "is a secret"),
            ("bucket", "${env:BUCKET}", "config provider"),
            ("rsm.config.chunk.size", "1", "remove that prefix"),
            ("a\nsuper.users", "User:a", "isn't the name"),
            ("a=b", "c", "isn't the name"),
        ] {
            let problem = setting_problem(key, value).unwrap_or_default();
            assert!(problem.contains(expected), "{key}: {problem}");
            assert_eq!(problem.is_empty(), expected.is_empty(), "{key}: {problem}");
        }
    }

    #[test]
    fn no_setting_names_a_directory_with_logs() {
        for (path, is_rejected) in [
            ("/var/lib/kafka/data-0", true),
            ("/var/lib/kafka//data-1/kafka-log/", true),
            ("/var/lib/kafka/data-0/cache/..", true),
            ("/var/lib/kafka", true),
            ("/var/lib/kafka/data-0/cache", false),
            ("/cache", false),
            ("var", false),
        ] {
            assert_eq!(
                super::setting_problem("fetch.chunk.cache.path", path).is_some(),
                is_rejected,
                "{path}"
            );
        }
    }
}
