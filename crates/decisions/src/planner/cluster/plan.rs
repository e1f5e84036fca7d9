//! The planner of a cluster.

use super::action::{BUSY_INTERVAL, IDLE_INTERVAL, Plan};
use super::certificates::certificate_reload;
use super::disks::{disk_protection, volume_growth, volume_reclaim, volumes};
use super::input::ClusterInput;
use super::quorum::{bootstrap, unsafe_recovery, voters};
use super::reassignment::{self, adoption, decommission};
use super::rolling_update::restarts;
use super::settings::{broker_config, log_levels};
use super::snapshot::objects::WatchedObjects;
use super::state::state_change::StateChange;
use super::state::{observed_state, served_claims};
use super::{feature_levels, hibernation, out_of_service, tiered_storage};
use crate::model::{Cluster, ClusterState};
use crate::planner::hibernation::Stage;
use crate::render::ObjectKind;
use jiff::Timestamp;
use productionkafka_api::{ConditionType, ProductionKafkaStatus, RESERVE_PRINCIPALS, conditions};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// The cluster to render. Unlike the spec, it may have former listeners, or wait for its hibernation.
pub struct ServedCluster {
    pub cluster: Arc<Cluster>,
    pub hibernation: Stage,
    /// The nodes with both roles whose PVCs were all deleted since they were last ready.
    pub nodes_without_claims: BTreeSet<i32>,
}

pub fn served_cluster(
    spec: Arc<Cluster>,
    state: &ClusterState,
    watched: &WatchedObjects,
    now: Timestamp,
) -> ServedCluster {
    let deleted = watched
        .of_kind(ObjectKind::PersistentVolumeClaim)
        .filter(|claim| claim.is_terminating);
    let deleted = deleted.map(|claim| claim.name.clone()).collect();

    let hibernation = hibernation::stage_of(&spec, state, &watched.pods, &deleted, now);
    let cluster = observed_state::as_served(hibernation::rendered_as(spec, &hibernation), state, &watched.pods);

    ServedCluster {
        nodes_without_claims: served_claims::all_gone(&cluster, state, watched),
        cluster,
        hibernation,
    }
}

/// Decides what to do now. An idle cluster gets no action.
pub fn plan(input: &ClusterInput) -> Plan {
    let mut plan = Plan::after(input);
    if input.snapshot.hibernation.is_resting() {
        plan.report = input.report.without_pods();
        return plan;
    }

    // Seconds count here, so no other action comes before it.
    disk_protection::plan(input, &mut plan);
    observed_state::plan(input, &mut plan);
    bootstrap::plan(input, &mut plan);

    // What deletes data comes first, so that it follows its checks closely.
    volume_reclaim::plan(input, &mut plan);
    decommission::plan(input, &mut plan);

    if !unsafe_recovery::plan(input, &mut plan) {
        voters::plan(input, &mut plan);
    }
    if !adoption::plan(input, &mut plan) {
        reassignment::plan(input, &mut plan);
    }
    out_of_service::plan(input, &mut plan);

    volumes::plan(input, &mut plan);
    volume_growth::plan(input, &mut plan);
    certificate_reload::plan(input, &mut plan);
    log_levels::plan(input, &mut plan);
    broker_config::plan(input, &mut plan);
    feature_levels::plan(input, &mut plan);
    tiered_storage::plan(input, &mut plan);

    if input.annotation(RESERVE_PRINCIPALS) == Some("true")
        && let Some(next) = input.state.principals.next()
        && input.is_settled()
    {
        plan.save(StateChange::PrincipalsReserved(next));
    }

    restarts::plan(input, &mut plan);
    plan
}

/// Decides on a restart again, because the actions before it have changed the cluster.
pub fn confirm_restart(input: &ClusterInput) -> Plan {
    let mut plan = Plan::after(input);
    restarts::plan(input, &mut plan);
    plan
}

/// When to plan again. `is_busy`: the answer to an action has shown that the next step can follow soon.
pub fn next_interval(input: &ClusterInput, plan: &Plan, status: &ProductionKafkaStatus, is_busy: bool) -> Duration {
    let is_true = |kind| conditions::is_true(&status.conditions, kind);
    // A rejected spec makes the resource unready, although the cluster may be healthy.
    let is_healthy = is_true(ConditionType::Ready) || input.snapshot.is_spec_rejected && input.is_settled();
    let is_idle = input.snapshot.hibernation == Stage::Hibernated
        || is_healthy
            && is_true(ConditionType::FullyReplicated)
            && input.kafka().is_none_or(|kafka| kafka.stale_brokers().is_empty());

    let again = plan
        .again
        .unwrap_or(if is_idle { IDLE_INTERVAL } else { BUSY_INTERVAL });
    // Kafka is also observed during a long wait, for example for a maintenance window.
    again.min(if is_busy { BUSY_INTERVAL } else { IDLE_INTERVAL })
}
