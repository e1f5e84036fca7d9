//! Finds the exact offset in a copy for a position that lies between two runs of its map.
//!
//! It reads the next records in the source, and looks for the same sequence in the copy. Their times tell Kafka where to
//! begin, so it usually takes three requests, however old the position is. Of several places, it takes the first: a group
//! never skips a record.

use super::partition::Partition;
use crate::kafka::log_client::{Edge, Log};
use crate::kafka::records::{CommittedBatches, Record};
use crate::kafka::{KafkaClient, KafkaError};
use crate::mirror::clients::Clients;
use crate::mirror::offset_map::OffsetMap;
use std::collections::{HashSet, VecDeque};
use std::ops::ControlFlow;

/// Records that are compared: at least, and at most while they're all the same.
const FEWEST: usize = 32;
const MOST: usize = 10_000;
/// Bytes of the first fetch. Each further one has twice as many.
const FIRST_FETCH: usize = 64 * 1024;
const LARGEST_FETCH: usize = 2 * 1024 * 1024;

/// What a search needs to know of a partition.
pub struct SearchPartition {
    source: Log,
    copy: Log,
    map: OffsetMap,
    source_start: i64,
    copy_start: i64,
    /// The source was copied up to this offset.
    copied: i64,
}

impl SearchPartition {
    /// `None` while one side has no leader.
    pub fn of(partition: &Partition) -> Option<Self> {
        Some(Self {
            source: partition.source.reachable()?.clone(),
            copy: partition.copy.reachable()?.clone(),
            map: partition.stored.map.clone(),
            source_start: partition.source.start,
            copy_start: partition.copy.start,
            copied: partition.stored.next.offset,
        })
    }
}

pub struct Searcher {
    source: KafkaClient,
    target: KafkaClient,
    largest: usize,
}

/// A record of either side.
#[derive(Clone, Copy)]
struct Print {
    offset: i64,
    time: i64,
    /// Of its time, key, value and headers.
    hash: u64,
}

impl Print {
    fn of(record: &Record<'_>) -> Self {
        Self {
            offset: record.offset,
            time: record.time,
            hash: record.fingerprint(),
        }
    }
}

impl Searcher {
    pub fn new(clients: &Clients) -> Self {
        Self {
            source: clients.reader(&clients.source),
            target: clients.reader(&clients.target),
            largest: clients.settings.largest_batch(),
        }
    }

    /// The offset in the copy of the first record at or after `position`, which is known not to be before `lowest`. `None` if
    /// one side no longer has the next records.
    pub async fn find(&self, place: &SearchPartition, position: i64, lowest: i64) -> Result<Option<i64>, String> {
        let mut window: Vec<Print> = Vec::new();
        if position < place.source_start {
            return Ok(None);
        }
        let collect = |print: Print| {
            let differs = window.first().is_some_and(|first| first.hash != print.hash);
            window.push(print);
            window.len() >= MOST || (window.len() >= FEWEST && differs)
        };
        self.read(&self.source, &place.source, position..place.copied, collect)
            .await?;
        let known = place
            .map
            .translate(window.first().map_or(place.copied, |first| first.offset));
        let (Some(last), true) = (window.last(), known.reread > 0) else {
            return Ok(Some(known.offset));
        };
        let mut from = known.offset.max(lowest).max(place.copy_start);
        if let Some(time) = window.iter().map(|print| print.time).min().filter(|time| *time >= 0) {
            let first = self.target.log_offset(Edge::Time(time), &place.copy).await;
            let first = first.map_err(|error| error.explain())?;
            if first < 0 {
                return Ok(None);
            }
            from = from.max(first);
        }
        let end = place.map.end_after(last.offset);
        let mut matcher = Matcher::new(&window);
        self.read(&self.target, &place.copy, from..end, |print| matcher.add(print))
            .await?;
        Ok(matcher.found)
    }

    /// Passes the committed records in a range of offsets to `is_last`, until that returns true.
    async fn read(
        &self,
        client: &KafkaClient,
        log: &Log,
        mut range: std::ops::Range<i64>,
        mut is_last: impl FnMut(Print) -> bool,
    ) -> Result<(), String> {
        let mut bytes = FIRST_FETCH;
        while !range.is_empty() {
            let part = client.fetch_one(log, range.start, bytes).await;
            let (part, before) = (part.map_err(|error: KafkaError| error.explain())?, range.start);
            for batch in CommittedBatches::of(&part) {
                let batch = batch.map_err(|error| error.to_string())?;
                let visit = |record: Record<'_>| {
                    if record.offset >= range.end || is_last(Print::of(&record)) {
                        return ControlFlow::Break(());
                    }
                    ControlFlow::Continue(())
                };
                if batch.is_visible {
                    let flow = batch.each_record(range.start, self.largest, visit);
                    if flow.map_err(|error| error.to_string())?.is_break() {
                        return Ok(());
                    }
                }
                range.start = range.start.max(batch.end().offset);
            }
            if range.start == before {
                return Err(format!(
                    "{} has no committed record at offset {before} yet",
                    log.partition
                ));
            }
            bytes = (bytes * 2).min(LARGEST_FETCH);
        }
        Ok(())
    }
}

/// Looks for a sequence of records. If compaction has removed some on either side, it finds the first one that is left.
struct Matcher<'a> {
    window: &'a [Print],
    hashes: HashSet<u64>,
    /// The last records of the copy.
    last: VecDeque<Print>,
    found: Option<i64>,
    /// Records since the first one that belongs to the window.
    since: usize,
}

impl<'a> Matcher<'a> {
    fn new(window: &'a [Print]) -> Self {
        Self {
            window,
            hashes: window.iter().map(|print| print.hash).collect(),
            last: VecDeque::new(),
            found: None,
            since: 0,
        }
    }

    /// Returns whether the search is over.
    fn add(&mut self, print: Print) -> bool {
        if self.found.is_none() && !self.hashes.contains(&print.hash) {
            return false;
        }
        self.found.get_or_insert(print.offset);
        self.since += 1;
        self.last.push_back(print);
        if self.last.len() > self.window.len() {
            self.last.pop_front();
        }
        let mut pairs = self.last.iter().rev().zip(self.window.iter().rev());
        if self.last.len() == self.window.len() && pairs.all(|(ours, theirs)| ours.hash == theirs.hash) {
            self.found = self.last.front().map(|first| first.offset);
            return true;
        }
        self.since > 2 * MOST
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each letter is a record.
    fn find(window: &str, copy: &str) -> Option<i64> {
        let prints = |text: &str| -> Vec<Print> {
            let print = |(offset, letter): (i64, u8)| Print {
                offset,
                time: 0,
                hash: letter.into(),
            };
            (0..).zip(text.bytes()).map(print).collect()
        };
        let window = prints(window);
        let mut matcher = Matcher::new(&window);
        prints(copy).into_iter().any(|print| matcher.add(print));
        matcher.found
    }

    #[test]
    fn a_sequence_is_found_among_equal_records_and_after_compaction() {
        assert_eq!(find("cde", "abcdef"), Some(2));
        assert_eq!(find("aab", "aaaaabc"), Some(3));
        assert_eq!(find("cde", "abef"), Some(2), "the copy is compacted further");
        assert_eq!(find("ce", "abcdef"), Some(2), "the source is");
        assert_eq!(find("ab", "xabab"), Some(1), "the first of two places");
        assert_eq!(find("xy", "abc"), None);
    }
}
