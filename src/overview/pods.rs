//! What the overview knows from the pods of clusters.

use super::entry::{Diagnosis, Entry, Health, Node};
use super::runbook::Runbook;
use super::text::age;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use productionkafka_api::{NodePhase, ProductionKafka};
use productionkafka_decisions::planner::cluster::cause::Cause;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::render::labels::BROKER;
use serde::Serialize;

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct PodSummary {
    pub namespace: String,
    pub name: String,
    pub kubernetes_node: Option<String>,
    /// Of the Kafka process, since the pod was created.
    pub restarts: i32,
    last_restart: Option<Timestamp>,
    /// The name of its cluster, if it is a broker.
    #[serde(skip)]
    broker_of: Option<String>,
    #[serde(skip)]
    is_ready: bool,
}

impl PodSummary {
    pub fn of(pod: &Pod) -> Self {
        let mut containers = pod
            .status
            .iter()
            .flat_map(|status| status.container_statuses.iter().flatten());
        let kafka = containers.find(|container| container.name == "kafka");
        let ended = kafka.and_then(|kafka| kafka.last_state.as_ref()?.terminated.as_ref());
        let state = KafkaPod::of(pod);
        let is_broker = pod.labels().contains_key(BROKER);

        Self {
            namespace: pod.namespace().unwrap_or_default(),
            name: pod.name_any(),
            kubernetes_node: pod.spec.as_ref().and_then(|spec| spec.node_name.clone()),
            restarts: kafka.map_or(0, |kafka| kafka.restart_count),
            last_restart: ended.and_then(|ended| Some(ended.finished_at.as_ref()?.0)),
            is_ready: state.ready && !state.terminating,
            broker_of: if is_broker { state.cluster } else { None },
        }
    }

    /// ` (5 min ago)`, or nothing without a restart.
    pub fn last_restart(&self, now: Timestamp) -> String {
        let ago = |time: Timestamp| format!(" ({} ago)", age(&time.to_string(), now));
        self.last_restart.map_or_default(ago)
    }
}

/// The pods tell that sooner than the status: a reconciliation waits for each request to a broker that has just ended.
pub fn has_lost_all_brokers(cluster: &ProductionKafka, pods: &[PodSummary]) -> bool {
    let metadata = &cluster.metadata;
    let is_its_broker =
        |pod: &&PodSummary| pod.broker_of == metadata.name && metadata.namespace.as_ref() == Some(&pod.namespace);
    let brokers: Vec<&PodSummary> = pods.iter().filter(is_its_broker).collect();

    // The list is also empty for somebody who may not read pods.
    !cluster.spec.maintenance.hibernated && !brokers.is_empty() && brokers.iter().all(|pod| !pod.is_ready)
}

/// An operator that has just started, for example because it has lost its own Kubernetes node, hasn't renewed the status yet.
pub fn doubt_health(entry: &mut Entry, pods: &[PodSummary]) {
    if entry.diagnosis.health != Health::Healthy {
        return;
    }

    let is_unready = |node: &&Node| {
        let mut unready = pods.iter().filter(|pod| !pod.is_ready);
        unready.any(|pod| pod.name == node.status.pod && pod.namespace == entry.namespace)
    };
    if let Some(node) = entry.nodes.iter().find(is_unready) {
        let message = format!(
            "wait: node {}: the pod isn't ready, and the operator hasn't said why yet",
            node.status.id
        );
        entry.diagnosis =
            Diagnosis::new(Health::Warning, Cause::NodesStarting.reason(), message).see(Runbook::BrokerFailure);
    }
}

/// The cluster without those parts of its status that need a ready broker.
pub fn without_ready_brokers(cluster: &ProductionKafka) -> ProductionKafka {
    let mut cluster = cluster.clone();
    let Some(status) = &mut cluster.status else {
        return cluster;
    };

    if let Some(brokers) = &mut status.brokers {
        brokers.ready = 0;
    }
    status.replication = None;
    status.probe = None;
    for node in &mut status.nodes {
        if node.is_broker() && node.phase == NodePhase::Running {
            node.phase = NodePhase::Pending;
            node.message = Some("the pod isn't ready".to_owned());
        }
    }
    cluster
}
