//! Divides the transactions of a window into those before one of its scans, and the rest.

use super::alignment::{EarlierMarkers, align};
use super::error::CutError;
use super::window::{Offsets, Scan, Window, has};
use productionkafka_kafka_client::TopicPartition;
use productionkafka_kafka_client::records::OffsetCommit;
use std::collections::{BTreeMap, BTreeSet};

pub struct Cut {
    /// All records of the committed transactions are before these offsets.
    pub ends: Offsets,
    /// By partition and producer, its first batch before `ends` that wasn't committed yet.
    pub open: BTreeMap<TopicPartition, BTreeMap<i64, i64>>,
    /// The window's changes of committed offsets that are in the cut, in their order.
    pub offset_commits: Vec<OffsetCommit>,
}

/// `full_scans`: the number of scans at the beginning of the window that have all partitions.
pub fn find(window: &Window, full_scans: usize) -> Result<Cut, CutError> {
    let scans = window.scans.get(..full_scans).unwrap_or_default();
    let earlier_markers = align(window, scans.last().ok_or(CutError::Timeout)?)?;

    let mut pairs = scans.iter().zip(scans.iter().skip(1));
    let cut = pairs.find_map(|(previous, scan)| cut_at(window, &earlier_markers, previous, scan));
    cut.ok_or(CutError::Dependent)
}

/// The cut of the commits that were prepared before `scan`. `None` if one of them depends on a later one. That is
/// possible because the coordinators don't answer at the same instant.
fn cut_at(window: &Window, earlier_markers: &EarlierMarkers, previous: &Scan, scan: &Scan) -> Option<Cut> {
    let mut open: BTreeMap<TopicPartition, BTreeMap<i64, i64>> = BTreeMap::new();
    // The first record of each partition that isn't in the cut, although consumers may have read it.
    let mut first_readable = Offsets::new();

    for (key, earlier) in earlier_markers {
        let (partition, producer) = key;
        let writes = window.writes.get(key)?;

        let commits = window.commits_in(partition, *producer);
        let prepared = commits.partition_point(|commit| window.has_logged(&scan.before, *producer, commit.prepared));
        let markers = earlier + prepared;

        // A producer whose last marker hasn't arrived yet can't have begun another transaction.
        let Some((in_cut, later)) = writes.commit_markers.split_at_checked(markers) else {
            continue;
        };
        let first_open = writes.batches.iter().find(|batch| Some(*batch) > in_cut.last());
        let Some(&first_open) = first_open.filter(|batch| has(&scan.ends, partition, **batch)) else {
            continue;
        };

        open.entry(partition.clone()).or_default().insert(*producer, first_open);
        if later.first().is_some_and(|marker| has(&scan.ends, partition, *marker)) {
            let first = first_readable.entry(partition.clone()).or_insert(first_open);
            *first = first_open.min(*first);
        }
    }

    let mut cut = Cut {
        ends: scan.ends.clone(),
        open,
        offset_commits: Vec::new(),
    };
    cut.offset_commits = offset_commits(window, &cut, &previous.ends, &first_readable)?;
    Some(cut)
}

/// `earlier_ends` were read before the cut. So a commit outside of a transaction that is before them can't depend on a
/// later transaction.
fn offset_commits(
    window: &Window,
    cut: &Cut,
    earlier_ends: &Offsets,
    first_readable: &Offsets,
) -> Option<Vec<OffsetCommit>> {
    let mut in_cut = Vec::new();

    for (partition, logged_commits) in &window.offset_commits {
        let mut left_out = BTreeSet::new();

        for logged in logged_commits {
            let commit = &logged.commit;
            let Some(producer) = logged.producer else {
                if has(earlier_ends, partition, logged.offset) {
                    in_cut.push(commit.clone());
                }
                continue;
            };

            let key = (&commit.group, &commit.partition);
            if !cut.includes(partition, producer, logged.offset) {
                left_out.insert(key);
                continue;
            }

            // The transaction continues the work of one that isn't in the cut, or has consumed its records.
            let position = commit.position.as_ref().map(|(offset, _)| offset);
            let first = first_readable.get(&commit.partition);
            if left_out.contains(&key) || (first.is_some() && position > first) {
                return None;
            }
            in_cut.push(commit.clone());
        }
    }
    Some(in_cut)
}

impl Cut {
    /// Whether a producer's batch at this offset is in the cut, unless it was aborted.
    pub fn includes(&self, partition: &TopicPartition, producer: i64, offset: i64) -> bool {
        let first_open = self.open.get(partition).and_then(|open| open.get(&producer));
        has(&self.ends, partition, offset) && first_open.is_none_or(|first| offset < *first)
    }
}
