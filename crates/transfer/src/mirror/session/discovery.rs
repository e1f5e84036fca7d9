//! Lists the topics and leaders of both clusters.

use super::partition::Side;
use super::state::{Copies, Part, SessionContext, SourceTopic, SourceTopics, State, pause};
use crate::mirror::report::problems::{Problem, Severity, Subject, no_answer};
use crate::mirror::resume::Restart;
use jiff::Timestamp;
use productionkafka_api::Pattern;
use productionkafka_kafka_client::log::log_client::Log;
use productionkafka_kafka_client::{ClusterMetadata, ErrorCode};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Time between two listings, and between two after a request has found a leader outdated.
const LIST_INTERVAL: Duration = Duration::from_secs(4);
const MIN_LIST_INTERVAL: Duration = Duration::from_millis(200);
/// A listing adds the time that it took to the shortest interval, up to this limit.
const MAX_SLOWDOWN: Duration = Duration::from_secs(1);
/// End of a name that nothing has. Kafka only says that it doesn't exist if the mirror's ACLs cover it.
pub const PROBE: &str = "productionkafka-probe";

fn shortest_pause(begun: Instant) -> Duration {
    MIN_LIST_INTERVAL + begun.elapsed().min(MAX_SLOWDOWN)
}

pub async fn watch_target(shared: Arc<SessionContext>) {
    loop {
        let begun = Instant::now();
        let problems = match shared.clients.target.layout(None).await {
            Ok(mut layout) => {
                shared.clients.target.use_brokers(&layout);
                layout
                    .topics
                    .retain(|name, _| shared.clients.settings.original_of(name).is_some());
                use_copies(&shared, Copies(layout.topics));
                Vec::new()
            }
            Err(error) => vec![Problem::failed(
                "this cluster",
                "the topics here can't be listed",
                &error,
            )],
        };
        shared.state().report(Part::Target, problems);

        pause(&shared.wake.target, shortest_pause(begun), LIST_INTERVAL).await;
    }
}

fn use_copies(shared: &SessionContext, copies: Copies) {
    let state = &mut *shared.state();
    for (id, partition) in &mut state.partitions {
        let same_topic = copies
            .0
            .get(&id.topic)
            .filter(|topic| topic.id == partition.target.log.topic);
        let Some(layout) = same_topic.and_then(|topic| topic.partitions.get(&id.partition)) else {
            partition.restart = Some(Restart::Replaced);
            partition.target.has_leader = false;
            continue;
        };

        // Kafka caps `min.insync.replicas` at the number of replicas.
        let min_in_sync = state.limits.get(&id.topic).map_or(1, |limits| limits.min_in_sync);
        let was_writable = partition.is_writable;
        partition.is_writable = layout.in_sync >= min_in_sync.min(layout.replicas);

        let has_new_leader = follow_leader(&mut partition.target, copies.log(id));
        if has_new_leader || !was_writable {
            partition.retry_now();
        }
    }

    // The source isn't listed until the copies are known.
    let is_first_listing = state.copies.is_none();
    state.copies = Some(Arc::new(copies));
    if is_first_listing {
        shared.wake.source.notify_one();
    }
    shared.wake.topics.notify_one();
    shared.wake.starter.notify_one();
}

/// Notes the leader. Returns whether there is a new one.
fn follow_leader(side: &mut Side, log: Option<Log>) -> bool {
    let before = side.reachable().map(|log| log.leader);

    side.has_leader = log.is_some();
    if let Some(log) = log {
        side.log.leader = log.leader;
    }

    side.has_leader && before != Some(side.log.leader)
}

pub async fn watch_source(shared: Arc<SessionContext>) {
    let mut positioned = None;
    loop {
        let begun = Instant::now();
        let copies = shared.state().copies.clone();
        if let Some(copies) = copies {
            let problems = match list_source_topics(&shared, &copies, &mut positioned).await {
                Ok((listing, problems)) => {
                    use_listing(&shared, listing);
                    problems
                }
                Err(text) => vec![Problem::new(Severity::Transient, Subject::Source, text)],
            };
            shared.state().report(Part::Source, problems);
        }

        pause(&shared.wake.source, shortest_pause(begun), LIST_INTERVAL).await;
    }
}

/// `positioned`: the topics that have a position, once they were read.
async fn list_source_topics(
    shared: &SessionContext,
    copies: &Copies,
    positioned: &mut Option<BTreeSet<String>>,
) -> Result<(SourceTopics, Vec<Problem>), String> {
    let at = Timestamp::now();
    let settings = &shared.clients.settings;

    if positioned.is_none() {
        *positioned = Some(topics_with_positions(shared).await?);
    }
    let positioned = positioned.get_or_insert_default();
    positioned.retain(|name| copies.0.contains_key(name));

    let mut layout = source_layout(shared, None).await?;

    // Kafka leaves topics without an ACL out of a list, so those that should be there are named.
    let was_primary = shared.terms.primary_epoch > 0;
    let mut expected = names_to_check(&settings.spec.topics);
    for name in copies.0.keys() {
        if (was_primary || positioned.contains(name))
            && let Some(original) = settings.original_of(name)
        {
            expected.insert(original.to_owned());
        }
    }
    expected.retain(|name| !layout.topics.contains_key(name));

    let unlisted = source_layout(shared, Some(expected.into_iter().collect())).await?;
    layout.topics.extend(unlisted.topics);
    layout.errors.extend(unlisted.errors);

    let (listing, problems) = selected_topics_and_problems(shared, layout, at);
    let copied_topics = listing.topics.keys().filter(|name| copies.0.contains_key(*name));
    positioned.extend(copied_topics.cloned());
    Ok((listing, problems))
}

async fn topics_with_positions(shared: &SessionContext) -> Result<BTreeSet<String>, String> {
    let own_group = shared.clients.settings.own_name();
    let answers = shared.clients.target.positions_of(&[own_group], false).await;

    match answers.into_values().next() {
        Some(Ok(positions)) => Ok(positions.into_keys().map(|id| id.topic).collect()),
        Some(Err(error)) => Err(format!("the mirror's offsets can't be read: {}", error.explain())),
        None => Ok(BTreeSet::new()),
    }
}

/// A pattern with a misplaced star has a problem of its own.
pub fn names_to_check(patterns: &[Pattern]) -> BTreeSet<String> {
    let valid = patterns.iter().filter(|pattern| pattern.meant_by_star().is_none());
    valid.map(name_to_check).collect()
}

/// The name for which Kafka says whether the mirror may see what a pattern matches.
pub fn name_to_check(pattern: &Pattern) -> String {
    match pattern.prefix() {
        Some(prefix) => format!("{prefix}{PROBE}"),
        None => pattern.name.clone(),
    }
}

async fn source_layout(shared: &SessionContext, of: Option<Vec<String>>) -> Result<ClusterMetadata, String> {
    let layout = shared.clients.source.layout(of).await;
    let layout = layout.map_err(|error| no_answer("the source cluster", &error))?;

    // The stored positions mean nothing in another cluster.
    if layout.cluster_id != shared.terms.source_id {
        return Err(format!(
            "cluster {} answers at the address of the source cluster",
            layout.cluster_id
        ));
    }

    shared.clients.source.use_brokers(&layout);
    Ok(layout)
}

fn selected_topics_and_problems(
    shared: &SessionContext,
    layout: ClusterMetadata,
    at: Timestamp,
) -> (SourceTopics, Vec<Problem>) {
    let settings = &shared.clients.settings;

    let mut topics = BTreeMap::new();
    for (name, layout) in layout.topics {
        // Copies of this cluster's topics would travel in a circle.
        let is_excluded = shared.terms.excluded.iter().any(|prefix| name.starts_with(prefix));
        if !is_excluded && let Some(copy) = settings.copy_of(&name) {
            topics.insert(copy, SourceTopic { name, layout });
        }
    }

    let mut hidden = BTreeSet::new();
    let mut problems = Vec::new();
    for (name, error) in &layout.errors {
        let is_denied = error.code == ErrorCode::TOPIC_AUTHORIZATION_FAILED;
        let is_named = settings.spec.topics.iter().any(|pattern| pattern.name == *name);
        let copy = settings.copy_of(name).unwrap_or_else(|| name.clone());

        if let Some(start) = name.strip_suffix(PROBE) {
            if is_denied {
                let text = format!(
                    "topics may be missing: the mirror's ACLs on the source cluster don't cover all names that match \
                     {start}* ({error}); add them, or name the topics in spec.topics"
                );
                let about = Subject::TopicPrefix(start.to_owned());
                problems.push(Problem::new(Severity::Missing, about, text));
            }
        } else if error.code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION {
            let text = format!(
                "{name} isn't copied: the source cluster doesn't describe it: {error}; check the mirror's ACLs there"
            );
            let severity = if is_denied {
                Severity::Missing
            } else {
                Severity::Transient
            };
            problems.push(Problem::new(severity, &copy, text));
            hidden.insert(copy);
        } else if !is_named {
            let text = format!(
                "{copy} exists only here: the source cluster has deleted it, or never had it; delete the topic here"
            );
            problems.push(Problem::new(Severity::Difference, &copy, text));
        }
    }

    for pattern in &settings.spec.topics {
        let is_hidden = hidden
            .iter()
            .any(|copy| settings.original_of(copy).is_some_and(|name| pattern.matches(name)));
        if !is_hidden && !topics.values().any(|topic| pattern.matches(&topic.name)) {
            let name = &pattern.name;
            let why = settings
                .why_never_copied(name)
                .unwrap_or("matches no topic of the source cluster: correct it, or remove it");
            let mistake = pattern.misplaced_star().unwrap_or_else(|| format!("{name} {why}"));
            let text = format!("spec.topics: {mistake}");
            problems.push(Problem::new(Severity::Missing, format!("pattern {name}"), text));
        }
    }

    let brokers = layout.brokers.iter().filter_map(|broker| broker.node_id).collect();
    let listing = SourceTopics {
        at,
        brokers,
        topics,
        hidden,
    };
    (listing, problems)
}

fn use_listing(shared: &SessionContext, listing: SourceTopics) {
    let state = &mut *shared.state();
    note_new_partitions(state, &listing);

    for (id, partition) in &mut state.partitions {
        let is_replaced = match listing.topics.get(&id.topic) {
            Some(topic) => topic.layout.id != partition.source.log.topic || !listing.has(id),
            // A topic that the source doesn't describe may still exist.
            None => !listing.hidden.contains(&id.topic),
        };

        if is_replaced {
            partition.restart = Some(Restart::Replaced);
            partition.source.has_leader = false;
        } else if follow_leader(&mut partition.source, listing.log(id)) {
            // The former leader may never answer.
            partition.ticket = None;
            partition.retry_now();
        }
    }

    state.source = Some(Arc::new(listing));
    for wake in [&shared.wake.topics, &shared.wake.starter, &shared.wake.reader] {
        wake.notify_one();
    }
}

/// A partition that didn't exist at the last listing had no records then.
fn note_new_partitions(state: &mut State, listing: &SourceTopics) {
    state.known_until.retain(|id, _| listing.has(id));
    let Some(before) = &state.source else { return };

    // Unless the mirror's ACLs covered all patterns, the partition may have existed unseen.
    let findings = state.findings.get(&Part::Source).map(|findings| &findings.problems);
    let was_covered = findings
        .into_iter()
        .flatten()
        .all(|(problem, _)| !matches!(problem.about, Subject::TopicPrefix(_)));

    for id in listing.partitions().filter(|id| !before.has(id)) {
        state.last_growth = listing.at;
        if was_covered && !before.hidden.contains(&id.topic) {
            state.known_until.insert(id, before.at);
        }
    }
}
