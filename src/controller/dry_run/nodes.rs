//! Describes the changes of nodes, voters, replicas, volumes and feature levels in a forecast.

use super::draft::Draft;
use super::{LevelChange, NodeChange, Preview, ReplicaMove, VoterAction, VoterChange};
use productionkafka_api::{Finalize, OutOfService, ServicePhase};
use productionkafka_decisions::model::Node;
use productionkafka_decisions::planner::cluster::forecast::Forecast;
use productionkafka_decisions::planner::cluster::input::ClusterInput;
use productionkafka_decisions::planner::quorum::Step;
use productionkafka_kafka_client::views::PartitionsView;

pub fn describe(draft: &Draft<'_>, forecast: &Forecast, preview: &mut Preview) {
    let input = &draft.input;

    for step in &forecast.voters {
        let (action, node) = match step {
            Step::Add(voter) => (VoterAction::Add, voter.id),
            Step::Remove { voter, .. } => (VoterAction::Remove, voter.id),
            Step::Resign(voter) => (VoterAction::RestartLeader, voter.id),
            Step::Settled | Step::Hold(_) => continue,
        };
        preview.voters.push(VoterChange { action, node });
    }

    for node in input.nodes() {
        let joins = |voter: &VoterChange| voter.node == node.id && voter.action == VoterAction::Add;
        if let Some(change) = node_change_text(draft, &node, preview.voters.iter().any(joins)) {
            preview.nodes.push(NodeChange { node: node.id, change });
        }
    }

    let starts_over = input.state.has_never_started();
    for &node in &input.state.drained {
        let change = match (starts_over, draft.is_new(node)) {
            (false, _) => "is empty and is being removed",
            (true, false) => "is deleted, because Kafka has never started; the nodes of the resource are created next",
            (true, true) => continue,
        };
        let change = change.to_owned();
        preview.nodes.push(NodeChange { node, change });
    }

    preview.moves.extend(forecast.moves.iter().map(|planned| ReplicaMove {
        partition: planned.id.to_string(),
        from: planned.from.clone(),
        to: planned.to.clone(),
        bytes: planned.work().bytes,
    }));
    preview.levels.extend(forecast.levels.iter().map(|raise| LevelChange {
        feature: raise.feature.to_owned(),
        from: raise.from,
        to: raise.to,
        automatic: input.cluster.upgrade.finalize == Finalize::Automatic,
    }));
    preview.dynamic_quorum = forecast.dynamic_quorum;
    preview.disks.clone_from(&forecast.volumes);
}

fn node_change_text(draft: &Draft<'_>, node: &Node<'_>, joins: bool) -> Option<String> {
    if node.leaving {
        return Some(node_removal_text(node, draft.input.partitions()));
    }
    if draft.input.state.retiring.contains(&node.id) {
        return Some("loses its vote and stays a broker".to_owned());
    }

    let mut parts = Vec::new();
    if draft.is_new(node.id) {
        let rack = node.rack.map_or_default(|rack| format!(", rack {rack}"));
        parts.push(format!(
            "is added as {} of pool {}{rack}",
            node.roles.display(),
            node.pool.name
        ));
    }
    if joins {
        parts.push("becomes a voter once it has caught up".to_owned());
    }

    parts.extend(service_change_text(&draft.input, node.id).map(str::to_owned));

    (!parts.is_empty()).then(|| parts.join(", and "))
}

fn service_change_text(input: &ClusterInput, node: i32) -> Option<&'static str> {
    let mut entries = input.status().into_iter().flat_map(|status| &status.out_of_service);
    let phase = entries.find(|entry| entry.node == node).map(|entry| entry.phase);

    match (input.cluster.maintenance.out_of_service.get(&node), phase) {
        (None, None)
        | (Some(OutOfService::Demoted), Some(ServicePhase::Demoted))
        | (Some(OutOfService::Stopped | OutOfService::ForceStopped), Some(ServicePhase::Stopped)) => None,
        (None, Some(_)) => Some("returns to service, and gets its partitions back in steps"),
        (Some(OutOfService::Demoted), _) => Some("is demoted: other replicas lead its partitions"),
        (Some(OutOfService::Stopped), _) => Some("stops, and keeps its volumes"),
        (Some(OutOfService::ForceStopped), _) => {
            Some("stops even if partitions become unavailable, and keeps its volumes")
        }
    }
}

fn node_removal_text(node: &Node<'_>, partitions: Option<&PartitionsView>) -> String {
    let held = partitions.map(|view| {
        let held = view
            .partitions
            .iter()
            .filter(|partition| partition.replicas.contains(&node.id));
        held.count()
    });
    let replicas = match held {
        Some(0) => "it holds no replicas".to_owned(),
        Some(held) => format!("its {held} replicas move to other brokers first"),
        None => "its replicas move to other brokers first".to_owned(),
    };

    match (node.roles.broker, node.roles.controller) {
        (true, true) => format!("is removed: {replicas}, and it loses its vote"),
        (false, true) => "is removed: it loses its vote first".to_owned(),
        _ => format!("is removed: {replicas}"),
    }
}
