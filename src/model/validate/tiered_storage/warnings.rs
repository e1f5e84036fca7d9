//! What is probably wrong with `spec.tieredStorage`. It isn't rejected, because the operator can't be sure.

use super::edits;
use super::paths::{PATH, setting_path};
use crate::api::{ProductionKafkaSpec, TieredStorage};
use crate::model::observed_state::UploadedSegments;
use crate::model::validate::facts::ValidationFacts;
use crate::model::{KafkaVersion, aiven_plugin};

pub(crate) struct Warning {
    /// The reason of the event.
    pub reason: &'static str,
    /// It begins with the field.
    pub message: String,
}

pub(crate) fn tiered_storage_warnings(spec: &ProductionKafkaSpec, facts: &ValidationFacts) -> Vec<Warning> {
    let Some(storage) = &spec.tiered_storage else {
        return Vec::new();
    };
    let warning = |reason, message: Option<String>| message.map(|message| Warning { reason, message });

    let warnings = [
        warning("EgressMissing", blocked_download(spec, storage)),
        warning("PluginIncompatible", known_failure(spec, storage)),
        warning("PluginCacheTooSmall", cache_in_tmp(storage)),
        warning("StorageChangeUntested", untested_edit(storage, facts)),
    ];
    warnings.into_iter().flatten().collect()
}

/// A NetworkPolicy of the user may allow the download.
fn blocked_download(spec: &ProductionKafkaSpec, storage: &TieredStorage) -> Option<String> {
    let has_no_egress = storage.egress.is_empty() && storage.service_account_name.is_none();

    (spec.security.network_policy.enabled && has_no_egress && !storage.plugin.archives.is_empty()).then(|| {
        format!(
            "{PATH}.egress: is empty, so the NetworkPolicy lets brokers neither download the plugin nor reach the bucket: \
             add a rule for their ports"
        )
    })
}

/// The spec doesn't say which version the plugin has, and a later one may work.
fn known_failure(spec: &ProductionKafkaSpec, storage: &TieredStorage) -> Option<String> {
    if storage.class_name != aiven_plugin::CLASS {
        return None;
    }

    let kafka = KafkaVersion::release(&spec.version)?;
    if !aiven_plugin::loads_on(kafka) {
        return Some(format!(
            "spec.version: Aiven's plugin 1.0.0 and 1.1.1 doesn't load on Kafka {kafka}, and a cluster that is created with \
             that version can't go back: write {}, unless your plugin supports it (docs/tiered-storage.md)",
            aiven_plugin::newest_kafka()?
        ));
    }

    let heuristic = storage.config.get(aiven_plugin::COMPRESSION_HEURISTIC)?;
    (heuristic.trim().eq_ignore_ascii_case("true") && !aiven_plugin::has_compression_heuristic_on(kafka)).then(|| {
        format!(
            "{}: stops the uploads of Aiven's plugin 1.1.1 on Kafka {kafka}, without an error: remove it",
            setting_path(aiven_plugin::COMPRESSION_HEURISTIC)
        )
    })
}

fn cache_in_tmp(storage: &TieredStorage) -> Option<String> {
    let path = storage.config.get(aiven_plugin::CACHE_PATH)?;

    std::path::Path::new(path.trim()).starts_with("/tmp").then(|| {
        format!(
            "{}: Kubernetes evicts a broker with more than 256Mi in /tmp: set tieredStorage.cacheSize, and write \
             /var/lib/kafka/plugin-cache",
            setting_path(aiven_plugin::CACHE_PATH)
        )
    })
}

fn untested_edit(storage: &TieredStorage, facts: &ValidationFacts) -> Option<String> {
    if let Some(key) = edits::risky_changes(storage, facts).first() {
        return Some(format!(
            "{}: has changed, so uploaded segments that need the old value become unreadable",
            setting_path(key)
        ));
    }

    let before = edits::accepted(facts)?;
    let has_changed =
        before.config != storage.config || before.class_name != storage.class_name || before.plugin != storage.plugin;

    (has_changed && edits::uploaded(facts) == UploadedSegments::AlsoLocal).then(|| {
        format!(
            "{PATH}: this edit is untested, because Kafka reads no uploaded segment that is still on the volumes: make sure \
             that the plugin finds the same objects as before"
        )
    })
}
