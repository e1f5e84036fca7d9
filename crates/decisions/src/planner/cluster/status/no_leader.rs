//! Says why there is no active controller, or why that isn't known.

use super::{nodes, quorum};
use crate::model::Node;
use crate::planner::cluster::cause::{Cause, Notice};
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::quorum::unsafe_recovery;
use crate::planner::rolling_update::node_list;
use productionkafka_api::{ConditionStatus, NodePhase, NodeStatus, ProductionKafkaStatus};

pub(super) fn notice(input: &ClusterInput, status: &ProductionKafkaStatus) -> Option<Notice> {
    if input.quorum().is_some_and(|quorum| quorum.leader_id.is_some()) {
        return None;
    }

    let verdict = quorum::healthy(status.quorum.as_ref(), &status.nodes, input);
    let is_unobserved = verdict.status == ConditionStatus::Unknown;
    // Without a leader, controllers that run are unready, too. Only their answers tell them from those that hang.
    let are_answers_known = is_unobserved || input.snapshot.controller_logs().next().is_some();
    let silent = if are_answers_known {
        silent_majority(input)
    } else {
        None
    };
    if is_unobserved && silent.is_none() {
        return Some(Cause::KafkaNotObserved.with(verdict.message));
    }

    // An empty disk has no vote, so waiting doesn't help if another controller has metadata and no majority is left.
    let logs = input.snapshot.log_ends.as_deref().unwrap_or_default();
    let all = input.state.controllers.len();
    let mut empty = unsafe_recovery::empty_nodes(input);
    empty.extend(logs.iter().filter(|log| log.log_end == 0).map(|log| log.id));
    let empty: Vec<String> = empty.iter().map(|id| format!("controller {id}")).collect();
    if logs.iter().any(|log| log.log_end > 0) && all.saturating_sub(empty.len()) <= all / 2 {
        let empty = empty.join(", ");
        return Some(Cause::QuorumLost.with(format!(
            "too few controllers have metadata to elect a leader (empty disks: {empty}); {} says what you can do",
            input.command("quorum", "")
        )));
    }

    let controllers = input.cluster.controller_nodes(&input.state);
    let lost = |node: &Node<'_>| Some((node.id, nodes::lost_kubernetes_node(input, &node.names.pod)?));
    let troubled = |node: &Node<'_>| Some((node.id, input.pod(node)?.trouble.as_ref()?));
    let failing = controllers
        .iter()
        .find_map(lost)
        .or_else(|| controllers.iter().find_map(troubled));
    let runs =
        |node: &&NodeStatus| node.is_controller() && matches!(node.phase, NodePhase::Running | NodePhase::Starting);
    Some(Cause::NoLeader.with(match (failing, silent) {
        (Some((id, why)), _) => format!("there is no active controller, since controller {id} doesn't run: {why}"),
        (None, Some(ids)) if ids.len() > 1 => format!(
            "there is no active controller, since controllers {} don't answer; check whether their processes or \
             Kubernetes nodes hang",
            node_list(&ids)
        ),
        (None, Some(ids)) => format!(
            "there is no active controller, since controller {} doesn't answer; check whether its process or Kubernetes \
             node hangs",
            node_list(&ids)
        ),
        (None, None) if status.nodes.iter().filter(runs).count() > all / 2 => {
            "the controllers run and are electing a leader; if this takes minutes, see docs/quorum.md".to_owned()
        }
        (None, None) => format!("{} (docs/quorum.md says what a person can do)", verdict.message),
    }))
}

/// The controllers that answer neither the kubelet nor the operator, if the others are too few for a quorum. At least
/// one of them has been ready with its present process, so this is no start.
fn silent_majority(input: &ClusterInput) -> Option<Vec<i32>> {
    let controllers = input.cluster.controller_nodes(&input.state);
    let answers = |node: &Node<'_>| {
        input.pod(node).is_some_and(|pod| pod.ready) || input.snapshot.controller_logs().any(|log| log.id == node.id)
    };
    let silent: Vec<&Node<'_>> = controllers.iter().filter(|node| !answers(node)).collect();

    let was_ready = |node: &&Node<'_>| input.pod(node).is_some_and(|pod| pod.unready_since.is_some());
    let is_quorum_lost = controllers.len() - silent.len() < quorum::majority(controllers.len());
    (is_quorum_lost && silent.iter().any(was_ready)).then(|| silent.iter().map(|node| node.id).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::cluster::snapshot::pod::KafkaPod;
    use crate::test_support::objects::identity_of;
    use crate::test_support::resource::{valid_cluster, valid_resource};
    use crate::test_support::snapshot::input_of;
    use jiff::Timestamp;
    use std::sync::Arc;

    #[test]
    fn a_quorum_that_does_not_answer_is_lost_if_a_majority_has_turned_unready() {
        for (unready, was_ready, expected) in [
            (vec![0, 2], true, Cause::NoLeader),
            (vec![0], true, Cause::KafkaNotObserved),
            (vec![0, 2], false, Cause::KafkaNotObserved),
        ] {
            let cluster = valid_cluster();
            let state = identity_of(&cluster);
            let mut input = input_of(valid_resource(), Arc::new(cluster), state, Timestamp::UNIX_EPOCH);
            let pod = |node: &Node<'_>| KafkaPod {
                name: node.names.pod.clone(),
                node_id: Some(node.id),
                running: true,
                ready: !unready.contains(&node.id),
                unready_since: (was_ready && unready.contains(&node.id)).then_some(Timestamp::UNIX_EPOCH),
                ..KafkaPod::default()
            };
            let pods = input.nodes().iter().map(pod).collect();
            input.snapshot.pods = pods;

            let notice = notice(&input, &ProductionKafkaStatus::default()).unwrap();

            assert_eq!(notice.cause, expected, "{unready:?}");
            assert_eq!(notice.message.contains("controllers 0, 2"), expected == Cause::NoLeader);
        }
    }
}
