//! Certificate authorities (CAs) and leaf certificates of a Kafka cluster.
//!
//! Pure, except that keys, serial numbers and salts are random. The clock is always an argument. This module
//! knows nothing of Kubernetes or Kafka listeners: callers specify the names and usages of a certificate.

mod authority;
mod ca_rotation;
pub(crate) mod chain;
mod error;
pub(crate) mod expiry;
mod external_certificate;
pub(crate) mod host_names;
mod inspect;
pub(crate) mod issuers;
pub(crate) mod key_algorithm;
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

pub use crate::secret::SecretPem;
pub use authority::{AuthorityRequest, CertificateAuthority};
pub use ca_rotation::{CaRotation, OtherCa, RotationInput, Step, trusts};
pub use error::PkiError;
pub use external_certificate::problem as own_certificate_problem;
pub use inspect::{CertificateFacts, PublicKeyAlgorithm, Usages, inspect, serial_of};
pub use key_algorithm::KeyAlgorithm;
pub use leaf::{Leaf, LeafRequest, issue};
pub use pkcs12::{key_store, pkcs12, trust_store};
pub use renewal::{ExistingLeaf, IssueReason, LeafDecision, Renewal, decide};
pub use stacked::are_stacked;
pub(crate) use trusted_file::check_trusted_file;
