//! Work on the volumes of a stopped node.

use super::commands::{NAMESPACE, RECORDS, TOPIC, count_records, fill_topic, run};
use anyhow::{Result, ensure};
use e2e_harness::setups::sick_broker::fixture::{Fixture, TIMEOUT};
use e2e_harness::setups::three_nodes;
use e2e_harness::{documented, resources};
use serde_json::{Value, json};
use std::process::Stdio;

const BALLAST: &str = "/var/lib/kafka/data-0/ballast";

pub fn wait_in_sync(fixture: &Fixture<'_>) -> Result<()> {
    fixture.wait_for("all nodes are in sync", 3 * TIMEOUT, |resource| {
        ["Ready", "FullyReplicated", "QuorumHealthy"]
            .iter()
            .all(|condition| resource.holds(condition))
    })?;
    Ok(())
}

/// The broker must have the records itself, so Kafka's tool reads the size of its replicas.
fn ensure_has_records(fixture: &Fixture<'_>, broker: i32) -> Result<()> {
    let arguments = format!("--describe --broker-list {broker} --topic-list {TOPIC}");
    let described = fixture.admin.tool("kafka-log-dirs.sh", &arguments)?;
    let sizes = described
        .split("\"size\":")
        .skip(1)
        .filter_map(|rest| rest.split(',').next()?.parse::<i64>().ok());

    let bytes: i64 = sizes.sum();
    ensure!(bytes >= RECORDS * 1000, "broker {broker} has {bytes} bytes of {TOPIC}");
    ensure!(count_records(fixture, TOPIC)? == RECORDS, "{TOPIC} has lost records");
    Ok(())
}

pub fn full_volume(fixture: &Fixture<'_>) -> Result<()> {
    run(fixture, "shell orders --node 2 -- true", 1, &["isn't stopped"])?;
    run(fixture, "stop orders --node 2 --wait --timeout 2m", 0, &["done"])?;

    let fill = format!("dd if=/dev/zero of={BALLAST} bs=64k; echo filled; read -r line");
    let line =
        format!("kubectl productionkafka -n {NAMESPACE} shell orders --node 2 -- sh -c '{fill}' > shell.log 2>&1");
    let mut shell = fixture.plugin.shell(&line)?.stdin(Stdio::piped()).spawn()?;
    let held = is_held_by_shell(fixture);
    // Waiting closes its input.
    shell.wait()?;
    held?;
    // The scheduler would try again only after five minutes.
    fixture.kubectl(&["delete", "pod", &three_nodes::pod(2)])?;

    fixture.wait_for("the full volume is named", TIMEOUT, |resource| {
        resource.status.has_node_message("is full")
    })?;
    run(
        fixture,
        "stop orders --node 2 --wait --timeout 2m",
        0,
        &["doesn't run there", "done"],
    )?;
    run(fixture, &format!("shell orders --node 2 -- rm {BALLAST}"), 0, &[])?;
    run(fixture, "bring-back orders --node 2 --wait --timeout 4m", 0, &["done"])?;
    ensure_has_records(fixture, 2)
}

fn is_held_by_shell(fixture: &Fixture<'_>) -> Result<()> {
    fixture
        .context
        .wait_until("the shell has filled the volume", TIMEOUT, || {
            let printed = fixture.plugin.sh("cat shell.log")?;
            ensure!(printed.contains("filled"), "{printed}");
            Ok(Some(()))
        })?;

    run(
        fixture,
        "bring-back orders --node 2",
        3,
        &["refused", "the shell in pod"],
    )?;
    fixture.patch(&json!({"maintenance": {"outOfService": null}}))?;
    fixture.wait_for("the scheduler holds the pod back", TIMEOUT, |resource| {
        resource.status.has_node_message("anti-affinity")
    })?;
    ensure!(fixture.pod(2)?.spec.node_name.is_none(), "Kafka runs beside the shell");
    Ok(())
}

pub fn replace_stopped_node(fixture: &Fixture<'_>) -> Result<()> {
    wait_in_sync(fixture)?;
    let claim = format!("pvc/{}", fixture.metadata_claim(&three_nodes::pod(0))?);
    let uid = fixture.field(&claim, ".metadata.uid")?;

    run(fixture, "stop orders --node 0 --wait --timeout 2m", 0, &["done"])?;
    run(
        fixture,
        "replace orders --node 0 --yes",
        0,
        &["deleted PVC", "After `bring-back`"],
    )?;
    run(fixture, "bring-back orders --node 0 --wait --timeout 4m", 0, &["done"])?;

    ensure!(fixture.field(&claim, ".metadata.uid")? != uid, "{claim} is the same");
    wait_in_sync(fixture)?;
    ensure_has_records(fixture, 0)
}

/// The page is about a node that is only a broker, so one is added for it.
pub fn metadata_log(fixture: &Fixture<'_>) -> Result<()> {
    let pools = fixture.node_pools()?;
    let mut extra = resources::pool("extra", "Broker", 1);
    resources::merge(&mut extra, &json!({"firstNodeId": 102}));
    let set_pool = |extra: &Value| {
        let all: Vec<&Value> = pools.iter().chain([extra]).collect();
        fixture.wait_settled(fixture.change(&json!({"nodePools": all}))?)
    };
    set_pool(&extra)?;

    fixture
        .admin
        .tool("kafka-topics.sh", "--create --topic kept --replica-assignment 102:0:1")?;
    fill_topic(fixture, "kept")?;

    let page = std::fs::read_to_string(local_cluster::paths::repository().join("docs/runbooks/quorum-loss.md"))?;
    let mut commands = documented::all_commands(&page);
    commands.retain(|command| command.contains("--node 102"));
    ensure!(commands.len() == 3, "the page has {commands:?}");

    let list = "shell orders --node 102 -- ls /var/lib/kafka/data-0/kafka-log";
    for command in commands {
        if command.contains("bring-back") {
            let left = fixture.plugin.expect(list, 0, &["kept-0"])?;
            ensure!(!left.contains("__cluster_metadata"), "{left}");
        }
        fixture
            .plugin
            .sh(&command.replace("-n kafka", &format!("-n {NAMESPACE}")))?;
    }

    let described = fixture.admin.tool("kafka-topics.sh", "--describe --topic kept")?;
    ensure!(described.contains("Leader: 102"), "{described}");
    ensure!(count_records(fixture, "kept")? == RECORDS, "records are lost");

    resources::merge(&mut extra, &json!({"replicas": 0}));
    set_pool(&extra).map(drop)
}
