//! The listeners of a cluster: their ports and addresses, and how they change while clients use them.

pub(super) mod client_listener;
pub mod listener_changes;
pub(super) mod observed_listeners;
pub mod ports;
pub mod signing_keys;
