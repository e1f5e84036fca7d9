//! The part of a reconciliation that needs Kafka. It runs once the Kubernetes objects are applied.

use super::cache::ClusterCache;
use super::certificates::bundle::ClusterCertificates;
use super::certificates::{RotationRequests, reload};
use super::execute::action::{Action, Basis, Progress, Subject};
use super::execute::rolling_update::{PlannedRestart, RollingUpdate};
use super::notices::{last_status, with_notices};
use super::problems::{Problem, Problems};
use super::snapshot::{Snapshot, unreachable_listeners};
use super::status;
use super::status::input::{NOTHING_TO_DO, StatusInput};
use crate::api::{ConditionType, ProductionKafka, ProductionKafkaStatus, conditions};
use crate::controller::context::Context;
use crate::controller::queue::requeue::{Requeue, retry};
use crate::error::ReconcileError;
use crate::k8s::apply::{self, HashedObject};
use crate::model::observed_state::ObservedState;
use crate::model::{Cluster, ClusterState, Node};
use crate::planner::cluster::halt;
use crate::planner::cluster::snapshot::pod::{ClusterNodes, KafkaPod};
use crate::planner::cluster::snapshot::users::UsersReport;
use crate::planner::security_controls;
use crate::render::{self, DisruptionsAllowed};
use crate::runtime::metrics::Outcome;
use std::collections::BTreeMap;
use std::time::Duration;

/// Interval between reconciliations while something is in progress.
pub(crate) const BUSY_INTERVAL: Duration = Duration::from_secs(2);
/// Interval between reconciliations of a healthy cluster.
pub const IDLE_INTERVAL: Duration = Duration::from_secs(30);

/// A valid cluster whose Kubernetes objects are applied.
pub struct KafkaReconcile<'a> {
    pub context: &'a Context,
    pub resource: &'a ProductionKafka,
    pub users: &'a UsersReport,
    pub cluster: &'a Cluster,
    pub certs: &'a ClusterCertificates,
    pub pods: &'a [KafkaPod],
    /// The wanted revision of each StatefulSet, by its name.
    pub revisions: &'a BTreeMap<String, String>,
    /// The wanted StatefulSets.
    pub sets: &'a [HashedObject],
    /// Security controls that fail for the rendered objects.
    pub failed_controls: &'a [security_controls::Outcome],
    /// StatefulSets that aren't created yet, and why.
    pub postponed: &'a BTreeMap<String, String>,
}

impl KafkaReconcile<'_> {
    /// Observes Kafka, applies its settings, writes the status and carries out at most one action that may disturb clients.
    /// Returns when to reconcile again.
    pub async fn reconcile(
        &self,
        state: ClusterState,
        mut problems: Problems,
        cache: &mut ClusterCache,
    ) -> Result<Requeue, ReconcileError> {
        let snapshot = self
            .observe(
                &state,
                &cache.listeners.addresses,
                &mut cache.certificates.served,
                &mut cache.observed,
            )
            .await;
        let mut progress = Progress::new(state);
        let found = &cache.listeners.addresses;
        let observed = self.observed_state(&progress.state, &snapshot, found, problems.first().is_none());
        progress.open |= observed.listeners != progress.state.observed.listeners && observed.listeners.is_changing();
        problems.or(self.record(observed, &mut progress, cache).await, ())?;
        self.act(&mut progress, &snapshot, &mut problems, cache).await?;
        let (restart, mut status) = self
            .plan_with_status(&mut progress, &snapshot, &mut problems, cache)
            .await?;
        let restarts = restart.as_ref().is_some_and(PlannedRestart::is_disruptive);
        let action = progress.choose(restart);
        self.set_next_action(&mut status, &progress.state, action.as_ref(), cache);
        if restarts && !matches!(action, Some(Action::UpdatePods(_))) {
            // The restart is planned again once the voters are the requested ones.
            status.rollout = last_status(cache, self.resource).and_then(|last| last.rollout.clone());
        }
        problems.or(self.apply_budgets(&status).await, ())?;
        cache.status.problem = problems.first().map(Problem::of);
        if let Some(problem) = &cache.status.problem {
            let names = &self.cluster.names;
            tracing::warn!(namespace = %names.namespace, name = %names.cluster, problem = problem.text, "one step failed; continuing with the others");
        }
        let ready = conditions::is_true(&status.conditions, ConditionType::Ready);
        let is_calm = ready && conditions::is_true(&status.conditions, ConditionType::FullyReplicated);
        let status = with_notices(status, self.resource, cache, self.context.now());
        let again = self
            .conclude(
                action,
                Basis {
                    state: &progress.state,
                    snapshot: &snapshot,
                },
                status,
                cache,
            )
            .await?;
        let waits = [
            Some(again.unwrap_or(if is_calm { IDLE_INTERVAL } else { BUSY_INTERVAL })),
            // Kafka is also observed while an action waits for a long time, for example for a maintenance window.
            Some(IDLE_INTERVAL),
            progress.open.then_some(BUSY_INTERVAL),
            snapshot.reloading.is_some().then_some(reload::AGAIN),
        ];
        let again = waits.into_iter().flatten().min().unwrap_or(BUSY_INTERVAL);
        Ok(ended(&problems, ready, again, cache))
    }

    /// Plans the rolling update, records whether it has halted, and builds the status. If planning fails, the status keeps
    /// what it said about the rolling update.
    async fn plan_with_status(
        &self,
        progress: &mut Progress,
        snapshot: &Snapshot,
        problems: &mut Problems,
        cache: &mut ClusterCache,
    ) -> Result<(Option<PlannedRestart>, ProductionKafkaStatus), ReconcileError> {
        let planned = self.plan_restart(&progress.state, snapshot, cache).await;
        let has_failed = planned.is_err();
        let restart = problems.or(planned, None)?;
        if let Some(planned) = &restart {
            let halt = halt::after(self.cluster, &progress.state, &planned.decision, &planned.current());
            let observed = ObservedState {
                halt,
                ..progress.state.observed.clone()
            };
            problems.or(self.record(observed, progress, cache).await, ())?;
        }
        let mut status = self.build_status(&progress.state, snapshot, restart.as_ref(), cache);
        if let Some(last) = last_status(cache, self.resource).filter(|_| has_failed) {
            status::keep_rollout(&mut status, last);
        }
        Ok((restart, status))
    }

    /// Plans one action after the other, and carries out those that disturb nobody. If one fails, the others continue.
    async fn act(
        &self,
        progress: &mut Progress,
        snapshot: &Snapshot,
        problems: &mut Problems,
        cache: &mut ClusterCache,
    ) -> Result<(), ReconcileError> {
        for subject in Subject::ORDER {
            let step = Box::pin(self.step(subject, progress, snapshot, cache)).await;
            if step.is_err() && subject == Subject::Quorum {
                // A change of voters may have begun before the error.
                progress.voters_changed = true;
                progress.open = true;
            }
            problems.or(step, ())?;
        }
        Ok(())
    }

    async fn step(
        &self,
        subject: Subject,
        progress: &mut Progress,
        snapshot: &Snapshot,
        cache: &mut ClusterCache,
    ) -> Result<(), ReconcileError> {
        match self.plan(subject, progress, snapshot, cache).await? {
            Some(action) if action.is_disruptive() => {
                progress.announced.get_or_insert(action);
                Ok(())
            }
            Some(action) => self.carry_out(action, progress, snapshot, cache).await,
            None => Ok(()),
        }
    }

    /// Replaces `nextAction` if something is more urgent than what the conditions say.
    fn set_next_action(
        &self,
        status: &mut ProductionKafkaStatus,
        state: &ClusterState,
        action: Option<&Action>,
        cache: &ClusterCache,
    ) {
        if let (Some(Action::ChangeVoters(_) | Action::DeletePods(_)), Some(next)) = (action, &cache.quorum.next) {
            status.next_action = Some(next.clone());
        }
        if let Some(trouble) = &self.users.trouble {
            let next = status.next_action.take().filter(|next| next != NOTHING_TO_DO);
            status.next_action = Some(next.unwrap_or_else(|| format!("retry: ACLs: {trouble}")));
        }
        if status.next_action.as_deref() == Some(NOTHING_TO_DO) {
            let outdated = self
                .users
                .secrets
                .as_ref()
                .and_then(|secrets| secrets.outdated.as_deref());
            let waits = state
                .observed
                .listeners
                .waits_for(self.cluster.maintenance.listener_overlap, outdated);
            status.next_action = waits.map(|why| format!("wait: {why}")).or(status.next_action.take());
        }
        let missing = cache.listeners.addresses.missing(self.cluster, state);
        let waits = missing.into_values().next();
        if let Some(why) = cache.scaling.adoption_blocked.clone().or(waits) {
            status.next_action = Some(format!("wait: {why}"));
        }
    }

    pub(super) fn nodes<'s>(&'s self, state: &'s ClusterState) -> ClusterNodes<'s> {
        ClusterNodes {
            cluster: self.cluster,
            state,
            pods: self.pods,
        }
    }

    /// Whether the pod of each node is ready and up to date.
    pub(super) fn settled(&self, state: &ClusterState) -> bool {
        self.cluster.nodes(state).iter().all(|node| self.is_current(node))
    }

    /// Whether the pod of this node is ready and up to date.
    pub(super) fn is_current(&self, node: &Node<'_>) -> bool {
        let pod = self.pods.iter().find(|pod| pod.name == node.names.pod);
        pod.is_some_and(|pod| pod.runs(self.revisions.get(&node.names.stateful_set)))
    }

    /// Applies the disruption budgets: they allow evictions only while Kafka can spare a node. They also apply to the
    /// operator's own restarts, so they come first.
    async fn apply_budgets(&self, status: &ProductionKafkaStatus) -> Result<(), ReconcileError> {
        let spare = DisruptionsAllowed {
            brokers: conditions::is_true(&status.conditions, ConditionType::FullyReplicated),
            controllers: conditions::is_true(&status.conditions, ConditionType::QuorumHealthy),
        };
        let budgets = render::budgets(self.cluster, spare, KafkaPod::any_combined(self.pods)).into_iter();
        let objects: Vec<HashedObject> = budgets.map(HashedObject::from).collect();
        apply::all(self.context, &self.cluster.names.namespace, &objects).await
    }

    pub(super) fn rolling_update<'r>(&'r self, state: &'r ClusterState, snapshot: &'r Snapshot) -> RollingUpdate<'r> {
        RollingUpdate {
            context: self.context,
            resource: self.resource,
            cluster: self.cluster,
            state,
            delays: &snapshot.delays,
            revisions: self.revisions,
            sets: self.sets,
            running: &self.certs.running,
            extra_restart_reasons: snapshot.extra_restart_reasons.clone(),
            restart_requests: snapshot.restart_requests.clone(),
            settings: None,
        }
    }

    pub(super) fn build_status(
        &self,
        state: &ClusterState,
        snapshot: &Snapshot,
        planned: Option<&PlannedRestart>,
        cache: &ClusterCache,
    ) -> ProductionKafkaStatus {
        let unreadable = self.rolling_update(state, snapshot).unreadable_request();
        let unreadable = unreadable.or_else(|| RotationRequests::unreadable(self.resource));
        let unreadable = unreadable.or_else(|| cache.status.invalid_requests.clone());
        let ca_problems = self.certs.ca_problems();
        let certificates: Vec<String> = snapshot
            .reloading
            .iter()
            .chain(&self.certs.replacing)
            .cloned()
            .collect();
        let unreachable = unreachable_listeners::unreachable(&self.context.stores, self.cluster);
        let impostors = self.users.impostors.clone();
        let impostors = impostors.unwrap_or_else(|| status::reported_impostors(self.resource));
        let observed = StatusInput {
            impostors: &impostors,
            ca_problems: &ca_problems,
            stacked_cas: self.certs.are_stacked,
            unreachable: &unreachable,
            at_rest: cache.spec.at_rest.as_deref(),
            rollout: planned,
            unreadable: unreadable.as_deref().or(cache.quorum.recovery_refused.as_deref()),
            cluster: self.cluster,
            state,
            addresses: &cache.listeners.addresses,
            pods: self.pods,
            kafka: snapshot.kafka.as_deref(),
            delays: &snapshot.delays,
            extra_restart_reasons: &snapshot.extra_restart_reasons,
            survivors: &snapshot.survivors.found,
            revisions: self.revisions,
            running: &self.certs.running,
            certificates_until: cache.observed.certificates_until,
            protected: self.resource.spec.maintenance.deletion_protection,
            held: !cache.status.finalizer_failed,
            leaving: &cache.observed.deleted_pvcs,
            failed_controls: self.failed_controls,
            postponed: self.postponed,
            disk_usage: &cache.observed.disk_usage,
            certificates: &certificates,
            external_ca_problems: &self.certs.external_ca_problems,
            upgrade: cache.feature_levels.status.as_ref(),
            rebalance: cache.scaling.rebalance.as_ref(),
            disks: cache.volumes.as_deref(),
            voting: cache.quorum.next.as_deref(),
            awake: cache.status.hibernation_blocked.as_deref(),
            settings: cache.broker_config.as_ref(),
            log_levels: cache.log_levels.as_ref(),
            now: self.context.now(),
        };
        status::status(&observed, last_status(cache, self.resource))
    }
}

/// The result of a reconciliation. Errors that repeat are retried more and more rarely.
pub(crate) fn ended(problems: &Problems, is_ready: bool, again: Duration, cache: &mut ClusterCache) -> Requeue {
    let Some(problem) = problems.first() else {
        cache.status.failures = 0;
        let outcome = if cache.spec.refused.is_some() {
            Outcome::Rejected
        } else if is_ready {
            Outcome::Completed
        } else {
            Outcome::Waiting
        };
        return Requeue { outcome, again };
    };
    let again = again.min(retry(problem.first_retry(), cache.status.failures));
    cache.status.failures = cache.status.failures.saturating_add(1);
    Requeue {
        outcome: Outcome::Failed,
        again,
    }
}
