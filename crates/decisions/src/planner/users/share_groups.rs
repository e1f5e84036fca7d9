//! Gives the groups of consumers the start and the isolation level of the generated client settings. Otherwise a share
//! group skips the first records of each new partition, and reads aborted transactions. Kafka has both only as settings
//! of a single group, without a default for the cluster (`GroupConfig`). Other types of groups ignore them. Pure.

use super::input::{ClusterFacts, Users};
use super::known::KnownUser;
use crate::planner::teams;
use productionkafka_api::{AclOperation, AclPermission, AclResourceType, KafkaUser, PatternType, RoleType, UserRole};
use productionkafka_kafka_client::{ConfigEntry, ConfigOp, ConfigSource};
use std::collections::BTreeSet;

pub const SETTINGS: [(&str, &str); 2] = [
    ("share.auto.offset.reset", "earliest"),
    ("share.isolation.level", "read_committed"),
];

/// The groups that consumers may join by an exact name. The names behind a prefix or `*` aren't known before a consumer
/// has started, which is too late.
pub fn named_groups<'a>(users: Users<'a>, facts: &ClusterFacts<'a>) -> BTreeSet<&'a str> {
    let cluster = facts.cluster;
    let anonymous_roles = cluster.security.anonymous.iter().flat_map(|access| &access.roles);
    let mut groups: BTreeSet<&str> = anonymous_roles.filter_map(of_role).collect();

    for user in users.staying {
        if users.get(user).is_some_and(KnownUser::gets_access) {
            // A team must not change the groups of others.
            let team = teams::team_of(user.as_ref(), &cluster.teams);
            let is_allowed = |group: &&str| team.is_none_or(|team| teams::is_within(group, &team.group_prefixes));
            groups.extend(of_user(user).filter(is_allowed));
        }
    }

    groups.remove("*");
    groups
}

fn of_role(role: &UserRole) -> Option<&str> {
    let group = role.group.as_ref()?;
    (role.kind == RoleType::Consumer && group.pattern_type == PatternType::Literal).then_some(group.name.as_str())
}

fn of_user(user: &KafkaUser) -> impl Iterator<Item = &str> {
    let joining = user.spec.acls.iter().filter(|rule| {
        let joins = |operation: &AclOperation| matches!(operation, AclOperation::Read | AclOperation::All);
        rule.resource.kind == AclResourceType::Group
            && rule.resource.pattern_type == PatternType::Literal
            && rule.permission == AclPermission::Allow
            && rule.operations.iter().any(joins)
    });
    let of_acls = joining.filter_map(|rule| rule.resource.name.as_deref());
    user.spec.roles.iter().filter_map(of_role).chain(of_acls)
}

/// The edits for a group that Kafka describes like this. A value that somebody has set stays.
pub fn edits(described: &[ConfigEntry]) -> Vec<ConfigOp> {
    let is_unset = |key: &str| {
        described
            .iter()
            .any(|entry| entry.name == key && entry.source == ConfigSource::Default)
    };
    let unset = SETTINGS.into_iter().filter(|(key, _)| is_unset(key));
    unset
        .map(|(key, value)| ConfigOp::Set {
            name: key.to_owned(),
            value: value.to_owned(),
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::tests::{World, user};
    use serde_json::json;

    #[test]
    fn only_exact_names_that_a_user_may_join_are_configured() {
        let consumer = |name: &str, pattern: &str| {
            let group = json!({"name": name, "patternType": pattern});
            json!({"type": "Consumer", "topic": {"name": "t"}, "group": group})
        };
        let rule = |name: &str, operation: &str, permission: &str| {
            let resource = json!({"type": "Group", "name": name});
            json!({"resource": resource, "operations": [operation], "permission": permission})
        };
        let with_role = |name: &str| json!({"spec": {"roles": [consumer(name, "Literal")]}});

        let mut world = World::empty();
        let roles = [
            consumer("of-role", "Literal"),
            consumer("prefix-", "Prefixed"),
            consumer("*", "Literal"),
            json!({"type": "Connect", "group": {"name": "workers"}}),
        ];
        let acls = [
            rule("of-acl", "Read", "Allow"),
            rule("denied", "Read", "Deny"),
            rule("watched", "Describe", "Allow"),
        ];
        world.add_applied(user("app", &json!({"spec": {"roles": roles, "acls": acls}})));
        world.add_applied(user("shop/shop-app", &with_role("outside-of-the-team")));
        world.add_new(user("new", &with_role("not-applied")));

        assert_eq!(
            named_groups(world.users(), &world.facts()),
            BTreeSet::from(["of-acl", "of-role"])
        );
    }
}
