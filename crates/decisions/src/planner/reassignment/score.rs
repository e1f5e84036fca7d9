//! How far a broker is from its fair share. A rebalance lowers the sum of these scores.

use super::input::Rules;
use super::load::{BrokerShare, Load, Measured, float};

/// A broker may have this many times its share of the replicas, whatever their size.
const MAX_REPLICAS: f64 = 1.5;
/// The fraction of its fair share that a broker should have at least. Otherwise a 21st broker would stay empty, because
/// the other 20 are within the tolerance.
const MIN_SHARE: f64 = 0.75;
/// The search aims at a band that is narrower by this part of a share, so that brokers at its edge make room for others.
const MARGIN: f64 = 0.01;
/// The floating-point error to ignore when a fair share is rounded to whole replicas.
const ROUNDING_ERROR: f64 = 1e-6;

/// The range of loads around its fair share in which a broker counts as balanced.
#[derive(Clone, Copy)]
pub struct Band {
    least: Load,
    most: Load,
    /// 1 divided by the fair share.
    scale: Load,
}

impl Band {
    /// `max_bytes`: what the broker should store at most, even if its share is larger.
    pub fn new(share: &BrokerShare, measured: Measured, max_bytes: Option<u64>, rules: Rules) -> Self {
        let tolerance = 1.0 + f64::from(rules.tolerance_percent) / 100.0;
        let fair = share.fair;

        // Replicas are indivisible, so the band includes the whole numbers on both sides of the fair share.
        let most = |is_measured: bool, fair: f64, factor: f64| {
            let whole = if is_measured {
                0.0
            } else {
                (fair - ROUNDING_ERROR).ceil()
            };
            whole.max(fair * factor)
        };
        let least = |is_measured: bool, fair: f64| {
            let whole = if is_measured {
                fair
            } else {
                (fair + ROUNDING_ERROR).floor()
            };
            whole.min(fair * MIN_SHARE)
        };
        let max_disk = match max_bytes {
            Some(bytes) if measured.disk => float(bytes),
            _ => f64::INFINITY,
        };

        Self {
            least: Load {
                disk: least(measured.disk, fair.disk),
                bytes_in: least(measured.bytes_in, fair.bytes_in),
                bytes_out: least(measured.bytes_out, fair.bytes_out),
                replicas: 0.0,
            },
            most: Load {
                disk: most(measured.disk, fair.disk, tolerance).min(max_disk.max(fair.disk)),
                bytes_in: most(measured.bytes_in, fair.bytes_in, tolerance),
                bytes_out: most(measured.bytes_out, fair.bytes_out, tolerance),
                replicas: most(false, fair.replicas, MAX_REPLICAS),
            },
            scale: fair.zip(fair, |fair, _| if fair > 0.0 { 1.0 / fair } else { 0.0 }),
        }
    }

    #[must_use]
    pub fn narrowed(self, fair: Load, measured: Measured) -> Self {
        let margin = |is_measured: bool, fair: f64| if is_measured { fair * MARGIN } else { 0.0 };
        let margins = Load {
            disk: margin(measured.disk, fair.disk),
            bytes_in: margin(measured.bytes_in, fair.bytes_in),
            bytes_out: margin(measured.bytes_out, fair.bytes_out),
            replicas: 0.0,
        };

        Self {
            least: self.least + margins,
            most: self.most - margins,
            ..self
        }
    }

    /// How far each load is above the band, or below it if negative, in fair shares.
    #[inline]
    pub fn distance(&self, load: Load) -> Load {
        let above = load.zip(self.most, |load, most| if load > most { load - most } else { 0.0 });
        let below = load.zip(self.least, |load, least| if load < least { load - least } else { 0.0 });
        self.in_shares(above + below)
    }

    #[inline]
    pub fn in_shares(&self, load: Load) -> Load {
        load.zip(self.scale, |load, scale| load * scale)
    }

    /// The squared distance from the band, so one very uneven broker weighs more than several slightly uneven ones.
    #[inline]
    pub fn score(&self, load: Load) -> f64 {
        let distance = self.distance(load);
        distance.dot(distance)
    }
}
