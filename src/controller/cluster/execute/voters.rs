//! Changes the voters of the quorum to the controllers in the spec, one step of `planner::quorum` at a time.
//!
//! `plan` finds the next step. The status names it before `execute` carries it out. A reconciliation that was interrupted
//! is safe to repeat:
//!
//! | step | if it's repeated |
//! |---|---|
//! | write the time of the attempt to the cluster state | written again; the next change waits until this one must have ended |
//! | send `AddRaftVoter` or `RemoveRaftVoter`, or evict the leader's pod | Kafka rejects it, or the planner sees that it's done |
//! | remove the time once Kafka has answered | removed when the wait is over |
//! | remove a controller without a vote from the cluster state | there's nothing left to remove |
//!
//! While the voters are the requested ones, this sends no request and writes nothing.

use super::rolling_update;
use super::state_change::{StateChange, StateReason};
use crate::controller::cluster::snapshot::kafka::{FETCH_TIMEOUT_MS, KafkaSnapshot};
use crate::controller::cluster::state::{self, StateCache};
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::kafka::endpoint::Target;
use crate::kafka::errors::KafkaError;
use crate::kafka::views::{QuorumView, ReplicaState, VoterEndpoint, VoterKey};
use crate::kafka::{ErrorCode, KafkaAdmin};
use crate::model::{Cluster, ClusterState, ports};
use crate::planner::cluster::refusal::EvictionRefusal;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::planner::quorum::{self, PendingChange, PlannerInput, QuorumSnapshot, Replica, Step, VoterId};
use crate::render::CONTROLLER_LISTENER;
use std::collections::BTreeSet;

/// What a change of voters updates.
pub struct VoterCaches<'a> {
    pub last: &'a mut VoterChangeCache,
    pub state: &'a mut StateCache,
}

/// Feature that lets a quorum change its voters.
pub(crate) const KRAFT: &str = "kraft.version";

/// The quorum of one cluster.
pub struct VoterChange<'a> {
    pub context: &'a Context,
    pub cluster: &'a Cluster,
    pub pods: &'a [KafkaPod],
    pub kafka: &'a KafkaSnapshot,
    /// What the previous reconciliation observed.
    pub before: Option<&'a KafkaSnapshot>,
}

/// What the operator remembers of the last attempt.
#[derive(Clone, Debug, Default)]
pub struct VoterChangeCache {
    /// Why Kubernetes rejected the restart that makes the active controller hand over its leadership.
    handover_refused: Option<EvictionRefusal>,
    failed: Option<FailedStep>,
}

/// A step that Kafka didn't confirm.
#[derive(Clone, Debug)]
struct FailedStep {
    step: Step,
    error: String,
}

/// The next step, with what the status says about it.
pub enum VoterPlan {
    /// The voters are the requested ones.
    Settled,
    Wait(String),
    /// Save a change of the cluster state.
    Save(StateChange, &'static str),
    /// Change the quorum once the status names it.
    Change(Step, String),
}

impl VoterChange<'_> {
    /// Finds the next step.
    pub fn plan(&self, state: &ClusterState, last: &VoterChangeCache) -> VoterPlan {
        let wanted = state.wanted_controllers(&self.cluster.pools);
        let seen = seen(self.kafka);
        let before = self.before.and_then(seen_of);
        let now = self.context.now();
        let at = state.voting.as_ref().and_then(|at| at.parse().ok());
        if at.is_some_and(|at: jiff::Timestamp| at > now) {
            let mut next = state.clone();
            next.voting = Some(now.to_string());
            let why = StateReason::ChangeDateCorrected;
            let text = "wait: an earlier change of voters may still take effect";
            return VoterPlan::Save(StateChange::new(next, why), text);
        }
        let attempt = at.map(|at| PendingChange { at });
        let input = PlannerInput {
            now,
            wanted: &wanted,
            seen: seen.as_ref(),
            before: before.as_ref(),
            attempt: attempt.as_ref(),
        };
        let without_vote = |id: &i32| quorum::may_go(&input, *id);
        let retired: BTreeSet<i32> = state.retiring.iter().copied().filter(without_vote).collect();
        if !retired.is_empty() {
            let mut next = state.clone();
            for id in &retired {
                next.retire(*id, &self.cluster.pools);
            }
            let why = StateReason::ControllersRetired(retired);
            let text = "go on: controllers without a vote are removed";
            return VoterPlan::Save(StateChange::new(next, why), text);
        }
        let step = quorum::plan(&input);
        match &step {
            Step::Settled if state.retiring.is_empty() => VoterPlan::Settled,
            // The snapshot reports already that Kafka can't be reached.
            Step::Hold(_) if seen.is_none() && state.retiring.is_empty() => VoterPlan::Settled,
            Step::Settled => VoterPlan::Wait("wait: Kafka is committing the change of voters".into()),
            Step::Hold(_) => VoterPlan::Wait(step.to_string()),
            _ => last.next(step, now),
        }
    }

    /// Carries out a planned step. The status names it already.
    pub async fn execute(
        &self,
        state: ClusterState,
        step: &Step,
        admin: &dyn KafkaAdmin,
        VoterCaches { last, state: cache }: VoterCaches<'_>,
    ) -> Result<(), ReconcileError> {
        let now = self.context.now();
        let state = self.set_attempt(state, Some(now), cache).await?;
        tracing::info!(cluster = %self.cluster.names.cluster, %step, "changing the quorum");
        let former = std::mem::take(last).handover_refused;
        match self.send(&state, step, admin).await? {
            Ok(refusal) => {
                let former = former.filter(|former| former.is_of(&step.to_string()));
                let refused = |words| EvictionRefusal::new(former.as_ref(), step.to_string(), words, now);
                last.handover_refused = refusal.map(refused);
                self.set_attempt(state, None, cache).await?;
            }
            Err(error) => {
                tracing::warn!(%step, %error, "the change wasn't confirmed; checking again");
                if is_final(&error) {
                    self.set_attempt(state, None, cache).await?;
                }
                last.failed = Some(FailedStep {
                    step: step.clone(),
                    error: error.to_string(),
                });
            }
        }
        Ok(())
    }

    /// Records when a change was attempted, or that it has ended.
    async fn set_attempt(
        &self,
        state: ClusterState,
        at: Option<jiff::Timestamp>,
        cache: &mut StateCache,
    ) -> Result<ClusterState, ReconcileError> {
        let mut next = state;
        next.voting = at.map(|at| at.to_string());
        state::commit(self.context, self.cluster, cache, next).await
    }

    /// Sends the request to Kafka, or evicts the leader's pod. `Some`: why Kubernetes rejects the eviction.
    async fn send(
        &self,
        state: &ClusterState,
        step: &Step,
        admin: &dyn KafkaAdmin,
    ) -> Result<Result<Option<String>, KafkaError>, ReconcileError> {
        let cluster = state.cluster_id.as_str().to_owned();
        let leader = self.kafka.quorum.as_ref().and_then(|quorum| quorum.leader_id);
        let leader = leader.map_or(Target::Controllers, Target::Controller);
        match step {
            Step::Add(voter) => {
                let listeners = self.endpoint(state, voter.id).into_iter().collect();
                let added = admin.add_raft_voter(leader, cluster, key(voter), listeners);
                Ok(added.await.map(|()| None))
            }
            Step::Remove { voter, .. } => {
                let removed = admin.remove_raft_voter(leader, cluster, key(voter));
                Ok(removed.await.map(|()| None))
            }
            Step::Resign(voter) => {
                let pod = self
                    .node(state, voter.id)
                    .and_then(|names| self.pods.iter().find(|pod| pod.name == names.pod && !pod.terminating));
                let Some(pod) = pod else { return Ok(Ok(None)) };
                rolling_update::evict(
                    self.context,
                    self.cluster.names.namespace.as_str(),
                    pod.name.as_str(),
                    &pod.uid,
                )
                .await
                .map(Ok)
            }
            Step::Settled | Step::Hold(_) => Ok(Ok(None)),
        }
    }

    fn node(&self, state: &ClusterState, id: i32) -> Option<crate::model::NodeNames> {
        let mut nodes = self.cluster.nodes(state).into_iter();
        nodes.find(|node| node.id == id).map(|node| node.names)
    }

    /// Exactly what the node advertises: Kafka would correct anything else again and again (KAFKA-20228).
    fn endpoint(&self, state: &ClusterState, id: i32) -> Option<VoterEndpoint> {
        Some(VoterEndpoint {
            name: CONTROLLER_LISTENER.to_owned(),
            host: self.node(state, id)?.host,
            port: u16::try_from(ports::CONTROLLER).ok()?,
        })
    }
}

impl VoterChangeCache {
    /// The plan for a step that changes the quorum. A step whose eviction was rejected is retried rarely.
    fn next(&self, step: Step, now: jiff::Timestamp) -> VoterPlan {
        let refused = self.handover_refused.as_ref();
        let refused = refused.filter(|refused| refused.is_of(&step.to_string()));
        let failed = self.failed.as_ref().filter(|failed| failed.step == step);
        let next = match (refused, failed) {
            (Some(refused), _) => refused.to_string(),
            (None, Some(failed)) => format!("{step}: the last attempt wasn't confirmed: {}", failed.error),
            (None, None) => step.to_string(),
        };
        if refused.is_some_and(|refused| refused.rests(now).is_some()) {
            VoterPlan::Wait(next)
        } else {
            VoterPlan::Change(step, next)
        }
    }
}

/// Whether Kafka has rejected the change. After any other error it may still take effect.
fn is_final(error: &KafkaError) -> bool {
    let KafkaError::Broker { error, .. } = error else {
        return false;
    };
    [
        ErrorCode::DUPLICATE_VOTER,
        ErrorCode::VOTER_NOT_FOUND,
        ErrorCode::INVALID_REQUEST,
        ErrorCode::UNSUPPORTED_VERSION,
    ]
    .contains(&error.code)
}

fn key(voter: &VoterId) -> VoterKey {
    VoterKey {
        id: voter.id,
        directory_id: voter.directory.clone(),
    }
}

/// The quorum as Kafka just described it; `None` if the snapshot is older because the last request failed.
fn seen(kafka: &KafkaSnapshot) -> Option<QuorumSnapshot> {
    seen_of(kafka).filter(|_| kafka.problem.is_none())
}

fn seen_of(kafka: &KafkaSnapshot) -> Option<QuorumSnapshot> {
    let quorum = kafka.quorum.as_ref()?;
    let leader = quorum.leader_id?;
    let features = kafka.features.as_ref()?;
    let log_end = quorum.voters.iter().find(|voter| voter.id == leader)?.log_end_offset;
    Some(QuorumSnapshot {
        at: kafka.at,
        leader,
        epoch: quorum.leader_epoch,
        high_watermark: quorum.high_watermark,
        log_end,
        dynamic: features.finalized.get(KRAFT).is_some_and(|level| *level >= 1),
        voters: replicas(quorum, &quorum.voters, leader, log_end),
        observers: replicas(quorum, &quorum.observers, leader, log_end),
    })
}

fn replicas(view: &QuorumView, replicas: &[ReplicaState], leader: i32, log_end: i64) -> Vec<Replica> {
    let voters: BTreeSet<i32> = view.voters.iter().map(|voter| voter.id).collect();
    let replica = |one: &ReplicaState| Replica {
        voter: VoterId {
            id: one.id,
            directory: one.directory_id.clone(),
        },
        caught_up: view.is_caught_up(one, FETCH_TIMEOUT_MS) || (one.id == leader && voters.contains(&one.id)),
        lag: log_end - one.log_end_offset,
    };
    replicas.iter().map(replica).collect()
}
