//! The certificates with which the probe connects: the operator's own for writes, and a client's view of each listener.

use crate::controller::cluster::handle::ClusterHandle;
use jiff::Timestamp;
use productionkafka_decisions::model::{ClientAuth, ClientListener};
use productionkafka_decisions::pki::{self, KeyAlgorithm, Leaf, LeafRequest, Usages};
use productionkafka_kafka_client::connection::tls::{self, Trust};
use productionkafka_kafka_client::probe::client::ProbeClient;
use productionkafka_kafka_client::probe::listener::{AdvertisedListener, ListenerAccess};
use productionkafka_kafka_client::{ClientIdentity, Secret, Transport};
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::Duration;

const WRITE_TIMEOUT: Duration = Duration::from_secs(4);
/// The client certificate is replaced after this time, which is half of its life.
const RENEWAL_SECONDS: i64 = 12 * 60 * 60;
const CERTIFICATE_LIFETIME: Duration = Duration::from_secs(2 * RENEWAL_SECONDS.unsigned_abs());

pub struct Access {
    pub client: ProbeClient,
    /// By name.
    pub listeners: BTreeMap<String, ListenerAccess>,
    pub has_client_certificate: bool,
}

impl Access {
    /// `None` if the operator's certificate can't be used, which the reconciliation reports.
    pub fn of(handle: &ClusterHandle, now: Timestamp) -> Option<Self> {
        let (identity, _) = handle.certs.operator(&handle.cluster)?;
        let transport = Transport::Tls(identity.client_config().ok()?);

        let leaf = client_certificate(handle, now);
        let listeners = checked_listeners(handle).filter_map(|listener| {
            let ca = handle.authorities(listener)?.into_bytes();
            let config = match &leaf {
                Some(leaf) => ClientIdentity {
                    ca,
                    chain: leaf.cert_pem.clone().into_bytes(),
                    key: Secret::new(leaf.key_pem.expose().to_owned()),
                }
                .client_config(),
                None => tls::anonymous(&ca, Trust::Given),
            };
            Some((listener.name.clone(), ListenerAccess::new(config.ok()?)))
        });

        Some(Self {
            client: ProbeClient::new(transport, WRITE_TIMEOUT),
            listeners: listeners.collect(),
            has_client_certificate: leaf.is_some(),
        })
    }

    /// A value that changes whenever the result of [`Self::of`] has to.
    pub fn mark(handle: &ClusterHandle, now: Timestamp) -> u64 {
        let mut hasher = DefaultHasher::new();
        (now.as_second() / RENEWAL_SECONDS).hash(&mut hasher);

        let operator = handle.certs.operator(&handle.cluster);
        operator
            .map(|(identity, serial)| (identity.ca, serial))
            .hash(&mut hasher);
        let signer = handle.certs.clients_ca.signer();
        signer.map(pki::CertificateAuthority::cert_pem).hash(&mut hasher);

        for listener in checked_listeners(handle) {
            (&listener.name, is_mutual(listener), handle.authorities(listener)).hash(&mut hasher);
        }
        hasher.finish()
    }

    /// `None` if the listener isn't checked. Without a certificate, one that asks for it would count a failed login.
    pub fn to_listener(&self, listener: &AdvertisedListener) -> Option<&ListenerAccess> {
        let access = self.listeners.get(&listener.name);
        access.filter(|_| listener.has_sasl || self.has_client_certificate)
    }
}

/// The status tells from the connections to a listener with a security exception whether it's still used, so the probe
/// must have none there. Nor can it judge a certificate whose CA only the clients have.
fn checked_listeners(handle: &ClusterHandle) -> impl Iterator<Item = &ClientListener> {
    handle.cluster.listeners.iter().filter(move |listener| {
        let chain = handle.addresses.without_authority.get(&listener.name);
        listener.is_hardened() && chain.is_none_or(|chain| !chain.public_roots.is_empty())
    })
}

fn is_mutual(listener: &ClientListener) -> bool {
    listener.authentication == ClientAuth::Mtls
}

/// A certificate of the clients CA. Its key never leaves this process, and its principal needs no ACL.
fn client_certificate(handle: &ClusterHandle, now: Timestamp) -> Option<Leaf> {
    if !checked_listeners(handle).any(is_mutual) {
        return None;
    }

    let request = LeafRequest {
        common_name: "productionkafka probe".to_owned(),
        organisation: None,
        dns_names: Vec::new(),
        ip_addresses: Vec::new(),
        usages: Usages::Client,
        algorithm: KeyAlgorithm::default(),
        lifetime: CERTIFICATE_LIFETIME,
    };
    let leaf = pki::issue(handle.certs.clients_ca.signer()?, &request, now);
    leaf.inspect_err(|error| tracing::warn!(%error, "can't issue the probe's client certificate"))
        .ok()
}
