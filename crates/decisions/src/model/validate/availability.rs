//! Checks replication factor and minimum in-sync replicas against the number of brokers, and the zones against the
//! Kubernetes nodes.

use super::facts::ValidationFacts;
use super::findings::Findings;
use super::names::kubernetes_names::is_label_key;
use productionkafka_api::{ProductionKafkaSpec, Role};

pub fn check(spec: &ProductionKafkaSpec, facts: &ValidationFacts, findings: &mut Findings) {
    let ha = &spec.high_availability;
    let pools = spec.node_pools.iter().filter(|pool| pool.roles.contains(&Role::Broker));
    let brokers = pools.fold(0_i32, |sum, pool| sum.saturating_add(pool.replicas));

    if ha.replication_factor > brokers {
        findings.add(
            "spec.highAvailability.replicationFactor",
            format!(
                "is {} but there are {brokers} brokers: lower it or add brokers",
                ha.replication_factor
            ),
        );
    }
    if ha.min_in_sync_replicas > ha.replication_factor {
        findings.add(
            "spec.highAvailability.minInSyncReplicas",
            "is above replicationFactor: no write could ever be acknowledged; lower it",
        );
    }
    if ha.replication_factor > 1 && ha.min_in_sync_replicas == ha.replication_factor {
        findings.add(
            "spec.highAvailability.minInSyncReplicas",
            "equals replicationFactor: the loss of any one broker would stop all writes; lower it by one",
        );
    }
    if ha.unclean_leader_election {
        findings.add(
            "spec.highAvailability.uncleanLeaderElection",
            "isn't available, because acknowledged writes would be lost: remove it",
        );
    }

    let Some(rack) = &ha.rack else { return };
    if !is_label_key(&rack.topology_key) {
        findings.add(
            "spec.highAvailability.rack.topologyKey",
            "isn't a node label: write for example topology.kubernetes.io/zone",
        );
    }

    let mut zones = rack.zones.clone();
    zones.sort();
    zones.dedup();
    if zones.len() != rack.zones.len() {
        findings.add("spec.highAvailability.rack.zones", "names a zone twice: remove one");
    }

    if has_racks(spec, facts) {
        // An autoscaler may have removed all Kubernetes nodes with the label. Only pods bring them back.
        return;
    }

    let Some(node_zones) = &facts.zones else {
        unknown_zones(rack.zones.is_empty(), findings);
        return;
    };
    if rack.zones.is_empty() && node_zones.is_empty() {
        findings.add(
            "spec.highAvailability.rack.topologyKey",
            format!(
                "no Kubernetes node has the label {}: label the nodes or leave rack out",
                rack.topology_key
            ),
        );
    }
}

/// Whether the cluster state has a rack for every node of the spec, under the label that was accepted last.
fn has_racks(spec: &ProductionKafkaSpec, facts: &ValidationFacts) -> bool {
    let label = |spec: &ProductionKafkaSpec| {
        spec.high_availability
            .rack
            .as_ref()
            .map(|rack| rack.topology_key.clone())
    };
    let has_same_label = facts
        .accepted
        .as_ref()
        .is_none_or(|accepted| label(&accepted.spec) == label(spec));
    let Some(state) = facts
        .state
        .as_ref()
        .filter(|state| has_same_label && state.bootstrapped)
    else {
        return false;
    };

    spec.node_pools.iter().all(|pool| {
        let recorded = state
            .racks
            .keys()
            .filter(|id| state.pool_of(**id) == Some(&pool.name))
            .count();
        usize::try_from(pool.replicas).is_ok_and(|replicas| replicas <= recorded)
    })
}

/// Warns about zones in the spec without a Kubernetes node. It's only a warning, because an autoscaler may add a node
/// for pending pods, and a zone that is down comes back.
pub fn empty_zones(spec: &ProductionKafkaSpec, facts: &ValidationFacts) -> Option<String> {
    let rack = spec.high_availability.rack.as_ref()?;
    let node_zones = facts.zones.as_ref()?;
    let empty: Vec<&str> = rack
        .zones
        .iter()
        .filter(|zone| !node_zones.contains(zone))
        .map(String::as_str)
        .collect();

    (!empty.is_empty()).then(|| {
        format!(
            "no Kubernetes node has the label {} with the value {}: pods there stay Pending until one is added",
            rack.topology_key,
            empty.join(" or ")
        )
    })
}

/// If the operator may not list Kubernetes nodes, the spec must name the zones.
fn unknown_zones(none_named: bool, findings: &mut Findings) {
    if none_named {
        findings.add(
            "spec.highAvailability.rack.zones",
            "is empty and the operator may not list nodes: name the zones, or install the operator with \
             rbac.readNodes",
        );
    }
}
