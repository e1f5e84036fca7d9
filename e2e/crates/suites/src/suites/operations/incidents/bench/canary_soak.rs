//! Measures what the observation of the canary adds to a rolling update of three brokers.

use anyhow::Result;
use e2e_harness::setups::bounded_cluster::{BoundedCluster, NAMESPACE};
use e2e_harness::{Context, Figures, resources};
use serde_json::{Value, json};
use std::time::Instant;

pub fn measure(context: &Context, figures: &mut Figures) -> Result<()> {
    let cluster = BoundedCluster::start(context, 3, &["1Gi"])?;
    cluster.use_default_canary_soak()?;
    cluster.create_topic("records", "100:101:102,101:102:100,102:100:101", 2)?;
    cluster.write("records", 1000)?;

    let with_soak = rolling_update(&cluster, &json!({"nodePools/1/resources/limits/memory": "2900Mi"}))?;
    let with_shortest_soak = rolling_update(
        &cluster,
        &json!({"nodePools/1/resources/limits/memory": "3Gi", "maintenance/canarySoak": "1s"}),
    )?;
    resources::clean(context, NAMESPACE)?;

    figures.add("update_of_3_brokers", with_soak, "s");
    figures.add("update_of_3_brokers_with_canary_soak_of_1s", with_shortest_soak, "s");
    figures.add("added_by_default_canary_soak", with_soak - with_shortest_soak, "s");
    Ok(())
}

/// Seconds from the edit until the operator has nothing to do.
fn rolling_update(cluster: &BoundedCluster<'_>, edit: &Value) -> Result<f64> {
    let last_pod = cluster.pod_uid(102)?;
    let begun = Instant::now();

    cluster.edit(edit)?;
    cluster.wait_replaced(102, &last_pod)?;
    cluster.wait_nothing_to_do()?;
    Ok(begun.elapsed().as_secs_f64())
}
