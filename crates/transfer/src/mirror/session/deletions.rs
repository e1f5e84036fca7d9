//! Deletes the records of a copy that the source has deleted, by their age or with `DeleteRecords`. Kafka Streams
//! shortens its repartition topics only in the second way. `deletion_point` decides up to which offset.

use super::deletion_point::{DeletionFacts, DeletionPoint};
use super::search::{SearchPartition, Searcher};
use super::state::{Part, SessionContext, State};
use super::topics::TOPICS_PER_CHUNK;
use crate::mirror::report::problems::{Problem, Severity};
use crate::mirror::retention;
use futures::future::join_all;
use productionkafka_kafka_client::log::log_client::take_offset;
use productionkafka_kafka_client::topics::topic_descriptions::describe_topics;
use productionkafka_kafka_client::{KafkaError, TopicPartition};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{sleep, timeout};

const ROUND_INTERVAL: Duration = Duration::from_secs(2);
/// Searches in one round, and the time for each. Without one, a few more records stay until a later round.
const MAX_SEARCHES_PER_ROUND: usize = 16;
const SEARCH_TIMEOUT: Duration = Duration::from_secs(5);

struct Deletion {
    id: TopicPartition,
    serial: u64,
    leader: i32,
    point: DeletionPoint,
    /// What the search needs, if the point needs one.
    pending_search: Option<SearchPartition>,
}

pub async fn run(shared: Arc<SessionContext>) {
    let searcher = Searcher::new(&shared.clients);
    let mut turn = 0;
    loop {
        sleep(ROUND_INTERVAL).await;
        let mut deletions = due_deletions(&shared.state());
        retain_same_retention(&shared, &mut deletions).await;

        // Each partition gets its turn, also if some searches never end.
        turn = (turn + MAX_SEARCHES_PER_ROUND)
            .checked_rem(deletions.len())
            .unwrap_or(0);
        deletions.rotate_left(turn);
        search_exact_offsets(&searcher, &mut deletions).await;

        let mut by_leader: BTreeMap<i32, Vec<Deletion>> = BTreeMap::new();
        for deletion in deletions {
            by_leader.entry(deletion.leader).or_default().push(deletion);
        }

        let mut requests = Vec::new();
        for (leader, deletions) in by_leader {
            requests.push(delete_target_records(&shared, leader, deletions));
        }
        let problems = join_all(requests).await.into_iter().flatten().collect();
        shared.state().report(Part::Deletions, problems);
    }
}

fn due_deletions(state: &State) -> Vec<Deletion> {
    let mut deletions = Vec::new();
    for (id, partition) in &state.partitions {
        let limits = state.limits.get(&id.topic);
        let facts = DeletionFacts {
            map: &partition.stored.map,
            source_start_offset: partition.source.start,
            copied_until: partition.stored.next.offset,
            deleted_until: partition.deleted_until,
            follows_deletions: limits.is_some_and(|limits| limits.follows_deletions),
            is_restarting: partition.restart.is_some(),
        };

        if let Some(point) = DeletionPoint::of(&facts)
            && let Some(reachable) = SearchPartition::of(partition)
        {
            deletions.push(Deletion {
                id: id.clone(),
                serial: partition.serial,
                leader: partition.target.log.leader.id,
                point,
                pending_search: point.needs_search.then_some(reachable),
            });
        }
    }
    deletions
}

/// The source may have deleted these records with a retention that is newer than the last check of the settings, and
/// that the copy won't follow. So both topics are read again, after the deletion was seen.
async fn retain_same_retention(shared: &SessionContext, deletions: &mut Vec<Deletion>) {
    let clients = &shared.clients;
    let copies: BTreeSet<String> = deletions.iter().map(|deletion| deletion.id.topic.clone()).collect();
    let copies = Vec::from_iter(copies);

    let mut unchanged = BTreeSet::new();
    for chunk in copies.chunks(TOPICS_PER_CHUNK) {
        let originals = chunk.iter().filter_map(|copy| clients.settings.original_of(copy));
        let sources = describe_topics(&clients.source, originals.map(str::to_owned).collect()).await;

        for (copy, target) in describe_topics(&clients.target, chunk.to_vec()).await {
            let source = clients.settings.original_of(&copy).and_then(|name| sources.get(name));
            if let (Some(Ok(source)), Ok(target)) = (source, target)
                && !retention::source_keeps_less(source, &target)
            {
                unchanged.insert(copy);
            }
        }
    }
    deletions.retain(|deletion| unchanged.contains(&deletion.id.topic));
}

/// Finds the exact offsets for the first deletions that need a search.
async fn search_exact_offsets(searcher: &Searcher, deletions: &mut [Deletion]) {
    let mut attempts = 0;
    for deletion in deletions {
        let Some(partition) = deletion.pending_search.take() else {
            continue;
        };

        let source_offset = deletion.point.source_start_offset;
        match timeout(SEARCH_TIMEOUT, searcher.find(&partition, source_offset, 0)).await {
            Ok(Ok(found)) => deletion.point.finish_search(found),
            Ok(Err(error)) => tracing::debug!(error, "deletions in {} follow only in part for now", deletion.id),
            Err(_) => tracing::debug!("deletions in {} follow only in part for now", deletion.id),
        }

        attempts += 1;
        if attempts == MAX_SEARCHES_PER_ROUND {
            break;
        }
    }
}

async fn delete_target_records(shared: &SessionContext, leader: i32, mut deletions: Vec<Deletion>) -> Vec<Problem> {
    // A copy may have been replaced during the searches. The offsets would then mean other records.
    {
        let state = shared.state();
        deletions.retain(|deletion| state.is_current(&deletion.id, deletion.serial));
    }

    let offsets = deletions
        .iter()
        .map(|deletion| (deletion.id.clone(), deletion.point.target_start_offset))
        .collect();
    let mut answer = shared.clients.target.delete_records(leader, offsets).await;

    let mut state = shared.state();
    let mut problems = Vec::new();
    for deletion in deletions {
        match take_offset(&mut answer, "DeleteRecords", leader, &deletion.id) {
            Ok(log_start_offset) => note_deleted(&mut state, &deletion, log_start_offset),
            Err(error) => problems.push(not_deleted(&deletion, &error)),
        }
    }
    problems
}

fn note_deleted(state: &mut State, deletion: &Deletion, log_start_offset: i64) {
    let partition = state.partitions.get_mut(&deletion.id);
    let Some(partition) = partition.filter(|partition| partition.serial == deletion.serial) else {
        return;
    };

    partition.target.start = partition.target.start.max(log_start_offset);
    if let Some(deleted_until) = deletion.point.deleted_until() {
        partition.deleted_until = deleted_until;
    }
}

fn not_deleted(deletion: &Deletion, error: &KafkaError) -> Problem {
    let what = format!("{} still has records that the source cluster has deleted", deletion.id);
    let mut problem = Problem::failed(format!("deletions in {}", deletion.id.topic), &what, error);

    // A switch to a copy with too many records loses nothing.
    if problem.severity == Severity::Missing {
        problem.severity = Severity::Difference;
    }
    problem
}
