//! Applies the operator's own rules to the resources, as if all were new. Only budgets also count what exists.

use super::budgets::{self, LiveResources};
use super::problem::{Problems, ResourceId, Severity};
use super::resources::{OfKind, Reference, Resources};
use crate::cli::manifests::offline;
use crate::controller::{connect, mirror};
use productionkafka_api::json::typed;
use productionkafka_api::{
    KafkaConnectSpec, KafkaConnectorSpec, KafkaMirror, KafkaMirrorSpec, KafkaTopic, KafkaUser, ProductionKafka,
    SingleReplicaPartitions, TeamResource as _,
};
use productionkafka_decisions::model::connect::SecretReference;
use productionkafka_decisions::model::settings::{broker_keys, setting_bounds};
use productionkafka_decisions::model::validate::literal_secrets;
use productionkafka_decisions::model::validate::{backup, warnings, workers};
use productionkafka_decisions::model::version::{CATALOGUE, default_image};
use productionkafka_decisions::model::{Cluster, ValidationFacts, stars};
use productionkafka_decisions::planner::connect::settings::{self, KafkaFacts};
use productionkafka_decisions::planner::teams;
use productionkafka_decisions::planner::topics::{self, topic_tiering};
use productionkafka_decisions::planner::users::acl::bindings;
use productionkafka_decisions::planner::users::{credentials, principals, validation};
use serde_json::json;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

pub fn check(resources: &Resources, live: &LiveResources, problems: &mut Problems) {
    let valid = resources
        .clusters
        .iter()
        .filter_map(|(id, resource)| Some((*id, validate_cluster(*id, resource, problems)?)));
    let clusters = valid.collect();

    let mut check = Check {
        resources,
        live,
        clusters: &clusters,
        problems,
    };
    check.check_topics();
    check.check_users();
    check.check_mirrors();
    check.connects();
    check.check_connectors();
    check.check_backups_and_restores();
}

fn validate_cluster(id: ResourceId, resource: &ProductionKafka, problems: &mut Problems) -> Option<Cluster> {
    let zones = match &resource.spec.high_availability.rack {
        Some(rack) if !rack.zones.is_empty() => rack.zones.clone(),
        _ => ["a", "b", "c"].map(str::to_owned).into(),
    };
    let zone_count = zones.len();
    let facts = offline::facts("cluster.local", zones);
    for warning in warnings(&resource.spec, &facts) {
        problems.add_finding(id, Severity::Warning, &warning);
    }
    for finding in stars::of_cluster(&resource.spec).warnings.0 {
        problems.add(id, Severity::Warning, finding.path, finding.message);
    }

    let cluster = offline::validated(resource, &facts)
        .map_err(|findings| problems.add_findings(id, findings))
        .ok()?;

    if let Some(message) = too_few_zones(&cluster, zone_count) {
        problems.add(id, Severity::Warning, "spec.highAvailability.rack.zones", message);
    }
    let waits = cluster.maintenance.single_replica == SingleReplicaPartitions::Wait;
    if waits && cluster.replication_factor <= cluster.min_in_sync_replicas {
        let message = "topics have no more replicas than their minimum in sync, so they block every restart and upgrade: \
                       raise replicationFactor, or set maintenance.singleReplicaPartitions to Restart";
        problems.add(id, Severity::Warning, "spec.highAvailability", message);
    }

    let chart_defaults = ValidationFacts {
        may_delete_volumes: false,
        allows_exceptions: false,
        ..facts
    };
    for finding in offline::validated(resource, &chart_defaults)
        .err()
        .unwrap_or_default()
        .0
    {
        let message = format!(
            "an operator with the chart's default values rejects this: {}",
            finding.message
        );
        problems.add(id, Severity::NotChecked, finding.path, message);
    }
    Some(cluster)
}

/// Of two zones, one has at least half of the controllers. Like the status, this ignores a quorum of fewer than three,
/// which survives no failure in any layout.
fn too_few_zones(cluster: &Cluster, zone_count: usize) -> Option<String> {
    let controllers = cluster.controllers();

    (controllers >= 3 && zone_count < 3).then(|| {
        format!(
            "one zone gets at least half of the {controllers} controllers, and without it there is no quorum: \
             name three zones"
        )
    })
}

const fn to_cluster<'a>(name: &'a str, namespace: Option<&'a str>) -> Reference<'a> {
    Reference {
        field: "spec.cluster",
        kind: "ProductionKafka",
        namespace,
        name,
    }
}

/// The resources of one kind that belong to one cluster.
struct Group<'a, K> {
    /// `None` if it is invalid, or not in the input. A group then has only one resource.
    cluster: Option<&'a Cluster>,
    ids: Vec<ResourceId>,
    members: Vec<Arc<K>>,
}

impl<K> Group<'_, K> {
    fn iter(&self) -> impl Iterator<Item = (ResourceId, &Arc<K>)> {
        self.ids.iter().copied().zip(&self.members)
    }
}

struct Check<'a> {
    resources: &'a Resources,
    live: &'a LiveResources,
    /// The valid ones.
    clusters: &'a BTreeMap<ResourceId, Cluster>,
    problems: &'a mut Problems,
}

impl<'a> Check<'a> {
    fn cluster_id(&mut self, from: ResourceId, reference: &Reference<'_>) -> Option<ResourceId> {
        let id = self.resources.resolve(from, reference, self.problems)?;
        if !self.clusters.contains_key(&id) {
            let message = format!("ProductionKafka {} is invalid: correct it first", reference.name);
            self.problems.add(from, Severity::NotChecked, reference.field, message);
            return None;
        }
        Some(id)
    }

    fn groups<K>(&mut self, all: &OfKind<K>, reference: fn(&K) -> Reference<'_>) -> Vec<Group<'a, K>> {
        let mut groups = BTreeMap::new();
        for (id, resource) in all {
            let key = self.cluster_id(*id, &reference(resource)).unwrap_or(*id);
            let cluster = self.clusters.get(&key);
            let group = groups.entry(key).or_insert_with(|| Group {
                cluster,
                ids: Vec::new(),
                members: Vec::new(),
            });
            group.ids.push(*id);
            group.members.push(Arc::clone(resource));
        }
        groups.into_values().collect()
    }

    fn check_topics(&mut self) {
        for group in self.groups(&self.resources.topics, |topic| {
            to_cluster(topic.cluster_name(), topic.cluster_namespace())
        }) {
            let mut allowed = group.members.clone();
            allowed.retain(|topic| {
                group
                    .cluster
                    .is_some_and(|cluster| teams::topic_rejection(topic, &cluster.teams).is_none())
            });
            let owners = topics::owners(&allowed);
            let budgets = group
                .cluster
                .map(|cluster| budgets::of_topics(cluster, &owners, self.live));
            let mut over_budget = budgets.unwrap_or_default().rejections;
            let mut by_metric_name = HashMap::new();

            for (id, topic) in group.iter() {
                let rejection = match group.cluster {
                    Some(cluster) => teams::topic_rejection(topic, &cluster.teams)
                        .or_else(|| topics::rejection(topic, cluster, &owners))
                        .or_else(|| topic_tiering::unconfigured_storage(&topic.spec.config, cluster))
                        .or_else(|| topic_tiering::local_retention_without_uploads(&topic.spec.config))
                        .or_else(|| over_budget.remove(&topic.full_name())),
                    None => topics::own_rejection(topic),
                };
                self.problems.add_rejection(id, "spec.topicName", rejection);
                self.topic_settings(id, topic, group.cluster);

                let name = topics::name_of(topic);
                if name == "." || name == ".." {
                    let message = format!("Kafka doesn't allow the topic name {name:?}: choose another name");
                    self.problems.add(id, Severity::Error, "spec.topicName", message);
                }

                // No error, because Kafka creates both if they arrive in one request.
                let other = by_metric_name
                    .entry(name.replace('.', "_"))
                    .or_insert_with(|| name.clone());
                if *other != name {
                    let warning = format!(
                        "Kafka rejects topic {name} once {other} exists, because its metrics treat . and _ alike: rename one"
                    );
                    self.problems.add(id, Severity::Warning, "spec.topicName", warning);
                }

                if let Some(warning) = topics::changelog::warning(&name, &topic.spec.config) {
                    self.problems.add_finding(id, Severity::Warning, &warning);
                }
                if let Some(warning) = group
                    .cluster
                    .and_then(|cluster| topics::spare_replica::warning(topic, cluster))
                {
                    self.problems.add_finding(id, Severity::Warning, &warning);
                }
            }
        }
    }

    /// The operator leaves the settings to Kafka, which then creates no topic.
    fn topic_settings(&mut self, id: ResourceId, topic: &KafkaTopic, cluster: Option<&Cluster>) {
        let Some(version) = cluster.map(|cluster| cluster.version).or(CATALOGUE.last().copied()) else {
            return;
        };
        // Another image may know more settings.
        let knows_all_keys = cluster.is_some_and(|cluster| cluster.image == default_image(version));

        for (name, value) in &topic.spec.config {
            if let Some(why) = broker_keys::topic_problem(name, value, version) {
                let is_certain = knows_all_keys || broker_keys::is_topic_key(name);
                let severity = if is_certain { Severity::Error } else { Severity::Warning };
                self.problems.add(id, severity, format!("spec.config[{name}]"), why);
            }
        }
        if let Some(conflict) = setting_bounds::of_topic(&topic.spec.config) {
            let field = format!("spec.config[{}]", conflict.key);
            self.problems.add(id, Severity::Error, field, conflict.message);
        }
    }

    fn check_users(&mut self) {
        for group in self.groups(&self.resources.users, |user| {
            to_cluster(user.cluster_name(), user.cluster_namespace())
        }) {
            let mut owners = HashMap::new();
            let budgets = group
                .cluster
                .map(|cluster| budgets::of_users(cluster, &group.members, self.live));
            let mut over_budget = budgets.unwrap_or_default().rejections;
            for (id, user) in group.iter() {
                self.problems
                    .add_rejection(id, "spec", validation::own_rejection(user, &group.members));
                self.problems.add_findings(id, stars::of_user(&user.spec).errors);
                if let Some(warning) = bindings::warning(&user.spec) {
                    self.problems.add_finding(id, Severity::Warning, &warning);
                }

                let Some(cluster) = group.cluster else { continue };
                let of_name = teams::user_rejection(user, &cluster.teams).or_else(|| {
                    let owner = owners.entry(principals::name_of(user)).or_insert(user);
                    (owner.full_name() != user.full_name()).then(|| validation::taken(user, owner))
                });
                self.problems.add_rejection(id, "metadata.name", of_name);
                self.problems.add_rejection(
                    id,
                    "spec.authentication.type",
                    credentials::missing_listener(user, cluster),
                );

                let team = teams::team_of(user.as_ref(), &cluster.teams);
                let of_grants =
                    team.and_then(|team| teams::grant_rejection(user, team, cluster.default_user_quotas.as_ref()));
                self.problems.add_rejection(id, "spec.acls", of_grants);
                self.problems
                    .add_rejection(id, "spec.quotas", over_budget.remove(&user.full_name()));
            }
        }
    }

    fn check_mirrors(&mut self) {
        for group in self.groups(&self.resources.mirrors, |mirror| to_cluster(&mirror.spec.cluster, None)) {
            let owners = mirror::ownership::of(&group.members);
            for (id, mirror) in group.iter() {
                if let Some(spec) = &mirror.spec.mirror_maker {
                    let findings = workers::pods(
                        &spec.version,
                        &spec.pods,
                        "spec.mirrorMaker",
                        &ValidationFacts::default(),
                    );
                    self.problems.add_findings(id, findings);
                }

                self.problems.add_findings(id, stars::of_mirror(&mirror.spec));

                // The two mirrors of a pair overlap, too, but go to different Kubernetes clusters.
                let is_way_back = |other: &Arc<KafkaMirror>| {
                    let KafkaMirrorSpec {
                        role, source, topics, ..
                    } = &other.spec;
                    *role != mirror.spec.role && *source != mirror.spec.source && *topics == mirror.spec.topics
                };
                let is_pair = group.members.iter().any(is_way_back);
                let severity = if is_pair { Severity::Warning } else { Severity::Error };

                let owner = owners.iter().find(|owner| Arc::ptr_eq(&owner.mirror, mirror));
                if let Some(overlap) = owner.and_then(|owner| owner.rejection.as_ref()) {
                    self.problems.add_finding(id, severity, overlap);
                }
            }
        }
    }

    fn connects(&mut self) {
        for group in self.groups(&self.resources.connects, |connect| {
            to_cluster(&connect.spec.cluster, None)
        }) {
            for (id, connect) in group.iter() {
                let spec = &connect.spec;
                self.problems
                    .add_findings(id, workers::connect(spec, &ValidationFacts::default()));
                self.problems.add_findings(id, literal_secrets::of_config(&spec.config));

                let of_acls = user_of(spec).and_then(|user| validation::own_rejection(&user, &[]));
                self.problems.add_rejection(id, "spec.acls", of_acls);
                if let Some(user) = user_of(spec) {
                    self.problems.add_findings(id, stars::of_user(&user.spec).errors);
                }

                let of_listeners = group
                    .cluster
                    .and_then(|cluster| connect::user::authentication(cluster).err());
                self.problems.add_rejection(id, "spec.cluster", of_listeners);
            }
        }
    }

    fn check_connectors(&mut self) {
        for (id, connector) in &self.resources.connectors {
            let spec = &connector.spec;
            let reference = Reference {
                field: "spec.connect",
                kind: "KafkaConnect",
                namespace: None,
                name: &spec.connect,
            };
            let connect = self.resources.resolve(*id, &reference, self.problems);
            let connect = connect.and_then(|id| Some(self.resources.connects.get(&id)?.spec.clone()));

            if let Some(connect) = connect.or_else(|| with_all_secrets(spec)) {
                self.problems
                    .add_findings(*id, workers::connector(spec, &connect, &ValidationFacts::default()));
            }
            self.problems
                .add_findings(*id, literal_secrets::of_config(&spec.config));
            for mistake in settings::mistakes(&spec.config, &KafkaFacts::default()) {
                self.problems.add_rejection(*id, "spec.config", Some(mistake.state));
            }

            let message = format!("only the workers know the plugin {} and its settings", spec.class);
            self.problems.add(*id, Severity::NotChecked, "spec.class", message);
        }
    }

    fn check_backups_and_restores(&mut self) {
        for (id, resource) in &self.resources.backups {
            let spec = &resource.spec;
            self.cluster_id(*id, &to_cluster(&spec.cluster, None));

            let mut findings = backup::pods(&spec.storage, &spec.pods, &ValidationFacts::default());
            let interval = backup::interval(spec, &mut findings);
            backup::retention(spec, interval, &mut findings);
            findings.0.extend(stars::of_selection(&spec.topics, &spec.groups).0);
            self.problems.add_findings(*id, findings);
        }

        for (id, resource) in &self.resources.restores {
            let spec = &resource.spec;
            self.cluster_id(*id, &to_cluster(&spec.cluster, None));

            let mut findings = backup::pods(&spec.storage, &spec.pods, &ValidationFacts::default());
            backup::until(spec, &mut findings);
            findings.0.extend(stars::of_selection(&spec.topics, &spec.groups).0);
            self.problems.add_findings(*id, findings);
        }
    }
}

/// The workers' ACLs are checked as those of their user.
fn user_of(spec: &KafkaConnectSpec) -> Option<KafkaUser> {
    let user =
        json!({"cluster": spec.cluster, "authentication": {"type": "Mtls"}, "acls": spec.acls, "roles": spec.roles});
    Some(KafkaUser::new("workers", typed(&user).ok()?))
}

/// Stands in for workers that aren't in the input, so that the connector's other rules are still checked.
fn with_all_secrets(connector: &KafkaConnectorSpec) -> Option<KafkaConnectSpec> {
    let references = connector
        .config
        .values()
        .flat_map(|value| SecretReference::all(value))
        .flatten();
    let secrets: Vec<&str> = references.map(|reference| reference.secret).collect();
    typed(&json!({"cluster": "", "secrets": secrets})).ok()
}
