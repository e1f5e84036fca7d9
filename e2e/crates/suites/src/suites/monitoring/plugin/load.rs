//! Brokers with too much to do.

use super::commands::LOGIN;
use anyhow::{Result, ensure};
use e2e_harness::plugin::Plugin;
use e2e_harness::tools::status_page::NAMESPACE;
use serde_json::json;
use std::time::{Duration, Instant};

fn limit(plugin: &Plugin<'_>, network: &str, milliseconds: u32) -> Result<()> {
    let spec = json!({"capacity": {"broker": {"networkThroughput": network}}, "monitoring": {"thresholds": {"requestP99Milliseconds": milliseconds}}});
    let patch = json!({"spec": spec}).to_string();
    plugin
        .context
        .kubectl(&["-n", NAMESPACE, "patch", "pk/orders", "--type=merge", "-p", &patch])
        .map(drop)
}

/// Writes 100 kB/s, which each broker receives from the producer or from a leader. It goes on until the status no
/// longer ignores the percentiles of the new pods.
pub fn overload(plugin: &Plugin<'_>) -> Result<()> {
    super::commands::topic(plugin.context, "load", 3)?;
    limit(plugin, "60k", 1)?;
    let produce = format!(
        "kafka-producer-perf-test.sh {LOGIN} --topic load --num-records 23000 --record-size 2000 --throughput 50"
    );
    let mut producer = plugin
        .shell(&format!(
            "productionkafka shell orders -n {NAMESPACE} --admin -- sh -c '{produce} | tail -1'"
        ))?
        .spawn()?;
    let result = reported(plugin);
    limit(plugin, "1G", 60_000)?;
    ensure!(producer.wait()?.success(), "the producer has failed");
    plugin.context.kubectl(&["-n", NAMESPACE, "delete", "pkt/load"])?;
    result.and_then(|()| plugin.eventually("status", 0, &["Healthy"]).map(drop))
}

fn reported(plugin: &Plugin<'_>) -> Result<()> {
    let begun = Instant::now();
    let both = [
        "Warning (NetworkBusy): the traffic of brokers 100, 101, 102",
        "longer than 1 ms",
    ];
    let status = plugin
        .context
        .wait_until("the load is reported", Duration::from_mins(7), || {
            plugin.expect("status orders", 3, &both).map(Some)
        })?;
    println!("after {} s:\n{status}", begun.elapsed().as_secs());
    limit(plugin, "250k", 1)?;
    plugin.eventually("status", 3, &["Warning (SlowRequests)"]).map(drop)
}

pub fn rebalance(plugin: &Plugin<'_>) -> Result<()> {
    let topics = |words: &str, texts: &[&str]| {
        plugin.expect(
            &format!("shell orders --admin -- sh -c 'kafka-topics.sh {LOGIN} --topic uneven {words}'"),
            0,
            texts,
        )
    };
    topics(
        &format!(
            "--create --config min.insync.replicas=1 --replica-assignment {}",
            ["100"; 30].join(",")
        ),
        &[],
    )?;
    let result = plugin.expect("rebalance orders --wait --timeout 3m -o json", 0, &["uneven"]);
    let result = result.and_then(|_| topics("--describe", &["Replicas: 101\t", "Replicas: 102\t"]));
    topics("--delete", &[]).and(result).map(drop)
}
