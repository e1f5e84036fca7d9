//! Gauges of mirrors. A value that isn't known has no series.

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

/// The `KafkaMirror` resource that a series belongs to, and the cluster that gets the copies.
#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
pub struct MirrorLabels {
    pub namespace: String,
    /// The `ProductionKafka`.
    pub name: String,
    pub mirror: String,
}

/// The last report of a mirror.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MirrorGauges {
    /// Everything that was written before this time is copied, in seconds since 1970. `None` while a partition has no such time.
    pub complete_until: Option<i64>,
    /// `spec.toleratedDelay` in seconds.
    pub tolerated_delay: Option<i64>,
    /// Records that aren't copied yet.
    pub missing_records: Option<i64>,
    /// 1 if the other cluster answers.
    pub source_reachable: Option<i64>,
    /// 1 if applications write to the cluster of this mirror.
    pub primary: Option<i64>,
    /// Number of problems and losses, including those for which the status has no room.
    pub problems: Option<i64>,
}

type Read = fn(&MirrorGauges) -> Option<i64>;

/// Name after the prefix `productionkafka_`, help text, and source of the value.
const GAUGES: [(&str, &str, Read); 6] = [
    (
        "mirror_complete_until_timestamp_seconds",
        "Everything that was written to the other cluster before this time is copied",
        |mirror| mirror.complete_until,
    ),
    (
        "mirror_tolerated_delay_seconds",
        "How old the copy may be (spec.toleratedDelay)",
        |mirror| mirror.tolerated_delay,
    ),
    (
        "mirror_missing_records",
        "Records of the other cluster that aren't copied yet",
        |mirror| mirror.missing_records,
    ),
    ("mirror_source_reachable", "1 if the other cluster answers", |mirror| {
        mirror.source_reachable
    }),
    (
        "mirror_primary",
        "1 if applications write to the cluster of this mirror",
        |mirror| mirror.primary,
    ),
    (
        "mirror_problems",
        "Topics, partitions and groups that aren't copied, and records that are missing",
        |mirror| mirror.problems,
    ),
];

#[derive(Clone)]
pub(crate) struct MirrorMetrics(Vec<Family<MirrorLabels, Gauge>>);

impl MirrorMetrics {
    pub(crate) fn register(registry: &mut Registry) -> Self {
        let family = |(name, help, _): &(&str, &str, Read)| {
            let family = Family::<MirrorLabels, Gauge>::default();
            registry.register(*name, *help, family.clone());
            family
        };
        Self(GAUGES.iter().map(family).collect())
    }

    pub(crate) fn set(&self, mirror: &MirrorLabels, gauges: &MirrorGauges) {
        for (family, (_, _, read)) in self.0.iter().zip(&GAUGES) {
            match read(gauges) {
                Some(value) => drop(family.get_or_create(mirror).set(value)),
                None => drop(family.remove(mirror)),
            }
        }
    }
}
