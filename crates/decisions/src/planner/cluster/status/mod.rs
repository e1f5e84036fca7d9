//! Builds the status of a cluster from the planner's input and report.

mod balance;
mod broker_load;
mod capacity;
pub mod causes;
mod certificates;
mod conditions;
pub mod data_loss;
mod exceptions;
pub mod first_start;
mod hibernation;
pub mod lag;
pub mod loss_message;
mod no_leader;
mod nodes;
mod quorum;
mod replication;
mod security_controls;
pub mod shared_nodes;
pub mod shortened;
pub mod summary;
mod tiered_storage;
mod upgradeable;
mod verdict;

use super::cause::{Cause, Notice};
use super::certificates::expiry;
use super::disks::disk_protection;
use super::input::ClusterInput;
use super::snapshot::pod::KafkaPod;
use super::{out_of_service, probe};
use crate::model::ClientListener;
use crate::model::version::METADATA;
use crate::render::{self, DesiredObject, DisruptionsAllowed};
use productionkafka_api::{
    BrokerCount, ConditionType, ListenerStatus, NodePhase, NodeStatus, ProbeStatus, ProductionKafkaStatus,
    ReplicationStatus,
};
use verdict::Verdict;

pub use capacity::has_shared_disk;
pub use certificates::EXPIRED;
pub use hibernation::hibernation_notice;
pub use quorum::{NODE_HOLDS_MAJORITY, RACK_HOLDS_MAJORITY, VOTERS_BEHIND, VOTERS_MISSING};
pub use security_controls::of_objects;

/// `notices`: what the planner can't know, such as a failed request.
pub fn status(input: &ClusterInput, mut notices: Vec<Notice>) -> ProductionKafkaStatus {
    let mut status = status_without_conditions(input);

    let quorum = status.quorum.as_ref();
    let encryption = input.snapshot.volumes.encryption.as_deref();
    for (kind, verdict) in [
        (ConditionType::Ready, causes::ready(input, &status)),
        (ConditionType::Reconciling, summary::settled()),
        (ConditionType::Stalled, Verdict::no("Valid", "the resource is valid")),
        (
            ConditionType::QuorumHealthy,
            quorum::healthy(quorum, &status.nodes, input),
        ),
        (
            ConditionType::FullyReplicated,
            conditions::fully_replicated_and_spread(status.replication.as_ref(), input),
        ),
        (ConditionType::CertificatesValid, certificates::valid(input)),
        (ConditionType::CapacitySufficient, capacity::sufficient(input, &notices)),
        (
            ConditionType::EncryptedAtRest,
            conditions::encrypted_at_rest(encryption),
        ),
        (ConditionType::Upgradeable, upgradeable::upgradeable(input)),
    ] {
        verdict.set(&mut status, kind);
    }
    security_controls::secure(input, &status).set(&mut status, ConditionType::Secure);

    notices.extend(tiered_storage::set(input, &mut status));
    notices.extend(causes::of_changes(input));
    if input.snapshot.hibernation.is_resting() {
        status = hibernation::status(input, status, &mut notices);
    } else {
        let expired = expiry::outage(input.snapshot.certificates.watched(), input.now);
        notices.extend(expired.map(|why| Cause::CertificateExpired.with(why)));
        notices.extend(disk_protection::notice(input, &notices));
        notices.extend(capacity::full_volumes(input, &notices));
        notices.extend(super::disks::volume_growth::failed_resize(input, &notices));
        let refused_class = input.snapshot.volumes.refused_class.as_ref();
        notices.extend(refused_class.map(|why| Cause::VolumeCannotChange.with(why)));
        notices.extend(causes::of_health(input, &status));
        causes::name_repair_before_halt(input, &status, &mut notices);
    }

    status.nodes = nodes::listed(status.nodes);
    summary::summarize(status, &input.resource, notices, input.now)
}

fn status_without_conditions(input: &ClusterInput) -> ProductionKafkaStatus {
    let cluster = &input.cluster;
    let report = &input.report;
    let old = input.status();

    let probe = probe::judgement::status(input);
    let mut nodes = capacity::steadied(nodes::nodes(input), old.map_or(&[], |old| &old.nodes));
    if let Some(probe) = &probe {
        probe::notices::explain_hanging_nodes(probe, &mut nodes);
    }

    let quorum = input.quorum().and_then(|view| quorum::status(view, input));
    let is_ready = |node: &&NodeStatus| node.is_broker() && node.phase == NodePhase::Running && !node.leaving;
    let features = input.features().into_iter().flat_map(|features| &features.finalized);
    let is_pending = |alias: &&String| !input.snapshot.addresses.free_aliases.contains(*alias);
    let was_ours = |alias: &&String| {
        input.snapshot.addresses.lost_aliases.contains(*alias)
            || old.is_some_and(|old| old.lost_aliases.contains(alias))
    };
    let lags = input.snapshot.consumer_lag.as_ref();
    let loggers = report.log_levels.as_ref().map(|levels| &levels.set);

    ProductionKafkaStatus {
        observed_generation: Some(cluster.generation),
        cluster_id: Some(input.state.cluster_id.to_string()),
        kafka_version: Some(upgradeable::running(input)),
        metadata_version: input.level(METADATA).map(i32::from),
        finalized_features: features.map(|(name, level)| format!("{name}={level}")).collect(),
        brokers: Some(BrokerCount {
            ready: u32::try_from(nodes.iter().filter(is_ready).count()).unwrap_or(u32::MAX),
            desired: u32::try_from(cluster.brokers()).unwrap_or(u32::MAX),
        }),
        quorum: quorum.or_else(|| quorum::without_leader(input)),
        replication: partitions(input, probe.as_ref(), &nodes),
        out_of_service: report.out_of_service.clone(),
        nodes,
        unused_claims: super::disks::volume_reclaim::unused(input),
        listeners: listeners(input),
        certificate_problems: certificates::problems(input),
        pending_aliases: cluster.bootstrap_aliases.iter().filter(is_pending).cloned().collect(),
        lost_aliases: cluster
            .bootstrap_aliases
            .iter()
            .filter(is_pending)
            .filter(was_ours)
            .cloned()
            .collect(),
        exceptions: exceptions::status(input),
        rollout: report.rollout.clone(),
        upgrade: report.upgrade.clone(),
        capacity: capacity::status(input, old.and_then(|old| old.capacity.as_ref())),
        rebalance: report.rebalance.clone().or_else(|| old?.rebalance.clone()),
        lagging_groups: lag::lagging(
            lags,
            &cluster.thresholds,
            old.map_or(&[], |old| &old.lagging_groups),
            input.now,
        ),
        lag_unknown: lags.and_then(|lags| lags.problem.clone()),
        not_ready: input.snapshot.not_ready.clone(),
        applications: applications(input),
        data_loss: data_loss::status(input),
        broker_load: broker_load::status(input, probe.as_ref()),
        probe,
        loggers: loggers.or(old.map(|old| &old.loggers)).cloned().unwrap_or_default(),
        ..ProductionKafkaStatus::default()
    }
}

fn partitions(input: &ClusterInput, probe: Option<&ProbeStatus>, nodes: &[NodeStatus]) -> Option<ReplicationStatus> {
    let view = input.partitions()?;
    let counts = replication::replication(view, input.cluster.min_in_sync_replicas, &input.kafka()?.topic_minimums);

    let isolated = (counts.under_min_isr > 0).then(|| probe::partitions::isolated_leader(input, &view.partitions));
    let absent = out_of_service::status::planned_absences(input, nodes);
    Some(ReplicationStatus {
        planned: replication::planned(view, &counts, &absent),
        stalled: probe::partitions::stalled(&view.partitions, probe),
        isolated_leader: isolated.flatten(),
        ..counts
    })
}

/// A new process keeps what the status has, until it has read the brokers.
fn applications(input: &ClusterInput) -> Option<productionkafka_api::ApplicationsStatus> {
    let users = input.snapshot.users.as_ref();
    let observed = users.and_then(|users| users.applications.as_ref());
    let known = observed.or_else(|| input.status()?.applications.as_ref());
    known
        .filter(|known| **known != productionkafka_api::ApplicationsStatus::default())
        .cloned()
}

/// PodDisruptionBudgets allow evictions only while Kafka can spare a node.
pub fn budgets(input: &ClusterInput, status: Option<&ProductionKafkaStatus>) -> Vec<DesiredObject> {
    let is_true =
        |kind| status.is_some_and(|status| productionkafka_api::conditions::is_true(&status.conditions, kind));
    let allowed = DisruptionsAllowed {
        brokers: is_true(ConditionType::FullyReplicated)
            && input.kafka().is_some_and(|kafka| kafka.stale_brokers().is_empty())
            && disk_protection::brokers_blocking_restarts(input).is_empty(),
        controllers: is_true(ConditionType::QuorumHealthy),
    };
    render::budgets(&input.cluster, allowed, KafkaPod::any_combined(&input.snapshot.pods))
}

fn listeners(input: &ClusterInput) -> Vec<ListenerStatus> {
    let cluster = &input.cluster;
    let records = &input.state.observed.listeners;
    let addresses = &input.snapshot.addresses;

    cluster
        .listeners
        .iter()
        .map(|listener| ListenerStatus {
            name: listener.name.clone(),
            bootstrap_servers: records
                .address_before(listener)
                .unwrap_or_else(|| render::bootstrap_servers(cluster, listener, addresses)),
            certificate_authority: ca_secret(input, listener),
        })
        .collect()
}

/// Name of the Secret whose `ca.crt` clients of the listener must trust.
/// It's empty if they trust the CAs of their system. It can't be absent, because the last release requires the field.
fn ca_secret(input: &ClusterInput, listener: &ClientListener) -> String {
    let snapshot = &input.snapshot;
    match &listener.certificate {
        Some(secret) if snapshot.addresses.authorities.contains_key(&listener.name) => secret.clone(),
        Some(_) if snapshot.certificates.public_listeners.contains(&listener.name) => String::new(),
        _ => input.cluster.names.cluster_ca_cert(),
    }
}
