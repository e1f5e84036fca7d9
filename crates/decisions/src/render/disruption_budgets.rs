//! PodDisruptionBudgets allow a drain to evict one broker and one controller at a time, and none while Kafka can't
//! spare a node. The eviction API rejects pods with several budgets, so nodes with both roles share a single budget.

use super::labels::{self, BROKER, CONTROLLER, Component};
use super::{DesiredObject, ObjectKind};
use crate::model::{Cluster, Roles};
use k8s_openapi::api::policy::v1::{PodDisruptionBudget, PodDisruptionBudgetSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use std::collections::BTreeMap;

/// Whether Kafka can spare a node at the moment. Counting ready pods isn't sufficient, because a pod is ready long
/// before its replicas are in sync.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DisruptionsAllowed {
    /// All replicas of every partition are in sync.
    pub brokers: bool,
    /// All voters have caught up.
    pub controllers: bool,
}

/// The PodDisruptionBudgets of the cluster. Unlike other rendered objects, they depend on the observed state of Kafka.
/// `combined`: a pod with both roles still exists, even if the spec has no such pool any more.
pub fn budgets(cluster: &Cluster, spare: DisruptionsAllowed, combined: bool) -> Vec<DesiredObject> {
    let names = &cluster.names;
    let has_both_roles = |roles: Roles| roles.broker && roles.controller;

    // The eviction API rejects a pod that several budgets select.
    if combined || cluster.pools.iter().any(|pool| has_both_roles(pool.roles)) {
        let spare = spare.brokers && spare.controllers;
        return vec![budget(cluster, "nodes", spare, labels::nodes_selector(names))];
    }

    vec![
        budget(
            cluster,
            "controllers",
            spare.controllers,
            labels::role_selector(names, CONTROLLER),
        ),
        budget(cluster, "brokers", spare.brokers, labels::role_selector(names, BROKER)),
    ]
}

fn budget(cluster: &Cluster, suffix: &str, spare: bool, selector: BTreeMap<String, String>) -> DesiredObject {
    let name = format!("{}-{suffix}", cluster.names.cluster);
    let metadata = labels::owned(cluster, &name, labels::labels(&cluster.names, Component::Node));
    for_pods(metadata, spare, selector)
}

/// A budget that allows the eviction of one of the selected pods if `spare` is true, and of none otherwise.
pub(super) fn for_pods(metadata: ObjectMeta, spare: bool, selector: BTreeMap<String, String>) -> DesiredObject {
    let object = PodDisruptionBudget {
        metadata,
        spec: Some(PodDisruptionBudgetSpec {
            max_unavailable: Some(IntOrString::Int(i32::from(spare))),
            selector: Some(labels::matching(selector)),
            // A pod that isn't ready serves no clients, so it may always be evicted from a Kubernetes node that is
            // being drained.
            unhealthy_pod_eviction_policy: Some("AlwaysAllow".into()),
            ..PodDisruptionBudgetSpec::default()
        }),
        status: None,
    };
    DesiredObject::new(ObjectKind::PodDisruptionBudget, &object)
}
