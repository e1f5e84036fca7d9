//! The results of suites, each with a digest of what it has tested. They are kept in the cache folder, outside of Git.

mod history;
mod snapshot;
pub mod store;
mod times;

pub use history::{History, Outcome, Record};
pub use snapshot::Snapshot;
pub use times::Times;
