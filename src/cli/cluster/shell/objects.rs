//! The objects of a shell that connects to Kafka.

use super::job::{self, Additions, LABEL, Model};
use crate::cli::cluster::selected::SelectedCluster;
use k8s_openapi::api::batch::v1::Job;
use kube::{Resource as _, ResourceExt as _};
use productionkafka_api::{AuthenticationType, Listener};
use productionkafka_decisions::model::names;
use productionkafka_decisions::render::labels::{self, BROKER};
use serde_json::{Value, json};

pub struct ShellObjects<'a> {
    pub name: String,
    cluster: &'a SelectedCluster,
    listener: &'a Listener,
    model: Model<'a>,
}

impl<'a> ShellObjects<'a> {
    pub fn new(cluster: &'a SelectedCluster) -> Result<Self, String> {
        let spec = &cluster.resource.spec;
        let name = &cluster.key.name;

        let usable = spec.listeners.iter().filter(|listener| {
            listener.is_for_secrets(AuthenticationType::ScramSha512)
                || listener.is_for_secrets(AuthenticationType::Mtls)
        });
        let listener = usable.min_by_key(|listener| {
            (
                listener.exposure.kind != productionkafka_api::ExposureType::default(),
                listener.authentication.kind == AuthenticationType::Mtls,
            )
        });
        let listener = listener.ok_or_else(|| {
            format!("ProductionKafka {name} needs a listener with ScramSha512 or Mtls for a temporary user")
        })?;

        let mut brokers = cluster.pods.iter().filter(|pod| pod.labels().contains_key(BROKER));
        let model = brokers.find_map(|pod| Model::of(cluster, pod.labels(), pod.spec.as_ref()?));
        Ok(Self {
            name: job::new_name(cluster)?,
            cluster,
            listener,
            model: model.ok_or_else(|| format!("no broker of ProductionKafka {name} runs: see its status"))?,
        })
    }

    pub fn job(&self, minutes: u32) -> Value {
        let secret = names::credentials(&self.name);
        let additions = Additions {
            variables: vec![
                json!({"name": "BOOTSTRAP", "valueFrom": {"secretKeyRef": {"name": secret, "key": "bootstrap.servers"}}}),
                json!({"name": "CONFIG", "value": "/etc/kafka-credentials/client.properties"}),
            ],
            volumes: vec![json!({"name": "credentials", "secret": {"secretName": secret}})],
            mounts: vec![json!({"name": "credentials", "mountPath": "/etc/kafka-credentials"})],
            ..Additions::default()
        };
        self.model.job(&self.name, minutes, additions)
    }

    fn owned(&self, job: &Job, suffix: &str, spec: &Value) -> Value {
        let metadata = json!({
            "name": format!("{}{suffix}", self.name),
            "labels": {LABEL: self.name},
            "ownerReferences": [job.owner_ref(&())],
        });
        json!({"metadata": metadata, "spec": spec})
    }

    pub fn user(&self, job: &Job, is_admin: bool) -> Value {
        let rule = |resource: Value, read: &[&str], write: &[&str]| {
            let operations = if is_admin { write } else { read };
            json!({"resource": resource, "operations": operations})
        };
        let acls = [
            rule(
                json!({"type": "Topic", "name": "*"}),
                &["Read", "DescribeConfigs"],
                &["All"],
            ),
            rule(json!({"type": "Group", "name": "*"}), &["Describe"], &["All"]),
            rule(
                json!({"type": "Group", "name": "console-consumer-", "patternType": "Prefixed"}),
                &["Read"],
                &["Read"],
            ),
            rule(json!({"type": "TransactionalId", "name": "*"}), &["Describe"], &["All"]),
            rule(
                json!({"type": "Cluster"}),
                &["Describe", "DescribeConfigs"],
                &["Alter", "DescribeConfigs"],
            ),
        ];

        let authentication = json!({"type": self.listener.authentication.kind});
        let spec = json!({
            "cluster": self.cluster.key.name,
            "listener": self.listener.name,
            "authentication": authentication,
            "acls": acls,
        });
        self.owned(job, "", &spec)
    }

    /// They let the pod reach its listener despite `allowedPeers`, or a policy that denies everything.
    pub fn policies(&self, job: &Job) -> [Value; 2] {
        let own = json!({"matchLabels": {LABEL: self.name}});
        let brokers = json!({"matchLabels": labels::role_selector(&self.cluster.names(), BROKER)});

        let port = self
            .model
            .kafka
            .ports
            .iter()
            .flatten()
            .find(|port| port.name.as_ref() == Some(&self.listener.name));
        let listener_port = port.map_or(self.listener.port, |port| port.container_port);
        let ports =
            json!([{"port": listener_port}, {"port": productionkafka_decisions::model::listeners::ports::MESH}]);

        [
            self.owned(
                job,
                "-brokers",
                &json!({"podSelector": brokers, "ingress": [{"from": [{"podSelector": own}], "ports": ports}]}),
            ),
            self.owned(
                job,
                "",
                &json!({"podSelector": own, "policyTypes": ["Ingress", "Egress"], "egress": [{}]}),
            ),
        ]
    }
}
