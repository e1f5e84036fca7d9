//! The settings that decide what Kafka keeps, and which of two values keeps less.

use super::config_values::TIME_SYNONYMS;
use std::collections::BTreeMap;

const CLEANUP_POLICY: &str = "cleanup.policy";

pub struct RetentionSetting {
    pub broker_key: &'static str,
    /// A topic with this setting of its own doesn't inherit the brokers' value.
    pub topic_key: Option<&'static str>,
    /// Kafka's default.
    pub default: &'static str,
    /// What a value that keeps less would delete, for messages.
    pub deletes: &'static str,
}

pub static RETENTION_SETTINGS: [RetentionSetting; 6] = [
    RetentionSetting {
        broker_key: "log.retention.ms",
        topic_key: Some("retention.ms"),
        default: "604800000",
        deletes: "older records",
    },
    RetentionSetting {
        broker_key: "log.retention.bytes",
        topic_key: Some("retention.bytes"),
        default: "-1",
        deletes: "older records",
    },
    RetentionSetting {
        broker_key: "log.cleanup.policy",
        topic_key: Some(CLEANUP_POLICY),
        default: "delete",
        deletes: "older records",
    },
    RetentionSetting {
        broker_key: "log.cleaner.delete.retention.ms",
        topic_key: Some("delete.retention.ms"),
        default: "86400000",
        deletes: "older tombstones",
    },
    RetentionSetting {
        broker_key: "log.cleaner.min.compaction.lag.ms",
        topic_key: Some("min.compaction.lag.ms"),
        default: "0",
        deletes: "earlier values of keys",
    },
    RetentionSetting {
        broker_key: "offsets.retention.minutes",
        topic_key: None,
        default: "10080",
        deletes: "the offsets of idle consumer groups",
    },
];

impl RetentionSetting {
    pub fn of_topic_key(key: &str) -> Option<&'static Self> {
        RETENTION_SETTINGS.iter().find(|setting| setting.topic_key == Some(key))
    }

    pub fn topic_keys() -> impl Iterator<Item = &'static str> {
        RETENTION_SETTINGS.iter().filter_map(|setting| setting.topic_key)
    }

    /// `broker_key`, and the keys for the same setting in hours or minutes.
    pub fn broker_keys(&self) -> impl Iterator<Item = &'static str> {
        let synonyms = TIME_SYNONYMS.iter();
        let own = synonyms.filter(|synonym| synonym.in_milliseconds == self.broker_key);
        own.map(|synonym| synonym.key).chain([self.broker_key])
    }

    /// The value among these settings of brokers, also if they have it in hours or minutes.
    pub fn written_in(&self, brokers: &BTreeMap<String, String>) -> Option<String> {
        if let Some(value) = brokers.get(self.broker_key) {
            return Some(value.clone());
        }

        let synonyms = TIME_SYNONYMS.iter();
        let mut own = synonyms.filter(|synonym| synonym.in_milliseconds == self.broker_key);
        own.find_map(|synonym| Some(synonym.convert(brokers.get(synonym.key)?)?.to_string()))
    }

    /// The value with which brokers run that have these settings.
    pub fn value_in(&self, brokers: &BTreeMap<String, String>) -> String {
        self.written_in(brokers).unwrap_or_else(|| self.default.to_owned())
    }

    /// Whether Kafka would delete something with `new` that it keeps with `old`. A value that can't be read may.
    pub fn keeps_less(&self, new: &str, old: &str) -> bool {
        if self.topic_key == Some(CLEANUP_POLICY) {
            // Compaction and retention each remove records that the other one keeps.
            let mut policies = new.split(',').map(str::trim);
            return policies.any(|policy| !policy.is_empty() && !has_policy(old, policy));
        }

        match (limit(new), limit(old)) {
            (Some(new), Some(old)) => new < old,
            _ => new != old,
        }
    }
}

/// A negative value means that there is no limit.
pub fn limit(text: &str) -> Option<u64> {
    let number: i64 = text.trim().parse().ok()?;
    Some(u64::try_from(number).unwrap_or(u64::MAX))
}

/// Those of the brokers' settings that keep more than Kafka's defaults.
pub fn beyond_defaults(brokers: &BTreeMap<String, String>) -> BTreeMap<String, String> {
    let mut longer = BTreeMap::new();
    for setting in &RETENTION_SETTINGS {
        let value = setting.value_in(brokers);
        if setting.keeps_less(setting.default, &value) {
            longer.insert(setting.broker_key.to_owned(), value);
        }
    }
    longer
}

/// The limits that begin to delete records if the cleanup policy gets `delete`, each with its value. `value_after` returns the
/// value in force after the edit.
pub fn limits_that_begin_to_delete(
    value_before: impl Fn(&RetentionSetting) -> String,
    value_after: impl Fn(&RetentionSetting) -> String,
) -> Vec<(&'static RetentionSetting, String)> {
    let [by_age, by_size, policy, ..] = &RETENTION_SETTINGS;
    if has_policy(&value_before(policy), "delete") || !has_policy(&value_after(policy), "delete") {
        return Vec::new();
    }

    let limits = [by_age, by_size].map(|setting| (setting, value_after(setting)));
    let is_limited = |(_, value): &(_, String)| limit(value) != Some(u64::MAX);
    limits.into_iter().filter(is_limited).collect()
}

/// For a limit that [`limits_that_begin_to_delete`] has returned, and that nobody has written.
pub fn unwritten_limit_message(value: &str) -> String {
    format!(
        "is missing, but the cleanup policy gets \"delete\", and the inherited value {value} would delete older records: \
         write the value that you want, or -1 for no limit"
    )
}

fn has_policy(policies: &str, wanted: &str) -> bool {
    policies.split(',').any(|policy| policy.trim() == wanted)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_keeps_less_if_kafka_would_delete_anything_with_it() {
        for (key, new, old, expected) in [
            ("retention.ms", "604800000", "-1", true),
            ("retention.ms", "604800000", "604800001", true),
            ("retention.ms", "604800000", " 604800000", false),
            ("retention.ms", "-1", "1", false),
            ("retention.ms", "7d", "1", true),
            ("retention.bytes", "1000", "-1", true),
            ("cleanup.policy", "delete", "compact", true),
            ("cleanup.policy", "compact", "delete", true),
            ("cleanup.policy", "delete", "", true),
            ("cleanup.policy", "delete", "compact,delete", false),
            ("cleanup.policy", "delete, compact", "compact,delete", false),
            ("cleanup.policy", "", "delete", false),
            ("cleanup.policy", "del", "delete", true),
            ("min.compaction.lag.ms", "0", "1000", true),
        ] {
            let setting = RetentionSetting::of_topic_key(key).unwrap();
            assert_eq!(setting.keeps_less(new, old), expected, "{key}: {old} to {new}");
        }
    }

    #[test]
    fn a_retention_in_hours_counts() {
        let brokers = |hours: &str| BTreeMap::from([("log.retention.hours".to_owned(), hours.to_owned())]);

        assert_eq!(beyond_defaults(&brokers("169"))["log.retention.ms"], "608400000");
        assert_eq!(beyond_defaults(&brokers("168")), BTreeMap::new());
    }
}
