//! `topic produce` and `topic consume` with many records.

use super::commands::{LOGIN, topic};
use anyhow::{Result, ensure};
use e2e_harness::Processes;
use e2e_harness::plugin::Plugin;
use e2e_harness::setups::six_nodes::READY;
use e2e_harness::tools::status_page::NAMESPACE;
use e2e_harness::{Context, resources, say};
use serde_json::{Value, json};
use std::time::Duration;

/// A user with the name of the topic that it may write and read.
fn create_user(context: &Context, name: &str, quotas: &Value) -> Result<()> {
    let own = json!({"name": name});
    let roles = json!([{"type": "Producer", "topic": own}, {"type": "Consumer", "topic": own, "group": own}]);
    let spec =
        json!({"cluster": "orders", "authentication": {"type": "ScramSha512"}, "roles": roles, "quotas": quotas});
    context.apply(&resources::resource("KafkaUser", NAMESPACE, name, &spec).to_string())?;
    resources::wait_ready(context, NAMESPACE, &format!("pku/{name}"), READY).map(drop)
}

fn command(verb: &str, name: &str) -> String {
    format!("productionkafka topic {verb} orders {name} -n {NAMESPACE} --user {name}")
}

fn delete(context: &Context, name: &str) -> Result<()> {
    context.kubectl(&["-n", NAMESPACE, "delete", "pku,pkt", name]).map(drop)
}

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
    topic(plugin.context, "lines", 3)?;
    create_user(plugin.context, "lines", &Value::Null)?;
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
    delete(plugin.context, "lines")
}

pub fn keep_to_limits(plugin: &Plugin<'_>) -> Result<()> {
    let spec = json!({"cluster": "orders", "partitions": 1, "config": {"max.message.bytes": 100_000}, "deletionPolicy": "Delete"});
    let limited = resources::resource("KafkaTopic", NAMESPACE, "limited", &spec);
    plugin.context.apply(&limited.to_string())?;
    let quotas = json!({"producerByteRate": 500_000, "consumerByteRate": 500_000});
    create_user(plugin.context, "limited", &quotas)?;
    resources::wait_ready(plugin.context, NAMESPACE, "pkt/limited", READY)?;

    plugin.sh("seq -f %01000g 12000 > fitting; (cat fitting; seq -f %0200000g 1; echo later) > all")?;
    let errors = plugin.sh(&format!("! {} < all 2>&1 > places", command("produce", "limited")))?;
    say(&errors);
    ensure!(
        errors.contains("no line from line 12001 on") && errors.contains("MessageTooLarge"),
        "{errors}"
    );

    plugin.sh(&format!("{} | cut -f5 | cmp - fitting", command("consume", "limited")))?;
    delete(plugin.context, "limited")
}
