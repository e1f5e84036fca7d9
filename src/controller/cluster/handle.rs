//! What the reconciliation of users and topics and the fencing poll know of a cluster, taken from the cluster's own
//! last reconciliation.

use super::cache::ClusterCache;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::model::version::METADATA;
use productionkafka_decisions::model::{ClientAuth, ClientListener, Cluster, ClusterState, ObservedListeners};
use productionkafka_decisions::pki::CertificateAuthority;
use productionkafka_decisions::planner::cluster::certificates::bundle::ClusterCertificates;
use productionkafka_decisions::planner::cluster::snapshot::kafka::KafkaSnapshot;
use productionkafka_decisions::planner::topics::probe_topic::displaced_brokers;
use productionkafka_decisions::render;
use productionkafka_kafka_client::admin::KafkaAdmin;
use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

pub struct ClusterHandle {
    pub key: ClusterKey,
    pub cluster: Arc<Cluster>,
    pub state: ClusterState,
    pub certs: Arc<ClusterCertificates>,
    pub admin: Arc<dyn KafkaAdmin>,
    pub metadata_version: Option<i32>,
    /// Addresses and certificates that Kubernetes has assigned to the listeners.
    pub addresses: ObservedListeners,
    /// Listeners whose clients trust the CAs of their system.
    pub public_listeners: BTreeSet<String>,
    /// The last observation, perhaps without its partitions.
    pub kafka: Arc<KafkaSnapshot>,
    /// Brokers that should lead partitions, but lead none. Empty if that isn't known.
    pub displaced_brokers: BTreeSet<i32>,
    /// Brokers that are out of service, and lead nothing.
    pub idle_brokers: BTreeSet<i32>,
    /// At least one broker has answered.
    pub serves: bool,
    /// Hash of the cluster's data that the users' Secrets contain.
    pub mark: u64,
}

impl ClusterHandle {
    /// Returns `None` if Kafka was never reached. `serves`: at least one broker has answered.
    pub fn of(cache: &ClusterCache, key: &ClusterKey, serves: bool) -> Option<Self> {
        let kafka = cache.kafka.last.clone()?;
        let features = kafka.features.as_ref();
        let level = features.and_then(|features| features.finalized.get(METADATA).copied());
        let cluster = cache.cluster.clone()?;
        let certs = cache.certificates.known.clone();
        let certs = certs.or_else(|| cache.certificates.written.clone())?;
        let state = cache.state.state()?.clone();
        let partitions = kafka.partitions.as_ref().map(|view| view.partitions.as_slice());

        Some(Self {
            key: key.clone(),
            admin: cache.kafka.admin()?,
            metadata_version: level.map(i32::from),
            mark: user_inputs_hash(&cluster, &state, &certs, cache),
            public_listeners: cache.public_listeners.clone(),
            addresses: cache.listeners.addresses.clone(),
            displaced_brokers: displaced_brokers(partitions.unwrap_or_default()),
            idle_brokers: cache.report.idle_brokers.clone(),
            state,
            kafka,
            serves,
            cluster,
            certs,
        })
    }

    /// The CA certificates that a client of the listener must trust: the cluster CA, and the CA of the listener's own
    /// certificate.
    pub fn authorities(&self, listener: &ClientListener) -> Option<String> {
        let own = self.certs.cluster_ca.public()?;
        let chain = self.addresses.without_authority.get(&listener.name);
        let public_roots = chain.map(|chain| &chain.public_roots).filter(|roots| !roots.is_empty());

        Some(match self.addresses.authorities.get(&listener.name).or(public_roots) {
            Some(given) => format!("{}\n{}\n", own.trim_end(), given.trim()),
            None => own.to_owned(),
        })
    }

    /// The listener for users with this authentication, and its address. `None` until every broker has one.
    pub fn address(&self, wanted: &ClientAuth, named: Option<&str>) -> Option<(&ClientListener, String)> {
        render::client_address(
            &self.cluster,
            &self.state.observed.listeners,
            &self.addresses,
            wanted,
            named,
        )
    }
}

fn user_inputs_hash(cluster: &Cluster, state: &ClusterState, certs: &ClusterCertificates, cache: &ClusterCache) -> u64 {
    let addresses = &cache.listeners.addresses;

    let mut hasher = DefaultHasher::new();
    addresses.without_authority.hash(&mut hasher);
    cache.public_listeners.hash(&mut hasher);
    for listener in &cluster.listeners {
        std::mem::discriminant(&listener.authentication).hash(&mut hasher);
        addresses.authorities.get(&listener.name).hash(&mut hasher);
    }
    render::client_addresses(cluster, &state.observed.listeners, addresses).hash(&mut hasher);

    certs.cluster_ca.public().hash(&mut hasher);
    certs
        .clients_ca
        .signer()
        .map(CertificateAuthority::cert_pem)
        .hash(&mut hasher);

    // What teams may grant. A change has all users checked again.
    format!("{:?} {:?}", cluster.teams, cluster.default_user_quotas).hash(&mut hasher);
    // Edits of quotas wait for the end of a throttle.
    state.observed.writes.throttled().is_some().hash(&mut hasher);
    let security = &cluster.security;
    format!(
        "{:?} {:?} {:?} {:?} {:?}",
        security.key_algorithm, security.leaf_lifetime, security.renew_before, cluster.profile, cluster.partitioner
    )
    .hash(&mut hasher);

    hasher.finish()
}
