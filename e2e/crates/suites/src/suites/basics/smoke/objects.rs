//! Lists the objects that the operator manages for the example cluster.

use super::fixture::{CLUSTER, NAMESPACE};
use anyhow::Result;
use e2e_harness::Context;
use e2e_harness::objects::{Metadata, Object, Pod};

/// Objects that outlive the resource. Tests must not delete them, because the cluster would lose its identity.
const SURVIVING: [(&str, &str); 4] = [
    ("ConfigMap", "orders-identity"),
    ("ConfigMap", "orders-managed-users"),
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
    let all: Vec<Object> = context.list(NAMESPACE, &[kinds, "-l", &label()])?;
    let children = all
        .iter()
        .filter(|item| !is_of_a_job(item))
        .map(|item| child(&item.kind, &item.metadata));
    Ok(children.filter(|child| !survives(child)).collect())
}

/// The pods of all Kafka nodes.
pub fn pods(context: &Context) -> Result<Vec<Pod>> {
    let selector = format!("{},productionkafka.dev/node-id", label());
    context.list(NAMESPACE, &["pods", "-l", &selector])
}

/// Identity and number of container restarts of every Kafka pod. The result changes if any of them restarts.
pub fn pod_lives(context: &Context) -> Result<Vec<(Child, i64)>> {
    let mut lives: Vec<(Child, i64)> = pods(context)?
        .iter()
        .map(|pod| {
            let statuses = pod.status.container_statuses.iter();
            let restarts = statuses.map(|status| i64::from(status.restart_count));
            (child("Pod", &pod.metadata), restarts.sum())
        })
        .collect();
    lives.sort();
    Ok(lives)
}

pub fn label() -> String {
    format!("productionkafka.dev/cluster={CLUSTER}")
}

fn child(kind: &str, metadata: &Metadata) -> Child {
    Child {
        kind: kind.to_owned(),
        name: metadata.name.clone(),
        uid: metadata.uid.clone(),
    }
}

fn survives(child: &Child) -> bool {
    SURVIVING.contains(&(child.kind.as_str(), child.name.as_str()))
}

fn is_of_a_job(item: &Object) -> bool {
    item.metadata.label("app.kubernetes.io/component") == Some("acl-sync")
}
