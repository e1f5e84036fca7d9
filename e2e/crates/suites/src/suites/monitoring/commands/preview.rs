//! The preview of a rebalance plans with the operator's figures.

use super::fixture::{AS_IN_A_POD, command, create_topic_and_user, delete_topic_and_user};
use anyhow::{Result, ensure};
use e2e_harness::kafka_tools::Admin;
use e2e_harness::plugin::Plugin;
use e2e_harness::say;
use e2e_harness::setups::six_nodes::{CLUSTER, NAMESPACE};
use serde_json::{Value, json};
use std::time::Duration;

const OWN_MEASUREMENT: &str = "has measured the traffic";
const DRY_RUN: &str = "rebalance orders --dry-run";

/// The writes end before the preview, so a measurement of its own would find nothing to move.
pub fn shows_the_moves_that_happen(plugin: &Plugin<'_>) -> Result<()> {
    let context = plugin.context;
    let admin = Admin::start(context, NAMESPACE, CLUSTER, "orders-brokers-102-0")?;
    let spec = json!({"partitions": 6, "replicationFactor": 2, "config": {"min.insync.replicas": 1}});
    create_topic_and_user(context, "hot", &spec, &Value::Null)?;

    let before = admin.replicas()?;
    let is_on_first_broker = |number: &u32| {
        before
            .get(&format!("hot-{number}"))
            .is_some_and(|ids| ids.contains(&100))
    };
    let busy: Vec<String> = (0..6)
        .filter(is_on_first_broker)
        .map(|number| number.to_string())
        .collect();
    // A rebalance ignores less than 1 MiB/s for each broker, as an average since the cluster has started.
    plugin.sh(&format!(
        "seq -f %010000g 1000 > round
         for round in $(seq 36); do
           for partition in {}; do {AS_IN_A_POD} {} -p $partition < round > /dev/null & done
           sleep 4; wait
         done",
        busy.join(" "),
        command("produce", "hot")
    ))?;

    let preview = context.wait_until("the operator knows the traffic", Duration::from_mins(4), || {
        let preview = plugin.expect(DRY_RUN, 0, &["replicas that move", "bytes in"])?;
        ensure!(!preview.contains(OWN_MEASUREMENT), "{preview}");
        Ok(Some(preview))
    })?;
    say(&preview);

    plugin.expect("rebalance orders --wait --timeout 5m", 0, &[])?;
    let after = admin.replicas()?;
    let moved: Vec<String> = (before.iter().zip(after.values()))
        .filter(|((_, from), to)| from != to)
        .map(|((id, from), to)| format!("{id}: {from:?} → {to:?}"))
        .collect();
    ensure!(
        moved.iter().all(|line| preview.contains(line)) && moved.len() == preview.matches("] → [").count(),
        "the operator has moved {moved:#?}"
    );
    delete_topic_and_user(context, "hot")
}
