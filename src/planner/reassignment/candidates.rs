//! What each broker may give away during balancing: its replicas, sorted by size, and its preferred leaderships. A plan
//! has thousands of steps, and each finds what fits best without comparing all partitions.

use super::placement::Placement;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// Replicas of one broker. A replica is the index of its partition in the placement.
pub(super) struct Replicas {
    /// By whether the broker is the preferred leader, then by size, then by partition.
    rising: BTreeSet<(bool, u64, usize)>,
    /// The same, largest first.
    falling: BTreeSet<(bool, Reverse<u64>, usize)>,
    /// Racks that none of the replicas may enter.
    closed: BTreeSet<usize>,
}

/// The size that a replica should have.
pub(super) struct Size {
    pub wanted: u64,
    pub allowed: Range<u64>,
}

/// A replica that was found, with the difference between its size and the wanted one. The smaller is the better one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct CandidateReplica {
    pub difference: u64,
    pub leads: bool,
    pub index: usize,
}

impl Replicas {
    fn new(all: &[(bool, u64, usize)]) -> Self {
        Self {
            rising: all.iter().copied().collect(),
            falling: all
                .iter()
                .map(|(leads, bytes, index)| (*leads, Reverse(*bytes), *index))
                .collect(),
            closed: BTreeSet::new(),
        }
    }

    /// Whether none of the replicas `may_enter` this rack. The answer is remembered, so that they aren't all compared
    /// again for each broker in the rack.
    pub fn is_closed(&mut self, rack: usize, may_enter: impl Fn(usize) -> bool) -> bool {
        if !self.closed.contains(&rack) && !self.rising.iter().any(|(_, _, index)| may_enter(*index)) {
            self.closed.insert(rack);
        }
        self.closed.contains(&rack)
    }

    /// Forgets which racks are closed, because another replica of one of the partitions is in another rack now.
    pub fn reopen(&mut self) {
        self.closed.clear();
    }

    pub fn remove(&mut self, leads: bool, bytes: u64, index: usize) {
        self.rising.remove(&(leads, bytes, index));
        self.falling.remove(&(leads, Reverse(bytes), index));
    }

    /// The replica that is closest to the wanted size, of those that `may_go`. Only those are compared that are or
    /// aren't preferred leaders.
    pub fn closest(&self, leads: bool, size: &Size, may_go: impl Fn(usize) -> bool) -> Option<CandidateReplica> {
        let found = |bytes: u64, index: usize| CandidateReplica {
            difference: bytes.abs_diff(size.wanted),
            leads,
            index,
        };

        let smaller = self.falling.range((leads, Reverse(size.wanted), 0)..);
        let smaller = smaller
            .take_while(|(led, Reverse(bytes), _)| *led == leads && *bytes >= size.allowed.start)
            .filter(|(_, Reverse(bytes), _)| *bytes < size.allowed.end)
            .map(|(_, Reverse(bytes), index)| found(*bytes, *index))
            .find(|found| may_go(found.index));

        let limit = smaller.map_or(u64::MAX, |found| found.difference);
        let larger = self.rising.range((leads, size.wanted.saturating_add(1), 0)..);
        let larger = larger
            .take_while(|(led, bytes, _)| *led == leads && *bytes < size.allowed.end)
            .map(|(_, bytes, index)| found(*bytes, *index))
            .take_while(|found| found.difference <= limit)
            .find(|found| may_go(found.index));

        smaller.into_iter().chain(larger).min()
    }
}

/// The replicas of each open broker.
pub(super) type Candidates = BTreeMap<i32, Replicas>;

/// All replicas, except those of partitions that are being reassigned.
pub(super) fn by_broker(placement: &Placement<'_>) -> Candidates {
    let mut by_broker: BTreeMap<i32, Vec<(bool, u64, usize)>> =
        placement.open().map(|(id, _)| (id, Vec::new())).collect();
    for (index, slot) in placement.slots.iter().enumerate().filter(|(_, slot)| !slot.ongoing) {
        for (position, id) in slot.to.iter().enumerate() {
            if let Some(replicas) = by_broker.get_mut(id) {
                replicas.push((position == 0, slot.partition.bytes, index));
            }
        }
    }

    by_broker
        .into_iter()
        .map(|(id, replicas)| (id, Replicas::new(&replicas)))
        .collect()
}

/// Partitions whose preferred leadership one broker can pass to another: to an in-sync replica, so no data moves.
pub(super) type Successors = BTreeMap<(i32, i32), std::vec::IntoIter<usize>>;

pub(super) fn successors(placement: &Placement<'_>) -> Successors {
    let mut by_pair: BTreeMap<(i32, i32), Vec<usize>> = BTreeMap::new();
    for (index, slot) in placement.slots.iter().enumerate().filter(|(_, slot)| !slot.ongoing) {
        let Some((leader, others)) = slot.to.split_first() else {
            continue;
        };
        for id in others.iter().filter(|id| slot.partition.isr.contains(id)) {
            by_pair.entry((*leader, *id)).or_default().push(index);
        }
    }

    by_pair
        .into_iter()
        .map(|(pair, slots)| (pair, slots.into_iter()))
        .collect()
}
