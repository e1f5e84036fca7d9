//! Which suites run together, and which of them a change touches. Both follow from `table.yaml`.

pub mod changes;
pub mod shards;
mod table;

pub use table::{Row, Table};
