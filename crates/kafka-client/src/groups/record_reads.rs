//! Reads the oldest unread records, and samples of later ones, within a budget. They may be on a cold disk or in a
//! bucket, so each read is one small request, on connections that no other request waits on.

use super::expiry::scaled;
use super::record_sizes::SAMPLED_OFFSETS;
use super::search::{Hit, Place, Search};
use crate::client::{ClientOptions, KafkaClient};
use crate::errors::KafkaError;
use crate::log::log_client::Log;
use crate::log::{FetchedPartition, LogPosition};
use crate::records::extent;
use futures::StreamExt as _;
use futures::future::join_all;
use futures::stream::FuturesUnordered;
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::Instant;

const KIB: u16 = 1024;
/// The sizes of the first requests of one search. The last one is repeated. A broker sends the first batch whole, so one
/// request is enough unless it has fewer than two records, apart from markers and aborted ones.
const FETCH_KIB: [u16; 3] = [4, 64, 256];
const LAST_FETCH_KIB: u16 = 1024;
/// Longer than `remote.fetch.max.wait.ms`, as the operator sets it.
const TIMEOUT: Duration = Duration::from_secs(7);
/// No search begins later.
const MAX_DURATION: Duration = Duration::from_secs(10);
const MAX_BYTES: usize = 32 * 1024 * 1024;
const CONCURRENT_SEARCHES: usize = 8;
const SAMPLE_KIB: u16 = 16;
/// For all samples of one measurement.
const MAX_SAMPLING_DURATION: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Tier {
    Local,
    Remote,
}

impl Tier {
    /// For one measurement. For each remote read, a plugin downloads several megabytes.
    const fn max_searches(self) -> usize {
        match self {
            Self::Local => 2_000,
            Self::Remote => 2,
        }
    }

    /// For one search.
    const fn max_fetches(self) -> usize {
        match self {
            Self::Local => 20,
            Self::Remote => 4,
        }
    }
}

pub(super) struct Wanted<'a> {
    pub place: Place,
    pub log: &'a Log,
    /// Where an earlier search has stopped.
    pub from: i64,
}

impl KafkaClient {
    fn record_reader(&self) -> Self {
        self.sibling(ClientOptions {
            attempt_timeout: TIMEOUT,
            call_timeout: TIMEOUT + Duration::from_secs(1),
            dial_timeout: TIMEOUT,
            retries: 0,
            ..ClientOptions::default()
        })
    }

    /// Reads the size of the records at these places, in this order until the budget is spent.
    pub(super) async fn sample_sizes(&self, wanted: &[(Place, &Log)]) -> Vec<(Place, i64)> {
        let reader = self.record_reader();
        let deadline = Instant::now() + MAX_SAMPLING_DURATION;

        let mut samples = Vec::new();
        let mut read_bytes = 0;
        for chunk in wanted.chunks(CONCURRENT_SEARCHES) {
            let mut reads = Vec::new();
            for (place, log) in chunk {
                reads.push(reader.fetch_part(log, place.offset, SAMPLE_KIB, false));
            }
            let Ok(parts) = tokio::time::timeout_at(deadline, join_all(reads)).await else {
                break;
            };

            for ((place, _), part) in chunk.iter().zip(parts) {
                let records = part.map_or_default(|part| part.records);
                read_bytes += records.len();
                if let Some((bytes, offsets)) = extent(&records) {
                    samples.push((*place, scaled(bytes, SAMPLED_OFFSETS, offsets)));
                }
            }
            if read_bytes >= MAX_BYTES {
                break;
            }
        }
        samples
    }

    /// Searches in this order until the budget is spent. A search that fails is left out.
    pub(super) async fn search_all(&self, wanted: Vec<Wanted<'_>>, tier: Tier, now: Timestamp) -> Vec<(Place, Search)> {
        let reader = self.record_reader();
        let deadline = Instant::now() + MAX_DURATION;

        let mut waiting = wanted.into_iter();
        let mut running = FuturesUnordered::new();
        let mut silent_leaders = BTreeSet::new();
        let mut started = 0;
        let mut bytes = 0;
        let mut searches = Vec::new();

        loop {
            let has_budget = started < tier.max_searches() && bytes < MAX_BYTES && Instant::now() < deadline;
            if has_budget
                && running.len() < CONCURRENT_SEARCHES
                && let Some(next) = waiting.find(|next| !silent_leaders.contains(&next.log.leader.id))
            {
                started += 1;
                running.push(reader.search_for(next, tier, now));
                continue;
            }

            match running.next().await {
                Some((done, Ok((search, size)))) => {
                    bytes += size;
                    searches.push((done.place, search));
                }
                Some((done, Err(error))) => {
                    tracing::debug!(partition = %done.log.partition, %error, "can't read the oldest unread record");
                    if error.code().is_none() {
                        silent_leaders.insert(done.log.leader.id);
                    }
                }
                None => return searches,
            }
        }
    }

    async fn search_for<'a>(
        &self,
        wanted: Wanted<'a>,
        tier: Tier,
        now: Timestamp,
    ) -> (Wanted<'a>, Result<(Search, usize), KafkaError>) {
        let outcome = self.search(wanted.log, wanted.from, tier, now).await;
        (wanted, outcome)
    }

    /// Also returns the number of bytes that it has handled.
    pub(super) async fn search(
        &self,
        log: &Log,
        from: i64,
        tier: Tier,
        now: Timestamp,
    ) -> Result<(Search, usize), KafkaError> {
        let mut search = Search::at(from);
        let mut bytes = 0;
        // To list the aborted transactions, Kafka may download the indexes of many remote segments.
        let mut skips_aborted = tier == Tier::Local;

        let sizes = FETCH_KIB.into_iter().chain(std::iter::repeat(LAST_FETCH_KIB));
        for kib in sizes.take(tier.max_fetches()) {
            let offset = search.resumes_at();
            let part = match self.fetch_part(log, offset, kib, skips_aborted).await {
                Ok(part) => part,
                Err(error) if error.oversized_fetch().is_some() => {
                    search.hit = Hit::Record;
                    search.alone_before = None;
                    search.read_at = now;
                    return Ok((search, MAX_BYTES / CONCURRENT_SEARCHES));
                }
                Err(error) => return Err(error),
            };

            bytes += search.scan(&part, now);

            // Only a record at the committed offset may have been handled, so only then it matters what follows.
            let checks_rest = tier == Tier::Local && !part.withholds(offset);
            if search.next != from || !(checks_rest || search.is_last(part.end)) {
                search.alone_before = None;
            }
            let has_ended = search.hit != Hit::Nothing && search.alone_before.is_none();
            if has_ended || search.resumes_at() >= part.end || part.withholds(offset) {
                return Ok((search, bytes));
            }

            // From an open transaction on, a broker only answers reads of uncommitted records.
            skips_aborted &= search.resumes_at() < part.stable;
        }

        search.alone_before = None;
        if search.hit == Hit::Nothing {
            search.hit = Hit::Undecided;
        }
        Ok((search, bytes))
    }

    async fn fetch_part(
        &self,
        log: &Log,
        offset: i64,
        kib: u16,
        skips_aborted: bool,
    ) -> Result<FetchedPartition, KafkaError> {
        if skips_aborted {
            return self.fetch_one(log, offset, usize::from(kib) * usize::from(KIB)).await;
        }

        let from = vec![log.from(LogPosition::at(offset))];
        let most = i32::from(kib) * i32::from(KIB);
        let part = self.fetch_uncommitted(log.leader.id, from, most).await?.pop();
        let (_, part) = part.ok_or_else(|| KafkaError::missing("Fetch", &log.partition))?;
        part.map_err(|error| KafkaError::rejected("Fetch", log.leader.id, error))
    }
}
