//! Lets the planner rebalance a generated cluster.

use crate::clusters::{Cluster, Partition};
use crate::planner::input::{self, Broker, BrokerState, Goal, PartitionId, PlannerInput, Rules};
use crate::planner::plan::{Plan, plan};
use anyhow::{Result, anyhow};

/// How full the disks are on average.
const DISK_USAGE: f64 = 0.4;

pub fn planner_input(cluster: &Cluster) -> PlannerInput {
    let broker = |number: usize| Broker {
        id: id(number),
        rack: Some((number % cluster.shape.racks).to_string()),
        state: BrokerState::Serving,
        capacity_bytes: Some(whole(cluster.fair_share(number).disk / DISK_USAGE)),
    };
    let partition = |(number, partition): (usize, &Partition)| input::Partition {
        id: PartitionId {
            topic: String::new(),
            partition: id(number),
        },
        replicas: partition.replicas.iter().copied().map(id).collect(),
        isr: partition.replicas.iter().copied().map(id).collect(),
        bytes: whole(partition.bytes),
        #[cfg(not(feature = "released"))]
        traffic: input::Traffic {
            produced: whole(partition.produced),
            consumed: whole(partition.consumed),
        },
    };

    PlannerInput {
        brokers: (0..cluster.shape.brokers).map(broker).collect(),
        partitions: cluster.partitions.iter().enumerate().map(partition).collect(),
        #[cfg(not(feature = "released"))]
        is_traffic_known: true,
        ..PlannerInput::default()
    }
}

pub fn spread(input: &PlannerInput) -> Result<Plan> {
    plan(input, &Goal::Spread, Rules::default()).map_err(|findings| anyhow!("{findings:?}"))
}

/// Carries out a plan, and returns the bytes that it copies.
pub fn carry_out(cluster: &mut Cluster, plan: &Plan) -> Result<f64> {
    let mut copied = 0.0;
    for next in &plan.moves {
        let partition = cluster.partitions.get_mut(usize::try_from(next.id.partition)?);
        let partition = partition.ok_or_else(|| anyhow!("there is no partition {}", next.id))?;

        copied += next.adding().map(|_| partition.bytes).sum::<f64>();
        partition.replicas = next.to.iter().map(|id| id.unsigned_abs() as usize).collect();
    }
    Ok(copied)
}

/// Carries out plans until one is empty. Returns the bytes that each has copied.
pub fn until_balanced(cluster: &mut Cluster) -> Result<Vec<f64>> {
    let mut copied = Vec::new();
    loop {
        let plan = spread(&planner_input(cluster))?;
        if plan.is_empty() {
            return Ok(copied);
        }
        copied.push(carry_out(cluster, &plan)?);
    }
}

fn id(number: usize) -> i32 {
    i32::try_from(number).unwrap_or(i32::MAX)
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "positive, and below 2⁶⁴"
)]
fn whole(bytes: f64) -> u64 {
    bytes as u64
}
