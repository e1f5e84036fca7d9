//! What earlier steps and reconciliations have found out about users and their ACLs. The controller keeps it, and the
//! decisions only read it.

use super::credentials::open_connections::Reservation;
use super::credentials::stored_credentials::StoredCredentials;
use super::foreign_access::Others;
use crate::model::Finding;
use crate::model::time::age::is_recent;
use crate::model::time::backoff::backoff;
use crate::planner::ready_state::ReadyState;
use crate::planner::users::acl::batches::{AclState, PrincipalAcls};
use crate::planner::users::acl::neighbours::Neighbours;
use crate::planner::users::credentials::credential_rotation::Phase;
use jiff::Timestamp;
use productionkafka_api::{ApplicationsStatus, Pattern};
use productionkafka_kafka_client::AclBinding;
use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

/// What is known of one user, by the step that writes it.
#[derive(Clone, Debug, Default)]
pub struct KnownUser {
    pub uid: String,
    pub ownership: Ownership,
    pub succession: Succession,
    pub secret: KnownSecret,
    pub access: Access,
    pub retries: Retries,
    pub status: KnownStatus,
}

impl KnownUser {
    /// Whether the user gets its ACLs and quotas. They don't wait for the Secret of a user that exists in Kafka: a removed
    /// role must take effect although a password is missing.
    pub const fn gets_access(&self) -> bool {
        let is_stuck = self.ownership.others.is_some() && self.retries.stuck_at.is_some();
        !self.access.is_withheld && (self.secret.inputs_hash.is_some() || is_stuck)
    }

    /// Whether its access has to be compared with Kafka. `is_full`: that is due for all users.
    pub const fn needs_comparison(&self, is_full: bool) -> bool {
        self.gets_access() && (is_full || !self.status.is_settled)
    }
}

/// Whether the operator manages the user in Kafka, and what it leaves alone there.
#[derive(Clone, Debug, Default)]
pub struct Ownership {
    /// What its principal has that doesn't belong to the resource; `None` if the resource was never applied.
    pub others: Option<Others>,
    /// Only for a resource that was never applied.
    pub first_seen: Option<FirstSeen>,
    /// For such a resource: what belonged to others when the operator last managed its name.
    pub earlier_others: Option<Others>,
}

/// A generation of a resource, and since when that exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FirstSeen {
    pub generation: Option<i64>,
    pub at: Timestamp,
}

/// What stands between the user and a name that a deleted user has had.
#[derive(Clone, Debug, Default)]
pub struct Succession {
    /// Number of the last certificate with this name that may be valid, and must get no ACLs: that of a deleted user, or
    /// one that was replaced before this resource existed.
    pub deleted_generation: Option<u32>,
    /// The name that this user asks for in Kafka is in a certificate of a deleted user. The certificate may be valid
    /// until then.
    pub name_blocked_until: Option<Timestamp>,
    /// The key of an entry about a deleted user of this name that can't be read. It blocks the name for a new user.
    pub unreadable_entry: Option<String>,
    /// Logins of a deleted user with the same name in Kafka may still work.
    pub reservation: Option<Reservation>,
    /// A deleted user with the same name in Kafka that this one can't take over from.
    pub predecessor: Option<String>,
    /// Why the last reconciliation has rejected the resource.
    pub rejection: Option<&'static str>,
}

impl Succession {
    /// Whether a certificate of a deleted user has the name, or may have it.
    pub const fn is_blocked(&self) -> bool {
        self.name_blocked_until.is_some() || self.unreadable_entry.is_some()
    }
}

/// The user's Secret, as it was last read or written.
#[derive(Clone, Debug, Default)]
pub struct KnownSecret {
    /// Hash of the inputs from which the Secret was last written; `None` until it's written, and after a failure.
    pub inputs_hash: Option<u64>,
    pub credentials: Option<StoredCredentials>,
    /// This reconciliation has found that the Secret doesn't exist.
    pub is_absent: bool,
    /// The operator has looked for a Secret that was restored from a backup.
    pub was_rescued: bool,
    /// `spec.secretAlias`, if a Secret of somebody else has this name.
    pub pending_alias: Option<String>,
}

impl KnownSecret {
    /// Whether the user's credentials are being rotated.
    pub fn is_rotating(&self) -> bool {
        let credentials = self.credentials.as_ref();
        credentials.is_some_and(|credentials| credentials.rotation.phase != Phase::Steady)
    }
}

/// What Kafka should have for the user.
#[derive(Clone, Debug, Default)]
pub struct Access {
    /// ACLs under each of its names in Kafka.
    pub grants: Vec<PrincipalAcls>,
    /// Since when Kafka has been observed to have everything that the current phase of the rotation needs.
    pub in_place_since: Option<Timestamp>,
    /// Kafka has these ACLs, so the status may list them.
    pub is_in_kafka: bool,
    /// Nothing of the spec is applied.
    pub is_withheld: bool,
    /// Its quotas would exceed its team's budget, so none of them rises.
    pub is_over_budget: bool,
    pub partial: Option<PartialSpec>,
}

impl Access {
    /// The ACLs that replace those of the spec.
    pub fn partial_acls(&self) -> Option<&BTreeSet<AclBinding>> {
        self.partial.as_ref()?.acls.as_ref()
    }

    /// Whether the ACLs can't be determined before Kafka is observed again.
    pub fn needs_observation(&self) -> bool {
        self.partial.as_ref().is_some_and(|partial| partial.acls.is_none())
    }
}

/// A rejected spec, of which only what grants less is applied.
#[derive(Clone, Debug)]
pub struct PartialSpec {
    /// Why the rest isn't.
    pub state: ReadyState,
    /// The ACLs that the user gets. They depend on those that Kafka has, and are `None` while those aren't known.
    pub acls: Option<BTreeSet<AclBinding>>,
}

/// Failures that concern only this user.
#[derive(Clone, Debug, Default)]
pub struct Retries {
    /// When its Secret last couldn't be written.
    pub stuck_at: Option<Timestamp>,
    /// When the finalizer last couldn't be set.
    pub finalizer_failed_at: Option<Timestamp>,
    /// Failures in a row.
    pub failures: u32,
    /// When the next attempt is due.
    pub next_at: Option<Timestamp>,
}

impl Retries {
    /// Notes a failure. The wait before the next attempt doubles each time, from `first` up to `longest`.
    pub fn note_failure(&mut self, first: Duration, longest: Duration, now: Timestamp) {
        let wait = backoff(first, self.failures, longest);
        self.failures = self.failures.saturating_add(1);
        self.next_at = now.checked_add(wait).ok();
    }
}

/// What the user's status says.
#[derive(Clone, Debug, Default)]
pub struct KnownStatus {
    /// Everything is in place, and the status says so.
    pub is_settled: bool,
    /// What the user keeps although a new user wouldn't get it.
    pub warning: Option<Finding>,
    /// Hash of the last status written. The watch may not have delivered that status yet.
    pub written_hash: Option<u64>,
    /// The failed logins and exceeded quotas of the user, if it has any.
    pub applications: Option<Box<ApplicationsStatus>>,
    /// They have changed since the status was last compared.
    pub has_news: bool,
}

/// The ACLs that Kafka has, and what may change them.
#[derive(Default)]
pub struct KnownAcls {
    pub in_kafka: AclState,
    /// ACL Jobs that Kubernetes hasn't marked as complete. No two change the same principal.
    pub jobs: Vec<RunningJob>,
    /// The operator has looked for Jobs that an earlier process started.
    pub has_listed_jobs: bool,
    /// Topics that are copied from another cluster. Users can't write to them.
    pub closed_topics: Vec<Pattern>,
    /// What the prefixes of roles may reach.
    pub neighbours: Neighbours,
}

impl KnownAcls {
    /// Whether a Job may write its ACLs at any moment. Kafka has them seconds before Kubernetes reports the end of the
    /// pod, so it's worth asking Kafka. After 10 s something is in the way, and only Kubernetes is asked.
    pub fn expects_acls(&self, now: jiff::Timestamp) -> bool {
        let recent_jobs = self
            .jobs
            .iter()
            .filter(|job| is_recent(job.since, jiff::SignedDuration::from_secs(10), now));
        let mut grants = recent_jobs
            .filter_map(|job| job.grants.as_ref())
            .flat_map(HashMap::values);
        grants.any(|grant| !self.in_kafka.has(grant))
    }
}

/// An ACL Job that was started, or found after a restart of the operator.
#[derive(Clone, Debug)]
pub struct RunningJob {
    pub name: String,
    /// The ACLs that it still writes, by principal. `None` if that isn't known, because an earlier process started it.
    pub grants: Option<HashMap<String, PrincipalAcls>>,
    /// Why its pod doesn't start.
    pub start_problem: Option<StartProblem>,
    /// When this process has started or found it.
    pub since: jiff::Timestamp,
}

impl RunningJob {
    /// Whether it may still change the ACLs of this principal.
    pub fn changes(&self, principal: &str) -> bool {
        self.grants.as_ref().is_none_or(|grants| grants.contains_key(principal))
    }

    /// Whether its pod has written all ACLs.
    pub fn is_done(&self) -> bool {
        self.grants.as_ref().is_some_and(HashMap::is_empty)
    }
}

/// Why the pod of a Job doesn't start, and when that was examined.
#[derive(Clone, Debug)]
pub struct StartProblem {
    pub at: Timestamp,
    pub why: Option<String>,
}
