//! Everything that a reconciliation plans about the quorum: recovery after a lost majority, if a person asked for it; changes
//! of voters; the change from a static to a dynamic quorum; and registrations of removed controllers. One of them at a time.

use super::action::{Action, Progress};
use super::controller_registrations;
use super::kraft_version::{self, DynamicQuorumPlan};
use super::unsafe_recovery::{self, RecoveryPlan};
use super::voters::{VoterChange, VoterPlan};
use crate::controller::cluster::cache::QuorumCache;
use crate::controller::cluster::reconcile_kafka::KafkaReconcile;
use crate::controller::cluster::snapshot::Snapshot;
use crate::controller::cluster::snapshot::kafka::KafkaSnapshot;
use crate::error::ReconcileError;
use crate::model::ClusterState;
use kube::ResourceExt;

impl KafkaReconcile<'_> {
    /// Finds the next change of the quorum. Only a recovery that a person asked for changes it without an active controller.
    pub(crate) async fn plan_quorum(
        &self,
        progress: &mut Progress,
        snapshot: &Snapshot,
        cache: &mut QuorumCache,
    ) -> Result<Option<Action>, ReconcileError> {
        let recovery = unsafe_recovery::UnsafeRecovery {
            context: self.context,
            cluster: self.cluster,
            pods: self.pods,
            revisions: self.revisions,
            kafka: snapshot.kafka.as_deref(),
            survivors: &snapshot.survivors.found,
            asked: self
                .resource
                .annotations()
                .get(unsafe_recovery::ANNOTATION)
                .map(String::as_str),
        };
        let plan = recovery.plan(&progress.state).await?;
        cache.recovery_refused = None;
        let (action, next) = match plan {
            RecoveryPlan::Nothing => return Ok(self.plan_voters(progress, snapshot, cache)),
            RecoveryPlan::Rejected(why) => {
                cache.recovery_refused = Some(why);
                return Ok(self.plan_voters(progress, snapshot, cache));
            }
            RecoveryPlan::Wait(next) => (None, next),
            RecoveryPlan::Save(change, next) => (Some(Action::SaveState(change)), next.to_owned()),
            RecoveryPlan::DeletePods(pods) => {
                let next = pods.next(cache.deletion_refused.as_ref());
                (Some(Action::DeletePods(pods)), next)
            }
        };
        cache.next = Some(next);
        progress.open = true;
        progress.voters_changed = true;
        Ok(action)
    }

    /// Finds the next change of voters. There is none while the voters are the requested ones.
    fn plan_voters(&self, progress: &mut Progress, snapshot: &Snapshot, cache: &mut QuorumCache) -> Option<Action> {
        let (_, kafka) = snapshot.kafka().filter(|_| progress.state.bootstrapped)?;
        if !progress.state.static_voters.is_empty() {
            return self.plan_dynamic_quorum(progress, kafka, cache);
        }
        let change = self.voter_change(kafka, snapshot);
        let (action, next) = match change.plan(&progress.state, &cache.voter_change) {
            VoterPlan::Settled => (self.plan_registrations(&progress.state, kafka), None),
            VoterPlan::Wait(next) => (None, Some(next)),
            VoterPlan::Save(change, next) => (Some(Action::SaveState(change)), Some(next.to_owned())),
            VoterPlan::Change(step, next) => (Some(Action::ChangeVoters(step)), Some(next)),
        };
        progress.open |= next.is_some();
        cache.next = next;
        action
    }

    /// Makes a static quorum dynamic, if a person asked for it. Its voters can't change otherwise.
    fn plan_dynamic_quorum(
        &self,
        progress: &mut Progress,
        kafka: &KafkaSnapshot,
        cache: &mut QuorumCache,
    ) -> Option<Action> {
        let quorum = kraft_version::StaticQuorum {
            cluster: self.cluster,
            pods: self.pods,
            revisions: self.revisions,
            kafka,
            asked: kraft_version::is_requested(self.resource),
        };
        let (action, next) = match quorum.plan(&progress.state) {
            DynamicQuorumPlan::Nothing => (None, None),
            DynamicQuorumPlan::Wait(next) => (None, Some(next)),
            // The status gets Kafka's answer.
            DynamicQuorumPlan::Raise => (Some(Action::MakeQuorumDynamic), cache.next.clone()),
            DynamicQuorumPlan::RemoveList(change) => {
                let next = "go on: nodes restart without the list of voters";
                (Some(Action::SaveState(change)), Some(next.to_owned()))
            }
        };
        progress.open |= next.is_some() || action.is_some();
        cache.next = next;
        action
    }

    /// Unregisters removed controllers once each node has an up-to-date pod, and there are no other Kafka pods.
    fn plan_registrations(&self, state: &ClusterState, kafka: &KafkaSnapshot) -> Option<Action> {
        if state.departed.is_empty() {
            return None;
        }
        let pods = self.pods.iter().filter(|pod| pod.node_id.is_some());
        let alone = self.settled(state) && pods.count() == self.cluster.nodes(state).len();
        let controllers = controller_registrations::to_unregister(state, kafka, alone);
        (!controllers.is_empty()).then_some(Action::UnregisterControllers(controllers))
    }

    pub(super) fn voter_change<'s>(&'s self, kafka: &'s KafkaSnapshot, snapshot: &'s Snapshot) -> VoterChange<'s> {
        VoterChange {
            context: self.context,
            cluster: self.cluster,
            pods: self.pods,
            kafka,
            before: snapshot.before.as_deref(),
        }
    }
}
