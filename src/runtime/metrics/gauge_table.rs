//! Gauges that are set together for one resource. A value that isn't known has no series.

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;
use std::fmt::Debug;
use std::hash::Hash;

type Read<V> = fn(&V) -> Option<i64>;

/// Name after the prefix `productionkafka_`, help text, and source of the value.
pub type Row<V> = (&'static str, &'static str, Read<V>);

#[derive(Clone)]
pub struct GaugeTable<L, V>(Vec<(Family<L, Gauge>, Read<V>)>);

impl<L: Clone + Debug + Eq + Hash + EncodeLabelSet + Send + Sync + 'static, V> GaugeTable<L, V> {
    pub fn register(registry: &mut Registry, rows: &[Row<V>]) -> Self {
        let family = |(name, help, read): &Row<V>| {
            let family = Family::<L, Gauge>::default();
            registry.register(*name, *help, family.clone());
            (family, *read)
        };
        Self(rows.iter().map(family).collect())
    }

    pub fn set(&self, labels: &L, values: &V) {
        for (family, read) in &self.0 {
            match read(values) {
                Some(value) => {
                    family.get_or_create(labels).set(value);
                }
                None => {
                    family.remove(labels);
                }
            }
        }
    }
}
