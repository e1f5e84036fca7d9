//! What the status page shows of a healthy cluster, and of prepared situations.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::plugin::Plugin;
use e2e_harness::server::Server;
use e2e_harness::tools::status_page::StatusPage;
use e2e_harness::{Context, install, resources};
use local_cluster::{exec, paths};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Duration;

/// The operator doesn't watch it, so the statuses that the test writes stay.
const UNWATCHED: &str = "fleet";

pub fn healthy(page: &StatusPage<'_>) -> Result<()> {
    page.plugin.eventually("status", 0, &["Healthy"])?;
    page.visit("real-healthy", "all 6 nodes run")?;

    let code = page.plugin.sh(&format!(
        "curl -s -o /dev/null -w '%{{http_code}}' -H 'Host: other.example' {}",
        page.url
    ))?;
    ensure!(code == "403", "another host name gets {code}");

    let forward = [
        "kubectl",
        "-n",
        install::NAMESPACE,
        "port-forward",
        "deploy/productionkafka",
        "8081",
    ];
    let _forward = Server::start(&mut page.plugin.context.command(&forward)?)?;
    page.plugin
        .context
        .wait_until("the operator serves the page", Duration::from_secs(30), || {
            Ok(page
                .plugin
                .sh("curl -sSf 'http://127.0.0.1:8081/?format=json'")?
                .contains("AllNodesRunning")
                .then_some(()))
        })
}

pub fn situations(plugin: &Plugin<'_>) -> Result<()> {
    let context = plugin.context;
    context.delete_namespace(UNWATCHED)?;
    context.restricted_namespace(UNWATCHED)?;
    create_resources(context)?;

    plugin.sh(&format!(
        "set -e; kubectl -n {UNWATCHED} create serviceaccount viewer
        kubectl -n {UNWATCHED} create rolebinding viewer --clusterrole productionkafka-view --serviceaccount {UNWATCHED}:viewer
        kubectl -n {UNWATCHED} create role connectors --verb list,watch --resource kafkaconnects.productionkafka.dev,kafkaconnectors.productionkafka.dev
        kubectl -n {UNWATCHED} create rolebinding connectors --role connectors --serviceaccount {UNWATCHED}:viewer
        kubectl config view --raw --minify --flatten > viewer
        kubectl --kubeconfig viewer config set-credentials viewer --token $(kubectl -n {UNWATCHED} create token viewer)
        kubectl --kubeconfig viewer config set-context --current --user viewer --namespace {UNWATCHED}"
    ))?;

    plugin.expect("status --kubeconfig viewer", 1, &["forbidden"])?;
    plugin.sh("productionkafka status rolling --kubeconfig viewer | grep 'unknown whether the operator runs'")?;

    let begun = jiff::Timestamp::now();
    let page = StatusPage::start(plugin, "viewer", "--kubeconfig viewer")?;
    let visit = |kind: &str, name: &str, shows: &str| json!({"name": name, "url": format!("{}?show={kind}/{UNWATCHED}/{name}", page.url), "shows": shows});
    let mut live = visit("ProductionKafka", "rolling", "Restarting");
    let command = format!(
        r#"kubectl -n {UNWATCHED} patch pk rolling --subresource status --type merge -p '{{"status":{{"cause":"RolloutHalted"}}}}'"#
    );
    resources::merge(
        &mut live,
        &json!({"change": {"command": command, "shows": "RolloutHalted"}}),
    );
    page.open(&json!([
        {"name": "all", "url": page.url, "shows": "cluster-99"}, live,
        visit("ProductionKafka", "quorum-lost", "QuorumLost"), visit("ProductionKafka", "orders", "TaskFailed"),
        visit("ProductionKafka", "markup", "<img id=injected"),
        visit("KafkaMirror", "east", "12,400 records behind"), visit("KafkaConnector", "shop", "<debezium>"),
    ]))?;

    let mut requests = BTreeMap::<String, usize>::new();
    for entry in context
        .audit
        .as_ref()
        .context("the audit log")?
        .since(begun, ":viewer")?
    {
        *requests
            .entry(format!("{} {}", entry.verb, entry.resource()))
            .or_default() += 1;
    }
    println!("          {requests:?}");
    ensure!(
        requests.contains_key("watch productionkafkas") && requests.values().all(|count| *count == 1),
        "more than one request of a kind"
    );

    context.delete_namespace(UNWATCHED)
}

fn read_situations() -> Result<Vec<Value>> {
    let path = paths::repository().join("e2e/inputs/situations.jsonl");
    let text = std::fs::read_to_string(&path).with_context(|| format!("read {}", path.display()))?;

    let mut all = Vec::new();
    for line in text.lines() {
        let mut resource: Value = serde_json::from_str(line)?;
        resources::merge(&mut resource, &json!({"metadata": {"namespace": UNWATCHED}}));
        all.push(resource);
    }
    Ok(all)
}

/// The situations, and as many healthy clusters as make 100.
fn create_resources(context: &Context) -> Result<()> {
    let mut all = read_situations()?;
    let healthy = all
        .iter()
        .find(|resource| resource.get("metadata").and_then(|metadata| metadata.get("name")) == Some(&json!("orders")))
        .context("orders")?
        .clone();

    let clusters = all
        .iter()
        .filter(|resource| resource.get("kind") == healthy.get("kind"));
    for index in clusters.count()..100 {
        let mut copy = healthy.clone();
        resources::merge(&mut copy, &json!({"metadata": {"name": format!("cluster-{index}")}}));
        all.push(copy);
    }

    let list = json!({"apiVersion": "v1", "kind": "List", "items": all})
        .to_string()
        .replace('\u{9b}', "");
    context.apply(&list)?;
    exec::output_with_input(
        &mut context.command(&[
            "kubectl",
            "apply",
            "--server-side",
            "--force-conflicts",
            "--subresource=status",
            "-f",
            "-",
        ])?,
        &list,
    )
    .map(drop)
}
