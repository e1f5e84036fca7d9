//! Estimates how fast producers write to the busiest broker, which is what a quota limits.

use super::filling::Filling;
use super::loss::Loss;
use crate::planner::reassignment::Partition;
use std::collections::BTreeMap;

/// In bytes per second. No single user writes faster.
pub fn of_busiest_leader(loss: &Loss<'_>) -> u64 {
    let mut filled: BTreeMap<i32, u64> = BTreeMap::new();
    for volume in loss.input.disks().volumes() {
        // Several brokers may fill one disk.
        let rate = Filling::of(loss.input.disks(), volume).last_rate;
        let rate = if volume.last_log_rate.0 > 0 {
            rate.min(volume.last_log_rate)
        } else {
            rate
        };

        let of_broker = filled.entry(volume.node).or_default();
        *of_broker = of_broker.saturating_add(rate.0);
    }

    let rates = loss.input.snapshot.rates.as_deref();
    let produced = |partition: &Partition| {
        let rate = rates.and_then(|rates| rates.get(&partition.id.topic, partition.id.partition));
        rate.map_or(0, |rate| rate.last_written)
    };
    estimate(&filled, &loss.placement.partitions, produced, loss.copies())
}

/// The volumes show the last minute, but also have the followers of other leaders. The writes to the partitions show
/// which part a broker leads, but are read only once a minute.
fn estimate(
    filled: &BTreeMap<i32, u64>,
    partitions: &[Partition],
    produced: impl Fn(&Partition) -> u64,
    copies: u64,
) -> u64 {
    let mut led: BTreeMap<i32, u64> = BTreeMap::new();
    let mut stored: BTreeMap<i32, u64> = BTreeMap::new();
    for partition in partitions {
        let produced = produced(partition);
        for broker in &partition.replicas {
            *stored.entry(*broker).or_default() += produced;
        }
        if let Some(leader) = partition.likely_leader() {
            *led.entry(leader).or_default() += produced;
        }
    }

    let of_broker = |(broker, filled): (&i32, &u64)| {
        let led = led.get(broker).copied().unwrap_or_default();
        let stored = stored.get(broker).copied().unwrap_or_default();
        let by_traffic = (u128::from(*filled) * u128::from(led)).checked_div(stored.into());
        let by_traffic = by_traffic.and_then(|rate| u64::try_from(rate).ok());
        // Retention may have hidden the writes from the volumes.
        by_traffic.unwrap_or_default().max(filled / copies).max(led)
    };
    filled.iter().map(of_broker).max().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planner::reassignment::Traffic;
    use productionkafka_kafka_client::TopicPartition;

    #[test]
    fn a_broker_gets_its_share_of_the_writes_as_a_leader() {
        for (situation, produced, expected) in [
            ("no traffic is measured yet", [0, 0, 0], 300),
            ("evenly spread", [10, 10, 10], 300),
            ("one busy partition", [10, 0, 0], 900),
            ("retention frees as much", [2000, 2000, 2000], 2000),
        ] {
            let partition = |(leader, produced): (i32, u64)| Partition {
                id: TopicPartition::new("a", leader).into(),
                replicas: vec![leader, (leader + 1) % 3, (leader + 2) % 3],
                isr: vec![0, 1, 2],
                bytes: 0,
                traffic: Traffic { produced, consumed: 0 },
            };
            let partitions: Vec<Partition> = (0..).zip(produced).map(partition).collect();
            let filled = [(0, 900), (1, 900), (2, 900)].into();

            let rate = estimate(&filled, &partitions, |partition| partition.traffic.produced, 3);
            assert_eq!(rate, expected, "{situation}");
        }
    }
}
