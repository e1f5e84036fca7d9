//! Recovers a quorum that has lost its majority for good: it continues with the one controller that a user has chosen.
//!
//! | Step                                                                | If it's repeated                         |
//! |---------------------------------------------------------------------|------------------------------------------|
//! | save the decision in the cluster state; the others get new volumes  | not done again                           |
//! | delete the others' pods that have the previous volumes              | observed as done                         |
//! | delete the survivor's pod; `node-init` then makes it the only voter | rejected by `node-init`, or seen as done |
//! | once it is the leader and the only voter, remove the decision       | observed as done                         |
//!
//! Other nodes that are also brokers must have lost all their volumes. With their new ones, they wait in the start check
//! until the remaining replicas lead (`start_decision::after_recovery`).
//!
//! After that the other controllers get votes in the same way as new controllers. Nothing happens without the
//! annotation, which is only valid for one controller with one epoch and offset. It must not restart the survivor while
//! the others could still start with their previous volumes: these contain the old voters, so the others would form a
//! second quorum. That is why each step reads the pods and StatefulSets live. The watch cache may be outdated,
//! especially when Kubernetes nodes have just been lost.

use crate::model::Node;
use crate::model::state::cluster_state::RecoveryDecision;
use crate::planner::cluster::action::{Disruption, Plan};
use crate::planner::cluster::cause::Cause;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::snapshot::live::Read;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::planner::cluster::state::state_change::StateChange;
use crate::render::{SOLE_VOTER, labels};
use k8s_openapi::api::apps::v1::StatefulSet;
use productionkafka_kafka_client::unsafe_recovery::checks::{LogEnd, LostQuorum, objections};
use productionkafka_kafka_client::views::QuorumView;
use std::collections::BTreeSet;

/// Annotation with the user's decision: `controller=2 epoch=7 offset=4711`.
pub const ANNOTATION: &str = "productionkafka.dev/recover-quorum";

/// Returns whether the quorum is being recovered, or may be. Nothing else changes it then.
pub fn plan(input: &ClusterInput, plan: &mut Plan) -> bool {
    plan.report.recovery = None;
    let mut controllers = input.nodes();
    controllers.retain(|node| node.roles.controller);

    match (&input.state.recovery, input.annotation(ANNOTATION)) {
        (Some(recovery), _) => continue_recovery(input, &controllers, recovery, plan),
        (None, Some(asked)) if input.state.recovered.as_deref() != Some(asked) => {
            if let Err(why) = begin_recovery(input, &controllers, asked, plan) {
                plan.report.recovery =
                    Some(Cause::RequestUnreadable.with(format!("metadata.annotations[{ANNOTATION}]: {why}")));
                return false;
            }
        }
        (None, _) => return false,
    }

    plan.blocks_restarts = true;
    true
}

/// The nodes with both roles that have lost all their volumes. Without a quorum, their Kafka ends after a minute and is
/// started again later, so most of the time they report no log.
pub fn empty_nodes(input: &ClusterInput) -> BTreeSet<i32> {
    let is_empty = |node: &Node<'_>| {
        let has_lost_claims = input.snapshot.volumes.nodes_without_claims.contains(&node.id);
        match input.snapshot.controller_logs().find(|log| log.id == node.id) {
            // Only the first volume has the metadata log.
            Some(log) => log.log_end == 0 && (has_lost_claims || node.disks.len() == 1),
            None => has_lost_claims,
        }
    };
    let controllers = input.cluster.controller_nodes(&input.state).into_iter();
    let brokers = controllers.filter(|node| node.roles.broker);
    brokers.filter(is_empty).map(|node| node.id).collect()
}

/// Leaves out the nodes that are silent, and whose new PVCs may come from a snapshot. `None` until the PVCs are read.
fn confirmed_empty_nodes(input: &ClusterInput, controllers: &[Node<'_>], plan: &mut Plan) -> Option<BTreeSet<i32>> {
    let mut empty = empty_nodes(input);
    let mut are_read = true;

    for node in controllers {
        let has_reported = input.snapshot.controller_logs().any(|log| log.id == node.id);
        if !empty.contains(&node.id) || has_reported && node.disks.len() == 1 {
            continue;
        }

        for disk in &node.disks {
            match plan.read(Read::Claim(disk.claim.clone()), input.live.claims.get(&disk.claim)) {
                Some(Some(claim)) if claim.may_be_restored => {
                    empty.remove(&node.id);
                }
                Some(_) => {}
                None => are_read = false,
            }
        }
    }
    are_read.then_some(empty)
}

fn pod<'a>(input: &'a ClusterInput, node: &Node<'_>) -> Option<&'a KafkaPod> {
    input.live.pod(&node.names.pod).map(|pod| &pod.summary)
}

fn begin_recovery(input: &ClusterInput, controllers: &[Node<'_>], asked: &str, plan: &mut Plan) -> Result<(), String> {
    let invalid = |_| format!("{asked:?} isn't like `controller=2 epoch=7 offset=4711`");
    let chosen: LogEnd = asked.parse().map_err(invalid)?;

    let pods = plan.read(Read::Pods, input.live.pods.as_ref());
    let (Some(_), Some(empty)) = (pods, confirmed_empty_nodes(input, controllers, plan)) else {
        return Ok(());
    };

    let brokers = controllers.iter().filter(|node| node.roles.broker);
    let may_run = |node: &&Node<'_>| pod(input, node).is_some_and(|pod| pod.worker_node.is_some());
    let log_ends = input.snapshot.controller_logs().map(|controller| LogEnd {
        id: controller.id,
        epoch: controller.epoch,
        offset: controller.log_end,
    });
    let quorum = LostQuorum {
        leaderless: input.kafka().is_some_and(|kafka| kafka.leaderless),
        controllers: &input.state.controllers,
        brokers: &brokers.map(|node| node.id).collect(),
        empty: &empty,
        running: &controllers.iter().filter(may_run).map(|node| node.id).collect(),
        standing: &log_ends.collect::<Vec<_>>(),
    };

    let problems: Vec<String> = objections(&quorum, &chosen).iter().map(ToString::to_string).collect();
    if !problems.is_empty() {
        return Err(problems.join("; "));
    }

    plan.save(StateChange::RecoveryBegun(RecoveryDecision {
        survivor: chosen.id,
        log_end: chosen.offset,
        since: input.now.to_string(),
        asked: asked.to_owned(),
    }));
    plan.report_quorum(Cause::QuorumRecovering, "the other controllers get new volumes");
    Ok(())
}

fn continue_recovery(input: &ClusterInput, controllers: &[Node<'_>], recovery: &RecoveryDecision, plan: &mut Plan) {
    let survivor = recovery.survivor;
    let is_alone = |quorum: &QuorumView| quorum.voters.iter().map(|voter| voter.id).eq([survivor]);
    if input
        .quorum()
        .is_some_and(|quorum| quorum.leader_id == Some(survivor) && is_alone(quorum))
    {
        plan.save(StateChange::RecoveryEnded);
        return plan.report_quorum(Cause::QuorumChanging, "the other controllers join again");
    }

    let sets = controllers.iter().map(|node| node.names.stateful_set.clone());
    plan.reads.extend(sets.map(Read::StatefulSet));
    if plan.read(Read::Pods, input.live.pods.as_ref()).is_none() {
        return;
    }

    let others = controllers.iter().filter(|node| node.id != survivor);
    let former = others.filter_map(|node| pod(input, node).filter(|pod| pod.revision.as_ref() != input.revision(node)));
    let mut pods: Vec<KafkaPod> = former.cloned().collect();

    // The survivor restarts last. Other controllers that could still start with their previous volumes would form a
    // second quorum.
    let message = if let Some(pod) = pods.first() {
        format!("pod {} with its previous volume is being deleted", pod.name)
    } else if let Some(node) = controllers.iter().find(|node| !has_template(input, node, survivor)) {
        let name = &node.names.stateful_set;
        format!("Kubernetes may still start a pod of StatefulSet {name} from its previous template")
    } else {
        let pod = input.node(survivor).and_then(|node| pod(input, &node));
        pods.extend(pod.filter(|pod| pod.created < recovery.since.parse().ok()).cloned());
        format!("controller {survivor} becomes the only voter")
    };

    pods.retain(|pod| !pod.terminating);
    let refusal = input.report.refused_deletion.as_ref();
    let refusal = refusal.filter(|refusal| pods.iter().any(|pod| pod.uid == refusal.request));
    plan.report_quorum(
        Cause::QuorumRecovering,
        refusal.map_or(&message, |refusal| &refusal.message),
    );

    plan.disruption = (!pods.is_empty()).then_some(Disruption::DeletePods(pods));
}

/// Whether the controller's StatefulSet is known to create no pod from its previous template.
fn has_template(input: &ClusterInput, node: &Node<'_>, survivor: i32) -> bool {
    match input.live.stateful_sets.get(&node.names.stateful_set) {
        // The survivor keeps its revision until its turn in a rolling update.
        Some(Some(set)) if node.id == survivor => is_observed(set) && is_sole_voter(set),
        Some(Some(set)) => is_observed(set) && revision(set) == input.revision(node),
        Some(None) => true,
        None => false,
    }
}

fn revision(set: &StatefulSet) -> Option<&String> {
    let metadata = set.spec.as_ref()?.template.metadata.as_ref()?;
    metadata.annotations.as_ref()?.get(labels::REVISION)
}

/// Whether Kubernetes creates pods from the StatefulSet's present template.
fn is_observed(set: &StatefulSet) -> bool {
    set.status.as_ref().and_then(|status| status.observed_generation) >= set.metadata.generation
}

fn is_sole_voter(set: &StatefulSet) -> bool {
    let pod_spec = set.spec.iter().filter_map(|spec| spec.template.spec.as_ref());
    let containers = pod_spec.flat_map(|pod_spec| pod_spec.init_containers.iter().flatten());
    containers
        .flat_map(|container| container.env.iter().flatten())
        .any(|variable| variable.name == SOLE_VOTER)
}
