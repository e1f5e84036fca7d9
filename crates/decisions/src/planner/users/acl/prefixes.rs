//! Which prefixes belong to an application, also after its `KafkaUser` is gone. Pure.
//!
//! The state of a deleted application `shop-eu` must not pass to the application `shop`. So Kafka keeps a record of each
//! prefix until its last internal topic is deleted. There it lasts as long as the topics, whatever Kubernetes loses. A
//! record is an ACL of the operator, on which no ACL has an effect, because it's a super user.

use super::bindings::topic_denial;
use super::neighbours::{Neighbours, application_prefix, streams_prefix};
use crate::model::Cluster;
use crate::model::principals::OPERATOR;
use crate::planner::teams;
use productionkafka_api::{KafkaUser, TeamResource, UserRole};
use productionkafka_kafka_client::{AclBinding, AclOperation, AclPatternType, AclPermission};
use std::collections::BTreeSet;

/// The prefixes that the resources of a cluster ask for.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct ClaimedPrefixes {
    /// Those of Streams applications, and those of teams inside of them. They are recorded.
    pub of_topics: BTreeSet<String>,
    /// Those of all applications.
    of_roles: BTreeSet<String>,
}

impl ClaimedPrefixes {
    pub fn of<'a>(users: impl Iterator<Item = &'a KafkaUser>, cluster: &'a Cluster) -> Self {
        let anonymous_roles = cluster.security.anonymous.iter().flat_map(|access| &access.roles);
        let mut roles: Vec<&UserRole> = anonymous_roles.collect();
        for user in users {
            roles.extend(user.spec.roles.iter().filter(|role| may_claim(user, role, cluster)));
        }

        let mut of_topics: BTreeSet<String> = roles.iter().copied().filter_map(streams_prefix).collect();
        let mut of_teams = Vec::new();
        for team in &cluster.teams {
            // A team's own applications aren't kept from a second prefix of the team.
            let is_foreign = |prefix: &&String| {
                let mut applications = of_topics.iter();
                applications.any(|outer| prefix.starts_with(outer) && !teams::is_within(outer, &team.topic_prefixes))
            };
            of_teams.extend(team.topic_prefixes.iter().filter(is_foreign).cloned());
        }
        of_topics.extend(of_teams);

        Self {
            of_topics,
            of_roles: roles.into_iter().filter_map(application_prefix).collect(),
        }
    }

    /// The prefixes that Kafka should have a record of, and the neighbours that follow. `topics`: those that are named like
    /// internal ones. `knows_all_users`: no `KafkaUser` is unread.
    pub fn with_recorded(
        self,
        recorded: &BTreeSet<String>,
        topics: BTreeSet<String>,
        knows_all_users: bool,
    ) -> (BTreeSet<String>, Neighbours) {
        let mut neighbours = Neighbours {
            prefixes: self.of_roles,
            topics,
        };

        let is_in_use = |prefix: &&String| !knows_all_users || !neighbours.topics_with(prefix).is_empty();
        let mut wanted = self.of_topics;
        wanted.extend(recorded.iter().filter(is_in_use).cloned());

        neighbours.prefixes.extend(wanted.iter().cloned());
        (wanted, neighbours)
    }
}

/// A team must not take a prefix away from an application whose topics aren't the team's.
fn may_claim(user: &KafkaUser, role: &UserRole, cluster: &Cluster) -> bool {
    application_prefix(role).is_some_and(|prefix| {
        let team = teams::team_of(user, &cluster.teams);
        user.team().is_none() || team.is_some_and(|team| teams::is_within(&prefix, &team.topic_prefixes))
    })
}

/// The principal that has the records.
pub fn keeper() -> String {
    format!("User:{}", OPERATOR.reserved)
}

pub fn records(prefixes: &BTreeSet<String>) -> BTreeSet<AclBinding> {
    prefixes.iter().map(|prefix| record(prefix)).collect()
}

/// The prefixes that these ACLs are records of.
pub fn recorded(acls: Vec<AclBinding>) -> BTreeSet<String> {
    let records = acls.into_iter().filter(|acl| *acl == record(&acl.resource_name));
    records.map(|acl| acl.resource_name).collect()
}

fn record(prefix: &str) -> AclBinding {
    AclBinding {
        pattern_type: AclPatternType::Prefixed,
        permission: AclPermission::Allow,
        ..topic_denial(&keeper(), prefix, AclOperation::Describe)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::acl::line;
    use crate::planner::users::tests::{World, user};
    use serde_json::json;

    fn names(text: &str) -> BTreeSet<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    fn with_id(name: &str, id: &str) -> KafkaUser {
        let role = json!({"type": "Streams", "applicationId": id});
        user(name, &json!({"spec": {"roles": [role]}}))
    }

    #[test]
    fn a_team_claims_only_within_its_prefixes_and_keeps_them_from_other_applications() {
        let mut cluster = World::empty().cluster;
        cluster.teams[0].topic_prefixes = names("shop. shop.carts-eu. billing-shop.").into_iter().collect();
        let users = [
            with_id("billing", "billing"),
            with_id("shop/shop-a", "shop.carts"),
            with_id("shop/shop-b", "billing-KSTREAM"),
        ];

        assert_eq!(
            ClaimedPrefixes::of(users.iter(), &cluster).of_topics,
            names("billing- billing-shop. shop.carts-")
        );
    }

    #[test]
    fn a_record_ends_with_the_last_topic_of_a_deleted_application() {
        let cluster = World::empty().cluster;
        let users = [with_id("shop", "shop")];

        for (topics, knows_all_users, expected) in [
            ("shop-eu-totals-changelog", true, "shop- shop-eu-"),
            ("shop-totals-changelog", true, "shop-"),
            ("", false, "shop- shop-eu-"),
        ] {
            let claimed = ClaimedPrefixes::of(users.iter(), &cluster);
            let (wanted, neighbours) = claimed.with_recorded(&names("shop-eu-"), names(topics), knows_all_users);
            assert_eq!(wanted, names(expected), "{topics}");
            assert_eq!(neighbours.prefixes, wanted);
        }
    }

    /// Clusters have these records, so their form must not change.
    #[test]
    fn only_a_record_is_read_as_one() {
        let lines = [
            "Allow Describe on Prefixed Topic shop-eu- from *",
            "Allow Read on Prefixed Topic by-hand- from *",
        ];
        let acls = lines.map(|text| line::read(text, "User: kafka-operator@internal").unwrap());
        assert_eq!(recorded(acls.into()), names("shop-eu-"));
    }
}
