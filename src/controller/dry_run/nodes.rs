//! Describes the changes of nodes, voters, replicas, volumes and feature levels in a forecast.

use super::draft::Draft;
use super::{LevelChange, NodeChange, Preview, ReplicaMove, VoterAction, VoterChange};
use crate::api::Finalize;
use crate::kafka::views::PartitionsView;
use crate::model::Node;
use crate::planner::cluster::forecast::Forecast;
use crate::planner::quorum::Step;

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
        let joins = |one: &VoterChange| one.node == node.id && one.action == VoterAction::Add;
        let change = change(draft, &node, preview.voters.iter().any(joins));
        preview
            .nodes
            .extend(change.map(|change| NodeChange { node: node.id, change }));
    }
    for &node in &input.state.drained {
        let change = "is empty and is being removed".to_owned();
        preview.nodes.push(NodeChange { node, change });
    }
    preview.moves.extend(forecast.moves.iter().map(|one| ReplicaMove {
        partition: one.id.to_string(),
        from: one.from.clone(),
        to: one.to.clone(),
        bytes: one.work().bytes,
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

fn change(draft: &Draft<'_>, node: &Node<'_>, joins: bool) -> Option<String> {
    if node.leaving {
        return Some(leaves(node, draft.input.partitions()));
    }
    if draft.input.state.retiring.contains(&node.id) {
        return Some("loses its vote and stays a broker".to_owned());
    }
    let rack = node.rack.map(|rack| format!(", rack {rack}")).unwrap_or_default();
    let added = format!("is added as {} of pool {}{rack}", node.roles.display(), node.pool.name);
    let mut parts = Vec::from_iter(draft.is_new(node.id).then_some(added.as_str()));
    parts.extend(joins.then_some("becomes a voter once it has caught up"));
    (!parts.is_empty()).then(|| parts.join(", and "))
}

fn leaves(node: &Node<'_>, partitions: Option<&PartitionsView>) -> String {
    let held = partitions.map(|view| {
        let held = view.partitions.iter().filter(|one| one.replicas.contains(&node.id));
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
