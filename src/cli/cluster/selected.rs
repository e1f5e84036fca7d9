//! A cluster as a command has read it, and the way to its pods and to Kafka.

use crate::cli::error::CommandError;
use crate::cli::flags::{KubeFlags, OutputFlag};
use crate::cli::kubernetes::cluster_name::ClusterName;
use crate::cli::kubernetes::objects::{Namespaced, Objects};
use crate::cli::kubernetes::port_forward::{PortForward, client_identity, nodes_of};
use crate::k8s::client::Clients;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use kube::api::ListParams;
use productionkafka_api::{OutOfService, ProductionKafka};
use productionkafka_decisions::model::listeners::ports;
use productionkafka_decisions::model::names::{ClusterKey, ClusterNames};
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::render::labels::{BROKER, CLUSTER, CONTROLLER, NODE_ID, POOL};
use productionkafka_kafka_client::{Endpoint, Endpoints, KafkaClient};
use std::collections::BTreeSet;

#[derive(Debug, clap::Args)]
pub struct ClusterArgs {
    #[command(flatten)]
    pub name: ClusterName,
    #[command(flatten)]
    pub kube: KubeFlags,
    #[command(flatten)]
    pub output: OutputFlag,
}

pub struct SelectedCluster {
    pub clients: Clients,
    pub key: ClusterKey,
    pub resource: ProductionKafka,
    pub pods: Vec<Pod>,
}

impl SelectedCluster {
    pub async fn open(args: &ClusterArgs) -> Result<Self, CommandError> {
        let clients = args.kube.clients().await?;
        let name = args.name.resolve(&clients.calls).await?;
        Self::read(clients, &name).await
    }

    pub async fn read(clients: Clients, name: &str) -> Result<Self, CommandError> {
        let resource: ProductionKafka = Objects::new(&clients.calls).get(name).await?;
        let pods = Objects::new(&clients.calls);

        Ok(Self {
            key: ClusterKey::of(&resource),
            resource,
            pods: pods.list_as("the pods of", name, &nodes_of(name)).await?,
            clients,
        })
    }

    pub fn objects<K: Namespaced>(&self) -> Objects<K> {
        Objects::new(&self.clients.calls)
    }

    /// The domain is only a part of certificates, which commands don't issue.
    pub fn names(&self) -> ClusterNames {
        ClusterNames {
            cluster: self.key.name.clone(),
            namespace: self.key.namespace.clone(),
            domain: String::new(),
        }
    }

    pub fn pod(&self, node: i32) -> Result<KafkaPod, CommandError> {
        let pods = self.pods.iter().map(KafkaPod::of);
        pods.clone().find(|pod| pod.node_id == Some(node)).ok_or_else(|| {
            let ids: BTreeSet<i32> = pods.filter_map(|pod| pod.node_id).collect();
            CommandError::Failed(format!(
                "ProductionKafka {} has no pod for node {node}, only for {:?}",
                self.key.name,
                Vec::from_iter(ids)
            ))
        })
    }

    /// A node has one even while it has no pod.
    pub async fn stateful_set(&self, node: i32) -> Result<StatefulSet, CommandError> {
        let name = &self.key.name;
        let params = ListParams::default().labels(&format!("{CLUSTER}={name},{NODE_ID}={node}"));
        let sets: Vec<StatefulSet> = self.objects().list_as("the StatefulSets of", name, &params).await?;

        let unknown = || {
            CommandError::Failed(format!(
                "ProductionKafka {name} has no node {node}: `status` lists its nodes"
            ))
        };
        sets.into_iter().next().ok_or_else(unknown)
    }

    /// What the spec asks for.
    pub fn out_of_service(&self, node: i32) -> Option<OutOfService> {
        let entries = &self.resource.spec.maintenance.out_of_service;
        entries.get(&node.to_string()).copied()
    }

    pub fn is_stopped(&self, node: i32) -> bool {
        self.out_of_service(node).is_some_and(OutOfService::is_stopped)
    }

    /// The nodes whose pod is ready, and isn't being deleted.
    pub fn ready_nodes(&self) -> BTreeSet<i32> {
        let serving = self.pods.iter().map(KafkaPod::of).filter(KafkaPod::serves);
        serving.filter_map(|pod| pod.node_id).collect()
    }

    /// A client with the operator's certificate.
    pub async fn kafka(&self) -> Result<KafkaClient, CommandError> {
        self.kafka_avoiding(None).await
    }

    /// The client asks this node, and those that are unready or out of service, only if no other one answers.
    pub async fn kafka_avoiding(&self, suspect: Option<i32>) -> Result<KafkaClient, CommandError> {
        let ready = self.ready_nodes();
        let is_sound = |id: i32| ready.contains(&id) && suspect != Some(id) && self.out_of_service(id).is_none();

        let [brokers, controllers] =
            [(BROKER, ports::REPLICATION), (CONTROLLER, ports::CONTROLLER)].map(|(role, port)| {
                let mut endpoints = self.endpoints(role, port);
                endpoints.sort_by_key(|endpoint| !endpoint.node_id.is_some_and(is_sound));
                endpoints
            });
        let endpoints = Endpoints { brokers, controllers };
        if endpoints.brokers.is_empty() {
            return Err(CommandError::Failed(format!(
                "no broker of ProductionKafka {} runs: see its status",
                self.key.name
            )));
        }

        let identity = client_identity(&self.objects().get(&self.names().operator_tls()).await?);
        let tunnel = PortForward::new(&self.clients.watches, &self.key).with_pods(&self.pods);
        Ok(tunnel.client(&identity, endpoints)?)
    }

    fn endpoints(&self, role: &str, port: i32) -> Vec<Endpoint> {
        let pods = self.pods.iter().filter(|pod| pod.labels().contains_key(role));
        let endpoints = pods.filter_map(|pod| {
            let pool = pod.labels().get(POOL)?;
            let pod = KafkaPod::of(pod);
            if !pod.running {
                return None;
            }

            Some(Endpoint {
                node_id: pod.node_id,
                address: format!("{}:{port}", pod.host()?),
                server_name: self.names().node(pool, pod.node_id?).host,
            })
        });
        endpoints.collect()
    }
}
