//! Lets Kafka's MirrorMaker 2 copy the records, on Connect workers.
//!
//! The mirror's own positions stay the truth, for both engines and for the mirror of the other cluster. A connector
//! starts at these positions, and they follow it while it runs. Before anything else relies on them, the connector is
//! fenced and they catch up. That needs only this cluster: neither the workers nor the other cluster have to answer.

mod connector;
pub(super) mod fence;
mod offsets;
pub(super) mod verify;

pub use connector::Workers;
pub use fence::{Lease, commit, fence};
#[cfg(test)]
pub use offsets::CopyProgress;
pub use offsets::Offsets;
pub use verify::{Check, Verdict, verify};
