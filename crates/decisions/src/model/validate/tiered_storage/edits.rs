//! Rejects edits that would delete uploaded records, or make them unreadable.

use super::paths::{PATH, setting_path};
use crate::model::state::observed_state::{TieredStorageState, UploadedSegments};
use crate::model::tiered_storage::aiven_plugin::KEY_PAIRS;
use crate::model::validate::facts::ValidationFacts;
use crate::model::validate::findings::Findings;
use productionkafka_api::TieredStorage;
use std::collections::BTreeSet;

/// Ends of the keys that say where and how a plugin stores its objects.
const LOCATION_KEYS: [&str; 9] = [
    "prefix",
    "bucket",
    "bucket.name",
    "container",
    "container.name",
    "account.name",
    "backend.class",
    "storage.root",
    "segment.format",
];

fn state(facts: &ValidationFacts) -> Option<&TieredStorageState> {
    facts.state.as_ref()?.observed.tiered_storage.as_ref()
}

/// Until the operator has asked the brokers, any tiered topic may have uploaded segments.
pub(super) fn uploaded(facts: &ValidationFacts) -> UploadedSegments {
    match state(facts) {
        Some(tiered) if tiered.topic.is_some() => tiered.uploaded.unwrap_or(UploadedSegments::AlsoLocal),
        _ => UploadedSegments::Nothing,
    }
}

pub(super) fn accepted(facts: &ValidationFacts) -> Option<&TieredStorage> {
    facts.accepted.as_ref()?.spec.tiered_storage.as_ref()
}

/// Kafka uploads each segment once, and later deletes its local copy without looking into the bucket.
pub(super) fn check_location(storage: &TieredStorage, facts: &ValidationFacts, findings: &mut Findings) {
    for key in risky_changes(storage, facts) {
        // The accepted spec counts too, so that the commit with an allowed change can be reverted.
        let mut specs = accepted(facts).into_iter().chain([storage]);
        if !specs.any(|spec| spec.allowed_changes.contains(key)) {
            findings.add(
                setting_path(key),
                format!(
                    "has changed, which makes any uploaded segments unreadable: revert it, or if no segment needs the old \
                     value, add {key} to tieredStorage.allowedChanges (docs/tiered-storage.md)"
                ),
            );
        }
    }
}

/// The keys whose accepted value uploaded segments depend on, and which the edit changes.
pub(super) fn risky_changes<'a>(storage: &'a TieredStorage, facts: &'a ValidationFacts) -> BTreeSet<&'a String> {
    let Some(before) = accepted(facts) else {
        return BTreeSet::new();
    };
    // No observation can tell that the bucket is still empty at the last restart, so every cluster counts that may upload.
    if state(facts).is_none() {
        return BTreeSet::new();
    }

    let value = |spec: &'a TieredStorage, key: &str| spec.config.get(key).map_or("", |value| value.trim());
    let keys = before.config.keys().chain(storage.config.keys());
    keys.filter(|key| is_risky(key, value(before, key), value(storage, key)))
        .collect()
}

fn is_risky(key: &str, old: &str, new: &str) -> bool {
    match key {
        KEY_PAIRS => {
            let kept: BTreeSet<&str> = new.split(',').map(str::trim).chain([""]).collect();
            old.split(',').any(|pair| !kept.contains(pair.trim()))
        }
        "encryption.enabled" => old.eq_ignore_ascii_case("true") && !new.eq_ignore_ascii_case("true"),
        _ => old != new && LOCATION_KEYS.iter().any(|end| key.ends_with(end)),
    }
}

pub(super) fn check_removal(facts: &ValidationFacts, findings: &mut Findings) {
    if let Some(topic) = state(facts).and_then(|tiered| tiered.topic.as_ref()) {
        findings.add(
            PATH,
            format!(
                "is missing, but topic {topic} is tiered, and no broker would start: restore it, and first switch off \
                 tiering for each topic (docs/tiered-storage.md)"
            ),
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_is_risky_if_old_objects_are_no_longer_found_or_decrypted() {
        for (key, old, new, expected) in [
            ("key.prefix", "a/", "b/", true),
            ("key.prefix", "", "b/", true),
            ("key.prefix.mask", "", "true", false),
            ("storage.s3.bucket.name", "a", "b", true),
            ("chunk.size", "1", "2", false),
            (KEY_PAIRS, "a,b", "b", true),
            (KEY_PAIRS, "a,b", "c, b, a", false),
            (KEY_PAIRS, "", "a", false),
            ("encryption.enabled", "true", "", true),
            ("encryption.enabled", "", "true", false),
        ] {
            assert_eq!(is_risky(key, old, new), expected, "{key}: {old} to {new}");
        }
    }
}
