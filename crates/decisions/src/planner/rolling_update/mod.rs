//! Decides which Kafka pods may be restarted now, and why others must wait. Pure: [`plan`] turns the observed facts
//! into one decision with its reason, and into the state to save before the decision is carried out.
//!
//! The caller must:
//! - list the pods live, and ask Kafka after that, before it acts;
//! - save the state with the resourceVersion that it read, so that a concurrent write fails;
//! - dry-run the creation of the replacement pod, and report a rejection to the planner;
//! - delete exactly the pods that the decision names, by uid.
//!
//! Repeating a decision is harmless.
//!
//! | phase            | meaning                               | ends when                                             |
//! |------------------|---------------------------------------|-------------------------------------------------------|
//! | Settled          | every pod runs what it should         | a restart is due                                      |
//! | Waiting          | restarts are due but blocked          | all guards pass                                       |
//! | Rolling          | pods are being replaced               | the new pods are ready, in sync, and caught-up voters |
//! | Halted           | a replaced pod doesn't become ready   | it becomes ready, or the resource changes             |
//! | Paused           | restarts are paused in the resource   | the pause is removed                                  |
//! | RestoringLeaders | preferred leaders are being restored  | Kafka has elected them, once after each restart       |

mod batches;
mod blocked;
mod canary;
mod decision;
mod dns_caches;
mod guards;
mod index;
mod input;
mod partition_availability;
mod plan;
mod preferred_leaders;
mod progress;
mod repair;
mod restart_reasons;
mod simulate;
mod state;

pub use blocked::{BlockedReason, BlockedReasons, ShortList};
pub use decision::{Decision, PodToRestart, Restart, node_list};
pub use guards::VIEW_BOUND;
pub use input::{
    Broker, Disks, KafkaView, LeaderVerdict, Node, Partition, Phase, PlannerInput, Pod, PodRequest, Policy, Quorum,
    Recovery, RemoteReadProblem, RestartReason, SingleReplica, Software, Voter,
};
pub use plan::plan;
pub use restart_reasons::POD_START_TIMEOUT;
pub use simulate::{BlockedStep, SimulatedUpdate, simulate, unseen};
pub use state::{Batch, State};

#[cfg(test)]
mod tests;
