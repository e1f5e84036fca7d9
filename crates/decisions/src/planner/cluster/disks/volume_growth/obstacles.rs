//! Says why volumes don't get the room that they need.

use super::sizes::{PoolVolume, pool_volumes};
use crate::model::quantities::{MIB, parse_bytes};
use crate::planner::cluster::cause::{Cause, Notice};
use crate::planner::cluster::input::ClusterInput;

/// Why a volume doesn't get the room that it needs. `notices` has Kubernetes' answers to the operator's requests.
pub fn obstacle(input: &ClusterInput, notices: &[Notice]) -> Option<String> {
    pool_volumes(input)
        .iter()
        .find_map(|volume| obstacle_of(volume, notices))
}

/// A PVC that doesn't get the size that it requests, with or without `maxSize`.
pub(crate) fn failed_resize(input: &ClusterInput, notices: &[Notice]) -> Option<Notice> {
    let message = pool_volumes(input)
        .iter()
        .find_map(|volume| resize_failure(volume, notices))?;
    Some(Cause::VolumeCannotGrow.with(message))
}

/// What to do about full volumes.
pub fn remedy(input: &ClusterInput, notices: &[Notice]) -> String {
    let shared = || pool_volumes(input).iter().find_map(full_shared_file_system);
    obstacle(input, notices)
        .or_else(shared)
        .unwrap_or_else(|| "raise their size, shorten retention or add brokers".to_owned())
}

fn resize_failure(volume: &PoolVolume<'_>, notices: &[Notice]) -> Option<String> {
    // A request that was taken back stays 1 MiB above the volume's size.
    let mut short = volume
        .claims
        .iter()
        .filter(|claim| claim.capacity.saturating_add(MIB) < volume.bytes());
    let field = if volume.grown().is_some_and(|grown| grown.size == volume.size()) {
        "maxSize"
    } else {
        "size"
    };

    short.find_map(|claim| {
        let is_rejected = claim.size.requested < volume.bytes();
        let rejection = notices
            .iter()
            .find(|notice| is_rejected && notice.object.as_ref() == Some(&claim.name));
        let cause = claim
            .failure(volume.input.now)
            .or_else(|| Some(rejection?.message.clone()))?;
        Some(format!(
            "PVC {} can't grow to {}; fix the cause, or lower {}.{field} to take the request back: {cause}",
            claim.name,
            volume.size(),
            volume.path()
        ))
    })
}

fn full_shared_file_system(volume: &PoolVolume<'_>) -> Option<String> {
    volume.claims.iter().find_map(|claim| {
        let usage = volume.input.volume_usage(claim.node, volume.index)?;
        let is_full = usage.percent() >= volume.input.cluster.thresholds.disk_critical_percent;
        (is_full && claim.shares_file_system(usage)).then(|| {
            format!(
                "PVC {} has {}, but is on a file system of {} that others may fill too: make room there, because \
                     a larger size adds none",
                claim.name, claim.size.capacity, usage.total
            )
        })
    })
}

fn obstacle_of(volume: &PoolVolume<'_>, notices: &[Notice]) -> Option<String> {
    if let Some(failure) = resize_failure(volume, notices) {
        return Some(failure);
    }

    let max_size = volume.max_size()?;
    let shortage = volume.shortage()?;
    (shortage.capacity >= parse_bytes(max_size)?).then(|| {
        format!(
            "the volume of broker {} has reached {}.maxSize, {max_size}: raise it, shorten retention or add brokers",
            shortage.node,
            volume.path()
        )
    })
}
