//! The pod of a mirror is on a Kubernetes node that is lost, and is replaced without anybody's help. The suite has only one
//! kubelet, so the lost node is a Node object without one, to which the test binds the pod.

use super::sites::{self, Sites, WEST, write};
use anyhow::{Result, ensure};
use e2e_harness::objects::Pod;
use e2e_harness::{Context, Report, say};
use serde_json::json;
use std::time::{Duration, Instant};

const NODE: &str = "lost";
const POD: &str = "mirror-east-0";

pub fn run(sites: &Sites<'_>, report: &mut Report) {
    let name = "the mirror's pod leaves a lost Kubernetes node by itself";
    if !sites.context.is_local() {
        report.skip(name, "it cordons all Kubernetes nodes");
        return;
    }
    report.test(name, || {
        let result = replaced(sites);
        let removed = sites.context.kubectl(&["delete", "node", NODE, "--ignore-not-found"]);
        result.and(removed.map(drop))
    });
}

fn replaced(sites: &Sites<'_>) -> Result<()> {
    let context = sites.context;
    let all = "--selector=kubernetes.io/hostname";
    context.kubectl(&["cordon", all])?;
    let bound = bind_to_lost_node(context);
    context.kubectl(&["uncordon", all])?;
    bound?;
    let begun = Instant::now();
    write(&sites.east, "payments", "while-lost", 10)?;
    context.wait_until("the pod is on another node", Duration::from_mins(4), || {
        let node = node_of_pod(context)?;
        Ok(node.filter(|node| node != NODE))
    })?;
    say(&format!("replaced after {:.0} s", begun.elapsed().as_secs_f64()));
    let events = context.kubectl(&["-n", WEST, "get", "events", "--field-selector=reason=PodReplaced"])?;
    ensure!(events.contains(POD), "there's no event: {events}");
    sites::wait(context, WEST, "Ready", Duration::from_mins(1))?;
    sites.same_records("payments", Duration::from_mins(1)).map(drop)
}

/// No node may take the next pod meanwhile.
fn bind_to_lost_node(context: &Context) -> Result<()> {
    context.kubectl(&["-n", WEST, "delete", "pod", POD])?;
    context.wait_until("the next pod waits for a node", Duration::from_mins(1), || {
        Ok(node_of_pod(context)?.is_none().then_some(()))
    })?;
    let taint = json!({"key": "node.kubernetes.io/unreachable", "effect": "NoExecute"});
    let node = json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": NODE},
        "spec": {"unschedulable": true, "taints": [taint]}});
    context.apply(&node.to_string())?;
    let binding = json!({"apiVersion": "v1", "kind": "Binding", "metadata": {"name": POD, "namespace": WEST},
        "target": {"apiVersion": "v1", "kind": "Node", "name": NODE}});
    context.sh(&format!("echo '{binding}' | kubectl create -f -")).map(drop)
}

fn node_of_pod(context: &Context) -> Result<Option<String>> {
    let pod: Pod = context.get(WEST, &["pod", POD])?;
    Ok(pod.spec.node_name)
}
