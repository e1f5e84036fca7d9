//! Chooses each broker's replication throttle: high enough that reassignments finish, and low enough that produce
//! latency and replica lag don't rise.

use super::input::{BrokerState, Partition, PartitionId, PlannerInput};
use super::plan::Move;
use crate::model::time::age::is_recent;
use jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

const MIB: u64 = 1 << 20;
/// All rates are bytes per second.
pub const FIRST_RATE: u64 = 50 * MIB;
const MIN_RATE: u64 = 5 * MIB;
/// The highest throttle if the spec has no `networkThroughput`.
const DEFAULT_CEILING: u64 = 200 * MIB;
/// Kafka enforces a throttle over 11 s, in bursts.
const INTERVAL: SignedDuration = SignedDuration::from_secs(30);
/// A throttle is raised only if the broker uses at least this percentage of it.
const USED_UP_PERCENT: u64 = 80;

/// A reading in which produce requests are slower than the threshold.
#[derive(Clone, Copy)]
pub struct Latency {
    pub read_at: Timestamp,
    /// The p99 covers minutes of requests, so only a rise shows that the current throttle is too high.
    pub has_risen: bool,
}

/// Bytes, or bytes per second, in each direction.
#[derive(Clone, Copy, Default)]
struct Flow {
    sent: u64,
    received: u64,
}

impl Flow {
    fn larger(self) -> u64 {
        self.sent.max(self.received)
    }
}

/// The traffic of each broker, without the backlog that new replicas fetch.
#[derive(Clone, Default)]
pub struct Budgets {
    /// The replication of the moving partitions, which Kafka counts against the throttle.
    moving: BTreeMap<i32, Flow>,
    all: BTreeMap<i32, Flow>,
    network: Option<u64>,
}

impl Budgets {
    pub fn of(input: &PlannerInput, network: Option<u64>) -> Self {
        let mut budgets = Self {
            network,
            ..Self::default()
        };

        for partition in &input.partitions {
            let Some(leader) = partition.likely_leader() else {
                continue;
            };
            let produced = partition.traffic.produced;
            let followers = partition.isr.len().saturating_sub(1) as u64;

            budgets.all.entry(leader).or_default().sent += produced * followers + partition.traffic.consumed;
            for broker in &partition.isr {
                budgets.all.entry(*broker).or_default().received += produced;
            }
            if let Some(ongoing) = input.ongoing.get(&partition.id) {
                budgets.add(partition, &ongoing.adding);
            }
        }
        budgets
    }

    fn add(&mut self, partition: &Partition, adding: &[i32]) {
        if adding.is_empty() {
            return;
        }
        let Some(leader) = partition.likely_leader() else {
            return;
        };
        let produced = partition.traffic.produced;
        let followers = (partition.isr.len() + adding.len()).saturating_sub(1) as u64;

        self.moving.entry(leader).or_default().sent += produced * followers;
        for broker in adding {
            self.moving.entry(*broker).or_default().received += produced;
        }
    }

    /// Adds a move and returns true, unless it would raise the floor of an already copying broker above its ceiling.
    pub fn admit(&mut self, partition: &Partition, next: &Move) -> bool {
        let adding: Vec<i32> = next.adding().collect();
        let mut with_move = self.clone();
        with_move.add(partition, &adding);

        let overloads = |broker: &i32| {
            let floor = with_move.floor(*broker);
            self.moving.contains_key(broker) && floor > self.floor(*broker) && floor > self.ceiling(*broker)
        };
        let is_admitted = !with_move.moving.keys().any(overloads);
        if is_admitted {
            *self = with_move;
        }
        is_admitted
    }

    fn replication(&self, broker: i32) -> u64 {
        self.moving.get(&broker).copied().unwrap_or_default().larger()
    }

    /// The lowest throttle at which new replicas catch up with the producers. It is rounded, so that noise doesn't
    /// change the throttle.
    fn floor(&self, broker: i32) -> u64 {
        (self.replication(broker) * 3 / 2)
            .next_multiple_of(MIN_RATE)
            .max(MIN_RATE)
    }

    fn ceiling(&self, broker: i32) -> u64 {
        let all = self.all.get(&broker).copied().unwrap_or_default().larger();
        let others = all.saturating_sub(self.replication(broker));
        self.network
            .map_or(DEFAULT_CEILING, |network| network.saturating_sub(others) / MIB * MIB)
    }
}

#[derive(Clone)]
struct BrokerThrottle {
    rate: u64,
    /// When the interval began, and what the broker has copied since.
    since: Timestamp,
    copied: Flow,
    /// The number of out-of-sync replicas when the interval began.
    lagging: usize,
}

#[derive(Clone)]
struct CopyProgress {
    source: Option<i32>,
    bytes: u64,
    bytes_left: u64,
}

/// The throttles of one rebalance. After a restart of the operator, they begin at `FIRST_RATE` again.
#[derive(Clone, Default)]
pub struct AdaptiveThrottle {
    brokers: BTreeMap<i32, BrokerThrottle>,
    copies: BTreeMap<(PartitionId, i32), CopyProgress>,
}

impl AdaptiveThrottle {
    /// Counts what the brokers have copied, and changes the throttles whose interval has ended.
    pub fn observe(&mut self, input: &PlannerInput, budgets: &Budgets, slow: &BTreeMap<i32, Latency>, now: Timestamp) {
        self.count_copies(input);
        let lagging = lagging_replicas(input);

        for broker in &input.brokers {
            let lagging = lagging.get(&broker.id).copied().unwrap_or_default();
            let restarted = |rate: u64| BrokerThrottle {
                rate: rate.min(budgets.ceiling(broker.id)).max(MIN_RATE),
                since: now,
                copied: Flow::default(),
                lagging,
            };

            let throttle = self.brokers.entry(broker.id).or_insert_with(|| restarted(FIRST_RATE));
            if is_recent(throttle.since, INTERVAL, now) {
                continue;
            }

            let rate = throttle.rate.max(budgets.floor(broker.id));
            let seconds = now.duration_since(throttle.since).as_secs().unsigned_abs().max(1);
            let used = throttle.copied.larger() / seconds + budgets.replication(broker.id);
            let latency = slow.get(&broker.id);
            let is_slower = latency.is_some_and(|latency| latency.has_risen && latency.read_at >= throttle.since);

            *throttle = if lagging > throttle.lagging || is_slower {
                restarted(rate / 2)
            } else if lagging == 0 && latency.is_none() && used >= rate / 100 * USED_UP_PERCENT {
                restarted(rate + rate / 4)
            } else {
                restarted(throttle.rate)
            };
        }
    }

    pub fn rate(&self, broker: i32, budgets: &Budgets) -> u64 {
        let rate = self.brokers.get(&broker).map_or(FIRST_RATE, |throttle| throttle.rate);
        rate.max(budgets.floor(broker))
    }

    fn count_copies(&mut self, input: &PlannerInput) {
        let copies = input.copies().into_iter().map(|copy| {
            let progress = CopyProgress {
                source: copy.partition.likely_leader(),
                bytes: copy.partition.bytes,
                bytes_left: copy.bytes_left,
            };
            ((copy.partition.id.clone(), copy.broker), progress)
        });
        let before = std::mem::replace(&mut self.copies, copies.collect());

        let keys: BTreeSet<_> = before.keys().chain(self.copies.keys()).collect();
        for key in keys {
            let (source, bytes) = match (before.get(key), self.copies.get(key)) {
                (Some(before), Some(now)) => (now.source, before.bytes_left.saturating_sub(now.bytes_left)),
                (Some(ended), None) => (ended.source, ended.bytes_left),
                (None, Some(begun)) => (begun.source, begun.bytes.saturating_sub(begun.bytes_left)),
                (None, None) => continue,
            };

            if let Some(target) = self.brokers.get_mut(&key.1) {
                target.copied.received += bytes;
            }
            if let Some(source) = source.and_then(|source| self.brokers.get_mut(&source)) {
                source.copied.sent += bytes;
            }
        }
    }
}

/// Counts the out-of-sync replicas on running brokers. Each counts for its own broker and for its leader.
fn lagging_replicas(input: &PlannerInput) -> BTreeMap<i32, usize> {
    let running = input.brokers.iter().filter(|broker| broker.state != BrokerState::Down);
    let running: BTreeSet<i32> = running.map(|broker| broker.id).collect();

    let mut counts = BTreeMap::new();
    for partition in &input.partitions {
        for follower in input.lagging(partition).filter(|broker| running.contains(broker)) {
            for broker in partition.likely_leader().into_iter().chain([follower]) {
                *counts.entry(broker).or_default() += 1;
            }
        }
    }
    counts
}
