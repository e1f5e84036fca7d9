//! The certificates that a cluster should have, with their names and the keys that they have in their Secrets.

use super::keys::{CA, CLIENTS_CA, CLUSTER_CA, ORGANISATION};
use crate::model::{ClientListener, Cluster, ClusterState, Node, ObservedListeners};
use crate::pki::{CertificateAuthority, LeafRequest, Usages};
use productionkafka_kafka_client::secret::SecretData;
use std::collections::BTreeSet;

/// Which keys the Secret of a certificate has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Layout {
    /// For a node to use with other nodes. Kafka reads it when it starts.
    Node,
    /// For a broker's client listeners. Kafka can reload it while it runs.
    Server,
    /// For clients such as the operator.
    Client,
}

impl Layout {
    /// Keys with the certificate and with the private key.
    pub const fn keys(self) -> (&'static str, &'static str) {
        match self {
            Self::Node => ("node.pem", "node.pem"),
            Self::Server => ("server.pem", "server.pem"),
            Self::Client => ("tls.crt", "tls.key"),
        }
    }

    /// Key with the trusted CAs, and whether these are the clients CA rather than the cluster CA.
    pub const fn trusted(self) -> (&'static str, bool) {
        match self {
            Self::Node => (CLUSTER_CA, false),
            Self::Server => (CLIENTS_CA, true),
            Self::Client => (CA, false),
        }
    }

    /// Certificate and private key in a Secret.
    pub fn pem_of(self, data: &SecretData) -> (&str, &str) {
        let text = |key: &str| data.0.get(key).map_or_default(String::as_str);
        let (cert, key) = self.keys();
        (text(cert), text(key))
    }
}

/// A certificate that the cluster should have.
pub struct DesiredCertificate {
    pub secret: String,
    pub node: Option<i32>,
    pub layout: Layout,
    request: LeafRequest,
    /// Other names under which the cluster's DNS finds a broker. Nothing advertises them, but people type them.
    aliases: Vec<String>,
}

impl DesiredCertificate {
    /// What `ca` is asked to sign. One name outside of its name constraints would make the whole certificate invalid,
    /// so such a CA signs no aliases.
    pub fn request_to(&self, ca: &CertificateAuthority) -> LeafRequest {
        let mut request = self.request.clone();
        if !self.aliases.is_empty() && !ca.has_name_constraints() {
            request.dns_names.extend_from_slice(&self.aliases);
        }
        request
    }
}

pub fn desired_certificates(
    cluster: &Cluster,
    state: &ClusterState,
    addresses: &ObservedListeners,
) -> Vec<DesiredCertificate> {
    let names = &cluster.names;
    let client = |secret: String, common_name: &str| DesiredCertificate {
        secret,
        node: None,
        layout: Layout::Client,
        aliases: Vec::new(),
        request: request(cluster, common_name, Usages::Client),
    };

    let mut wanted = vec![
        client(names.operator_tls(), "kafka-operator"),
        client(names.acl_sync_tls(), "kafka-acl-sync"),
    ];
    for node in cluster.nodes(state) {
        wanted.push(between_nodes(cluster, &node));
        if node.roles.broker {
            wanted.push(of_listeners(cluster, &node, addresses));
        }
    }

    wanted
}

/// The certificate with which the pod of a mirror, backup or restore logs in.
pub fn of_helper(cluster: &Cluster, common_name: &str, secret: &str) -> DesiredCertificate {
    DesiredCertificate {
        secret: secret.to_owned(),
        node: None,
        layout: Layout::Client,
        aliases: Vec::new(),
        request: request(cluster, common_name, Usages::Client),
    }
}

fn request(cluster: &Cluster, common_name: &str, usages: Usages) -> LeafRequest {
    LeafRequest {
        common_name: common_name.to_owned(),
        organisation: Some(ORGANISATION.to_owned()),
        dns_names: Vec::new(),
        ip_addresses: Vec::new(),
        usages,
        algorithm: cluster.security.key_algorithm,
        lifetime: cluster.security.leaf_lifetime,
    }
}

/// Only has names of the pod network, so that a change outside of it never requires a restart.
fn between_nodes(cluster: &Cluster, node: &Node<'_>) -> DesiredCertificate {
    let names = &cluster.names;
    let mut request = request(cluster, "kafka-node", Usages::Both);
    request.lifetime = cluster.security.node_leaf_lifetime;
    request.dns_names = node.names.dns_names();
    if node.roles.controller {
        request.dns_names.extend(names.dns_names(&names.controllers_host()));
    }

    DesiredCertificate {
        secret: node.names.tls_secret.clone(),
        node: Some(node.id),
        layout: Layout::Node,
        aliases: Vec::new(),
        request,
    }
}

fn of_listeners(cluster: &Cluster, node: &Node<'_>, addresses: &ObservedListeners) -> DesiredCertificate {
    let names = &cluster.names;
    let mut request = request(cluster, "kafka-server", Usages::Server);
    request.dns_names = node.names.dns_names();

    let reachable = |listener: &&ClientListener| addresses.has_address(listener, node.id);
    let mut services = vec![names.nodes_service()];
    services.extend_from_slice(&cluster.bootstrap_aliases);
    for listener in cluster.listeners.iter().filter(reachable) {
        if listener.is_exposed() {
            services.push(names.broker_service(&listener.name, node.id));
        }
        let host = names.bootstrap_host(&listener.name);
        request.dns_names.extend(names.dns_names(&host));
    }

    let service_names: Vec<String> = services
        .iter()
        .flat_map(|service| names.dns_names(&names.host_of(service)))
        .collect();
    let short_names = request
        .dns_names
        .iter()
        .chain(&service_names)
        .flat_map(|host| names.short_names(host));
    let aliases = short_names.chain(service_names.iter().cloned()).collect();

    let mut hosts = BTreeSet::from_iter(addresses.hosts(cluster, node.id));
    hosts.extend(cluster.alternative_names.iter().cloned());
    for host in hosts {
        match host.parse() {
            Ok(address) => request.ip_addresses.push(address),
            Err(_) => request.dns_names.push(host),
        }
    }

    DesiredCertificate {
        secret: node.names.server_tls_secret.clone(),
        node: Some(node.id),
        layout: Layout::Server,
        aliases,
        request,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::objects::demo;
    use rcgen::{BasicConstraints, CertificateParams, GeneralSubtree, IsCa, KeyPair, NameConstraints};

    fn names_under(name_constraints: Option<NameConstraints>) -> Vec<String> {
        let key = KeyPair::generate().unwrap();
        let mut ca = CertificateParams::default();
        ca.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        ca.name_constraints = name_constraints;
        let ca = CertificateAuthority::from_pem(&ca.self_signed(&key).unwrap().pem(), &key.serialize_pem()).unwrap();

        let world = demo();
        of_listeners(&world.cluster, &world.node(100), &world.addresses)
            .request_to(&ca)
            .dns_names
    }

    #[test]
    fn a_broker_has_every_name_of_its_services() {
        let names = names_under(None);
        for service in [
            "orders-scram-bootstrap",
            "orders-nodes",
            "orders-brokers-100-0.orders-nodes",
        ] {
            for suffix in ["", ".kafka", ".kafka.svc", ".kafka.svc.cluster.local"] {
                assert!(
                    names.contains(&format!("{service}{suffix}")),
                    "{service}{suffix} in {names:?}"
                );
            }
        }
    }

    #[test]
    fn a_ca_with_name_constraints_signs_no_short_names() {
        let permitted_subtrees = ["kafka.svc", "cluster.local"]
            .map(|domain| GeneralSubtree::DnsName(domain.into()))
            .into();
        let names = names_under(Some(NameConstraints {
            permitted_subtrees,
            excluded_subtrees: Vec::new(),
        }));
        assert!(
            !names.is_empty() && names.iter().all(|name| name.contains(".kafka.svc")),
            "{names:?}"
        );
    }
}
