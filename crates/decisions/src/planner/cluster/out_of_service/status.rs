//! `status.outOfService`, its sentences, and which of the cluster's problems are only planned work.

use crate::model::time::age::is_recent;
use crate::planner::cluster::cause::{Cause, Notice};
use crate::planner::cluster::input::ClusterInput;
use crate::planner::rolling_update::POD_START_TIMEOUT;
use productionkafka_api::conditions::rfc3339;
use productionkafka_api::{NodePhase, NodeStatus, OutOfServiceStatus, ProductionKafkaStatus, ServicePhase};
use std::collections::{BTreeMap, BTreeSet};

/// An entry of the status, without its node and its time.
#[derive(Clone)]
pub(super) struct Progress {
    pub phase: ServicePhase,
    blocked_by: Option<String>,
    message: Option<String>,
}

impl Progress {
    pub const fn of(phase: ServicePhase) -> Self {
        Self {
            phase,
            blocked_by: None,
            message: None,
        }
    }

    pub fn saying(self, message: String) -> Self {
        Self {
            message: Some(message),
            ..self
        }
    }

    pub fn blocked_by(self, blocked_by: Option<String>) -> Self {
        Self { blocked_by, ..self }
    }
}

pub(super) fn entries(input: &ClusterInput, progress: BTreeMap<i32, Progress>) -> Vec<OutOfServiceStatus> {
    let entry = |(node, progress): (i32, Progress)| {
        let mut old = input.status().into_iter().flat_map(|status| &status.out_of_service);
        let old = old.find(|old| old.node == node && old.phase.goal() == progress.phase.goal());
        OutOfServiceStatus {
            node,
            phase: progress.phase,
            since: old.map_or_else(|| rfc3339(input.now), |old| old.since.clone()),
            blocked_by: progress.blocked_by,
            message: progress.message,
        }
    };
    progress.into_iter().map(entry).collect()
}

/// `bring_back`: the command that brings the node back.
pub fn notice(entry: &OutOfServiceStatus, bring_back: impl Fn(i32) -> String) -> Notice {
    let OutOfServiceStatus { node, since, .. } = entry;
    if let Some(why) = &entry.blocked_by {
        return Cause::OutOfServiceBlocked.with(match entry.phase {
            ServicePhase::Stopping => format!("node {node} doesn't stop: {why}"),
            ServicePhase::Returning => format!("broker {node} doesn't get its partitions back: {why}"),
            _ => format!("broker {node} isn't fully demoted: {why}"),
        });
    }

    let detail = entry.message.as_ref().map(|message| format!(": {message}"));
    let detail = detail.unwrap_or_default();
    let rests = |what: &str| {
        let advice = bring_back(*node);
        Cause::OutOfService.with(format!("{what} since {since}{detail}; to end that, run {advice}"))
    };
    match entry.phase {
        ServicePhase::Demoted => rests(&format!("broker {node} is demoted")),
        ServicePhase::Stopped => rests(&format!("node {node} is stopped")),
        ServicePhase::Unknown => rests(&format!("node {node} is out of service")),
        ServicePhase::Demoting => Cause::LeavingService.with(format!("broker {node} is being demoted{detail}")),
        ServicePhase::Stopping => Cause::LeavingService.with(format!("node {node} is stopping{detail}")),
        ServicePhase::Returning => Cause::ReturningToService.with(format!("broker {node} is returning{detail}")),
    }
}

/// The nodes that are down or behind only because somebody has stopped them.
pub fn planned_absences(input: &ClusterInput, nodes: &[NodeStatus]) -> BTreeSet<i32> {
    let has_just_begun = |entry: &OutOfServiceStatus| {
        let since = entry.since.parse();
        since.is_ok_and(|since| is_recent(since, POD_START_TIMEOUT, input.now))
    };
    let is_planned = |entry: &&OutOfServiceStatus| {
        let phase = nodes.iter().find(|node| node.id == entry.node).map(|node| node.phase);
        match (entry.phase, phase) {
            (ServicePhase::Stopping | ServicePhase::Stopped, _) => {
                input.state.observed.stopped_nodes.contains(&entry.node)
            }
            (ServicePhase::Returning, Some(NodePhase::Running)) => true,
            (ServicePhase::Returning, phase) => phase != Some(NodePhase::Failing) && has_just_begun(entry),
            _ => false,
        }
    };
    let entries = input.report.out_of_service.iter();
    entries.filter(is_planned).map(|entry| entry.node).collect()
}

/// Whether all that is under-replicated follows from planned work.
pub fn is_under_replication_planned(status: &ProductionKafkaStatus) -> bool {
    let replication = status.replication.as_ref();
    replication.is_some_and(|all| all.planned == Some(all.under_replicated))
}

/// Whether all voters that are behind are stopped or returning.
pub fn is_quorum_gap_planned(status: &ProductionKafkaStatus) -> bool {
    let is_planned = |id: i32| {
        let mut entries = status.out_of_service.iter();
        entries.any(|entry| entry.node == id && entry.phase.goal() != ServicePhase::Demoted)
    };
    let voters = status.quorum.iter().flat_map(|quorum| &quorum.voters);
    let mut behind = voters.filter(|voter| !voter.caught_up).peekable();
    behind.peek().is_some() && behind.all(|voter| is_planned(voter.id))
}
