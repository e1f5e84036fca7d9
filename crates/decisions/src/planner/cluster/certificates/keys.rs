//! What all certificates of a cluster have in common: keys in Secrets, and a stored certificate.

use jiff::Timestamp;
use productionkafka_kafka_client::secret::SecretData;

/// Organisation in every certificate that the operator issues for nodes and for itself. It's part of the super users'
/// principals, so the certificate of a user can't have it.
pub(crate) const ORGANISATION: &str = "productionkafka";

/// Key of the trusted CAs in the Secrets of clients.
pub(crate) const CA: &str = "ca.crt";

pub(crate) const CLUSTER_CA: &str = "cluster-ca.crt";

pub(crate) const CLIENTS_CA: &str = "clients-ca.crt";

/// A certificate as it's stored in a Secret.
#[derive(Clone, Debug)]
pub struct StoredLeaf {
    pub data: SecretData,
    pub serial: String,
    pub not_after: Timestamp,
}
