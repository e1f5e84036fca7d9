//! Logins that outlive their user. Kafka checks a SCRAM password only every `connections.max.reauth.ms`, and a token or
//! a credential of an outside provider stays valid for a time that the operator doesn't know. Both get the ACLs of their
//! name on each request. So meanwhile, the next user of that name gets only ACLs that the deleted one has had. Pure.

use crate::model::Cluster;
use crate::planner::users::acl::line;
use crate::render::hash_of;
use jiff::Timestamp;
use productionkafka_api::UserAuthenticationType;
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

/// The end of a reservation that lasts until somebody releases it.
const NO_END: Timestamp = Timestamp::MAX;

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

/// What the logins of a deleted user may do, and for how long.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Reservation {
    /// When the last login ends.
    pub until: Timestamp,
    /// Uid of the last deleted `KafkaUser`.
    pub(super) uid: String,
    #[serde(flatten)]
    pub(super) acls: ReservedAcls,
    /// When a reservation without an end began.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) since: Option<Timestamp>,
    /// It's also about an earlier resource.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_shared: bool,
}

/// The ACLs of a deleted user. They are stored as hashes, to keep the record small.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReservedAcls {
    /// Hash of all ACLs of its spec. `None` if several users with different ones were deleted.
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

pub fn hash_of_all(acls: &BTreeSet<AclBinding>) -> String {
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

impl ReservedAcls {
    /// `listed`: the ACLs of a valid spec. `adopted`: those that the name had before the resource.
    pub fn of_spec(listed: &BTreeSet<AclBinding>, adopted: &BTreeSet<AclBinding>) -> Self {
        let had = listed.iter().chain(adopted);
        let mut acls = Self {
            all: Some(hash_of_all(listed)),
            allowed: hashes(had, AclPermission::Allow).take(MAX_LISTED_ACLS).collect(),
            denied: hashes(listed, AclPermission::Deny).take(MAX_LISTED_ACLS + 1).collect(),
        };
        acls.limit_denials();
        acls
    }

    /// For a user whose spec is invalid or gone: what Kafka has. `of_last_spec`: the hash of its last valid ACLs.
    pub fn observed(in_kafka: Option<&BTreeSet<AclBinding>>, of_last_spec: Option<&String>) -> Self {
        let none = BTreeSet::new();
        let mut acls = Self::of_spec(in_kafka.unwrap_or(&none), &none);
        acls.all = of_last_spec.cloned().or(acls.all);
        acls
    }

    /// Without all its denials, it's unknown what an Allow has allowed.
    fn limit_denials(&mut self) {
        if self.denied.len() > MAX_LISTED_ACLS {
            self.drop_lists();
        }
    }

    /// From then on, only exactly the same ACLs are covered.
    pub(super) fn drop_lists(&mut self) {
        self.allowed.clear();
        self.denied.clear();
    }

    /// The number of ACLs in its lists.
    pub(super) fn listed(&self) -> usize {
        self.allowed.len() + self.denied.len()
    }
}

impl Reservation {
    /// For a user that loses its access now. `None` for one with certificates, whose names are never given to another
    /// user. `lifetime`: see [`lifetime`].
    pub fn new(
        uid: String,
        kind: UserAuthenticationType,
        acls: ReservedAcls,
        lifetime: Duration,
        now: Timestamp,
    ) -> Option<Self> {
        let until = match kind {
            UserAuthenticationType::Mtls => return None,
            UserAuthenticationType::ScramSha512 => now.checked_add(lifetime).unwrap_or(NO_END),
            UserAuthenticationType::ServiceAccount | UserAuthenticationType::External => NO_END,
        };
        Some(Self {
            until,
            uid,
            acls,
            since: (until == NO_END).then_some(now),
            is_shared: false,
        })
    }

    /// Whether it ends by itself.
    pub fn has_end(&self) -> bool {
        self.until != NO_END
    }

    /// Adds a later user of the same name. The logins of both may work.
    pub(super) fn merge(&mut self, later: Self) {
        self.until = self.until.max(later.until);
        self.since = self.since.max(later.since);
        self.uid = later.uid;
        self.is_shared = true;

        let acls = &mut self.acls;
        acls.all.take_if(|all| Some(&*all) != later.acls.all.as_ref());
        acls.allowed.retain(|acl| later.acls.allowed.contains(acl));
        acls.denied.extend(later.acls.denied);
        acls.limit_denials();
    }

    /// Whether these ACLs give the logins nothing new.
    pub fn covers(&self, acls: &BTreeSet<AclBinding>) -> bool {
        let is_narrower =
            hashes(acls, AclPermission::Allow).all(|acl| self.acls.allowed.contains(&acl)) && self.has_denials(acls);
        is_narrower || self.acls.all == Some(hash_of_all(acls))
    }

    fn has_denials(&self, acls: &BTreeSet<AclBinding>) -> bool {
        self.acls.denied.is_subset(&hashes(acls, AclPermission::Deny).collect())
    }

    /// As much of `wanted` as gives the logins nothing new. `present`: the ACLs that the name has now.
    pub fn limit(&self, mut wanted: BTreeSet<AclBinding>, present: &BTreeSet<AclBinding>) -> BTreeSet<AclBinding> {
        if self.covers(&wanted) {
            return wanted;
        }

        wanted.extend(
            present
                .iter()
                .filter(|acl| self.acls.denied.contains(&hash(acl)))
                .cloned(),
        );
        let has_denials = self.has_denials(&wanted);
        wanted.retain(|acl| {
            let was_allowed = present.contains(acl) || self.acls.allowed.contains(&hash(acl));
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
        of_acls(&acls(topics))
    }

    fn of_acls(listed: &BTreeSet<AclBinding>) -> Reservation {
        let acls = ReservedAcls::of_spec(listed, &BTreeSet::new());
        let kind = UserAuthenticationType::ServiceAccount;
        Reservation::new("uid".into(), kind, acls, Duration::ZERO, at(100)).unwrap()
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
        let mut reservation = of_acls(&many);
        assert!(reservation.covers(&many));
        reservation.acls.drop_lists();
        assert!(reservation.covers(&many));
    }

    #[test]
    fn a_user_in_between_does_not_widen_the_reservation() {
        let mut merged = reservation(&["news"]);
        merged.merge(reservation(&["news", "salaries"]));
        assert!(merged.covers(&acls(&["news"])));
        assert!(!merged.covers(&acls(&["news", "salaries"])));
    }
}
