//! What the brokers have shown of failed logins and throttled users, and which of it the statuses report.

use super::sightings::{MEMORY, Sightings};
use super::source::Source;
use crate::model::principals;
use crate::model::text::first_chars;
use crate::planner::users::access::workload::Client;
use crate::planner::users::principals::{mtls_names, name_of};
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::conditions::rfc3339;
use productionkafka_api::{
    ApplicationsStatus, FailedLogin, KafkaUser, LoginFailure, QuotaField, TeamResource, ThrottledUser,
};
use std::collections::BTreeMap;

/// Older lines of a log can't change a result.
pub const LONGEST_LOG: SignedDuration = SignedDuration::from_secs(MEMORY);
/// Entries of each list in a status.
const MAX_LISTED: usize = 20;
/// As in `principalName`. An identity provider may issue longer names.
const MAX_NAME_CHARS: usize = 256;

/// Longer than a failed login is reported after its last attempt.
const NAMESPACE_MEMORY: SignedDuration = SignedDuration::from_hours(1);

#[derive(Clone, Debug, Default)]
pub struct Findings {
    logins: Sightings<Login>,
    throttles: Sightings<Throttle>,
    /// Brokers that count failed logins which their log doesn't show.
    unexplained: Sightings<i32>,
    /// Of the pods whose logins have failed lately, with the time of the last failure, by `Login::client`.
    namespaces: BTreeMap<String, (String, Timestamp)>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Login {
    client: String,
    reason: LoginFailure,
    user: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Throttle {
    user: String,
    quota: QuotaField,
}

impl Findings {
    pub fn note_login(&mut self, source: &Source, reason: LoginFailure, at: Timestamp) {
        // Kafka logs the same for a health check or a scanner. Only an application has the Secret of a user.
        if reason == LoginFailure::Tls && source.users.is_empty() {
            return;
        }

        let login = Login {
            client: source.client.to_string(),
            reason,
            user: source.users.first().filter(|_| source.users.len() == 1).cloned(),
        };
        if let Client::Workload(workload) = &source.client {
            self.namespaces
                .retain(|_, (_, last)| at.duration_since(*last) < NAMESPACE_MEMORY);
            self.namespaces
                .insert(login.client.clone(), (workload.namespace.clone(), at));
        }
        self.logins.note(login, at);
    }

    /// Those of `logins` that have no user, by the namespace of their pod.
    pub fn without_user(&self, logins: &[FailedLogin]) -> BTreeMap<String, Vec<FailedLogin>> {
        let mut by_namespace: BTreeMap<String, Vec<FailedLogin>> = BTreeMap::new();
        for login in logins.iter().filter(|login| login.user.is_none()) {
            if let Some((namespace, _)) = self.namespaces.get(&login.client) {
                by_namespace.entry(namespace.clone()).or_default().push(login.clone());
            }
        }
        by_namespace
    }

    pub fn note_throttle(&mut self, user: &str, quota: QuotaField, at: Timestamp) {
        if principals::all().all(|internal| internal != user) {
            let user = first_chars(user, MAX_NAME_CHARS);
            self.throttles.note(Throttle { user, quota }, at);
        }
    }

    pub fn note_unexplained(&mut self, broker: i32, at: Timestamp) {
        self.unexplained.note(broker, at);
    }

    /// Continues with what a status of an earlier process has.
    pub fn resume(&mut self, logins: &[FailedLogin], throttled: &[ThrottledUser], now: Timestamp) {
        for entry in logins {
            let login = Login {
                client: entry.client.clone(),
                reason: entry.reason,
                user: entry.user.clone(),
            };
            self.logins.resume(login, entry.since.parse().unwrap_or(now), now);
        }
        for entry in throttled {
            let throttle = Throttle {
                user: entry.user.clone(),
                quota: entry.quota,
            };
            self.throttles.resume(throttle, entry.since.parse().unwrap_or(now), now);
        }
    }

    pub fn resume_unexplained(&mut self, brokers: &[i32], now: Timestamp) {
        for broker in brokers {
            self.unexplained.resume(*broker, now, now);
        }
    }

    /// Whether the brokers are worth reading more often.
    pub fn is_active(&self, now: Timestamp) -> bool {
        self.logins.is_active(now) || self.throttles.is_active(now)
    }

    /// Everything that lasts. All brokers were read up to `checked_until`.
    pub fn judge(&mut self, checked_until: Timestamp) -> ApplicationsStatus {
        self.logins.judge(checked_until);
        self.throttles.judge(checked_until);
        self.unexplained.judge(checked_until);

        let logins = self.logins.lasting().into_iter().map(|(login, since)| FailedLogin {
            client: login.client.clone(),
            reason: login.reason,
            user: login.user.clone(),
            since: rfc3339(since),
        });
        let lasting = self.throttles.lasting().into_iter();
        let throttled = lasting.map(|(throttle, since)| ThrottledUser {
            user: throttle.user.clone(),
            quota: throttle.quota,
            since: rfc3339(since),
        });

        ApplicationsStatus {
            failed_logins: logins.collect(),
            throttled: throttled.collect(),
            unknown_logins: self.unexplained.lasting().into_iter().map(|(id, _)| *id).collect(),
            unknown_throttling: Vec::new(),
        }
    }
}

/// As much as a status may have.
pub fn listed(mut all: ApplicationsStatus) -> ApplicationsStatus {
    all.failed_logins.truncate(MAX_LISTED);
    all.throttled.truncate(MAX_LISTED);
    all
}

/// The part that concerns one user. `None` if there is none.
pub fn of_user(all: &ApplicationsStatus, user: &KafkaUser) -> Option<ApplicationsStatus> {
    if all.failed_logins.is_empty() && all.throttled.is_empty() {
        return None;
    }

    let full_name = Some(user.full_name());
    let name = name_of(user);
    let logins = all.failed_logins.iter().filter(|login| login.user == full_name);
    let is_own = |entry: &&ThrottledUser| entry.user == name || mtls_names(&entry.user, &name);

    let own = ApplicationsStatus {
        failed_logins: logins.cloned().collect(),
        throttled: all.throttled.iter().filter(is_own).cloned().collect(),
        ..ApplicationsStatus::default()
    };
    (own != ApplicationsStatus::default()).then(|| listed(own))
}
