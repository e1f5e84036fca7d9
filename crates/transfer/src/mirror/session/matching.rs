//! The decisions of a search: which records of the source it looks for, in which offsets of the target, and where they
//! match. Of several places it takes the first, so that a group never skips a record. Pure.

use crate::mirror::offset_map::OffsetMap;
use productionkafka_kafka_client::records::Record;
use std::collections::{HashSet, VecDeque};
use std::ops::Range;

/// Records that are compared: at least, and at most while they're all the same.
const MIN_WINDOW_RECORDS: usize = 32;
const MAX_WINDOW_RECORDS: usize = 10_000;

/// A record of either side.
#[derive(Clone, Copy, Debug)]
pub struct Fingerprint {
    pub offset: i64,
    pub time: i64,
    /// The hash of the record's time, key, value and headers. A copy has the same one as its original.
    pub hash: u64,
}

impl Fingerprint {
    pub fn of(record: &Record<'_>) -> Self {
        Self {
            offset: record.offset,
            time: record.time,
            hash: record.fingerprint(),
        }
    }
}

/// The records that follow a position in the source.
pub struct Window {
    records: Vec<Fingerprint>,
    min_records: usize,
}

/// Where a window is in the target.
pub enum Location {
    /// It begins at this offset.
    Exact(i64),
    /// It lies somewhere in these offsets.
    Within(Range<i64>),
}

impl Window {
    /// The windows to try, one after the other. The copy may have compacted away all records of the short one.
    pub fn short_and_long() -> [Self; 2] {
        [MIN_WINDOW_RECORDS, MAX_WINDOW_RECORDS].map(|min_records| Self {
            records: Vec::new(),
            min_records,
        })
    }

    /// Returns whether the window is complete.
    pub fn add(&mut self, record: Fingerprint) -> bool {
        // A window of equal records would match too early in a longer series of them.
        let differs = self.records.first().is_some_and(|first| first.hash != record.hash);
        self.records.push(record);

        self.records.len() >= MAX_WINDOW_RECORDS || (self.records.len() >= self.min_records && differs)
    }

    /// What the map says about the window. `lowest`: the first offset of the target that is worth reading.
    pub fn locate(&self, map: &OffsetMap, copied_until: i64, lowest: i64) -> Location {
        let (Some(first), Some(last)) = (self.records.first(), self.records.last()) else {
            return Location::Exact(map.translate(copied_until).offset);
        };

        let mapped = map.translate(first.offset);
        if mapped.reread > 0 {
            Location::Within(mapped.offset.max(lowest)..map.end_after(last.offset))
        } else {
            Location::Exact(mapped.offset)
        }
    }

    /// The time from which the target has to be read. `None` if a record has no time.
    pub fn earliest_time(&self) -> Option<i64> {
        // Producers set the times, so the first record need not be the oldest.
        let earliest = self.records.iter().map(|record| record.time).min()?;
        (earliest >= 0).then_some(earliest)
    }
}

/// Looks for a window in the target. If compaction has removed some of its records on either side, it finds the first
/// one that is left.
pub struct Matcher<'a> {
    window: &'a [Fingerprint],
    hashes: HashSet<u64>,
    /// The last records of the target, at most as many as the window has.
    recent: VecDeque<Fingerprint>,
    found: Option<i64>,
    /// Records since the first one that belongs to the window.
    compared: usize,
}

impl<'a> Matcher<'a> {
    pub fn new(window: &'a Window) -> Self {
        Self {
            window: &window.records,
            hashes: window.records.iter().map(|record| record.hash).collect(),
            recent: VecDeque::new(),
            found: None,
            compared: 0,
        }
    }

    /// Takes the next record of the target. Returns whether the search is over.
    pub fn add(&mut self, record: Fingerprint) -> bool {
        if self.found.is_none() && !self.hashes.contains(&record.hash) {
            return false;
        }

        // This stays the result unless the whole window matches.
        self.found.get_or_insert(record.offset);
        self.compared += 1;

        self.recent.push_back(record);
        if self.recent.len() > self.window.len() {
            self.recent.pop_front();
        }

        if self.matches_window() {
            self.found = self.recent.front().map(|first| first.offset);
            return true;
        }
        self.compared > 2 * MAX_WINDOW_RECORDS
    }

    /// The offset in the target at which the window begins.
    pub const fn found(&self) -> Option<i64> {
        self.found
    }

    fn matches_window(&self) -> bool {
        // From the end, because a long window has equal records before its last one.
        let mut pairs = self.recent.iter().rev().zip(self.window.iter().rev());
        self.recent.len() == self.window.len() && pairs.all(|(target, source)| target.hash == source.hash)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each letter is a record.
    fn records(letters: &str) -> Vec<Fingerprint> {
        let record = |(offset, letter): (i64, u8)| Fingerprint {
            offset,
            time: 0,
            hash: letter.into(),
        };
        (0..).zip(letters.bytes()).map(record).collect()
    }

    fn find(source: &str, target: &str) -> Option<i64> {
        Window::short_and_long().into_iter().find_map(|mut window| {
            records(source).into_iter().any(|record| window.add(record));

            let mut matcher = Matcher::new(&window);
            records(target).into_iter().any(|record| matcher.add(record));
            matcher.found()
        })
    }

    #[test]
    fn a_sequence_is_found_among_equal_records_and_after_compaction() {
        assert_eq!(find("cde", "abcdef"), Some(2));
        assert_eq!(find("aab", "aaaaabc"), Some(3));
        assert_eq!(find("cde", "abef"), Some(2), "the copy is compacted further");
        assert_eq!(find("ce", "abcdef"), Some(2), "the source is");
        assert_eq!(find("ab", "xabab"), Some(1), "the first of two places");
        assert_eq!(find("xy", "abc"), None);

        let source = format!("{}cd", "xy".repeat(MIN_WINDOW_RECORDS));
        assert_eq!(find(&source, "abcd"), Some(2), "the copy has none of the first records");
    }

    #[test]
    fn a_window_of_equal_records_grows_until_one_differs() {
        let letters = format!("{}bc", "a".repeat(100));
        let [mut window, _] = Window::short_and_long();

        let last = records(&letters).into_iter().position(|record| window.add(record));
        assert_eq!(last, Some(100));
    }
}
