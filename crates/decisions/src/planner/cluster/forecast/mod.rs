//! What the operator will do if nothing else changes the cluster: asks the planner again and again, and applies each
//! plan to a model. It must not decide anything itself.

mod model;
pub mod objects;

use super::action::{Action, Disruption, Plan};
use super::cause::Cause;
use super::certificates::forecast::CertificateForecast;
use super::disks::volumes;
use super::input::ClusterInput;
use super::plan;
use super::rolling_update::{restart_input, restarts};
use super::snapshot::live::Read;
use super::state::observed_state::as_served;
use super::state::state_change::StateChange;
use super::status::causes;
use crate::model::Cluster;
use crate::model::version::METADATA;
use crate::planner::feature_levels::{self, Raise};
use crate::planner::quorum::Step;
use crate::planner::reassignment::Move;
use crate::planner::reassignment::log_dirs::LogDirMove;
use crate::planner::reassignment::spread::Spread;
use crate::planner::rolling_update::{self, BlockedReason, PodToRestart, Restart, RestartReason};
use productionkafka_api::{ProductionKafkaStatus, RolloutPhase, RolloutStatus, SingleReplicaPartitions};
use productionkafka_kafka_client::configs::ConfigOp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// With more moves left than this, they are made at once instead of in batches: each batch needs another plan.
const MOVES_IN_BATCHES: usize = 200;

/// A rotation of the cluster CA changes the Secret of each node: to trust the new CA, to use it, and to drop the former
/// one.
const ROTATION_ROUNDS: usize = 3;

/// Each list is in the order in which it happens.
#[derive(Default)]
pub struct Forecast {
    /// What the plans depend on. The caller reads it, and asks again.
    pub reads: BTreeSet<Read>,
    pub settings: Vec<ConfigOp>,
    pub voters: Vec<Step>,
    pub moves: Vec<Move>,
    pub moves_within_brokers: Vec<LogDirMove>,
    /// The plan of a rebalance, if there is one.
    pub spread: Option<Arc<Spread>>,
    pub dynamic_quorum: bool,
    pub restarts: Vec<Restart>,
    /// Pods that stay outdated even in a healthy cluster.
    pub blocked_pods: Vec<PodToRestart>,
    /// Brokers that get new volumes.
    pub volumes: Vec<i32>,
    pub levels: Vec<Raise>,
    pub blocks: Vec<Block>,
    /// Kubernetes has yet to assign addresses, so the model has placeholders.
    pub assumes_addresses: bool,
}

#[derive(PartialEq)]
pub struct Block {
    /// Index of the restart that has to wait.
    pub restart: Option<usize>,
    /// The text of `nextAction`.
    pub message: String,
}

/// What the steps before the planner do.
pub struct Scenario<'a> {
    /// The cluster without former listeners.
    pub spec: &'a Arc<Cluster>,
    /// Nodes that have a StatefulSet.
    pub existing_nodes: BTreeSet<i32>,
    pub certificates: Option<&'a CertificateForecast>,
    pub revisions: &'a dyn Fn(&ClusterInput) -> BTreeMap<String, String>,
}

/// Leaves `input` as the cluster is in the end.
pub fn forecast(input: &mut ClusterInput, scenario: &Scenario<'_>) -> Forecast {
    let mut forecast = Forecast::default();
    if !input.state.bootstrapped && input.snapshot.pods.is_empty() {
        return forecast;
    }

    let missing = input.snapshot.addresses.missing(&input.cluster, &input.state);
    match missing.into_values().next() {
        // Kubernetes was asked for the address already, and may never assign one.
        Some(why) if input.status().and_then(Cause::of) == Some(Cause::AddressPending) => {
            forecast.block(None, Cause::AddressPending.with(why).to_string());
        }
        _ if input.snapshot.hibernation.is_resting() => {}
        _ => forecast.assumes_addresses = model::assign_addresses(input),
    }
    input.revisions = (scenario.revisions)(input);

    let is_assumed = input.kafka().is_none();
    let moving = input
        .live
        .kafka
        .iter()
        .flat_map(|kafka| &kafka.partitions)
        .filter(|partition| partition.reassigning);
    let moving: BTreeSet<i32> = moving.flat_map(|partition| partition.replicas.clone()).collect();

    // The wait after an unanswered change of voters ends, but its time stays in the cluster state.
    let attempt = input.state.voting.take();
    model::complete(input, &scenario.existing_nodes);
    forecast.volumes = volumes::candidates(input).iter().map(|node| node.id).collect();

    let rotates = scenario
        .certificates
        .is_some_and(|certificates| certificates.replaces_cluster_ca);
    let mut certificate_rounds = 0..if rotates { ROTATION_ROUNDS } else { 0 };
    model::issue_certificates(input, certificate_rounds.next());

    for rounds_left in (0..5 * MOVES_IN_BATCHES + 10 * input.nodes().len()).rev() {
        if rounds_left == 0 {
            forecast.block(None, "the change has too many steps to list them all".to_owned());
        }
        let state = input.state.clone();
        if !forecast.apply_plan(plan::plan(input), input)
            && !forecast.simulate_rolling_update(input)
            && !model::end_listener_overlap(input, scenario.spec)
            && !model::issue_certificates(input, certificate_rounds.next())
        {
            break;
        }
        if input.state != state {
            input.cluster = as_served(Arc::clone(scenario.spec), &input.state, &input.snapshot.pods);
            input.revisions = (scenario.revisions)(input);
        }
    }

    let waits_for_move = |pod: &PodToRestart| moving.contains(&pod.node) && !is_urgent(pod);
    let waits = |restart: &Restart| restart.pods.iter().any(waits_for_move);
    if let Some(index) = forecast.restarts.iter().position(waits) {
        let notice = Cause::RolloutWaiting.with("replicas of this broker are being moved");
        forecast.block(Some(index), notice.to_string());
    }

    if is_assumed && input.report.recovery.is_some() {
        let command = input.command("quorum", "");
        let message = format!("a recovery of the quorum is requested; check it with {command}");
        input.report.recovery = Some(Cause::QuorumRecovering.with(message));
    }

    input.report.restarts = None;
    let mut notices = causes::of_changes(input);
    notices.extend(causes::of_nodes_out_of_service(input).filter(|notice| notice.cause == Cause::OutOfServiceBlocked));
    notices.sort_by_key(|notice| notice.cause);
    notices.retain(|notice| notice.cause != Cause::Rebalancing || input.state.leaving.is_empty());
    for notice in notices {
        forecast.block(None, notice.to_string());
    }

    forecast.levels = levels(input, &forecast);

    // What a blocked change will delete must be no surprise later. The first plan may only save names of
    // StorageClasses.
    for _ in 0..2 {
        forecast.apply_plan(volumes::remaining(input), input);
    }
    model::pass_blocks(input, scenario.spec);
    input.state.voting = attempt;
    forecast
}

/// The model ends all moves before the first restart, so the guard that lets these restarts pass never sees one.
fn is_urgent(pod: &PodToRestart) -> bool {
    use RestartReason::{CertificateEnded, ManualRestart, OfflineVolumeEnlarged, TokenIssuerChanged};
    pod.why.iter().any(|why| {
        matches!(
            why,
            ManualRestart | OfflineVolumeEnlarged | CertificateEnded | TokenIssuerChanged
        )
    })
}

/// What blocked restarts and moves when the operator last reached Kafka, without what the new spec allows.
pub fn blocks_in(status: ProductionKafkaStatus, spec: &Cluster) -> Vec<String> {
    // The forecast knows pauses, maintenance windows and halts without Kafka, and also whether the edit ends them.
    let cause = Cause::of(&status);
    let is_waiting = |rollout: &RolloutStatus| {
        !matches!(rollout.phase, RolloutPhase::Paused | RolloutPhase::Halted)
            && cause != Some(Cause::MaintenanceWindowClosed)
    };

    let rollout = status.rollout.filter(is_waiting).unwrap_or_default();
    let moves = status.rebalance.unwrap_or_default().blocked_by;
    if rollout.blocked_by.is_empty() && moves.is_empty() {
        let is_blocked = cause.is_some_and(|cause| cause.properties().blocks_restarts);
        return if is_blocked {
            Vec::from_iter(status.next_action)
        } else {
            Vec::new()
        };
    }

    let allows_outages = spec.maintenance.single_replica == SingleReplicaPartitions::Restart;
    let mut blocks = Vec::new();
    for (index, message) in rollout.blocked_by.into_iter().enumerate() {
        let reason = rollout.blocked_reasons.get(index).map(String::as_str);
        if !(allows_outages && reason == Some(BlockedReason::SINGLE_REPLICA)) {
            blocks.push(message);
        }
    }
    blocks.extend(moves);
    blocks
}

impl Forecast {
    /// Applies everything but restarts. Returns whether that has changed the model.
    fn apply_plan(&mut self, plan: Plan, input: &mut ClusterInput) -> bool {
        self.reads.extend(plan.reads);

        let status = input.resource.status.get_or_insert_default();
        let mut has_changed = plan.report.rebalance.is_some() && status.rebalance != plan.report.rebalance;
        let former_generation = status.observed_generation.replace(input.cluster.generation);
        has_changed |= former_generation < status.observed_generation;
        status.rebalance.clone_from(&plan.report.rebalance);
        if self.spread.is_none() {
            self.spread = plan.report.spread.as_ref().map(|spread| Arc::clone(&spread.plan));
        }
        input.report = plan.report;

        for action in plan.actions {
            has_changed |= self.apply_action(action, input);
        }

        match plan.disruption {
            Some(Disruption::ChangeVoters(step)) => {
                model::change_voters(input, &step);
                self.voters.push(step);
                true
            }
            Some(Disruption::StopNode(stop)) => {
                model::end_pod(input, stop.node);
                true
            }
            // What follows a recovery depends on the logs of the controllers, so it stays a block.
            Some(Disruption::DeletePods(_) | Disruption::RestartPods { .. } | Disruption::ElectPreferredLeaders(_))
            | None => has_changed,
        }
    }

    fn apply_action(&mut self, action: Action, input: &mut ClusterInput) -> bool {
        let state = &mut input.state;
        let cluster = &input.cluster;

        match action {
            Action::SaveState(change) => {
                if let StateChange::StorageClassNamed(node, _) = change {
                    self.volumes.retain(|id| *id != node);
                }
                change.apply(state, cluster);
            }
            Action::ReleaseBrokers(ids) => StateChange::BrokersDrained(ids).apply(state, cluster),
            Action::UnregisterControllers(ids) => StateChange::ControllersUnregistered(ids).apply(state, cluster),
            Action::RemoveNodes(ids) => model::remove_nodes(input, ids),
            Action::AlterBrokerConfig(edits) => {
                self.settings = edits;
                input.live.broker_settings = None;
            }
            Action::MakeQuorumDynamic => {
                self.dynamic_quorum = true;
                model::make_quorum_dynamic(input);
            }
            Action::MoveReplicas(mut moves) => {
                if !moves.batch.is_empty() && moves.remaining.len() > MOVES_IN_BATCHES {
                    moves.batch = std::mem::take(&mut moves.remaining);
                }
                model::move_replicas(input, &moves);
                self.moves_within_brokers.extend(moves.within_brokers);
                self.moves.extend(moves.batch);
            }
            // No other decision depends on these.
            Action::ReloadCertificates(_)
            | Action::SetLogLevels(_)
            | Action::ReorderReplicas { .. }
            | Action::ThrottleWrites { .. }
            | Action::UnthrottleWrites(_)
            | Action::DenyWrites { .. }
            | Action::AllowWrites(_)
            | Action::ProtectRemoteLogMetadata { .. }
            | Action::RaiseFeatureLevel { .. }
            | Action::UnblockFeatureLevel(_)
            | Action::MarkVolume { .. }
            | Action::DeleteVolume { .. } => return false,
        }

        true
    }

    /// Runs a whole rolling update. Returns whether it has restarted pods.
    fn simulate_rolling_update(&mut self, input: &mut ClusterInput) -> bool {
        if input.snapshot.hibernation.is_resting() || input.state.recovery.is_some() {
            return false;
        }

        let mut plan = Plan::after(input);
        let mut nodes = restart_input::nodes(input, &mut plan);
        for node in &mut nodes {
            // Other differences end with the new settings.
            let settings = input.report.broker_config.as_ref();
            node.other_settings = settings
                .and_then(|settings| settings.rejected_by(node.id))
                .map(str::to_owned);
        }

        let update = restarts::ask(input, &nodes, rolling_update::simulate);
        self.reads.extend(plan.reads);
        // The simulation of restarts needs it, also if the plan has ended before it came to them.
        if !(update.steps.is_empty() && update.left.is_empty() && update.holds.is_empty()) {
            self.reads.insert(Read::Kafka);
        }
        self.reads
            .extend(input.snapshot.volumes.deleted.iter().cloned().map(Read::Claim));

        for hold in &update.holds {
            if let Some(notice) = restarts::notice(&hold.decision, RolloutPhase::Waiting) {
                self.block(Some(self.restarts.len() + hold.after), notice.to_string());
            }
        }

        model::restart_pods(input, &update);
        self.blocked_pods = update.left;
        self.restarts.extend_from_slice(&update.steps);
        !update.steps.is_empty()
    }

    fn block(&mut self, restart: Option<usize>, message: String) {
        let block = Block { restart, message };
        if !self.blocks.contains(&block) {
            self.blocks.push(block);
        }
    }
}

/// The feature levels that rise after the soak. What a new image supports isn't known before it runs.
fn levels(input: &ClusterInput, forecast: &Forecast) -> Vec<Raise> {
    if input.level(METADATA).is_none() {
        return Vec::new();
    }
    let Some(features) = input.features() else {
        return Vec::new();
    };

    let pods = forecast.restarts.iter().flat_map(|restart| &restart.pods);
    let is_upgrade = pods
        .chain(&forecast.blocked_pods)
        .any(|pod| pod.why.contains(&RestartReason::ImageChanged));

    let is_supported =
        |raise: &Raise| matches!(features.supported.get(raise.feature), Some(levels) if levels.max >= raise.to);
    let behind = feature_levels::behind(input.cluster.version, &features.finalized);
    behind.filter(|raise| is_upgrade || is_supported(raise)).collect()
}
