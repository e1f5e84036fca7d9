//! Snapshot tests of the rendered YAML. To review changes, run `cargo insta review`, or `INSTA_UPDATE=always cargo
//! test` and look at the diff.

use super::*;
use crate::model::Cluster;
use crate::model::settings::client_tuning::Partitioner;
use productionkafka_api::Profile;
use serde_json::json;

/// The bodies of the objects that `wanted` selects, as YAML documents.
fn documents(children: &[DesiredObject], wanted: impl Fn(&DesiredObject) -> bool) -> String {
    let texts: Vec<String> = children
        .iter()
        .filter(|child| wanted(child))
        .map(|child| crate::test_support::yaml::to_string(&child.body).unwrap())
        .collect();
    assert!(!texts.is_empty(), "nothing is selected");
    texts.join("---\n")
}

fn of_node(kind: ObjectKind, stateful_set: &'static str) -> impl Fn(&DesiredObject) -> bool {
    move |child| child.kind == kind && child.name.starts_with(stateful_set)
}

fn of_kind(kind: ObjectKind) -> impl Fn(&DesiredObject) -> bool {
    move |child| child.kind == kind
}

#[test]
fn a_controller_of_the_demo() {
    let children = demo().children();
    insta::assert_snapshot!(
        "controller_config_map",
        documents(&children, of_node(ObjectKind::ConfigMap, "orders-controllers-0"))
    );
    insta::assert_snapshot!(
        "controller_stateful_set",
        documents(&children, of_node(ObjectKind::StatefulSet, "orders-controllers-0"))
    );
}

#[test]
fn a_broker_of_the_demo() {
    let children = demo().children();
    insta::assert_snapshot!(
        "broker_config_map",
        documents(&children, of_node(ObjectKind::ConfigMap, "orders-brokers-100"))
    );
    insta::assert_snapshot!(
        "broker_stateful_set",
        documents(&children, of_node(ObjectKind::StatefulSet, "orders-brokers-100"))
    );
}

const SPARE: DisruptionsAllowed = DisruptionsAllowed {
    brokers: true,
    controllers: true,
};

#[test]
fn what_the_nodes_of_the_demo_share() {
    let mut children = demo().children();
    children.extend(budgets(&demo().cluster, SPARE, false));
    for (name, kind) in [
        ("services", ObjectKind::Service),
        ("network_policies", ObjectKind::NetworkPolicy),
        ("budgets", ObjectKind::PodDisruptionBudget),
    ] {
        insta::assert_snapshot!(name, documents(&children, of_kind(kind)));
    }
}

#[test]
fn a_node_with_both_roles_and_two_disks() {
    let mut children = combined().children();
    children.extend(budgets(&combined().cluster, SPARE, false));
    for (name, kind) in [
        ("combined_config_map", ObjectKind::ConfigMap),
        ("combined_stateful_set", ObjectKind::StatefulSet),
        ("combined_claims", ObjectKind::PersistentVolumeClaim),
        ("combined_services", ObjectKind::Service),
        ("combined_network_policies", ObjectKind::NetworkPolicy),
        ("combined_budgets", ObjectKind::PodDisruptionBudget),
    ] {
        insta::assert_snapshot!(name, documents(&children, of_kind(kind)));
    }
}

#[test]
fn a_budget_allows_no_eviction_while_kafka_cannot_spare_a_node() {
    let allowed = |cluster: &Cluster, brokers: bool, controllers: bool| -> Vec<Value> {
        let budgets = budgets(cluster, DisruptionsAllowed { brokers, controllers }, false);
        let allowed = budgets
            .iter()
            .map(|budget| budget.body["spec"]["maxUnavailable"].clone());
        allowed.collect()
    };
    let demo = demo().cluster;
    let combined = combined().cluster;

    assert_eq!(allowed(&demo, false, true), [json!(1), json!(0)]);
    assert_eq!(allowed(&demo, true, false), [json!(0), json!(1)]);
    assert_eq!(allowed(&combined, true, false), [json!(0)]);
    assert_eq!(allowed(&combined, true, true), [json!(1)]);
}

#[test]
fn an_acl_job() {
    insta::assert_snapshot!("acl_job", documents(&demo_acl_job(), |_| true));
}

#[test]
fn the_identity() {
    let world = demo();
    let child = identity_config_map(&world.cluster.names, &world.state);
    insta::assert_snapshot!("identity", documents(&[child], |_| true));
}

const CA: &str = "-----BEGIN CERTIFICATE-----\nY2E=\n-----END CERTIFICATE-----\n";

#[test]
fn properties_of_clients() {
    let scram = ClientCredentials::Scram {
        second: false,
        username: "billing",
        password: r#"p"a\ss"#,
    };
    let mtls = ClientCredentials::Mtls {
        certificate: "-----BEGIN CERTIFICATE-----\nY3J0\n-----END CERTIFICATE-----\n",
        key: "-----BEGIN KEY-----\na2V5\n-----END KEY-----\n",
    };
    insta::assert_snapshot!(
        "client_properties",
        [
            client_files(
                "orders-scram-bootstrap.kafka.svc:9094",
                CA,
                scram,
                Profile::Balanced,
                Partitioner::Murmur2
            ),
            client_files(
                "orders-mtls-bootstrap.kafka.svc:9095",
                CA,
                mtls,
                Profile::Balanced,
                Partitioner::Crc32
            ),
        ]
        .iter()
        .flatten()
        .map(|(name, text)| format!("# {name}\n{text}"))
        .collect::<String>()
    );
}

#[test]
fn hibernation_changes_only_the_number_of_replicas() {
    let running = demo();
    let mut cluster = valid_cluster();
    cluster.maintenance.hibernated = true;
    let mut hibernated = World::of(cluster).children();

    for set in hibernated
        .iter_mut()
        .filter(|child| child.kind == ObjectKind::StatefulSet)
    {
        assert_eq!(set.body["spec"]["replicas"], 0);
        set.body["spec"]["replicas"] = Value::from(1);
    }

    let texts = |children: Vec<DesiredObject>| -> Vec<String> {
        children
            .iter()
            .map(|child| format!("{} {}", child.name, child.body))
            .collect()
    };
    assert_eq!(texts(hibernated), texts(running.children()));
}
