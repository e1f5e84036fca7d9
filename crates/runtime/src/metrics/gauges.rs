//! Gauges that are computed for each scrape. Nothing stores their series, so none outlives what it describes.

use crate::mutex::lock;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric as _};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::gauge::ConstGauge;
use std::fmt;
use std::sync::Mutex;

/// A gauge with its current series. A value that isn't known has no series, because zero would look healthy.
pub struct GaugeFamily {
    /// Without the prefix `productionkafka_`.
    pub name: &'static str,
    /// Without a full stop.
    pub help: &'static str,
    pub label_names: &'static [&'static str],
    /// The values of the labels, in the order of their names, and the number.
    pub series: Vec<(Vec<String>, i64)>,
}

/// The labels of a series of `resource_problem`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ProblemLabels {
    pub namespace: String,
    pub kind: String,
    pub resource: String,
    pub health: String,
    pub reason: String,
}

type Source = Box<dyn Fn() -> Vec<GaugeFamily> + Send + Sync>;

#[derive(Default)]
pub(super) struct GaugeSources(Mutex<Vec<Source>>);

impl GaugeSources {
    pub(super) fn add(&self, source: Source) {
        lock(&self.0).push(source);
    }
}

impl fmt::Debug for GaugeSources {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("GaugeSources")
    }
}

impl Collector for GaugeSources {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let sources = lock(&self.0);
        let families = sources.iter().flat_map(|source| source());

        for family in families.filter(|family| !family.series.is_empty()) {
            let help = format!("{}.", family.help);
            let mut of_family = encoder.encode_descriptor(family.name, &help, None, MetricType::Gauge)?;
            for (label_values, value) in family.series {
                let labels: Vec<(&str, String)> = family.label_names.iter().copied().zip(label_values).collect();
                ConstGauge::new(value).encode(of_family.encode_family(&labels)?)?;
            }
        }
        Ok(())
    }
}
