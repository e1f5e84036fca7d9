//! Sets the throttles for the replicas that move. They adapt, unless an annotation fixes them.

use crate::model::validate;
use crate::planner::cluster::action::ReplicaMoves;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::report::Report;
use crate::planner::cluster::snapshot::LoadSample;
use crate::planner::cluster::snapshot::live::ReplicaSnapshot;
use crate::planner::reassignment::adaptive_throttle::{AdaptiveThrottle, Budgets, FIRST_RATE, Latency};
use crate::planner::reassignment::log_dirs::LogDirMove;
use crate::planner::reassignment::{Move, PlannerInput, config_changes, needed_throttle, stalls, throttle_changes};
use productionkafka_api::REBALANCE_THROTTLE;
use std::collections::BTreeMap;

fn fixed_rate(input: &ClusterInput) -> Option<u64> {
    input.annotation(REBALANCE_THROTTLE).and_then(validate::throttle)
}

/// Leaves out the moves for whose traffic the throttle can't rise far enough while others are being copied.
pub fn limit_batch(input: &ClusterInput, placement: &PlannerInput, batch: &mut Vec<Move>) {
    if fixed_rate(input).is_none() && !batch.is_empty() {
        admit(&mut Budgets::of(placement, network(input)), placement, batch);
    }
}

fn admit(budgets: &mut Budgets, placement: &PlannerInput, batch: &mut Vec<Move>) {
    let partitions = placement.partitions.iter().map(|partition| (&partition.id, partition));
    let partitions: BTreeMap<_, _> = partitions
        .filter(|(_, partition)| partition.traffic.produced > 0)
        .collect();
    batch.retain(|next| {
        partitions
            .get(&next.id)
            .is_none_or(|partition| budgets.admit(partition, next))
    });
}

pub fn set(
    input: &ClusterInput,
    replicas: &ReplicaSnapshot,
    within_brokers: &[LogDirMove],
    moves: &mut ReplicaMoves,
    report: &mut Report,
) {
    let placement = &replicas.input;
    let fixed = fixed_rate(input);
    let mut budgets = Budgets::of(placement, network(input));
    if fixed.is_none() {
        admit(&mut budgets, placement, &mut moves.batch);
        report
            .throttle
            .observe(placement, &budgets, &slow_brokers(input), input.now);
    } else {
        report.throttle = AdaptiveThrottle::default();
    }
    let rate = |broker: i32| fixed.unwrap_or_else(|| report.throttle.rate(broker, &budgets));

    let mut throttle = needed_throttle(placement, &moves.batch.iter().collect::<Vec<_>>(), FIRST_RATE);
    let brokers = throttle.brokers.keys().filter(|id| replicas.up.contains(id));
    throttle.brokers = brokers.map(|id| (*id, rate(*id))).collect();

    // A copy within a broker must also gain on the producers of its partition.
    let rates = input.snapshot.rates.as_deref();
    for next in within_brokers {
        let measured = rates.and_then(|rates| rates.get(&next.id.topic, next.id.partition));
        let produced = measured.map_or(0, |measured| measured.traffic().produced);
        let floor = (produced * 3).next_multiple_of(FIRST_RATE);

        let needed = throttle.log_dirs.entry(next.broker).or_default();
        *needed = fixed.unwrap_or(rate(next.broker).max(floor).max(*needed));
    }

    moves.settings = config_changes::requests(&throttle_changes(&replicas.throttle, &throttle));
    moves
        .progress
        .blocked
        .extend(stalls::find(&mut report.copies, placement, &rate, input.now));
}

fn network(input: &ClusterInput) -> Option<u64> {
    let percent = u64::from(input.cluster.thresholds.network_percent.unsigned_abs());
    input
        .cluster
        .broker_limits
        .network
        .map(|network| network / 100 * percent)
}

fn slow_brokers(input: &ClusterInput) -> BTreeMap<i32, Latency> {
    let threshold = f64::from(input.cluster.thresholds.request_p99_milliseconds);
    let slow = input.snapshot.broker_loads().filter_map(|(id, load)| {
        let (previous, last) = load.previous.zip(load.last)?;
        let latency = Latency {
            read_at: last.at,
            has_risen: last.produce_p99_milliseconds > previous.produce_p99_milliseconds,
        };

        let is_slow = has_producers(previous, last) && last.produce_p99_milliseconds > threshold;
        is_slow.then_some((*id, latency))
    });
    slow.collect()
}

/// The percentile of an idle broker is that of earlier requests. The probe alone sends fewer than one a second.
fn has_producers(previous: LoadSample, last: LoadSample) -> bool {
    last.produce_requests - previous.produce_requests > last.at.duration_since(previous.at).as_secs_f64()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_writes_of_the_probe_slow_no_move_down() {
        let after_a_minute = |produce_requests| LoadSample {
            at: jiff::Timestamp::from_second(60).unwrap(),
            produce_requests,
            ..LoadSample::default()
        };

        assert!(!has_producers(LoadSample::default(), after_a_minute(20.0)));
        assert!(has_producers(LoadSample::default(), after_a_minute(100.0)));
    }
}
