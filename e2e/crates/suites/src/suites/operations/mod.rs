//! Changes and faults of a running cluster.

pub mod balance;
pub mod capacity;
pub mod chaos;
pub mod grey_failures;
pub mod incidents;
pub mod out_of_service;
pub mod quorum;
pub mod rolling_updates;
pub mod tiered_storage;
