//! Connections that are still open after their SCRAM user was deleted. Kafka checks the password only every
//! `connections.max.reauth.ms`, but the ACLs of the name on each request. So until then, the next user of that name gets
//! only ACLs that the deleted one has had. Pure.

use crate::model::Cluster;
use crate::planner::users::acl::line;
use crate::render::hash_of;
use jiff::Timestamp;
use productionkafka_kafka_client::{AclBinding, AclPermission};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::time::Duration;

/// Beginning of the key of a reservation in the record of deleted users. No `KafkaUser` has an underscore in its name.
pub const KEY_PREFIX: &str = "connections_";

/// Most ACLs of each permission that a reservation lists.
const MAX_LISTED_ACLS: usize = 50;

/// The value that brokers get unless `tuning.config` has another.
const DEFAULT_REAUTHENTICATION: Duration = Duration::from_hours(1);

/// The key of the reservation for this name in Kafka, which may have any characters.
pub fn key_of(name: &str) -> String {
    format!("{KEY_PREFIX}{}", hash_of(name.as_bytes()))
}

/// How long a connection stays open after its password was deleted.
pub fn lifetime(cluster: &Cluster) -> Duration {
    let given = cluster.config.get("connections.max.reauth.ms");
    let milliseconds = given
        .and_then(|text| text.trim().parse().ok())
        .filter(|given| *given > 0);
    milliseconds.map_or(DEFAULT_REAUTHENTICATION, Duration::from_millis)
}

/// What the connections of a deleted user may do. ACLs are stored as hashes, to keep the record small.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reservation {
    /// When the last connection ends.
    pub until: Timestamp,
    /// Uid of the last deleted `KafkaUser`.
    pub(super) uid: String,
    /// Hash of all its ACLs. `None` if several users with different ones were deleted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    all: Option<String>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    allowed: BTreeSet<String>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    denied: BTreeSet<String>,
}

fn hash(acl: &AclBinding) -> String {
    hash_of(line::write(acl).as_bytes())
}

fn hash_of_all(acls: &BTreeSet<AclBinding>) -> String {
    let lines: Vec<String> = acls.iter().map(line::write).collect();
    hash_of(lines.join("\n").as_bytes())
}

fn hashes<'a>(
    acls: impl IntoIterator<Item = &'a AclBinding>,
    permission: AclPermission,
) -> impl Iterator<Item = String> {
    acls.into_iter()
        .filter(move |acl| acl.permission == permission)
        .map(hash)
}

impl Reservation {
    /// `listed`: the ACLs of the deleted resource. `observed`: those that Kafka is known to have for it.
    pub fn new(
        uid: String,
        listed: &BTreeSet<AclBinding>,
        observed: Option<&BTreeSet<AclBinding>>,
        until: Timestamp,
    ) -> Self {
        let had = listed.iter().chain(observed.into_iter().flatten());
        let reservation = Self {
            until,
            uid,
            all: Some(hash_of_all(listed)),
            allowed: hashes(had, AclPermission::Allow).take(MAX_LISTED_ACLS).collect(),
            denied: hashes(listed, AclPermission::Deny).take(MAX_LISTED_ACLS + 1).collect(),
        };

        // Without all its denials, it's unknown what an Allow has allowed.
        if reservation.denied.len() > MAX_LISTED_ACLS {
            return reservation.without_lists();
        }
        reservation
    }

    /// A smaller reservation, which covers only exactly the same ACLs.
    #[must_use]
    pub(super) fn without_lists(self) -> Self {
        Self {
            allowed: BTreeSet::new(),
            denied: BTreeSet::new(),
            ..self
        }
    }

    /// Adds a later user of the same name. The connections of both may be open.
    pub(super) fn merge(&mut self, later: Self) {
        self.until = self.until.max(later.until);
        self.uid = later.uid;
        self.all.take_if(|all| Some(&*all) != later.all.as_ref());
        self.allowed.retain(|acl| later.allowed.contains(acl));
        self.denied.extend(later.denied);

        if self.denied.len() > MAX_LISTED_ACLS {
            *self = self.clone().without_lists();
        }
    }

    /// Whether these ACLs give the connections nothing new.
    pub fn covers(&self, acls: &BTreeSet<AclBinding>) -> bool {
        let is_narrower =
            hashes(acls, AclPermission::Allow).all(|acl| self.allowed.contains(&acl)) && self.has_denials(acls);
        is_narrower || self.all == Some(hash_of_all(acls))
    }

    fn has_denials(&self, acls: &BTreeSet<AclBinding>) -> bool {
        self.denied.is_subset(&hashes(acls, AclPermission::Deny).collect())
    }

    /// As much of `wanted` as gives the connections nothing new. `present`: the ACLs that the name has now.
    pub fn limit(&self, mut wanted: BTreeSet<AclBinding>, present: &BTreeSet<AclBinding>) -> BTreeSet<AclBinding> {
        if self.covers(&wanted) {
            return wanted;
        }

        wanted.extend(present.iter().filter(|acl| self.denied.contains(&hash(acl))).cloned());
        let has_denials = self.has_denials(&wanted);
        wanted.retain(|acl| {
            let was_allowed = present.contains(acl) || self.allowed.contains(&hash(acl));
            acl.permission == AclPermission::Deny || (has_denials && was_allowed)
        });
        wanted
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::users::tests::{acl, at};

    /// `!topic` is a Deny.
    fn acls(topics: &[&str]) -> BTreeSet<AclBinding> {
        let of_topic = |topic: &&str| match topic.strip_prefix('!') {
            Some(denied) => AclBinding {
                permission: AclPermission::Deny,
                ..acl("app", denied)
            },
            None => acl("app", topic),
        };
        topics.iter().map(of_topic).collect()
    }

    fn reservation(topics: &[&str]) -> Reservation {
        Reservation::new("uid".into(), &acls(topics), None, at(100))
    }

    #[test]
    fn the_next_user_gets_nothing_that_the_deleted_one_had_not() {
        // The deleted user, the next one, what the name has now, and what it gets.
        let cases: [[&[&str]; 4]; 6] = [
            [&["news"], &["news"], &[], &["news"]],
            [&["news", "ads"], &["news", "!ads"], &[], &["news", "!ads"]],
            [&["news"], &["news", "salaries"], &[], &["news"]],
            [&["news"], &["*"], &[], &[]],
            [&["*", "!salaries"], &["*"], &[], &[]],
            [&["*", "!salaries"], &["*"], &["*", "!salaries"], &["*", "!salaries"]],
        ];

        for [deleted, next, present, expected] in cases {
            let reservation = reservation(deleted);
            assert_eq!(
                reservation.limit(acls(next), &acls(present)),
                acls(expected),
                "{deleted:?} {next:?}"
            );
            assert_eq!(
                reservation.covers(&acls(next)),
                next == expected,
                "{deleted:?} {next:?}"
            );
        }
    }

    #[test]
    fn the_same_user_is_covered_however_many_acls_it_has() {
        let many: BTreeSet<AclBinding> = (0..500).map(|number| acl("app", &format!("topic-{number}"))).collect();
        let reservation = Reservation::new("uid".into(), &many, None, at(100));
        assert!(reservation.covers(&many));
        assert!(reservation.without_lists().covers(&many));
    }

    #[test]
    fn a_user_in_between_does_not_widen_the_reservation() {
        let mut merged = reservation(&["news"]);
        merged.merge(reservation(&["news", "salaries"]));
        assert!(merged.covers(&acls(&["news"])));
        assert!(!merged.covers(&acls(&["news", "salaries"])));
    }
}
