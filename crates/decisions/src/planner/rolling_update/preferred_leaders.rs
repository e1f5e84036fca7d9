//! Restores preferred leaders after a broker's restart, when all replicas are in sync.

use super::blocked::{BlockedReason, BlockedReasons, ShortList};
use super::guards;
use super::index::Index;
use super::input::{LeaderVerdict, PlannerInput};
use jiff::{SignedDuration, Timestamp};

/// Time for clients and followers to connect to new leaders: twice their longest `reconnect.backoff.max.ms` by default.
const RECONNECT_DELAY: SignedDuration = SignedDuration::from_secs(2);

/// Whether an election was a moment ago. A time in the future comes from another clock, and doesn't count.
pub(crate) fn have_just_moved(elected: Option<Timestamp>, now: Timestamp) -> bool {
    elected.is_some_and(|at| (SignedDuration::ZERO..RECONNECT_DELAY).contains(&now.duration_since(at)))
}

/// The partitions that a restarted broker gets first: every tenth of those of applications. Its first requests as a
/// leader are slow, because the JVM loads their code and every client logs in. So only these partitions wait for that.
pub(crate) fn first_few(misplaced: &[(String, i32)]) -> Vec<(String, i32)> {
    let of_applications = misplaced.iter().filter(|(topic, _)| !topic.starts_with("__"));
    of_applications.step_by(10).cloned().collect()
}

/// The reason to wait, if it isn't known yet whether a broker is fit to lead.
pub(crate) fn awaited_verdict(input: &PlannerInput<'_>) -> Option<BlockedReason> {
    let mut nodes = input.nodes.iter();
    let node = nodes.find(|node| node.is_ready() && node.as_leader == LeaderVerdict::Pending)?;
    Some(BlockedReason::WriteUnconfirmed { node: node.id })
}

/// Partitions that aren't led by their preferred leader, unless that one fails the probe, or the reasons why it is too early
/// to check.
pub(crate) fn misplaced(index: &Index<'_>) -> Result<Vec<(String, i32)>, BlockedReasons> {
    let kafka = guards::view(index.input).map_err(BlockedReasons::of)?;

    let mut lagging = ShortList::default();
    for (id, reason) in &index.health {
        if index.input.node(*id).is_none_or(|node| !node.is_stopped) {
            lagging.push(|| reason.to_string());
        }
    }
    if !lagging.is_empty() {
        return Err(BlockedReasons::of(BlockedReason::LeadersWait { partitions: lagging }));
    }

    let nodes = index.input.nodes.iter();
    let failing = nodes.filter(|node| node.fails_probe());
    let failing: Vec<i32> = failing.map(|node| node.id).collect();

    let misplaced = kafka.partitions.iter().filter(|partition| {
        let preferred = partition.replicas.first().filter(|id| !failing.contains(id));
        preferred.is_some_and(|id| partition.leader != Some(*id) && partition.isr.contains(id))
    });
    Ok(misplaced
        .map(|partition| (partition.topic.clone(), partition.partition))
        .collect())
}
