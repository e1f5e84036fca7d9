//! Names the defaults that change for a cluster when its operator is upgraded to this version. `CHANGELOG.md` has a step for
//! each.

use super::topics_and_users::list;
use crate::controller::mirror::ownership;
use crate::error::ReconcileError;
use kube::ResourceExt;
use productionkafka_api::KafkaResource;
use productionkafka_api::{
    KafkaBackup, KafkaConnect, KafkaConnector, KafkaMirror, KafkaRestore, KafkaTopic, KafkaUser, MirrorRole,
    ProductionKafka, TeamResource, Tls,
};
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::model::settings::retention::{self, RetentionSetting};
use productionkafka_decisions::model::stars;
use productionkafka_decisions::model::text::short_list;
use productionkafka_decisions::model::validate::literal_secrets;
use productionkafka_decisions::planner::topics;
use productionkafka_decisions::planner::users::acl::neighbours::{Neighbours, Reach, internal_prefix};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The major and minor version that has changed them.
const SINCE: (u32, u32) = (0, 6);
const MAX_LISTED_NAMES: usize = 6;

/// The resources that belong to a cluster.
#[derive(Default)]
struct Dependents {
    topics: Vec<KafkaTopic>,
    users: Vec<KafkaUser>,
    mirrors: Vec<KafkaMirror>,
    backups: Vec<KafkaBackup>,
    restores: Vec<KafkaRestore>,
    workers: Vec<KafkaConnect>,
    connectors: Vec<KafkaConnector>,
}

/// Whether an operator of this version has the former defaults.
pub fn has_former_defaults(version: &str) -> bool {
    let mut numbers = version.split('.').map(str::parse::<u32>);
    matches!((numbers.next(), numbers.next()), (Some(Ok(major)), Some(Ok(minor))) if (major, minor) < SINCE)
}

pub async fn of(client: &kube::Client, cluster: &ProductionKafka) -> Vec<String> {
    let mut lines = of_cluster(cluster);
    match Dependents::read(client, cluster).await {
        Ok(dependents) => {
            lines.extend(dependents.of_access(&cluster.spec.security.tls));
            lines.extend(dependents.of_records());
        }
        Err(error) => lines.push(format!("those of its other resources aren't known: {}", error.chain())),
    }
    lines
}

fn of_cluster(cluster: &ProductionKafka) -> Vec<String> {
    let spec = &cluster.spec;
    let mut lines = vec!["its namespace and its PVCs in use can't be deleted without an annotation".to_owned()];

    if spec.capacity.protect_disks.is_none() {
        lines.push("capacity.protectDisks is on, so producers are slowed down before volumes are full".to_owned());
    }
    if spec.security.network_policy.enabled && spec.monitoring.allowed_peers.is_empty() {
        lines.push("only its namespace and networkPolicy.metricsFrom of the chart may read its metrics".to_owned());
    }
    for key in retention::beyond_defaults(&spec.tuning.config).keys() {
        lines.push(format!("{key} stays in force if its line is removed"));
    }
    if spec.tiered_storage.is_some() {
        lines.push("another bucket or prefix needs tieredStorage.allowedChanges, also before an upload".to_owned());
    }
    lines
}

impl Dependents {
    async fn read(client: &kube::Client, cluster: &ProductionKafka) -> Result<Self, ReconcileError> {
        let key = ClusterKey::of(cluster);
        let mut all = Self {
            mirrors: list(client, &key.namespace).await?,
            backups: list(client, &key.namespace).await?,
            restores: list(client, &key.namespace).await?,
            workers: list(client, &key.namespace).await?,
            connectors: list(client, &key.namespace).await?,
            ..Self::default()
        };

        let of_teams = cluster.spec.teams.iter().map(|team| &team.namespace);
        for namespace in of_teams.chain([&key.namespace]) {
            all.topics.extend(list(client, namespace).await?);
            all.users.extend(list(client, namespace).await?);
        }

        all.topics.retain(|topic| ClusterKey::named_by(topic) == key);
        all.users.retain(|user| ClusterKey::named_by(user) == key);
        all.mirrors.retain(|mirror| mirror.spec.cluster == key.name);
        all.backups.retain(|backup| backup.spec.cluster == key.name);
        all.restores.retain(|restore| restore.spec.cluster == key.name);
        all.workers.retain(|workers| workers.spec.cluster == key.name);
        let workers: BTreeSet<String> = all.workers.iter().map(ResourceExt::name_any).collect();
        all.connectors
            .retain(|connector| workers.contains(&connector.spec.connect));
        Ok(all)
    }

    fn of_access(&self, tls: &Tls) -> impl Iterator<Item = String> {
        let roles = self.users.iter().flat_map(|user| &user.spec.roles);
        let neighbours = Neighbours {
            prefixes: roles.filter_map(internal_prefix).collect(),
            declared: self.topics.iter().map(topics::name_of).collect(),
            existing: BTreeSet::new(),
        };
        let loses_topics = |user: &KafkaUser| {
            let principal = format!("User:{}", user.full_name());
            !Reach::of_spec(&user.spec, &principal).denials(&neighbours).is_empty()
        };
        let has_password = |config: &BTreeMap<String, String>| !literal_secrets::of_config(config).0.is_empty();
        let literal_password = "a password in spec.config is rejected when it changes or the resource is created again";

        let lines = [
            line(
                &self.users,
                |_| true,
                "consumer groups without offsets start at the oldest record",
            ),
            line(
                &self.users,
                loses_topics,
                "a role's prefix no longer reaches declared topics and other applications",
            ),
            line(
                &self.users,
                |user| user.spec.authentication.password_from.is_some(),
                "the Secret of passwordFrom needs the annotation password-of, however old it is",
            ),
            line(
                &self.users,
                |user| !stars::of_user(&user.spec).errors.0.is_empty(),
                "a star within a name is an error, and a Deny with one covers all names with that beginning",
            ),
            line(
                &self.workers,
                |workers| has_password(&workers.spec.config),
                literal_password,
            ),
            line(
                &self.workers,
                |workers| workers.spec.secrets.iter().any(|secret| tls.has_ca_in(secret)),
                "the key of a CA is no longer mounted",
            ),
            line(
                &self.connectors,
                |connector| has_password(&connector.spec.config),
                literal_password,
            ),
        ];
        lines.into_iter().flatten()
    }

    fn of_records(&self) -> impl Iterator<Item = String> {
        let has_retention =
            |topic: &KafkaTopic| RetentionSetting::topic_keys().any(|key| topic.spec.config.contains_key(key));
        let has_misplaced_star = |backup: &KafkaBackup| {
            let findings = stars::of_selection(&backup.spec.topics, &backup.spec.groups);
            !findings.0.is_empty()
        };
        let mirrors: Vec<Arc<KafkaMirror>> = self.mirrors.iter().cloned().map(Arc::new).collect();
        let owners = ownership::of(&mirrors);
        let overlaps = |mirror: &KafkaMirror| {
            let mut rejected = owners.iter().filter(|owner| owner.rejection.is_some());
            rejected.any(|owner| owner.mirror.metadata.name == mirror.metadata.name)
        };

        let lines = [
            line(
                &self.mirrors,
                overlaps,
                "topics that another mirror copies, too, aren't copied",
            ),
            line(
                &self.topics,
                has_retention,
                "a removed setting stays in force if the default keeps less",
            ),
            line(
                &self.mirrors,
                |mirror| mirror.spec.groups.is_none(),
                "all groups are copied, for which the source's user needs Describe on them",
            ),
            line(
                &self.mirrors,
                |mirror| {
                    mirror.spec.role == MirrorRole::Standby && mirror.spec.promotion.source_must_reject_writes.is_none()
                },
                "a takeover from another Kafka waits until the source rejects writes",
            ),
            line(
                &self.mirrors,
                |mirror| !stars::of_mirror(&mirror.spec).0.is_empty(),
                "a star within a name is an error",
            ),
            line(&self.backups, has_misplaced_star, "a star within a name is an error"),
            line(&self.backups, |_| true, "a restore ends transactions at a checkpoint"),
            line(
                &self.restores,
                |restore| !restore.is_ready() && restore.spec.end_at_checkpoint.is_none(),
                "it hasn't finished, and restores now end transactions at a checkpoint",
            ),
        ];
        lines.into_iter().flatten()
    }
}

/// Names the affected resources, if there are any.
fn line<K: KafkaResource>(resources: &[K], is_affected: impl Fn(&K) -> bool, change: &str) -> Option<String> {
    let affected = resources.iter().filter(|resource| is_affected(resource));
    let names: Vec<String> = affected.map(ResourceExt::name_any).collect();
    if names.is_empty() {
        return None;
    }

    let names = short_list(names.into_iter(), MAX_LISTED_NAMES).join(", ");
    Some(format!("{} {names}: {change}", K::KIND))
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_api::json::typed;
    use productionkafka_decisions::test_support::resource::valid_resource;
    use serde_json::{Value, json};

    fn resource<K: serde::de::DeserializeOwned>(name: &str, spec: &Value) -> K {
        typed(&json!({"metadata": {"name": name}, "spec": spec})).unwrap()
    }

    #[test]
    fn only_earlier_operators_have_the_former_defaults() {
        let versions = ["0.1.0", "0.5.0+1a2b3c4d", "0.6.0", "0.10.0", "1.0.0", "latest"];

        assert_eq!(
            versions.map(has_former_defaults),
            [true, true, false, false, false, false]
        );
    }

    #[test]
    fn a_field_that_is_written_is_not_named() {
        let mut cluster = valid_resource();
        assert!(of_cluster(&cluster).concat().contains("protectDisks"));

        cluster.spec.capacity.protect_disks = Some(false);
        assert!(!of_cluster(&cluster).concat().contains("protectDisks"));
    }

    #[test]
    fn only_the_affected_resources_are_named() {
        let streams = |application: &str| {
            let roles = json!([{"type": "Streams", "applicationId": application}]);
            let spec = json!({"cluster": "orders", "authentication": {"type": "Mtls"}, "roles": roles});
            resource(application, &spec)
        };
        let mirror = |name: &str, groups: Value| {
            let source = json!({"bootstrapServers": ["east:9092"], "authentication": {"type": "None"}});
            let spec = json!({"cluster": "orders", "source": source, "topics": [{"name": name}], "groups": groups});
            resource(name, &spec)
        };
        let dependents = Dependents {
            topics: vec![resource("billing-cards", &json!({"cluster": "orders"}))],
            users: vec![streams("billing"), streams("shop")],
            mirrors: vec![mirror("east", Value::Null), mirror("west", json!([]))],
            ..Dependents::default()
        };

        let lines: Vec<String> = dependents
            .of_access(&Tls::default())
            .chain(dependents.of_records())
            .collect();

        let names: Vec<&str> = lines.iter().map(|line| line.split_once(':').unwrap().0).collect();
        let expected = [
            "KafkaUser billing, shop",
            "KafkaUser billing",
            "KafkaMirror east",
            "KafkaMirror east, west",
        ];
        assert_eq!(names, expected);
    }
}
