//! The end-to-end suites and benchmarks.

pub mod checkout;
pub mod harness;
pub mod ledger;
pub mod plan;
pub mod results;
pub mod suites;
pub mod witness;
