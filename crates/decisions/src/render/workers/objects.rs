//! The StatefulSet of the workers, and the objects around it.

use super::group::Workers;
use super::{jmx_exporter, pod, properties};
use crate::model::listeners::ports;
use crate::render::desired_object::{DesiredObject, ObjectKind};
use crate::render::network_policies::Manager;
use crate::render::pods::workload::{WorkloadInput, WorkloadKind, WorkloadObjects};
use crate::render::settings::log4j2;
use crate::render::{disruption_budgets, network_policies};
use k8s_openapi::api::core::v1::{Service, ServicePort, ServiceSpec};
use std::collections::BTreeMap;

/// `secrets`: a text that changes with the content of the mounted Secrets. Workers read them only when they start.
pub fn objects(workers: &Workers<'_>, operator_image: &str, secrets: &str) -> WorkloadObjects {
    let group = &workers.group;
    let cluster = workers.cluster;
    let properties = properties::texts(workers);
    let secret_file = properties.secret.map(|text| (pod::SECRET_PROPERTIES.to_owned(), text));
    let mut files = BTreeMap::from([
        (pod::PROPERTIES.to_owned(), properties.public),
        (
            pod::LOGGING.to_owned(),
            log4j2::of_worker(cluster.log_format, &workers.loggers),
        ),
    ]);
    if workers.exports_metrics() {
        files.insert(jmx_exporter::FILE.to_owned(), jmx_exporter::RULES.to_owned());
    }

    let mut others = vec![
        DesiredObject::new(ObjectKind::Service, &service(workers)),
        disruption_budgets::for_pods(group.metadata(), true, group.labels.clone()),
    ];
    others.extend(network_policy(workers));

    group.objects(WorkloadInput {
        kind: match workers.manager {
            Manager::Operator { .. } => WorkloadKind::Connect,
            Manager::Mirror(_) => WorkloadKind::MirrorMaker,
        },
        has_template: workers.pods.template.is_some(),
        replicas: workers.replicas,
        template: pod::template(workers, operator_image),
        files,
        secret_files: secret_file.into_iter().collect(),
        credentials: secrets,
        others,
    })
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
