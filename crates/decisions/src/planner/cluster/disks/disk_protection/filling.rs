//! Tells Kafka's part in the filling of a disk from that of other programs. Limiting producers only helps against the first.
//!
//! Brokers report the size and the free space of the whole file system. With `hostPath`, local-path or NFS, it also has
//! images, logs and the volumes of others.

use super::limits::{ENDANGERED_PERCENT, MIN_ENDANGERED_PERCENT};
use crate::model::quantities::parse_bytes;
use crate::planner::capacity::Volume;
use crate::planner::capacity::units::{Rate, Seconds};
use crate::planner::cluster::input::DiskInput;
use crate::render;

/// Kafka is the cause if its replicas make up at least half. The rest may be its indexes, and segments that await deletion.
const MAX_OVERHEAD: u64 = 2;
/// A file system has between these parts of its PVC, in percent, if it belongs to the PVC alone.
const OWN_FILE_SYSTEM_PERCENT: std::ops::RangeInclusive<u64> = 45..=110;

/// How a volume fills because of Kafka.
pub struct Filling<'a> {
    pub volume: &'a Volume,
    /// It is a folder on a disk that mostly other programs have filled.
    is_shared: bool,
    /// Throughout the last minute.
    pub rate: Rate,
    /// On average in the last minute.
    pub last_rate: Rate,
}

impl<'a> Filling<'a> {
    pub fn of(input: DiskInput<'_>, volume: &'a Volume) -> Self {
        let on_disk = |value: fn(&Volume) -> u64| {
            let neighbours = input.volumes().filter(|other| may_share_disk(volume, other));
            let sum = neighbours.map(value).fold(0, u64::saturating_add);
            sum.saturating_mul(MAX_OVERHEAD)
        };

        let is_shared = volume.percent() >= MIN_ENDANGERED_PERCENT
            && on_disk(|volume| volume.logs.0) < volume.used.0
            && is_folder(input, volume);
        let mut filling = Self {
            volume,
            is_shared,
            rate: volume.fill_rate,
            last_rate: volume.last_fill_rate,
        };

        // The last room of Kafka's own volume is worth keeping, whatever takes it.
        if !filling.reaches(ENDANGERED_PERCENT) && volume.last_fill_rate > Rate(0) {
            filling.rate = filling.rate.min(Rate(on_disk(|volume| volume.log_rate.0)));
            filling.last_rate = filling.last_rate.min(Rate(on_disk(|volume| volume.last_log_rate.0)));
        }
        filling
    }

    /// The level of a shared disk says nothing about Kafka: one percent of it may last for years.
    pub fn reaches(&self, percent: i32) -> bool {
        !self.is_shared && self.volume.percent() >= percent
    }

    pub fn is_full_within(&self, time: Seconds) -> bool {
        self.rate * time >= self.volume.free()
    }

    /// The same if the bursts of the last minute are repeated.
    pub fn may_be_full_within(&self, time: Seconds) -> bool {
        self.last_rate * time >= self.volume.free()
    }
}

/// The folders of several brokers on one disk report the same size, and nearly the same usage.
const fn may_share_disk(volume: &Volume, other: &Volume) -> bool {
    volume.total.0 == other.total.0 && volume.used.0.abs_diff(other.used.0) <= volume.total.0 / 100
}

/// Whether the size of the file system has nothing to do with that of the PVC. One that awaits its expansion has half of it.
fn is_folder(input: DiskInput<'_>, volume: &Volume) -> bool {
    let percent_of_claim = || {
        let node = input.node(volume.node)?;
        let index = (0..node.disks.len()).find(|index| render::log_dir(*index) == volume.path)?;
        let size = input.sizes.get(&node.disks.get(index)?.claim)?;
        let claimed = parse_bytes(&size.capacity)?.max(size.requested);
        volume.total.0.saturating_mul(100).checked_div(claimed)
    };
    percent_of_claim().is_some_and(|percent| !OWN_FILE_SYSTEM_PERCENT.contains(&percent))
}
