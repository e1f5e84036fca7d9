//! Checks the workload, the limits of a broker and the thresholds, and converts them to numbers.

use super::findings::Findings;
use crate::model::quantities;
use crate::model::tiered_storage::DEFAULT_LOCAL_RETENTION;
use crate::model::workload::{BrokerLimits, TieredShare, Workload};
use productionkafka_api::{ProductionKafkaSpec, Quantity, Thresholds, Workload as Stated};
use std::time::Duration;

/// Default headroom in percent.
const DEFAULT_HEADROOM: u64 = 20;

pub fn check(spec: &ProductionKafkaSpec, findings: &mut Findings) -> (Option<Workload>, BrokerLimits) {
    let capacity = &spec.capacity;
    let workload = capacity.workload.as_ref();
    let tiered = workload.and_then(|stated| tiered_share(stated, spec, findings));
    let workload = workload.and_then(|stated| workload_of(stated, tiered, findings));

    let mut rate = |name: &str, quantity: &Option<Quantity>| {
        positive(&format!("spec.capacity.broker.{name}"), quantity.as_ref(), findings)
    };
    let limits = BrokerLimits {
        disk: rate("diskThroughput", &capacity.broker.disk_throughput),
        network: rate("networkThroughput", &capacity.broker.network_throughput),
    };

    check_threshold_order(&spec.monitoring.thresholds, findings);
    (workload, limits)
}

fn tiered_share(stated: &Stated, spec: &ProductionKafkaSpec, findings: &mut Findings) -> Option<TieredShare> {
    const PATH: &str = "spec.capacity.workload.tiered";

    let Some(percent) = percent(stated.tiered.as_deref()?).filter(|percent| *percent <= 100) else {
        findings.add(PATH, "isn't a percentage up to 100: write for example 80%");
        return None;
    };
    if percent == 0 {
        return None;
    }

    let milliseconds = spec
        .tuning
        .config
        .get(DEFAULT_LOCAL_RETENTION)
        .filter(|_| spec.tiered_storage.is_some());
    let Some(milliseconds) = milliseconds.and_then(|text| text.trim().parse().ok()) else {
        findings.add(
            PATH,
            format!("needs spec.tieredStorage, and {DEFAULT_LOCAL_RETENTION} in spec.tuning.config: set both"),
        );
        return None;
    };

    Some(TieredShare {
        percent,
        local_retention: Duration::from_millis(milliseconds),
    })
}

fn workload_of(stated: &Stated, tiered: Option<TieredShare>, findings: &mut Findings) -> Option<Workload> {
    let path = |name: &str| format!("spec.capacity.workload.{name}");
    let message_bytes = positive(&path("messageBytes"), Some(&stated.message_bytes), findings);

    let retention = quantities::duration(&stated.retention).filter(|retention| !retention.is_zero());
    if retention.is_none() {
        findings.add(path("retention"), "isn't a duration above zero: write for example 7d");
    }

    let producer = stated.producer_partition_throughput.as_ref();
    let producer_partition = positive(&path("producerPartitionThroughput"), producer, findings);
    let consumer = stated.consumer_partition_throughput.as_ref();
    let consumer_partition = positive(&path("consumerPartitionThroughput"), consumer, findings);

    let headroom = stated.headroom.as_deref().map_or(Some(DEFAULT_HEADROOM), percent);
    if headroom.is_none() {
        findings.add(path("headroom"), "isn't a percentage: write for example 20%");
    }

    let messages_per_second = u64::try_from(stated.messages_per_second).ok().filter(|rate| *rate > 0);
    if messages_per_second.is_none() {
        findings.add(
            path("messagesPerSecond"),
            "isn't above zero: write the rate at the busiest time",
        );
    }

    Some(Workload {
        messages_per_second: messages_per_second?,
        message_bytes: message_bytes?,
        retention: retention?,
        consumer_groups: stated
            .consumer_groups
            .map_or(1, |groups| u64::from(groups.max(0).unsigned_abs())),
        consumers: stated.consumers.and_then(|count| u64::try_from(count).ok()),
        partitions: stated.partitions.and_then(|count| u64::try_from(count).ok()),
        producer_partition,
        consumer_partition,
        headroom: headroom?,
        tiered,
        open_segments: None,
    })
}

fn percent(text: &str) -> Option<u64> {
    text.strip_suffix('%')?.parse().ok()
}

/// A number of bytes above zero. `None` if there's no quantity or if it's invalid.
fn positive(path: &str, quantity: Option<&Quantity>, findings: &mut Findings) -> Option<u64> {
    let quantity = quantity?;
    let bytes = quantities::bytes(quantity).filter(|bytes| *bytes > 0);
    if bytes.is_none() {
        findings.add(
            path,
            format!(
                "{:?} isn't a number of bytes above zero: write for example 10Mi",
                quantity.0
            ),
        );
    }
    bytes
}

fn check_threshold_order(thresholds: &Thresholds, findings: &mut Findings) {
    let pairs = [
        (
            "disk",
            "Percent",
            i64::from(thresholds.disk_warning_percent),
            i64::from(thresholds.disk_critical_percent),
        ),
        (
            "consumerLag",
            "",
            thresholds.consumer_lag_warning,
            thresholds.consumer_lag_critical,
        ),
    ];

    for (what, unit, warning, critical) in pairs {
        if warning >= critical {
            findings.add(
                format!("spec.monitoring.thresholds.{what}Warning{unit}"),
                format!("{warning} isn't below {what}Critical{unit}, {critical}: the warning would come too late"),
            );
        }
    }
}
