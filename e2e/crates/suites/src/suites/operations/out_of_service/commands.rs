//! `demote`, `stop`, `bring-back` and `topic empty` on a healthy cluster.

use anyhow::{Context as _, Result, ensure};
use e2e_harness::say;
use e2e_harness::setups::sick_broker::fixture::{Fixture, TIMEOUT};
use e2e_harness::setups::sick_broker::observation::broker_alerts;
use e2e_harness::setups::three_nodes::{self, BROKERS};
use jiff::Timestamp;
use serde_json::json;
use std::collections::BTreeMap;

pub const NAMESPACE: &str = "out-of-service";
/// Its records must outlast every test.
pub const TOPIC: &str = "payments";
pub const RECORDS: i64 = 3000;

pub fn fill_topic(fixture: &Fixture<'_>, topic: &str) -> Result<()> {
    let admin = &fixture.admin;
    admin.tool(
        "kafka-topics.sh",
        &format!("--create --if-not-exists --topic {topic} --partitions 12"),
    )?;
    let records = format!("--topic {topic} --num-records {RECORDS} --record-size 1000 --throughput -1");
    admin.tool("kafka-producer-perf-test.sh", &records).map(drop)
}

/// According to Kafka's own tool.
pub fn count_records(fixture: &Fixture<'_>, topic: &str) -> Result<i64> {
    let sum = |time: &str| -> Result<i64> {
        let offsets = fixture
            .admin
            .tool("kafka-get-offsets.sh", &format!("--topic {topic} --time {time}"))?;
        let offsets = offsets.lines().filter_map(|line| line.rsplit(':').next());
        offsets.map(|offset| Ok(offset.parse::<i64>()?)).sum()
    };
    Ok(sum("latest")? - sum("earliest")?)
}

/// Runs a command of the plugin, and prints it with its output.
pub fn run(fixture: &Fixture<'_>, words: &str, code: i32, texts: &[&str]) -> Result<()> {
    let begun = Timestamp::now();
    let printed = fixture.plugin.expect(&format!("{words} 2>&1"), code, texts)?;
    let seconds = Timestamp::now().duration_since(begun).as_secs_f64();
    say(&format!("$ {words} ({seconds:.1} s)\n{}", printed.trim_end()));
    Ok(())
}

/// The number of partitions that each broker leads, without those of the probe.
pub fn leaders(fixture: &Fixture<'_>) -> Result<BTreeMap<i32, usize>> {
    let described = fixture.admin.tool_within(120, "kafka-topics.sh", "--describe")?;
    let mut counts = BTreeMap::new();
    for line in described
        .lines()
        .filter(|line| !line.contains("__productionkafka-probe"))
    {
        if let Some(leader) = line.split('\t').find_map(|field| field.strip_prefix("Leader: ")) {
            *counts.entry(leader.parse()?).or_default() += 1;
        }
    }
    Ok(counts)
}

pub fn empty_topic(fixture: &Fixture<'_>) -> Result<()> {
    fill_topic(fixture, "scratch")?;

    run(
        fixture,
        "topic empty orders scratch",
        0,
        &["add --execute", "3,000 records"],
    )?;
    ensure!(
        count_records(fixture, "scratch")? == RECORDS,
        "the preview has deleted records"
    );
    run(
        fixture,
        "topic empty orders scratch --execute",
        0,
        &["deleted up to 3,000 records"],
    )?;
    ensure!(count_records(fixture, "scratch")? == 0, "records are left");
    ensure!(
        count_records(fixture, TOPIC)? == RECORDS,
        "another topic has lost records"
    );

    fixture.admin.tool(
        "kafka-topics.sh",
        "--create --topic keys --config cleanup.policy=compact",
    )?;
    run(fixture, "topic empty orders keys", 1, &["cleanup.policy=compact"])?;
    run(
        fixture,
        "topic empty orders __consumer_offsets --execute",
        1,
        &["belongs to Kafka"],
    )?;
    run(
        fixture,
        "topic empty orders witness --user witness-scram --execute",
        1,
        &["has no ACL Delete"],
    )
}

pub fn demote(fixture: &Fixture<'_>) -> Result<()> {
    fixture.under_load("demote", |_| {
        let (orders, led) = (fixture.admin.replicas()?, leaders(fixture)?);
        let generation = fixture.generation()?;
        run(fixture, "demote orders --node 7", 1, &["has no node 7"])?;
        run(
            fixture,
            "demote orders --node 1 --dry-run",
            0,
            &["not requested", "take over"],
        )?;
        ensure!(fixture.generation()? == generation, "a dry run has edited");

        run(fixture, "demote orders --node 1 --wait", 0, &["done"])?;
        fixture
            .admin
            .tool("kafka-topics.sh", "--create --topic later --partitions 6")?;
        fixture
            .context
            .wait_until("broker 1 is last in all lists", TIMEOUT, || {
                let all = fixture.admin.replicas()?;
                Ok(all.values().all(|order| order.last() == Some(&1)).then_some(()))
            })?;

        fixture.admin.tool(
            "kafka-leader-election.sh",
            "--election-type preferred --all-topic-partitions",
        )?;
        run(fixture, "rebalance orders", 3, &["broker 1 is out of service"])?;
        let now = leaders(fixture)?;
        ensure!(!now.contains_key(&1), "leaders: {now:?}");
        run(fixture, "rebalance orders --cancel --wait", 0, &["done"])?;
        run(fixture, "status orders", 0, &["broker 1 is demoted since"])?;

        run(fixture, "bring-back orders --node 1 --wait --timeout 3m", 0, &["done"])?;
        fixture.admin.tool("kafka-topics.sh", "--delete --topic later")?;
        ensure!(
            fixture.admin.replicas()? == orders,
            "the lists of replicas have changed"
        );
        let now = leaders(fixture)?;
        ensure!(now == led, "the leaders were {led:?}, and are {now:?}");
        Ok(())
    })
}

pub fn stop(fixture: &Fixture<'_>) -> Result<()> {
    let active = fixture.resource()?.status.active_controller();
    let is_active = |id: &i32| Some(i64::from(*id)) == active;
    let node = BROKERS.into_iter().find(is_active).context("an active controller")?;
    let other = (node + 1) % 3;

    fixture.under_load("stop", |_| {
        let led = leaders(fixture)?;
        run(
            fixture,
            &format!("stop orders --node {node} --wait --timeout 2m"),
            0,
            &["another controller", "done"],
        )?;
        let stopped = Timestamp::now();
        ensure!(fixture.pod(node).is_err(), "pod {} exists", three_nodes::pod(node));

        run(
            fixture,
            &format!("stop orders --node {other} --force"),
            3,
            &["refused", "isn't a majority"],
        )?;
        run(
            fixture,
            &format!("demote orders --node {other} --wait --timeout 1m"),
            0,
            &["done"],
        )?;
        ensure!(leaders(fixture)?.len() == 1, "two brokers lead");
        run(fixture, "status orders", 0, &["OutOfService"])?;

        let view = fixture.context.wait_until("the alerts are evaluated", TIMEOUT, || {
            Ok(fixture.views_since(stopped + std::time::Duration::from_secs(25))?.pop())
        })?;
        ensure!(
            broker_alerts(&view).next().is_none(),
            "planned work raises an alert: {view}"
        );

        run(fixture, &format!("bring-back orders --node {other}"), 0, &["requested"])?;
        for id in [node, other] {
            run(
                fixture,
                &format!("bring-back orders --node {id} --wait --timeout 4m"),
                0,
                &["done"],
            )?;
        }
        let now = leaders(fixture)?;
        ensure!(now == led, "the leaders were {led:?}, and are {now:?}");
        Ok(())
    })
}

pub fn wrong_entry(fixture: &Fixture<'_>) -> Result<()> {
    let entries = json!({"7": "Stopped", "01": "Demoted"});
    fixture.patch(&json!({"maintenance": {"outOfService": entries}}))?;

    let expected = ["refused", "has no node 7", "\"01\""];
    let refused = run(fixture, "demote orders --node 1", 3, &expected);
    fixture.wait_settled(fixture.change(&json!({"maintenance": {"outOfService": null}}))?)?;
    refused
}
