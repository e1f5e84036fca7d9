//! Counters and histograms that their owner keeps, and hands over for each scrape. So none outlives what it describes.

use crate::mutex::lock;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric as _};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::histogram::Histogram;
use std::fmt;
use std::sync::Mutex;
use std::time::Duration;

/// A histogram of durations. It has few buckets, because each broker has several. Clones share the counts.
#[derive(Clone, Debug)]
pub struct Latencies(Histogram);

impl Default for Latencies {
    fn default() -> Self {
        Self(Histogram::new([0.005, 0.025, 0.1, 0.25, 1.0, 2.5]))
    }
}

impl Latencies {
    pub fn observe(&self, took: Duration) {
        self.0.observe(took.as_secs_f64());
    }
}

pub enum Measurement {
    Counter(u64),
    Histogram(Latencies),
}

/// Series that are all counters or all histograms.
pub struct MeasuredFamily {
    /// Without the prefix `productionkafka_`, and without the `_total` of a counter.
    pub name: &'static str,
    /// Without a full stop.
    pub help: &'static str,
    pub label_names: &'static [&'static str],
    /// The values of the labels, in the order of their names, and what was measured.
    pub series: Vec<(Vec<String>, Measurement)>,
}

type Source = Box<dyn Fn() -> Vec<MeasuredFamily> + Send + Sync>;

#[derive(Default)]
pub(super) struct MeasurementSources(Mutex<Vec<Source>>);

impl MeasurementSources {
    pub(super) fn add(&self, source: Source) {
        lock(&self.0).push(source);
    }
}

impl fmt::Debug for MeasurementSources {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("MeasurementSources")
    }
}

impl Collector for MeasurementSources {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let sources = lock(&self.0);

        for family in sources.iter().flat_map(|source| source()) {
            let kind = match family.series.first() {
                Some((_, Measurement::Counter(_))) => MetricType::Counter,
                Some((_, Measurement::Histogram(_))) => MetricType::Histogram,
                None => continue,
            };
            let help = format!("{}.", family.help);
            let mut of_family = encoder.encode_descriptor(family.name, &help, None, kind)?;

            for (label_values, measurement) in family.series {
                let labels: Vec<(&str, String)> = family.label_names.iter().copied().zip(label_values).collect();
                let series = of_family.encode_family(&labels)?;
                match measurement {
                    Measurement::Counter(count) => ConstCounter::new(count).encode(series)?,
                    Measurement::Histogram(Latencies(histogram)) => histogram.encode(series)?,
                }
            }
        }
        Ok(())
    }
}
