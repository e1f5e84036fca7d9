//! Returns one certificate of the cluster: the stored one if it can be kept, otherwise a new one.

use super::bundle::ClusterCertificates;
use super::desired::{DesiredCertificate, Layout};
use super::keys::{StoredLeaf, off_thread};
use super::pace::KeyBudget;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::secrets::SecretData;
use crate::pki::{IssueReason, LeafDecision, inspect, issue};
use crate::planner::cluster::node_certificates::{self, PreviousCertificate};
use jiff::Timestamp;
use std::collections::BTreeMap;

/// Returns the certificate and when to check it again. `None` if it can't be issued now.
pub(crate) async fn leaf(
    context: &Context,
    certs: &ClusterCertificates,
    pace: &mut KeyBudget,
    wanted: &DesiredCertificate,
    stored: Option<StoredLeaf>,
) -> Result<Option<(StoredLeaf, Timestamp)>, ReconcileError> {
    let now = context.now();
    let decision = certs.judged(wanted, stored.as_ref(), now);
    let (reason, ca) = match (decision, certs.cluster_ca.signer()) {
        (Some(LeafDecision::Keep { until }), _) => return Ok(stored.map(|stored| (stored, until))),
        (Some(LeafDecision::Issue { reason }), Some(ca)) => (reason, ca),
        _ => {
            let readable = stored.filter(|stored| !stored.serial.is_empty());
            return Ok(readable.map(|stored| (stored, now)));
        }
    };
    if !pace.allows() {
        return Ok(pace.postponed(certs, stored, reason).map(|stored| (stored, now)));
    }
    tracing::info!(secret = %wanted.secret, ?reason, "issuing a certificate");
    let (authority, request) = (ca.clone(), wanted.request_to(ca));
    let made = off_thread(&wanted.secret, move || issue(&authority, &request, now)).await?;
    let facts = inspect(&made.cert_pem).map_err(|source| ReconcileError::Certificate {
        what: wanted.secret.clone(),
        source,
    })?;
    let trusted = certs.trusted(wanted.layout).unwrap_or_default().to_owned();
    let beside = (wanted.layout.trusted().0.to_owned(), trusted);
    let mut data = match wanted.layout {
        Layout::Node | Layout::Server => {
            let key = wanted.layout.keys().0;
            BTreeMap::from([(key.to_owned(), made.keystore_pem().expose().to_owned()), beside])
        }
        Layout::Client => BTreeMap::from([
            ("tls.crt".to_owned(), made.cert_pem),
            ("tls.key".to_owned(), made.key_pem.expose().to_owned()),
            beside,
        ]),
    };
    if let Some(stored) = stored.filter(|_| wanted.layout == Layout::Node) {
        data.extend(former(&stored, reason));
    }
    let stored = StoredLeaf {
        data: SecretData(data),
        serial: facts.serial_hex,
        not_after: facts.not_after,
    };
    Ok(Some((stored, now)))
}

/// The former certificates, including the one that is being replaced.
fn former(stored: &StoredLeaf, reason: IssueReason) -> Option<(String, String)> {
    if stored.serial.is_empty() {
        return None;
    }
    let before = node_certificates::read(stored.data.0.get(node_certificates::FORMER));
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
