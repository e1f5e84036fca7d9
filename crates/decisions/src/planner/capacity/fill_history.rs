//! The recent readings of one volume, and how fast the volume fills according to them.
//!
//! Two readings prove little, because bursts, retention and the log cleaner make the usage rise and fall.

use super::units::{Bytes, Rate};
use super::usage::Volume;
use jiff::{SignedDuration, Timestamp};
use std::collections::VecDeque;

const WINDOW: SignedDuration = SignedDuration::from_mins(1);
/// The window is divided into parts of at least this length. A shorter burst leaves one of them out.
const PART: SignedDuration = SignedDuration::from_secs(20);
/// Enough for the window, if a volume is read every four seconds.
const MAX_READINGS: usize = 32;

#[derive(Clone, Copy, Debug)]
struct Reading {
    at: Timestamp,
    size: Bytes,
}

impl Reading {
    fn rate_since(self, earlier: Self) -> Rate {
        let seconds = self.at.duration_since(earlier.at).as_secs().max(1).unsigned_abs();
        Rate(self.size.0.saturating_sub(earlier.size.0) / seconds)
    }
}

#[derive(Clone, Debug, Default)]
pub struct FillHistory {
    used: Readings,
    logs: Readings,
}

impl FillHistory {
    /// Adds the volume's reading, and sets its rates.
    pub fn record(&mut self, volume: &mut Volume) {
        let at = volume.read_at;
        (volume.fill_rate, volume.last_fill_rate) = self.used.record(Reading { at, size: volume.used });
        (volume.log_rate, volume.last_log_rate) = self.logs.record(Reading { at, size: volume.logs });
    }
}

/// The newest reading comes first.
#[derive(Clone, Debug, Default)]
struct Readings(VecDeque<Reading>);

impl Readings {
    /// Returns the rate that has lasted throughout the window, and the average one.
    fn record(&mut self, newest: Reading) -> (Rate, Rate) {
        self.0.push_front(newest);
        self.0.truncate(MAX_READINGS);

        let before_window = self
            .0
            .iter()
            .find(|reading| newest.at.duration_since(reading.at) >= WINDOW);
        let first = before_window.or(self.0.back()).unwrap_or(&newest);
        (self.lasting_rate(newest).unwrap_or_default(), newest.rate_since(*first))
    }

    /// The lowest rate among the parts of the window. `None` until the readings cover the window with two parts.
    fn lasting_rate(&self, newest: Reading) -> Option<Rate> {
        let mut rates = Vec::new();
        let mut end_of_part = newest;

        for reading in &self.0 {
            if end_of_part.at.duration_since(reading.at) >= PART {
                rates.push(end_of_part.rate_since(*reading).0);
                end_of_part = *reading;
            }
            if rates.len() > 1 && newest.at.duration_since(end_of_part.at) >= WINDOW {
                return rates.into_iter().min().map(Rate);
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The highest `fill_rate` of a volume that gains 1,000 bytes in each of these seconds.
    fn highest_rate(writes: std::ops::Range<u64>, interval: usize) -> u64 {
        let mut history = FillHistory::default();
        let rates = (0..600_u64).step_by(interval).map(|second| {
            let mut volume = Volume {
                read_at: Timestamp::from_second(second.cast_signed()).unwrap(),
                used: Bytes(1000 * (second.clamp(writes.start, writes.end) - writes.start)),
                ..Volume::default()
            };
            history.record(&mut volume);
            volume.fill_rate.0
        });
        rates.max().unwrap()
    }

    #[test]
    fn a_short_burst_has_no_lasting_rate_whenever_it_begins() {
        for start in 0..120 {
            assert_eq!(highest_rate(start..start + 15, 5), 0, "from second {start}");
        }
    }

    #[test]
    fn steady_writes_have_their_rate_at_each_interval_of_readings() {
        for interval in [4, 5, 55, 120] {
            assert_eq!(highest_rate(100..500, interval), 1000, "every {interval} s");
        }
    }
}
