//! Collects and rounds the measurements of a benchmark.

use super::Measurement;
use anyhow::{Context as _, Result};

/// Measurements in the order in which they were taken.
#[derive(Default)]
pub struct Figures(pub Vec<Measurement>);

impl Figures {
    /// Adds a measurement, rounded to three decimals.
    pub fn add(&mut self, name: &str, value: f64, unit: &'static str) {
        let rounded = (value * 1000.0).round() / 1000.0;
        self.0.push(Measurement::new(name, rounded, unit));
    }

    /// Adds the ratio of two medians that were added before.
    pub fn add_ratio(&mut self, name: &str, of: &str, to: &str) -> Result<()> {
        let median = |name: &str| {
            let name = format!("{name}_median");
            let figure = self.0.iter().find(|figure| figure.name == name);
            figure
                .map(|figure| figure.value)
                .with_context(|| format!("{name} wasn't measured"))
        };
        self.add(name, median(of)? / median(to)?, "ratio");
        Ok(())
    }

    /// Adds minimum, median and maximum of several values.
    pub fn add_spread(&mut self, name: &str, mut values: Vec<f64>, unit: &'static str) {
        values.sort_by(f64::total_cmp);
        let statistics = [
            ("min", values.first()),
            ("median", values.get(values.len() / 2)),
            ("max", values.last()),
        ];

        for (statistic, value) in statistics {
            if let Some(value) = value {
                self.add(&format!("{name}_{statistic}"), *value, unit);
            }
        }
    }
}
