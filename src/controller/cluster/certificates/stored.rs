//! Reads the certificates from their Secrets, and determines which of them would be reissued. It's used by `plan` and must
//! not create or write anything.

use super::annotations::RotationRequests;
use super::bundle::{CertificateInputs, ClusterCertificates, secrets_of};
use super::ca_rotation::{self, PlannedCa};
use super::desired::{DesiredCertificate, Layout, desired_certificates};
use super::keys::StoredLeaf;
use super::{ca, external_ca};
use crate::api::ProductionKafka;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::apply::{self, HashedObject};
use crate::k8s::secrets;
use crate::model::{Cluster, ClusterState, ObservedListeners};
use crate::pki::{CertificateAuthority, IssueReason, LeafDecision, inspect};
use crate::render::ObjectKind;
use jiff::Timestamp;
use std::collections::BTreeMap;

/// Placeholder for the serial number of a certificate that isn't issued yet.
const TO_COME: &str = "to be issued";

/// The stored certificates, and what would change.
pub struct StoredCertificates {
    /// `None`: the CAs would have to be created first. A node certificate that would be reissued has a placeholder as its serial number.
    pub certs: Option<ClusterCertificates>,
    /// The replacement of the cluster CA would begin.
    pub replaces_cluster_ca: bool,
    /// Secrets whose certificate would be reissued, and why.
    pub due: Vec<(String, IssueReason)>,
    /// What would happen to the CAs, as sentences.
    pub authorities: Vec<String>,
}

impl StoredCertificates {
    /// The Secrets that wouldn't change.
    pub fn kept(&self) -> impl Iterator<Item = &HashedObject> {
        let all = self.certs.iter().flat_map(|certs| &certs.secrets);
        all.filter(|desired| {
            desired.kind == ObjectKind::Secret && !self.due.iter().any(|(name, _)| *name == desired.name)
        })
    }
}

/// Returns the CA in an external Secret. `None` if it's unusable, which the status reports.
async fn given_by(
    context: &Context,
    cluster: &Cluster,
    secret: Option<&String>,
) -> Result<Option<CertificateAuthority>, ReconcileError> {
    let Some(secret) = secret else { return Ok(None) };
    Ok(external_ca::read(context, &cluster.names.namespace, secret).await?.ok())
}

/// Reads every Secret with a certificate.
pub async fn read(
    context: &Context,
    resource: &ProductionKafka,
    cluster: &Cluster,
    state: &ClusterState,
    addresses: &ObservedListeners,
) -> Result<StoredCertificates, ReconcileError> {
    let wanted = desired_certificates(cluster, state, addresses);
    let mut leaves = stored_leaves(context, cluster, &wanted, None).await?;
    let mut due = Vec::new();
    if !ca::are_made(context, cluster, state).await? {
        let names = &cluster.names;
        let authorities = [names.cluster_ca(), names.clients_ca(), names.cluster_ca_cert()];
        let all = authorities
            .into_iter()
            .chain(wanted.into_iter().map(|wanted| wanted.secret));
        due.extend(all.map(|secret| (secret, IssueReason::Missing)));
        return Ok(StoredCertificates {
            certs: None,
            replaces_cluster_ca: false,
            due,
            authorities: Vec::new(),
        });
    }
    let (cluster_ca, clients_ca) = ca::both(context, cluster, state, None, &leaves).await?;
    let requests = RotationRequests::of(resource);
    let made_for = CertificateInputs::of(cluster, state, addresses.clone(), requests);
    let mut certs = ClusterCertificates::without_leaves(cluster_ca, clients_ca, made_for);
    for wanted in &wanted {
        let stored = leaves.remove(&wanted.secret);
        let decision = certs.judged(wanted, stored.as_ref(), context.now());
        // No node can run with a certificate that can't be parsed.
        if let Some(stored) = stored.filter(|stored| !stored.serial.is_empty()) {
            certs.take(wanted, stored);
        }
        if let Some(LeafDecision::Issue { reason }) = decision {
            due.push((wanted.secret.clone(), reason));
            let by_time = reason == IssueReason::Expiring;
            if let Some(id) = wanted.node.filter(|_| wanted.layout == Layout::Node) {
                certs.running.replaced(
                    id,
                    TO_COME,
                    by_time,
                    certs.leaves.get(&wanted.secret).map(|leaf| leaf.not_after),
                );
            }
        }
    }
    certs.secrets = secrets_of(cluster, state, &certs);

    let authorities = &cluster.security.authorities;
    let given = futures::future::try_join(
        given_by(context, cluster, authorities.cluster.as_ref()),
        given_by(context, cluster, authorities.clients.as_ref()),
    );
    let (given_cluster, given_clients) = given.await?;
    let of_cluster = PlannedCa {
        stored: &certs.cluster_ca,
        given: given_cluster.as_ref(),
        asked: requests.cluster_ca,
        what: "cluster",
        costs: "every node restarts three times, and applications have to read ca.crt again meanwhile",
    };
    let of_clients = PlannedCa {
        stored: &certs.clients_ca,
        given: given_clients.as_ref(),
        asked: requests.clients_ca,
        what: "clients",
        costs: "nothing restarts, and every mTLS user gets another certificate",
    };
    let replaces_cluster_ca = ca_rotation::would_begin(&of_cluster, context.now());
    let authorities = [of_cluster, of_clients].map(|ca| ca_rotation::planned_rotation(&ca, cluster, context.now()));
    Ok(StoredCertificates {
        authorities: authorities.into_iter().flatten().collect(),
        replaces_cluster_ca,
        certs: Some(certs),
        due,
    })
}

/// Returns the existing certificates, from `known` or read live, by name of their Secret.
pub(crate) async fn stored_leaves(
    context: &Context,
    cluster: &Cluster,
    wanted: &[DesiredCertificate],
    known: Option<&ClusterCertificates>,
) -> Result<BTreeMap<String, StoredLeaf>, ReconcileError> {
    let of = async |wanted: &DesiredCertificate| {
        let leaf = known.and_then(|certs| certs.leaves.get(&wanted.secret)).cloned();
        let leaf = match leaf {
            Some(leaf) => Some(leaf),
            None => read_leaf(context, cluster, wanted).await?,
        };
        Ok(leaf.map(|leaf| (wanted.secret.clone(), leaf)))
    };
    let leaves = apply::run_concurrently(wanted.iter().map(of).collect()).await?;
    Ok(leaves.into_iter().flatten().collect())
}

pub(crate) async fn read_leaf(
    context: &Context,
    cluster: &Cluster,
    wanted: &DesiredCertificate,
) -> Result<Option<StoredLeaf>, ReconcileError> {
    let Some(data) = secrets::read(context, &cluster.names.namespace, &wanted.secret).await? else {
        return Ok(None);
    };
    let (cert, _) = wanted.layout.pem_of(&data);
    // A certificate that can't be parsed is reissued.
    let facts = inspect(cert).ok();
    Ok(Some(StoredLeaf {
        serial: facts.as_ref().map(|facts| facts.serial_hex.clone()).unwrap_or_default(),
        not_after: facts.map_or(Timestamp::UNIX_EPOCH, |facts| facts.not_after),
        data,
    }))
}
