//! The one decision that the probe takes part in: a canary fails if a check worked before its restart, and doesn't
//! afterwards. Without a result, nothing waits for the probe.

use super::judgement::{self, serving_brokers};
use super::notices::sentence;
use super::results::Check;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::rolling_update::halt;
use crate::planner::rolling_update::ProbeProblem;

/// `None` for every node but the canary that is being observed.
pub fn problem(input: &ClusterInput, node: i32) -> Option<ProbeProblem> {
    if input.status()?.rollout.as_ref()?.soaking != Some(node) {
        return None;
    }

    let status = judgement::status(input)?;
    let broker = serving_brokers(input).into_iter().find(|broker| broker.id == node)?;
    // A new process of the operator hasn't seen the previous pod, and keeps the verdict.
    let is_halted = halt::halted_node(&input.cluster, &input.state) == Some(node);

    // What fails on other brokers, too, doesn't come from the new revision.
    let mut own = status.failures.iter().filter(|failure| failure.brokers == [node]);
    let new = own.find(|failure| {
        let check = broker.check(failure.listener.as_deref());
        check.and_then(|check| check.worked_before).unwrap_or(is_halted)
    });
    if let Some(failure) = new {
        return Some(ProbeProblem::Lasts(sentence(failure)));
    }

    let checks = broker.checks.filter(|_| status.unknown.is_none())?;
    let is_undecided = |check: &Check| {
        check.worked_before == Some(true) && !check.has_worked && check.failure.is_some() && !check.is_lasting
    };
    let mut all = checks.listeners.values().chain([&checks.write]);
    all.any(is_undecided).then_some(ProbeProblem::Undecided)
}
