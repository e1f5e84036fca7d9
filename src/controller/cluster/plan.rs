//! Plans the actions of a reconciliation from what it has observed. Each subject has at most one action at a time, and an
//! action is planned from the cluster state that those before it have led to.

use super::cache::ClusterCache;
use super::execute::action::{Action, Progress, Subject};
use super::execute::broker_config::{self, BrokerConfigPlan};
use super::execute::feature_levels::{self, FeatureLevelPlan};
use super::execute::log_levels::LogLevelCheck;
use super::execute::{principals, quorum_bootstrap, volume_reclaim, volumes};
use super::notices::last_status;
use super::reconcile_kafka::KafkaReconcile;
use super::snapshot::Snapshot;
use crate::error::ReconcileError;
use crate::model::ClusterState;

impl KafkaReconcile<'_> {
    /// Returns the next action, if there is one. Sends no request to Kafka while everything is as the resource asks.
    pub(crate) async fn plan(
        &self,
        subject: Subject,
        progress: &mut Progress,
        snapshot: &Snapshot,
        cache: &mut ClusterCache,
    ) -> Result<Option<Action>, ReconcileError> {
        match subject {
            Subject::Bootstrap => {
                let quorum = snapshot.kafka.as_ref().and_then(|kafka| kafka.quorum.as_ref());
                let end = quorum_bootstrap::plan_end(self.cluster, &progress.state, quorum, self.pods);
                Ok(end.map(Action::SaveState))
            }
            Subject::LogLevels => Ok(self.plan_log_levels(&progress.state, snapshot, cache)),
            Subject::BrokerConfig => self.plan_broker_config(snapshot, cache).await,
            Subject::FeatureLevels => Ok(self.plan_feature_levels(progress, snapshot, cache)),
            Subject::ReplacedVolumes => Ok(self.plan_volume_reclaim(&progress.state, snapshot).await),
            Subject::Quorum => self.plan_quorum(progress, snapshot, &mut cache.quorum).await,
            Subject::Decommission => self.plan_decommission(progress, snapshot).await,
            Subject::Reassignment => {
                let last = last_status(cache, self.resource).and_then(|status| status.rebalance.clone());
                self.plan_reassignment(progress, snapshot, last, &mut cache.scaling)
                    .await
            }
            Subject::Volumes => self.plan_volumes(progress, snapshot, cache).await,
            Subject::Principals => {
                let settled = self.settled(&progress.state);
                let next = principals::plan(self.resource, &progress.state, settled);
                Ok(next.map(Action::SaveState))
            }
        }
    }

    fn plan_log_levels(&self, state: &ClusterState, snapshot: &Snapshot, cache: &ClusterCache) -> Option<Action> {
        snapshot.admin.as_ref()?;
        let former = last_status(cache, self.resource).map(|status| status.loggers.as_slice());
        let check = LogLevelCheck::plan(
            self.nodes(state),
            cache.log_levels.as_ref(),
            former.unwrap_or_default(),
            self.context.now(),
        );
        check.map(Action::SetLogLevels)
    }

    /// Checks the dynamic configuration of the brokers, unless the last check is still valid.
    async fn plan_broker_config(
        &self,
        snapshot: &Snapshot,
        cache: &mut ClusterCache,
    ) -> Result<Option<Action>, ReconcileError> {
        let Some((admin, kafka)) = snapshot.with_partitions() else {
            return Ok(None);
        };
        let (brokers, now) = (broker_config::serving_brokers(self.pods, kafka), self.context.now());
        let last = cache.broker_config.as_ref();
        if brokers.is_empty() || last.is_some_and(|last| last.holds(self.cluster, &brokers, now)) {
            return Ok(None);
        }
        let plan = BrokerConfigPlan::new(self.cluster, admin, brokers, now).await?;
        if plan.is_empty() {
            cache.broker_config = Some(plan.result(self.cluster, Vec::new()));
            return Ok(None);
        }
        Ok(Some(Action::AlterBrokerConfig(Box::new(plan))))
    }

    fn plan_feature_levels(
        &self,
        progress: &mut Progress,
        snapshot: &Snapshot,
        cache: &mut ClusterCache,
    ) -> Option<Action> {
        let (_, kafka) = snapshot.with_partitions()?;
        let last = last_status(cache, self.resource).and_then(|status| status.upgrade.as_ref());
        let settled = self.settled(&progress.state);
        match feature_levels::plan(self.cluster, kafka, settled, last, self.context.now()) {
            FeatureLevelPlan::Wait(status) => cache.feature_levels.status = status,
            FeatureLevelPlan::Begun(status) => {
                cache.feature_levels.status = Some(status);
                progress.open = true;
            }
            FeatureLevelPlan::Raise(level) => return Some(Action::RaiseFeatureLevel(level)),
        }
        None
    }

    async fn plan_volume_reclaim(&self, state: &ClusterState, snapshot: &Snapshot) -> Option<Action> {
        let admin = snapshot.admin.as_deref().filter(|_| self.settled(state))?;
        let volumes = volume_reclaim::plan(self.context, self.cluster, state, admin).await;
        (!volumes.is_empty()).then_some(Action::DeleteVolumes(volumes))
    }

    /// Chooses the broker that gets new volumes next.
    async fn plan_volumes(
        &self,
        progress: &mut Progress,
        snapshot: &Snapshot,
        cache: &mut ClusterCache,
    ) -> Result<Option<Action>, ReconcileError> {
        let Some((admin, _)) = snapshot.kafka() else {
            return Ok(None);
        };
        let state = &progress.state;
        let policy = self.rolling_update(state, snapshot).policy();
        let input = volumes::VolumeInput {
            cluster: self.cluster,
            state,
            policy: &policy,
            settled: self.settled(state),
        };
        let plan = volumes::plan(self.context, &input, admin).await?;
        progress.open |= plan.next.is_some();
        cache.volumes = plan.next;
        Ok(plan.change.map(Action::SaveState))
    }
}
