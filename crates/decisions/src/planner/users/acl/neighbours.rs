//! Keeps the roles `Streams` and `Connect` away from other people's topics. These roles need a prefix, because the
//! names of their internal topics aren't known, and Kafka's ACLs can't match the end of a name. So what else has that
//! prefix gets a Deny: the longer prefix of another application, and each topic that isn't named like an internal one.
//! Pure.

use super::supported_operations::implies;
use super::{bindings, roles};
use crate::model::Cluster;
use crate::planner::teams;
use productionkafka_api::{KafkaUser, KafkaUserSpec, RoleType, TeamResource, UserRole};
use productionkafka_kafka_client::AclOperation::All;
use productionkafka_kafka_client::{
    AclBinding, AclOperation, AclPatternType, AclPermission, AclResourceType, PartitionsView,
};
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

/// The names that the prefix of a role may reach.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Neighbours {
    /// The prefixes of the internal topics of all applications.
    pub prefixes: BTreeSet<String>,
    /// Topics that have a `KafkaTopic`.
    pub declared: BTreeSet<String>,
    /// Topics that Kafka has.
    pub existing: BTreeSet<String>,
}

/// The prefixes of the internal topics of a cluster's applications.
pub fn prefixes<'a>(users: impl Iterator<Item = &'a KafkaUser>, cluster: &Cluster) -> BTreeSet<String> {
    let anonymous_roles = cluster.security.anonymous.iter().flat_map(|access| &access.roles);
    let mut all: BTreeSet<String> = anonymous_roles.filter_map(internal_prefix).collect();

    for user in users {
        // A team must not take a prefix away from an application whose topics aren't the team's.
        let is_allowed = |prefix: &String| {
            let team = teams::team_of(user, &cluster.teams);
            user.team().is_none() || team.is_some_and(|team| teams::is_within(prefix, &team.topic_prefixes))
        };
        all.extend(user.spec.roles.iter().filter_map(internal_prefix).filter(is_allowed));
    }
    all
}

/// The topics of Kafka that begin with one of these prefixes.
pub fn topics_with_prefix(view: &PartitionsView, prefixes: &BTreeSet<String>) -> BTreeSet<String> {
    let described = view.partitions.iter().map(|partition| &partition.topic);
    let names: BTreeSet<&String> = described.chain(view.errors.keys()).collect();
    names
        .into_iter()
        .filter(|name| has_prefix(name, prefixes))
        .cloned()
        .collect()
}

/// Whether the name begins with one of these prefixes of internal topics.
pub fn has_prefix(name: &str, prefixes: &BTreeSet<String>) -> bool {
    // Each prefix ends with a dash.
    let mut starts = name.match_indices('-').filter_map(|(dash, _)| name.get(..=dash));
    starts.any(|start| prefixes.contains(start))
}

/// The prefix of the role's internal topics, if it has some.
pub fn internal_prefix(role: &UserRole) -> Option<String> {
    let name = match role.kind {
        RoleType::Streams => role.application_id.as_ref()?,
        RoleType::Connect => &role.group.as_ref()?.name,
        _ => return None,
    };
    Some(format!("{name}-"))
}

/// Whether a topic with the role's prefix may be one of its internal topics.
fn is_internal(role: &UserRole, topic: &str, neighbours: &Neighbours) -> bool {
    if role.kind == RoleType::Connect {
        // Workers create their topics under whatever names they are given.
        return !neighbours.declared.contains(topic) || OF_CONNECT.iter().any(|end| topic.ends_with(end));
    }
    OF_STREAMS.iter().any(|end| topic.ends_with(end)) || topic.contains(OF_UNNAMED_JOINS)
}

/// The ACLs that the roles have on all names with their prefix. The transactional ids of Connect are left out: they
/// continue with the name of a connector, so no part of them is certainly another's.
fn prefix_acls(principal: &str, roles: &[UserRole]) -> BTreeSet<AclBinding> {
    let mut acls = BTreeSet::new();
    for role in roles.iter().filter(|role| internal_prefix(role).is_some()) {
        for rule in roles::rules(role) {
            let is_of_streams = role.kind == RoleType::Streams && rule.pattern_type == AclPatternType::Prefixed;
            if is_of_streams || rule.resource_type == AclResourceType::Topic {
                acls.extend(rule.bindings(principal));
            }
        }
    }
    acls
}

/// What a principal may do because of the prefixes of its roles, and apart from them.
pub struct Reach<'a> {
    roles: &'a [UserRole],
    by_prefix: BTreeSet<AclBinding>,
    on_purpose: BTreeSet<AclBinding>,
}

impl<'a> Reach<'a> {
    /// `listed`: all ACLs of the user, except the denials that the operator adds.
    pub fn of_user(spec: &'a KafkaUserSpec, principal: &str, mut listed: BTreeSet<AclBinding>) -> Self {
        // Another role may have the same ACL as a prefix, and then grants it on purpose.
        let mut without_prefixes = spec.clone();
        without_prefixes.roles.retain(|role| internal_prefix(role).is_none());
        let of_other_rules = bindings::bindings(&without_prefixes, principal);

        let by_prefix = prefix_acls(principal, &spec.roles);
        listed.retain(|acl| !by_prefix.contains(acl) || of_other_rules.contains(acl));
        Self {
            roles: &spec.roles,
            by_prefix,
            on_purpose: listed,
        }
    }

    /// For a user that has nothing but the ACLs of its spec.
    pub fn of_spec(spec: &'a KafkaUserSpec, principal: &str) -> Self {
        Self::of_user(spec, principal, bindings::bindings(spec, principal))
    }

    /// For a principal that has nothing but these roles.
    pub fn of_roles(roles: &'a [UserRole], principal: &str) -> Self {
        let without_prefix = roles.iter().filter(|role| internal_prefix(role).is_none());
        let mut on_purpose = BTreeSet::new();
        for rule in without_prefix.flat_map(roles::rules) {
            on_purpose.extend(rule.bindings(principal));
        }

        Self {
            roles,
            by_prefix: prefix_acls(principal, roles),
            on_purpose,
        }
    }

    /// Denies what only the prefix of a role would allow on the names of others.
    pub fn denials(&self, neighbours: &Neighbours) -> BTreeSet<AclBinding> {
        let own: BTreeSet<String> = self.roles.iter().filter_map(internal_prefix).collect();
        let mut foreign = within(&neighbours.prefixes, &own);
        foreign.retain(|prefix| !own.contains(*prefix));

        let of_prefixes: BTreeSet<AclBinding> = foreign
            .iter()
            .flat_map(|prefix| self.denials_on(prefix, AclPatternType::Prefixed))
            .collect();
        let is_denied_already = |denial: &AclBinding| {
            of_prefixes.iter().any(|wider| {
                wider.resource_type == denial.resource_type
                    && denial.resource_name.starts_with(&wider.resource_name)
                    && [All, denial.operation].contains(&wider.operation)
            })
        };

        // A topic belongs to the application with the longest prefix.
        let is_own = |topic: &str| {
            self.roles.iter().any(|role| {
                internal_prefix(role).is_some_and(|prefix| {
                    let is_longer = |other: &&str| other.len() > prefix.len() && topic.starts_with(*other);
                    topic.starts_with(&prefix) && !foreign.iter().any(is_longer) && is_internal(role, topic, neighbours)
                })
            })
        };

        let mut topics = within(&neighbours.declared, &own);
        topics.extend(within(&neighbours.existing, &own));
        let mut denials: BTreeSet<AclBinding> = topics
            .into_iter()
            .filter(|topic| !is_own(topic))
            .flat_map(|topic| self.denials_on(topic, AclPatternType::Literal))
            .filter(|denial| denial.resource_type == AclResourceType::Topic && !is_denied_already(denial))
            .collect();

        denials.extend(of_prefixes);
        denials
    }

    /// Whether the principal gets this ACL if its name belongs to somebody else. A mirror's denial of writes can look
    /// the same.
    pub fn may_deny(&self, acl: &AclBinding) -> bool {
        self.denials_on(&acl.resource_name, acl.pattern_type).contains(acl)
    }

    /// A Deny overrides every Allow, so it leaves out each operation that is granted on any name that it would match.
    fn denials_on(&self, name: &str, pattern_type: AclPatternType) -> Vec<AclBinding> {
        let is_prefix = pattern_type == AclPatternType::Prefixed;
        let is_inside = |acl: &AclBinding| is_prefix && acl.resource_name.starts_with(name);
        let overlaps = |acl: &&AclBinding| match acl.pattern_type {
            AclPatternType::Prefixed => name.starts_with(&acl.resource_name) || is_inside(acl),
            AclPatternType::Literal => acl.resource_name == name || acl.resource_name == "*" || is_inside(acl),
        };

        // The principal may have a third application, whose prefix is longer still.
        let own_inside = self.by_prefix.iter().filter(|acl| is_inside(acl));
        let granted: Vec<&AclBinding> = self
            .on_purpose
            .iter()
            .filter(overlaps)
            .chain(own_inside)
            .filter(|acl| acl.permission == AclPermission::Allow)
            .collect();

        let mut denials = Vec::new();
        for of_role in self.by_prefix.iter().filter(|acl| name.starts_with(&acl.resource_name)) {
            let allowed: Vec<AclOperation> = granted
                .iter()
                .filter(|acl| acl.resource_type == of_role.resource_type)
                .map(|acl| acl.operation)
                .collect();
            if allowed.iter().any(|allowed| implies(*allowed, of_role.operation)) {
                continue;
            }

            denials.push(AclBinding {
                resource_name: name.to_owned(),
                pattern_type,
                operation: if allowed.is_empty() { All } else { of_role.operation },
                permission: AclPermission::Deny,
                ..of_role.clone()
            });
        }
        denials
    }
}

/// The names that begin with one of the prefixes.
fn within<'a>(names: &'a BTreeSet<String>, prefixes: &BTreeSet<String>) -> BTreeSet<&'a str> {
    let mut found = BTreeSet::new();
    for prefix in prefixes {
        let from_prefix = names.range(prefix.clone()..).map(String::as_str);
        found.extend(from_prefix.take_while(|name| name.starts_with(prefix)));
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::tests::{World, user};
    use serde_json::{Value, json};

    fn names(text: &str) -> BTreeSet<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    fn denials(roles: &Value, neighbours: &Neighbours) -> BTreeSet<AclBinding> {
        let app = user("app", &json!({"spec": {"roles": roles}}));
        let reach = Reach::of_spec(&app.spec, "User:app");
        let denials = reach.denials(neighbours);
        assert!(denials.iter().all(|acl| reach.may_deny(acl)));
        denials
    }

    /// The operations that a Deny forbids on this topic.
    fn denied_on(topic: &str, denials: &BTreeSet<AclBinding>) -> String {
        let covers = |acl: &&AclBinding| match acl.pattern_type {
            AclPatternType::Prefixed => topic.starts_with(&acl.resource_name),
            AclPatternType::Literal => topic == acl.resource_name,
        };
        let on_topics = denials.iter().filter(|acl| acl.resource_type == AclResourceType::Topic);
        let mut operations: Vec<String> = on_topics
            .filter(covers)
            .map(|acl| format!("{:?}", acl.operation))
            .collect();
        operations.sort();
        operations.join(" ")
    }

    fn denied(roles: &Value, topic: &str) -> String {
        let neighbours = Neighbours {
            declared: names(topic),
            ..Neighbours::default()
        };
        denied_on(topic, &denials(roles, &neighbours))
    }

    fn streams(id: &str) -> Value {
        json!({"type": "Streams", "applicationId": id})
    }

    #[test]
    fn a_team_has_only_prefixes_within_its_own() {
        let with_id = |name: &str, id: &str| user(name, &json!({"spec": {"roles": [streams(id)]}}));
        let users = [
            with_id("billing", "billing"),
            with_id("shop/shop-a", "shop.carts"),
            with_id("shop/shop-b", "billing-KSTREAM"),
        ];

        assert_eq!(
            prefixes(users.iter(), &World::empty().cluster),
            names("billing- shop.carts-")
        );
    }

    #[test]
    fn the_longer_prefix_of_another_application_is_denied() {
        let neighbours = Neighbours {
            prefixes: names("shop- shop-eu- shopping-"),
            ..Neighbours::default()
        };
        let lines = |roles: Value| bindings::lines(&denials(&roles, &neighbours), 9);

        assert_eq!(
            lines(json!([streams("shop")])),
            [
                "Deny All Topic shop-eu-… from *",
                "Deny All TransactionalId shop-eu-… from *"
            ]
        );
        assert_eq!(
            lines(json!([{"type": "Connect", "group": {"name": "shop"}}])),
            ["Deny All Topic shop-eu-… from *"]
        );
        assert_eq!(lines(json!([streams("shop-eu")])).len(), 0);
        assert_eq!(lines(json!([streams("shop"), streams("shop-eu")])).len(), 0);
    }

    #[test]
    fn what_is_granted_inside_of_another_prefix_stays_and_opens_no_other_topic() {
        let neighbours = Neighbours {
            prefixes: names("shop- shop-eu- shop-eu-vip-"),
            declared: BTreeSet::new(),
            existing: names("shop-eu-orders shop-eu-totals-changelog shop-eu-vip-totals-changelog"),
        };
        let reader = json!({"type": "Consumer", "topic": {"name": "shop-eu-orders"}, "group": {"name": "shop"}});
        let all_but_reading = "Create Delete DescribeConfigs Write";

        for (role, topic, expected) in [
            (&reader, "shop-eu-orders", all_but_reading),
            (
                &reader,
                "shop-eu-totals-changelog",
                "All Create Delete DescribeConfigs Write",
            ),
            (&reader, "shop-totals-changelog", ""),
            (&streams("shop-eu-vip"), "shop-eu-vip-totals-changelog", ""),
            (&streams("shop-eu-vip"), "shop-eu-totals-changelog", "All"),
        ] {
            let denials = denials(&json!([streams("shop"), role]), &neighbours);
            assert_eq!(denied_on(topic, &denials), expected, "{topic} with {role}");
        }
    }

    #[test]
    fn a_topic_without_a_resource_is_denied_to_streams_but_may_be_one_of_connect() {
        let neighbours = Neighbours {
            existing: names("billing-cards billing-totals-changelog sinks-cfg"),
            ..Neighbours::default()
        };
        let roles = json!([streams("billing"), {"type": "Connect", "group": {"name": "sinks"}}]);

        assert_eq!(
            bindings::lines(&denials(&roles, &neighbours), 9),
            ["Deny All Topic billing-cards from *"]
        );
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
