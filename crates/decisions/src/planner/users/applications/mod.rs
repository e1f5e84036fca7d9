//! Finds the applications that can't work although the cluster does: those that keep failing to log in, and those that
//! a quota keeps delaying. Pure. It only reports, and nothing is decided from it.

pub mod activity;
pub mod events;
pub mod findings;
mod sightings;
pub mod source;
#[cfg(test)]
mod tests;
