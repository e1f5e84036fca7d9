//! A connection to Kafka, as the operator or as a `KafkaUser`. A user needs no Secret of the cluster's namespace.

use super::retry::Failure;
use super::selected::{ClusterArgs, SelectedCluster};
use crate::cli::error::CommandError;
use crate::cli::flags;
use crate::cli::kubernetes::objects::Objects;
use crate::cli::kubernetes::port_forward::{bytes, client_options, directly_or, forward_port, identity, nodes_of};
use futures::future::BoxFuture;
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::{Api, ResourceExt as _};
use productionkafka_api::{KafkaUser, TeamResource as _, UserAuthenticationType};
use productionkafka_decisions::model::names;
use productionkafka_decisions::model::settings::properties::Properties;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::render::CA_LOCATION;
use productionkafka_decisions::render::labels::BROKER;
use productionkafka_kafka_client::client::bootstrap;
use productionkafka_kafka_client::connection::tls::{self, Trust};
use productionkafka_kafka_client::log::log_client::Log;
use productionkafka_kafka_client::{
    AclOperation, AclResourceType, Dialer, Direct, ErrorCode, KafkaClient, KafkaError, Login, ScramMechanism, Stream,
    TopicPartition, Transport,
};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use tokio::sync::OnceCell;

#[derive(Debug, clap::Args)]
pub struct SessionArgs {
    #[command(flatten)]
    pub cluster: ClusterArgs,
    /// Log in with the Secret of this KafkaUser, whose namespace is that of `--namespace`. By default, with the operator's
    /// certificate.
    #[arg(long, value_name = "USER", value_parser = flags::name)]
    pub user: Option<String>,
}

pub struct Session {
    pub kafka: KafkaClient,
    /// `None` for the operator.
    pub user: Option<String>,
}

/// An ACL that a request needs.
#[derive(Clone, Copy)]
pub struct Needs<'a> {
    pub operation: AclOperation,
    pub kind: AclResourceType,
    pub name: &'a str,
}

impl<'a> Needs<'a> {
    pub const fn on_topic(operation: AclOperation, name: &'a str) -> Self {
        Self {
            operation,
            kind: AclResourceType::Topic,
            name,
        }
    }

    pub const fn on_group(operation: AclOperation, name: &'a str) -> Self {
        Self {
            operation,
            kind: AclResourceType::Group,
            name,
        }
    }
}

impl Session {
    pub async fn open(args: &SessionArgs) -> Result<Self, CommandError> {
        let kafka = match &args.user {
            Some(user) => as_user(&args.cluster, user).await?,
            None => SelectedCluster::open(&args.cluster).await?.kafka().await?,
        };
        kafka.connect_to_brokers_ahead();
        Ok(Self {
            kafka,
            user: args.user.clone(),
        })
    }

    /// Names the ACL if Kafka has denied the request.
    pub fn explain(&self, error: KafkaError, needs: Needs<'_>) -> CommandError {
        let denied = match needs.kind {
            AclResourceType::Group => ErrorCode::GROUP_AUTHORIZATION_FAILED,
            _ => ErrorCode::TOPIC_AUTHORIZATION_FAILED,
        };
        if error.code() != Some(denied) {
            return error.into();
        }
        let Some(user) = &self.user else {
            return error.into();
        };

        let Needs { operation, kind, name } = needs;
        CommandError::Failed(format!(
            "KafkaUser {user} has no ACL {operation:?} on {kind:?} {name}: add it to its spec.roles or spec.acls ({error})"
        ))
    }

    /// These partitions of a topic, or all if there are no numbers.
    pub async fn logs(&self, topic: &str, numbers: &[i32]) -> Result<Vec<Log>, CommandError> {
        self.try_logs(topic, numbers).await.map_err(Failure::into_error)
    }

    /// The same for a caller that tries again.
    pub async fn try_logs(&self, topic: &str, numbers: &[i32]) -> Result<Vec<Log>, Failure> {
        let mut metadata = self.kafka.layout(Some(vec![topic.to_owned()])).await?;
        if let Some(error) = metadata.errors.remove(topic) {
            return Err(self.explain_topic(topic, error).into());
        }

        let existing = metadata.topics.get(topic).map(|layout| &layout.partitions);
        let existing: Vec<i32> = existing.into_iter().flat_map(|all| all.keys().copied()).collect();
        let chosen = if numbers.is_empty() { &existing } else { numbers };

        let log = |number: &i32| {
            let id = TopicPartition::new(topic, *number);
            metadata.log(&id).ok_or_else(|| {
                if existing.contains(number) {
                    Failure::Transient(CommandError::Failed(format!("partition {id} has no leader")))
                } else {
                    Failure::Final(CommandError::Failed(format!("partition {id} doesn't exist")))
                }
            })
        };
        chosen.iter().map(log).collect()
    }

    /// Why Kafka's metadata doesn't have a topic.
    pub fn explain_topic(&self, topic: &str, error: productionkafka_kafka_client::BrokerError) -> CommandError {
        if error.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION {
            return CommandError::Failed(format!("topic {topic} doesn't exist"));
        }

        let error = KafkaError::of_cluster("Metadata", error);
        self.explain(error, Needs::on_topic(AclOperation::Describe, topic))
    }
}

async fn as_user(args: &ClusterArgs, name: &str) -> Result<KafkaClient, CommandError> {
    let clients = args.kube.clients().await?;
    let namespace = clients.calls.default_namespace();

    let user: KafkaUser = Objects::new(&clients.calls).get(name).await?;
    let cluster = &user.spec.cluster;
    if let Some(given) = args.name.given()
        && given != cluster
    {
        return Err(CommandError::Failed(format!(
            "KafkaUser {name} belongs to cluster {cluster}, not to {given}"
        )));
    }

    let kind = user.spec.authentication.kind;
    if matches!(
        kind,
        UserAuthenticationType::External | UserAuthenticationType::ServiceAccount
    ) {
        return Err(CommandError::Failed(format!(
            "KafkaUser {name} has type {kind:?}, so it has no Secret to log in with: choose one of type ScramSha512 or Mtls"
        )));
    }

    let secret = names::credentials(name);
    let files: Secret = Objects::new(&clients.calls).get(&secret).await?;
    let text = |key: &str| String::from_utf8_lossy(&bytes(&files, key)).into_owned();
    let ca = bytes(&files, "ca.crt");

    let dialer = Arc::new(ListenerDialer {
        api: Api::namespaced(clients.watches.clone(), user.cluster_namespace().unwrap_or(namespace)),
        cluster: cluster.clone(),
        pods: OnceCell::new(),
        bootstrap_dials: AtomicUsize::new(0),
    });
    let trust = if Properties::parse(&text("kcat.conf")).get(CA_LOCATION).is_some() {
        Trust::Given
    } else {
        Trust::AlsoSystem
    };
    let transport = if files.data.as_ref().is_some_and(|data| data.contains_key("user.key")) {
        Transport::Tunnel(identity(&files, "user", ca).client_config_with(trust)?, dialer)
    } else {
        let login = Login::Scram {
            mechanism: if text("sasl.mechanism") == "SCRAM-SHA-256" {
                ScramMechanism::Sha256
            } else {
                ScramMechanism::Sha512
            },
            user: text("username"),
            password: productionkafka_kafka_client::secret::Secret::new(bytes(&files, "password")),
        };
        Transport::TunnelWithLogin(tls::anonymous(&ca, trust)?, dialer, login)
    };

    let servers: Vec<String> = text("bootstrap.servers").split(',').map(str::to_owned).collect();
    let endpoints = bootstrap::endpoints(&servers)
        .map_err(|error| CommandError::Failed(format!("Secret {secret} has no usable bootstrap.servers: {error}")))?;

    let kafka = KafkaClient::new(transport, endpoints, client_options());
    kafka.use_brokers(&kafka.layout(Some(Vec::new())).await?);
    Ok(kafka)
}

/// Reaches the addresses that a client listener advertises. Those inside Kubernetes need a forwarded port.
struct ListenerDialer {
    api: Api<Pod>,
    cluster: String,
    pods: OnceCell<Vec<Pod>>,
    bootstrap_dials: AtomicUsize,
}

impl ListenerDialer {
    async fn forward_to_broker(&self, host: &str, port: &str) -> io::Result<Box<dyn Stream>> {
        let list = async || self.api.list(&nodes_of(&self.cluster)).await.map(|list| list.items);
        let pods = self.pods.get_or_try_init(list).await.map_err(|error| {
            io::Error::other(format!(
                "{host} is inside Kubernetes, so you need to list the pods of the cluster and to forward their ports: {error}"
            ))
        })?;

        let name = host.split('.').next().unwrap_or_default();
        if pods.iter().any(|pod| pod.name_any() == name) {
            return forward_port(&self.api, name, port.parse().map_err(io::Error::other)?).await;
        }

        let turn = self.bootstrap_dials.fetch_add(1, Ordering::Relaxed);
        let (pod, port) = ready_brokers(pods, turn)
            .into_iter()
            .find_map(|pod| Some((pod, self.port_behind(name, pod)?)))
            .ok_or_else(|| io::Error::other(format!("no broker behind {host} is ready")))?;
        forward_port(&self.api, &pod.name_any(), port).await
    }

    /// The port of the pod to which a bootstrap Service leads. It has the name of the listener.
    fn port_behind(&self, service: &str, pod: &Pod) -> Option<u16> {
        let listener = service
            .strip_prefix(&self.cluster)?
            .strip_prefix('-')?
            .strip_suffix("-bootstrap")?;

        let containers = &pod.spec.as_ref()?.containers;
        let mut ports = containers.iter().flat_map(|container| container.ports.iter().flatten());
        ports
            .find(|port| port.name.as_deref() == Some(listener))?
            .container_port
            .try_into()
            .ok()
    }
}

/// The pods behind a Service. Each turn begins with another one, because a pod can stop before Kubernetes shows that.
fn ready_brokers(pods: &[Pod], turn: usize) -> Vec<&Pod> {
    // A pod that is being deleted stays ready for a while after Kafka has closed its ports.
    let is_ready_broker = |pod: &&Pod| {
        let state = KafkaPod::of(pod);
        pod.labels().contains_key(BROKER) && state.ready && !state.terminating
    };

    let mut brokers: Vec<&Pod> = pods.iter().filter(is_ready_broker).collect();
    let first = turn.checked_rem(brokers.len()).unwrap_or_default();
    brokers.rotate_left(first);
    brokers
}

impl Dialer for ListenerDialer {
    fn dial<'a>(&'a self, address: &'a str) -> BoxFuture<'a, io::Result<Box<dyn Stream>>> {
        match address.rsplit_once(':') {
            Some((host, port)) if host.split('.').any(|label| label == "svc") => {
                Box::pin(directly_or(address, self.forward_to_broker(host, port)))
            }
            _ => Direct.dial(address),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_bootstrap_address_leads_to_each_broker_in_turn_that_is_not_stopping() {
        let pod = |name: &str, deleted: Option<&str>| -> Pod {
            let pod = json!({
                "metadata": {"name": name, "labels": {BROKER: "true"}, "deletionTimestamp": deleted},
                "status": {"conditions": [{"type": "Ready", "status": "True"}]},
            });
            serde_json::from_value(pod).unwrap()
        };
        let pods = [pod("a", Some("2026-12-01T09:30:00Z")), pod("b", None), pod("c", None)];

        let chosen = [0, 1, 2].map(|turn| ready_brokers(&pods, turn)[0].name_any());

        assert_eq!(chosen, ["b", "c", "b"]);
        assert_eq!(ready_brokers(&[], 1), Vec::<&Pod>::new());
    }
}
