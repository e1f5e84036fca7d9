//! Rules that a spec may break although it was accepted and stored, because they came later. They apply to every resource.
//! Only the stored spec is exempt, or the operator would stop managing such a cluster instead of reporting it.

use crate::model::settings::{broker_keys, setting_bounds};
use crate::model::validate::findings::Findings;
use crate::model::validate::pods::{image, objects, sizes};
use crate::model::validate::settings::{broker_config, classes, jvm};
use crate::model::validate::tiered_storage;
use crate::model::{KafkaVersion, quantities};
use productionkafka_api::{ProductionKafkaSpec, Workload};

pub fn check(spec: &ProductionKafkaSpec, version: Option<KafkaVersion>, findings: &mut Findings) {
    image::check(spec.image.as_deref(), findings);
    for pool in &spec.node_pools {
        objects::pool(pool, findings);
        sizes::pool(pool, findings);
        sizes::local_storage(pool, spec.tiered_storage.as_ref(), findings);
    }
    for listener in &spec.listeners {
        objects::listener(listener, findings);
    }
    objects::monitoring(&spec.monitoring, findings);
    tiered_storage::check_later_rules(spec, findings);
    findings.0.extend(crate::model::stars::of_cluster(spec).errors.0);

    if let Some(version) = version {
        settings(spec, version, findings);
    }
    if spec.capacity.workload.as_ref().is_some_and(is_beyond_counting) {
        findings.add(
            "spec.capacity.workload",
            "is more than can be counted: correct messagesPerSecond, messageBytes or retention",
        );
    }

    for option in &spec.tuning.jvm.options {
        self::option(option, findings);
    }

    let reauthentication = spec.tuning.config.get("connections.max.reauth.ms");
    if reauthentication.is_some_and(|value| never_ends(value)) {
        findings.add(
            "spec.tuning.config[connections.max.reauth.ms]",
            "keeps users connected whose password was taken away: write milliseconds up to a day, such as 3600000",
        );
    }
}

/// Checks keys and values against Kafka's own definitions. Settings that users may never change are reported by
/// `broker_config` instead.
fn settings(spec: &ProductionKafkaSpec, version: KafkaVersion, findings: &mut Findings) {
    let flushes = spec.tuning.flush.acknowledge_cost;
    let config = broker_config::of_user(spec, &mut Findings::default());
    for (key, value) in &config {
        if broker_config::problem(key, value, flushes).is_none()
            && let Some(problem) = broker_keys::problem(key, value, version).or_else(|| classes::problem(key, value))
        {
            findings.add(format!("spec.tuning.config[{key}]"), problem);
        }
    }

    for conflict in setting_bounds::of_broker(&config, version) {
        findings.add(format!("spec.tuning.config[{}]", conflict.key), conflict.message);
    }
}

/// Whether ten copies of all stored records have more than 2⁶⁴ bytes.
fn is_beyond_counting(workload: &Workload) -> bool {
    let rate = u128::try_from(workload.messages_per_second).unwrap_or_default();
    let bytes = quantities::bytes(&workload.message_bytes).map_or(0, u128::from);
    let seconds = quantities::duration(&workload.retention).map_or(0, |retention| u128::from(retention.as_secs()));
    let total = rate.saturating_mul(bytes).saturating_mul(seconds).saturating_mul(10);
    total > u128::from(u64::MAX)
}

/// Whether connections would last more than a day. Kafka takes 0 and less for no limit. Text that isn't a number is
/// reported elsewhere.
fn never_ends(milliseconds: &str) -> bool {
    let value = milliseconds.trim().parse::<i64>();
    value.is_ok_and(|value| !(1..=86_400_000).contains(&value))
}

fn option(option: &str, findings: &mut Findings) {
    if jvm::is_secret(option) {
        let name = option.split('=').next().unwrap_or_default();
        findings.add(format!("spec.tuning.jvm.options[{name}]"), jvm::SECRET);
    } else if let Some(message) = jvm::unknown(option) {
        findings.add(format!("spec.tuning.jvm.options[{option}]"), message);
    }
}
