//! Chooses the next size of each volume.

use crate::model::quantities::{MIB, parse_bytes};
use crate::model::start_check::StartBlock;
use crate::model::state::observed_state::{GrownVolume, GrownVolumes};
use crate::model::time::age::is_recent;
use crate::model::{Node, Pool};
use crate::planner::capacity::Volume;
use crate::planner::cluster::action::{Event, Plan};
use crate::planner::cluster::input::{ClusterInput, DiskInput};
use crate::planner::cluster::snapshot::ClaimSize;
use crate::planner::cluster::state::state_change::StateChange;
use crate::render;
use jiff::{SignedDuration, Timestamp};

const GIB: u64 = 1 << 30;
/// From this size on, a step ends at a whole GiB, as most providers do.
const LARGE: u64 = 4 * GIB;
/// A file system has at least this part of its volume, in percent. Before a step, it had at most 80 % of the new size.
const FILE_SYSTEM_PERCENT: u64 = 85;
/// Most drivers report a lack of room or quota only in an event, and keep trying.
const RESIZE_TIMEOUT: SignedDuration = SignedDuration::from_mins(10);

/// One volume of all nodes of a pool.
pub struct PoolVolume<'a> {
    pub input: &'a ClusterInput,
    pool: &'a Pool,
    pub index: usize,
    pub claims: Vec<NodeClaim<'a>>,
}

pub struct NodeClaim<'a> {
    pub node: i32,
    pub name: String,
    pub size: &'a ClaimSize,
    pub capacity: u64,
}

/// A volume that needs more room.
pub struct Shortage {
    pub node: i32,
    pub capacity: u64,
    daily_growth: u64,
}

pub fn plan(input: &ClusterInput, plan: &mut Plan) {
    let mut grown = GrownVolumes::new();
    for volume in pool_volumes(input) {
        let next = volume.next_size().map(|size| GrownVolume { size, at: input.now });
        if let Some(next) = &next {
            plan.events.push(Event {
                is_warning: false,
                reason: "VolumeResized",
                note: format!("the PVCs of {} now request {}", volume.path(), next.size),
            });
        }

        if let Some(size) = next.or_else(|| volume.grown().cloned()) {
            grown
                .entry(volume.pool.name.clone())
                .or_default()
                .insert(volume.index, size);
        }
    }

    if grown != input.state.observed.grown_volumes {
        plan.save(StateChange::VolumesGrown(grown));
    }
}

/// How many bytes a volume can still gain by itself.
pub fn reserve(input: DiskInput<'_>, volume: &Volume) -> u64 {
    let reserve = || {
        let has_max_size = |pool: &Pool| pool.volumes.iter().any(|volume| volume.max_size.is_some());
        input.cluster.pools.iter().find(|pool| has_max_size(pool))?;

        let node = input.node(volume.node)?;
        let index = (0..node.pool.volumes.len()).find(|index| render::log_dir(*index) == volume.path)?;
        let max_size = parse_bytes(node.pool.volumes.get(index)?.max_size.as_ref()?)?;

        let is_stuck = |claim: NodeClaim<'_>| claim.failure(input.now).is_some() || claim.shares_file_system(volume);
        (!claim(input, &node, index).is_some_and(is_stuck)).then(|| max_size.saturating_sub(volume.total.0))
    };
    reserve().unwrap_or(0)
}

/// A file system is a little smaller than its PVC, so a small reserve remains at `maxSize`.
pub(crate) fn can_grow(input: &ClusterInput, volume: &Volume) -> bool {
    reserve(input.disks(), volume) > volume.total.0 / 10
}

/// Whether an offline volume has grown since it was full. Kafka uses it again only after a restart.
pub(crate) fn awaits_restart(input: &ClusterInput, node: &Node<'_>) -> bool {
    let has_grown = |index| {
        let full_at = input.offline_full_at(node.id, index)?;
        let grown = input.state.observed.grown_volume(node.pool, index)?;
        Some(grown.at >= full_at && claim(input.disks(), node, index)?.capacity >= parse_bytes(&grown.size)?)
    };
    (0..node.disks.len()).any(|index| has_grown(index) == Some(true))
}

pub fn pool_volumes(input: &ClusterInput) -> Vec<PoolVolume<'_>> {
    let nodes = input.nodes();
    let mut all = Vec::new();
    for pool in &input.cluster.pools {
        for index in 0..pool.volumes.len() {
            let nodes = nodes.iter().filter(|node| node.pool.name == pool.name);
            let claims = nodes.filter_map(|node| claim(input.disks(), node, index)).collect();
            all.push(PoolVolume {
                input,
                pool,
                index,
                claims,
            });
        }
    }
    all
}

/// Whether only other programs fill the volumes that are above the warning level: each is a folder on a larger disk, and
/// all records of the cluster together would stay below that level of its PVC.
pub(crate) fn are_filled_by_others(input: &ClusterInput) -> bool {
    let Some(usage) = input.snapshot.volumes.usage.as_deref() else {
        return false;
    };
    let limit = input.cluster.thresholds.disk_warning_percent;

    let mut filled_by_others = 0;
    for volume in pool_volumes(input) {
        let is_filled_by_others = |claim: &&NodeClaim<'_>| {
            let has_room = usage.data.0 < claim.capacity / 100 * u64::from(limit.unsigned_abs());
            let disk = input.volume_usage(claim.node, volume.index);
            has_room && disk.is_some_and(|disk| disk.percent() >= limit && claim.shares_file_system(disk))
        };
        filled_by_others += volume.claims.iter().filter(is_filled_by_others).count();
    }

    let filling = usage.volumes.iter().filter(|volume| volume.percent() >= limit).count();
    filling > 0 && filling == filled_by_others
}

/// `None` if the PVC has no volume yet, or is going to be replaced.
fn claim<'a>(input: DiskInput<'a>, node: &Node<'_>, index: usize) -> Option<NodeClaim<'a>> {
    let disk = node.disks.get(index).filter(|disk| disk.size.is_some())?;
    let size = input.sizes.get(&disk.claim)?;
    Some(NodeClaim {
        node: node.id,
        name: disk.claim.clone(),
        capacity: parse_bytes(&size.capacity)?,
        size,
    })
}

impl NodeClaim<'_> {
    /// Why the storage provider hasn't enlarged the volume.
    pub fn failure(&self, now: Timestamp) -> Option<String> {
        let hanging = || {
            let since = self.size.unfulfilled_since?;
            (!is_recent(since, RESIZE_TIMEOUT, now)).then(|| {
                let minutes = RESIZE_TIMEOUT.as_mins();
                format!(
                    "it still has {} after {minutes} minutes, and its events say why",
                    self.size.capacity
                )
            })
        };
        self.size.error.clone().or_else(hanging)
    }

    /// Whether the volume is a folder on a much larger disk, as with kind, k3s or NFS. A larger PVC adds no room there.
    pub const fn shares_file_system(&self, usage: &Volume) -> bool {
        usage.total.0 / 2 > self.capacity
    }
}

impl PoolVolume<'_> {
    pub fn path(&self) -> String {
        format!("spec.nodePools[{}].storage.volumes[{}]", self.pool.name, self.index)
    }

    pub fn grown(&self) -> Option<&GrownVolume> {
        self.input.state.observed.grown_volume(self.pool, self.index)
    }

    pub fn size(&self) -> &str {
        let size = self.input.state.observed.volume_size(self.pool, self.index);
        size.unwrap_or_default()
    }

    pub fn bytes(&self) -> u64 {
        parse_bytes(self.size()).unwrap_or_default()
    }

    pub fn max_size(&self) -> Option<&str> {
        self.pool.volumes.get(self.index)?.max_size.as_deref()
    }

    fn next_size(&self) -> Option<String> {
        if let Some(size) = self.withdrawn_size() {
            return Some(size);
        }

        let max_size = self.max_size()?;
        let shortage = self.shortage()?;
        if shortage.capacity >= parse_bytes(max_size)? {
            return None;
        }

        let next = step(shortage.capacity, shortage.daily_growth);
        Some(if next < parse_bytes(max_size)? {
            quantity(next)
        } else {
            max_size.to_owned()
        })
    }

    /// A lower `maxSize` shrinks nothing, but it takes back a step that no volume has made.
    fn withdrawn_size(&self) -> Option<String> {
        let grown = parse_bytes(&self.grown()?.size)?;
        let largest = self.claims.iter().max_by_key(|claim| claim.capacity)?;

        // Kubernetes only lowers a request to a size above the volume's (`ValidatePersistentVolumeClaimUpdate`).
        let max_size = self.max_size().and_then(parse_bytes).unwrap_or_default();
        let lowest = max_size.max(largest.capacity.saturating_add(MIB));
        (lowest < grown && grown == self.bytes()).then(|| quantity(lowest))
    }

    /// Of the volumes that have made the last step and need another one, the one that fills fastest. So a refused PVC
    /// causes no larger request, and doesn't stop the others: with local storage, only its Kubernetes node is out of room.
    pub fn shortage(&self) -> Option<Shortage> {
        let complete = self.claims.iter().filter(|claim| claim.capacity >= self.bytes());
        let shortages = complete.filter_map(|claim| {
            let usage = self.input.volume_usage(claim.node, self.index);
            let usage = usage.filter(|usage| usage.total.0 >= claim.capacity / 100 * FILE_SYSTEM_PERCENT);

            let is_short = usage.is_some_and(|usage| self.is_short(usage)) || self.has_run_full(claim.node);
            let is_shared = || usage.map_or_else(|| self.has_shared_class(), |usage| claim.shares_file_system(usage));
            (is_short && !is_shared()).then(|| Shortage {
                node: claim.node,
                capacity: claim.capacity,
                daily_growth: usage.map_or(0, |usage| usage.growth_in_a_day.0),
            })
        });
        shortages.max_by_key(|shortage| shortage.daily_growth)
    }

    /// Kafka reports no size for an offline volume, so the pool's other volumes of its StorageClass stand in for it.
    fn has_shared_class(&self) -> bool {
        let class = |index: usize| self.pool.volumes.get(index).map(|volume| &volume.storage_class);
        let is_shared = |node: &Node<'_>, index| {
            let usage = self.input.volume_usage(node.id, index)?;
            Some(claim(self.input.disks(), node, index)?.shares_file_system(usage))
        };

        let nodes = self.input.nodes();
        nodes
            .iter()
            .filter(|node| node.pool.name == self.pool.name)
            .any(|node| {
                (0..node.disks.len())
                    .any(|index| class(index) == class(self.index) && is_shared(node, index) == Some(true))
            })
    }

    /// A step can't be undone, so a burst of writes to a nearly empty volume doesn't cause one.
    fn is_short(&self, usage: &Volume) -> bool {
        let warning = self.input.cluster.thresholds.disk_warning_percent;
        let is_full_soon = usage.growth_in_six_hours >= usage.free();
        usage.percent() >= warning || is_full_soon && usage.percent() >= warning / 2
    }

    /// A blocked start and an offline volume are reported until Kafka starts again, so they count for one step only.
    fn has_run_full(&self, node: i32) -> bool {
        let directory = render::log_dir(self.index);
        let mut pods = self.input.snapshot.pods.iter();
        let blocked_at = pods
            .find(|pod| pod.node_id == Some(node))
            .filter(
                |pod| matches!(&pod.start_block, Some(StartBlock::VolumeFull(full)) if full.starts_with(&directory)),
            )
            .and_then(|pod| pod.volume_full_at);

        let full_at = blocked_at.max(self.input.offline_full_at(node, self.index));
        full_at > self.grown().map(|grown| grown.at)
    }
}

/// A step makes room for a day, because some providers allow only four changes in that time.
fn step(size: u64, daily_growth: u64) -> u64 {
    let unit = if size >= LARGE { GIB } else { MIB };
    let more = daily_growth.clamp(size / 4, size);
    size.saturating_add(more).div_ceil(unit).saturating_mul(unit)
}

fn quantity(bytes: u64) -> String {
    let units = [("Ti", 1 << 40), ("Gi", GIB), ("Mi", MIB)];
    match units.into_iter().find(|(_, unit)| bytes.is_multiple_of(*unit)) {
        Some((name, unit)) => format!("{}{name}", bytes / unit),
        None => bytes.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_is_a_day_of_growth_between_a_quarter_and_the_whole_size() {
        for (size, daily_growth, expected) in [
            ("100Gi", "0", "125Gi"),
            ("100Gi", "60Gi", "160Gi"),
            ("512Gi", "9Ti", "1Ti"),
            ("10G", "0", "12Gi"),
            ("1Gi", "0", "1280Mi"),
        ] {
            let next = step(parse_bytes(size).unwrap(), parse_bytes(daily_growth).unwrap());
            assert_eq!(quantity(next), expected);
        }
    }
}
