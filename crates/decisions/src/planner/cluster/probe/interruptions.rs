//! Remembers the bad seconds of the last five minutes. A broker that pauses again and again is well at most moments, so no
//! failure of it lasts.

use super::delays::{self, Delay};
use jiff::Timestamp;
use productionkafka_api::ProbeInterruptions;
use std::collections::BTreeSet;

const WINDOW_SECONDS: i64 = 300;
/// The share is rounded down to this, so that the status rarely changes. A smaller one isn't reported.
const STEP_PERCENT: i64 = 10;
/// Fewer outages are no pattern yet.
const OUTAGES: usize = 3;
/// Bad seconds that are closer together belong to one outage.
const GAP_SECONDS: i64 = 5;
/// They have ended after this time without a bad second. The alert `KafkaClientsInterrupted` has the same.
const QUIET_SECONDS: i64 = 90;

#[derive(Clone, Debug, Default)]
pub struct Interruptions {
    /// Since 1970.
    bad_seconds: BTreeSet<i64>,
    delays: Vec<Delay>,
    /// Seconds are reported late, so some are from before the last [`Self::forget`].
    counts_from: Timestamp,
}

impl Interruptions {
    pub fn record_bad_second(&mut self, at: Timestamp) {
        if at >= self.counts_from {
            self.bad_seconds.insert(at.as_second());
            self.bad_seconds = self.bad_seconds.split_off(&(at.as_second() - WINDOW_SECONDS));
        }
    }

    /// Notes that a listener of this broker hasn't served clients.
    pub fn record_listener_failure(&mut self, broker: i32, at: Timestamp) {
        self.record_delay(Delay {
            at,
            leader: broker,
            follower: None,
        });
    }

    pub(super) fn record_delay(&mut self, delay: Delay) {
        let is_in_window = |earlier: &Delay| delay.at.duration_since(earlier.at).as_secs() < WINDOW_SECONDS;
        self.delays.retain(is_in_window);
        self.delays.push(delay);
    }

    /// The end of a process explains an outage, and may have been its cure.
    pub(super) fn forget(&mut self, now: Timestamp) {
        *self = Self {
            counts_from: now,
            ..Self::default()
        };
    }

    /// `None` unless the outages are several, add up to a tenth of the time, and go on.
    pub fn summary(&self, now: Timestamp) -> Option<ProbeInterruptions> {
        let recent = self.bad_seconds.range(now.as_second() - WINDOW_SECONDS + 1..);
        let seconds: Vec<i64> = recent.copied().collect();
        if now.as_second() - seconds.last()? > QUIET_SECONDS {
            return None;
        }

        let outages = seconds
            .chunk_by(|earlier, later| later - earlier <= GAP_SECONDS)
            .count();
        let percent = i64::try_from(seconds.len()).ok()? * 100 / WINDOW_SECONDS;
        if outages < OUTAGES || percent < STEP_PERCENT {
            return None;
        }

        Some(ProbeInterruptions {
            bad_percent: i32::try_from(percent - percent % STEP_PERCENT).ok()?,
            broker: delays::common_broker(&self.delays),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    /// Each outage has its first second, its length and its broker.
    fn summary(outages: &[(i64, i64, i32)], now: i64) -> Option<(i32, Option<i32>)> {
        let mut interruptions = Interruptions::default();
        for &(first, length, broker) in outages {
            interruptions.record_listener_failure(broker, at(first));
            for second in first..first + length {
                interruptions.record_bad_second(at(second));
            }
        }
        let summary = interruptions.summary(at(now))?;
        Some((summary.bad_percent, summary.broker))
    }

    #[test]
    fn only_repeated_outages_that_add_up_and_go_on_are_reported() {
        let pauses = [(0, 11, 2), (40, 11, 2), (80, 11, 2)];
        assert_eq!(summary(&pauses, 115), Some((10, Some(2))));
        assert_eq!(summary(&pauses, 181), None);
        assert_eq!(summary(&[(0, 25, 0), (40, 25, 1), (80, 25, 2)], 115), Some((20, None)));

        let rolling_restart = [(0, 2, 0), (40, 2, 1), (80, 2, 2)];
        assert_eq!(summary(&rolling_restart, 115), None);
        let one_ragged_outage = [(0, 20, 2), (22, 20, 2), (44, 20, 2)];
        assert_eq!(summary(&one_ragged_outage, 115), None);
        let far_apart = [(0, 30, 2), (200, 30, 2), (400, 30, 2)];
        assert_eq!(summary(&far_apart, 440), None);
    }

    #[test]
    fn seconds_from_before_a_restart_do_not_count_although_they_are_reported_after_it() {
        let mut interruptions = Interruptions::default();
        interruptions.forget(at(100));
        for second in (0..100).filter(|second| second % 40 < 15) {
            interruptions.record_bad_second(at(second));
        }
        assert_eq!(interruptions.summary(at(110)), None);
    }
}
