//! Compares the topics and users of the input with their teams' budgets, beside those that exist already.

use productionkafka_api::{KafkaTopic, KafkaUser, TeamResource};
use productionkafka_decisions::model::Cluster;
use productionkafka_decisions::model::names::{ClusterKey, cluster_key};
use productionkafka_decisions::planner::teams::budget::{self, Verdict};
use productionkafka_decisions::planner::teams::ledger::Amounts;
use productionkafka_decisions::planner::topics::Owners;
use productionkafka_decisions::planner::users::foreign_access::was_applied;
use std::collections::HashMap;
use std::sync::Arc;

/// The resources that Kubernetes has in the namespaces of the input. Only `plan` knows them.
#[derive(Default)]
pub struct LiveResources {
    pub topics: Vec<KafkaTopic>,
    pub users: Vec<KafkaUser>,
}

fn of_cluster<'a, K: TeamResource>(all: &'a [K], cluster: &Cluster) -> impl Iterator<Item = &'a K> {
    let key = cluster_key(&cluster.names);
    all.iter()
        .filter(move |resource| ClusterKey::named_by(*resource) == key)
}

pub(super) fn of_topics(cluster: &Cluster, owners: &Owners, live: &LiveResources) -> Verdict {
    let existing = budget::extents_in_statuses(of_cluster(&live.topics, cluster), cluster);
    let claimants: Vec<Arc<KafkaTopic>> = owners.values().cloned().collect();
    budget::of_topics(cluster, &claimants, &existing)
}

pub(super) fn of_users(cluster: &Cluster, users: &[Arc<KafkaUser>], live: &LiveResources) -> Verdict {
    let applied: Vec<&KafkaUser> = of_cluster(&live.users, cluster)
        .filter(|user| was_applied(user))
        .collect();
    let held: HashMap<String, Amounts> = applied
        .iter()
        .map(|user| (user.full_name(), budget::wanted_rates(user, cluster)))
        .collect();

    // The input replaces the live resources of the same names.
    let all = applied.into_iter().cloned().map(Arc::new).chain(users.iter().cloned());
    let by_name: HashMap<String, Arc<KafkaUser>> = all.map(|user| (user.full_name(), user)).collect();
    budget::of_users(cluster, &Vec::from_iter(by_name.into_values()), |user| {
        held.get(&user.full_name()).cloned().unwrap_or_default()
    })
}
