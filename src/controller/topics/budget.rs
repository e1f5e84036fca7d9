//! Compares the topics of teams with their budgets. Brokers report a change later than Kafka accepts it, so what was just
//! sent counts as if it were there.

use super::reconciliation::{FINALIZER_WATCH_DELAY, Reconciliation};
use crate::controller::resource::is_older;
use productionkafka_api::{KafkaTopic, Team};
use productionkafka_decisions::model::Cluster;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::teams::budget::{self, TopicExtent, TopicExtents};
use productionkafka_decisions::planner::teams::team_of;
use productionkafka_decisions::planner::topics::{Owners, name_of};
use std::collections::HashMap;
use std::sync::Arc;

/// The prefixes of the teams whose budgets depend on the settings of their topics.
pub(super) fn counted_prefixes(cluster: &Cluster) -> Vec<String> {
    let teams = cluster.teams.iter().filter(|team| team.has_topic_budget());
    teams.flat_map(|team| team.topic_prefixes.clone()).collect()
}

/// The states of the resources that exceed a budget, by their full names.
pub(super) fn rejections(
    reconciliation: &mut Reconciliation<'_>,
    cluster: &Cluster,
    owners: &Owners,
) -> HashMap<String, ReadyState> {
    let now = reconciliation.context.now();
    let cache = &mut *reconciliation.cache;
    if !cluster.teams.iter().any(Team::has_topic_budget) {
        cache.declared.clear();
        return HashMap::new();
    }

    let observed = cache.snapshot.topics.iter();
    let mut existing: TopicExtents = observed
        .map(|(name, found)| (name.clone(), TopicExtent::of_existing(found, cluster)))
        .collect();
    cache.sent.retain(|name, (extent, at)| {
        existing.get(name) != Some(extent) && !is_older(Some(*at), FINALIZER_WATCH_DELAY, now)
    });
    for (name, (sent, _)) in &cache.sent {
        let extent = existing.entry(name.clone()).or_insert(*sent);
        *extent = extent.at_least(*sent);
    }

    let claimants: Vec<Arc<KafkaTopic>> = owners.values().cloned().collect();
    let verdict = budget::of_topics(cluster, &claimants, &existing);
    cache.declared = verdict.used;
    verdict.rejections
}

/// Remembers that Kafka is asked to apply this resource.
pub(super) fn note_sent(reconciliation: &mut Reconciliation<'_>, cluster: &Cluster, topic: &KafkaTopic) {
    if !team_of(topic, &cluster.teams).is_some_and(Team::has_topic_budget) {
        return;
    }

    let name = name_of(topic);
    let found = reconciliation.cache.snapshot.topics.get(&name);
    let present = found.map(|found| TopicExtent::of_existing(found, cluster));
    let wanted = TopicExtent::wanted(topic, cluster, present.as_ref());
    reconciliation
        .cache
        .sent
        .insert(name, (wanted, reconciliation.context.now()));
}
