//! Which records Kafka may delete from a topic.

use std::collections::BTreeMap;

pub type Config = BTreeMap<String, String>;

pub const UNLIMITED: i64 = i64::MAX;
const DEFAULT_AGE: i64 = 7 * 24 * 3_600_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retention {
    pub deletes: bool,
    pub compacts: bool,
    /// In milliseconds. This and `size` only have an effect with `deletes`.
    age: i64,
    size: i64,
}

impl Retention {
    pub fn of(topic: &Config, broker: &Config) -> Self {
        Self {
            deletes: written_policy(topic, broker, "delete").unwrap_or(true),
            compacts: written_policy(topic, broker, "compact").unwrap_or(false),
            age: written_age(topic, broker).unwrap_or(DEFAULT_AGE),
            size: written_size(topic, broker).unwrap_or(UNLIMITED),
        }
    }

    pub const fn age_limit(self) -> i64 {
        if self.deletes { self.age } else { UNLIMITED }
    }

    pub const fn size_limit(self) -> i64 {
        if self.deletes { self.size } else { UNLIMITED }
    }

    /// A record is lost if any broker that may lead its partition deletes it.
    pub fn strictest(self, other: Self) -> Self {
        Self {
            deletes: self.deletes || other.deletes,
            compacts: self.compacts || other.compacts,
            age: self.age_limit().min(other.age_limit()),
            size: self.size_limit().min(other.size_limit()),
        }
    }
}

fn limit(config: &Config, key: &str, unit: i64) -> Option<i64> {
    let number: i64 = config.get(key)?.trim().parse().ok()?;
    Some(if number < 0 {
        UNLIMITED
    } else {
        number.saturating_mul(unit)
    })
}

/// The topic's setting comes first, and then the broker's with the smallest unit.
pub fn written_age(topic: &Config, broker: &Config) -> Option<i64> {
    limit(topic, "retention.ms", 1)
        .or_else(|| limit(broker, "log.retention.ms", 1))
        .or_else(|| limit(broker, "log.retention.minutes", 60_000))
        .or_else(|| limit(broker, "log.retention.hours", 3_600_000))
}

pub fn written_size(topic: &Config, broker: &Config) -> Option<i64> {
    limit(topic, "retention.bytes", 1).or_else(|| limit(broker, "log.retention.bytes", 1))
}

/// Whether the written cleanup policy has this word. `None` if no policy is written.
pub fn written_policy(topic: &Config, broker: &Config, word: &str) -> Option<bool> {
    let policy = topic.get("cleanup.policy").or(broker.get("log.cleanup.policy"))?;
    Some(policy.split(',').any(|given| given.trim() == word))
}
