//! Settings that Kafka compares with each other. A broker doesn't start if one of them is beyond the other.
//!
//! Each line of `setting_bounds.tsv` has a broker setting and its default, `<` or `<=`, and the other setting with its default.
//! They are from `KafkaConfig`, `GroupCoordinatorConfig`, `ShareGroupConfig` and `LogConfig`. The suite `kafka-settings` compares
//! these rules with the classes of each release.

use super::broker_keys;
use crate::model::KafkaVersion;
use std::collections::BTreeMap;

const TABLE: &str = include_str!("setting_bounds.tsv");
/// Each cleaner thread needs more than this of the buffer.
const BYTES_PER_CLEANER: i64 = 1 << 20;

type Config = BTreeMap<String, String>;

/// A given setting that Kafka would reject together with the others.
pub struct Conflict {
    pub key: &'static str,
    pub message: String,
}

#[derive(Clone, Copy)]
struct Setting {
    key: &'static str,
    value: i64,
    is_given: bool,
}

impl Setting {
    /// `None` if the value isn't a number, which another rule reports.
    fn of(config: &Config, key: &'static str, default: &str) -> Option<Self> {
        let given = config.get(key);
        Some(Self {
            key,
            value: given.map_or(default, |value| value.trim()).parse().ok()?,
            is_given: given.is_some(),
        })
    }

    fn is_turned_off(self) -> bool {
        match self.key {
            "queued.max.request.bytes" => self.value <= 0,
            "connections.max.idle.ms" => self.value < 0,
            _ => false,
        }
    }

    fn conflict(self, relation: &str, bound: Self) -> Conflict {
        let source = if bound.is_given { "" } else { " by default" };
        Conflict {
            key: self.key,
            message: format!(
                "Kafka needs it {relation} {}, which is {}{source}: change this value, or set that key, too",
                bound.key, bound.value
            ),
        }
    }
}

pub fn of_broker(config: &Config, version: KafkaVersion) -> Vec<Conflict> {
    let is_known = |key: &str| broker_keys::names(version).any(|name| name == key);

    let pairs = TABLE.lines().filter_map(|line| {
        let mut columns = line.split('\t');
        let lower = Setting::of(config, columns.next()?, columns.next()?)?;
        let may_be_equal = columns.next()? == "<=";
        let upper = Setting::of(config, columns.next()?, columns.next()?)?;

        let conflict = out_of_order(lower, upper, may_be_equal)?;
        let release_has_both = is_known(lower.key) && is_known(upper.key);
        release_has_both.then_some(conflict)
    });
    pairs
        .chain(small_cleaner_buffer(config))
        .chain(no_connections(config))
        .collect()
}

pub fn of_topic(config: &Config) -> Option<Conflict> {
    let lower = Setting::of(config, "min.compaction.lag.ms", "0")?;
    let upper = Setting::of(config, "max.compaction.lag.ms", "9223372036854775807")?;
    out_of_order(lower, upper, true)
}

fn out_of_order(lower: Setting, upper: Setting, may_be_equal: bool) -> Option<Conflict> {
    if lower.value < upper.value || may_be_equal && lower.value == upper.value || upper.is_turned_off() {
        return None;
    }

    Some(if lower.is_given {
        lower.conflict(if may_be_equal { "at or below" } else { "below" }, upper)
    } else {
        upper.conflict(if may_be_equal { "at or above" } else { "above" }, lower)
    })
}

fn small_cleaner_buffer(config: &Config) -> Option<Conflict> {
    let buffer = Setting::of(config, "log.cleaner.dedupe.buffer.size", "134217728")?;
    let threads = Setting::of(config, "log.cleaner.threads", "1")?;
    if buffer.value.checked_div(threads.value)? > BYTES_PER_CLEANER {
        return None;
    }

    Some(if buffer.is_given {
        buffer.conflict("above 1 MiB times", threads)
    } else {
        threads.conflict("below the number of MiB in", buffer)
    })
}

fn no_connections(config: &Config) -> Option<Conflict> {
    let limit = Setting::of(config, "max.connections.per.ip", "1")?;
    let overrides = config.get("max.connections.per.ip.overrides");

    (limit.value == 0 && overrides.is_none_or(|list| list.trim().is_empty())).then(|| Conflict {
        key: limit.key,
        message: "Kafka takes 0 only together with max.connections.per.ip.overrides: raise it".to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn conflicts(settings: &str, version: &str) -> Vec<String> {
        let pairs = settings.split_whitespace().filter_map(|pair| pair.split_once('='));
        let config = pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect();

        let all = of_broker(&config, KafkaVersion::parse(version).unwrap());
        all.into_iter().map(|conflict| conflict.message).collect()
    }

    #[test]
    fn a_setting_beyond_another_one_names_that_bound() {
        for (settings, expected) in [
            ("", None),
            (
                "group.consumer.session.timeout.ms=10000",
                Some("at or above group.consumer.min.session.timeout.ms, which is 45000 by default"),
            ),
            (
                "group.consumer.session.timeout.ms=10000 group.consumer.min.session.timeout.ms=10000",
                None,
            ),
            (
                "group.share.record.lock.duration.ms=120000",
                Some("at or below group.share.max.record.lock.duration.ms, which is 60000 by default"),
            ),
            ("connections.max.idle.ms=100", Some("above connection.failed")),
            ("connections.max.idle.ms=-1 queued.max.request.bytes=0", None),
            ("log.cleaner.threads=128", Some("log.cleaner.dedupe.buffer.size")),
            (
                "log.cleaner.threads=-9223372036854775808 replica.fetch.wait.max.ms=x",
                Some("MiB"),
            ),
            ("max.connections.per.ip=0", Some("overrides")),
        ] {
            let found = conflicts(settings, "4.4.0");
            assert_eq!(found.len(), usize::from(expected.is_some()), "{settings}: {found:?}");
            assert!(found.concat().contains(expected.unwrap_or_default()), "{found:?}");
        }
    }

    #[test]
    fn a_bound_counts_only_in_the_releases_that_have_it() {
        let settings = "group.share.partition.max.record.locks=9000";

        assert_eq!(conflicts(settings, "4.2.2"), [] as [String; 0]);
        assert_eq!(conflicts(settings, "4.3.2").len(), 1);
    }
}
