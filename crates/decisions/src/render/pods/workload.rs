//! A workload: the StatefulSet of a mirror, a backup, a restore or a group of workers, with the ConfigMap that its pods
//! read when they start. Kubernetes replaces these pods by itself whenever their template changes.

use super::affinity;
use crate::render::desired_object::{DesiredObject, ObjectKind};
use crate::render::hashes::hash_of;
use crate::render::{labels, secrets};
use k8s_openapi::api::apps::v1::{StatefulSet, StatefulSetSpec};
use k8s_openapi::api::core::v1::{PodTemplateSpec, TopologySpreadConstraint};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference};
use kube::{Resource, ResourceExt};
use productionkafka_api::PodTemplate;
use serde_json::json;
use std::collections::BTreeMap;

/// The Cluster Autoscaler removes no Kubernetes node with a pod that has an `emptyDir` which this doesn't list.
const DISPOSABLE_VOLUMES: &str = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";

/// The identity of a workload in Kubernetes.
#[derive(Clone)]
pub struct Group {
    /// Name of its objects.
    pub name: String,
    pub namespace: String,
    /// The resource with which the objects are deleted.
    pub owner: OwnerReference,
    pub labels: BTreeMap<String, String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WorkloadKind {
    Mirror,
    /// Also a restore.
    Backup,
    Connect,
    MirrorMaker,
}

/// What the objects of a workload are rendered from.
pub struct WorkloadInput<'a> {
    pub kind: WorkloadKind,
    /// The resource has a pod template, so it inherits none from the brokers.
    pub has_template: bool,
    pub replicas: i32,
    pub template: PodTemplateSpec,
    /// The content of the ConfigMap.
    pub files: BTreeMap<String, String>,
    /// The content of the Secret for settings that may have credentials. Without any file, there's no such Secret.
    pub secret_files: BTreeMap<String, String>,
    /// Changes with the certificates and passwords that the pods read only when they start.
    pub credentials: &'a str,
    pub others: Vec<DesiredObject>,
}

pub struct WorkloadObjects {
    pub group: Group,
    pub kind: WorkloadKind,
    pub has_template: bool,
    pub replicas: i32,
    /// The annotation of pods that are up to date.
    pub revision: String,
    pub credentials: String,
    /// It fits only the pod template of `stateful_set`.
    pub settings: DesiredObject,
    /// So does this Secret.
    pub secret_settings: Option<DesiredObject>,
    /// Service, disruption budget and network policy. They fit any pod template.
    pub others: Vec<DesiredObject>,
    pub stateful_set: DesiredObject,
}

impl Group {
    pub fn owned_by<K: Resource<DynamicType = ()>>(
        resource: &K,
        name: String,
        labels: BTreeMap<String, String>,
    ) -> Self {
        Self {
            name,
            namespace: resource.namespace().unwrap_or_default(),
            owner: labels::owner(&K::kind(&()), &resource.name_any(), &resource.uid().unwrap_or_default()),
            labels,
        }
    }

    pub fn pod(&self, number: i32) -> String {
        format!("{}-{number}", self.name)
    }

    /// The DNS name of a worker's pod.
    pub fn host(&self, pod: &str) -> String {
        format!("{pod}.{}.{}.svc", self.name, self.namespace)
    }

    /// Name of the Secret with the CA and the certificate of the workers' REST API.
    pub fn tls_secret(&self) -> String {
        format!("{}-rest-tls", self.name)
    }

    /// Name of the Secret with the certificate with which the pods of a backup or restore log in to Kafka.
    pub fn client_secret(&self) -> String {
        format!("{}-kafka-tls", self.name)
    }

    /// Name of the Secret with the settings that a user has written for workers.
    pub fn settings_secret(&self) -> String {
        format!("{}-worker-config", self.name)
    }

    pub fn metadata(&self) -> ObjectMeta {
        ObjectMeta {
            owner_references: Some(vec![self.owner.clone()]),
            ..labels::plain(&self.namespace, &self.name, self.labels.clone())
        }
    }

    /// The user's constraints, and a preference for different zones and Kubernetes nodes.
    pub fn spread(&self, given: Option<&PodTemplate>) -> Vec<TopologySpreadConstraint> {
        let templates = given.iter();
        let mut constraints: Vec<_> = templates
            .flat_map(|template| template.topology_spread_constraints.clone())
            .collect();

        for key in [affinity::ZONE, affinity::HOSTNAME] {
            if constraints.iter().all(|given| given.topology_key != key) {
                constraints.push(affinity::spread_over(key, labels::matching(self.labels.clone())));
            }
        }

        for constraint in &mut constraints {
            constraint
                .label_selector
                .get_or_insert_with(|| labels::matching(self.labels.clone()));
        }

        constraints
    }

    pub fn objects(&self, input: WorkloadInput<'_>) -> WorkloadObjects {
        let mut template = input.template;
        let scratch = scratch_volumes(&template);
        let files: BTreeMap<_, _> = input.files.iter().chain(&input.secret_files).collect();
        let revision = hash_of(json!([template, files, input.credentials]).to_string().as_bytes());

        let metadata = template.metadata.get_or_insert_default();
        let annotations = metadata.annotations.get_or_insert_default();
        annotations.insert(labels::REVISION.into(), revision.clone());
        annotations.insert(labels::CERTIFICATE.into(), input.credentials.to_owned());
        if !scratch.is_empty() {
            annotations.insert(DISPOSABLE_VOLUMES.into(), scratch.join(","));
        }

        // One pod that isn't ready must not keep the others from starting. Updates still go one by one. A mirror has
        // only one pod, and the policy of an existing StatefulSet can't be changed.
        let policy = (input.kind != WorkloadKind::Mirror).then(|| "Parallel".to_owned());
        let set = StatefulSet {
            metadata: self.metadata(),
            spec: Some(StatefulSetSpec {
                replicas: Some(input.replicas),
                service_name: Some(self.name.clone()),
                selector: labels::matching(self.labels.clone()),
                pod_management_policy: policy,
                template,
                revision_history_limit: Some(1),
                ..StatefulSetSpec::default()
            }),
            status: None,
        };

        let secret_settings = (!input.secret_files.is_empty()).then(|| {
            let files = input.secret_files.into_iter();
            self.secret(
                &self.settings_secret(),
                files.map(|(key, text)| (key, text.into_bytes())),
            )
        });

        WorkloadObjects {
            group: self.clone(),
            kind: input.kind,
            has_template: input.has_template,
            replicas: input.replicas,
            revision,
            credentials: input.credentials.to_owned(),
            settings: DesiredObject::config_map(self.metadata(), input.files),
            secret_settings,
            others: input.others,
            stateful_set: DesiredObject::new(ObjectKind::StatefulSet, &set),
        }
    }

    pub fn secret(&self, name: &str, files: impl IntoIterator<Item = (String, Vec<u8>)>) -> DesiredObject {
        let metadata = ObjectMeta {
            name: Some(name.to_owned()),
            ..self.metadata()
        };
        secrets::secret_with(metadata, &BTreeMap::new(), files.into_iter().collect())
    }
}

/// The names of the `emptyDir` volumes. All state of these pods is in Kafka or in a bucket.
fn scratch_volumes(template: &PodTemplateSpec) -> Vec<String> {
    let volumes = template.spec.iter().flat_map(|spec| spec.volumes.iter().flatten());
    volumes
        .filter(|volume| volume.empty_dir.is_some())
        .map(|volume| volume.name.clone())
        .collect()
}
