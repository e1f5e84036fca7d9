//! Moves between the volumes of one broker.

use super::*;
use crate::planner::reassignment::log_dirs::{self, next_batch};

/// Ten replicas of 60 bytes are on the first of two volumes.
fn with_new_volume(total: u64, free: u64) -> PlannerInput {
    let old = LogDirSpace {
        path: "old".into(),
        total: 1_000,
        replicas: (0..10).map(|number| (id("t", number), 60)).collect(),
        ..LogDirSpace::default()
    };
    let new = LogDirSpace {
        path: "new".into(),
        total,
        free,
        ..LogDirSpace::default()
    };

    let mut input = input(brokers([1], 0), Vec::new());
    input.log_dirs.insert(1, vec![old, new]);
    input
}

#[test]
fn volumes_end_equally_full_as_far_as_there_is_room() {
    for (total, free, moves) in [(1_000, 800, 5), (4_000, 3_000, 8), (1_000, 130, 2)] {
        assert_eq!(
            log_dirs::plan(&with_new_volume(total, free)).len(),
            moves,
            "{total} {free}"
        );
    }
}

#[test]
fn an_ongoing_copy_counts_as_done_and_two_run_at_a_time() {
    let mut input = with_new_volume(1_000, 800);
    assert_eq!(next_batch(&log_dirs::plan(&input), &[]).len(), 2);

    input.log_dirs.get_mut(&1).unwrap()[1].incoming.insert(id("t", 0), 20);
    let ongoing = log_dirs::ongoing(&input);
    let planned = log_dirs::plan(&input);
    assert_eq!(
        (ongoing[0].bytes, planned.len(), next_batch(&planned, &ongoing).len()),
        (40, 4, 1)
    );
    assert!(planned.iter().all(|next| next.id != id("t", 0)));

    assert!(!ongoing[0].lacks_room(&input));
    input.log_dirs.get_mut(&1).unwrap()[1].free = 0;
    assert!(ongoing[0].lacks_room(&input));
}

#[test]
fn a_single_large_replica_stays_where_it_is() {
    let mut input = with_new_volume(1_000, 800);
    input.log_dirs.get_mut(&1).unwrap()[0].replicas = [(id("t", 0), 600)].into();
    assert_eq!(log_dirs::plan(&input), []);
}
