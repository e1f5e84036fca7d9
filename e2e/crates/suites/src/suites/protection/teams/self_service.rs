//! Budgets, and what a team finds out with the permissions of its own namespace alone.

use super::fixture::{LOGIN, READY, apply, patch_cluster, with_open_namespaces};
use anyhow::{Context as _, Result, ensure};
use e2e_harness::client_pod::{BIN, Client};
use e2e_harness::plugin::Plugin;
use e2e_harness::tools::dashboard_queries;
use e2e_harness::tools::prometheus::Prometheus;
use e2e_harness::{Context, Report, install, resources, say};
use serde_json::{Value, json};

const AS_SHOP: &str = "kubectl productionkafka --as shop -n shop";
const READ_TOPIC: &str = "shop.orders";

pub fn tests(context: &Context, plugin: &Plugin<'_>, shop: &Client<'_>, report: &mut Report) {
    report.test("the operator and `plan` reject what exceeds a budget", || {
        budget(context, plugin)
    });
    report.test(
        "a team sees its size, its lag and its denials, and nothing of others",
        || diagnosis(context, plugin, shop),
    );
    report.test("every query of the dashboard for teams returns data", || {
        dashboard(context)
    });
    report.test("`capacity` measures the running cluster", || capacity(plugin));
    report.test("a topic names its users, and stays while a group reads it", || {
        readers(context, plugin, shop)
    });
}

fn set_budget(context: &Context, budget: &Value) -> Result<()> {
    patch_cluster(
        context,
        &json!({"op": "add", "path": "/spec/teams/0/budget", "value": budget}),
    )
}

fn budget(context: &Context, plugin: &Plugin<'_>) -> Result<()> {
    set_budget(context, &json!({"partitions": 4, "producerByteRate": "1Mi"}))?;
    plugin.eventually("usage dev", 0, &["partitions 25 %"])?;

    let spec = json!({"cluster": "dev", "clusterNamespace": "kafka", "partitions": 4});
    let manifest = resources::resource("KafkaTopic", "shop", "shop.large", &spec);
    let planned = plugin.sh(&format!(
        "echo '{manifest}' | kubectl productionkafka plan - 2>&1 || true"
    ))?;
    ensure!(planned.contains("uses 1 of 4, which leaves 3"), "{planned}");

    let creates = json!({"resource": {"type": "Topic", "name": "shop.large"}, "operations": ["Create"]});
    for (kind, name, spec, says) in [
        (
            "KafkaTopic",
            "shop.large",
            json!({"partitions": 4}),
            "uses 1 of 4, which leaves 3",
        ),
        ("KafkaUser", "shop-second", json!({}), "OverBudget"),
        (
            "KafkaUser",
            "shop-creator",
            json!({"acls": [creates]}),
            "would get around the budget",
        ),
    ] {
        apply(context, "shop", [kind, name], &spec)?;
        resources::wait_message(context, "shop", &format!("{kind}/{name}"), &[says, "False"])?;
        context.kubectl(&["-n", "shop", "delete", kind, name, "--timeout=90s"])?;
    }
    Ok(())
}

fn consume(flags: &str) -> String {
    format!(
        "{BIN}/kafka-console-consumer.sh {LOGIN} --topic {READ_TOPIC} --group shop.checkout --from-beginning {flags}"
    )
}

fn diagnosis(context: &Context, plugin: &Plugin<'_>, shop: &Client<'_>) -> Result<()> {
    apply(
        context,
        "shop",
        ["KafkaTopic", READ_TOPIC],
        &json!({"deletionPolicy": "Delete"}),
    )?;
    let roles = json!([
        {"type": "Producer", "topic": {"name": "shop.carts"}},
        {"type": "Producer", "topic": {"name": READ_TOPIC}},
        {"type": "Consumer", "topic": {"name": READ_TOPIC}, "group": {"name": "shop.checkout"}},
    ]);
    apply(context, "shop", ["KafkaUser", "shop-app"], &json!({"roles": roles}))?;
    resources::wait_ready(context, "shop", "pku/shop-app", READY)?;

    let produce = |topic: &str| format!("{BIN}/kafka-console-producer.sh {LOGIN} --topic {topic}");
    shop.run(60, &format!("seq 1000 | {}", produce(READ_TOPIC)))?;
    shop.run(60, &consume("--max-messages 100"))?;
    shop.attempt(20, &format!("echo record | {} --sync", produce("shop.forbidden")))?;
    let steady = "for second in $(seq 200); do seq 10000; sleep 1; done";
    shop.run(10, &format!("({steady} | {}) >/dev/null 2>&1 &", produce("shop.carts")))?;

    let usage = context.wait_until("the team sees its figures", READY, || {
        let usage = plugin.sh(&format!("{AS_SHOP} usage -o json"))?;
        let report: Value = serde_json::from_str(&usage)?;
        let number = |path: &str| report.pointer(&format!("/items/0/{path}")).and_then(Value::as_u64);

        let has_all = number("teams/0/storedBytes") > Some(1000)
            && number("details/groups/0/lag") == Some(900)
            && number("teams/0/writtenBytesPerSecond") > Some(10_000)
            && number("details/users/0/writtenBytesPerSecond") > Some(10_000)
            && usage.contains("shop.forbidden");
        ensure!(has_all, "{report}");
        plugin.sh(&format!("{AS_SHOP} usage")).map(Some)
    })?;
    let status = plugin.sh(&format!("{AS_SHOP} status"))?;
    say(&format!(
        "{usage}\n{status}\n{}",
        plugin.expect("usage", 0, &["shop", "bank"])?
    ));

    for expected in ["the cluster works", "Topic shop.forbidden"] {
        ensure!(status.contains(expected), "{status}");
    }
    ensure!(!status.contains("shop.checkout"), "a small lag is listed: {status}");
    // The team's own applications have asked for topics of `bank`.
    let mut lines = usage.lines().chain(status.lines());
    ensure!(lines.all(|line| !line.contains("bank") || line.contains("has no ACL for Describe on Topic bank.")));
    Ok(())
}

/// The team's producer is still writing.
fn dashboard(context: &Context) -> Result<()> {
    let former = context.kubectl(&[
        "-n",
        "kafka",
        "get",
        "pk",
        "dev",
        "-o",
        "jsonpath={.spec.teams[0].budget}",
    ])?;
    set_budget(
        context,
        &json!({"partitions": 4, "retainedBytes": "1Ti", "producerByteRate": "1Mi", "consumerByteRate": "1Mi"}),
    )?;

    let checked = with_open_namespaces(context, &["kafka", install::NAMESPACE], || {
        dashboard_queries::check_with(context, &Prometheus::start_packaged(context, "kafka")?, "Kafka: teams")
    });
    set_budget(context, &serde_json::from_str(&former)?)?;
    checked
}

fn capacity(plugin: &Plugin<'_>) -> Result<()> {
    let of_factor = |factor: u32| -> Result<Value> {
        let printed = plugin.sh(&format!(
            "kubectl productionkafka capacity dev -n kafka --factor {factor} -o json || true"
        ))?;
        Ok(serde_json::from_str(&printed)?)
    };
    let written = |report: &Value| {
        report
            .pointer("/figures/0/needed")
            .and_then(Value::as_u64)
            .context("no figure")
    };

    let (present, grown) = (of_factor(1)?, of_factor(1000)?);
    say(&plugin.sh("kubectl productionkafka capacity dev -n kafka || true")?);
    ensure!(written(&grown)? > written(&present)? * 100, "{present}\n{grown}");
    ensure!(present.pointer("/firstLimit/name") == Some(&json!("disk")), "{present}");
    Ok(())
}

fn readers(context: &Context, plugin: &Plugin<'_>, shop: &Client<'_>) -> Result<()> {
    shop.run(
        10,
        &format!("{} >/dev/null 2>&1 & echo $! > /tmp/consumer", consume("")),
    )?;
    let describe = format!("topic describe dev {READ_TOPIC}");
    say(&plugin.eventually(
        &describe,
        0,
        &["shop.checkout  yes", "User:shop-app  Read, Write", " ago)"],
    )?);

    let of_team =
        plugin.sh("kubectl productionkafka topic describe dev bank.accounts -n bank --user bank-app 2>&1 || true")?;
    ensure!(
        of_team.contains("none that this user may describe") && !of_team.contains("Request("),
        "{of_team}"
    );

    context.kubectl(&["-n", "shop", "delete", "pkt", READ_TOPIC, "--wait=false"])?;
    resources::wait_message(
        context,
        "shop",
        &format!("pkt/{READ_TOPIC}"),
        &["InUse", "shop.checkout"],
    )?;
    plugin.expect(&describe, 0, &[])?;

    shop.run(10, "kill $(cat /tmp/consumer)")?;
    context.kubectl(&[
        "-n",
        "shop",
        "wait",
        "--for=delete",
        &format!("pkt/{READ_TOPIC}"),
        "--timeout=120s",
    ])?;
    plugin.expect(&describe, 1, &[]).map(drop)
}
