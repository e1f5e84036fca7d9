//! The results of suites, each with its commit. They are kept in the cache folder, outside of Git.

mod history;
pub mod store;

pub use history::{History, Outcome, Record};
