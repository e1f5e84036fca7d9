//! Matches a producer's markers in one partition with its commits in `__transaction_state`.
//!
//! The first markers of the window may belong to commits from before it. Each scan limits their number: a partition has
//! the markers of all commits that were completed before the scan, and of none that was prepared after it. The two
//! limits may come from different scans, and so may those of other producers. So nothing has to pause.

use super::error::CutError;
use super::window::{Scan, Window, Writes, has};
use productionkafka_kafka_client::TopicPartition;
use std::collections::{BTreeMap, BTreeSet};

/// By partition and producer, the number of markers that belong to commits from before the window.
pub type EarlierMarkers = BTreeMap<(TopicPartition, i64), usize>;

/// Covers each producer that has a batch before the ends of `last`.
pub fn align(window: &Window, last: &Scan) -> Result<EarlierMarkers, CutError> {
    let mut aligned = EarlierMarkers::new();
    let mut unaligned = BTreeSet::new();

    for ((partition, producer), writes) in &window.writes {
        let first_batch = writes.batches.first();
        if !first_batch.is_some_and(|offset| has(&last.ends, partition, *offset)) {
            continue;
        }

        if let Some(count) = earlier_markers(window, partition, *producer, writes)? {
            aligned.insert((partition.clone(), *producer), count);
        } else {
            unaligned.insert(partition.clone());
        }
    }

    if !unaligned.is_empty() {
        return Err(CutError::Unaligned(unaligned));
    }
    Ok(aligned)
}

/// `None` while the scans allow several numbers.
fn earlier_markers(
    window: &Window,
    partition: &TopicPartition,
    producer: i64,
    writes: &Writes,
) -> Result<Option<usize>, CutError> {
    let commits = window.commits_in(partition, producer);
    let mut at_least = 0;
    let mut at_most = usize::MAX;

    for scan in &window.scans {
        let Some(end) = scan.ends.get(partition) else {
            continue;
        };
        let markers = writes.commit_markers.partition_point(|marker| marker < end);

        let prepared = commits.partition_point(|commit| window.has_logged(&scan.after, producer, commit.prepared));
        at_least = at_least.max(markers.saturating_sub(prepared));

        if has_completed_earlier_commits(window, producer, scan) {
            let was_logged = |offset| window.has_logged(&scan.before, producer, offset);
            let completed = commits.partition_point(|commit| commit.completed.is_some_and(was_logged));
            at_most = at_most.min(markers.checked_sub(completed).ok_or(CutError::Irregular(producer))?);
        }
    }

    if writes.has_empty_commit || at_least > at_most {
        return Err(CutError::Irregular(producer));
    }
    Ok((at_least == at_most).then_some(at_least))
}

fn has_completed_earlier_commits(window: &Window, producer: i64, scan: &Scan) -> bool {
    match window.producers.get(&producer) {
        Some(log) => log
            .earlier_commit_completed
            .is_none_or(|offset| has(&scan.before, &log.partition, offset)),
        None => !window.committing.contains(&producer),
    }
}
