//! The spec that a cluster runs with: the resource's own if it's valid, otherwise the last valid one.
//! An accepted spec isn't rejected later because its environment has changed, but it is if it would lose data.

pub mod deletion_protection;
pub mod rejected_edit;

use super::cause::{Cause, Notice};
use crate::model::text::changed_fields::waiting_clause;
use crate::model::time::age::is_recent;
use crate::model::validate::facts::Subject;
use crate::model::{Cluster, Findings, ValidationFacts, Zones};
use deletion_protection::is_deletion_blocked;
use jiff::Timestamp;
use productionkafka_api::{EncryptionRequirement, NodePool, ProductionKafka};
use std::collections::BTreeSet;
use std::sync::Arc;

/// How long to wait for objects that others may still create. An issuer may need minutes for a certificate.
const AWAIT_TIMEOUT: jiff::SignedDuration = jiff::SignedDuration::from_mins(5);

/// The spec that a reconciliation works with.
#[derive(Clone, Debug)]
pub struct EffectiveSpec {
    pub cluster: Arc<Cluster>,
    /// Zones of the existing nodes, and zones that new nodes can run in.
    pub zones: Zones,
}

/// A generation of the resource that validation rejected.
#[derive(Clone, Debug)]
pub struct RejectedSpec {
    pub generation: i64,
    pub findings: Findings,
    pub at: jiff::Timestamp,
    /// When this generation was first rejected.
    pub since: jiff::Timestamp,
    /// The last valid spec, which the cluster keeps in the meantime. `None` if no spec was ever valid.
    pub instead: Option<EffectiveSpec>,
    /// The paths of the changes that don't take effect until the resource is valid.
    pub waiting_fields: Vec<String>,
}

impl RejectedSpec {
    /// Whether only objects are missing that others may still create, so that nobody has to correct the resource yet.
    pub fn is_waiting(&self, now: jiff::Timestamp) -> bool {
        self.findings.are_awaited() && is_recent(self.since, AWAIT_TIMEOUT, now)
    }
}

/// The causes that follow from the resource alone: a rejected spec and a blocked deletion.
pub fn notices(resource: &ProductionKafka, rejected: Option<&RejectedSpec>, now: Timestamp) -> Vec<Notice> {
    let mut notices = Vec::new();

    if let Some(refused) = rejected
        && Some(refused.generation) == resource.metadata.generation
    {
        let running = refused.instead.as_ref().map(|instead| {
            let generation = instead.cluster.generation;
            let waiting = waiting_clause(&refused.waiting_fields);
            format!("; the cluster keeps running with generation {generation}{waiting}")
        });
        let cause = if refused.is_waiting(now) {
            Cause::Waiting
        } else {
            Cause::InvalidSpec
        };
        notices.push(cause.with(refused.findings.summary(1_000) + &running.unwrap_or_default()));
    }

    if let Some(since) = &resource.metadata.deletion_timestamp
        && is_deletion_blocked(resource)
    {
        notices.push(Cause::DeletionHeld.with(format!(
            "the resource was deleted at {}, but spec.maintenance.deletionProtection keeps Kafka running, and the \
             operator manages it as before. Kubernetes can't undo a deletion. To let it finish, set deletionProtection \
             to false: Kafka stops; its volumes, CAs and cluster state stay. Then apply the resource again to start \
             Kafka with them",
            since.0
        )));
    }

    notices
}

/// Returns the resource and the facts with the environment that the spec was accepted in: missing StorageClasses,
/// Secrets and zones don't make it invalid.
pub fn as_accepted(accepted: &ProductionKafka, facts: ValidationFacts) -> (ProductionKafka, ValidationFacts) {
    let racks = facts.state.iter().flat_map(|state| state.racks.values().cloned());
    let rack = accepted.spec.high_availability.rack.as_ref();
    let named = rack.into_iter().flat_map(|rack| rack.zones.iter().cloned());
    let existing = facts.zones.iter().flatten().cloned();
    let zones: BTreeSet<String> = racks.chain(named).chain(existing).collect();

    let mut lenient = accepted.clone();
    lenient.spec.security.encryption_at_rest.requirement = EncryptionRequirement::Report;
    let facts = ValidationFacts {
        storage_classes: None,
        secrets: None,
        node_address_types: None,
        protects: true,
        allows_exceptions: true,
        subject: Subject::StoredSpec,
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
