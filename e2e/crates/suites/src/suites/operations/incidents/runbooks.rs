//! Two recoveries with the manifests and commands of their runbooks.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::kafka_tools::Admin;
use e2e_harness::setups::bounded_cluster::{BoundedCluster, CLUSTER, NAMESPACE, TIMEOUT, pod};
use e2e_harness::{documented, resources};
use serde_json::{Value, json};
use std::fs;

const BROKER_FAILURE: &str = include_str!("../../../../../../../docs/runbooks/broker-failure.md");
const NAMESPACE_DELETED: &str = include_str!("../../../../../../../docs/runbooks/namespace-deleted.md");

/// A volume's node affinity can't be edited, so its object is created again.
fn move_to_missing_node(cluster: &BoundedCluster<'_>, claim: &str) -> Result<()> {
    let name = cluster.field(claim, ".spec.volumeName")?;
    let mut spec: Value = serde_json::from_str(&cluster.field(&format!("pv/{name}"), ".spec")?)?;
    let on_node = json!({"key": "kubernetes.io/hostname", "operator": "In", "values": ["gone"]});
    let affinity = json!({"required": {"nodeSelectorTerms": [{"matchExpressions": [on_node]}]}});
    resources::merge(&mut spec, &json!({"nodeAffinity": affinity}));

    cluster.kubectl(&["delete", "pv", &name, "--wait=false"])?;
    cluster.kubectl(&["patch", "pv", &name, "-p", r#"{"metadata": {"finalizers": null}}"#])?;
    let volume = json!({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name}, "spec": spec});
    cluster.context.apply(&volume.to_string()).map(drop)
}

pub fn local_disk_gone(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    cluster.create_topic("local", "102:100:101", 2)?;
    cluster.write("local", 500)?;

    move_to_missing_node(cluster, &cluster.claim(102, 0)?)?;
    cluster.kill_pod(102)?;
    let symptom = "didn't match PersistentVolume's node affinity";
    ensure!(
        BROKER_FAILURE.contains(symptom),
        "the runbook has no row for the message"
    );
    cluster.wait_status("nextAction", symptom)?;
    let status = cluster.plugin.eventually("status orders", 3, &[symptom])?;
    ensure!(!status.contains("logs --node"), "the pod has no log: {status}");

    let manifests = documented::blocks(BROKER_FAILURE, "yaml");
    let manifest: Value = serde_saphyr::from_str(manifests.first().context("the runbook's manifest")?)?;
    cluster.edit(&json!({"nodePools/1/excludedNodeIds": manifest.pointer("/spec/nodePools/0/excludedNodeIds")}))?;
    cluster.wait_nothing_to_do_within(2 * TIMEOUT)?;

    let brokers = cluster.admin.brokers()?;
    ensure!(
        brokers.len() == 3 && brokers.contains(&103),
        "Kafka has the brokers {brokers:?}"
    );
    cluster.expect_records("local", 500)
}

fn run_section(cluster: &BoundedCluster<'_>, heading: &str) -> Result<()> {
    let commands = documented::commands(NAMESPACE_DELETED, heading).join("\n");
    let script = format!("set -e\n{commands}").replace("-n kafka", &format!("-n {NAMESPACE}"));
    cluster.plugin.sh(&script).map(drop)
}

/// Writes the resources into the directory `kafka`, as Git would have them.
fn save_manifests(cluster: &BoundedCluster<'_>) -> Result<()> {
    let folder = cluster.plugin.folder().join("kafka");
    fs::create_dir_all(&folder)?;

    for (kind, name) in [
        ("ProductionKafka", CLUSTER),
        ("KafkaTopic", "witness"),
        ("KafkaUser", "witness-scram"),
    ] {
        let spec = cluster.field(&format!("{kind}.productionkafka.dev/{name}"), ".spec")?;
        let resource = resources::resource(kind, NAMESPACE, name, &serde_json::from_str(&spec)?);
        fs::write(folder.join(format!("{name}.json")), resource.to_string())?;
    }
    Ok(())
}

fn set_reclaim_policy(cluster: &BoundedCluster<'_>, policy: &str) -> Result<()> {
    let patch = json!({"spec": {"persistentVolumeReclaimPolicy": policy}}).to_string();
    for volume in cluster.field("pvc", ".items[*].spec.volumeName")?.split_whitespace() {
        cluster.kubectl(&["patch", "pv", volume, "-p", &patch])?;
    }
    Ok(())
}

pub fn namespace_deleted(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    let context = cluster.context;
    let login = || {
        resources::secret_text(
            context,
            NAMESPACE,
            "witness-scram-kafka-credentials",
            "client.properties",
        )
    };
    let former_login = login()?;

    set_reclaim_policy(cluster, "Retain")?;
    save_manifests(cluster)?;
    run_section(cluster, "\n## What you need\n")?;
    cluster.create_topic("after-the-export", "100:101", 1)?;
    cluster.write("after-the-export", 500)?;

    cluster.witness.leave()?;
    context.allow_namespace_deletion(NAMESPACE)?;
    cluster.kubectl(&["delete", "namespace", NAMESPACE, "--timeout=11m"])?;
    run_section(cluster, "\n## Steps\n")?;
    set_reclaim_policy(cluster, "Delete")?;

    cluster.admin = Admin::start(context, NAMESPACE, CLUSTER, &pod(100))?;
    cluster.expect_records("after-the-export", 500)?;
    ensure!(login()? == former_login, "the user has another password or CA");
    cluster
        .plugin
        .expect("topic consume witness --user witness-scram", 0, &["0\t0\t"])?;
    cluster.wait_nothing_to_do()
}
