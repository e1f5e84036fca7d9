//! Compares the cluster's capacity before and after the change. Pure.

use super::{CapacityChange, SettingChange};
use productionkafka_decisions::model::Cluster;
use productionkafka_decisions::planner::capacity::units::{Bytes, Rate};
use productionkafka_decisions::planner::capacity::{Supply, estimate};

/// Returns `None` if the capacity stays the same and is sufficient for the workload.
pub(crate) fn change(before: Option<&Cluster>, after: &Cluster) -> Option<CapacityChange> {
    let supply = Supply::of(after);
    let old = before.map_or_default(|cluster| numbers(&Supply::of(cluster)));
    let new = numbers(&supply);

    let changed = new.into_iter().filter_map(|(what, value)| {
        let known = old.iter().find(|(known, _)| *known == what);
        let differs = before.is_some() && known.is_none_or(|(_, before)| *before != value);
        differs.then(|| SettingChange {
            key: what.to_owned(),
            old: known.map(|(_, before)| before.clone()),
            new: Some(value),
            why: None,
        })
    });

    let workload = after.workload.as_ref();
    let change = CapacityChange {
        changes: changed.collect(),
        shortages: workload.map_or_default(|workload| estimate(workload, &supply).shortages()),
    };
    (change != CapacityChange::default()).then_some(change)
}

fn numbers(supply: &Supply) -> Vec<(&'static str, String)> {
    let rate = |what: &'static str, rate: Option<Rate>| rate.map(|rate| (what, rate.to_string()));
    let size = |what: &'static str, size: Bytes| Some((what, size.to_string()));
    let known = [
        Some(("brokers", supply.brokers.to_string())),
        size("disk, all brokers", supply.disk * supply.brokers),
        size("memory of a broker", supply.memory),
        size("heap of a broker", supply.heap),
        rate("disk throughput, stated", supply.disk_rate),
        rate("network throughput, stated", supply.network),
    ];
    known.into_iter().flatten().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_decisions::model::workload::Workload;
    use productionkafka_decisions::test_support::resource::valid_cluster;
    use std::time::Duration;

    #[test]
    fn changed_capacity_and_remaining_shortages_are_reported() {
        let before = valid_cluster();
        let mut after = before.clone();
        assert_eq!(change(Some(&before), &after), None);

        after.pools[1].replicas += 2;
        after.workload = Some(Workload {
            messages_per_second: 1_000_000,
            message_bytes: 1_000,
            retention: Duration::from_hours(1),
            consumer_groups: 1,
            consumers: None,
            open_segments: None,
            partitions: None,
            producer_partition: None,
            consumer_partition: None,
            headroom: 20,
            tiered: None,
        });

        let result = change(Some(&before), &after).unwrap();
        let change_of = |key: &str| result.changes.iter().find(|change| change.key == key);
        let brokers = change_of("brokers").unwrap();
        assert_eq!((brokers.old.as_deref(), brokers.new.as_deref()), (Some("3"), Some("5")));
        assert!(change_of("disk, all brokers").is_some() && change_of("memory of a broker").is_none());
        assert!(
            result
                .shortages
                .iter()
                .any(|shortage| shortage.starts_with("disk, all brokers: "))
        );

        let new = change(None, &after).unwrap();
        assert!(new.changes.is_empty() && new.shortages == result.shortages);
    }
}
