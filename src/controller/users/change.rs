//! Changes credentials and quotas of users in Kafka, many in one request.

use super::reconciliation::{Reconciliation, cluster_facts};
use super::{quotas, reverts, scram};
use crate::controller::cluster::handle::ClusterHandle;
use crate::error::ReconcileError;
use productionkafka_api::TeamResource;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::UserReason;
use productionkafka_decisions::planner::users::change::{AccessChange, ChangeBatch, next_changes};
use productionkafka_decisions::planner::users::principals::name_of;
use productionkafka_decisions::planner::users::reverts::of_change;
use productionkafka_decisions::planner::users::snapshot::UsersSnapshot;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::Duration;

/// Sends the changes, and adds the users that Kafka rejects to `ready_states`.
pub(super) async fn change_kafka(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
    is_full: bool,
    ready_states: &mut BTreeMap<String, ReadyState>,
) -> Result<(), ReconcileError> {
    let Some(snapshot) = reconciliation.cache.snapshot.take() else {
        return Ok(());
    };

    let facts = cluster_facts(handle);
    let ChangeBatch { change, is_at_limit } = next_changes(reconciliation.users(), &facts, &snapshot, is_full);
    if is_at_limit {
        reconciliation.requeue.sooner(Duration::ZERO);
    }

    let mut put_back = of_change(reconciliation.users(), &change, &snapshot);
    let rejections = carry_out(reconciliation, handle, change, snapshot).await?;

    let resources: HashMap<String, String> = reconciliation
        .staying
        .iter()
        .map(|user| (name_of(user), user.full_name()))
        .collect();
    let mut rejected = BTreeSet::new();
    for (name, problem) in rejections {
        let base = name.split('~').next().unwrap_or(&name);
        if let Some(resource) = resources.get(&name).or_else(|| resources.get(base)) {
            rejected.insert(resource.clone());
            ready_states.insert(
                resource.clone(),
                ReadyState::waiting(UserReason::KafkaRefused, &problem),
            );
        }
    }

    put_back.retain(|revert| !rejected.contains(&revert.user.full_name()));
    reverts::report(reconciliation.context, put_back).await;
    Ok(())
}

/// Sends the change, and returns what Kafka has rejected, by user. The cache gets `snapshot` with what was written. After
/// a failure that is unknown, so the cache stays without one, and Kafka is observed again.
pub(super) async fn carry_out(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
    change: AccessChange,
    mut snapshot: UsersSnapshot,
) -> Result<Vec<(String, String)>, ReconcileError> {
    let admin = handle.admin.as_ref();
    let of_scram = scram::carry_out(admin, &reconciliation.context.environment, change.scram, &mut snapshot).await;
    let of_quotas = quotas::carry_out(admin, change.quotas, &mut snapshot).await;

    let rejections = of_scram?.into_iter().chain(of_quotas?).collect();
    reconciliation.cache.snapshot = Some(snapshot);
    Ok(rejections)
}
