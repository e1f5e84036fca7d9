//! What users may add to the pods of a pool, and that it can't replace anything of the operator.

use super::*;
use crate::model::validate::pods::pod_template;
use crate::model::{ClientAuth, ListenerAddress, TokenLifetimes, ValidationFacts};
use productionkafka_api::{ExposureType, PodTemplate};
use serde_json::json;
use std::time::Duration;

const TEMPLATE: &str = "
imagePullSecrets: [{name: registry}]
schedulerName: volcano
terminationGracePeriodSeconds: 900
env:
- {name: TZ, value: Europe/Berlin}
- {name: MALLOC_ARENA_MAX, value: '2'}
volumes:
- {name: geo, configMap: {name: geo-files}}
- {name: plug, secret: {secretName: plug, items: [{key: a, path: b}]}}
- {name: scratch, emptyDir: {sizeLimit: 1Gi}}
- {name: vault, csi: {driver: secrets-store.csi.k8s.io, volumeAttributes: {secretProviderClass: kafka}}}
volumeMounts:
- {name: geo, mountPath: /mnt/geo}
- {name: plug, mountPath: /mnt/plug, readOnly: true}
- {name: scratch, mountPath: /var/scratch}
- {name: vault, mountPath: /mnt/vault}
topologySpreadConstraints:
- {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule}
- {maxSkew: 2, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {a: b}}}
hostAliases: [{ip: 192.0.2.1, hostnames: [id.example.com]}]
dnsConfig: {searches: [example.com], options: [{name: timeout, value: '1'}]}
";

fn parsed(text: &str) -> PodTemplate {
    crate::test_support::yaml::typed(text).unwrap()
}

fn with_template(text: &str) -> World {
    let mut world = demo();
    world.cluster.pools[1].template = parsed(text);
    world
}

/// The parts of `now` that `before` doesn't have.
fn added(before: &Value, now: &Value) -> Value {
    match (before, now) {
        (Value::Object(before), Value::Object(now)) => {
            let changed = now.iter().filter(|(key, value)| before.get(*key) != Some(*value));
            let part = |(key, value): (&String, &Value)| {
                let former = before.get(key).unwrap_or(&Value::Null);
                (key.clone(), added(former, value))
            };
            changed.map(part).collect()
        }
        (Value::Array(before), Value::Array(now)) if now.first().is_some_and(|item| item["image"].is_string()) => {
            before.iter().zip(now).map(|(before, now)| added(before, now)).collect()
        }
        (Value::Array(before), Value::Array(now)) => {
            now.iter().filter(|item| !before.contains(item)).cloned().collect()
        }
        _ => now.clone(),
    }
}

#[test]
fn a_pod_template_with_all_additions() {
    let mut added = added(&demo().template(100), &with_template(TEMPLATE).template(100));
    added["metadata"]["annotations"][labels::REVISION] = json!("changes");
    insta::assert_snapshot!("pod_additions", crate::test_support::yaml::to_string(&added).unwrap());
}

#[test]
fn a_pool_with_additions_passes_validation_and_changes_no_other_pool() {
    let mut findings = crate::model::Findings::default();
    pod_template::check(
        &parsed(TEMPLATE),
        "template",
        &ValidationFacts::default(),
        &mut findings,
    );
    assert_eq!(findings.0, []);
    assert_eq!(with_template(TEMPLATE).template(0), demo().template(0));
}

#[test]
fn acl_jobs_have_the_pull_secrets_and_scheduler_of_the_brokers() {
    let world = with_template(TEMPLATE);
    let job = acl_job(&world.cluster, &world.state, "operator:1", "0", &["{}".into()]);
    let pod = pod_specs(&job)[0];
    assert_eq!(pod["imagePullSecrets"], json!([{"name": "registry"}]));
    assert_eq!(pod["schedulerName"], "volcano");
    assert_eq!(pod["containers"][0]["env"], Value::Null);
}

/// A broker with every kind of volume and variable.
fn complete() -> World {
    let mut world = demo();
    let listeners = &mut world.cluster.listeners;
    listeners[0].exposure.kind = ExposureType::NodePort;
    let more = [
        ("plain", json!({"secretName": "s"})),
        (
            "oauth",
            json!({"jwksEndpoint": "https://x", "issuer": "i", "audience": ["a"], "caSecretName": "c"}),
        ),
        ("kerberos", json!({"secretName": "s", "realm": "R"})),
    ];
    for (port, (name, settings)) in (9200..).zip(more) {
        let mut listener = listeners[1].clone();
        listener.name = name.into();
        listener.port = port;
        listener.authentication = match name {
            "plain" => ClientAuth::Plain(serde_json::from_value(settings).unwrap()),
            "oauth" => ClientAuth::OAuth(serde_json::from_value(settings).unwrap()),
            _ => ClientAuth::Kerberos(serde_json::from_value(settings).unwrap()),
        };
        listeners.push(listener);
    }

    let address = ListenerAddress {
        host: None,
        port: 30_000,
    };
    world.addresses.brokers.insert(("scram".into(), 100), address);
    world.cluster.security.delegation_tokens = Some(TokenLifetimes {
        expiry: Duration::from_secs(1),
        max_lifetime: Duration::from_secs(1),
    });
    world
}

#[test]
fn nothing_of_the_operator_can_be_replaced() {
    let refused = |template: Value, path: &str| {
        let template: PodTemplate = serde_json::from_value(template).unwrap();
        let mut findings = crate::model::Findings::default();
        pod_template::check(&template, "template", &ValidationFacts::default(), &mut findings);
        assert!(
            findings.0.iter().any(|finding| finding.path == path),
            "{path} isn't rejected: {findings:?}"
        );
    };

    let pod = complete().template(100)["spec"].take();
    let items = |value: &Value| value.as_array().cloned().unwrap();
    let mut seen = 0;
    for volume in items(&pod["volumes"]) {
        let name = volume["name"].as_str().unwrap();
        let mount = json!([{"name": name, "mountPath": "/mnt/x"}]);
        let volumes = json!([{"name": name, "emptyDir": {}}]);
        refused(
            json!({"volumes": volumes, "volumeMounts": mount}),
            &format!("template.volumes[{name}]"),
        );
        seen += 1;
    }

    let init = items(&pod["initContainers"]);
    for container in items(&pod["containers"]).iter().chain(&init) {
        for mount in items(&container["volumeMounts"]) {
            let path = mount["mountPath"].as_str().unwrap();
            let parent = path.rsplit_once('/').unwrap().0;
            for path in [path, parent, &format!("{path}/x")]
                .into_iter()
                .filter(|path| path.len() > 1)
            {
                let template = json!({
                    "volumes": [{"name": "x", "emptyDir": {}}],
                    "volumeMounts": [{"name": "x", "mountPath": path}],
                });
                refused(template, &format!("template.volumeMounts[{path}]"));
            }
        }

        for variable in container["env"].as_array().into_iter().flatten() {
            let name = variable["name"].as_str().unwrap();
            refused(
                json!({"env": [{"name": name, "value": ""}]}),
                &format!("template.env[{name}]"),
            );
            seen += 1;
        }
    }

    assert!(seen > 25, "{seen}");
}

#[test]
fn options_of_a_pool_are_added_and_replace_the_collector() {
    let mut world = demo();
    world.cluster.jvm_options = vec!["-XX:+UseZGC".into(), "-Xss512k".into()];
    world.cluster.pools[1].jvm_options = vec!["-XX:+UseSerialGC".into(), "-Xss1m".into()];
    let flags = |id: i32| {
        let pod = world.template(id)["spec"].take();
        let variables = pod["containers"][0]["env"].as_array().unwrap().clone();
        let options = variables.into_iter().find(|variable| {
            variable["name"]
                .as_str()
                .unwrap()
                .ends_with("KAFKA_JVM_PERFORMANCE_OPTS")
        });
        options.unwrap()["value"].as_str().unwrap().to_owned()
    };

    assert!(
        flags(100).ends_with(" -Xss512k -XX:+UseSerialGC -Xss1m"),
        "{}",
        flags(100)
    );
    assert!(!flags(100).contains("UseZGC") && !flags(100).contains("UseG1GC"));
    assert!(flags(0).ends_with(" -XX:+UseZGC -Xss512k"), "{}", flags(0));
}
