//! The certificate with which the workers of a group serve their REST API, and with which they and their manager call
//! it. The group's own CA signs nothing else, and no pod gets its key.

use super::secrets::REREAD_INTERVAL;
use crate::controller::cluster::certificates::keys::off_thread;
use crate::controller::context::Context;
use crate::controller::resource::is_older;
use crate::error::ReconcileError;
use crate::k8s::apply::{self, ownership};
use crate::k8s::{request, secrets};
use jiff::Timestamp;
use productionkafka_decisions::model::Cluster;
use productionkafka_decisions::pki::{
    self, AuthorityRequest, CertificateAuthority, ExistingLeaf, LeafDecision, LeafRequest, PkiError, Renewal, Usages,
};
use productionkafka_decisions::render::hash_of;
use productionkafka_decisions::render::pods::workload::Group;
use productionkafka_decisions::render::workers::{STORE, STORE_PASSWORD};
use productionkafka_kafka_client::ClientIdentity;
use productionkafka_kafka_client::secret::{Secret, SecretData, SecretPem};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// The CA is replaced by deleting its Secret.
const CA_LIFETIME: Duration = Duration::from_hours(30 * 365 * 24);

pub struct Certificate {
    pub tls: Arc<rustls::ClientConfig>,
    key: Secret,
    read: Timestamp,
}

impl Certificate {
    /// A mark that changes with the certificate, and with `secrets`. With the private key in it, it doesn't help to guess
    /// a password.
    pub fn credentials(&self, secrets: &str) -> String {
        hash_of(&[self.key.expose(), secrets.as_bytes()].concat())
    }
}

/// The stored certificate, or a new one.
pub async fn certificate(
    context: &Context,
    cluster: &Cluster,
    group: &Group,
    cached: &mut Option<Arc<Certificate>>,
) -> Result<Arc<Certificate>, ReconcileError> {
    let name = group.tls_secret();
    let now = context.now();
    if let Some(known) = cached
        .as_ref()
        .filter(|known| !is_older(Some(known.read), REREAD_INTERVAL, now))
    {
        return Ok(Arc::clone(known));
    }

    let key = secrets::secret_key(&group.namespace, &name);
    let live = request::get(context, &key).await?;
    if let Some(live) = &live {
        ownership::refuse_foreign(&key, live, &group.secret(&name, []).body)?;
    }

    let stored = live
        .as_ref()
        .map_or(SecretData(BTreeMap::new()), |live| SecretData::decoded(&live.data));
    let mut files: BTreeMap<_, _> = stored
        .0
        .iter()
        .map(|(key, text)| (key.clone(), text.clone().into_bytes()))
        .collect();

    let wanted = leaf_request(cluster, group);
    let renew_before = cluster.security.renew_before;
    if let Some(new) = off_thread(&name, move || renewed_secret_files(&stored, &wanted, renew_before, now)).await? {
        apply::unwatched(context, &group.namespace, &group.secret(&name, new.clone()).into()).await?;
        files = new;
    }

    let mut file = |key: &str| files.remove(key).unwrap_or_default();
    let identity = ClientIdentity {
        ca: file("ca.crt"),
        chain: file("tls.crt"),
        key: Secret::new(file("tls.key")),
    };
    let tls = identity
        .client_config()
        .map_err(|error| key.unusable(error.to_string()))?;

    let certificate = Arc::new(Certificate {
        tls,
        key: identity.key,
        read: now,
    });
    Ok(Arc::clone(cached.insert(certificate)))
}

fn leaf_request(cluster: &Cluster, group: &Group) -> LeafRequest {
    LeafRequest {
        common_name: group.name.clone(),
        organisation: None,
        dns_names: vec![group.host("*")],
        ip_addresses: Vec::new(),
        usages: Usages::Both,
        algorithm: cluster.security.key_algorithm,
        lifetime: cluster.security.node_leaf_lifetime,
    }
}

/// The new files of the Secret; `None` if it can stay.
fn renewed_secret_files(
    stored: &SecretData,
    wanted: &LeafRequest,
    before: Duration,
    now: Timestamp,
) -> Result<Option<BTreeMap<String, Vec<u8>>>, PkiError> {
    let text = |key: &str| stored.0.get(key).map_or_default(String::as_str);
    let ca = CertificateAuthority::from_pem(text("ca.crt"), text("ca.key")).or_else(|_missing| {
        let request = AuthorityRequest {
            common_name: format!("{} CA", wanted.common_name),
            organisation: None,
            algorithm: wanted.algorithm,
            lifetime: CA_LIFETIME,
        };
        CertificateAuthority::generate(&request, now)
    })?;

    let key_pem = &SecretPem::new(text("tls.key"));
    let existing = stored.0.contains_key(STORE).then_some(ExistingLeaf {
        cert_pem: text("tls.crt"),
        key_pem,
    });
    let renewal = Renewal {
        before,
        ..Renewal::default()
    };
    if let LeafDecision::Keep { .. } = pki::decide(&ca, existing, wanted, renewal, now) {
        return Ok(None);
    }

    let leaf = pki::issue(&ca, wanted, now)?;
    let store = pki::pkcs12(&leaf, ca.cert_pem(), STORE_PASSWORD)?;
    let files = [
        ("ca.crt", ca.cert_pem().as_bytes()),
        ("ca.key", ca.key_pem().expose().as_bytes()),
        ("tls.crt", leaf.cert_pem.as_bytes()),
        ("tls.key", leaf.key_pem.expose().as_bytes()),
        (STORE, store.expose()),
    ];
    Ok(Some(files.map(|(key, bytes)| (key.to_owned(), bytes.to_vec())).into()))
}
