//! Turns a user's resource into a `Cluster` that can exist. Reports all findings at once, each with the path of its
//! field and what to do. What follows validation can't fail. The module must not do any I/O: what it needs to know
//! about Kubernetes and Kafka is passed in as `ValidationFacts`.

mod annotations;
mod availability;
pub mod backup;
mod capacity;
pub mod changes;
pub mod facts;
pub mod findings;
mod later_rules;
pub mod listeners;
pub mod literal_secrets;
pub(crate) mod maintenance;
pub mod metadata;
mod names;
mod pools;
pub mod security;
mod tiered_storage;
pub mod workers;

mod disks;
pub mod pods;
mod settings;
#[cfg(test)]
mod tests;

use super::workload::{BrokerLimits, Workload};
use super::{ClientListener, Cluster, ClusterNames, KafkaVersion, MaintenancePolicy, Pool, UpgradePolicy};
use crate::model::version::default_image;
pub use annotations::{throttle, without_invalid_requests};
pub use availability::empty_zones;
use facts::{Subject, ValidationFacts};
use findings::Findings;
use kube::ResourceExt;
pub use names::kubernetes_names::is_dns_label;
pub use pods::image::is_reference;
use productionkafka_api::ProductionKafka;
use std::collections::BTreeMap;
pub use tiered_storage::warnings;

/// Returns the validated cluster, or everything that is wrong with the resource.
pub fn validate(resource: &ProductionKafka, facts: &ValidationFacts) -> Result<Cluster, Findings> {
    let mut findings = Findings::default();
    let spec = &resource.spec;

    let version = checked_kafka_version(resource, &mut findings);
    let upgrade = changes::upgrade::check(&spec.upgrade, version, facts, &mut findings);
    let maintenance = maintenance::check(spec, facts, &mut findings);
    names::check(resource, &mut findings);
    annotations::check(resource, &mut findings);

    let pools = pools::check(spec, facts, &mut findings);
    disks::encryption_at_rest::check(spec, facts, &mut findings);
    availability::check(spec, facts, &mut findings);

    let security = security::check(&spec.security, &spec.listeners, &mut findings);
    let listeners = listeners::check(&spec.listeners, facts, &mut findings);
    security::exceptions::check(spec, facts, &mut findings);
    listeners::peers(&spec.monitoring.allowed_peers, "spec.monitoring", &mut findings);
    metadata::of_object(&spec.services, "spec.services", &mut findings);

    pods::sysctls::check(&spec.tuning.os, facts, &mut findings);
    let mut config = settings::broker_config::check(spec, &pools, &mut findings);
    settings::buffers::check(&pools, &config, &mut findings);
    tiered_storage::check(spec, facts, &mut findings);
    tiered_storage::add_defaults(spec, &mut config);

    security::teams::check(resource, &mut findings);
    settings::logging::check(&spec.logging, &mut findings);
    let (workload, broker_limits) = capacity::check(spec, &mut findings);
    let jvm_options = settings::jvm::check(&spec.tuning.jvm.options, &mut findings);

    let object_names = cluster_names(resource, facts);
    names::aliases::check(spec, &object_names, &mut findings);
    pools::node_ids::check(&object_names, &pools, &maintenance, facts, &mut findings);
    changes::check(&pools, &object_names, facts, &mut findings);
    changes::restored::check(&pools, &object_names, facts, &mut findings);
    changes::removed_retention::check(spec, facts, &mut findings);
    if facts.subject == Subject::Resource {
        later_rules::check(spec, version, &mut findings);
    }

    let (Some(version), Some(security), Some(upgrade)) = (version, security, upgrade) else {
        return Err(findings);
    };
    if !findings.0.is_empty() {
        return Err(findings);
    }

    Ok(cluster_from_parts(
        resource,
        facts,
        Parts {
            version,
            upgrade,
            maintenance,
            security,
            pools,
            listeners,
            config,
            jvm_options,
            workload,
            broker_limits,
        },
    ))
}

struct Parts {
    version: KafkaVersion,
    upgrade: UpgradePolicy,
    maintenance: MaintenancePolicy,
    security: super::SecuritySettings,
    pools: Vec<Pool>,
    listeners: Vec<ClientListener>,
    config: BTreeMap<String, String>,
    jvm_options: Vec<String>,
    workload: Option<Workload>,
    broker_limits: BrokerLimits,
}

fn cluster_from_parts(resource: &ProductionKafka, facts: &ValidationFacts, parts: Parts) -> Cluster {
    let spec = &resource.spec;
    let image = spec.image.clone().unwrap_or_else(|| default_image(parts.version));

    Cluster {
        names: cluster_names(resource, facts),
        uid: resource.uid().unwrap_or_default(),
        generation: resource.metadata.generation.unwrap_or_default(),
        version: parts.version,
        upgrade: parts.upgrade,
        maintenance: parts.maintenance,
        image,
        pools: parts.pools,
        replication_factor: spec.high_availability.replication_factor,
        min_in_sync_replicas: spec.high_availability.min_in_sync_replicas,
        topology_key: spec
            .high_availability
            .rack
            .as_ref()
            .map(|rack| rack.topology_key.clone()),
        security: parts.security,
        listeners: parts.listeners,
        bootstrap_aliases: spec.bootstrap_aliases.clone(),
        alternative_names: spec
            .listeners
            .iter()
            .flat_map(|listener| listener.alternative_names.clone())
            .collect(),
        service_metadata: spec.services.clone(),
        default_user_quotas: spec.default_user_quotas.clone(),
        teams: spec.teams.clone(),
        profile: spec.tuning.profile,
        partitioner: spec.tuning.partitioner,
        config: parts.config,
        jvm_options: parts.jvm_options,
        log_levels: spec.logging.loggers.clone(),
        log_format: spec.logging.format.unwrap_or_default(),
        jmx_exporter: spec.monitoring.jmx_exporter,
        probe: spec.monitoring.probe,
        metrics_peers: spec.monitoring.allowed_peers.clone(),
        sysctls: spec.tuning.os.sysctls.clone(),
        least_map_count: spec.tuning.os.require_max_map_count,
        workload: parts.workload,
        broker_limits: parts.broker_limits,
        rebalance: spec.capacity.rebalance.unwrap_or_default(),
        protects_disks: spec.capacity.protect_disks.unwrap_or(true),
        tiered_storage: spec.tiered_storage.clone(),
        thresholds: spec.monitoring.thresholds.clone(),
        timing: facts.timing,
    }
}

fn cluster_names(resource: &ProductionKafka, facts: &ValidationFacts) -> ClusterNames {
    ClusterNames {
        cluster: resource.name_any(),
        namespace: resource.namespace().unwrap_or_default(),
        domain: facts.cluster_domain.clone(),
    }
}

fn checked_kafka_version(resource: &ProductionKafka, findings: &mut Findings) -> Option<KafkaVersion> {
    let text = &resource.spec.version;
    let newer = KafkaVersion::newer_patch(text);
    let mut version = KafkaVersion::parse(text);
    if version.is_none() && resource.spec.image.is_some() {
        version = newer;
    }

    if version.is_none() {
        let known = KafkaVersion::known();
        let image = if newer.is_some() {
            format!(", or name the image of Kafka {text} in spec.image")
        } else {
            String::new()
        };
        findings.add(
            "spec.version",
            format!("this operator doesn't know Kafka {text}: choose one of {known}{image}"),
        );
    }
    version
}
