//! Carries out the actions of a reconciliation. The status names an action first if it may disturb clients or the quorum. The
//! next reconciliation starts from new facts.

use super::action::{Action, Basis, Progress};
use super::feature_levels::RaiseInput;
use super::rolling_update::{PlannedRestart, RollingUpdate};
use super::rolling_update_events::events;
use super::state_change::{StateChange, StateReason};
use super::voters::VoterCaches;
use super::{controller_registrations, decommission, kraft_version, volume_reclaim};
use crate::api::ProductionKafkaStatus;
use crate::controller::cluster::cache::ClusterCache;
use crate::controller::cluster::notices::{self, last_status};
use crate::controller::cluster::reconcile_kafka::{BUSY_INTERVAL, KafkaReconcile};
use crate::controller::cluster::snapshot::Snapshot;
use crate::controller::cluster::{metrics, state, status_writer};
use crate::error::ReconcileError;
use crate::model::ClusterState;
use crate::model::observed_state::ObservedState;
use crate::model::version::METADATA;
use crate::planner::cluster::halt;
use crate::planner::cluster::refusal::EvictionRefusal;
use std::time::Duration;

impl KafkaReconcile<'_> {
    /// Asks the rolling update planner, if a pod is outdated or a rolling update is in progress.
    pub(crate) async fn plan_restart(
        &self,
        state: &ClusterState,
        snapshot: &Snapshot,
        cache: &ClusterCache,
    ) -> Result<Option<PlannedRestart>, ReconcileError> {
        let known = cache.broker_config.as_ref().map(|settings| settings.brokers.clone());
        let update = RollingUpdate {
            settings: Some(known.unwrap_or_default()),
            ..self.rolling_update(state, snapshot)
        };
        let before = halt::last_rollout(self.cluster, state, last_status(cache, self.resource));
        if !update.is_needed(self.pods, before.as_ref()) {
            return Ok(None);
        }
        update.plan(snapshot.admin.as_deref(), before.as_ref()).await.map(Some)
    }

    /// Carries out an action that disturbs nobody. The status reports its result.
    pub(crate) async fn carry_out(
        &self,
        action: Action,
        progress: &mut Progress,
        snapshot: &Snapshot,
        cache: &mut ClusterCache,
    ) -> Result<(), ReconcileError> {
        self.context.ensure_leader()?;
        match (action, snapshot.kafka()) {
            (Action::SaveState(change), _) => self.save(change, progress, cache).await?,
            (Action::DeleteVolumes(volumes), _) => volume_reclaim::delete_replaced(self.context, &volumes).await?,
            (Action::SetLogLevels(check), _) => {
                if let Some(admin) = snapshot.admin.as_deref() {
                    let levels = check.carry_out(self.cluster, admin, cache.log_levels.as_ref()).await;
                    progress.open |= levels.on_the_way;
                    cache.log_levels = Some(levels);
                }
            }
            (Action::AlterBrokerConfig(plan), Some((admin, _))) => {
                let settings = plan.carry_out(self.cluster, admin).await?;
                progress.open |= settings.on_the_way;
                cache.broker_config = Some(settings);
            }
            (Action::RaiseFeatureLevel(level), Some((admin, kafka))) => {
                let refusal = level.refusal(admin).await?;
                if refusal.is_none() && level.raise.feature == METADATA {
                    // Recorded first, because the answer may get lost.
                    let metadata_version = Some(i32::from(level.raise.to));
                    self.record(
                        ObservedState {
                            metadata_version,
                            ..progress.state.observed.clone()
                        },
                        progress,
                        cache,
                    )
                    .await?;
                }
                let input = RaiseInput {
                    cluster: self.cluster,
                    admin,
                    kafka,
                    controllers: &progress.state.controllers,
                    now: self.context.now(),
                };
                let outcome = level
                    .carry_out(&input, refusal, &mut cache.feature_levels.renewed)
                    .await?;
                progress.open |= outcome.is_progress();
                cache.feature_levels.status = Some(level.status(&outcome));
            }
            (Action::MakeQuorumDynamic, Some((admin, _))) => {
                cache.quorum.next = Some(kraft_version::raise(self.cluster, admin).await?);
            }
            (Action::UnregisterControllers(controllers), Some((admin, _))) => {
                let change = controller_registrations::unregister(admin, controllers, &progress.state).await?;
                self.save(change, progress, cache).await?;
            }
            (Action::MoveReplicas(moves), Some((admin, _))) => {
                let status = moves.carry_out(admin, cache.scaling.rebalance.as_ref()).await;
                cache.scaling.rebalance = Some(status);
                progress.open = true;
            }
            (Action::ReleaseBrokers(brokers), Some((admin, _))) => {
                let change = decommission::release(brokers, &progress.state, admin).await;
                self.save(change, progress, cache).await?;
            }
            (Action::RemoveBrokers(brokers), Some((admin, kafka))) => {
                let decommission = self.decommission(&progress.state, kafka);
                if let Some(change) = decommission.remove(&brokers, admin).await? {
                    self.save(change, progress, cache).await?;
                }
            }
            // Other actions are only planned if Kafka answers.
            (_, _) => {}
        }
        Ok(())
    }

    /// Saves what was observed, if it differs from the cluster state.
    pub(crate) async fn record(
        &self,
        observed: ObservedState,
        progress: &mut Progress,
        cache: &mut ClusterCache,
    ) -> Result<(), ReconcileError> {
        if observed == progress.state.observed {
            return Ok(());
        }
        self.context.ensure_leader()?;
        let next = ClusterState {
            observed,
            ..progress.state.clone()
        };
        progress.state = state::commit(self.context, self.cluster, &mut cache.state, next).await?;
        Ok(())
    }

    async fn save(
        &self,
        change: StateChange,
        progress: &mut Progress,
        cache: &mut ClusterCache,
    ) -> Result<(), ReconcileError> {
        let (cluster, nodes) = (&self.cluster.names.cluster, change.why.nodes());
        if matches!(change.why, StateReason::RecoveryBegun(_)) {
            tracing::warn!(%cluster, ?nodes, "{}", change.why);
        } else {
            tracing::info!(%cluster, ?nodes, "{}", change.why);
        }
        progress.state = state::commit(self.context, self.cluster, &mut cache.state, *change.next).await?;
        progress.open = true;
        progress.voters_changed |= change.why.changes_voters();
        Ok(())
    }

    /// Writes the status, then carries out the action that it names. Returns when to reconcile again.
    pub(crate) async fn conclude(
        &self,
        action: Option<Action>,
        basis @ Basis { state, snapshot }: Basis<'_>,
        status: ProductionKafkaStatus,
        cache: &mut ClusterCache,
    ) -> Result<Option<Duration>, ReconcileError> {
        match action {
            Some(Action::UpdatePods(planned)) => self.update_pods(&planned, basis, status, cache).await,
            Some(Action::ChangeVoters(step)) => {
                if self.announce(status, cache).await?
                    && let Some((admin, kafka)) = snapshot.kafka()
                {
                    let caches = VoterCaches {
                        last: &mut cache.quorum.voter_change,
                        state: &mut cache.state,
                    };
                    let change = self.voter_change(kafka, snapshot);
                    Box::pin(change.execute(state.clone(), &step, admin, caches)).await?;
                }
                Ok(Some(BUSY_INTERVAL))
            }
            Some(Action::DeletePods(pods)) => {
                if self.announce(status, cache).await? {
                    cache.quorum.deletion_refused = pods.carry_out(self.context).await?;
                }
                Ok(Some(BUSY_INTERVAL))
            }
            _ => {
                notices::write(self.context, self.resource, cache, status).await?;
                Ok(None)
            }
        }
    }

    /// Writes the status with the action that it names. False: the resource has changed, so the action must not be carried
    /// out.
    async fn announce(&self, status: ProductionKafkaStatus, cache: &mut ClusterCache) -> Result<bool, ReconcileError> {
        metrics::publish(self.context, self.resource, &status, cache);
        status_writer::write_intent(self.context, self.resource, &mut cache.status.written, status).await
    }

    async fn update_pods(
        &self,
        planned: &PlannedRestart,
        Basis { state, snapshot }: Basis<'_>,
        mut status: ProductionKafkaStatus,
        cache: &mut ClusterCache,
    ) -> Result<Option<Duration>, ReconcileError> {
        let (decision, now) = (planned.decision.to_string(), self.context.now());
        let refused = cache.restarts.refused.take();
        let refused = refused.filter(|refused| planned.is_disruptive() && refused.is_of(&decision));
        let rest = refused.as_ref().and_then(|refused| refused.rests(now));
        if rest.is_some() {
            // The last attempt is still recorded as the intent.
            status.rollout = last_status(cache, self.resource).and_then(|last| last.rollout.clone());
        }
        if let Some(refused) = &refused {
            status.next_action = Some(refused.to_string());
            if let Some(rollout) = &mut status.rollout {
                rollout.blocked_by = vec![refused.why()];
            }
        }
        if let Some(rest) = rest {
            cache.restarts.refused = refused;
            notices::write(self.context, self.resource, cache, status).await?;
            return Ok(Some(rest));
        }
        let events = events(planned, &mut cache.restarts.blocked_by, now);
        if planned.is_disruptive() {
            if !self.announce(status, cache).await? {
                return Ok(Some(BUSY_INTERVAL));
            }
            let update = self.rolling_update(state, snapshot);
            let words = update.act(planned, snapshot.admin.as_deref()).await?;
            cache.restarts.refused = words.map(|words| EvictionRefusal::new(refused.as_ref(), decision, words, now));
        } else {
            notices::write(self.context, self.resource, cache, status).await?;
        }
        if cache.restarts.refused.is_some() {
            return Ok(planned.again());
        }
        for (kind, reason, note) in events {
            status_writer::publish_event(self.context, self.resource, kind, reason, &note).await;
        }
        Ok(planned.again())
    }
}
