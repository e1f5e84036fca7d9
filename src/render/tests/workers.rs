//! The objects of Connect workers.

use super::*;
use crate::model::properties::Properties;
use crate::render::workers::{WorkerCertificate, Workers, objects};
use crate::secret::{Secret, SecretPem};

/// Two workers beside the example cluster.
pub fn rendered(chain: &str, change: impl FnOnce(&mut Workers<'_>)) -> Vec<DesiredObject> {
    let mut workers = Workers {
        name: "exports",
        owner: labels::owner("ProductionKafka", "orders", "1"),
        cluster: &demo().cluster,
        image: "kafka:4",
        operator_image: "operator:1",
        operator_namespace: Some("operators"),
        replicas: 2,
        resources: &serde_json::from_str(r#"{"limits": {"memory": "1Gi"}}"#).unwrap(),
        credentials_secret: "exports-kafka-credentials",
        credentials_revision: "1",
        certificate: &WorkerCertificate {
            ca: "ca".into(),
            chain: chain.into(),
            key: SecretPem::new("key"),
            store: Secret::new("store"),
        },
        config: BTreeMap::new(),
        egress_ports: [5432].into(),
    };
    change(&mut workers);
    objects(&workers)
}

#[test]
fn the_objects_of_two_workers() {
    let all: Vec<Value> = rendered("chain", |_| {}).into_iter().map(|one| one.body).collect();
    insta::assert_snapshot!("workers", crate::cli::yaml::to_string(&all).unwrap());
}

#[test]
fn workers_restart_only_for_what_they_read_at_their_start() {
    let template = |all: Vec<DesiredObject>| all.last().unwrap().body["spec"]["template"].clone();
    let before = template(rendered("a", |_| {}));
    assert_eq!(before, template(rendered("a", |workers| workers.replicas = 3)));
    assert_ne!(before, template(rendered("b", |_| {})));
    assert_ne!(
        before,
        template(rendered("a", |workers| workers.credentials_revision = "2"))
    );
    assert_ne!(
        before,
        template(rendered("a", |workers| workers.config = [("k".into(), "v".into())].into()))
    );
}

#[test]
fn more_settings_replace_defaults_but_do_not_open_the_rest_api() {
    for (key, expected) in [
        ("offset.flush.interval.ms", Some("given")),
        ("listeners", Some("https://:9443")),
        ("listeners.https.ssl.client.auth", Some("required")),
        ("admin.listeners", None),
    ] {
        let all = rendered("a", |workers| workers.config = [(key.into(), "given".into())].into());
        let file = Properties::parse(all[0].body["data"]["worker.properties"].as_str().unwrap());
        assert_eq!(file.get(key), expected);
    }
}
