//! Reads the facts for validation, and stores a valid spec. For an invalid one, it loads the last valid spec.

use super::accepted_spec::{self, AcceptedSpec};
use super::dry_run_apply;
use super::snapshot::validation_facts::{self, CachedFacts};
use super::snapshot::zones;
use super::state::StateCache;
use crate::controller::context::Context;
use crate::controller::events::publish_event;
use crate::error::ReconcileError;
use kube::runtime::events::EventType;
use productionkafka_api::metadata::over_limit;
use productionkafka_api::{ProductionKafka, ProductionKafkaSpec};
use productionkafka_decisions::model::disks::encryption_at_rest::{self, VolumeEncryption};
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::model::{Cluster, Findings, ObservedListeners, ValidationFacts, Zones, validate};
use productionkafka_decisions::planner::cluster::snapshot::kafka::KafkaSnapshot;
use productionkafka_decisions::planner::cluster::spec::rejected_edit::RejectedEdit;
use productionkafka_decisions::planner::cluster::spec::{EffectiveSpec, RejectedSpec, as_accepted, zones_of};
use std::sync::Arc;

/// A rejected resource is validated again after this time: a missing object may have been created.
pub const RECHECK: jiff::SignedDuration = jiff::SignedDuration::from_secs(30);

/// What is remembered of a resource's spec.
#[derive(Clone, Default)]
pub struct SpecCache {
    /// The facts for validation, and the generation that they were read for.
    pub facts: Option<(i64, ValidationFacts)>,
    /// When the zones were last read.
    placed: Option<jiff::Timestamp>,
    /// The spec that was accepted last.
    pub accepted: Option<AcceptedSpec>,
    /// The current generation, if it was rejected.
    pub refused: Option<RejectedSpec>,
    /// Whether each volume is encrypted at rest, according to its StorageClass. `None`: the StorageClasses can't be
    /// read.
    pub at_rest: Option<Vec<VolumeEncryption>>,
}

/// A resource to validate, with what an earlier reconciliation has observed of its cluster.
pub struct SpecReview<'a> {
    pub context: &'a Context,
    pub resource: &'a ProductionKafka,
    pub key: &'a ClusterKey,
    pub kafka: Option<&'a KafkaSnapshot>,
    pub listeners: &'a ObservedListeners,
}

impl SpecReview<'_> {
    /// Returns the spec to work with, or `None` if no spec was ever valid. `cache.refused` is set if it isn't the
    /// resource's own.
    pub async fn effective_spec(
        &self,
        cache: &mut SpecCache,
        state_cache: &mut StateCache,
    ) -> Result<Option<EffectiveSpec>, ReconcileError> {
        let generation = self.generation();
        let now = self.context.now();
        let known = cache
            .refused
            .as_ref()
            .filter(|known| known.generation == generation && is_recent(known.at, RECHECK, now));
        if let Some(known) = known {
            return Ok(known.instead.clone());
        }

        let since = cache.refused.as_ref().filter(|known| known.generation == generation);
        let since = since.map_or(now, |known| known.since);

        let findings = match Box::pin(self.validated(cache, state_cache)).await? {
            Ok((cluster, facts)) => {
                let zones = zones_of(self.resource, &facts);
                let findings = self.check_with_api_server(&cluster, &zones, &facts, cache).await?;
                if findings.0.is_empty() {
                    cache.refused = None;
                    cache.at_rest = encryption_at_rest::of_cluster(&cluster, &facts);
                    cache.facts = Some((generation, facts));
                    accepted_spec::store(self.context, &cluster, &self.resource.spec, &mut cache.accepted).await?;
                    let cluster = Arc::new(cluster);
                    return Ok(Some(EffectiveSpec { cluster, zones }));
                }
                findings
            }
            Err(findings) => findings,
        };

        let mut rejected = RejectedSpec {
            generation,
            findings,
            at: now,
            since,
            instead: None,
            waiting_fields: Vec::new(),
        };
        if let Some((valid, mut cluster, zones)) = Box::pin(self.last_valid(cache, state_cache)).await? {
            // A stub has only a part of the spec.
            if over_limit(self.resource).is_none() {
                let edit = RejectedEdit {
                    valid: &valid,
                    edited: &self.resource.spec,
                    findings: &rejected.findings,
                };
                edit.pass_safe_changes(&mut cluster);
                rejected.waiting_fields = edit.waiting_fields();
            }
            let cluster = Arc::new(cluster);
            rejected.instead = Some(EffectiveSpec { cluster, zones });
        }
        Ok(cache.refused.insert(rejected).instead.clone())
    }

    /// A stub isn't validated, because it has only a part of the spec.
    async fn validated(
        &self,
        cache: &mut SpecCache,
        state_cache: &mut StateCache,
    ) -> Result<Result<(Cluster, ValidationFacts), Findings>, ReconcileError> {
        if let Some(message) = over_limit(self.resource) {
            let mut findings = Findings::default();
            findings.add("spec", message);
            return Ok(Err(findings));
        }

        let facts = Box::pin(self.cached_or_new_facts(cache, state_cache)).await?;
        Ok(validate(self.resource, &facts).map(|cluster| (cluster, facts)))
    }

    fn generation(&self) -> i64 {
        self.resource.metadata.generation.unwrap_or_default()
    }

    /// Lets the API server check the objects of a generation that hasn't been accepted yet.
    async fn check_with_api_server(
        &self,
        cluster: &Cluster,
        zones: &Zones,
        facts: &ValidationFacts,
        cache: &SpecCache,
    ) -> Result<Findings, ReconcileError> {
        let spec = &self.resource.spec;
        let is_accepted = match (&cache.accepted, &facts.accepted) {
            (Some(remembered), _) => remembered.is(cluster.generation, spec),
            (None, Some(stored)) => stored.generation == cluster.generation && stored.spec == *spec,
            (None, None) => false,
        };
        if is_accepted {
            return Ok(Findings::default());
        }
        dry_run_apply::findings(self.context, cluster, zones, facts.state.clone(), self.listeners).await
    }

    /// Returns the facts for this generation: the cached ones, or newly read ones.
    async fn cached_or_new_facts(
        &self,
        cache: &mut SpecCache,
        state_cache: &mut StateCache,
    ) -> Result<ValidationFacts, ReconcileError> {
        let context = self.context;
        let resource = self.resource;

        let cached = cache.facts.take();
        if let Some((_, mut facts)) = cached.filter(|(generation, _)| *generation == self.generation()) {
            if let Err(error) =
                zones::follow(context, resource, &mut facts, state_cache.state(), &mut cache.placed).await
            {
                tracing::warn!(
                    cluster = %self.key.name,
                    error = %error.chain(),
                    "can't look up the zones of pods that aren't scheduled"
                );
            }
            return Ok(facts);
        }

        let facts = self.read_validation_facts(resource, cache, state_cache).await?;
        if let Some(note) = validate::empty_zones(&resource.spec, &facts) {
            publish_event(context, resource, EventType::Warning, "ZoneWithoutNodes", &note).await;
        }
        for warning in validate::warnings(&resource.spec, &facts) {
            let note = warning.to_string();
            publish_event(context, resource, EventType::Warning, warning.event_reason(), &note).await;
        }
        Ok(facts)
    }

    async fn read_validation_facts(
        &self,
        resource: &ProductionKafka,
        cache: &mut SpecCache,
        state_cache: &mut StateCache,
    ) -> Result<ValidationFacts, ReconcileError> {
        let remembered = CachedFacts {
            accepted: cache.accepted.as_ref(),
            kafka: self.kafka,
        };
        let facts = Box::pin(validation_facts::gather(
            self.context,
            resource,
            remembered,
            state_cache,
        ))
        .await?;
        cache.placed = Some(self.context.now());
        Ok(facts)
    }

    /// The last valid spec, with its cluster and its zones.
    async fn last_valid(
        &self,
        cache: &mut SpecCache,
        state_cache: &mut StateCache,
    ) -> Result<Option<(ProductionKafkaSpec, Cluster, Zones)>, ReconcileError> {
        let Some(accepted) = accepted_spec::resource(self.context, self.resource, cache.accepted.as_ref()).await?
        else {
            return Ok(None);
        };

        let facts = self.read_validation_facts(&accepted, cache, state_cache).await?;
        let zones = zones_of(&accepted, &facts);
        let (lenient, former_facts) = as_accepted(&accepted, facts.clone());

        match validate(&lenient, &former_facts) {
            Ok(cluster) => {
                cache.at_rest = encryption_at_rest::of_cluster(&cluster, &facts);
                accepted_spec::store(self.context, &cluster, &accepted.spec, &mut cache.accepted).await?;
                Ok(Some((accepted.spec, cluster, zones)))
            }
            Err(findings) => {
                tracing::warn!(
                    cluster = %self.key.name,
                    findings = %findings.summary(500),
                    "the last valid spec is no longer valid"
                );
                Ok(None)
            }
        }
    }
}
