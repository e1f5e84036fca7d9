//! Gives the groups of consumers the start and the isolation level of the generated client settings. Otherwise a share
//! group skips the first records of each new partition, and reads aborted transactions. Kafka has both only as settings
//! of a single group, without a default for the cluster (`GroupConfig`). Other types of groups ignore them. Pure.

use crate::model::text::{first_chars, short_list};
use crate::planner::teams;
use crate::planner::users::input::{ClusterFacts, Users};
use crate::planner::users::known::KnownUser;
use productionkafka_api::{AclOperation, AclPermission, AclResourceType, KafkaUser, PatternType, RoleType, UserRole};
use productionkafka_kafka_client::{ConfigEntry, ConfigOp, ConfigSource};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The setting for where a group begins in a partition that is new to it.
pub const START: &str = "share.auto.offset.reset";
pub const SETTINGS: [(&str, &str); 2] = [(START, "earliest"), ("share.isolation.level", "read_committed")];

/// The groups that consumers may join.
#[derive(Default)]
pub struct JoinableGroups {
    /// They are configured before a consumer can start.
    pub named: BTreeSet<String>,
    /// The names behind a prefix are only known once a consumer has started. `*` is the empty prefix. Clients without a login
    /// have no resource.
    prefixes: Vec<(String, Option<Arc<KafkaUser>>)>,
}

impl JoinableGroups {
    pub fn of(users: Users<'_>, facts: &ClusterFacts<'_>) -> Self {
        let cluster = facts.cluster;
        let mut groups = Self::default();
        let anonymous_roles = cluster.security.anonymous.iter().flat_map(|access| &access.roles);
        for pattern in anonymous_roles.filter_map(of_role) {
            groups.add(pattern, None);
        }

        for user in users.staying {
            if users.get(user).is_some_and(KnownUser::gets_access) {
                // A team must not change the groups of others.
                let team = teams::team_of(user.as_ref(), &cluster.teams);
                let is_allowed = |name: &str| team.is_none_or(|team| teams::is_within(name, &team.group_prefixes));
                for pattern in of_user(user).filter(|(name, _)| is_allowed(name)) {
                    groups.add(pattern, Some(user));
                }
            }
        }
        groups
    }

    fn add(&mut self, pattern: (&str, PatternType), user: Option<&Arc<KafkaUser>>) {
        match pattern {
            ("*", PatternType::Literal) => self.prefixes.push((String::new(), user.cloned())),
            (prefix, PatternType::Prefixed) => self.prefixes.push((prefix.to_owned(), user.cloned())),
            (name, PatternType::Literal) => {
                self.named.insert(name.to_owned());
            }
        }
    }

    pub const fn has_prefixes(&self) -> bool {
        !self.prefixes.is_empty()
    }

    pub fn is_behind_prefix(&self, group: &str) -> bool {
        self.prefixes.iter().any(|(prefix, _)| group.starts_with(prefix))
    }

    /// The user that most likely has this group: the one with the longest prefix.
    pub fn user_of(&self, group: &str) -> Option<&KafkaUser> {
        let matching = self.prefixes.iter().filter(|(prefix, _)| group.starts_with(prefix));
        let (_, user) = matching.max_by_key(|(prefix, _)| prefix.len())?;
        user.as_deref()
    }
}

fn of_role(role: &UserRole) -> Option<(&str, PatternType)> {
    let group = role.group.as_ref()?;
    (role.kind == RoleType::Consumer).then_some((group.name.as_str(), group.pattern_type))
}

fn of_user(user: &KafkaUser) -> impl Iterator<Item = (&str, PatternType)> {
    let joining = user.spec.acls.iter().filter(|rule| {
        let joins = |operation: &AclOperation| matches!(operation, AclOperation::Read | AclOperation::All);
        rule.resource.kind == AclResourceType::Group
            && rule.permission == AclPermission::Allow
            && rule.operations.iter().any(joins)
    });
    let of_acls = joining.filter_map(|rule| Some((rule.resource.name.as_deref()?, rule.resource.pattern_type)));
    user.spec.roles.iter().filter_map(of_role).chain(of_acls)
}

/// The warning for a group that has run before it got [`START`]; `None` if it has skipped nothing. `passed`: the offsets before
/// its position, by topic, if Kafka has told them. Nothing tells which of those it has read.
pub fn late_start_warning(group: &str, passed: Option<&BTreeMap<String, i64>>) -> Option<String> {
    const MAX_TOPICS: usize = 2;

    let skipped = match passed {
        Some(passed) if passed.is_empty() => return None,
        Some(passed) => {
            let counts = passed
                .iter()
                .map(|(topic, count)| format!("up to {count} records of topic {topic}"));
            short_list(counts, MAX_TOPICS).join(", ")
        }
        None => "an unknown number of records".to_owned(),
    };
    Some(format!(
        "share group {} began at the end of its topics before the operator could set {START}, and may have skipped {skipped}: \
         to get them, stop its consumers and use `kubectl productionkafka group seek`; name groups exactly in the role Consumer",
        first_chars(group, 100)
    ))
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
    fn only_groups_that_a_user_may_join_are_configured() {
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

        let groups = JoinableGroups::of(world.users(), &world.facts());
        assert_eq!(Vec::from_iter(&groups.named), ["of-acl", "of-role"]);
        assert!(groups.is_behind_prefix("any"));
    }

    #[test]
    fn a_late_start_is_reported_unless_it_is_known_to_have_skipped_nothing() {
        let passed = BTreeMap::from([("jobs".to_owned(), 1_000)]);
        let warning = |passed| late_start_warning("workers", passed).unwrap();

        assert!(warning(Some(&passed)).contains("up to 1000 records of topic jobs:"));
        assert!(warning(None).contains("an unknown number of records"));
        assert_eq!(late_start_warning("workers", Some(&BTreeMap::new())), None);
    }
}
