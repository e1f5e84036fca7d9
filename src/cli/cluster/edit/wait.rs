//! Follows a request until the operator has carried it out.

use super::request::Request;
use crate::cli::cluster::selected::SelectedCluster;
use crate::cli::error::{CommandError, exit_code};
use crate::cli::output;
use crate::cli::output::terminal::Progress;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Secret;
use productionkafka_api::conditions::is_true;
use productionkafka_api::{
    ConditionType, NodePhase, ProductionKafkaStatus, RebalanceGoal, RebalancePhase, RolloutPhase, ServicePhase,
};
use productionkafka_decisions::planner::cluster::cause::Cause;
use productionkafka_decisions::planner::cluster::out_of_service::status as out_of_service;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// The request may end an earlier stall once the operator has seen it, and a lost answer looks like one for a moment.
const STALL_GRACE_PERIOD: Duration = Duration::from_secs(20);
const POLL_INTERVAL: Duration = Duration::from_secs(2);

enum State {
    Done,
    Waiting(String),
    Stalled(String),
}

/// Waits, says how that has ended, and returns the exit code.
pub async fn report(before: &SelectedCluster, request: Request, at: Timestamp, limit: Duration) -> ExitCode {
    let outcome = until_done(before, request, at, limit).await;
    output::note(match &outcome {
        Err(why) => format!("not done, and the request stays: {why}"),
        Ok(()) => "done".to_owned(),
    });
    exit_code(outcome.is_err())
}

/// The error says what is in the way. Failed reads are repeated, because a rolling restart can outlast a connection.
async fn until_done(before: &SelectedCluster, request: Request, at: Timestamp, limit: Duration) -> Result<(), String> {
    let progress = Progress::start("waiting for the operator");
    let begun = Instant::now();
    let mut last_progress = begun;
    let mut was_done = false;

    loop {
        let state = read_request_state(before, request, at)
            .await
            .unwrap_or_else(|error| State::Waiting(error.to_string()));
        match state {
            // The operator writes the status after the other objects, so one read may be too early.
            State::Done if was_done => return Ok(()),
            State::Done => {}
            State::Waiting(ref why) if begun.elapsed() < limit => progress.show(why),
            State::Stalled(ref why) if last_progress.elapsed() < STALL_GRACE_PERIOD && begun.elapsed() < limit => {
                progress.show(why);
            }
            State::Waiting(why) | State::Stalled(why) => return Err(why),
        }

        if !matches!(state, State::Stalled(_)) {
            last_progress = Instant::now();
        }
        was_done = matches!(state, State::Done);
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

async fn read_request_state(before: &SelectedCluster, request: Request, at: Timestamp) -> Result<State, CommandError> {
    let now = SelectedCluster::read(before.clients.clone(), &before.key.name).await?;
    let waiting = || State::Waiting("waiting for the operator".into());
    let Some(status) = now
        .resource
        .status
        .as_ref()
        .filter(|status| status.observed_generation == now.resource.metadata.generation)
    else {
        return Ok(waiting());
    };

    let is_done = match request {
        Request::Restart | Request::RestartNode(_) | Request::ForceRestart(_) => {
            are_replaced(before, &now, request.node())
                && is_true(&status.conditions, ConditionType::Ready)
                && (request.node().is_some() || is_rolled_out(status))
                && is_between_restarts(status)
        }
        Request::Pause => is_between_restarts(status) && Cause::of(status) != Some(Cause::InvalidSpec),
        Request::Resume => is_rolled_out(status),
        Request::Hibernate => has_reason(status, ConditionType::Ready, Cause::Hibernated.reason()),
        Request::Wake => has_reason(status, ConditionType::Ready, "AllNodesRunning"),
        Request::Rebalance => {
            status
                .rebalance
                .as_ref()
                .and_then(|moves| moves.answered.as_ref()?.parse().ok())
                >= Some(at)
        }
        Request::CancelRebalance => status
            .rebalance
            .as_ref()
            .is_none_or(|moves| moves.phase == RebalancePhase::Finished || moves.goal != RebalanceGoal::Spread),
        Request::Demote(node) => return Ok(service_state(status, node, Some(ServicePhase::Demoted))),
        Request::Stop(node) | Request::ForceStop(node) => {
            return Ok(service_state(status, node, Some(ServicePhase::Stopped)));
        }
        Request::BringBack(node) => return Ok(service_state(status, node, None)),
        Request::Renew => {
            has_reason(status, ConditionType::CertificatesValid, "Current") && last_renewal(&now).await? >= Some(at)
        }
    };
    if is_done {
        return Ok(State::Done);
    }

    let is_settled = Cause::of(status) == Some(Cause::Settled);
    Ok(match status.next_action.clone() {
        None => waiting(),
        Some(_) if is_settled => waiting(),
        Some(why) if is_true(&status.conditions, ConditionType::Stalled) => State::Stalled(why),
        Some(why) => State::Waiting(why),
    })
}

/// `goal`: `None` for a node in service. Other nodes don't count, because these requests are made during incidents.
fn service_state(status: &ProductionKafkaStatus, node: i32, goal: Option<ServicePhase>) -> State {
    let entry = status.out_of_service.iter().find(|entry| entry.node == node);
    let listed = status.nodes.iter().find(|listed| listed.id == node);
    let down = listed.filter(|listed| goal.is_none() && listed.phase != NodePhase::Running);

    if let Some(down) = down {
        let why = format!(
            "node {node}: {}",
            down.message.as_deref().unwrap_or("it doesn't run yet")
        );
        return if down.phase == NodePhase::Failing {
            State::Stalled(why)
        } else {
            State::Waiting(why)
        };
    }
    if entry.map(|entry| entry.phase) == goal {
        return State::Done;
    }

    let Some(entry) = entry else {
        return State::Waiting(status.next_action.clone().unwrap_or_default());
    };
    let why = out_of_service::notice(entry, |_| "`bring-back`".to_owned()).message;
    if entry.blocked_by.is_some() {
        State::Stalled(why)
    } else {
        State::Waiting(why)
    }
}

fn has_reason(status: &ProductionKafkaStatus, kind: ConditionType, reason: &str) -> bool {
    status
        .conditions
        .iter()
        .any(|condition| condition.is(kind) && condition.reason == reason)
}

fn is_rolled_out(status: &ProductionKafkaStatus) -> bool {
    status
        .rollout
        .iter()
        .all(|rollout| rollout.phase == RolloutPhase::Settled)
}

fn is_between_restarts(status: &ProductionKafkaStatus) -> bool {
    status.rollout.iter().all(|rollout| rollout.current.is_empty())
}

fn are_replaced(before: &SelectedCluster, now: &SelectedCluster, node: Option<i32>) -> bool {
    let pods: Vec<KafkaPod> = now.pods.iter().map(KafkaPod::of).collect();
    let mut old = before
        .pods
        .iter()
        .map(KafkaPod::of)
        .filter(|pod| node.is_none() || pod.node_id == node);
    old.all(|old| {
        pods.iter()
            .any(|new| new.name == old.name && new.uid != old.uid && new.ready)
    })
}

/// When the Secret with the operator's certificate was last written.
async fn last_renewal(cluster: &SelectedCluster) -> Result<Option<Timestamp>, CommandError> {
    let name = cluster.names().operator_tls();
    let secrets = cluster.objects::<Secret>();
    let secret = secrets.call("get", &name, secrets.api.get_metadata(&name)).await?;
    Ok(secret
        .metadata
        .managed_fields
        .into_iter()
        .flatten()
        .filter_map(|entry| Some(entry.time?.0))
        .max())
}
