//! What is probably wrong with `spec.tieredStorage`. It isn't rejected, because the operator can't be sure.

use super::edits;
use super::paths::{PATH, setting_path};
use crate::model::KafkaVersion;
use crate::model::state::observed_state::UploadedSegments;
use crate::model::tiered_storage::aiven_plugin;
use crate::model::validate::facts::ValidationFacts;
use crate::model::validate::findings::{Finding, Findings};
use crate::model::validate::pools;
use crate::model::validate::settings::broker_config;
use productionkafka_api::{ProductionKafkaSpec, TieredStorage};

const UPLOAD_THREADS: &str = "remote.log.manager.copier.thread.pool.size";
const DEFAULT_UPLOAD_THREADS: u64 = 10;

pub fn warnings(spec: &ProductionKafkaSpec, facts: &ValidationFacts) -> Vec<Finding> {
    let Some(storage) = &spec.tiered_storage else {
        return Vec::new();
    };

    let warnings = [
        blocked_download(spec, storage),
        known_failure(spec, storage),
        untested_edit(storage, facts),
        leftover_permission(storage, facts),
        small_heap(spec, storage, facts),
        other_metrics_domain(storage),
    ];
    warnings.into_iter().flatten().collect()
}

/// A NetworkPolicy of the user may allow the download.
fn blocked_download(spec: &ProductionKafkaSpec, storage: &TieredStorage) -> Option<Finding> {
    let has_no_egress = storage.egress.is_empty() && storage.service_account_name.is_none();

    (spec.security.network_policy.enabled && has_no_egress && !storage.plugin.archives.is_empty()).then(|| {
        let message = "is empty, so the NetworkPolicy lets brokers neither download the plugin nor reach the bucket: \
                       add a rule for their ports";
        Finding::warning("EgressMissing", format!("{PATH}.egress"), message)
    })
}

/// The spec doesn't say which version the plugin has, and a later one may work.
fn known_failure(spec: &ProductionKafkaSpec, storage: &TieredStorage) -> Option<Finding> {
    if storage.class_name != aiven_plugin::CLASS {
        return None;
    }

    let kafka = KafkaVersion::release(&spec.version)?;
    if !aiven_plugin::loads_on(kafka) {
        let message = format!(
            "Aiven's plugin 1.0.0 and 1.1.1 doesn't load on Kafka {kafka}, and a cluster that is created with \
             that version can't go back: write {}, unless your plugin supports it (docs/tiered-storage.md)",
            aiven_plugin::newest_kafka()?
        );
        return Some(Finding::warning("PluginIncompatible", "spec.version", message));
    }

    let heuristic = storage.config.get(aiven_plugin::COMPRESSION_HEURISTIC)?;
    (heuristic.trim().eq_ignore_ascii_case("true") && !aiven_plugin::has_compression_heuristic_on(kafka)).then(|| {
        Finding::warning(
            "PluginIncompatible",
            setting_path(aiven_plugin::COMPRESSION_HEURISTIC),
            format!("stops the uploads of Aiven's plugin 1.1.1 on Kafka {kafka}, without an error: remove it"),
        )
    })
}

fn untested_edit(storage: &TieredStorage, facts: &ValidationFacts) -> Option<Finding> {
    if let Some(key) = edits::risky_changes(storage, facts).first() {
        let message = "has changed, so uploaded segments that need the old value become unreadable";
        return Some(Finding::warning("StorageChangeUntested", setting_path(key), message));
    }

    let before = edits::accepted(facts)?;
    let has_changed =
        before.config != storage.config || before.class_name != storage.class_name || before.plugin != storage.plugin;

    (has_changed && edits::uploaded(facts) == UploadedSegments::AlsoLocal).then(|| {
        let message = "this edit is untested, because Kafka reads no uploaded segment that is still on the volumes: make \
                       sure that the plugin finds the same objects as before";
        Finding::warning("StorageChangeUntested", PATH, message)
    })
}

fn leftover_permission(storage: &TieredStorage, facts: &ValidationFacts) -> Option<Finding> {
    let before = edits::accepted(facts)?;
    let key = storage
        .allowed_changes
        .iter()
        .find(|key| before.allowed_changes.contains(key))?;

    Some(Finding::warning(
        "StorageChangeAllowed",
        format!("{PATH}.allowedChanges"),
        format!("any edit may still change {key}: remove it from the list"),
    ))
}

/// All upload threads are busy after an outage of the bucket, and on all brokers at once.
fn small_heap(spec: &ProductionKafkaSpec, storage: &TieredStorage, facts: &ValidationFacts) -> Option<Finding> {
    if storage.class_name != aiven_plugin::CLASS || !storage.config.contains_key(aiven_plugin::BUCKET) {
        return None;
    }

    let number = |value: Option<&String>| value?.trim().parse::<u64>().ok();
    let config = broker_config::of_user(spec, &mut Findings::default());
    let threads = number(config.get(UPLOAD_THREADS)).unwrap_or(DEFAULT_UPLOAD_THREADS);
    let part = number(storage.config.get(aiven_plugin::PART_SIZE)).unwrap_or(aiven_plugin::DEFAULT_PART_BYTES);
    let buffers_mib = threads.saturating_mul(part) >> 20;

    let pools = pools::check(spec, facts, &mut Findings::default());
    let pool = pools
        .iter()
        .find(|pool| pool.roles.broker && pool.heap_mib / 2 < buffers_mib)?;
    let message = format!(
        "{threads} uploads at once take {buffers_mib} of its {} MiB of heap, so a backlog can crash its brokers: give it \
         more memory, or lower {UPLOAD_THREADS} in tuning.config",
        pool.heap_mib
    );
    let path = format!("spec.nodePools[{}]", pool.name);
    Some(Finding::warning("PluginHeapTooSmall", path, message))
}

fn other_metrics_domain(storage: &TieredStorage) -> Option<Finding> {
    let domain = storage.metrics_domain.as_deref()?;
    let expected = aiven_plugin::METRICS_DOMAIN;
    let overlaps = domain.starts_with(expected) || expected.starts_with(domain);

    (storage.class_name == aiven_plugin::CLASS && !overlaps).then(|| {
        let message = format!("Aiven's plugin has no metrics in {domain}: write {expected}");
        Finding::warning("PluginMetricsMissing", format!("{PATH}.metricsDomain"), message)
    })
}
