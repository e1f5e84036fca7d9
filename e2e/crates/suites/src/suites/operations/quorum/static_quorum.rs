//! A quorum with a static list of voters, as other tools create it, must stay static until the user requests a
//! dynamic one. The change happens under load.

use super::fixture::{scaled, voters};
use anyhow::{Context as _, Result, ensure};
use e2e_harness::objects::ConfigMap;
use e2e_harness::setups::six_nodes::{CLUSTER, NAMESPACE, start, test_cluster};
use e2e_harness::{Context, Report, say};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

const ANNOTATION: &str = "productionkafka.dev/dynamic-quorum=true";
const GONE: Duration = Duration::from_mins(3);
/// Directory id that Kafka reports for a voter whose directory it doesn't know.
const UNKNOWN: &str = "AAAAAAAAAAAAAAAAAAAAAA";

pub fn run(context: &Context, report: &mut Report) {
    let formed = report.test("a quorum that was formed with a list of voters is kept", || {
        formed(context)
    });
    if formed {
        report.test(
            "it becomes a dynamic one when that's asked for, and controllers come and go",
            || made_dynamic(context),
        );
    }
}

/// Recreates the cluster with empty volumes, and with an identity that has a static list of voters.
fn formed(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);

    cluster.kubectl(&["delete", "pk", CLUSTER, "--wait=true"])?;
    let selector = format!("productionkafka.dev/cluster={CLUSTER}");
    context.wait_until("the pods are gone", GONE, || {
        let pods = cluster.kubectl(&["get", "pods", "-l", &selector, "-o", "name"])?;
        Ok(pods.trim().is_empty().then_some(()))
    })?;
    let consent = format!("productionkafka.dev/allow-deletion={CLUSTER}");
    cluster.kubectl(&["annotate", "pvc", "-l", &selector, &consent])?;
    cluster.kubectl(&["delete", "pvc", "-l", &selector])?;

    let map = format!("{CLUSTER}-identity");
    let held: ConfigMap = context.get(NAMESPACE, &["cm", &map])?;
    let text = held.text("identity.json");
    let mut identity: Value = serde_json::from_str(text.context("the identity outlives the resource")?)?;
    let identity_of = identity.as_object_mut().context("an object")?;
    // Remove what was recorded about the former controllers. The operator rejects a cluster whose controllers have
    // lost all their volumes.
    let former = "controllers volumes retiring drained departed disks formattedBy recovered";
    for field in former.split(' ') {
        identity_of.remove(field);
    }
    identity_of.insert("staticVoters".into(), json!([0, 1, 2]));

    // The observed state has the `metadata.version` of an earlier upgrade, so the first version would be a downgrade.
    let patch = json!({"data": {"identity.json": identity.to_string(), "observed.json": null}}).to_string();
    cluster.kubectl(&["patch", "cm", &map, "--type=merge", "-p", &patch])?;

    start(context)?;

    let resource = cluster.resource()?;
    let healthy = resource.condition("QuorumHealthy");
    ensure!(
        healthy.is_some_and(|condition| condition.message.contains("kraft.version 0")),
        "{healthy:?}"
    );
    let voters = voters(context)?;
    ensure!(
        voters.len() == 3 && voters.values().all(|disk| disk == UNKNOWN || disk.is_empty()),
        "voters: {voters:?}"
    );
    Ok(())
}

fn made_dynamic(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);

    cluster.under_load("made-dynamic", |_| {
        let begun = Instant::now();
        cluster.kubectl(&["annotate", "pk", CLUSTER, ANNOTATION])?;
        context.wait_until("the voters' disks are known", GONE, || {
            let resource = cluster.resource()?;
            let voters = resource.status.voters();
            let are_known = !voters.is_empty() && voters.iter().all(|voter| voter.directory_id != UNKNOWN);
            Ok(are_known.then_some(()))
        })?;
        cluster.wait_settled(cluster.generation()?)?;
        say(&format!(
            "dynamic, and restarted without the list, after {:.1} s",
            begun.elapsed().as_secs_f64()
        ));
        Ok(())
    })?;

    let maps = cluster.kubectl(&["get", "cm", "-o", "yaml"])?;
    ensure!(
        !maps.contains("controller.quorum.voters"),
        "some node has the list still"
    );

    scaled(context, 5)?;
    scaled(context, 3)
}
