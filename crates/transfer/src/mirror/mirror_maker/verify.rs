//! Moves positions to where MirrorMaker is, after checking them against the source. MirrorMaker itself passes over
//! expired records, removed tombstones and truncated logs in silence.

use super::offsets::CopyProgress;
use crate::mirror::clients::Clients;
use crate::mirror::position::StoredPosition;
use crate::mirror::report::problems::no_answer;
use crate::mirror::scan::{self, Scan};
use crate::mirror::{resume, tombstones};
use futures::future::join_all;
use jiff::{SignedDuration, Timestamp};
use productionkafka_kafka_client::log::log_client::{Edge, Log};
use productionkafka_kafka_client::records::{CommittedBatches, Record, Run};
use productionkafka_kafka_client::{BrokerError, ErrorCode, FetchedPartition, KafkaClient, KafkaError, LogPosition};
use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range};
use std::time::Duration;
use tokio::time::{Instant, timeout, timeout_at};

/// What one check reads from a broker, and how long it waits for that.
const FETCH_BYTES: usize = 256 * 1024;
const FETCH_TIMEOUT: Duration = Duration::from_secs(5);
const MAX_CONCURRENT_SCANS: usize = 32;
/// Positions follow MirrorMaker after some seconds, so being behind by less says nothing about MirrorMaker.
const USUAL_DELAY: SignedDuration = SignedDuration::from_secs(10);

/// One partition, before and after it was checked.
pub struct Check {
    /// The copy.
    pub log: Log,
    pub stored: StoredPosition,
    pub verdict: Verdict,
    /// `None` while it has no leader.
    source: Option<Log>,
    progress: CopyProgress,
    /// The offset before the check, if the source may have removed tombstones after it.
    late_from: Option<i64>,
}

pub enum Verdict {
    /// The position is valid in the source, which has this log start offset, last stable offset and high watermark.
    Valid {
        start: i64,
        stable: i64,
        end: i64,
    },
    /// MirrorMaker has to be fenced before the position can be corrected.
    Diverged,
    Rejected(BrokerError),
    Failed(String),
    /// The next check tells more.
    Unknown,
}

/// `is_fenced`: MirrorMaker doesn't move any more. The positions then catch up even if the source doesn't answer.
pub async fn verify(clients: &Clients, checks: &mut [Check], is_fenced: bool) {
    let mut by_leader: BTreeMap<i32, Vec<&mut Check>> = BTreeMap::new();
    for check in checks.iter_mut() {
        if let Some(source) = &check.source {
            by_leader.entry(source.leader.id).or_default().push(check);
        }
    }

    let mut requests = Vec::new();
    for (leader, checks) in by_leader {
        requests.push(verify_at(clients, leader, checks, is_fenced));
    }
    join_all(requests).await;

    if is_fenced {
        for check in checks.iter_mut() {
            check.note_rewind(clients);
            check.advance_stored_position();
        }
    }

    let deadline = Instant::now() + FETCH_TIMEOUT;
    for chunk in checks.chunks_mut(MAX_CONCURRENT_SCANS) {
        let mut scans = Vec::new();
        for check in chunk {
            scans.push(check.note_compaction(clients, deadline));
        }
        join_all(scans).await;
    }
}

async fn verify_at(clients: &Clients, leader: i32, mut checks: Vec<&mut Check>, is_fenced: bool) {
    // Only partitions at rest need their records, and a broker fills its response in this order.
    checks.sort_by_key(|check| check.next() > check.stored.next.offset);
    let positions = checks
        .iter()
        .filter_map(|check| Some(check.source.as_ref()?.from(check.furthest())))
        .collect();

    let broker = format!("broker {leader} of the source cluster");
    let fetch = clients.source.fetch(leader, positions, FETCH_BYTES, Duration::ZERO);
    let mut response = match timeout(FETCH_TIMEOUT, fetch).await {
        Ok(outcome) => outcome
            .map(BTreeMap::from_iter)
            .map_err(|error| no_answer(&broker, &error)),
        Err(_) => Err(format!("{broker} doesn't answer, or is very slow")),
    };

    for check in checks {
        let Some(source) = check.source.clone() else { continue };
        check.verdict = match response.as_mut().map(|partitions| partitions.remove(&source.partition)) {
            Ok(Some(Ok(fetched))) => {
                let verdict = check.compare_with_source(clients, &source, &fetched, is_fenced).await;
                verdict.unwrap_or_else(|error| Verdict::Failed(error.explain()))
            }
            Ok(Some(Err(error))) => Verdict::Rejected(error),
            Ok(None) => Verdict::Unknown,
            Err(why) => Verdict::Failed(why.clone()),
        };
    }
}

impl Check {
    pub fn new(log: Log, source: Option<Log>, stored: StoredPosition, mut progress: CopyProgress) -> Self {
        progress.syncs.retain(|sync| sync.to >= stored.copy_end());
        Self {
            log,
            stored,
            verdict: Verdict::Unknown,
            source,
            progress,
            late_from: None,
        }
    }

    /// The copy lacks no tombstone from before `followed_until`, and the source keeps them for `retention`.
    pub fn note_age(&mut self, followed_until: Timestamp, retention: Option<SignedDuration>) {
        let retention = retention.map(|retention| retention.max(USUAL_DELAY));
        let is_late = tombstones::is_late(followed_until, Timestamp::now(), retention);
        self.late_from = is_late.then_some(self.stored.next.offset);
    }

    /// A late MirrorMaker counts as having missed tombstones, unless the source shows in time that it still has every
    /// record that the position has passed.
    async fn note_compaction(&mut self, clients: &Clients, deadline: Instant) {
        let Some(from) = self.late_from else { return };
        let passed = from..self.stored.next.offset;
        if passed.is_empty() || self.stored.misses_tombstones {
            return;
        }

        if let Some(source) = &self.source
            && let Ok(true) = timeout_at(deadline, has_every_record(clients, source, passed)).await
        {
            return;
        }
        self.stored
            .note_missed_tombstones(&self.log.partition.topic, &clients.losses);
    }

    /// The furthest offset of the source whose place in the copy is known.
    fn next(&self) -> i64 {
        let is_at_rest = self.progress.end.is_some();
        let known = match self.progress.next {
            Some(next) if is_at_rest => next,
            _ => self.progress.syncs.last().map_or(0, |sync| sync.from + 1),
        };
        known.max(self.stored.next.offset)
    }

    /// With the stored epoch, a fetch from here shows whether the source has had another leader since.
    fn furthest(&self) -> LogPosition {
        let synced = self.progress.syncs.iter().map(|sync| sync.from + 1);
        LogPosition {
            offset: synced.fold(self.next(), i64::max),
            ..self.stored.next
        }
    }

    /// Moves the stored position to [`Self::next`]. A second call changes nothing.
    fn advance_stored_position(&mut self) {
        let next = self.next();
        let progress = std::mem::take(&mut self.progress);
        let stored = &mut self.stored;
        if stored.next.offset == next {
            return;
        }

        stored.next.offset = next;
        for sync in progress.syncs {
            if sync.from < next {
                stored.map.add(sync);
            }
        }

        // If the last record has no sync, the end of the copy takes its place. A copy that is shorter than before is
        // reported when the partition starts again.
        let is_map_behind = stored.map.end().is_none_or(|map_end| map_end.from < next);
        if let Some(end) = progress.end
            && end >= stored.copy_end()
            && is_map_behind
        {
            stored.continue_at(end);
        }
    }

    /// `fetched`: what the source has from [`Self::furthest`] on.
    async fn compare_with_source(
        &mut self,
        clients: &Clients,
        source: &Log,
        fetched: &FetchedPartition,
        is_fenced: bool,
    ) -> Result<Verdict, KafkaError> {
        // Each new leader ends the stored epoch, so only the records show whether some were replaced.
        if let Some(divergence) = fetched.diverges
            && let Some(lost) = self.last_lost(clients, source, divergence.offset).await?
        {
            if is_fenced {
                self.continue_after_truncation(clients, source, divergence, lost).await;
            }
            return Ok(Verdict::Diverged);
        }
        if self.progress.rewound.is_some() {
            return Ok(Verdict::Diverged);
        }

        // MirrorMaker stores no leader epochs, and without one a later fetch couldn't tell where the logs diverge.
        let before = self.stored.next;
        let next = self.next();
        let has_moved = next > before.offset;
        if fetched.diverges.is_some() || (before.epoch.is_none() && has_moved) {
            self.stored.next.epoch = epoch_before(&clients.source, source, next, fetched.start).await?;
        }

        let copy_start = self.stored.copy_end();
        self.advance_stored_position();
        if has_moved && fetched.start > before.offset {
            let deleted = before.offset..fetched.start.min(next);
            self.note_expiry(clients, deleted, copy_start).await;
        }

        // MirrorMaker's offset stays before markers and aborted records, which would count as lag for ever.
        for batch in CommittedBatches::of(fetched).map_while(Result::ok) {
            if batch.is_visible && batch.count_from(next, FETCH_BYTES) != Ok(0) {
                break;
            }
            self.stored.next = batch.end();
        }

        if fetched.diverges.is_some() {
            return Ok(Verdict::Unknown);
        }
        Ok(Verdict::Valid {
            start: fetched.start,
            stable: fetched.stable,
            end: fetched.end,
        })
    }

    /// The end of the copied records that the source has replaced since this offset, where the stored epoch ends.
    /// Records that MirrorMaker has read from a later leader are the same on both sides.
    async fn last_lost(&self, clients: &Clients, source: &Log, epoch_end: i64) -> Result<Option<Run>, KafkaError> {
        let stored = &self.stored;
        let mut lost = if stored.next.offset > epoch_end {
            Some(Run {
                from: stored.next.offset,
                to: stored.copy_end(),
                count: 0,
            })
        } else {
            None
        };

        let last_stored = stored.map.last_record();
        for record in last_stored.iter().chain(&self.progress.syncs) {
            if record.from < epoch_end {
                continue;
            }

            let is_stored = record.to < stored.copy_end();
            if self.is_same_record(clients, source, *record).await? {
                return Ok(if is_stored { None } else { lost });
            }
            if !is_stored {
                lost = Some(Run {
                    from: record.from + 1,
                    to: record.to + 1,
                    count: 0,
                });
            }
        }
        Ok(lost)
    }

    /// A record that retention or compaction has removed on either side proves no difference.
    async fn is_same_record(&self, clients: &Clients, source: &Log, record: Run) -> Result<bool, KafkaError> {
        let largest_batch = clients.settings.largest_batch();
        let original = read_fingerprint(&clients.source, source, record.from, largest_batch).await?;
        let copy = read_fingerprint(&clients.target, &self.log, record.to, largest_batch).await?;

        Ok(original == copy || original == Fingerprint::Removed || copy == Fingerprint::Removed)
    }

    /// Kafka's consumer usually continues where the logs diverge. Unless the copy proves that, everything is copied
    /// again from there.
    async fn continue_after_truncation(&mut self, clients: &Clients, source: &Log, divergence: LogPosition, lost: Run) {
        clients
            .losses
            .add(resume::truncated(&self.log.partition, divergence.offset, lost.from));

        let progress = std::mem::take(&mut self.progress);
        let source_next = progress.next.unwrap_or(divergence.offset);
        let target_end = progress.end.unwrap_or(lost.to);
        let copied_since = count_records(clients, &clients.target, &self.log, lost.to..target_end).await;

        self.stored.next = divergence;
        self.stored.continue_at(lost.to);
        if copied_since == Some(0) {
            return;
        }

        let has_copied_all = copied_since.is_some()
            && copied_since == count_records(clients, &clients.source, source, divergence.offset..source_next).await;
        if has_copied_all {
            self.stored.next = LogPosition::at(source_next);
        } else {
            clients.losses.add(possible_duplicates(&self.log, lost.to));
        }
        self.stored.continue_at(target_end);
    }

    /// Continues where MirrorMaker has stopped if it went back in the source, and reports possible duplicates.
    fn note_rewind(&mut self, clients: &Clients) {
        let CopyProgress {
            rewound: Some(_),
            next: Some(next),
            end: Some(end),
            ..
        } = self.progress
        else {
            return;
        };

        clients
            .losses
            .add(possible_duplicates(&self.log, self.stored.copy_end()));

        self.progress = CopyProgress::default();
        self.stored.next = LogPosition::at(next);
        self.stored.continue_at(end);
    }

    /// The source has deleted these offsets since the last check. Only the number of copied records shows whether that
    /// was too early.
    async fn note_expiry(&self, clients: &Clients, deleted: Range<i64>, copy_start: i64) {
        let target_offsets = copy_start..self.stored.copy_end();
        let copied = count_records(clients, &clients.target, &self.log, target_offsets)
            .await
            .unwrap_or(0);

        // This is an upper limit, because markers and aborted records take offsets, too.
        let passed = self.stored.next.offset - deleted.start;
        let missing = (passed - copied).min(deleted.end - deleted.start);
        if missing <= 0 {
            return;
        }

        let id = &self.log.partition;
        let first = deleted.start;
        let last = deleted.end - 1;
        clients.losses.add(format!(
            "{id}: up to {missing} records were deleted on the source cluster before they were copied (offsets {first} \
             to {last})"
        ));
    }
}

fn possible_duplicates(copy: &Log, from: i64) -> String {
    format!(
        "{}: the source cluster has replaced records that MirrorMaker had copied, so some may be here twice from \
         offset {from} on: to have an exact copy, delete the topic here",
        copy.partition
    )
}

/// The number of committed records; `None` if they can't be counted within seconds.
async fn count_records(clients: &Clients, client: &KafkaClient, log: &Log, offsets: Range<i64>) -> Option<i64> {
    let mut scan = Scan::new(log.clone(), offsets.start, offsets.end);
    scan::advance(client, vec![&mut scan], clients.settings.largest_batch()).await;
    scan.is_done().then_some(scan.found)
}

/// Whether the source has a record at each of these offsets. False if it doesn't answer.
async fn has_every_record(clients: &Clients, source: &Log, mut offsets: Range<i64>) -> bool {
    while !offsets.is_empty() {
        let Ok(fetched) = clients.source.fetch_one(source, offsets.start, FETCH_BYTES).await else {
            return false;
        };
        if tombstones::lacks_records(&fetched, offsets.start, clients.settings.largest_batch()) {
            return false;
        }

        match CommittedBatches::of(&fetched).map_while(Result::ok).last() {
            Some(batch) => offsets.start = batch.end().offset,
            None => return false,
        }
    }
    true
}

/// The leader epoch of the record before `next`, if the log still has it.
async fn epoch_before(
    client: &KafkaClient,
    log: &Log,
    next: i64,
    log_start_offset: i64,
) -> Result<Option<i32>, KafkaError> {
    if next <= log_start_offset {
        return Ok(None);
    }

    let fetched = client.fetch_one(log, next - 1, 1).await?;
    let first_batch = CommittedBatches::of(&fetched).next().and_then(Result::ok);
    Ok(first_batch.and_then(|batch| batch.epoch))
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Fingerprint {
    /// Of the time, key, value and headers.
    Hash(u64),
    /// By retention or compaction.
    Removed,
    /// The log ends before the offset, or has no committed record there.
    Missing,
}

async fn read_fingerprint(
    client: &KafkaClient,
    log: &Log,
    offset: i64,
    largest_batch: usize,
) -> Result<Fingerprint, KafkaError> {
    let fetched = match client.fetch_one(log, offset, 1).await {
        Err(error) if error.code() == Some(ErrorCode::OFFSET_OUT_OF_RANGE) => {
            let log_start_offset = client.log_offset(Edge::Start, log).await?;
            if offset < log_start_offset {
                return Ok(Fingerprint::Removed);
            }
            return Ok(Fingerprint::Missing);
        }
        outcome => outcome?,
    };

    let unreadable = || KafkaError::missing("Fetch", &log.partition);
    let Some(batch) = CommittedBatches::of(&fetched).next() else {
        // A new leader shows its last records only once its followers have them.
        let high_watermark = client.log_offset(Edge::End, log).await?;
        if offset < high_watermark {
            return Err(unreadable());
        }
        return Ok(Fingerprint::Missing);
    };
    let batch = batch.map_err(|_| unreadable())?;

    // For an offset that compaction has removed, Kafka returns what follows it.
    if !batch.is_visible {
        if batch.first > offset {
            return Ok(Fingerprint::Removed);
        }
        return Ok(Fingerprint::Missing);
    }

    let mut found = Fingerprint::Removed;
    let visit_first = |record: Record<'_>| {
        if record.offset == offset {
            found = Fingerprint::Hash(record.fingerprint());
        }
        ControlFlow::Break(())
    };
    let _breaks = batch
        .each_record(offset, largest_batch, visit_first)
        .map_err(|_| unreadable())?;
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::{Check, CopyProgress, Log, LogPosition, Run, StoredPosition};
    use crate::mirror::offset_map::OffsetMap;
    use productionkafka_kafka_client::{Leader, TopicId, TopicPartition};
    use proptest::prelude::*;

    /// The position of a partition that MirrorMaker has copied from its beginning.
    fn advanced(progress: CopyProgress) -> StoredPosition {
        let log = Log {
            partition: TopicPartition::new("orders", 0),
            topic: TopicId::default(),
            leader: Leader { id: 1, epoch: None },
        };
        let stored = StoredPosition {
            next: LogPosition::at(0),
            primary_epoch: 0,
            topic: TopicId::default(),
            map: OffsetMap::parse("0 0 0").unwrap(),
            misses_tombstones: false,
        };

        let mut check = Check::new(log, None, stored, progress);
        check.advance_stored_position();
        check.stored
    }

    proptest! {
        #[test]
        fn both_sides_of_a_position_are_after_the_same_records_whichever_syncs_are_lost(
            steps in proptest::collection::vec((1_i64..4, 1_i64..4, any::<bool>()), 1..60),
            is_at_rest in any::<bool>(),
        ) {
            let mut progress = CopyProgress::default();
            let mut records = Vec::new();
            let mut last = Run { from: -1, to: -1, count: 1 };
            for (source_step, target_step, is_synced) in steps {
                last.from += source_step;
                last.to += target_step;
                records.push(last);
                if is_synced {
                    progress.syncs.push(last);
                }
            }
            progress.next = Some(last.from + 1);
            if is_at_rest {
                // A transaction marker follows the last record.
                progress.end = Some(last.to + 2);
            }

            let stored = advanced(progress);

            for record in records {
                let is_passed = record.from < stored.next.offset;
                prop_assert_eq!(is_passed, record.to < stored.copy_end());
                prop_assert!(is_passed || !is_at_rest);
                prop_assert!(stored.map.translate(record.from).offset <= record.to, "a group would skip it");
            }
        }
    }
}
