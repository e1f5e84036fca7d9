//! Tests which pods can connect to each other. A small evaluator applies the rendered NetworkPolicies to the labels of
//! rendered pods. For each pair of pods and each port, exactly the connections that are needed must be allowed.

use super::*;
use serde_json::json;
use std::collections::BTreeMap;

/// A pod in some namespace.
#[derive(Clone)]
struct Peer {
    name: &'static str,
    namespace: &'static str,
    labels: BTreeMap<String, String>,
}

fn peer(name: &'static str, namespace: &'static str, labels: &[(&str, &str)]) -> Peer {
    let own = |(key, value): &(&str, &str)| ((*key).to_owned(), (*value).to_owned());
    Peer {
        name,
        namespace,
        labels: labels.iter().map(own).collect(),
    }
}

fn namespace_labels(namespace: &str) -> BTreeMap<String, String> {
    BTreeMap::from([("kubernetes.io/metadata.name".to_owned(), namespace.to_owned())])
}

fn labels_of(children: &[DesiredObject], kind: &str, label: (&str, &str)) -> BTreeMap<String, String> {
    let templates = children
        .iter()
        .filter(|child| child.body["kind"] == kind)
        .map(|child| &child.body["spec"]["template"]["metadata"]["labels"]);
    let mut found = templates.filter(|labels| labels[label.0] == label.1);
    serde_json::from_value(found.next().unwrap().clone()).unwrap()
}

fn selects(selector: &Value, labels: &BTreeMap<String, String>) -> bool {
    let wanted = selector["matchLabels"].as_object().into_iter().flatten();
    assert!(
        selector.get("matchExpressions").is_none(),
        "the evaluator doesn't know expressions"
    );
    wanted
        .into_iter()
        .all(|(key, value)| labels.get(key).map(String::as_str) == value.as_str())
}

fn is_peer(rule: &Value, pod: &Peer, policy_namespace: &str) -> bool {
    assert!(rule.get("ipBlock").is_none());
    let in_namespace = match rule.get("namespaceSelector") {
        Some(selector) => selects(selector, &namespace_labels(pod.namespace)),
        None => pod.namespace == policy_namespace,
    };
    in_namespace
        && rule
            .get("podSelector")
            .is_none_or(|selector| selects(selector, &pod.labels))
}

fn opens(rule: &Value, side: &str, other: &Peer, (port, namespace): (i64, &str)) -> bool {
    let ports = rule["ports"].as_array();
    let on_port = ports.is_none_or(|ports| {
        ports
            .iter()
            .any(|entry| entry["port"] == port && entry["protocol"] == "TCP")
    });
    let peers = rule[side].as_array();
    on_port && peers.is_none_or(|peers| peers.iter().any(|peer| is_peer(peer, other, namespace)))
}

/// Whether the policies allow the traffic in one direction. As in Kubernetes, all traffic is allowed if no policy
/// selects the pod for that direction, and otherwise only what one of these policies allows.
fn passes(policies: &[Value], direction: (&str, &str, &str), (own, other): (&Peer, &Peer), port: i64) -> bool {
    let (kind, rules, side) = direction;
    let mut of_own = policies
        .iter()
        .filter(|policy| policy["metadata"]["namespace"] == own.namespace)
        .filter(|policy| selects(&policy["spec"]["podSelector"], &own.labels))
        .filter(|policy| policy["spec"]["policyTypes"].as_array().unwrap().contains(&json!(kind)))
        .peekable();

    of_own.peek().is_none()
        || of_own.any(|policy| {
            let rules = policy["spec"][rules].as_array().into_iter().flatten();
            let at = (port, policy["metadata"]["namespace"].as_str().unwrap());
            rules.into_iter().any(|rule| opens(rule, side, other, at))
        })
}

fn reaches(policies: &[Value], from: &Peer, to: &Peer, port: i64) -> bool {
    passes(policies, ("Egress", "egress", "to"), (from, to), port)
        && passes(policies, ("Ingress", "ingress", "from"), (to, from), port)
}

fn judge(world: &World, others: &[Peer], needed: &[(&str, &str, i64)]) {
    let mut children = world.children();
    children.push(demo_acl_job_child());
    let namespace: &'static str = Box::leak(world.cluster.names.namespace.clone().into_boxed_str());
    let own = |name: &'static str, kind: &str, label: (&str, &str)| Peer {
        name,
        namespace,
        labels: labels_of(&children, kind, label),
    };
    let mut pods = vec![
        own("controller", "StatefulSet", (labels::CONTROLLER, "true")),
        own("broker", "StatefulSet", (labels::BROKER, "true")),
        own("job", "Job", (labels::CLUSTER, "orders")),
        Peer {
            name: "operator",
            namespace: "operators",
            labels: labels::operator_selector(),
        },
        peer("neighbour", namespace, &[("app", "billing")]),
        peer("stranger", "elsewhere", &[("app", "billing")]),
        Peer {
            name: "impostor",
            namespace: "elsewhere",
            labels: labels::operator_selector(),
        },
    ];
    pods.extend(others.iter().cloned());

    let policies: Vec<Value> = children
        .iter()
        .filter(|child| child.kind == ObjectKind::NetworkPolicy)
        .map(|child| child.body.clone())
        .collect();

    let mut wrong = Vec::new();
    for from in &pods {
        for to in pods
            .iter()
            .filter(|to| ["controller", "broker", "job"].contains(&to.name))
        {
            for port in [9090, 9091, 9092, 9093, 9404, 22, 7, 5005] {
                let open = reaches(&policies, from, to, port);
                if open != needed.contains(&(from.name, to.name, port)) {
                    wrong.push(format!("{} -> {}:{port} open: {open}", from.name, to.name));
                }
            }
        }
    }

    assert_eq!(wrong, Vec::<String>::new());
}

fn demo_acl_job_child() -> DesiredObject {
    let of_job = demo_acl_job();
    of_job.into_iter().find(|child| child.kind == ObjectKind::Job).unwrap()
}

/// Connections of nodes, the operator and ACL Jobs, and access to metrics. They're needed with any listeners.
const INTERNAL: &[(&str, &str, i64)] = &[
    ("controller", "controller", 9090),
    ("broker", "controller", 9090),
    ("operator", "controller", 9090),
    ("controller", "broker", 9091),
    ("broker", "broker", 9091),
    ("job", "broker", 9091),
    ("operator", "broker", 9091),
    ("neighbour", "controller", 9404),
    ("operator", "controller", 9404),
    ("neighbour", "broker", 9404),
    ("operator", "broker", 9404),
];

fn client_ports(world: &World) -> Vec<i64> {
    let listeners = world.cluster.listeners.iter();
    listeners.map(|listener| i64::from(listener.port)).collect()
}

#[test]
fn only_the_needed_connections_are_allowed() {
    let world = World::of(valid_cluster());
    let mut needed = INTERNAL.to_vec();
    for port in client_ports(&world) {
        needed.extend([("neighbour", "broker", port), ("operator", "broker", port)]);
    }
    judge(&world, &[], &needed);
}

#[test]
fn a_listener_with_allowed_peers_is_open_to_them_only() {
    let mut world = World::of(valid_cluster());
    let peers: Vec<productionkafka_api::NetworkPeer> = serde_json::from_value(json!([
        {"podSelector": {"matchLabels": {"app": "billing"}},
            "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "elsewhere"}}},
        {"podSelector": {"matchLabels": {"app": "shop"}}},
    ]))
    .unwrap();
    for listener in &mut world.cluster.listeners {
        listener.allowed_peers.clone_from(&peers);
    }

    let mut needed = INTERNAL.to_vec();
    for port in client_ports(&world) {
        needed.extend([
            ("stranger", "broker", port),
            ("shop", "broker", port),
            ("operator", "broker", port),
        ]);
    }
    let namespace: &'static str = Box::leak(world.cluster.names.namespace.clone().into_boxed_str());
    needed.extend([("shop", "broker", 9404), ("shop", "controller", 9404)]);
    judge(&world, &[peer("shop", namespace, &[("app", "shop")])], &needed);
}

#[test]
fn metrics_are_open_to_the_allowed_peers_of_monitoring_and_the_operator_only() {
    let mut world = World::of(valid_cluster());
    let peers = json!([{"podSelector": {"matchLabels": {"app": "prometheus"}}}]);
    world.cluster.metrics_peers = serde_json::from_value(peers).unwrap();

    let is_needed = |edge: &(&str, &str, i64)| edge.2 != 9404 || edge.0 == "operator";
    let mut needed: Vec<_> = INTERNAL.iter().copied().filter(is_needed).collect();
    for port in client_ports(&world) {
        needed.extend([
            ("neighbour", "broker", port),
            ("operator", "broker", port),
            ("prometheus", "broker", port),
        ]);
    }
    needed.extend([("prometheus", "broker", 9404), ("prometheus", "controller", 9404)]);
    let namespace: &'static str = Box::leak(world.cluster.names.namespace.clone().into_boxed_str());
    judge(
        &world,
        &[peer("prometheus", namespace, &[("app", "prometheus")])],
        &needed,
    );
}

#[test]
fn metrics_are_open_to_the_namespace_monitoring_or_to_the_scrapers_of_the_chart() {
    let observers = json!([{"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "observers"}}}]);
    for (metrics_from, reader) in [(json!([]), "prometheus"), (observers, "agent")] {
        let mut world = World::of(valid_cluster());
        world.metrics_from = serde_json::from_value(metrics_from).unwrap();

        let mut needed = INTERNAL.to_vec();
        for port in client_ports(&world) {
            needed.extend([("neighbour", "broker", port), ("operator", "broker", port)]);
        }
        needed.extend([(reader, "broker", 9404), (reader, "controller", 9404)]);
        let scrapers = [peer("prometheus", "monitoring", &[]), peer("agent", "observers", &[])];
        judge(&world, &scrapers, &needed);

        // `plan` renders the same policies from what it reads.
        let before = world.children();
        let policies = before.iter().filter(|child| child.kind == ObjectKind::NetworkPolicy);
        let mut read = policies.map(|child| serde_json::from_value(child.body.clone()).unwrap());
        world.metrics_from = read.find_map(|policy| crate::render::metrics_from(&policy)).unwrap();
        judge(&world, &scrapers, &needed);
    }
}

#[test]
fn operators_in_any_namespace_are_allowed_if_its_own_is_unknown() {
    let mut world = World::of(valid_cluster());
    world.operator_namespace = None;
    let mut needed = INTERNAL.to_vec();
    needed.extend([("impostor", "controller", 9090), ("impostor", "broker", 9091)]);
    needed.extend([("impostor", "controller", 9404), ("impostor", "broker", 9404)]);
    for port in client_ports(&world) {
        needed.extend([
            ("neighbour", "broker", port),
            ("operator", "broker", port),
            ("impostor", "broker", port),
        ]);
    }
    judge(&world, &[], &needed);
}

#[test]
fn the_namespace_of_the_operator_can_be_read_from_its_policies() {
    for namespace in [Some("operators".to_owned()), None] {
        let mut world = World::of(valid_cluster());
        world.operator_namespace.clone_from(&namespace);
        let all = world.children();
        let policies = all.iter().filter(|child| child.kind == ObjectKind::NetworkPolicy);
        let mut read = policies.map(|child| serde_json::from_value(child.body.clone()).unwrap());
        assert_eq!(
            read.find_map(|policy| crate::render::operator_namespace(&policy)),
            namespace
        );
    }
}

/// AWS's network plugin compares the peers of a rule with the selector of a Service, not with the labels of its pods.
#[test]
fn a_rule_matches_the_selector_of_the_controllers_service() {
    let all = demo().children();
    let spec = |kind, name| {
        &all.iter()
            .find(|child| child.kind == kind && child.name == name)
            .unwrap()
            .body["spec"]
    };
    let labels = serde_json::from_value(spec(ObjectKind::Service, "orders-controllers")["selector"].clone()).unwrap();
    let service = Peer {
        name: "service",
        namespace: "kafka",
        labels,
    };
    let rules = spec(ObjectKind::NetworkPolicy, "orders-nodes")["egress"]
        .as_array()
        .unwrap();

    assert!(rules.iter().any(|rule| opens(rule, "to", &service, (9090, "kafka"))));
}

#[test]
fn nodes_get_no_sidecars_unless_their_pool_asks_for_them() {
    let mut world = demo();
    let metadata = &world.template(100)["metadata"];
    assert_eq!(metadata["labels"][labels::ISTIO_SIDECAR], "false");
    assert_eq!(metadata["annotations"][labels::LINKERD_SIDECAR], "disabled");

    for pool in &mut world.cluster.pools {
        pool.template.labels.insert(labels::ISTIO_SIDECAR.into(), "true".into());
    }
    assert_eq!(world.template(100)["metadata"]["labels"][labels::ISTIO_SIDECAR], "true");
}
