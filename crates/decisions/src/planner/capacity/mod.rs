//! Compares what a workload needs with what the resource provides, and forecasts when volumes will be full. Each
//! number comes with its arithmetic. The command `capacity`, the condition `CapacitySufficient` and the metrics all
//! use these numbers. Pure; nothing here resizes anything.

mod estimate;
mod fill_history;
pub mod forecast;
pub mod growth;
mod moving_average;
mod projection;
pub mod rates;
pub mod retention;
mod supply;
#[cfg(test)]
mod tests;
pub mod trend;
pub mod units;
mod usage;

pub use estimate::{Estimate, Figure, Unit, estimate, expected_disk_percent};
pub use fill_history::FillHistory;
pub use forecast::Forecast;
pub use supply::Supply;
pub use usage::{TopicSize, Usage, Volume};
