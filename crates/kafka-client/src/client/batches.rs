//! Calls that need several requests: batches that stay below Kafka's limits, and one request for each broker.
//!
//! This module decides which node gets each request; `call` does the retries.

use super::KafkaClient;
use super::call::Api;
use crate::admin::KafkaAdmin as _;
use crate::configs::{ConfigChange, ConfigQuery, ConfigResource};
use crate::connection::endpoint::Target;
use crate::errors::{BrokerError, ErrorCode, KafkaError, Outcomes, ResourceConfigs};
use crate::partition::{LogDir, TopicPartition};
use crate::users::acls::AclBinding;
use crate::views::PartitionsView;
use crate::wire;
use crate::wire::reassignments::ElectionType;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

/// Resources in one `DescribeConfigs` request, so that the response stays far below the size limit.
const CONFIG_BATCH: usize = 200;
/// The same for a query that asks for only a few keys of each resource.
const FEW_KEYS_BATCH: usize = 5000;
/// Items in one request that changes settings, topics, partitions or ACLs.
const CHANGE_BATCH: usize = 500;
/// Partitions in one request for leader elections. Kafka rejects the whole request if it causes more than 10 000
/// metadata records, at least one for each partition.
const ELECTION_BATCH: usize = 1000;
/// Metadata records that one request for topics or partitions may cause. Kafka writes at most 10 000 for one request
/// and otherwise rejects all of it (`ReplicationControlManager`, `MAX_RECORDS_PER_USER_OP`).
const MAX_RECORDS_PER_REQUEST: usize = 5_000;
/// If Kafka rejects a batch with at most this many records, its size isn't the reason, but a policy of the cluster.
const FEW_RECORDS: usize = 500;

impl KafkaClient {
    /// Sends at most `size` items in each request.
    async fn in_chunks<T: Clone, K: Ord, V, A: Api<Output = BTreeMap<K, V>>>(
        &self,
        target: Target,
        items: &[T],
        size: usize,
        request: impl Fn(Vec<T>) -> A,
    ) -> Result<A::Output, KafkaError> {
        let mut answers = BTreeMap::new();
        for chunk in items.chunks(size) {
            let api = request(chunk.to_vec());
            answers.extend(self.caller.call(target, api).await?);
        }
        Ok(answers)
    }

    pub(crate) async fn configs_of(
        &self,
        resources: Vec<ConfigResource>,
        query: ConfigQuery,
    ) -> Result<ResourceConfigs, KafkaError> {
        let mut described = ResourceConfigs::new();
        let listed = Arc::default();
        let batch_size = if query.keys.is_some() {
            FEW_KEYS_BATCH
        } else {
            CONFIG_BATCH
        };

        for (target, resources) in by_target(resources, |resource| resource) {
            let request = |resources| wire::configs::DescribeConfigs {
                resources,
                query: query.clone(),
                listed: Arc::clone(&listed),
            };
            described.extend(self.in_chunks(target, &resources, batch_size, request).await?);
        }

        Ok(described)
    }

    pub(crate) async fn change_configs(
        &self,
        changes: Vec<ConfigChange>,
        validate_only: bool,
    ) -> Result<Outcomes<ConfigResource>, KafkaError> {
        let mut outcomes = Outcomes::new();
        for (target, changes) in by_target(changes, |change| &change.resource) {
            // The client has no endpoint for a stopped broker. Besides the broker, only controllers change its
            // configuration (KIP-919).
            let target = match target {
                Target::Node(_) if !self.caller.knows(target) => Target::Controllers,
                target => target,
            };

            let request = |changes| wire::configs::AlterConfigs { changes, validate_only };
            outcomes.extend(self.in_chunks(target, &changes, CHANGE_BATCH, request).await?);
        }

        Ok(outcomes)
    }

    /// Sends the items in batches that stay below Kafka's limit of metadata records. If Kafka rejects all items of a
    /// batch because of a policy, the batch may still have been too large, so its halves are tried.
    pub(super) async fn in_batches<T: Clone + Send, A: Api<Output = Outcomes<String>>>(
        &self,
        items: Vec<T>,
        records: impl Fn(&T) -> usize + Send,
        request: impl Fn(Vec<T>) -> A + Send,
    ) -> Result<Outcomes<String>, KafkaError> {
        let mut pending = VecDeque::from(by_records(items, &records));
        let mut outcomes = Outcomes::new();

        while let Some(mut batch) = pending.pop_front() {
            let answer = self.caller.call(Target::Brokers, request(batch.clone())).await?;

            let by_policy = |outcome: &Result<(), BrokerError>| {
                outcome
                    .as_ref()
                    .is_err_and(|error| error.code == ErrorCode::POLICY_VIOLATION)
            };
            let is_large = batch.len() > 1 && batch.iter().map(&records).sum::<usize>() > FEW_RECORDS;
            if is_large && answer.values().all(by_policy) {
                let rest = batch.split_off(batch.len() / 2);
                pending.push_front(rest);
                pending.push_front(batch);
                continue;
            }

            outcomes.extend(answer);
        }

        Ok(outcomes)
    }

    pub(crate) async fn change_acls<A: Api<Output = Outcomes<AclBinding>>>(
        &self,
        bindings: Vec<AclBinding>,
        request: fn(Vec<AclBinding>) -> A,
    ) -> Result<Outcomes<AclBinding>, KafkaError> {
        let distinct = Vec::from_iter(BTreeSet::from_iter(bindings));
        self.in_chunks(Target::Brokers, &distinct, CHANGE_BATCH, request).await
    }

    pub(crate) async fn reassign(
        &self,
        targets: BTreeMap<TopicPartition, Option<Vec<i32>>>,
        allow_factor_change: bool,
    ) -> Result<Outcomes<TopicPartition>, KafkaError> {
        let timeout_ms = self.broker_timeout_ms();
        let targets: Vec<_> = targets.into_iter().collect();
        let request = |targets| wire::reassignments::AlterReassignments {
            targets,
            allow_factor_change,
            timeout_ms,
        };
        self.in_chunks(Target::Brokers, &targets, CHANGE_BATCH, request).await
    }

    /// Elects the preferred leaders of these partitions; `None` means all partitions.
    pub(crate) async fn elect(
        &self,
        election: ElectionType,
        partitions: Option<Vec<TopicPartition>>,
    ) -> Result<Outcomes<TopicPartition>, KafkaError> {
        let timeout_ms = self.broker_timeout_ms();
        let request = |partitions| wire::reassignments::ElectLeaders {
            election,
            partitions,
            timeout_ms,
        };
        let Some(partitions) = partitions else {
            return self.caller.call(Target::Brokers, request(None)).await;
        };

        let of_chunk = |chunk| request(Some(chunk));
        self.in_chunks(Target::Brokers, &partitions, ELECTION_BATCH, of_chunk)
            .await
    }

    /// Gives partitions without a leader the first of their replicas that runs. Records that it doesn't have are lost.
    pub async fn elect_unclean_leaders(
        &self,
        partitions: Vec<TopicPartition>,
    ) -> Result<Outcomes<TopicPartition>, KafkaError> {
        self.elect(ElectionType::Unclean, Some(partitions)).await
    }

    /// Asks all brokers at the same time, so that unreachable brokers delay the result by only one deadline.
    pub async fn log_dirs_of(&self, brokers: Vec<i32>) -> BTreeMap<i32, Result<Vec<LogDir>, KafkaError>> {
        let distinct: BTreeSet<i32> = brokers.into_iter().collect();
        let listed = Arc::default();

        let requests = distinct.into_iter().map(|id| {
            let listed = Arc::clone(&listed);
            let api = wire::log_dirs::DescribeLogDirs { listed };
            async move { (id, self.caller.call(Target::Node(id), api).await) }
        });
        futures::future::join_all(requests).await.into_iter().collect()
    }

    pub(crate) async fn eligible_leaders(&self) -> Result<PartitionsView, KafkaError> {
        let pages = wire::partitions::PartitionPages::default();
        match self.caller.call(Target::Brokers, pages).await {
            Ok(page) => Ok(page.view),
            Err(KafkaError::UnsupportedApi { .. }) => self.partitions().await,
            Err(error) => Err(error),
        }
    }
}

/// Splits items into batches of at most [`MAX_RECORDS_PER_REQUEST`] records and [`CHANGE_BATCH`] items. An item with
/// more records is a batch of its own.
fn by_records<T>(items: Vec<T>, records: impl Fn(&T) -> usize) -> Vec<Vec<T>> {
    let mut batches: Vec<Vec<T>> = Vec::new();
    let mut budget = 0;

    for item in items {
        let size = records(&item);
        match batches.last_mut() {
            Some(last) if size <= budget && last.len() < CHANGE_BATCH => {
                last.push(item);
                budget -= size;
            }
            _ => {
                batches.push(vec![item]);
                budget = MAX_RECORDS_PER_REQUEST.saturating_sub(size);
            }
        }
    }

    batches
}

/// Groups items by the node that gets the request. Only the broker itself reads and validates its own configuration;
/// other brokers reject the request. The groups also keep changes in order: a broker that can't reach the controllers
/// delays them for up to a minute, one after another.
fn by_target<T>(items: Vec<T>, resource: impl Fn(&T) -> &ConfigResource) -> Vec<(Target, Vec<T>)> {
    let mut groups: BTreeMap<Option<i32>, Vec<T>> = BTreeMap::new();
    for item in items {
        let broker = match resource(&item) {
            ConfigResource::Broker(id) | ConfigResource::Loggers(id) => Some(*id),
            ConfigResource::ClusterDefault | ConfigResource::Topic(_) | ConfigResource::Group(_) => None,
        };
        groups.entry(broker).or_default().push(item);
    }

    groups
        .into_iter()
        .map(|(broker, items)| (broker.map_or(Target::Brokers, Target::Node), items))
        .collect()
}
