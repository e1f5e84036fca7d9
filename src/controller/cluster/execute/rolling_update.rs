//! Rolling updates: collects the facts for the planner and carries out its decisions. If all pods are up to date, no
//! request is sent.
//!
//! The order is always the same:
//! - list the pods live, then query Kafka
//! - let the planner decide
//! - dry-run the creation of the replacement pod
//! - save the intent in the status, which fails if the resource has changed since it was read
//! - carry out one decision; a restart also applies the node's new pod template (see `pod_templates`)

use super::broker_config::BrokerCheck;
use crate::api::{ProductionKafka, RolloutPhase, RolloutStatus};
use crate::controller::cluster::pod_templates::NodeRestart;
use crate::controller::cluster::snapshot::log_recovery::StartupDelays;
use crate::controller::cluster::snapshot::{deleted_volumes, partitions};
use crate::controller::context::Context;
use crate::error::{ReconcileError, in_kafka};
use crate::k8s::apply::HashedObject;
use crate::k8s::eviction::{self, RemovalMethod};
use crate::k8s::request::bounded;
use crate::kafka::KafkaAdmin;
use crate::kafka::partition::TopicPartition;
use crate::model::{Cluster, ClusterNames, ClusterState};
use crate::planner::cluster::node_certificates::NodeCertificates;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::planner::rolling_update::{
    self, Decision, Disks, KafkaView, Phase, PlannerInput, Restart, RestartReason, State,
};
use crate::render::labels;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The input of a rolling update.
pub struct RollingUpdate<'a> {
    pub context: &'a Context,
    pub resource: &'a ProductionKafka,
    pub cluster: &'a Cluster,
    pub state: &'a ClusterState,
    /// Running pods that take long to become ready, and why.
    pub delays: &'a StartupDelays,
    /// Revision that each StatefulSet should have, by its name.
    pub revisions: &'a BTreeMap<String, String>,
    /// The desired StatefulSets.
    pub sets: &'a [HashedObject],
    /// Certificates that nodes use among themselves.
    pub running: &'a NodeCertificates,
    /// Further reasons to restart a pod, which can't be found by its revision. By the pod's uid.
    pub extra_restart_reasons: BTreeMap<String, Vec<RestartReason>>,
    /// Times of `kubectl rollout restart`, by name of the StatefulSet.
    pub restart_requests: BTreeMap<String, Timestamp>,
    /// The settings that each broker runs with. `None`: not known to this caller, and not checked.
    pub settings: Option<BTreeMap<i32, BrokerCheck>>,
}

/// A decision, with the status to save before it's carried out.
pub struct PlannedRestart {
    pub decision: Decision,
    pub status: Option<RolloutStatus>,
    /// Nodes whose pods were already being replaced before this decision. In the watch cache, their new pods may still
    /// appear to be starting.
    pub(super) former: Vec<i32>,
    /// Uids of pods that are ready and in sync. Only these are evicted, others are deleted: the PodDisruptionBudgets
    /// don't allow any eviction while a broker is out of sync.
    pub(super) ready: Vec<String>,
}

impl PlannedRestart {
    /// Whether the decision changes the cluster.
    pub const fn is_disruptive(&self) -> bool {
        matches!(
            self.decision,
            Decision::Restart(_) | Decision::ElectPreferredLeaders { .. }
        )
    }

    pub fn phase(&self) -> RolloutPhase {
        self.status.as_ref().map(|status| status.phase).unwrap_or_default()
    }

    /// Nodes whose pods are being replaced.
    pub fn current(&self) -> Vec<i32> {
        self.status.as_ref().map(ids).unwrap_or_default()
    }

    /// Nodes whose pods are being replaced or have just been replaced.
    pub fn under_way(&self) -> Vec<i32> {
        let mut nodes = self.current();
        nodes.extend(&self.former);
        nodes.sort_unstable();
        nodes.dedup();
        nodes
    }

    /// When to reconcile again; `None` if nothing is in progress.
    pub fn again(&self) -> Option<Duration> {
        let again = match &self.decision {
            Decision::Settled => return None,
            Decision::Hold { again, .. } | Decision::Halted { again, .. } => *again,
            Decision::Restart(_) | Decision::ElectPreferredLeaders { .. } => return Some(Duration::from_millis(500)),
        };
        Some(Duration::try_from(again).unwrap_or(Duration::from_secs(5)))
    }
}

impl RollingUpdate<'_> {
    /// Whether the planner has to be called, according to the watch cache and the last status.
    pub fn is_needed(&self, pods: &[KafkaPod], last: Option<&RolloutStatus>) -> bool {
        last.is_some_and(|last| last.phase != RolloutPhase::Settled || last.restore_leaders)
            || self.cluster.nodes(self.state).iter().any(|node| {
                let pod = pods.iter().find(|pod| pod.name == node.names.pod);
                pod.is_some_and(|pod| self.is_outdated(node, pod, last))
            })
    }

    /// Returns what to do next, and the status that records it.
    pub async fn plan(
        &self,
        admin: Option<&dyn KafkaAdmin>,
        last: Option<&RolloutStatus>,
    ) -> Result<PlannedRestart, ReconcileError> {
        let pods_at = self.context.now();
        let live = self.pods().await?;
        let kafka = match admin {
            Some(admin) => partitions::observe(admin, self.context.now()).await,
            None => None,
        };
        let mut nodes = self.nodes(&live);
        self.find_lost_disks(&live, &mut nodes).await?;
        let state = State::read(last);
        let (mut decision, mut next) = self.decide(&nodes, pods_at, kafka.as_ref(), &state);
        // A refused node isn't chosen again, but another one may be, and has to be checked in turn.
        for _ in 0..nodes.len() {
            match &decision {
                Decision::Restart(restart) if self.refused(restart, &live, &mut nodes).await? => {
                    (decision, next) = self.decide(&nodes, pods_at, kafka.as_ref(), &state);
                }
                _ => break,
            }
        }
        // Without a complete answer, no broker is known to be in sync, and the budgets don't allow evictions.
        let lagging = kafka.as_ref().filter(|kafka| kafka.complete).map(lagging);
        let serves = |node: &&rolling_update::Node| lagging.as_ref().is_some_and(|lagging| !lagging.contains(&node.id));
        let ready = nodes.iter().filter(serves).filter_map(|node| node.pod.as_ref());
        let ready = ready.filter(|pod| matches!(pod.phase, Phase::Ready { .. }));
        Ok(PlannedRestart {
            decision,
            status: next.status(),
            former: last.map(ids).unwrap_or_default(),
            ready: ready.map(|pod| pod.uid.clone()).collect(),
        })
    }

    /// Marks nodes whose previous volume no longer has data. A restart can't lose anything there.
    async fn find_lost_disks(&self, live: &[Pod], nodes: &mut [rolling_update::Node]) -> Result<(), ReconcileError> {
        let wanted = self.cluster.nodes(self.state);
        for node in nodes.iter_mut().filter(|node| node.disks == Disks::Replaced) {
            let known = wanted.iter().find(|known| known.id == node.id);
            let pod = known.and_then(|known| Some((known, live.iter().find(|pod| pod.name_any() == known.names.pod)?)));
            if let Some((known, pod)) = pod
                && deleted_volumes::are_lost(self.context, &self.cluster.names.namespace, known, pod).await?
            {
                node.disks = Disks::Lost;
            }
        }
        Ok(())
    }

    fn decide(
        &self,
        nodes: &[rolling_update::Node],
        pods_at: Timestamp,
        kafka: Option<&KafkaView>,
        state: &State,
    ) -> (Decision, State) {
        rolling_update::plan(&PlannerInput {
            now: self.context.now(),
            pods_at,
            kafka,
            nodes,
            policy: &self.policy(),
            state,
        })
    }

    /// Checks whether the pods can be replaced, and records in `nodes` why not. Returns true if Kubernetes would reject
    /// a replacement, or if a restart would delete a volume with data.
    async fn refused(
        &self,
        restart: &Restart,
        live: &[Pod],
        nodes: &mut [rolling_update::Node],
    ) -> Result<bool, ReconcileError> {
        let wanted = self.cluster.nodes(self.state);
        let mut any = false;
        for chosen in &restart.pods {
            let Some(node) = wanted.iter().find(|node| node.id == chosen.node) else {
                continue;
            };
            let pod = live.iter().find(|pod| pod.name_any() == node.names.pod);
            let namespace = self.cluster.names.namespace.as_str();
            let lost_volume = match pod {
                Some(pod) => deleted_volumes::lost_by_restart(self.context, namespace, node, pod).await?,
                None => None,
            };
            let why = if lost_volume.is_some() {
                lost_volume
            } else {
                let set = node.names.stateful_set.as_str();
                let wanted = self.set(set, restart).map(HashedObject::object);
                eviction::dry_run_replacement(self.context, namespace, set, wanted.as_ref(), pod).await?
            };
            any |= why.is_some();
            if let Some(node) = nodes.iter_mut().find(|node| node.id == chosen.node) {
                node.refused = why;
            }
        }
        Ok(any)
    }

    /// The desired StatefulSet for the replacement pod; `None` if the existing StatefulSet isn't changed.
    fn set(&self, name: &str, restart: &Restart) -> Option<&HashedObject> {
        let mut sets = self.sets.iter().filter(|_| !restart.as_before);
        sets.find(|desired| desired.name == name)
    }

    /// Carries out a decision that is saved in the status. Returns the reason if Kubernetes or Kafka refuses it.
    pub async fn act(
        &self,
        planned: &PlannedRestart,
        admin: Option<&dyn KafkaAdmin>,
    ) -> Result<Option<String>, ReconcileError> {
        match (&planned.decision, admin) {
            (Decision::Restart(restart), _) => self.restart(restart, planned).await,
            (Decision::ElectPreferredLeaders { partitions }, Some(admin)) => elect(admin, partitions).await,
            _ => Ok(None),
        }
    }

    /// Evicts the first pod if it's ready and in sync, which respects PodDisruptionBudgets and drains by other tools.
    /// This uses up the budget, so the other pods of the batch are deleted. The planner has checked that all of them
    /// may restart together.
    async fn restart(&self, restart: &Restart, planned: &PlannedRestart) -> Result<Option<String>, ReconcileError> {
        let wanted = self.cluster.nodes(self.state);
        let mut others = planned.current().len().saturating_sub(restart.pods.len());
        for chosen in &restart.pods {
            let Some(node) = wanted.iter().find(|node| node.id == chosen.node) else {
                continue;
            };
            let (cluster, pod) = (&self.cluster.names.cluster, node.names.pod.as_str());
            let evict = others == 0 && planned.ready.contains(&chosen.uid);
            tracing::info!(%cluster, pod, evict, %restart, "evicting a pod");
            let turn = NodeRestart {
                context: self.context,
                namespace: &self.cluster.names.namespace,
                set: self.set(&node.names.stateful_set, restart),
                pod,
                uid: &chosen.uid,
                evict,
                is_repair: restart.repair,
            };
            let refusal = turn.take().await?;
            if refusal.is_some() {
                return Ok(refusal);
            }
            others += 1;
        }
        Ok(None)
    }

    /// Lists the pods of all nodes live.
    pub async fn pods(&self) -> Result<Vec<Pod>, ReconcileError> {
        live_pods(self.context, &self.cluster.names).await
    }
}

/// Lists the pods of all nodes of a cluster live.
pub async fn live_pods(context: &Context, names: &ClusterNames) -> Result<Vec<Pod>, ReconcileError> {
    let (namespace, cluster) = (&names.namespace, &names.cluster);
    let api: Api<Pod> = Api::namespaced(context.client.clone(), namespace);
    let selector = format!("{}={cluster},{}", labels::CLUSTER, labels::NODE_ID);
    let parameters = ListParams::default().labels(&selector);
    let list = bounded("list", "Pod", namespace, cluster, api.list(&parameters)).await?;
    Ok(list.items)
}

/// Evicts the pod if it still has this uid. For callers that have their own checks instead of the planner's. Returns
/// the reason if Kubernetes refuses.
pub async fn evict(context: &Context, namespace: &str, pod: &str, uid: &str) -> Result<Option<String>, ReconcileError> {
    let removal = eviction::evict_or_delete(context, namespace, pod, uid, RemovalMethod::Evict).await?;
    Ok(removal.refusal())
}

/// Deletes the pod if it still has this uid, regardless of PodDisruptionBudgets. For pods that the planner can't check.
/// Returns the reason if Kubernetes refuses.
pub async fn delete(
    context: &Context,
    namespace: &str,
    pod: &str,
    uid: &str,
) -> Result<Option<String>, ReconcileError> {
    let removal = eviction::evict_or_delete(context, namespace, pod, uid, RemovalMethod::Delete).await?;
    Ok(removal.refusal())
}

fn ids(status: &RolloutStatus) -> Vec<i32> {
    status.current.iter().map(|pod| pod.node).collect()
}

/// Brokers with replicas that aren't in sync.
fn lagging(kafka: &KafkaView) -> BTreeSet<i32> {
    let of = |partition: &rolling_update::Partition| {
        let lacks = partition.replicas.iter().filter(|id| !partition.isr.contains(id));
        lacks.copied().collect::<Vec<i32>>()
    };
    kafka.partitions.iter().flat_map(of).collect()
}

async fn elect(admin: &dyn KafkaAdmin, partitions: &[(String, i32)]) -> Result<Option<String>, ReconcileError> {
    let partitions = partitions.iter();
    let asked = partitions.map(|(topic, partition)| TopicPartition::new(topic.as_str(), *partition));
    let outcomes = admin
        .elect_preferred_leaders(Some(asked.collect()))
        .await
        .map_err(in_kafka("elect preferred leaders"))?;
    let refusal = outcomes.into_values().find_map(Result::err);
    Ok(refusal.map(|error| format!("preferred leaders: {error}")))
}
