//! Balances the brokers: first full disks, then replicas, bytes and preferred leaders, from the fullest to the
//! emptiest.
//!
//! Each step reduces the sum of squares of the balanced measure, a later step never undoes an earlier one, and a
//! broker that gives replicas away doesn't get any in the same plan. So carrying out any part of a plan is progress,
//! and repeated planning always ends.
//!
//! There are thousands of steps, so none of them may look at all partitions.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::candidates::{self, CandidateReplica, Candidates, Replicas, Size};
use super::input::Rules;
use super::placement::{BrokerLoad, Placement};

/// What is balanced.
type Measure = fn(&BrokerLoad) -> u64;

/// Brokers that gave or got something, and for each giver the brokers to which nothing can move.
#[derive(Default)]
struct Trade {
    gave: BTreeSet<i32>,
    took: BTreeSet<i32>,
    barren: BTreeMap<i32, BTreeSet<i32>>,
}

pub(crate) fn balance(placement: &mut Placement<'_>, rules: Rules) {
    limit_capacities(placement);
    if relieve_full_brokers(placement) || even_replicas(placement, rules) || even_bytes(placement, rules) {
        return;
    }
    even_leaders(placement, rules);
}

/// Share of its capacity up to which a rebalance fills any broker. By default, that is just below the disk warning.
const COMFORTABLE_PERCENT: u128 = 80;
/// In a fuller cluster, brokers are filled up to this far above the mean.
const ABOVE_MEAN_PERCENT: u128 = 5;

/// Equal bytes would fill small brokers. Moves don't change the mean, so each plan has the same limits.
fn limit_capacities(placement: &mut Placement<'_>) {
    let capacity: u128 = placement
        .open()
        .filter_map(|(_, seat)| seat.capacity)
        .map(u128::from)
        .sum();
    let mean = u128::from(placement.totals().1) * 100 / capacity.max(1);
    let percent = (mean + ABOVE_MEAN_PERCENT).clamp(COMFORTABLE_PERCENT, 100);

    for capacity in placement.seats.values_mut().filter_map(|seat| seat.capacity.as_mut()) {
        *capacity = u64::try_from(u128::from(*capacity) * percent / 100).unwrap_or(*capacity);
    }
}

/// Moves replicas from brokers above their limit to brokers that stay below theirs.
fn relieve_full_brokers(placement: &mut Placement<'_>) -> bool {
    let excess: Measure = |seat| seat.capacity.map_or(0, |limit| seat.bytes.saturating_sub(limit));
    let mut candidates = None;

    trade(placement, excess, 0, |placement, giver, taker| {
        let candidates = candidates.get_or_insert_with(|| candidates::by_broker(placement));
        let size = Size {
            wanted: placement.seats.get(&giver).map_or(0, excess),
            allowed: 1..u64::MAX,
        };
        hand_over(placement, candidates, giver, taker, |replicas, may_go| {
            closest_of_all(replicas, &size, may_go)
        })
    })
}

fn closest_of_all(replicas: &Replicas, size: &Size, may_go: &dyn Fn(usize) -> bool) -> Option<CandidateReplica> {
    [false, true]
        .into_iter()
        .filter_map(|leads| replicas.closest(leads, size, may_go))
        .min()
}

/// Tolerated difference between two brokers.
fn gap(placement: &Placement<'_>, measure: Measure, rules: Rules) -> u64 {
    let brokers = placement.open().count().max(1) as u128;
    let total: u128 = placement.open().map(|(_, seat)| u128::from(measure(seat))).sum();
    let gap = total * u128::from(rules.tolerance_percent) / (100 * brokers);
    u64::try_from(gap).unwrap_or(u64::MAX)
}

/// The giver and the taker with the largest difference above `gap`. Of equal pairs, the one with the lowest ids.
fn pair(placement: &Placement<'_>, measure: Measure, gap: u64, trade: &Trade) -> Option<(i32, i32)> {
    let loads = || placement.open().map(|(id, seat)| (measure(seat), id));
    let mut givers: Vec<(Reverse<u64>, i32)> = loads()
        .filter(|(_, id)| !trade.took.contains(id))
        .map(|(most, id)| (Reverse(most), id))
        .collect();
    let mut takers: Vec<(u64, i32)> = loads().filter(|(_, id)| !trade.gave.contains(id)).collect();
    givers.sort_unstable();
    takers.sort_unstable();

    let mut best: Option<(Reverse<u64>, i32, i32)> = None;
    // Each giver's first possible taker is its best one, and most givers are ruled out by the emptiest taker.
    for (Reverse(most), giver) in givers {
        let pairs = takers
            .iter()
            .map(|(least, taker)| (Reverse(most.saturating_sub(*least)), giver, *taker));
        let barren = trade.barren.get(&giver);
        let mut better = pairs.take_while(|pair| pair.0.0 > gap && best.is_none_or(|best| *pair < best));
        best = better
            .find(|(_, _, taker)| barren.is_none_or(|barren| !barren.contains(taker)))
            .or(best);
    }
    best.map(|(_, giver, taker)| (giver, taker))
}

/// Lets `step` move something from the fullest to the emptiest broker until nothing can move. Returns whether
/// anything moved.
fn trade(
    placement: &mut Placement<'_>,
    measure: Measure,
    gap: u64,
    mut step: impl FnMut(&mut Placement<'_>, i32, i32) -> bool,
) -> bool {
    let mut trade = Trade::default();
    while let Some((giver, taker)) = pair(placement, measure, gap, &trade) {
        if step(placement, giver, taker) {
            trade.gave.insert(giver);
            trade.took.insert(taker);
        } else {
            trade.barren.entry(giver).or_default().insert(taker);
        }
    }
    !trade.gave.is_empty()
}

fn even_replicas(placement: &mut Placement<'_>, rules: Rules) -> bool {
    let replicas: Measure = |seat| seat.replicas;
    let gap = gap(placement, replicas, rules).max(1);
    let mut candidates = None;

    trade(placement, replicas, gap, |placement, giver, taker| {
        let candidates = candidates.get_or_insert_with(|| candidates::by_broker(placement));
        let size = Size {
            wanted: wanted_bytes(placement, giver, taker),
            allowed: 0..u64::MAX,
        };
        hand_over(placement, candidates, giver, taker, |replicas, may_go| {
            let closest = |leads| replicas.closest(leads, &size, may_go);
            closest(false).or_else(|| closest(true))
        })
    })
}

/// The replica size that brings both brokers closest to the mean.
fn wanted_bytes(placement: &Placement<'_>, giver: i32, taker: i32) -> u64 {
    let mean = placement.totals().1 / placement.open().count().max(1) as u64;
    let held = |id| placement.seats.get(&id).map_or(0, |seat: &BrokerLoad| seat.bytes);
    held(giver).saturating_sub(mean).min(mean.saturating_sub(held(taker)))
}

/// Moves bytes only while the numbers of replicas stay within the tolerance, whichever part of the plan is carried out.
fn even_bytes(placement: &mut Placement<'_>, rules: Rules) -> bool {
    let replicas: Measure = |seat| seat.replicas;
    let bytes: Measure = |seat| seat.bytes;
    let tolerated = gap(placement, replicas, rules).max(1);
    let (fewest, most) = bounds(placement);
    let gap = gap(placement, bytes, rules);
    let mut candidates = None;

    trade(placement, bytes, gap, |placement, giver, taker| {
        let load = |id, measure: Measure| placement.seats.get(&id).map_or(0, measure);
        let (low, high) = bounds(placement);
        let taker_replicas = load(taker, replicas) + 1;
        let giver_replicas = load(giver, replicas).saturating_sub(1);
        if high.max(most).max(taker_replicas) - low.min(fewest).min(giver_replicas) > tolerated {
            return false;
        }

        let candidates = candidates.get_or_insert_with(|| candidates::by_broker(placement));
        let difference = load(giver, bytes).saturating_sub(load(taker, bytes));
        let size = Size {
            wanted: difference / 2,
            allowed: 1..difference,
        };
        hand_over(placement, candidates, giver, taker, |replicas, may_go| {
            closest_of_all(replicas, &size, may_go)
        })
    })
}

fn bounds(placement: &Placement<'_>) -> (u64, u64) {
    let counts = || placement.open().map(|(_, seat)| seat.replicas);
    (counts().min().unwrap_or_default(), counts().max().unwrap_or_default())
}

/// Moves the replica that `choose` finds from the giver to the taker. Returns `false` if it finds none.
fn hand_over(
    placement: &mut Placement<'_>,
    candidates: &mut Candidates,
    giver: i32,
    taker: i32,
    choose: impl FnOnce(&Replicas, &dyn Fn(usize) -> bool) -> Option<CandidateReplica>,
) -> bool {
    let Some(replicas) = candidates.get_mut(&giver) else {
        return false;
    };
    let Some(rack) = placement.rack(taker) else {
        return false;
    };

    let slot = |index: usize| placement.slots.get(index);
    let may_enter = |index| slot(index).is_some_and(|slot| placement.may_enter(&slot.to, giver, rack));
    if replicas.is_closed(rack, may_enter) {
        return false;
    }

    let may_go = |index| {
        placement.count();
        slot(index).is_some_and(|slot| {
            !slot.to.contains(&taker)
                && placement.has_room(taker, slot.partition.bytes)
                && placement.has_source(slot.partition)
        }) && may_enter(index)
    };
    let chosen = choose(replicas, &may_go);
    let Some((found, slot)) = chosen.and_then(|found| Some((found, slot(found.index)?))) else {
        return false;
    };

    // The taker gives nothing away in this plan, so its new replica is no candidate.
    replicas.remove(found.leads, slot.partition.bytes, found.index);
    let successor = |id: &i32| if *id == giver { taker } else { *id };
    let to: Vec<i32> = slot.to.iter().map(successor).collect();

    if placement.rack(giver) != Some(rack) {
        for id in &to {
            candidates.entry(*id).and_modify(Replicas::reopen);
        }
    }
    placement.assign(found.index, &to);
    true
}

/// Swaps the preferred leader with another in-sync replica, so no data moves.
fn even_leaders(placement: &mut Placement<'_>, rules: Rules) -> bool {
    let leaders: Measure = |seat| seat.leaders;
    let gap = gap(placement, leaders, rules).max(1);
    let mut successors = None;

    trade(placement, leaders, gap, |placement, giver, taker| {
        let successors = successors.get_or_insert_with(|| candidates::successors(placement));
        // A partition that another broker leads by now stays there: that broker gives nothing away in this plan.
        let leads = |index: &usize| {
            let slot = placement.slots.get(*index);
            slot.is_some_and(|slot| slot.to.first() == Some(&giver))
        };
        let partitions = successors.get_mut(&(giver, taker));
        let Some(index) = partitions.and_then(|partitions| partitions.by_ref().find(leads)) else {
            return false;
        };

        let mut to = placement
            .slots
            .get(index)
            .map(|slot| slot.to.clone())
            .unwrap_or_default();
        if let Some(position) = to.iter().position(|id| *id == taker) {
            to.swap(0, position);
        }
        placement.assign(index, &to);
        true
    })
}
