//! All certificates of a cluster, and the CAs that it trusts.

use super::annotations::RotationRequests;
use super::ca::{CaRole, StoredCa};
use super::desired::{DesiredCertificate, Layout};
use super::keys::StoredLeaf;
use crate::model::{Cluster, ClusterState, Node, ObservedListeners, Roles};
use crate::pki::{ExistingLeaf, IssueReason, LeafDecision, Renewal, SecretPem, decide, trusts};
use crate::planner::cluster::certificates::node_certificates::{self, NodeCertificates};
use crate::planner::cluster::snapshot::objects::KubernetesView;
use crate::render;
use crate::render::DesiredObject;
use jiff::Timestamp;
use productionkafka_kafka_client::connection::tls::ClientIdentity;
use productionkafka_kafka_client::secret::Secret;
use std::collections::BTreeMap;

/// What the certificates were issued for. The names in a node's certificate depend on its roles.
#[derive(Clone, Debug)]
pub struct CertificateInputs {
    pub(crate) cluster: Cluster,
    nodes: Vec<(i32, Roles)>,
    addresses: ObservedListeners,
    pub(crate) requests: RotationRequests,
}

impl CertificateInputs {
    pub fn of(
        cluster: &Cluster,
        state: &ClusterState,
        addresses: ObservedListeners,
        requests: RotationRequests,
    ) -> Self {
        Self {
            cluster: cluster.clone(),
            nodes: nodes(cluster, state),
            addresses,
            requests,
        }
    }
}

/// All certificates of a cluster, and the CAs that it trusts.
#[derive(Clone, Debug)]
pub struct ClusterCertificates {
    pub cluster_ca: StoredCa,
    pub clients_ca: StoredCa,
    /// Certificates by name of their Secret.
    pub leaves: BTreeMap<String, StoredLeaf>,
    /// Certificates that nodes use among themselves.
    pub running: NodeCertificates,
    /// Serial number of the certificate that each broker should serve to clients.
    pub servers: BTreeMap<i32, String>,
    /// When the certificate expires that a Secret had before its present one. A broker serves it until it reloads.
    pub replaced_ends: BTreeMap<String, Timestamp>,
    /// What CA rotations wait for, as sentences.
    pub replacing: Vec<String>,
    /// Problems with CAs that come from external Secrets. What was read from them before stays in use.
    pub external_ca_problems: Vec<String>,
    /// One CA has signed the other, or they share a key.
    pub are_stacked: bool,
    /// When the next certificate must be checked.
    pub(crate) next: Option<Timestamp>,
    /// Number of certificates that later reconciliations create.
    pub missing: usize,
    pub(crate) made_for: CertificateInputs,
}

/// The Secrets with all certificates, those of the CAs first.
pub fn secrets_of(cluster: &Cluster, state: &ClusterState, certs: &ClusterCertificates) -> Vec<DesiredObject> {
    let names = &cluster.names;
    let mut secrets = Vec::new();

    for role in CaRole::BOTH {
        secrets.extend(role.secret_of(names, certs.ca(role)));
    }
    if let Some(public) = certs.cluster_ca.public() {
        let public = BTreeMap::from([("ca.crt".to_owned(), public.to_owned())]);
        secrets.push(render::cluster_ca_cert_secret(cluster, &public));
    }

    let data_of = |name: &str| certs.leaves.get(name).map(|leaf| &leaf.data.0);
    if let Some(data) = data_of(&names.operator_tls()) {
        secrets.push(render::operator_tls_secret(cluster, data));
    }
    if let Some(data) = data_of(&names.acl_sync_tls()) {
        secrets.push(render::acl_sync_tls_secret(cluster, data));
    }

    for node in cluster.nodes(state) {
        for name in [&node.names.tls_secret, &node.names.server_tls_secret] {
            if let Some(data) = data_of(name) {
                secrets.push(render::node_tls_secret(cluster, &node, name, data));
            }
        }
    }

    secrets
}

pub(crate) fn nodes(cluster: &Cluster, state: &ClusterState) -> Vec<(i32, Roles)> {
    let nodes = cluster.nodes(state);
    nodes.iter().map(|node| (node.id, node.roles)).collect()
}

impl ClusterCertificates {
    pub fn without_leaves(cluster_ca: StoredCa, clients_ca: StoredCa, made_for: CertificateInputs) -> Self {
        Self {
            cluster_ca,
            clients_ca,
            leaves: BTreeMap::new(),
            running: NodeCertificates {
                renew_before: made_for.cluster.security.renew_before,
                ..NodeCertificates::default()
            },
            servers: BTreeMap::new(),
            replaced_ends: BTreeMap::new(),
            replacing: Vec::new(),
            external_ca_problems: Vec::new(),
            are_stacked: false,
            next: None,
            missing: 0,
            made_for,
        }
    }

    /// The certificates as their Secrets have them. `None` unless all of them are there.
    pub fn with_stored(&self, wanted: &[DesiredCertificate], stored: &BTreeMap<String, StoredLeaf>) -> Option<Self> {
        let mut certs = self.clone();
        for wanted in wanted {
            let leaf = stored.get(&wanted.secret).filter(|leaf| !leaf.serial.is_empty())?;
            certs.insert(wanted, leaf.clone());
        }
        Some(certs)
    }

    pub fn ca(&self, role: CaRole) -> &StoredCa {
        role.choose(&self.cluster_ca, &self.clients_ca)
    }

    /// The CAs that are stored with a certificate of this kind, for its user to trust.
    pub(crate) fn trusted(&self, layout: Layout) -> Option<&str> {
        let (_, is_clients_ca) = layout.trusted();
        let ca = if is_clients_ca {
            &self.clients_ca
        } else {
            &self.cluster_ca
        };
        ca.trusted()
    }

    /// Whether a stored certificate can be kept. `None` without a CA that can sign.
    pub(crate) fn renewal(
        &self,
        wanted: &DesiredCertificate,
        stored: Option<&StoredLeaf>,
        now: Timestamp,
    ) -> Option<LeafDecision> {
        let security = &self.made_for.cluster.security;
        let requests = &self.made_for.requests;
        let ca = self.cluster_ca.valid_signer(now)?;
        let trusted = self.trusted(wanted.layout)?;

        let parts = stored.map(|stored| {
            let (cert, key) = wanted.layout.pem_of(&stored.data);
            (cert, SecretPem::new(key))
        });
        let existing = parts
            .as_ref()
            .map(|(cert_pem, key_pem)| ExistingLeaf { cert_pem, key_pem });

        let is_node_certificate = wanted.layout == Layout::Node;
        let renewal = Renewal {
            before: security.renew_before,
            in_the_middle: is_node_certificate,
            asked: if is_node_certificate {
                requests.node_certificates
            } else {
                requests.certificates
            },
        };
        let decision = decide(ca, existing, &wanted.request_to(ca), renewal, now);

        // A change of the trusted CAs gets a new certificate too, so that a node that serves it has also read the new
        // CAs.
        let stored_trust = stored.and_then(|stored| stored.data.0.get(wanted.layout.trusted().0));
        let has_trust_changed = stored_trust.is_none_or(|pem| trusts(pem) != trusts(trusted));
        Some(match decision {
            LeafDecision::Keep { .. } if has_trust_changed => LeafDecision::Issue {
                reason: IssueReason::TrustChanged,
            },
            decision => decision,
        })
    }

    pub fn check_at(&mut self, time: Option<Timestamp>) {
        self.next = self.next.into_iter().chain(time).min();
    }

    pub fn insert(&mut self, wanted: &DesiredCertificate, leaf: StoredLeaf) {
        match (wanted.node, wanted.layout) {
            (Some(id), Layout::Node) => {
                self.running.serials.insert(id, leaf.serial.clone());
                // A former certificate that isn't known may expire at any time, so a node that runs with one is restarted.
                let formers = node_certificates::read(leaf.data.0.get(node_certificates::FORMER));
                self.running.formers.insert(id, formers.unwrap_or_default());
            }
            (Some(id), _) => {
                self.servers.insert(id, leaf.serial.clone());
            }
            (None, _) => {}
        }

        self.leaves.insert(wanted.secret.clone(), leaf);
    }

    /// Serial number of the certificate that a broker should serve to clients, and when it was issued.
    pub fn shown_by(&self, node: &Node<'_>) -> Option<(&str, Option<Timestamp>)> {
        let leaf = self.leaves.get(&node.names.server_tls_secret)?;
        let issued = leaf.not_after.checked_sub(self.made_for.cluster.security.leaf_lifetime);
        Some((&leaf.serial, issued.ok()))
    }

    /// The certificate that the operator uses for Kafka, and its serial number.
    pub fn operator(&self, cluster: &Cluster) -> Option<(ClientIdentity, String)> {
        let leaf = self.leaves.get(&cluster.names.operator_tls())?;
        let text = |key: &str| leaf.data.0.get(key).cloned().unwrap_or_default();
        let certificate = ClientIdentity {
            ca: self.cluster_ca.trusted()?.as_bytes().to_vec(),
            chain: text("tls.crt").into_bytes(),
            key: Secret::new(text("tls.key")),
        };
        Some((certificate, leaf.serial.clone()))
    }

    /// Whether this is complete, was issued for this input, and has nothing that must be checked yet.
    pub fn is_current(
        &self,
        KubernetesView {
            cluster, state, now, ..
        }: KubernetesView<'_>,
        addresses: &ObservedListeners,
        requests: &RotationRequests,
    ) -> bool {
        let made_for = &self.made_for;
        self.missing == 0
            && self.next.is_some_and(|next| now < next)
            && self.ca_problems().is_empty()
            && !self.is_changing()
            && made_for.requests == *requests
            && made_for.cluster == *cluster
            && made_for.nodes == nodes(cluster, state)
            && made_for.addresses == *addresses
    }

    /// Whether a CA rotation is in progress.
    pub fn is_changing(&self) -> bool {
        self.cluster_ca.is_changing() || self.clients_ca.is_changing()
    }

    /// Problems with the CAs, and what to do about them.
    pub fn ca_problems(&self) -> Vec<&str> {
        [&self.cluster_ca, &self.clients_ca]
            .into_iter()
            .filter_map(StoredCa::loss)
            .collect()
    }
}
