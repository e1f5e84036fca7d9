//! Converts the topics and users of a Kafka cluster to resources. Pure.
//!
//! | in Kafka | resource |
//! |---|---|
//! | topic | `KafkaTopic` with its partitions, replication factor and own configuration |
//! | user with a SCRAM credential | `KafkaUser` of type `ScramSha512` with `passwordFrom`, to keep its password |
//! | any other principal with ACLs or quotas | `KafkaUser` of type `External` |

use crate::cli::validate;
use kube::{Resource, ResourceExt as _};
use productionkafka_api::{
    AclOperation, AclPermission, AclResource, AclResourceType, AclRule, ExtraMetadata, KafkaTopic, KafkaTopicSpec,
    KafkaUser, KafkaUserSpec, PasswordFrom, PatternType, Quotas, UserAuthentication, UserAuthenticationType,
};
use productionkafka_decisions::model::principals;
use productionkafka_decisions::planner::topics::probe_topic;
use productionkafka_kafka_client::topics::internal_topics::is_internal;
use productionkafka_kafka_client::{AclBinding, BrokerError, QuotaEntity, QuotaName, QuotaValues};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// SCRAM user that the operator itself creates, so it isn't imported.
const SCRAM_GUARD_USER: &str = "scram_guard_gegizuf";

#[derive(Debug, Default)]
pub struct Topic {
    /// Number of replicas of each partition.
    pub replicas: Vec<usize>,
    pub config: BTreeMap<String, String>,
}

/// What exists in the Kafka cluster.
#[derive(Debug, Default)]
pub struct Snapshot {
    pub topics: BTreeMap<String, Topic>,
    /// Those of `topics` whose settings Kafka didn't return.
    pub unreadable_topics: BTreeMap<String, BrokerError>,
    /// Users with a SCRAM credential.
    pub passwords: BTreeSet<String>,
    pub quotas: BTreeMap<QuotaEntity, QuotaValues>,
    pub acls: Vec<AclBinding>,
}

#[derive(Debug, Default)]
pub struct ImportedResources {
    pub topics: Vec<KafkaTopic>,
    pub users: Vec<KafkaUser>,
    /// What the resources can't express, and what the user must still do.
    pub notes: Vec<String>,
}

/// Creates the resources, sorted by name in Kafka.
pub fn of(snapshot: &Snapshot, cluster: &str, namespace: &str) -> ImportedResources {
    let mut imported = ImportedResources::default();
    import_topics(snapshot, cluster, namespace, &mut imported);
    import_users(snapshot, cluster, namespace, &mut imported);

    leave_out_invalid(&mut imported.topics, namespace, &mut imported.notes);
    leave_out_invalid(&mut imported.users, namespace, &mut imported.notes);
    imported
}

/// Kafka accepts some names and settings that a resource can't have.
fn leave_out_invalid<K>(resources: &mut Vec<K>, namespace: &str, notes: &mut Vec<String>)
where
    K: Resource<DynamicType = ()> + Serialize,
{
    let values: Vec<Value> = resources.iter().map(|resource| json!(resource)).collect();
    let mut errors_by_resource = validate::errors(values.iter(), namespace).into_iter();

    resources.retain(|resource| {
        let errors = errors_by_resource.next().unwrap_or_default();
        if !errors.is_empty() {
            notes.push(format!(
                "{} {} isn't imported, and stays as it is in Kafka: {}",
                K::kind(&()),
                resource.name_any(),
                errors.join("; ")
            ));
        }
        errors.is_empty()
    });
}

fn import_topics(snapshot: &Snapshot, cluster: &str, namespace: &str, imported: &mut ImportedResources) {
    let mut taken = BTreeSet::new();
    for (name, topic) in snapshot.topics.iter().filter(|(name, _)| !is_internal(name)) {
        // A resource without the topic's settings would misstate its retention and compaction.
        if let Some(error) = snapshot.unreadable_topics.get(name) {
            imported.notes.push(format!(
                "topic {name} isn't imported: allow DescribeConfigs on it, and import again; Kafka answered: {error}"
            ));
            continue;
        }

        let resource = resource_name(name, 253, &mut taken);
        let least = topic.replicas.iter().min().copied().unwrap_or(1);
        if topic.replicas.iter().any(|replicas| *replicas != least) {
            imported.notes.push(format!(
                "topic {name}: its partitions have different numbers of replicas; the resource names the least, \
                 {least}, and would take the others down to it"
            ));
        }

        let spec = KafkaTopicSpec {
            cluster_namespace: None,
            cluster: cluster.to_owned(),
            topic_name: (resource != *name).then(|| name.clone()),
            partitions: i32::try_from(topic.replicas.len()).ok(),
            replication_factor: i32::try_from(least).ok(),
            config: topic.config.clone(),
            deletion_policy: productionkafka_api::DeletionPolicy::Orphan,
        };

        let mut object = KafkaTopic::new(&resource, spec);
        object.metadata.namespace = Some(namespace.to_owned());
        imported.topics.push(object);
    }
}

fn import_users(snapshot: &Snapshot, cluster: &str, namespace: &str, imported: &mut ImportedResources) {
    let mut names: BTreeSet<String> = snapshot.passwords.clone();
    for acl in snapshot.acls.iter().filter(|acl| **acl != probe_topic::denial()) {
        match acl.principal.strip_prefix("User:") {
            Some("*") => imported.notes.push(format!(
                "an ACL of User:* ({}) is nobody's: it stays as it is",
                text(acl)
            )),
            Some(name) => {
                names.insert(name.to_owned());
            }
            None => imported
                .notes
                .push(format!("an ACL of {} isn't a user's: it stays as it is", acl.principal)),
        }
    }

    names.extend(snapshot.quotas.keys().filter_map(|entity| match &entity.user {
        Some(QuotaName::Named(name)) => Some(name.clone()),
        _ => None,
    }));

    let mut taken = BTreeSet::new();
    let is_imported = |name: &str| name != SCRAM_GUARD_USER && principals::all().all(|own| own != name);
    for name in names.iter().filter(|name| is_imported(name)) {
        let resource = resource_name(name, 60, &mut taken);
        let has_password = snapshot.passwords.contains(name);
        let authentication = user_authentication(name, &resource, has_password, imported);
        let spec = KafkaUserSpec {
            pkcs12: false,
            secret_alias: None,
            cluster_namespace: None,
            listener: None,
            cluster: cluster.to_owned(),
            authentication,
            acls: user_acl_rules(name, snapshot, imported),
            roles: Vec::new(),
            quotas: user_quotas(name, snapshot, imported),
            secret: ExtraMetadata::default(),
        };

        let mut object = KafkaUser::new(&resource, spec);
        object.metadata.namespace = Some(namespace.to_owned());
        imported.users.push(object);
    }
}

/// Kafka doesn't reveal passwords, so the password must come from a Secret. Until the Secret exists, the resource is
/// rejected and the user in Kafka stays as it is.
fn user_authentication(
    name: &str,
    resource: &str,
    scram: bool,
    imported: &mut ImportedResources,
) -> UserAuthentication {
    if scram {
        imported.notes.push(format!(
            "user {name}: Kafka doesn't tell passwords. Put the present one into Secret {resource}-password, key \
             password, with annotation productionkafka.dev/password-of: {resource}; until then the user stays as it is"
        ));
    }

    let password = scram.then(|| PasswordFrom {
        secret_name: format!("{resource}-password"),
        key: "password".to_owned(),
    });
    UserAuthentication {
        both_mechanisms: false,
        kind: if scram {
            UserAuthenticationType::ScramSha512
        } else {
            UserAuthenticationType::External
        },
        password_from: password,
        principal_name: (resource != name).then(|| name.to_owned()),
        service_account_name: None,
        rotation: None,
    }
}

/// Combines ACLs with the same resource, permission and host into one rule.
fn user_acl_rules(name: &str, snapshot: &Snapshot, imported: &mut ImportedResources) -> Vec<AclRule> {
    type Key = (
        productionkafka_kafka_client::AclResourceType,
        String,
        productionkafka_kafka_client::AclPatternType,
        productionkafka_kafka_client::AclPermission,
        String,
    );

    let principal = format!("User:{name}");
    let mut grouped: BTreeMap<Key, Vec<AclOperation>> = BTreeMap::new();
    for acl in snapshot.acls.iter().filter(|acl| acl.principal == principal) {
        let (Some(operation), Some(_)) = (operation(acl.operation), resource_type(acl.resource_type)) else {
            imported.notes.push(format!(
                "user {name}: no KafkaUser can list the ACL {}; it stays as it is",
                text(acl)
            ));
            continue;
        };

        let key = (
            acl.resource_type,
            acl.resource_name.clone(),
            acl.pattern_type,
            acl.permission,
            acl.host.clone(),
        );
        grouped.entry(key).or_default().push(operation);
    }

    let rule = |((kind, name, pattern, permission, host), mut operations): (Key, Vec<AclOperation>)| {
        operations.sort();
        let kind = resource_type(kind)?;
        Some(AclRule {
            resource: AclResource {
                kind,
                name: (kind != AclResourceType::Cluster).then_some(name),
                pattern_type: match pattern {
                    productionkafka_kafka_client::AclPatternType::Literal => PatternType::Literal,
                    productionkafka_kafka_client::AclPatternType::Prefixed => PatternType::Prefixed,
                },
            },
            operations,
            permission: match permission {
                productionkafka_kafka_client::AclPermission::Allow => AclPermission::Allow,
                productionkafka_kafka_client::AclPermission::Deny => AclPermission::Deny,
            },
            hosts: if host == "*" { Vec::new() } else { vec![host] },
        })
    };
    grouped.into_iter().filter_map(rule).collect()
}

fn user_quotas(name: &str, snapshot: &Snapshot, imported: &mut ImportedResources) -> Option<Quotas> {
    let values = snapshot
        .quotas
        .get(&productionkafka_decisions::planner::users::quotas::entity(name))?;
    #[expect(clippy::cast_possible_truncation, reason = "a rate below 2^53")]
    let whole = |key: &str| {
        values
            .get(key)
            .map(|value| value.round() as i64)
            .filter(|value| *value > 0)
    };
    let small = |key: &str| whole(key).and_then(|value| i32::try_from(value).ok());

    if values.values().any(|value| value.fract() != 0.0) {
        imported
            .notes
            .push(format!("user {name}: quotas are rounded to whole numbers"));
    }

    Some(Quotas {
        producer_byte_rate: whole("producer_byte_rate"),
        consumer_byte_rate: whole("consumer_byte_rate"),
        request_percentage: small("request_percentage"),
        controller_mutation_rate: small("controller_mutation_rate"),
    })
}

fn text(acl: &AclBinding) -> String {
    format!(
        "{:?} {:?} {:?} {} ({:?}) from {}",
        acl.permission, acl.operation, acl.resource_type, acl.resource_name, acl.pattern_type, acl.host
    )
}

/// A valid Kubernetes name: lower case letters, digits, `-` and `.`. A number is added if the name is already used.
fn resource_name(name: &str, max_length: usize, taken: &mut BTreeSet<String>) -> String {
    let plain = |c: char| {
        if c.is_ascii_alphanumeric() || c == '.' {
            c.to_ascii_lowercase()
        } else {
            '-'
        }
    };
    let mapped: String = name.chars().map(plain).take(max_length - 4).collect();

    let is_separator = |c: char| !c.is_ascii_alphanumeric();
    let parts: Vec<&str> = mapped
        .split('.')
        .map(|part| part.trim_matches(is_separator))
        .filter(|part| !part.is_empty())
        .collect();
    let base = if parts.is_empty() {
        "unnamed".to_owned()
    } else {
        parts.join(".")
    };

    let numbered = (2..).map(|number| format!("{base}-{number}"));
    let free = std::iter::once(base.clone())
        .chain(numbered)
        .find(|name| !taken.contains(name));
    let free = free.unwrap_or(base);
    taken.insert(free.clone());
    free
}

const fn resource_type(kind: productionkafka_kafka_client::AclResourceType) -> Option<AclResourceType> {
    Some(match kind {
        productionkafka_kafka_client::AclResourceType::Topic => AclResourceType::Topic,
        productionkafka_kafka_client::AclResourceType::Group => AclResourceType::Group,
        productionkafka_kafka_client::AclResourceType::Cluster => AclResourceType::Cluster,
        productionkafka_kafka_client::AclResourceType::TransactionalId => AclResourceType::TransactionalId,
        productionkafka_kafka_client::AclResourceType::DelegationToken => AclResourceType::DelegationToken,
        productionkafka_kafka_client::AclResourceType::User => return None,
    })
}

const fn operation(operation: productionkafka_kafka_client::AclOperation) -> Option<AclOperation> {
    Some(match operation {
        productionkafka_kafka_client::AclOperation::All => AclOperation::All,
        productionkafka_kafka_client::AclOperation::Read => AclOperation::Read,
        productionkafka_kafka_client::AclOperation::Write => AclOperation::Write,
        productionkafka_kafka_client::AclOperation::Create => AclOperation::Create,
        productionkafka_kafka_client::AclOperation::Delete => AclOperation::Delete,
        productionkafka_kafka_client::AclOperation::Alter => AclOperation::Alter,
        productionkafka_kafka_client::AclOperation::Describe => AclOperation::Describe,
        productionkafka_kafka_client::AclOperation::DescribeConfigs => AclOperation::DescribeConfigs,
        productionkafka_kafka_client::AclOperation::AlterConfigs => AclOperation::AlterConfigs,
        productionkafka_kafka_client::AclOperation::IdempotentWrite => AclOperation::IdempotentWrite,
        productionkafka_kafka_client::AclOperation::ClusterAction => AclOperation::ClusterAction,
        productionkafka_kafka_client::AclOperation::TwoPhaseCommit => AclOperation::TwoPhaseCommit,
        productionkafka_kafka_client::AclOperation::CreateTokens
        | productionkafka_kafka_client::AclOperation::DescribeTokens => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::manifests::yaml;
    use productionkafka_decisions::planner::users::acl::bindings;

    fn acl(
        principal: &str,
        kind: productionkafka_kafka_client::AclResourceType,
        name: &str,
        operation: productionkafka_kafka_client::AclOperation,
    ) -> AclBinding {
        AclBinding {
            principal: principal.to_owned(),
            resource_type: kind,
            resource_name: name.to_owned(),
            pattern_type: productionkafka_kafka_client::AclPatternType::Literal,
            operation,
            permission: productionkafka_kafka_client::AclPermission::Allow,
            host: "*".to_owned(),
        }
    }

    fn snapshot() -> Snapshot {
        use productionkafka_kafka_client::AclOperation::{Describe, DescribeTokens, Read, Write};
        use productionkafka_kafka_client::AclResourceType::{Cluster, Group, Topic as T, User};
        let denied = AclBinding {
            permission: productionkafka_kafka_client::AclPermission::Deny,
            host: "10.0.0.1".into(),
            pattern_type: productionkafka_kafka_client::AclPatternType::Prefixed,
            ..acl("User:app", T, "secret-", Read)
        };
        Snapshot {
            topics: BTreeMap::from([
                (
                    "Orders_v1".to_owned(),
                    Topic {
                        replicas: vec![3, 3],
                        config: BTreeMap::from([("retention.ms".to_owned(), "1000".to_owned())]),
                    },
                ),
                (
                    "orders-v1".to_owned(),
                    Topic {
                        replicas: vec![2, 3],
                        config: BTreeMap::new(),
                    },
                ),
                ("__consumer_offsets".to_owned(), Topic::default()),
            ]),
            unreadable_topics: BTreeMap::new(),
            passwords: ["app", "scram_guard_gegizuf", "Legacy_App"].map(str::to_owned).into(),
            quotas: BTreeMap::from([(
                productionkafka_decisions::planner::users::quotas::entity("app"),
                BTreeMap::from([("producer_byte_rate".to_owned(), 1024.0)]),
            )]),
            acls: vec![
                acl("User:app", T, "orders", Read),
                acl("User:app", T, "orders", Write),
                acl("User:app", Group, "g", Read),
                denied,
                acl("User:CN=billing,O=us", Cluster, "kafka-cluster", Describe),
                acl("User:CN=billing,O=us", User, "x", DescribeTokens),
                acl("User:*", T, "open", Read),
                acl(
                    "User:CN=kafka-acl-sync,O=productionkafka",
                    Cluster,
                    "kafka-cluster",
                    productionkafka_kafka_client::AclOperation::Alter,
                ),
            ],
        }
    }

    #[test]
    fn imported_topics_keep_their_names_in_kafka() {
        let made = of(&snapshot(), "orders", "kafka");
        let imported: Vec<(String, Option<String>, i32, Option<i32>)> = made
            .topics
            .iter()
            .map(|topic| {
                (
                    topic.metadata.name.clone().unwrap(),
                    topic.spec.topic_name.clone(),
                    topic.spec.partitions.unwrap(),
                    topic.spec.replication_factor,
                )
            })
            .collect();

        let expected = [
            ("orders-v1".to_owned(), Some("Orders_v1".to_owned()), 2, Some(3)),
            ("orders-v1-2".to_owned(), Some("orders-v1".to_owned()), 2, Some(2)),
        ];
        assert_eq!(imported, expected);
        assert!(
            made.notes
                .iter()
                .any(|note| note.contains("different numbers of replicas"))
        );
    }

    #[test]
    fn a_topic_whose_settings_are_unknown_is_not_imported() {
        let mut snapshot = snapshot();
        let denied = BrokerError::new(
            productionkafka_kafka_client::ErrorCode::TOPIC_AUTHORIZATION_FAILED,
            None,
        );
        snapshot.unreadable_topics.insert("Orders_v1".to_owned(), denied);

        let imported = of(&snapshot, "orders", "kafka");

        assert_eq!(imported.topics.len(), 1);
        assert!(imported.notes[0].starts_with("topic Orders_v1 isn't imported"));
    }

    #[test]
    fn nothing_is_imported_that_validate_rejects() {
        let mut snapshot = snapshot();
        let topic = snapshot.topics.get_mut("Orders_v1").unwrap();
        topic.config.insert("segment.bytes".to_owned(), "100".to_owned());

        let imported = of(&snapshot, "orders", "kafka");

        assert_eq!(imported.topics.len(), 1);
        let notes = imported.notes.join("\n");
        assert!(
            notes.contains("KafkaTopic orders-v1 isn't imported") && notes.contains("segment.bytes"),
            "{notes}"
        );
    }

    /// The resources lead to the same ACLs as in Kafka, except for those that a note reports.
    #[test]
    fn imported_users_keep_their_acls() {
        let snapshot = snapshot();
        let made = of(&snapshot, "orders", "kafka");

        let names: Vec<&str> = made
            .users
            .iter()
            .map(|user| user.metadata.name.as_deref().unwrap())
            .collect();
        assert_eq!(names, ["cn-billing-o-us", "legacy-app", "app"]);

        for user in &made.users {
            let text = yaml::to_string(user).unwrap();
            let read: KafkaUser = yaml::typed(&text).unwrap();
            assert_eq!(read.spec, user.spec);

            let name = user
                .spec
                .authentication
                .principal_name
                .clone()
                .unwrap_or_else(|| user.metadata.name.clone().unwrap());
            let principal = format!("User:{name}");
            let had: BTreeSet<AclBinding> = snapshot
                .acls
                .iter()
                .filter(|acl| {
                    acl.principal == principal
                        && acl.resource_type != productionkafka_kafka_client::AclResourceType::User
                })
                .cloned()
                .collect();
            assert_eq!(bindings::bindings(&user.spec, &principal), had, "{text}");
        }

        let app = &made.users[2].spec;
        assert_eq!(
            app.authentication.password_from.as_ref().unwrap().secret_name,
            "app-password"
        );
        assert_eq!(app.quotas.as_ref().unwrap().producer_byte_rate, Some(1024));

        for expected in [
            "User:*",
            "DescribeTokens",
            "Secret app-password",
            "Secret legacy-app-password",
        ] {
            assert!(
                made.notes.iter().any(|note| note.contains(expected)),
                "{expected}: {:?}",
                made.notes
            );
        }
    }
}
