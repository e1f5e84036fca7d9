//! The condition `CapacitySufficient` and `status.capacity`: what the stated workload needs in addition, and how full
//! the volumes are. Numbers only change in steps, so that the status isn't written every minute while volumes fill
//! evenly.

use super::balance;
use super::verdict::Verdict;
use crate::model::disks::throttled_writes::WriteLimit;
use crate::planner::capacity::{Supply, Usage, Volume, estimate};
use crate::planner::cluster::cause::{Cause, Notice};
use crate::planner::cluster::disks::volume_growth;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::rolling_update::node_list;
use productionkafka_api::conditions::bounded;
use productionkafka_api::{CapacityStatus, NodeStatus, ProductionKafkaStatus, TopicShare, Writes};
use std::collections::BTreeSet;

/// The reason of `CapacitySufficient` while only other programs fill the disk beyond the warning level, as on kind.
const SHARED_DISK: &str = "SharedDisk";

/// With fewer days left until a volume is full, there is no time to order a larger one.
const MIN_DAYS_UNTIL_FULL: i32 = 7;

/// A number in the status is only updated if it differs by at least this much.
const STEP: i32 = 3;

pub fn status(input: &ClusterInput, old: Option<&CapacityStatus>) -> Option<CapacityStatus> {
    let usage = input.snapshot.volumes.usage.as_deref();
    let old = old.cloned().unwrap_or_default();
    let throttled = input.state.observed.writes.throttled();
    let fullest = if input.snapshot.volumes.brokers_with_offline_full().is_empty() {
        usage.and_then(Usage::fullest).map(Volume::percent)
    } else {
        Some(100)
    };

    let status = CapacityStatus {
        fullest_percent: fullest.map(|percent| shown(percent, old.fullest_percent)),
        days_until_full: input
            .snapshot
            .volumes
            .days_until_full
            .map(|days| match old.days_until_full {
                Some(before) if days > 2 && days.abs_diff(before) < days.unsigned_abs().div_ceil(20).max(2) => before,
                _ => days,
            }),
        shortages: shortages(input),
        largest_topics: usage.map_or_default(|usage| topic_shares(usage, &old.largest_topics)),
        imbalance: balance::imbalance(input, old.imbalance),
        producer_byte_rate: throttled.map(|throttled| throttled.bytes_per_second.into()),
        writes: match input.state.observed.writes {
            WriteLimit::Open => input.cluster.protects_disks.then_some(Writes::Open),
            WriteLimit::Throttled(_) => Some(Writes::Throttled),
            WriteLimit::Denied(_) => Some(Writes::Denied),
        },
    };
    (status != CapacityStatus::default()).then_some(status)
}

/// Returns the number for the status, given the one that it has.
fn shown(now: i32, before: Option<i32>) -> i32 {
    before.filter(|before| (now - before).abs() < STEP).unwrap_or(now)
}

/// Keeps the disk usage that the previous status has for each volume, unless it differs enough.
pub fn steadied(mut nodes: Vec<NodeStatus>, old: &[NodeStatus]) -> Vec<NodeStatus> {
    for node in &mut nodes {
        let before = old.iter().find(|before| before.id == node.id);
        for volume in &mut node.volumes {
            let before = before.and_then(|before| before.volumes.iter().find(|previous| previous.name == volume.name));
            let before = before.and_then(|before| before.used_percent);
            volume.used_percent = volume.used_percent.map(|now| shown(now, before));
        }
    }
    nodes
}

/// Share of the largest topics in all volumes, in whole percent. Topics below one percent are left out.
fn topic_shares(usage: &Usage, old: &[TopicShare]) -> Vec<TopicShare> {
    let all = usage
        .volumes
        .iter()
        .map(|volume| u128::from(volume.total.0))
        .sum::<u128>()
        .max(1);
    let percent = |bytes: u64| u128::from(bytes) * 100 / all;

    let share = |topic: &crate::planner::capacity::TopicSize| {
        let percent = i32::try_from(percent(topic.bytes.0)).ok()?;
        let before = old.iter().find(|before| before.topic == topic.topic);
        (percent > 0).then(|| TopicShare {
            topic: topic.topic.clone(),
            percent: shown(percent, before.map(|before| before.percent)),
        })
    };

    let mut shares: Vec<TopicShare> = usage.topics.iter().filter_map(share).collect();
    shares.sort_by(|left, right| right.percent.cmp(&left.percent).then(left.topic.cmp(&right.topic)));
    shares
}

fn shortages(input: &ClusterInput) -> Vec<String> {
    let workload = input.cluster.workload.as_ref();
    let estimate = workload.map(|workload| estimate(workload, &Supply::of(&input.cluster)));
    estimate.map_or_default(|estimate| estimate.shortages())
}

/// Determines `CapacitySufficient`. Observed problems take precedence over calculated ones.
pub fn sufficient(input: &ClusterInput, notices: &[Notice]) -> Verdict {
    let fullest = input.snapshot.volumes.usage.as_deref().and_then(Usage::fullest);
    let limit = input.cluster.thresholds.disk_critical_percent;
    if let Some(full) = full_volumes(input, notices) {
        return Verdict::no(full.cause.reason(), full.message);
    }
    if let Some(obstacle) = volume_growth::obstacle(input, notices) {
        return Verdict::no("VolumeCannotGrow", bounded(&obstacle));
    }

    if let Some(days) = input
        .snapshot
        .volumes
        .days_until_full
        .filter(|days| *days < MIN_DAYS_UNTIL_FULL)
    {
        let message = format!("a volume will be full in {days} days, at the present write rates and retention");
        return Verdict::no("VolumeFillsUp", message);
    }

    let shortages = shortages(input);
    if !shortages.is_empty() {
        let message = format!("the stated workload needs more: {}", shortages.join("; "));
        return Verdict::no("WorkloadTooLarge", bounded(&message));
    }

    // Kafka reports no size for an offline directory, and a full volume is the usual cause.
    let usage = input.snapshot.volumes.usage.as_deref();
    if let Some(offline) = usage
        .map(|usage| &usage.failed_dirs)
        .filter(|offline| !offline.is_empty())
    {
        let brokers = node_list(offline.keys().take(10));
        return Verdict::not_observed(format!("volumes of broker {brokers} are offline, and may be full"));
    }

    if volume_growth::are_filled_by_others(input) {
        let message =
            format!("Kafka shares a disk that other programs fill, so the status only warns from {limit} % on");
        return Verdict::yes(SHARED_DISK, message);
    }

    let volumes = fullest.map(|_| format!("no volume is {limit} % full"));
    let workload = input.cluster.workload.map(|_| "the stated workload fits".to_owned());
    let known: Vec<String> = volumes.into_iter().chain(workload).collect();
    if known.is_empty() {
        let message = "no workload is stated, and brokers haven't said how full their volumes are";
        return Verdict::not_observed(message.to_owned());
    }
    Verdict::yes("Sufficient", known.join(", "))
}

/// Whether the warning level doesn't apply, because Kafka's records aren't what fills the disk.
pub fn has_shared_disk(status: &ProductionKafkaStatus) -> bool {
    status
        .conditions
        .iter()
        .any(|condition| condition.reason == SHARED_DISK)
}

/// The volumes that are so full that somebody has to act.
pub fn full_volumes(input: &ClusterInput, notices: &[Notice]) -> Option<Notice> {
    let limit = input.cluster.thresholds.disk_critical_percent;
    let volumes = input.disks().volumes();
    let full = volumes.filter(|volume| volume.percent() >= limit);
    let offline = input.snapshot.volumes.brokers_with_offline_full();
    let full: BTreeSet<i32> = full.map(|volume| volume.node).chain(offline).collect();

    if full.is_empty() {
        return None;
    }

    let brokers = node_list(full.iter().take(10));
    let remedy = volume_growth::remedy(input, notices);
    Some(Cause::VolumeFull.with(format!(
        "volumes of broker {brokers} are {limit} % full or fuller: {remedy}"
    )))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::capacity::TopicSize;
    use crate::planner::capacity::units::Bytes;
    use productionkafka_api::VolumeStatus;

    #[test]
    fn numbers_in_the_status_change_only_in_steps() {
        assert_eq!(shown(80, None), 80);
        assert_eq!(shown(81, Some(79)), 79);
        assert_eq!(shown(77, Some(79)), 79);
        assert_eq!(shown(82, Some(79)), 82);

        let node = |percent: i32| NodeStatus {
            id: 100,
            volumes: vec![VolumeStatus {
                name: "data-0".into(),
                used_percent: Some(percent),
                size: None,
            }],
            ..NodeStatus::default()
        };
        let percent = |nodes: Vec<NodeStatus>| nodes[0].volumes[0].used_percent;
        assert_eq!(percent(steadied(vec![node(80)], &[node(79)])), Some(79));
        assert_eq!(percent(steadied(vec![node(90)], &[node(79)])), Some(90));
        assert_eq!(percent(steadied(vec![node(80)], &[])), Some(80));
    }

    #[test]
    fn topics_of_about_the_same_size_keep_their_order() {
        let usage = |first: u64, second: u64| Usage {
            topics: [("a", first), ("b", second)]
                .map(|(topic, bytes)| TopicSize {
                    topic: topic.into(),
                    bytes: Bytes(bytes),
                })
                .into(),
            volumes: vec![Volume {
                node: 100,
                path: "/a".into(),
                total: Bytes(100),
                used: Bytes(99),
                ..Volume::default()
            }],
            ..Usage::default()
        };

        let first = topic_shares(&usage(50, 49), &[]);
        assert_eq!(topic_shares(&usage(49, 50), &first), first);
        assert_ne!(topic_shares(&usage(40, 60), &first), first);
    }
}
