//! How much users send and receive, and what Kafka has recently denied them. The reports for teams show it.

use crate::model::text::first_chars;
use crate::model::time::age::is_recent;
use crate::planner::teams::owner_of_user;
use crate::planner::users::access::decision::Access;
use crate::planner::users::acl::bindings::bindings;
use crate::planner::users::principals::principal_of;
use crate::planner::users::quotas::{CONSUMER_BYTE_RATE, PRODUCER_BYTE_RATE};
use crate::planner::users::snapshot::UsersSnapshot;
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::{FailedLogin, KafkaResource as _, KafkaUser, QuotaField, Team};
use productionkafka_kafka_client::topics::internal_topics::is_internal;
use productionkafka_kafka_client::{AclOperation, AclResourceType};
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

/// How long a denial is shown.
const DENIAL_MEMORY: SignedDuration = SignedDuration::from_mins(15);
/// For each team, so that no team's denials displace those of another.
const MAX_DENIALS: usize = 20;
/// The name of a group can be any text.
const MAX_NAME_CHARS: usize = 249;

/// Bytes per second by the name in Kafka. A user that is missing has no traffic.
pub type RatesByUser = BTreeMap<String, u64>;

/// A user, the direction of its traffic, and the bytes per second on one broker.
pub type UserRate = (String, QuotaField, u64);

#[derive(Debug, Default)]
pub struct Activity {
    /// `None` if a broker hasn't reported it. Kafka only measures by user while some user has a quota for that direction.
    pub produced: Option<RatesByUser>,
    pub consumed: Option<RatesByUser>,
    /// By team.
    pub denials: BTreeMap<String, Vec<Access>>,
    /// Those that no user's status has, by the namespace of the pod.
    pub failed_logins: BTreeMap<String, Vec<FailedLogin>>,
}

/// When each was last seen, by team.
#[derive(Default)]
pub struct Denials(BTreeMap<String, BTreeMap<Access, Timestamp>>);

impl Denials {
    pub fn note(&mut self, access: &Access, teams: &[Team], now: Timestamp) {
        let user = access.principal.trim_start_matches("User:");
        let Some(team) = owner_of_user(user, teams) else {
            return;
        };

        // Tools try these and do without them, and no team can get the ACLs.
        let is_beyond_teams = match access.resource_type {
            AclResourceType::Cluster => access.operation == AclOperation::Describe,
            AclResourceType::Topic => is_internal(&access.name),
            _ => false,
        };
        if is_beyond_teams {
            return;
        }

        let access = Access {
            principal: first_chars(&access.principal, MAX_NAME_CHARS),
            name: first_chars(&access.name, MAX_NAME_CHARS),
            is_listing: false,
            ..*access
        };
        let of_team = self.0.entry(team.namespace.clone()).or_default();
        if of_team.len() < MAX_DENIALS || of_team.contains_key(&access) {
            of_team.insert(access, now);
        }
    }

    /// Forgets those that are old, and those that the user's ACLs allow by now.
    pub fn prune(&mut self, users: &[Arc<KafkaUser>], now: Timestamp) {
        if self.0.is_empty() {
            return;
        }

        let ready = users.iter().filter(|user| user.is_ready());
        let by_principal: HashMap<String, &Arc<KafkaUser>> = ready.map(|user| (principal_of(user), user)).collect();
        let is_allowed = |access: &Access| {
            let user = by_principal.get(&access.principal);
            user.is_some_and(|user| access.is_granted_by(&bindings(&user.spec, &access.principal)))
        };

        for of_team in self.0.values_mut() {
            of_team.retain(|access, at| is_recent(*at, DENIAL_MEMORY, now) && !is_allowed(access));
        }
        self.0.retain(|_, of_team| !of_team.is_empty());
    }
}

impl Activity {
    /// `rates`: those of all brokers, if each has reported its own.
    pub fn of(rates: Option<&[&UserRate]>, denials: &Denials, snapshot: &UsersSnapshot) -> Self {
        let sum = |direction: QuotaField, key: &str| {
            let mut of_users = snapshot.quotas.iter().filter(|(entity, _)| entity.user.is_some());
            if !of_users.any(|(_, values)| values.contains_key(key)) {
                return None;
            }

            let mut sums = RatesByUser::new();
            for (user, _, rate) in rates?.iter().filter(|(_, quota, _)| *quota == direction) {
                let sum = sums.entry(user.clone()).or_default();
                *sum = sum.saturating_add(*rate);
            }
            Some(sums)
        };

        let by_team = denials.0.iter();
        Self {
            produced: sum(QuotaField::ProducerByteRate, PRODUCER_BYTE_RATE),
            consumed: sum(QuotaField::ConsumerByteRate, CONSUMER_BYTE_RATE),
            denials: by_team
                .map(|(team, all)| (team.clone(), all.keys().cloned().collect()))
                .collect(),
            failed_logins: BTreeMap::new(),
        }
    }
}
