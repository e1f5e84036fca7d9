//! The health of the `KafkaTopic`s and `KafkaUser`s of a cluster, from their statuses.

use crate::planner::reasons::{CommonReason, TopicReason};
use crate::planner::teams::team_of;
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::conditions::is_true;
use productionkafka_api::{
    Condition, ConditionStatus, ConditionType, KafkaTopic, KafkaUser, NotReadyStatus, Team, TeamResource,
};
use std::sync::Arc;

/// A resource that has waited for less than this is being applied.
const PATIENCE: SignedDuration = SignedDuration::from_mins(2);
/// The users of a team that the cluster doesn't list any more count for this long. The owner may have meant it, and
/// can't delete them.
const REMOVED_TEAM_PERIOD: SignedDuration = SignedDuration::from_hours(24);
const MAX_EXAMPLES: usize = 5;

/// The worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    LockedOut,
    Rejected,
    /// It has waited for too long.
    Overdue,
    Applying,
    Hibernated,
    Ready,
}

/// What the status of a topic or user says.
#[derive(Clone, Debug)]
pub struct Readiness {
    stage: Stage,
    /// Since when it has been in that stage, if that is known.
    since: Option<Timestamp>,
    is_of_team: bool,
    pub reason: String,
    pub message: String,
}

impl Readiness {
    pub fn of_topic(topic: &KafkaTopic) -> Self {
        let conditions = topic.status.as_ref().map(|status| status.conditions.as_slice());
        Self::from_conditions(topic, conditions.unwrap_or_default())
    }

    pub fn of_user(user: &KafkaUser) -> Self {
        let conditions = user.status.as_ref().map(|status| status.conditions.as_slice());
        let mut readiness = Self::from_conditions(user, conditions.unwrap_or_default());

        if readiness.stage == Stage::Rejected && user.status.as_ref().is_some_and(|status| status.locked_out) {
            readiness.stage = Stage::LockedOut;
        }
        readiness
    }

    fn from_conditions(resource: &impl TeamResource, conditions: &[Condition]) -> Self {
        let metadata = resource.meta();
        let is_of_team = resource.team().is_some();
        let unobserved = |since| Self {
            stage: Stage::Applying,
            since,
            is_of_team,
            reason: "NotObserved".into(),
            message: "the operator hasn't reported on the current spec yet".into(),
        };

        let Some(ready) = conditions.iter().find(|condition| condition.is(ConditionType::Ready)) else {
            return unobserved(metadata.creation_timestamp.as_ref().map(|time| time.0));
        };
        if ready.status == ConditionStatus::True && ready.observed_generation < metadata.generation {
            return unobserved(None);
        }

        let stage = if ready.status == ConditionStatus::True {
            Stage::Ready
        } else if ready.reason == CommonReason::ClusterHibernated.into_str() {
            Stage::Hibernated
        } else if is_true(conditions, ConditionType::Stalled) {
            Stage::Rejected
        } else {
            Stage::Applying
        };
        Self {
            stage,
            since: ready.last_transition_time.parse().ok(),
            is_of_team,
            reason: ready.reason.clone(),
            message: ready.message.clone(),
        }
    }

    pub fn stage(&self, now: Timestamp) -> Stage {
        if self.stage == Stage::Applying && self.is_older(PATIENCE, now) {
            return Stage::Overdue;
        }
        self.stage
    }

    fn is_older(&self, limit: SignedDuration, now: Timestamp) -> bool {
        self.since.is_some_and(|since| now.duration_since(since) > limit)
    }
}

impl Stage {
    pub fn is_problem(self) -> bool {
        self <= Self::Overdue
    }
}

/// Counts the resources that aren't ready.
#[derive(Default)]
pub struct NotReady {
    status: NotReadyStatus,
    examples: Vec<Example>,
}

/// The most urgent first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Example {
    is_mistake_of_team: bool,
    stage: Stage,
    text: String,
}

impl NotReady {
    pub fn add_topic(&mut self, name: &str, readiness: &Readiness, now: Timestamp) {
        let stage = readiness.stage(now);
        if stage.is_problem() {
            self.status.topics += 1;
            self.add_example(&format!("KafkaTopic {name}"), readiness, stage);
        }
    }

    pub fn add_user(&mut self, name: &str, readiness: &Readiness, now: Timestamp) {
        let stage = readiness.stage(now);
        if stage.is_problem() {
            self.status.users += 1;
            self.status.locked_out_users += i32::from(stage == Stage::LockedOut);
            self.add_example(&format!("KafkaUser {name}"), readiness, stage);
        }
    }

    fn add_example(&mut self, resource: &str, readiness: &Readiness, stage: Stage) {
        let waits_for_readers = readiness.reason == TopicReason::InUse.into_str();
        let is_mistake_of_team = readiness.is_of_team && (stage == Stage::Rejected || waits_for_readers);
        if is_mistake_of_team {
            *self.status.rejected_of_teams.get_or_insert(0) += 1;
        }
        self.examples.push(Example {
            is_mistake_of_team,
            stage,
            text: format!("{resource}: {:.63}", readiness.reason),
        });
    }

    pub fn finish(mut self) -> Option<NotReadyStatus> {
        if self.examples.is_empty() {
            return None;
        }

        self.examples.sort();
        let first = self.examples.into_iter().take(MAX_EXAMPLES);
        self.status.examples = first.map(|example| example.text).collect();
        Some(self.status)
    }
}

/// `topics` and `users` name the cluster. Anybody can create such a resource in a namespace of their own, so those of
/// other namespaces than the teams' don't count.
pub fn not_ready(
    topics: &[Arc<KafkaTopic>],
    users: &[Arc<KafkaUser>],
    teams: &[Team],
    now: Timestamp,
) -> Option<NotReadyStatus> {
    let mut all = NotReady::default();
    for topic in topics.iter().filter(|topic| is_welcome(&***topic, teams)) {
        all.add_topic(&topic.full_name(), &Readiness::of_topic(topic), now);
    }

    for user in users {
        let readiness = Readiness::of_user(user);
        let has_just_lost_access = readiness.stage == Stage::LockedOut && !readiness.is_older(REMOVED_TEAM_PERIOD, now);
        if is_welcome(&**user, teams) || has_just_lost_access {
            all.add_user(&user.full_name(), &readiness, now);
        }
    }
    all.finish()
}

fn is_welcome(resource: &impl TeamResource, teams: &[Team]) -> bool {
    resource.team().is_none() || team_of(resource, teams).is_some()
}
