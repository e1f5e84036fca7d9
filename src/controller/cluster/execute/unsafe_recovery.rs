//! Recovers a quorum that has lost its majority for good: it continues with the one controller that a user has chosen.
//!
//! | Step                                                                | If it's repeated                             |
//! |---------------------------------------------------------------------|----------------------------------------------|
//! | save the decision in the cluster state; the others get new volumes  | not done again                               |
//! | delete the others' pods that have the previous volumes              | observed as done                             |
//! | delete the survivor's pod; `node-init` then makes it the only voter | rejected by `node-init`, or observed as done |
//! | once it is the leader and the only voter, remove the decision       | observed as done                             |
//!
//! After that the other controllers get votes in the same way as new controllers. Nothing happens without the
//! annotation, which is only valid for one controller with one epoch and offset. It must not restart the survivor while
//! the others could still start with their previous volumes: these contain the old voters, so the others would form a
//! second quorum. That is why each step reads the pods and StatefulSets live. The watch cache may be outdated,
//! especially when Kubernetes nodes have just been lost.

use super::rolling_update;
use super::state_change::{StateChange, StateReason};
use crate::controller::cluster::snapshot::controller_log_ends::ControllerLogEnd;
use crate::controller::cluster::snapshot::kafka::KafkaSnapshot;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::request::bounded;
use crate::model::cluster_state::RecoveryDecision;
use crate::model::{Cluster, ClusterState, Node};
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::render::{SOLE_VOTER, labels};
use crate::unsafe_recovery::checks::{LogEnd, LostQuorum, objections};
use k8s_openapi::api::apps::v1::StatefulSet;
use kube::api::Api;
use std::collections::{BTreeMap, BTreeSet};

/// Annotation with the user's decision: `controller=2 epoch=7 offset=4711`.
pub const ANNOTATION: &str = "productionkafka.dev/recover-quorum";

/// The input of the recovery.
#[derive(Clone, Copy)]
pub struct UnsafeRecovery<'a> {
    pub context: &'a Context,
    pub cluster: &'a Cluster,
    /// From the watch cache; `plan` replaces them with live ones.
    pub pods: &'a [KafkaPod],
    /// Revision that each StatefulSet should have, by its name.
    pub revisions: &'a BTreeMap<String, String>,
    pub kafka: Option<&'a KafkaSnapshot>,
    pub survivors: &'a [ControllerLogEnd],
    /// Value of the annotation.
    pub asked: Option<&'a str>,
}

/// The next step.
pub enum RecoveryPlan {
    /// No recovery is requested, or it's complete.
    Nothing,
    /// Why the annotation is rejected.
    Rejected(String),
    /// What the recovery waits for.
    Wait(String),
    /// Save a change of the cluster state. The text says what comes next.
    Save(StateChange, &'static str),
    /// Delete pods once the status names them.
    DeletePods(PodsToDelete),
}

/// Controllers' pods that have to be replaced, regardless of PodDisruptionBudgets: without an active controller, no
/// broker is known to be in sync.
#[derive(Clone, Debug)]
pub struct PodsToDelete {
    pods: Vec<KafkaPod>,
    /// What the status says.
    next: String,
}

/// Why Kubernetes refused to delete a pod.
#[derive(Clone, Debug)]
pub struct DeletionRefusal {
    uid: String,
    /// What the status says.
    why: String,
}

impl PodsToDelete {
    /// Deletes the pods, unless Kubernetes refuses.
    pub async fn carry_out(&self, context: &Context) -> Result<Option<DeletionRefusal>, ReconcileError> {
        for pod in &self.pods {
            let refusal = rolling_update::delete(context, &pod.namespace, &pod.name, &pod.uid).await?;
            if let Some(words) = refusal {
                return Ok(Some(DeletionRefusal {
                    uid: pod.uid.clone(),
                    why: format!("wait: delete pod {}: {words}", pod.name),
                }));
            }
        }
        Ok(None)
    }

    /// What comes next. If Kubernetes refused the last attempt, its reason.
    pub fn next(&self, refusal: Option<&DeletionRefusal>) -> String {
        let refusal = refusal.filter(|refusal| self.pods.iter().any(|pod| pod.uid == refusal.uid));
        refusal.map_or_else(|| self.next.clone(), |refusal| refusal.why.clone())
    }
}

impl UnsafeRecovery<'_> {
    /// Finds the next step. Sends no request if no recovery is requested.
    pub async fn plan(&self, state: &ClusterState) -> Result<RecoveryPlan, ReconcileError> {
        let asked = self.asked.filter(|asked| state.recovered.as_deref() != Some(asked));
        if state.recovery.is_none() && asked.is_none() {
            return Ok(RecoveryPlan::Nothing);
        }
        // Read before the pods. If every StatefulSet is up to date now, all pods from previous templates are in the
        // list.
        let outdated = match &state.recovery {
            Some(_) => self.outdated_set(state).await?,
            None => None,
        };
        let pods = rolling_update::live_pods(self.context, &self.cluster.names).await?;
        let pods: Vec<KafkaPod> = pods.iter().map(KafkaPod::of).collect();
        let live = UnsafeRecovery { pods: &pods, ..*self };
        Ok(match (&state.recovery, asked) {
            (Some(recovery), _) => live.go_on(state, recovery, outdated),
            (None, Some(asked)) => live.begin(state, asked),
            (None, None) => RecoveryPlan::Nothing,
        })
    }

    fn begin(&self, state: &ClusterState, asked: &str) -> RecoveryPlan {
        let Some(chosen) = asked.parse::<LogEnd>().ok() else {
            let why =
                format!("metadata.annotations[{ANNOTATION}]: {asked:?} isn't like `controller=2 epoch=7 offset=4711`");
            return RecoveryPlan::Rejected(why);
        };
        let against = self.reasons_against(state, &chosen);
        if !against.is_empty() {
            let why = format!("metadata.annotations[{ANNOTATION}]: {}", against.join("; "));
            return RecoveryPlan::Rejected(why);
        }
        let recovery = RecoveryDecision {
            survivor: chosen.id,
            log_end: chosen.offset,
            since: self.context.now().to_string(),
            asked: asked.to_owned(),
        };
        let mut next = state.clone();
        next.abandon_others(&recovery);
        let why = StateReason::RecoveryBegun(chosen.id);
        RecoveryPlan::Save(
            StateChange::new(next, why),
            "go on: the other controllers get new volumes",
        )
    }

    fn reasons_against(&self, state: &ClusterState, chosen: &LogEnd) -> Vec<String> {
        let controllers: Vec<Node<'_>> = self.controllers(state);
        let both = controllers.iter().filter(|node| node.roles.broker).map(|node| node.id);
        let may_run = |node: &&Node<'_>| self.pod(node).is_some_and(|pod| pod.worker_node.is_some());
        let running = controllers.iter().filter(may_run).map(|node| node.id);
        let standing = |one: &ControllerLogEnd| LogEnd {
            id: one.id,
            epoch: one.epoch,
            offset: one.log_end,
        };
        let stranded = LostQuorum {
            leaderless: self.kafka.is_some_and(|kafka| kafka.leaderless),
            controllers: &state.controllers,
            brokers: &both.collect(),
            running: &running.collect::<BTreeSet<i32>>(),
            standing: &self.survivors.iter().map(standing).collect::<Vec<_>>(),
        };
        objections(&stranded, chosen).iter().map(ToString::to_string).collect()
    }

    fn controllers<'s>(&'s self, state: &'s ClusterState) -> Vec<Node<'s>> {
        let nodes = self.cluster.nodes(state).into_iter();
        nodes.filter(|node| node.roles.controller).collect()
    }

    fn pod(&self, node: &Node<'_>) -> Option<&KafkaPod> {
        self.pods.iter().find(|pod| pod.name == node.names.pod)
    }

    fn go_on(&self, state: &ClusterState, recovery: &RecoveryDecision, outdated: Option<String>) -> RecoveryPlan {
        if self.leads_alone(recovery.survivor) {
            let mut next = state.clone();
            next.recovered = Some(recovery.asked.clone());
            next.recovery = None;
            let why = StateReason::RecoveryEnded(recovery.survivor);
            return RecoveryPlan::Save(StateChange::new(next, why), "go on: the other controllers join again");
        }
        let controllers = self.controllers(state);
        let former = controllers
            .iter()
            .filter(|node| node.id != recovery.survivor)
            .filter_map(|node| {
                let pod = self.pod(node)?;
                (pod.revision.as_ref() != self.revisions.get(&node.names.stateful_set)).then_some(pod)
            });
        let former: Vec<&KafkaPod> = former.collect();
        if let Some(pod) = former.first() {
            let next = format!("wait: pod {} with its previous volume is being deleted", pod.name);
            return delete_or_wait(&former, next);
        }
        if let Some(name) = outdated {
            return RecoveryPlan::Wait(format!(
                "wait: Kubernetes may still start a pod of StatefulSet {name} from its previous template"
            ));
        }
        let survivor = controllers.iter().find(|node| node.id == recovery.survivor);
        let since = recovery.since.parse().ok();
        let pod = survivor.and_then(|node| self.pod(node));
        let pod = pod.filter(|pod| pod.created < since);
        let next = format!("wait: controller {} becomes the only voter", recovery.survivor);
        delete_or_wait(pod.as_slice(), next)
    }

    /// Finds a controller's StatefulSet that may still create a pod from its previous template: it has that template,
    /// or Kubernetes hasn't observed the new one.
    async fn outdated_set(&self, state: &ClusterState) -> Result<Option<String>, ReconcileError> {
        let namespace = self.cluster.names.namespace.as_str();
        let api: Api<StatefulSet> = Api::namespaced(self.context.client.clone(), namespace);
        for node in self.controllers(state) {
            let name = node.names.stateful_set.as_str();
            let set = bounded("get", "StatefulSet", namespace, name, api.get_opt(name)).await?;
            // The survivor keeps its revision until its turn in a rolling update.
            let is_survivor = state
                .recovery
                .as_ref()
                .is_some_and(|recovery| recovery.survivor == node.id);
            let is_new = |set: &StatefulSet| {
                if is_survivor {
                    is_sole_voter(set)
                } else {
                    revision(set) == self.revisions.get(name)
                }
            };
            if set.is_some_and(|set| !is_observed(&set) || !is_new(&set)) {
                return Ok(Some(name.to_owned()));
            }
        }
        Ok(None)
    }

    fn leads_alone(&self, survivor: i32) -> bool {
        let quorum = self.kafka.and_then(|kafka| kafka.quorum.as_ref());
        let voters =
            |quorum: &crate::kafka::views::QuorumView| quorum.voters.iter().map(|voter| voter.id).collect::<Vec<_>>();
        quorum.is_some_and(|quorum| quorum.leader_id == Some(survivor) && voters(quorum) == [survivor])
    }
}

/// Whether Kubernetes creates pods from the StatefulSet's present template.
fn is_observed(set: &StatefulSet) -> bool {
    set.status.as_ref().and_then(|status| status.observed_generation) >= set.metadata.generation
}

fn revision(set: &StatefulSet) -> Option<&String> {
    set.spec
        .as_ref()?
        .template
        .metadata
        .as_ref()?
        .annotations
        .as_ref()?
        .get(labels::REVISION)
}

fn is_sole_voter(set: &StatefulSet) -> bool {
    let pod = set.spec.iter().filter_map(|spec| spec.template.spec.as_ref());
    let containers = pod.flat_map(|pod| pod.init_containers.iter().flatten());
    containers
        .flat_map(|container| container.env.iter().flatten())
        .any(|variable| variable.name == SOLE_VOTER)
}

/// Deletes those of the pods that aren't being deleted already.
fn delete_or_wait(pods: &[&KafkaPod], next: String) -> RecoveryPlan {
    let pods = pods.iter().filter(|pod| !pod.terminating);
    let pods: Vec<KafkaPod> = pods.map(|pod| (*pod).clone()).collect();
    if pods.is_empty() {
        RecoveryPlan::Wait(next)
    } else {
        RecoveryPlan::DeletePods(PodsToDelete { pods, next })
    }
}
