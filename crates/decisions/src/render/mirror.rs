//! The objects of a `KafkaMirror`: its settings, the pod that copies, and the NetworkPolicy of that pod.

use super::pods::helper_pod::{self, APPLIED_SPEC, MOUNT, SETTINGS};
use super::pods::local_storage;
use super::pods::workload::{Group, WorkloadInput, WorkloadKind, WorkloadObjects};
use super::{labels, network_policies, volumes};
use crate::model::{Cluster, ClusterState};
use k8s_openapi::api::core::v1::{Container, PodTemplateSpec};
use kube::ResourceExt;
use productionkafka_api::KafkaMirror;
use std::collections::{BTreeMap, BTreeSet};

/// Where the pod finds the credentials for the other cluster.
const SOURCE: &str = "/etc/source";
/// Where it finds the certificate for its workers.
pub const WORKERS: &str = "/etc/workers";
/// Seconds that the pod has to finish its transactions when it's deleted.
const GRACE_SECONDS: i64 = 30;

/// What the objects of a mirror are rendered from.
pub struct MirrorInput<'a> {
    pub mirror: &'a KafkaMirror,
    pub cluster: &'a Cluster,
    pub state: &'a ClusterState,
    pub operator_image: &'a str,
    /// What the pod reads when it starts, as JSON.
    pub settings: String,
    /// Serial number of the pod's certificate.
    pub certificate: &'a str,
    /// The Secret with the certificate for the REST API of its MirrorMaker workers.
    pub workers: Option<String>,
}

/// Name of the objects of the mirror with this name.
pub fn name_of(mirror: &str) -> String {
    format!("mirror-{mirror}")
}

/// The Secret with the pod's certificate has the group's name, too.
pub fn group(mirror: &KafkaMirror) -> Group {
    let name = mirror.name_any();
    let labels = labels::mirror_labels(&mirror.spec.cluster, &name);
    Group::owned_by(mirror, name_of(&name), labels)
}

pub fn objects(input: &MirrorInput<'_>) -> WorkloadObjects {
    let mirror = input.mirror;
    let cluster = input.cluster;
    let group = group(mirror);

    let workers = input
        .workers
        .is_some()
        .then(|| labels::mirror_maker_labels(&mirror.spec.cluster, &mirror.name_any()));
    let policy = || network_policies::mirror(cluster, group.metadata(), workers, &ports(mirror));

    group.objects(WorkloadInput {
        kind: WorkloadKind::Mirror,
        has_template: false,
        replicas: 1,
        template: mirror_pod_template(input),
        files: BTreeMap::from([
            (SETTINGS.to_owned(), input.settings.clone()),
            (
                APPLIED_SPEC.to_owned(),
                serde_json::json!(input.mirror.spec).to_string(),
            ),
        ]),
        secret_files: BTreeMap::new(),
        credentials: input.certificate,
        others: cluster.security.network_policy.then(policy).into_iter().collect(),
    })
}

/// Ports of the other cluster: those of the bootstrap servers, and of the OAuth provider.
pub(super) fn ports(mirror: &KafkaMirror) -> BTreeSet<i32> {
    let source = &mirror.spec.source;
    let port = |address: &str| address.rsplit_once(':')?.1.parse().ok();
    let brokers = source.bootstrap_servers.iter().filter_map(|address| port(address));
    let tokens = source.authentication.token_endpoint.iter().map(|url| {
        let authority = url.trim_start_matches("https://").split('/').next().unwrap_or_default();
        port(authority).unwrap_or(443)
    });

    brokers.chain(tokens).chain(source.more_ports.iter().copied()).collect()
}

fn mirror_pod_template(input: &MirrorInput<'_>) -> PodTemplateSpec {
    let mirror = input.mirror;
    let cluster = input.cluster;
    let Group { name, labels, .. } = group(mirror);
    let mut inherited = helper_pod::inherited(cluster, input.state);
    inherited.tolerations = helper_pod::tolerations(inherited.tolerations);
    let metadata = helper_pod::metadata(inherited.clone(), labels);

    let mut pod_volumes = vec![helper_pod::settings_input(&name, name.clone())];
    if let Some(secret) = &mirror.spec.source.authentication.secret_name {
        pod_volumes.push(volumes::keys("source", secret));
    }
    if let Some(secret) = &input.workers {
        pod_volumes.push(volumes::some_keys("workers", secret, &["ca.crt", "tls.crt", "tls.key"]));
    }
    let mut pod = helper_pod::spec(inherited, cluster, mirror_container(input), pod_volumes);
    pod.termination_grace_period_seconds = Some(GRACE_SECONDS);
    local_storage::cover_volumes(&mut pod, mirror.spec.resources.as_ref());

    PodTemplateSpec {
        metadata: Some(metadata),
        spec: Some(pod),
    }
}

fn mirror_container(input: &MirrorInput<'_>) -> Container {
    let settings = format!("{MOUNT}/{SETTINGS}");
    let tls = format!("{MOUNT}/tls");
    let arguments = [
        "mirror-copy",
        "--settings",
        &settings,
        "--tls",
        &tls,
        "--source",
        SOURCE,
    ];

    let mut mounts = vec![helper_pod::mount_input()];
    if input.mirror.spec.source.authentication.secret_name.is_some() {
        mounts.push(volumes::mount("source", SOURCE, true));
    }
    if input.workers.is_some() {
        mounts.push(volumes::mount("workers", WORKERS, true));
    }

    Container {
        env: helper_pod::log_format(input.cluster).map(|variable| vec![variable]),
        resources: Some(helper_pod::resources(
            input.mirror.spec.resources.as_ref(),
            helper_pod::amounts("64Mi", "50m"),
            helper_pod::amounts("256Mi", "1"),
        )),
        volume_mounts: Some(mounts),
        ..helper_pod::container("mirror", input.operator_image, &arguments)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use k8s_openapi::api::core::v1::{PodSpec, Toleration};
    use serde_json::{Value, json};

    fn pod(authentication: &Value, tolerations: Value) -> PodSpec {
        let source = json!({"bootstrapServers": ["east:9092"], "authentication": authentication});
        let spec = json!({"cluster": "orders", "source": source, "topics": [{"name": "pay"}]});
        let mirror = serde_json::from_value(json!({"metadata": {"name": "east"}, "spec": spec})).unwrap();
        let mut world = crate::test_support::objects::demo();
        world.state.observed.broker_template = None;
        let tolerations: Vec<Toleration> = serde_json::from_value(tolerations).unwrap();
        for pool in &mut world.cluster.pools {
            pool.template.tolerations.clone_from(&tolerations);
        }

        let input = MirrorInput {
            workers: None,
            mirror: &mirror,
            cluster: &world.cluster,
            state: &world.state,
            operator_image: "operator:1",
            settings: String::new(),
            certificate: "1",
        };
        mirror_pod_template(&input).spec.unwrap()
    }

    #[test]
    fn a_secret_is_only_mounted_if_the_mirror_names_one() {
        for (authentication, count) in [
            (json!({"type": "Plain", "secretName": "east"}), 2),
            (json!({"type": "None"}), 1),
        ] {
            let pod = pod(&authentication, json!([]));
            assert_eq!(pod.containers[0].volume_mounts.as_ref().unwrap().len(), count);
            assert_eq!(pod.volumes.unwrap().len(), count);
        }
    }

    #[test]
    fn the_pod_leaves_a_lost_kubernetes_node_soon_unless_the_user_tolerates_that() {
        let seconds = |given: Value| -> Vec<Option<i64>> {
            let pod = pod(&json!({"type": "None"}), given);
            assert_eq!(pod.termination_grace_period_seconds, Some(30));
            let all = pod.tolerations.unwrap();
            all.iter().map(|toleration| toleration.toleration_seconds).collect()
        };

        assert_eq!(seconds(json!([])), [Some(30), Some(30)]);
        assert_eq!(seconds(json!([{"operator": "Exists"}])), [None]);
        let other_effect = json!([{"operator": "Exists", "effect": "NoSchedule"}]);
        assert_eq!(seconds(other_effect), [None, Some(30), Some(30)]);
        let one_taint = json!([{
            "key": "node.kubernetes.io/unreachable",
            "operator": "Exists",
            "effect": "NoExecute",
            "tolerationSeconds": 5,
        }]);
        assert_eq!(seconds(one_taint), [Some(5), Some(30)]);
    }
}
