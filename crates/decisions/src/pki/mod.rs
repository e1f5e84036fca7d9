//! Certificate authorities (CAs) and leaf certificates of a Kafka cluster.
//!
//! Pure, except that keys, serial numbers and salts are random. The clock is always an argument. This module
//! knows nothing of Kubernetes or Kafka listeners: callers specify the names and usages of a certificate.

mod authority;
mod ca_rotation;
pub mod chain;
mod error;
pub mod expiry;
mod external_certificate;
pub(crate) mod host_names;
mod inspect;
pub(crate) mod issuers;
mod key_algorithm;
mod keys;
mod leaf;
mod parse;
mod pkcs12;
mod renewal;
mod stacked;
#[cfg(test)]
mod tests;
mod trusted_file;
pub(crate) mod validity;

pub use authority::{AuthorityRequest, CertificateAuthority};
pub use ca_rotation::{CaRotation, OtherCa, RotationInput, Step, trusts};
pub use error::PkiError;
pub use external_certificate::problem as own_certificate_problem;
pub use inspect::{CertificateFacts, Usages, inspect, serial_of};
pub use key_algorithm::PublicKeyAlgorithm;
pub use leaf::{Leaf, LeafRequest, issue};
pub use pkcs12::{key_store, pkcs12, trust_store};
pub use productionkafka_api::KeyAlgorithm;
pub use productionkafka_kafka_client::secret::SecretPem;
pub use renewal::{ExistingLeaf, IssueReason, LeafDecision, Renewal, decide};
pub use stacked::are_stacked;
pub use trusted_file::check_trusted_file;
