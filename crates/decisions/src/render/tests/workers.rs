//! The objects of Connect workers.

use super::*;
use crate::render::pods::workload::WorkloadObjects;
use crate::render::workers::mirror_maker::{self, Logins};
use crate::render::workers::{connect, objects};
use productionkafka_api::{KafkaConnect, KafkaMirror};
use serde_json::json;

/// The workers of `examples/connect.yaml`, beside the example cluster.
pub fn rendered(secrets: &str, change: impl FnOnce(&mut KafkaConnect)) -> WorkloadObjects {
    let example = include_str!("../../../../../examples/connect.yaml")
        .split("\n---\n")
        .next()
        .unwrap();
    let mut resource: KafkaConnect = crate::test_support::yaml::typed(example).unwrap();
    change(&mut resource);

    objects(
        &connect::workers(&resource, &demo().cluster, &demo().state, Some("operators"), &[]),
        "operator:1",
        secrets,
    )
}

#[test]
fn the_objects_of_two_workers() {
    let WorkloadObjects {
        settings,
        others,
        stateful_set,
        ..
    } = rendered("a", |_| {});
    let all: Vec<Value> = std::iter::once(settings)
        .chain(others)
        .chain([stateful_set])
        .map(|object| object.body)
        .collect();
    insta::assert_snapshot!("workers", crate::test_support::yaml::to_string(&all).unwrap());
}

#[test]
fn workers_restart_only_for_what_they_read_at_their_start() {
    let before = rendered("a", |_| {}).revision;
    let reset = |connect: &mut KafkaConnect| {
        (connect.spec.pods.replicas, connect.spec.egress, connect.spec.roles) = Default::default();
    };

    assert_eq!(before, rendered("a", reset).revision);
    assert_ne!(before, rendered("b", |_| {}).revision);
    assert_ne!(before, rendered("a", |connect| connect.spec.config.clear()).revision);
    assert_ne!(before, rendered("a", |connect| connect.spec.plugins.clear()).revision);
}

#[test]
fn only_a_secret_has_the_config() {
    let workers = rendered("a", |connect| {
        let config = [("catalog.token", "hunter2"), ("group.id", "another")];
        connect.spec.config = config.map(|(key, value)| (key.to_owned(), value.into())).into();
    });

    let mut public = workers.others.iter().chain([&workers.settings, &workers.stateful_set]);
    assert!(public.all(|object| !object.body.to_string().contains("hunter2")));
    let secret: k8s_openapi::api::core::v1::Secret =
        serde_json::from_value(workers.secret_settings.unwrap().body).unwrap();
    assert_eq!(secret.data.unwrap()["config.properties"].0, b"catalog.token=hunter2\n");
}

fn mirror() -> KafkaMirror {
    let source = json!({"bootstrapServers": ["east:9094"], "authentication": {"type": "Plain"}});
    let spec = json!({"cluster": "orders", "source": source, "topics": [], "mirrorMaker": {}});
    KafkaMirror::new("east", serde_json::from_value(spec).unwrap())
}

#[test]
fn the_fault_tests_give_mirror_maker_the_rendered_settings() {
    let mirror = mirror();
    let cluster = demo().cluster;
    let workers = mirror_maker::workers(
        &mirror,
        mirror.spec.mirror_maker.as_ref().unwrap(),
        &cluster,
        &demo().state,
        "PREFIX".into(),
    );

    let map = objects(&workers, "operator:1", "").settings.body;
    let text = map["data"]["worker.properties"].as_str().unwrap();
    let path = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../e2e/programs/mirror/worker.properties"
    );

    if std::env::var("INSTA_UPDATE").as_deref() == Ok("always") {
        std::fs::write(path, text).unwrap();
    }
    assert_eq!(std::fs::read_to_string(path).unwrap(), text);
}

#[test]
fn a_password_of_the_source_stays_text_and_is_not_in_the_connector() {
    let mirror = mirror();
    let files = json!({"ca.crt": "ca", "tls.crt": "c", "tls.key": "k", "username": "me\n", "password": "a\";\\\nb\n"});
    let files = serde_json::from_value(files).unwrap();
    let group = mirror_maker::group(&mirror);

    let logins = Logins::new(&mirror.spec.source, &files, &[], &files).unwrap();
    let secret: k8s_openapi::api::core::v1::Secret = serde_json::from_value(logins.secret(&group).body).unwrap();

    assert!(
        secret.data.unwrap()["source.cluster.sasl.jaas.config"]
            .0
            .ends_with(br#" password="a\";\\\nb" username="me";"#)
    );
    assert!(
        logins
            .references(&group)
            .values()
            .all(|value| value.starts_with("${secret:/etc/connect/secrets/"))
    );
    assert_eq!(
        Logins::new(&mirror.spec.source, &BTreeMap::new(), &[], &files).err(),
        Some("username")
    );
}

#[test]
fn workers_get_variables_from_secrets_log_levels_and_a_sidecar_on_request() {
    let all = rendered("a", |connect| {
        let variable = json!({"name": "KEY", "valueFrom": {"secretKeyRef": {"name": "lake", "key": "key"}}});
        let template = json!({"env": [variable], "labels": {"sidecar.istio.io/inject": "true"}});
        connect.spec.pods.template = serde_json::from_value(template).unwrap();
        connect.spec.loggers = serde_json::from_value(json!({"root": "WARN", "io.debezium": "DEBUG"})).unwrap();
    });

    let pod = &all.stateful_set.body["spec"]["template"];
    let variables = pod["spec"]["containers"][0]["env"].as_array().unwrap();
    assert_eq!(
        variables.last().unwrap(),
        &json!({"name": "KEY", "valueFrom": {"secretKeyRef": {"name": "lake", "key": "key"}}})
    );
    assert_eq!(pod["metadata"]["labels"]["sidecar.istio.io/inject"], "true");

    let file = all.settings.body["data"]["log4j2.yaml"].as_str().unwrap();
    let file: Value = crate::test_support::yaml::from_str(file).unwrap();
    let loggers = &file["Configuration"]["Loggers"];
    assert_eq!(loggers["Root"]["level"], "WARN");
    assert_eq!(loggers["Logger"][1], json!({"name": "io.debezium", "level": "DEBUG"}));
}

#[test]
fn the_autoscaler_may_discard_every_scratch_volume() {
    const DISPOSABLE: &str = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";
    let all = rendered("a", |connect| {
        let template = json!({
            "annotations": {DISPOSABLE: "tmp"},
            "volumes": [{"name": "dumps", "emptyDir": {"sizeLimit": "1Gi"}}],
            "volumeMounts": [{"name": "dumps", "mountPath": "/mnt/dumps"}],
        });
        connect.spec.pods.template = serde_json::from_value(template).unwrap();
    });

    let annotations = &all.stateful_set.body["spec"]["template"]["metadata"]["annotations"];
    assert_eq!(annotations[DISPOSABLE], "tmp,tools,connect-plugins,dumps");
}

#[test]
fn trusted_certificates_are_added_to_those_of_the_image_before_the_worker_starts() {
    let all = rendered("a", |connect| {
        let trusted = json!([{"secretName": "company"}, {"secretName": "lake", "key": "roots.pem"}]);
        connect.spec.trusted_certificates = serde_json::from_value(trusted).unwrap();
    });

    let pod = &all.stateful_set.body["spec"]["template"]["spec"];
    let worker = &pod["containers"][0];
    let line = "node-init trust --to /tmp /etc/connect/trusted/0/ca.crt /etc/connect/trusted/1/roots.pem\n";
    assert!(worker["command"][2].as_str().unwrap().contains(line));
    assert!(worker["env"].to_string().contains(" @/tmp/trust-store.options"));

    let volumes = pod["volumes"].as_array().unwrap();
    let lake = volumes
        .iter()
        .find(|volume| volume["name"] == "connect-trusted-1")
        .unwrap();
    assert_eq!(
        lake["secret"]["items"],
        json!([{"key": "roots.pem", "path": "roots.pem"}])
    );
}
