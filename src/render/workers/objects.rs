//! The StatefulSet of the workers, and the objects around it.

use super::group::{STORE, Workers};
use super::{pod, properties};
use crate::api::Audit;
use crate::model::ports;
use crate::render::desired_object::{DesiredObject, ObjectKind};
use crate::render::{disruption_budgets, labels, log4j2, network_policies};
use k8s_openapi::ByteString;
use k8s_openapi::api::apps::v1::{StatefulSet, StatefulSetSpec};
use k8s_openapi::api::core::v1::{ConfigMap, Secret, Service, ServicePort, ServiceSpec};
use std::collections::BTreeMap;

/// The objects in the order in which they're applied.
pub fn objects(workers: &Workers<'_>) -> Vec<DesiredObject> {
    let files = BTreeMap::from([
        (pod::PROPERTIES.to_owned(), properties::text(workers)),
        (pod::LOGGING.to_owned(), log4j2::log4j2(Audit::Denied)),
    ]);
    let pods = stateful_set(workers, &files);
    let config = ConfigMap {
        metadata: workers.metadata(),
        data: Some(files),
        ..ConfigMap::default()
    };
    let mut all = vec![
        DesiredObject::new(ObjectKind::ConfigMap, workers.name, &config),
        DesiredObject::new(ObjectKind::Secret, workers.name, &certificate(workers)),
        DesiredObject::new(ObjectKind::Service, workers.name, &service(workers)),
        disruption_budgets::for_pods(workers.metadata(), true, workers.labels()),
    ];
    all.extend(workers.cluster.security.network_policy.then(|| {
        network_policies::workers(
            workers.cluster,
            workers.metadata(),
            workers.operator_namespace,
            &workers.egress_ports,
        )
    }));
    all.push(DesiredObject::new(ObjectKind::StatefulSet, workers.name, &pods));
    all
}

fn certificate(workers: &Workers<'_>) -> Secret {
    let certificate = workers.certificate;
    let files = [
        ("ca.crt", certificate.ca.as_bytes()),
        ("tls.crt", certificate.chain.as_bytes()),
        ("tls.key", certificate.key.expose().as_bytes()),
        (STORE, certificate.store.expose()),
    ];
    Secret {
        metadata: workers.metadata(),
        type_: Some("Opaque".into()),
        data: Some(
            files
                .map(|(key, bytes)| (key.to_owned(), ByteString(bytes.to_vec())))
                .into(),
        ),
        ..Secret::default()
    }
}

fn service(workers: &Workers<'_>) -> Service {
    Service {
        metadata: workers.metadata(),
        spec: Some(ServiceSpec {
            cluster_ip: Some("None".into()),
            // A worker can lead the group before its pod is ready.
            publish_not_ready_addresses: Some(true),
            selector: Some(workers.labels()),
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

fn stateful_set(workers: &Workers<'_>, files: &BTreeMap<String, String>) -> StatefulSet {
    let is_hibernated = workers.cluster.maintenance.hibernated;
    StatefulSet {
        metadata: workers.metadata(),
        spec: Some(StatefulSetSpec {
            replicas: Some(if is_hibernated { 0 } else { workers.replicas }),
            service_name: Some(workers.name.to_owned()),
            selector: labels::matching(workers.labels()),
            // One pod that isn't ready must not keep the others from starting. Updates still go one by one.
            pod_management_policy: Some("Parallel".into()),
            template: pod::template(workers, files),
            revision_history_limit: Some(1),
            ..StatefulSetSpec::default()
        }),
        status: None,
    }
}
