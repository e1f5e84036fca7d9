//! Compares the topics and users of the input with those in Kubernetes.

use super::changes::{self, ResourceChange};
use crate::cli::validate::api_server::ApiServer;
use crate::cli::validate::budgets::LiveResources;
use crate::cli::validate::operator;
use crate::cli::validate::problem::{Problems, ResourceId, Severity};
use crate::cli::validate::resources::{OfKind, Resources};
use crate::error::ReconcileError;
use crate::k8s::request::bounded;
use jiff::Timestamp;
use kube::ResourceExt as _;
use kube::api::{Api, ListParams};
use productionkafka_api::KafkaResource;
use productionkafka_api::{KafkaTopic, KafkaUser, ProductionKafka};
use productionkafka_decisions::model::Finding;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::model::text::short_list;
use productionkafka_decisions::planner::dependents::{Readiness, Stage};
use productionkafka_decisions::planner::topics;
use productionkafka_decisions::planner::users::principals;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

const MAX_LISTED_NAMES: usize = 6;

#[derive(Default, serde::Serialize)]
pub struct Comparison {
    pub changes: Vec<ResourceChange>,
    pub warnings: Vec<String>,
    /// What isn't known.
    pub notes: Vec<String>,
}

/// `clusters`: those of the input.
pub async fn compare(
    client: &kube::Client,
    api_server: &mut ApiServer,
    documents: Vec<Value>,
    mut clusters: Vec<ProductionKafka>,
) -> Result<Comparison, ReconcileError> {
    let file = Arc::from(Path::new("-"));
    let mut comparison = Comparison::default();
    let mut problems = Problems::default();
    let mut resources = Resources::default();

    let count = documents.len();
    for document in documents {
        resources.add(api_server, &file, document, &mut problems);
    }
    comparison.add_live_clusters(client, &resources, &mut clusters).await;
    for cluster in &clusters {
        resources.add(api_server, &file, json!(cluster), &mut problems);
    }
    let live = LiveResources {
        topics: list_beside(client, &resources.topics).await?,
        users: list_beside(client, &resources.users).await?,
    };
    operator::check(&resources, &live, &mut problems);

    let mut changes = comparison.compare_with_live(&live, &resources, &clusters);
    // The clusters have plans of their own.
    for problem in problems.0.iter().filter(|problem| problem.resource < count) {
        let finding = Finding::error(&problem.field, &problem.message);
        match problem.severity {
            Severity::Error => changes.entry(problem.resource).or_default().findings.push(finding),
            Severity::Warning => comparison
                .warnings
                .push(format!("{}: {finding}", name(&resources, problem.resource))),
            Severity::NotChecked => {}
        }
    }

    changes.values_mut().for_each(ResourceChange::hold_back_if_rejected);
    let edited = changes.into_iter().filter(|(_, change)| !change.is_empty());
    comparison.changes = edited
        .map(|(id, change)| ResourceChange {
            resource: name(&resources, id),
            ..change
        })
        .collect();
    Ok(comparison)
}

fn name(resources: &Resources, id: ResourceId) -> String {
    resources.identities.get(id).map_or_default(ToString::to_string)
}

pub(super) async fn list<K: KafkaResource>(client: &kube::Client, namespace: &str) -> Result<Vec<K>, ReconcileError> {
    let api: Api<K> = Api::namespaced(client.clone(), namespace);
    let listed = bounded("list", K::KIND, namespace, "", api.list(&ListParams::default())).await?;
    Ok(listed.items)
}

/// All resources of the kind in the namespaces of these. It sends one request for each namespace.
async fn list_beside<K: KafkaResource>(client: &kube::Client, wanted: &OfKind<K>) -> Result<Vec<K>, ReconcileError> {
    let namespaces: BTreeSet<String> = wanted.values().filter_map(|resource| resource.namespace()).collect();

    let mut all = Vec::new();
    for namespace in namespaces {
        all.extend(list::<K>(client, &namespace).await?);
    }
    Ok(all)
}

/// The existing resources with the same names, or else with the same names in Kafka.
fn find_live_resources<K: KafkaResource>(
    live: &[K],
    wanted: &OfKind<K>,
    in_kafka: impl Fn(&K) -> (ClusterKey, String),
) -> BTreeMap<ResourceId, K> {
    let key = |resource: &K| (resource.namespace(), resource.name_any());
    let by_name: BTreeMap<_, &K> = live.iter().map(|resource| (key(resource), resource)).collect();
    let by_kafka_name: BTreeMap<_, &K> = live.iter().map(|resource| (in_kafka(resource), resource)).collect();

    let find = |resource: &K| {
        by_name
            .get(&key(resource))
            .or_else(|| by_kafka_name.get(&in_kafka(resource)))
    };
    wanted
        .iter()
        .filter_map(|(id, resource)| Some((*id, K::clone(find(resource)?))))
        .collect()
}

impl Comparison {
    async fn add_live_clusters(
        &mut self,
        client: &kube::Client,
        resources: &Resources,
        clusters: &mut Vec<ProductionKafka>,
    ) {
        let of_topics = resources
            .topics
            .values()
            .map(|topic| ClusterKey::named_by(topic.as_ref()));
        let of_users = resources.users.values().map(|user| ClusterKey::named_by(user.as_ref()));
        let mut missing: BTreeSet<ClusterKey> = of_topics.chain(of_users).collect();
        missing.retain(|key| clusters.iter().all(|cluster| ClusterKey::of(cluster) != *key));

        for ClusterKey { namespace, name } in missing {
            let api = Api::namespaced(client.clone(), &namespace);
            match bounded("get", "ProductionKafka", &namespace, &name, api.get_opt(&name)).await {
                Ok(Some(cluster)) => clusters.push(cluster),
                Ok(None) => self.warnings.push(format!(
                    "there is no ProductionKafka {namespace}/{name}, so its topics and users would wait for it"
                )),
                // A team may not be allowed to read its cluster.
                Err(error) => self.notes.push(format!(
                    "the limits and defaults of a cluster, so Kafka's own are assumed: {}",
                    error.chain()
                )),
            }
        }
    }

    /// The name in Kafka can differ from that of the resource, and can have rights that no ACL shows.
    fn name_principal(&mut self, user: &KafkaUser, clusters: &[ProductionKafka], change: &mut ResourceChange) {
        let name = principals::name_of(user);
        let principal = format!("User:{name}");
        if name != user.name_any() {
            change.changes.insert(0, format!("has the principal {principal}"));
        }

        let key = ClusterKey::named_by(user);
        let cluster = clusters.iter().find(|cluster| ClusterKey::of(*cluster) == key);
        if cluster.is_some_and(|cluster| cluster.spec.security.authorization.super_users.contains(&principal)) {
            self.warnings.push(format!(
                "the new KafkaUser {} is the super user {principal}, who may do everything",
                user.name_any()
            ));
        }
    }

    /// A renamed resource is new, but changes what the former one has made in Kafka. Also warns of a deletion.
    fn with_takeover<K: KafkaResource>(&mut self, live: &K, wanted: &K, mut change: ResourceChange) -> ResourceChange {
        if live.name_any() != wanted.name_any() {
            change.is_new = true;
            self.warnings.push(format!(
                "{} {} has the same name in Kafka as {}, so it reports NameTaken until that resource is deleted",
                K::KIND,
                wanted.name_any(),
                live.name_any()
            ));
        } else if live.meta().deletion_timestamp.is_some() {
            self.warnings.push(format!(
                "{} {} is being deleted, which applying it doesn't stop: apply it again once it is gone",
                K::KIND,
                live.name_any()
            ));
        }
        change
    }

    fn compare_with_live(
        &mut self,
        live: &LiveResources,
        resources: &Resources,
        clusters: &[ProductionKafka],
    ) -> BTreeMap<ResourceId, ResourceChange> {
        let topics: BTreeMap<_, KafkaTopic> = find_live_resources(&live.topics, &resources.topics, |topic| {
            (ClusterKey::named_by(topic), topics::name_of(topic))
        });
        let users: BTreeMap<_, KafkaUser> = find_live_resources(&live.users, &resources.users, |user| {
            (ClusterKey::named_by(user), principals::name_of(user))
        });
        let no_settings = BTreeMap::new();

        let mut all = BTreeMap::new();
        for (id, topic) in &resources.topics {
            let key = ClusterKey::named_by(topic.as_ref());
            let cluster = clusters.iter().find(|cluster| ClusterKey::of(*cluster) == key);
            let settings = cluster.map_or(&no_settings, |cluster| &cluster.spec.tuning.config);

            let change = match topics.get(id) {
                Some(live) => self.with_takeover(live, topic.as_ref(), changes::of_topic(live, topic, settings)),
                None => ResourceChange {
                    is_new: true,
                    ..ResourceChange::default()
                },
            };
            all.insert(*id, change);
        }
        for (id, user) in &resources.users {
            let mut change = match users.get(id) {
                Some(live) => self.with_takeover(live, user.as_ref(), changes::of_user(Some(live), user)),
                None => changes::of_user(None, user),
            };
            if change.is_new {
                self.name_principal(user, clusters, &mut change);
            }
            all.insert(*id, change);
        }

        if topics.len() < resources.topics.len() {
            self.notes.push(
                "whether Kafka has a new topic already; it would then get the partitions and settings of its resource"
                    .to_owned(),
            );
        }

        let of_topics = topics.iter().map(|(id, topic)| (*id, Readiness::of_topic(topic)));
        let of_users = users.iter().map(|(id, user)| (*id, Readiness::of_user(user)));
        let unready = of_topics
            .chain(of_users)
            .filter(|(_, readiness)| readiness.stage(Timestamp::now()) != Stage::Ready);
        let names: Vec<String> = unready.map(|(id, _)| name(resources, id)).collect();
        if !names.is_empty() {
            let names = short_list(names.into_iter(), MAX_LISTED_NAMES).join(", ");
            self.notes.push(format!(
                "whether Kafka has the present spec of these, because they aren't ready: {names}"
            ));
        }
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_resource_that_is_being_deleted_gets_a_warning() {
        let topic = |deleted: Option<&str>| -> KafkaTopic {
            let metadata = json!({"name": "payments", "deletionTimestamp": deleted});
            serde_json::from_value(json!({"metadata": metadata, "spec": {"cluster": "orders"}})).unwrap()
        };
        let warnings = |live: KafkaTopic| {
            let mut comparison = Comparison::default();
            comparison.with_takeover(&live, &topic(None), ResourceChange::default());
            comparison.warnings.concat()
        };

        assert_eq!(warnings(topic(None)), "");
        assert!(warnings(topic(Some("2027-01-01T00:00:00Z"))).starts_with("KafkaTopic payments is being deleted"));
    }
}
