//! Connectors are rejected, fail, stop, and are many.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::install;
use e2e_harness::server_pod::PASSWORD;
use e2e_harness::setups::debezium::{Pipeline, READY};
use e2e_harness::tools::operator_process;
use jiff::Timestamp;
use local_cluster::build::operator;
use local_cluster::exec;
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::{Duration, Instant};

pub fn rejected(it: &Pipeline<'_>) -> Result<()> {
    it.wait_for_readers("1")?;
    let reader = || it.sql("select pid from pg_stat_replication");
    let before = reader()?;

    for (spec, words) in [
        (
            json!({"config": {"snapshot.mode": "sometimes"}}),
            ["InvalidConfig", "spec.config[snapshot.mode]"],
        ),
        (
            json!({"config": {"errors.retry.timeout": "${secret:shop-db:password}"}}),
            ["InvalidConfig", "spec.config[errors.retry.timeout]"],
        ),
        (
            json!({"class": "com.example.Missing"}),
            ["UnknownClass", "PostgresConnector"],
        ),
    ] {
        it.apply("shop", "shop", &spec)?;
        ensure!(
            !it.says("pkcr/shop", &words)?.to_string().contains(PASSWORD),
            "the status has the password"
        );
    }

    it.apply("shop", "shop", &json!({}))?;
    it.ready("pkcr/shop")?;
    ensure!(reader()? == before, "the connector has restarted");

    // With its former settings, a stopped connector would do what the edit was to correct.
    it.apply("shop", "shop", &json!({"state": "Stopped"}))?;
    it.wait_for_readers("0")?;
    it.apply("shop", "shop", &json!({"config": {"snapshot.mode": "sometimes"}}))?;
    it.says("pkcr/shop", &["InvalidConfig", "spec.config.snapshot.mode, spec.state"])?;
    std::thread::sleep(Duration::from_secs(15));
    ensure!(reader()?.trim().is_empty(), "the connector has resumed");

    it.apply("shop", "shop", &json!({}))?;
    it.ready("pkcr/shop")?;
    it.wait_for_readers("1")
}

pub fn hanging_validation(it: &Pipeline<'_>) -> Result<()> {
    let config = json!({"database.hostname": "silent", "database.sslmode": "disable", "connection.validation.timeout.ms": 120_000});
    it.apply("shop", "hanging", &json!({"config": config}))?;
    it.says("pkcr/hanging", &["Applying"])?;
    let begun = Instant::now();
    it.apply(
        "shop",
        "quick",
        &json!({"config": {"slot.name": "quick", "topic.prefix": "shop.quick", "table.include.list": "none"}}),
    )?;
    it.ready("pkcr/quick")?;
    println!("          another connector is Ready after {:.1?}", begun.elapsed());
    ensure!(
        it.field("pkcr/hanging", ".status.conditions[0].reason")? == "Applying",
        "the validation doesn't hang"
    );
    it.kubectl(&["delete", "pkcr", "hanging", "quick"])?;
    it.wait_for_readers("1")
}

pub fn failure(it: &Pipeline<'_>) -> Result<()> {
    it.apply("shop.public.orders", "other.public.orders", &json!({}))?;
    it.apply(
        "shop",
        "other",
        &json!({"config": {"slot.name": "other", "topic.prefix": "other", "max.batch.size": 4}}),
    )?;
    it.says(
        "pkcr/other",
        &["TaskFailed", "other.public.orders", "spec.roles", "next restart"],
    )?;

    let roles =
        ["shop.", "other."].map(|name| json!({"type": "Producer", "topic": {"name": name, "patternType": "Prefixed"}}));
    it.patch("pkc/pipes", &json!({"roles": roles}))?;
    it.ready("pkcr/other")?;
    ensure!(
        it.field("pkcr/other", ".status.restarts")?.parse::<u32>()? > 0,
        "no restart is counted"
    );
    it.wait_for_readers("2")?;

    it.kubectl(&["delete", "pkcr", "other"])?;
    it.wait_for_readers("1")
}

#[derive(Deserialize)]
struct Offsets {
    offsets: Vec<Value>,
}

pub fn offsets(it: &Pipeline<'_>) -> Result<()> {
    let binary = operator::binary().display().to_string();
    let command = |words: &[&str], input: &str| -> Result<Value> {
        let words = [&[&binary, "connector", "offsets"], words, &["-n", it.namespace]].concat();
        Ok(serde_json::from_str(&exec::output_with_input(
            &mut it.context.command(&words)?,
            input,
        )?)?)
    };

    let refusal = command(&["reset", "shop"], "")
        .err()
        .context("the offsets of a running connector were reset")?;
    ensure!(format!("{refusal:#}").contains("isn't stopped"), "{refusal:#}");

    for name in ["shop", "lake"] {
        let object = format!("pkcr/{name}");
        for state in ["Paused", "Stopped"] {
            it.patch(&object, &json!({"state": state}))?;
            it.ready(&object)?;
            ensure!(it.field(&object, ".status.state")? == state, "{name} isn't {state}");
        }

        let former = command(&["reset", name], "")?;
        let had_offsets = !Offsets::deserialize(&former)?.offsets.is_empty();
        ensure!(
            had_offsets && command(&["get", name], "")? == json!({"offsets": []}),
            "{former} wasn't reset"
        );

        command(&["set", name, "-f", "-"], &former.to_string())?;
        it.patch(&object, &json!({"state": "Running"}))?;
    }

    it.sql("insert into orders (item) values ('after the offsets were set')")?;
    it.topic_has_each_row_once()?;
    it.table_has_all_rows()
}

/// They are stopped, because each running one would need clients and threads of its own.
pub fn many(it: &Pipeline<'_>) -> Result<()> {
    let context = it.context;
    let before = operator_process::operator(it.context)?;

    let items: Result<Vec<Value>> = (0..200)
        .map(|number| it.manifest("lake", &format!("many-{number}"), &json!({"state": "Stopped"})))
        .collect();
    context.apply(&json!({"apiVersion": "v1", "kind": "List", "items": items?}).to_string())?;
    context.wait_until("all are Ready", READY * 2, || {
        std::thread::sleep(Duration::from_secs(5));
        let ready = it
            .field("pkcr", ".items[*].status.conditions[0].status")?
            .matches("True")
            .count();
        ensure!(ready == 202, "{ready} are");
        Ok(Some(()))
    })?;

    let since = Timestamp::now();
    std::thread::sleep(Duration::from_secs(40));

    let requests = context
        .audit
        .as_ref()
        .context("an audit log")?
        .since(since, install::ACCOUNT)?;
    let writes = requests
        .iter()
        .filter(|request| request.is_write_except_lease() && !request.resource().starts_with("productionkafkas"));
    let writes: Vec<&str> = writes.map(e2e_harness::audit::Entry::name).collect();
    let growth = operator_process::operator(context)?.resident_mib - before.resident_mib;
    println!(
        "          {} writes in 40 s; the operator has grown by {growth:.1} MiB",
        writes.len()
    );
    ensure!(writes.is_empty() && growth < 10.0, "it has written {writes:?}");
    Ok(())
}
