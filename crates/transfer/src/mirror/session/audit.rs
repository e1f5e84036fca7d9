//! Checks that the copies have nothing but what the mirror wrote. Super users can write to them, and so can
//! applications during a drill.

use super::partition::{Partition, Storage};
use super::state::{Part, SessionContext, State};
use crate::mirror::report::problems::{Problem, Severity};
use crate::mirror::resume::Restart;
use crate::mirror::scan::{self, Scan};
use productionkafka_kafka_client::TopicPartition;
use productionkafka_kafka_client::log::log_client::{Log, LogRange, by_leader};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

const ROUND_INTERVAL: Duration = Duration::from_secs(3);
/// Until the first check has succeeded.
const RETRY_INTERVAL: Duration = Duration::from_millis(400);

/// A copy, as it was before its offsets were read.
struct Snapshot {
    log: Log,
    serial: u64,
    audited_until: i64,
}

pub async fn run(shared: Arc<SessionContext>) {
    // The gap that is being read in each partition.
    let mut scans = BTreeMap::new();
    loop {
        let has_started = shared.state().is_checked(Part::Starter);
        let mut problems = find_gaps(&shared).await;
        problems.extend(read_gaps(&shared, &mut scans).await);

        let is_checked = {
            let mut state = shared.state();
            // A report without problems counts as a check, which proves nothing before the partitions have started.
            if has_started || state.is_checked(Part::Audit) || !problems.is_empty() {
                state.report(Part::Audit, problems);
            }
            state.is_checked(Part::Audit)
        };
        sleep(if is_checked { ROUND_INTERVAL } else { RETRY_INTERVAL }).await;
    }
}

fn unchecked(id: &TopicPartition, why: &str) -> Problem {
    let text = format!("{id} isn't checked for records that others have written here: {why}");
    Problem::new(Severity::Transient, format!("audit of {}", id.topic), text)
}

/// The copies that have a leader.
fn take_snapshots(state: &State) -> BTreeMap<TopicPartition, Snapshot> {
    let mut snapshots = BTreeMap::new();
    for (id, partition) in &state.partitions {
        if let Some(log) = partition.target.reachable() {
            let snapshot = Snapshot {
                log: log.clone(),
                serial: partition.serial,
                audited_until: partition.audited.until,
            };
            snapshots.insert(id.clone(), snapshot);
        }
    }
    snapshots
}

/// Notes where each copy begins, and the offsets after the mirror's last write.
async fn find_gaps(shared: &SessionContext) -> Vec<Problem> {
    let snapshots = take_snapshots(&shared.state());
    let leaders = by_leader(snapshots.values().map(|snapshot| &snapshot.log));
    let ranges = shared.clients.target.log_ranges(&leaders).await;

    // Both maps have an entry for each partition, so they are in the same order.
    let mut state = shared.state();
    let mut problems = Vec::new();
    for ((id, snapshot), range) in snapshots.into_iter().zip(ranges.into_values()) {
        let is_delegated = state.delegated.contains(&id.topic);
        let partition = state.partitions.get_mut(&id);
        let Some(partition) = partition.filter(|partition| partition.serial == snapshot.serial) else {
            continue;
        };

        match range {
            Ok(range) => {
                partition.target.start = range.start;

                // An end that was read during a write says nothing about other writers. The next write shows the gap.
                let is_at_rest = !partition.is_writing && partition.audited.until == snapshot.audited_until;
                if is_at_rest && !is_delegated {
                    note_end(partition, range.end);
                }
            }
            Err(error) => problems.push(unchecked(&id, &error.explain())),
        }
    }
    problems
}

/// Compares the end of a copy with what the mirror has written to it.
pub fn note_end(partition: &mut Partition, end: i64) {
    let audited = &mut partition.audited;
    if end < audited.until {
        partition.restart = Some(Restart::Shortened(end));
    } else if audited.gap_before(end).is_some() {
        audited.note(LogRange { start: end, end });
    }
}

/// Continues the scan of each partition, or begins one for its next gap.
fn update_scans(state: &mut State, scans: &mut BTreeMap<TopicPartition, Scan>) {
    let mut earlier = std::mem::take(scans);
    for (id, partition) in &mut state.partitions {
        let target = &partition.target;
        let gaps = &mut partition.audited.gaps;
        let mut scan = match earlier.remove(id) {
            Some(scan) if scan.log.topic == target.log.topic => scan,
            _ if gaps.is_empty() => continue,
            _ => {
                let gap = gaps.remove(0);
                Scan::new(target.log.clone(), gap.start, gap.end)
            }
        };

        // The leader may have changed, and records may have been deleted.
        scan.log = target.log.clone();
        scan.rest.start = scan.rest.start.max(target.start);
        scans.insert(id.clone(), scan);
    }
}

async fn read_gaps(shared: &SessionContext, scans: &mut BTreeMap<TopicPartition, Scan>) -> Vec<Problem> {
    update_scans(&mut shared.state(), scans);

    let largest_batch = shared.clients.settings.largest_batch();
    scan::advance(&shared.clients.target, scans.values_mut().collect(), largest_batch).await;

    let mut problems = Vec::new();
    for (id, scan) in std::mem::take(scans) {
        if scan.is_done() {
            report_foreign_records(shared, &id, &scan);
        } else {
            problems.push(unchecked(&id, scan.error.as_deref().unwrap_or("a transaction is open")));
            scans.insert(id, scan);
        }
    }
    problems
}

fn report_foreign_records(shared: &SessionContext, id: &TopicPartition, scan: &Scan) {
    let Some(first) = scan.first else { return };

    let mut state = shared.state();
    shared.clients.losses.add(format!(
        "{id}: {} records from offset {first} on exist only here, because the mirror didn't write them: to have an \
         exact copy, delete the topic here",
        scan.found
    ));

    // The position moves past these records. Otherwise the next process would report them again.
    if let Some(partition) = state.partitions.get_mut(id)
        && partition.is_idle()
        && partition.stored.copy_end() < scan.rest.end
    {
        partition.stored.continue_at(scan.rest.end);
        partition.storage = Storage::Outdated;
    }
}
