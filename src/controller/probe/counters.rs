//! Counts good and bad seconds from attempts that are seconds apart. Times are measured from the start of the probe.

use productionkafka_runtime::metrics::Latencies;
use std::collections::BTreeMap;
use std::time::Duration;

/// A second is counted after this time, when every attempt that covers it has ended.
const SETTLING_TIME: Duration = Duration::from_secs(20);
/// Nothing is assumed about a longer gap between two attempts, such as a pause of the operator's process.
const LONGEST_GAP: Duration = Duration::from_secs(12);

#[derive(Default)]
pub struct Counters {
    pub cluster: Seconds,
    /// By the broker that should lead the partition.
    pub writes: BTreeMap<i32, CheckCounters>,
    /// By broker and listener.
    pub listeners: BTreeMap<(i32, String), CheckCounters>,
}

#[derive(Default)]
pub struct CheckCounters {
    pub seconds: Seconds,
    pub latencies: Latencies,
}

impl Counters {
    /// Returns the age of each bad second of the cluster that was counted now.
    pub fn settle(&mut self, now: Duration) -> Vec<Duration> {
        for check in self.writes.values_mut().chain(self.listeners.values_mut()) {
            check.seconds.settle(now);
        }
        self.cluster.settle(now)
    }
}

#[derive(Clone, Copy, Debug)]
pub struct Span {
    pub from: Duration,
    pub to: Duration,
    pub is_bad: bool,
}

/// A second is bad if any span says so. One that no span covers isn't counted.
#[derive(Default)]
pub struct Seconds {
    pub good: u64,
    pub bad: u64,
    /// Whether each second that isn't counted yet is bad.
    open: BTreeMap<u64, bool>,
    first_open: u64,
}

impl Seconds {
    pub fn mark(&mut self, span: Span) {
        for second in nearest_second(span.from).max(self.first_open)..nearest_second(span.to) {
            *self.open.entry(second).or_default() |= span.is_bad;
        }
    }

    fn settle(&mut self, now: Duration) -> Vec<Duration> {
        self.first_open = now.saturating_sub(SETTLING_TIME).as_secs();

        let mut ages = Vec::new();
        while let Some(entry) = self.open.first_entry().filter(|entry| *entry.key() < self.first_open) {
            let (second, is_bad) = entry.remove_entry();
            if is_bad {
                self.bad += 1;
                ages.push(now.saturating_sub(Duration::from_secs(second)));
            } else {
                self.good += 1;
            }
        }
        ages
    }
}

fn nearest_second(time: Duration) -> u64 {
    (time + Duration::from_millis(500)).as_secs()
}

/// The attempts of one check. A change is assumed in the middle between two of them, so the errors cancel out.
#[derive(Default)]
pub struct Attempts {
    last: Option<Span>,
}

impl Attempts {
    /// Returns the first half of the gap before the attempt, and the attempt with the second half.
    pub fn add(&mut self, attempt: Span) -> [Span; 2] {
        let last = self.last.replace(attempt);
        let last = last.filter(|last| attempt.from.saturating_sub(last.to) <= LONGEST_GAP);
        let gap_from = last.map_or(attempt.from, |last| last.to);
        let middle = (gap_from + attempt.from) / 2;

        let earlier = Span {
            from: gap_from,
            to: middle,
            is_bad: last.is_some_and(|last| last.is_bad),
        };
        [
            earlier,
            Span {
                from: middle,
                ..attempt
            },
        ]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attempts_every_three_seconds_count_outages_within_a_tenth() {
        // Milliseconds. There are 30 outages of 11 s.
        const PERIOD: u64 = 47_300;
        const OUTAGE: u64 = 11_000;
        const END: u64 = 30 * PERIOD;

        let mut seconds = Seconds::default();
        let mut checks = [Attempts::default(), Attempts::default()];
        let mut now = 0;
        while now < END {
            let start = 30_000 + now / PERIOD * 1_100 % 6_000;
            let is_bad = (start..start + OUTAGE).contains(&(now % PERIOD));
            let attempt = Span {
                from: Duration::from_millis(now),
                to: Duration::from_millis(now + 10),
                is_bad,
            };
            for span in checks.iter_mut().flat_map(|check| check.add(attempt)) {
                seconds.mark(span);
            }
            seconds.settle(attempt.to);
            now += if is_bad { 700 } else { 3_010 };
        }
        seconds.settle(Duration::from_millis(2 * END));

        assert!(seconds.bad.abs_diff(330) <= 33, "{}", seconds.bad);
        assert!((seconds.good + seconds.bad).abs_diff(END / 1_000) <= 3);
    }

    #[test]
    fn the_time_in_which_the_probe_was_silent_is_not_counted() {
        let mut seconds = Seconds::default();
        let mut check = Attempts::default();

        for second in [0, 3, 600, 603] {
            let at = Duration::from_secs(second);
            let attempt = Span {
                from: at,
                to: at,
                is_bad: false,
            };
            for span in check.add(attempt) {
                seconds.mark(span);
            }
        }
        seconds.settle(Duration::from_secs(700));

        assert_eq!([seconds.good, seconds.bad], [6, 0]);
    }
}
