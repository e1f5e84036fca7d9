//! What follows from a spec that was accepted, whatever has changed around it since.

use crate::api::{EncryptionRequirement, NodePool, ProductionKafka};
use crate::model::{ValidationFacts, Zones};
use std::collections::BTreeSet;

/// Returns the resource and the facts with the environment that the spec was accepted in: missing StorageClasses, Secrets
/// and zones don't make it invalid.
pub fn as_accepted(accepted: &ProductionKafka, facts: ValidationFacts) -> (ProductionKafka, ValidationFacts) {
    let racks = facts.state.iter().flat_map(|state| state.racks.values().cloned());
    let rack = accepted.spec.high_availability.rack.as_ref();
    let named = rack.into_iter().flat_map(|rack| rack.zones.iter().cloned());
    let there = facts.zones.iter().flatten().cloned();
    let zones: BTreeSet<String> = racks.chain(named).chain(there).collect();
    let mut lenient = accepted.clone();
    lenient.spec.security.encryption_at_rest.requirement = EncryptionRequirement::Report;
    let facts = ValidationFacts {
        storage_classes: None,
        secrets: None,
        node_address_types: None,
        protects: true,
        zones: Some(zones.into_iter().collect()),
        ..facts
    };
    (lenient, facts)
}

/// Zones to spread new nodes over: those that the resource names, otherwise those of the Kubernetes nodes.
pub fn zones_of(resource: &ProductionKafka, facts: &ValidationFacts) -> Zones {
    let spec = &resource.spec;
    match &spec.high_availability.rack {
        None => Zones::default(),
        Some(rack) if rack.zones.is_empty() => facts.places.clone(),
        Some(rack) => {
            let named = |pool: &NodePool| (pool.name.clone(), rack.zones.clone());
            Zones {
                of_pools: spec.node_pools.iter().map(named).collect(),
                homes: facts.places.homes.clone(),
            }
        }
    }
}
