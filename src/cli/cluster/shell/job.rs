//! The Job of a shell. Its pod has the image and the scheduling of a Kafka node, which the namespace accepts.

use crate::cli::cluster::selected::SelectedCluster;
use k8s_openapi::api::core::v1::{Container, PodSpec};
use productionkafka_api::PodTemplate;
use productionkafka_decisions::render::labels::{ISTIO_SIDECAR, LINKERD_SIDECAR, POOL};
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub const LABEL: &str = "productionkafka.dev/shell";

pub fn new_name(cluster: &SelectedCluster) -> Result<String, String> {
    let mut random = [0; 4];
    aws_lc_rs::rand::fill(&mut random).map_err(|_| "the system has no random numbers")?;
    Ok(format!("{}-shell-{:08x}", cluster.key.name, u32::from_be_bytes(random)))
}

/// The node that a shell's pod is modelled on.
pub struct Model<'a> {
    pub pod: &'a PodSpec,
    pub kafka: &'a Container,
    template: &'a PodTemplate,
}

/// What one kind of shell has beyond Kafka's tools.
#[derive(Default)]
pub struct Additions {
    pub labels: BTreeMap<String, String>,
    pub variables: Vec<Value>,
    pub volumes: Vec<Value>,
    pub mounts: Vec<Value>,
    pub affinity: Option<Value>,
}

impl<'a> Model<'a> {
    pub fn of(cluster: &'a SelectedCluster, labels: &BTreeMap<String, String>, pod: &'a PodSpec) -> Option<Self> {
        let mut pools = cluster.resource.spec.node_pools.iter();
        Some(Self {
            pod,
            kafka: pod.containers.iter().find(|container| container.name == "kafka")?,
            template: &pools.find(|pool| Some(&pool.name) == labels.get(POOL))?.template,
        })
    }

    pub fn job(&self, name: &str, minutes: u32, mut additions: Additions) -> Value {
        let seconds = minutes * 60;

        let mut labels = self.template.labels.clone();
        let mut annotations = self.template.annotations.clone();
        labels.extend(additions.labels);
        labels.extend([(LABEL.into(), name.into()), (ISTIO_SIDECAR.into(), "false".into())]);
        annotations.insert(LINKERD_SIDECAR.into(), "disabled".into());

        additions.variables.extend([
            json!({"name": "KAFKA_HEAP_OPTS", "value": "-Xmx256m"}),
            json!({"name": "LOG_DIR", "value": "/tmp"}),
            json!({"name": "HOME", "value": "/tmp"}),
        ]);
        additions.mounts.push(json!({"name": "tmp", "mountPath": "/tmp"}));
        additions
            .volumes
            .push(json!({"name": "tmp", "emptyDir": {"sizeLimit": "1Gi"}}));

        // GKE Autopilot rejects a pod with a required anti-affinity and less CPU.
        let cpu = if additions.affinity.is_some() { "500m" } else { "50m" };
        let container = json!({
            "name": "tools", "image": self.kafka.image, "command": ["sleep", seconds.to_string()], "workingDir": "/tmp",
            "env": additions.variables,
            "resources": {
                // The limit for local storage covers `/tmp` and the logs.
                "requests": {"cpu": cpu, "memory": "256Mi", "ephemeral-storage": "256Mi"},
                "limits": {"cpu": "2", "memory": "768Mi", "ephemeral-storage": "1280Mi"},
            },
            "securityContext": self.kafka.security_context,
            "volumeMounts": additions.mounts,
        });

        let pod = json!({
            "restartPolicy": "Never",
            "terminationGracePeriodSeconds": 1,
            "automountServiceAccountToken": false,
            "enableServiceLinks": false,
            "securityContext": self.pod.security_context,
            "imagePullSecrets": self.pod.image_pull_secrets,
            "tolerations": self.pod.tolerations,
            "nodeSelector": self.template.node_selector,
            "affinity": additions.affinity,
            "containers": [container],
            "volumes": additions.volumes,
        });

        json!({
            "metadata": {"name": name, "labels": {LABEL: name}},
            "spec": {
                "backoffLimit": 0, "activeDeadlineSeconds": seconds, "ttlSecondsAfterFinished": 0,
                "template": {"metadata": {"labels": labels, "annotations": annotations}, "spec": pod},
            },
        })
    }
}
