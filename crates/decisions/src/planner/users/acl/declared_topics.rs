//! Keeps the roles `Streams` and `Connect` away from other people's topics. These roles need a prefix, because the
//! names of their internal topics aren't known. A `KafkaTopic` with that prefix gets a Deny, unless it's named like an
//! internal topic. Pure.

use super::{bindings, roles};
use productionkafka_api::{KafkaUserSpec, RoleType, UserRole};
use productionkafka_kafka_client::AclOperation::{
    All, Alter, AlterConfigs, Delete, Describe, DescribeConfigs, Read, Write,
};
use productionkafka_kafka_client::{AclBinding, AclOperation, AclPatternType, AclPermission, AclResourceType};
use std::collections::BTreeSet;

/// Ends of the names of the topics that Streams creates. The last two are those of foreign-key joins.
const OF_STREAMS: [&str; 4] = [
    "-changelog",
    "-repartition",
    "-subscription-registration-topic",
    "-subscription-response-topic",
];
/// Part of the name of such a join's topics if the application doesn't name the join.
const OF_UNNAMED_JOINS: &str = "-KTABLE-FK-JOIN-SUBSCRIPTION-";
/// The three topics of Connect workers have no fixed names. These are the usual ends.
const OF_CONNECT: [&str; 6] = ["config", "configs", "offset", "offsets", "status", "statuses"];

/// The prefix of the role's internal topics, if it has some.
pub fn internal_prefix(role: &UserRole) -> Option<String> {
    let name = match role.kind {
        RoleType::Streams => role.application_id.as_ref()?,
        RoleType::Connect => &role.group.as_ref()?.name,
        _ => return None,
    };
    Some(format!("{name}-"))
}

fn is_internal(role: &UserRole, topic: &str) -> bool {
    if role.kind == RoleType::Connect {
        return OF_CONNECT.iter().any(|end| topic.ends_with(end));
    }
    OF_STREAMS.iter().any(|end| topic.ends_with(end)) || topic.contains(OF_UNNAMED_JOINS)
}

/// The ACLs that the roles have on all topics with the prefix of their internal ones.
fn prefix_acls(principal: &str, roles: &[UserRole]) -> BTreeSet<AclBinding> {
    let with_prefix = roles.iter().filter(|role| internal_prefix(role).is_some());
    let mut acls = BTreeSet::new();
    for rule in with_prefix.flat_map(roles::rules) {
        if rule.resource_type == AclResourceType::Topic {
            acls.extend(rule.bindings(principal));
        }
    }
    acls
}

/// The denials for a user with this spec. `listed`: all its other ACLs.
pub fn of_user(
    spec: &KafkaUserSpec,
    principal: &str,
    mut listed: BTreeSet<AclBinding>,
    declared: &BTreeSet<String>,
) -> BTreeSet<AclBinding> {
    // Another role may have the same ACL as a prefix, and then grants it on purpose.
    let mut without_prefixes = spec.clone();
    without_prefixes.roles.retain(|role| internal_prefix(role).is_none());
    let on_purpose = bindings::bindings(&without_prefixes, principal);

    let of_prefixes = prefix_acls(principal, &spec.roles);
    listed.retain(|acl| !of_prefixes.contains(acl) || on_purpose.contains(acl));
    denials(principal, &spec.roles, &listed, declared)
}

/// Whether a user with this spec gets this ACL if its topic is declared. A mirror's denial of writes can look the same.
pub fn is_denial(spec: &KafkaUserSpec, acl: &AclBinding) -> bool {
    let listed = bindings::bindings(spec, &acl.principal);
    of_user(spec, &acl.principal, listed, &[acl.resource_name.clone()].into()).contains(acl)
}

/// The denials for a principal that has nothing but these roles.
pub fn of_roles(principal: &str, roles: &[UserRole], declared: &BTreeSet<String>) -> BTreeSet<AclBinding> {
    let mut granted = BTreeSet::new();
    for rule in roles
        .iter()
        .filter(|role| internal_prefix(role).is_none())
        .flat_map(roles::rules)
    {
        granted.extend(rule.bindings(principal));
    }
    denials(principal, roles, &granted, declared)
}

/// Denies what only the prefix of a role would allow on a `declared` topic. `granted`: the principal's other ACLs.
fn denials(
    principal: &str,
    roles: &[UserRole],
    granted: &BTreeSet<AclBinding>,
    declared: &BTreeSet<String>,
) -> BTreeSet<AclBinding> {
    let is_own = |topic: &str| {
        roles.iter().any(|role| {
            internal_prefix(role).is_some_and(|prefix| topic.starts_with(&prefix)) && is_internal(role, topic)
        })
    };

    let mut denials = BTreeSet::new();
    for of_role in prefix_acls(principal, roles) {
        let prefix = &of_role.resource_name;
        let reached = declared
            .range(prefix.clone()..)
            .take_while(|topic| topic.starts_with(prefix));
        for topic in reached.filter(|topic| !is_own(topic)) {
            let allowed: Vec<AclOperation> = granted
                .iter()
                .filter(|acl| allows_on(acl, topic))
                .map(|acl| acl.operation)
                .collect();
            if allowed.iter().any(|allowed| implies(*allowed, of_role.operation)) {
                continue;
            }

            denials.insert(AclBinding {
                resource_name: topic.clone(),
                pattern_type: AclPatternType::Literal,
                operation: if allowed.is_empty() { All } else { of_role.operation },
                permission: AclPermission::Deny,
                ..of_role.clone()
            });
        }
    }
    denials
}

fn allows_on(acl: &AclBinding, topic: &str) -> bool {
    let matches = match acl.pattern_type {
        AclPatternType::Prefixed => topic.starts_with(&acl.resource_name),
        AclPatternType::Literal => acl.resource_name == topic || acl.resource_name == "*",
    };
    matches && acl.resource_type == AclResourceType::Topic && acl.permission == AclPermission::Allow
}

/// As Kafka's `StandardAuthorizer` decides it for an Allow.
fn implies(allowed: AclOperation, asked: AclOperation) -> bool {
    allowed == asked
        || matches!(
            (allowed, asked),
            (All, _) | (Read | Write | Delete | Alter, Describe) | (AlterConfigs, DescribeConfigs)
        )
}

#[cfg(test)]
mod tests {
    use crate::planner::users::acl::user_acls::declared_denials;
    use crate::planner::users::known::KnownUser;
    use crate::planner::users::tests::user;
    use serde_json::{Value, json};

    fn denied(roles: &Value, topic: &str) -> String {
        let app = user("app", &json!({"spec": {"roles": roles}}));
        let denials = declared_denials(&app, &KnownUser::default(), &[topic.to_owned()].into());
        assert!(denials.iter().all(|acl| super::is_denial(&app.spec, acl)));
        let mut operations: Vec<String> = denials.iter().map(|acl| format!("{:?}", acl.operation)).collect();
        operations.sort();
        operations.join(" ")
    }

    #[test]
    fn a_prefix_reaches_only_topics_that_are_named_like_internal_ones() {
        let roles =
            json!([{"type": "Streams", "applicationId": "billing"}, {"type": "Connect", "group": {"name": "sinks"}}]);
        for (topic, expected) in [
            ("billing-cards", "All"),
            ("billing-status", "All"),
            ("billing-totals-changelog", ""),
            ("billing-KSTREAM-AGGREGATE-STATE-STORE-0000000003-repartition", ""),
            ("billing-join-subscription-response-topic", ""),
            ("billing-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-0000000006-topic", ""),
            ("billing", ""),
            ("sinks-cards", "All"),
            ("sinks-offsets", ""),
        ] {
            assert_eq!(denied(&roles, topic), expected, "{topic}");
        }
    }

    #[test]
    fn what_another_role_grants_is_not_denied() {
        let reading = |topic: Value| json!({"type": "Consumer", "topic": topic, "group": {"name": "billing"}});
        let only_reads = "Create Delete DescribeConfigs Write";
        for (role, expected) in [
            (reading(json!({"name": "billing-cards"})), only_reads),
            (reading(json!({"name": "*"})), only_reads),
            (
                reading(json!({"name": "billing-", "patternType": "Prefixed"})),
                only_reads,
            ),
            (reading(json!({"name": "news"})), "All"),
            (json!({"type": "Admin"}), "Read Write"),
        ] {
            let roles = json!([{"type": "Streams", "applicationId": "billing"}, role]);
            assert_eq!(denied(&roles, "billing-cards"), expected, "{role}");
        }
    }
}
