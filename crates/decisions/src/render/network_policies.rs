//! NetworkPolicies: only this traffic from and to the cluster's pods is allowed.
//!
//! | to | port | from |
//! |---|---|---|
//! | controllers | 9090 | this cluster's nodes, the operator |
//! | brokers | 9091 | this cluster's nodes, the operator, its ACL Jobs, the pods of its mirrors |
//! | brokers | client ports | see below |
//! | nodes | 9089 | the kubelet, as Istio's ambient mesh shows it |
//! | nodes | 9404 | the operator, and `monitoring.allowedPeers`; without those, the own namespace and `metrics_from` |
//! | DNS, ports 9090 and 9091 of own nodes | | nodes; ACL Jobs (9091 only) |
//! | JWKS endpoints of OAuth listeners at any address, or the proxy to them | | brokers |
//! | `tieredStorage.egress`, and what a cloud's workload identity needs | | brokers |
//!
//! Client ports are open to the `allowedPeers` of the listener and to the operator, which checks the certificate that
//! brokers present. Without `allowedPeers`, an internal listener is open to every pod of the namespace, and an exposed
//! one to everybody. The namespaces of teams are added, unless the listener has no TLS or no login.
//!
//! Traffic of the operator is allowed only from its own namespace, if that is known, because any pod could have the
//! operator's labels.
//!
//! Wherever pods may connect to a port, the port of an ambient mesh is open, too.

use super::labels::{self, Component};
use super::listeners::listener_properties::by_name;
use super::pods::cloud_identity;
use super::{DesiredObject, ObjectKind};
use crate::model::listeners::ports;
use crate::model::{ClientAuth, ClientListener, Cluster, ClusterNames};
use k8s_openapi::api::networking::v1::{
    IPBlock, NetworkPolicy, NetworkPolicyEgressRule, NetworkPolicyIngressRule, NetworkPolicyPeer, NetworkPolicyPort,
    NetworkPolicySpec,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use productionkafka_api::{EgressRule, NetworkPeer, OAuth, ObjectStorage};
use std::collections::{BTreeMap, BTreeSet};

/// The namespace that may read metrics unless the chart names others. The chart has the same default.
const MONITORING_NAMESPACE: &str = "monitoring";

/// `operator_namespace` is the namespace of the operator, if it's known. `metrics_from`: see [`super::Input`].
pub(super) fn network_policies(
    cluster: &Cluster,
    operator_namespace: Option<&str>,
    metrics_from: &[NetworkPeer],
) -> Vec<DesiredObject> {
    if !cluster.security.network_policy {
        return Vec::new();
    }

    let operator = operator(operator_namespace);
    vec![
        nodes(cluster, &operator, metrics_from),
        controllers(cluster, &operator),
        broker_policy(cluster, &operator),
        acl_sync(cluster),
    ]
}

/// Selects all nodes for both directions. Traffic that no policy allows is then denied.
fn nodes(cluster: &Cluster, operator: &NetworkPolicyPeer, metrics_from: &[NetworkPeer]) -> DesiredObject {
    let names = &cluster.names;
    let readers = metrics_readers(cluster, operator, metrics_from);
    let metrics = cluster.jmx_exporter.then(|| from(ports::METRICS, readers));

    let spec = NetworkPolicySpec {
        pod_selector: Some(labels::matching(labels::nodes_selector(names))),
        policy_types: Some(both_directions()),
        ingress: Some(metrics.into_iter().chain([kubelet_in_mesh()]).collect()),
        egress: Some(vec![
            dns(),
            to(&[ports::CONTROLLER, ports::REPLICATION], own_nodes(names)),
            to(&[ports::CONTROLLER], behind_service(names, labels::CONTROLLER)),
        ]),
    };
    policy(cluster, "nodes", spec)
}

/// A pod's own Kubernetes node may always connect. But Istio's ambient mesh gives the kubelet's probes these link-local
/// addresses, which some network plugins filter.
fn kubelet_in_mesh() -> NetworkPolicyIngressRule {
    let address = |cidr: &str| NetworkPolicyPeer {
        ip_block: Some(IPBlock {
            cidr: cidr.to_owned(),
            except: None,
        }),
        ..NetworkPolicyPeer::default()
    };
    let addresses = ["169.254.7.127/32", "fd16:9254:7127:1337:ffff:ffff:ffff:ffff/128"];
    from(ports::PROBES.into(), addresses.map(address).into())
}

/// Metrics have the names and the traffic of all topics and groups, so other tenants must not read them.
fn metrics_readers(
    cluster: &Cluster,
    operator: &NetworkPolicyPeer,
    metrics_from: &[NetworkPeer],
) -> Vec<NetworkPolicyPeer> {
    let mut readers: Vec<NetworkPolicyPeer> = match (cluster.metrics_peers.as_slice(), metrics_from) {
        ([], []) => vec![own_namespace(), whole_namespace(MONITORING_NAMESPACE)],
        ([], scrapers) => [own_namespace()].into_iter().chain(scrapers.iter().map(peer)).collect(),
        (allowed, _) => allowed.iter().map(peer).collect(),
    };
    readers.push(operator.clone());
    readers
}

/// The `metrics_from` with which this policy was rendered, if it shows them.
pub fn metrics_from(policy: &NetworkPolicy) -> Option<Vec<NetworkPeer>> {
    let metrics_ports = Some(with_mesh([ports::METRICS]));
    let mut rules = policy.spec.as_ref()?.ingress.iter().flatten();
    let readers = rules.find(|rule| rule.ports == metrics_ports)?.from.as_deref()?;
    let [first, scrapers @ .., _operator] = readers else {
        return None;
    };

    let as_given = |scraper: &NetworkPolicyPeer| NetworkPeer {
        pod_selector: scraper.pod_selector.clone(),
        namespace_selector: scraper.namespace_selector.clone(),
        ip_block: scraper.ip_block.clone(),
    };
    (*first == own_namespace()).then(|| scrapers.iter().map(as_given).collect())
}

fn controllers(cluster: &Cluster, operator: &NetworkPolicyPeer) -> DesiredObject {
    let names = &cluster.names;
    let peers = vec![own_nodes(names), operator.clone()];
    let spec = NetworkPolicySpec {
        pod_selector: Some(labels::matching(labels::role_selector(names, labels::CONTROLLER))),
        policy_types: Some(vec!["Ingress".into()]),
        ingress: Some(vec![from(ports::CONTROLLER, peers)]),
        egress: None,
    };
    policy(cluster, "controllers", spec)
}

fn broker_policy(cluster: &Cluster, operator: &NetworkPolicyPeer) -> DesiredObject {
    let names = &cluster.names;
    let peers = vec![
        own_nodes(names),
        pods(labels::component_selector(names, Component::AclSync)),
        pods(labels::mirrors_selector(&names.cluster)),
        pods(labels::backups_selector(names)),
        operator.clone(),
    ];
    let mut ingress = vec![from(ports::REPLICATION, peers)];
    let listeners = by_name(cluster).into_iter();
    ingress.extend(listeners.map(|listener| client_ingress_rule(cluster, listener, operator)));

    let providers: Vec<&OAuth> = by_name(cluster).into_iter().filter_map(oauth).collect();
    let mut egress: Vec<NetworkPolicyEgressRule> =
        providers.iter().flat_map(|oauth| oauth_provider_rules(oauth)).collect();
    if !providers.is_empty() {
        egress.extend(proxies(cluster).into_iter().map(anywhere));
    }
    if let Some(storage) = &cluster.tiered_storage {
        let rules = cloud_identity::egress(&storage.egress, storage.service_account_name.as_ref());
        egress.extend(rules.iter().map(allowed));
    }

    let spec = NetworkPolicySpec {
        pod_selector: Some(labels::matching(labels::role_selector(names, labels::BROKER))),
        policy_types: Some(if egress.is_empty() {
            vec!["Ingress".into()]
        } else {
            both_directions()
        }),
        ingress: Some(ingress),
        egress: Some(egress).filter(|egress| !egress.is_empty()),
    };
    policy(cluster, "brokers", spec)
}

fn acl_sync(cluster: &Cluster) -> DesiredObject {
    let names = &cluster.names;
    let selector = labels::component_selector(names, Component::AclSync);
    let spec = NetworkPolicySpec {
        pod_selector: Some(labels::matching(selector)),
        policy_types: Some(both_directions()),
        ingress: Some(Vec::new()),
        egress: Some(vec![dns(), to(&[ports::REPLICATION], own_nodes(names))]),
    };
    policy(cluster, "acl-sync", spec)
}

/// Lets the pod of a mirror connect to the cluster's brokers, to the workers with these labels, and to these ports of
/// any address.
pub(super) fn mirror(
    cluster: &Cluster,
    metadata: ObjectMeta,
    workers: Option<BTreeMap<String, String>>,
    others: &BTreeSet<i32>,
) -> DesiredObject {
    let mut egress = vec![to(&[ports::REPLICATION], own_nodes(&cluster.names))];
    egress.extend(workers.map(|labels| to(&[ports::CONNECT], pods(labels))));
    for_helper(metadata, Vec::new(), egress, others)
}

/// Who manages the connectors of a group of workers.
pub enum Manager<'a> {
    /// The operator. The workers use a client listener.
    Operator {
        namespace: Option<&'a str>,
        metrics_from: &'a [NetworkPeer],
    },
    /// The pod of the mirror with this name. The workers log in as it does.
    Mirror(&'a str),
}

/// Opens the REST API of Connect workers to their manager and to each other. They may connect to the brokers, and as
/// `rules` say.
pub(super) fn workers(
    cluster: &Cluster,
    metadata: ObjectMeta,
    manager: &Manager<'_>,
    rules: &[EgressRule],
) -> DesiredObject {
    let group = pods(metadata.labels.clone().unwrap_or_default());
    let readers = match manager {
        Manager::Operator {
            namespace,
            metrics_from,
        } if cluster.jmx_exporter => Some(metrics_readers(cluster, &operator(*namespace), metrics_from)),
        _ => None,
    };
    let (manager, listeners) = match manager {
        Manager::Operator { namespace, .. } => (
            operator(*namespace),
            // Without a login, a connector would get past the ACLs of its workers.
            by_name(cluster)
                .into_iter()
                .filter(|listener| listener.is_hardened())
                .flat_map(pod_ports)
                .collect(),
        ),
        Manager::Mirror(name) => (
            pods(labels::mirror_labels(&cluster.names.cluster, name)),
            vec![ports::REPLICATION],
        ),
    };

    let mut ingress = vec![from(ports::CONNECT, vec![group.clone(), manager])];
    ingress.extend(readers.map(|readers| from(ports::METRICS, readers)));

    let mut egress = vec![
        to(&listeners, behind_service(&cluster.names, labels::BROKER)),
        to(&[ports::CONNECT], group),
    ];
    egress.extend(rules.iter().map(allowed));
    for_helper(metadata, ingress, egress, &BTreeSet::new())
}

fn allowed(rule: &EgressRule) -> NetworkPolicyEgressRule {
    NetworkPolicyEgressRule {
        to: if rule.to.is_empty() {
            any_address(&rule.ports)
        } else {
            Some(rule.to.iter().map(peer).collect())
        },
        ports: Some(with_mesh(rule.ports.iter().copied())),
    }
}

/// Lets the pods of a backup or restore connect to the brokers, to the port of the storage, and as `rules` say.
pub(super) fn backup(
    cluster: &Cluster,
    metadata: ObjectMeta,
    storage: &ObjectStorage,
    rules: &[EgressRule],
) -> DesiredObject {
    // The pods run only the operator's code, so the user's rules needn't narrow the way to the token service.
    let identity = cloud_identity::egress(&[], storage.service_account_name.as_ref());
    let mut egress = vec![to(&[ports::REPLICATION], own_nodes(&cluster.names))];
    egress.extend(rules.iter().chain(&identity).map(allowed));

    let endpoint = storage.endpoint.as_deref().unwrap_or_default();
    let mut others = BTreeSet::from([port_of(endpoint)]);
    others.extend(storage.proxy.as_deref().map(port_of));

    for_helper(metadata, Vec::new(), egress, &others)
}

/// The port of an HTTP or HTTPS address. Without an address, that of HTTPS.
fn port_of(url: &str) -> i32 {
    let host = url.split('/').nth(2).unwrap_or_default();
    let port = host.rsplit_once(':').and_then(|(_, port)| port.parse().ok());
    port.unwrap_or(if url.starts_with("http:") { 80 } else { 443 })
}

/// A policy for the pods with the labels of `metadata`. Besides these rules it allows DNS, and `others` at any address.
fn for_helper(
    metadata: ObjectMeta,
    ingress: Vec<NetworkPolicyIngressRule>,
    egress: Vec<NetworkPolicyEgressRule>,
    others: &BTreeSet<i32>,
) -> DesiredObject {
    let others = others.iter().copied().map(anywhere);
    let spec = NetworkPolicySpec {
        pod_selector: metadata.labels.clone().map(labels::matching),
        policy_types: Some(both_directions()),
        ingress: Some(ingress),
        egress: Some([dns()].into_iter().chain(egress).chain(others).collect()),
    };
    let object = NetworkPolicy {
        metadata,
        spec: Some(spec),
    };
    DesiredObject::new(ObjectKind::NetworkPolicy, &object)
}

/// The OAuth settings of a listener. Brokers connect to the OAuth provider to fetch its keys. They need no connection
/// for Kerberos, since they verify tickets with their own key.
fn oauth(listener: &ClientListener) -> Option<&OAuth> {
    match &listener.authentication {
        ClientAuth::OAuth(oauth) => Some(oauth),
        _ => None,
    }
}

/// Allows connections to the OAuth provider at any address. For a Service, a policy applies to the port of its pods,
/// which isn't known here. If the provider is in this Kubernetes cluster, all ports of its namespace are therefore
/// open.
fn oauth_provider_rules(oauth: &OAuth) -> Vec<NetworkPolicyEgressRule> {
    let url = oauth.jwks_endpoint.trim_start_matches("https://");
    let authority = url.split(['/', '?']).next().unwrap_or_default();
    let (host, port) = authority.rsplit_once(':').unwrap_or((authority, "443"));

    let inside = match host.split('.').collect::<Vec<_>>().as_slice() {
        [_, namespace, "svc", ..] => Some(NetworkPolicyEgressRule {
            to: Some(vec![whole_namespace(namespace)]),
            ports: None,
        }),
        _ => None,
    };

    [anywhere(port.parse().unwrap_or(443))]
        .into_iter()
        .chain(oauth.more_ports.iter().copied().map(anywhere))
        .chain(inside)
        .collect()
}

/// Ports of the proxies that brokers use.
fn proxies(cluster: &Cluster) -> BTreeSet<i32> {
    let pools = cluster.pools.iter().filter(|pool| pool.roles.broker);
    let options = pools.map(|pool| cluster.jvm_options_of(pool).collect::<Vec<_>>());
    options.filter_map(|options| proxy(&options)).collect()
}

/// Port of the proxy for `https` addresses in the user's JVM options.
fn proxy(options: &[&str]) -> Option<i32> {
    let option = |name: &str| options.iter().rev().find_map(|option| option.strip_prefix(name));
    option("-Dhttps.proxyHost=")?;
    Some(
        option("-Dhttps.proxyPort=")
            .and_then(|port| port.parse().ok())
            .unwrap_or(443),
    )
}

fn anywhere(port: i32) -> NetworkPolicyEgressRule {
    NetworkPolicyEgressRule {
        to: any_address(&[port]),
        ports: Some(with_mesh([port])),
    }
}

/// The destinations of a rule that names none. They leave out the instance metadata if these ports would reach it.
fn any_address(ports: &[i32]) -> Option<Vec<NetworkPolicyPeer>> {
    let block_without = |cidr: &str, metadata: &str| NetworkPolicyPeer {
        ip_block: Some(IPBlock {
            cidr: cidr.to_owned(),
            except: Some(vec![metadata.to_owned()]),
        }),
        ..NetworkPolicyPeer::default()
    };
    // In Cilium, no block of addresses matches a pod.
    let all_pods = NetworkPolicyPeer {
        namespace_selector: Some(LabelSelector::default()),
        ..NetworkPolicyPeer::default()
    };

    ports.contains(&cloud_identity::METADATA_PORT).then(|| {
        vec![
            block_without("0.0.0.0/0", cloud_identity::METADATA_IPV4),
            block_without("::/0", cloud_identity::METADATA_IPV6),
            all_pods,
        ]
    })
}

fn client_ingress_rule(
    cluster: &Cluster,
    listener: &ClientListener,
    operator: &NetworkPolicyPeer,
) -> NetworkPolicyIngressRule {
    let allowed_peers = listener
        .transition
        .exception_peers
        .as_ref()
        .unwrap_or(&listener.allowed_peers);
    let mut peers: Vec<NetworkPolicyPeer> = allowed_peers.iter().map(peer).collect();
    let ports = Some(with_mesh(pod_ports(listener)));
    if peers.is_empty() && listener.with_widest_exposure().is_exposed() {
        // External traffic comes from Kubernetes nodes or addresses that no selector matches.
        return NetworkPolicyIngressRule { from: None, ports };
    }

    if peers.is_empty() {
        peers.push(own_namespace());
    }

    let teams = cluster
        .teams
        .iter()
        .filter(|team| team.listeners.is_empty() || team.listeners.contains(&listener.name));
    if listener.is_hardened() {
        peers.extend(teams.map(|team| whole_namespace(&team.namespace)));
    }
    if listener.authentication.has_tls() {
        peers.push(operator.clone());
    }

    NetworkPolicyIngressRule {
        from: Some(peers),
        ports,
    }
}

fn pod_ports(listener: &ClientListener) -> impl Iterator<Item = i32> {
    std::iter::once(listener.pod_port()).chain(listener.transition.other_pod_ports.iter().copied())
}

fn peer(peer: &NetworkPeer) -> NetworkPolicyPeer {
    NetworkPolicyPeer {
        pod_selector: peer.pod_selector.clone(),
        namespace_selector: peer.namespace_selector.clone(),
        ip_block: peer.ip_block.clone(),
    }
}

fn policy(cluster: &Cluster, suffix: &str, spec: NetworkPolicySpec) -> DesiredObject {
    let name = format!("{}-{suffix}", cluster.names.cluster);
    let object = NetworkPolicy {
        metadata: labels::owned(cluster, &name, labels::labels(&cluster.names, Component::Node)),
        spec: Some(spec),
    };
    DesiredObject::new(ObjectKind::NetworkPolicy, &object)
}

fn both_directions() -> Vec<String> {
    vec!["Ingress".into(), "Egress".into()]
}

fn pods(selector: BTreeMap<String, String>) -> NetworkPolicyPeer {
    NetworkPolicyPeer {
        pod_selector: Some(labels::matching(selector)),
        ..NetworkPolicyPeer::default()
    }
}

fn own_nodes(names: &ClusterNames) -> NetworkPolicyPeer {
    pods(labels::nodes_selector(names))
}

/// Nodes with a role, by the selector of their Services. AWS's network plugin allows the address of a Service only if a
/// rule matches that selector.
fn behind_service(names: &ClusterNames, role: &str) -> NetworkPolicyPeer {
    pods(labels::role_selector(names, role))
}

/// The operator's pods in its namespace, or in any namespace if that is unknown.
fn operator(namespace: Option<&str>) -> NetworkPolicyPeer {
    let namespace = namespace.map(|name| labels::matching(labels::namespace(name)));
    NetworkPolicyPeer {
        namespace_selector: Some(namespace.unwrap_or_default()),
        ..pods(labels::operator_selector())
    }
}

/// The namespace that was passed to [`operator`] when this policy was rendered.
pub fn operator_namespace(policy: &NetworkPolicy) -> Option<String> {
    let rules = policy.spec.iter().flat_map(|spec| spec.ingress.iter().flatten());
    let mut peers = rules.flat_map(|rule| rule.from.iter().flatten());
    peers.find_map(|peer| {
        let name = peer
            .namespace_selector
            .as_ref()?
            .match_labels
            .as_ref()?
            .values()
            .next()?;
        (*peer == operator(Some(name))).then(|| name.clone())
    })
}

fn own_namespace() -> NetworkPolicyPeer {
    NetworkPolicyPeer {
        pod_selector: Some(LabelSelector::default()),
        ..NetworkPolicyPeer::default()
    }
}

fn whole_namespace(name: &str) -> NetworkPolicyPeer {
    NetworkPolicyPeer {
        namespace_selector: Some(labels::matching(labels::namespace(name))),
        ..NetworkPolicyPeer::default()
    }
}

fn from(port: i32, peers: Vec<NetworkPolicyPeer>) -> NetworkPolicyIngressRule {
    NetworkPolicyIngressRule {
        from: Some(peers),
        ports: Some(with_mesh([port])),
    }
}

fn to(numbers: &[i32], peer: NetworkPolicyPeer) -> NetworkPolicyEgressRule {
    NetworkPolicyEgressRule {
        to: Some(vec![peer]),
        ports: Some(with_mesh(numbers.iter().copied())),
    }
}

/// DNS at any address, because a node-local cache isn't a pod. The DNS pods of OpenShift listen on port 5353 behind
/// their Service.
fn dns() -> NetworkPolicyEgressRule {
    let both = |number| [port("UDP", number), port("TCP", number)];
    NetworkPolicyEgressRule {
        to: None,
        ports: Some([both(53), both(5353)].concat()),
    }
}

/// These TCP ports, and the one through which an ambient mesh sends all connections.
fn with_mesh(numbers: impl IntoIterator<Item = i32>) -> Vec<NetworkPolicyPort> {
    let all = numbers.into_iter().chain([ports::MESH]);
    all.map(|number| port("TCP", number)).collect()
}

fn port(protocol: &str, number: i32) -> NetworkPolicyPort {
    NetworkPolicyPort {
        port: Some(IntOrString::Int(number)),
        protocol: Some(protocol.to_owned()),
        end_port: None,
    }
}
