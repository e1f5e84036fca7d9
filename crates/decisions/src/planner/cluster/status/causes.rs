//! Finds all causes that apply to a cluster. Their order doesn't matter here.

use super::verdict::Verdict;
use super::{conditions, data_loss, no_leader, nodes, upgradeable};
use crate::planner::cluster::cause::{Cause, Notice};
use crate::planner::cluster::disks::volume_growth;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::out_of_service;
use crate::planner::cluster::probe::notices;
use crate::planner::cluster::rolling_update::halt;
use crate::planner::cluster::rolling_update::restart_input::deleted_claim_message;
use crate::planner::rolling_update::node_list;
use productionkafka_api::{
    NodePhase, NodeStatus, ProductionKafkaStatus, RebalancePhase, RebalanceStatus, ReplicationStatus, RolloutPhase,
};
use std::collections::BTreeSet;

/// What the requested changes wait for.
pub fn of_changes(input: &ClusterInput) -> Vec<Notice> {
    let snapshot = &input.snapshot;
    let report = &input.report;

    let refused = report.broker_config.iter().flat_map(|settings| &settings.refused);
    let refused = refused.map(|(key, why)| format!("spec.tuning.config[{key}]: Kafka says: {why}"));
    let unknown = report.log_levels.iter().flat_map(|levels| &levels.unknown);
    let unknown =
        unknown.map(|name| format!("spec.logging.loggers[{name}]: no Kafka node has such a logger: correct the name"));
    let refused: Vec<String> = refused.chain(unknown).collect();
    let refused = (!refused.is_empty()).then(|| format!("{}; the old values are in force", refused.join("; ")));

    let moves = report.rebalance.as_ref().and_then(moves);
    let leaving = input.nodes().iter().find(|node| node.leaving).map(|node| match &moves {
        Some(moves) => format!("{moves}; node {} is being removed", node.id),
        None => format!("node {} is being removed", node.id),
    });

    let all = [
        (Cause::RequestUnreadable, snapshot.invalid_requests.clone()),
        (Cause::ConfigRefused, refused),
        (Cause::HibernationBlocked, snapshot.hibernation.blocked()),
        (Cause::NodesLeaving, leaving),
        (Cause::Rebalancing, moves),
    ];
    present(all).chain(report.notices().cloned()).collect()
}

fn present(all: impl IntoIterator<Item = (Cause, Option<String>)>) -> impl Iterator<Item = Notice> {
    all.into_iter().filter_map(|(cause, why)| Some(cause.with(why?)))
}

fn moves(rebalance: &RebalanceStatus) -> Option<String> {
    match (rebalance.phase, rebalance.blocked_by.first()) {
        (RebalancePhase::Finished, _) => None,
        (RebalancePhase::Waiting, Some(why)) => Some(format!("replicas can't be moved: {why}")),
        (_, Some(why)) => Some(format!(
            "replicas are being moved, {} % done, but {why}",
            rebalance.percent
        )),
        _ => Some(format!("replicas are being moved, {} % done", rebalance.percent)),
    }
}

/// What is wrong with a cluster that should run.
pub(super) fn of_health(input: &ClusterInput, status: &ProductionKafkaStatus) -> Vec<Notice> {
    let cluster = &input.cluster;
    let snapshot = &input.snapshot;
    let nodes = input.nodes();

    let checks = snapshot.certificates.checks.as_ref();
    let cas = checks
        .map(|checks| checks.ca_problems.join("; "))
        .filter(|why| !why.is_empty());
    let address = snapshot.addresses.missing(cluster, &input.state).into_values().next();
    let unreachable = snapshot.unreachable_listeners.first().map(|listener| {
        let service = cluster.names.bootstrap_service(listener);
        format!("Service {service} has no ready endpoint, so clients can't connect to listener {listener}")
    });
    let settings = nodes.iter().find_map(|node| {
        let why = input.report.broker_config.as_ref()?.rejected_by(node.id)?;
        Some(format!("broker {} {why}", node.id))
    });
    let deleted = nodes.iter().find_map(|node| {
        let mut claims = node.disks.iter().map(|disk| &disk.claim);
        let why = deleted_claim_message(claims.find(|claim| snapshot.volumes.deleted.contains(*claim))?);
        Some(format!("node {}: {why}", node.id))
    });

    let users = snapshot.users.as_ref();
    let listeners = &input.state.observed.listeners;
    let outdated = users.and_then(|users| users.secrets.as_ref()?.outdated.as_deref());
    let listener = listeners.waits_for(cluster.maintenance.listener_overlap, outdated);
    let acls = users.and_then(|users| {
        let acls = users.trouble.as_ref().or(users.anonymous_problem.as_ref());
        acls.map(|why| format!("ACLs: {why}"))
            .or_else(|| users.revocation_problem.clone())
            .or_else(|| users.unreadable_record.clone())
    });

    let others = present([
        (Cause::AuthorityLost, cas),
        (Cause::AddressPending, address),
        (Cause::ListenerUnreachable, unreachable),
        (Cause::SettingsNotInForce, settings),
        (Cause::ImageOfAnotherVersion, upgradeable::held_by_image(input)),
        (Cause::VolumeDeleted, deleted),
        (Cause::AclsFailing, acls),
        (Cause::DataLost, status.data_loss.as_ref().map(data_loss::advice)),
        (
            Cause::DataLossUnknown,
            snapshot
                .losses
                .as_ref()
                .and_then(|losses| losses.elections.problem.clone()),
        ),
        (Cause::ListenerChanging, listener),
    ]);

    let all = [
        no_leader::notice(input, status),
        of_nodes(input, status),
        of_partitions(input, status),
        of_stale_broker(input, status),
    ];
    let of_probe = notices::notices(status, |node| stop_command(input, node));
    let all = all.into_iter().flatten().chain(others).chain(of_probe);
    all.chain(of_nodes_out_of_service(input)).collect()
}

pub fn of_nodes_out_of_service(input: &ClusterInput) -> impl Iterator<Item = Notice> {
    let bring_back = move |node| input.command("bring-back", &format!("--node {node}"));
    let entries = input.report.out_of_service.iter();
    let notices = entries.map(move |entry| out_of_service::status::notice(entry, bring_back));

    let stopping = input.report.stopping.filter(|_| input.report.refused_stop.is_none());
    notices.chain(stopping.map(|node| Cause::StoppingNode.with(format!("stop node {node}"))))
}

fn stop_command(input: &ClusterInput, node: i32) -> String {
    input.command("stop", &format!("--node {node}"))
}

/// A halt comes first in `nextAction`. But if its node runs again, another problem is more urgent, and may block the
/// restart that ends the halt.
pub(super) fn name_repair_before_halt(input: &ClusterInput, status: &ProductionKafkaStatus, notices: &mut [Notice]) {
    let halted = halt::halted_node(&input.cluster, &input.state);
    let is_running = |node: &NodeStatus| Some(node.id) == halted && node.phase == NodePhase::Running;
    if !status.nodes.iter().any(is_running) {
        return;
    }

    let needs_repair = |notice: &&Notice| {
        matches!(
            notice.cause,
            Cause::NodesFailing | Cause::StartBlocked | Cause::PodRejected | Cause::PartitionsOffline
        )
    };
    let repair = notices.iter().filter(needs_repair).min_by_key(|notice| notice.cause);
    let Some(repair) = repair.cloned() else {
        return;
    };

    if let Some(halt) = notices.iter_mut().find(|notice| notice.cause == Cause::RolloutHalted) {
        *halt = halt.cause.with(format!("{}; also, {}", repair.message, halt.message));
    }
}

/// Kafka doesn't fence such a broker, and its pod stays ready, so nothing else shows why the budget allows no eviction.
fn of_stale_broker(input: &ClusterInput, status: &ProductionKafkaStatus) -> Option<Notice> {
    let stale = Vec::from_iter(input.kafka()?.stale_brokers());
    let broker = stale.first()?;
    let cure = notices::cure(status, &stale, |node| stop_command(input, node));

    let problem = format!("broker {broker} is behind on the metadata log, which blocks drains");
    let cure = cure.map(|cure| format!("if it lasts, {cure}"));
    Some(Cause::StaleMetadata.with(notices::advise(&problem, cure, "check its volume")))
}

fn of_partitions(input: &ClusterInput, status: &ProductionKafkaStatus) -> Option<Notice> {
    let cause = match &status.replication {
        None => Cause::KafkaNotObserved,
        Some(partitions) if partitions.offline > 0 => Cause::PartitionsOffline,
        Some(_) if out_of_service::status::is_under_replication_planned(status) => return None,
        Some(partitions) if partitions.under_replicated > 0 => Cause::UnderReplicated,
        Some(_) => return None,
    };

    let message = conditions::fully_replicated(status.replication.as_ref()).message;
    if cause == Cause::PartitionsOffline {
        return Some(cause.with(format!(
            "{message}; {} shows what they wait for",
            input.command("elect", "")
        )));
    }
    Some(cause.with(message))
}

fn of_nodes(input: &ClusterInput, status: &ProductionKafkaStatus) -> Option<Notice> {
    let mut expected = restarting(input, status);
    // If writes fail, the stopped node is part of the cause.
    if status.replication.as_ref().is_none_or(takes_writes) {
        expected.extend(out_of_service::status::planned_absences(input, &status.nodes));
    }

    // No restart explains a dead machine, and the problems of other nodes may follow from it.
    let is_lost = |node: &NodeStatus| nodes::lost_kubernetes_node(input, &node.pod).is_some();
    let is_down =
        |node: &&NodeStatus| is_lost(node) || node.phase != NodePhase::Running && !expected.contains(&node.id);
    let pod_of = |node: &NodeStatus| input.snapshot.pods.iter().find(|pod| pod.name == node.pod);
    let is_blocked = |pod| nodes::start_blocked(input, pod).is_some();
    let cause = |node: &NodeStatus| match (node.phase, input.snapshot.delays.get(&node.pod)) {
        (NodePhase::Failing, _) if !is_lost(node) && pod_of(node).is_some_and(is_blocked) => Cause::StartBlocked,
        (NodePhase::Failing, _) => Cause::NodesFailing,
        (NodePhase::Missing, Some(delay)) if delay.rejected.is_some() => Cause::PodRejected,
        _ => Cause::NodesStarting,
    };

    let down = status.nodes.iter().filter(is_down);
    let all = status.nodes.len();
    let is_stopped = |node: &&NodeStatus| node.phase == NodePhase::Stopped && !is_down(node);
    let running = all - down.clone().count() - status.nodes.iter().filter(is_stopped).count();
    let blocked = down.clone().find(|node| cause(node) == Cause::StartBlocked);
    let node = down.min_by_key(|node| (cause(node), !is_lost(node), node.phase == NodePhase::Stopped))?;

    let id = node.id;
    let phase = node.phase.to_string().to_lowercase();

    let message = node.message.clone().unwrap_or_default();
    let is_requested = pod_of(node).is_some_and(|pod| pod.restart_asked && !pod.restart_forced);
    let has_grown_volume = input
        .node(id)
        .is_some_and(|node| volume_growth::awaits_restart(input, &node));
    let force = || input.command("restart", &format!("--node {id} --force"));

    let why = match input.report.restarts.as_ref().filter(|_| !is_lost(node)) {
        Some(restart) if restart.cause == Cause::RolloutWaiting && is_requested => {
            format!(
                "its restart is blocked, unless you run {}: {}",
                force(),
                restart.message
            )
        }
        Some(restart) if restart.cause == Cause::RolloutWaiting && has_grown_volume => format!(
            "its full volume has grown, but stays offline until a restart, which is blocked unless you run {}: {}",
            force(),
            restart.message
        ),
        _ => message,
    };

    // If the failing node stays down, ending the other one's wait is the remedy.
    let other = blocked
        .filter(|other| other.id != id)
        .and_then(|other| Some(format!("; node {}: {}", other.id, other.message.as_ref()?)));
    let other = other.unwrap_or_default();
    Some(cause(node).with(format!(
        "node {id} is {phase}: {why}{other} ({running} of {all} nodes run)"
    )))
}

const fn takes_writes(all: &ReplicationStatus) -> bool {
    all.offline == 0 && all.under_min_isr == 0
}

/// Nodes that are being restarted, or have just been: the watch cache may not have their new pods yet. They don't make
/// the cluster unready as long as every partition accepts writes.
fn restarting(input: &ClusterInput, status: &ProductionKafkaStatus) -> BTreeSet<i32> {
    let is_writable = status.replication.as_ref().is_some_and(takes_writes);
    let is_halted = matches!(&status.rollout, Some(rollout) if rollout.phase == RolloutPhase::Halted);
    if !is_writable || is_halted || input.report.is_rollout_stale {
        return BTreeSet::new();
    }

    let statuses = input.status().into_iter().chain([status]);
    let rollouts = statuses.flat_map(|status| &status.rollout);
    rollouts
        .flat_map(|rollout| &rollout.current)
        .map(|pod| pod.node)
        .collect()
}

/// `Ready`, unless a cause says otherwise.
pub(super) fn ready(input: &ClusterInput, status: &ProductionKafkaStatus) -> Verdict {
    let nodes = node_list(&restarting(input, status));
    let absent = node_list(status.out_of_service.iter().map(|entry| &entry.node));
    match status.nodes.len() {
        _ if !nodes.is_empty() => Verdict::yes(Cause::Rolling.reason(), format!("node {nodes} is being restarted")),
        _ if !absent.is_empty() => Verdict::yes(
            Cause::OutOfService.reason(),
            format!("all nodes are in service, except {absent}"),
        ),
        1 => Verdict::yes("AllNodesRunning", "the node runs"),
        all => Verdict::yes("AllNodesRunning", format!("all {all} nodes run")),
    }
}
