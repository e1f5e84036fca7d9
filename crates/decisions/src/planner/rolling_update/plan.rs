//! The planner: turns the observed facts into one decision and the state to save. It checks in this order whether a
//! failed pod can be repaired, a batch is in progress, any pod is due, a maintenance window is open, and which batch
//! passes all guards.

use super::blocked::{BlockedReason, BlockedReasons};
use super::decision::{Decision, PodToRestart, Restart};
use super::guards::{self, Proposal};
use super::index::Index;
use super::input::{Phase, PlannerInput};
use super::restart_reasons::OutdatedPod;
use super::state::{Batch, State};
use super::{batches, canary, dns_caches, preferred_leaders, progress, repair, restart_reasons};
use crate::model::WindowState;
use jiff::SignedDuration;
use productionkafka_api::{RolloutPhase, RolloutPod};

/// Time until the next check while a batch is in progress or only a newer answer from Kafka is missing.
const SHORT_RECHECK_INTERVAL: SignedDuration = SignedDuration::from_millis(500);
/// Time until the next check otherwise.
const RECHECK_INTERVAL: SignedDuration = SignedDuration::from_secs(5);
/// Longest time until the next check while the maintenance window is closed.
const MAX_CLOSED_WINDOW_INTERVAL: SignedDuration = SignedDuration::from_mins(5);

/// Decides what to do next. The caller saves the state in `status.rollout` before it carries out the decision.
pub fn plan(input: &PlannerInput<'_>) -> (Decision, State) {
    let index = Index::of(input);
    let mut state = progress::carried(&index);
    let due = restart_reasons::outdated_pods(&index, &state);

    let mut decision = if input.policy.paused {
        paused(&index, &state, &due)
    } else {
        next_decision(&index, &mut state, &due)
    };

    // People answer a halt by requesting a restart, and have to know why that doesn't begin.
    if let Decision::Halted { why, .. } = &mut decision
        && let Some(blocked) = batches::blocked_request(&index, &due)
    {
        *why = format!("{why}; {blocked}");
    }

    update_reported_state(input, &mut state, &due, &decision);
    (decision, state)
}

fn next_decision(index: &Index<'_>, state: &mut State, due: &[OutdatedPod<'_>]) -> Decision {
    let input = index.input;

    // A node that is being decommissioned has no turn, but it can't hand over its replicas while it fails.
    let leaving = restart_reasons::outdated_leaving_pods(input, state);
    if let Some(failed) = repair::repair(index, state, due).or_else(|| repair::repair(index, state, &leaving)) {
        return begin_restart(input, state, &[failed], RestartKind::Repair, Vec::new());
    }

    // Nodes with expired certificates restart together. They keep their revision, because a new one could fail on all
    // of them.
    let ended = batches::ended(index, state, due);
    if !ended.is_empty() {
        return begin_restart(input, state, &ended, RestartKind::ExpiredCertificates, Vec::new());
    }

    let crash = canary::crashed(input, state, due);
    // This node keeps its revision, too: the new one may be why the rolling update is halted or stuck.
    if let Some(requested) = batches::out_of_turn(index, state, due, crash.is_some()) {
        return begin_restart(input, state, &[requested], RestartKind::OutOfTurn, Vec::new());
    }

    if let Some(canary::Crash { node, why }) = crash {
        return Decision::Halted {
            node,
            canary: true,
            why,
            again: RECHECK_INTERVAL,
        };
    }

    if let Some(batch) = state.batch.clone() {
        return continue_batch(index, state, due, &batch);
    }

    let has_more_steps = state.restore_leaders || !due.is_empty();
    if has_more_steps && let Some(reason) = wait_for_clients(input, state) {
        return Decision::Hold {
            reasons: BlockedReasons::of(reason),
            again: SHORT_RECHECK_INTERVAL,
        };
    }

    // Also between two restarts. Otherwise the brokers that restart last lead more and more partitions, and each of
    // their restarts interrupts more clients.
    let election = restore_leaders(index, state);
    if due.is_empty() || matches!(election, Decision::ElectPreferredLeaders { .. }) {
        return election;
    }

    if !due.iter().any(|due| due.may_begin(input)) {
        return wait_for_window(index, due);
    }

    if let Some(reason) = canary::soak(input, state, due) {
        return hold(BlockedReasons::of(reason));
    }

    match batches::next(index, state, due) {
        Ok((batch, warnings)) => begin_restart(input, state, &batch, RestartKind::InTurn, warnings),
        Err(reasons) => hold(reasons),
    }
}

/// Why clients may not have followed the last step yet.
fn wait_for_clients(input: &PlannerInput<'_>, state: &State) -> Option<BlockedReason> {
    if preferred_leaders::have_just_moved(state.elected, input.now) {
        return Some(BlockedReason::LeadersMoved);
    }
    let awaited_verdict = || preferred_leaders::awaited_verdict(input).filter(|_| state.restore_leaders);
    dns_caches::stale_address(input).or_else(awaited_verdict)
}

/// Reports what would be done without the pause, but does nothing.
fn paused(index: &Index<'_>, state: &State, due: &[OutdatedPod<'_>]) -> Decision {
    match next_decision(index, &mut state.clone(), due) {
        Decision::Settled => Decision::Settled,
        halted @ Decision::Halted { .. } => halted,
        decision => Decision::Hold {
            reasons: BlockedReasons::of(BlockedReason::Paused {
                would: decision.to_string(),
            }),
            again: RECHECK_INTERVAL,
        },
    }
}

/// Continues a batch: pods that aren't deleted yet are checked again, and the others are waited for.
fn continue_batch(index: &Index<'_>, state: &mut State, due: &[OutdatedPod<'_>], batch: &Batch) -> Decision {
    let input = index.input;
    let is_undeleted_member = |due: &&OutdatedPod<'_>| batch.members.iter().any(|member| is_chosen_pod(due, member));
    let go: Vec<&OutdatedPod<'_>> = due.iter().filter(is_undeleted_member).collect();
    let down: Vec<i32> = batch
        .ids()
        .into_iter()
        .filter(|id| go.iter().all(|due| due.node.id != *id))
        .collect();

    let mut reasons = BlockedReasons::default();
    if !go.is_empty() {
        let proposal = Proposal { go, down: down.clone() };
        match guards::judge(index, due, &proposal) {
            Ok(warnings) => return begin_restart(input, state, &proposal.go, RestartKind::InTurn, warnings),
            Err(against) => reasons.add(against),
        }

        // The guards block the pods that still run, so only those that are already down stay in the batch.
        let members: Vec<RolloutPod> = batch
            .members
            .iter()
            .filter(|member| down.contains(&member.node))
            .cloned()
            .collect();
        state.batch = (!members.is_empty()).then_some(Batch {
            members,
            ..batch.clone()
        });
    }

    wait_for_batch(index, state, reasons)
}

fn wait_for_batch(index: &Index<'_>, state: &State, mut reasons: BlockedReasons) -> Decision {
    let Some(batch) = &state.batch else {
        return hold(reasons);
    };

    if let Some((node, why)) = progress::lost(index.input, batch) {
        return Decision::Halted {
            node,
            canary: batch.canary,
            why,
            again: RECHECK_INTERVAL,
        };
    }

    let nodes: Vec<_> = batch.ids().into_iter().filter_map(|id| index.input.node(id)).collect();
    for node in &nodes {
        for reason in progress::awaited(index, node) {
            reasons.push(reason);
        }
    }

    Decision::Hold {
        reasons,
        again: SHORT_RECHECK_INTERVAL,
    }
}

/// Whether the due pod is still the one that was chosen.
fn is_chosen_pod(due: &OutdatedPod<'_>, member: &RolloutPod) -> bool {
    due.node.id == member.node && due.pod.uid == member.uid && !matches!(due.pod.phase, Phase::Terminating { .. })
}

/// Gives restarted brokers their partitions back, once all replicas are in sync. A few come first, then all others.
/// Each step is tried once after a restart, so that a partition for which Kafka refuses it blocks nothing.
fn restore_leaders(index: &Index<'_>, state: &mut State) -> Decision {
    if !state.restore_leaders {
        return Decision::Settled;
    }

    match preferred_leaders::misplaced(index) {
        Err(reasons) => hold(reasons),
        Ok(misplaced) => {
            let first_few = preferred_leaders::first_few(&misplaced);

            // Leaders are restored in two steps if this is the first election since the restart and the first few
            // aren't all.
            state.restore_leaders = state.elected.is_none() && (1..misplaced.len()).contains(&first_few.len());

            let partitions = if state.restore_leaders { first_few } else { misplaced };
            if partitions.is_empty() {
                Decision::Settled
            } else {
                state.elected = Some(index.input.now);
                Decision::ElectPreferredLeaders { partitions }
            }
        }
    }
}

/// The maintenance window is closed, so no restart begins.
fn wait_for_window(index: &Index<'_>, due: &[OutdatedPod<'_>]) -> Decision {
    let opens = match index.input.policy.window {
        WindowState::Closed { opens } => opens,
        _ => None,
    };
    let until_open = opens.map_or(MAX_CLOSED_WINDOW_INTERVAL, |opens| {
        opens.duration_since(index.input.now)
    });

    Decision::Hold {
        reasons: BlockedReasons::of(BlockedReason::WindowClosed {
            nodes: progress::few(due.iter().map(|due| due.node)),
            opens,
        }),
        again: until_open.clamp(SHORT_RECHECK_INTERVAL, MAX_CLOSED_WINDOW_INTERVAL),
    }
}

fn hold(reasons: BlockedReasons) -> Decision {
    let needs_newer_view = reasons.shown.contains(&BlockedReason::ViewOlderThanPods);
    Decision::Hold {
        reasons,
        again: if needs_newer_view {
            SHORT_RECHECK_INTERVAL
        } else {
            RECHECK_INTERVAL
        },
    }
}

#[derive(Clone, Copy)]
enum RestartKind {
    InTurn,
    Repair,
    OutOfTurn,
    ExpiredCertificates,
}

impl RestartKind {
    fn keeps_revision(self) -> bool {
        matches!(self, Self::OutOfTurn | Self::ExpiredCertificates)
    }

    fn skips_guards(self) -> bool {
        matches!(self, Self::Repair | Self::ExpiredCertificates)
    }
}

/// Decides to delete these pods, and adds them to the batch in the state.
fn begin_restart(
    input: &PlannerInput<'_>,
    state: &mut State,
    outdated: &[&OutdatedPod<'_>],
    kind: RestartKind,
    warnings: Vec<BlockedReason>,
) -> Decision {
    // A pod that keeps its revision tries nothing out.
    let as_before = kind.keeps_revision();
    let canary = !as_before && outdated.iter().any(|due| !state.proven.contains(&due.node.pool));

    let mut batch = state.batch.take().unwrap_or(Batch {
        members: Vec::new(),
        canary,
        since: input.now,
    });
    batch.since = input.now;
    batch.canary |= canary;

    batch
        .members
        .retain(|member| outdated.iter().all(|due| due.node.id != member.node));
    batch.members.extend(outdated.iter().map(|due| RolloutPod {
        node: due.node.id,
        uid: due.pod.uid.clone(),
    }));
    state.batch = Some(batch);

    for due in outdated.iter().filter(|due| !as_before && due.changes_revision()) {
        state.updated.insert(due.node.id);
        if canary && due.node.roles.broker {
            state.soaking = Some(due.node.id);
            state.soaking_since = None;
        }
    }

    state.elected = None;
    state.restore_leaders |= outdated.iter().any(|due| due.node.roles.broker);

    let pods = outdated.iter().map(|due| PodToRestart {
        node: due.node.id,
        uid: due.pod.uid.clone(),
        why: due.why.clone(),
    });
    Decision::Restart(Restart {
        pods: pods.collect(),
        canary,
        repair: kind.skips_guards(),
        as_before,
        warnings,
    })
}

/// Fills in the parts of the state that the status shows to users.
fn update_reported_state(input: &PlannerInput<'_>, state: &mut State, due: &[OutdatedPod<'_>], decision: &Decision) {
    if *decision == Decision::Settled {
        *state = State {
            answered: std::mem::take(&mut state.answered),
            ..State::default()
        };
        return;
    }

    let phase = match decision {
        Decision::Settled => RolloutPhase::Settled,
        Decision::Halted { .. } => RolloutPhase::Halted,
        _ if input.policy.paused => RolloutPhase::Paused,
        Decision::ElectPreferredLeaders { .. } => RolloutPhase::RestoringLeaders,
        Decision::Hold { reasons, .. } if reasons.shown == [BlockedReason::LeadersMoved] => {
            RolloutPhase::RestoringLeaders
        }
        Decision::Hold { reasons, .. } if ends_by_itself(reasons) => RolloutPhase::Rolling,
        _ if state.batch.is_some() => RolloutPhase::Rolling,
        _ if due.is_empty() => RolloutPhase::RestoringLeaders,
        _ => RolloutPhase::Waiting,
    };

    if state.phase != phase || state.since.is_none() {
        state.since = Some(input.now);
    }
    state.phase = phase;

    let current = state.batch.as_ref().map_or_else(Vec::new, Batch::ids);
    let waiting = due.iter().map(|due| due.node.id).filter(|id| !current.contains(id));
    state.queue = waiting.collect();

    state.blocked_by = match decision {
        Decision::Hold { reasons, .. } => reasons.lines(),
        Decision::Halted { .. } => vec![decision.to_string()],
        _ => Vec::new(),
    };
    state.blocked_reasons = match decision {
        Decision::Hold { reasons, .. } => reasons.listed().iter().map(|reason| reason.name().to_owned()).collect(),
        _ => Vec::new(),
    };
}

fn ends_by_itself(reasons: &BlockedReasons) -> bool {
    matches!(
        reasons.shown.as_slice(),
        [
            BlockedReason::Soaking { .. }
                | BlockedReason::AddressCached { .. }
                | BlockedReason::WriteUnconfirmed { .. }
        ]
    )
}
