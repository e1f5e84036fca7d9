//! The consumer groups that are far behind, lose records to retention, or wait for a transaction, for the cluster's status
//! and for the reports of teams. The lag changes with every record and the age with every second, so both have thresholds
//! and points in time.

use crate::model::text::first_chars;
use crate::planner::cluster::snapshot::GroupLags;
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::{LaggingGroup, Thresholds};
use productionkafka_kafka_client::groups::expiry::Expiry;
use productionkafka_kafka_client::groups::lag::Gap;
use std::cmp::Reverse;

const MAX_GROUPS: usize = 10;
/// The oldest record of a group that reads changes with each reading. From this age on, a tenth of it is a minute.
pub const MIN_AGE: SignedDuration = SignedDuration::from_mins(10);
/// For a group whose age is in the status already.
const MIN_LISTED_AGE: SignedDuration = SignedDuration::from_mins(9);
/// As in the alert `KafkaConsumerWaitsForTransaction`.
const MIN_WAIT: SignedDuration = SignedDuration::from_mins(5);

pub fn lagging(
    lags: Option<&GroupLags>,
    thresholds: &Thresholds,
    previous: &[LaggingGroup],
    now: Timestamp,
) -> Vec<LaggingGroup> {
    // A restart of the operator changes no status.
    let Some(lags) = lags else { return previous.to_vec() };
    let limits = [thresholds.consumer_lag_warning, thresholds.consumer_lag_critical];

    let mut listed = Vec::new();
    for (name, lag) in &lags.groups {
        let more_than = limits.into_iter().filter(|limit| lag.records > *limit).max();
        let expiring = lag.expiry.is_some_and(Expiry::is_near);
        let waits_since = lag.waits_since.filter(|since| now.duration_since(*since) > MIN_WAIT);
        if more_than.is_none() && !expiring && lag.deleted == 0 && waits_since.is_none() {
            continue;
        }

        let group = first_chars(name, 249);
        let before = previous.iter().find(|before| before.group == group);
        let had_age = before.is_some_and(|before| before.oldest_unread_at.is_some());
        let min_age = if had_age { MIN_LISTED_AGE } else { MIN_AGE };
        let oldest = lag.oldest.filter(|oldest| now.duration_since(*oldest) >= min_age);
        // The time for a size depends on the rate of writes, and so moves while nothing happens.
        let expiry = lag.expiry.filter(|expiry| oldest.is_some() && !expiry.is_by_size);

        listed.push(LaggingGroup {
            group,
            more_than: more_than.unwrap_or(0),
            oldest_unread_at: oldest
                .map(|time| steady(time, before.and_then(|before| before.oldest_unread_at.as_deref()), now)),
            expires_at: expiry
                .map(|expiry| steady(expiry.at, before.and_then(|before| before.expires_at.as_deref()), now)),
            expiring,
            deleted_unread: (lag.deleted > 0).then_some(lag.deleted),
            waiting_since: waits_since.map(|since| format!("{since:.0}")),
        });
    }

    // A loss that can still be prevented comes first.
    let urgency = |group: &LaggingGroup| Reverse((group.expiring, group.deleted_unread.is_some(), group.more_than));
    listed.sort_by(|left, right| urgency(left).cmp(&urgency(right)).then(left.group.cmp(&right.group)));
    listed.truncate(MAX_GROUPS);
    listed
}

/// Why the lag of a group is unknown.
pub fn gap_message(group: &str, gap: Gap) -> String {
    match gap {
        Gap::Unreadable => format!("the offsets of group {group:.249}, or the ends of its partitions, can't be read"),
        Gap::NoCommit => format!("group {group:.249} has committed no offsets for a partition with records"),
    }
}

/// The previous time stays until it is wrong by a tenth of the distance from now.
fn steady(time: Timestamp, previous: Option<&str>, now: Timestamp) -> String {
    let seconds = |other: Timestamp| (other.as_second() - time.as_second()).abs();
    let previous = previous.and_then(|text| text.parse::<Timestamp>().ok());

    let kept = previous.filter(|previous| seconds(*previous) <= seconds(now) / 10);
    format!("{:.0}", kept.unwrap_or(time))
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_kafka_client::groups::lag::GroupLag;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    fn listed(groups: &[(&str, GroupLag)], previous: &[LaggingGroup], now: i64) -> Vec<LaggingGroup> {
        let lags = GroupLags {
            groups: groups.iter().map(|(name, lag)| ((*name).to_owned(), *lag)).collect(),
            problem: None,
        };
        lagging(Some(&lags), &Thresholds::default(), previous, at(now))
    }

    fn behind(records: i64) -> GroupLag {
        GroupLag {
            records,
            ..GroupLag::default()
        }
    }

    fn since(oldest: i64, used_percent: i64) -> GroupLag {
        let expiry = Expiry {
            at: at(oldest + 86_400),
            is_by_size: false,
            used_percent,
        };
        GroupLag {
            oldest: Some(at(oldest)),
            expiry: Some(expiry),
            ..behind(20_000)
        }
    }

    #[test]
    fn the_status_changes_only_when_a_lag_crosses_a_threshold() {
        let groups_at = |lags: [(&str, i64); 3]| listed(&lags.map(|(name, lag)| (name, behind(lag))), &[], 0);

        let before = groups_at([("a", 30_000), ("b", 20_000), ("c", 10_000)]);
        assert_eq!(before.len(), 2);
        assert_eq!(groups_at([("b", 90_000), ("a", 10_001), ("c", 0)]), before);
        assert_eq!(
            groups_at([("b", 100_001), ("a", 10_001), ("c", 0)])[0].more_than,
            100_000
        );
    }

    #[test]
    fn an_age_that_grows_or_moves_a_little_changes_nothing() {
        let before = listed(&[("a", since(0, 1))], &[], 1000);
        assert_eq!(before[0].oldest_unread_at.as_deref(), Some("1970-01-01T00:00:00Z"));
        assert_eq!(before[0].expires_at.as_deref(), Some("1970-01-02T00:00:00Z"));

        assert_eq!(listed(&[("a", since(0, 58))], &before, 50_000), before);
        assert_eq!(listed(&[("a", since(90, 1))], &before, 1090), before);
        assert_eq!(listed(&[("a", since(0, 1))], &[], 590)[0].oldest_unread_at, None);
        assert_eq!(listed(&[("a", since(0, 1))], &before, 590), before);
        assert_ne!(listed(&[("a", since(120, 1))], &before, 1120), before);
    }

    #[test]
    fn a_group_that_waits_for_a_transaction_is_listed_after_five_minutes() {
        let waiting = GroupLag {
            waits_since: Some(at(0)),
            ..behind(3)
        };

        assert_eq!(listed(&[("a", waiting)], &[], 300), []);
        let all = listed(&[("a", waiting)], &[], 301);
        assert_eq!(all[0].waiting_since.as_deref(), Some("1970-01-01T00:00:00Z"));
    }

    #[test]
    fn a_small_lag_is_listed_first_if_its_records_expire_or_are_deleted() {
        let expiring = GroupLag {
            records: 480,
            ..since(0, 80)
        };
        let deleted = GroupLag {
            deleted: 480,
            ..behind(0)
        };

        let all = listed(&[("a", behind(200_000)), ("b", deleted), ("c", expiring)], &[], 70_000);

        let names: Vec<&str> = all.iter().map(|group| group.group.as_str()).collect();
        assert_eq!(names, ["c", "b", "a"]);
        assert_eq!((all[0].expiring, all[1].deleted_unread), (true, Some(480)));
    }
}
