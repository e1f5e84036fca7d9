//! Checks the plugin's settings in `spec.tieredStorage.config`.

use super::paths::{PATH, setting_path};
use crate::model::connect::SecretReference;
use crate::model::quantities;
use crate::model::settings::properties::Key;
use crate::model::tiered_storage::{CACHE_DIRECTORY, PLUGIN_PREFIX, aiven_plugin};
use crate::model::validate::facts::ValidationFacts;
use crate::model::validate::findings::Findings;
use productionkafka_api::TieredStorage;
use std::ops::RangeInclusive;

const CACHE_BYTES: RangeInclusive<u64> = 1 << 20..=64 << 40;
/// Parts of the keys whose values are secret.
const SECRET_WORDS: [&str; 7] = [
    "password",
    "secret",
    "account.key",
    "connection.string",
    "sas.token",
    "session.token",
    "credentials.json",
];

pub(super) fn syntax_problem(key: &str, value: &str) -> Option<&'static str> {
    let in_file = format!("{PLUGIN_PREFIX}{key}");
    if let Err(invalid) = Key::parse(key).and(Key::parse(&in_file)) {
        return Some(invalid.message());
    }
    if key.starts_with(PLUGIN_PREFIX) {
        return Some("begins with rsm.config., which the operator adds: remove that prefix");
    }

    (value.matches("${").count() > SecretReference::all(value).count())
        .then_some("names a config provider that the brokers don't have: use ${secret:NAME:KEY}")
}

/// Why the setting could delete records, or leak a key.
pub(super) fn danger(key: &str, value: &str) -> Option<&'static str> {
    if has_kafka_logs(value) {
        return Some(
            "is a directory with Kafka's logs, and a plugin may empty it: set tieredStorage.cacheSize, and write \
             /var/lib/kafka/plugin-cache",
        );
    }

    let key = key.to_ascii_lowercase();
    let is_secret = SECRET_WORDS.iter().any(|word| key.contains(word));

    // A key in base64 can begin with a slash, too.
    let names_file = ["file", "path", "location"].iter().any(|end| key.ends_with(end));
    let is_path = value.starts_with("/etc/") || names_file && value.starts_with('/');
    let is_harmless = SecretReference::all(value).next().is_some() || is_path || value.parse::<bool>().is_ok();

    (is_secret && !is_harmless)
        .then_some("is a secret, and everyone who can read ConfigMaps would see it: use ${secret:NAME:KEY}")
}

pub(super) fn check_cache(storage: &TieredStorage, findings: &mut Findings) {
    let path = format!("{PATH}.cacheSize");
    let is_in_cache = |value: &String| value.trim().starts_with(CACHE_DIRECTORY);

    let Some(size) = &storage.cache_size else {
        if storage.config.values().any(is_in_cache) {
            findings.add(
                path,
                format!("is missing, so the brokers have no {CACHE_DIRECTORY}: set it, for example to 20Gi"),
            );
        }
        return;
    };
    let Some(bytes) = quantities::bytes(size).filter(|bytes| CACHE_BYTES.contains(bytes)) else {
        return findings.add(
            path,
            format!(
                "{} isn't a Kubernetes quantity between 1Mi and 64Ti: write a size such as 20Gi",
                size.0
            ),
        );
    };

    let directory = storage
        .config
        .get(aiven_plugin::CACHE_PATH)
        .filter(|value| is_in_cache(value));
    if directory.is_some_and(|directory| directory.trim().trim_end_matches('/') != CACHE_DIRECTORY) {
        findings.add(
            setting_path(aiven_plugin::CACHE_PATH),
            format!("doesn't exist in a new pod, and the plugin doesn't create it: write {CACHE_DIRECTORY}"),
        );
    }

    // The plugin removes chunks from its cache only after it has written new ones. -1 means no limit.
    let largest = bytes / 10 * 9;
    let fits = |value: &String| value.trim().parse::<u64>().is_ok_and(|wanted| wanted <= largest);
    if directory.is_some() && !storage.config.get(aiven_plugin::CACHE_SIZE).is_some_and(fits) {
        findings.add(
            setting_path(aiven_plugin::CACHE_SIZE),
            format!(
                "must be a number of bytes without a unit, and at most 90 % of tieredStorage.cacheSize, or Kubernetes could \
                 evict the brokers: write up to {largest}, or raise cacheSize"
            ),
        );
    }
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

pub(super) fn reference_problem(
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
            ("storage.azure.account.key", "/hunter2", "is a secret"),
            ("storage.secretKey", "hunter2", "is a secret"),
            ("bucket", "${env:BUCKET}", "config provider"),
            ("rsm.config.chunk.size", "1", "remove that prefix"),
            ("a\nsuper.users", "User:a", "isn't the name"),
            ("a=b", "c", "isn't the name"),
        ] {
            let problem = syntax_problem(key, value)
                .or_else(|| danger(key, value))
                .unwrap_or_default();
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
            assert_eq!(danger("fetch.chunk.cache.path", path).is_some(), is_rejected, "{path}");
        }
    }
}
