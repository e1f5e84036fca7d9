//! Determines the conditions and `nextAction`. Each condition has a function of its own, and its reasons are a closed set.
//!
//! | Type               | True if                                                                                        |
//! |--------------------|------------------------------------------------------------------------------------------------|
//! | Ready              | every node runs, the quorum has a leader, no partition is offline, every listener is reachable |
//! | Reconciling        | something is still in progress (kstatus)                                                       |
//! | Stalled            | the resource must be corrected (kstatus), also if Kafka itself rejects a value                 |
//! | QuorumHealthy      | the quorum has a leader, and every voter is caught up (`quorum`)                               |
//! | FullyReplicated    | every partition has all its replicas in sync                                                   |
//! | Upgradeable        | a change of the Kafka version can start (`upgradeable`)                                        |
//! | CertificatesValid  | the CAs exist, and no certificate is about to expire                                           |
//! | CapacitySufficient | no volume is nearly full, and the stated workload fits (`capacity`)                            |
//! | EncryptedAtRest    | the StorageClass of every volume shows it                                                      |
//! | DeletionHeld       | the resource was deleted, and deletion protection blocks that (`deletion`); else absent        |
//! | Secure             | every security control passes that the operator can check (`security_controls`)                |

use super::input::{Judged, NOTHING_TO_DO, Verdict};
use super::rolling_update;
use crate::api::conditions::{bounded, condition};
use crate::api::{
    Condition, ConditionStatus, ConditionType, NodeStatus, RebalancePhase, RebalanceStatus, RolloutPhase,
};
use crate::controller::cluster::execute::broker_config::BrokerConfigState;
use crate::model::encryption_at_rest::VolumeEncryption;

/// Returns all conditions, and the text of `nextAction`.
pub fn judge(judged: &Judged<'_>) -> (Vec<Condition>, String) {
    let generation = Some(judged.observed.cluster.generation);
    let quorum = super::quorum::healthy(judged.quorum, judged.nodes, judged.observed);
    let replicated = fully_replicated(judged);
    let certificates = certificates_valid(judged);
    let capacity = super::capacity::sufficient(judged.observed);
    let (ready, next) = ready(judged, &quorum, &replicated, &capacity);
    let is_ready = ready.0 == ConditionStatus::True;
    let rejected = judged.observed.settings.and_then(BrokerConfigState::rejected);
    let reconciling = if let Some(why) = judged.observed.disks.filter(|_| is_ready) {
        (
            ConditionStatus::True,
            "DisksWaiting",
            format!("the resource asks for other volumes: {why}"),
        )
    } else if let Some(why) = judged.observed.awake.filter(|_| is_ready) {
        (ConditionStatus::True, "HibernationBlocked", why.to_owned())
    } else if let Some(why) = judged.observed.voting.filter(|_| is_ready) {
        (ConditionStatus::True, "QuorumChanging", why.to_owned())
    } else if let Some(why) = rejected.filter(|_| is_ready) {
        (ConditionStatus::True, "SettingsNotInForce", why)
    } else if let Some(node) = judged.nodes.iter().find(|node| node.leaving).filter(|_| is_ready) {
        let why = format!("node {} is being removed: {next}", node.id);
        (ConditionStatus::True, "NodesLeaving", why)
    } else if let Some(why) = super::upgradeable::held_by_image(judged.observed).filter(|_| is_ready) {
        (ConditionStatus::False, "ImageOfAnotherVersion", why)
    } else if is_ready {
        (
            ConditionStatus::False,
            "Settled",
            "the cluster matches the resource".to_owned(),
        )
    } else {
        (ConditionStatus::True, "Progressing", next.clone())
    };
    let open = rolling_update::open(judged);
    let reconciling = match open {
        Some(planned) if is_ready || planned.phase() == RolloutPhase::Halted => rolling_update::reconciling(planned),
        _ => reconciling,
    };
    let stalled = stalled(judged);
    let (reconciling, next) = if stalled.0 == ConditionStatus::True && is_ready {
        let reconciling = (
            ConditionStatus::False,
            stalled.1,
            "everything else matches the resource".to_owned(),
        );
        (reconciling, bounded(&format!("correct the resource: {}", stalled.2)))
    } else {
        (reconciling, next)
    };
    let mut conditions: Vec<Condition> = [
        (ConditionType::Ready, ready),
        (ConditionType::Reconciling, reconciling),
        (ConditionType::Stalled, stalled),
        (ConditionType::QuorumHealthy, quorum),
        (ConditionType::FullyReplicated, replicated),
        (ConditionType::CertificatesValid, certificates),
        (ConditionType::CapacitySufficient, capacity),
        (
            ConditionType::EncryptedAtRest,
            encrypted_at_rest(judged.observed.at_rest),
        ),
        (
            ConditionType::Upgradeable,
            super::upgradeable::upgradeable(judged.observed),
        ),
    ]
    .into_iter()
    .map(|(kind, (status, reason, message))| condition(kind, status, reason, &message, generation))
    .collect();
    let (status, reason, message) = super::security_controls::secure(judged.observed, judged.nodes, &conditions);
    conditions.push(condition(ConditionType::Secure, status, reason, &message, generation));
    (conditions, next)
}

/// `Stalled`: a rolling update has halted, a request can't be read, or Kafka has rejected a value and keeps the old one.
fn stalled(judged: &Judged<'_>) -> Verdict {
    if let Some(halted) = rolling_update::open(judged).and_then(rolling_update::stalled) {
        return halted;
    }
    let refused = judged.observed.settings.iter().flat_map(|settings| &settings.refused);
    let unknown = judged.observed.log_levels.iter().flat_map(|levels| &levels.unknown);
    let unknown =
        unknown.map(|name| format!("spec.logging.loggers[{name}]: no Kafka node has such a logger: correct the name"));
    let refused: Vec<String> = refused.map(ToString::to_string).chain(unknown).collect();
    if let Some(unreadable) = judged.observed.unreadable {
        return (ConditionStatus::True, "RequestUnreadable", unreadable.to_owned());
    }
    if refused.is_empty() {
        return (ConditionStatus::False, "Valid", "the resource is valid".to_owned());
    }
    let message = format!("{}; the old values are in force", refused.join("; "));
    (
        ConditionStatus::True,
        "ConfigRefused",
        message.chars().take(1_000).collect(),
    )
}

fn fully_replicated(judged: &Judged<'_>) -> Verdict {
    let Some(replication) = judged.replication else {
        return (
            ConditionStatus::Unknown,
            "NotObserved",
            "the operator hasn't observed the partitions yet".into(),
        );
    };
    if replication.offline > 0 {
        let message = format!(
            "{} of {} partitions are offline",
            replication.offline, replication.partitions
        );
        return (ConditionStatus::False, "PartitionsOffline", message);
    }
    if replication.under_replicated > 0 {
        let message = format!(
            "{} of {} partitions are under-replicated, {} of them reject writes",
            replication.under_replicated, replication.partitions, replication.under_min_isr
        );
        return (ConditionStatus::False, "UnderReplicated", message);
    }
    (
        ConditionStatus::True,
        "InSync",
        "every partition has all its replicas in sync".into(),
    )
}

/// A problem with the CAs. It takes precedence over everything else about certificates.
fn lost(judged: &Judged<'_>) -> Option<Verdict> {
    let ca_problems = judged.observed.ca_problems;
    (!ca_problems.is_empty()).then(|| (ConditionStatus::False, "AuthorityLost", ca_problems.join("; ")))
}

fn certificates_valid(judged: &Judged<'_>) -> Verdict {
    if let Some(lost) = lost(judged) {
        return lost;
    }
    let Some(until) = judged.observed.certificates_until else {
        return (
            ConditionStatus::Unknown,
            "NotObserved",
            "there are no certificates yet".into(),
        );
    };
    // A certificate that expires this soon should have been renewed long ago: half of `renewBefore`, at most a day.
    let half = judged.observed.cluster.security.renew_before / 2;
    let soon = half.min(std::time::Duration::from_hours(24));
    if until.checked_sub(soon).unwrap_or(until) < judged.observed.now {
        return (
            ConditionStatus::False,
            "Expiring",
            format!("a certificate expires at {}", until.strftime("%Y-%m-%d %H:%M UTC")),
        );
    }
    if !judged.observed.external_ca_problems.is_empty() {
        let message = judged.observed.external_ca_problems.join("; ");
        return (ConditionStatus::True, "AuthorityNotGiven", bounded(&message));
    }
    if let Some(first) = judged.observed.certificates.first() {
        let others = judged.observed.certificates.iter().skip(1);
        let message = others.fold(first.clone(), |all, one| format!("{all}; {one}"));
        return (ConditionStatus::True, "Renewing", bounded(&message));
    }
    (
        ConditionStatus::True,
        "Current",
        format!(
            "all certificates are valid until {} or longer",
            until.strftime(if soon < std::time::Duration::from_hours(24) {
                "%Y-%m-%d %H:%M UTC"
            } else {
                "%Y-%m-%d"
            })
        ),
    )
}

/// `EncryptedAtRest`, with the evidence for each StorageClass.
fn encrypted_at_rest(known: Option<&[VolumeEncryption]>) -> Verdict {
    let Some(all) = known else {
        let why = "the operator may not read StorageClasses".to_owned();
        return (ConditionStatus::Unknown, "NotObserved", why);
    };
    let text = |verdict: &VolumeEncryption| match verdict {
        VolumeEncryption::Shown(text) | VolumeEncryption::NotShown(text) => text.clone(),
    };
    let (shown, others): (Vec<&VolumeEncryption>, Vec<&VolumeEncryption>) =
        all.iter().partition(|one| matches!(one, VolumeEncryption::Shown(_)));
    let joined = |all: Vec<&VolumeEncryption>| bounded(&all.into_iter().map(text).collect::<Vec<_>>().join("; "));
    if others.is_empty() {
        (ConditionStatus::True, "ShownByStorageClass", joined(shown))
    } else {
        (ConditionStatus::False, "NotShown", joined(others))
    }
}

/// Returns `Ready` and the text of `nextAction`.
fn ready(judged: &Judged<'_>, quorum: &Verdict, replicated: &Verdict, capacity: &Verdict) -> (Verdict, String) {
    if let Some(lost) = lost(judged) {
        let next = bounded(&format!("wait: {}", lost.2));
        return (lost, next);
    }
    if let Some(why) = judged
        .observed
        .voting
        .filter(|_| judged.observed.state.recovery.is_some())
    {
        return (
            (ConditionStatus::False, "QuorumRecovering", why.to_owned()),
            bounded(why),
        );
    }
    if quorum.1 == "NoLeader" {
        let next = next_without_leader(judged, quorum);
        return ((ConditionStatus::False, "NoLeader", quorum.2.clone()), bounded(&next));
    }
    let replaced = rolling_update::being_replaced(judged);
    let waiting: Vec<&NodeStatus> = judged
        .nodes
        .iter()
        .filter(|node| node.phase != "Running" && !replaced.contains(&node.id))
        .collect();
    if let Some(node) = waiting
        .iter()
        .find(|node| node.phase == "Failing")
        .or_else(|| waiting.first())
    {
        let why = node.message.clone().unwrap_or_default();
        let message = format!(
            "{} of {} nodes run",
            judged.nodes.len() - waiting.len(),
            judged.nodes.len()
        );
        let reason = if node.phase == "Failing" {
            "NodesFailing"
        } else {
            "NodesStarting"
        };
        let next = rolling_update::open(judged).map_or_else(
            || {
                let kind = if needs_a_person(judged, node) { "fix" } else { "wait" };
                format!("{kind}: node {} is {}: {why}", node.id, node.phase.to_lowercase())
            },
            rolling_update::next_action,
        );
        return ((ConditionStatus::False, reason, message), bounded(&next));
    }
    let unseen = [quorum, replicated]
        .into_iter()
        .find(|verdict| verdict.0 == ConditionStatus::Unknown);
    if let Some((_, _, why)) = unseen {
        let verdict = (ConditionStatus::False, "KafkaNotObserved", why.clone());
        return (verdict, bounded(&format!("wait: {why}")));
    }
    if replicated.1 == "PartitionsOffline" {
        return (
            (ConditionStatus::False, "PartitionsOffline", replicated.2.clone()),
            bounded(&format!("wait: {}", replicated.2)),
        );
    }
    if let Some(why) = judged.observed.unreachable.first() {
        let verdict = (ConditionStatus::False, "ListenerUnreachable", why.clone());
        return (verdict, bounded(&format!("wait: {why}")));
    }
    let next = next_when_ready(judged, replicated, capacity);
    if replaced.is_empty() {
        let message = match judged.nodes.len() {
            1 => "the node runs".to_owned(),
            all => format!("all {all} nodes run"),
        };
        return ((ConditionStatus::True, "AllNodesRunning", message), next);
    }
    let ids: Vec<String> = replaced.iter().map(ToString::to_string).collect();
    let message = format!(
        "node {} is being restarted, every partition takes writes",
        ids.join(", ")
    );
    ((ConditionStatus::True, "Rolling", message), next)
}

/// Whether the node probably doesn't start without a change by a person.
fn needs_a_person(judged: &Judged<'_>, node: &NodeStatus) -> bool {
    let delay = judged.observed.delays.get(&node.pod);
    let is_rejected = delay.is_some_and(|delay| delay.rejected.is_some());
    node.phase == "Failing" || (node.phase == "Missing" && is_rejected)
}

fn next_without_leader(judged: &Judged<'_>, quorum: &Verdict) -> String {
    if let Some(empty) = too_many_empty_logs(judged) {
        let names = &judged.observed.cluster.names;
        return format!(
            "fix: too few controllers have metadata to elect a leader (empty disks: {empty}); \
             `productionkafka quorum {} -n {}` says what you can do",
            names.cluster, names.namespace
        );
    }
    match failing_controller(judged) {
        Some(why) => format!("wait: there is no active controller, since {why}"),
        None if most_controllers_run(judged) => {
            "wait: the controllers run and are electing a leader; if this takes minutes, see docs/quorum.md".to_owned()
        }
        None => format!("wait: {} (docs/quorum.md says what a person can do)", quorum.2),
    }
}

/// The controllers with an empty log, if another one has metadata and no majority is left without them. An empty disk has
/// no vote, so waiting doesn't help then.
fn too_many_empty_logs(judged: &Judged<'_>) -> Option<String> {
    let (logs, all) = (judged.observed.survivors, judged.observed.state.controllers.len());
    let empty = logs.iter().filter(|log| log.log_end == 0);
    let empty: Vec<String> = empty.map(|log| format!("controller {}", log.id)).collect();
    (empty.len() < logs.len() && all.saturating_sub(empty.len()) <= all / 2 && !empty.is_empty())
        .then(|| empty.join(", "))
}

/// Whether enough controllers run to elect a leader, as far as Kubernetes reports.
fn most_controllers_run(judged: &Judged<'_>) -> bool {
    let controllers = judged.nodes.iter().filter(|node| node.roles.contains("Controller"));
    let running = controllers.filter(|node| ["Running", "Starting"].contains(&node.phase.as_str()));
    running.count() > judged.observed.state.controllers.len() / 2
}

/// A controller that can't run, and why. Once that cause is fixed, the quorum can recover without loss of metadata.
fn failing_controller(judged: &Judged<'_>) -> Option<String> {
    let controllers = judged.nodes.iter().filter(|node| node.roles.contains("Controller"));
    let mut pods = controllers.filter_map(|node| {
        let pod = judged.observed.pods.iter().find(|pod| pod.name == node.pod)?;
        Some((node.id, pod.trouble.as_ref()?))
    });
    let (id, why) = pods.next()?;
    Some(format!("controller {id} doesn't run: {why}"))
}

fn next_when_ready(judged: &Judged<'_>, replicated: &Verdict, capacity: &Verdict) -> String {
    if let Some(planned) = rolling_update::open(judged) {
        return bounded(&rolling_update::next_action(planned));
    }
    if let Some(why) = judged.observed.awake {
        return bounded(&format!("wait: {why}"));
    }
    if replicated.0 == ConditionStatus::False {
        return bounded(&format!("wait: {}", replicated.2));
    }
    if let Some(why) = judged.observed.voting {
        return bounded(why);
    }
    if let Some(why) = judged.observed.disks {
        return bounded(&format!("wait: volumes are replaced, one node at a time: {why}"));
    }
    if let Some(why) = super::upgradeable::held_by_image(judged.observed) {
        return bounded(&format!("correct the resource: {why}"));
    }
    let mut running = judged.nodes.iter().filter(|node| node.phase == "Running");
    if let Some(why) = running.find_map(|node| Some(format!("node {}: {}", node.id, node.message.as_ref()?))) {
        return bounded(&why);
    }
    let moving = judged.observed.rebalance.and_then(next_of_rebalance);
    if let Some(next) = moving {
        return bounded(&next);
    }
    match capacity {
        (_, reason, why) if *reason == super::capacity::VOLUME_FULL => bounded(&format!("fix: {why}")),
        _ => NOTHING_TO_DO.to_owned(),
    }
}

fn next_of_rebalance(rebalance: &RebalanceStatus) -> Option<String> {
    match (rebalance.phase, rebalance.blocked_by.first()) {
        (RebalancePhase::Finished, _) => None,
        (RebalancePhase::Waiting, Some(why)) => Some(format!("wait: replicas can't be moved: {why}")),
        _ => Some(format!("wait: replicas are being moved, {} % done", rebalance.percent)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::conditions::{condition, merge};

    #[test]
    fn a_transition_time_changes_only_with_the_status() {
        let at = |second: i64| jiff::Timestamp::from_second(second).unwrap();
        let of = |status| vec![condition(ConditionType::Ready, status, "R", "m", Some(1))];
        let first = merge(None, of(ConditionStatus::False), at(1_000));
        assert_eq!(first[0].last_transition_time, "1970-01-01T00:16:40Z");
        let same = merge(Some(&first), of(ConditionStatus::False), at(2_000));
        assert_eq!(same, first);
        let changed = merge(Some(&first), of(ConditionStatus::True), at(2_000));
        assert_eq!(changed[0].last_transition_time, "1970-01-01T00:33:20Z");
    }
}
