//! The lines about applications: failed logins, throttled users, and the deadlines of rotations. They are the problems of
//! teams, so they change no health.

use super::entry::{Fact, Topic};
use super::runbook::Runbook;
use super::text::{age, brokers, count};
use jiff::Timestamp;
use productionkafka_api::conditions::rfc3339;
use productionkafka_api::{ApplicationsStatus, KafkaUser};
use std::collections::BTreeMap;

/// What the status of one user adds to these lines.
#[derive(Debug)]
pub struct OfUser {
    problems: ApplicationsStatus,
    overlap_ends: Option<Timestamp>,
}

impl OfUser {
    /// `None` for most users.
    pub fn of(user: &KafkaUser) -> Option<Self> {
        let status = user.status.as_ref()?;
        let until = status.rotation.as_ref().and_then(|rotation| rotation.until.as_ref());
        let own = Self {
            problems: ApplicationsStatus {
                failed_logins: status.failed_logins.clone(),
                throttled: status.throttled.clone(),
                ..ApplicationsStatus::default()
            },
            overlap_ends: until.map(|time| time.0),
        };
        (own.overlap_ends.is_some() || own.problems != ApplicationsStatus::default()).then_some(own)
    }
}

pub fn problems(status: &ApplicationsStatus, now: Timestamp) -> Vec<Fact> {
    [logins(status, now), quotas(status, now)]
        .into_iter()
        .flatten()
        .collect()
}

/// The same for a team that doesn't see the cluster's status. `users`: by name.
pub fn problems_of_users(users: &BTreeMap<String, &OfUser>, now: Timestamp) -> Vec<Fact> {
    let mut all = ApplicationsStatus::default();
    for own in users.values() {
        all.failed_logins.extend_from_slice(&own.problems.failed_logins);
        all.throttled.extend_from_slice(&own.problems.throttled);
    }
    problems(&all, now)
}

/// The nearest deadline first.
pub fn rotations(users: &BTreeMap<String, &OfUser>) -> Option<Fact> {
    let mut deadlines: Vec<_> = users
        .iter()
        .filter_map(|(name, own)| Some((own.overlap_ends?, name)))
        .collect();
    deadlines.sort();

    let details = deadlines
        .iter()
        .map(|(until, name)| format!("the old credentials of {name} end at {}", rfc3339(*until)));
    (!deadlines.is_empty()).then(|| Fact::new(Topic::Rotations, count(deadlines.len(), "user"), details))
}

fn logins(status: &ApplicationsStatus, now: Timestamp) -> Option<Fact> {
    let known = status.failed_logins.iter().map(|login| {
        let user = login.user.as_ref().map(|user| format!(" (user {user})"));
        format!(
            "{}{}: {}, for {}",
            login.client,
            user.unwrap_or_default(),
            login.reason.explanation(),
            age(&login.since, now)
        )
    });
    let unknown = brokers(&status.unknown_logins)
        .map(|brokers| format!("connections to {brokers} are rejected, but the log doesn't show whose"));

    let value = format!("{} can't log in", count(status.failed_logins.len(), "client"));
    fact(Topic::Logins, value, known.collect(), unknown)
}

fn quotas(status: &ApplicationsStatus, now: Timestamp) -> Option<Fact> {
    let known = status.throttled.iter().map(|entry| {
        let duration = age(&entry.since, now);
        format!(
            "user {} exceeds its {}, for {duration}",
            entry.user,
            entry.quota.possible_causes()
        )
    });
    let unknown = brokers(&status.unknown_throttling)
        .map(|brokers| format!("the metrics of {brokers} show throttled users after the next restart"));

    let value = format!("{} exceeded", count(status.throttled.len(), "quota"));
    fact(Topic::Quotas, value, known.collect(), unknown)
}

fn fact(topic: Topic, value: String, known: Vec<String>, unknown: Option<String>) -> Option<Fact> {
    if known.is_empty() && unknown.is_none() {
        return None;
    }

    // `Fact::UNKNOWN` would raise an alert about the cluster.
    let value = if known.is_empty() {
        "not checked".to_owned()
    } else {
        value
    };
    Some(Fact {
        runbook: Some(Runbook::TopicsAndUsers),
        ..Fact::new(topic, value, known.into_iter().chain(unknown))
    })
}
