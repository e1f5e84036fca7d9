//! What a team's status takes from the operator's report: whether the cluster works, which of the team's records
//! are lost or in danger, and what Kafka has denied.

use super::entry::{Diagnosis, Fact, Health, Topic, of_loss};
use super::runbook::Runbook;
use super::text::count;
use super::{applications, consumers};
use jiff::Timestamp;
use productionkafka_api::ApplicationsStatus;
use productionkafka_decisions::planner::capacity::units::Bytes;
use productionkafka_decisions::planner::cluster::status::loss_message;
use productionkafka_decisions::planner::teams::report::{Denial, Details, Report, Service};

/// `None` if the cluster works.
pub fn diagnosis(service: Option<&Service>) -> Option<Diagnosis> {
    let (health, reason, what) = match service {
        Some(Service::Works) => return None,
        Some(Service::Hibernated) => (
            Health::Warning,
            "ClusterHibernated",
            "the cluster is hibernated".to_owned(),
        ),
        Some(Service::Down) => (
            Health::Critical,
            "ClusterDown",
            "no broker of the cluster is ready".to_owned(),
        ),
        Some(Service::Failing { cause }) => (
            Health::Critical,
            "ClusterFailing",
            format!("the cluster has a problem ({cause}) that may affect your applications"),
        ),
        Some(Service::Unknown) => (
            Health::Unknown,
            "ClusterUnknown",
            "the operator can't observe the cluster".to_owned(),
        ),
        None => (
            Health::Unknown,
            "ClusterUnknown",
            "this namespace has no report on the cluster; one follows a team's first resource within a minute"
                .to_owned(),
        ),
    };
    Some(Diagnosis::new(
        health,
        reason,
        format!("{what}; if this lasts, ask the cluster's owner"),
    ))
}

/// The team's records that are lost, or soon will be. Only the team can send them again, or read them in time.
pub fn losses(details: &Details, now: Timestamp) -> Vec<Diagnosis> {
    let groups = details.lagging_groups.iter().flatten();
    let deleted = groups.clone().find(|group| group.deleted_unread.is_some());
    let expiring = groups.clone().find(|group| group.expiring);

    let mut all = Vec::from_iter(data_loss(details));
    for (reason, group) in [("RecordsDeletedUnread", deleted), ("RecordsExpiring", expiring)] {
        if let Some(group) = group {
            let message = format!("group {}", consumers::line(group, now));
            all.push(Diagnosis::new(Health::Warning, reason, message).see(Runbook::ConsumerLag));
        }
    }
    all
}

pub fn data_loss(details: &Details) -> Option<Diagnosis> {
    let entries = &details.data_losses;
    if !entries.is_empty() {
        let message = loss_message::of(entries, details.has_more_losses);
        return Some(of_loss(&message, entries.iter().any(|entry| entry.certain)));
    }

    let message = "Kafka may have lost records of more topics than the operator lists; ask the cluster's owner whether \
                   yours are among them";
    details
        .has_more_losses
        .then(|| Diagnosis::new(Health::Unknown, "DataLossUnknown", message))
}

/// `None` if no group is behind.
pub fn consumers_fact(details: &Details, now: Timestamp) -> Option<Fact> {
    match &details.lagging_groups {
        Some(groups) => consumers::fact(groups, details.lag_unknown.as_deref(), now),
        None => consumers::fact(&[], Some("the report doesn't say which groups are behind"), now),
    }
}

pub fn facts(report: &Report, namespace: &str, now: Timestamp) -> Vec<Fact> {
    let (Some(details), Some(usage)) = (&report.details, report.teams.first()) else {
        return Vec::new();
    };
    let command = Some(format!("kubectl productionkafka usage -n {namespace}"));

    let stored = usage
        .topics
        .stored_bytes
        .map(|bytes| format!("{} stored", Bytes(bytes)));
    let mut facts = Vec::from_iter(stored.map(|stored| Fact {
        command: command.clone(),
        ..Fact::new(Topic::Disks, stored, [])
    }));

    if !details.without_spare_replica.is_empty() {
        let value = format!(
            "{} without a spare replica",
            count(details.without_spare_replica.len(), "topic")
        );
        let advice = |topic| {
            format!("{topic} may be unavailable while a broker restarts: give it a KafkaTopic with more replicas")
        };
        facts.push(Fact::new(
            Topic::Partitions,
            value,
            details.without_spare_replica.iter().map(advice),
        ));
    }

    facts.extend(consumers_fact(details, now).map(|fact| Fact {
        runbook: Some(Runbook::ConsumerLag),
        command,
        ..fact
    }));

    let of_pods = ApplicationsStatus {
        failed_logins: details.failed_logins.clone(),
        ..ApplicationsStatus::default()
    };
    facts.extend(applications::problems(&of_pods, now));

    if !details.denials.is_empty() {
        let value = format!("{} denied", count(details.denials.len(), "request"));
        facts.push(Fact {
            runbook: Some(Runbook::TopicsAndUsers),
            ..Fact::new(Topic::Access, value, details.denials.iter().map(denied))
        });
    }
    facts
}

pub fn denied(denial: &Denial) -> String {
    let Denial {
        user,
        operation,
        resource_type,
        name,
    } = denial;
    format!("user {user} has no ACL for {operation} on {resource_type} {name}")
}
