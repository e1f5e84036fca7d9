//! Pods beside Kafka: ACL Jobs, mirrors, backups and Connect workers. They use the pod template of the brokers, which
//! meets the requirements of the namespace and its Kubernetes nodes.

use super::environment::variable;
use super::{containers, file_paths, pod_additions, security_context};
use crate::model::{Cluster, ClusterState, quantities};
use crate::render::labels::{ISTIO_SIDECAR, LINKERD_SIDECAR};
use crate::render::volumes;
use k8s_openapi::api::core::v1::{
    Affinity, ConfigMapProjection, Container, EnvVar, KeyToPath, PodSpec, ProjectedVolumeSource, ResourceRequirements,
    SecretProjection, Toleration, Volume, VolumeMount, VolumeProjection,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use productionkafka_api::{LogFormat, PodTemplate, Resources};
use std::collections::BTreeMap;

/// Where a pod finds what it reads when it starts, and the name of that volume.
pub const MOUNT: &str = "/etc/productionkafka";
const INPUT: &str = "input";
pub const SETTINGS: &str = "settings.json";
/// The key of that ConfigMap with the spec that the settings come from.
pub const APPLIED_SPEC: &str = "spec.json";

/// Any user id works: these pods write only to their own volumes.
const USER: i64 = 10_001;

/// Taints of a Kubernetes node that is lost, and the seconds after which the pod leaves it. Kubernetes' default is 300.
const LOST_NODE_TAINTS: [&str; 2] = ["node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"];
const TOLERATION_SECONDS: i64 = 30;

/// The template of pods that have none of their own: the last one with which a broker has run. A mistake in the
/// brokers' pool must not stop a backup, or keep ACLs from being revoked.
pub fn inherited(cluster: &Cluster, state: &ClusterState) -> PodTemplate {
    let proven = state.observed.broker_template.clone();
    proven.unwrap_or_else(|| of_spec(cluster))
}

/// What the pods inherit once a broker runs with the spec.
pub fn of_spec(cluster: &Cluster) -> PodTemplate {
    let brokers = cluster.pools.iter().find(|pool| pool.roles.broker && pool.replicas > 0);
    brokers.map_or_default(|pool| inheritable(&pool.template))
}

/// The metadata and the scheduling, without the rules that relate brokers to other pods.
pub fn inheritable(template: &PodTemplate) -> PodTemplate {
    PodTemplate {
        labels: template.labels.clone(),
        annotations: template.annotations.clone(),
        node_selector: template.node_selector.clone(),
        tolerations: template.tolerations.clone(),
        affinity: node_affinity(template.affinity.clone()),
        priority_class_name: template.priority_class_name.clone(),
        scheduler_name: template.scheduler_name.clone(),
        image_pull_secrets: template.image_pull_secrets.clone(),
        ..PodTemplate::default()
    }
}

fn node_affinity(affinity: Option<Affinity>) -> Option<Affinity> {
    Some(Affinity {
        node_affinity: Some(affinity?.node_affinity?),
        ..Affinity::default()
    })
}

/// Labels and annotations of the template, overridden by the operator's. Sidecars are disabled, because they would
/// keep a Job from completing.
pub fn metadata(template: PodTemplate, own: BTreeMap<String, String>) -> ObjectMeta {
    let PodTemplate {
        mut labels,
        mut annotations,
        ..
    } = template;

    labels.insert(ISTIO_SIDECAR.into(), "false".into());
    labels.extend(own);
    annotations.insert(LINKERD_SIDECAR.into(), "disabled".into());

    ObjectMeta {
        labels: Some(labels),
        annotations: Some(annotations),
        ..ObjectMeta::default()
    }
}

pub fn spec(template: PodTemplate, cluster: &Cluster, container: Container, volumes: Vec<Volume>) -> PodSpec {
    let base = pod_additions::base_spec(&template);
    PodSpec {
        termination_grace_period_seconds: Some(10),
        security_context: Some(security_context::pod(
            cluster.security.run_as_user.unwrap_or(USER),
            &BTreeMap::new(),
        )),
        containers: vec![container],
        volumes: Some(volumes),
        affinity: node_affinity(template.affinity),
        ..base
    }
}

/// A container that runs a command of the operator's binary.
pub fn container(name: &str, image: &str, arguments: &[&str]) -> Container {
    Container {
        command: Some(containers::command(
            &[["/productionkafka"].as_slice(), arguments].concat(),
        )),
        ..containers::without_resources(name, image)
    }
}

/// The volume of a mirror or backup: the settings in its ConfigMap, and the certificate in its Secret.
pub fn settings_input(config_map: &str, secret: String) -> Volume {
    let settings = File {
        config_map: config_map.to_owned(),
        key: SETTINGS,
        path: SETTINGS.to_owned(),
    };
    input(std::iter::once(settings), secret)
}

/// A file with the value of a key in a ConfigMap.
pub struct File {
    pub config_map: String,
    pub key: &'static str,
    /// Path below [`MOUNT`].
    pub path: String,
}

/// A volume with these files, and with a certificate and its key in the folder `tls`. It's one volume, because a mount
/// point can't be created inside a read-only volume.
pub fn input(files: impl Iterator<Item = File>, secret: String) -> Volume {
    let item = |key: &str, path: String| KeyToPath {
        key: key.to_owned(),
        path,
        mode: None,
    };

    let files = files.map(|file| VolumeProjection {
        config_map: Some(ConfigMapProjection {
            name: file.config_map,
            items: Some(vec![item(file.key, file.path)]),
            optional: None,
        }),
        ..VolumeProjection::default()
    });

    let certificate = ["ca.crt", "tls.crt", "tls.key"].map(|key| item(key, format!("tls/{key}")));
    let certificate = VolumeProjection {
        secret: Some(SecretProjection {
            name: secret,
            items: Some(certificate.to_vec()),
            optional: None,
        }),
        ..VolumeProjection::default()
    };

    Volume {
        name: INPUT.into(),
        projected: Some(ProjectedVolumeSource {
            default_mode: Some(file_paths::KEY_MODE),
            sources: Some(files.chain([certificate]).collect()),
        }),
        ..Volume::default()
    }
}

/// The variable for a container that runs the operator's binary. Text is its default.
pub fn log_format(cluster: &Cluster) -> Option<EnvVar> {
    (cluster.log_format == LogFormat::Json).then(|| variable("LOG_FORMAT", "json"))
}

pub fn mount_input() -> VolumeMount {
    volumes::mount(INPUT, MOUNT, true)
}

/// Requests or limits of a container.
pub fn amounts(memory: &str, cpu: &str) -> BTreeMap<String, Quantity> {
    let all = [("memory", memory), ("cpu", cpu), ("ephemeral-storage", "16Mi")];
    all.map(|(name, amount)| (name.to_owned(), Quantity(amount.to_owned())))
        .into()
}

/// The user's tolerations, and short ones for the taints of a lost Kubernetes node that those don't cover.
pub fn tolerations(mut tolerations: Vec<Toleration>) -> Vec<Toleration> {
    for taint in LOST_NODE_TAINTS {
        if !tolerations.iter().any(|toleration| covers(toleration, taint)) {
            tolerations.push(Toleration {
                key: Some(taint.into()),
                operator: Some("Exists".into()),
                effect: Some("NoExecute".into()),
                toleration_seconds: Some(TOLERATION_SECONDS),
                value: None,
            });
        }
    }
    tolerations
}

/// Whether it tolerates the taint with this key, no value, and the effect `NoExecute`. An empty field matches
/// everything.
fn covers(toleration: &Toleration, taint: &str) -> bool {
    let fields = [
        (&toleration.key, taint),
        (&toleration.effect, "NoExecute"),
        (&toleration.value, ""),
    ];
    fields
        .into_iter()
        .all(|(field, wanted)| field.as_deref().is_none_or(|text| text.is_empty() || text == wanted))
}

/// The default requests and limits, with the user's amounts in their place. Kubernetes rejects a request above its limit,
/// so a default limit rises to the user's request. A limit without a request is also the request, as in Kubernetes.
pub fn resources(
    given: Option<&Resources>,
    mut requests: BTreeMap<String, Quantity>,
    mut limits: BTreeMap<String, Quantity>,
) -> ResourceRequirements {
    let size = |text: &String| quantities::milli(&productionkafka_api::Quantity(text.clone()));

    for (name, request) in given.iter().flat_map(|given| &given.requests) {
        if limits.get(name).is_some_and(|limit| size(&limit.0) < size(&request.0)) {
            limits.insert(name.clone(), Quantity(request.0.clone()));
        }
    }
    for (name, limit) in given.iter().flat_map(|given| &given.limits) {
        requests.insert(name.clone(), Quantity(limit.0.clone()));
        limits.insert(name.clone(), Quantity(limit.0.clone()));
    }
    for (name, request) in given.iter().flat_map(|given| &given.requests) {
        requests.insert(name.clone(), Quantity(request.0.clone()));
    }

    ResourceRequirements {
        requests: Some(requests),
        limits: Some(limits),
        claims: None,
    }
}

/// Adds what only a resource's own template gives. Init containers get the variables and mounts, too, for a proxy or a
/// private CA.
pub fn add(template: &PodTemplate, spec: &mut PodSpec) {
    for container in spec
        .containers
        .iter_mut()
        .chain(spec.init_containers.iter_mut().flatten())
    {
        for variable in pod_additions::environment(template) {
            container.env.get_or_insert_default().push(variable);
        }
        container
            .volume_mounts
            .get_or_insert_default()
            .extend(pod_additions::mounts(template));
    }

    spec.volumes
        .get_or_insert_default()
        .extend(pod_additions::volumes(template));
    spec.affinity.clone_from(&template.affinity);
    spec.host_aliases = pod_additions::non_empty(&template.host_aliases);
    spec.dns_config = pod_additions::resolver(template);
    spec.termination_grace_period_seconds = template
        .termination_grace_period_seconds
        .or(spec.termination_grace_period_seconds);
}
