//! Kafka still lists removed controllers as registered. They must not block an upgrade, and after the upgrade to
//! Kafka 4.4 they must be unregistered. `kafka-cluster.sh` checks the result.

use super::fixture::{active, scaled, voters};
use anyhow::{Result, bail, ensure};
use e2e_harness::objects::ConfigMap;
use e2e_harness::setups::six_nodes::{CLUSTER, NAMESPACE, rolling_changes, test_cluster};
use e2e_harness::{Context, Report, say};
use serde::Deserialize;
use serde_json::json;
use std::collections::BTreeSet;
use std::time::Duration;

const FORGOTTEN: Duration = Duration::from_mins(1);

pub fn run(context: &Context, report: &mut Report) {
    report.test(
        "controllers that have left hold no upgrade back, and 4.4 forgets them",
        || upgraded(context),
    );
}

#[derive(Deserialize)]
struct Identity {
    departed: Option<Vec<i64>>,
}

fn upgraded(context: &Context) -> Result<()> {
    scaled(context, 5)?;
    scaled(context, 3)?;
    let known = registered(context)?;
    say(&format!("registered: {known:?}"));
    ensure!(known.len() >= 5, "Kafka 4.2 has forgotten a controller: {known:?}");

    upgrade_by_hand(context, "4.3.2", 30)?;
    let automatic = json!({"version": "4.4.0", "upgrade": {"finalize": "Automatic"}});
    rolling_changes::upgrade_kafka(context, &automatic, 33)?;

    test_cluster(context).under_load("forgotten", |_| {
        context.wait_until("Kafka has forgotten those that have left", FORGOTTEN, || {
            let map: ConfigMap = context.get(NAMESPACE, &["cm", &format!("{CLUSTER}-identity")])?;
            let identity: Identity = serde_json::from_str(map.text("identity.json")?)?;
            let Some(left) = identity.departed else {
                return Ok(Some(()));
            };
            bail!("left: {left:?}")
        })
    })?;

    let voters: BTreeSet<i64> = voters(context)?.into_keys().collect();
    let known: BTreeSet<i64> = registered(context)?.into_iter().map(i64::from).collect();
    ensure!(known == voters, "registered: {known:?}, voters: {voters:?}");
    Ok(())
}

fn upgrade_by_hand(context: &Context, version: &str, level: i64) -> Result<()> {
    let cluster = test_cluster(context);
    let generation = cluster.change(&json!({"version": version, "upgrade": {"finalize": "Manual"}}))?;
    cluster.wait_settled(generation)?;

    let admin = cluster.start_admin(&format!("{CLUSTER}-brokers-100-0"))?;
    let upgrade = format!("upgrade --feature metadata.version={level}");
    context.wait_until("kafka-features.sh raises the level", Duration::from_mins(1), || {
        admin.tool("kafka-features.sh", &upgrade).map(Some)
    })?;
    cluster
        .wait_for("the status has the level", Duration::from_mins(1), |resource| {
            resource.status.metadata_version == Some(level)
        })
        .map(drop)
}

fn registered(context: &Context) -> Result<BTreeSet<i32>> {
    let cluster = test_cluster(context);
    let resource = cluster.resource()?;
    let leader = active(&resource)?;
    let name = resource.status.node(leader).map(|node| node.pod.as_str());
    let pod = name.map_or_else(|| format!("{CLUSTER}-controllers-{leader}-0"), str::to_owned);

    let admin = cluster.start_admin(&format!("{CLUSTER}-brokers-100-0"))?;
    admin.controllers(&format!("{pod}.{CLUSTER}-nodes.{NAMESPACE}.svc:9090"))
}
