//! Reports changes of nodes, voters, volumes and feature levels, by comparing the new cluster state with the observed
//! one. Decides nothing.

use super::asked::Asked;
use super::draft::Draft;
use super::{LevelChange, NodeChange, Plan};
use crate::api::Finalize;
use crate::controller::cluster::execute::state_change::StateChange;
use crate::controller::cluster::execute::volumes::{Turn, VolumeInput};
use crate::controller::cluster::execute::voters::KRAFT;
use crate::controller::cluster::execute::{kraft_version, principals};
use crate::model::Node;
use crate::planner::rolling_update::{Policy, RestartReason};
use crate::planner::{feature_levels, quorum};
use std::collections::{BTreeMap, BTreeSet};

impl Draft<'_> {
    /// Fills in the nodes that are added or removed, and changes of voters.
    pub(crate) fn voters_and_nodes(&self, asked: &Asked, plan: &mut Plan) {
        let voters = self.voters(asked);
        for node in self.cluster.nodes(&self.state) {
            if let Some(change) = self.change(&node, &voters, asked) {
                plan.nodes.push(NodeChange { node: node.id, change });
            }
        }
        plan.dynamic_quorum = self.becomes_dynamic();
        let wanted = self.state.wanted_controllers(&self.cluster.pools);
        if self.has_formed() && voters != wanted && is_static(asked) && !plan.dynamic_quorum {
            plan.hold(quorum::BlockedReason::Static.to_string());
        }
    }

    /// Fills in the brokers that have no replicas left.
    pub(crate) fn empty_brokers(&self, plan: &mut Plan) {
        for node in self.state.drained.iter().copied() {
            let change = "is empty and is being removed".to_owned();
            plan.nodes.push(NodeChange { node, change });
        }
    }

    /// Fills in what blocks the decommissioning of brokers.
    pub(crate) fn reassignment(&self, plan: &mut Plan) {
        let status = self.resource.status.as_ref();
        let moving = status.and_then(|status| status.rebalance.clone()).unwrap_or_default();
        if moving.leaving.iter().any(|id| self.state.leaving.contains(id)) {
            moving.blocked_by.into_iter().for_each(|why| plan.hold(why));
        }
    }

    /// Whether a user has requested a dynamic quorum and the voters are still static.
    fn becomes_dynamic(&self) -> bool {
        kraft_version::is_requested(self.resource) && !self.state.static_voters.is_empty()
    }

    /// The decisions that the operator will take later, each of them once the restarts before it are complete.
    pub(crate) fn later_decisions(&self) -> Vec<StateChange> {
        let list = self.becomes_dynamic().then(|| kraft_version::without_list(&self.state));
        let mut all = Vec::from_iter(list);
        loop {
            let state = all.last().map_or(&self.state, |change| change.next.as_ref());
            match principals::plan(self.resource, state, true) {
                Some(change) => all.push(change),
                None => return all,
            }
        }
    }

    fn has_formed(&self) -> bool {
        self.state.bootstrapped
    }

    /// The current voters according to Kafka. If it can't be reached, according to the status or the saved cluster
    /// state.
    fn voters(&self, asked: &Asked) -> BTreeSet<i32> {
        let quorum = asked.facts.as_ref().and_then(|facts| facts.quorum.as_ref());
        if let Some(quorum) = quorum {
            return quorum.voters.iter().map(|voter| voter.id).collect();
        }
        let status = self.resource.status.as_ref().and_then(|status| status.quorum.as_ref());
        let reported: BTreeSet<i32> = status
            .iter()
            .flat_map(|status| &status.voters)
            .map(|one| one.id)
            .collect();
        let known = || {
            self.facts
                .state
                .iter()
                .flat_map(|known| known.controllers.iter().copied())
        };
        if reported.is_empty() {
            known().collect()
        } else {
            reported
        }
    }

    fn change(&self, node: &Node<'_>, voters: &BTreeSet<i32>, asked: &Asked) -> Option<String> {
        let id = node.id;
        let is_voter = voters.contains(&id);
        let stays_controller = node.roles.controller && !self.state.retiring.contains(&id);
        if node.leaving {
            return Some(leaves(node, asked));
        }
        if self.state.retiring.contains(&id) {
            return Some("loses its vote and stays a broker".to_owned());
        }
        let joins = self.has_formed() && stays_controller && !is_voter;
        let joins = if joins {
            "becomes a voter once it has caught up"
        } else {
            ""
        };
        if !self.is_new(id) {
            return (!joins.is_empty()).then(|| joins.to_owned());
        }
        let rack = node.rack.map(|rack| format!(", rack {rack}")).unwrap_or_default();
        let comes = format!("is added as {} of pool {}{rack}", node.roles.display(), node.pool.name);
        Some(if joins.is_empty() {
            comes
        } else {
            format!("{comes}, and {joins}")
        })
    }

    /// Fills in the brokers that would get new volumes, and what blocks that.
    pub(crate) fn disks(&self, policy: &Policy, plan: &mut Plan) {
        let input = VolumeInput {
            cluster: self.cluster,
            state: &self.state,
            policy,
            settled: true,
        };
        plan.disks = input.candidates().iter().map(|node| node.id).collect();
        if let Err(Turn::Wait(why)) = input.before_kafka() {
            plan.hold(format!("wait: new volumes: {why}"));
        }
    }

    /// Fills in the feature levels that would be raised once every node runs the version.
    pub(crate) fn levels(&self, asked: &Asked, plan: &mut Plan) {
        let features = asked.facts.as_ref().and_then(|facts| facts.features.as_ref());
        let Some(finalized) = features
            .map(|features| features.finalized.clone())
            .or_else(|| self.reported_levels())
        else {
            return;
        };
        let steps = plan.restarts.iter().flat_map(|step| &step.pods).chain(&plan.left);
        let image = RestartReason::ImageChanged.name();
        let stays = steps.into_iter().all(|pod| !pod.reasons.contains(&image));
        let supports = |feature: &str, to: i16| {
            let levels = features.and_then(|features| features.supported.get(feature));
            levels.is_some_and(|levels| levels.max >= to)
        };
        plan.levels = feature_levels::behind(self.cluster.version, &finalized)
            .filter(|raise| !stays || supports(raise.feature, raise.to))
            .map(|raise| LevelChange {
                feature: raise.feature.to_owned(),
                from: raise.from,
                to: raise.to,
                automatic: self.cluster.upgrade.finalize == Finalize::Automatic,
            })
            .collect();
    }

    /// The finalized levels in the status, where each is written as `name=level`.
    fn reported_levels(&self) -> Option<BTreeMap<String, i16>> {
        let reported = &self.resource.status.as_ref()?.finalized_features;
        let level = |text: &String| {
            let (name, level) = text.split_once('=')?;
            Some((name.to_owned(), level.parse().ok()?))
        };
        (!reported.is_empty()).then(|| reported.iter().filter_map(level).collect())
    }
}

fn is_static(asked: &Asked) -> bool {
    let features = asked.facts.as_ref().and_then(|facts| facts.features.as_ref());
    features.is_some_and(|features| features.finalized.get(KRAFT).is_none_or(|level| *level < 1))
}

fn leaves(node: &Node<'_>, asked: &Asked) -> String {
    let partitions = asked.facts.as_ref().and_then(|facts| facts.partitions.as_ref());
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
