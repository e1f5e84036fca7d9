//! Tests of a `ProductionKafka` in the simulation, by subject.

mod adoption;
pub(super) mod capacity;
mod certificates;
mod convergence;
mod deletion_protection;
mod disks;
mod dry_run;
mod first_start;
mod hibernation;
mod kubernetes;
mod listeners;
mod out_of_service;
mod quorum;
mod reassignment;
mod repair;
mod rolling_update;
pub(super) mod security;
mod settings;
mod status;
pub(super) mod tiered_storage;
mod unused_claims;
mod zones;
