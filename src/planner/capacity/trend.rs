//! Forecasts when a volume will be full: a linear regression (least squares) through the samples of the last day. The
//! samples are kept in memory, so after a restart there is no forecast for an hour.

use super::usage::Usage;
use std::collections::{BTreeMap, VecDeque};

/// Seconds between two samples.
const SAMPLE_INTERVAL_SECONDS: i64 = 1_800;
/// Number of samples in a day.
const MAX_SAMPLES: usize = 48;
/// Minimum time between the first and the last sample for a forecast, in seconds.
const MIN_SPAN_SECONDS: i64 = 3_600;
const SECONDS_PER_DAY: f64 = 86_400.0;
/// Longest forecast, in days. Trends don't last longer.
const MAX_FORECAST_DAYS: f64 = 90.0;

/// When the first volume is full.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Forecast {
    /// There aren't enough samples.
    Unknown,
    /// No volume will be full within three months.
    NotSoon,
    /// Number of whole days.
    Days(i32),
}

/// Samples by node and log directory: the time in Unix seconds, and the number of used bytes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Trend(BTreeMap<(i32, String), VecDeque<(i64, u64)>>);

impl Trend {
    /// Adds a sample of each volume, and removes volumes that don't exist any more.
    pub fn add(&mut self, second: i64, usage: &Usage) {
        let exists = |node: i32, path: &str| {
            usage
                .volumes
                .iter()
                .any(|volume| volume.node == node && volume.path == path)
        };
        self.0.retain(|(node, path), _| exists(*node, path));

        for volume in &usage.volumes {
            let samples = self.0.entry((volume.node, volume.path.clone())).or_default();
            if samples
                .back()
                .is_some_and(|(last, _)| second - last < SAMPLE_INTERVAL_SECONDS)
            {
                continue;
            }

            if samples.len() == MAX_SAMPLES {
                samples.pop_front();
            }
            samples.push_back((second, volume.used.0));
        }
    }

    /// Forecasts when the first volume will be full.
    pub fn forecast(&self, usage: &Usage) -> Forecast {
        if !self.0.values().any(is_enough) {
            return Forecast::Unknown;
        }

        let days = usage.volumes.iter().filter_map(|volume| {
            let samples = self.0.get(&(volume.node, volume.path.clone()))?;
            let growth = growth(samples)?;
            Some(float(volume.total.0.saturating_sub(volume.used.0)) / growth)
        });

        let soonest = days.fold(f64::INFINITY, f64::min);
        if soonest > MAX_FORECAST_DAYS {
            return Forecast::NotSoon;
        }
        #[expect(clippy::cast_possible_truncation, reason = "between 0 and 90")]
        Forecast::Days(round_distant(soonest.max(0.0) as i32))
    }
}

/// Whether there are enough samples for a forecast.
fn is_enough(samples: &VecDeque<(i64, u64)>) -> bool {
    let span = samples.front().zip(samples.back());
    span.is_some_and(|((first, _), (last, _))| last - first >= MIN_SPAN_SECONDS)
}

/// Rounds distant forecasts down to weeks, so that the status isn't written for each day of difference.
fn round_distant(days: i32) -> i32 {
    if days <= 14 { days } else { days - days % 7 }
}

/// Growth in bytes per day; `None` if the volume doesn't grow or there aren't enough samples.
fn growth(samples: &VecDeque<(i64, u64)>) -> Option<f64> {
    if !is_enough(samples) {
        return None;
    }

    let first = samples.front()?.0;
    let count = float(u64::try_from(samples.len()).ok()?);
    let elapsed = |second: i64| float((second - first).unsigned_abs());
    let mean_time = samples.iter().map(|(second, _)| elapsed(*second)).sum::<f64>() / count;
    let mean_used = samples.iter().map(|(_, used)| float(*used)).sum::<f64>() / count;

    let mut covariance = 0.0;
    let mut variance = 0.0;
    for (second, used) in samples {
        let time = elapsed(*second) - mean_time;
        covariance += time * (float(*used) - mean_used);
        variance += time * time;
    }

    let slope = covariance / variance * SECONDS_PER_DAY;
    (slope > 0.0).then_some(slope)
}

#[expect(clippy::cast_precision_loss, reason = "bytes to 16 digits are enough for a forecast")]
fn float(value: u64) -> f64 {
    value as f64
}

#[cfg(test)]
mod tests {
    use super::super::units::Bytes;
    use super::super::usage::Volume;
    use super::*;

    const GIB: u64 = 1 << 30;

    fn used(gib: u64) -> Usage {
        Usage {
            volumes: vec![Volume {
                node: 100,
                path: "/a".into(),
                total: Bytes(100 * GIB),
                used: Bytes(gib * GIB),
                ..Volume::default()
            }],
            ..Usage::default()
        }
    }

    fn after(hours: i64, gib: impl Fn(u64) -> u64) -> Forecast {
        let mut trend = Trend::default();
        let mut last = used(0);
        for minute in 0..=hours * 60 {
            last = used(gib(minute.unsigned_abs() / 60));
            trend.add(minute * 60, &last);
        }

        assert!(trend.0.values().all(|samples| samples.len() <= MAX_SAMPLES));
        trend.forecast(&last)
    }

    #[test]
    fn a_steadily_growing_volume_has_an_exact_forecast() {
        // 1 GiB per hour, and 76 GiB left after a day: 3.2 days.
        assert_eq!(after(24, |hour| hour), Forecast::Days(3));
        // Of 48 hours, only the last day counts: 52 GiB left.
        assert_eq!(after(48, |hour| hour), Forecast::Days(2));
    }

    #[test]
    fn there_is_no_forecast_without_enough_samples_or_growth() {
        assert_eq!(after(0, |hour| hour), Forecast::Unknown);
        assert_eq!(after(24, |_| 50), Forecast::NotSoon);
        assert_eq!(after(24, |hour| 60 - hour), Forecast::NotSoon);
        assert_eq!(
            after(24, |hour| 10 + hour / 24),
            Forecast::NotSoon,
            "a year is too far ahead"
        );
    }

    #[test]
    fn samples_of_a_removed_volume_are_deleted() {
        let mut trend = Trend::default();
        trend.add(0, &used(1));
        trend.add(1, &Usage::default());
        assert_eq!(trend, Trend::default());
    }

    #[test]
    fn distant_forecasts_are_rounded_to_weeks() {
        assert_eq!([0, 14, 15, 20, 21, 90].map(round_distant), [0, 14, 14, 14, 21, 84]);
    }
}
