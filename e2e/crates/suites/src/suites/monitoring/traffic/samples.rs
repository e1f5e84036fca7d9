//! The values of each figure, in the order of the runs.

use anyhow::{Context as _, Result};
use e2e_harness::{Figures, Measurement};
use std::collections::BTreeMap;

/// The name of a figure, its value, and its unit.
pub type Sample = (String, f64, &'static str);

#[derive(Default)]
pub struct Samples(BTreeMap<String, Figure>);

struct Figure {
    unit: &'static str,
    values: Vec<f64>,
}

impl Samples {
    /// Also prints the value, because the summary comes an hour later.
    pub fn add(&mut self, subject: &str, figure: &str, value: f64, unit: &'static str) {
        println!("          {subject}: {figure} {value:.2} {unit}");

        let new = Figure {
            unit,
            values: Vec::new(),
        };
        self.0
            .entry(format!("{subject}_{figure}"))
            .or_insert(new)
            .values
            .push(value);
    }

    pub fn add_all(&mut self, subject: &str, all: Vec<Sample>) {
        for (figure, value, unit) in all {
            self.add(subject, &figure, value, unit);
        }
    }

    /// Adds the ratio of the last values of two subjects.
    pub fn add_ratio_of_turn(&mut self, subject: &str, baseline: &str, figure: &str) -> Result<()> {
        let last = |subject: &str| {
            let name = format!("{subject}_{figure}");
            let value = self.0.get(&name).and_then(|figure| figure.values.last().copied());
            value.with_context(|| format!("{name} wasn't measured"))
        };

        let ratio = last(subject)? / last(baseline)?;
        self.add(subject, &format!("{figure}_ratio"), ratio, "times");
        Ok(())
    }

    pub fn into_measurements(self) -> Vec<Measurement> {
        let mut figures = Figures::default();
        for (name, figure) in self.0 {
            match figure.values.as_slice() {
                [only] => figures.add(&name, *only, figure.unit),
                _ => figures.add_spread(&name, figure.values, figure.unit),
            }
        }
        figures.0
    }
}
