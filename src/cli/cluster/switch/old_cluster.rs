//! Strimzi's cluster: its resource, its pods, and a connection with the certificate of Strimzi's own operator.

use super::wait::wait;
use crate::cli::error::CommandError;
use crate::cli::kubernetes::objects::{Namespaced, Objects};
use crate::cli::kubernetes::port_forward::{bytes, client_options, forward_port, identity};
use crate::k8s::client::Clients;
use crate::strimzi::convert::STRIMZI;
use futures::future::BoxFuture;
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::Pod;
use kube::api::{DeleteParams, DynamicObject};
use kube::{Api, Client, ResourceExt};
use productionkafka_kafka_client::{Dialer, Endpoint, Endpoints, KafkaClient, Stream, Transport};
use serde_json::{Value, json};
use std::io;
use std::sync::Arc;
use tokio::sync::OnceCell;

pub const PAUSE: &str = "strimzi.io/pause-reconciliation";
pub const CLUSTER_LABEL: &str = "strimzi.io/cluster";
const REPLICATION_PORT: u16 = 9091;
/// Clients stay connected to a broker until it ends, and no orderly shutdown succeeds while all controllers stop, too.
const GRACE_PERIOD_SECONDS: u32 = 2;

pub struct OldCluster {
    pub clients: Clients,
    pub name: String,
    pub resource: DynamicObject,
    kafkas: Objects<DynamicObject>,
    brokers: OnceCell<Brokers>,
}

pub struct Brokers {
    pub kafka: KafkaClient,
    pub ids: Vec<i32>,
}

/// Reaches addresses of the form `POD:PORT`.
struct PodDialer(Api<Pod>);

impl Dialer for PodDialer {
    fn dial<'a>(&'a self, address: &'a str) -> BoxFuture<'a, io::Result<Box<dyn Stream>>> {
        Box::pin(async move {
            let (pod, port) = address.split_once(':').ok_or(io::ErrorKind::InvalidInput)?;
            forward_port(&self.0, pod, port.parse().map_err(io::Error::other)?).await
        })
    }
}

/// The objects of a kind, in the version that the API server prefers. `None` if it has no such kind.
pub async fn discover(
    client: &Client,
    namespace: &str,
    group: &str,
    kind: &'static str,
) -> Result<Option<Objects<DynamicObject>>, CommandError> {
    let resource = crate::cli::kubernetes::discovery::kind(client, group, kind).await?;
    Ok(resource.map(|resource| Objects {
        api: Api::namespaced_with(client.clone(), namespace, &resource),
        kind,
    }))
}

/// Empty if there is no text at the pointer.
pub fn text<'a>(value: &'a Value, pointer: &str) -> &'a str {
    value.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}

pub fn items<'a>(value: &'a Value, pointer: &str) -> &'a [Value] {
    value
        .pointer(pointer)
        .and_then(Value::as_array)
        .map_or_default(Vec::as_slice)
}

pub fn pause_patch(value: Option<&str>) -> Value {
    json!({"metadata": {"annotations": {PAUSE: value}}})
}

impl OldCluster {
    pub async fn read(clients: Clients, name: &str) -> Result<Self, CommandError> {
        let Some(kafkas) = discover(&clients.calls, clients.calls.default_namespace(), STRIMZI, "Kafka").await? else {
            return Err(CommandError::Failed(format!(
                "this Kubernetes cluster has no kind Kafka of {STRIMZI}: check the context"
            )));
        };

        Ok(Self {
            resource: kafkas.get(name).await?,
            name: name.to_owned(),
            clients,
            kafkas,
            brokers: OnceCell::new(),
        })
    }

    pub fn namespace(&self) -> &str {
        self.clients.calls.default_namespace()
    }

    /// The namespace of the resources of `topicOperator` or `userOperator`.
    pub fn watched_namespace(&self, operator: &str) -> &str {
        match text(
            &self.resource.data,
            &format!("/spec/entityOperator/{operator}/watchedNamespace"),
        ) {
            "" => self.namespace(),
            other => other,
        }
    }

    pub fn objects<K: Namespaced>(&self) -> Objects<K> {
        Objects::new(&self.clients.calls)
    }

    /// Selects its topics, users and node pools.
    pub fn selector(&self) -> String {
        format!("{CLUSTER_LABEL}={}", self.name)
    }

    /// Selects the pods of a component, such as `kafka`.
    fn component(&self, component: &str) -> String {
        format!("{},strimzi.io/name={}-{component}", self.selector(), self.name)
    }

    pub fn bootstrap_service(&self) -> String {
        format!("{}-kafka-bootstrap", self.name)
    }

    pub fn is_paused(&self) -> bool {
        self.resource
            .annotations()
            .get(PAUSE)
            .is_some_and(|value| value == "true")
    }

    pub fn dialer(&self) -> Arc<dyn Dialer> {
        Arc::new(PodDialer(Api::default_namespaced(self.clients.watches.clone())))
    }

    /// The cluster CA as applications have it.
    pub async fn ca(&self) -> Result<Vec<u8>, CommandError> {
        let secret = self.objects().get(&format!("{}-cluster-ca-cert", self.name)).await?;
        Ok(bytes(&secret, "ca.crt"))
    }

    pub async fn brokers(&self) -> Result<&Brokers, CommandError> {
        self.brokers.get_or_try_init(|| self.connect_to_brokers()).await
    }

    async fn connect_to_brokers(&self) -> Result<Brokers, CommandError> {
        let secret = self
            .objects()
            .get(&format!("{}-cluster-operator-certs", self.name))
            .await?;
        let identity = identity(&secret, "cluster-operator", self.ca().await?);

        let selector = format!("{},strimzi.io/broker-role!=false", self.component("kafka"));
        let mut endpoints = Endpoints::default();
        for pod in self.objects::<Pod>().list(&selector).await? {
            let pod = pod.name_any();
            endpoints.brokers.push(Endpoint {
                node_id: pod.rsplit('-').next().and_then(|id| id.parse().ok()),
                address: format!("{pod}:{REPLICATION_PORT}"),
                server_name: format!("{pod}.{}-kafka-brokers.{}.svc", self.name, self.namespace()),
            });
        }

        let transport = Transport::Tunnel(identity.client_config()?, self.dialer());
        Ok(Brokers {
            ids: endpoints.brokers.iter().filter_map(|broker| broker.node_id).collect(),
            kafka: KafkaClient::new(transport, endpoints, client_options()),
        })
    }

    /// A reconciliation that is running would repair the Services, so this waits for Strimzi's answer. The Topic Operator
    /// ignores the pause, and would restore the topics' settings.
    pub async fn pause(&self) -> Result<(), CommandError> {
        // After a rollback, the condition of the last pause stays until Strimzi has finished a reconciliation.
        if !self.is_paused() {
            self.wait_for_pause_condition(false).await?;
        }
        self.kafkas.patch(&self.name, pause_patch(Some("true"))).await?;
        self.wait_for_pause_condition(true).await?;

        self.scale_entity_operator(0).await?;
        self.wait_for_no_pods("entity-operator").await
    }

    async fn wait_for_pause_condition(&self, is_wanted: bool) -> Result<(), CommandError> {
        let state = if is_wanted { "has no" } else { "still has the" };

        wait(async || {
            let live = self.kafkas.get(&self.name).await?;
            let is_paused = items(&live.data, "/status/conditions")
                .iter()
                .any(|condition| text(condition, "/type") == "ReconciliationPaused");
            Ok((is_paused != is_wanted).then(|| {
                format!(
                    "Kafka {} {state} condition ReconciliationPaused: check that Strimzi runs",
                    self.name
                )
            }))
        })
        .await
    }

    pub async fn end_pause(&self) -> Result<(), CommandError> {
        self.kafkas.patch(&self.name, pause_patch(None)).await.map(drop)
    }

    pub async fn scale_entity_operator(&self, replicas: i32) -> Result<(), CommandError> {
        let deployments = self.objects::<Deployment>();
        let name = format!("{}-entity-operator", self.name);
        if deployments.find(&name).await?.is_some() {
            deployments
                .patch(&name, json!({"spec": {"replicas": replicas}}))
                .await?;
        }
        Ok(())
    }

    /// Ends the Kafka pods. Their PVCs don't belong to the StrimziPodSets, so they stay.
    pub async fn stop(&self) -> Result<(), CommandError> {
        if let Some(sets) = discover(
            &self.clients.calls,
            self.namespace(),
            "core.strimzi.io",
            "StrimziPodSet",
        )
        .await?
        {
            for set in sets.list(&self.component("kafka")).await? {
                sets.delete(&set, DeleteParams::background()).await?;
            }
        }

        let pods = self.objects::<Pod>();
        for pod in pods.list(&self.component("kafka")).await? {
            pods.delete(&pod, DeleteParams::default().grace_period(GRACE_PERIOD_SECONDS))
                .await?;
        }
        self.wait_for_no_pods("kafka").await
    }

    async fn wait_for_no_pods(&self, component: &str) -> Result<(), CommandError> {
        let has_failed = |pod: &Pod| {
            pod.status
                .as_ref()
                .is_some_and(|status| status.phase.as_deref() == Some("Failed"))
        };
        wait(async || {
            let pods = self.objects::<Pod>().list(&self.component(component)).await?;
            Ok(pods
                .iter()
                .find(|pod| !has_failed(pod))
                .map(|pod| format!("pod {} still runs", pod.name_any())))
        })
        .await
    }
}
