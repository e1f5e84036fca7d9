//! Decides when a node's StatefulSet gets a new pod template. With `OnDelete`, a new template doesn't restart the running
//! pod, but Kubernetes creates every later pod from it, for example after a crash, a drain or the loss of a Kubernetes
//! node. So a StatefulSet keeps the template that its pod runs until the node's turn to restart. Then this module writes the
//! template and evicts the pod. All other fields are applied immediately.
//!
//! | Node                                                                 | Gets the newest template                       |
//! |----------------------------------------------------------------------|------------------------------------------------|
//! | any, before the quorum has formed for the first time                 | immediately                                    |
//! | has never run, while another node is the first to try the revision   | once that node runs it                         |
//! | has no StatefulSet, while another node can't start with the revision | once the resource is corrected                 |
//! | has no StatefulSet otherwise                                         | immediately                                    |
//! | its pod and its StatefulSet have different revisions                 | immediately: neither is known to work          |
//! | has no pod, because Kubernetes can't create one                      | immediately, unless another node fails with it |
//! | is hibernated                                                        | the same, and unless another node is trying it |
//! | a controller whose volume was abandoned to recover the quorum        | immediately                                    |
//! | any other, and any whose next pod would be missing a volume          | when the rolling update restarts it            |

use crate::api::{ProductionKafkaStatus, RolloutPhase, RolloutStatus};
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::applied_cache::ObjectKey;
use crate::k8s::apply::{self, HashedObject};
use crate::k8s::eviction::{self, Removal, RemovalMethod};
use crate::k8s::owned_objects::CachedMeta;
use crate::k8s::request;
use crate::model::{Cluster, ClusterState, Node};
use crate::planner::cluster::halt;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::render::{self, DesiredObject, ObjectKind, labels};
use kube::core::DynamicObject;
use serde_json::Value;
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

const TEMPLATE: &str = "/spec/template";

/// What the decision depends on, as far as it's known without a request.
pub struct Templates<'a> {
    pub context: &'a Context,
    pub cluster: &'a Cluster,
    pub state: &'a ClusterState,
    pub pods: &'a [KafkaPod],
    /// Revision that each StatefulSet should have, by its name.
    pub revisions: &'a BTreeMap<String, String>,
    /// The last status of the cluster.
    pub status: Option<&'a ProductionKafkaStatus>,
}

/// When a StatefulSet gets another pod template.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum TemplateUpdate {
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

impl Templates<'_> {
    /// Applies the StatefulSets. Those whose template has to wait keep the one that they have.
    pub async fn apply(&self, sets: &[&HashedObject]) -> Result<(), ReconcileError> {
        let nodes = self.cluster.nodes(self.state);
        let work = sets.iter().filter_map(|desired| {
            let node = nodes.iter().find(|node| node.names.stateful_set == desired.name);
            let takes = node.map_or(TemplateUpdate::AtOnce, |node| self.takes(node, desired));
            let key = desired.key(&self.cluster.names.namespace);
            // No watch event reports that a pod can't be created, so the StatefulSet is read each time.
            let waits = (!matches!(takes, TemplateUpdate::Missing { .. })).then(|| mark(desired, &takes));
            let mut settled = waits.into_iter().chain([desired.hash]);
            let is_settled = settled.any(|mark| apply::is_settled(self.context, &key, mark));
            (!is_settled).then(|| apply_template(self.context, key, desired, takes))
        });
        apply::run_concurrently(work.collect()).await?;
        Ok(())
    }

    fn takes(&self, node: &Node<'_>, desired: &HashedObject) -> TemplateUpdate {
        let recovery = self.state.recovery.as_ref();
        let is_given_up = recovery.is_some_and(|recovery| node.roles.controller && recovery.survivor != node.id);
        if !self.state.bootstrapped || is_given_up {
            return TemplateUpdate::AtOnce;
        }
        let runs = self.pods.iter().find(|pod| pod.name == node.names.pod);
        match runs.map(|pod| pod.revision.clone().unwrap_or_default()) {
            Some(runs) if Some(&runs) == self.revisions.get(&desired.name) => TemplateUpdate::AtOnce,
            Some(runs) => TemplateUpdate::InTurn { runs },
            None => TemplateUpdate::Missing {
                is_untried: self.on_trial(node.id, |rollout| rollout.canary).is_some(),
                fails_elsewhere: self.unstartable(node.id).is_some()
                    || self
                        .on_trial(node.id, |rollout| rollout.phase == RolloutPhase::Halted)
                        .is_some(),
            },
        }
    }

    /// Returns the node that must run the new revision first, before the StatefulSet of node `id` is created with it.
    pub fn begins_after(&self, id: i32) -> Option<i32> {
        if !self.state.bootstrapped {
            return None;
        }
        let has_run = self
            .status
            .is_some_and(|status| has_run(status, self.cluster.generation, id));
        let is_open = |rollout: &RolloutStatus| rollout.phase == RolloutPhase::Halted || rollout.canary;
        // A node that has run doesn't wait for the first one: the quorum or its partitions may need it.
        let on_trial = if has_run { None } else { self.on_trial(id, is_open) };
        on_trial.or_else(|| self.unstartable(id))
    }

    /// Another node that the rolling update is replacing, if the rolling update meets the condition.
    fn on_trial(&self, id: i32, is_meant: impl Fn(&RolloutStatus) -> bool) -> Option<i32> {
        let rollout = halt::last_rollout(self.cluster, self.state, self.status).filter(is_meant)?;
        let current: Vec<i32> = rollout.current.iter().map(|pod| pod.node).collect();
        let first = current.first().copied();
        first.filter(|_| !current.contains(&id))
    }

    /// Another node whose pod can't start with the newest revision, while others still run an older one or the rolling
    /// update has halted there. A missing node can't be the cause of such a failure.
    fn unstartable(&self, id: i32) -> Option<i32> {
        let is_newest = |pod: &&KafkaPod| {
            let set = pod.name.strip_suffix("-0").unwrap_or_default();
            self.revisions.get(set) == pod.revision.as_ref()
        };
        let mut others = self.pods.iter().filter(|pod| pod.node_id != Some(id));
        let failing = others.clone().filter(is_newest).find(|pod| pod.unstartable)?;
        let is_older = others.any(|pod| pod.running && !is_newest(&pod));
        let halted = halt::halted_node(self.cluster, self.state);
        failing.node_id.filter(|failing| is_older || halted == Some(*failing))
    }
}

/// Whether the node had a pod at the time of this status. A full list leaves out running brokers first, and a status of an
/// older generation doesn't know the nodes that the edit has added.
fn has_run(status: &ProductionKafkaStatus, generation: i64, id: i32) -> bool {
    if let Some(node) = status.nodes.iter().find(|node| node.id == id) {
        return node.phase != "Missing";
    }
    let mut brokers = status.nodes.iter().filter(|node| !node.roles.contains("Controller"));
    status.omits_nodes()
        && status.observed_generation == Some(generation)
        && brokers.any(|node| node.phase == "Running")
}

impl TemplateUpdate {
    fn keeps(&self, live: &DynamicObject, wanted: &DesiredObject) -> bool {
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

/// Whether the StatefulSet has no replicas, or Kubernetes hasn't seen yet that it has one again.
fn is_stopped(set: &DynamicObject) -> bool {
    let number = |field: &str| set.data.pointer(field).and_then(Value::as_i64);
    number("/spec/replicas") == Some(0) || number("/status/observedGeneration") < set.metadata.generation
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

/// The hash that the applied-object cache stores for a StatefulSet whose template waits.
fn mark(desired: &HashedObject, takes: &TemplateUpdate) -> u64 {
    let mut hasher = DefaultHasher::new();
    (desired.hash, takes).hash(&mut hasher);
    hasher.finish()
}

async fn apply_template(
    context: &Context,
    key: ObjectKey,
    desired: &HashedObject,
    takes: TemplateUpdate,
) -> Result<(), ReconcileError> {
    let live = request::get(context, &key).await?;
    let kept = live.as_ref().filter(|live| takes.keeps(live, &desired.object()));
    let (child, mark) = match kept {
        Some(live) => (with_template_of(live, &desired.object()), mark(desired, &takes)),
        None => (desired.object(), desired.hash),
    };
    let comparison = apply::compared(&key, live, &child)?;
    apply::settle(context, key, comparison, mark).await?;
    Ok(())
}

/// The wanted StatefulSet, with the pod template of the live one.
fn with_template_of(live: &DynamicObject, wanted: &DesiredObject) -> DesiredObject {
    let mut child = wanted.clone();
    if let (Some(live), Some(template)) = (live.data.pointer(TEMPLATE), child.body.pointer_mut(TEMPLATE)) {
        *template = render::held(live, template);
    }
    child
}

/// Whether every StatefulSet has its pod, so that none is about to be created from a former template.
pub fn all_have_pods(children: &[(ObjectKey, CachedMeta)], pods: &[KafkaPod]) -> bool {
    let mut sets = children
        .iter()
        .filter(|(child, _)| child.kind == ObjectKind::StatefulSet);
    sets.all(|(set, _)| pods.iter().any(|pod| pod.name.strip_suffix("-0") == Some(&set.name)))
}

fn revision(set: &Value) -> Option<&str> {
    let annotations = set.pointer(TEMPLATE)?.pointer("/metadata/annotations")?;
    annotations.get(labels::REVISION)?.as_str()
}

/// Restarts one node: applies the new pod template to its StatefulSet and removes its pod. The intent must be in the
/// status already.
///
/// A node that has to wait must keep its current template, because its pod may crash in the meantime. So this first
/// checks with a dry run whether Kubernetes would evict the pod. If the operator stops between the two writes, the next
/// reconciliation finds the node in `status.rollout.current` and continues.
pub struct NodeRestart<'a> {
    pub context: &'a Context,
    pub namespace: &'a str,
    /// The desired StatefulSet; `None` if the pod is recreated from the existing template.
    pub set: Option<&'a HashedObject>,
    pub pod: &'a str,
    pub uid: &'a str,
    pub evict: bool,
    /// The pod's Kafka process doesn't run, so Kubernetes replaces the pod at once.
    pub is_repair: bool,
}

impl NodeRestart<'_> {
    /// Returns the reason if Kubernetes refuses to remove the pod now.
    pub async fn take(&self) -> Result<Option<String>, ReconcileError> {
        let change = match self.set {
            Some(set) => Change::of(self.context, self.namespace, set).await?,
            None => None,
        };
        let how = if self.evict {
            RemovalMethod::Evict
        } else {
            RemovalMethod::Delete
        };
        let Some(change) = change else {
            return Ok(self.remove(how).await?.refusal());
        };
        if !self.is_repair && loses_disk(&change.live.data, &change.desired.object().body) {
            // The template gets an empty volume only once the pod is stopping, which takes seconds. If the operator fails
            // in between, the next pod has the previous volume and restarts again.
            let removal = self.remove(how).await?;
            if matches!(removal, Removal::Done) {
                change.make().await?;
            }
            return Ok(removal.refusal());
        }
        if self.evict {
            // A webhook may not support dry runs. In that case only the eviction itself shows the answer.
            match self.remove(RemovalMethod::DryRun).await {
                Ok(Removal::Done) | Err(ReconcileError::Kubernetes { .. }) => {}
                Ok(other) => return Ok(other.refusal()),
                Err(error) => return Err(error),
            }
        }
        change.make().await?;
        let refusal = self.remove(how).await?.refusal();
        if refusal.is_some() {
            change.take_back().await?;
        }
        Ok(refusal)
    }

    async fn remove(&self, how: RemovalMethod) -> Result<Removal, ReconcileError> {
        eviction::evict_or_delete(self.context, self.namespace, self.pod, self.uid, how).await
    }
}

/// A pod template that is applied when its node is restarted.
struct Change<'a> {
    context: &'a Context,
    key: ObjectKey,
    live: DynamicObject,
    desired: &'a HashedObject,
}

impl<'a> Change<'a> {
    /// Reads the StatefulSet live. Returns `None` if it has the template already or doesn't exist.
    async fn of(
        context: &'a Context,
        namespace: &str,
        desired: &'a HashedObject,
    ) -> Result<Option<Self>, ReconcileError> {
        let key = desired.key(namespace);
        let live = request::get(context, &key).await?;
        let live = live.filter(|live| revision(&live.data) != revision(&desired.object().body));
        Ok(live.map(|live| Self {
            context,
            key,
            live,
            desired,
        }))
    }

    async fn make(&self) -> Result<(), ReconcileError> {
        self.write(&self.desired.object(), self.desired.hash).await
    }

    /// Restores the template that the pod runs, because the pod isn't restarted after all.
    async fn take_back(&self) -> Result<(), ReconcileError> {
        let runs = revision(&self.live.data).unwrap_or_default().to_owned();
        let child = with_template_of(&self.live, &self.desired.object());
        self.write(&child, mark(self.desired, &TemplateUpdate::InTurn { runs }))
            .await
    }

    async fn write(&self, child: &DesiredObject, mark: u64) -> Result<(), ReconcileError> {
        let comparison = apply::Comparison {
            live: None,
            ..apply::compared(&self.key, Some(self.live.clone()), child)?
        };
        apply::settle(self.context, self.key.clone(), comparison, mark).await?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::NodeStatus;

    #[test]
    fn a_broker_that_a_full_status_leaves_out_has_run() {
        let status = |count, phase: &str| {
            let node = |id| NodeStatus {
                id,
                roles: "Broker".into(),
                phase: phase.into(),
                ..NodeStatus::default()
            };
            ProductionKafkaStatus {
                nodes: (0..count).map(node).collect(),
                observed_generation: Some(1),
                ..ProductionKafkaStatus::default()
            }
        };
        assert!(has_run(&status(100, "Running"), 1, 100));
        assert!(!has_run(&status(100, "Running"), 2, 100), "the edit may have added it");
        assert!(!has_run(&status(100, "Missing"), 1, 100), "it may be missing, too");
        assert!(!has_run(&status(99, "Running"), 1, 100), "the list is complete");
    }
}
