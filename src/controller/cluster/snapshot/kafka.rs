//! Reads the state of Kafka once per reconciliation for all steps: quorum, brokers, partitions, features. The result
//! has the time and, if something is missing, the reason. It must not change anything.

use super::controller_log_ends::{self, ControllerLogEnds};
use super::disks::log_dirs::read_log_dirs;
use super::topic_minimums::TopicMinimums;
use crate::controller::connections::Connections;
use crate::controller::context::Context;
use jiff::Timestamp;
use productionkafka_decisions::model::Cluster;
use productionkafka_decisions::model::listeners::ports;
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::planner::cluster::certificates::bundle::ClusterCertificates;
use productionkafka_decisions::planner::cluster::input::BaseInput;
use productionkafka_decisions::planner::cluster::snapshot::ControllerLogEnd;
use productionkafka_decisions::planner::cluster::snapshot::kafka::KafkaSnapshot;
use productionkafka_kafka_client::PartitionsView;
use productionkafka_kafka_client::admin::KafkaAdmin;
use productionkafka_kafka_client::connection::endpoint::{Endpoint, Endpoints, Target};
use productionkafka_kafka_client::errors::{ErrorCode, KafkaError};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The cluster's client, and what the last reconciliation has read with it.
#[derive(Clone, Default)]
pub struct KafkaObserver {
    client: Option<CachedClient>,
    pub last: Option<Arc<KafkaSnapshot>>,
    /// When a broker or a controller last answered.
    pub answered_at: Option<Timestamp>,
    topic_minimums: TopicMinimums,
    log_ends: ControllerLogEnds,
}

/// What one reconciliation knows of Kafka.
pub struct KafkaReading {
    pub admin: Option<Arc<dyn KafkaAdmin>>,
    pub current: Option<Arc<KafkaSnapshot>>,
    /// What the previous reconciliation has observed.
    pub before: Option<Arc<KafkaSnapshot>>,
    pub log_ends: Option<Vec<ControllerLogEnd>>,
}

impl KafkaReading {
    /// Kafka wasn't asked.
    pub const NOT_READ: Self = Self {
        admin: None,
        current: None,
        before: None,
        log_ends: None,
    };

    pub fn partitions(&self) -> Option<&PartitionsView> {
        self.current.as_ref()?.partitions.as_ref()
    }

    pub fn admin_and_partitions(&self) -> Option<(&dyn KafkaAdmin, &PartitionsView)> {
        Some((self.admin.as_deref()?, self.partitions()?))
    }
}

impl KafkaObserver {
    pub fn admin(&self) -> Option<Arc<dyn KafkaAdmin>> {
        self.client.as_ref().map(|client| Arc::clone(&client.admin))
    }

    /// `None` if no pod has an address, or the operator's certificate can't be used.
    pub fn connect(
        &mut self,
        context: &Context,
        input: &BaseInput<'_>,
        certs: &ClusterCertificates,
    ) -> Option<KafkaAccess> {
        let endpoints = running_pod_endpoints(input);
        let controllers = endpoints
            .controllers
            .iter()
            .filter_map(|endpoint| endpoint.node_id)
            .collect();

        self.client = cached_or_new_client(
            &*context.connections,
            input.cluster,
            certs,
            endpoints,
            self.client.take(),
        );
        Some(KafkaAccess {
            admin: self.admin()?,
            brokers_up: brokers_up(input),
            controllers,
            without_vote: input.nodes_without_claims.clone(),
        })
    }

    /// Users and topics wait from now on.
    pub fn disconnect(&mut self) {
        self.client = None;
        self.last = None;
    }

    pub async fn observe(
        &mut self,
        context: &Context,
        input: &BaseInput<'_>,
        certs: &ClusterCertificates,
    ) -> KafkaReading {
        let current = match self.connect(context, input, certs) {
            Some(access) => Some(self.read(&access, context.now()).await),
            None => None,
        };

        let log_ends = std::mem::take(&mut self.log_ends);
        if current.as_ref().is_some_and(|kafka| kafka.leaderless) {
            self.log_ends = controller_log_ends::observe(context, input, log_ends).await;
        }

        KafkaReading {
            admin: self.admin(),
            before: std::mem::replace(&mut self.last, current.clone()),
            current,
            log_ends: self.log_ends.found.clone(),
        }
    }

    async fn read(&mut self, access: &KafkaAccess, now: Timestamp) -> Arc<KafkaSnapshot> {
        let mut kafka = access.observe(now).await;
        if let Some(partitions) = &kafka.partitions {
            kafka.topic_minimums = self.topic_minimums.observe(&*access.admin, partitions, now).await;
        }

        let kafka = or_last_complete(kafka, self.last.as_ref());
        if kafka.partitions.is_some() || kafka.quorum.is_some() {
            self.answered_at = Some(kafka.at);
        }
        kafka
    }
}

/// An open client, and the endpoints and certificate that it was opened for.
#[derive(Clone)]
struct CachedClient {
    admin: Arc<dyn KafkaAdmin>,
    opened_for: String,
}

/// A client for the cluster's Kafka, and which of its nodes can answer.
pub struct KafkaAccess {
    pub admin: Arc<dyn KafkaAdmin>,
    /// At least one broker's pod is ready.
    brokers_up: bool,
    /// Ids of the running controllers.
    controllers: Vec<i32>,
    /// Those that have lost their volumes, and with them their vote. Their pods may wait without Kafka.
    without_vote: BTreeSet<i32>,
}

impl KafkaAccess {
    /// The nodes that answer questions about the whole cluster.
    pub const fn target(&self) -> Target {
        if self.brokers_up {
            Target::Brokers
        } else {
            Target::Controllers
        }
    }

    /// Reads the state of Kafka.
    async fn observe(&self, now: Timestamp) -> KafkaSnapshot {
        let mut kafka = KafkaSnapshot {
            at: now,
            ..KafkaSnapshot::default()
        };
        let admin = self.admin.as_ref();
        let target = self.target();

        let (quorum, features) =
            futures::future::join(admin.describe_quorum(target), admin.describe_features(target)).await;
        kafka.quorum = keep(quorum, &mut kafka.problem);
        kafka.features = keep(features, &mut kafka.problem);

        if kafka.quorum.as_ref().is_none_or(|quorum| quorum.leader_id.is_none()) {
            kafka.leaderless = is_leaderless(admin, &self.controllers, &self.without_vote).await;
        }

        if self.brokers_up && kafka.quorum.is_some() {
            let (brokers, partitions) =
                futures::future::join(admin.describe_cluster(true), admin.partitions_without_copies()).await;
            kafka.brokers = keep(brokers, &mut kafka.problem);
            kafka.partitions = keep(partitions, &mut kafka.problem);
            kafka.failed_dirs = failed_dirs(admin, &kafka).await;
        }

        kafka
    }
}

/// Endpoints of the running pods, with the server names that are in their certificates.
fn running_pod_endpoints(input: &BaseInput<'_>) -> Endpoints {
    let mut endpoints = Endpoints::default();
    // A new client asks the first node that answers, and a sick one may answer late or with old metadata.
    let mut nodes = input.nodes();
    nodes.sort_by_key(|node| input.cluster.maintenance.out_of_service.contains_key(&node.id));

    for node in nodes {
        let Some(pod) = input.pod(&node).filter(|pod| pod.running && !pod.terminating) else {
            continue;
        };
        let Some(host) = pod.host() else {
            continue;
        };

        let endpoint = |port: i32| Endpoint {
            node_id: Some(node.id),
            address: format!("{host}:{port}"),
            server_name: node.names.host.clone(),
        };
        let roles = input.current_roles(&node);
        if roles.broker && !is_about_to_stop(input, node.id) {
            endpoints.brokers.push(endpoint(ports::REPLICATION));
        }
        if roles.controller {
            endpoints.controllers.push(endpoint(ports::CONTROLLER));
        }
    }

    endpoints
}

/// Such a broker may hang, and its stop mustn't wait for its answers. One whose stop is blocked can run for long, so it
/// is observed as before.
fn is_about_to_stop(input: &BaseInput<'_>, broker: i32) -> bool {
    let level = input.cluster.maintenance.out_of_service.get(&broker);
    let mut entries = input.status().into_iter().flat_map(|status| &status.out_of_service);
    let is_blocked = entries.any(|entry| entry.node == broker && entry.blocked_by.is_some());

    level.is_some_and(|level| level.is_stopped()) && !is_blocked && input.cluster.brokers() > 1
}

/// Whether at least one broker's pod is ready.
fn brokers_up(input: &BaseInput<'_>) -> bool {
    let nodes = input.nodes();
    let mut brokers = nodes.iter().filter(|node| node.roles.broker);
    brokers.any(|node| input.pod(node).is_some_and(|pod| pod.ready))
}

/// Returns the cluster's client. It's opened again if the endpoints or the operator's certificate have changed. `None`
/// without endpoints.
fn cached_or_new_client(
    connections: &dyn Connections,
    cluster: &Cluster,
    certs: &ClusterCertificates,
    endpoints: Endpoints,
    open: Option<CachedClient>,
) -> Option<CachedClient> {
    if endpoints.brokers.is_empty() && endpoints.controllers.is_empty() {
        return None;
    }

    let (certificate, serial) = certs.operator(cluster)?;
    let opened_for = format!("{serial} {endpoints:?} {:?}", cluster.maintenance.out_of_service.keys());
    if let Some(known) = open.filter(|known| known.opened_for == opened_for) {
        return Some(known);
    }

    match connections.open(&certificate, endpoints) {
        Ok(admin) => Some(CachedClient { admin, opened_for }),
        Err(error) => {
            tracing::error!(%error, "can't open a Kafka client with the operator's certificate");
            None
        }
    }
}

/// How long the last complete observation replaces an incomplete one.
const MAX_FALLBACK_AGE: jiff::SignedDuration = jiff::SignedDuration::from_secs(20);

/// Returns the last complete observation for a while if this one is incomplete: a single lost answer doesn't mean that
/// the cluster has changed. Nothing that could do harm is decided from it.
fn or_last_complete(kafka: KafkaSnapshot, last: Option<&Arc<KafkaSnapshot>>) -> Arc<KafkaSnapshot> {
    match last {
        Some(last)
            if kafka.problem.is_some()
                && last.partitions.is_some()
                && is_recent(last.at, MAX_FALLBACK_AGE, kafka.at) =>
        {
            Arc::clone(last)
        }
        _ => Arc::new(kafka),
    }
}

/// Whether there is no active controller: some controllers answer, but none of them is active or follows one that may
/// be active. A controller without a majority keeps naming the last active controller (KIP-996). That one only counts
/// if it runs and doesn't answer.
async fn is_leaderless(admin: &dyn KafkaAdmin, controllers: &[i32], without_vote: &BTreeSet<i32>) -> bool {
    let requests = controllers.iter().map(|id| async move {
        match admin.describe_controllers(Target::Controller(*id)).await {
            Ok(answer) => Some((*id, answer.controller_id)),
            Err(error) => lacks_metadata(&error).then_some((*id, None)),
        }
    });
    let answers = futures::future::join_all(requests).await;
    let answers: BTreeMap<i32, Option<i32>> = answers.into_iter().flatten().collect();

    let may_lead = |id: &i32| match answers.get(id) {
        Some(named) => *named == Some(*id),
        None => controllers.contains(id) && !without_vote.contains(id),
    };
    !answers.is_empty() && !answers.values().flatten().any(may_lead)
}

/// The error of a controller with an empty disk: it doesn't know `metadata.version`, so it can't be the active
/// controller.
fn lacks_metadata(error: &KafkaError) -> bool {
    error.code() == Some(ErrorCode::UNSUPPORTED_VERSION)
}

/// Reads which log directories have failed, from unfenced brokers that have offline replicas.
async fn failed_dirs(admin: &dyn KafkaAdmin, kafka: &KafkaSnapshot) -> BTreeMap<i32, Vec<String>> {
    let Some(partitions) = &kafka.partitions else {
        return BTreeMap::new();
    };

    let serving: BTreeSet<i32> = kafka.all_serving().collect();
    let offline = partitions.partitions.iter().flat_map(|partition| &partition.offline);
    let suspects: BTreeSet<i32> = offline.filter(|id| serving.contains(id)).copied().collect();
    if suspects.is_empty() {
        return BTreeMap::new();
    }

    let log_dirs = read_log_dirs(admin, suspects.iter().copied().collect()).await;
    let failed = |id: i32| {
        let dirs = log_dirs.get(&id).and_then(|dirs| dirs.as_ref().ok());
        let failed = dirs.into_iter().flatten().filter(|dir| dir.error.is_some());
        failed.map(|dir| dir.path.clone()).collect()
    };
    suspects.into_iter().map(|id| (id, failed(id))).collect()
}

fn keep<T>(result: Result<T, KafkaError>, problem: &mut Option<String>) -> Option<T> {
    match result {
        Ok(value) => Some(value),
        Err(error) => {
            let cause = std::error::Error::source(&error).map_or_default(|cause| format!(": {cause}"));
            problem.get_or_insert(format!("{error}{cause}"));
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_kafka_client::views::PartitionsView;

    fn observe(second: i64, complete: bool) -> KafkaSnapshot {
        KafkaSnapshot {
            at: Timestamp::from_second(second).unwrap(),
            topic_minimums: Arc::default(),
            quorum: None,
            brokers: None,
            partitions: complete.then(PartitionsView::default),
            features: None,
            failed_dirs: BTreeMap::new(),
            leaderless: false,
            problem: (!complete).then(|| "timed out".to_owned()),
        }
    }

    #[test]
    fn the_last_complete_observation_replaces_an_incomplete_one_only_for_a_while() {
        let good = Arc::new(observe(100, true));
        assert_eq!(or_last_complete(observe(110, false), Some(&good)).at, good.at);
        assert!(or_last_complete(observe(120, false), Some(&good)).partitions.is_none());
        assert!(or_last_complete(observe(110, false), None).problem.is_some());
        assert_eq!(or_last_complete(observe(110, true), Some(&good)).at.as_second(), 110);

        // The clock was set back since the last observation.
        let ahead = Arc::new(observe(5_000, true));
        assert_eq!(or_last_complete(observe(110, false), Some(&ahead)).at.as_second(), 110);
        let incomplete = Arc::new(observe(100, false));
        assert_eq!(
            or_last_complete(observe(110, false), Some(&incomplete)).at.as_second(),
            110
        );
    }
}
