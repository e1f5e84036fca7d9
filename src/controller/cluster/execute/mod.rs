//! Executes a plan. Kafka's and Kubernetes' answers are added to the report.

mod broker_config;
mod decommission;
mod disk_protection;
pub mod disruption;
pub mod executor;
mod feature_levels;
mod reassignment;
mod tiered_storage;

use crate::error::ReconcileError;
use executor::Executor;
use productionkafka_decisions::planner::cluster::action::Action;

pub async fn action(executor: &mut Executor<'_>, action: Action) -> Result<(), ReconcileError> {
    executor.context.ensure_leader()?;
    match action {
        Action::SaveState(change) => executor.save(change).await,
        Action::ReloadCertificates(brokers) => broker_config::reload_certificates(executor, &brokers).await,
        Action::SetLogLevels(levels) => broker_config::set_log_levels(executor, &levels).await,
        Action::AlterBrokerConfig(edits) => broker_config::alter(executor, &edits).await,
        Action::RaiseFeatureLevel { raise, may_register } => feature_levels::raise(executor, raise, may_register).await,
        Action::UnblockFeatureLevel(raise) => feature_levels::unblock(executor, raise).await,
        Action::DeleteVolume { node, claim } => decommission::delete_volume(executor, claim, node).await,
        Action::MarkVolume { claim, is_unused } => decommission::mark_volume(executor, &claim, is_unused).await,
        Action::MakeQuorumDynamic => feature_levels::make_quorum_dynamic(executor).await,
        Action::UnregisterControllers(ids) => decommission::unregister_controllers(executor, ids).await,
        Action::MoveReplicas(moves) => reassignment::move_replicas(executor, *moves).await,
        Action::ReorderReplicas {
            before,
            reordering,
            after,
        } => reassignment::reorder_replicas(executor, before, reordering, after).await,
        Action::ThrottleWrites { throttled, changes } => disk_protection::throttle(executor, throttled, &changes).await,
        Action::UnthrottleWrites(removals) => disk_protection::unthrottle(executor, &removals).await,
        Action::DenyWrites { denied, missing } => disk_protection::deny(executor, denied, &missing).await,
        Action::AllowWrites(topics) => disk_protection::allow(executor, &topics).await,
        Action::ProtectRemoteLogMetadata { settings, acls } => tiered_storage::protect(executor, settings, &acls).await,
        Action::ReleaseBrokers(ids) => decommission::release(executor, ids).await,
        Action::RemoveNodes(ids) => decommission::remove(executor, ids).await,
    }
}
