//! Changes volumes under load: larger ones without a restart, additional and removed ones, another storage class, a
//! failed one and a lost one. Kafka's own tools check the result.

use anyhow::{Context as _, Result, bail, ensure};
use e2e_harness::objects::Pvc;
use e2e_harness::setups::six_nodes::rolling_changes::change_volumes;
use e2e_harness::setups::six_nodes::{CLUSTER, NAMESPACE, brokers, test_cluster};
use e2e_harness::{Context, Report, install, say};
use serde::Deserialize;
use serde_json::json;
use std::thread::sleep;
use std::time::Duration;

pub fn run(context: &Context, report: &mut Report) {
    report.test("disks: they grow and nothing restarts", || grown(context));
    report.test("disks: one more for each broker, each restarts once", || more(context));
    report.test("disks: one that fails is named, and its broker serves on", || {
        failed(context)
    });
    report.test("disks: one less for each broker, one after the other", || less(context));
    report.test(
        "disks: of another class, one after the other, the former ones are deleted",
        || other_class(context),
    );
    report.test(
        "disks: one that's being deleted keeps its pod; one that's lost fills up again",
        || lost(context),
    );
}

fn grown(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);
    let before = cluster.pod_uids()?;

    let generation = brokers(context, &json!({"storage": {"volumes": [{"size": "2Gi"}]}}))?;
    context.wait_until("the volumes have grown", Duration::from_mins(2), || {
        let claims = broker_claims(context)?;
        let sizes: Vec<Option<&str>> = claims.iter().map(Pvc::capacity).collect();
        if sizes == [Some("2Gi"); 3] {
            return Ok(Some(()));
        }
        bail!("capacities: {sizes:?}")
    })?;
    cluster.wait_settled(generation)?;

    let replaced = cluster.replaced_pods(&before)?;
    ensure!(replaced.is_empty(), "replaced pods: {replaced:?}");
    Ok(())
}

fn broker_claims(context: &Context) -> Result<Vec<Pvc>> {
    let selector = format!("productionkafka.dev/cluster={CLUSTER},productionkafka.dev/pool=brokers");
    context.list(NAMESPACE, &["pvc", "-l", &selector])
}

fn more(context: &Context) -> Result<()> {
    change_volumes(
        context,
        "more-disks",
        &json!({"volumes": [{"size": "2Gi"}, {"size": "1Gi"}]}),
    )?;
    directories(context, 2)
}

/// The same edit goes back to `Retain`, so the PVCs must stay.
fn less(context: &Context) -> Result<()> {
    install::operator(context, "rbac: {deleteVolumes: true}\n")?;
    let two = json!({"volumes": [{"size": "2Gi"}, {"size": "1Gi"}], "reclaim": "Delete"});
    test_cluster(context).wait_settled(brokers(context, &json!({"storage": two}))?)?;
    let before = claims(context)?;
    change_volumes(
        context,
        "fewer-disks",
        &json!({"volumes": [{"size": "2Gi"}], "reclaim": "Retain"}),
    )?;
    directories(context, 1)?;
    let after = claims(context)?;
    ensure!(after == before, "PVCs: {after:?}, before {before:?}");
    Ok(())
}

/// The output of `kafka-log-dirs.sh --describe`.
#[derive(Deserialize)]
struct LogDirs {
    brokers: Vec<BrokerLogDirs>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct BrokerLogDirs {
    broker: i32,
    log_dirs: Vec<LogDir>,
}

#[derive(Deserialize)]
struct LogDir {
    error: Option<String>,
}

/// Checks the number of log directories of each broker with Kafka's own tool, and that none has failed.
fn directories(context: &Context, count: usize) -> Result<()> {
    let admin = test_cluster(context).start_admin(&format!("{CLUSTER}-brokers-100-0"))?;
    let said = admin.tool("kafka-log-dirs.sh", "--describe")?;
    let line = said.lines().find(|line| line.starts_with('{')).unwrap_or_default();
    let described: LogDirs = serde_json::from_str(line)?;

    ensure!(described.brokers.len() == 3, "brokers that answer: {line}");
    for BrokerLogDirs { broker, log_dirs } in described.brokers {
        let well = log_dirs.iter().all(|folder| folder.error.is_none());
        ensure!(
            log_dirs.len() == count && well,
            "log directories of broker {broker}: {line}"
        );
    }
    Ok(())
}

/// Makes the second volume of one broker read-only for Kafka. The load's topics use both volumes.
fn failed(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);
    let before = cluster.pod_uids()?;
    let pod = format!("{CLUSTER}-brokers-101-0");
    let claim = format!("data-1-{CLUSTER}-brokers-101-0");

    cluster.under_load("failed-disk", |_| {
        let folder = cluster.claim_folder(&claim)?;
        context.sh(&format!(
            "chown root:root {folder}/kafka-log && chmod 555 {folder}/kafka-log"
        ))?;
        let healed = || {
            context.sh(&format!(
                "chmod 750 {folder}/kafka-log && chown 1000:1000 {folder}/kafka-log"
            ))
        };

        let said = cluster.wait_for("the failed disk is named", Duration::from_mins(2), |resource| {
            resource.status.has_node_message("Kafka has taken") && resource.status.has_node_message(&claim)
        });
        let after = said.and_then(|said| {
            say(&said.summary());
            sleep(Duration::from_secs(20));
            cluster.pod_uids()
        });
        healed()?;
        ensure!(before == after?, "pods were replaced");

        let generation = cluster.generation()?;
        let restart = "productionkafka.dev/restart=now";
        cluster.kubectl(&["annotate", "pod", &pod, restart])?;
        context.wait_until("the broker restarts", Duration::from_mins(2), || {
            Ok((!cluster.replaced_pods(&before)?.is_empty()).then_some(()))
        })?;
        cluster.wait_settled(generation).map(drop)
    })?;

    let replaced = cluster.replaced_pods(&before)?;
    ensure!(replaced == [pod], "replaced pods: {replaced:?}");
    directories(context, 2)
}

fn other_class(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);

    install::operator(context, "rbac: {deleteVolumes: true}\n")?;
    let generation = brokers(
        context,
        &json!({"storage": {"volumes": [{"size": "2Gi"}], "reclaim": "Delete"}}),
    )?;
    cluster.wait_settled(generation)?;
    let former = claims(context)?;

    let encrypted = json!({"volumes": [{"size": "2Gi", "storageClassName": "encrypted"}], "reclaim": "Delete"});
    change_volumes(context, "other-class", &encrypted)?;

    directories(context, 1)?;
    context.wait_until("the former disks are deleted", Duration::from_mins(1), || {
        let claims = claims(context)?;
        let data_0 = |claim: &&String| claim.starts_with("data-0-");
        ensure!(claims.iter().filter(data_0).count() == 3, "claims: {claims:?}");
        ensure!(
            !claims.iter().filter(data_0).any(|claim| former.contains(claim)),
            "claims: {claims:?}"
        );
        Ok(Some(()))
    })?;

    // Later tests expect that volumes are kept.
    let retained = json!({"volumes": encrypted.get("volumes"), "reclaim": "Retain"});
    cluster
        .wait_settled(brokers(context, &json!({"storage": retained}))?)
        .map(drop)
}

/// Names of the brokers' PVCs.
fn claims(context: &Context) -> Result<Vec<String>> {
    let claims = broker_claims(context)?;
    Ok(claims.into_iter().map(|claim| claim.metadata.name).collect())
}

/// A PVC that is being deleted exists as long as its pod. So a requested restart must wait, and report why.
fn kept(context: &Context, pod: &str) -> Result<()> {
    let cluster = test_cluster(context);
    let before = cluster.pod_uids()?;
    let says = |word: &str| {
        context.wait_until(&format!("the status says {word:?}"), Duration::from_mins(1), || {
            let resource = cluster.resource()?;
            let next = resource.next_action().unwrap_or_default();
            if next.contains(word) && next.contains("is being deleted") {
                return Ok(Some(()));
            }
            bail!("it says {next:?}")
        })
    };

    says("node 102")?;

    cluster.kubectl(&["annotate", "pod", pod, "productionkafka.dev/restart=now"])?;
    says("node 102 can't restart now")?;

    let replaced = cluster.replaced_pods(&before)?;
    ensure!(replaced.is_empty(), "replaced pods: {replaced:?}");
    Ok(())
}

/// Deletes a broker's PVC and then its pod, as after the loss of a disk. The operator must not restart the pod in
/// between.
fn lost(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);
    let pod = format!("{CLUSTER}-brokers-102-0");
    let claim = claims(context)?
        .into_iter()
        .find(|claim| claim.contains("-brokers-102-0"));
    let claim = claim.context("the broker has a claim")?;
    let uid = || {
        let words = [
            "-n",
            NAMESPACE,
            "get",
            "pvc",
            &claim,
            "--ignore-not-found",
            "-o",
            "jsonpath={.metadata.uid}",
        ];
        context.kubectl(&words)
    };
    let before = uid()?;

    cluster.under_load("lost-disk", |_| {
        context.delete_claim(NAMESPACE, CLUSTER, &claim)?;
        kept(context, &pod)?;

        cluster.kubectl(&["delete", "pod", &pod])?;
        context.wait_until("there is another disk", Duration::from_mins(2), || {
            let now = uid()?;
            Ok((now != before && !now.is_empty()).then_some(()))
        })?;
        let generation = cluster.generation()?;
        cluster.wait_settled(generation).map(drop)
    })?;

    directories(context, 1)
}
