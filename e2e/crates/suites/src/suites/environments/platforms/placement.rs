//! Where the real scheduler puts the pods if the machines have no zones, and two of three are busy.

use anyhow::{Result, ensure};
use e2e_harness::plugin::Plugin;
use e2e_harness::resources::{self, SMALL_JVM};
use e2e_harness::setups::six_nodes::{CLUSTER, NAMESPACE, READY, test_cluster};
use e2e_harness::{Context, install};
use local_cluster::build::system;
use serde_json::json;
use std::collections::BTreeSet;

const WARNING: &str = "KubernetesNodeHoldsReplicas";

/// Reserves a third of two cores on the second and the third machine.
pub fn load_two_machines(context: &Context) -> Result<()> {
    for machine in ["node-2", "node-3"] {
        let requests = json!({"cpu": "700m", "memory": "2Gi"});
        let container = json!({"name": "load", "image": system::pause_image(), "resources": {"requests": requests}});
        let pod = json!({
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": format!("load-{machine}"), "namespace": "default"},
            "spec": {"nodeName": machine, "containers": [container]},
        });
        context.apply(&pod.to_string())?;
    }
    Ok(())
}

/// All nodes start while only one machine takes pods, and their local volumes then keep them there.
pub fn on_one_machine(context: &Context) -> Result<()> {
    let mut pool = resources::pool("nodes", "Broker", 3);
    resources::merge(&mut pool, &json!({"roles": ["Controller", "Broker"]}));
    let listener = json!({"name": "scram", "port": 9094, "authentication": {"type": "ScramSha512"}});
    let spec = json!({"nodePools": [pool], "listeners": [listener], "tuning": {"jvm": {"options": SMALL_JVM}}});
    let cluster = resources::resource("ProductionKafka", NAMESPACE, CLUSTER, &spec);

    install::operator(context, "")?;
    context.kubectl(&["cordon", "node-2", "node-3"])?;
    let created = test_cluster(context).create(&cluster.to_string(), READY);
    context.kubectl(&["uncordon", "node-2", "node-3"])?;
    created?;

    let topic = json!({"cluster": CLUSTER, "partitions": 3});
    context.apply(&resources::resource("KafkaTopic", NAMESPACE, "carts", &topic).to_string())?;
    let before = machines(context, "broker")?;
    ensure!(before.len() == 1, "the brokers run on {before:?}");
    let pods = test_cluster(context).pod_uids()?;

    let generation = test_cluster(context).change(&json!({"upgrade": {"soak": "6s"}}))?;
    test_cluster(context).wait_for("the status has the warning", READY, |resource| {
        resource.is_settled_at(generation) && resource.to_string().contains(WARNING)
    })?;

    ensure!(test_cluster(context).pod_uids()? == pods, "pods have restarted");
    let plugin = Plugin::install(context, NAMESPACE)?;
    plugin.expect("status", 3, &["share Kubernetes node node-1"])?;
    let series = install::metric(context, &format!("reason=\"{WARNING}\"}}"))?;
    ensure!(series == Some(1), "the metric is {series:?}");

    // The next pod has the preference for other machines, but its volume counts more.
    context.kubectl(&["-n", NAMESPACE, "delete", "pod", "orders-nodes-1-0"])?;
    context.wait_ready_pods(NAMESPACE, "productionkafka.dev/broker=true", 3, READY)?;
    ensure!(machines(context, "broker")? == before, "a pod has left its volume");
    Ok(())
}

pub fn is_spread(context: &Context) -> Result<()> {
    for role in ["controller", "broker"] {
        let used = machines(context, role)?;
        ensure!(used.len() == 3, "each {role} runs on one of {used:?}");
    }
    Ok(())
}

fn machines(context: &Context, role: &str) -> Result<BTreeSet<String>> {
    let selector = format!("productionkafka.dev/{role}=true");
    let format = "-o=jsonpath={.items[*].spec.nodeName}";
    let names = context.kubectl(&["-n", NAMESPACE, "get", "pods", "-l", &selector, format])?;
    Ok(names.split_whitespace().map(str::to_owned).collect())
}
