//! Lists the topics and leaders of both clusters.

use super::partition::Side;
use super::state::{Copies, Part, SessionContext, SourceTopic, SourceTopics, State, pause};
use crate::api::Pattern;
use crate::kafka::log_client::Log;
use crate::kafka::{ClusterMetadata, ErrorCode, KafkaError};
use crate::mirror::problems::{Problem, SOURCE, Severity, no_answer};
use crate::mirror::resume::Restart;
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Time between two listings, and between two after a request has found a leader outdated.
const INTERVAL: Duration = Duration::from_secs(4);
const SOON: Duration = Duration::from_millis(200);
/// End of a name that nothing has. Kafka only says that it doesn't exist if the mirror's ACLs cover it.
pub const PROBE: &str = "productionkafka-probe";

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
        pause(&shared.wake.target, SOON + begun.elapsed().min(SOON * 5), INTERVAL).await;
    }
}

fn use_copies(shared: &SessionContext, copies: Copies) {
    let state = &mut *shared.state();
    for (id, partition) in &mut state.partitions {
        let topic = copies
            .0
            .get(&id.topic)
            .filter(|topic| topic.id == partition.copy.log.topic);
        let Some(found) = topic.and_then(|topic| topic.partitions.get(&id.partition)) else {
            (partition.restart, partition.copy.has_leader) = (Some(Restart::Replaced), false);
            continue;
        };
        let least = state.limits.get(&id.topic).map_or(1, |limits| limits.min_in_sync);
        let was_writable = std::mem::replace(&mut partition.is_writable, found.in_sync >= least.min(found.replicas));
        if follow(&mut partition.copy, copies.log(id)) || !was_writable {
            partition.retry_now();
        }
    }
    if state.copies.replace(Arc::new(copies)).is_none() {
        shared.wake.source.notify_one();
    }
    shared.wake.topics.notify_one();
    shared.wake.starter.notify_one();
}

/// Notes the leader. Returns whether there is a new one.
fn follow(side: &mut Side, log: Option<Log>) -> bool {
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
            let problems = match list(&shared, &copies, &mut positioned).await {
                Ok((listing, problems)) => {
                    use_listing(&shared, listing);
                    problems
                }
                Err(text) => vec![Problem::new(Severity::Transient, SOURCE, text)],
            };
            shared.state().report(Part::Source, problems);
        }
        pause(&shared.wake.source, SOON + begun.elapsed().min(SOON * 5), INTERVAL).await;
    }
}

/// `positioned`: the topics that have a position, once they were read.
async fn list(
    shared: &SessionContext,
    copies: &Copies,
    positioned: &mut Option<BTreeSet<String>>,
) -> Result<(SourceTopics, Vec<Problem>), String> {
    let (clients, at) = (&shared.clients, Timestamp::now());
    let settings = &clients.settings;
    if positioned.is_none() {
        let positions = clients
            .target
            .positions_of(&[settings.own_name()], false)
            .await
            .into_values()
            .next();
        let unread = |error: KafkaError| format!("the mirror's positions can't be read: {}", error.explain());
        let positions = positions.transpose().map_err(unread)?.unwrap_or_default();
        *positioned = Some(positions.into_keys().map(|id| id.topic).collect());
    }
    let positioned = positioned.get_or_insert_default();
    positioned.retain(|name| copies.0.contains_key(name));
    let mut layout = source_layout(shared, None).await?;
    // Kafka leaves topics without an ACL out of a list, so those that should be there are named.
    let known = copies
        .0
        .keys()
        .filter(|name| shared.terms.primary_epoch > 0 || positioned.contains(*name));
    let known = known.filter_map(|name| settings.original_of(name)).map(str::to_owned);
    let named = known.chain(settings.spec.topics.iter().map(name_to_check));
    let named: BTreeSet<String> = named.filter(|name| !layout.topics.contains_key(name)).collect();
    let more = source_layout(shared, Some(named.into_iter().collect())).await?;
    layout.topics.extend(more.topics);
    layout.errors.extend(more.errors);
    let (listing, problems) = evaluate(shared, layout, at);
    positioned.extend(
        listing
            .topics
            .keys()
            .filter(|name| copies.0.contains_key(*name))
            .cloned(),
    );
    Ok((listing, problems))
}

/// The name for which Kafka says whether the mirror may see what a pattern matches.
pub fn name_to_check(pattern: &Pattern) -> String {
    pattern
        .prefix()
        .map_or_else(|| pattern.name.clone(), |start| format!("{start}{PROBE}"))
}

async fn source_layout(shared: &SessionContext, of: Option<Vec<String>>) -> Result<ClusterMetadata, String> {
    let layout = shared.clients.source.layout(of).await;
    let layout = layout.map_err(|error| no_answer(SOURCE, &error))?;
    if layout.cluster_id != shared.terms.source_id {
        return Err(format!(
            "cluster {} answers at the address of the other cluster",
            layout.cluster_id
        ));
    }
    shared.clients.source.use_brokers(&layout);
    Ok(layout)
}

fn evaluate(shared: &SessionContext, layout: ClusterMetadata, at: Timestamp) -> (SourceTopics, Vec<Problem>) {
    let settings = &shared.clients.settings;
    let is_ours = |name: &str| shared.terms.excluded.iter().any(|start| name.starts_with(start));
    let topics = layout.topics.into_iter().filter(|(name, _)| !is_ours(name));
    let topics = topics.filter_map(|(name, layout)| Some((settings.copy_of(&name)?, SourceTopic { name, layout })));
    let topics: BTreeMap<String, SourceTopic> = topics.collect();
    let (mut hidden, mut problems) = (BTreeSet::new(), Vec::new());
    for (name, error) in &layout.errors {
        let is_denied = error.code == ErrorCode::TOPIC_AUTHORIZATION_FAILED;
        let is_named = settings.spec.topics.iter().any(|pattern| pattern.name == *name);
        let copy = settings.copy_of(name).unwrap_or_else(|| name.clone());
        if let Some(start) = name.strip_suffix(PROBE) {
            let text = format!(
                "topics may be missing: the mirror's ACLs on the other cluster don't cover all names that match {start}* \
                 ({error}); add them, or name the topics in spec.topics"
            );
            problems.extend(is_denied.then(|| Problem::new(Severity::Missing, name, text)));
        } else if error.code != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION {
            let text = format!(
                "{name} isn't copied: the other cluster doesn't describe it: {error}; check the mirror's ACLs there"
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
                "{copy} exists only here: the other cluster has deleted it, or never had it; delete the topic here"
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
            let text = format!("spec.topics: {name} matches no topic of the other cluster: correct it, or remove it");
            problems.push(Problem::new(Severity::Missing, format!("pattern {name}"), text));
        }
    }
    let brokers = layout.brokers.iter().filter_map(|broker| broker.node_id).collect();
    (
        SourceTopics {
            at,
            brokers,
            topics,
            hidden,
        },
        problems,
    )
}

fn use_listing(shared: &SessionContext, listing: SourceTopics) {
    let state = &mut *shared.state();
    note_new_partitions(state, &listing);
    for (id, partition) in &mut state.partitions {
        let topic = listing.topics.get(&id.topic);
        let is_replaced = topic.map_or(!listing.hidden.contains(&id.topic), |topic| {
            topic.layout.id != partition.source.log.topic || !listing.has(id)
        });
        if is_replaced {
            partition.restart = Some(Restart::Replaced);
        }
        if follow(&mut partition.source, listing.log(id).filter(|_| !is_replaced)) {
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
    let findings = state.findings.get(&Part::Source).map(|findings| &findings.problems);
    let was_covered = findings
        .into_iter()
        .flatten()
        .all(|(problem, _)| !problem.about.ends_with(PROBE));
    for id in listing.partitions().filter(|id| !before.has(id)) {
        state.last_growth = listing.at;
        if was_covered && !before.hidden.contains(&id.topic) {
            state.known_until.insert(id, before.at);
        }
    }
}
