//! Estimates how many bytes a group hasn't read. Kafka doesn't tell where an offset is in a log, and records grow and
//! shrink over time, so their size is sampled along the log. This module does no I/O.

use super::expiry::scaled;
use std::ops::Range;

/// A sample is the size of this many offsets, so that tiny records aren't rounded away.
pub(super) const SAMPLED_OFFSETS: i64 = 1024;

/// At most `most` evenly spaced offsets, after the first one of the range. Each comes with its rank: the lower ranks
/// alone are a coarser grid. The offsets are multiples of a power of two, so most of them stay when the range moves.
pub(super) fn grid(range: Range<i64>, most: i64) -> Vec<(u32, i64)> {
    const COARSEST: u32 = 5;
    if range.is_empty() || range.start < 0 {
        return Vec::new();
    }

    let distance = (range.end - range.start) / most;
    let step = 1_i64 << distance.checked_ilog2().map_or(0, |bits| bits + 1);
    let multiples = range.start / step + 1..=(range.end - 1) / step;

    let ranked = multiples.map(|multiple| (1 + COARSEST.saturating_sub(multiple.trailing_zeros()), multiple * step));
    std::iter::once((0, range.start)).chain(ranked).collect()
}

/// The size of a partition on its leader's volume.
pub(super) struct LocalLog {
    pub offsets: Range<i64>,
    /// It needs `Describe` on the cluster.
    pub bytes: Option<i64>,
}

/// `samples`: offsets of the log in ascending order, each with the size of the records there.
pub(super) fn bytes_from(offset: i64, log: &LocalLog, samples: &[(i64, i64)]) -> Option<i64> {
    let unread = offset..log.offsets.end;
    if samples.is_empty() {
        let length = |range: &Range<i64>| range.end.saturating_sub(range.start);
        return Some(scaled(log.bytes?, length(&unread), length(&log.offsets)));
    }

    let samples = without_outliers(samples);
    let estimate = bytes_in(unread, &samples);

    // The true size of the log makes up for the rare large records that samples miss.
    Some(log.bytes.map_or(estimate, |bytes| {
        scaled(bytes, estimate, bytes_in(log.offsets.clone(), &samples))
    }))
}

/// The median of three neighbours keeps a lasting change, and drops a single large record.
fn without_outliers(samples: &[(i64, i64)]) -> Vec<(i64, i64)> {
    let median = |index: usize| {
        let first = index.saturating_sub(1).min(samples.len().checked_sub(3)?);
        let mut sizes = samples.get(first..)?.first_chunk::<3>()?.map(|(_, size)| size);
        sizes.sort_unstable();
        let [_, median, _] = sizes;
        Some(median)
    };

    let all = samples.iter().enumerate();
    all.map(|(index, (offset, size))| (*offset, median(index).unwrap_or(*size)))
        .collect()
}

/// A sample applies up to the next one. The first also applies to what is before it.
fn bytes_in(range: Range<i64>, samples: &[(i64, i64)]) -> i64 {
    let ends = samples.iter().skip(1).map(|(offset, _)| *offset).chain([range.end]);

    let mut bytes: i64 = 0;
    let mut from = range.start;
    for ((_, size), end) in samples.iter().zip(ends) {
        let until = end.min(range.end).max(from);
        bytes = bytes.saturating_add(scaled(*size, until.saturating_sub(from), SAMPLED_OFFSETS));
        from = until;
    }
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The estimate in percent of the truth, with the log's size and without it.
    fn accuracy(offset: i64, end: i64, size_at: fn(i64) -> i64) -> [i64; 2] {
        let truth = |from: i64| (from..end).map(size_at).sum::<i64>();

        [Some(truth(0)), None].map(|bytes| {
            let mut points = grid(bytes.map_or(0..0, |_| 0..offset), 8);
            points.extend(grid(offset..end, 32));
            let samples: Vec<_> = points
                .iter()
                .map(|(_, at)| (*at, size_at(*at) * SAMPLED_OFFSETS))
                .collect();

            let log = LocalLog { offsets: 0..end, bytes };
            bytes_from(offset, &log, &samples).unwrap() * 100 / truth(offset)
        })
    }

    #[test]
    fn the_estimate_follows_records_that_grow_or_shrink() {
        let grow = |offset| if offset < 100_000 { 200 } else { 2000 };
        let shrink = |offset| if offset < 100_000 { 2000 } else { 200 };

        for (offset, end) in [(100_000, 100_030), (100_000, 102_000), (80_000, 108_000), (0, 150_000)] {
            for percent in [accuracy(offset, end, grow), accuracy(offset, end, shrink)].concat() {
                assert!((80..=120).contains(&percent), "{percent} % in {offset}..{end}");
            }
        }
    }

    #[test]
    fn a_sample_of_a_single_large_record_changes_little() {
        let size_at = |offset| if offset == 90_112 { 1_000_000 } else { 1000 };

        for percent in accuracy(50_000, 100_000, size_at) {
            assert!((95..=105).contains(&percent), "{percent} %");
        }
    }

    #[test]
    fn a_grid_has_a_limit_and_keeps_its_offsets_while_the_log_grows() {
        let offsets = |end| {
            grid(1000..end, 32)
                .into_iter()
                .map(|(_, offset)| offset)
                .collect::<Vec<_>>()
        };

        assert!(offsets(50_000).starts_with(&offsets(40_000)));
        for end in [0, 1000, 1001, 1033, 50_000, i64::MAX] {
            assert!(offsets(end).len() <= 33 && offsets(end).iter().all(|offset| (1000..end).contains(offset)));
        }
    }
}
