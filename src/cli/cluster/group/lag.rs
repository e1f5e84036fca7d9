//! Measures the lag of groups, and puts it into words.

use crate::cli::output;
use crate::cli::output::terminal::{Cell, plain};
use crate::overview::text::{count, duration};
use jiff::Timestamp;
use productionkafka_kafka_client::groups::group_descriptions::GroupDescription;
use productionkafka_kafka_client::groups::lag::{GroupLag, PartitionLag, PartitionsByGroup};
use productionkafka_kafka_client::groups::search::LagMemory;
use productionkafka_kafka_client::{KafkaClient, KafkaError};
use serde::Serialize;

const OFFSETS_TOPIC: &str = "__consumer_offsets";

pub struct MeasuredGroup {
    pub group: GroupDescription,
    pub partitions: Vec<PartitionLag>,
    pub lag: GroupLag,
    pub at: Timestamp,
}

/// The lag as time, of a group or of one of its partitions.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Times {
    /// Of the oldest unread record, or 0 if there is none.
    age_seconds: Option<i64>,
    /// False if the age of a partition is unknown, so that a record may be older.
    age_complete: bool,
    /// Until retention may delete an unread record.
    seconds_left: Option<i64>,
    /// If this is true, and `secondsLeft` is null, no retention applies.
    seconds_left_complete: bool,
    deleted_unread: i64,
    /// False if Kafka has deleted offsets that the group may or may not have handled.
    deleted_unread_complete: bool,
}

impl Times {
    pub fn of(lag: &GroupLag, now: Timestamp) -> Self {
        Self {
            age_seconds: lag.age_seconds(now),
            age_complete: !lag.lacks_age,
            seconds_left: lag.seconds_left(now),
            seconds_left_complete: !lag.lacks_expiry,
            deleted_unread: lag.deleted,
            deleted_unread_complete: !lag.lacks_deleted,
        }
    }

    pub fn age(&self) -> Cell {
        bounded(self.age_seconds, self.age_complete, "at least")
    }

    pub fn time_left(&self) -> Cell {
        bounded(self.seconds_left, self.seconds_left_complete, "at most")
    }
}

fn bounded(seconds: Option<i64>, is_complete: bool, bound: &str) -> Cell {
    match seconds {
        Some(seconds) if is_complete => plain(duration(seconds)),
        Some(seconds) => plain(format_args!("{bound} {}", duration(seconds))),
        None if is_complete => plain("-"),
        None => plain("unknown"),
    }
}

impl MeasuredGroup {
    pub fn times_of(&self, partition: &PartitionLag) -> Times {
        Times::of(&GroupLag::default().with([partition], self.at), self.at)
    }

    pub fn out_of_range(&self) -> impl Iterator<Item = &PartitionLag> {
        self.partitions.iter().filter(|partition| partition.is_out_of_range())
    }

    pub fn waiting_for_transactions(&self) -> impl Iterator<Item = &PartitionLag> {
        let all = self.partitions.iter();
        all.filter(|partition| partition.waits_for_transaction(self.at))
    }

    /// Says what a table has no column for.
    pub fn print_notes(&self) {
        let note = |text: String| output::note(plain(format_args!("group {}: {text}", self.group.name)));

        if self.lag.deleted > 0 {
            let records = count(self.lag.deleted, "record");
            note(format!(
                "Kafka has deleted {records} unread, so auto.offset.reset applies; the number includes any markers and \
                 aborted records"
            ));
        } else if let Some(partition) = self.partitions.iter().find(|partition| partition.deleted.is_none()) {
            note(format!(
                "Kafka has deleted offsets after its commit in {}, but it may have handled all their records",
                partition.id
            ));
        } else if let Some(partition) = self.out_of_range().next() {
            note(format!(
                "its offset in {} is out of range, so auto.offset.reset applies",
                partition.id
            ));
        }
        if let Err(error) = &self.group.members {
            note(format!("its members are unknown: {error}"));
        }
    }
}

/// Adds a line to `gaps` for whatever may be missing.
pub async fn describe_all(kafka: &KafkaClient, gaps: &mut Vec<String>) -> Result<Vec<GroupDescription>, KafkaError> {
    // The coordinator of a group is the leader of its partition of this topic. Most users can't describe it.
    let metadata = kafka.layout(Some(vec![OFFSETS_TOPIC.to_owned()])).await?;
    let mut partitions = metadata.topics.values().flat_map(|topic| topic.partitions.values());
    if partitions.any(|partition| partition.leader.is_none()) {
        gaps.push(format!(
            "groups may be missing: a partition of {OFFSETS_TOPIC} has no leader"
        ));
    }

    let brokers = metadata.brokers.iter().filter_map(|broker| broker.node_id);
    let requests = brokers.map(async |broker| match kafka.list_groups(broker).await {
        Ok(listed) => Ok(kafka.describe_groups(broker, listed).await),
        Err(error) => Err(format!("the groups of broker {broker} are missing: {error}")),
    });

    let mut groups = Vec::new();
    for answer in futures::future::join_all(requests).await {
        for (name, group) in answer.map_err(|gap| gaps.push(gap)).unwrap_or_default() {
            match group {
                Ok(group) => groups.push(group),
                Err(error) => gaps.push(format!("group {name} is missing: {error}")),
            }
        }
    }

    groups.sort_by(|left, right| left.name.cmp(&right.name));
    Ok(groups)
}

pub async fn measure(kafka: &KafkaClient, groups: Vec<GroupDescription>) -> Result<Vec<MeasuredGroup>, KafkaError> {
    let by_group = groups.iter().map(|group| (group.name.clone(), group.partitions()));
    let mut by_group: PartitionsByGroup = by_group.collect();
    let at = Timestamp::now();
    kafka.measure_lags(&mut by_group, &LagMemory::default()).await?;

    let measured = groups.into_iter().map(|group| {
        let partitions = by_group.remove(&group.name).unwrap_or_default();
        MeasuredGroup {
            lag: group.initial_lag().with(&partitions, at),
            group,
            partitions,
            at,
        }
    });
    Ok(measured.collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_that_covers_only_some_partitions_is_shown_as_a_bound() {
        for (seconds, is_complete, text) in [
            (Some(3300), true, "55 min"),
            (Some(3300), false, "at least 55 min"),
            (None, true, "-"),
            (None, false, "unknown"),
        ] {
            assert_eq!(bounded(seconds, is_complete, "at least").to_string(), text);
        }
    }
}
