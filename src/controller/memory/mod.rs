//! Limits how much of the operator's memory one namespace can use.

pub mod limits;
pub mod over_limit;
pub mod usage;
