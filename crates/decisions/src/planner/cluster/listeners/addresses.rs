//! Decides which addresses brokers advertise and clients start with, from what Kubernetes has assigned.

use super::advertised::AdvertisedListeners;
use super::{advertised, delegation_key, files};
use crate::model::listeners::signing_keys::SigningKeys;
use crate::model::{
    ClientAuth, ClientListener, Cluster, ClusterState, ListenerAddress, Node, ObservedListeners, node_address_key,
    with_port,
};
use crate::planner::cluster::snapshot::objects::{KubernetesView, ObjectReads, Undecided};
use crate::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_api::{ExposureType, NodeAddressType};
use productionkafka_kafka_client::secret::SecretData;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Number of brokers in the bootstrap address of a Kerberos listener.
const FIRST_BROKERS: usize = 5;

/// What was last read for the listeners.
#[derive(Clone, Debug, Default)]
pub struct ListenerSnapshot {
    pub services: BTreeMap<String, ServiceSnapshot>,
    pub free_aliases: BTreeSet<String>,
    /// The bootstrap aliases that somebody else has taken from this cluster.
    pub lost_aliases: BTreeSet<String>,
    /// Addresses of the brokers' Kubernetes nodes.
    pub node_addresses: BTreeMap<String, String>,
    /// TLSRoutes that the Gateway has accepted. `None` if Kubernetes doesn't have this kind.
    pub accepted_routes: Option<BTreeSet<String>>,
    pub advertised: AdvertisedListeners,
    pub files: Option<SecretData>,
    pub delegation_key: Option<SecretData>,
    /// As in the result.
    pub signing_keys: Option<Result<SigningKeys, String>>,
}

#[derive(Clone, Debug)]
pub struct ServiceSnapshot {
    pub resource_version: String,
    pub body: Value,
}

pub struct AddressPlan {
    pub addresses: ObservedListeners,
    /// For the next snapshot.
    pub advertised: AdvertisedListeners,
}

fn with_services(cluster: &Cluster) -> impl Iterator<Item = &ClientListener> {
    let exposed = cluster.listeners.iter().filter(|listener| listener.is_exposed());
    exposed.filter(|listener| listener.exposure.kind != ExposureType::Gateway)
}

/// Names of the Services that addresses come from.
pub fn services_to_read(cluster: &Cluster, brokers: &[&Node<'_>]) -> Vec<String> {
    let mut services = Vec::new();
    for listener in with_services(cluster) {
        if listener.exposure.kind != ExposureType::NodePort {
            services.push(cluster.names.bootstrap_service(&listener.name));
        }
        services.extend(
            brokers
                .iter()
                .map(|node| cluster.names.broker_service(&listener.name, node.id)),
        );
    }
    services
}

/// `before`: the last result.
pub fn plan_addresses(
    view: KubernetesView<'_>,
    snapshot: &ListenerSnapshot,
    before: &ObservedListeners,
    live: &ObjectReads,
) -> Result<AddressPlan, Undecided> {
    let mut addresses = by_services(view, snapshot);
    by_routes(
        &mut addresses,
        view.cluster,
        view.state,
        snapshot.accepted_routes.clone(),
    );
    let advertised = advertised::keep(view, &mut addresses, before, &snapshot.advertised, live)?;

    // Without the permission to read Secrets, `productionkafka plan` assumes that they stay as the pods have them.
    let of_pods = |hash: fn(&KafkaPod) -> Option<String>| view.watched.pods.iter().find_map(hash);
    addresses.delegation_key = match &snapshot.delegation_key {
        Some(key) => delegation_key::hash(key),
        None if view.cluster.security.delegation_tokens.is_some() => of_pods(|pod| pod.delegation_key.clone()),
        None => None,
    };

    addresses.signing_keys.clone_from(&snapshot.signing_keys);
    if let Some(data) = &snapshot.files {
        files::describe(data, &mut addresses);
    } else if files::any(view.cluster) {
        addresses.listener_files = of_pods(|pod| pod.listener_files.clone());
    }

    Ok(AddressPlan { addresses, advertised })
}

fn by_services(view: KubernetesView<'_>, snapshot: &ListenerSnapshot) -> ObservedListeners {
    let names = &view.cluster.names;
    let nodes = view.cluster.nodes(view.state);
    let brokers: Vec<&Node<'_>> = nodes.iter().filter(|node| node.roles.broker).collect();
    let mut addresses = ObservedListeners {
        node_addresses: snapshot.node_addresses.clone(),
        free_aliases: snapshot.free_aliases.clone(),
        lost_aliases: snapshot.lost_aliases.clone(),
        ..ObservedListeners::default()
    };

    for listener in with_services(view.cluster) {
        let address_of = |service: String, worker_node| {
            service_address(listener, &snapshot.services.get(&service)?.body, worker_node)
        };
        let bootstrap = address_of(names.bootstrap_service(&listener.name), None);
        to_bootstrap(&mut addresses, listener, named(listener, None, bootstrap));

        for node in &brokers {
            let worker_node = worker_node(listener, node, &view.watched.pods, &addresses);
            let address = address_of(names.broker_service(&listener.name, node.id), worker_node);
            if let Some(address) = named(listener, Some(node.id), address) {
                addresses.brokers.insert((listener.name.clone(), node.id), address);
            }
        }

        if listener.exposure.kind == ExposureType::NodePort {
            by_kubernetes_nodes(&mut addresses, listener);
        }
    }

    for listener in &view.cluster.listeners {
        if matches!(listener.authentication, ClientAuth::Kerberos(_)) {
            by_own_names(&mut addresses, listener, &brokers);
        }
    }

    addresses
}

/// Adds the addresses of the TLSRoutes that the Gateway has accepted.
pub fn by_routes(
    addresses: &mut ObservedListeners,
    cluster: &Cluster,
    state: &ClusterState,
    accepted: Option<BTreeSet<String>>,
) {
    addresses.no_routes = accepted.is_none();
    let accepted = accepted.unwrap_or_default();

    for listener in &cluster.listeners {
        let Some(gateway) = &listener.exposure.gateway else {
            continue;
        };

        if accepted.contains(&cluster.names.bootstrap_service(&listener.name)) {
            let address = ListenerAddress {
                host: Some(gateway.bootstrap_host()),
                port: gateway.port,
            };
            to_bootstrap(addresses, listener, Some(address));
        }

        for node in cluster.nodes(state) {
            if accepted.contains(&cluster.names.broker_service(&listener.name, node.id)) {
                let address = ListenerAddress {
                    host: Some(gateway.broker_host(node.id)),
                    port: gateway.port,
                };
                addresses.brokers.insert((listener.name.clone(), node.id), address);
            }
        }
    }
}

/// Sets the bootstrap address to the host names of the first brokers. A Kerberos ticket is valid for one host name, and
/// a broker would reject one for the name of a Service.
fn by_own_names(addresses: &mut ObservedListeners, listener: &ClientListener, brokers: &[&Node<'_>]) {
    let first = brokers.iter().take(FIRST_BROKERS);
    let servers: Vec<String> = first
        .map(|node| with_port(&node.names.host, listener.pod_port()))
        .collect();
    addresses.bootstrap.insert(listener.name.clone(), servers.join(","));
}

/// Returns the address that the Service provides, or `None` if it has none yet.
fn service_address(listener: &ClientListener, service: &Value, worker_node: Option<String>) -> Option<ListenerAddress> {
    let text = |path: &str| service.pointer(path).and_then(Value::as_str).map(str::to_owned);
    let address_at = |host: Option<String>, port| Some(ListenerAddress { host, port });

    match listener.exposure.kind {
        ExposureType::ClusterIP => address_at(Some(text("/spec/clusterIP")?), listener.port),
        ExposureType::NodePort => {
            let mut ports = service.pointer("/spec/ports")?.as_array()?.iter();
            let own = ports.find(|port| port.get("port").is_none_or(|number| *number == listener.port))?;
            let port = own.get("nodePort")?.as_i64()?;
            address_at(worker_node, i32::try_from(port).ok()?)
        }
        ExposureType::LoadBalancer => {
            let host =
                text("/status/loadBalancer/ingress/0/ip").or_else(|| text("/status/loadBalancer/ingress/0/hostname"));
            address_at(Some(host?), listener.port)
        }
        ExposureType::Internal | ExposureType::Gateway => None,
    }
}

/// Replaces the host by the name that the resource gives to the load balancer or the node port, if any.
fn named(listener: &ClientListener, broker: Option<i32>, address: Option<ListenerAddress>) -> Option<ListenerAddress> {
    let balancer = listener.exposure.load_balancer.as_ref();
    let port = listener.exposure.node_port.as_ref();
    let host = balancer.and_then(|balancer| balancer.host(broker));
    let host = host.or_else(|| port?.host(broker?));

    address.map(|address| ListenerAddress {
        host: host.or(address.host),
        port: address.port,
    })
}

/// Sets the bootstrap address. Any broker may answer there, so the host is added to the certificate of every broker.
fn to_bootstrap(addresses: &mut ObservedListeners, listener: &ClientListener, address: Option<ListenerAddress>) {
    let Some(ListenerAddress { host: Some(host), port }) = address else {
        return;
    };

    let name = &listener.name;
    addresses.bootstrap.insert(name.clone(), with_port(&host, port));
    addresses.bootstrap_hosts.insert(name.clone(), vec![host]);
}

/// Sets the bootstrap address to each broker's own node port on its own Kubernetes node. A port shared by all brokers
/// could lead to a broker whose certificate doesn't have the address of that Kubernetes node.
fn by_kubernetes_nodes(addresses: &mut ObservedListeners, listener: &ClientListener) {
    let own = addresses.brokers.iter().filter(|((name, _), _)| *name == listener.name);
    let servers: Vec<String> = own
        .filter_map(|(_, address)| Some(with_port(address.host.as_ref()?, address.port)))
        .collect();
    if !servers.is_empty() {
        addresses.bootstrap.insert(listener.name.clone(), servers.join(","));
    }
}

/// Address of the Kubernetes node that runs the broker's pod, which the node port leads to.
fn worker_node(
    listener: &ClientListener,
    node: &Node<'_>,
    pods: &[KafkaPod],
    addresses: &ObservedListeners,
) -> Option<String> {
    let pod = pods.iter().find(|pod| pod.name == node.names.pod)?;
    match listener.exposure.node_port.clone().unwrap_or_default().address_type {
        NodeAddressType::InternalIP => pod.host_ip.clone(),
        NodeAddressType::Hostname => pod.worker_node.clone(),
        kind => addresses
            .node_addresses
            .get(&node_address_key(pod.worker_node.as_ref()?, kind))
            .cloned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::resource::valid_cluster;
    use serde_json::json;

    /// The port is Kubernetes' own choice, the host that of the resource.
    #[test]
    fn a_node_port_with_a_domain_has_the_name_of_its_broker() {
        let mut cluster = valid_cluster();
        let service = json!({"spec": {"ports": [{"nodePort": 31_100}]}});
        let host = |cluster: &Cluster, worker_node: Option<&str>| {
            let listener = &cluster.listeners[0];
            let address = service_address(listener, &service, worker_node.map(str::to_owned));
            let address = named(listener, Some(100), address).unwrap();
            assert_eq!(address.port, 31_100);
            address.host
        };

        let exposure = json!({"type": "NodePort"});
        cluster.listeners[0].exposure = serde_json::from_value(exposure).unwrap();
        assert_eq!(host(&cluster, Some("192.0.2.1")).as_deref(), Some("192.0.2.1"));

        let exposure = json!({"type": "NodePort", "nodePort": {"domain": "example.com"}});
        cluster.listeners[0].exposure = serde_json::from_value(exposure).unwrap();
        for worker_node in [None, Some("192.0.2.1")] {
            assert_eq!(host(&cluster, worker_node).as_deref(), Some("broker-100.example.com"));
        }
    }
}
