//! Lists the objects that the operator manages for the example cluster.

use super::fixture::{CLUSTER, NAMESPACE};
use crate::harness::{Context, diagnosis};
use anyhow::Result;
use serde_json::Value;

/// Objects that outlive the resource. Tests must not delete them, because the cluster would lose its identity.
const SURVIVING: [(&str, &str); 3] = [
    ("ConfigMap", "orders-identity"),
    ("Secret", "orders-cluster-ca"),
    ("Secret", "orders-clients-ca"),
];

/// Kind, name and uid of an object.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Child {
    pub kind: String,
    pub name: String,
    pub uid: String,
}

/// Every managed object that may be deleted: those with the cluster's label, except the surviving ones and those of
/// ACL Jobs, which are temporary.
pub fn children(context: &Context) -> Result<Vec<Child>> {
    let kinds = "configmap,secret,service,networkpolicy,poddisruptionbudget,statefulset";
    let list = context.kubectl_json(&["-n", NAMESPACE, "get", kinds, "-l", &label()])?;
    let children = diagnosis::items(&list)
        .iter()
        .filter(|item| !is_of_a_job(item))
        .map(child);
    Ok(children.filter(|child| !survives(child)).collect())
}

/// The pods of all Kafka nodes.
pub fn pods(context: &Context) -> Result<Vec<Value>> {
    let selector = format!("{},productionkafka.dev/node-id", label());
    let list = context.kubectl_json(&["-n", NAMESPACE, "get", "pods", "-l", &selector])?;
    Ok(diagnosis::items(&list).to_vec())
}

/// Identity and number of container restarts of every Kafka pod. The result changes if any of them restarts.
pub fn pod_lives(context: &Context) -> Result<Vec<(Child, i64)>> {
    let mut lives: Vec<(Child, i64)> = pods(context)?
        .iter()
        .map(|pod| {
            let statuses = pod.pointer("/status/containerStatuses").and_then(Value::as_array);
            let restarts = statuses.into_iter().flatten();
            let restarts = restarts.filter_map(|status| status.get("restartCount").and_then(Value::as_i64));
            (child(pod), restarts.sum())
        })
        .collect();
    lives.sort();
    Ok(lives)
}

pub fn label() -> String {
    format!("productionkafka.dev/cluster={CLUSTER}")
}

fn child(item: &Value) -> Child {
    let text = |pointer: &str| {
        item.pointer(pointer)
            .and_then(Value::as_str)
            .unwrap_or_default()
            .to_owned()
    };
    Child {
        kind: text("/kind"),
        name: text("/metadata/name"),
        uid: text("/metadata/uid"),
    }
}

fn survives(child: &Child) -> bool {
    SURVIVING.contains(&(child.kind.as_str(), child.name.as_str()))
}

fn is_of_a_job(item: &Value) -> bool {
    item.pointer("/metadata/labels/app.kubernetes.io~1component") == Some(&"acl-sync".into())
}
