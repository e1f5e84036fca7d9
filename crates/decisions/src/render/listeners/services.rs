//! Services: a headless one with the DNS names of all nodes, one for the controllers, and a bootstrap Service for each
//! client listener. Exposed listeners have an additional Service for each broker.

use super::listener_properties::by_name;
use crate::model::listeners::listener_changes::{IN_SECRETS, ListenerRecords};
use crate::model::listeners::ports;
use crate::model::{ClientAuth, ClientListener, Cluster, ClusterState, Node, ObservedListeners};
use crate::render::{DesiredObject, ObjectKind, labels};
use k8s_openapi::api::core::v1::{Service, ServicePort, ServiceSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use productionkafka_api::{ExposureType, TrafficPolicy};
use std::collections::{BTreeMap, BTreeSet};

/// Annotation from which external-dns reads the host name for a Service.
const EXTERNAL_DNS: &str = "external-dns.alpha.kubernetes.io/hostname";

/// Beginning of the name of a port that a listener had before.
const FORMER_PORT: &str = "former-";

/// No pod has this label, so a Service that selects it has an address but no endpoints.
const WAITS_FOR_RESTART: &str = "productionkafka.dev/waits-for-restart";

type Annotations = BTreeMap<String, String>;

pub(crate) fn services(cluster: &Cluster, state: &ClusterState) -> Vec<DesiredObject> {
    let mut services = vec![headless_nodes_service(cluster), controllers(cluster)];

    let nodes = cluster.nodes(state);
    let brokers: Vec<&Node<'_>> = nodes.iter().filter(|node| node.roles.broker).collect();
    let listeners: Vec<ClientListener> = by_name(cluster)
        .into_iter()
        .map(ClientListener::with_widest_exposure)
        .collect();

    for listener in listeners.iter().filter(|listener| listener.is_exposed()) {
        services.extend(brokers.iter().map(|node| broker(cluster, listener, node)));
    }

    services.extend(listeners.iter().map(|listener| bootstrap(cluster, listener)));
    services
}

/// Services with the ports of all internal listeners, under names that applications know from a former cluster.
pub(crate) fn aliases(cluster: &Cluster, addresses: &ObservedListeners) -> Vec<DesiredObject> {
    let has_internal_address = |listener: &&ClientListener| {
        listener
            .exposures()
            .any(|exposure| exposure.kind == ExposureType::Internal)
    };
    let internal = by_name(cluster).into_iter().filter(has_internal_address);
    let mut ports: Vec<ServicePort> = internal.flat_map(client_ports).collect();

    // While a port passes from one listener to another, both have it. Its present listener comes first.
    ports.sort_by_key(|port| {
        (
            port.port,
            port.name.as_ref().is_some_and(|name| name.starts_with(FORMER_PORT)),
        )
    });
    ports.dedup_by_key(|port| port.port);

    let spec = ServiceSpec {
        selector: Some(labels::role_selector(&cluster.names, labels::BROKER)),
        ports: Some(ports),
        ..cluster_ip()
    };
    let names = cluster.bootstrap_aliases.iter();
    let free = names.filter(|name| addresses.free_aliases.contains(*name));
    free.map(|name| service(cluster, name, spec.clone())).collect()
}

/// The listener for the Secrets of users with this authentication, and its address. `None` until every broker has one.
/// `named`: the listener that the user asks for.
pub fn client_address<'a>(
    cluster: &'a Cluster,
    records: &ListenerRecords,
    addresses: &ObservedListeners,
    authentication: &ClientAuth,
    named: Option<&str>,
) -> Option<(&'a ClientListener, String)> {
    let record = match named {
        Some(name) => records.named(name, authentication)?,
        None => records.in_secrets(authentication)?,
    };
    let listener = cluster
        .listeners
        .iter()
        .find(|listener| listener.name == record.listener.name)?;

    let is_current = listener.is_same_for_clients(&record.listener);
    let address = if is_current {
        bootstrap_servers(cluster, listener, addresses)
    } else {
        record.address.clone()
    };

    (!address.is_empty()).then_some((listener, address))
}

/// All addresses that the Secrets of users get.
pub fn client_addresses(cluster: &Cluster, records: &ListenerRecords, addresses: &ObservedListeners) -> Vec<String> {
    let names = || {
        cluster
            .listeners
            .iter()
            .map(|listener| Some(listener.name.as_str()))
            .chain([None])
    };

    let addresses = IN_SECRETS
        .iter()
        .flat_map(|method| names().filter_map(move |named| client_address(cluster, records, addresses, method, named)));
    addresses.map(|(_, address)| address).collect()
}

/// `host:port` list for `bootstrap.servers` of clients. For an exposed listener it's the address outside the pod
/// network, or the internal one until that is known.
pub fn bootstrap_servers(cluster: &Cluster, listener: &ClientListener, addresses: &ObservedListeners) -> String {
    if let Some(outside) = addresses.bootstrap.get(&listener.name) {
        return outside.clone();
    }
    format!("{}:{}", cluster.names.bootstrap_host(&listener.name), listener.port)
}

/// Headless Service of all nodes. It publishes the names of pods that aren't ready, because controllers only become
/// ready once they have found each other and the quorum has a leader.
fn headless_nodes_service(cluster: &Cluster) -> DesiredObject {
    let mut ports = vec![
        port("controller", ports::CONTROLLER),
        port("replication", ports::REPLICATION),
    ];
    ports.extend(
        by_name(cluster)
            .iter()
            .map(|listener| port(&listener.name, listener.pod_port())),
    );
    if cluster.jmx_exporter {
        ports.push(port("metrics", ports::METRICS));
    }

    let spec = ServiceSpec {
        cluster_ip: Some("None".into()),
        publish_not_ready_addresses: Some(true),
        selector: Some(labels::nodes_selector(&cluster.names)),
        ports: Some(ports),
        ..ServiceSpec::default()
    };

    service(cluster, &cluster.names.nodes_service(), spec)
}

/// Service of the controllers. A broker that loses its controller contacts only those that were in its configuration
/// when it started, not the voters that it has learned about since (KIP-853). Once all of these are replaced, it would
/// never find a controller again. The name of this Service always works.
fn controllers(cluster: &Cluster) -> DesiredObject {
    let spec = ServiceSpec {
        selector: Some(labels::role_selector(&cluster.names, labels::CONTROLLER)),
        ports: Some(vec![port("controller", ports::CONTROLLER)]),
        ..cluster_ip()
    };
    service(cluster, &cluster.names.controllers_service(), spec)
}

fn bootstrap(cluster: &Cluster, listener: &ClientListener) -> DesiredObject {
    let spec = ServiceSpec {
        selector: Some(labels::role_selector(&cluster.names, labels::BROKER)),
        ports: Some(client_ports(listener)),
        ..bootstrap_spec(listener)
    };
    annotated_service(
        cluster,
        listener,
        None,
        &cluster.names.bootstrap_service(&listener.name),
        spec,
    )
}

/// Service of one broker. It has an address before the pod is ready, because the pod must advertise that address.
fn broker(cluster: &Cluster, listener: &ClientListener, node: &Node<'_>) -> DesiredObject {
    let spec = ServiceSpec {
        publish_not_ready_addresses: Some(true),
        selector: Some(labels::node_selector(&cluster.names, node)),
        ports: Some(client_ports(listener)),
        ..exposure_spec(listener)
    };
    annotated_service(
        cluster,
        listener,
        Some(node.id),
        &cluster.names.broker_service(&listener.name, node.id),
        spec,
    )
}

/// Type of the bootstrap Service. With node ports, it needs none of its own, because clients connect to the node ports
/// of the brokers.
fn bootstrap_spec(listener: &ClientListener) -> ServiceSpec {
    match listener.exposure.kind {
        ExposureType::NodePort => cluster_ip(),
        _ => exposure_spec(listener),
    }
}

/// The part of a Service that depends on the exposure of the listener. Kubernetes assigns ports and addresses.
fn exposure_spec(listener: &ClientListener) -> ServiceSpec {
    let exposure = &listener.exposure;
    let policy = |policy: TrafficPolicy| Some(format!("{policy:?}"));
    match exposure.kind {
        ExposureType::Internal | ExposureType::ClusterIP | ExposureType::Gateway => cluster_ip(),
        ExposureType::NodePort => ServiceSpec {
            type_: Some("NodePort".into()),
            external_traffic_policy: policy(exposure.node_port.clone().unwrap_or_default().external_traffic_policy),
            ..ServiceSpec::default()
        },
        ExposureType::LoadBalancer => {
            let balancer = exposure.load_balancer.clone().unwrap_or_default();
            ServiceSpec {
                type_: Some("LoadBalancer".into()),
                external_traffic_policy: policy(balancer.external_traffic_policy),
                load_balancer_class: balancer.class,
                load_balancer_source_ranges: Some(balancer.source_ranges).filter(|ranges| !ranges.is_empty()),
                ..ServiceSpec::default()
            }
        }
    }
}

/// Renders a Service with the annotations of its exposure. `broker` is the id of its broker; `None` for the bootstrap
/// Service.
fn annotated_service(
    cluster: &Cluster,
    listener: &ClientListener,
    broker: Option<i32>,
    name: &str,
    mut spec: ServiceSpec,
) -> DesiredObject {
    // A NetworkPolicy doesn't stop connections that come through a port of the pod's own Kubernetes node.
    let is_external = matches!(spec.type_.as_deref(), Some("NodePort" | "LoadBalancer"));
    if is_external && !listener.is_hardened() {
        spec.selector
            .get_or_insert_default()
            .insert(WAITS_FOR_RESTART.into(), "true".into());
    }

    let mut child = service(cluster, name, spec);
    if let Some(balancer) = &listener.exposure.load_balancer {
        let own = match broker {
            None => Some(&balancer.bootstrap_annotations),
            Some(id) => balancer
                .brokers
                .iter()
                .find(|settings| settings.id == id)
                .map(|settings| &settings.annotations),
        };
        annotate(&mut child, &balancer.annotations, balancer.host(broker), own);
    }

    // With node ports, the bootstrap Service is for clients inside the Kubernetes cluster.
    if let (Some(port), Some(broker)) = (&listener.exposure.node_port, broker) {
        annotate(&mut child, &port.annotations, port.host(broker), None);
    }

    child
}

/// Adds the annotations of all Services of the listener, the host name for external-dns, and those of this Service.
fn annotate(child: &mut DesiredObject, shared: &Annotations, host: Option<String>, own: Option<&Annotations>) {
    for (key, value) in shared {
        child.annotate(key, value);
    }
    if let Some(host) = host {
        child.annotate(EXTERNAL_DNS, &host);
    }
    for (key, value) in own.into_iter().flatten() {
        child.annotate(key, value);
    }
}

fn service(cluster: &Cluster, name: &str, spec: ServiceSpec) -> DesiredObject {
    let given = &cluster.service_metadata;
    let mut all_labels = given.labels.clone();
    all_labels.extend(labels::labels(&cluster.names, labels::Component::Node));

    let object = Service {
        metadata: ObjectMeta {
            annotations: Some(given.annotations.clone()).filter(|given| !given.is_empty()),
            ..labels::owned(cluster, name, all_labels)
        },
        spec: Some(spec),
        status: None,
    };
    DesiredObject::new(ObjectKind::Service, &object)
}

/// The port of a listener and its former ones. Each leads to the pod's port with the listener's name, so it reaches
/// brokers before and after they restart with another number.
fn client_ports(listener: &ClientListener) -> Vec<ServicePort> {
    let former: BTreeSet<i32> = listener.transition.former.iter().map(|former| former.port).collect();
    let former = former.into_iter().filter(|number| *number != listener.port);
    let former_ports = former.map(|number| port(&format!("{FORMER_PORT}{number}"), number));

    let to_listener = |port| ServicePort {
        target_port: Some(IntOrString::String(listener.name.clone())),
        ..port
    };

    std::iter::once(port(&listener.name, listener.port))
        .chain(former_ports)
        .map(to_listener)
        .collect()
}

fn cluster_ip() -> ServiceSpec {
    ServiceSpec {
        type_: Some("ClusterIP".into()),
        ..ServiceSpec::default()
    }
}

fn port(name: &str, number: i32) -> ServicePort {
    ServicePort {
        name: Some(name.to_owned()),
        port: number,
        target_port: Some(IntOrString::Int(number)),
        protocol: Some("TCP".into()),
        ..ServicePort::default()
    }
}
