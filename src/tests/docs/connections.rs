//! Compares the table of connections in docs/security.md with the NetworkPolicies of the cluster in connections.yaml.
//! A rule without a row fails the test, and so does a row without a rule.

use super::read;
use crate::cli::manifests::yaml;
use productionkafka_decisions::model::listeners::ports;
use productionkafka_decisions::model::{ValidationFacts, validate};
use productionkafka_decisions::render::ObjectKind;
use productionkafka_decisions::test_support::objects::World;
use serde_json::Value;
use std::collections::BTreeSet;

/// Each row of the table, and what it allows in that cluster: the policy, the direction, the peer and the ports.
const ROWS: [(&str, &[&str]); 12] = [
    (
        "| the nodes, and the operator in its own namespace | ports 9090 and 9091 |",
        &[
            "controllers from cluster=orders component=node: 9090",
            "controllers from namespace metadata.name=operators name=productionkafka: 9090",
            "brokers from cluster=orders component=node: 9091",
            "brokers from namespace metadata.name=operators name=productionkafka: 9091",
            "nodes to cluster=orders component=node: 9090 9091",
            "nodes to cluster=orders controller=true: 9090",
        ],
    ),
    (
        "| the cluster's ACL Jobs, mirrors, MirrorMaker workers, backups and restores | port 9091 |",
        &[
            "brokers from cluster=orders component=acl-sync: 9091",
            "brokers from component=mirror mirrors-to=orders: 9091",
            "brokers from backup-cluster=orders: 9091",
            "acl-sync to cluster=orders component=node: 9091",
        ],
    ),
    (
        "| a listener's `allowedPeers`. Without them, the namespace, or everybody if the listener is exposed \
         | the listener's port |",
        &[
            "brokers from app=shop: 9092",
            "brokers from *: 9093",
            "brokers from anywhere: 9094",
        ],
    ),
    (
        "| the namespaces of [teams](team-namespaces.md) \
         | the ports of their listeners, except those with a security exception |",
        &["brokers from namespace metadata.name=billing: 9093"],
    ),
    (
        "| the operator, which checks the certificates | the ports of listeners with TLS |",
        &["brokers from namespace metadata.name=operators name=productionkafka: 9093"],
    ),
    (
        "| `monitoring.allowedPeers` and the operator. Without such peers, the cluster's namespace and the chart's `networkPolicy.metricsFrom`, by default the namespace `monitoring` | port 9404, for metrics |",
        &[
            "nodes from *: 9404",
            "nodes from namespace metadata.name=monitoring: 9404",
            "nodes from namespace metadata.name=operators name=productionkafka: 9404",
        ],
    ),
    (
        "| the link-local addresses that Istio's ambient mesh gives the kubelet | port 9089, for its probes |",
        &[
            "nodes from 169.254.7.127/32: 9089",
            "nodes from fd16:9254:7127:1337:ffff:ffff:ffff:ffff/128: 9089",
        ],
    ),
    (
        "| the nodes and ACL Jobs | DNS: ports 53 and 5353, at any address |",
        &["nodes to anywhere: 53 5353", "acl-sync to anywhere: 53 5353"],
    ),
    (
        "| brokers with an OAuth listener \
         | the ports of its provider and of a proxy, and `oauth.morePorts`, at any address |",
        &[
            "brokers to anywhere: 8443",
            "brokers to anywhere: 3128",
            "brokers to anywhere: 8444",
        ],
    ),
    (
        "| brokers whose `jwksEndpoint` names a Service, as `NAME.NAMESPACE.svc` \
         | every port of the pods in that namespace |",
        &["brokers to namespace metadata.name=identity: *"],
    ),
    (
        "| brokers with tiered storage \
         | what `tieredStorage.egress` lists. A rule without `to` opens its ports at any address |",
        &["brokers to anywhere: 9000"],
    ),
    (
        "| brokers with a ServiceAccount | the agent of a [cloud identity](platforms.md#cloud-identity), and port \
         443 at any address unless an `egress` rule has that port |",
        &[
            "brokers to 169.254.169.252/32: 80 988",
            "brokers to 169.254.170.23/32: 80 988",
            "brokers to fd00:ec2::23/128: 80 988",
            "brokers to anywhere: 443",
        ],
    ),
];

/// The labels of a selector, without the prefixes of their keys.
fn labels_of(selector: &Value) -> String {
    let Some(labels) = selector["matchLabels"].as_object() else {
        return "*".to_owned();
    };

    let mut pairs: Vec<String> = labels
        .iter()
        .map(|(key, value)| format!("{}={}", key.rsplit('/').next().unwrap(), value.as_str().unwrap()))
        .collect();
    pairs.sort();
    pairs.join(" ")
}

fn peer_name(peer: &Value) -> String {
    let namespace = peer.get("namespaceSelector").map(labels_of);
    let parts = [
        namespace.map(|labels| format!("namespace {labels}")),
        peer.get("podSelector").map(labels_of),
        peer["ipBlock"]["cidr"].as_str().map(str::to_owned),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join(" ")
}

/// The ports of a rule, except that of the mesh, which the page names below the table.
fn ports_of(rule: &Value) -> String {
    let Some(listed) = rule["ports"].as_array() else {
        return "*".to_owned();
    };

    let mut numbers: BTreeSet<i64> = listed.iter().map(|port| port["port"].as_i64().unwrap()).collect();
    numbers.remove(&i64::from(ports::MESH));
    numbers.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
}

fn connections_of(policy: &str, spec: &Value) -> Vec<String> {
    let mut connections = Vec::new();
    for (field, direction) in [("ingress", "from"), ("egress", "to")] {
        for rule in spec[field].as_array().into_iter().flatten() {
            let mut peers: Vec<String> = rule[direction]
                .as_array()
                .into_iter()
                .flatten()
                .map(peer_name)
                .collect();
            if peers.is_empty() {
                peers.push("anywhere".to_owned());
            }

            let numbers = ports_of(rule);
            connections.extend(
                peers
                    .iter()
                    .map(|peer| format!("{policy} {direction} {peer}: {numbers}")),
            );
        }
    }
    connections
}

fn rendered_connections() -> BTreeSet<String> {
    let facts = ValidationFacts {
        cluster_domain: "cluster.local".to_owned(),
        allows_exceptions: true,
        ..ValidationFacts::default()
    };
    let cluster = validate(&yaml::typed(include_str!("connections.yaml")).unwrap(), &facts).unwrap();

    let objects = World::of(cluster).children();
    objects
        .iter()
        .filter(|object| object.kind == ObjectKind::NetworkPolicy)
        .flat_map(|policy| connections_of(policy.name.trim_start_matches("orders-"), &policy.body["spec"]))
        .collect()
}

#[test]
fn the_table_of_connections_matches_the_network_policies() {
    let page = read("docs/security.md");
    let (_, rest) = page.split_once("| from | to |\n|---|---|\n").unwrap();
    let (table, below) = rest.split_once("\n\n").unwrap();
    assert_eq!(table.lines().collect::<Vec<_>>(), ROWS.map(|(row, _)| row));
    assert!(below.contains(&format!("port {}", ports::MESH)));

    let documented = ROWS.into_iter().flat_map(|(_, connections)| connections);
    let documented: BTreeSet<String> = documented.copied().map(str::to_owned).collect();
    assert_eq!(documented, rendered_connections());
}
