//! Limits writes shortly before full volumes would cause an outage, so that brokers and consumers keep running.
//!
//! A quota comes first, because it only makes producers wait. If the volumes still fill up, the connectors that write are
//! stopped, and then ACLs deny writes. One full broker is a failure that the cluster tolerates, and limits no producer.
//!
//! A volume is *endangered* at 97 %, or at 85 % if Kafka's rate of a whole minute fills it within ten minutes. On a disk that
//! other programs have filled, only the rate counts. Each step gets 30 s to take effect before the next one.
//!
//! | state | if | then |
//! |---|---|---|
//! | open | losing the endangered volumes would be an outage | throttled to a quarter of the present rate |
//! | throttled | a volume is still full within an hour | a quarter of the quota |
//! | throttled | all are below 97 %, and last for four hours | four times the quota; open if that no longer protects them |
//! | throttled | a volume is at 99 %, or full within two minutes, and a lower quota won't help | connectors stop |
//! | connectors stop | all have stopped, or there are none | denied |
//! | any | the volumes are below 90 %, and five points emptier than at first | open |

mod acls;
mod filling;
mod limits;
mod loss;
mod quotas;
mod throttle;
mod write_rate;

use super::volume_growth;
use crate::model::Node;
use crate::model::state::observed_state::VolumeId;
use crate::planner::capacity::Volume;
use crate::planner::cluster::action::Plan;
use crate::planner::cluster::cause::{Cause, Notice};
use crate::planner::cluster::input::{ClusterInput, DiskInput};
use crate::planner::cluster::snapshot::live::Read;
pub use acls::denial;
use filling::Filling;
use limits::{DENY_BEFORE, ENDANGERED_PERCENT, MIN_ENDANGERED_PERCENT, THROTTLE_BEFORE, WATCH_BEFORE, WATCH_INTERVAL};
use loss::{Loss, is_active};
use std::collections::BTreeSet;

/// The volumes for which a reading each minute may be too late, if the operator may do something about them.
pub fn watched(input: DiskInput<'_>) -> impl Iterator<Item = &Volume> {
    let cluster = input.cluster;
    let critical = cluster.thresholds.disk_critical_percent.min(MIN_ENDANGERED_PERCENT);

    input.volumes().filter(move |volume| {
        let is_nearly_full = volume.percent() >= critical && Filling::of(input, volume).reaches(critical);
        let is_endangered = is_nearly_full || volume.may_be_full_within(WATCH_BEFORE);
        is_active(input.state) || is_endangered && (cluster.protects_disks || volume_growth::reserve(input, volume) > 0)
    })
}

pub fn plan(input: &ClusterInput, plan: &mut Plan) {
    if watched(input.disks()).next().is_some() {
        plan.again_in(WATCH_INTERVAL);
    }

    if input.partitions().is_none() {
        return;
    }
    let volumes = endangered_volumes(input);
    if volumes.is_empty() {
        return release(input, plan);
    }

    let Some(Ok(replicas)) = plan.read(Read::Replicas, input.live.replicas.as_ref()) else {
        return;
    };
    let loss = Loss {
        input,
        placement: &replicas.input,
        volumes: &volumes,
    };
    if loss.is_outage() {
        let Some(throttled) = throttle::adjust(&loss, plan) else {
            return release(input, plan);
        };
        if input.state.observed.writes.denied().is_some() || acls::may_begin(input, &throttled) {
            acls::deny(&loss, &throttled, plan);
        }
    } else if replicas.unknown.is_empty() {
        release(input, plan);
    }
}

fn release(input: &ClusterInput, plan: &mut Plan) {
    acls::allow(input, plan);
    throttle::remove(input, plan);
}

/// If writes are limited for the sake of this volume: the usage below which that ends.
fn protected_until(input: &ClusterInput, id: &VolumeId) -> Option<i32> {
    let throttled = input.state.observed.writes.throttled()?;
    throttled.volumes.contains(id).then_some(throttled.until_percent)
}

fn endangered_volumes(input: &ClusterInput) -> BTreeSet<VolumeId> {
    if !input.cluster.protects_disks {
        return BTreeSet::new();
    }

    let is_endangered = |id: &VolumeId| {
        let until = protected_until(input, id);
        // A broker that doesn't answer may have stopped because it is full.
        let Some(volume) = input.volume_usage(id.node, id.index) else {
            return until.is_some();
        };

        let percent = volume.percent();
        let is_too_full = match until {
            Some(until) => percent >= until,
            None => percent >= ENDANGERED_PERCENT && Filling::of(input.disks(), volume).reaches(ENDANGERED_PERCENT),
        };
        is_too_full || is_full_soon(input, volume)
    };

    let ids = |node: Node<'_>| {
        let id = node.id;
        (0..node.disks.len()).map(move |index| VolumeId { node: id, index })
    };
    input.nodes().into_iter().flat_map(ids).filter(is_endangered).collect()
}

fn is_full_soon(input: &ClusterInput, volume: &Volume) -> bool {
    if volume.percent() < MIN_ENDANGERED_PERCENT {
        return false;
    }

    // The storage provider gets time to enlarge it.
    let can_grow = volume_growth::can_grow(input, volume);
    let time = if can_grow { DENY_BEFORE } else { THROTTLE_BEFORE };

    let filling = Filling::of(input.disks(), volume);
    if filling.reaches(ENDANGERED_PERCENT) {
        filling.may_be_full_within(time)
    } else {
        filling.is_full_within(time)
    }
}

/// The brokers that would be full before another one has restarted, if the cluster can't do without both. The wait ends
/// by itself: within that time, they are full or fill more slowly.
pub(crate) fn brokers_blocking_restarts(input: &ClusterInput) -> BTreeSet<i32> {
    let cluster = &input.cluster;
    // With limited writes the volumes last, and a restart may be part of the remedy.
    if !cluster.protects_disks || is_active(&input.state) {
        return BTreeSet::new();
    }

    let serves = |id: &i32| {
        input
            .kafka()
            .is_some_and(|kafka| kafka.all_serving().any(|other| other == *id))
    };
    let volumes = input.disks().volumes();
    let filling = volumes.filter(|volume| is_full_soon(input, volume));
    let brokers: BTreeSet<i32> = filling.map(|volume| volume.node).filter(serves).collect();

    let spare_replicas = usize::try_from(cluster.replication_factor - cluster.min_in_sync_replicas).unwrap_or(0);
    if brokers.len() < spare_replicas {
        BTreeSet::new()
    } else {
        brokers
    }
}

pub fn notice(input: &ClusterInput, notices: &[Notice]) -> Option<Notice> {
    let observed = &input.state.observed;
    let remedy = || volume_growth::remedy(input, notices);
    if let Some(denied) = observed.writes.denied() {
        return Some(Cause::WritesDenied.with(format!("{}; {}", acls::describe(denied), remedy())));
    }

    let throttled = observed.writes.throttled()?;
    let mut parts = vec![throttle::describe(throttled), remedy()];
    if throttled.denial_due_since.is_some()
        && let Some(connector) = input.snapshot.connector_that_would_drop_records()
    {
        parts.push(format!(
            "it rejects writes once KafkaConnector {connector} has stopped, which would drop records; if its workers \
             don't answer, scale them to 0"
        ));
    }
    Some(Cause::WritesThrottled.with(parts.join("; ")))
}
