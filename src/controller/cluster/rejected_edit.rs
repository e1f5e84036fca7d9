//! Adds the valid parts of a rejected edit to the last valid spec. Each part is checked like a whole spec, also by the API
//! server. It writes nothing.

use super::dry_run_apply;
use super::snapshot::validation_facts::{self, CachedFacts};
use super::state::StateCache;
use crate::controller::context::Context;
use crate::error::ReconcileError;
use productionkafka_api::metadata::over_limit;
use productionkafka_api::{ProductionKafka, ProductionKafkaSpec};
use productionkafka_decisions::model::{Findings, ObservedListeners, ValidationFacts, validate};
use productionkafka_decisions::planner::cluster::spec::parts::{self, Part};
use productionkafka_decisions::planner::cluster::spec::{RejectedSpec, as_accepted, zones_of};

/// The resource with the spec that the cluster runs with instead, and the facts for validating it.
pub struct Fallback {
    pub resource: ProductionKafka,
    pub facts: ValidationFacts,
    /// What is wrong with the last valid spec by now, such as a deleted Secret. No part is to blame for that.
    known: Findings,
}

impl Fallback {
    pub fn new(resource: ProductionKafka, facts: ValidationFacts) -> Self {
        let known = validate(&resource, &facts).err().unwrap_or_default();
        Self { resource, facts, known }
    }

    fn is_no_worse(&self, candidate: &ProductionKafka, facts: &ValidationFacts) -> bool {
        let findings = validate(candidate, facts).err().unwrap_or_default();
        findings.0.iter().all(|finding| self.known.0.contains(finding))
    }
}

pub struct RejectedEdit<'a> {
    pub context: &'a Context,
    pub resource: &'a ProductionKafka,
    pub rejected: &'a RejectedSpec,
    pub listeners: &'a ObservedListeners,
    pub remembered: CachedFacts<'a>,
}

impl RejectedEdit<'_> {
    pub async fn add_valid_parts(
        &self,
        mut fallback: Fallback,
        state_cache: &mut StateCache,
    ) -> Result<Fallback, ReconcileError> {
        // A stub has only a part of the spec.
        if over_limit(self.resource).is_some() {
            return Ok(fallback);
        }

        // This field can't be invalid and restarts nothing. The stored spec of version 0.5.0 has no `false` for it.
        fallback.resource.spec.capacity.protect_disks = self.resource.spec.capacity.protect_disks;

        let has_maintenance = Box::pin(self.add_part(&mut fallback, parts::MAINTENANCE, state_cache)).await?;
        // A Secret that arrives within minutes would otherwise cause a second rolling restart.
        let may_restart = has_maintenance && !self.rejected.is_waiting(self.context.now());

        let current = &fallback.resource.spec;
        let settings = parts::with_valid_settings(current.clone(), &self.resource.spec, |spec| {
            (may_restart || parts::changes_only_dynamic_settings(current, spec))
                && fallback.is_no_worse(&self.with_spec(spec.clone()), &fallback.facts)
        });
        if settings != *current {
            fallback.resource = self.with_spec(settings);
        }

        if may_restart {
            for part in parts::PARTS {
                Box::pin(self.add_part(&mut fallback, part, state_cache)).await?;
            }
        }
        Ok(fallback)
    }

    /// Returns whether the fallback has that part of the edit now.
    async fn add_part(
        &self,
        fallback: &mut Fallback,
        part: Part,
        state_cache: &mut StateCache,
    ) -> Result<bool, ReconcileError> {
        let mut spec = fallback.resource.spec.clone();
        part(&mut spec, &self.resource.spec);
        if spec == fallback.resource.spec {
            return Ok(true);
        }

        let candidate = self.with_spec(spec);
        let facts = validation_facts::gather(self.context, &candidate, self.remembered, state_cache);
        let facts = Box::pin(facts).await?;
        if !fallback.is_no_worse(&candidate, &facts) || !self.is_accepted_by_api_server(&candidate, &facts).await? {
            return Ok(false);
        }

        fallback.resource = candidate;
        fallback.facts = facts;
        Ok(true)
    }

    async fn is_accepted_by_api_server(
        &self,
        candidate: &ProductionKafka,
        facts: &ValidationFacts,
    ) -> Result<bool, ReconcileError> {
        let (lenient, former_facts) = as_accepted(candidate, facts.clone());
        let Ok(cluster) = validate(&lenient, &former_facts) else {
            return Ok(false);
        };

        let zones = zones_of(candidate, facts);
        let findings = dry_run_apply::findings(self.context, &cluster, &zones, facts.state.clone(), self.listeners);
        Ok(findings.await?.0.is_empty())
    }

    fn with_spec(&self, spec: ProductionKafkaSpec) -> ProductionKafka {
        ProductionKafka {
            spec,
            ..self.resource.clone()
        }
    }
}
