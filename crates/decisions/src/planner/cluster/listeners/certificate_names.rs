//! Compares a listener's own certificate with the hosts that clients connect to. A client rejects a broker whose
//! certificate doesn't have the host.
//!
//! A certificate that is missing a host is reported. It's rejected only if it would take a host away from clients, so a
//! cluster whose clients don't check hosts keeps running as it is.

use super::own_chain::OwnChain;
use crate::model::listeners::listener_changes::ListenerRecord;
use crate::model::{ClientAuth, ClientListener, Cluster, ClusterState, ObservedListeners};
use crate::pki::host_names::covers;
use crate::pki::inspect;
use crate::render::certificate_file;
use jiff::Timestamp;
use productionkafka_kafka_client::secret::SecretData;
use std::collections::BTreeSet;

/// The reason of `CertificatesValid`.
pub const NAMES_MISSING: &str = "NamesMissing";

const MAX_LISTED_HOSTS: usize = 4;

/// A message for each listener whose certificate in `files` is missing a host.
pub fn problems(
    cluster: &Cluster,
    state: &ClusterState,
    addresses: &ObservedListeners,
    files: &SecretData,
) -> Vec<String> {
    let problem = |listener: &ClientListener| {
        let secret = listener.certificate.as_ref()?;
        let certificate = inspect(files.0.get(&certificate_file(&listener.name))?).ok()?;

        let mut missing = advertised_hosts(cluster, state, addresses, listener);
        missing.retain(|host| !covers(&certificate, host));
        (!missing.is_empty()).then(|| {
            format!(
                "clients of listener {} can't connect, because the certificate in Secret {secret} isn't valid for {}: \
                 replace it by one with these names",
                listener.name,
                listed(&missing)
            )
        })
    };
    cluster.listeners.iter().filter_map(problem).collect()
}

/// The hosts of all brokers and the bootstrap host. Those that Kubernetes has yet to assign are left out.
fn advertised_hosts(
    cluster: &Cluster,
    state: &ClusterState,
    addresses: &ObservedListeners,
    listener: &ClientListener,
) -> BTreeSet<String> {
    let nodes = cluster.nodes(state);
    let brokers = nodes.iter().filter(|node| node.roles.broker);

    if !listener.is_exposed() {
        let mut hosts: BTreeSet<String> = brokers.map(|node| node.names.host.clone()).collect();
        // Kerberos clients start with the hosts of brokers.
        if !matches!(listener.authentication, ClientAuth::Kerberos(_)) {
            hosts.insert(cluster.names.bootstrap_host(&listener.name));
        }
        return hosts;
    }

    let exposure = &listener.exposure;
    let mut hosts = BTreeSet::new();
    for node in brokers {
        hosts.extend(addresses.hosts_of(listener, node.id));
        hosts.extend(exposure.node_port.as_ref().and_then(|port| port.host(node.id)));
        if let Some(balancer) = &exposure.load_balancer {
            hosts.extend(balancer.host(Some(node.id)).into_iter().chain(balancer.host(None)));
        }
        if let Some(gateway) = &exposure.gateway {
            hosts.extend([gateway.broker_host(node.id), gateway.bootstrap_host()]);
        }
    }
    hosts
}

/// A listener that may have clients.
pub struct ListenerInUse<'a> {
    pub record: &'a ListenerRecord,
    /// The host names of the brokers' pods.
    pub pod_hosts: Vec<String>,
    /// What the brokers have for their listeners.
    pub files: Option<&'a SecretData>,
}

impl ListenerInUse<'_> {
    /// Why the listener must not get this certificate. `None` if every client that works now accepts it.
    pub fn objection(&self, candidate: OwnChain<'_>, now: Timestamp) -> Option<String> {
        let name = &self.record.listener.name;
        let mut lost = self.working_hosts(now);
        if lost.is_empty() {
            return None;
        }

        let present = self.files.and_then(|files| OwnChain::in_files(files, name));
        if let Some(problem) = candidate.lost_trust(present, now) {
            return Some(format!(
                "{problem}, so the clients of listener {name} would be locked out"
            ));
        }

        let candidate = inspect(candidate.chain).ok()?;
        lost.retain(|host| !covers(&candidate, host));
        (!lost.is_empty()).then(|| {
            format!(
                "tls.crt isn't valid for {}, so the clients of listener {name} would be locked out; replace it by one \
                 with these names",
                listed(&lost)
            )
        })
    }

    fn working_hosts(&self, now: Timestamp) -> BTreeSet<String> {
        let listener = &self.record.listener;
        let mut hosts: BTreeSet<String> = if listener.is_exposed() {
            self.record.hosts.values().flatten().cloned().collect()
        } else {
            let bootstrap = self
                .record
                .address
                .split(',')
                .filter_map(|server| server.rsplit_once(':'));
            let bootstrap = bootstrap.map(|(host, _)| host.to_owned());
            bootstrap.chain(self.pod_hosts.iter().cloned()).collect()
        };

        // The operator's own certificates have all hosts.
        if listener.certificate.is_some() {
            let file = self
                .files
                .and_then(|files| files.0.get(&certificate_file(&listener.name)));
            let present = file.and_then(|pem| inspect(pem).ok());
            let present = present.filter(|certificate| now < certificate.not_after);
            hosts.retain(|host| present.as_ref().is_some_and(|present| covers(present, host)));
        }
        hosts
    }
}

fn listed(hosts: &BTreeSet<String>) -> String {
    let first: Vec<&str> = hosts.iter().take(MAX_LISTED_HOSTS).map(String::as_str).collect();
    match hosts.len() - first.len() {
        0 => first.join(", "),
        more => format!("{} and {more} more", first.join(", ")),
    }
}
