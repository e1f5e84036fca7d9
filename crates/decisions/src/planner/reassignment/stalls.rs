//! Finds new replicas that don't catch up with their leaders.
//!
//! A leader's throttle also counts what the in-sync followers fetch of the moving partitions, but holds back only the
//! new replica (`KafkaApis.sizeOfThrottledPartitions`). So the throttle must exceed the writes times the replication
//! factor.

use super::input::{PartitionId, PlannerInput};
use crate::planner::capacity::units::Bytes;
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::REBALANCE_THROTTLE;
use std::collections::{BTreeMap, BTreeSet};

/// Kafka enforces a throttle over 11 s, in bursts.
const STALLED_AFTER: SignedDuration = SignedDuration::from_mins(1);
const MIB: u64 = 1 << 20;

/// The new replicas of one broker. They share its throttle and take turns, so only their sum shows a stall.
#[derive(Clone, Debug, Default)]
pub struct CopySample {
    at: Timestamp,
    throttle: u64,
    partitions: BTreeSet<PartitionId>,
    bytes_left: u64,
    /// Size of the partitions, times their in-sync replicas.
    replicated_bytes: u64,
}

/// `best` has the sample with the fewest bytes left for each broker, and is updated. Returns a message for each
/// stall.
pub fn find(
    best: &mut BTreeMap<i32, CopySample>,
    input: &PlannerInput,
    throttle: &dyn Fn(i32) -> u64,
    now: Timestamp,
) -> Vec<String> {
    let mut samples: BTreeMap<i32, CopySample> = BTreeMap::new();
    for copy in input.copies() {
        let sample = samples.entry(copy.broker).or_insert_with(|| CopySample {
            at: now,
            throttle: throttle(copy.broker),
            ..CopySample::default()
        });
        let replicated = copy.partition.bytes.saturating_mul(copy.partition.isr.len() as u64);
        sample.partitions.insert(copy.partition.id.clone());
        sample.bytes_left = sample.bytes_left.saturating_add(copy.bytes_left);
        sample.replicated_bytes = sample.replicated_bytes.saturating_add(replicated);
    }

    let mut stalls = Vec::new();
    for (broker, sample) in &mut samples {
        let Some(before) = best.remove(broker) else { continue };
        let is_comparable = before.partitions == sample.partitions && before.throttle == sample.throttle;
        let has_gained = sample.bytes_left < before.bytes_left;
        if !is_comparable || has_gained {
            continue;
        }

        if now.duration_since(before.at) >= STALLED_AFTER {
            stalls.push(explain(*broker, &before, sample));
        }
        *sample = before;
    }

    *best = samples;
    stalls
}

fn explain(broker: i32, before: &CopySample, current: &CopySample) -> String {
    let seconds = current.at.duration_since(before.at).as_secs().unsigned_abs().max(1);
    let replication_rate = current.replicated_bytes.saturating_sub(before.replicated_bytes) / seconds;

    // Retention can hide the growth of a log, so suggest at least twice the current throttle. Rounding to a power of
    // two keeps the message from changing with each reading.
    let needed = (replication_rate.max(current.throttle) / MIB * 2).next_power_of_two();
    let partition = current.partitions.first().map_or_default(ToString::to_string);
    format!(
        "the copy of {partition} to broker {broker} doesn't gain at {}/s; if the brokers are healthy, set the \
         annotation {REBALANCE_THROTTLE}={needed}Mi",
        Bytes(current.throttle)
    )
}
