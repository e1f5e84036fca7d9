//! Checks `spec.tieredStorage`, as far as that is possible without the plugin.

mod edits;
mod paths;
mod plugin;
mod settings;
#[cfg(test)]
mod tests;
mod warnings;

use super::facts::ValidationFacts;
use super::findings::Findings;
use super::pods::{image, objects};
use super::workers;
use crate::model::connect::SecretReference;
use crate::model::tiered_storage::{CA_KEY, VOLUME_PREFIX};
use paths::{PATH, setting_path};
use productionkafka_api::ProductionKafkaSpec;
use std::collections::BTreeMap;
pub use warnings::warnings;

pub fn check(spec: &ProductionKafkaSpec, facts: &ValidationFacts, findings: &mut Findings) {
    let Some(storage) = &spec.tiered_storage else {
        return edits::check_removal(facts, findings);
    };

    edits::check_location(storage, facts, findings);
    settings::check_cache(storage, findings);

    if !spec.monitoring.jmx_exporter {
        findings.add(
            "spec.monitoring.jmxExporter",
            "is needed with tieredStorage, because only the brokers' metrics show failed uploads: set it to true",
        );
    }

    image::check_at(
        storage.plugin.image.as_deref(),
        &format!("{PATH}.plugin.image"),
        findings,
    );
    objects::selectors(&storage.egress, &format!("{PATH}.egress"), findings);
    for name in &storage.secrets {
        workers::mounted_secret(name, &format!("{PATH}.secrets"), facts, findings);
    }
    if let Some(name) = &storage.ca_secret_name {
        check_ca(name, facts, findings);
    }

    for (key, value) in &storage.config {
        let path = setting_path(key);
        if let Some(problem) = settings::syntax_problem(key, value) {
            findings.add(&path, problem);
        }
        for reference in SecretReference::all(value) {
            if let Some(problem) = settings::reference_problem(reference, storage, facts) {
                findings.add(&path, problem);
            }
        }
    }

    for pool in &spec.node_pools {
        for volume in pool
            .template
            .volumes
            .iter()
            .filter(|volume| volume.name.starts_with(VOLUME_PREFIX))
        {
            findings.add(
                format!("spec.nodePools[{}].template.volumes[{}]", pool.name, volume.name),
                "has a name that the operator uses with tieredStorage: choose another",
            );
        }
    }
}

/// After Kafka's default of 500 ms, a read from the bucket ends with neither records nor an error.
pub fn add_defaults(spec: &ProductionKafkaSpec, config: &mut BTreeMap<String, String>) {
    if spec.tiered_storage.is_some() {
        config
            .entry("remote.fetch.max.wait.ms".to_owned())
            .or_insert_with(|| "5000".to_owned());
    }
}

fn check_ca(name: &str, facts: &ValidationFacts, findings: &mut Findings) {
    let path = format!("{PATH}.caSecretName");
    workers::mounted_secret(name, &path, facts, findings);

    let Some(keys) = facts.secrets.as_ref().and_then(|secrets| secrets.get(name)) else {
        return;
    };
    if !keys.contains(CA_KEY) {
        findings.add(
            path,
            format!("Secret {name} has no key {CA_KEY}: add the bucket's CA as PEM"),
        );
    } else if let Some(problem) = facts.unusable.get(name) {
        findings.add(
            path,
            format!("{CA_KEY} of Secret {name} is unusable ({problem}): write the bucket's CA as PEM"),
        );
    }
}

/// The rules for tiered storage among [`super::later_rules`].
pub(super) fn check_later_rules(spec: &ProductionKafkaSpec, findings: &mut Findings) {
    let Some(storage) = &spec.tiered_storage else { return };

    for name in storage.secrets.iter().filter(|name| spec.security.tls.has_ca_in(name)) {
        findings.add(
            format!("{PATH}.secrets"),
            format!("Secret {name} has the key of a CA of this cluster: name another one"),
        );
    }
    for (key, value) in &storage.config {
        if let Some(problem) = settings::danger(key, value) {
            findings.add(setting_path(key), problem);
        }
    }
    plugin::check(storage, findings);
}
