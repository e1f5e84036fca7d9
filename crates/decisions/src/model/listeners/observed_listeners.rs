//! Observed facts that nodes are rendered from besides the spec: addresses outside the pod network that Kubernetes or
//! users have assigned, and marks that change when the files of listeners change.

use super::signing_keys::SigningKeys;
use crate::model::{ClientAuth, ClientListener, Cluster, ClusterState};
use productionkafka_api::{ExposureType, NodeAddressType};
use std::collections::{BTreeMap, BTreeSet};

/// Address of one Service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListenerAddress {
    /// DNS name or IP address. For a broker behind a node port it's the address of the broker's Kubernetes node, once
    /// that is known.
    pub host: Option<String>,
    pub port: i32,
}

/// `host:port`, with brackets around an IPv6 address.
pub fn with_port(host: &str, port: i32) -> String {
    if host.contains(':') {
        format!("[{host}]:{port}")
    } else {
        format!("{host}:{port}")
    }
}

/// Name of one address of a Kubernetes node, such as `worker-1/ExternalIP`.
pub fn node_address_key(worker_node: &str, kind: NodeAddressType) -> String {
    format!("{worker_node}/{kind:?}")
}

/// The CAs that a certificate chain leads to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ChainIssuers {
    /// Their distinguished names, as DER.
    pub names: Vec<Vec<u8>>,
    /// Those that Mozilla trusts, as PEM.
    pub public_roots: String,
}

/// Everything observed about the listeners of a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ObservedListeners {
    /// Addresses by listener and broker id. A broker without an address is missing here.
    pub brokers: BTreeMap<(String, i32), ListenerAddress>,
    /// Brokers in `brokers` that still use their previous address, because Kubernetes doesn't report one at the
    /// moment.
    pub former: BTreeSet<(String, i32)>,
    /// Addresses that clients connect to first, by listener: `host:port`, separated by commas.
    pub bootstrap: BTreeMap<String, String>,
    /// Additional host names and addresses for the certificates of all brokers, by listener.
    pub bootstrap_hosts: BTreeMap<String, Vec<String>>,
    /// The bootstrap aliases that no Service of somebody else has. Only these are rendered.
    pub free_aliases: BTreeSet<String>,
    /// The bootstrap aliases that somebody else has taken from this cluster.
    pub lost_aliases: BTreeSet<String>,
    /// Addresses of the brokers' Kubernetes nodes that a pod can't read itself, by [`node_address_key`].
    pub node_addresses: BTreeMap<String, String>,
    /// Kubernetes has no TLSRoute API, or the operator may not list TLSRoutes.
    pub no_routes: bool,
    /// A mark that changes with the files that brokers read for client listeners. It reveals nothing about their
    /// content.
    pub listener_files: Option<String>,
    /// A mark that changes with the master key for delegation tokens.
    pub delegation_key: Option<String>,
    /// For listeners of the type `ServiceAccount`, or why the operator has never got them. `None` without such a listener.
    pub signing_keys: Option<Result<SigningKeys, String>>,
    /// CA certificate that issued the certificate which the user provides, by listener.
    pub authorities: BTreeMap<String, String>,
    /// The certificates that the user provides without a CA, by listener.
    pub without_authority: BTreeMap<String, ChainIssuers>,
    /// Serial number of the certificate that the user provides, with a digest of its chain, by listener.
    pub own_serials: BTreeMap<String, String>,
}

impl ObservedListeners {
    /// Whether the broker has an address for this listener that can be advertised.
    pub fn has_address(&self, listener: &ClientListener, broker: i32) -> bool {
        !listener.is_exposed() || self.brokers.contains_key(&(listener.name.clone(), broker))
    }

    /// Whether it also has what it needs to check logins there.
    pub fn is_reachable(&self, listener: &ClientListener, broker: i32) -> bool {
        self.has_address(listener, broker) && !self.lacks_keys(listener)
    }

    pub fn usable_signing_keys(&self) -> Option<&SigningKeys> {
        self.signing_keys.as_ref()?.as_ref().ok()
    }

    fn lacks_keys(&self, listener: &ClientListener) -> bool {
        listener.authentication == ClientAuth::ServiceAccount && self.usable_signing_keys().is_none()
    }

    /// Keeps the previous address of a broker, because Kubernetes doesn't report one any more.
    pub fn keep(&mut self, listener: &ClientListener, broker: i32, address: ListenerAddress) {
        let key = (listener.name.clone(), broker);
        self.former.insert(key.clone());
        self.brokers.insert(key, address);
    }

    fn is_waiting(&self, listener: &ClientListener, broker: i32) -> bool {
        !self.is_reachable(listener, broker) || self.former.contains(&(listener.name.clone(), broker))
    }

    pub fn of(&self, listener: &str, broker: i32) -> Option<&ListenerAddress> {
        self.brokers.get(&(listener.to_owned(), broker))
    }

    /// Host names and addresses outside the pod network by which clients know the broker, also former ones.
    pub fn hosts(&self, cluster: &Cluster, broker: i32) -> Vec<String> {
        let mut hosts = Vec::new();
        for listener in &cluster.listeners {
            hosts.extend(self.hosts_of(listener, broker));
            let former = listener
                .transition
                .former
                .iter()
                .filter_map(|former| former.hosts.get(&broker));
            hosts.extend(former.flatten().cloned());
        }

        hosts.sort();
        hosts.dedup();
        hosts
    }

    /// Those of the present address of one listener.
    pub fn hosts_of(&self, listener: &ClientListener, broker: i32) -> Vec<String> {
        if !listener.is_exposed() {
            return Vec::new();
        }
        let Some(address) = self.of(&listener.name, broker) else {
            return Vec::new();
        };

        let bootstrap = self.bootstrap_hosts.get(&listener.name).into_iter().flatten();
        address.host.iter().chain(bootstrap).cloned().collect()
    }

    /// A message for each broker that still waits for the address of a listener.
    pub fn missing(&self, cluster: &Cluster, state: &ClusterState) -> BTreeMap<i32, String> {
        let mut missing = BTreeMap::new();
        for node in cluster.nodes(state).iter().filter(|node| node.roles.broker) {
            let waiting = cluster
                .listeners
                .iter()
                .find(|listener| self.is_waiting(listener, node.id));
            let Some(listener) = waiting else { continue };

            let what = match listener.exposure.kind {
                ExposureType::LoadBalancer => "a load balancer's address",
                _ => "an address",
            };
            let service = cluster.names.broker_service(&listener.name, node.id);
            let key_problem = self.signing_keys.as_ref().and_then(|keys| keys.as_ref().err());
            let text = match &listener.exposure.gateway {
                _ if self.lacks_keys(listener) => format!(
                    "listener {} waits until the operator can read Kubernetes' signing keys, which the ClusterRole \
                     system:service-account-issuer-discovery allows: {}",
                    listener.name,
                    key_problem.map_or("not read yet", String::as_str)
                ),
                Some(_) if self.no_routes => format!(
                    "broker {} waits until Kubernetes knows TLSRoutes and the operator may list them \
                     (Gateway API 1.5 or later)",
                    node.id
                ),
                Some(gateway) => format!(
                    "broker {} waits until Gateway {} accepts TLSRoute {service}",
                    node.id, gateway.name
                ),
                None => format!(
                    "broker {} waits until Kubernetes gives Service {service} {what}",
                    node.id
                ),
            };
            missing.insert(node.id, text);
        }
        missing
    }
}
