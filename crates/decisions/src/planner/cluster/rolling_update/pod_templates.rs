//! Decides when a node's StatefulSet gets a new pod template. With `OnDelete`, a new template doesn't restart the
//! running pod, but Kubernetes creates every later pod from it, for example after a crash, a drain or the loss of a
//! Kubernetes node. So a StatefulSet keeps the template that its pod runs until the node's turn to restart. Then the
//! operator writes the template and evicts the pod. All other fields are applied immediately.
//!
//! | Node                                                          | Gets the newest template                       |
//! |---------------------------------------------------------------|------------------------------------------------|
//! | any, before the quorum has formed for the first time          | immediately                                    |
//! | has never run, while another node tries the revision first    | once that node runs it                         |
//! | has no StatefulSet, while the revision fails on another node  | once the resource is corrected                 |
//! | has no StatefulSet otherwise                                  | immediately                                    |
//! | its pod and its StatefulSet have different revisions          | immediately: neither is known to work          |
//! | has no pod, because Kubernetes can't create one               | immediately, unless another node fails with it |
//! | is hibernated                                                 | the same, and unless another node is trying it |
//! | a controller whose volume was abandoned to recover the quorum | immediately                                    |
//! | any other, and any whose next pod would be missing a volume   | when the rolling update restarts it            |

use super::halt;
use crate::model::Node;
use crate::planner::cluster::input::BaseInput;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::render::{self, DesiredObject, labels};
use kube::core::DynamicObject;
use productionkafka_api::{NodePhase, ProductionKafkaStatus, RolloutPhase, RolloutStatus};
use serde_json::Value;
use std::collections::BTreeMap;

pub const TEMPLATE: &str = "/spec/template";

/// When a StatefulSet gets another pod template.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum TemplateUpdate {
    AtOnce,
    /// When the node is restarted. If the StatefulSet's revision isn't the one that the pod runs, immediately.
    InTurn {
        runs: String,
    },
    /// There is no pod: immediately if Kubernetes can't create one and no other node fails with the new revision.
    Missing {
        fails_elsewhere: bool,
        /// Another node is the first to try the new revision.
        is_untried: bool,
    },
}

pub fn update_of(input: &BaseInput<'_>, node: &Node<'_>) -> TemplateUpdate {
    let recovery = input.state.recovery.as_ref();
    let is_abandoned = recovery.is_some_and(|recovery| node.roles.controller && recovery.survivor != node.id);
    if !input.state.bootstrapped || is_abandoned {
        return TemplateUpdate::AtOnce;
    }

    let runs = input.pods.iter().find(|pod| pod.name == node.names.pod);
    match runs.map(|pod| pod.revision.clone().unwrap_or_default()) {
        Some(runs) if Some(&runs) == input.revisions.get(&node.names.stateful_set) => TemplateUpdate::AtOnce,
        Some(runs) => TemplateUpdate::InTurn { runs },
        None => TemplateUpdate::Missing {
            is_untried: on_trial(input, node.id, |rollout| rollout.canary).is_some(),
            fails_elsewhere: unstartable(input, node.id).is_some()
                || on_trial(input, node.id, |rollout| rollout.phase == RolloutPhase::Halted).is_some(),
        },
    }
}

/// Returns the node that must run the new revision first, before the StatefulSet of node `id` is created with it.
fn begins_after(input: &BaseInput<'_>, id: i32) -> Option<i32> {
    if !input.state.bootstrapped {
        return None;
    }

    let has_run = input
        .status()
        .is_some_and(|status| has_run(status, input.cluster.generation, id));
    let is_open = |rollout: &RolloutStatus| rollout.phase == RolloutPhase::Halted || rollout.canary;
    // A node that has run doesn't wait for the first one: the quorum or its partitions may need it.
    let on_trial = if has_run { None } else { on_trial(input, id, is_open) };
    on_trial.or_else(|| unstartable(input, id))
}

/// Another node that the rolling update is replacing, if the rolling update meets the condition.
fn on_trial(input: &BaseInput<'_>, id: i32, condition: impl Fn(&RolloutStatus) -> bool) -> Option<i32> {
    let rollout = halt::last_rollout(input.cluster, input.state, input.status()).filter(condition)?;
    let current: Vec<i32> = rollout.current.iter().map(|pod| pod.node).collect();
    if current.contains(&id) {
        return None;
    }

    current.first().copied()
}

/// Another node whose pod can't start with the newest revision, while others still run an older one or the rolling
/// update has halted there. A missing node can't be the cause of such a failure.
fn unstartable(input: &BaseInput<'_>, id: i32) -> Option<i32> {
    let is_newest = |pod: &&KafkaPod| {
        let set = pod.name.strip_suffix("-0").unwrap_or_default();
        input.revisions.get(set) == pod.revision.as_ref()
    };
    let mut others = input.pods.iter().filter(|pod| pod.node_id != Some(id));
    let failing = others.clone().filter(is_newest).find(|pod| pod.unstartable)?;

    let is_older = others.any(|pod| pod.running && !is_newest(&pod));
    let halted = halt::halted_node(input.cluster, input.state);
    failing.node_id.filter(|failing| is_older || halted == Some(*failing))
}

impl TemplateUpdate {
    pub fn keeps(&self, live: &DynamicObject, wanted: &DesiredObject) -> bool {
        let revision_of_live = revision(&live.data);
        let created = live.data.pointer("/status/replicas").and_then(Value::as_i64);
        revision_of_live != revision(&wanted.body)
            && match self {
                Self::AtOnce => false,
                _ if loses_disk(&live.data, &wanted.body) => true,
                Self::InTurn { runs } => revision_of_live == Some(runs),
                Self::Missing {
                    fails_elsewhere,
                    is_untried,
                } => {
                    *fails_elsewhere || created.is_some_and(|created| created > 0) || (*is_untried && is_stopped(live))
                }
            }
    }
}

/// Which of the two writes of a restart comes first.
pub enum RestartOrder {
    TemplateFirst,
    /// The template gets an empty volume only once the pod is stopping, which takes seconds. If the operator fails in
    /// between, the next pod has the previous volume and restarts again.
    PodFirst,
}

/// `None` if the StatefulSet has the template already. In a repair, Kafka doesn't run, so Kubernetes replaces the pod
/// at once.
pub fn restart_order(live: &DynamicObject, wanted: &DesiredObject, is_repair: bool) -> Option<RestartOrder> {
    if revision(&live.data) == revision(&wanted.body) {
        None
    } else if !is_repair && loses_disk(&live.data, &wanted.body) {
        Some(RestartOrder::PodFirst)
    } else {
        Some(RestartOrder::TemplateFirst)
    }
}

/// Whether the next pod would start without a volume that the last one had. Only the rolling update may do that.
fn loses_disk(live: &Value, wanted: &Value) -> bool {
    let claims = |set: &Value| -> Vec<Value> {
        let volumes = set.pointer("/spec/template/spec/volumes").and_then(Value::as_array);
        let volumes = volumes.into_iter().flatten();
        let claims = volumes.filter_map(|volume| volume.pointer("/persistentVolumeClaim/claimName"));
        claims.cloned().collect()
    };
    let next = claims(wanted);
    claims(live).iter().any(|claim| !next.contains(claim))
}

/// The wanted StatefulSet, with the pod template of the live one.
pub fn with_template_of(live: &DynamicObject, wanted: &DesiredObject) -> DesiredObject {
    let mut child = wanted.clone();
    if let (Some(live), Some(template)) = (live.data.pointer(TEMPLATE), child.body.pointer_mut(TEMPLATE)) {
        *template = render::held(live, template);
    }
    child
}

pub fn revision(set: &Value) -> Option<&str> {
    annotation(set, labels::REVISION)
}

/// An annotation of the StatefulSet's pod template.
pub fn annotation<'a>(set: &'a Value, name: &str) -> Option<&'a str> {
    let annotations = set.pointer(TEMPLATE)?.pointer("/metadata/annotations")?;
    annotations.get(name)?.as_str()
}

/// Whether the node had a pod at the time of this status. A full list leaves out running brokers first, and a status of
/// an older generation doesn't know the nodes that the edit has added.
fn has_run(status: &ProductionKafkaStatus, generation: i64, id: i32) -> bool {
    if let Some(node) = status.nodes.iter().find(|node| node.id == id) {
        return node.phase != NodePhase::Missing;
    }

    let mut brokers = status.nodes.iter().filter(|node| !node.is_controller());
    status.omits_nodes()
        && status.observed_generation == Some(generation)
        && brokers.any(|node| node.phase == NodePhase::Running)
}

/// Whether the StatefulSet has no replicas, or Kubernetes hasn't seen yet that it has one again.
fn is_stopped(set: &DynamicObject) -> bool {
    let number = |field: &str| set.data.pointer(field).and_then(Value::as_i64);
    number("/spec/replicas") == Some(0) || number("/status/observedGeneration") < set.metadata.generation
}

/// StatefulSets that aren't applied yet, and why. A new one waits for its address, or for another node that tries a new
/// revision; a node that runs goes on without the listener until the address is there. `exists`: whether there is such
/// a StatefulSet.
pub fn postponed(input: &BaseInput<'_>, exists: impl Fn(&str) -> bool) -> BTreeMap<String, String> {
    let missing = input.addresses.missing(input.cluster, input.state);
    let why = |node: &Node<'_>| {
        if *input.hibernation == crate::planner::hibernation::Stage::StoppingBrokers && node.roles.controller {
            return Some("it stops once all brokers have stopped".to_owned());
        }
        if exists(&node.names.stateful_set) {
            return None;
        }

        let trial =
            begins_after(input, node.id).map(|first| format!("it starts once node {first} runs the new revision"));
        missing.get(&node.id).cloned().or(trial)
    };

    let entry = |node: &Node<'_>| Some((node.names.stateful_set.clone(), why(node)?));
    input.nodes().iter().filter_map(entry).collect()
}

/// The ConfigMaps that the pod template of a StatefulSet mounts.
pub fn config_maps_of(set: &Value) -> impl Iterator<Item = &str> {
    let volumes = set.pointer("/spec/template/spec/volumes").and_then(Value::as_array);
    let volumes = volumes.into_iter().flatten();
    volumes.filter_map(|volume| volume.pointer("/configMap/name")?.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_api::NodeStatus;

    #[test]
    fn a_broker_that_a_full_status_leaves_out_has_run() {
        let status = |count, phase| {
            let node = |id| NodeStatus {
                id,
                roles: "Broker".into(),
                phase,
                ..NodeStatus::default()
            };
            ProductionKafkaStatus {
                nodes: (0..count).map(node).collect(),
                observed_generation: Some(1),
                ..ProductionKafkaStatus::default()
            }
        };

        assert!(has_run(&status(100, NodePhase::Running), 1, 100));
        assert!(
            !has_run(&status(100, NodePhase::Running), 2, 100),
            "the edit may have added it"
        );
        assert!(
            !has_run(&status(100, NodePhase::Missing), 1, 100),
            "it may be missing, too"
        );
        assert!(
            !has_run(&status(99, NodePhase::Running), 1, 100),
            "the list is complete"
        );
    }
}
