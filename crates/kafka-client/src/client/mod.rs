//! [`KafkaClient`] implements [`KafkaAdmin`] with network connections.
//!
//! Each method only names the request and the nodes that may get it. Requests are defined in `wire`, calls that need
//! several requests in `batches`, and routing and retries in `call`.

mod batches;
pub mod bootstrap;
pub(crate) mod call;
mod silent_nodes;
pub(crate) mod throttle;

use super::admin::{AdminFuture, KafkaAdmin};
use super::configs::{ConfigChange, ConfigOp, ConfigQuery, ConfigResource};
use super::connection::endpoint::{Endpoints, Target};
use super::connection::pool::{Pool, Transport};
use super::connection::response_memory::ResponseBudget;
use super::connection::{ConnectionSettings, sizes};
use super::errors::{KafkaError, Outcomes, ResourceConfigs};
use super::features::FeatureChange;
use super::groups::lag_query::{LagQuery, LagReading};
use super::log::metadata_log::{ElectionPage, election_page};
use super::log::{ClusterMetadata, Leader, ReadFrom};
use super::partition::{LogDir, LogEnds, Reassignment, TopicPartition};
use super::tiered_storage::tiered_topics::{RemoteRead, TieredLog};
use super::topics::topic_id::TopicId;
use super::users::acls::{AclBinding, AclFilter};
use super::users::quotas::{QuotaChange, QuotaEntity, QuotaFilter, QuotaValues};
use super::views::{
    ClusterView, ControllerRegistration, FeaturesView, NewPartitions, NewTopic, PartitionState, PartitionsView,
    QuorumView, Readers, ScramCredential, ScramDeletion, ScramUpsert, VoterEndpoint, VoterKey,
};
use super::wire;
use bytes::Bytes;
use call::{Api, Caller, Limits, Observer};
use futures::FutureExt;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// More would delay the first answer.
const MAX_EARLY_CONNECTIONS: usize = 12;

/// Limits of a client. The defaults suit the operator; probes should use shorter ones.
#[derive(Debug, Clone)]
pub struct ClientOptions {
    /// Shown in the brokers' request log.
    pub client_id: String,
    /// Deadline of a call, including all its attempts.
    pub call_timeout: Duration,
    /// How long one node may take for one response.
    pub attempt_timeout: Duration,
    /// Time limit for the TCP connect, for the TLS handshake and for `ApiVersions`, each.
    pub dial_timeout: Duration,
    /// How many more times all candidate nodes are tried after transient errors, until the deadline.
    pub retries: usize,
    /// For how long calls to one node fail at once after a connection to it has timed out.
    pub silent_node_pause: Duration,
    /// Largest accepted response, in bytes. Most requests have a lower limit.
    pub max_frame: usize,
    /// Largest accepted response with records, in bytes. With it, the client has memory of its own for two such
    /// responses.
    pub max_fetch: Option<usize>,
}

impl Default for ClientOptions {
    fn default() -> Self {
        Self {
            client_id: "productionkafka".to_owned(),
            call_timeout: Duration::from_secs(20),
            attempt_timeout: Duration::from_secs(8),
            dial_timeout: Duration::from_secs(3),
            retries: 5,
            silent_node_pause: Duration::ZERO,
            max_frame: sizes::LARGEST,
            max_fetch: None,
        }
    }
}

/// An admin client of one cluster. It connects on the first call.
pub struct KafkaClient {
    pub(crate) caller: Caller,
    attempt_timeout: Duration,
    budget: Arc<ResponseBudget>,
}

impl KafkaClient {
    pub fn new(transport: Transport, endpoints: Endpoints, options: ClientOptions) -> Self {
        let budget = match options.max_fetch {
            Some(max_fetch) => {
                let two_responses = max_fetch.max(sizes::LARGEST).saturating_mul(2);
                Arc::new(ResponseBudget::new(two_responses))
            }
            None => ResponseBudget::shared(),
        };
        Self::within(budget, transport, endpoints, options)
    }

    /// A client with connections of its own. It shares the endpoints, the credentials and the memory of this one.
    #[must_use]
    pub fn sibling(&self, options: ClientOptions) -> Self {
        let budget = Arc::clone(&self.budget);
        let mut sibling = Self::within(budget, self.caller.transport(), Endpoints::default(), options);
        sibling.caller.follow(&self.caller);
        sibling
    }

    /// Like [`Self::new`], but takes the memory for large responses from `budget`.
    pub(super) fn within(
        budget: Arc<ResponseBudget>,
        transport: Transport,
        endpoints: Endpoints,
        options: ClientOptions,
    ) -> Self {
        let settings = ConnectionSettings {
            client_id: options.client_id,
            max_frame: options.max_frame,
            max_fetch: options.max_fetch,
            patience: options.attempt_timeout,
            budget: Arc::clone(&budget),
        };
        let pool = Pool::new(transport, settings, options.dial_timeout);

        let limits = Limits {
            call: options.call_timeout,
            attempt: options.attempt_timeout,
            retries: options.retries,
            dial: options.dial_timeout,
            silent_node_pause: options.silent_node_pause,
        };

        Self {
            caller: Caller::new(pool, limits, endpoints),
            attempt_timeout: options.attempt_timeout,
            budget,
        }
    }

    /// Notifies `observer` of each call.
    #[must_use]
    pub fn observed(self, observer: Arc<dyn Observer>) -> Self {
        Self {
            caller: self.caller.observed(observer),
            ..self
        }
    }

    /// Uses the brokers of this layout from now on, and the bootstrap addresses if none of them answers.
    pub fn use_brokers(&self, layout: &ClusterMetadata) {
        self.caller.set_brokers(layout.brokers.clone());
    }

    /// For a command that will ask every broker, but only after a first answer. Through a forwarded port, a new connection
    /// takes seven round trips, and this lets the connections take them at the same time.
    pub fn connect_to_brokers_ahead(&self) {
        self.caller.connect_ahead(MAX_EARLY_CONNECTIONS);
    }

    fn ask<'a, A: Api + 'a>(&'a self, target: Target, api: A) -> AdminFuture<'a, A::Output> {
        self.caller.call(target, api).boxed()
    }

    /// The timeout that Kafka gets for a change. It is shorter than the client's own, so that Kafka reports the
    /// timeout.
    pub(crate) fn broker_timeout_ms(&self) -> i32 {
        i32::try_from((self.attempt_timeout * 3 / 4).as_millis()).unwrap_or(i32::MAX)
    }
}

fn partition_count(partitions: Option<i32>) -> usize {
    partitions.and_then(|count| usize::try_from(count).ok()).unwrap_or(1)
}

impl KafkaAdmin for KafkaClient {
    fn describe_quorum(&self, target: Target) -> AdminFuture<'_, QuorumView> {
        self.ask(target, wire::quorum::DescribeQuorum)
    }

    fn describe_cluster(&self, include_fenced: bool) -> AdminFuture<'_, ClusterView> {
        let api = wire::cluster::DescribeCluster::Brokers { include_fenced };
        self.ask(Target::Brokers, api)
    }

    fn describe_controllers(&self, target: Target) -> AdminFuture<'_, ClusterView> {
        self.ask(target, wire::cluster::DescribeCluster::Controllers)
    }

    fn partitions(&self) -> AdminFuture<'_, PartitionsView> {
        self.ask(Target::Brokers, wire::partitions::Partitions::default())
    }

    fn partitions_with_elr(&self) -> AdminFuture<'_, PartitionsView> {
        self.eligible_leaders().boxed()
    }

    fn query_configs(&self, resources: Vec<ConfigResource>, query: ConfigQuery) -> AdminFuture<'_, ResourceConfigs> {
        self.configs_of(resources, query).boxed()
    }

    fn remote_read(&self, broker: i32, partitions: Vec<PartitionState>) -> AdminFuture<'_, RemoteRead> {
        async move { self.try_remote_read(broker, &partitions).await }.boxed()
    }

    fn tiered_logs(&self, broker: i32, partitions: Vec<PartitionState>) -> AdminFuture<'_, Vec<TieredLog>> {
        async move { self.read_tiered_logs(broker, &partitions).await }.boxed()
    }

    fn read_remote_record(&self, broker: i32, from: ReadFrom) -> AdminFuture<'_, RemoteRead> {
        self.try_remote_record(broker, from).boxed()
    }

    fn delete_all_records(
        &self,
        leader: i32,
        partitions: Vec<TopicPartition>,
    ) -> AdminFuture<'_, Outcomes<TopicPartition>> {
        const HIGH_WATERMARK: i64 = -1;

        let before = partitions.into_iter().map(|id| (id, HIGH_WATERMARK)).collect();
        async move {
            let starts = self.delete_records(leader, before).await?;
            Ok(starts.into_iter().map(|(id, start)| (id, start.map(drop))).collect())
        }
        .boxed()
    }

    fn incremental_alter_configs(
        &self,
        changes: Vec<ConfigChange>,
        validate_only: bool,
    ) -> AdminFuture<'_, Outcomes<ConfigResource>> {
        self.change_configs(changes, validate_only).boxed()
    }

    fn alter_broker_defaults(&self, via: i32, ops: Vec<ConfigOp>) -> AdminFuture<'_, Outcomes<ConfigResource>> {
        let resource = ConfigResource::ClusterDefault;
        let api = wire::configs::AlterConfigs {
            changes: vec![ConfigChange { resource, ops }],
            validate_only: false,
        };
        self.ask(Target::Node(via), api)
    }

    fn describe_loggers(&self, node: Target) -> AdminFuture<'_, ResourceConfigs> {
        self.loggers_of(node).boxed()
    }

    fn alter_loggers(
        &self,
        node: Target,
        levels: BTreeMap<String, String>,
    ) -> AdminFuture<'_, Outcomes<ConfigResource>> {
        self.set_levels(node, levels).boxed()
    }

    fn create_topics(&self, topics: Vec<NewTopic>, validate_only: bool) -> AdminFuture<'_, Outcomes<String>> {
        let records = |topic: &NewTopic| 1 + partition_count(topic.partitions) + topic.config.len();
        let request = move |topics| wire::topics::CreateTopics {
            topics,
            validate_only,
            timeout_ms: self.broker_timeout_ms(),
        };
        self.in_batches(topics, records, request).boxed()
    }

    fn create_partitions(&self, topics: Vec<NewPartitions>, validate_only: bool) -> AdminFuture<'_, Outcomes<String>> {
        let records = |topic: &NewPartitions| partition_count(Some(topic.count));
        let request = move |topics| wire::topics::CreatePartitions {
            topics,
            validate_only,
            timeout_ms: self.broker_timeout_ms(),
        };
        self.in_batches(topics, records, request).boxed()
    }

    fn delete_topics(&self, topics: Vec<TopicId>) -> AdminFuture<'_, Outcomes<TopicId>> {
        let timeout_ms = self.broker_timeout_ms();
        self.ask(Target::Brokers, wire::topics::DeleteTopics { topics, timeout_ms })
    }

    fn describe_user_scram(&self, users: Vec<String>) -> AdminFuture<'_, BTreeMap<String, Vec<ScramCredential>>> {
        self.ask(Target::Brokers, wire::scram::DescribeScram { users })
    }

    fn alter_user_scram(
        &self,
        upserts: Vec<ScramUpsert>,
        deletions: Vec<ScramDeletion>,
    ) -> AdminFuture<'_, Outcomes<String>> {
        self.ask(Target::Brokers, wire::scram::AlterScram { upserts, deletions })
    }

    fn describe_acls(&self, filter: AclFilter) -> AdminFuture<'_, Vec<AclBinding>> {
        self.ask(Target::Brokers, wire::acls::DescribeAcls { filter })
    }

    fn create_acls(&self, bindings: Vec<AclBinding>) -> AdminFuture<'_, Outcomes<AclBinding>> {
        self.change_acls(bindings, |bindings| wire::acls::CreateAcls { bindings })
            .boxed()
    }

    fn delete_acls(&self, bindings: Vec<AclBinding>) -> AdminFuture<'_, Outcomes<AclBinding>> {
        self.change_acls(bindings, |bindings| wire::acls::DeleteAcls { bindings })
            .boxed()
    }

    fn describe_features(&self, target: Target) -> AdminFuture<'_, FeaturesView> {
        self.ask(target, wire::features::DescribeFeatures)
    }

    fn update_features(&self, changes: Vec<FeatureChange>, validate_only: bool) -> AdminFuture<'_, Outcomes<String>> {
        let timeout_ms = self.broker_timeout_ms();
        let api = wire::features::UpdateFeatures {
            changes,
            validate_only,
            timeout_ms,
        };
        self.ask(Target::Brokers, api)
    }

    fn elect_preferred_leaders(
        &self,
        partitions: Option<Vec<TopicPartition>>,
    ) -> AdminFuture<'_, Outcomes<TopicPartition>> {
        self.elect(wire::reassignments::ElectionType::Preferred, partitions)
            .boxed()
    }

    fn alter_partition_reassignments(
        &self,
        targets: BTreeMap<TopicPartition, Option<Vec<i32>>>,
        allow_factor_change: bool,
    ) -> AdminFuture<'_, Outcomes<TopicPartition>> {
        self.reassign(targets, allow_factor_change).boxed()
    }

    fn list_partition_reassignments(&self) -> AdminFuture<'_, BTreeMap<TopicPartition, Reassignment>> {
        let timeout_ms = self.broker_timeout_ms();
        self.ask(Target::Brokers, wire::reassignments::ListReassignments { timeout_ms })
    }

    fn describe_log_dirs(&self, brokers: Vec<i32>) -> AdminFuture<'_, BTreeMap<i32, Result<Vec<LogDir>, KafkaError>>> {
        self.log_dirs_of(brokers).map(Ok).boxed()
    }

    fn group_lags(&self, query: LagQuery) -> AdminFuture<'_, LagReading> {
        self.read_lags(query).boxed()
    }

    fn readers(&self, topics: BTreeSet<String>) -> AdminFuture<'_, Readers> {
        self.find_readers(topics).boxed()
    }

    fn share_groups(&self, brokers: Vec<i32>) -> futures::future::BoxFuture<'_, BTreeSet<String>> {
        self.list_share_groups(brokers).boxed()
    }

    fn passed_offsets(&self, group: String) -> AdminFuture<'_, BTreeMap<String, i64>> {
        self.count_passed_offsets(group).boxed()
    }

    fn high_watermarks(&self, leader: i32, partitions: Vec<TopicPartition>) -> AdminFuture<'_, LogEnds> {
        let query = wire::log_ends::OffsetQuery::HighWatermark;
        async move { self.list_ends(leader, query, &partitions).await }.boxed()
    }

    fn epoch_ends(
        &self,
        leader: i32,
        epochs: BTreeMap<TopicPartition, i32>,
    ) -> AdminFuture<'_, BTreeMap<TopicPartition, i64>> {
        self.ask(Target::Node(leader), wire::log_ends::EpochEnds { epochs })
    }

    fn unclean_elections(&self, controller: Leader, offset: i64) -> AdminFuture<'_, ElectionPage> {
        election_page(&self.caller, controller, offset).boxed()
    }

    fn alter_replica_log_dirs(
        &self,
        broker: i32,
        moves: BTreeMap<TopicPartition, String>,
    ) -> AdminFuture<'_, Outcomes<TopicPartition>> {
        let moves = moves.into_iter().collect();
        self.ask(Target::Node(broker), wire::log_dirs::AlterLogDirs { moves })
    }

    fn last_value(&self, topic: String) -> AdminFuture<'_, Option<Bytes>> {
        async move { Ok(self.value_before(&topic, None).await?.map(|value| value.bytes)) }.boxed()
    }

    fn append_value(&self, topic: String, value: Bytes) -> AdminFuture<'_, ()> {
        async move { self.append(&topic, &value, None).await.map(drop) }.boxed()
    }

    fn entries(&self, topic: String, prefixes: Vec<String>) -> AdminFuture<'_, BTreeMap<String, Bytes>> {
        async move { self.read_entries(topic, &prefixes).await }.boxed()
    }

    fn append_entries(&self, topic: String, entries: BTreeMap<String, String>) -> AdminFuture<'_, ()> {
        async move { self.write_entries(&topic, &entries).await }.boxed()
    }

    fn describe_client_quotas(&self, filter: QuotaFilter) -> AdminFuture<'_, BTreeMap<QuotaEntity, QuotaValues>> {
        self.ask(Target::Brokers, wire::quotas::DescribeQuotas { filter })
    }

    fn alter_client_quotas(
        &self,
        changes: Vec<QuotaChange>,
        validate_only: bool,
    ) -> AdminFuture<'_, Outcomes<QuotaEntity>> {
        let api = wire::quotas::AlterQuotas { changes, validate_only };
        self.ask(Target::Brokers, api)
    }

    fn add_raft_voter(
        &self,
        target: Target,
        cluster_id: String,
        voter: VoterKey,
        listeners: Vec<VoterEndpoint>,
    ) -> AdminFuture<'_, ()> {
        let timeout_ms = self.broker_timeout_ms();
        let api = wire::voters::AddVoter {
            cluster_id,
            voter,
            listeners,
            timeout_ms,
        };
        self.ask(target, api)
    }

    fn remove_raft_voter(&self, target: Target, cluster_id: String, voter: VoterKey) -> AdminFuture<'_, ()> {
        self.ask(target, wire::voters::RemoveVoter { cluster_id, voter })
    }

    fn register_controller(&self, registration: ControllerRegistration) -> AdminFuture<'_, ()> {
        let api = wire::registrations::RegisterController { registration };
        self.ask(Target::Controllers, api)
    }

    fn unregister_controller(&self, controller_id: i32) -> AdminFuture<'_, ()> {
        let api = wire::registrations::UnregisterController { controller_id };
        self.ask(Target::Brokers, api)
    }

    fn unregister_broker(&self, broker_id: i32) -> AdminFuture<'_, ()> {
        self.ask(Target::Brokers, wire::registrations::UnregisterBroker { broker_id })
    }
}
