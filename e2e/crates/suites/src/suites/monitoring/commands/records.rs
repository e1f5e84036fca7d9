//! `topic produce` and `topic consume` with many records.

use super::fixture::{command, create_topic_and_user, delete_topic_and_user};
use anyhow::{Result, ensure};
use e2e_harness::plugin::Plugin;
use e2e_harness::setups::six_nodes::NAMESPACE;
use e2e_harness::{Processes, say};
use serde_json::{Value, json};
use std::time::Duration;

const LOGIN: &str = "--bootstrap-server $BOOTSTRAP --command-config $CONFIG";

/// Runs a line of the shell, and kills a broker three seconds later.
fn run_through_a_crash(plugin: &Plugin<'_>, line: &str, pod: &str) -> Result<()> {
    let mut shell = plugin.shell(line)?.spawn()?;
    std::thread::sleep(Duration::from_secs(3));
    ensure!(shell.try_wait()?.is_none(), "`{line}` has ended before the crash");
    Processes::of(plugin.context, NAMESPACE, &[pod])?.kill()?;

    ensure!(shell.wait()?.success(), "`{line}` has failed");
    plugin.eventually("status orders", 0, &["Healthy"]).map(drop)
}

pub fn outlive_a_leader(plugin: &Plugin<'_>) -> Result<()> {
    create_topic_and_user(plugin.context, "lines", &json!({"partitions": 12}), &Value::Null)?;
    plugin.sh("seq -f %0100g 200000 > lines")?;

    let slowly = "awk '{print} NR % 2000 == 0 {system(\"sleep 0.1\")}'";
    let produce = format!("{slowly} lines | {} > places", command("produce", "lines"));
    run_through_a_crash(plugin, &produce, "orders-brokers-100-0")?;
    let consume = format!("{} | {slowly} > ours", command("consume", "lines"));
    run_through_a_crash(plugin, &consume, "orders-brokers-101-0")?;

    let java = format!(
        "kafka-console-consumer.sh {LOGIN} --topic lines --from-beginning --timeout-ms 15000 \
         --formatter-property print.partition=true --formatter-property print.offset=true"
    );
    // Each file gets a line with partition, offset and value for each record.
    plugin.sh(&format!(
        "set -e; productionkafka shell orders -n {NAMESPACE} --admin -- sh -c '{java}' > java
         sed -n 's/^Partition://; s/Offset://p' java | sort -n -k1,1 -k2,2 > stored
         awk '{{print $4 \"\\t\" $7}}' places | paste - lines | sort -s -n -k1,1 | cmp - stored
         cut -f1,2,5 ours | cmp - stored"
    ))?;
    delete_topic_and_user(plugin.context, "lines")
}

pub fn ask_for_a_key(plugin: &Plugin<'_>) -> Result<()> {
    let spec = json!({"partitions": 1, "config": {"cleanup.policy": "compact"}});
    create_topic_and_user(plugin.context, "compacted", &spec, &Value::Null)?;

    let produce = command("produce", "compacted");
    let errors = plugin.sh(&format!("! echo keyless | {produce} 2>&1"))?;
    say(&errors);
    ensure!(errors.contains("pass --key"), "{errors}");

    let places = plugin.sh(&format!("echo keyed | {produce} --key a"))?;
    ensure!(places.contains("at offset 0"), "{places}");
    delete_topic_and_user(plugin.context, "compacted")
}

pub fn keep_to_limits(plugin: &Plugin<'_>) -> Result<()> {
    let spec = json!({"partitions": 1, "config": {"max.message.bytes": 100_000}});
    let quotas = json!({"producerByteRate": 500_000, "consumerByteRate": 500_000});
    create_topic_and_user(plugin.context, "limited", &spec, &quotas)?;

    plugin.sh("seq -f %01000g 12000 > fitting; (cat fitting; seq -f %0200000g 1; echo later) > all")?;
    let errors = plugin.sh(&format!("! {} < all 2>&1 > places", command("produce", "limited")))?;
    say(&errors);
    ensure!(
        errors.contains("no line from line 12001 on") && errors.contains("raise the topic's max.message.bytes"),
        "{errors}"
    );

    plugin.sh(&format!("{} | cut -f5 | cmp - fitting", command("consume", "limited")))?;
    delete_topic_and_user(plugin.context, "limited")
}

/// Small batches make each round long, so the signal comes in the middle of one.
pub fn report_after_a_signal(plugin: &Plugin<'_>) -> Result<()> {
    let spec = json!({"partitions": 3, "config": {"max.message.bytes": 2000}});
    create_topic_and_user(plugin.context, "stopped", &spec, &Value::Null)?;

    let produce = command("produce", "stopped");
    let errors = plugin.sh(&format!(
        "seq 100000000 | timeout -s INT 6 {produce} 2>&1 > places; true"
    ))?;
    ensure!(
        errors.contains("confirmed") && errors.contains("interrupted"),
        "{errors}"
    );

    let reported = plugin.sh("wc -l < places")?;
    let stored = plugin.sh(&format!("{} | wc -l", command("consume", "stopped")))?;
    ensure!(
        reported == stored && stored.trim() != "0",
        "{reported} reported, {stored} stored"
    );
    delete_topic_and_user(plugin.context, "stopped")
}

/// `script` gives the command a terminal.
pub fn show_progress(plugin: &Plugin<'_>) -> Result<()> {
    create_topic_and_user(plugin.context, "slow", &json!({}), &Value::Null)?;
    let produce = format!("(sleep 3; seq 5; sleep 3) | {} > places", command("produce", "slow"));

    let shown = plugin.sh(&format!("TERM=xterm script -qec 'stty cols 80; {produce}' /dev/null"))?;
    ensure!(
        shown.contains("working") && shown.contains("5 lines so far"),
        "{shown:?}"
    );
    let logged = plugin.sh(&format!("({produce}) 2>&1"))?;
    ensure!(logged.is_empty(), "{logged:?}");
    delete_topic_and_user(plugin.context, "slow")
}
