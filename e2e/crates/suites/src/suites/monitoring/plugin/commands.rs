//! The commands, as a person on call uses them.

use anyhow::{Result, ensure};
use e2e_harness::objects::List;
use e2e_harness::plugin::Plugin;
use e2e_harness::tools::status_page::{NAMESPACE, StatusPage};
use e2e_harness::{Context, resources};
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::Duration;

pub const LOGIN: &str = "--bootstrap-server $BOOTSTRAP --command-config $CONFIG";

pub fn topic(context: &Context, name: &str, replicas: u8) -> Result<()> {
    let spec = json!({"cluster": "orders", "partitions": 12, "replicationFactor": replicas, "config": {"min.insync.replicas": replicas.min(2)}, "deletionPolicy": "Delete"});
    context.apply(&json!({"apiVersion": "productionkafka.dev/v1alpha1", "kind": "KafkaTopic", "metadata": {"name": name, "namespace": NAMESPACE}, "spec": spec}).to_string())?;
    resources::wait_ready(context, NAMESPACE, &format!("pkt/{name}"), Duration::from_mins(1)).map(drop)
}

/// The commands that change nothing.
pub fn inspect(plugin: &Plugin<'_>, namespace: &str) -> Result<()> {
    let status = plugin.sh(&format!(
        "timeout 5 kubectl productionkafka status orders -n {namespace} --watch || true"
    ))?;
    ensure!(
        status.contains("3 voters") && status.contains("active controller"),
        "{status}"
    );
    println!("{status}{}", plugin.expect("topics orders", 0, &["PARTITIONS"])?);

    // The namespace has only one cluster.
    plugin.expect("topics", 0, &["PARTITIONS"])?;
    plugin.expect("quorum -o json", 0, &["leaderEpoch"])?;
    plugin.expect(
        "topic describe No_Such_Topic",
        1,
        &["topic No_Such_Topic doesn't exist"],
    )?;
    plugin.expect("topic describe orders -o json none", 1, &["topic none doesn't exist"])?;
    plugin.expect("hibernate", 1, &["required arguments"])?;

    plugin.expect("status other", 1, &["nothing is named other"])?;
    plugin.expect("status --context other", 1, &["kubeconfig"])?;
    plugin.expect("quorum orders -o json", 0, &["leaderEpoch"])?;
    // On a busy machine a container may have restarted, and that blocks a rolling restart for two minutes.
    plugin.eventually("restart orders --dry-run", 0, &["not requested", "6 restarts"])?;

    let logs = plugin.expect("logs orders --tail 20 -o json", 0, &["\"node\":0", "\"node\":102"])?;
    let time = |line| {
        serde_json::from_str::<Value>(line)
            .ok()?
            .get("time")?
            .as_str()?
            .parse::<jiff::Timestamp>()
            .ok()
    };
    ensure!(
        logs.lines().filter_map(time).count() == 120 && logs.lines().map(time).is_sorted(),
        "{logs}"
    );

    ensure!(
        plugin
            .sh("kubectl __complete productionkafka hib")?
            .contains("hibernate"),
        "kubectl doesn't complete"
    );
    plugin.sh("productionkafka completion bash > completion && bash -n completion")?;

    let error = plugin.sh(r#"printf 'apiVersion: productionkafka.dev/v1alpha1\nkind: ProductionKafka\nmetadata: {name: a}\nspec: {"\\e[2J": 1}' | productionkafka render - 2>&1 || true"#)?;
    ensure!(error.contains("[2J") && !error.contains('\x1b'), "{error:?}");

    report(plugin, namespace)
}

fn report(plugin: &Plugin<'_>, namespace: &str) -> Result<()> {
    plugin.expect("report orders --file report.tar.gz", 0, &[])?;
    plugin.expect("report orders --file report.tar.gz", 1, &["exists"])?;

    let content = plugin.sh("tar -xzOf report.tar.gz")?;
    ensure!(
        [
            "nodePools:",
            "involvedObject:",
            "votes with disk",
            "watches are complete"
        ]
        .iter()
        .all(|part| content.contains(part)),
        "a part is missing"
    );

    let template = r#"go-template={{range .items}}{{range $k, $v := .data}}{{if eq $k "password" "tls.key" "ca.key"}}{{println $v}}{{base64decode $v | println}}{{end}}{{end}}{{end}}"#;
    let secrets = plugin
        .context
        .kubectl(&["-n", namespace, "get", "secrets", "-o", template])?;
    ensure!(
        secrets.len() > 1000 && secrets.lines().all(|line| line.len() < 16 || !content.contains(line)),
        "the report has a key or a password"
    );
    Ok(())
}

#[derive(Debug, Deserialize)]
struct Group {
    lag: Option<i64>,
}

pub fn shell_and_groups(plugin: &Plugin<'_>) -> Result<()> {
    let produce = format!("seq 100 | kafka-console-producer.sh {LOGIN} --topic payments");
    let reset = format!("kafka-consumer-groups.sh {LOGIN} --group billing --topic payments --reset-offsets --execute");

    plugin.expect(
        &format!("shell orders --admin -- sh -c '{produce}; {reset} --to-earliest; exit 7'"),
        7,
        &[],
    )?;
    plugin.expect(
        &format!("shell orders -- sh -c '{produce}; true'"),
        0,
        &["AuthorizationException"],
    )?;

    let groups: List<Group> = serde_json::from_value(plugin.json("groups orders --lagging")?)?;
    ensure!(
        groups.items.first().and_then(|group| group.lag) == Some(100),
        "{groups:?}"
    );
    plugin.eventually("status", 0, &["billing: more than 50 records"])?;

    plugin.expect(&format!("shell orders --admin -- sh -c '{reset} --to-latest'"), 0, &[])?;
    ensure!(
        plugin.json("groups orders --lagging")? == json!({"items": []}),
        "a group is behind"
    );

    // Killed, the command can't delete anything.
    plugin.sh(&format!(
        "timeout -s KILL 4 productionkafka shell orders -n {NAMESPACE} --minutes 1 -- sleep 9 || true"
    ))?;

    let left = || {
        plugin.context.kubectl(&[
            "-n",
            NAMESPACE,
            "get",
            "pku,jobs,pods,networkpolicies",
            "-l",
            "productionkafka.dev/shell",
            "-o",
            "name",
        ])
    };
    ensure!(left()?.contains("kafkauser"), "the shell has no user");
    plugin
        .context
        .wait_until("the shells are gone", Duration::from_mins(3), || {
            Ok(left()?.is_empty().then_some(()))
        })
}

pub fn restart(plugin: &Plugin<'_>, page: &StatusPage<'_>) -> Result<()> {
    topic(plugin.context, "audit", 1)?;
    plugin.expect(
        "replace orders --node 101 --yes",
        3,
        &["nothing was deleted", "all records of partition audit-"],
    )?;

    print!(
        "{}",
        plugin.expect(
            "restart orders --node 101",
            3,
            &["requested: restart node 101", "audit-"]
        )?
    );
    print!("{}", plugin.eventually("status", 3, &["Warning (RolloutWaiting)"])?);
    page.visit("real-blocked", "RolloutWaiting")?;

    plugin.expect("pause orders --wait", 0, &["done"])?;
    plugin.context.kubectl(&["-n", NAMESPACE, "delete", "pkt", "audit"])?;
    plugin.expect(
        "restart orders --node 101 --wait --timeout 3s",
        3,
        &["not done", "paused"],
    )?;

    // `grep` ends once the new pod has logged its start.
    let mut logs = plugin.shell(&format!("timeout 200 productionkafka logs orders -n {NAMESPACE} --node 101 --tail 1 -f | grep -q 'Kafka Server started'"))?.spawn()?;
    plugin.expect("resume orders", 0, &["1 restart"])?;
    plugin.eventually("topics orders --under-replicated", 0, &["MISSING", "payments"])?;
    plugin.expect("resume orders --wait", 0, &["done"])?;
    ensure!(logs.wait()?.success(), "logs -f hasn't followed the new pod");
    Ok(())
}

pub fn replace(plugin: &Plugin<'_>) -> Result<()> {
    for node in [102, 2] {
        let selector = format!("productionkafka.dev/node-id={node}");
        let claim = || {
            plugin.context.kubectl(&[
                "-n",
                NAMESPACE,
                "get",
                "pvc",
                "-l",
                &selector,
                "-o",
                "jsonpath={.items[0].metadata.uid}",
            ])
        };
        let before = claim()?;

        plugin.eventually(&format!("replace orders --node {node}"), 0, &["add --yes"])?;
        plugin.expect(
            &format!("replace orders --node {node} --volume 1 --yes"),
            1,
            &["no such volume"],
        )?;

        plugin.expect(
            &format!("replace orders --node {node} --volume 0 --yes"),
            0,
            &["deleted PVC"],
        )?;
        plugin.expect(
            &format!("replace orders --node {}", node - 1),
            3,
            &["nothing was deleted"],
        )?;

        plugin
            .context
            .wait_until("the PVC is new", Duration::from_mins(2), || {
                Ok((claim()? != before).then_some(()))
            })?;
        plugin.eventually("status", 0, &["Healthy"])?;
    }
    Ok(())
}

pub fn other_edits(plugin: &Plugin<'_>) -> Result<()> {
    let certificate =
        || resources::secret_text(plugin.context, NAMESPACE, "orders-brokers-100-server-tls", "server.pem");
    let before = certificate()?;
    print!(
        "{}",
        plugin.expect(
            "renew orders --wait --timeout 4m",
            0,
            &["orders-brokers-100-server-tls", "no restart"]
        )?
    );
    ensure!(certificate()? != before, "the certificate is the same");
    plugin.expect("hibernate orders --wait --timeout 4m", 0, &["all Kafka pods stop"])?;
    plugin.expect("status", 0, &["Paused (Hibernated)", "wake orders"])?;
    plugin.expect("topics orders", 1, &["no broker"])?;
    plugin.expect("wake orders --wait --timeout 4m", 0, &["the hibernation ends"])?;
    plugin.expect("topics orders", 0, &["payments"]).map(drop)
}
