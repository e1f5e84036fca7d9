//! Saves which pods may format their volumes while the quorum is bootstrapped.

use super::snapshot::disks::volume_claims;
use super::state::{self, StateCache};
use crate::controller::context::Context;
use crate::error::ReconcileError;
use productionkafka_decisions::model::{ClusterState, names};
use productionkafka_decisions::planner::cluster::quorum::bootstrap::permitted;
use productionkafka_decisions::planner::cluster::snapshot::objects::KubernetesView;
use std::collections::BTreeSet;

/// Records the volumes of controllers and permits their pods to format them. Returns the saved cluster state, and the
/// controllers whose volume isn't the first one: their pods don't get the list of initial voters.
pub async fn permit_format(
    context: &Context,
    view: KubernetesView<'_>,
    cache: &mut StateCache,
) -> Result<(ClusterState, BTreeSet<i32>), ReconcileError> {
    let (wanted, withheld) = observe(context, view).await?;
    if wanted == *view.state {
        return Ok((wanted, withheld));
    }
    Ok((state::commit(context, view.cluster, cache, wanted).await?, withheld))
}

/// Returns the cluster state to save, and the controllers that don't get the list of initial voters.
pub async fn observe(
    context: &Context,
    view: KubernetesView<'_>,
) -> Result<(ClusterState, BTreeSet<i32>), ReconcileError> {
    let cluster = view.cluster;
    let state = view.state;
    let pods = &view.watched.pods;
    if state.bootstrapped || pods.is_empty() {
        return Ok((state.clone(), BTreeSet::new()));
    }

    let key = names::cluster_key(&cluster.names);
    let claims = volume_claims::claims(context, &key).await?;
    Ok(permitted(cluster, state, pods, &claims))
}
