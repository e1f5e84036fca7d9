//! What clients see: the results of the probe, and what follows from them for the status, for restarts and for leaders.
//! Whatever measures never acts, so nothing here creates an action.

mod answers;
mod delays;
pub mod interruptions;
pub(crate) mod judgement;
pub mod leaders;
pub mod notices;
pub(crate) mod partitions;
pub mod results;
#[cfg(test)]
mod tests;
