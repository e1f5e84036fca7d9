//! The operator's planner of reassignments. Only its files are compiled: as a dependency, the whole operator would be
//! optimised once more for the benchmark, which takes minutes. The planner of the last release, which it is compared
//! with, is compiled from its files in the same way.
#![allow(dead_code)]

#[path = "../../../../src/planner/reassignment/balance.rs"]
mod balance;
#[path = "../../../../src/planner/reassignment/drain.rs"]
mod drain;
#[path = "../../../../src/planner/reassignment/input.rs"]
pub mod input;
#[path = "../../../../src/planner/reassignment/load.rs"]
mod load;
#[path = "../../../../src/planner/reassignment/placement.rs"]
mod placement;
#[path = "../../../../src/planner/reassignment/plan.rs"]
pub mod plan;
#[path = "../../../../src/planner/reassignment/replication_factor.rs"]
mod replication_factor;
#[path = "../../../../src/planner/reassignment/score.rs"]
mod score;
#[path = "../../../../src/planner/reassignment/transfers.rs"]
mod transfers;
