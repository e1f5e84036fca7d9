//! What the status says about volumes that don't get the room that their resource asks for.

use anyhow::{Result, ensure};
use e2e_harness::resources;
use e2e_harness::setups::bounded_cluster::{BoundedCluster, CLUSTER, NAMESPACE, TIMEOUT, resource};
use serde_json::json;

const REQUEST: &str = ".spec.resources.requests.storage";

pub fn retention_below_segment(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    let spec = json!({"cluster": CLUSTER, "config": {"retention.bytes": 20_000_000}});
    cluster.context.apply(&resource("KafkaTopic", "limited", &spec))?;
    resources::wait_ready(cluster.context, NAMESPACE, "pkt/limited", TIMEOUT)?;

    let message = cluster.field("pkt/limited", ".status.conditions[0].message")?;
    ensure!(message.contains("lower segment.bytes"), "{message}");
    Ok(())
}

pub fn refused_size(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    let claim = cluster.claim(100, 0)?;
    let resize = |size: &str, expected: &str| {
        cluster.edit(&json!({"nodePools/1/storage/volumes/0/size": size}))?;
        cluster
            .context
            .wait_until(&format!("the PVC requests {expected}"), TIMEOUT, || {
                Ok((cluster.field(&claim, REQUEST)? == expected).then_some(()))
            })
    };
    cluster.annotate(&claim, "refuse-expansion", "true")?;
    resize("2Gi", "2Gi")?;

    // As external-resizer writes it.
    let error = json!({"type": "ControllerResizeError", "status": "True", "message": "the pool has no room"});
    let patch = json!({"status": {"conditions": [error]}}).to_string();
    cluster.kubectl(&["patch", &claim, "--subresource=status", "-p", &patch])?;
    cluster.wait_status("nextAction", "the pool has no room")?;

    resize("1Gi", "1025Mi")?;
    cluster.wait_nothing_to_do()
}

/// A volume of the default StorageClass is a folder on a file system that all such volumes share.
pub fn shared_file_system(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    let mut brokers = resources::pool("brokers", "Broker", 1);
    resources::merge(
        &mut brokers,
        &json!({"storage": {"volumes": [{"size": "1Gi", "maxSize": "4Gi"}]}}),
    );
    let spec = json!({
        "nodePools": [resources::pool("controllers", "Controller", 1), brokers],
        "monitoring": {"thresholds": {"diskWarningPercent": 1, "diskCriticalPercent": 2}},
    });
    cluster.replace(|context| BoundedCluster::start_with(context, 1, &[], &spec))?;

    cluster.in_volume(
        100,
        0,
        "fallocate -l $(($(df -B1 --output=size . | tail -n 1) * 3 / 100)) others",
    )?;
    cluster.wait_status("nextAction", "others may fill")?;

    let request = cluster.field(&cluster.claim(100, 0)?, REQUEST)?;
    ensure!(request == "1Gi", "the PVC has grown to {request}");
    Ok(())
}
