//! What a team's status takes from the operator's report: whether the cluster works, and what Kafka has denied.

use super::applications;
use super::entry::{Diagnosis, Fact, Health, Topic};
use super::runbook::Runbook;
use super::text::{age, count};
use jiff::Timestamp;
use productionkafka_api::ApplicationsStatus;
use productionkafka_decisions::planner::capacity::units::Bytes;
use productionkafka_decisions::planner::teams::report::{Denial, GroupUsage, Report, Service};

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

    let groups = details.groups.iter().flatten();
    let behind: Vec<String> = groups.filter_map(|group| lag(group, now)).collect();
    if !behind.is_empty() {
        facts.push(Fact {
            command,
            ..Fact::new(Topic::Consumers, "behind", behind)
        });
    }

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

/// `None` for a group that has read everything.
fn lag(group: &GroupUsage, now: Timestamp) -> Option<String> {
    let records = match group.lag {
        Some(0) => return None,
        Some(records) => count(records, "record"),
        None => "lag unknown".to_owned(),
    };
    let oldest = group.oldest_unread_at.as_ref();
    let age = oldest.map_or_default(|oldest| format!(", {} behind", age(oldest, now)));
    Some(format!("{}: {records}{age}", group.name))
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
