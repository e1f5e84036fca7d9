//! Finds what is wrong with a cluster, and how urgent it is.

use super::entry::{Diagnosis, Health, command, of_cause, of_loss};
use super::runbook::Runbook;
use super::text::{brokers, count};
use super::{blocked_start, dependents, quorum, readiness};
use jiff::Timestamp;
use productionkafka_api::{
    Condition, ConditionStatus, ConditionType, NodePhase, NodeReason, ProductionKafka, ProductionKafkaStatus,
};
use productionkafka_decisions::planner::cluster::cause::Cause;
use productionkafka_decisions::planner::cluster::certificates::expiry::EXPIRES_SOON;
use productionkafka_decisions::planner::cluster::certificates::external_ca::CA_EXPIRING;
use productionkafka_decisions::planner::cluster::listeners::certificate_names::NAMES_MISSING;
use productionkafka_decisions::planner::cluster::out_of_service::status as out_of_service;
use productionkafka_decisions::planner::cluster::probe::notices;
use productionkafka_decisions::planner::cluster::status::shared_nodes;
use productionkafka_decisions::planner::cluster::status::{EXPIRED, has_shared_disk, hibernation_notice, summary};
use productionkafka_decisions::stored;

pub fn diagnose(resource: &ProductionKafka, status: &ProductionKafkaStatus, now: Timestamp) -> Vec<Diagnosis> {
    let cause = Cause::of(status);
    let mut all = Vec::from_iter(Diagnosis::of_generation(&resource.metadata, status.observed_generation));
    let next = next_action(status);

    if matches!(cause, Some(Cause::Hibernating | Cause::Hibernated | Cause::VolumesLost)) {
        all.extend(next);
    } else if let Some(hibernation) = hibernation_notice(resource, status) {
        // No pod should run, so missing brokers are no outage.
        all.extend(next);
        all.push(of_cause(hibernation.cause, &hibernation.to_string()));
    } else {
        let unmet = |kind, runbook| unmet(status, kind).map(|diagnosis| diagnosis.see(runbook));
        // Replicas and voters are expected to be behind while the operator restarts their node.
        let is_restart = matches!(cause, Some(Cause::Restarting | Cause::Rolling));
        let is_explained = is_restart
            || matches!(
                cause,
                Some(Cause::KafkaNotObserved | Cause::QuorumLost | Cause::NoLeader)
            );

        all.extend(expired_certificate(status));
        // The cause comes first. The problems after it often follow from it.
        all.extend(next);
        all.extend(client_problems(resource, status));
        if !is_explained && !out_of_service::is_quorum_gap_planned(status) {
            all.extend(unmet(ConditionType::QuorumHealthy, Runbook::QuorumLoss));
        }
        all.extend(readiness::no_broker(status, now));
        all.extend(lost_alias(status));
        all.extend(unavailable_partitions(status));
        if !is_explained && !out_of_service::is_under_replication_planned(status) {
            all.extend(unmet(
                ConditionType::FullyReplicated,
                Runbook::UnderReplicatedPartitions,
            ));
        }
        all.extend(invalid_certificates(resource, status));
        all.extend(unmet(ConditionType::CapacitySufficient, Runbook::DiskFull));

        if cause != Some(Cause::TieredStorageFailing) {
            all.extend(unmet(ConditionType::TieredStorageHealthy, Runbook::TieredStorage));
        }
        all.extend(evicted_pod(status));
        all.extend(warning(status, shared_nodes::REASON));
        for reason in [CA_EXPIRING, EXPIRES_SOON] {
            all.extend(warning(status, reason).map(|warning| warning.see(Runbook::CertificateExpiry)));
        }
        all.extend(filling_disk(resource, status));
        all.extend(broker_load_problems(resource, status));
        all.extend(expired_exception(status));
        all.extend(status.not_ready.as_ref().and_then(dependents::diagnosis_of_cluster));

        if !all.iter().any(|diagnosis| diagnosis.health.needs_attention()) {
            all.extend(unmet(ConditionType::Ready, Runbook::BrokerFailure));
        }
        readiness::excuse_start(&mut all, status, now);
        readiness::name_outage_in_headline(&mut all);
        quorum::name_risk_in_headline(&mut all, status);
    }

    if cause != Some(Cause::DataLost) {
        all.extend(data_loss(status));
    }

    let held = condition(status, ConditionType::DeletionHeld);
    all.extend(held.map(|held| Diagnosis::new(Health::Warning, &held.kind, &held.message).see(Runbook::Deletion)));

    for diagnosis in &mut all {
        let is_paused = diagnosis.health == Health::Paused;
        let words = match cause {
            _ if is_paused && diagnosis.reason == Cause::Hibernated.reason() => Some("wake".into()),
            Some(Cause::Paused) if is_paused => Some("resume".into()),
            _ => diagnosis.runbook.and_then(|runbook| first_step(runbook, status)),
        };
        diagnosis.command = words.map(|words| command(&words, &resource.metadata));
    }
    all
}

fn condition(status: &ProductionKafkaStatus, kind: ConditionType) -> Option<&Condition> {
    status.conditions.iter().find(|condition| condition.is(kind))
}

/// A restart or an invalid spec can hide these in `nextAction`.
fn client_problems(resource: &ProductionKafka, status: &ProductionKafkaStatus) -> Vec<Diagnosis> {
    let for_node = |subcommand: &str, node| format!("`{} --node {node}`", command(subcommand, &resource.metadata));
    let mut all = notices::notices(status, |node| for_node("stop", node));

    let entries = status.out_of_service.iter();
    all.extend(entries.map(|entry| out_of_service::notice(entry, |node| for_node("bring-back", node))));
    all.iter()
        .map(|notice| of_cause(notice.cause, &notice.message))
        .collect()
}

fn expired_certificate(status: &ProductionKafkaStatus) -> Option<Diagnosis> {
    let cause = Cause::CertificateExpired;
    let ready = condition(status, ConditionType::Ready).filter(|ready| ready.reason == cause.reason())?;
    Some(of_cause(cause, &ready.message))
}

/// The condition has one reason, but its message lists all problems. Missing names become a diagnosis of their own, so
/// that a certificate which has yet to expire doesn't hide a listener that nobody can use.
fn invalid_certificates(resource: &ProductionKafka, status: &ProductionKafkaStatus) -> Vec<Diagnosis> {
    let Some(mut invalid) = unmet(status, ConditionType::CertificatesValid) else {
        return Vec::new();
    };

    let mut all = Vec::new();
    let mut has_other_problems = true;
    if let Some(problems) = &status.certificate_problems {
        let is_every_listener = problems.missing_names.len() == resource.spec.listeners.len();
        let health = if is_every_listener {
            Health::Critical
        } else {
            Health::Warning
        };
        all.push(Diagnosis::new(health, NAMES_MISSING, problems.missing_names.join("; ")));

        has_other_problems = invalid.reason != NAMES_MISSING;
        invalid.message = problems.others.clone().unwrap_or_default();
    }

    let is_named_already = invalid.reason == EXPIRED && expired_certificate(status).is_some();
    if has_other_problems && !is_named_already {
        all.push(invalid);
    }

    let with_runbook = |diagnosis: Diagnosis| diagnosis.see(Runbook::CertificateExpiry);
    all.into_iter().map(with_runbook).collect()
}

fn data_loss(status: &ProductionKafkaStatus) -> Option<Diagnosis> {
    let message = &status.data_loss.as_ref()?.message;
    Some(of_loss(message, stored::data_loss::is_certain(status)))
}

fn evicted_pod(status: &ProductionKafkaStatus) -> Option<Diagnosis> {
    let evicted = condition(status, ConditionType::PodEvicted).filter(|found| found.status == ConditionStatus::True)?;
    Some(Diagnosis::new(Health::Warning, &evicted.reason, &evicted.message))
}

/// A condition that is true, but has a warning as its reason.
fn warning(status: &ProductionKafkaStatus, reason: &str) -> Option<Diagnosis> {
    let found = status.conditions.iter().find(|condition| condition.reason == reason)?;
    Some(Diagnosis::new(Health::Warning, &found.reason, &found.message))
}

fn lost_alias(status: &ProductionKafkaStatus) -> Option<Diagnosis> {
    let message = format!(
        "somebody else has taken Service {}, so its clients may write to another cluster: stop that operator or \
         chart, and delete the Service",
        status.lost_aliases.first()?
    );
    Some(Diagnosis::new(Health::Critical, "AliasLost", message).see(Runbook::AliasLost))
}

fn expired_exception(status: &ProductionKafkaStatus) -> Option<Diagnosis> {
    let exception = status.exceptions.iter().find(|exception| exception.expired)?;
    let message = format!(
        "{}, which should have ended on {}",
        exception.summary(),
        exception.until
    );
    Some(Diagnosis::new(Health::Warning, "SecurityExceptionExpired", &message).see(Runbook::SecurityException))
}

/// The subcommand that shows more about the subject of a runbook.
pub fn first_step(runbook: Runbook, status: &ProductionKafkaStatus) -> Option<String> {
    // A pod that is missing, pending or unschedulable has no log.
    let down = status.nodes.iter().find(|node| {
        let is_unschedulable = node.reason == Some(NodeReason::Unschedulable);
        !matches!(
            node.phase,
            NodePhase::Running | NodePhase::Missing | NodePhase::Pending | NodePhase::Stopped
        ) && !is_unschedulable
    });

    Some(match runbook {
        Runbook::BrokerFailure => format!("logs --node {}", down?.id),
        Runbook::UnderReplicatedPartitions => "topics --under-replicated".into(),
        Runbook::LostReplicas | Runbook::PowerCut if status.replication.as_ref()?.offline > 0 => "elect".into(),
        Runbook::QuorumLoss => "quorum".into(),
        Runbook::ConsumerLag => "groups --lagging".into(),
        Runbook::DiskFull => "topics".into(),
        Runbook::Upgrade => "status --watch".into(),
        _ => return None,
    })
}

fn next_action(status: &ProductionKafkaStatus) -> Option<Diagnosis> {
    let find = |kind| condition(status, kind);
    let ready = find(ConditionType::Ready)?;
    let message = status.next_action.as_ref().unwrap_or(&ready.message);
    let holds = |kind| find(kind).filter(|condition| condition.status == ConditionStatus::True);

    // An expired certificate has a diagnosis of its own. It must not hide an invalid spec, which may prevent its renewal.
    if Cause::of(status) == Some(Cause::CertificateExpired) {
        let stalled = holds(ConditionType::Stalled)?;
        return Some(Diagnosis::new(Health::Warning, &stalled.reason, &stalled.message));
    }

    if let Some(cause) = Cause::of(status).filter(|cause| *cause != Cause::Settled) {
        let mut diagnosis = of_cause(cause, message);
        diagnosis.runbook = blocked_start::runbook_behind(cause, status).or(diagnosis.runbook);
        if cause == Cause::DataLost
            && let Some(loss) = data_loss(status)
        {
            diagnosis.health = loss.health;
        }
        if summary::is_outdated(status) {
            diagnosis.health = diagnosis.health.min(Health::Unknown);
        }
        return Some(diagnosis);
    }

    // Another version of the operator writes no cause, or one that this version doesn't know.
    Some(
        match (holds(ConditionType::Stalled), holds(ConditionType::Reconciling)) {
            _ if ready.status != ConditionStatus::True => Diagnosis::new(Health::Warning, &ready.reason, message),
            (Some(stalled), _) => Diagnosis::new(Health::Warning, &stalled.reason, message),
            (None, Some(busy)) => Diagnosis::new(Health::Progressing, &busy.reason, message),
            (None, None) => Diagnosis::new(Health::Healthy, &ready.reason, &ready.message),
        },
    )
}

/// A condition that is false. A more urgent cause, such as an invalid spec, can hide it in `nextAction`.
fn unmet(status: &ProductionKafkaStatus, kind: ConditionType) -> Option<Diagnosis> {
    let found = condition(status, kind).filter(|found| found.status == ConditionStatus::False)?;

    let cause = found.reason.parse::<Cause>();
    let health = cause.map_or(Health::Warning, |cause| cause.properties().health.min(Health::Warning));
    Some(Diagnosis::new(health, &found.reason, &found.message))
}

fn unavailable_partitions(status: &ProductionKafkaStatus) -> Option<Diagnosis> {
    let all = status
        .replication
        .as_ref()
        .filter(|all| all.offline > 0 || all.under_min_isr > 0)?;

    // This line comes before that of the node, so it must tell a planned restart from a failure.
    let is_about_node = matches!(
        Cause::of(status),
        Some(Cause::Restarting | Cause::Rolling | Cause::NodesStarting | Cause::NodesFailing)
    );
    let cause = match &status.next_action {
        Some(action) if is_about_node => format!("; {action}"),
        _ => String::new(),
    };

    let diagnosis = if all.offline > 0 {
        let message = format!("there is no leader for {}{cause}", count(all.offline, "partition"));
        of_cause(Cause::PartitionsOffline, &message)
    } else {
        let message = format!(
            "too few replicas are in sync for writes with acks=all to {}{cause}",
            count(all.under_min_isr, "partition")
        );
        Diagnosis::new(Health::Critical, readiness::UNDER_MIN_ISR, message)
    };
    let of_node = if is_about_node {
        blocked_start::runbook(&status.nodes)
    } else {
        None
    };
    Some(diagnosis.see(of_node.unwrap_or(Runbook::UnderReplicatedPartitions)))
}

fn filling_disk(resource: &ProductionKafka, status: &ProductionKafkaStatus) -> Option<Diagnosis> {
    let percent = status.capacity.as_ref()?.fullest_percent?;
    let limits = &resource.spec.monitoring.thresholds;

    let is_filling =
        (limits.disk_warning_percent..limits.disk_critical_percent).contains(&percent) && !has_shared_disk(status);
    is_filling.then(|| {
        Diagnosis::new(
            Health::Warning,
            "DiskFilling",
            format!("the fullest volume is {percent} % full"),
        )
        .see(Runbook::DiskFull)
    })
}

/// A busy network comes first, because it also makes requests slow.
fn broker_load_problems(resource: &ProductionKafka, status: &ProductionKafkaStatus) -> impl Iterator<Item = Diagnosis> {
    let load = status.broker_load.clone().unwrap_or_default();
    let limits = &resource.spec.monitoring.thresholds;

    let busy = brokers(&load.network_busy).map(|brokers| {
        let message = format!(
            "the traffic of {brokers} is above {} % of capacity.broker.networkThroughput",
            limits.network_percent
        );
        Diagnosis::new(Health::Warning, "NetworkBusy", message).see(Runbook::NetworkBusy)
    });

    // Each restart makes some requests slow, which must not hide its progress.
    let is_restart = matches!(
        Cause::of(status),
        Some(Cause::Restarting | Cause::Rolling | Cause::ElectingLeaders | Cause::RestoringLeaders)
    );
    let health = if is_restart {
        Health::Progressing
    } else {
        Health::Warning
    };
    let slow = brokers(&load.slow_requests).map(|brokers| {
        let message = format!(
            "1 % of the produce requests to {brokers} take longer than {} ms",
            limits.request_p99_milliseconds
        );
        Diagnosis::new(health, "SlowRequests", message).see(Runbook::SlowRequests)
    });

    busy.into_iter().chain(slow)
}

#[cfg(test)]
mod tests;
