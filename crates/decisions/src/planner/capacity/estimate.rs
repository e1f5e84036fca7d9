//! Estimates what a workload needs. Each number comes with its arithmetic:
//!
//! - Disk: rate × retention × copies × (1 + headroom) + open segments. A segment is deleted as a whole, so each
//!   partition keeps one more.
//!   Tiered topics keep their local retention and six hours without the bucket, and one segment that waits for its
//!   upload. Each broker also has a cache for the indexes of remote segments.
//! - Network of a broker: max(rate × copies, rate × (copies − 1 + readers)) ÷ brokers. A broker receives what it
//!   stores, and sends to followers and consumers.
//! - Brokers: enough at 80 % of the capacity of each, with one of them lost (Apache Kafka, "Hardware and OS").
//! - Partitions: the rate ÷ what producers can write to one partition, or ÷ what consumers can read from one,
//!   or the number of consumers, whichever is larger (J. Rao, "How to choose the number of topics/partitions").
//! - Memory: heap + 30 s of writes (Apache Kafka, "Hardware and OS").
//! - Memory maps: 2 for each segment, for its offset and time index (same source; `vm.max_map_count`).

use super::supply::Supply;
use super::units::{Bytes, Rate, Seconds};
use crate::model::workload::Workload;

/// How much of a broker's capacity the estimate uses, in percent.
const BUSY: u64 = 80;
/// How many seconds of a broker's writes the page cache should hold.
const PAGE_CACHE_TIME: Seconds = Seconds(30);
/// `log.roll.ms`: a segment is closed after this time.
const SEGMENT_ROLL_TIME: Seconds = Seconds(7 * 86_400);
/// Maximum number of replicas on a broker. With more, restarts and elections take long (recommended by managed Kafka
/// services).
const MAX_REPLICAS_PER_BROKER: u64 = 4_000;
/// Number of files per segment: the records and two indexes.
const FILES: u64 = 3;
/// The volumes have room for an outage of the bucket that lasts this long.
const BUCKET_OUTAGE: Seconds = Seconds(6 * 3_600);
/// `remote.log.index.file.cache.total.size.bytes`.
const INDEX_CACHE: Bytes = Bytes(1 << 30);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    Bytes,
    BytesPerSecond,
    Count,
}

/// One number of an estimate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Figure {
    /// Stable name in the JSON output, in camel case.
    pub name: &'static str,
    pub title: &'static str,
    pub unit: Unit,
    pub needed: u64,
    /// What the resource provides; `None` if that is unknown or doesn't apply.
    pub offered: Option<u64>,
    pub arithmetic: String,
}

impl Figure {
    pub fn suffices(&self) -> bool {
        self.offered.is_none_or(|offered| offered >= self.needed)
    }

    /// Formats a value in the unit of this number.
    pub fn text(&self, value: u64) -> String {
        match self.unit {
            Unit::Bytes => Bytes(value).to_string(),
            Unit::BytesPerSecond => Rate(value).to_string(),
            Unit::Count => value.to_string(),
        }
    }

    /// Message for a condition: the needed and the available amount. `None` if there is enough.
    pub fn shortage(&self) -> Option<String> {
        let offered = self.offered.filter(|offered| *offered < self.needed)?;
        let needed = self.text(self.needed);
        let offered = self.text(offered);
        Some(format!("{}: {needed} needed, {offered} there", self.title))
    }
}

/// All numbers, in the order in which they are derived from each other.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Estimate(pub Vec<Figure>);

impl Estimate {
    pub fn shortages(&self) -> Vec<String> {
        self.0.iter().filter_map(Figure::shortage).collect()
    }

    pub fn suffices(&self) -> bool {
        self.0.iter().all(Figure::suffices)
    }
}

/// Estimates what the workload needs from a cluster with this `supply`.
pub fn estimate(workload: &Workload, supply: &Supply) -> Estimate {
    let totals = Totals::new(workload, supply);
    let figures = [totals.ingress(), totals.partitions_figure(), totals.disk_figure()].into_iter();
    let brokers = totals.broker_figures();
    let rest = [totals.replicas(), totals.memory(), totals.descriptors(), totals.maps()];
    Estimate(figures.chain(totals.bucket()).chain(brokers).chain(rest).collect())
}

/// How full the workload makes the volumes of the smallest broker, in percent and rounded up. The headroom doesn't
/// count, because nothing is written to it. `None` if there are no volumes.
pub fn expected_disk_percent(workload: &Workload, supply: &Supply) -> Option<u64> {
    let Bytes(offered) = supply.disk * supply.brokers;
    if offered == 0 {
        return None;
    }

    let without_headroom = Workload {
        headroom: 0,
        ..*workload
    };
    let used = Totals::new(&without_headroom, supply).disk_figure().needed;
    let percent = (u128::from(used) * 100).div_ceil(u128::from(offered));
    Some(u64::try_from(percent).unwrap_or(u64::MAX))
}

/// Values that several numbers use.
struct Totals<'a> {
    workload: &'a Workload,
    supply: &'a Supply,
    ingress: Rate,
    partitions: u64,
    /// Replicas of all partitions.
    replicas: u64,
    retained: Bytes,
    open: Bytes,
}

impl<'a> Totals<'a> {
    fn new(workload: &'a Workload, supply: &'a Supply) -> Self {
        let ingress = Rate(workload.message_bytes) * workload.messages_per_second;
        let partitions = workload
            .partitions
            .unwrap_or_else(|| wanted_partitions(workload, ingress));
        let replicas = partitions.saturating_mul(supply.factor);
        let retained = ingress * time_on_disk(workload) * supply.factor;

        let measured = workload.open_segments;
        let roll_time = measured.map_or(SEGMENT_ROLL_TIME, |open| Seconds(open.seconds));
        let segment = measured.map_or(supply.segment, |open| Bytes(open.most_bytes));
        let mut open = (ingress.each_of(partitions) * roll_time).min(segment) * replicas;
        if let Some(tiered) = workload.tiered {
            open = open.and_percent(tiered.percent) + INDEX_CACHE * supply.brokers;
        }

        Self {
            workload,
            supply,
            ingress,
            partitions,
            replicas,
            retained: retained.and_percent(workload.headroom),
            open,
        }
    }

    fn ingress(&self) -> Figure {
        let Workload {
            messages_per_second,
            message_bytes,
            ..
        } = self.workload;

        Figure {
            name: "ingress",
            title: "written by producers",
            unit: Unit::BytesPerSecond,
            needed: self.ingress.0,
            offered: None,
            arithmetic: format!("{messages_per_second} records/s × {message_bytes} B"),
        }
    }

    fn partitions_figure(&self) -> Figure {
        let describe =
            |rate: Option<u64>, who: &str| rate.map(|rate| format!("{} ÷ {} {who}", self.ingress, Rate(rate)));
        let terms = [
            describe(self.workload.producer_partition, "written to one"),
            describe(self.workload.consumer_partition, "read from one"),
            self.workload.consumers.map(|count| format!("{count} consumers")),
        ];
        let terms: Vec<String> = terms.into_iter().flatten().collect();

        Figure {
            name: "partitions",
            title: "partitions",
            unit: Unit::Count,
            needed: wanted_partitions(self.workload, self.ingress),
            offered: self.workload.partitions,
            arithmetic: if terms.is_empty() {
                "one: nothing is said about what a partition can take".to_owned()
            } else {
                format!("the larger of: {}", terms.join(", "))
            },
        }
    }

    fn disk_figure(&self) -> Figure {
        let Supply {
            brokers, disk, factor, ..
        } = *self.supply;
        let Seconds(seconds) = time_on_disk(self.workload);
        let tiering = self.workload.tiered.map_or_else(String::new, |tiered| {
            format!(
                " and in index caches; the time is the average with {} % tiered, which stay {} s + {} s without the bucket",
                tiered.percent,
                tiered.local_retention.as_secs(),
                BUCKET_OUTAGE.0
            )
        });
        let headroom = self.workload.headroom;
        let open = self.open;
        let replicas = self.replicas;

        Figure {
            name: "disk",
            title: "disk, all brokers",
            unit: Unit::Bytes,
            needed: (self.retained + self.open).0,
            offered: Some((disk * brokers).0),
            arithmetic: format!(
                "{} B/s × {seconds} s × {factor} copies + {headroom} % = {} B, and {open} in the open segments of \
                 {replicas} replicas{tiering}",
                self.ingress.0, self.retained.0
            ),
        }
    }

    /// What goes to the bucket.
    fn uploaded(&self) -> Rate {
        (self.ingress * self.workload.tiered.map_or(0, |tiered| tiered.percent)).each_of(100)
    }

    fn bucket(&self) -> Option<Figure> {
        let percent = self.workload.tiered?.percent;
        let seconds = self.workload.retention.as_secs();

        Some(Figure {
            name: "bucket",
            title: "bucket",
            unit: Unit::Bytes,
            needed: (self.uploaded() * Seconds(seconds)).0,
            offered: None,
            arithmetic: format!("{percent} % of {} B/s × {seconds} s, in one copy", self.ingress.0),
        })
    }

    /// The number of brokers for each limit, then the largest.
    fn broker_figures(&self) -> Vec<Figure> {
        let Supply {
            brokers, factor, disk, ..
        } = *self.supply;
        let total = self.retained + self.open;
        let by_size = (disk.0 > 0).then(|| (total.0.div_ceil(disk.0.max(1)), format!("{total} ÷ {disk}")));
        let stored = self.ingress * factor;
        let sent = self.ingress * (factor - 1 + self.workload.consumer_groups);
        let sent = Rate(sent.0.saturating_add(self.uploaded().0));

        let limits = [
            ("brokersByDisk", "brokers, by size of disks", by_size),
            (
                "brokersByDiskThroughput",
                "brokers, by throughput of disks",
                self.supply.disk_rate.map(|limit| with_one_lost(stored, limit)),
            ),
            (
                "brokersByNetwork",
                "brokers, by network",
                self.supply.network.map(|limit| with_one_lost(stored.max(sent), limit)),
            ),
        ];

        let figure = |name, title, needed, arithmetic, offered| Figure {
            name,
            title,
            unit: Unit::Count,
            needed,
            offered,
            arithmetic,
        };
        let mut figures = Vec::new();
        for (name, title, limit) in limits {
            if let Some((needed, arithmetic)) = limit {
                figures.push(figure(name, title, needed, arithmetic, None));
            }
        }

        let needed = figures
            .iter()
            .map(|figure| figure.needed)
            .max()
            .unwrap_or(1)
            .max(factor);
        let arithmetic = format!("the largest of these, and at least one for each of {factor} copies");
        figures.push(figure("brokers", "brokers", needed, arithmetic, Some(brokers)));
        figures
    }

    fn replicas(&self) -> Figure {
        let brokers = self.supply.brokers;
        let per_broker = self.replicas.div_ceil(brokers.max(1));
        let partitions = self.partitions;
        let factor = self.supply.factor;

        Figure {
            name: "replicasPerBroker",
            title: "replicas on a broker",
            unit: Unit::Count,
            needed: per_broker,
            offered: Some(MAX_REPLICAS_PER_BROKER),
            arithmetic: format!(
                "{partitions} partitions × {factor} copies ÷ {brokers} brokers; more make restarts slow"
            ),
        }
    }

    fn memory(&self) -> Figure {
        let others = self.supply.brokers.saturating_sub(1);
        let written = (self.ingress * self.supply.factor).each_of(others);
        let heap = self.supply.heap;

        Figure {
            name: "memoryPerBroker",
            title: "memory of a broker",
            unit: Unit::Bytes,
            needed: (heap + written * PAGE_CACHE_TIME).0,
            offered: Some(self.supply.memory.0).filter(|memory| *memory > 0),
            arithmetic: format!("heap {heap} + 30 s × {written} with one broker lost"),
        }
    }

    fn segments(&self) -> u64 {
        let per_broker = self.retained.each_of(self.supply.brokers);
        let replicas = self.replicas.div_ceil(self.supply.brokers.max(1));
        per_broker
            .0
            .div_ceil(self.supply.segment.0.max(1))
            .saturating_add(replicas)
    }

    fn descriptors(&self) -> Figure {
        let segments = self.segments();
        let connections = self.supply.connections;

        Figure {
            name: "fileDescriptorsPerBroker",
            title: "file descriptors of a broker",
            unit: Unit::Count,
            needed: segments.saturating_mul(FILES).saturating_add(connections),
            offered: None,
            arithmetic: format!("{segments} segments × {FILES} files + {connections} connections (ulimit -n)"),
        }
    }

    fn maps(&self) -> Figure {
        let segments = self.segments();
        Figure {
            name: "memoryMapsPerBroker",
            title: "memory maps of a broker",
            unit: Unit::Count,
            needed: segments.saturating_mul(2),
            offered: None,
            arithmetic: format!("{segments} segments × 2 indexes (vm.max_map_count, 65530 where nobody has raised it)"),
        }
    }
}

/// How long a record stays on the volumes, on average.
fn time_on_disk(workload: &Workload) -> Seconds {
    let whole = workload.retention.as_secs();
    let Some(tiered) = workload.tiered else {
        return Seconds(whole);
    };

    let local = tiered.local_retention.as_secs().saturating_add(BUCKET_OUTAGE.0);
    let saved = whole.saturating_sub(local).saturating_mul(tiered.percent) / 100;
    Seconds(whole - saved)
}

/// The number of brokers that can handle `rate` at [`BUSY`] percent of their `limit`, plus one that may be lost.
fn with_one_lost(rate: Rate, limit: Rate) -> (u64, String) {
    let usable = u128::from(limit.0) * u128::from(BUSY) / 100;
    let count = u128::from(rate.0).div_ceil(usable.max(1));
    let count = u64::try_from(count).unwrap_or(u64::MAX).saturating_add(1);
    (count, format!("{rate} ÷ {BUSY} % of {limit}, and one to lose"))
}

fn wanted_partitions(workload: &Workload, ingress: Rate) -> u64 {
    let partition_rates = [workload.producer_partition, workload.consumer_partition];
    let counts = partition_rates
        .into_iter()
        .flatten()
        .map(|rate| ingress.0.div_ceil(rate.max(1)));
    counts.chain(workload.consumers).max().unwrap_or(1).max(1)
}

#[cfg(test)]
mod tests;
