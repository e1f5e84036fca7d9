//! Converts the listeners of a `Kafka`. Each gets TLS and a login, unless the user has asked for exceptions.

use super::fields::{Source, merged};
use super::options::Options;
use super::weight::Weight;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::ops::RangeInclusive;

pub const LISTENERS: &str = "/spec/kafka/listeners";
const PORTS: RangeInclusive<i64> = 9092..=9399;

pub fn convert(kafka: &mut Source, options: &Options) -> Vec<Value> {
    let paths = kafka.items(LISTENERS);
    let taken: Vec<i64> = paths
        .iter()
        .filter_map(|path| kafka.get(&format!("{path}/port")).as_i64())
        .collect();
    let mut free_ports = PORTS.filter(|port| !taken.contains(port));

    if !options.keeps_client_config {
        kafka.note(
            Weight::Breaks,
            LISTENERS,
            "the new cluster has other addresses and another CA: give applications bootstrap.servers and ca.crt of their \
             new Secret USER-kafka-credentials, or import with --keep-client-config",
        );
    }

    let mut all: Vec<Value> = paths
        .iter()
        .map(|path| convert_listener(kafka, path, &mut free_ports, options))
        .collect();
    all.extend(hardened_listener(&all, free_ports.next()));
    all
}

/// The exception that lets the listener at this path stay as it is, if it needs one and may have one.
pub fn exception(kafka: &Source, path: &str, options: &Options) -> Option<Value> {
    let get = |field: &str| kafka.get(&format!("{path}/{field}"));
    let is_plaintext_scram = get("authentication/type") == "scram-sha-512" && get("tls") != true;

    let is_possible = get("type") == "internal" && (get("authentication").is_null() || is_plaintext_scram);
    if is_possible {
        options.exception(&kafka.name)
    } else {
        None
    }
}

/// The listener to which the applications of exceptions move later. Adding it then would restart the brokers.
fn hardened_listener(all: &[Value], port: Option<i64>) -> Option<Value> {
    let has = |listener: &Value, field: &str| listener.get(field).is_some_and(|value| !value.is_null());
    let weak = all.iter().find(|listener| has(listener, "exception"))?;

    let is_hardened = |listener: &Value| {
        let has_passwords = listener.pointer("/authentication/type") == Some(&json!("ScramSha512"));
        has_passwords && !has(listener, "exception") && !has(listener, "exposure")
    };
    if all.iter().any(is_hardened) {
        return None;
    }

    let is_free = |name: &&str| all.iter().all(|listener| listener.get("name") != Some(&json!(name)));
    let name = ["scram", "scramtls", "hardened"].into_iter().find(is_free)?;
    Some(json!({
        "name": name,
        "port": port?,
        "authentication": {"type": "ScramSha512"},
        "allowedPeers": weak.get("allowedPeers"),
    }))
}

fn convert_listener(
    kafka: &mut Source,
    path: &str,
    free_ports: &mut impl Iterator<Item = i64>,
    options: &Options,
) -> Value {
    let at = |field: &str| format!("{path}/{field}");
    let exception = exception(kafka, path, options);
    let is_internal = kafka.get(&at("type")) == "internal";

    let names = (!is_internal && options.keeps_client_config).then(|| bootstrap_hosts(kafka, path));
    let mut name = kafka.text(&at("name")).unwrap_or_default();
    if productionkafka_decisions::model::validate::listeners::TAKEN.contains(&name.as_str()) {
        name.push('2');
        kafka.note(
            Weight::Information,
            &at("name"),
            format!("is reserved, so the listener is called {name}"),
        );
    }

    let port = kafka
        .convert(&at("port"), |port| port.as_i64().filter(|port| PORTS.contains(port)))
        .or_else(|| free_ports.next());
    kafka.leave_out(
        Weight::Breaks,
        &at("port"),
        format!(
            "becomes {}, because listeners use the ports 9092 to 9399: change your firewalls",
            json!(port)
        ),
    );

    let security = match exception {
        Some(exception) => with_exception(kafka, path, &name, &exception),
        None => with_tls_and_login(kafka, path, &name),
    };
    let exposure = convert_exposure(kafka, path, &name);
    if names.as_ref().is_some_and(BTreeSet::is_empty) {
        kafka.note(Weight::Breaks, &at("type"), format!("the input has no address of listener {name}: add the hosts that its clients use to its alternativeNames"));
    }

    // Strimzi opens a listener without peers to all namespaces.
    let mut peers = kafka.take(&at("networkPolicyPeers"));
    if exposure.is_null() && peers.as_array().is_none_or(Vec::is_empty) {
        let is_weak = security.get("exception").is_some();
        if options.keeps_client_config && !is_weak {
            peers = json!([{"namespaceSelector": {}}]);
        } else {
            peers = json!(is_weak.then(|| json!([{"podSelector": {}}])));
            kafka.note(
                Weight::Breaks,
                &at("networkPolicyPeers"),
                format!(
                    "only pods of this namespace can reach listener {name}: list other namespaces in its allowedPeers"
                ),
            );
        }
    }

    let common =
        json!({"name": name, "port": port, "exposure": exposure, "allowedPeers": peers, "alternativeNames": names});
    merged(common, security)
}

/// The hosts of an external listener's bootstrap address. Its Service passes to the new cluster, with its node port.
fn bootstrap_hosts(kafka: &mut Source, path: &str) -> BTreeSet<String> {
    let bootstrap = format!("{path}/configuration/bootstrap");
    kafka.take(&format!("{bootstrap}/nodePort"));

    let mut fields = kafka.items(&format!("{bootstrap}/alternativeNames"));
    fields.extend(["host", "loadBalancerIP"].map(|field| format!("{bootstrap}/{field}")));
    for status in kafka.items("/status/listeners") {
        if kafka.get(&format!("{status}/name")) == kafka.get(&format!("{path}/name")) {
            fields.extend(
                kafka
                    .items(&format!("{status}/addresses"))
                    .iter()
                    .map(|address| format!("{address}/host")),
            );
        }
    }
    fields.iter().filter_map(|field| kafka.text(field)).collect()
}

fn with_exception(kafka: &mut Source, path: &str, name: &str, exception: &Value) -> Value {
    let has_tls = kafka.take(&format!("{path}/tls")) == true;
    let has_login = kafka.take_if_equals(&format!("{path}/authentication/type"), "scram-sha-512");
    let missing = match (has_tls, has_login) {
        (true, _) => "a login",
        (false, true) => "TLS",
        (false, false) => "TLS or login",
    };
    kafka.note(
        Weight::Information,
        path,
        format!(
            "listener {name} stays without {missing}, which needs the chart value allowSecurityExceptions: true \
             (docs/security-exceptions.md)"
        ),
    );

    json!({
        "tls": (!has_tls).then_some("Disabled"),
        "authentication": {"type": if has_login { "ScramSha512" } else { "None" }},
        "exception": exception,
    })
}

fn with_tls_and_login(kafka: &mut Source, path: &str, name: &str) -> Value {
    let at = |field: &str| format!("{path}/{field}");

    if kafka.take(&at("tls")) != true {
        kafka.note(
            Weight::Breaks,
            &at("tls"),
            format!(
                "listener {name} gets TLS, so its applications can't connect as they are: set \
                 security.protocol=SASL_SSL and trust ca.crt, or keep an internal listener with --exceptions-until"
            ),
        );
    }

    let login = kafka.choice(
        &at("authentication/type"),
        &[["tls", "Mtls"], ["scram-sha-512", "ScramSha512"]],
    );
    if login.is_none() {
        let remedy = if kafka.take(&at("authentication")).is_null() {
            "create a KafkaUser for each, or keep an internal listener with --exceptions-until"
        } else {
            "configure OAuth, Kerberos or Plain instead (docs/authentication.md)"
        };
        kafka.note(
            Weight::Breaks,
            &at("authentication"),
            format!("listener {name} gets ScramSha512, so its applications can't connect as they are: {remedy}"),
        );
    }
    json!({"authentication": {"type": login.unwrap_or("ScramSha512")}})
}

fn convert_exposure(kafka: &mut Source, path: &str, name: &str) -> Value {
    let at = |field: &str| format!("{path}/{field}");

    let exposure_type = kafka.choice(
        &at("type"),
        &[
            ["internal", "Internal"],
            ["loadbalancer", "LoadBalancer"],
            ["nodeport", "NodePort"],
        ],
    );
    match exposure_type {
        Some("LoadBalancer") => {
            json!({"type": "LoadBalancer", "loadBalancer": load_balancer(kafka, &at("configuration"))})
        }
        Some("NodePort") => json!({"type": "NodePort", "nodePort": {
            "addressType": kafka.take(&at("configuration/preferredNodePortAddressType")),
            "externalTrafficPolicy": kafka.take(&at("configuration/externalTrafficPolicy")),
        }}),
        Some(_internal) => Value::Null,
        // Routes, Ingresses and Services for single brokers have no equivalent.
        None => {
            let message = format!(
                "listener {name} can only be reached inside Kubernetes: set its exposure to LoadBalancer, NodePort or \
                 Gateway (docs/expose.md)"
            );
            kafka.leave_out(Weight::Breaks, &at("type"), message);
            Value::Null
        }
    }
}

/// Annotations often make a load balancer private, so they are kept. Those for DNS and fixed addresses would take the names
/// and addresses of the old cluster.
fn load_balancer(kafka: &mut Source, path: &str) -> Value {
    let mut annotations = serde_json::Map::new();
    // All listeners share these, so they aren't taken.
    for service in ["externalBootstrapService", "perPodService"] {
        let shared = kafka.get(&format!("/spec/kafka/template/{service}/metadata/annotations"));
        annotations.extend(shared.as_object().cloned().unwrap_or_default());
    }
    annotations.extend(kafka.settings(&format!("{path}/perBrokerAnnotationsTemplate")));
    let mut services = kafka.items(&format!("{path}/brokers"));
    services.push(format!("{path}/bootstrap"));
    for service in services {
        annotations.extend(kafka.settings(&format!("{service}/annotations")));
    }

    annotations.retain(|name, value| {
        !name.contains("dns") && !value.to_string().contains("{node") && !is_fixed_address(name, value)
    });
    kafka.note(
        Weight::Lost,
        path,
        format!(
            "each new load balancer gets only the annotations {:?}, and is public unless one prevents that: check \
             them, also for names and addresses of the old ones",
            annotations.keys().collect::<Vec<_>>()
        ),
    );

    json!({
        "annotations": annotations,
        "class": kafka.take(&format!("{path}/class")),
        "sourceRanges": kafka.take(&format!("{path}/loadBalancerSourceRanges")),
        "externalTrafficPolicy": kafka.take(&format!("{path}/externalTrafficPolicy")),
    })
}

/// The annotations of MetalLB, Cilium, kube-vip, Azure, AWS and Google Cloud name an address or its reservation.
fn is_fixed_address(name: &str, value: &Value) -> bool {
    let name = name.to_ascii_lowercase();
    let names_a_reservation = ["loadbalancerip", "eip-allocations", "pip-name", "-addresses"];

    let mut parts = value.as_str().unwrap_or_default().split(',');
    names_a_reservation.iter().any(|part| name.contains(part))
        || parts.all(|part| part.trim().parse::<std::net::IpAddr>().is_ok())
}
