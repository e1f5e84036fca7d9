//! What the operator and its commands read from a real broker in an incident.

use anyhow::{Result, ensure};
use e2e_harness::install;
use e2e_harness::setups::bounded_cluster::{BoundedCluster, CLUSTER, NAMESPACE, TIMEOUT, pod};
use serde_json::json;

pub fn metrics(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    let path = format!("/api/v1/namespaces/{NAMESPACE}/pods/{}:9404/proxy/metrics", pod(100));
    let exported = cluster.context.kubectl(&["get", "--raw", &path])?;
    ensure!(
        exported.contains("\nkafka_server_socket_server_metrics_connection_count{"),
        "the broker doesn't export its connections"
    );
    // That is why the operator reads a missing gauge as no recovery.
    ensure!(
        !exported.contains("kafka_log_logmanager_remaininglogstorecover"),
        "the broker has kept the gauge of log recovery"
    );

    cluster.edit(&json!({"tuning/config": {"max.connections": "12000"}}))?;
    let series = format!("cluster_max_connections{{namespace=\"{NAMESPACE}\",name=\"{CLUSTER}\"}}");
    cluster.context.wait_until("the metric has the new limit", TIMEOUT, || {
        let limit = install::metric(cluster.context, &series)?;
        ensure!(limit == Some(12_000), "it is {limit:?}");
        Ok(Some(()))
    })
}

pub fn metadata_log(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    let log = cluster.kubectl(&["logs", &format!("{CLUSTER}-controllers-0-0")])?;
    let settings: Vec<&str> = log
        .lines()
        .filter(|line| line.contains("metadata.log.segment.bytes"))
        .collect();

    // An eighth of the volume of 1Gi.
    ensure!(
        settings.iter().any(|line| line.ends_with("= 134217728")),
        "the controller runs with {settings:?}"
    );
    Ok(())
}

pub fn offset_out_of_range(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    cluster.create_topic("expired", "100", 1)?;
    cluster.write("expired", 100)?;
    cluster.admin.tool(
        "kafka-consumer-groups.sh",
        "--group late --topic expired --reset-offsets --to-offset 10 --execute",
    )?;

    let deletion = json!({"version": 1, "partitions": [{"topic": "expired", "partition": 0, "offset": 90}]});
    cluster.admin.write("/tmp/deletion.json", &deletion.to_string())?;
    cluster
        .admin
        .tool("kafka-delete-records.sh", "--offset-json-file /tmp/deletion.json")?;

    cluster
        .plugin
        .expect("groups orders", 0, &["group late: Kafka has deleted 80 records unread"])?;
    cluster.delete_topic("expired")
}

pub fn failed_init_container(cluster: &mut BoundedCluster<'_>) -> Result<()> {
    let file = "kafka-log/meta.properties";
    let original = cluster.in_volume(100, 0, &format!("cat {file}"))?;
    cluster.in_volume(100, 0, &format!("sed -i s/node.id=100/node.id=177/ {file}"))?;
    cluster.kill_pod(100)?;

    cluster.wait_status("nextAction", "177")?;
    cluster.plugin.eventually("logs orders --node 100", 0, &["177"])?;

    cluster.in_volume(100, 0, &format!("echo '{original}' >{file}"))?;
    cluster.wait_status("brokers", "1/1")?;
    cluster.wait_nothing_to_do()
}
