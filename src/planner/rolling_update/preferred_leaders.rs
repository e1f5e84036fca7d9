//! Restores preferred leaders once after a rolling update, when all replicas are in sync.

use super::blocked::{BlockedReason, BlockedReasons, ShortList};
use super::guards;
use super::index::Index;

/// Partitions that aren't led by their preferred leader, or the reasons why it is too early to check.
pub(crate) fn misplaced(index: &Index<'_>) -> Result<Vec<(String, i32)>, BlockedReasons> {
    let kafka = guards::view(index.input).map_err(BlockedReasons::of)?;
    let mut lagging = ShortList::default();
    for reason in index.health.values() {
        lagging.push(|| reason.to_string());
    }
    if !lagging.is_empty() {
        return Err(BlockedReasons::of(BlockedReason::LeadersWait { partitions: lagging }));
    }
    let misplaced = kafka.partitions.iter().filter(|partition| {
        let preferred = partition.replicas.first();
        preferred.is_some_and(|id| partition.leader != Some(*id) && partition.isr.contains(id))
    });
    Ok(misplaced
        .map(|partition| (partition.topic.clone(), partition.partition))
        .collect())
}
