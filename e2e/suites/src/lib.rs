//! The end-to-end suites and benchmarks.

pub mod harness;
pub mod ledger;
pub mod suites;
