//! Counts the committed records in ranges of offsets. Offsets alone don't tell, because aborted records and the markers of
//! transactions take some, too.

use crate::kafka::log_client::{Log, LogRange};
use crate::kafka::records::{CommittedBatches, Unreadable};
use crate::kafka::{FetchedPartition, KafkaClient, LogPosition, TopicPartition};
use futures::future::join_all;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// Time for one call. A long range needs several.
const STEP: Duration = Duration::from_secs(2);
const BYTES: usize = 1024 * 1024;

#[derive(Clone, Debug)]
pub struct Scan {
    pub log: Log,
    /// The offsets that aren't read yet.
    pub rest: LogRange,
    pub found: i64,
    /// The offset of the first batch with records.
    pub first: Option<i64>,
    /// Why the last attempt didn't get further.
    pub error: Option<String>,
}

impl Scan {
    pub const fn new(log: Log, start: i64, end: i64) -> Self {
        Self {
            log,
            rest: LogRange { start, end },
            found: 0,
            first: None,
            error: None,
        }
    }

    /// Continues an earlier scan of the same log, which has this range now. Without one, it begins at `from`.
    pub fn continued(earlier: Option<Self>, log: Log, from: i64, range: LogRange) -> Self {
        let earlier = earlier.filter(|earlier| earlier.log.topic == log.topic);
        let mut scan = earlier.unwrap_or_else(|| Self::new(log.clone(), from, from));
        (scan.log, scan.rest.end) = (log, range.end);
        scan.rest.start = scan.rest.start.max(range.start);
        scan
    }

    pub const fn is_done(&self) -> bool {
        self.rest.start >= self.rest.end
    }

    fn read(&mut self, part: &FetchedPartition, largest: usize) -> Result<(), Unreadable> {
        for batch in CommittedBatches::of(part) {
            let batch = batch?;
            if batch.first >= self.rest.end {
                self.rest.start = self.rest.end;
                break;
            }
            if batch.is_visible {
                let count = batch.count_from(self.rest.start, largest)?;
                self.first = self.first.or((count > 0).then_some(batch.first.max(self.rest.start)));
                self.found += count;
            }
            self.rest.start = self.rest.start.max(batch.end().offset);
        }
        Ok(())
    }
}

/// Reads on in each of these scans, for a few seconds at most. Each is of another partition.
pub async fn advance(client: &KafkaClient, scans: Vec<&mut Scan>, largest: usize) {
    let mut by_leader: BTreeMap<i32, BTreeMap<TopicPartition, &mut Scan>> = BTreeMap::new();
    for scan in scans {
        scan.error = None;
        let leader = by_leader.entry(scan.log.leader.id).or_default();
        leader.insert(scan.log.partition.clone(), scan);
    }
    let mut leaders = Vec::new();
    for (leader, scans) in by_leader {
        leaders.push(advance_at(client, leader, scans, largest));
    }
    join_all(leaders).await;
}

async fn advance_at(client: &KafkaClient, leader: i32, mut scans: BTreeMap<TopicPartition, &mut Scan>, largest: usize) {
    let deadline = Instant::now() + STEP;
    let mut has_advanced = true;
    while has_advanced && Instant::now() < deadline {
        scans.retain(|_, scan| !scan.is_done() && scan.error.is_none());
        let from = scans
            .values()
            .map(|scan| scan.log.from(LogPosition::at(scan.rest.start)));
        let from: Vec<_> = from.collect();
        if from.is_empty() {
            return;
        }
        let parts = match client.fetch(leader, from, BYTES, Duration::ZERO).await {
            Ok(parts) => parts,
            Err(error) => return scans.values_mut().for_each(|scan| scan.error = Some(error.explain())),
        };
        has_advanced = false;
        for (id, part) in parts {
            let Some(scan) = scans.get_mut(&id) else { continue };
            let before = scan.rest.start;
            let part = part.map_err(|error| error.to_string());
            let read = part.and_then(|part| scan.read(&part, largest).map_err(|error| error.to_string()));
            scan.error = read.err();
            has_advanced |= scan.rest.start > before;
        }
    }
}
