//! Deletes the records of a copy that the source has deleted, by their age or with `DeleteRecords`. Kafka Streams shortens its
//! repartition topics only in the second way.

use super::search::{SearchPartition, Searcher};
use super::state::{Part, SessionContext};
use crate::kafka::{KafkaError, TopicPartition};
use crate::mirror::problems::{Problem, Severity};
use futures::future::join_all;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{sleep, timeout};

const INTERVAL: Duration = Duration::from_secs(2);
/// Searches in one round, and the time for each. Without one, a few more records stay until a later round.
const SEARCHES: usize = 16;
const SEARCH: Duration = Duration::from_secs(5);

struct Deletion {
    id: TopicPartition,
    serial: u64,
    leader: i32,
    /// The first offset of the source, and of the copy.
    start: i64,
    before: i64,
    /// Is needed while `before` may be too early.
    place: Option<SearchPartition>,
}

pub async fn run(shared: Arc<SessionContext>) {
    let searcher = Searcher::new(&shared.clients);
    let mut turn = 0;
    loop {
        sleep(INTERVAL).await;
        let mut deletions = due(&shared);
        // Each partition gets its turn, also if some searches never end.
        turn = (turn + SEARCHES).checked_rem(deletions.len()).unwrap_or(0);
        deletions.rotate_left(turn);
        let mut count = 0;
        for deletion in &mut deletions {
            let Some(place) = deletion.place.as_ref().filter(|_| count < SEARCHES) else {
                continue;
            };
            count += 1;
            match timeout(SEARCH, searcher.find(place, deletion.start, 0)).await {
                Ok(Ok(found)) => (deletion.before, deletion.place) = (found.unwrap_or(deletion.before), None),
                Ok(Err(error)) => tracing::debug!(error, "deletions in {} follow only in part for now", deletion.id),
                Err(_) => tracing::debug!("deletions in {} follow only in part for now", deletion.id),
            }
        }
        let mut by_leader: BTreeMap<i32, Vec<Deletion>> = BTreeMap::new();
        for deletion in deletions {
            by_leader.entry(deletion.leader).or_default().push(deletion);
        }
        let mut leaders = Vec::new();
        for (leader, deletions) in by_leader {
            leaders.push(delete(&shared, leader, deletions));
        }
        let problems = join_all(leaders).await.into_iter().flatten().collect();
        shared.state().report(Part::Deletions, problems);
    }
}

fn due(shared: &SessionContext) -> Vec<Deletion> {
    let (state, mut deletions) = (shared.state(), Vec::new());
    for (id, partition) in &state.partitions {
        let start = partition.source.start;
        let follows = state
            .limits
            .get(&id.topic)
            .is_some_and(|limits| limits.follows_deletions);
        let is_due = start > partition.deleted_until && start <= partition.stored.next.offset;
        let Some(place) = (follows && is_due && partition.restart.is_none())
            .then(|| SearchPartition::of(partition))
            .flatten()
        else {
            continue;
        };
        let translated = partition.stored.map.translate(start);
        deletions.push(Deletion {
            id: id.clone(),
            serial: partition.serial,
            leader: partition.copy.log.leader.id,
            start,
            before: translated.offset,
            place: (translated.reread > 0).then_some(place),
        });
    }
    deletions
}

async fn delete(shared: &SessionContext, leader: i32, mut deletions: Vec<Deletion>) -> Vec<Problem> {
    {
        // A copy may have been replaced during the searches.
        let state = shared.state();
        deletions.retain(|one| {
            state
                .partitions
                .get(&one.id)
                .is_some_and(|it| it.serial == one.serial && it.restart.is_none())
        });
    }
    let offsets = deletions.iter().map(|one| (one.id.clone(), one.before)).collect();
    let mut answer = shared.clients.target.delete_records(leader, offsets).await;
    let (mut state, mut problems) = (shared.state(), Vec::new());
    for one in deletions {
        let error = match answer.as_mut().map(|starts| starts.remove(&one.id)) {
            Ok(Some(Ok(start))) => {
                if let Some(partition) = state.partitions.get_mut(&one.id).filter(|it| it.serial == one.serial) {
                    partition.copy.start = partition.copy.start.max(start);
                    partition.deleted_until = one.place.map_or(one.start, |_| partition.deleted_until);
                }
                continue;
            }
            Ok(Some(Err(error))) => KafkaError::rejected("DeleteRecords", leader, error),
            Ok(None) => KafkaError::missing("DeleteRecords", &one.id),
            Err(error) => error.clone(),
        };
        let what = format!("{} still has records that the other cluster has deleted", one.id);
        let mut problem = Problem::failed(format!("deletions in {}", one.id.topic), &what, &error);
        if problem.severity == Severity::Missing {
            problem.severity = Severity::Difference;
        }
        problems.push(problem);
    }
    problems
}
