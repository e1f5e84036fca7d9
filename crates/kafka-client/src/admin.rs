//! [`KafkaAdmin`]: every admin request that the operator sends to a Kafka cluster.
//!
//! The trait is object safe (`Arc<dyn KafkaAdmin>`), so that tests can replace Kafka with a cluster in memory. An outer
//! `Err` means that the whole call failed; errors of single items are values in [`Outcomes`]. The methods make no
//! decisions.

use super::configs::{ConfigChange, ConfigEntry, ConfigOp, ConfigQuery, ConfigResource};
use super::connection::endpoint::Target;
use super::errors::{BrokerError, ErrorCode, KafkaError, Outcomes, ResourceConfigs};
use super::features::FeatureChange;
use super::groups::lag_query::{LagQuery, LagReading};
use super::log::metadata_log::ElectionPage;
use super::log::{Leader, ReadFrom};
use super::partition::{LogDir, LogEnds, Reassignment, TopicPartition};
use super::tiered_storage::tiered_topics::{RemoteRead, TieredLog, TieredTopics, Uploads};
use super::topics::topic_id::TopicId;
use super::users::acls::{AclBinding, AclFilter};
use super::users::quotas::{QuotaChange, QuotaEntity, QuotaFilter, QuotaValues};
use super::views::{
    ClusterView, ControllerRegistration, FeaturesView, NewPartitions, NewTopic, PartitionState, PartitionsView,
    QuorumView, Readers, ScramCredential, ScramDeletion, ScramUpsert, VoterEndpoint, VoterKey,
};
use bytes::Bytes;
use futures::FutureExt;
use futures::future::BoxFuture;
use std::collections::{BTreeMap, BTreeSet};

/// The result of every method. It arrives within the client's overall deadline.
pub type AdminFuture<'a, T> = BoxFuture<'a, Result<T, KafkaError>>;

/// The topic setting for how many replicas must be in sync before the partition accepts writes with `acks=all`.
const MIN_IN_SYNC_REPLICAS: &str = "min.insync.replicas";

/// The admin operations of one Kafka cluster.
pub trait KafkaAdmin: Send + Sync {
    /// The metadata quorum as its leader reports it (`DescribeQuorum`, KIP-595 and KIP-853).
    fn describe_quorum(&self, target: Target) -> AdminFuture<'_, QuorumView>;

    /// The cluster id and the brokers. `include_fenced` adds registered brokers that are stopped or starting
    /// (KIP-1073).
    fn describe_cluster(&self, include_fenced: bool) -> AdminFuture<'_, ClusterView>;

    /// The registered controllers with their endpoints, and the active controller that the answering node follows. The
    /// request goes to the controllers' own listeners (KIP-919). A controller that has no metadata yet does not answer.
    fn describe_controllers(&self, target: Target) -> AdminFuture<'_, ClusterView>;

    /// All partitions of all topics, from one consistent metadata image of one broker.
    fn partitions(&self) -> AdminFuture<'_, PartitionsView>;

    /// Like [`Self::partitions`], but with eligible leader replicas (KIP-966). The response comes in pages of 2000
    /// partitions, all from the same broker, and the metadata may change between two pages. Brokers that don't support
    /// this request get the one of [`Self::partitions`] instead.
    fn partitions_with_elr(&self) -> AdminFuture<'_, PartitionsView>;

    /// Like [`Self::partitions`], but without the replicas that a reassignment is still copying. As in Kafka's own
    /// metric, they don't make a partition under-replicated (KIP-352).
    fn partitions_without_copies(&self) -> AdminFuture<'_, PartitionsView> {
        async {
            let mut view = self.partitions().await?;
            let is_all_in_sync = view
                .partitions
                .iter()
                .all(|partition| partition.isr.len() == partition.replicas.len());
            if is_all_in_sync {
                return Ok(view);
            }

            // Only the controller knows them. Without it, too much under-replication is reported rather than nothing.
            let reassignments = self.list_partition_reassignments().await;
            let reassignments = reassignments
                .inspect_err(|error| tracing::debug!(%error, "can't list reassignments"))
                .unwrap_or_default();

            for partition in &mut view.partitions {
                if let Some(reassignment) = reassignments.get(&partition.id()) {
                    partition
                        .replicas
                        .retain(|id| partition.isr.contains(id) || !reassignment.adding.contains(id));
                }
            }
            Ok(view)
        }
        .boxed()
    }

    /// The effective configuration of each resource. The request for `Broker(id)` goes to that broker, all others to
    /// any broker.
    fn query_configs(&self, resources: Vec<ConfigResource>, query: ConfigQuery) -> AdminFuture<'_, ResourceConfigs>;

    /// All keys of each resource, without synonyms.
    fn describe_configs(&self, resources: Vec<ConfigResource>) -> AdminFuture<'_, ResourceConfigs> {
        self.query_configs(resources, ConfigQuery::default())
    }

    /// The effective `min.insync.replicas` of each topic. If it can't be read for a topic, that topic's entry is an
    /// error.
    fn min_in_sync_replicas(
        &self,
        topics: Vec<String>,
    ) -> AdminFuture<'_, BTreeMap<String, Result<usize, BrokerError>>> {
        let query = ConfigQuery {
            keys: Some(vec![MIN_IN_SYNC_REPLICAS.to_owned()]),
            synonyms: false,
        };
        let described = self.query_configs(topics.into_iter().map(ConfigResource::Topic).collect(), query);

        async move {
            let mut by_topic = BTreeMap::new();
            for (resource, entries) in described.await? {
                if let ConfigResource::Topic(name) = resource {
                    by_topic.insert(name, entries.and_then(|entries| min_in_sync(&entries)));
                }
            }
            Ok(by_topic)
        }
        .boxed()
    }

    /// Those of these topics that are tiered. It fails unless Kafka describes each one that exists.
    fn tiered_topics(&self, topics: Vec<String>) -> AdminFuture<'_, TieredTopics> {
        let query = ConfigQuery {
            keys: Some(Uploads::keys()),
            synonyms: false,
        };
        let described = self.query_configs(topics.into_iter().map(ConfigResource::Topic).collect(), query);

        async move {
            let mut tiered = TieredTopics::new();
            for (resource, entries) in described.await? {
                let ConfigResource::Topic(name) = resource else {
                    continue;
                };
                match entries {
                    Ok(entries) => tiered.extend(Uploads::of(&entries).map(|uploads| (name, uploads))),
                    Err(error) if error.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {}
                    Err(error) => return Err(KafkaError::of_topic("DescribeConfigs", &name, error)),
                }
            }
            Ok(tiered)
        }
        .boxed()
    }

    /// Whether a broker serves the remote records of these tiered partitions, of which it has replicas.
    fn remote_read(&self, broker: i32, partitions: Vec<PartitionState>) -> AdminFuture<'_, RemoteRead>;

    /// The offsets of a broker's replicas of these tiered partitions. Those with an error are left out.
    fn tiered_logs(&self, broker: i32, partitions: Vec<PartitionState>) -> AdminFuture<'_, Vec<TieredLog>>;

    /// Whether a broker serves this record, which is only in the bucket.
    fn read_remote_record(&self, broker: i32, from: ReadFrom) -> AdminFuture<'_, RemoteRead>;

    /// Moves the start of these partitions to their high watermark. The broker must be their leader.
    fn delete_all_records(
        &self,
        leader: i32,
        partitions: Vec<TopicPartition>,
    ) -> AdminFuture<'_, Outcomes<TopicPartition>>;

    /// Sets and deletes dynamic configuration. Changes of `Broker(id)` go to that broker, which validates the values,
    /// or to a controller if the client has no endpoint for the broker.
    fn incremental_alter_configs(
        &self,
        changes: Vec<ConfigChange>,
        validate_only: bool,
    ) -> AdminFuture<'_, Outcomes<ConfigResource>>;

    /// Sets and deletes the defaults of all brokers with a request to the broker `via`. That broker validates the
    /// values, and compares sizes of thread pools with its own current sizes.
    fn alter_broker_defaults(&self, via: i32, ops: Vec<ConfigOp>) -> AdminFuture<'_, Outcomes<ConfigResource>>;

    /// The levels of the loggers in a node's process, as configuration of `Loggers(id)`. `node` is `Target::Node` or
    /// `Target::Controller`.
    fn describe_loggers(&self, node: Target) -> AdminFuture<'_, ResourceConfigs>;

    /// Sets levels of existing loggers, by name. The process forgets them when it ends.
    fn alter_loggers(
        &self,
        node: Target,
        levels: BTreeMap<String, String>,
    ) -> AdminFuture<'_, Outcomes<ConfigResource>>;

    /// Creates topics. The outcome of a topic that exists already is `TOPIC_ALREADY_EXISTS`.
    fn create_topics(&self, topics: Vec<NewTopic>, validate_only: bool) -> AdminFuture<'_, Outcomes<String>>;

    /// Increases partition counts. Kafka can't decrease them.
    fn create_partitions(&self, topics: Vec<NewPartitions>, validate_only: bool) -> AdminFuture<'_, Outcomes<String>>;

    /// Deletes topics and their records. Topics are identified by id, so that a late request can't delete a topic that
    /// was recreated under the same name.
    fn delete_topics(&self, topics: Vec<TopicId>) -> AdminFuture<'_, Outcomes<TopicId>>;

    /// The SCRAM credentials, without secrets, of the named users, or of all users if `users` is empty. Users without
    /// credentials are missing from the map.
    fn describe_user_scram(&self, users: Vec<String>) -> AdminFuture<'_, BTreeMap<String, Vec<ScramCredential>>>;

    /// Writes and removes SCRAM credentials. Outcomes are by user name.
    fn alter_user_scram(
        &self,
        upserts: Vec<ScramUpsert>,
        deletions: Vec<ScramDeletion>,
    ) -> AdminFuture<'_, Outcomes<String>>;

    /// The ACLs that match `filter`.
    fn describe_acls(&self, filter: AclFilter) -> AdminFuture<'_, Vec<AclBinding>>;

    /// Creates ACLs. An ACL that exists already is not an error.
    fn create_acls(&self, bindings: Vec<AclBinding>) -> AdminFuture<'_, Outcomes<AclBinding>>;

    /// Deletes exactly these ACLs. An ACL that doesn't exist is not an error.
    fn delete_acls(&self, bindings: Vec<AclBinding>) -> AdminFuture<'_, Outcomes<AclBinding>>;

    /// The finalized feature levels (`metadata.version`, `kraft.version`, …) and the levels that the answering node
    /// supports.
    fn describe_features(&self, target: Target) -> AdminFuture<'_, FeaturesView>;

    /// Changes finalized feature levels. Callers change one feature per call, because from version 2 of the request on
    /// Kafka returns only one result for all features. After a timeout, read the features again before any other
    /// change.
    fn update_features(&self, changes: Vec<FeatureChange>, validate_only: bool) -> AdminFuture<'_, Outcomes<String>>;

    /// Elects the preferred leaders of these partitions, or of all partitions if `None`. A preferred replica that leads
    /// already is not an error; one that is not in sync is `PREFERRED_LEADER_NOT_AVAILABLE`. With `None`, only
    /// partitions that needed an election have an outcome.
    fn elect_preferred_leaders(
        &self,
        partitions: Option<Vec<TopicPartition>>,
    ) -> AdminFuture<'_, Outcomes<TopicPartition>>;

    /// Assigns new replicas to partitions, the preferred leader first. `None` cancels the partition's reassignment.
    /// Unless `allow_factor_change` is set, Kafka 4.1 and later reject a different number of replicas (KIP-860). After
    /// a timeout, list the reassignments before any other change.
    fn alter_partition_reassignments(
        &self,
        targets: BTreeMap<TopicPartition, Option<Vec<i32>>>,
        allow_factor_change: bool,
    ) -> AdminFuture<'_, Outcomes<TopicPartition>>;

    /// All reassignments in progress, including those that the operator didn't start.
    fn list_partition_reassignments(&self) -> AdminFuture<'_, BTreeMap<TopicPartition, Reassignment>>;

    /// The log dirs of each broker, as that broker reports them. If a broker doesn't answer, only its own entry is an
    /// error.
    fn describe_log_dirs(&self, brokers: Vec<i32>) -> AdminFuture<'_, BTreeMap<i32, Result<Vec<LogDir>, KafkaError>>>;

    /// The lag of each group that these brokers coordinate. It takes many calls, and may last a minute.
    fn group_lags(&self, query: LagQuery) -> AdminFuture<'_, LagReading>;

    /// The groups whose members read these topics. A topic without any is left out.
    fn readers(&self, topics: BTreeSet<String>) -> AdminFuture<'_, Readers>;

    /// The share groups that these brokers coordinate. Those of a broker that doesn't answer at once are left out.
    fn share_groups(&self, brokers: Vec<i32>) -> BoxFuture<'_, BTreeSet<String>>;

    /// How many offsets that a topic still has lie before the group's position. A topic without any is left out.
    fn passed_offsets(&self, group: String) -> AdminFuture<'_, BTreeMap<String, i64>>;

    /// The high watermarks of partitions that this broker leads, with its leader epochs.
    fn high_watermarks(&self, leader: i32, partitions: Vec<TopicPartition>) -> AdminFuture<'_, LogEnds>;

    /// The offsets at which these epochs end in the leader's logs, or -1 for an epoch that it doesn't know.
    fn epoch_ends(
        &self,
        leader: i32,
        epochs: BTreeMap<TopicPartition, i32>,
    ) -> AdminFuture<'_, BTreeMap<TopicPartition, i64>>;

    /// The changes of leaders, unclean or not, in the part of the active controller's metadata log that begins at this offset.
    fn unclean_elections(&self, controller: Leader, offset: i64) -> AdminFuture<'_, ElectionPage>;

    /// Moves replicas of one broker to other log dirs of the same broker, given by path.
    fn alter_replica_log_dirs(
        &self,
        broker: i32,
        moves: BTreeMap<TopicPartition, String>,
    ) -> AdminFuture<'_, Outcomes<TopicPartition>>;

    /// The value of the last record in a topic with one partition; `None` if there's no such topic or record.
    fn last_value(&self, topic: String) -> AdminFuture<'_, Option<Bytes>>;

    /// Writes a record with this value to a topic with one partition.
    fn append_value(&self, topic: String, value: Bytes) -> AdminFuture<'_, ()>;

    /// The last value of each key with one of these prefixes, in a compacted topic with one partition. Empty if there's
    /// no such topic.
    fn entries(&self, topic: String, prefixes: Vec<String>) -> AdminFuture<'_, BTreeMap<String, Bytes>>;

    /// Writes a record for each key to a topic with one partition.
    fn append_entries(&self, topic: String, entries: BTreeMap<String, String>) -> AdminFuture<'_, ()>;

    /// The quotas of users and client ids that match `filter`.
    fn describe_client_quotas(&self, filter: QuotaFilter) -> AdminFuture<'_, BTreeMap<QuotaEntity, QuotaValues>>;

    /// Sets and removes quotas.
    fn alter_client_quotas(
        &self,
        changes: Vec<QuotaChange>,
        validate_only: bool,
    ) -> AdminFuture<'_, Outcomes<QuotaEntity>>;

    /// Adds an observer that has caught up to the voters (KIP-853). `target` must be the leader: if another node
    /// returns an error, it may have been the leader a moment ago and may have written the change. After any error
    /// except a clear rejection, read the quorum again before any other change.
    fn add_raft_voter(
        &self,
        target: Target,
        cluster_id: String,
        voter: VoterKey,
        listeners: Vec<VoterEndpoint>,
    ) -> AdminFuture<'_, ()>;

    /// Removes a voter (KIP-853). The same rules apply as for [`Self::add_raft_voter`].
    fn remove_raft_voter(&self, target: Target, cluster_id: String, voter: VoterKey) -> AdminFuture<'_, ()>;

    /// Registers a controller and replaces its earlier registration. Controllers send the same request when they start
    /// (KIP-919).
    fn register_controller(&self, registration: ControllerRegistration) -> AdminFuture<'_, ()>;

    /// Removes the registration of a stopped controller that is not a voter (KIP-1312; from `metadata.version` 33 on).
    /// If the controller isn't registered, the error is `CONTROLLER_ID_NOT_REGISTERED`.
    fn unregister_controller(&self, controller_id: i32) -> AdminFuture<'_, ()>;

    /// Removes the registration of a stopped broker. A running broker would register again.
    fn unregister_broker(&self, broker_id: i32) -> AdminFuture<'_, ()>;
}

fn min_in_sync(entries: &[ConfigEntry]) -> Result<usize, BrokerError> {
    let entry = entries.iter().find(|entry| entry.name == MIN_IN_SYNC_REPLICAS);
    let value = entry.and_then(|entry| entry.value.as_deref());

    value.and_then(|value| value.parse().ok()).ok_or_else(|| {
        let what = format!("{MIN_IN_SYNC_REPLICAS} is {value:?}, not a number");
        BrokerError::new(ErrorCode::INVALID_CONFIG, Some(what))
    })
}
