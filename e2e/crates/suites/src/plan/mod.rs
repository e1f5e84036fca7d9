//! Which suites run together, which of them a change touches, and what their results depend on. All of it follows from
//! `table.yaml`.

pub mod changes;
pub mod inputs;
#[cfg(test)]
mod readers;
pub mod shards;
mod table;

pub use table::{Row, Table};
