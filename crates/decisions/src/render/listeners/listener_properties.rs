//! Listener configuration of a node: ports, advertised addresses, protocols and key stores.
//!
//! | listener | protocol | authentication | trusts |
//! |---|---|---|---|
//! | CONTROLLER, REPLICATION | SSL | both sides by certificate | cluster CA |
//! | client, `Mtls` | SSL | both sides by certificate | clients CA |
//! | client, `ScramSha512`, `Plain` | SASL_SSL | broker by certificate, client by password | – |
//! | client, `OAuth` | SASL_SSL | broker by certificate, client by signed token | keys of the JWKS endpoint |
//! | client, `ServiceAccount` | SASL_SSL | broker by certificate, client by signed token | Kubernetes' signing keys |
//! | client, `Kerberos` | SASL_SSL | broker by certificate and ticket, client by ticket | the realm |
//! | client, with an exception | PLAINTEXT, SASL_PLAINTEXT or SSL | none, or client by password | – |

use crate::model::listeners::ports;
use crate::model::principals::{self, Principals};
use crate::model::{ClientAuth, ClientListener, Cluster, ListenerAddress, Node, node_address_key, with_port};
use crate::render::input::Input;
use crate::render::pods::file_paths::{
    KERBEROS, LISTENER_FILES, SERVER_TLS, TLS, certificate_file, oauth_authority, signing_keys_url,
};
use productionkafka_api::{Kerberos, NodeAddressType, OAuth};
use std::collections::BTreeMap;

pub const CONTROLLER: &str = "CONTROLLER";
pub const REPLICATION: &str = "REPLICATION";
/// Maps the subject `CN=alice` to `User:alice`. It's for client listeners only; `model::principals` has the mapping
/// between nodes.
const PRINCIPAL_MAPPING: &str = "RULE:^CN=([^,]+).*$/$1/,DEFAULT";

struct Socket {
    name: String,
    port: i32,
    /// `host:port` that the node advertises.
    advertised: String,
}

/// Adds the settings of all listeners that the node has or connects to.
pub fn add(settings: &mut BTreeMap<String, String>, input: &Input<'_>, node: &Node<'_>) {
    let sockets = node_sockets(input, node);
    let listen: Vec<String> = sockets
        .iter()
        .map(|socket| format!("{}://:{}", socket.name, socket.port))
        .collect();
    settings.insert("listeners".into(), listen.join(","));
    if by_kubernetes_node(input, node).is_none() {
        settings.insert("advertised.listeners".into(), advertised(&sockets));
    }

    settings.insert("controller.listener.names".into(), CONTROLLER.into());
    settings.insert("listener.security.protocol.map".into(), protocols(input, node));

    mutual_tls(settings, CONTROLLER, input.state.principals);
    if node.roles.broker {
        mutual_tls(settings, REPLICATION, input.state.principals);
        for listener in reachable(input, node) {
            add_client_listener_security(settings, input, listener, node);
        }
    }
}

fn advertised(sockets: &[Socket]) -> String {
    let entry = |socket: &Socket| format!("{}://{}", socket.name, socket.advertised);
    sockets.iter().map(entry).collect::<Vec<_>>().join(",")
}

/// The advertised listeners of a broker whose address is known only when its pod starts.
pub struct AdvertisedAtStart {
    /// With references to `variables`, and with the keys of addresses from the operator in braces.
    pub listeners: String,
    /// Fields of the pod, by the name of their environment variable.
    pub variables: BTreeMap<&'static str, &'static str>,
    pub needs_node_addresses: bool,
}

/// `None` unless the node has a node port listener without a domain.
pub fn by_kubernetes_node(input: &Input<'_>, node: &Node<'_>) -> Option<AdvertisedAtStart> {
    let kinds = address_types(input, node);
    let first = *kinds.first()?;
    Some(AdvertisedAtStart {
        listeners: advertised(&node_sockets(input, node)),
        variables: kinds
            .iter()
            .map(|kind| (variable(*kind, first), field(*kind)))
            .collect(),
        needs_node_addresses: kinds.iter().any(|kind| kind.pod_field().is_none()),
    })
}

fn address_types(input: &Input<'_>, node: &Node<'_>) -> Vec<NodeAddressType> {
    reachable(input, node)
        .iter()
        .filter_map(|listener| listener.exposure.node_address_type())
        .collect()
}

/// The field of the pod that has the address, or that names the Kubernetes node which has it.
fn field(kind: NodeAddressType) -> &'static str {
    kind.pod_field().unwrap_or("spec.nodeName")
}

/// Environment variable with that field. There are only two fields, and the name of the `first` is part of the
/// revision.
fn variable(kind: NodeAddressType, first: NodeAddressType) -> &'static str {
    if field(kind) == field(first) {
        "PK_MACHINE"
    } else {
        "PK_MACHINE_2"
    }
}

/// Client listeners that have an address on this node. Everything in a pod is rendered from these only. Otherwise a
/// listener without an address would restart the pod twice: when it's added, and when it gets its address.
pub fn reachable<'a>(input: &Input<'a>, node: &Node<'_>) -> Vec<&'a ClientListener> {
    if !node.roles.broker {
        return Vec::new();
    }

    by_name(input.cluster)
        .into_iter()
        .filter(|listener| input.addresses.is_reachable(listener, node.id))
        .collect()
}

/// Client listeners sorted by name. Their order in the spec has no meaning, so changing it must not restart a node.
pub fn by_name(cluster: &Cluster) -> Vec<&ClientListener> {
    let mut listeners: Vec<&ClientListener> = cluster.listeners.iter().collect();
    listeners.sort_by(|left, right| left.name.cmp(&right.name));
    listeners
}

fn node_sockets(input: &Input<'_>, node: &Node<'_>) -> Vec<Socket> {
    let socket = |name: &str, port, advertised| Socket {
        name: name.to_owned(),
        port,
        advertised,
    };
    let pod_address = |port: i32| format!("{}:{port}", node.names.host);

    let mut sockets = Vec::new();
    if node.roles.controller {
        sockets.push(socket(CONTROLLER, ports::CONTROLLER, pod_address(ports::CONTROLLER)));
    }
    if node.roles.broker {
        sockets.push(socket(REPLICATION, ports::REPLICATION, pod_address(ports::REPLICATION)));
        let first = address_types(input, node).first().copied().unwrap_or_default();
        let clients = reachable(input, node).into_iter();
        sockets.extend(clients.map(|listener| {
            let address = input.addresses.of(&listener.name, node.id);
            let outside = address.map(|address| outside(listener, address, first));
            let advertised = outside.unwrap_or_else(|| pod_address(listener.pod_port()));
            socket(&listener.kafka_name(), listener.pod_port(), advertised)
        }));
    }

    sockets
}

/// Advertised `host:port` outside the pod network.
fn outside(listener: &ClientListener, address: &ListenerAddress, first: NodeAddressType) -> String {
    let kind = match (&address.host, listener.exposure.node_address_type()) {
        (Some(host), None) => return with_port(host, address.port),
        (_, kind) => kind.unwrap_or(first),
    };

    let reference = format!("$({})", variable(kind, first));
    match kind.pod_field() {
        Some(_) => format!("{reference}:{}", address.port),
        None => format!("{{{}}}:{}", node_address_key(&reference, kind), address.port),
    }
}

/// Protocol of each listener. Controllers need the entry for REPLICATION too, because it's their
/// `inter.broker.listener.name`. Its default protocol would be plaintext.
fn protocols(input: &Input<'_>, node: &Node<'_>) -> String {
    let mut map = vec![format!("{CONTROLLER}:SSL"), format!("{REPLICATION}:SSL")];
    map.extend(reachable(input, node).into_iter().map(|listener| {
        let protocol = match listener.authentication {
            ClientAuth::Mtls | ClientAuth::Anonymous => "SSL",
            ClientAuth::PlaintextAnonymous => "PLAINTEXT",
            ClientAuth::PlaintextScram => "SASL_PLAINTEXT",
            ClientAuth::ScramSha512
            | ClientAuth::Plain(_)
            | ClientAuth::OAuth(_)
            | ClientAuth::ServiceAccount
            | ClientAuth::Kerberos(_) => "SASL_SSL",
        };
        format!("{}:{protocol}", listener.kafka_name())
    }));
    map.join(",")
}

fn prefix(listener: &str) -> String {
    format!("listener.name.{}.", listener.to_ascii_lowercase())
}

/// Adds key store, trust store and principal mapping of an internal listener. Kafka's own clients for these listeners
/// (Raft, replica fetchers, forwarding) use the same settings.
fn mutual_tls(settings: &mut BTreeMap<String, String>, listener: &str, node_principals: Principals) {
    key_store(settings, listener, &format!("{TLS}/node.pem"));
    trust(settings, listener, &format!("{TLS}/cluster-ca.crt"));
    if node_principals.are_mapped() {
        map_principals(settings, listener, principals::MAPPING);
    }
}

fn map_principals(settings: &mut BTreeMap<String, String>, listener: &str, rules: &str) {
    settings.insert(format!("{}ssl.principal.mapping.rules", prefix(listener)), rules.into());
}

fn trust(settings: &mut BTreeMap<String, String>, listener: &str, authority: &str) {
    let prefix = prefix(listener);
    settings.insert(format!("{prefix}ssl.truststore.type"), "PEM".into());
    settings.insert(format!("{prefix}ssl.truststore.location"), authority.to_owned());
    settings.insert(format!("{prefix}ssl.client.auth"), "required".into());
}

fn key_store(settings: &mut BTreeMap<String, String>, listener: &str, file: &str) {
    let prefix = prefix(listener);
    settings.insert(format!("{prefix}ssl.keystore.type"), "PEM".into());
    settings.insert(format!("{prefix}ssl.keystore.location"), file.to_owned());
}

fn add_client_listener_security(
    settings: &mut BTreeMap<String, String>,
    input: &Input<'_>,
    listener: &ClientListener,
    node: &Node<'_>,
) {
    let name = listener.kafka_name();
    let key_file = if listener.certificate.is_some() {
        format!("{LISTENER_FILES}/{}", certificate_file(&listener.name))
    } else {
        format!("{SERVER_TLS}/server.pem")
    };
    if listener.authentication.has_tls() {
        key_store(settings, &name, &key_file);
    }

    if listener.authentication == ClientAuth::Mtls {
        trust(settings, &name, &format!("{SERVER_TLS}/clients-ca.crt"));
        map_principals(settings, &name, PRINCIPAL_MAPPING);
        return;
    }

    let prefix = prefix(&name);
    let keys = match &listener.authentication {
        ClientAuth::ScramSha512 | ClientAuth::PlaintextScram => scram(),
        // The users are in the JAAS file that the JVM loads at start.
        ClientAuth::Plain(_) => vec![(MECHANISMS, "PLAIN".to_owned())],
        ClientAuth::OAuth(oauth) => oauth_bearer(&listener.name, oauth),
        ClientAuth::ServiceAccount => oauth_bearer(&listener.name, &kubernetes_as_provider(input)),
        ClientAuth::Kerberos(kerberos) => gssapi(kerberos, node),
        ClientAuth::Mtls | ClientAuth::Anonymous | ClientAuth::PlaintextAnonymous => Vec::new(),
    };

    settings.extend(keys.into_iter().map(|(key, value)| (format!("{prefix}{key}"), value)));
}

const MECHANISMS: &str = "sasl.enabled.mechanisms";

type Keys = Vec<(&'static str, String)>;

/// Enables two SCRAM mechanisms, so that a user can have two valid passwords during a password rotation.
fn scram() -> Keys {
    let module = "org.apache.kafka.common.security.scram.ScramLoginModule required;";
    vec![
        (MECHANISMS, "SCRAM-SHA-512,SCRAM-SHA-256".into()),
        ("scram-sha-256.sasl.jaas.config", module.into()),
        ("scram-sha-512.sasl.jaas.config", module.into()),
    ]
}

/// Sets Kafka's own validator explicitly, because a default accepted any token (CVE-2026-33557). Keys, issuer and
/// audience are always set (CVE-2026-110985).
fn oauth_bearer(listener: &str, oauth: &OAuth) -> Keys {
    // With any option in this line, the broker also creates a token for itself. It never uses that token, but fails
    // without a subject name. The name has no effect on which tokens the broker accepts from clients.
    let trust_options = if oauth.ca_secret_name.is_some() {
        let file = oauth_authority(listener);
        format!(
            " ssl.truststore.type=\"PEM\" ssl.truststore.location=\"{file}\" unsecuredLoginStringClaim_sub=\"nobody\""
        )
    } else {
        String::new()
    };

    let module = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required";
    vec![
        (MECHANISMS, "OAUTHBEARER".into()),
        ("oauthbearer.sasl.jaas.config", format!("{module}{trust_options};")),
        (
            "oauthbearer.sasl.server.callback.handler.class",
            "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler".into(),
        ),
        (
            "oauthbearer.sasl.oauthbearer.jwt.validator.class",
            "org.apache.kafka.common.security.oauthbearer.BrokerJwtValidator".into(),
        ),
        (
            "oauthbearer.sasl.oauthbearer.jwks.endpoint.url",
            oauth.jwks_endpoint.clone(),
        ),
        ("oauthbearer.sasl.oauthbearer.expected.issuer", oauth.issuer.clone()),
        (
            "oauthbearer.sasl.oauthbearer.expected.audience",
            oauth.audience.join(","),
        ),
        (
            "oauthbearer.sasl.oauthbearer.sub.claim.name",
            oauth.principal_claim.clone(),
        ),
    ]
}

/// A broker only has such a listener once the issuer is known.
fn kubernetes_as_provider(input: &Input<'_>) -> OAuth {
    let keys = input.addresses.usable_signing_keys();
    OAuth {
        jwks_endpoint: signing_keys_url(),
        issuer: keys.map_or_default(|keys| keys.issuer.clone()),
        audience: vec![input.cluster.names.token_audience()],
        principal_claim: "sub".into(),
        ca_secret_name: None,
        more_ports: Vec::new(),
    }
}

/// The principal of a broker contains the host name by which clients reach it. The broker only accepts tickets, for
/// which its keytab is sufficient. If it had to request a ticket itself, it couldn't start while the KDC is down.
fn gssapi(kerberos: &Kerberos, node: &Node<'_>) -> Keys {
    let principal = format!("{}/{}@{}", kerberos.service_name, node.names.host, kerberos.realm);
    let module = "com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true isInitiator=false";
    vec![
        (MECHANISMS, "GSSAPI".into()),
        (
            "gssapi.sasl.jaas.config",
            format!("{module} keyTab=\"{KERBEROS}/kafka.keytab\" principal=\"{principal}\";"),
        ),
        ("sasl.kerberos.service.name", kerberos.service_name.clone()),
    ]
}
