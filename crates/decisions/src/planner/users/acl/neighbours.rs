//! The ACLs of roles that depend on what else the cluster has. Pure.
//!
//! The role `Streams` may create topics with its prefix, and is then allowed its internal topics one by one. A name
//! belongs to the longest prefix that it has, so `shop-eu-totals-changelog` isn't a topic of `shop` while `shop-eu-` is
//! known. Transactional ids and the groups of sinks can't be known before their use, so they keep a prefix, and the names
//! of other applications inside of it are denied.

use super::supported_operations::implies;
use super::{bindings, roles};
use productionkafka_api::{AclRule, KafkaUser, RoleType, UserRole};
use productionkafka_kafka_client::AclOperation::{Create, Delete, Describe, DescribeConfigs, Read, Write};
use productionkafka_kafka_client::AclPatternType::{Literal, Prefixed};
use productionkafka_kafka_client::AclResourceType::{Group, Topic};
use productionkafka_kafka_client::{AclBinding, AclOperation, AclPermission};
use std::collections::BTreeSet;

/// Streams restores and fills its stores, and deletes repartitioned records.
const ON_INTERNAL_TOPICS: [AclOperation; 4] = [Delete, DescribeConfigs, Read, Write];

/// Most internal topics of one principal. An application must not be able to fill Kafka with ACLs.
pub const MAX_INTERNAL_TOPICS: usize = 1_000;

/// The names that the prefix of a role may reach.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Neighbours {
    /// The prefixes that belong to somebody: see [`super::prefixes`].
    pub prefixes: BTreeSet<String>,
    /// The topics of Kafka that are named like internal topics of Streams.
    pub topics: BTreeSet<String>,
}

impl Neighbours {
    /// The topics that begin with this prefix, whoever they belong to.
    pub fn topics_with<'a>(&'a self, prefix: &str) -> Vec<&'a str> {
        with_prefix(&self.topics, prefix)
    }

    /// The internal topics of the application with this prefix.
    fn topics_of<'a>(&'a self, prefix: &str) -> Vec<&'a str> {
        let mut longer = with_prefix(&self.prefixes, prefix);
        longer.retain(|other| *other != prefix);

        let mut topics = self.topics_with(prefix);
        topics.retain(|topic| !longer.iter().any(|other| topic.starts_with(other)));
        topics
    }
}

fn with_prefix<'a>(names: &'a BTreeSet<String>, prefix: &str) -> Vec<&'a str> {
    let from_prefix = names.range(prefix.to_owned()..).map(String::as_str);
    from_prefix.take_while(|name| name.starts_with(prefix)).collect()
}

/// Whether Streams gives its topics such names. All but the first two forms are those of foreign-key joins.
pub fn is_named_like_internal(topic: &str) -> bool {
    const ENDS: [&str; 4] = [
        "-changelog",
        "-repartition",
        "-subscription-registration-topic",
        "-subscription-response-topic",
    ];
    ENDS.iter().any(|end| topic.ends_with(end)) || topic.contains("-KTABLE-FK-JOIN-SUBSCRIPTION-")
}

/// The beginning of the names of the role's application, if it has one.
pub fn application_prefix(role: &UserRole) -> Option<String> {
    let name = match role.kind {
        RoleType::Streams => role.application_id.as_ref()?,
        RoleType::Connect => &role.group.as_ref()?.name,
        _ => return None,
    };
    Some(format!("{name}-"))
}

/// The same, only for the role `Streams`.
pub fn streams_prefix(role: &UserRole) -> Option<String> {
    application_prefix(role).filter(|_| role.kind == RoleType::Streams)
}

/// Whether the role `Streams` or `Connect` gives a principal such an ACL for its internal topics, now or at any other time.
pub fn is_for_internal_topics(acl: &AclBinding, role: &UserRole) -> bool {
    let Some(prefix) = application_prefix(role) else {
        return false;
    };

    let has_name = match acl.pattern_type {
        Prefixed => acl.resource_name == prefix,
        Literal => {
            role.kind == RoleType::Streams
                && acl.resource_name.starts_with(&prefix)
                && is_named_like_internal(&acl.resource_name)
        }
    };
    let has_operation = ON_INTERNAL_TOPICS.contains(&acl.operation) || [Create, Describe].contains(&acl.operation);
    has_name && has_operation && acl.resource_type == Topic && acl.permission == AclPermission::Allow && acl.host == "*"
}

/// A principal, and what it's given apart from its neighbours.
pub struct Grantee<'a> {
    pub principal: &'a str,
    pub roles: &'a [UserRole],
    pub rules: &'a [AclRule],
    /// The ACLs that are in force. A part of `roles` and `rules` may be held back.
    pub listed: &'a BTreeSet<AclBinding>,
}

impl<'a> Grantee<'a> {
    pub fn of(user: &'a KafkaUser, principal: &'a str, listed: &'a BTreeSet<AclBinding>) -> Self {
        Self {
            principal,
            roles: &user.spec.roles,
            rules: &user.spec.acls,
            listed,
        }
    }

    /// The ACLs that the principal gets in addition.
    pub fn acls(&self, neighbours: &Neighbours) -> BTreeSet<AclBinding> {
        let mut acls = self.denials(neighbours);
        for topic in self.internal_topics(neighbours) {
            acls.extend(ON_INTERNAL_TOPICS.map(|operation| AclBinding {
                permission: AclPermission::Allow,
                ..bindings::topic_denial(self.principal, topic, operation)
            }));
        }
        acls
    }

    /// The topics that its roles `Streams` allow.
    pub fn internal_topics<'n>(&self, neighbours: &'n Neighbours) -> BTreeSet<&'n str> {
        let prefixes = self
            .roles
            .iter()
            .filter(|role| self.has(role))
            .filter_map(streams_prefix);
        let topics = prefixes.flat_map(|prefix| neighbours.topics_of(&prefix));
        topics.take(MAX_INTERNAL_TOPICS).collect()
    }

    /// A team's budget takes away only Create, and the application keeps running on the topics that it has.
    fn has(&self, role: &UserRole) -> bool {
        let acls = self.acls_of(role);
        acls.iter()
            .all(|acl| acl.operation == Create || self.listed.contains(acl))
    }

    fn acls_of(&self, role: &UserRole) -> Vec<AclBinding> {
        let rules = roles::rules(role);
        rules.iter().flat_map(|rule| rule.bindings(self.principal)).collect()
    }

    /// The ACLs with which its applications can change something under names that nobody has listed.
    fn open_acls(&self) -> BTreeSet<AclBinding> {
        let mut acls = BTreeSet::new();
        for role in self.roles {
            let Some(prefix) = application_prefix(role) else {
                continue;
            };
            let is_open = |acl: &AclBinding| {
                let open_prefix = if acl.resource_type == Group {
                    roles::SINK_GROUPS
                } else {
                    prefix.as_str()
                };
                acl.pattern_type == Prefixed && acl.resource_name == open_prefix && acl.operation != Describe
            };
            acls.extend(self.acls_of(role).into_iter().filter(is_open));
        }
        acls
    }

    /// Denies what only those ACLs would allow on the names of other applications.
    fn denials(&self, neighbours: &Neighbours) -> BTreeSet<AclBinding> {
        let open = self.open_acls();
        let own: BTreeSet<String> = self.roles.iter().filter_map(application_prefix).collect();

        // Another role or rule may have the same ACL as an application, and then grants it on purpose.
        let mut on_purpose: BTreeSet<AclBinding> = self.listed.difference(&open).cloned().collect();
        for role in self.roles.iter().filter(|role| application_prefix(role).is_none()) {
            on_purpose.extend(self.acls_of(role));
        }
        for rule in self.rules {
            on_purpose.extend(bindings::rule_from_spec(rule).bindings(self.principal));
        }

        let mut denials = BTreeSet::new();
        for acl in open.intersection(self.listed) {
            let foreign = with_prefix(&neighbours.prefixes, &acl.resource_name);
            let foreign = foreign.into_iter().filter(|prefix| !own.contains(*prefix));
            denials.extend(foreign.filter_map(|prefix| denial(acl, prefix)));
        }

        // A Deny overrides every Allow. The principal may have a third application, whose prefix is longer still.
        denials.retain(|denial| {
            let inside = open.iter().filter(|acl| is_inside(acl, denial));
            !on_purpose.iter().chain(inside).any(|acl| overrides(denial, acl))
        });
        denials
    }
}

/// Takes the names of the application with this prefix out of an ACL. It has a single group.
fn denial(acl: &AclBinding, prefix: &str) -> Option<AclBinding> {
    let (name, pattern_type) = match acl.resource_type {
        Group => (prefix.strip_suffix('-')?, Literal),
        _ => (prefix, Prefixed),
    };
    name.starts_with(&acl.resource_name).then(|| AclBinding {
        resource_name: name.to_owned(),
        pattern_type,
        permission: AclPermission::Deny,
        ..acl.clone()
    })
}

/// Whether `outer` matches the name of `inner`.
fn is_inside(inner: &AclBinding, outer: &AclBinding) -> bool {
    match outer.pattern_type {
        Prefixed => inner.resource_name.starts_with(&outer.resource_name),
        Literal => outer.resource_name == "*" || outer.resource_name == inner.resource_name,
    }
}

fn overrides(denial: &AclBinding, acl: &AclBinding) -> bool {
    acl.permission == AclPermission::Allow
        && acl.resource_type == denial.resource_type
        && implies(acl.operation, denial.operation)
        && (is_inside(acl, denial) || is_inside(denial, acl))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::tests::{acl, user};
    use serde_json::{Value, json};

    fn neighbours(prefixes: &str, topics: &str) -> Neighbours {
        let names = |text: &str| text.split_whitespace().map(str::to_owned).collect();
        Neighbours {
            prefixes: names(prefixes),
            topics: names(topics),
        }
    }

    fn streams(id: &str) -> Value {
        json!({"type": "Streams", "applicationId": id})
    }

    fn connect(group: &str) -> Value {
        json!({"type": "Connect", "group": {"name": group}})
    }

    /// The added ACLs, if only those ACLs of the roles are in force that `is_listed` accepts.
    fn added(roles: &Value, neighbours: &Neighbours, is_listed: fn(&AclBinding) -> bool) -> BTreeSet<AclBinding> {
        let app = user("app", &json!({"spec": {"roles": roles}}));
        let mut listed = bindings::bindings(&app.spec, "User:app");
        listed.retain(is_listed);

        let grantee = Grantee {
            principal: "User:app",
            roles: &app.spec.roles,
            rules: &[],
            listed: &listed,
        };
        grantee.acls(neighbours)
    }

    fn readable(acls: &BTreeSet<AclBinding>) -> String {
        let reading = acls.iter().filter(|acl| acl.operation == Read);
        let names: Vec<&str> = reading.map(|acl| acl.resource_name.as_str()).collect();
        names.join(" ")
    }

    #[test]
    fn only_the_names_that_streams_generates_count_as_internal() {
        for (topic, expected) in [
            ("billing-cards", false),
            ("billing-status", false),
            ("billing-changelog-copy", false),
            ("billing-totals-changelog", true),
            ("billing-KSTREAM-AGGREGATE-STATE-STORE-0000000003-repartition", true),
            ("billing-join-subscription-response-topic", true),
            (
                "billing-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-0000000006-topic",
                true,
            ),
        ] {
            assert_eq!(is_named_like_internal(topic), expected, "{topic}");
        }
    }

    #[test]
    fn a_topic_belongs_to_the_longest_prefix() {
        let neighbours = neighbours(
            "shop- shop-eu- shop-eu-vip- shopping-",
            "shop-a-changelog shop-eu-a-changelog shop-eu-vip-a-changelog shop-europe-changelog shopping-a-changelog",
        );

        for (roles, expected) in [
            (json!([streams("shop")]), "shop-a-changelog shop-europe-changelog"),
            (json!([streams("shop-eu")]), "shop-eu-a-changelog"),
            (
                json!([streams("shop"), streams("shop-eu-vip")]),
                "shop-a-changelog shop-eu-vip-a-changelog shop-europe-changelog",
            ),
            (json!([connect("shop")]), ""),
        ] {
            let acls = added(&roles, &neighbours, |_| true);
            assert_eq!(readable(&acls), expected, "{roles}");
        }
    }

    #[test]
    fn a_role_that_is_held_back_allows_no_topic_unless_only_create_is_missing() {
        let neighbours = neighbours("shop-", "shop-a-changelog");
        let roles = json!([streams("shop")]);

        assert_eq!(
            readable(&added(&roles, &neighbours, |acl| acl.resource_type != Group)),
            ""
        );
        assert_eq!(
            readable(&added(&roles, &neighbours, |acl| acl.operation != Create)),
            "shop-a-changelog"
        );
    }

    #[test]
    fn the_number_of_internal_topics_is_limited() {
        let topics = (0..=MAX_INTERNAL_TOPICS).map(|number| format!("shop-{number}-changelog"));
        let neighbours = neighbours("shop-", &topics.collect::<Vec<_>>().join(" "));

        let acls = added(&json!([streams("shop")]), &neighbours, |_| true);
        assert_eq!(acls.len(), ON_INTERNAL_TOPICS.len() * MAX_INTERNAL_TOPICS);
    }

    #[test]
    fn the_names_of_other_applications_are_denied_unless_something_else_allows_them() {
        let neighbours = neighbours("connect-eu- shop- shop-eu- shopping-", "");
        let producer = |prefix: &str| {
            let id = json!({"name": prefix, "patternType": "Prefixed"});
            json!({"type": "Producer", "topic": {"name": "t"}, "transactionalId": id})
        };
        let creation = "Deny Create Topic shop-eu-… from *";
        let transactions = "Deny Write TransactionalId shop-eu-… from *";
        let group = "Deny Read Group connect-eu from *";

        for (roles, expected) in [
            (json!([streams("shop")]), vec![creation, transactions]),
            (json!([connect("shop")]), vec![group, transactions]),
            (json!([connect("connect-eu")]), vec![]),
            (json!([streams("shop-eu")]), vec![]),
            (json!([streams("shop"), streams("shop-eu")]), vec![]),
            (json!([streams("shop"), streams("shop-eu-vip")]), vec![]),
            (json!([streams("shop"), producer("shop-")]), vec![creation]),
            (json!([streams("shop"), producer("shop-eu-pay")]), vec![creation]),
            (json!([streams("shop"), {"type": "Admin"}]), vec![transactions]),
        ] {
            let acls = added(&roles, &neighbours, |_| true);
            assert_eq!(bindings::lines(&acls, 9), expected, "{roles}");
        }
    }

    #[test]
    fn an_acl_for_internal_topics_is_known_by_its_form() {
        for (role, topic, pattern_type, expected) in [
            (streams("shop"), "shop-deleted-changelog", Literal, true),
            (streams("shop"), "shop-", Prefixed, true),
            (streams("shop"), "shop-cards", Literal, false),
            (streams("shop"), "bank-a-changelog", Literal, false),
            (connect("shop"), "shop-", Prefixed, true),
            (connect("shop"), "shop-a-changelog", Literal, false),
        ] {
            let role: UserRole = serde_json::from_value(role).unwrap();
            let acl = AclBinding {
                pattern_type,
                ..acl("app", topic)
            };
            assert_eq!(is_for_internal_topics(&acl, &role), expected, "{topic}");
        }
    }
}
