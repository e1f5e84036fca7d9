//! The Job that changes Kafka's ACLs to match its documents. Its principal may alter ACLs and do nothing else. The
//! names of the Job and of its ConfigMaps contain the hash of the documents, and their content never changes.

use super::labels::{self, Component};
use super::pods::helper_pod::{self, File, MOUNT};
use super::pods::local_storage;
use super::{DesiredObject, ObjectKind};
use crate::model::{Cluster, ClusterState};
use k8s_openapi::api::batch::v1::{Job, JobSpec};
use k8s_openapi::api::core::v1::{ConfigMap, Container, PodSpec, PodTemplateSpec, ResourceRequirements};
use productionkafka_api::PodTemplate;
use std::collections::BTreeMap;

pub const CONTAINER: &str = "acl-sync";
const DOCUMENTS: &str = "acls";
/// Key of the document in its ConfigMap.
pub const DOCUMENT: &str = "acls.json";

/// The ConfigMaps and the Job for these documents. `hash` is the hash of all documents together.
pub fn acl_job(
    cluster: &Cluster,
    state: &ClusterState,
    operator_image: &str,
    hash: &str,
    documents: &[String],
) -> Vec<DesiredObject> {
    let name = cluster.names.acl_job(hash);
    let job_labels = labels::labels(&cluster.names, Component::AclSync);

    let config_maps = documents.iter().enumerate().map(|(index, text)| {
        let name = cluster.names.acl_document(hash, index);
        let object = ConfigMap {
            metadata: labels::owned(cluster, &name, job_labels.clone()),
            immutable: Some(true),
            data: Some(BTreeMap::from([(DOCUMENT.into(), text.clone())])),
            binary_data: None,
        };
        DesiredObject::new(ObjectKind::ConfigMap, &object)
    });
    let mut children: Vec<DesiredObject> = config_maps.collect();

    let names: Vec<String> = children.iter().map(|child| child.name.clone()).collect();
    let deadline = deadline(documents);
    let template = helper_pod::inherited(cluster, state);
    let bootstrap = cluster.internal_bootstrap(state).join(",");
    let container = acl_sync_container(operator_image, &bootstrap, hash, deadline);
    let job = Job {
        metadata: labels::owned(cluster, &name, job_labels.clone()),
        spec: Some(JobSpec {
            backoff_limit: Some(3),
            active_deadline_seconds: Some(deadline),
            ttl_seconds_after_finished: Some(600),
            template: PodTemplateSpec {
                metadata: Some(helper_pod::metadata(template.clone(), job_labels)),
                spec: Some(pod(template, cluster, container, &names)),
            },
            ..JobSpec::default()
        }),
        status: None,
    };
    children.push(DesiredObject::new(ObjectKind::Job, &job));

    children
}

/// Deadline in seconds: two minutes, and one more second for every 50 ACLs of about 200 bytes each. The slowest Kafka
/// observed applied 100 per second.
fn deadline(documents: &[String]) -> i64 {
    let bytes: usize = documents.iter().map(String::len).sum();
    120 + i64::try_from(bytes / 200 / 50).unwrap_or_default()
}

fn pod(template: PodTemplate, cluster: &Cluster, container: Container, config_maps: &[String]) -> PodSpec {
    let files = config_maps.iter().enumerate().map(|(index, name)| File {
        config_map: name.clone(),
        key: DOCUMENT,
        path: format!("{DOCUMENTS}/{index}.json"),
    });
    let volume = helper_pod::input(files, cluster.names.acl_sync_tls());

    let mut pod = helper_pod::spec(template, cluster, container, vec![volume]);
    pod.restart_policy = Some("Never".into());
    local_storage::cover_volumes(&mut pod, None);
    pod
}

fn acl_sync_container(image: &str, bootstrap: &str, hash: &str, deadline: i64) -> Container {
    let documents = format!("{MOUNT}/{DOCUMENTS}");
    let tls = format!("{MOUNT}/tls");
    let timeout = format!("{deadline}s");
    let arguments = [
        "acl-sync",
        "--bootstrap",
        bootstrap,
        "--acls",
        &documents,
        "--hash",
        hash,
        "--tls",
        &tls,
        "--timeout",
        &timeout,
    ];

    Container {
        resources: Some(ResourceRequirements {
            requests: Some(helper_pod::amounts("64Mi", "20m")),
            // 24 000 ACLs, with as many already in Kafka, take about 40 MiB. The CPU limit is there because some
            // namespaces require one: the Job needs only a fraction of a second of CPU time.
            limits: Some(helper_pod::amounts("128Mi", "500m")),
            claims: None,
        }),
        // The termination message is a report, which no log must replace.
        termination_message_policy: None,
        volume_mounts: Some(vec![helper_pod::mount_input()]),
        ..helper_pod::container(CONTAINER, image, &arguments)
    }
}
