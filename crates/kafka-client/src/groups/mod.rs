//! Groups of consumers: their coordinators, members and committed offsets, and how far they are behind.

mod consumer_groups;
pub mod coordinators;
pub mod expiry;
pub mod group_descriptions;
pub mod lag;
pub mod lag_query;
mod measurement;
pub mod open_transactions;
mod readers;
mod record_reads;
mod record_sizes;
pub mod search;
mod share_groups;
