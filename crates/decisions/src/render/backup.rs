//! The objects of a `KafkaBackup` or a `KafkaRestore`: its settings, its pods, and their NetworkPolicy.

use super::pods::helper_pod::{self, APPLIED_SPEC, MOUNT, SETTINGS};
use super::pods::workload::{Group, WorkloadInput, WorkloadKind, WorkloadObjects};
use super::pods::{cloud_identity, environment, local_storage};
use super::{labels, network_policies, volumes};
use crate::model::local_storage::RESOURCE;
use crate::model::{Cluster, ClusterState};
use k8s_openapi::api::core::v1::{
    Container, EnvVar, EnvVarSource, PodSpec, PodTemplateSpec, ResourceFieldSelector, ResourceRequirements,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use kube::{Resource, ResourceExt};
use productionkafka_api::{BackupPods, ObjectStorage};
use std::collections::BTreeMap;

/// The volume with the keys for the bucket, and where it's mounted.
const KEYS: &str = "bucket-keys";
const KEYS_MOUNT: &str = "/etc/bucket-keys";
/// The volume for records that wait for their object. They take at most half of it.
const SPOOL: &str = "tmp";
const SPOOL_SIZE: &str = "2Gi";
/// That volume and the logs. It is also the request, because GKE Autopilot lowers a limit to its request.
const LOCAL_STORAGE: &str = "2304Mi";

pub struct BackupInput<'a> {
    pub group: &'a Group,
    pub cluster: &'a Cluster,
    pub state: &'a ClusterState,
    pub storage: &'a ObjectStorage,
    pub pods: &'a BackupPods,
    pub replicas: i32,
    pub operator_image: &'a str,
    /// What the pods read when they start, as JSON.
    pub settings: String,
    /// The spec of a backup, as JSON. It stays in force while a later one is rejected.
    pub spec: Option<&'a str>,
    /// Serial number of their certificate.
    pub certificate: &'a str,
}

/// `task` begins the names of the objects.
pub fn group<K: Resource<DynamicType = ()>>(resource: &K, task: &str, cluster: &str) -> Group {
    let name = resource.name_any();
    let labels = labels::backup_labels(task, &name, cluster);
    Group::owned_by(resource, format!("{task}-{name}"), labels)
}

pub fn objects(input: &BackupInput<'_>) -> WorkloadObjects {
    let group = input.group;
    let cluster = input.cluster;

    let mut files = BTreeMap::from([(SETTINGS.to_owned(), input.settings.clone())]);
    files.extend(input.spec.map(|spec| (APPLIED_SPEC.to_owned(), spec.to_owned())));
    let policy = || network_policies::backup(cluster, group.metadata(), input.storage, &input.pods.egress);

    group.objects(WorkloadInput {
        kind: WorkloadKind::Backup,
        has_template: input.pods.template.is_some(),
        replicas: input.replicas,
        template: backup_pod_template(input),
        files,
        secret_files: BTreeMap::new(),
        credentials: input.certificate,
        others: cluster.security.network_policy.then(policy).into_iter().collect(),
    })
}

/// The keys for the bucket are read again for each round, so a change of them restarts nothing.
fn backup_pod_template(input: &BackupInput<'_>) -> PodTemplateSpec {
    let group = input.group;
    let storage = input.storage;
    let given = input.pods.template.as_ref();

    let mut base = given
        .cloned()
        .unwrap_or_else(|| helper_pod::inherited(input.cluster, input.state));
    base.tolerations = helper_pod::tolerations(base.tolerations);

    let mut pod_volumes = vec![helper_pod::settings_input(&group.name, group.client_secret())];
    pod_volumes.push(volumes::scratch(SPOOL, SPOOL_SIZE));
    if let Some(secret) = &storage.secret_name {
        pod_volumes.push(volumes::keys(KEYS, secret));
    }

    let mut spec = PodSpec {
        service_account_name: storage.service_account_name.clone(),
        topology_spread_constraints: Some(group.spread(given)),
        ..helper_pod::spec(base.clone(), input.cluster, backup_container(input), pod_volumes)
    };
    if let Some(given) = given {
        helper_pod::add(given, &mut spec);
    }
    local_storage::cover_volumes(&mut spec, input.pods.resources.as_ref());

    let mut template = PodTemplateSpec {
        metadata: Some(helper_pod::metadata(base, group.labels.clone())),
        spec: Some(spec),
    };
    cloud_identity::add_label(&mut template);
    template
}

fn backup_container(input: &BackupInput<'_>) -> Container {
    let settings = format!("--settings={MOUNT}/{SETTINGS}");
    let tls = format!("--tls={MOUNT}/tls");
    let arguments = ["backup-pod", &settings, &tls, "--secret", KEYS_MOUNT];

    let mut mounts = Vec::new();
    if input.storage.secret_name.is_some() {
        mounts.push(volumes::mount(KEYS, KEYS_MOUNT, true));
    }
    mounts.push(helper_pod::mount_input());
    mounts.push(volumes::mount(SPOOL, "/tmp", false));

    let mut environment = vec![local_storage_limit()];
    environment.extend(helper_pod::log_format(input.cluster));

    Container {
        env: Some(environment),
        resources: Some(resources(input.pods)),
        volume_mounts: Some(mounts),
        ..helper_pod::container("backup", input.operator_image, &arguments)
    }
}

fn resources(pods: &BackupPods) -> ResourceRequirements {
    let amounts = |memory, cpu| {
        let mut amounts = helper_pod::amounts(memory, cpu);
        amounts.insert(RESOURCE.into(), Quantity(LOCAL_STORAGE.into()));
        amounts
    };
    helper_pod::resources(pods.resources.as_ref(), amounts("64Mi", "50m"), amounts("512Mi", "2"))
}

/// The limit that is in force. The user, a LimitRange or a webhook may have chosen a smaller one than the volume.
fn local_storage_limit() -> EnvVar {
    let limit = ResourceFieldSelector {
        resource: format!("limits.{RESOURCE}"),
        divisor: Some(Quantity("1".into())),
        container_name: None,
    };

    let source = EnvVarSource {
        resource_field_ref: Some(limit),
        ..EnvVarSource::default()
    };
    environment::variable_from("PK_LOCAL_STORAGE_BYTES", source)
}
