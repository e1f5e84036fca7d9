//! Validates the client listeners: names, ports, exposure, authentication, and the Secrets that they refer to.

use super::facts::ValidationFacts;
use super::findings::Findings;
use super::names::kubernetes_names::{is_dns_label, is_label_key};
use crate::model::listeners::ports;
use crate::model::{ClientAuth, ClientListener, ListenerTransition};
use ipnet::IpNet;
use productionkafka_api::{AuthenticationType, ExposureType, Listener, NetworkPeer, NodeAddressType, NodePort};
use std::collections::BTreeSet;

/// Names that listeners can't have: they're used for the operator's own listeners and ports, and as suffixes of its
/// Services.
pub const TAKEN: [&str; 4] = ["controller", "metrics", "nodes", "replication"];

pub fn check(listeners: &[Listener], facts: &ValidationFacts, findings: &mut Findings) -> Vec<ClientListener> {
    if listeners.is_empty() {
        findings.add("spec.listeners", "is empty: no client could connect; add one");
    }

    let mut names = BTreeSet::new();
    let mut used_ports = BTreeSet::new();
    let mut valid = Vec::new();
    for listener in listeners {
        let path = format!("spec.listeners[{}]", listener.name);
        if TAKEN.contains(&listener.name.as_str()) {
            findings.add(
                format!("{path}.name"),
                "is the name of one of the operator's own listeners or ports: choose another",
            );
        }
        if !names.insert(&listener.name) {
            findings.add(format!("{path}.name"), "two listeners have this name: rename one");
        }

        if !used_ports.insert(listener.port) {
            findings.add(
                format!("{path}.port"),
                format!("two listeners have port {}: change one", listener.port),
            );
        }
        if !(9092..=9399).contains(&listener.port) || [ports::CONTROLLER, ports::REPLICATION].contains(&listener.port) {
            findings.add(
                format!("{path}.port"),
                format!("{} isn't between 9092 and 9399", listener.port),
            );
        }

        peers(&listener.allowed_peers, &path, findings);
        check_exposure(listener, &path, findings);
        node_address(listener, &path, facts, findings);
        oauth(listener, &path, findings);
        check_listener_secrets(listener, &path, facts, findings);

        let Some(authentication) = authentication(listener) else {
            findings.add(
                format!("{path}.authentication"),
                "has a type without the settings of that type: add them",
            );
            continue;
        };
        valid.push(ClientListener {
            name: listener.name.clone(),
            port: listener.port,
            authentication,
            exposure: listener.exposure.clone(),
            certificate: listener.certificate.as_ref().map(|own| own.secret_name.clone()),
            allowed_peers: listener.allowed_peers.clone(),
            transition: ListenerTransition::default(),
        });
    }

    check_kerberos_listeners(listeners, findings);
    domains(listeners, findings);
    valid
}

/// Validates the `allowedPeers` of the field `path`.
pub fn peers(peers: &[NetworkPeer], path: &str, findings: &mut Findings) {
    for (index, allowed) in peers.iter().enumerate() {
        check_network_peer(allowed, &format!("{path}.allowedPeers[{index}]"), findings);
    }
}

fn check_network_peer(peer: &NetworkPeer, path: &str, findings: &mut Findings) {
    let selects = peer.pod_selector.is_some() || peer.namespace_selector.is_some();
    let Some(block) = &peer.ip_block else {
        if !selects {
            findings.add(
                path,
                "selects nothing: give podSelector, namespaceSelector or both, or ipBlock",
            );
        }
        return;
    };

    if selects {
        findings.add(path, "has ipBlock beside a selector: make two peers of them");
    }
    for network in std::iter::once(&block.cidr).chain(block.except.iter().flatten()) {
        check_network(network, &format!("{path}.ipBlock"), findings);
    }
}

/// Kafka takes the audiences as one list that is separated by commas.
fn oauth(listener: &Listener, path: &str, findings: &mut Findings) {
    let Some(oauth) = &listener.authentication.oauth else {
        return;
    };
    if oauth.audience.iter().any(|audience| audience.contains(',')) {
        findings.add(
            format!("{path}.authentication.oauth.audience"),
            "has an entry with a comma: give each audience as an entry of its own",
        );
    }
}

fn check_exposure(listener: &Listener, path: &str, findings: &mut Findings) {
    let path = format!("{path}.exposure");
    if let Some(gateway) = &listener.exposure.gateway {
        dns_name(&gateway.name, &format!("{path}.gateway.name"), findings);
        dns_name(&gateway.domain, &format!("{path}.gateway.domain"), findings);
    }
    if let Some(port) = &listener.exposure.node_port {
        node_port(port, &format!("{path}.nodePort"), findings);
    }

    let Some(balancer) = &listener.exposure.load_balancer else {
        return;
    };
    let path = format!("{path}.loadBalancer");
    if let Some(domain) = &balancer.domain {
        dns_name(domain, &format!("{path}.domain"), findings);
    }
    for range in &balancer.source_ranges {
        check_network(range, &format!("{path}.sourceRanges"), findings);
    }

    let of_brokers = balancer.brokers.iter().flat_map(|broker| broker.annotations.keys());
    let keys = balancer.annotations.keys().chain(balancer.bootstrap_annotations.keys());
    annotations(keys.chain(of_brokers), &path, findings);
}

fn node_port(port: &NodePort, path: &str, findings: &mut Findings) {
    annotations(port.annotations.keys(), path, findings);

    let Some(domain) = &port.domain else { return };
    dns_name(domain, &format!("{path}.domain"), findings);
    if port.address_type != NodeAddressType::default() {
        findings.add(
            format!("{path}.addressType"),
            "does nothing with a domain, because clients use its names: remove one of them",
        );
    }
}

/// A broker doesn't start without the address. A type that was accepted stays valid, because an autoscaler may have
/// removed all Kubernetes nodes that have it.
fn node_address(listener: &Listener, path: &str, facts: &ValidationFacts, findings: &mut Findings) {
    let Some(kind) = listener.exposure.address_type_to_read() else {
        return;
    };
    let Some(available) = &facts.node_address_types else {
        return;
    };

    let mut accepted = facts.accepted.iter().flat_map(|accepted| &accepted.spec.listeners);
    let was_accepted = accepted.any(|earlier| earlier.exposure.address_type_to_read() == Some(kind));
    if !available.contains(&format!("{kind:?}")) && !was_accepted {
        findings.add(
            format!("{path}.exposure.nodePort.addressType"),
            format!(
                "no Kubernetes node has an {kind:?} in status.addresses, or the operator may not read nodes (chart \
                 value rbac.readNodes): choose another type, or a domain"
            ),
        );
    }
}

fn dns_name(text: &str, path: &str, findings: &mut Findings) {
    if !text.split('.').all(is_dns_label) {
        findings.add(path, format!("{text:?} isn't a DNS name"));
    }
}

fn annotations<'a>(keys: impl Iterator<Item = &'a String>, path: &str, findings: &mut Findings) {
    for key in keys.filter(|key| !is_label_key(key)) {
        findings.add(format!("{path}.annotations[{key}]"), "isn't an annotation's key");
    }
}

/// A listener whose brokers have names in a domain.
struct WithDomain<'a> {
    listener: &'a str,
    /// Field of the exposure that has the domain.
    field: &'static str,
    domain: &'a str,
}

impl<'a> WithDomain<'a> {
    fn of(listener: &'a Listener) -> Option<Self> {
        let exposure = &listener.exposure;
        let balancer = exposure
            .load_balancer
            .as_ref()
            .and_then(|balancer| balancer.domain.as_deref());
        let port = exposure.node_port.as_ref().and_then(|port| port.domain.as_deref());
        let gateway = exposure.gateway.as_ref().map(|gateway| gateway.domain.as_str());

        let all = [("loadBalancer", balancer), ("nodePort", port), ("gateway", gateway)];
        all.into_iter().find_map(|(field, domain)| {
            Some(Self {
                listener: &listener.name,
                field,
                domain: domain?,
            })
        })
    }

    /// A name can lead to one address only. Node ports may share a domain, and so may listeners behind Gateways.
    fn clashes(&self, other: &Self) -> bool {
        self.domain == other.domain && (self.field != other.field || self.field == "loadBalancer")
    }
}

/// Rejects a domain that an earlier listener has. Released versions accept domains of Gateways, so the other one is
/// rejected.
fn domains(listeners: &[Listener], findings: &mut Findings) {
    let mut known: Vec<WithDomain<'_>> = listeners.iter().filter_map(WithDomain::of).collect();
    known.sort_by_key(|entry| entry.field != "gateway");

    for (index, entry) in known.iter().enumerate() {
        let Some(other) = known.iter().take(index).find(|other| entry.clashes(other)) else {
            continue;
        };
        findings.add(
            format!("spec.listeners[{}].exposure.{}.domain", entry.listener, entry.field),
            format!(
                "is also the domain of listener {}: its names lead elsewhere; choose another",
                other.listener
            ),
        );
    }
}

fn check_network(text: &str, path: &str, findings: &mut Findings) {
    if text.parse::<IpNet>().is_err() {
        let message = format!("{text:?} isn't a network in CIDR notation, such as 192.0.2.0/24");
        findings.add(path, message);
    }
}

/// A Secret that a listener refers to.
pub struct SecretReference {
    /// Path of the field, relative to the listener.
    field: &'static str,
    pub secret: String,
    /// Keys that the Secret must have. Empty if each key is the name of a user.
    pub keys: &'static [&'static str],
}

/// Keys of a Secret with a server certificate.
pub const CERTIFICATE: &[&str] = &["tls.crt", "tls.key"];

/// Secrets that brokers mount must exist before validation passes. Otherwise pods would wait for them.
fn check_listener_secrets(listener: &Listener, path: &str, facts: &ValidationFacts, findings: &mut Findings) {
    let Some(known) = &facts.secrets else { return };

    for SecretReference { field, secret, keys } in named(listener) {
        let path = format!("{path}.{field}");
        let Some(secret_keys) = known.get(&secret) else {
            findings.wait(
                path,
                format!("Secret {secret} doesn't exist in this namespace: create it"),
            );
            continue;
        };

        let missing: Vec<&&str> = keys.iter().filter(|key| !secret_keys.contains(**key)).collect();
        for key in &missing {
            findings.add(path.clone(), format!("Secret {secret} has no key {key}: add it"));
        }
        if keys.is_empty() {
            plain_users(&path, &secret, secret_keys, findings);
        }

        if keys == CERTIFICATE
            && missing.is_empty()
            && let Some(problem) = facts.unusable.get(&secret)
        {
            findings.add(path, format!("Secret {secret} can't be served: {problem}"));
        }
    }
}

/// User names need no further checks: as keys of a Secret, they can't contain quotes or spaces.
fn plain_users(path: &str, secret: &str, users: &BTreeSet<String>, findings: &mut Findings) {
    if users.is_empty() {
        findings.add(
            path,
            format!("Secret {secret} holds no user: add a key for each, with the password as its value"),
        );
    }
}

/// All Secrets that a listener refers to.
pub fn named(listener: &Listener) -> Vec<SecretReference> {
    let given = &listener.authentication;
    let reference = |field, secret: &str, keys| SecretReference {
        field,
        secret: secret.to_owned(),
        keys,
    };

    let plain = given.plain.iter();
    let plain = plain.map(|plain| reference("authentication.plain.secretName", &plain.secret_name, &[]));
    let oauth = given.oauth.iter().filter_map(|oauth| oauth.ca_secret_name.as_ref());
    let oauth = oauth.map(|name| reference("authentication.oauth.caSecretName", name, &["ca.crt"]));
    let kerberos = given.kerberos.iter();
    let files: &[&str] = &["kafka.keytab", "krb5.conf"];
    let kerberos = kerberos.map(|realm| reference("authentication.kerberos.secretName", &realm.secret_name, files));
    let certificate = listener.certificate.iter();
    let certificate = certificate.map(|own| reference("certificate.secretName", &own.secret_name, CERTIFICATE));

    plain.chain(oauth).chain(kerberos).chain(certificate).collect()
}

/// Only one listener can use Kerberos, because a JVM has a single `krb5.conf`.
fn check_kerberos_listeners(listeners: &[Listener], findings: &mut Findings) {
    let with_kerberos = || {
        listeners
            .iter()
            .filter(|listener| listener.authentication.kerberos.is_some())
    };

    if let Some(second) = with_kerberos().nth(1) {
        findings.add(
            format!("spec.listeners[{}].authentication.type", second.name),
            "is the second listener with Kerberos: brokers know one realm's configuration; use one",
        );
    }

    if let Some(listener) = with_kerberos().find(|listener| listener.exposure.kind != ExposureType::Internal) {
        findings.add(
            format!("spec.listeners[{}].exposure.type", listener.name),
            "is Internal alone with Kerberos: brokers have keys for the names of their pods",
        );
    }
}

/// `None`: the settings for the authentication type are missing. The API server rejects this, too.
fn authentication(listener: &Listener) -> Option<ClientAuth> {
    let given = &listener.authentication;
    Some(match given.kind {
        AuthenticationType::None if listener.has_tls() => ClientAuth::Anonymous,
        AuthenticationType::None => ClientAuth::PlaintextAnonymous,
        AuthenticationType::ScramSha512 if !listener.has_tls() => ClientAuth::PlaintextScram,
        AuthenticationType::ScramSha512 => ClientAuth::ScramSha512,
        AuthenticationType::Mtls => ClientAuth::Mtls,
        AuthenticationType::Plain => ClientAuth::Plain(given.plain.clone()?),
        AuthenticationType::OAuth => ClientAuth::OAuth(given.oauth.clone()?),
        AuthenticationType::ServiceAccount => ClientAuth::ServiceAccount,
        AuthenticationType::Kerberos => ClientAuth::Kerberos(given.kerberos.clone()?),
    })
}
