//! Saves which pods may format their volumes while the quorum is bootstrapped.

use super::snapshot::volume_claims;
use super::state::{self, StateCache};
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::model::{Cluster, ClusterState, names};
use crate::planner::cluster::quorum_bootstrap::permitted;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use std::collections::BTreeSet;

/// Records the volumes of controllers and permits their pods to format them. Returns the controllers whose volume isn't
/// the first one: their pods don't get the list of initial voters.
pub async fn permit_format(
    context: &Context,
    cluster: &Cluster,
    state: ClusterState,
    pods: &[KafkaPod],
    cache: &mut StateCache,
) -> Result<(ClusterState, BTreeSet<i32>), ReconcileError> {
    let (wanted, withheld) = observe(context, cluster, &state, pods).await?;
    let state = if wanted == state {
        state
    } else {
        state::commit(context, cluster, cache, wanted).await?
    };
    Ok((state, withheld))
}

/// Returns the cluster state to save, and the controllers that don't get the list of initial voters.
pub async fn observe(
    context: &Context,
    cluster: &Cluster,
    state: &ClusterState,
    pods: &[KafkaPod],
) -> Result<(ClusterState, BTreeSet<i32>), ReconcileError> {
    if state.bootstrapped || pods.is_empty() {
        return Ok((state.clone(), BTreeSet::new()));
    }
    let key = names::cluster_key(&cluster.names);
    let claims = volume_claims::claims(context, &key).await?;
    Ok(permitted(cluster, state, pods, &claims))
}
