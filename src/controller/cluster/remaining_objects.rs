//! Reads what is left of a cluster whose identity ConfigMap is missing.

use super::snapshot::objects::{list_of, of_cluster, watched};
use crate::controller::context::Context;
use crate::error::ReconcileError;
use productionkafka_api::ProductionKafka;
use productionkafka_decisions::model::names::cluster_key;
use productionkafka_decisions::model::{ClusterNames, ClusterState};
use productionkafka_decisions::planner::cluster::state::lost;

/// Returns the reconstructed identity, or `None` if the cluster has never existed. `exists`: there is a StatefulSet or
/// a PVC.
pub async fn identity(
    context: &Context,
    resource: &ProductionKafka,
    names: &ClusterNames,
    exists: bool,
) -> Result<Option<ClusterState>, ReconcileError> {
    if !lost::has_existed(resource, &watched(context, &cluster_key(names)), exists) {
        return Ok(None);
    }

    let selector = of_cluster(&names.cluster);
    let sets = list_of(context, &names.namespace, &selector);
    let claims = list_of(context, &names.namespace, &selector);
    let (sets, claims) = futures::future::try_join(sets, claims).await?;

    match lost::reconstruct(resource, names, &sets, &claims) {
        Ok(state) => {
            tracing::warn!(
                cluster = %names.cluster,
                id = %state.cluster_id,
                "the identity ConfigMap is missing: its content was read back from the cluster"
            );
            Ok(Some(state))
        }
        Err(problem) => Err(ReconcileError::IdentityLost {
            namespace: names.namespace.clone(),
            name: names.identity(),
            problem,
        }),
    }
}
