//! The witness's pod, with its topic and a user for each listener. It knows nothing but the users' Secrets.

use super::timeline::{self, Outcome, Probe, Second};
use crate::ledger::JAVA;
use crate::objects::Cluster;
use crate::{Context, resources};
use anyhow::{Context as _, Result, ensure};
use local_cluster::build::kafka;
use local_cluster::build::test_programs::ledger;
use local_cluster::versions::DEFAULT_KAFKA;
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::Duration;

/// Name of the pod, its ConfigMap and the topic. The names of the users begin with it.
const NAME: &str = "witness";
const TIMEOUT: Duration = Duration::from_mins(3);

/// The witness of one namespace.
#[derive(Clone)]
pub struct Client<'a> {
    context: &'a Context,
    namespace: String,
    listeners: Vec<String>,
}

#[derive(Deserialize)]
struct Spec {
    listeners: Vec<Listener>,
}

#[derive(Deserialize)]
struct Listener {
    name: String,
    authentication: Authentication,
}

#[derive(Deserialize)]
struct Authentication {
    #[serde(rename = "type")]
    kind: String,
}

impl Listener {
    /// Whether the operator creates credentials for it.
    fn has_users(&self) -> bool {
        ["ScramSha512", "Mtls"].contains(&self.authentication.kind.as_str())
    }
}

impl<'a> Client<'a> {
    /// Starts the pod, and waits until it has written and read through each listener.
    pub(super) fn start(context: &'a Context, namespace: &str, cluster: &str) -> Result<Self> {
        let resource: Cluster = context.get(namespace, &["pk", cluster])?;
        let mut listeners = resource.spec::<Spec>()?.listeners;
        listeners.retain(Listener::has_users);
        ensure!(!listeners.is_empty(), "{cluster} has no listener for a KafkaUser");

        // One partition with the cluster's defaults changes the placement of other topics as little as possible.
        let spec = json!({"cluster": cluster, "partitions": 1});
        let mut objects = vec![resources::resource("KafkaTopic", namespace, NAME, &spec)];
        objects.extend(listeners.iter().map(|listener| user(namespace, cluster, listener)));
        context.apply(&json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string())?;

        let client = Self {
            context,
            namespace: namespace.to_owned(),
            listeners: listeners.into_iter().map(|listener| listener.name).collect(),
        };
        client.create_config_map()?;

        // If the pod came first, the kubelet would wait longer after each attempt to mount a missing Secret.
        for listener in &client.listeners {
            resources::wait_ready(context, namespace, &format!("pku/{NAME}-{listener}"), TIMEOUT)?;
        }
        context.apply(&client.pod().to_string())?;

        client.wait_until_working()?;
        Ok(client)
    }

    /// Whether an object with this name belongs to the witness.
    pub fn owns(name: &str) -> bool {
        name.starts_with(NAME)
    }

    /// The outcomes of all probes that have begun since then.
    pub fn outcomes_since(&self, since: jiff::Timestamp) -> Result<Vec<Outcome>> {
        let probes = self.probes()?.into_iter();
        let recent = probes.filter(|probe| probe.begun >= since.as_second());
        Ok(recent.map(|probe| probe.outcome).collect())
    }

    /// The most seconds for which a listener hasn't worked since then.
    pub fn longest_outage_since(&self, since: jiff::Timestamp) -> Result<u32> {
        let outages = self.outages_since(since)?.into_iter().flatten();
        Ok(outages.max().unwrap_or(0).try_into()?)
    }

    /// The sum of the outages since then, through the listener that was hit most.
    pub fn bad_seconds_since(&self, since: jiff::Timestamp) -> Result<u32> {
        let by_listener = self.outages_since(since)?;
        let sums = by_listener.iter().map(|outages| outages.iter().sum::<Second>());
        Ok(sums.max().unwrap_or(0).try_into()?)
    }

    /// The seconds from `since` to the end of the first success after the last failure. `None` if it still fails.
    pub fn seconds_until_working(&self, since: jiff::Timestamp) -> Result<Option<Second>> {
        let mut probes = self.probes()?;
        let last_failure = probes
            .iter()
            .rposition(|probe| matches!(probe.outcome, Outcome::Failed(_)));
        let successes = probes.split_off(last_failure.map_or(0, |index| index + 1));

        // A probe ends when the next one begins, less the second between them.
        let ended = successes.get(1).map(|next| next.begun - 1);
        Ok(ended.map(|ended| (ended - since.as_second()).max(0)))
    }

    fn outages_since(&self, since: jiff::Timestamp) -> Result<Vec<Vec<Second>>> {
        let probes = self.probes()?;
        let of_listener = |listener: &String| timeline::outages(&probes, listener, since.as_second());
        Ok(self.listeners.iter().map(of_listener).collect())
    }

    /// Waits until a probe that begins from now on has worked, through each listener.
    pub fn wait_until_working(&self) -> Result<()> {
        let since = timeline::now();

        self.context.wait_until("the witness writes and reads", TIMEOUT, || {
            let probes = self.probes()?;
            for listener in &self.listeners {
                let latest = probes.iter().rfind(|probe| probe.listener == *listener);
                let works = |probe: &Probe| probe.begun >= since && probe.outcome == Outcome::Worked;
                ensure!(latest.is_some_and(works), "the last probe of {listener} is {latest:?}");
            }
            Ok(Some(()))
        })
    }

    /// Changes the number of replicas of the topic, as its owner must before a cluster gets fewer brokers than that.
    pub fn set_replication_factor(&self, replicas: u8) -> Result<()> {
        let patch = json!({"spec": {"replicationFactor": replicas}}).to_string();
        self.kubectl(&["patch", "pkt", NAME, "--type=merge", "-p", &patch])?;

        self.context
            .wait_until("the witness's replicas have moved", TIMEOUT, || {
                let present = self.kubectl(&["get", "pkt", NAME, "-o", "jsonpath={.status.replicationFactor}"])?;
                ensure!(present == replicas.to_string(), "its topic has {present}");
                Ok(Some(()))
            })
    }

    pub(super) fn probes(&self) -> Result<Vec<Probe>> {
        self.kubectl(&["logs", NAME])?.lines().map(Probe::parse).collect()
    }

    /// The topic and the users stay until their namespace is deleted.
    pub(super) fn delete_pod(&self) -> Result<()> {
        self.kubectl(&["delete", "pod", NAME, "--wait=false"]).map(drop)
    }

    fn kubectl(&self, words: &[&str]) -> Result<String> {
        self.context.kubectl(&[&["-n", &self.namespace], words].concat())
    }

    fn create_config_map(&self) -> Result<()> {
        let jar = format!("--from-file=ledger.jar={}", ledger::jar()?.display());
        let logging = format!("--from-literal=log4j2.properties={}", ledger::log_configuration()?);

        self.kubectl(&["create", "configmap", NAME, &jar, &logging])
            .context("copy the witness's program into the cluster")
            .map(drop)
    }

    fn pod(&self) -> Value {
        let mut mounts = vec![
            json!({"name": "tmp", "mountPath": "/tmp"}),
            json!({"name": "ledger", "mountPath": "/ledger"}),
        ];
        let mut volumes = vec![
            json!({"name": "tmp", "emptyDir": {}}),
            json!({"name": "ledger", "configMap": {"name": NAME}}),
        ];

        for listener in &self.listeners {
            let user = format!("{NAME}-{listener}");
            mounts.push(json!({"name": user, "mountPath": format!("/secrets/{listener}")}));
            volumes.push(json!({"name": user, "secret": {"secretName": format!("{user}-kafka-credentials")}}));
        }

        // The pod's log must have nothing but probes.
        let line =
            format!("exec {JAVA} -Dledger.log=/tmp/client.log ledger.Witness {NAME} /secrets/* 2>/tmp/errors.log");
        let container = json!({
            "name": NAME,
            "image": kafka::image_name(DEFAULT_KAFKA),
            "imagePullPolicy": "IfNotPresent",
            "command": ["sh", "-c", line],
            "resources": {"requests": {"cpu": "20m", "memory": "128Mi"}, "limits": {"memory": "640Mi"}},
            "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}},
            "volumeMounts": mounts,
        });

        json!({
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": NAME, "namespace": self.namespace},
            "spec": {
                "restartPolicy": "Never",
                "automountServiceAccountToken": false,
                "enableServiceLinks": false,
                "terminationGracePeriodSeconds": 1,
                "securityContext": {"runAsNonRoot": true, "runAsUser": 1000, "seccompProfile": {"type": "RuntimeDefault"}},
                "containers": [container],
                "volumes": volumes,
            },
        })
    }
}

fn user(namespace: &str, cluster: &str, listener: &Listener) -> Value {
    let spec = json!({
        "cluster": cluster,
        "listener": listener.name,
        "authentication": {"type": listener.authentication.kind},
        "acls": [{"resource": {"type": "Topic", "name": NAME}, "operations": ["Read", "Write", "Describe"]}],
    });
    resources::resource("KafkaUser", namespace, &format!("{NAME}-{}", listener.name), &spec)
}
