//! Decides when `capacity.rebalance` begins a rebalance. The decision is saved in the cluster state, and is then carried
//! out like a request of a user.

use crate::model::state::observed_state::AutomaticRebalance;
use crate::model::time::age::is_recent;
use crate::planner::capacity::Volume;
use crate::planner::cluster::action::{Event, Plan};
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::out_of_service::fitness;
use crate::planner::cluster::rolling_update::restart_input;
use crate::planner::cluster::snapshot::kafka::KafkaSnapshot;
use crate::planner::cluster::snapshot::live::Read;
use crate::planner::cluster::state::state_change::StateChange;
use crate::planner::reassignment::log_dirs;
use crate::planner::reassignment::spread::Spread;
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::{REBALANCE, RebalancePolicy};
use productionkafka_kafka_client::PartitionsView;
use std::collections::{BTreeMap, BTreeSet};

/// A load is uneven above this many fair shares, and the volumes of one broker if they differ by this many points.
const UNEVEN_RATIO: f64 = 1.2;
const UNEVEN_POINTS: i32 = 20;
/// How long that must last, so that a batch job moves no replicas.
const MIN_DURATION: SignedDuration = SignedDuration::from_hours(1);
/// Fair shares by which a plan must relieve an uneven broker.
const MIN_GAIN: f64 = 0.05;
const MIN_INTERVAL: SignedDuration = SignedDuration::from_hours(6);

/// The latest request that is due, of a user or of the operator.
pub fn last_request(input: &ClusterInput) -> Option<Timestamp> {
    if input.cluster.rebalance == RebalancePolicy::OnRequest {
        return requested_by_user(input);
    }
    let saved = input.state.observed.automatic_rebalance.as_ref();
    saved.and_then(|saved| saved.requested).max(requested_by_user(input))
}

fn requested_by_user(input: &ClusterInput) -> Option<Timestamp> {
    let request = input.annotation(REBALANCE)?.parse().ok();
    request.filter(|request| *request <= input.now)
}

/// Why the present rebalance begins no further moves. One that a user has requested doesn't wait.
pub fn hold(input: &ClusterInput) -> Option<&'static str> {
    if last_request(input) == requested_by_user(input) {
        return None;
    }
    obstacle(input)
}

fn obstacle(input: &ClusterInput) -> Option<&'static str> {
    let policy = restart_input::policy(input);
    if policy.paused {
        Some("maintenance is paused")
    } else if !policy.window.is_open() && !has_critical_volume(input) {
        Some("no maintenance window is open")
    } else {
        None
    }
}

fn has_critical_volume(input: &ClusterInput) -> bool {
    input
        .disks()
        .volumes()
        .any(|volume| volume.percent() >= input.cluster.thresholds.disk_critical_percent)
}

/// Only while no replicas are being moved.
pub fn plan(input: &ClusterInput, view: &PartitionsView, plan: &mut Plan) {
    let saved = input.state.observed.automatic_rebalance.as_ref();
    if input.cluster.rebalance == RebalancePolicy::OnRequest {
        if saved.is_some() {
            plan.save(StateChange::AutomaticRebalance(None));
        }
        return;
    }

    let brokers = input.nodes().into_iter().filter(|node| node.roles.broker);
    let present: BTreeMap<i32, usize> = brokers.map(|node| (node.id, node.disks.len())).collect();
    let mut next = saved.cloned().unwrap_or_else(|| AutomaticRebalance {
        volumes: volumes_with_data(input, view, &present),
        requested: None,
    });
    next.volumes.retain(|id, _| present.contains_key(id));
    for (id, count) in &mut next.volumes {
        *count = present.get(id).copied().unwrap_or_default().min(*count);
    }

    let is_due = is_uneven_for_long(input, next.requested, plan);
    let is_in_sync = view
        .partitions
        .iter()
        .all(|partition| partition.isr.len() == partition.replicas.len());
    let is_calm = || is_in_sync && input.is_settled() && fitness::unfit_brokers(input).is_empty();
    let may_begin = || is_calm() && input.report.restarts.is_none() && obstacle(input).is_none();

    let reason = if next.volumes != present && may_begin() && all_serve(input, &present) {
        Some("a broker or a volume was added")
    } else if is_due && may_begin() && do_moves_help(input, plan) {
        Some("the load is uneven")
    } else {
        None
    };

    if let Some(reason) = reason {
        next = AutomaticRebalance {
            volumes: present,
            requested: Timestamp::from_second(input.now.as_second()).ok(),
        };
        plan.events.push(Event {
            is_warning: false,
            reason: "RebalanceStarted",
            note: format!("a rebalance begins, because {reason}"),
        });
    }
    if saved != Some(&next) {
        plan.save(StateChange::AutomaticRebalance(Some(next)));
    }
}

fn all_serve(input: &ClusterInput, brokers: &BTreeMap<i32, usize>) -> bool {
    let serving: BTreeSet<i32> = input.kafka().into_iter().flat_map(KafkaSnapshot::all_serving).collect();
    brokers.keys().all(|id| serving.contains(id))
}

/// When the field is first set, brokers without replicas count as new, and so do volumes that the same edit adds.
fn volumes_with_data(
    input: &ClusterInput,
    view: &PartitionsView,
    present: &BTreeMap<i32, usize>,
) -> BTreeMap<i32, usize> {
    if view.partitions.is_empty() {
        return present.clone();
    }

    let holders: BTreeSet<&i32> = view
        .partitions
        .iter()
        .flat_map(|partition| &partition.replicas)
        .collect();
    let used = |id: &i32| {
        let in_use = input.state.observed.volumes_in_use.get(id).map(Vec::len);
        Some((*id, in_use.or(present.get(id).copied())?))
    };
    holders.into_iter().filter_map(used).collect()
}

fn is_uneven_for_long(input: &ClusterInput, last: Option<Timestamp>, plan: &mut Plan) -> bool {
    let load = input.snapshot.volumes.load.as_deref();
    let differ = |fuller: &Volume| {
        input
            .disks()
            .volumes()
            .any(|other| other.node == fuller.node && fuller.percent() - other.percent() > UNEVEN_POINTS)
    };
    let is_uneven = input.cluster.rebalance == RebalancePolicy::Continuous
        && (load.is_some_and(|load| load.imbalance() > UNEVEN_RATIO) || input.disks().volumes().any(differ));
    if !is_uneven {
        plan.report.uneven_since = None;
        plan.report.has_skipped_rebalance = false;
        return false;
    }

    let since = *plan.report.uneven_since.get_or_insert(input.now);
    !is_recent(since, MIN_DURATION, input.now) && last.is_none_or(|last| !is_recent(last, MIN_INTERVAL, input.now))
}

fn do_moves_help(input: &ClusterInput, plan: &mut Plan) -> bool {
    let Some(Ok(replicas)) = plan.read(Read::Replicas, input.live.replicas.as_ref()) else {
        return false;
    };
    let placement = &replicas.input;
    if !replicas.unknown.is_empty() || !placement.ongoing.is_empty() {
        return false;
    }

    // Whatever the answer is, the next plan is made an hour later.
    plan.report.uneven_since = Some(input.now);
    let notes = match Spread::plan(placement) {
        Ok(spread) if spread.relief(UNEVEN_RATIO) >= MIN_GAIN => return true,
        Ok(spread) => spread.notes,
        Err(findings) => findings.iter().map(ToString::to_string).collect(),
    };
    if !log_dirs::plan(placement).is_empty() {
        return true;
    }

    if plan.report.has_skipped_rebalance {
        return false;
    }
    plan.report.has_skipped_rebalance = true;

    let parts = [
        vec!["the load is uneven, but no rebalance would help".to_owned()],
        notes,
    ]
    .concat();
    plan.events.push(Event {
        is_warning: true,
        reason: "RebalanceSkipped",
        note: parts.join("; "),
    });
    false
}
