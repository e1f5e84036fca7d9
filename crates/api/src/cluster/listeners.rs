//! Client listeners. The internal listeners (controllers, replication) are the operator's own.

use crate::Exception;
use k8s_openapi::api::networking::v1::IPBlock;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A listener for clients.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, KubeSchema)]
#[x_kube(
    validation = ("has(self.exception) == (self.authentication.type == 'None' || has(self.tls) && self.tls == 'Disabled')", "exception, with reason and until, is required for a listener without TLS or login, and not allowed for others"),
    validation = ("!has(self.tls) || self.tls != 'Disabled' || self.authentication.type in ['None', 'ScramSha512']", "tls: Disabled is only possible with the authentication types None and ScramSha512")
)]
#[serde(rename_all = "camelCase")]
pub struct Listener {
    /// Name of the listener. Kafka uses it in upper case. `controller` and `replication` are reserved.
    #[schemars(length(min = 1, max = 15), regex(pattern = r"^[a-z][a-z0-9]*$"))]
    pub name: String,
    /// Port at which brokers listen.
    #[schemars(range(min = 9092, max = 9399))]
    pub port: i32,
    /// From where clients reach the listener.
    #[serde(default)]
    pub exposure: Exposure,
    /// How clients authenticate.
    pub authentication: Authentication,
    /// `Disabled` needs an `exception`. Default: `Enabled`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls: Option<ListenerTls>,
    /// Allows `tls: Disabled` and the authentication type `None`. Such a listener must be internal and have `allowedPeers`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exception: Option<Exception>,
    /// Who may connect, as NetworkPolicy peers. Empty: all pods of the namespace for an internal listener, and every address for
    /// an exposed one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32))]
    pub allowed_peers: Vec<NetworkPeer>,
    /// A server certificate of your own. Default: the operator issues one with the cluster CA.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certificate: Option<ListenerCertificate>,
    /// More host names and IP addresses for the certificates that the operator issues to brokers, such as the bootstrap address of
    /// a former cluster. A change needs no restart.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), inner(length(min = 1, max = 253)))]
    pub alternative_names: Vec<String>,
}

impl Listener {
    pub fn has_tls(&self) -> bool {
        self.tls != Some(ListenerTls::Disabled)
    }

    /// Whether the Secret of a user with this authentication can have its address. Secrets are always for TLS.
    pub fn is_for_secrets(&self, authentication: AuthenticationType) -> bool {
        self.has_tls() && self.authentication.kind == authentication
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ListenerTls {
    Enabled,
    Disabled,
}

/// From where clients reach the listener. Every type but `Internal` gives each broker an address of its own.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(
    validation = ("!has(self.loadBalancer) || self.type == 'LoadBalancer'", "loadBalancer needs type: LoadBalancer"),
    validation = ("!has(self.nodePort) || self.type == 'NodePort'", "nodePort needs type: NodePort"),
    validation = ("has(self.gateway) == (self.type == 'Gateway')", "gateway is required for type: Gateway and not allowed for \
     other types")
)]
#[serde(rename_all = "camelCase")]
pub struct Exposure {
    /// Type of the addresses.
    #[serde(default, rename = "type")]
    pub kind: ExposureType,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub load_balancer: Option<LoadBalancer>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node_port: Option<NodePort>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gateway: Option<Gateway>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ExposureType {
    /// DNS names of pods, inside the Kubernetes cluster.
    #[default]
    Internal,
    /// A Service of type LoadBalancer for each broker, and one for bootstrap.
    LoadBalancer,
    /// A Service of type NodePort for each broker, at the address of its Kubernetes node.
    NodePort,
    /// A TLSRoute for each broker, at a Gateway that passes TLS through.
    Gateway,
    /// A Service of type ClusterIP for each broker, for networks that route Service addresses.
    ClusterIP,
}

/// Settings of the load balancers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[serde(rename_all = "camelCase")]
pub struct LoadBalancer {
    /// `loadBalancerClass` of the Services. It can't be changed after they are created.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub class: Option<String>,
    /// Gives broker 100 the name `broker-100.<domain>`, and bootstrap `bootstrap.<domain>`. external-dns creates the DNS
    /// records; without it you do. Default: clients use the addresses of the load balancers.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 200))]
    pub domain: Option<String>,
    /// Annotations of all Services.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 32))]
    pub annotations: BTreeMap<String, String>,
    /// More annotations of the bootstrap Service.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 32))]
    pub bootstrap_annotations: BTreeMap<String, String>,
    /// Settings for the Service of one broker, such as a fixed address.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100))]
    #[x_kube(merge_strategy = kube::core::ListMerge::Map(vec!["id".into()]))]
    pub brokers: Vec<BrokerService>,
    /// Client networks in CIDR notation (`loadBalancerSourceRanges`). Empty: all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64), inner(length(min = 3, max = 64)))]
    pub source_ranges: Vec<String>,
    #[serde(default)]
    pub external_traffic_policy: TrafficPolicy,
}

/// The Service of one broker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct BrokerService {
    /// Node id of the broker.
    #[schemars(range(min = 0, max = 9999))]
    pub id: i32,
    /// More annotations of this Service.
    #[schemars(extend("maxProperties" = 32))]
    pub annotations: BTreeMap<String, String>,
}

impl LoadBalancer {
    /// Name by which clients know a broker, or any of them; `None`: it has none of its own.
    pub fn host(&self, broker: Option<i32>) -> Option<String> {
        self.domain.as_ref().map(|domain| host(domain, broker))
    }
}

/// Of one broker, or of the address behind which every broker is.
fn host(domain: &str, broker: Option<i32>) -> String {
    match broker {
        Some(id) => format!("broker-{id}.{domain}"),
        None => format!("bootstrap.{domain}"),
    }
}

/// Settings of node ports.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct NodePort {
    /// Which address of the Kubernetes node clients use, unless there is a `domain`.
    #[serde(default)]
    pub address_type: NodeAddressType,
    /// Gives broker 100 the name `broker-100.<domain>`, which must lead to its Kubernetes node or, with
    /// `externalTrafficPolicy: Cluster`, to any one. external-dns creates the DNS records; without it you do.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 200))]
    pub domain: Option<String>,
    /// Annotations of the brokers' Services.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 32))]
    pub annotations: BTreeMap<String, String>,
    #[serde(default)]
    pub external_traffic_policy: TrafficPolicy,
}

impl NodePort {
    /// Name by which clients know a broker; `None`: it has none of its own.
    pub fn host(&self, broker: i32) -> Option<String> {
        self.domain.as_ref().map(|domain| host(domain, Some(broker)))
    }
}

/// `externalTrafficPolicy` of the Services.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum TrafficPolicy {
    #[default]
    Cluster,
    /// Keeps the client's address. Only the Kubernetes node of the broker accepts its traffic.
    Local,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum NodeAddressType {
    /// IP address inside the Kubernetes cluster's network.
    #[default]
    InternalIP,
    /// Name of the Kubernetes node, which clients must be able to resolve.
    Hostname,
    /// IP address of the Kubernetes node outside of the cluster's network.
    ExternalIP,
    /// DNS name of the Kubernetes node outside of the cluster's network.
    ExternalDNS,
    /// DNS name of the Kubernetes node inside the cluster's network.
    InternalDNS,
}

impl NodeAddressType {
    /// The field of a pod that has this address. `None`: only `status.addresses` of its Kubernetes node has it.
    pub const fn pod_field(self) -> Option<&'static str> {
        match self {
            Self::InternalIP => Some("status.hostIP"),
            Self::Hostname => Some("spec.nodeName"),
            Self::ExternalIP | Self::ExternalDNS | Self::InternalDNS => None,
        }
    }
}

impl Exposure {
    /// Which address of their Kubernetes node the brokers advertise, if any.
    pub fn node_address_type(&self) -> Option<NodeAddressType> {
        let port = self.node_port.as_ref();
        let has_domain = port.is_some_and(|port| port.domain.is_some());
        if self.kind != ExposureType::NodePort || has_domain {
            return None;
        }

        Some(port.map_or_default(|port| port.address_type))
    }

    /// The same, but only if the operator has to read the address from the Kubernetes node.
    pub fn address_type_to_read(&self) -> Option<NodeAddressType> {
        self.node_address_type().filter(|kind| kind.pod_field().is_none())
    }
}

/// A Gateway in the same namespace. Its listener needs `protocol: TLS` and `tls.mode: Passthrough`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Gateway {
    /// Name of the Gateway.
    #[schemars(length(min = 1, max = 63))]
    pub name: String,
    /// Name of the Gateway's listener. Default: any that accepts the host names.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    pub section_name: Option<String>,
    /// Gives broker 100 the name `broker-100.<domain>`, and bootstrap `bootstrap.<domain>`. You create the DNS records.
    #[schemars(length(min = 1, max = 200))]
    pub domain: String,
    /// Port of the Gateway's listener, as clients reach it.
    #[serde(default = "https")]
    #[schemars(range(min = 1, max = 65535))]
    pub port: i32,
}

impl Gateway {
    /// Host name by which clients know a broker.
    pub fn broker_host(&self, broker: i32) -> String {
        host(&self.domain, Some(broker))
    }

    /// Host name behind which every broker is.
    pub fn bootstrap_host(&self) -> String {
        host(&self.domain, None)
    }
}

const fn https() -> i32 {
    443
}

/// How clients authenticate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(
    validation = ("has(self.plain) == (self.type == 'Plain')", "plain is required for type: Plain and not allowed for other \
     types"),
    validation = ("has(self.oauth) == (self.type == 'OAuth')", "oauth is required for type: OAuth and not allowed for other \
     types"),
    validation = ("has(self.kerberos) == (self.type == 'Kerberos')", "kerberos is required for type: Kerberos and not allowed \
     for other types")
)]
#[serde(rename_all = "camelCase")]
pub struct Authentication {
    /// Type of authentication.
    #[serde(rename = "type")]
    pub kind: AuthenticationType,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub plain: Option<Plain>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub oauth: Option<OAuth>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kerberos: Option<Kerberos>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum AuthenticationType {
    ScramSha512,
    Mtls,
    /// SASL/PLAIN. Clients send their password to the broker; only TLS protects it.
    Plain,
    /// SASL/OAUTHBEARER, with signed tokens of an OpenID Connect provider.
    OAuth,
    /// SASL/OAUTHBEARER, with the tokens of Kubernetes' ServiceAccounts. Their audience must be
    /// `kafka.<namespace>.<name>` of this resource.
    ServiceAccount,
    /// SASL/GSSAPI.
    Kerberos,
    /// No login. It needs an `exception`, and clients may do what `security.authorization.anonymous` lists.
    None,
}

/// Users of SASL/PLAIN.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Plain {
    /// Secret in the same namespace with a key for each user and the password as its value. After a change, brokers restart one
    /// at a time.
    #[schemars(length(min = 1, max = 253))]
    pub secret_name: String,
}

/// Which tokens are valid: signed by a key of the JWKS endpoint, from this issuer, for this audience.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct OAuth {
    /// `sasl.oauthbearer.jwks.endpoint.url`, with `https`. It is the only such address that brokers may reach.
    #[schemars(length(min = 9, max = 512), regex(pattern = r"^https://[A-Za-z0-9._~:/?=&%-]+$"))]
    pub jwks_endpoint: String,
    /// Required claim `iss`.
    #[schemars(length(min = 1, max = 512))]
    pub issuer: String,
    /// The claim `aud` must contain one of these.
    #[schemars(length(min = 1, max = 16), inner(length(min = 1, max = 256)))]
    pub audience: Vec<String>,
    /// Claim that holds the name of the principal.
    #[serde(default = "sub")]
    #[schemars(length(min = 1, max = 64), regex(pattern = r"^[A-Za-z0-9_.:-]+$"))]
    pub principal_claim: String,
    /// Secret in the same namespace whose key `ca.crt` has the CA of the JWKS endpoint. Default: the CAs of the image.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub ca_secret_name: Option<String>,
    /// More ports that the brokers' NetworkPolicy opens. If the provider or its ingress runs in this Kubernetes cluster, name
    /// the port of those pods: a policy sees that one, not the port of the Service.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16), inner(range(min = 1, max = 65_535)))]
    pub more_ports: Vec<i32>,
}

fn sub() -> String {
    "sub".into()
}

/// Keys of the brokers, and where the realm's KDC is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Kerberos {
    /// Secret in the same namespace with `krb5.conf`, and with `kafka.keytab`, which has a key of
    /// `<serviceName>/<host>@<realm>` for each broker. The host is `<pod>.<cluster>-nodes.<namespace>.svc`.
    #[schemars(length(min = 1, max = 253))]
    pub secret_name: String,
    /// Kerberos realm.
    #[schemars(length(min = 1, max = 128), regex(pattern = r"^[A-Za-z0-9.-]+$"))]
    pub realm: String,
    /// `sasl.kerberos.service.name`.
    #[serde(default = "kafka")]
    #[schemars(length(min = 1, max = 63), regex(pattern = r"^[a-z][a-z0-9-]*$"))]
    pub service_name: String,
}

fn kafka() -> String {
    "kafka".into()
}

/// A server certificate of your own.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ListenerCertificate {
    /// Secret in the same namespace, as cert-manager writes it: `tls.crt` (chain), `tls.key` (PKCS #8), and `ca.crt` if clients
    /// don't know the CA.
    #[schemars(length(min = 1, max = 253))]
    pub secret_name: String,
}

/// A NetworkPolicy peer: pods by label, optionally in namespaces by label, or addresses.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct NetworkPeer {
    /// Labels of the pods.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pod_selector: Option<LabelSelector>,
    /// Labels of their namespaces. Default: the same namespace.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub namespace_selector: Option<LabelSelector>,
    /// Range of IP addresses outside of this Kubernetes cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ip_block: Option<IPBlock>,
}
