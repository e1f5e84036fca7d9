//! Breaks every security control of a running cluster that an object can show, while no operator runs to repair it.
//! `productionkafka verify` must report all of them. The operator's unit tests check that each problem fails only
//! its own control.

use super::verify_pod::judged;
use anyhow::{Context as _, Result, ensure};
use e2e_harness::objects::{ConfigMap, Object, Pod};
use e2e_harness::setups::certificates::cluster::{CLUSTER, NAMESPACE, test_cluster, wait_certificates_current};
use e2e_harness::{Context, install, say};
use local_cluster::exec;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// A copy of a broker's pod that can't be scheduled.
const INTRUDER: &str = "intruder-0";
const CONFIGURATION: &str = "intruder";
const ROLE: &str = "trust-sabotage";
const POLICY: &str = "validatingadmissionpolicybinding/productionkafka-system-productionkafka-objects";
/// The controls that fail in this test. The others are 5, which never fails, 9 and 45, which a person must check, 11,
/// which needs racks, and some that can't be violated without another cluster.
const EXPECTED: [u64; 36] = [
    1, 2, 3, 4, 6, 7, 8, 10, 12, 13, 14, 15, 16, 18, 21, 22, 23, 24, 25, 26, 29, 30, 31, 32, 33, 34, 35, 37, 38, 39,
    40, 41, 42, 43, 44, 46,
];
/// Lines of the copied pod's configuration. Each violates one control.
const PROPERTIES: [(&str, &str); 9] = [
    ("listener.security.protocol.map", "CONTROLLER:SSL,SCRAM:SASL_PLAINTEXT"),
    ("ssl.enabled.protocols", "TLSv1.1,TLSv1.3"),
    ("listener.name.replication.ssl.client.auth", "requested"),
    ("ssl.endpoint.identification.algorithm", ""),
    ("authorizer.class.name", "com.example.Yes"),
    ("allow.everyone.if.no.acl.found", "true"),
    ("super.users", "User:root"),
    ("auto.create.topics.enable", "true"),
    ("max.connections.per.ip", ""),
];

pub fn run(context: &Context) -> Result<()> {
    install::scale(context, 0)?;
    let result = sabotage(context).and_then(|()| judged(context, ""));
    restore(context)?;
    let (code, failed, _) = result?;
    let expected = BTreeSet::from(EXPECTED);
    let missed: Vec<_> = expected.difference(&failed).collect();
    let more: Vec<_> = failed.difference(&expected).collect();
    ensure!(missed.is_empty(), "sabotaged and not seen: {missed:?}");
    ensure!(more.is_empty(), "not sabotaged, and failed: {more:?}");
    ensure!(code == 3, "it ended with {code}");
    say(&format!(
        "{} controls failed, all of those that were sabotaged",
        failed.len()
    ));
    wait_certificates_current(context)
}

fn sabotage(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);

    context.kubectl(&[
        "label",
        "--overwrite",
        "namespace",
        NAMESPACE,
        "pod-security.kubernetes.io/enforce=privileged",
    ])?;
    cluster.kubectl(&["delete", "pdb,networkpolicy", "--all"])?;
    context.kubectl(&["delete", POLICY])?;
    rights(context)?;
    read_only(context, false)?;
    cluster.patch(&in_sync(1))?;
    conditions(context)?;
    configuration(context)?;
    let pod = intruder(&broker(context)?)?;
    create(context, &pod)
}

/// Spec with the minimum number of in-sync replicas.
fn in_sync(least: i32) -> Value {
    json!({"highAvailability": {"minInSyncReplicas": least}})
}

/// Gives the operator's account permissions that it must not have.
fn rights(context: &Context) -> Result<()> {
    let grant = |groups: &str, resources: &[&str], verbs: &[&str]| json!({"apiGroups": [groups], "resources": resources, "verbs": verbs});
    let role = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": ROLE},
        "rules": [
            grant("*", &["leases"], &["get"]),
            grant("rbac.authorization.k8s.io", &["rolebindings"], &["create"]),
            grant("", &["pods/exec"], &["create"]),
            grant("", &["secrets"], &["list"]),
            grant("apps", &["deployments"], &["create"]),
        ],
    });
    create(context, &role)?;

    let account = format!("--serviceaccount={}:productionkafka", install::NAMESPACE);
    context.kubectl(&[
        "create",
        "clusterrolebinding",
        ROLE,
        &format!("--clusterrole={ROLE}"),
        &account,
        "--group=trust-readers",
    ])?;
    Ok(())
}

/// Sets whether the operator's root file system is read-only. No operator pod runs at that time.
fn read_only(context: &Context, is_so: bool) -> Result<()> {
    let container = json!({"name": "operator", "securityContext": {"readOnlyRootFilesystem": is_so}});
    let patch = json!({"spec": {"template": {"spec": {"containers": [container]}}}}).to_string();
    let words = [
        "-n",
        install::NAMESPACE,
        "patch",
        "deployment/productionkafka",
        "-p",
        &patch,
    ];
    context.kubectl(&words).map(drop)
}

/// Sets conditions in the status that report expiring certificates and a vulnerable Kafka version.
fn conditions(context: &Context) -> Result<()> {
    let resource = context.kubectl_json(&["-n", NAMESPACE, "get", "pk", CLUSTER])?;
    let mut conditions = resource.pointer("/status/conditions").cloned().context("conditions")?;
    for condition in conditions.as_array_mut().into_iter().flatten() {
        match condition["type"].as_str() {
            Some("CertificatesValid") => condition["status"] = json!("False"),
            Some("Upgradeable") => {
                condition["status"] = json!("True");
                condition["reason"] = json!("Vulnerable");
            }
            _ => {}
        }
    }

    let patch = json!({"status": {"conditions": conditions}}).to_string();
    let words = [
        "-n",
        NAMESPACE,
        "patch",
        &format!("pk/{CLUSTER}"),
        "--subresource=status",
        "--type=merge",
        "-p",
        &patch,
    ];
    context.kubectl(&words).map(drop)
}

fn broker(context: &Context) -> Result<Value> {
    context.kubectl_json(&["-n", NAMESPACE, "get", "pod", &format!("{CLUSTER}-brokers-100-0")])
}

/// Copies a broker's configuration with [`PROPERTIES`] changed.
fn configuration(context: &Context) -> Result<()> {
    let pod: Pod = serde_json::from_value(broker(context)?)?;
    let mounted = pod.spec.volumes.into_iter().find_map(|volume| volume.config_map);
    let name = mounted.context("the broker has a configuration")?.name;
    let map: ConfigMap = context.get(NAMESPACE, &["configmap", &name])?;

    let lines = map.text("server.properties")?;
    let is_kept = |line: &&str| !PROPERTIES.iter().any(|(key, _)| line.starts_with(&format!("{key}=")));
    let kept = lines.lines().filter(is_kept).map(str::to_owned);
    let added = PROPERTIES.iter().filter(|(key, _)| *key != "max.connections.per.ip");
    let text: Vec<String> = kept.chain(added.map(|(key, value)| format!("{key}={value}"))).collect();

    let copy = json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {
            "name": CONFIGURATION, "namespace": NAMESPACE, "labels": map.metadata.labels,
            "annotations": {"productionkafka.dev/allow-deletion": CLUSTER},
        },
        "data": {"server.properties": text.join("\n")},
    });
    create(context, &copy)
}

/// A copy of a broker's pod that violates many controls. It mounts the same keys.
fn intruder(broker: &Value) -> Result<Value> {
    let mut spec = broker.get("spec").cloned().context("a spec")?;
    let fields = spec.as_object_mut().context("fields")?;
    fields.remove("nodeName");
    for (field, value) in [
        ("nodeSelector", json!({"nowhere": "true"})),
        ("hostNetwork", json!(true)),
        ("automountServiceAccountToken", json!(true)),
        ("securityContext", json!({"runAsUser": 0})),
    ] {
        fields.insert(field.to_owned(), value);
    }

    for volume in spec
        .pointer_mut("/volumes")
        .and_then(Value::as_array_mut)
        .into_iter()
        .flatten()
    {
        if let Some(name) = volume.pointer_mut("/configMap/name") {
            *name = json!(CONFIGURATION);
        }
    }

    let container = spec
        .pointer_mut("/containers/0")
        .and_then(Value::as_object_mut)
        .context("a container")?;
    container.insert("securityContext".into(), json!({"privileged": true}));
    container.insert("resources".into(), json!({}));
    let environment = json!([
        {"name": "KEYSTORE_PASSWORD", "value": "x"},
        {"name": "KAFKA_JMX_OPTS", "value": "-Dcom.sun.management.jmxremote.port=9999"},
    ]);
    container.insert("env".into(), environment);

    let labels = Object::deserialize(broker)?.metadata.labels;
    Ok(json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": INTRUDER, "namespace": NAMESPACE, "labels": labels},
        "spec": spec,
    }))
}

fn create(context: &Context, object: &Value) -> Result<()> {
    let words = ["kubectl", "create", "-f", "-"];
    exec::output_with_input(&mut context.command(&words)?, &object.to_string()).map(drop)
}

/// Removes everything that was added, and starts the operator, which repairs the rest.
fn restore(context: &Context) -> Result<()> {
    let gone = |what: &[&str]| {
        let words = [
            &[
                "-n",
                NAMESPACE,
                "delete",
                "--ignore-not-found",
                "--wait",
                "--grace-period=0",
                "--force",
            ],
            what,
        ]
        .concat();
        context.kubectl(&words).map(drop)
    };

    gone(&["pod", INTRUDER])?;
    gone(&["configmap", CONFIGURATION])?;
    context.kubectl(&["delete", "clusterrolebinding,clusterrole", ROLE, "--ignore-not-found"])?;

    test_cluster(context).patch(&in_sync(2))?;
    context.restricted_namespace(NAMESPACE)?;
    read_only(context, true)?;
    install::scale(context, 1)?;
    install::operator(context, "")
}
