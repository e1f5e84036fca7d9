//! The workload that a running cluster has, and how far that can grow.

use super::estimate::{Figure, estimate};
use super::rates::whole;
use super::retention::Retention;
use super::supply::Supply;
use crate::model::workload::{OpenSegments, Workload};
use crate::planner::reassignment::load::float;
use std::time::Duration;

/// As for a stated workload, in percent.
const HEADROOM: u64 = 20;
/// The most that `messagesPerSecond` can be.
const MAX_RECORDS_PER_SECOND: u64 = 1_000_000_000_000;

pub struct MeasuredPartition {
    pub records_per_second: f64,
    pub bytes_per_second: f64,
    /// On the leader's volume.
    pub stored_bytes: f64,
    pub replicas: usize,
    pub retention: Retention,
    /// Those with an offset in it.
    pub groups: usize,
}

impl MeasuredPartition {
    /// The size at which it levels off. One without a limit counts with what it has.
    fn level(&self) -> f64 {
        let kept = (self.bytes_per_second * self.retention.seconds).min(self.retention.bytes);
        if self.bytes_per_second > 0.0 && kept.is_finite() {
            kept.max(self.stored_bytes)
        } else {
            self.stored_bytes
        }
    }

    /// The most that it has beyond its retention, at any rate of writes.
    fn largest_segment(&self) -> f64 {
        let bytes = self.retention.segment_bytes;
        if self.bytes_per_second > 0.0 && bytes.is_finite() {
            bytes
        } else {
            0.0
        }
    }

    fn open_segment(&self) -> f64 {
        self.retention
            .segment(self.bytes_per_second)
            .min(self.largest_segment())
    }
}

/// One workload that needs as much as these partitions together. Its retention is the time in which their writes would
/// fill what they keep. `None` if nothing is written.
pub fn measured_workload(partitions: &[MeasuredPartition], supply: &Supply) -> Option<Workload> {
    let sum = |part: &dyn Fn(&MeasuredPartition) -> f64| partitions.iter().map(part).sum::<f64>();
    let records = sum(&|partition| partition.records_per_second);
    let bytes = sum(&|partition| partition.bytes_per_second);
    if bytes <= 0.0 {
        return None;
    }

    let messages_per_second = whole(records.ceil()).max(1);
    let message_bytes = whole((bytes / records).ceil()).max(1);

    // The estimate gives every partition the cluster's replication factor.
    let share = |partition: &MeasuredPartition| float(partition.replicas as u64) / float(supply.factor);
    let kept = sum(&|partition| partition.level() * share(partition));
    let read = sum(&|partition| partition.bytes_per_second * float(partition.groups as u64));
    let open = sum(&|partition| partition.open_segment() * share(partition));
    let most_open = sum(&|partition| partition.largest_segment() * share(partition));

    Some(Workload {
        open_segments: Some(OpenSegments {
            seconds: whole((open / float(messages_per_second) / float(message_bytes)).ceil()),
            most_bytes: whole((most_open / sum(&share).ceil()).ceil()),
        }),
        messages_per_second,
        message_bytes,
        retention: Duration::from_secs(whole((kept / float(messages_per_second) / float(message_bytes)).ceil())),
        consumer_groups: whole((read / bytes).ceil()),
        consumers: None,
        partitions: Some(whole(sum(&share).ceil())),
        producer_partition: None,
        consumer_partition: None,
        headroom: HEADROOM,
        tiered: None,
    })
}

/// The same workload with this many times the records.
pub fn multiplied(workload: &Workload, factor: f64) -> Workload {
    Workload {
        messages_per_second: whole((float(workload.messages_per_second) * factor).ceil()),
        ..*workload
    }
}

/// What runs out first while the number of records grows.
pub struct FirstLimit {
    pub figure: Figure,
    /// How many times the workload's records the cluster carries. Below 1 if it is too small already.
    pub factor: f64,
}

pub fn first_limit(workload: &Workload, supply: &Supply) -> Option<FirstLimit> {
    let shortage_at = |messages_per_second| {
        let workload = Workload {
            messages_per_second,
            ..*workload
        };
        estimate(&workload, supply)
            .0
            .into_iter()
            .find(|figure| !figure.suffices())
    };

    let mut enough = 0;
    let mut too_many = MAX_RECORDS_PER_SECOND;
    while too_many - enough > 1 {
        let middle = enough.midpoint(too_many);
        if shortage_at(middle).is_some() {
            too_many = middle;
        } else {
            enough = middle;
        }
    }

    Some(FirstLimit {
        figure: shortage_at(too_many)?,
        factor: float(enough) / float(workload.messages_per_second.max(1)),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::capacity::units::{Bytes, Rate};
    use crate::test_support::resource::valid_cluster;

    const MB: f64 = 1e6;

    fn partition(bytes_per_second: f64, stored_bytes: f64, seconds: f64, groups: usize) -> MeasuredPartition {
        MeasuredPartition {
            records_per_second: bytes_per_second / 1000.0,
            bytes_per_second,
            stored_bytes,
            replicas: 3,
            retention: Retention {
                seconds,
                ..Retention::UNLIMITED
            },
            groups,
        }
    }

    #[test]
    fn a_young_topic_counts_with_what_it_will_keep_and_others_with_what_they_have() {
        let supply = Supply::of(&valid_cluster());
        let partitions = [
            partition(MB, 5.0 * MB, 1000.0, 3),
            partition(MB, 600.0 * MB, f64::INFINITY, 1),
            partition(0.0, 400.0 * MB, f64::INFINITY, 9),
        ];

        let workload = measured_workload(&partitions, &supply).unwrap();
        assert_eq!((workload.messages_per_second, workload.message_bytes), (2000, 1000));
        assert_eq!((workload.retention.as_secs(), workload.consumer_groups), (1000, 2));
        assert!(measured_workload(&partitions[2..], &supply).is_none());
    }

    #[test]
    fn an_idle_partition_has_no_open_segment_and_a_busy_one_has_its_own_size() {
        let supply = Supply::of(&valid_cluster());
        let with_segments = |bytes_per_second, segment_bytes| {
            let mut partition = partition(bytes_per_second, 0.0, 10.0, 1);
            partition.retention.segment_seconds = 604_800.0;
            partition.retention.segment_bytes = segment_bytes;
            partition
        };
        let partitions = [with_segments(MB, 10.0 * MB), with_segments(0.0, 1000.0 * MB)];

        let figures = estimate(&measured_workload(&partitions, &supply).unwrap(), &supply).0;
        let disk = figures.iter().find(|figure| figure.name == "disk").unwrap();
        assert_eq!(disk.needed, (12_000_000 + 10_000_000) * 3);
    }

    #[test]
    fn the_first_limit_is_what_a_little_more_traffic_would_exceed() {
        let supply = Supply {
            disk: Bytes(100 << 30),
            memory: Bytes(0),
            ..Supply::of(&valid_cluster())
        };
        let workload = measured_workload(&[partition(MB, 0.0, 10_000.0, 1)], &supply).unwrap();

        for (network, expected) in [(None, "disk"), (Some(Rate(5_000_000)), "brokers")] {
            let supply = Supply { network, ..supply };
            let FirstLimit { figure, factor } = first_limit(&workload, &supply).unwrap();

            assert_eq!(figure.name, expected);
            assert!(estimate(&multiplied(&workload, factor * 0.99), &supply).suffices());
            assert!(!estimate(&multiplied(&workload, factor * 1.01), &supply).suffices());
        }
    }
}
