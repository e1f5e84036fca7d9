//! Moves positions to where MirrorMaker is, after checking them against the source. MirrorMaker itself passes over expired records
//! and truncated logs in silence.

use super::offsets::CopyProgress;
use crate::kafka::log_client::{Edge, Log};
use crate::kafka::records::{CommittedBatches, Record, Run};
use crate::kafka::{BrokerError, ErrorCode, FetchedPartition, KafkaClient, KafkaError, LogPosition};
use crate::mirror::clients::Clients;
use crate::mirror::position::StoredPosition;
use crate::mirror::problems::no_answer;
use crate::mirror::resume;
use crate::mirror::scan::{self, Scan};
use futures::future::join_all;
use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range};
use std::time::Duration;
use tokio::time::timeout;

/// What one check reads from a broker, and how long it waits for that.
const BYTES: usize = 256 * 1024;
const LIMIT: Duration = Duration::from_secs(5);

/// One partition, before and after it was checked.
pub struct Check {
    pub log: Log,
    pub stored: StoredPosition,
    pub verdict: Verdict,
    /// `None` while it has no leader.
    source: Option<Log>,
    copied: CopyProgress,
}

pub enum Verdict {
    /// The position is valid in the source, which has these offsets.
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
pub async fn verify(clients: &Clients, copies: &mut [Check], is_fenced: bool) {
    let (mut by_leader, mut checks) = (BTreeMap::<i32, Vec<&mut Check>>::new(), Vec::new());
    for copy in copies.iter_mut() {
        if let Some(source) = &copy.source {
            by_leader.entry(source.leader.id).or_default().push(copy);
        }
    }
    for (leader, copies) in by_leader {
        checks.push(verify_at(clients, leader, copies, is_fenced));
    }
    join_all(checks).await;
    for copy in copies.iter_mut().filter(|_| is_fenced) {
        copy.note_rewind(clients);
        copy.advance();
    }
}

async fn verify_at(clients: &Clients, leader: i32, mut copies: Vec<&mut Check>, is_fenced: bool) {
    // Only partitions at rest need their records, and a broker fills its response in this order.
    copies.sort_by_key(|copy| copy.next() > copy.stored.next.offset);
    let from = copies
        .iter()
        .filter_map(|copy| Some(copy.source.as_ref()?.from(copy.furthest())))
        .collect();
    let broker = format!("broker {leader} of the other cluster");
    let mut parts = match timeout(LIMIT, clients.source.fetch(leader, from, BYTES, Duration::ZERO)).await {
        Ok(parts) => parts
            .map(BTreeMap::from_iter)
            .map_err(|error| no_answer(&broker, &error)),
        Err(_) => Err(format!("{broker} doesn't answer, or is very slow")),
    };
    for copy in copies {
        let Some(source) = copy.source.clone() else { continue };
        copy.verdict = match parts.as_mut().map(|parts| parts.remove(&source.partition)) {
            Ok(Some(Ok(part))) => {
                let checked = copy.check(clients, &source, &part, is_fenced).await;
                checked.unwrap_or_else(|error| Verdict::Failed(error.explain()))
            }
            Ok(Some(Err(error))) => Verdict::Rejected(error),
            Ok(None) => Verdict::Unknown,
            Err(why) => Verdict::Failed(why.clone()),
        };
    }
}

impl Check {
    pub fn new(log: Log, source: Option<Log>, stored: StoredPosition, mut copied: CopyProgress) -> Self {
        copied.syncs.retain(|sync| sync.to >= stored.copy_end());
        Self {
            log,
            stored,
            verdict: Verdict::Unknown,
            source,
            copied,
        }
    }

    /// The furthest offset of the source whose place in the copy is known.
    fn next(&self) -> i64 {
        let at_rest = self.copied.end.and(self.copied.next);
        let synced = self.copied.syncs.last().map(|sync| sync.from + 1);
        at_rest.or(synced).unwrap_or(0).max(self.stored.next.offset)
    }

    /// With the stored epoch, a fetch from here shows whether the source has had another leader since.
    fn furthest(&self) -> LogPosition {
        let synced = self.copied.syncs.iter().map(|sync| sync.from + 1);
        LogPosition {
            offset: synced.fold(self.next(), i64::max),
            ..self.stored.next
        }
    }

    fn advance(&mut self) {
        let (next, stored) = (self.next(), &mut self.stored);
        let CopyProgress { syncs, end, .. } = std::mem::take(&mut self.copied);
        if std::mem::replace(&mut stored.next.offset, next) == next {
            return;
        }
        syncs
            .into_iter()
            .filter(|sync| sync.from < next)
            .for_each(|sync| stored.map.add(sync));
        // A copy that is shorter than before is reported when the partition starts again.
        if let Some(end) =
            end.filter(|end| *end >= stored.copy_end() && stored.map.end().is_none_or(|last| last.from < next))
        {
            stored.continue_at(end);
        }
    }

    /// `part`: what the source has from [`Self::furthest`] on.
    async fn check(
        &mut self,
        clients: &Clients,
        source: &Log,
        part: &FetchedPartition,
        is_fenced: bool,
    ) -> Result<Verdict, KafkaError> {
        let before = self.stored.next;
        if let Some(at) = part.diverges
            && let Some(lost) = self.last_lost(clients, source, at.offset).await?
        {
            if is_fenced {
                self.truncate(clients, source, at, lost).await;
            }
            return Ok(Verdict::Diverged);
        }
        if self.copied.rewound.is_some() {
            return Ok(Verdict::Diverged);
        }
        let next = self.next();
        if part.diverges.is_some() || (before.epoch.is_none() && next > before.offset) {
            self.stored.next.epoch = epoch_before(&clients.source, source, next, part.start).await?;
        }
        let copy_start = self.stored.copy_end();
        self.advance();
        if part.start > before.offset && next > before.offset {
            self.note_expiry(clients, before.offset..part.start.min(next), copy_start)
                .await;
        }
        // MirrorMaker's offset stays before markers and aborted records.
        for batch in CommittedBatches::of(part)
            .map_while(Result::ok)
            .take_while(|batch| !batch.is_visible || batch.count_from(next, BYTES) == Ok(0))
        {
            self.stored.next = batch.end();
        }
        Ok(match part.diverges {
            Some(_) => Verdict::Unknown,
            None => Verdict::Valid {
                start: part.start,
                stable: part.stable,
                end: part.end,
            },
        })
    }

    /// The end of the copied records that the source has replaced since this offset, where the stored epoch ends. Records
    /// that MirrorMaker has read from a later leader are the same on both sides.
    async fn last_lost(&self, clients: &Clients, source: &Log, end: i64) -> Result<Option<Run>, KafkaError> {
        let (stored, largest) = (&self.stored, clients.settings.largest_batch());
        let mut lost = (stored.next.offset > end).then(|| Run {
            from: stored.next.offset,
            to: stored.copy_end(),
            count: 0,
        });
        for record in stored
            .map
            .last_record()
            .iter()
            .chain(&self.copied.syncs)
            .filter(|record| record.from >= end)
        {
            let theirs = fingerprint(&clients.source, source, record.from, largest).await?;
            let ours = fingerprint(&clients.target, &self.log, record.to, largest).await?;
            let is_same = theirs == ours || [theirs, ours].contains(&Fingerprint::Removed);
            match (is_same, record.to < stored.copy_end()) {
                (true, true) => return Ok(None),
                (true, false) => break,
                (false, true) => {}
                (false, false) => {
                    lost = Some(Run {
                        from: record.from + 1,
                        to: record.to + 1,
                        count: 0,
                    });
                }
            }
        }
        Ok(lost)
    }

    /// Kafka's consumer usually continues where the logs diverge. Unless the copy proves that, everything is copied again from there.
    async fn truncate(&mut self, clients: &Clients, source: &Log, at: LogPosition, lost: Run) {
        let (id, copied) = (&self.log.partition, std::mem::take(&mut self.copied));
        clients.losses.add(resume::truncated(id, at.offset, lost.from));
        let (next, end) = (copied.next.unwrap_or(at.offset), copied.end.unwrap_or(lost.to));
        let ours = count(clients, &clients.target, &self.log, lost.to..end).await;
        self.stored.next = at;
        self.stored.continue_at(lost.to);
        if ours == Some(0) {
            return;
        }
        if ours.is_some() && ours == count(clients, &clients.source, source, at.offset..next).await {
            self.stored.next = LogPosition::at(next);
        } else {
            clients.losses.add(twice(&self.log, lost.to));
        }
        self.stored.continue_at(end);
    }

    fn note_rewind(&mut self, clients: &Clients) {
        if let CopyProgress {
            rewound: Some(_),
            next: Some(next),
            end: Some(end),
            ..
        } = self.copied
        {
            clients.losses.add(twice(&self.log, self.stored.copy_end()));
            (self.stored.next, self.copied) = (LogPosition::at(next), CopyProgress::default());
            self.stored.continue_at(end);
        }
    }

    /// The source has deleted these offsets since the last check. Only the number of copied records shows whether that was too early.
    async fn note_expiry(&self, clients: &Clients, deleted: Range<i64>, copy_start: i64) {
        let copied = count(clients, &clients.target, &self.log, copy_start..self.stored.copy_end())
            .await
            .unwrap_or(0);
        let missing = (self.stored.next.offset - deleted.start - copied).min(deleted.end - deleted.start);
        if missing > 0 {
            let (id, first, last) = (&self.log.partition, deleted.start, deleted.end - 1);
            clients.losses.add(format!("{id}: up to {missing} records were deleted on the other cluster before they were copied (offsets {first} to {last})"));
        }
    }
}

fn twice(copy: &Log, from: i64) -> String {
    format!(
        "{}: the other cluster has replaced records that MirrorMaker had copied, so some may be here twice from offset {from} on: to \
         have an exact copy, delete the topic here",
        copy.partition
    )
}

/// The number of committed records; `None` if they can't be counted within seconds.
async fn count(clients: &Clients, client: &KafkaClient, log: &Log, offsets: Range<i64>) -> Option<i64> {
    let mut scan = Scan::new(log.clone(), offsets.start, offsets.end);
    scan::advance(client, vec![&mut scan], clients.settings.largest_batch()).await;
    scan.is_done().then_some(scan.found)
}

async fn epoch_before(client: &KafkaClient, log: &Log, next: i64, start: i64) -> Result<Option<i32>, KafkaError> {
    if next <= start {
        return Ok(None);
    }
    let part = client.fetch_one(log, next - 1, 1).await?;
    Ok(CommittedBatches::of(&part)
        .next()
        .and_then(Result::ok)
        .and_then(|batch| batch.epoch))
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

async fn fingerprint(client: &KafkaClient, log: &Log, offset: i64, largest: usize) -> Result<Fingerprint, KafkaError> {
    let part = match client.fetch_one(log, offset, 1).await {
        Err(error) if error.code() == Some(ErrorCode::OFFSET_OUT_OF_RANGE) => {
            let start = client.log_offset(Edge::Start, log).await?;
            return Ok(if offset < start {
                Fingerprint::Removed
            } else {
                Fingerprint::Missing
            });
        }
        part => part?,
    };
    let unreadable = || KafkaError::missing("Fetch", &log.partition);
    let Some(batch) = CommittedBatches::of(&part).next() else {
        // A new leader shows its last records only once its followers have them.
        return if offset >= client.log_offset(Edge::End, log).await? {
            Ok(Fingerprint::Missing)
        } else {
            Err(unreadable())
        };
    };
    let (batch, mut found) = (batch.map_err(|_| unreadable())?, Fingerprint::Removed);
    if !batch.is_visible {
        return Ok(if batch.first > offset {
            found
        } else {
            Fingerprint::Missing
        });
    }
    let first = |record: Record<'_>| {
        if record.offset == offset {
            found = Fingerprint::Hash(record.fingerprint());
        }
        ControlFlow::Break(())
    };
    let _breaks = batch.each_record(offset, largest, first).map_err(|_| unreadable())?;
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::{Check, CopyProgress, Log, LogPosition, Run, StoredPosition};
    use crate::kafka::{Leader, TopicId, TopicPartition};
    use crate::mirror::offset_map::OffsetMap;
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
        };

        let mut check = Check::new(log, None, stored, progress);
        check.advance();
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
