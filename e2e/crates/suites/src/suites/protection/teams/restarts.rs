//! No topic of a team holds up a restart. This needs a second Kafka cluster, which has spare replicas.

use super::fixture::with_open_namespaces;
use anyhow::{Result, ensure};
use e2e_harness::setups::three_nodes;
use e2e_harness::test_cluster::ROLLED;
use e2e_harness::{Context, TestCluster, resources};
use serde_json::json;

const NAMESPACE: &str = "three-nodes";

pub fn pass_a_topic_without_a_spare_replica(context: &Context) -> Result<()> {
    let cluster = three_nodes::start_cluster(context, NAMESPACE, None)?;
    let team = json!({"namespace": "shop", "topicPrefixes": ["shop."], "userPrefixes": ["shop-"]});
    cluster.wait_settled(cluster.change(&json!({"teams": [team]}))?)?;

    with_open_namespaces(context, &[NAMESPACE], || restart_beside_topic(&cluster))?;
    resources::discard(context, NAMESPACE)
}

fn restart_beside_topic(cluster: &TestCluster<'_>) -> Result<()> {
    let admin = cluster.start_admin(&three_nodes::pod(0))?;
    admin.tool("kafka-topics.sh", "--create --topic shop.single --replica-assignment 1")?;
    let records = "--topic shop.single --num-records 100 --record-size 100 --throughput -1";
    admin.tool("kafka-producer-perf-test.sh", records)?;

    let before = cluster.pod_uids()?;
    let generation = cluster.request_restart()?;
    cluster.context.wait_until("all nodes have restarted", ROLLED, || {
        Ok(cluster.has_replaced_all(&before, generation)?.then_some(()))
    })?;

    let events = cluster.kubectl(&["get", "events", "--field-selector=reason=PartitionsUnavailable"])?;
    ensure!(events.contains("shop.single-0 (team shop)"), "{events}");
    let offsets = admin.tool("kafka-get-offsets.sh", "--topic shop.single")?;
    ensure!(offsets.contains("shop.single:0:100"), "{offsets}");
    Ok(())
}
