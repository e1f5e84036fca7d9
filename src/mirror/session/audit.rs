//! Checks that the copies have nothing but what the mirror wrote. Super users can write to them, and so can applications
//! during a drill.

use super::partition::{Partition, Storage};
use super::state::{Part, SessionContext};
use crate::kafka::TopicPartition;
use crate::kafka::log_client::{Log, LogRange, by_leader};
use crate::mirror::problems::{Problem, Severity};
use crate::mirror::resume::Restart;
use crate::mirror::scan::{self, Scan};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

const INTERVAL: Duration = Duration::from_secs(3);
const SOON: Duration = Duration::from_millis(200);

/// A copy, as it was before its offsets were read.
struct Before {
    log: Log,
    serial: u64,
    until: i64,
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
            if has_started || state.is_checked(Part::Audit) || !problems.is_empty() {
                state.report(Part::Audit, problems);
            }
            state.is_checked(Part::Audit)
        };
        sleep(if is_checked { INTERVAL } else { SOON * 2 }).await;
    }
}

fn unchecked(id: &TopicPartition, why: &str) -> Problem {
    let text = format!("{id} isn't checked for records that others have written here: {why}");
    Problem::new(Severity::Transient, format!("audit of {}", id.topic), text)
}

/// Notes where each copy begins, and the offsets after the mirror's last write.
async fn find_gaps(shared: &SessionContext) -> Vec<Problem> {
    let before = |(id, partition): (&TopicPartition, &Partition)| {
        let (log, serial, until) = (
            partition.copy.reachable()?.clone(),
            partition.serial,
            partition.audited.until,
        );
        Some((id.clone(), Before { log, serial, until }))
    };
    let before: BTreeMap<TopicPartition, Before> = shared.state().partitions.iter().filter_map(before).collect();
    let leaders = by_leader(before.values().map(|before| &before.log));
    let ranges = shared.clients.target.log_ranges(&leaders).await;
    let (mut state, mut problems) = (shared.state(), Vec::new());
    for ((id, before), range) in before.into_iter().zip(ranges.into_values()) {
        let is_delegated = state.delegated.contains(&id.topic);
        let Some(partition) = state.partitions.get_mut(&id).filter(|it| it.serial == before.serial) else {
            continue;
        };
        match range {
            Ok(range) => {
                partition.copy.start = range.start;
                // Otherwise the next write shows the gap.
                if !is_delegated && !partition.is_writing && partition.audited.until == before.until {
                    note_end(partition, range.end);
                }
            }
            Err(error) => problems.push(unchecked(&id, &error.explain())),
        }
    }
    problems
}

pub fn note_end(partition: &mut Partition, end: i64) {
    let audited = &mut partition.audited;
    if end < audited.until {
        partition.restart = Some(Restart::Shortened(end));
    } else if audited.gap_before(end).is_some() {
        audited.note(LogRange { start: end, end });
    }
}

async fn read_gaps(shared: &SessionContext, scans: &mut BTreeMap<TopicPartition, Scan>) -> Vec<Problem> {
    {
        let (mut state, mut earlier) = (shared.state(), std::mem::take(scans));
        for (id, partition) in &mut state.partitions {
            let (copy, gaps) = (&partition.copy, &mut partition.audited.gaps);
            let earlier = earlier.remove(id).filter(|scan| scan.log.topic == copy.log.topic);
            let next = || {
                (!gaps.is_empty())
                    .then(|| gaps.remove(0))
                    .map(|gap| Scan::new(copy.log.clone(), gap.start, gap.end))
            };
            if let Some(mut scan) = earlier.or_else(next) {
                (scan.log, scan.rest.start) = (copy.log.clone(), scan.rest.start.max(copy.start));
                scans.insert(id.clone(), scan);
            }
        }
    }
    let clients = &shared.clients;
    scan::advance(
        &clients.target,
        scans.values_mut().collect(),
        clients.settings.largest_batch(),
    )
    .await;
    let mut problems = Vec::new();
    for (id, scan) in std::mem::take(scans) {
        if scan.is_done() {
            report(shared, &id, &scan);
        } else {
            problems.push(unchecked(&id, scan.error.as_deref().unwrap_or("a transaction is open")));
            scans.insert(id, scan);
        }
    }
    problems
}

fn report(shared: &SessionContext, id: &TopicPartition, scan: &Scan) {
    let Some(first) = scan.first else { return };
    let mut state = shared.state();
    shared.clients.losses.add(format!(
        "{id}: {} records from offset {first} on exist only here, because the mirror didn't write them: to have an exact copy, \
         delete the topic here",
        scan.found
    ));
    // Otherwise the next process would report them again.
    let partition = state.partitions.get_mut(id).filter(|it| it.is_idle());
    if let Some(partition) = partition.filter(|it| it.stored.copy_end() < scan.rest.end) {
        partition.stored.continue_at(scan.rest.end);
        partition.storage = Storage::Outdated;
    }
}
