//! The load of each broker and the imbalance of the cluster, in steps that noise doesn't change.

use crate::planner::cluster::input::ClusterInput;
use crate::planner::reassignment::load::{ClusterLoad, Load};
use productionkafka_api::LoadPercent;

const STEP: i32 = 5;

pub fn imbalance(input: &ClusterInput, before: Option<LoadPercent>) -> Option<LoadPercent> {
    let excess = |cluster: &ClusterLoad| {
        let highest = cluster.highest();
        Some(highest.zip(highest, |ratio, _| ratio - 1.0))
    };
    load_percent_for_status(input, before, excess)
}

pub fn of_broker(input: &ClusterInput, id: i32) -> Option<LoadPercent> {
    let mut nodes = input.status().into_iter().flat_map(|status| &status.nodes);
    let before = nodes.find(|node| node.id == id).and_then(|node| node.load);
    load_percent_for_status(input, before, |cluster| Some(cluster.brokers.get(&id)?.ratios()))
}

/// A load that the operator hasn't measured since it started keeps its value from `before`.
fn load_percent_for_status(
    input: &ClusterInput,
    before: Option<LoadPercent>,
    ratios: impl Fn(&ClusterLoad) -> Option<Load>,
) -> Option<LoadPercent> {
    input.snapshot.volumes.usage.as_ref()?;
    let Some(cluster) = input.snapshot.volumes.load.as_deref() else {
        return before;
    };
    let ratios = ratios(cluster)?;
    let before = before.unwrap_or_default();

    let measured = cluster.measured;
    let mut load = LoadPercent {
        disk: measured.disk.then(|| percent(ratios.disk, before.disk)),
        bytes_in: measured.bytes_in.then(|| percent(ratios.bytes_in, before.bytes_in)),
        bytes_out: measured.bytes_out.then(|| percent(ratios.bytes_out, before.bytes_out)),
    };
    if !input.snapshot.rates.as_ref().is_some_and(|rates| rates.is_known()) {
        load.bytes_in = before.bytes_in;
        load.bytes_out = before.bytes_out;
    }
    (load != LoadPercent::default()).then_some(load)
}

#[expect(clippy::cast_possible_truncation, reason = "at most the number of brokers")]
fn percent(ratio: f64, before: Option<i32>) -> i32 {
    let exact = 100.0 * ratio;
    let steady = before.filter(|before| (exact - f64::from(*before)).abs() < f64::from(STEP));
    steady.unwrap_or((exact / f64::from(STEP)).round() as i32 * STEP)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_load_is_rounded_and_changes_only_by_a_whole_step() {
        assert_eq!(
            [percent(1.08, None), percent(1.06, Some(110)), percent(1.04, Some(110))],
            [110, 110, 105]
        );
    }
}
