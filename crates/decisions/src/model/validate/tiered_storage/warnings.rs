//! What is probably wrong with `spec.tieredStorage`. It isn't rejected, because the operator can't be sure.

use super::edits;
use super::paths::{PATH, setting_path};
use crate::model::KafkaVersion;
use crate::model::state::observed_state::UploadedSegments;
use crate::model::tiered_storage::aiven_plugin;
use crate::model::validate::facts::ValidationFacts;
use crate::model::validate::findings::{Findings, Warning};
use crate::model::validate::pools;
use crate::model::validate::settings::broker_config;
use productionkafka_api::{ProductionKafkaSpec, TieredStorage};

const UPLOAD_THREADS: &str = "remote.log.manager.copier.thread.pool.size";
const DEFAULT_UPLOAD_THREADS: u64 = 10;

pub fn warnings(spec: &ProductionKafkaSpec, facts: &ValidationFacts) -> Vec<Warning> {
    let Some(storage) = &spec.tiered_storage else {
        return Vec::new();
    };
    let warning = |reason, message: Option<String>| message.map(|message| Warning { reason, message });

    let warnings = [
        warning("EgressMissing", blocked_download(spec, storage)),
        warning("PluginIncompatible", known_failure(spec, storage)),
        warning("StorageChangeUntested", untested_edit(storage, facts)),
        warning("StorageChangeAllowed", leftover_permission(storage, facts)),
        warning("PluginHeapTooSmall", small_heap(spec, storage, facts)),
        warning("PluginMetricsMissing", other_metrics_domain(storage)),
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

fn leftover_permission(storage: &TieredStorage, facts: &ValidationFacts) -> Option<String> {
    let before = edits::accepted(facts)?;
    let key = storage
        .allowed_changes
        .iter()
        .find(|key| before.allowed_changes.contains(key))?;

    Some(format!(
        "{PATH}.allowedChanges: any edit may still change {key}: remove it from the list"
    ))
}

/// All upload threads are busy after an outage of the bucket, and on all brokers at once.
fn small_heap(spec: &ProductionKafkaSpec, storage: &TieredStorage, facts: &ValidationFacts) -> Option<String> {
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
    Some(format!(
        "spec.nodePools[{}]: {threads} uploads at once take {buffers_mib} of its {} MiB of heap, so a backlog can crash its \
         brokers: give it more memory, or lower {UPLOAD_THREADS} in tuning.config",
        pool.name, pool.heap_mib
    ))
}

fn other_metrics_domain(storage: &TieredStorage) -> Option<String> {
    let domain = storage.metrics_domain.as_deref()?;
    let expected = aiven_plugin::METRICS_DOMAIN;
    let overlaps = domain.starts_with(expected) || expected.starts_with(domain);

    (storage.class_name == aiven_plugin::CLASS && !overlaps)
        .then(|| format!("{PATH}.metricsDomain: Aiven's plugin has no metrics in {domain}: write {expected}"))
}
