//! Decides whether one certificate of the cluster is kept or issued again.

use super::bundle::ClusterCertificates;
use super::desired::{DesiredCertificate, Layout};
use super::keys::StoredLeaf;
use crate::pki::{CertificateAuthority, IssueReason, Leaf, LeafDecision, LeafRequest, PkiError, inspect};
use crate::planner::cluster::certificates::node_certificates;
use crate::planner::cluster::certificates::node_certificates::PreviousCertificate;
use jiff::Timestamp;
use productionkafka_kafka_client::secret::SecretData;
use std::collections::BTreeMap;

pub enum LeafAction {
    Keep {
        until: Timestamp,
    },
    /// There is no usable certificate, and the CA is lost or has expired.
    Skip,
    Issue(Box<Issuance>),
}

pub struct Issuance {
    pub ca: CertificateAuthority,
    pub request: LeafRequest,
    pub reason: IssueReason,
    /// The present certificate can be used meanwhile. Not during a CA rotation: a node with it may not trust the next
    /// CA yet.
    pub can_wait: bool,
}

pub fn plan_leaf(
    certs: &ClusterCertificates,
    wanted: &DesiredCertificate,
    stored: Option<&StoredLeaf>,
    now: Timestamp,
) -> LeafAction {
    use IssueReason::{AlgorithmChanged, Expiring, Requested};

    match (certs.renewal(wanted, stored, now), certs.cluster_ca.signer()) {
        (Some(LeafDecision::Keep { until }), _) => LeafAction::Keep { until },
        (Some(LeafDecision::Issue { reason }), Some(ca)) => LeafAction::Issue(Box::new(Issuance {
            ca: ca.clone(),
            request: wanted.request_to(ca),
            reason,
            can_wait: matches!(reason, Expiring | Requested | AlgorithmChanged) && !certs.is_changing(),
        })),
        _ if stored.is_some_and(|stored| !stored.serial.is_empty()) => LeafAction::Keep { until: now },
        _ => LeafAction::Skip,
    }
}

/// A certificate that can't be parsed has no serial number, and is issued again.
pub fn parse_leaf(layout: Layout, data: SecretData) -> StoredLeaf {
    let facts = inspect(layout.pem_of(&data).0).ok();
    StoredLeaf {
        not_after: facts.as_ref().map_or(Timestamp::UNIX_EPOCH, |facts| facts.not_after),
        serial: facts.map_or_default(|facts| facts.serial_hex),
        data,
    }
}

/// The Secret of a new certificate, which replaces the `stored` one.
pub fn issued_leaf(
    certs: &ClusterCertificates,
    wanted: &DesiredCertificate,
    made: Leaf,
    stored: Option<&StoredLeaf>,
    reason: IssueReason,
) -> Result<StoredLeaf, PkiError> {
    let facts = inspect(&made.cert_pem)?;
    let trusted = certs.trusted(wanted.layout).unwrap_or_default().to_owned();
    let trust_entry = (wanted.layout.trusted().0.to_owned(), trusted);

    let mut data = match wanted.layout {
        Layout::Node | Layout::Server => {
            let key = wanted.layout.keys().0;
            BTreeMap::from([(key.to_owned(), made.keystore_pem().expose().to_owned()), trust_entry])
        }
        Layout::Client => BTreeMap::from([
            ("tls.crt".to_owned(), made.cert_pem),
            ("tls.key".to_owned(), made.key_pem.expose().to_owned()),
            trust_entry,
        ]),
    };

    if wanted.layout == Layout::Node
        && let Some(stored) = stored
    {
        data.extend(former(stored, reason));
    }

    Ok(StoredLeaf {
        data: SecretData(data),
        serial: facts.serial_hex,
        not_after: facts.not_after,
    })
}

/// The former certificates, including the one that is being replaced.
fn former(stored: &StoredLeaf, reason: IssueReason) -> Option<(String, String)> {
    if stored.serial.is_empty() {
        return None;
    }

    let before = node_certificates::read(stored.data.0.get(node_certificates::FORMER)).unwrap_or_default();
    let last = PreviousCertificate {
        serial: stored.serial.clone(),
        not_after: stored.not_after,
        tolerated: reason == IssueReason::Expiring,
    };

    Some((
        node_certificates::FORMER.to_owned(),
        node_certificates::write(&node_certificates::succeeded(&before, last)),
    ))
}
