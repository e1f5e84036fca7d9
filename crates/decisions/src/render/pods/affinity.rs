//! Scheduling of a node's pod: in its rack if it has one, apart from other pods of its pool, and as the user asks for.

use crate::model::{Cluster, Node};
use crate::render::labels;
use k8s_openapi::api::core::v1::{
    Affinity, NodeSelector, NodeSelectorRequirement, NodeSelectorTerm, PodAffinityTerm, PodSpec,
    TopologySpreadConstraint, WeightedPodAffinityTerm,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use std::collections::BTreeMap;

pub(super) const HOSTNAME: &str = "kubernetes.io/hostname";
pub(super) const ZONE: &str = "topology.kubernetes.io/zone";

/// The user's affinity, with the node's rack as an additional requirement: the pod must run where its volume is.
pub fn affinity(cluster: &Cluster, node: &Node<'_>) -> Option<Affinity> {
    let mut affinity = node.pool.template.affinity.clone();

    if let (Some(key), Some(rack)) = (&cluster.topology_key, node.rack) {
        let in_rack = NodeSelectorRequirement {
            key: key.clone(),
            operator: "In".into(),
            values: Some(vec![rack.to_owned()]),
        };

        let required = affinity
            .get_or_insert_default()
            .node_affinity
            .get_or_insert_default()
            .required_during_scheduling_ignored_during_execution
            .get_or_insert_default();
        require(required, &in_rack);
    }

    affinity
}

/// Adds the requirement to every term, because terms are alternatives.
fn require(selector: &mut NodeSelector, requirement: &NodeSelectorRequirement) {
    if selector.node_selector_terms.is_empty() {
        selector.node_selector_terms.push(NodeSelectorTerm::default());
    }

    for term in &mut selector.node_selector_terms {
        term.match_expressions.get_or_insert_default().push(requirement.clone());
    }
}

/// Spreads a pool over Kubernetes nodes, and over racks unless the node is bound to one. This is preferred but not
/// required: a pod that shares a Kubernetes node is better than no pod. Then the user's constraints follow.
pub fn spread(cluster: &Cluster, node: &Node<'_>) -> Vec<TopologySpreadConstraint> {
    let mut constraints = vec![spread_over(HOSTNAME, pool_selector(cluster, node))];
    if let (Some(key), None) = (&cluster.topology_key, node.rack) {
        constraints.push(spread_over(key, pool_selector(cluster, node)));
    }
    constraints.retain(|own| !is_replaced(node, own));

    let given = node.pool.template.topology_spread_constraints.iter();
    constraints.extend(given.map(|given| {
        TopologySpreadConstraint {
            label_selector: given
                .label_selector
                .clone()
                .or_else(|| Some(pool_selector(cluster, node))),
            ..given.clone()
        }
    }));

    constraints
}

/// Whether the user has a constraint of the same kind. Kubernetes accepts only one of them.
fn is_replaced(node: &Node<'_>, own: &TopologySpreadConstraint) -> bool {
    let mut given = node.pool.template.topology_spread_constraints.iter();
    given.any(|given| given.topology_key == own.topology_key && given.when_unsatisfiable == own.when_unsatisfiable)
}

/// Selects the pods of the node's pool.
fn pool_selector(cluster: &Cluster, node: &Node<'_>) -> LabelSelector {
    labels::matching(labels::pool_selector(&cluster.names, &node.pool.name))
}

/// Spreads pods over zones if the spec names no failure domain. This matters for the first start, because the volume
/// then binds the pod to its zone for good.
pub fn over_zones(cluster: &Cluster, node: &Node<'_>) -> Option<TopologySpreadConstraint> {
    if cluster.topology_key.is_some() {
        return None;
    }

    let zones = spread_over(ZONE, pool_selector(cluster, node));
    (!is_replaced(node, &zones)).then_some(zones)
}

/// Prefers a Kubernetes node without another pod of the node's roles, also of other pools.
pub(super) fn avoid_own_roles(pod: &mut PodSpec, cluster: &Cluster, node: &Node<'_>) {
    if node.roles.broker {
        avoid(pod, labels::role_selector(&cluster.names, labels::BROKER));
    }
    if node.roles.controller {
        avoid(pod, labels::role_selector(&cluster.names, labels::CONTROLLER));
    }
}

/// Prefers a Kubernetes node without a pod that has these labels. Spread constraints aren't enough, because the
/// scheduler ignores all of them on a Kubernetes node that lacks the label of one, such as the zone.
pub(crate) fn avoid(pod: &mut PodSpec, others: BTreeMap<String, String>) {
    let term = WeightedPodAffinityTerm {
        weight: 100,
        pod_affinity_term: PodAffinityTerm {
            label_selector: Some(labels::matching(others)),
            topology_key: HOSTNAME.to_owned(),
            ..PodAffinityTerm::default()
        },
    };

    pod.affinity
        .get_or_insert_default()
        .pod_anti_affinity
        .get_or_insert_default()
        .preferred_during_scheduling_ignored_during_execution
        .get_or_insert_default()
        .push(term);
}

pub(super) fn spread_over(key: &str, pods: LabelSelector) -> TopologySpreadConstraint {
    TopologySpreadConstraint {
        max_skew: 1,
        topology_key: key.to_owned(),
        when_unsatisfiable: "ScheduleAnyway".into(),
        label_selector: Some(pods),
        ..TopologySpreadConstraint::default()
    }
}
