//! `status.tieredStorage` and the condition `TieredStorageHealthy`. A bucket that is down doesn't make the cluster unready:
//! Kafka keeps every segment that isn't uploaded.

use super::verdict::Verdict;
use crate::model::state::observed_state::UploadedSegments;
use crate::model::text::short_list;
use crate::planner::cluster::cause::{Cause, Notice};
use crate::planner::cluster::disks::volume_growth;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::snapshot::tiered_storage::{BrokerTiering, TieredStorageSnapshot};
use productionkafka_api::{ConditionStatus, ConditionType, ProductionKafkaStatus, TieredStorageStatus};

const CONDITION: ConditionType = ConditionType::TieredStorageHealthy;
const MAX_PROBLEMS: usize = 9;
/// A longer time isn't reported.
const MAX_HOURS: u64 = 30 * 24;

/// Sets both, and returns the cause if there are problems.
pub fn set(input: &ClusterInput, status: &mut ProductionKafkaStatus) -> Option<Notice> {
    input.cluster.tiered_storage.as_ref()?;

    let snapshot = input.snapshot.tiered_storage.as_ref()?;
    let topics = snapshot.topics.as_ref().map(|topics| topics.len());
    let mut tiered = TieredStorageStatus {
        topics: topics.and_then(|count| count.try_into().ok()),
        ..TieredStorageStatus::default()
    };

    let problems = snapshot.problems(input.cluster.timing.tiering_stall_timeout);
    let silent = snapshot.brokers.iter().find(|(_, checks)| checks.unanswered > 1);
    let verdict = if topics.is_none() {
        Verdict::not_observed("Kafka doesn't say which topics are tiered")
    } else if topics == Some(0) {
        not_used("no topic has remote.storage.enable")
    } else if !problems.is_empty() {
        tiered.hours_until_full = hours_until_full(input);
        let verdict = failing(&problems, tiered.hours_until_full);
        tiered.problems = short_list(problems.into_iter(), MAX_PROBLEMS);
        verdict
    } else if let Some((id, _)) = silent {
        Verdict::not_observed(format!("broker {id} or its JMX exporter doesn't answer"))
    } else if !snapshot.brokers.values().all(BrokerTiering::is_decided) {
        return keep_last(input, tiered, status);
    } else {
        without_problems(snapshot)
    };

    verdict.set(status, CONDITION);
    status.tiered_storage = Some(tiered);
    (verdict.status == ConditionStatus::False).then(|| Cause::TieredStorageFailing.with(verdict.message))
}

fn without_problems(snapshot: &TieredStorageSnapshot) -> Verdict {
    let has_reached_bucket = snapshot.brokers.values().any(BrokerTiering::has_reached_bucket);
    let untested =
        "reads and edits of tieredStorage are untested, because all uploaded segments are still on the volumes";
    match snapshot.uploaded() {
        Some(UploadedSegments::AlsoLocal) if has_reached_bucket => {
            Verdict::yes("BucketWorks", format!("no upload fails; {untested}"))
        }
        Some(UploadedSegments::AlsoLocal) => {
            not_used(&format!("no upload was due since the brokers' start; {untested}"))
        }
        _ if has_reached_bucket => Verdict::yes(
            "BucketWorks",
            "the brokers reach the bucket, and no upload or read fails",
        ),
        _ => not_used("no segment has been uploaded yet, so the bucket and its keys are untested"),
    }
}

fn not_used(message: &str) -> Verdict {
    Verdict::new(ConditionStatus::Unknown, "NotUsed", message)
}

/// A new process of the operator or of a broker needs several checks. Meanwhile an alert neither ends nor begins.
fn keep_last(input: &ClusterInput, tiered: TieredStorageStatus, status: &mut ProductionKafkaStatus) -> Option<Notice> {
    let pending = Verdict::not_observed("the operator is checking each tiered partition, which takes up to 14 minutes");
    let old = input.status();
    let Some(mut condition) = old
        .and_then(|old| old.conditions.iter().find(|condition| condition.is(CONDITION)))
        // The cause of an unknown state has ended by now.
        .filter(|condition| condition.reason != pending.reason)
        .cloned()
    else {
        pending.set(status, CONDITION);
        status.tiered_storage = Some(tiered);
        return None;
    };

    let notice =
        (condition.status == ConditionStatus::False).then(|| Cause::TieredStorageFailing.with(&condition.message));
    condition.observed_generation = status.observed_generation;
    status.conditions.push(condition);
    status.tiered_storage = Some(TieredStorageStatus {
        topics: tiered.topics,
        ..old.and_then(|old| old.tiered_storage.clone()).unwrap_or_default()
    });
    notice
}

fn failing(problems: &[String], hours: Option<i32>) -> Verdict {
    let first = short_list(problems.iter().cloned(), 2).join("; ");
    let outlook = match hours {
        Some(0) => "; a volume is full in less than an hour".to_owned(),
        Some(hours) => format!("; a volume is full in {hours} h"),
        None => String::new(),
    };
    Verdict::no(
        Cause::TieredStorageFailing.reason(),
        format!("{first}{outlook}; check the bucket and its keys (docs/runbooks/tiered-storage.md)"),
    )
}

/// Retention doesn't help, because Kafka deletes no segment before it is uploaded.
fn hours_until_full(input: &ClusterInput) -> Option<i32> {
    let volumes = &input.snapshot.volumes.usage.as_ref()?.volumes;
    let seconds = volumes.iter().filter_map(|volume| {
        let room = volume
            .free()
            .0
            .saturating_add(volume_growth::reserve(input.disks(), volume));
        room.checked_div(volume.fill_rate.0)
    });

    let hours = seconds.min()? / 3_600;
    if hours > MAX_HOURS {
        return None;
    }
    hours.try_into().ok()
}
