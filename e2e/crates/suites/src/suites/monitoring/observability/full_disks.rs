//! Follows the runbook for full volumes. First the alert and the condition report them, then records fill the rest
//! until no broker runs. After the volumes are enlarged, all acknowledged records must be there.

use super::fixture::NAMESPACE;
use anyhow::{Context as _, Result, bail, ensure};
use e2e_harness::ledger::{Ledger, Load};
use e2e_harness::objects::{PersistentVolume, Pvc};
use e2e_harness::resources::{self, SMALL_JVM};
use e2e_harness::tools::prometheus::Prometheus;
use e2e_harness::{Context, Report, TestCluster, say};
use serde_json::json;
use std::time::Duration;

const CLUSTER: &str = "filled";
const STARTED: Duration = Duration::from_mins(5);
/// The operator checks the volumes twice a minute.
const TOLD: Duration = Duration::from_mins(2);
/// The kubelet waits longer before each restart of a container, so brokers restart some time after there is room.
const BACK: Duration = Duration::from_mins(12);
/// Size of a file in each volume of 1 GiB. It exceeds the critical threshold of 85 %.
const BALLAST: &str = "920M";

pub fn run(context: &Context, prometheus: &Prometheus<'_>, report: &mut Report) {
    report.test(
        "disks fill up: told before, and the runbook brings every acknowledged record back",
        || {
            let outcome = full(context, prometheus);
            context.kubectl(&["-n", NAMESPACE, "delete", "pk", CLUSTER, "--ignore-not-found"])?;
            outcome
        },
    );
}

fn full(context: &Context, prometheus: &Prometheus<'_>) -> Result<()> {
    context.apply(&manifest("1Gi"))?;
    resources::wait_ready(context, NAMESPACE, &format!("pk/{CLUSTER}"), STARTED)?;
    let load = Load {
        rate: 200,
        producers: 1,
        ..Load::new("filling")
    };
    let ledger = Ledger::start(context, NAMESPACE, CLUSTER, load)?;
    let volumes = volumes(context)?;

    each(context, &volumes, &format!("fallocate -l {BALLAST} ballast"))?;
    told(context, prometheus)?;

    let before = ledger.written()?;
    each(context, &volumes, "head -c 2G /dev/zero >rest 2>/dev/null || true")?;
    context.wait_until("no broker has room to run", TOLD, || down(context))?;
    say(&format!(
        "{} records later no broker runs: {}",
        ledger.written()? - before,
        summary(context)?
    ));

    context.apply(&manifest("2Gi"))?;
    context.wait_until("every volume has grown", TOLD, || grown(context))?;
    let ready = resources::wait_ready(context, NAMESPACE, &format!("pk/{CLUSTER}"), BACK);
    ready.context("brokers start once there is room")?;
    each(context, &volumes, "rm ballast rest")?;

    ledger.wait_written(200, TOLD).context("writing goes on")?;
    let report = ledger.finish()?;
    for figure in report.figures() {
        say(&format!("{} {} {}", figure.name, figure.value, figure.unit));
    }
    report.verdict()
}

/// One controller, with a volume of another class, and three brokers with volumes of this size.
fn manifest(size: &str) -> String {
    let mut brokers = resources::pool("brokers", "Broker", 3);
    if let Some(volume) = brokers.pointer_mut("/storage/volumes/0") {
        *volume = json!({"size": size, "storageClassName": "bounded"});
    }
    json!({
        "apiVersion": "productionkafka.dev/v1alpha1",
        "kind": "ProductionKafka",
        "metadata": {"name": CLUSTER, "namespace": NAMESPACE},
        "spec": {
            "nodePools": [resources::pool("controllers", "Controller", 1), brokers],
            "listeners": [{"name": "scram", "port": 9094, "authentication": {"type": "ScramSha512"}}],
            // The runbook is for brokers that have stopped. A rejection of the ledger's writes could keep them running.
            "capacity": {"protectDisks": false},
            "tuning": {"jvm": {"options": SMALL_JVM}},
        },
    })
    .to_string()
}

/// Checks that the alert and the condition report full volumes while Kafka still runs.
fn told(context: &Context, prometheus: &Prometheus<'_>) -> Result<()> {
    let pending = format!(r#"ALERTS{{alertname="KafkaDiskFull", name="{CLUSTER}"}}"#);
    context.wait_until("the alert is pending", TOLD, || {
        let series = prometheus.query(&pending)?;
        ensure!(!series.is_empty(), "no alert; {}", summary(context)?);
        Ok(Some(()))
    })?;
    let said = summary(context)?;
    ensure!(said.contains("CapacitySufficient=False VolumeFull"), "{said}");
    Ok(())
}

fn down(context: &Context) -> Result<Option<()>> {
    let resource = test_cluster(context).resource()?;
    if resource.status.brokers.as_deref() == Some("0/3") {
        return Ok(Some(()));
    }
    bail!("{}", resource.summary())
}

fn grown(context: &Context) -> Result<Option<()>> {
    for claim in claims(context)? {
        let size = claim.capacity();
        ensure!(size == Some("2Gi"), "{size:?}; {}", summary(context)?);
    }
    Ok(Some(()))
}

fn summary(context: &Context) -> Result<String> {
    Ok(test_cluster(context).resource()?.summary())
}

/// PVCs of the brokers.
fn claims(context: &Context) -> Result<Vec<Pvc>> {
    let begins = format!("data-0-{CLUSTER}-brokers-");
    let mut found: Vec<Pvc> = context.list(NAMESPACE, &["pvc"])?;
    found.retain(|claim| claim.metadata.name.starts_with(&begins));

    ensure!(found.len() == 3, "{} claims", found.len());
    Ok(found)
}

/// Folders of the brokers' volumes on this machine.
fn volumes(context: &Context) -> Result<Vec<String>> {
    let path = |claim: &Pvc| {
        let volume: PersistentVolume = context.get_global(&["pv", claim.volume_name()?])?;
        volume.spec.local.map(|directory| directory.path).context("a directory")
    };
    claims(context)?.iter().map(path).collect()
}

fn each(context: &Context, volumes: &[String], line: &str) -> Result<()> {
    let in_each = volumes.iter().map(|path| format!("(cd {path} && {line})"));
    let all: Vec<String> = in_each.collect();
    context.sh(&all.join(" && ")).map(drop)
}

fn test_cluster(context: &Context) -> TestCluster<'_> {
    TestCluster::new(context, NAMESPACE, CLUSTER)
}
