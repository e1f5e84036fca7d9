//! What the workers of a `KafkaConnect` and of a `KafkaMirror` have in common. The pods of backups and restores use
//! some of it.

pub(super) mod certificate;
mod objects;
mod pods;
mod secrets;

pub use certificate::{Certificate, certificate};
pub use objects::{apply, apply_network_policy, delete, exists, hibernate, scale};
pub use pods::Pods;
pub use secrets::Secrets;
