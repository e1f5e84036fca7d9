//! Stops one node at a time: checks the live cluster, saves the decision, and ends the pod. The next reconciliation takes
//! the replica from its StatefulSet.

use super::fitness;
use super::status::Progress;
use crate::model::Node;
use crate::planner::cluster::action::{Disruption, Event, NodeStop, Plan};
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::rolling_update::restart_input::deleted_claim_message;
use crate::planner::cluster::snapshot::live::Read;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::planner::cluster::state::state_change::StateChange;
use crate::planner::out_of_service::stop::Stop;
use crate::planner::rolling_update::VIEW_BOUND;
use jiff::Timestamp;
use productionkafka_api::conditions::is_true;
use productionkafka_api::{ConditionType, OutOfService, ServicePhase};
use std::collections::BTreeMap;

/// Writes wait for a slow broker until it has shut down, and one that hangs never does. Killing it costs a log recovery.
const FAILING_BROKER_GRACE_SECONDS: u32 = 5;

enum Decision<'a> {
    /// With the pod, if there is one.
    Stop(Option<&'a KafkaPod>),
    IsEnding,
    Wait(String),
    Blocked(String),
}

pub fn plan(input: &ClusterInput, plan: &mut Plan) -> BTreeMap<i32, Progress> {
    let maintenance = &input.cluster.maintenance;
    let saved = &input.state.observed.stopped_nodes;
    let mut stopped = saved & &maintenance.stopped;
    let mut progress = BTreeMap::new();

    let requested = maintenance
        .out_of_service
        .iter()
        .filter(|(_, level)| level.is_stopped());
    for (node, level) in requested.filter_map(|(id, level)| Some((input.node(*id)?, *level))) {
        let decision = if stopped.contains(&node.id) {
            Decision::IsEnding
        } else if plan.disruption.is_some() || plan.blocks_restarts {
            Decision::Wait("another change comes first".to_owned())
        } else {
            decide(input, &node, level, plan)
        };

        let stopping = Progress::of(ServicePhase::Stopping);
        let next = match decision {
            Decision::IsEnding if input.pod(&node).is_none() => Progress::of(ServicePhase::Stopped),
            Decision::IsEnding => {
                stopped.insert(node.id);
                stopping.blocked_by(input.pod(&node).and_then(|pod| overdue(pod, input.now)))
            }
            Decision::Stop(pod) => {
                stopped.insert(node.id);
                end_pod(input, &node, pod, plan);
                let refusal = plan.report.refused_stop.as_ref().filter(|(id, _)| *id == node.id);
                stopping.blocked_by(refusal.map(|(_, why)| why.clone()))
            }
            Decision::Wait(why) => stopping.saying(why),
            Decision::Blocked(why) => stopping.blocked_by(Some(why)),
        };
        progress.insert(node.id, next);
    }

    if plan.report.stopping.is_none() {
        plan.report.refused_stop = None;
    }
    if stopped != *saved {
        plan.save(StateChange::NodesStopped(stopped));
    }
    progress
}

fn overdue(pod: &KafkaPod, now: Timestamp) -> Option<String> {
    pod.is_overdue(now).then(|| {
        format!(
            "pod {} doesn't end, as with a hanging disk or a dead Kubernetes node",
            pod.name
        )
    })
}

fn decide<'a>(input: &'a ClusterInput, node: &Node<'_>, level: OutOfService, plan: &mut Plan) -> Decision<'a> {
    plan.reads.extend([Read::Pods, Read::Kafka]);
    let Some(pods) = &input.live.pods else {
        return Decision::Blocked("the operator can't list the pods".to_owned());
    };

    let pod = pods.get(&node.names.pod).map(|pod| &pod.summary);
    // The watch cache may still have the pod as it was before the last step.
    if input.state.observed.stopped_nodes.contains(&node.id) && !pod.is_some_and(KafkaPod::serves) {
        return Decision::IsEnding;
    }

    let mut claims = pod.into_iter().flat_map(|pod| &pod.claims);
    if let Some(claim) = claims.find(|claim| input.snapshot.volumes.deleted.contains(*claim)) {
        return Decision::Blocked(deleted_claim_message(claim));
    }
    // That takes nothing away, so it needs no answer from Kafka. All brokers may need a repair.
    if pod.is_some_and(KafkaPod::cannot_run) {
        return Decision::Stop(pod);
    }

    let Some(kafka) = plan.read_kafka(input) else {
        return Decision::Blocked(input.live.kafka_problem());
    };
    let is_fresh = kafka.taken_at >= input.live.pods_at && input.now.duration_since(kafka.taken_at) <= VIEW_BOUND;
    if !is_fresh || kafka.quorum.leader.is_none() {
        return Decision::Wait("the operator needs a newer answer from the active controller".to_owned());
    }

    let serving = pods.values().filter(|pod| pod.summary.serves());
    let check = Stop {
        node: node.id,
        is_forced: level == OutOfService::ForceStopped,
        ready: &serving.filter_map(|pod| pod.summary.node_id).collect(),
        kafka,
    }
    .check();

    match check.obstacles.first() {
        Some(obstacle) => Decision::Blocked(obstacle.to_string()),
        None if check.after_demotion.is_empty() => Decision::Stop(pod),
        None => Decision::Wait(format!("the followers of {} catch up first", check.after_demotion)),
    }
}

fn end_pod(input: &ClusterInput, node: &Node<'_>, pod: Option<&KafkaPod>, plan: &mut Plan) {
    plan.report.stopping = Some(node.id);
    plan.blocks_restarts = true;
    if plan.report.refused_stop.is_none() {
        plan.events.push(Event {
            is_warning: false,
            reason: "StoppingNode",
            note: format!("stop node {}", node.id),
        });
    }

    let Some(pod) = pod.filter(|pod| !pod.terminating) else {
        return;
    };
    // The operator's own budget allows no eviction from a cluster that has a problem.
    let conditions = input.status().map_or(&[][..], |status| &status.conditions);
    let is_calm = [
        ConditionType::Ready,
        ConditionType::FullyReplicated,
        ConditionType::QuorumHealthy,
    ];
    let is_calm = is_calm.into_iter().all(|kind| is_true(conditions, kind))
        && input.kafka().is_some_and(|kafka| kafka.stale_brokers().is_empty());
    let is_failing = fitness::is_failing(input, pod);
    let is_forced = input.cluster.maintenance.out_of_service.get(&node.id) == Some(&OutOfService::ForceStopped);

    plan.disruption = Some(Disruption::StopNode(NodeStop {
        node: node.id,
        pod: Box::new(pod.clone()),
        evict: is_calm && !is_failing && !is_forced,
        grace_seconds: is_failing.then_some(FAILING_BROKER_GRACE_SECONDS),
    }));
}
