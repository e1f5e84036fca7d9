//! Starts the cluster with a released operator, and replaces that operator under load. All data must be kept, and no pod
//! may restart without a reported reason.

use super::{NAMESPACE, READY, test_cluster};
use crate::objects::{Pvc, Secret};
use crate::{Context, install, say, witness};
use anyhow::{Context as _, Result, ensure};
use local_cluster::build::operator::Purpose;
use local_cluster::build::released;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub const OURS: &str = "productionkafka.dev/cluster=orders";

/// Starts a cluster with the operator of a released commit. Returns false if the repository has no history to compile
/// it from.
pub fn start(context: &Context, commit: &str, resource: &Value) -> Result<bool> {
    let Some(released) = released::operator(commit, Purpose::Suites)? else {
        return Ok(false);
    };
    install::released(context, &released)?;
    test_cluster(context).create(&resource.to_string(), READY)?;
    Ok(true)
}

/// Data that must stay the same during the upgrade. The key names its kind, object and field.
type Kept = BTreeMap<String, String>;

fn kept(context: &Context) -> Result<Kept> {
    let mut kept = Kept::new();
    let id = test_cluster(context).resource()?.status.cluster_id;
    kept.insert("the cluster id".into(), id.context("the status has a cluster id")?);

    // The witness proves that its own Secret keeps working.
    let mut secrets: Vec<Secret> = context.list(NAMESPACE, &["secrets", "-l", OURS])?;
    secrets.retain(|secret| !witness::Client::owns(&secret.metadata.name));

    for secret in secrets {
        let data = secret.data.into_iter();
        // Client settings may change between versions. The credentials are in other keys. The certificate of client
        // listeners is issued again with more names.
        for (key, value) in data.filter(|(key, _)| {
            !["client.properties", "librdkafka.conf", "kcat.conf", "server.pem"].contains(&key.as_str())
        }) {
            kept.insert(format!("key {key} of Secret {}", secret.metadata.name), value);
        }
    }

    for claim in context.list::<Pvc>(NAMESPACE, &["pvc", "-l", OURS])? {
        kept.insert(format!("claim {}", claim.metadata.name), claim.metadata.uid);
    }
    Ok(kept)
}

pub fn upgrade(context: &Context) -> Result<()> {
    replace_operator(context, "6s", || install::operator(context, ""))
}

/// Runs `replace` under load, and has the new operator apply an edit. `soak` must differ from the present value.
pub fn replace_operator(context: &Context, soak: &str, replace: impl Fn() -> Result<()>) -> Result<()> {
    let cluster = test_cluster(context);
    let before = kept(context)?;
    let pods = cluster.pod_uids()?;
    ensure!(before.len() > 12, "too little to keep: {:?}", before.keys());

    cluster.under_load(&format!("released-{soak}"), |_| {
        replace()?;
        // Only the new operator can have observed this generation.
        let generation = cluster.change(&json!({"upgrade": {"soak": soak}}))?;
        cluster.wait_settled(generation).map(drop)
    })?;

    let after = kept(context)?;
    let lost: Vec<&String> = before
        .iter()
        .filter(|(what, value)| after.get(*what) != Some(value))
        .map(|(what, _)| what)
        .collect();
    ensure!(lost.is_empty(), "not as the released operator left it: {lost:?}");

    let replaced = cluster.replaced_pods(&pods)?;
    say(&format!("{} of {} pods restarted", replaced.len(), pods.len()));
    let reasons = reasons(context)?;
    for pod in replaced {
        let node = pod.rsplit('-').nth(1).unwrap_or_default();
        let why = reasons.iter().find(|note| is_about(note, node));
        say(why.with_context(|| format!("{pod} restarted without a reason: {reasons:?}"))?);
    }
    Ok(())
}

#[derive(Deserialize)]
struct Event {
    note: Option<String>,
}

/// Reasons in the operator's restart events, for example `restart node 100, as a canary: ConfigChanged` or
/// `restart node 101, 102: ConfigChanged`.
fn reasons(context: &Context) -> Result<Vec<String>> {
    let events: Vec<Event> = context.list(NAMESPACE, &["events.events.k8s.io"])?;
    let notes = events.into_iter().filter_map(|event| event.note);
    Ok(notes.filter(|note| note.starts_with("restart node ")).collect())
}

fn is_about(reason: &str, node: &str) -> bool {
    let parts = reason
        .strip_prefix("restart node ")
        .and_then(|rest| rest.split_once(": "));
    parts.is_some_and(|(nodes, why)| !why.is_empty() && nodes.split(", ").any(|id| id == node))
}
