//! Certificates of users, signed by the clients CA. They're kept while they're valid, and reissued otherwise.

use crate::controller::cluster::certificates::keys::off_thread;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::model::Cluster;
use crate::pki::{ExistingLeaf, LeafDecision, LeafRequest, Renewal, SecretPem, Usages, decide, issue};
use crate::planner::cluster::certificates::bundle::ClusterCertificates;
use crate::planner::cluster::certificates::keys::algorithm;

/// A user's certificate and its key.
pub struct UserLeaf {
    pub certificate: String,
    pub key: String,
    /// When the certificate must be checked again.
    pub until: jiff::Timestamp,
}

/// Returns the certificate for an mTLS user of this name. `stored` is the one in the user's Secret. It's kept as it is
/// while the clients CA is lost or has expired. `None`: there is no certificate, and none can be issued.
pub async fn user_leaf(
    context: &Context,
    cluster: &Cluster,
    certs: &ClusterCertificates,
    name: &str,
    stored: Option<(String, String)>,
) -> Result<Option<UserLeaf>, ReconcileError> {
    let now = context.now();
    let Some(ca) = certs.clients_ca.valid_signer(now) else {
        return Ok(stored.map(|(certificate, key)| UserLeaf {
            certificate,
            key,
            until: now,
        }));
    };

    let request = LeafRequest {
        common_name: name.to_owned(),
        organisation: None,
        dns_names: Vec::new(),
        ip_addresses: Vec::new(),
        usages: Usages::Client,
        algorithm: algorithm(cluster.security.key_algorithm),
        lifetime: cluster.security.leaf_lifetime,
    };
    let renewal = Renewal {
        before: cluster.security.renew_before,
        ..Renewal::default()
    };
    let judge = |cert_pem: &str, key: &str| {
        let key_pem = &SecretPem::new(key);
        decide(ca, Some(ExistingLeaf { cert_pem, key_pem }), &request, renewal, now)
    };

    if let Some((certificate, key)) = stored
        && let LeafDecision::Keep { until } = judge(&certificate, &key)
    {
        return Ok(Some(UserLeaf {
            certificate,
            key,
            until,
        }));
    }

    let authority = ca.clone();
    let wanted = request.clone();
    let issued = off_thread(name, move || issue(&authority, &wanted, now)).await?;
    let key = issued.key_pem.expose().to_owned();
    let until = match judge(&issued.cert_pem, &key) {
        LeafDecision::Keep { until } => until,
        LeafDecision::Issue { .. } => now,
    };

    Ok(Some(UserLeaf {
        certificate: issued.cert_pem,
        key,
        until,
    }))
}
