//! Generates uneven clusters from a seed, and computes their loads without the planner's code.

use std::f64::consts::TAU;

const REPLICATION_FACTOR: usize = 3;
/// Bytes per second of a typical partition.
const TYPICAL_RATE: f64 = 1e6;
const SECONDS_PER_DAY: f64 = 86_400.0;

#[derive(Clone, Copy)]
pub struct Shape {
    pub name: &'static str,
    pub brokers: usize,
    /// The others are new and empty.
    pub used_brokers: usize,
    pub racks: usize,
    /// Brokers from this one on have disks of twice the size.
    pub first_large: usize,
}

pub const SHAPES: [Shape; 4] = [
    Shape {
        name: "uneven_9",
        brokers: 9,
        used_brokers: 9,
        racks: 3,
        first_large: 9,
    },
    Shape {
        name: "from_6_to_9",
        brokers: 9,
        used_brokers: 6,
        racks: 3,
        first_large: 9,
    },
    Shape {
        name: "from_4_to_6_without_racks",
        brokers: 6,
        used_brokers: 4,
        racks: 1,
        first_large: 6,
    },
    Shape {
        name: "two_disk_sizes",
        brokers: 6,
        used_brokers: 6,
        racks: 3,
        first_large: 3,
    },
];

#[derive(Clone)]
pub struct Partition {
    pub bytes: f64,
    pub produced: f64,
    pub consumed: f64,
    /// The leader is first.
    pub replicas: Vec<usize>,
}

impl Partition {
    pub fn bytes_out(&self) -> f64 {
        self.produced * float(REPLICATION_FACTOR - 1) + self.consumed
    }
}

#[derive(Clone)]
pub struct Cluster {
    pub shape: Shape,
    pub partitions: Vec<Partition>,
}

#[derive(Clone, Copy, Default)]
pub struct Loads {
    pub disk: f64,
    pub bytes_in: f64,
    pub bytes_out: f64,
}

impl Loads {
    pub const fn highest(self) -> f64 {
        self.disk.max(self.bytes_in).max(self.bytes_out)
    }
}

impl Cluster {
    /// Topics have log-normal rates, and are placed round-robin from a random broker on, as Kafka does it.
    pub fn generate(shape: Shape, partitions: usize, seed: u64) -> Self {
        let mut random = Random(seed);
        let mut all = Vec::new();

        while all.len() < partitions {
            let rate = TYPICAL_RATE * random.log_normal(1.2);
            let days = random.one_of(&[1, 3, 7, 30]);
            let groups = random.one_of(&[1, 1, 2, 5]);
            let first = random.below(shape.used_brokers);

            for number in 0..random.one_of(&[1, 3, 6, 12]) {
                let produced = rate * random.log_normal(0.5);
                let replicas = (0..REPLICATION_FACTOR).map(|index| (first + number + index) % shape.used_brokers);
                all.push(Partition {
                    bytes: produced * float(days) * SECONDS_PER_DAY,
                    produced,
                    consumed: produced * float(groups),
                    replicas: replicas.collect(),
                });
            }
        }

        Self { shape, partitions: all }
    }

    pub fn stored(&self) -> f64 {
        self.sum(|partition| partition.bytes) * float(REPLICATION_FACTOR)
    }

    fn sum(&self, value: impl Fn(&Partition) -> f64) -> f64 {
        self.partitions.iter().map(value).sum()
    }

    pub fn fair_share(&self, broker: usize) -> Loads {
        let size = |broker: usize| if broker < self.shape.first_large { 1.0 } else { 2.0 };
        let brokers = float(self.shape.brokers);
        Loads {
            disk: self.stored() * size(broker) / (0..self.shape.brokers).map(size).sum::<f64>(),
            bytes_in: self.sum(|partition| partition.produced) * float(REPLICATION_FACTOR) / brokers,
            bytes_out: self.sum(Partition::bytes_out) / brokers,
        }
    }

    /// For each load, the highest ratio of a broker to its fair share.
    pub fn worst(&self) -> Loads {
        let mut worst = Loads::default();
        for broker in 0..self.shape.brokers {
            let mut own = Loads::default();
            for partition in self
                .partitions
                .iter()
                .filter(|partition| partition.replicas.contains(&broker))
            {
                own.disk += partition.bytes;
                own.bytes_in += partition.produced;
                if partition.replicas.first() == Some(&broker) {
                    own.bytes_out += partition.bytes_out();
                }
            }

            let fair = self.fair_share(broker);
            worst.disk = worst.disk.max(own.disk / fair.disk);
            worst.bytes_in = worst.bytes_in.max(own.bytes_in / fair.bytes_in);
            worst.bytes_out = worst.bytes_out.max(own.bytes_out / fair.bytes_out);
        }
        worst
    }
}

/// SplitMix64. The committed bounds depend on its numbers, so it isn't taken from a library that may change them.
pub struct Random(pub u64);

impl Random {
    fn next(&mut self) -> u32 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed >> 32) as u32
    }

    /// Above 0 and at most 1.
    pub fn uniform(&mut self) -> f64 {
        (f64::from(self.next()) + 1.0) / (f64::from(u32::MAX) + 1.0)
    }

    fn below(&mut self, limit: usize) -> usize {
        self.next() as usize % limit
    }

    fn one_of(&mut self, values: &[usize]) -> usize {
        values.get(self.below(values.len())).copied().unwrap_or_default()
    }

    /// By the Box–Muller transform.
    fn log_normal(&mut self, sigma: f64) -> f64 {
        let radius = (-2.0 * self.uniform().ln()).sqrt();
        (sigma * radius * (TAU * self.uniform()).cos()).exp()
    }
}

#[expect(clippy::cast_precision_loss, reason = "small counts")]
pub const fn float(count: usize) -> f64 {
    count as f64
}
