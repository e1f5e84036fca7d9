//! The table of `docs/gitops.md` that says when each tool is green.

use super::commands::add_mirrors;
use super::fixture::{CLUSTER, GitOps, NAMESPACE};
use super::reverts::add_backup;
use super::tool::Health;
use anyhow::Result;
use e2e_harness::server_pod::{self, PLUGINS};
use e2e_harness::setups::manual_manifests;
use serde_json::json;

pub fn blocked_restart(gitops: &GitOps<'_>) -> Result<()> {
    // Without this permission, the only replica of a topic isn't restarted.
    let spec = json!({"maintenance": {"singleReplicaPartitions": null}, "tuning": {"jvm": {"options": ["-XX:TieredStopAtLevel=1"]}}});
    gitops.edit(CLUSTER, &spec)?;
    gitops.push()?;

    gitops.wait_field(CLUSTER, ".status.conditions", "RolloutWaiting")?;
    gitops.push()?;
    gitops.expect(Health::Waiting, &[CLUSTER.to_owned()])
}

fn add_connector(gitops: &GitOps<'_>) -> Result<()> {
    server_pod::start(gitops.context, NAMESPACE, &[PLUGINS])?;
    gitops
        .repository
        .add(&manual_manifests::connect_manifests(gitops.context, NAMESPACE)?)
        .map(drop)
}

pub fn failures(gitops: &GitOps<'_>) -> Result<()> {
    add_backup(gitops)?;
    add_connector(gitops)?;
    gitops.deploy()?;

    gitops.produce("dev", "hello", "app")?;
    let password = "--from-literal=username=nobody --from-literal=password=wrong";
    gitops.kubectl(&format!("create secret generic broken {password}"))?;
    gitops.kubectl("annotate secret broken productionkafka.dev/credentials-of=broken")?;

    // Flux names only the first resource that is rejected, so each gets its own commit.
    for manifest in include_str!("../../../../../../inputs/gitops/rejected.yaml").split("\n---\n") {
        expect_with(gitops, manifest, Health::Rejected)?;
    }
    expect_with(
        gitops,
        include_str!("../../../../../../inputs/gitops/waiting.yaml"),
        Health::Waiting,
    )?;
    expect_with(
        gitops,
        include_str!("../../../../../../inputs/gitops/broken.yaml"),
        Health::Broken,
    )
}

/// Commits these resources, checks the health of each, and removes their files again.
fn expect_with(gitops: &GitOps<'_>, manifests: &str, health: Health) -> Result<()> {
    let objects = gitops.repository.add(manifests)?;
    gitops.push()?;
    gitops.expect(health, &objects)?;
    objects.iter().try_for_each(|object| gitops.repository.remove(object))
}

pub fn hibernation(gitops: &GitOps<'_>) -> Result<()> {
    add_backup(gitops)?;
    add_connector(gitops)?;
    add_mirrors(gitops)?;

    for cluster in [CLUSTER, "ProductionKafka/west"] {
        gitops.edit(cluster, &json!({"maintenance": {"hibernated": true}}))?;
    }
    gitops.push()?;
    let pods = "dev-node-0-0 west-node-0-0 connect-first-0 backup-all-0 mirror-dev-0 mirror-west-0";
    gitops.kubectl(&format!("wait --for=delete pod {pods} --timeout=3m"))?;
    gitops.deploy()?;

    for cluster in [CLUSTER, "ProductionKafka/west"] {
        gitops.edit(cluster, &json!({"maintenance": {"hibernated": null}}))?;
    }
    gitops.deploy()?;
    gitops.produce("dev", "hello", "app")
}
