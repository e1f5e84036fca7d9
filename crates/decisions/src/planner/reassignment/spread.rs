//! The plan of one rebalance.
//!
//! It is made once and then carried out, because sizes and traffic change all the time: new plans would never end, and
//! could undo an exchange of which only one half has begun.

use super::input::{BrokerState, Goal, Partition, PartitionId, PlannerInput, Rules};
use super::load::{ClusterLoad, Load, PartitionUsage};
use super::placement::Infeasible;
use super::plan::{Move, Plan, plan};
use std::collections::{BTreeMap, BTreeSet};

/// The notes name the most loaded broker if the plan leaves it above this multiple of its fair share.
const NOTEWORTHY_RATIO: f64 = 1.12;

pub struct Spread {
    serving: BTreeSet<i32>,
    pub moves: Vec<Move>,
    pub before: ClusterLoad,
    pub after: ClusterLoad,
    /// Messages about the imbalance that remains, and about traffic that isn't measured.
    pub notes: Vec<String>,
}

/// The target replicas of each partition that moves.
type Targets<'a> = BTreeMap<&'a PartitionId, Vec<i32>>;

impl Spread {
    pub fn plan(input: &PlannerInput) -> Result<Self, Vec<Infeasible>> {
        let moves = plan(input, &Goal::Spread, Rules::default())?.moves;

        let moving = input.partitions.iter();
        let moving = moving.filter(|partition| input.ongoing.contains_key(&partition.id));
        let mut targets: Targets<'_> = moving
            .map(|partition| (&partition.id, input.target(partition)))
            .collect();
        let before = load(input, &targets);

        targets.extend(moves.iter().map(|next| (&next.id, next.to.clone())));
        let after = load(input, &targets);

        Ok(Self {
            serving: serving(input),
            notes: imbalance_notes(input, &targets, &after),
            moves,
            before,
            after,
        })
    }

    /// Whether the plan was made for the brokers that are serving now.
    pub fn fits(&self, input: &PlannerInput) -> bool {
        self.serving == serving(input)
    }

    /// The moves that haven't begun. A partition that somebody else has changed meanwhile is left alone.
    pub fn remaining(&self, input: &PlannerInput) -> Plan {
        let mut remaining = Plan::default();
        for partition in &input.partitions {
            let Some(next) = self
                .move_of(&partition.id)
                .filter(|next| next.from == input.target(partition))
            else {
                continue;
            };

            if partition.isr.is_empty() {
                remaining.held.push(next.id.clone());
            } else {
                remaining.moves.push(Move {
                    bytes: partition.bytes,
                    ..next.clone()
                });
            }
        }

        remaining.moves.sort_by(|left, right| left.id.cmp(&right.id));
        remaining
    }

    /// The largest reduction, in fair shares, of any broker's load that exceeds `ratio` times its fair share.
    pub fn relief(&self, ratio: f64) -> f64 {
        let brokers = self.before.brokers.values().zip(self.after.brokers.values());
        let reliefs = brokers.map(|(before, after)| {
            let relief = |before: f64, after: f64| if before > ratio { before - after } else { 0.0 };
            self.after.measured.highest(before.ratios().zip(after.ratios(), relief))
        });
        reliefs.fold(0.0, f64::max)
    }

    pub fn move_of(&self, id: &PartitionId) -> Option<&Move> {
        self.moves
            .get(self.moves.binary_search_by(|next| next.id.cmp(id)).ok()?)
    }
}

fn serving(input: &PlannerInput) -> BTreeSet<i32> {
    let brokers = input
        .brokers
        .iter()
        .filter(|broker| broker.state == BrokerState::Serving);
    brokers.map(|broker| broker.id).collect()
}

fn usage<'a>(partition: &'a Partition, targets: &'a Targets<'_>) -> PartitionUsage<'a> {
    PartitionUsage::of(partition, targets.get(&partition.id).unwrap_or(&partition.replicas))
}

fn load(input: &PlannerInput, targets: &Targets<'_>) -> ClusterLoad {
    let partitions = input.partitions.iter().map(|partition| usage(partition, targets));
    ClusterLoad::of(&input.brokers, &partitions, input.is_traffic_known)
}

fn imbalance_notes(input: &PlannerInput, targets: &Targets<'_>, after: &ClusterLoad) -> Vec<String> {
    let measured = after.measured;
    let excess = |name: &str, part: fn(Load) -> f64| {
        let brokers = after.brokers.iter();
        let (id, broker) =
            brokers.max_by(|(_, left), (_, right)| part(left.ratios()).total_cmp(&part(right.ratios())))?;
        if part(broker.ratios()) <= NOTEWORTHY_RATIO {
            return None;
        }

        let loads = input.partitions.iter().filter_map(|partition| {
            let usage = usage(partition, targets);
            let position = usage.replicas.iter().position(|replica| replica == id)?;
            let leadership = if position == 0 {
                measured.of_leader(usage)
            } else {
                Load::default()
            };
            Some((&partition.id, part(measured.of_replica(usage) + leadership)))
        });
        let (largest, load) = loads.max_by(|left, right| left.1.total_cmp(&right.1))?;

        Some(format!(
            "broker {id} keeps {:.0} % of a fair share of {name}; {largest} alone has {:.0} %",
            100.0 * part(broker.ratios()),
            100.0 * load / part(broker.fair)
        ))
    };

    let unmeasured = "the traffic is low or not measured yet, so the numbers of replicas and leaders count instead";
    let notes = [
        (!measured.bytes_in && !measured.bytes_out).then(|| unmeasured.to_owned()),
        measured
            .disk
            .then(|| excess("the stored bytes", |load| load.disk))
            .flatten(),
        measured
            .bytes_in
            .then(|| excess("the bytes in", |load| load.bytes_in))
            .flatten(),
        measured
            .bytes_out
            .then(|| excess("the bytes out", |load| load.bytes_out))
            .flatten(),
    ];
    notes.into_iter().flatten().collect()
}
