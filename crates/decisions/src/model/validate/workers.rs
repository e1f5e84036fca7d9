//! Validates Connect workers and their connectors, as far as that is possible without their plugins.

use super::facts::ValidationFacts;
use super::findings::Findings;
use super::pods::pod_template::Workload;
use super::pods::{image, objects, pod_template};
use super::settings::{jvm, logging};
use crate::model::connect::SecretReference;
use crate::model::settings::properties::Key;
use crate::model::{KafkaVersion, quantities};
use productionkafka_api::{KafkaConnectSpec, KafkaConnectorSpec, PodTemplate, TrustedCertificates, WorkerPods};
use std::collections::BTreeMap;

/// A worker with less memory than this, in MiB, doesn't start.
const LEAST_MEMORY: u64 = 512;

/// Beginnings of the settings that define the group, its REST API, its plugins and what connectors may do.
const OWN_SETTINGS: [&str; 11] = [
    "admin.listeners",
    "config.providers",
    "config.storage.topic",
    "connector.client.config.override.",
    "group.id",
    "listeners",
    "offset.storage.topic",
    "plugin.path",
    "rest.advertised.",
    "rest.extension.",
    "status.storage.topic",
];
/// Beginnings of the settings with which a worker and its clients log in.
const LOGIN_SETTINGS: [&str; 4] = ["bootstrap.", "sasl.", "security.", "ssl."];

/// Settings of a connector that have a field.
const FIELDS: [(&str, &str); 3] = [
    ("connector.class", "spec.class"),
    ("name", "metadata.name"),
    ("tasks.max", "spec.tasks"),
];

/// The Secrets that the pod template mounts.
pub fn template_secrets(template: Option<&PodTemplate>) -> impl Iterator<Item = &String> {
    let volumes = template.into_iter().flat_map(|template| &template.volumes);
    volumes.filter_map(|volume| Some(&volume.secret.as_ref()?.secret_name))
}

/// `path`: the field that has the version and the pods. Of `facts`, only the Secrets count.
pub fn pods(version: &str, pods: &WorkerPods, path: &str, facts: &ValidationFacts) -> Findings {
    pods_with_secrets(version, pods, path, facts, &[])
}

/// `secrets`: those from which variables may come.
fn pods_with_secrets(
    version: &str,
    pods: &WorkerPods,
    path: &str,
    facts: &ValidationFacts,
    secrets: &[String],
) -> Findings {
    let mut findings = Findings::default();
    let is_newer_patch_with_image = pods.image.is_some() && KafkaVersion::newer_patch(version).is_some();
    if KafkaVersion::parse(version).is_none() && !is_newer_patch_with_image {
        let known = KafkaVersion::known();
        findings.add(
            format!("{path}.version"),
            format!("this operator doesn't know Kafka {version}: choose one of {known}"),
        );
    }

    image::check_at(pods.image.as_deref(), &format!("{path}.image"), &mut findings);
    jvm::of_workers(&pods.jvm.options, &format!("{path}.jvm"), &mut findings);

    if let Some(resources) = &pods.resources {
        let limit = resources.limits.get("memory").and_then(quantities::bytes);
        if limit.is_none_or(|bytes| bytes < LEAST_MEMORY << 20) {
            findings.add(
                format!("{path}.resources.limits.memory"),
                format!("a worker needs a limit of at least {LEAST_MEMORY}Mi"),
            );
        }
    }

    if let Some(template) = &pods.template {
        pod_template::check_for(
            Workload::Workers(secrets),
            template,
            &format!("{path}.template"),
            facts,
            &mut findings,
        );
        for mount in template
            .volume_mounts
            .iter()
            .filter(|mount| mount.mount_path.starts_with("/etc/connect"))
        {
            let at = format!("{path}.template.volumeMounts[{}]", mount.mount_path);
            findings.add(
                at,
                "would hide files of the worker: choose another directory, for example below /mnt",
            );
        }
    }

    findings
}

pub fn connect(spec: &KafkaConnectSpec, facts: &ValidationFacts) -> Findings {
    let mut findings = pods_with_secrets(&spec.version, &spec.pods, "spec", facts, &spec.secrets);

    for plugin in &spec.plugins {
        image::check_at(
            plugin.image.as_deref(),
            &format!("spec.plugins[{}].image", plugin.name),
            &mut findings,
        );
    }

    for name in &spec.secrets {
        mounted_secret(name, "spec.secrets", facts, &mut findings);
    }
    for trusted in &spec.trusted_certificates {
        let TrustedCertificates { secret_name, key } = trusted;
        let path = format!("spec.trustedCertificates[{secret_name}]");
        mounted_secret(secret_name, &path, facts, &mut findings);

        let keys = facts.secrets.as_ref().and_then(|secrets| secrets.get(secret_name));
        if keys.is_some_and(|keys| !keys.contains(key)) {
            findings.add(path, format!("Secret {secret_name} has no key {key}: add it"));
        }
    }
    findings.0.extend(egress(spec).0);

    for key in spec.config.keys() {
        let path = format!("spec.config[{}]", key.escape_debug());
        if let Err(invalid) = Key::parse(key) {
            findings.add(path, invalid.message());
        } else if is_own(key) {
            findings.add(path, "is set by the operator: remove it");
        }
    }
    for name in spec.loggers.keys() {
        logging::check_name(name, format!("spec.loggers[{name}]"), &mut findings);
    }

    check_secret_references(&spec.config, spec, facts, &mut findings);
    findings
}

pub fn egress(spec: &KafkaConnectSpec) -> Findings {
    let mut findings = Findings::default();
    objects::selectors(&spec.egress, "spec.egress", &mut findings);
    findings
}

pub(super) fn mounted_secret(name: &str, path: &str, facts: &ValidationFacts, findings: &mut Findings) {
    if facts.own_secrets.contains(name) {
        findings.add(
            path,
            format!("Secret {name} has keys of the operator or of Kubernetes: name another one"),
        );
    } else if facts
        .secrets
        .as_ref()
        .is_some_and(|secrets| !secrets.contains_key(name))
    {
        findings.wait(
            path,
            format!("Secret {name} doesn't exist in this namespace: create it"),
        );
    }
}

fn is_own(key: &str) -> bool {
    let of_client = ["producer.", "consumer.", "admin."]
        .iter()
        .find_map(|client| key.strip_prefix(client));
    OWN_SETTINGS.iter().any(|prefix| key.starts_with(prefix))
        || LOGIN_SETTINGS
            .iter()
            .any(|prefix| of_client.unwrap_or(key).starts_with(prefix))
}

pub fn connector(spec: &KafkaConnectorSpec, connect: &KafkaConnectSpec, facts: &ValidationFacts) -> Findings {
    let mut findings = Findings::default();
    for (key, field) in FIELDS.iter().filter(|(key, _)| spec.config.contains_key(*key)) {
        findings.add(
            format!("spec.config[{key}]"),
            format!("comes from {field}: remove it here"),
        );
    }

    for (key, _) in spec
        .config
        .iter()
        .filter(|(key, value)| key.contains("config.providers") && !value.is_empty())
    {
        findings.add(
            format!("spec.config[{key}]"),
            "could read any file of a worker: use ${secret:NAME:KEY} instead",
        );
    }

    check_secret_references(&spec.config, connect, facts, &mut findings);
    findings
}

fn check_secret_references(
    config: &BTreeMap<String, String>,
    connect: &KafkaConnectSpec,
    facts: &ValidationFacts,
    findings: &mut Findings,
) {
    for (setting, value) in config {
        let path = || format!("spec.config[{setting}]");

        // Workers would pass these on as text.
        let names_other_provider = ["${file:", "${directory:", "${dir:", "${env:", "${secrets:"]
            .iter()
            .any(|provider| value.contains(provider));
        if names_other_provider {
            findings.add(
                path(),
                "names a config provider that the workers don't have: use ${secret:NAME:KEY}",
            );
        }

        for reference in SecretReference::all(value) {
            let Some(SecretReference { secret, key }) = reference else {
                findings.add(
                    path(),
                    "has an incomplete reference to a Secret: write ${secret:NAME:KEY}",
                );
                continue;
            };

            let keys = facts.secrets.as_ref().and_then(|secrets| secrets.get(secret));
            if !connect.secrets.iter().any(|listed| listed == secret) {
                findings.add(
                    path(),
                    format!("Secret {secret} isn't in spec.secrets of the KafkaConnect: add it there"),
                );
            } else if keys.is_none() {
                findings.wait(
                    path(),
                    format!("the workers don't have Secret {secret}: see the status of the KafkaConnect"),
                );
            } else if keys.is_some_and(|keys| !keys.contains(key)) {
                findings.add(path(), format!("Secret {secret} has no key {key}: add it"));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_key_of_workers_cannot_hide_one_of_the_operator() {
        for (key, is_valid) in [
            ("x\nlisteners", false),
            (" listeners", false),
            ("offset.flush.interval.ms:1", false),
            ("listeners", false),
            ("offset.flush.interval.ms", true),
        ] {
            let spec = productionkafka_api::json::typed(&json!({"cluster": "orders", "config": {key: "1"}})).unwrap();
            let findings = connect(&spec, &ValidationFacts::default());
            assert_eq!(findings.0.is_empty(), is_valid, "{key:?}");
        }
    }
}
