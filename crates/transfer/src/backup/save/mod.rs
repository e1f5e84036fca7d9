//! The pod of a `KafkaBackup`. It writes checkpoints in rounds, and keeps fetching between them.
//!
//! Each pod saves its share of the partitions, and notes its progress in an object of its own. The first pod joins
//! those into a checkpoint. Two pods that save the same partition for a while do no harm, because a restore skips
//! overlaps.

mod compaction;
mod draft;
pub(super) mod expiry;
mod follower;
mod history;
mod maintenance;
mod observe;
mod ownership;
mod partitions;
mod progress;
mod retention;
mod round;
mod spool;

#[cfg(test)]
pub(super) use maintenance::{check_partition, expire};
pub use round::run;
