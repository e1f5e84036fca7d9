//! Changes the roles of nodes under load. Combined nodes continue as brokers while new controllers take over the votes,
//! controllers become brokers, too, and brokers take over the votes. These tests replace the suite's cluster by another
//! one.

use super::fixture::{repooled, set, voters, voters_by};
use anyhow::{Result, ensure};
use e2e_harness::setups::six_nodes::{self, CLUSTER, NAMESPACE, resource_to_apply, start_as, test_cluster};
use e2e_harness::{Context, Report, resources, say};
use jiff::Timestamp;
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub fn run(context: &Context, report: &mut Report) {
    if report.prerequisite("three nodes of both roles are Ready", || start(context)) {
        report.test(
            "they become brokers, with controllers of their own: each restarts once",
            || separated(context),
        );
    }
}

/// The controllers of the usual six nodes gain the role Broker.
pub fn controllers_become_brokers(context: &Context) -> Result<()> {
    resources::clean(context, NAMESPACE)?;
    six_nodes::start(context)?;

    let cluster = test_cluster(context);
    let since = Timestamp::now();
    let add_role = |pools: &mut Vec<Value>| set(pools, "roles", &json!(["Controller", "Broker"]));
    cluster.under_load("combined", |_| repooled(context, add_role))?;

    let brokers = context.kubectl(&["-n", NAMESPACE, "get", "pk", CLUSTER, "-o=jsonpath={.status.brokers}"])?;
    ensure!(brokers == "6/6", "brokers: {brokers}");

    let taken = cluster.evictions_by_pod(since)?;
    say(&format!("restarts: {taken:?}"));
    let each_controller_once = [0, 1, 2].map(|id| (format!("{CLUSTER}-controllers-{id}-0"), 1));
    ensure!(taken == BTreeMap::from(each_controller_once), "restarts: {taken:?}");
    Ok(())
}

/// The brokers of the usual six nodes gain the role Controller, and the same edit removes the dedicated controllers.
pub fn brokers_replace_controllers(context: &Context) -> Result<()> {
    const BROKERS: [i64; 3] = [100, 101, 102];

    resources::clean(context, NAMESPACE)?;
    six_nodes::start(context)?;

    let cluster = test_cluster(context);
    let since = Timestamp::now();
    let merge = |pools: &mut Vec<Value>| {
        let (controllers, brokers) = pools.split_at_mut(1);
        set(controllers, "replicas", &json!(0));
        set(brokers, "roles", &json!(["Controller", "Broker"]));
    };
    cluster.under_load("merged", |_| repooled(context, merge))?;

    let voters = voters(context)?;
    ensure!(voters.keys().eq(&BROKERS), "voters: {voters:?}");

    let pods = BROKERS.map(|id| format!("{CLUSTER}-brokers-{id}-0"));
    let running = cluster.pod_uids()?;
    ensure!(running.keys().eq(&pods), "pods: {running:?}");

    let taken = cluster.evictions_by_pod(since)?;
    say(&format!("restarts: {taken:?}"));
    ensure!(taken == BTreeMap::from(pods.map(|pod| (pod, 1))), "restarts: {taken:?}");
    Ok(())
}

fn start(context: &Context) -> Result<()> {
    resources::clean(context, NAMESPACE)?;
    let mut cluster = resource_to_apply();
    if let Some(pools) = cluster.pointer_mut("/spec/nodePools").and_then(Value::as_array_mut) {
        pools.remove(0);
        set(pools, "roles", &json!(["Controller", "Broker"]));
    }
    start_as(context, &cluster)
}

fn separated(context: &Context) -> Result<()> {
    let cluster = test_cluster(context);
    let before = cluster.pod_uids()?;
    let since = Timestamp::now();
    let first = before.keys().next().cloned().unwrap_or_default();
    let voted = voters_by(context, &first)?;

    let separate = |pools: &mut Vec<Value>| {
        let mut controllers = pools.clone();
        set(&mut controllers, "name", &json!("controllers"));
        set(&mut controllers, "roles", &json!(["Controller"]));
        set(pools, "roles", &json!(["Broker"]));
        pools.extend(controllers);
    };
    let seconds = cluster.under_load("separated", |_| repooled(context, separate))?;
    say(&format!("separated after {seconds:.1} s"));

    let vote = voters_by(context, &first)?;
    ensure!(
        vote.len() == 3 && !vote.keys().any(|id| voted.contains_key(id)),
        "voters: {vote:?}, before {voted:?}"
    );
    let taken = cluster.evictions_by_pod(since)?;
    ensure!(
        taken.len() == 3 && taken.keys().all(|pod| before.contains_key(pod)) && taken.values().all(|times| *times == 1),
        "pods taken away: {taken:?}"
    );
    ensure!(cluster.pod_uids()?.len() == 6, "pods: {:?}", cluster.pod_uids()?);
    Ok(())
}
