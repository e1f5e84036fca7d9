//! Validates when the operator may restart nodes. Maintenance windows must parse now, not only when they're needed,
//! and `maxUnavailable` above 1 must be possible with the pools and racks of the cluster.

use super::facts::ValidationFacts;
use super::findings::Findings;
use crate::model::{MaintenancePolicy, Schedule, quantities};
use productionkafka_api::{OutOfService, ProductionKafkaSpec, Role};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const DEFAULT_LISTENER_OVERLAP: Duration = Duration::from_hours(1);
const DEFAULT_CANARY_SOAK: Duration = Duration::from_secs(45);
const MAX_DNS_CACHE_TIME: Duration = Duration::from_hours(1);

pub fn check(spec: &ProductionKafkaSpec, facts: &ValidationFacts, findings: &mut Findings) -> MaintenancePolicy {
    let maintenance = &spec.maintenance;
    if maintenance.deletion_protection && !facts.protects {
        findings.add(
            "spec.maintenance.deletionProtection",
            "does nothing without admission policies: install the operator's chart with \
             admissionPolicies.enabled=true, or leave it out",
        );
    }

    for (index, window) in maintenance.windows.iter().enumerate() {
        if let Err(error) = Schedule::parse(window) {
            findings.add(format!("spec.maintenance.windows[{index}]"), error.to_string());
        }
    }
    check_max_unavailable(spec, findings);

    let listener_overlap = maintenance
        .listener_overlap
        .as_ref()
        .map_or(Some(DEFAULT_LISTENER_OVERLAP), quantities::duration);
    if listener_overlap.is_none() {
        findings.add(
            "spec.maintenance.listenerOverlap",
            "isn't a duration: write for example 1h",
        );
    }

    let canary_soak = maintenance
        .canary_soak
        .as_ref()
        .map_or(Some(DEFAULT_CANARY_SOAK), quantities::duration);
    if canary_soak.is_none() {
        findings.add("spec.maintenance.canarySoak", "isn't a duration: write for example 10m");
    }

    MaintenancePolicy {
        dns_cache_time: dns_cache_time(spec, findings),
        canary_soak: canary_soak.unwrap_or(DEFAULT_CANARY_SOAK),
        listener_overlap: listener_overlap.unwrap_or(DEFAULT_LISTENER_OVERLAP),
        paused: maintenance.paused,
        hibernated: maintenance.hibernated,
        out_of_service: out_of_service(spec, findings),
        stopped: BTreeSet::new(),
        windows: maintenance.windows.clone(),
        single_replica: maintenance.single_replica_partitions,
        max_unavailable: usize::try_from(spec.high_availability.max_unavailable).unwrap_or(1),
    }
}

fn out_of_service(spec: &ProductionKafkaSpec, findings: &mut Findings) -> BTreeMap<i32, OutOfService> {
    let mut by_node = BTreeMap::new();
    for (key, level) in &spec.maintenance.out_of_service {
        // Commands would miss an entry such as `07`.
        match key.parse::<i32>().ok().filter(|id| id.to_string() == *key) {
            Some(id) => drop(by_node.insert(id, *level)),
            None => findings.add(
                format!("spec.maintenance.outOfService[{key}]"),
                "isn't a node id: write for example 102",
            ),
        }
    }
    by_node
}

fn dns_cache_time(spec: &ProductionKafkaSpec, findings: &mut Findings) -> Option<Duration> {
    let given = spec.maintenance.dns_cache_time.as_ref()?;
    let time = quantities::duration(given).filter(|time| *time <= MAX_DNS_CACHE_TIME);
    if time.is_none() {
        findings.add(
            "spec.maintenance.dnsCacheTime",
            "isn't a duration of at most 1h: write for example 30s",
        );
    }
    time
}

/// Only brokers of the same rack restart at the same time, and never nodes that are controllers, too.
fn check_max_unavailable(spec: &ProductionKafkaSpec, findings: &mut Findings) {
    if spec.high_availability.max_unavailable <= 1 {
        return;
    }

    let path = "spec.highAvailability.maxUnavailable";
    if spec.high_availability.rack.is_none() {
        findings.add(
            path,
            "more than 1 needs highAvailability.rack: only brokers of one rack restart together; set rack.topologyKey \
             or 1",
        );
    }

    let brokers_only = |roles: &[Role]| roles.contains(&Role::Broker) && !roles.contains(&Role::Controller);
    if !spec.node_pools.iter().any(|pool| brokers_only(&pool.roles)) {
        findings.add(
            path,
            "more than 1 needs a pool with the role Broker alone: nodes that are controllers, too, restart one at a \
             time; set 1",
        );
    }
}
