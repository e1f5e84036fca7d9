//! The requests of the probe, which does what clients do: it connects to each listener, and writes and reads through
//! each broker. Each function makes one attempt. The caller decides when, and what a failure means.

pub mod client;
pub mod fault;
pub mod listener;
#[cfg(test)]
mod tests;
