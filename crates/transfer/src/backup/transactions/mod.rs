//! Finds a *cut*: for each partition, which records belong to the transactions that were committed at one moment.
//!
//! No set of offsets is such a cut. Markers reach the partitions at different times, and the transactions of several
//! producers overlap in one partition. Nor does a batch name its transaction: before KIP-890, and still with librdkafka,
//! a producer keeps its epoch from one to the next.
//!
//! But `__transaction_state` has each producer's commits in order, with their partitions. So the cut is a place in that
//! log, and a transaction is in it if its `PrepareCommit` comes earlier. A producer's n-th commit in a partition has its
//! n-th marker there, and `alignment` finds out where both counts begin. No clock takes part.
//!
//! `observe` reads a `Window` of the logs from Kafka. The other files are pure.

mod alignment;
mod cut;
mod error;
mod observe;
#[cfg(test)]
mod tests;
mod window;

pub use observe::{Beginning, TRANSACTION_LOG};
