//! Converts the listeners of a `Kafka`. Here, each has TLS and a login.

use super::fields::Source;
use super::output::Weight;
use serde_json::{Value, json};
use std::ops::RangeInclusive;

pub const LISTENERS: &str = "/spec/kafka/listeners";
const PORTS: RangeInclusive<i64> = 9092..=9399;

pub fn convert(kafka: &mut Source) -> Vec<Value> {
    let paths = kafka.items(LISTENERS);
    let taken: Vec<i64> = paths
        .iter()
        .filter_map(|path| kafka.get(&format!("{path}/port")).as_i64())
        .collect();
    let mut free_ports = PORTS.filter(|port| !taken.contains(port));

    kafka.note(
        Weight::Breaks,
        LISTENERS,
        "the new cluster has other addresses and another CA: give applications bootstrap.servers and ca.crt of their \
         new Secret USER-kafka-credentials",
    );
    paths
        .iter()
        .map(|path| listener(kafka, path, &mut free_ports))
        .collect()
}

fn listener(kafka: &mut Source, path: &str, free_ports: &mut impl Iterator<Item = i64>) -> Value {
    let at = |field: &str| format!("{path}/{field}");

    let mut name = kafka.text(&at("name")).unwrap_or_default();
    if crate::model::validate::listeners::TAKEN.contains(&name.as_str()) {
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

    if kafka.take(&at("tls")) != true {
        kafka.note(
            Weight::Breaks,
            &at("tls"),
            format!(
                "listener {name} gets TLS, so its applications can't connect as they are: set \
                 security.protocol=SASL_SSL, and trust ca.crt"
            ),
        );
    }

    let login = kafka.choice(
        &at("authentication/type"),
        &[["tls", "Mtls"], ["scram-sha-512", "ScramSha512"]],
    );
    if login.is_none() {
        let remedy = if kafka.take(&at("authentication")).is_null() {
            "create a KafkaUser for each"
        } else {
            "configure OAuth, Kerberos or Plain instead (docs/authentication.md)"
        };
        kafka.note(
            Weight::Breaks,
            &at("authentication"),
            format!("listener {name} gets ScramSha512, so its applications can't connect as they are: {remedy}"),
        );
    }

    let exposure_type = kafka.choice(
        &at("type"),
        &[
            ["internal", "Internal"],
            ["loadbalancer", "LoadBalancer"],
            ["nodeport", "NodePort"],
        ],
    );
    let exposure = match exposure_type {
        Some("LoadBalancer") => {
            json!({"type": "LoadBalancer", "loadBalancer": load_balancer(kafka, &at("configuration"))})
        }
        Some("NodePort") => json!({"type": "NodePort", "nodePort": {
            "addressType": kafka.take(&at("configuration/preferredNodePortAddressType")),
            "externalTrafficPolicy": kafka.take(&at("configuration/externalTrafficPolicy")),
        }}),
        _ => Value::Null,
    };
    kafka.leave_out(
        Weight::Breaks,
        &at("type"),
        format!(
            "listener {name} can only be reached inside Kubernetes: set its exposure to LoadBalancer, NodePort or \
             Gateway (docs/expose.md)"
        ),
    );

    if exposure.is_null() && kafka.items(&at("networkPolicyPeers")).is_empty() {
        kafka.note(
            Weight::Breaks,
            &at("networkPolicyPeers"),
            format!("only pods of this namespace can reach listener {name}: list other namespaces in its allowedPeers"),
        );
    }

    json!({
        "name": name,
        "port": port,
        "authentication": {"type": login.unwrap_or("ScramSha512")},
        "exposure": exposure,
        "allowedPeers": kafka.take(&at("networkPolicyPeers")),
    })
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
