//! What tiered storage adds to the checks before and after a restart, and before a broker gets empty volumes.

use crate::planner::cluster::action::Plan;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::snapshot::live::{Read, RemoteReadCheck};
use crate::planner::rolling_update::{Node, POD_START_TIMEOUT, Phase, RemoteReadProblem};
use jiff::SignedDuration;
use productionkafka_api::RolloutStatus;
use productionkafka_kafka_client::tiered_storage::tiered_topics::RemoteRead;

/// The first reads of a new process are slow, because it loads the plugin's classes and logs in.
const WARM_UP: SignedDuration = SignedDuration::from_mins(1);

/// `last`: names the nodes that are being restarted.
pub fn add(input: &ClusterInput, last: Option<&RolloutStatus>, nodes: &mut [Node], plan: &mut Plan) {
    if input.cluster.tiered_storage.is_none() {
        keep_while_topics_are_tiered(input, nodes, plan);
    } else if let Some(rollout) = last
        && input.cluster.has_tiered_storage(&input.state)
    {
        check_restarted(input, rollout, nodes, plan);
    }
}

/// Validation knows the tiered topics of a minute ago. A broker with one doesn't start without tiered storage.
fn keep_while_topics_are_tiered(input: &ClusterInput, nodes: &mut [Node], plan: &mut Plan) {
    let has_tiered_storage = |node: &&mut Node| {
        let mut pods = input.live.pods.iter().flat_map(|pods| pods.values());
        pods.any(|pod| pod.summary.node_id == Some(node.id) && pod.summary.has_tiered_storage)
    };

    for node in nodes.iter_mut().filter(has_tiered_storage) {
        let refusal = match plan.read(Read::TieredTopics, input.live.tiered_topics.as_ref()) {
            Some(Ok(topics)) => topics.keys().next().map(|topic| {
                format!("topic {topic} is tiered, so no broker starts without spec.tieredStorage: restore that field")
            }),
            // Removing the field is also how a plugin that doesn't start is reverted.
            _ if !node.is_ready() => None,
            Some(Err(error)) => Some(format!("it's unknown whether a topic is still tiered: {error}")),
            None => Some("it's unknown whether a topic is still tiered".to_owned()),
        };
        node.refused = node.refused.take().or(refusal);
    }
}

/// A restarted broker counts as healthy only once it serves remote records.
fn check_restarted(input: &ClusterInput, rollout: &RolloutStatus, nodes: &mut [Node], plan: &mut Plan) {
    let is_in_sync = |id: i32| {
        let mut partitions = input.live.kafka.iter().flat_map(|kafka| &kafka.partitions);
        partitions.all(|partition| partition.lagging().all(|lagging| lagging != id))
    };
    let is_restarted = |node: &&mut Node| {
        let uid = node.pod.as_ref().map(|pod| &pod.uid);
        let is_replaced = rollout
            .current
            .iter()
            .any(|pod| pod.node == node.id && Some(&pod.uid) != uid);
        is_replaced && node.roles.broker && node.is_ready() && is_in_sync(node.id)
    };

    let restarted: Vec<&mut Node> = nodes.iter_mut().filter(is_restarted).collect();
    if !restarted.is_empty() {
        plan.reads
            .insert(Read::RemoteReads(restarted.iter().map(|node| node.id).collect()));
    }

    for node in restarted {
        let ready_for = match node.phase() {
            Some(Phase::Ready { since, .. }) => input.now.duration_since(*since),
            _ => SignedDuration::ZERO,
        };
        node.remote_read = match input.live.remote_reads.get(&node.id) {
            Some(Ok(check)) => judge(check, ready_for),
            unanswered => Some(RemoteReadProblem {
                message: not_checked(unanswered),
                halts: false,
            }),
        };
    }
}

fn judge(check: &RemoteReadCheck, ready_for: SignedDuration) -> Option<RemoteReadProblem> {
    let problem = check.read.problem()?;
    if matches!(check.read, RemoteRead::Loading(_)) && ready_for < POD_START_TIMEOUT {
        return Some(RemoteReadProblem {
            message: format!("{problem} yet"),
            halts: false,
        });
    }

    // If no replica can read, the restart isn't the cause, and the next one may be part of the repair.
    let other = check.works_on?;
    Some(RemoteReadProblem {
        message: format!("{problem}; broker {other} can read it"),
        halts: ready_for >= WARM_UP,
    })
}

fn not_checked(answer: Option<&Result<RemoteReadCheck, String>>) -> String {
    match answer {
        Some(Err(error)) => format!("hasn't shown that it reads from the bucket: {error}"),
        _ => "hasn't shown that it reads from the bucket".to_owned(),
    }
}

/// Something that the plugin fails at. A read that works doesn't outweigh it, because it may come from the plugin's cache.
pub fn known_problem(input: &ClusterInput) -> Option<String> {
    // The status keeps the problems while a new process of the operator repeats its checks.
    let reported = || input.status()?.tiered_storage.as_ref()?.problems.first().cloned();
    let tiered = input.snapshot.tiered_storage.as_ref();
    let stall_timeout = input.cluster.timing.tiering_stall_timeout;
    let observed = tiered.and_then(|tiered| tiered.problems(stall_timeout).into_iter().next());
    observed.or_else(reported)
}

/// With empty volumes, a broker gets in sync only if it can read from the bucket.
pub fn ensure_bucket_is_readable(input: &ClusterInput, broker: i32, plan: &mut Plan) -> Result<(), String> {
    if !input.cluster.has_tiered_storage(&input.state) {
        return Ok(());
    }
    if let Some(problem) = known_problem(input) {
        return Err(problem);
    }

    plan.reads.insert(Read::RemoteReads(vec![broker]));
    let problem = match input.live.remote_reads.get(&broker) {
        Some(Ok(check)) => check.read.problem(),
        unanswered => Some(not_checked(unanswered)),
    };
    problem.map_or(Ok(()), |problem| Err(format!("broker {broker} {problem}")))
}
