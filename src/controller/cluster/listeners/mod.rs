//! Reads the addresses that Kubernetes has assigned to the listeners' Services. A Service is only read again if the watch
//! has reported a change.

pub(crate) mod advertised;
pub(crate) mod delegation_key;
pub mod files;
mod node_addresses;
pub(crate) mod tls_routes;

use crate::api::{ExposureType, NodeAddressType};
use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::applied_cache::ObjectKey;
use crate::k8s::request;
use crate::model::{
    ClientAuth, ClientListener, Cluster, ClusterState, ListenerAddress, Node, ObservedListeners, node_address_key,
    with_port,
};
use crate::planner::cluster::snapshot::pod::{ClusterNodes, KafkaPod};
use crate::render::ObjectKind;
use serde_json::Value;
use std::collections::{BTreeSet, HashMap};

/// Number of brokers in the bootstrap address of a Kerberos listener.
const FIRST_BROKERS: usize = 5;

/// What is remembered between reconciliations.
#[derive(Clone, Debug, Default)]
pub struct ListenerCache {
    /// Services with the resourceVersion at which they were read.
    services: HashMap<String, (String, Value)>,
    /// The last result.
    pub addresses: ObservedListeners,
    files: files::ListenerFileCache,
    worker_nodes: node_addresses::BrokerPlacement,
    routes: tls_routes::RouteCache,
    advertised: advertised::AdvertisedListeners,
    delegation: delegation_key::DelegationKeyCache,
}

/// Reads the addresses, and creates or updates the routes, files and keys that the listeners need.
pub async fn ensure(
    context: &Context,
    cluster: &Cluster,
    state: &ClusterState,
    pods: &[KafkaPod],
    known: &mut ListenerCache,
) -> Result<ObservedListeners, ReconcileError> {
    let addresses = read_addresses(context, cluster, state, pods, known).await;
    let files = files::ensure(context, cluster, pods, &mut known.files).await;
    let routes = tls_routes::ensure(context, cluster, state, &mut known.routes).await;
    let delegation_key = delegation_key::ensure(context, cluster, pods, &mut known.delegation).await;
    let (mut addresses, files, routes) = (addresses?, files?, routes?);
    addresses.delegation_key = delegation_key?;
    by_routes(&mut addresses, cluster, state, routes);
    let nodes = ClusterNodes { cluster, state, pods };
    advertised::keep(context, nodes, &mut known.advertised, &mut addresses, &known.addresses).await?;
    addresses.listener_files = files.mark;
    addresses.authorities = files.authorities;
    addresses.own_serials = files.serials;
    Ok(addresses)
}

/// Reads the addresses, for `plan`. It must not change anything.
pub async fn observe(
    context: &Context,
    cluster: &Cluster,
    state: &ClusterState,
    pods: &[KafkaPod],
) -> Result<ObservedListeners, ReconcileError> {
    let mut addresses = read_addresses(context, cluster, state, pods, &mut ListenerCache::default()).await?;
    by_routes(
        &mut addresses,
        cluster,
        state,
        tls_routes::observe(context, cluster, state).await?,
    );
    let mut known = advertised::AdvertisedListeners::default();
    let nodes = ClusterNodes { cluster, state, pods };
    advertised::keep(
        context,
        nodes,
        &mut known,
        &mut addresses,
        &ObservedListeners::default(),
    )
    .await?;
    let key = pods.iter().find_map(|pod| pod.delegation_key.clone());
    addresses.delegation_key = key.filter(|_| cluster.security.delegation_tokens.is_some());
    let running = pods.iter().find_map(|pod| pod.listener_files.clone());
    addresses.listener_files = running.filter(|_| files::any(cluster));
    Ok(addresses)
}

async fn read_addresses(
    context: &Context,
    cluster: &Cluster,
    state: &ClusterState,
    pods: &[KafkaPod],
    known: &mut ListenerCache,
) -> Result<ObservedListeners, ReconcileError> {
    let mut addresses = ObservedListeners::default();
    let nodes = cluster.nodes(state);
    let brokers: Vec<&Node<'_>> = nodes.iter().filter(|node| node.roles.broker).collect();
    addresses.node_addresses = known.worker_nodes.read(context, cluster, &brokers, pods).await?;
    let mut read = HashMap::new();
    for listener in cluster.listeners.iter().filter(|listener| listener.is_exposed()) {
        if listener.exposure.kind == ExposureType::Gateway {
            continue;
        }
        if listener.exposure.kind != ExposureType::NodePort {
            let name = cluster.names.bootstrap_service(&listener.name);
            if let Some((version, service)) = service(context, cluster, &name, known).await? {
                let address = address(listener, &service, None);
                to_bootstrap(&mut addresses, listener, named(listener, None, address));
                read.insert(name, (version, service));
            }
        }
        for node in &brokers {
            let name = cluster.names.broker_service(&listener.name, node.id);
            let Some((version, service)) = self::service(context, cluster, &name, known).await? else {
                continue;
            };
            let address = address(listener, &service, worker_node(listener, node, pods, &addresses));
            if let Some(address) = named(listener, Some(node.id), address) {
                addresses.brokers.insert((listener.name.clone(), node.id), address);
            }
            read.insert(name, (version, service));
        }
        if listener.exposure.kind == ExposureType::NodePort {
            by_kubernetes_nodes(&mut addresses, listener);
        }
    }
    known.services = read;
    for listener in &cluster.listeners {
        if matches!(listener.authentication, ClientAuth::Kerberos(_)) {
            by_own_names(&mut addresses, listener, &brokers);
        }
    }
    Ok(addresses)
}

/// Adds the addresses of the TLSRoutes that the Gateway has accepted.
fn by_routes(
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
            let host = Some(gateway.bootstrap_host());
            to_bootstrap(
                addresses,
                listener,
                Some(ListenerAddress {
                    host,
                    port: gateway.port,
                }),
            );
        }
        for node in cluster.nodes(state) {
            if accepted.contains(&cluster.names.broker_service(&listener.name, node.id)) {
                let host = Some(gateway.broker_host(node.id));
                let address = ListenerAddress {
                    host,
                    port: gateway.port,
                };
                addresses.brokers.insert((listener.name.clone(), node.id), address);
            }
        }
    }
}

/// Sets the bootstrap address to the host names of the first brokers. A Kerberos ticket is valid for one host name, and a
/// broker would reject one for the name of a Service.
fn by_own_names(addresses: &mut ObservedListeners, listener: &ClientListener, brokers: &[&Node<'_>]) {
    let first = brokers.iter().take(FIRST_BROKERS);
    let servers: Vec<String> = first
        .map(|node| with_port(&node.names.host, listener.pod_port()))
        .collect();
    addresses.bootstrap.insert(listener.name.clone(), servers.join(","));
}

/// Returns the Service. It's only read if the watch has reported another resourceVersion.
async fn service(
    context: &Context,
    cluster: &Cluster,
    name: &str,
    known: &ListenerCache,
) -> Result<Option<(String, Value)>, ReconcileError> {
    let key = ObjectKey::new(ObjectKind::Service, &cluster.names.namespace, name);
    let version = context.objects.child(&key).map(|child| child.resource_version);
    if let (Some((at, service)), Some(version)) = (known.services.get(name), &version)
        && at == version
    {
        return Ok(Some((at.clone(), service.clone())));
    }
    let object = request::get(context, &key).await?;
    Ok(object.map(|object| (object.metadata.resource_version.unwrap_or_default(), object.data)))
}

/// Returns the address that the Service provides, or `None` if it has none yet.
fn address(listener: &ClientListener, service: &Value, worker_node: Option<String>) -> Option<ListenerAddress> {
    let text = |path: &str| service.pointer(path).and_then(Value::as_str).map(str::to_owned);
    let of = |host: Option<String>, port| Some(ListenerAddress { host, port });
    match listener.exposure.kind {
        ExposureType::ClusterIP => of(Some(text("/spec/clusterIP")?), listener.port),
        ExposureType::NodePort => {
            let mut ports = service.pointer("/spec/ports")?.as_array()?.iter();
            let own = ports.find(|port| port.get("port").is_none_or(|number| *number == listener.port))?;
            let port = own.get("nodePort")?.as_i64()?;
            of(worker_node, i32::try_from(port).ok()?)
        }
        ExposureType::LoadBalancer => {
            let host =
                text("/status/loadBalancer/ingress/0/ip").or_else(|| text("/status/loadBalancer/ingress/0/hostname"));
            of(Some(host?), listener.port)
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

/// Sets the bootstrap address to each broker's own node port on its own Kubernetes node. A port shared by all brokers could
/// lead to a broker whose certificate doesn't have the address of that Kubernetes node.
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
    use crate::model::validate::tests::valid_cluster;
    use serde_json::json;

    /// The port is Kubernetes' own choice, the host that of the resource.
    #[test]
    fn a_node_port_with_a_domain_has_the_name_of_its_broker() {
        let mut cluster = valid_cluster();
        let service = json!({"spec": {"ports": [{"nodePort": 31_100}]}});
        let host = |cluster: &Cluster, worker_node: Option<&str>| {
            let listener = &cluster.listeners[0];
            let address = address(listener, &service, worker_node.map(str::to_owned));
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
