//! Decides the cluster state that the objects are rendered from: node ids, zones, volumes, and the listeners that stay
//! open.

mod broker_template;
pub mod lost;
pub mod observed_state;
pub(super) mod served_claims;
pub mod state_change;
pub mod unbound_volumes;
pub mod volumes_in_use;

use super::listeners::files;
use super::snapshot::objects::Undecided;
use crate::model::listeners::listener_changes::ListenerRecords;
use crate::model::settings::retention;
use crate::model::validate::facts::Claim;
use crate::model::{Cluster, ClusterState, Zones};
use crate::planner::cluster::snapshot::objects::{KubernetesView, ObjectReads};
use crate::render::ObjectKind;
use jiff::Timestamp;

pub struct StatePlan {
    pub state: ClusterState,
    /// Unusual changes, for the log.
    pub notes: Vec<String>,
}

/// Assigns zones to new nodes, follows the listeners and the retention of the spec, and marks the nodes that the spec
/// no longer has.
pub fn with_nodes(view: KubernetesView<'_>, zones: &Zones) -> ClusterState {
    let cluster = view.cluster;
    let mut state = view.state.clone();
    zones.assign(&mut state, &cluster.pools);
    broker_template::begin(cluster, &mut state);
    state.partitioner = cluster.partitioner.unwrap_or(state.partitioner);
    state.observed.long_retention = retention::beyond_defaults(&cluster.config);

    // A StatefulSet that the watch doesn't have yet triggers another reconciliation.
    let sets = view.watched.of_kind(ObjectKind::StatefulSet);
    let own = sets.filter(|set| set.owner_uid.as_ref() == Some(&cluster.uid));
    let existing: Vec<i32> = own
        .filter_map(|set| set.name.rsplit_once('-')?.1.parse().ok())
        .collect();
    if !state.bootstrapped || existing.is_empty() {
        // No broker runs that clients could be connected to.
        state.observed.listeners = ListenerRecords::default();
    }

    if !cluster.version.formats_for_itself() {
        // Volumes that were only planned before a downgrade are formatted by this version.
        let was_created = |id: i32| existing.contains(&id) || view.state.may_have_run(id);
        state.formatted_by.retain(|id, _| was_created(*id));
    }

    let mut state = with_listeners(state, cluster, view.now);
    state.part(&cluster.pools, existing);
    state
}

/// Former addresses of listeners stay open for the overlap.
pub fn with_listeners(mut state: ClusterState, cluster: &Cluster, now: Timestamp) -> ClusterState {
    let overlap = cluster.maintenance.listener_overlap;
    state
        .observed
        .listeners
        .follow(&cluster.listeners, state.bootstrapped, overlap, now);
    state
}

/// `claims` are the existing PVCs.
pub fn plan_volumes(view: KubernetesView<'_>, claims: &[Claim], live: &ObjectReads) -> Result<StatePlan, Undecided> {
    let mut state = view.state.clone();
    let mut notes = unbound_volumes::replace(view.cluster, &mut state, claims, live)?;
    notes.extend(volumes_in_use::follow(view.cluster, &mut state, view.watched, live)?);
    served_claims::follow(view.cluster, &mut state, view.watched);
    Ok(StatePlan { state, notes })
}

/// Removes former listeners whose Secrets were deleted, because no broker could start with them.
pub fn plan_former_listeners(view: KubernetesView<'_>, live: &ObjectReads) -> Result<StatePlan, Undecided> {
    let mut state = view.state.clone();
    let mut notes = Vec::new();

    for former in view.state.observed.listeners.kept() {
        if !files::exist(&former, live)? {
            notes.push(format!(
                "a Secret of the former listener {} was deleted; removing that listener now",
                former.name
            ));
            state.observed.listeners.remove(&former);
            state = with_listeners(state, view.cluster, view.now);
        }
    }

    Ok(StatePlan { state, notes })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::KafkaVersion;
    use crate::model::state::next_state::StateInput;
    use crate::planner::cluster::snapshot::objects::WatchedObjects;
    use crate::test_support::resource::valid_cluster;

    #[test]
    fn a_downgrade_forgets_the_format_of_volumes_that_were_only_planned() {
        let mut cluster = valid_cluster();
        cluster.version = KafkaVersion::parse("4.3.1").unwrap();
        let input = StateInput {
            names: &cluster.names,
            pools: &cluster.pools,
            zones: &[],
        };
        let mut state = input.complete(None, &mut || [1; 16]);
        state.formatted_by = [101, 102].map(|id| (id, "4.4.0".to_owned())).into();
        state.observed.volumes_in_use.insert(101, Vec::new());

        let view = KubernetesView {
            cluster: &cluster,
            state: &state,
            watched: &WatchedObjects::default(),
            now: Timestamp::UNIX_EPOCH,
        };
        let next = with_nodes(view, &Zones::of_new_nodes(&cluster.pools, &[]));
        assert!(next.formatted_by.keys().eq(&[101]));
    }
}
