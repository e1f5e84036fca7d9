//! Changes the voters of the quorum to the controllers in the spec, one step of `planner::quorum` at a time.
//!
//! The status names a step before it is executed. A reconciliation that was interrupted
//! is safe to repeat:
//!
//! | step                                                          | if it's repeated                                |
//! |---------------------------------------------------------------|-------------------------------------------------|
//! | save the time of the attempt in the cluster state             | saved again; the next change awaits its timeout |
//! | send `AddRaftVoter` or `RemoveRaftVoter`, or evict the leader | Kafka rejects it, or it's observed as done      |
//! | remove the time once Kafka has answered                       | it has no effect once the wait is over          |
//! | remove a controller without a vote from the cluster state     | there's nothing left to remove                  |
//!
//! While the voters are the requested ones, this sends no request and writes nothing.

use super::kraft_version::{self, KRAFT};
use crate::model::version::METADATA;
use crate::model::{Node, WindowState};
use crate::planner::cluster::action::{Action, Disruption, Plan};
use crate::planner::cluster::cause::{Cause, Notice};
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::rolling_update::restart_input;
use crate::planner::cluster::snapshot::kafka::{FETCH_TIMEOUT_MS, KafkaSnapshot};
use crate::planner::cluster::state::state_change::StateChange;
use crate::planner::quorum::{self, PendingChange, PlannerInput, QuorumSnapshot, Replica, Step, VoterId};
use crate::planner::rolling_update::{BlockedReason, ShortList};
use productionkafka_kafka_client::views::{QuorumView, ReplicaState};
use std::collections::BTreeSet;

/// The first `metadata.version` that supports unregistering a controller, 4.4-IV2.
const UNREGISTER_SINCE: i16 = 33;

pub fn plan(input: &ClusterInput, plan: &mut Plan) {
    let state = &input.state;
    if !state.bootstrapped {
        return;
    }
    let Some(kafka) = input.kafka() else {
        return;
    };

    plan.report.quorum = None;
    if !state.static_voters.is_empty() {
        return kraft_version::plan(input, plan);
    }

    let attempted = state.voting.as_ref().and_then(|at| at.parse().ok());
    if attempted > Some(input.now) {
        // The clock was ahead. That time would block every change until then.
        plan.save(StateChange::VoterChangeAttempt(Some(input.now)));
        return plan.report_quorum(
            Cause::QuorumChanging,
            "an earlier change of voters may still take effect",
        );
    }

    let seen = if kafka.problem.is_none() {
        quorum_of(kafka).map(|seen| without_future_controllers(input, seen))
    } else {
        None
    };
    let before = input.snapshot.kafka_before.as_deref().and_then(quorum_of);
    let attempt = attempted.map(|at| PendingChange { at });
    let quorum = PlannerInput {
        now: input.now,
        wanted: &state.wanted_controllers(&input.cluster.pools),
        seen: seen.as_ref(),
        before: before.as_ref(),
        attempt: attempt.as_ref(),
    };

    let mut retired = state.retiring.clone();
    retired.retain(|id| quorum::may_go(&quorum, *id));
    if !retired.is_empty() {
        plan.save(StateChange::ControllersRetired(retired));
        plan.blocks_restarts = true;
        return plan.report_quorum(Cause::QuorumChanging, "controllers without a vote are removed");
    }

    let step = quorum::plan(&quorum);
    if let Some(notice) =
        leader_to_restart(&quorum, &step).and_then(|leader| leader_restart_postponement(input, leader))
    {
        plan.report.quorum = Some(notice);
        return;
    }

    match step {
        Step::Settled if state.retiring.is_empty() => unregister(input, plan),
        // The status says already that Kafka can't be reached.
        Step::Hold(_) if seen.is_none() && state.retiring.is_empty() => {}
        Step::Settled => plan.report_quorum(Cause::QuorumChanging, "Kafka is committing the change of voters"),
        Step::Hold(reasons) => {
            let reasons: Vec<String> = reasons.iter().map(ToString::to_string).collect();
            plan.report_quorum(Cause::QuorumChanging, reasons.join("; "));
        }
        // A quorum of two has no leader during that restart, so no other node could start or stop cleanly.
        Step::Resign(_) if has_unready_nodes(input) => {
            plan.report_quorum(
                Cause::QuorumChanging,
                "the active controller restarts once all other nodes are ready",
            );
        }
        step @ (Step::Add(_) | Step::Remove { .. } | Step::Resign(_)) => change(input, step, plan),
    }
}

/// The active controller, if this step or the next restarts it. Waiting between the two would leave a quorum that needs
/// both voters.
fn leader_to_restart(quorum: &PlannerInput<'_>, step: &Step) -> Option<i32> {
    let seen = quorum.seen?;
    let restarts = match step {
        Step::Resign(_) => true,
        Step::Remove { voter, lost: false } => {
            seen.voters.len() == 3 && voter.id != seen.leader && !quorum.wanted.contains(&seen.leader)
        }
        Step::Remove { .. } | Step::Add(_) | Step::Hold(_) | Step::Settled => false,
    };
    restarts.then_some(seen.leader)
}

/// Pauses and maintenance windows apply to the restart of the leader, as to any other.
fn leader_restart_postponement(input: &ClusterInput, leader: i32) -> Option<Notice> {
    let policy = restart_input::policy(input);
    let would = format!("restart the active controller {leader} to remove it");

    if policy.paused {
        return Some(Cause::Paused.with(BlockedReason::Paused { would }.to_string()));
    }

    let WindowState::Closed { opens } = policy.window else {
        return None;
    };
    let nodes = ShortList {
        shown: vec![leader.to_string()],
        total: 1,
    };
    Some(Cause::MaintenanceWindowClosed.with(format!(
        "{}; would {would}",
        BlockedReason::WindowClosed { nodes, opens }
    )))
}

fn has_unready_nodes(input: &ClusterInput) -> bool {
    let rollout = input.status().and_then(|status| status.rollout.as_ref());
    let is_ready = |node: &Node<'_>| input.pod(node).is_some_and(|pod| pod.ready && !pod.terminating);
    rollout.is_some_and(|rollout| !rollout.current.is_empty())
        || input.nodes().iter().any(|node| !node.leaving && !is_ready(node))
}

/// An eviction that Kubernetes has rejected is retried rarely.
fn change(input: &ClusterInput, step: Step, plan: &mut Plan) {
    let refusal = input.report.refused_voter_change.as_ref();
    match refusal.filter(|refusal| refusal.request == step) {
        Some(refusal) if matches!(step, Step::Resign(_)) => {
            plan.report_quorum(Cause::QuorumChanging, format!("{step}: {}", refusal.message));
            if refusal.backoff(input.now).is_some() {
                return;
            }
        }
        Some(refusal) => {
            let message = format!("{step}: the last attempt wasn't confirmed: {}", refusal.message);
            plan.report_quorum(Cause::ChangingVoters, message);
        }
        None => plan.report_quorum(Cause::ChangingVoters, step.to_string()),
    }

    plan.disruption = Some(Disruption::ChangeVoters(step));
    plan.blocks_restarts = true;
}

/// Unregisters removed controllers once each node has an up-to-date pod, and there are no other Kafka pods (KIP-1312).
fn unregister(input: &ClusterInput, plan: &mut Plan) {
    let mut departed = input.state.departed.clone();
    for voter in input.quorum().iter().flat_map(|quorum| &quorum.voters) {
        departed.remove(&voter.id);
    }

    if !departed.is_empty()
        && input.level(METADATA) >= Some(UNREGISTER_SINCE)
        && input.is_settled()
        && input.snapshot.pods.len() == input.nodes().len()
    {
        plan.actions.push(Action::UnregisterControllers(departed));
    }
}

/// Kafka lists brokers as observers, too. A request to add one as a voter would fail, and would delay its restart.
fn without_future_controllers(input: &ClusterInput, mut seen: QuorumSnapshot) -> QuorumSnapshot {
    let brokers = input.future_controllers();
    seen.observers.retain(|observer| !brokers.contains(&observer.voter.id));
    seen
}

fn quorum_of(kafka: &KafkaSnapshot) -> Option<QuorumSnapshot> {
    let quorum = kafka.quorum.as_ref()?;
    let leader = quorum.leader_id?;
    let features = kafka.features.as_ref()?;
    let log_end = quorum.voters.iter().find(|voter| voter.id == leader)?.log_end_offset;

    Some(QuorumSnapshot {
        at: kafka.at,
        leader,
        epoch: quorum.leader_epoch,
        high_watermark: quorum.high_watermark,
        log_end,
        dynamic: features.finalized.get(KRAFT).is_some_and(|level| *level >= 1),
        voters: replicas(quorum, &quorum.voters, leader, log_end),
        observers: replicas(quorum, &quorum.observers, leader, log_end),
    })
}

fn replicas(view: &QuorumView, replicas: &[ReplicaState], leader: i32, log_end: i64) -> Vec<Replica> {
    let voters: BTreeSet<i32> = view.voters.iter().map(|voter| voter.id).collect();
    let to_replica = |replica: &ReplicaState| Replica {
        voter: VoterId {
            id: replica.id,
            directory: replica.directory_id.clone(),
        },
        caught_up: view.is_caught_up(replica, FETCH_TIMEOUT_MS)
            || (replica.id == leader && voters.contains(&replica.id)),
        lag: log_end - replica.log_end_offset,
    };
    replicas.iter().map(to_replica).collect()
}
