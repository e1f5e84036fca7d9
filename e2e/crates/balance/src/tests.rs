//! The planner's targets.

use crate::clusters::{Cluster, Random, SHAPES};
use crate::rebalance::{carry_out, planner_input, spread, until_balanced};
use crate::{LARGE, LARGE_PARTITIONS, PARTITIONS, outcomes, times_bound, within};

#[test]
fn clusters_that_a_solver_can_balance_end_close_to_its_result() {
    let outcomes = outcomes().unwrap();
    assert_eq!(outcomes.len(), 200);

    assert_eq!(within(&outcomes, 1.15), 200);
    assert!(within(&outcomes, 1.10) >= 180);
    assert!(times_bound(&outcomes, 50) <= 1.15);
    assert!(times_bound(&outcomes, 95) <= 1.5);

    let most_plans = outcomes.iter().map(|outcome| outcome.plans).max();
    assert_eq!(most_plans, Some(1), "a second plan is empty");
}

/// `Continuous` begins above 1.20.
#[test]
fn noise_of_five_percent_leaves_a_balanced_cluster_balanced_for_a_week() {
    for (seed, shape) in (0..).zip(SHAPES) {
        let mut balanced = Cluster::generate(shape, PARTITIONS, seed);
        until_balanced(&mut balanced).unwrap();

        let mut random = Random(seed);
        for hour in 0..7 * 24 {
            let mut noisy = balanced.clone();
            for partition in &mut noisy.partitions {
                for value in [&mut partition.bytes, &mut partition.produced, &mut partition.consumed] {
                    *value *= 0.95 + 0.1 * random.uniform();
                }
            }
            assert!(noisy.worst().highest() < 1.2, "{}, hour {hour}", shape.name);
        }
    }
}

#[test]
#[ignore = "the suite `balance` runs it"]
fn a_plan_for_100_000_partitions_reaches_the_target() {
    let mut cluster = Cluster::generate(LARGE, LARGE_PARTITIONS, 0);
    let plan = spread(&planner_input(&cluster)).unwrap();
    carry_out(&mut cluster, &plan).unwrap();

    assert!(cluster.worst().highest() <= 1.1);
    assert!(spread(&planner_input(&cluster)).unwrap().is_empty());
}
