//! When retention may delete an unread record. Kafka deletes whole segments, so the record often stays longer. This module
//! does no I/O.

use crate::topics::topic_config::{CLEANUP_POLICY, CleanupPolicy, RETENTION_BYTES, RETENTION_MS, TopicConfig};
use jiff::Timestamp;

/// A group is in danger when its unread records have used up this much of a limit.
pub const EXPIRING_PERCENT: i64 = 80;
/// A shorter time says nothing about the rate of writes.
const MIN_RATE_MILLIS: i64 = 1000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Expiry {
    pub at: Timestamp,
    /// Then `at` assumes that producers continue at their average rate since the oldest unread record.
    pub is_by_size: bool,
    /// How much of `retention.ms` or `retention.bytes` the unread records have used up, at most 100.
    pub used_percent: i64,
}

impl Expiry {
    pub const fn is_near(self) -> bool {
        self.used_percent >= EXPIRING_PERCENT
    }

    /// The earlier time, with the higher percentage.
    pub(crate) fn nearest(left: Option<Self>, right: Option<Self>) -> Option<Self> {
        let both = left.into_iter().chain(right);
        Some(Self {
            used_percent: both.clone().map(|expiry| expiry.used_percent).max()?,
            ..both.min_by_key(|expiry| expiry.at)?
        })
    }
}

/// The limits of a topic, also in tiered storage.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Limits {
    pub millis: Option<i64>,
    pub bytes: Option<i64>,
    pub compacts: bool,
}

impl Limits {
    pub const KEYS: [&str; 3] = [CLEANUP_POLICY, RETENTION_MS, RETENTION_BYTES];

    pub fn of(config: &TopicConfig) -> Self {
        let deletes = config.cleanup_policy().is_some_and(CleanupPolicy::applies_retention);
        let limit = |key| {
            config
                .get(key)?
                .parse::<i64>()
                .ok()
                .filter(|limit| deletes && *limit >= 0)
        };

        Self {
            millis: limit(RETENTION_MS),
            bytes: limit(RETENTION_BYTES),
            compacts: config.cleanup_policy().is_some_and(CleanupPolicy::compacts),
        }
    }

    /// `unread_bytes`: the size of the log from the record with the timestamp `oldest` on. `None`: no limit applies.
    pub fn expiry(self, oldest: Timestamp, unread_bytes: i64, now: Timestamp) -> Option<Expiry> {
        let age = (now.as_millisecond() - oldest.as_millisecond()).max(0);

        let by_time = self.millis.map(|limit| Expiry {
            at: after(oldest, limit),
            is_by_size: false,
            used_percent: scaled(100, age, limit).min(100),
        });
        let by_size = self.bytes.map(|limit| {
            let room = limit.saturating_sub(unread_bytes).max(0);
            Expiry {
                at: after(now, scaled(age.max(MIN_RATE_MILLIS), room, unread_bytes)),
                is_by_size: true,
                used_percent: scaled(100, unread_bytes, limit).min(100),
            }
        });
        Expiry::nearest(by_time, by_size)
    }
}

/// `value * part / whole`, without overflow.
pub(crate) fn scaled(value: i64, part: i64, whole: i64) -> i64 {
    let exact = i128::from(value) * i128::from(part) / i128::from(whole.max(1));
    i64::try_from(exact).unwrap_or(i64::MAX)
}

fn after(time: Timestamp, millis: i64) -> Timestamp {
    Timestamp::from_millisecond(time.as_millisecond().saturating_add(millis)).unwrap_or(Timestamp::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_limit_that_is_reached_first_decides() {
        let oldest = Timestamp::from_second(1_700_000_000).unwrap();
        let now = after(oldest, 600_000);

        // Each row has the seconds that are left, and the percentage.
        for (millis, bytes, expected) in [
            (None, None, None),
            (Some(3_600_000), None, Some((3000, 16))),
            (Some(60_000), None, Some((-540, 100))),
            (Some(3_600_000), Some(1250), Some((150, 80))),
            (Some(3_600_000), Some(1_000_000), Some((3000, 16))),
            (None, Some(0), Some((0, 100))),
        ] {
            let limits = Limits {
                millis,
                bytes,
                compacts: false,
            };
            let expiry = limits.expiry(oldest, 1000, now);
            let found = expiry.map(|expiry| (expiry.at.duration_since(now).as_secs(), expiry.used_percent));
            assert_eq!(found, expected, "{limits:?}");
        }
    }

    #[test]
    fn the_largest_limits_never_end() {
        let limits = Limits {
            millis: Some(i64::MAX),
            bytes: Some(i64::MAX),
            compacts: false,
        };
        let expiry = limits.expiry(Timestamp::UNIX_EPOCH, 0, Timestamp::UNIX_EPOCH).unwrap();

        assert_eq!((expiry.at, expiry.used_percent), (Timestamp::MAX, 0));
    }
}
