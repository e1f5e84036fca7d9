//! The topics and users of clusters. There are thousands, so they are rows of tables and no entries.

use super::applications::{self, OfUser};
use super::entry::{Diagnosis, Entry, Fact, Health, Kind, Topic};
use super::runbook::Runbook;
use super::team_report;
use super::text::{count, shortened};
use jiff::Timestamp;
use kube::core::{DynamicObject, ObjectMeta};
use productionkafka_api::{KafkaTopic, KafkaUser, NotReadyStatus, TeamResource, json};
use productionkafka_decisions::planner::dependents::{NotReady, Readiness, Stage};
use productionkafka_decisions::planner::teams::report::Report;
use serde::Serialize;
use std::collections::BTreeMap;
use std::sync::Arc;

const MAX_MESSAGE_CHARS: usize = 500;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::Display, strum::EnumIter)]
pub enum DependentKind {
    KafkaTopic,
    KafkaUser,
}

/// The little that is kept of a resource.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Dependent {
    pub kind: DependentKind,
    pub namespace: String,
    pub name: String,
    pub cluster_namespace: String,
    pub cluster: String,
    /// The main figures in a few words.
    pub summary: String,
    pub reason: String,
    pub message: String,
    #[serde(skip)]
    readiness: Readiness,
    #[serde(skip)]
    applications: Option<Box<OfUser>>,
}

/// A dependent at one moment.
#[derive(Clone, Debug, Serialize)]
pub struct Row {
    pub health: Health,
    #[serde(flatten, serialize_with = "serialize_shared")]
    pub resource: Arc<Dependent>,
}

fn serialize_shared<S: serde::Serializer>(resource: &Arc<Dependent>, serializer: S) -> Result<S::Ok, S::Error> {
    Dependent::serialize(resource, serializer)
}

impl Dependent {
    pub fn parse(kind: DependentKind, object: &DynamicObject) -> Result<Self, String> {
        let unreadable = |error| format!("this version can't read a {kind}; use that of the operator: {error}");

        Ok(match kind {
            DependentKind::KafkaTopic => Self::of_topic(&json::typed(object).map_err(unreadable)?),
            DependentKind::KafkaUser => Self::of_user(&json::typed(object).map_err(unreadable)?),
        })
    }

    pub(crate) fn of_topic(topic: &KafkaTopic) -> Self {
        let partitions = topic.status.as_ref().and_then(|status| status.partitions);
        let other_name = topic
            .spec
            .topic_name
            .as_ref()
            .filter(|name| Some(*name) != topic.metadata.name.as_ref());
        let other_name = other_name.map_or_default(|name| format!("topic {name}, "));
        let summary = partitions.map(|partitions| other_name + &count(partitions, "partition"));
        Self::new(
            DependentKind::KafkaTopic,
            topic,
            Readiness::of_topic(topic),
            summary.unwrap_or_default(),
        )
    }

    pub(crate) fn of_user(user: &KafkaUser) -> Self {
        let summary = format!("{:?}", user.spec.authentication.kind);
        Self {
            applications: OfUser::of(user).map(Box::new),
            ..Self::new(DependentKind::KafkaUser, user, Readiness::of_user(user), summary)
        }
    }

    fn new(kind: DependentKind, resource: &impl TeamResource, mut readiness: Readiness, summary: String) -> Self {
        Self {
            kind,
            namespace: resource.namespace().unwrap_or_default(),
            name: resource.name_any(),
            cluster_namespace: resource.cluster_namespace().unwrap_or_default().to_owned(),
            cluster: resource.cluster_name().to_owned(),
            summary,
            reason: readiness.reason.clone(),
            message: shortened(&std::mem::take(&mut readiness.message), MAX_MESSAGE_CHARS),
            readiness,
            applications: None,
        }
    }

    /// Its name, after the namespace if that is a team's.
    pub fn full_name(&self) -> String {
        if self.namespace == self.cluster_namespace {
            return self.name.clone();
        }
        format!("{}/{}", self.namespace, self.name)
    }

    pub fn belongs_to(&self, entry: &Entry) -> bool {
        matches!(entry.kind, Kind::ProductionKafka | Kind::TopicsAndUsers)
            && self.cluster == entry.name
            && self.cluster_namespace == entry.namespace
    }
}

impl Row {
    pub fn at(resource: &Arc<Dependent>, now: Timestamp) -> Self {
        let health = match resource.readiness.stage(now) {
            Stage::LockedOut => Health::Critical,
            Stage::Rejected | Stage::Overdue => Health::Warning,
            Stage::Applying => Health::Progressing,
            Stage::Hibernated => Health::Paused,
            Stage::Ready => Health::Healthy,
        };
        Self {
            health,
            resource: Arc::clone(resource),
        }
    }
}

/// `None` if only teams have made mistakes, which they must correct themselves.
pub fn diagnosis_of_cluster(not_ready: &NotReadyStatus) -> Option<Diagnosis> {
    let concerns_owner = not_ready.topics + not_ready.users > not_ready.rejected_of_teams.unwrap_or(0);
    concerns_owner.then(|| diagnosis(not_ready))
}

fn diagnosis(not_ready: &NotReadyStatus) -> Diagnosis {
    let first = not_ready.examples.first().map_or_default(String::as_str);

    let diagnosis = if not_ready.locked_out_users > 0 {
        let users = count(not_ready.locked_out_users, "user");
        let message = format!("a change of spec.teams has locked out {users}, such as {first}");
        Diagnosis::new(Health::Critical, "UsersLockedOut", message)
    } else {
        let message = format!("not ready: {}, such as {first}", counts(not_ready));
        Diagnosis::new(Health::Warning, "TopicsOrUsersNotReady", message)
    };
    diagnosis.see(Runbook::TopicsAndUsers)
}

pub fn fact(not_ready: &NotReadyStatus) -> Fact {
    Fact::new(
        Topic::Problems,
        format!("{} not ready", counts(not_ready)),
        not_ready.examples.clone(),
    )
}

/// The lines that come from the statuses of the entry's users.
pub fn facts_of_users(entry: &Entry, rows: &[Row], now: Timestamp) -> Vec<Fact> {
    let users: BTreeMap<String, &OfUser> = rows
        .iter()
        .filter_map(|Row { resource, .. }| {
            let own = resource.applications.as_deref()?;
            resource.belongs_to(entry).then(|| (resource.full_name(), own))
        })
        .collect();

    let mut facts = Vec::new();
    // The status of a cluster has these problems itself.
    if entry.kind == Kind::TopicsAndUsers {
        facts.extend(applications::problems_of_users(&users, now));
    }
    facts.extend(applications::rotations(&users));
    facts
}

fn counts(not_ready: &NotReadyStatus) -> String {
    let all = [(not_ready.topics, "topic"), (not_ready.users, "user")];
    let present = all.into_iter().filter(|(number, _)| *number > 0);
    present
        .map(|(number, noun)| count(number, noun))
        .collect::<Vec<_>>()
        .join(" and ")
}

/// The entry for topics and users whose cluster isn't shown, as in the namespace of a team. `rows`: the worst first.
/// `reports`: those for teams, with their namespaces.
pub fn without_cluster(rows: &[&Row], reports: &[(&str, &Report)], now: Timestamp) -> Option<Entry> {
    let worst = rows.first()?;
    let Dependent {
        cluster,
        cluster_namespace,
        ..
    } = worst.resource.as_ref();
    let mut reports = reports.iter();
    let report =
        reports.find(|(_, report)| report.cluster == *cluster && report.cluster_namespace == *cluster_namespace);

    let metadata = ObjectMeta {
        namespace: Some(cluster_namespace.clone()),
        name: Some(cluster.clone()),
        ..ObjectMeta::default()
    };

    let mut not_ready = NotReady::default();
    for Row { resource, .. } in rows {
        match resource.kind {
            DependentKind::KafkaTopic => not_ready.add_topic(&resource.full_name(), &resource.readiness, now),
            DependentKind::KafkaUser => not_ready.add_user(&resource.full_name(), &resource.readiness, now),
        }
    }

    let diagnosis = match not_ready.finish() {
        Some(not_ready) => diagnosis(&not_ready),
        None if worst.health == Health::Healthy => {
            Diagnosis::new(Health::Healthy, "Ready", "all are ready, and the cluster works")
        }
        None => Diagnosis::new(worst.health, &worst.resource.reason, &worst.resource.message),
    };

    // Without a report, what the resources say is more useful, as when the cluster doesn't exist or allow them.
    let of_cluster = match report {
        Some((_, report)) => team_report::diagnosis(Some(&report.service)),
        None if diagnosis.health == Health::Healthy => team_report::diagnosis(None),
        None => None,
    };

    let details = report.and_then(|(_, report)| report.details.as_ref());
    let losses = details.map_or_default(|details| team_report::losses(details, now));

    let topics = rows
        .iter()
        .filter(|row| row.resource.kind == DependentKind::KafkaTopic)
        .count();
    Some(Entry {
        summary: format!("{}, {}", count(topics, "topic"), count(rows.len() - topics, "user")),
        facts: report.map_or_default(|(namespace, report)| team_report::facts(report, namespace, now)),
        lagging_groups: details
            .and_then(|details| details.lagging_groups.clone())
            .unwrap_or_default(),
        ..Entry::new(
            Kind::TopicsAndUsers,
            &metadata,
            of_cluster.into_iter().chain(losses).chain([diagnosis]).collect(),
        )
    })
}
