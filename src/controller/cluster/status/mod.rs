//! Builds the status of a cluster from what was observed. Pure: the same input gives the same status. The times of
//! condition transitions are carried over from the previous status.

mod capacity;
mod conditions;
mod deletion;
pub mod hibernation;
pub(crate) mod input;
mod nodes;
mod quorum;
mod replication;
mod rolling_update;
mod security_controls;
mod upgradeable;

use super::problems::Problem;
use crate::api::conditions::{condition, merge};
use crate::api::{ConditionStatus, ConditionType, ListenerStatus, ProductionKafkaStatus, RolloutPhase};
use crate::error::IDENTITY_LOST;
use crate::model::listener_changes::ListenerRecords;
use crate::model::{ClientListener, Cluster, ObservedListeners};
use crate::render;
pub use deletion::held;
pub use hibernation::{HIBERNATED, hibernated, stopped_since, with_lost_volumes};
use input::{Judged, Rejected, StatusInput};
pub use nodes::nodes;
pub use replication::replication;
pub use security_controls::{of_objects, reported_impostors};

/// Builds the status of a valid resource.
pub fn status(observed: &StatusInput<'_>, old: Option<&ProductionKafkaStatus>) -> ProductionKafkaStatus {
    let cluster = observed.cluster;
    let before = old.map(|old| old.nodes.as_slice()).unwrap_or_default();
    let nodes = capacity::steadied(nodes(observed), before);
    let replication = observed
        .kafka
        .and_then(|kafka| kafka.partitions.as_ref())
        .map(|partitions| replication(partitions, cluster.min_in_sync_replicas));
    let quorum = observed
        .kafka
        .and_then(|kafka| kafka.quorum.as_ref())
        .and_then(|view| quorum::status(view, observed))
        .or_else(|| quorum::without_leader(observed.survivors));
    let facts = Judged {
        observed,
        nodes: &nodes,
        replication: replication.as_ref(),
        quorum: quorum.as_ref(),
    };
    let (conditions, next_action) = conditions::judge(&facts);
    let features = observed.kafka.and_then(|kafka| kafka.features.as_ref());
    let ready = nodes
        .iter()
        .filter(|node| node.roles.contains("Broker") && node.phase == "Running" && !node.leaving)
        .count();
    ProductionKafkaStatus {
        observed_generation: Some(cluster.generation),
        cluster_id: Some(observed.state.cluster_id.to_string()),
        kafka_version: Some(upgradeable::running(observed)),
        metadata_version: features
            .and_then(|features| features.finalized.get("metadata.version"))
            .map(|level| i32::from(*level)),
        finalized_features: features
            .map(|features| {
                features
                    .finalized
                    .iter()
                    .map(|(name, level)| format!("{name}={level}"))
                    .collect()
            })
            .unwrap_or_default(),
        brokers: Some(format!("{ready}/{}", cluster.brokers())),
        conditions: merge(old.map(|old| old.conditions.as_slice()), conditions, observed.now),
        quorum,
        replication,
        nodes: nodes::listed(nodes),
        listeners: listeners(cluster, &observed.state.observed.listeners, observed.addresses),
        rollout: observed.rollout.and_then(|planned| planned.status.clone()),
        upgrade: observed.upgrade.cloned(),
        capacity: capacity::status(observed, old.and_then(|old| old.capacity.as_ref())),
        rebalance: observed
            .rebalance
            .or(old.and_then(|old| old.rebalance.as_ref()))
            .cloned(),
        loggers: observed
            .log_levels
            .map(|levels| &levels.set)
            .or(old.map(|old| &old.loggers))
            .cloned()
            .unwrap_or_default(),
        next_action: Some(next_action),
    }
}

/// Copies from the `last` status what it says about the rolling update.
pub fn keep_rollout(status: &mut ProductionKafkaStatus, last: &ProductionKafkaStatus) {
    status.rollout.clone_from(&last.rollout);
    let is_halted = last
        .rollout
        .as_ref()
        .is_some_and(|rollout| rollout.phase == RolloutPhase::Halted);
    let before = last.conditions.iter().find(|one| one.is(ConditionType::Stalled));
    let now = status.conditions.iter_mut().find(|one| one.is(ConditionType::Stalled));
    if let (true, Some(before), Some(now)) = (is_halted, before, now) {
        now.clone_from(before);
    }
}

/// Sets the conditions about Kafka to `Unknown`, because the operator has no spec with which it could observe it.
pub fn unobserved(mut status: ProductionKafkaStatus, now: jiff::Timestamp) -> ProductionKafkaStatus {
    let message = "the operator doesn't observe Kafka until the resource is corrected";
    for kind in [
        ConditionType::QuorumHealthy,
        ConditionType::FullyReplicated,
        ConditionType::CapacitySufficient,
    ] {
        if let Some(old) = status.conditions.iter_mut().find(|one| one.is(kind)) {
            let new = condition(
                kind,
                ConditionStatus::Unknown,
                "NotObserved",
                message,
                old.observed_generation,
            );
            if let Some(new) = merge(Some(std::slice::from_ref(old)), vec![new], now).pop() {
                *old = new;
            }
        }
    }
    status
}

/// Adds to `status` that the spec was rejected and must be corrected, whatever state the cluster is in. Conditions about
/// the cluster itself keep the generation that they were determined for.
pub fn stalled(
    stalled: &Rejected<'_>,
    mut status: ProductionKafkaStatus,
    old: Option<&ProductionKafkaStatus>,
    now: jiff::Timestamp,
) -> ProductionKafkaStatus {
    let reason = if stalled.awaits { "Waiting" } else { "InvalidSpec" };
    let of = |kind, value, message: &str| condition(kind, value, reason, message, stalled.generation);
    let runs = stalled
        .running
        .map(|generation| format!("the cluster keeps running with generation {generation}"));
    let ready = match &runs {
        Some(runs) => format!("the resource is invalid; {runs}"),
        None => "the resource is invalid".to_owned(),
    };
    let reconciling = match (
        &runs,
        status.conditions.iter().find(|c| c.is(ConditionType::Reconciling)),
    ) {
        (Some(runs), Some(condition)) if condition.status == ConditionStatus::True => {
            format!("{runs}; {}", condition.message)
        }
        (Some(runs), _) => runs.clone(),
        (None, _) => "the operator waits until the resource is corrected".to_owned(),
    };
    let findings = stalled.findings.summary(1_000);
    let new = if stalled.awaits {
        vec![
            of(ConditionType::Ready, ConditionStatus::False, &findings),
            of(ConditionType::Reconciling, ConditionStatus::True, &findings),
            of(
                ConditionType::Stalled,
                ConditionStatus::False,
                "another controller may still create what is missing",
            ),
        ]
    } else {
        vec![
            of(ConditionType::Ready, ConditionStatus::False, &ready),
            of(ConditionType::Reconciling, ConditionStatus::False, &reconciling),
            of(ConditionType::Stalled, ConditionStatus::True, &findings),
        ]
    };
    let mut conditions = merge(old.map(|old| old.conditions.as_slice()), new, now);
    let others = status.conditions.drain(..);
    conditions.extend(
        others.filter(|c| !c.is_any(&[ConditionType::Ready, ConditionType::Reconciling, ConditionType::Stalled])),
    );
    status.conditions = conditions;
    status.observed_generation = stalled.generation;
    let next = format!("correct the resource: {}", stalled.findings.summary(300));
    status.next_action = Some(match runs {
        Some(runs) => format!("{next}; {runs}"),
        None => next,
    });
    status
}

/// Reason of `Reconciling` while a large cluster's keys are created over several reconciliations.
pub const CREATING_CERTIFICATES: &str = "CreatingCertificates";

/// Adds an error to `status`, in the condition `Reconciling` and in `nextAction`. Everything else stays.
pub fn failing(
    problem: &Problem,
    generation: Option<i64>,
    mut status: ProductionKafkaStatus,
    old: Option<&ProductionKafkaStatus>,
    now: jiff::Timestamp,
) -> ProductionKafkaStatus {
    let reason = problem.reason;
    let text: String = problem.text.chars().take(800).collect();
    let mut new = vec![condition(
        ConditionType::Reconciling,
        ConditionStatus::True,
        reason,
        &text,
        generation,
    )];
    if reason == IDENTITY_LOST {
        new.insert(
            0,
            condition(ConditionType::Ready, ConditionStatus::False, reason, &text, generation),
        );
    } else if !status.conditions.iter().any(|c| c.is(ConditionType::Ready)) {
        new.insert(
            0,
            condition(
                ConditionType::Ready,
                ConditionStatus::False,
                "Failing",
                "reconciliation fails, see condition Reconciling",
                generation,
            ),
        );
    }
    let replaced: Vec<String> = new.iter().map(|c| c.kind.clone()).collect();
    let mut conditions = merge(old.map(|old| old.conditions.as_slice()), new, now);
    let others = status.conditions.drain(..);
    conditions.extend(others.filter(|c| !replaced.contains(&c.kind)));
    status.conditions = conditions;
    status.next_action = Some(if reason == CREATING_CERTIFICATES {
        text
    } else {
        format!("retry: {text}")
    });
    status
}

fn listeners(cluster: &Cluster, records: &ListenerRecords, addresses: &ObservedListeners) -> Vec<ListenerStatus> {
    cluster
        .listeners
        .iter()
        .map(|listener| ListenerStatus {
            name: listener.name.clone(),
            bootstrap_servers: records
                .address_before(listener)
                .unwrap_or_else(|| render::bootstrap_servers(cluster, listener, addresses)),
            certificate_authority: authority(cluster, listener, addresses),
        })
        .collect()
}

/// Name of the Secret whose `ca.crt` clients of the listener must trust.
fn authority(cluster: &Cluster, listener: &ClientListener, addresses: &ObservedListeners) -> String {
    let own = listener.certificate.clone();
    own.filter(|_| addresses.authorities.contains_key(&listener.name))
        .unwrap_or_else(|| cluster.names.cluster_ca_cert())
}
