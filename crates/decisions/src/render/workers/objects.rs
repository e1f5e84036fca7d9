//! The StatefulSet of the workers, and the objects around it.

use super::group::Workers;
use super::{jmx_exporter, pod, properties};
use crate::model::listeners::ports;
use crate::render::desired_object::{DesiredObject, ObjectKind};
use crate::render::hashes::hash_of;
use crate::render::settings::log4j2;
use crate::render::{disruption_budgets, labels, network_policies};
use k8s_openapi::api::core::v1::{ConfigMap, Service, ServicePort, ServiceSpec};
use serde_json::json;
use std::collections::BTreeMap;

pub struct WorkerObjects {
    /// They must be in place before the pods.
    pub prerequisites: Vec<DesiredObject>,
    pub stateful_set: DesiredObject,
    /// The annotation of pods that are up to date.
    pub revision: String,
}

/// `secrets`: a text that changes with the content of the mounted Secrets. Workers read them only when they start.
pub fn objects(workers: &Workers<'_>, operator_image: &str, secrets: &str) -> WorkerObjects {
    let group = &workers.group;
    let cluster = workers.cluster;
    let mut files = BTreeMap::from([
        (pod::PROPERTIES.to_owned(), properties::text(workers)),
        (
            pod::LOGGING.to_owned(),
            log4j2::of_worker(cluster.log_format, &workers.loggers),
        ),
    ]);
    if workers.exports_metrics() {
        files.insert(jmx_exporter::FILE.to_owned(), jmx_exporter::RULES.to_owned());
    }

    let mut template = pod::template(workers, operator_image);
    let revision = hash_of(json!([template, files, secrets]).to_string().as_bytes());
    let annotations = template
        .metadata
        .get_or_insert_default()
        .annotations
        .get_or_insert_default();
    annotations.insert(labels::REVISION.into(), revision.clone());

    let config = ConfigMap {
        metadata: group.metadata(),
        data: Some(files),
        ..ConfigMap::default()
    };
    let mut prerequisites = vec![
        DesiredObject::new(ObjectKind::ConfigMap, &group.name, &config),
        DesiredObject::new(ObjectKind::Service, &group.name, &service(workers)),
        disruption_budgets::for_pods(group.metadata(), true, group.labels.clone()),
    ];
    prerequisites.extend(network_policy(workers));

    WorkerObjects {
        prerequisites,
        stateful_set: group.stateful_set(workers.replicas, template),
        revision,
    }
}

/// `None` if the cluster has no NetworkPolicies.
pub fn network_policy(workers: &Workers<'_>) -> Option<DesiredObject> {
    let cluster = workers.cluster;
    let policy = || network_policies::workers(cluster, workers.group.metadata(), &workers.manager, &workers.egress);
    cluster.security.network_policy.then(policy)
}

fn service(workers: &Workers<'_>) -> Service {
    Service {
        metadata: workers.group.metadata(),
        spec: Some(ServiceSpec {
            cluster_ip: Some("None".into()),
            // A worker can lead the group before its pod is ready.
            publish_not_ready_addresses: Some(true),
            selector: Some(workers.group.labels.clone()),
            ports: Some(vec![ServicePort {
                name: Some("https".into()),
                port: ports::CONNECT,
                protocol: Some("TCP".into()),
                ..ServicePort::default()
            }]),
            ..ServiceSpec::default()
        }),
        status: None,
    }
}
