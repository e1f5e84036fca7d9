//! Reads the live state that the planner asks for.

use super::rolling_update::partitions;
use super::{replicas, tiered_storage};
use crate::controller::cluster::problems::Problems;
use crate::controller::context::Context;
use crate::controller::internal_acls;
use crate::error::{ReconcileError, in_kafka};
use crate::k8s::apply::HashedObject;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::pods::eviction;
use crate::k8s::request::{self, bounded};
use futures::future::join_all;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use kube::core::DynamicObject;
use productionkafka_decisions::model::Cluster;
use productionkafka_decisions::model::principals::EVERYONE;
use productionkafka_decisions::model::settings::dynamic_config;
use productionkafka_decisions::planner::cluster::input::ClusterInput;
use productionkafka_decisions::planner::cluster::snapshot::live::{
    BrokerSettings, LiveClaim, LivePod, LiveState, Read,
};
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::planner::cluster::snapshot::pod_phase;
use productionkafka_decisions::planner::cluster::state::unbound_volumes;
use productionkafka_decisions::planner::rolling_update::Recovery;
use productionkafka_decisions::render::{ObjectKind, labels};
use productionkafka_kafka_client::configs::{ConfigEntry, ConfigQuery, ConfigResource};
use productionkafka_kafka_client::errors::ResourceConfigs;
use productionkafka_kafka_client::tiered_storage::tiered_topics::TieredTopics;
use productionkafka_kafka_client::{KafkaAdmin, KafkaError, QuotaFilter};
use serde_json::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Sends each request once, also if it fails.
pub struct LiveReader<'a> {
    context: &'a Context,
    admin: Option<Arc<dyn KafkaAdmin>>,
    /// The desired StatefulSets.
    stateful_sets: &'a [HashedObject],
    sent: BTreeSet<Read>,
    pub pods: Vec<Pod>,
}

impl<'a> LiveReader<'a> {
    pub fn new(context: &'a Context, admin: Option<Arc<dyn KafkaAdmin>>, stateful_sets: &'a [HashedObject]) -> Self {
        Self {
            context,
            admin,
            stateful_sets,
            sent: BTreeSet::new(),
            pods: Vec::new(),
        }
    }

    /// Returns false if there was nothing new to read.
    pub async fn read(
        &mut self,
        reads: &BTreeSet<Read>,
        input: &mut ClusterInput,
        problems: &mut Problems,
    ) -> Result<bool, ReconcileError> {
        let new = reads - &self.sent;
        self.sent.extend(new.clone());

        for read in &new {
            problems.or(Box::pin(self.read_one(read, input)).await, ())?;
            input.now = self.context.now();
        }
        Ok(!new.is_empty())
    }

    async fn read_one(&mut self, read: &Read, input: &mut ClusterInput) -> Result<(), ReconcileError> {
        let context = self.context;
        let cluster = Arc::clone(&input.cluster);
        let namespace = &cluster.names.namespace;

        match (read, self.admin.as_deref()) {
            (Read::LogLevels(nodes), Some(admin)) => add_log_levels(admin, nodes, input).await,
            (Read::BrokerSettings(ids), Some(admin)) => {
                input.live.broker_settings = Some(broker_settings(&cluster, admin, ids).await?);
            }
            (Read::Replicas, Some(admin)) => {
                let mut replicas = replicas::observe(
                    admin,
                    &(&input.state.leaving | &input.state.drained),
                    &input.state.drained,
                    cluster.max_fill_percent(),
                )
                .await;
                if let Ok(replicas) = &mut replicas
                    && let Some(rates) = &input.snapshot.rates
                {
                    rates.add_to(&mut replicas.input);
                }
                input.live.replicas = Some(replicas.map_err(|error| error.explain()));
            }
            (Read::AclsOfEveryone, Some(admin)) => {
                let acls = internal_acls::acls_of(admin, EVERYONE.to_owned()).await?;
                input.live.acls_of_everyone = Some(acls.into_iter().collect());
            }
            (Read::Quotas, Some(admin)) => {
                let quotas = admin.describe_client_quotas(QuotaFilter::default()).await;
                input.live.quotas = Some(quotas.map_err(in_kafka("read quotas"))?);
            }
            (Read::Kafka, Some(admin)) => {
                input.live.kafka = partitions::observe(admin, context.now(), &mut input.live.kafka_error).await;
                for id in &input.report.moving_within_brokers {
                    let mut all = input.live.kafka.iter_mut().flat_map(|kafka| &mut kafka.partitions);
                    if let Some(moving) = all.find(|other| other.topic == id.topic && other.partition == id.partition) {
                        moving.reassigning = true;
                    }
                }
            }
            (Read::TieredTopics, Some(admin)) => input.live.tiered_topics = Some(tiered_topics(admin).await),
            (Read::RemoteReads(brokers), Some(admin)) => add_remote_reads(admin, brokers, &mut input.live).await,
            (
                Read::LogLevels(_)
                | Read::BrokerSettings(_)
                | Read::Replicas
                | Read::AclsOfEveryone
                | Read::Quotas
                | Read::TieredTopics
                | Read::RemoteReads(_)
                | Read::Kafka,
                None,
            ) => {}
            (Read::Traffic, _) => {
                if let Some(Ok(replicas)) = &mut input.live.replicas
                    && let Some(rates) = &input.snapshot.rates
                {
                    rates.add_to(&mut replicas.input);
                }
            }
            (Read::Claim(name), _) => {
                let key = ObjectKey::new(ObjectKind::PersistentVolumeClaim, namespace, name);
                let claim = request::get(context, &key).await?.as_ref().map(live_claim);
                input.live.claims.insert(name.clone(), claim);
            }
            (Read::StatefulSet(name), _) => {
                let api: Api<StatefulSet> = Api::namespaced(context.client.clone(), namespace);
                let set = bounded("get", "StatefulSet", namespace, name, api.get_opt(name)).await?;
                input.live.stateful_sets.insert(name.clone(), set);
            }
            (Read::Pods, _) => {
                let api = Api::<Pod>::namespaced(context.client.clone(), namespace);
                let name = &cluster.names.cluster;
                let nodes = ListParams::default().labels(&format!("{}={name},{}", labels::CLUSTER, labels::NODE_ID));

                input.live.pods_at = context.now();
                self.pods = bounded("list", "Pod", namespace, name, api.list(&nodes)).await?.items;
                let pods = self.pods.iter().map(|pod| (pod.name_any(), live_pod(pod, input)));
                input.live.pods = Some(pods.collect());
            }
            (Read::Replacement { node, as_before }, _) => {
                let Some(names) = input.node(*node).map(|node| node.names) else {
                    return Ok(());
                };

                let set = if *as_before {
                    None
                } else {
                    self.stateful_sets.iter().find(|set| set.name == names.stateful_set)
                };
                let set = set.map(HashedObject::object).transpose()?;
                let pod = self.pods.iter().find(|pod| pod.name_any() == names.pod);
                let refusal = eviction::dry_run_replacement(context, namespace, &names.stateful_set, set.as_ref(), pod);
                input.live.replacements.insert(*node, refusal.await?);
            }
        }
        Ok(())
    }
}

async fn add_log_levels(admin: &dyn KafkaAdmin, nodes: &[i32], input: &mut ClusterInput) {
    let requests: Vec<_> = nodes
        .iter()
        .map(|id| admin.describe_loggers(input.target(*id)))
        .collect();

    for (node, answer) in nodes.iter().zip(join_all(requests).await) {
        let level = |entry: ConfigEntry| Some((entry.name, entry.value?));
        match entries(answer).map(|entries| entries.into_iter().filter_map(level).collect()) {
            Ok(levels) => {
                input.live.log_levels.insert(*node, levels);
            }
            Err(problem) => tracing::warn!(node, %problem, "can't read log levels"),
        }
    }
}

async fn tiered_topics(admin: &dyn KafkaAdmin) -> Result<TieredTopics, String> {
    let view = admin.partitions().await.map_err(|error| error.explain())?;
    let topics = tiered_storage::tiered_topics(admin, &view).await;
    topics.map_err(|error| error.explain())
}

async fn add_remote_reads(admin: &dyn KafkaAdmin, brokers: &[i32], live: &mut LiveState) {
    match tiered_storage::remote_reads(admin, brokers).await {
        Ok(checks) => live
            .remote_reads
            .extend(checks.into_iter().map(|(id, check)| (id, Ok(check)))),
        Err(error) => live
            .remote_reads
            .extend(brokers.iter().map(|id| (*id, Err(error.explain())))),
    }
}

fn live_claim(claim: &DynamicObject) -> LiveClaim {
    let class = claim.data.pointer("/spec/storageClassName").and_then(Value::as_str);
    LiveClaim {
        class: class.map(str::to_owned),
        may_have_data: unbound_volumes::may_have_data(claim),
        may_be_restored: unbound_volumes::may_be_restored(claim),
        is_deleted: claim.metadata.deletion_timestamp.is_some(),
    }
}

fn live_pod(pod: &Pod, input: &ClusterInput) -> LivePod {
    let (lost, recovery) = match input.snapshot.delays.get(&pod.name_any()) {
        Some(delay) => (delay.lost.clone(), delay.recovery),
        // Only a broker has logs that take long to recover.
        None if pod.labels().contains_key(labels::BROKER) => (None, Recovery::Unknown),
        None => (None, Recovery::No),
    };
    LivePod {
        summary: KafkaPod::of(pod),
        pod: pod_phase::pod(pod, lost, recovery, input.live.pods_at),
    }
}

/// Queries all brokers at the same time, for the wanted keys and all thread pools.
async fn broker_settings(
    cluster: &Cluster,
    admin: &dyn KafkaAdmin,
    ids: &[i32],
) -> Result<BrokerSettings, ReconcileError> {
    let mut keys: Vec<String> = cluster.dynamic_config().into_keys().collect();
    keys.extend(dynamic_config::POOLS.map(str::to_owned));
    let query = ConfigQuery {
        keys: Some(keys),
        synonyms: true,
    };

    let request = |id: &i32| admin.query_configs(vec![ConfigResource::Broker(*id)], query.clone());
    let requests: Vec<_> = ids.iter().map(request).collect();
    let defaults = admin.describe_configs(vec![ConfigResource::ClusterDefault]);
    let (defaults, answers) = futures::future::join(defaults, join_all(requests)).await;
    let defaults = defaults.map_err(in_kafka("read dynamic configuration"))?;

    let mut settings = BrokerSettings {
        defaults: defaults.into_values().find_map(Result::ok),
        ..BrokerSettings::default()
    };
    for (id, answer) in ids.iter().zip(answers) {
        match entries(answer) {
            Ok(entries) => {
                settings.brokers.insert(*id, entries);
            }
            Err(why) => {
                settings.errors.insert(*id, why);
            }
        }
    }
    Ok(settings)
}

fn entries(answer: Result<ResourceConfigs, KafkaError>) -> Result<Vec<ConfigEntry>, String> {
    let entries = answer.map_err(|error| error.explain())?.into_values().next();
    entries.ok_or("the answer is empty")?.map_err(|error| error.to_string())
}
