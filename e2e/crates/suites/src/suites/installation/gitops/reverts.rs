//! Commits that are taken back, and manifests that are applied a second time.

use super::fixture::{CLUSTER, GitOps, LONG, NAMESPACE, TOPIC, USER};
use super::repository::FOLDER;
use super::tool::Health;
use anyhow::{Result, ensure};
use e2e_harness::resources;
use e2e_harness::server_pod::{self, S3};
use e2e_harness::setups::backup;
use serde_json::json;

pub fn defaults_and_pruning(gitops: &GitOps<'_>) -> Result<()> {
    let acl = json!({"resource": {"type": "Topic", "name": "hello"}, "operations": ["Write"]});
    gitops
        .repository
        .edit(USER, &json!({"metadata": {"name": "plain"}, "spec": {"acls": [acl]}}))?;
    gitops.deploy()?;
    gitops.produce("dev", "hello", "plain")?;

    gitops.repository.remove("KafkaUser/plain")?;
    gitops.deploy()?;
    gitops
        .kubectl("wait --for=delete pku/plain secret/plain-kafka-credentials --timeout=1m")
        .map(drop)
}

pub fn mistakes(gitops: &GitOps<'_>) -> Result<()> {
    let validate = format!("validate -f '{}'", gitops.repository.root().join(FOLDER).display());
    gitops.repository.edit(
        TOPIC,
        &json!({"metadata": {"name": "typo"}, "spec": {"cluster": "deb"}}),
    )?;
    gitops.edit(TOPIC, &json!({"replicationFactor": 5}))?;
    let found = gitops.plugin.sh(&format!("! productionkafka {validate} 2>&1"))?;
    gitops.push()?;
    gitops.expect(Health::Rejected, &[TOPIC.to_owned()])?;
    gitops.wait_field("pkt/typo", ".status.conditions", "deb")?;

    gitops.edit(TOPIC, &json!({"replicationFactor": 1}))?;
    gitops.edit("KafkaTopic/typo", &json!({"cluster": "dev"}))?;
    gitops.deploy()?;

    ensure!(found.contains("replicationFactor") && found.contains("deb"), "{found}");
    gitops
        .plugin
        .sh(&format!("productionkafka {validate} --strict"))
        .map(drop)
}

pub fn add_backup(gitops: &GitOps<'_>) -> Result<()> {
    server_pod::start(gitops.context, NAMESPACE, &[S3])?;
    server_pod::s3_keys(gitops.context, NAMESPACE, "bucket")?;
    let spec = json!({"topics": [{"name": "hello"}], "interval": "5s", "retention": "1h"});
    gitops
        .repository
        .add(&backup::manifest(NAMESPACE, NAMESPACE, spec)?)
        .map(drop)
}

pub fn restore(gitops: &GitOps<'_>) -> Result<()> {
    gitops.produce("dev", "hello", "app")?;
    add_backup(gitops)?;
    gitops.deploy()?;
    backup::wait_saved(gitops.context, NAMESPACE)?;

    let spec =
        json!({"storage": {"endpoint": format!("http://s3:{}", S3.port)}, "prefix": "restored.", "dryRun": false});
    gitops
        .repository
        .add(&resources::example("restore.yaml", "all", &json!({"spec": spec}))?.to_string())?;
    gitops.deploy()?;
    ensure!(
        gitops.field("pkr/all", ".status.phase")? == "Succeeded",
        "the tool was green too early"
    );

    gitops.kubectl("delete pkr/all")?;
    gitops.push()?;
    let phase = gitops.context.wait_until("the new restore has a result", LONG, || {
        Ok(Some(gitops.field("pkr/all", ".status.phase")?).filter(|phase| phase == "Succeeded" || phase == "Blocked"))
    })?;
    ensure!(
        gitops
            .field("pkr/all", ".status.notes")?
            .contains("nothing was restored now"),
        "it ran again, and is {phase}"
    );
    gitops.expect(Health::Done, &[])
}

pub fn installed_again(gitops: &GitOps<'_>) -> Result<()> {
    gitops
        .repository
        .edit(USER, &json!({"metadata": {"name": "removed"}}))?;
    gitops.deploy()?;
    gitops.produce("dev", "hello", "removed")?;
    let offsets = || gitops.ask_kafka("kafka-get-offsets.sh", "--topic hello");
    let before = offsets()?;

    // The cluster goes first, so that no user can be removed from Kafka.
    gitops.repository.remove(CLUSTER)?;
    gitops.push()?;
    gitops.kubectl("wait --for=delete pk/dev pod/dev-node-0-0 --timeout=2m")?;
    gitops.on_tool("delete --timeout=2m")?;
    gitops.kubectl("wait --for=delete pku/app pku/removed pkt/hello --timeout=2m")?;

    gitops.repository.reset()?;
    gitops.attach(FOLDER)?;
    gitops.expect(Health::Done, &[])?;
    ensure!(offsets()? == before);
    gitops.produce("dev", "hello", "app")?;

    let access = gitops.ask_kafka("kafka-acls.sh", "--list")?
        + &gitops.ask_kafka("kafka-configs.sh", "--describe --entity-type users")?;
    ensure!(access.contains("User:app") && !access.contains("removed"), "{access}");
    Ok(())
}

pub fn old_request(gitops: &GitOps<'_>) -> Result<()> {
    let annotations = json!({"productionkafka.dev/rebalance": "2026-01-01T00:00:00Z"});
    gitops
        .repository
        .edit(CLUSTER, &json!({"metadata": {"annotations": annotations}}))?;
    gitops.push()?;
    gitops.wait_field(CLUSTER, ".status.rebalance.phase", "Finished")?;
    gitops.deploy()?;

    gitops.patch_tool(&gitops.tool.suspension())?;
    gitops.kubectl("delete pk/dev")?;
    gitops.kubectl("wait --for=delete pod/dev-node-0-0 --timeout=2m")?;
    gitops.attach(FOLDER)?;
    gitops.expect(Health::Done, &[])?;

    let rebalance = gitops.field(CLUSTER, ".status.rebalance")?;
    ensure!(rebalance.is_empty(), "it ran again: {rebalance}");
    Ok(())
}
