//! The Kafka admin client's traits, implemented by the in-memory Kafka. Like writes to the API server, writes to Kafka
//! are numbered and can fail.

use super::partition::Election;
use super::{Kafka, KafkaState, Process, brokers, replication};
use crate::controller::connections::Connections;
use crate::tests::simulation::clock;
use crate::tests::simulation::faults::{Fault, Passage};
use futures::FutureExt;
use futures::future::BoxFuture;
use productionkafka_decisions::model::settings::retention::RETENTION_SETTINGS;
use productionkafka_decisions::model::version::METADATA;
use productionkafka_decisions::planner::users::credentials::scram::GUARD;
use productionkafka_kafka_client::groups::lag_query::{LagQuery, LagReading};
use productionkafka_kafka_client::log::metadata_log::ElectionPage;
use productionkafka_kafka_client::log::{Leader, ReadFrom};
use productionkafka_kafka_client::tiered_storage::tiered_topics::{RemoteRead, TieredLog};
use productionkafka_kafka_client::views::PartitionState;
use productionkafka_kafka_client::views::Readers;
use productionkafka_kafka_client::{
    AclBinding, AclFilter, AdminFuture, BrokerError, BrokerState, ClientIdentity, ClusterView, ConfigChange,
    ConfigEntry, ConfigOp, ConfigQuery, ConfigResource, ConfigSource, ControllerRegistration, Endpoints, ErrorCode,
    FeatureChange, FeatureLevels, FeaturesView, KafkaAdmin, KafkaError, LogDir, LogEnd, LogEnds, NewPartitions,
    NewTopic, Outcomes, PartitionsView, QuorumView, QuotaChange, QuotaEntity, QuotaFilter, QuotaValues, Reassignment,
    ReplicaState, ResourceConfigs, ScramCredential, ScramDeletion, ScramUpsert, Target, TlsError, TopicId,
    TopicPartition, VoterEndpoint, VoterKey,
};
use productionkafka_transfer::connect::{ConnectClient, Worker};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

pub struct SimulatedNetwork(pub Arc<Kafka>);

impl Connections for SimulatedNetwork {
    fn open(&self, identity: &ClientIdentity, endpoints: Endpoints) -> Result<Arc<dyn KafkaAdmin>, TlsError> {
        identity.client_config()?;
        Ok(Arc::new(Admin {
            kafka: Arc::clone(&self.0),
            endpoints,
        }))
    }

    fn worker(&self, worker: Worker, _: Arc<rustls::ClientConfig>, limit: Duration) -> ConnectClient {
        ConnectClient::over(
            worker.host,
            Arc::new(crate::tests::simulation::connect::RestApi(Arc::clone(&self.0))),
            limit,
        )
    }

    fn certificate(&self, address: String, _: Duration) -> BoxFuture<'_, Option<String>> {
        let shown = self.0.shown_at(&address);
        async move { shown }.boxed()
    }

    fn dns_ttl(&self, _: String, _: Duration) -> BoxFuture<'_, std::io::Result<Duration>> {
        let state = self.0.state();
        let answer = if state.is_dns_silent {
            Err(std::io::ErrorKind::TimedOut.into())
        } else {
            Ok(Duration::from_secs(state.dns_ttl))
        };
        async move { answer }.boxed()
    }

    fn metrics(&self, address: String, path: String, _: Duration) -> BoxFuture<'_, Option<String>> {
        if path.contains("debezium") {
            let metrics = self.0.state().connect.metrics.clone();
            return async move { metrics }.boxed();
        }

        if path.contains("failed_authentication") {
            let name = "kafka_server_socket_server_metrics_failed_authentication";
            let metrics = self.0.state().client_metrics.clone();
            let metrics = metrics.unwrap_or_else(|| format!("{name}_rate 0.0\n{name}_total 0.0"));
            return async move { Some(metrics) }.boxed();
        }

        if path.contains("raft_metrics") {
            let metrics = self.0.raft_metrics(&address);
            return async move { metrics }.boxed();
        }

        if path.contains("brokertopicmetrics_remote") || path.contains("active_segment") {
            let broker = address.split(['.', ':']).nth(3).unwrap().parse().unwrap();
            let metrics = self.0.state().tiered_storage_metrics(broker);
            return async move { Some(metrics) }.boxed();
        }

        if path.contains("requestmetrics") {
            let state = self.0.state();
            let count = crate::tests::simulation::clock::seconds() * 1000;
            // Producers wait for followers that are behind.
            let latency = if state.lagging.is_empty() { 5 } else { 5000 };
            let text = format!(
                "kafka_network_requestmetrics_totaltimems{{quantile=\"0.99\",request=\"Produce\"}} {latency}\n\
                 kafka_network_requestmetrics_requests_total{{request=\"Produce\"}} {count}\n\
                 kafka_server_brokertopicmetrics_bytesin_total {count}\n\
                 kafka_server_brokertopicmetrics_replicationbytesin_total {count}\n\
                 kafka_server_socket_server_metrics_connection_count{{listener=\"OPEN\"}} 2\n"
            );
            let answers = !state.silent_exporters.contains(address.rsplit_once(':').unwrap().0);
            return async move { answers.then_some(text) }.boxed();
        }

        let logs = self.0.state().recovering;
        let name = path.rsplit_once('=').map(|(_, name)| name.to_owned()).unwrap();
        // The gauge only exists during a recovery.
        let gauge = (logs > 0).then(|| format!("{name}{{dir=\"/d\"}} {logs}.0\n"));
        async move { Some(gauge.unwrap_or_default()) }.boxed()
    }
}

struct Admin {
    kafka: Arc<Kafka>,
    endpoints: Endpoints,
}

type Answer<T> = Result<T, KafkaError>;

fn silence<T>() -> Answer<T> {
    Err(KafkaError::Timeout {
        api: "simulated",
        after: Duration::from_secs(8),
        last: None,
    })
}

fn done<K: Ord>(items: impl IntoIterator<Item = K>) -> Outcomes<K> {
    items.into_iter().map(|item| (item, Ok(()))).collect()
}

impl Admin {
    /// Answers a read. Without a leader, the request times out.
    fn ask<'a, T: Send + 'a>(
        &'a self,
        target: Target,
        answer: impl FnOnce(&Kafka) -> T + Send + 'a,
    ) -> AdminFuture<'a, T> {
        self.ask_even_without_leader(target, |kafka| kafka.quorum().1.map(|_| answer(kafka)))
    }

    /// Answers a read. If `answer` returns `None`, the request times out.
    fn ask_even_without_leader<'a, T: Send + 'a>(
        &'a self,
        target: Target,
        answer: impl FnOnce(&Kafka) -> Option<T> + Send + 'a,
    ) -> AdminFuture<'a, T> {
        async move {
            if self.kafka.gate.read() == Passage::Closed {
                return std::future::pending().await;
            }

            let of_controllers = matches!(target, Target::Controllers | Target::Controller(_));
            let endpoints = if of_controllers {
                &self.endpoints.controllers
            } else {
                &self.endpoints.brokers
            };
            if endpoints.is_empty() {
                return Err(KafkaError::NoEndpoint { target });
            }

            let cut_off = self.kafka.state().cut_off || self.kafka.shows_nothing_that_holds(of_controllers);
            let answer = if cut_off { None } else { answer(&self.kafka) };
            answer.map_or_else(silence, Ok)
        }
        .boxed()
    }

    /// Adds or removes a voter. `has_endpoint`: the request contains the voter's endpoint.
    fn vote(&self, voter: VoterKey, has_endpoint: bool, add: bool) -> AdminFuture<'_, ()> {
        async move {
            let passage = self.kafka.gate.write(format!("kafka vote {add} {}", voter.id));
            if passage == Passage::Closed {
                return std::future::pending().await;
            }

            let silent = self.kafka.quorum().1.is_none() || self.kafka.state().cut_off;
            if silent || matches!(passage, Passage::Struck(Fault::Refuse(_))) {
                return silence();
            }

            if !has_endpoint {
                self.kafka
                    .state()
                    .note_violation("a voter was added without its endpoint");
            }

            let answer = self.kafka.change_voters(voter.id, &voter.directory_id, add);
            match passage {
                Passage::Struck(Fault::KillUnanswered) => {
                    self.kafka.gate.die();
                    std::future::pending().await
                }
                Passage::Struck(Fault::LoseAnswer) => silence(),
                _ => answer.map_err(|error| KafkaError::Broker {
                    api: "vote",
                    address: "simulated".to_owned(),
                    error,
                }),
            }
        }
        .boxed()
    }

    /// Carries out a write; `what` is its name in the trace. Without a leader, the request times out.
    fn order<'a, T: Send + 'a>(
        &'a self,
        what: String,
        carry_out: impl FnOnce(&mut KafkaState, &[i32]) -> T + Send + 'a,
    ) -> AdminFuture<'a, T> {
        async move {
            let passage = self.kafka.gate.write(format!("kafka {what}"));
            if passage == Passage::Closed {
                return std::future::pending().await;
            }

            let silent = self.kafka.quorum().1.is_none() || self.kafka.state().cut_off;
            if silent || matches!(passage, Passage::Struck(Fault::Refuse(_))) {
                return silence();
            }

            let brokers = brokers::update(&self.kafka);
            let answer = carry_out(&mut self.kafka.state(), &brokers);

            match passage {
                Passage::Struck(Fault::KillUnanswered) => {
                    self.kafka.gate.die();
                    std::future::pending().await
                }
                Passage::Struck(Fault::LoseAnswer) => silence(),
                _ => Ok(answer),
            }
        }
        .boxed()
    }
}

fn node(id: i32, rack: Option<&String>, fenced: bool) -> BrokerState {
    BrokerState {
        id,
        host: format!("b{id}"),
        port: 9091,
        rack: rack.cloned(),
        fenced,
    }
}

fn entries(values: &BTreeMap<String, String>, source: ConfigSource) -> Vec<ConfigEntry> {
    let entry = |(name, value): (&String, &String)| ConfigEntry {
        name: name.clone(),
        value: Some(value.clone()),
        source,
        read_only: false,
        sensitive: false,
        synonyms: Vec::new(),
    };
    values.iter().map(entry).collect()
}

/// Gives a topic's settings for retention the brokers' values as synonyms, and adds those that it inherits.
fn add_inherited_retention(own: &mut Vec<ConfigEntry>, brokers: &BTreeMap<String, String>) {
    for setting in &RETENTION_SETTINGS {
        let (Some(key), Some(value)) = (setting.topic_key, brokers.get(setting.broker_key)) else {
            continue;
        };

        let source = ConfigSource::DynamicDefaultBroker;
        if own.iter().all(|entry| entry.name != key) {
            own.extend(entries(&[(key.to_owned(), value.clone())].into(), source));
        }
        let entry = own.iter_mut().find(|entry| entry.name == key).unwrap();
        entry.synonyms.push(productionkafka_kafka_client::ConfigSynonym {
            name: setting.broker_key.to_owned(),
            value: Some(value.clone()),
            source,
        });
    }
}

impl KafkaAdmin for Admin {
    fn describe_quorum(&self, target: Target) -> AdminFuture<'_, QuorumView> {
        self.ask(target, |kafka| {
            let (voters, leader_id) = kafka.quorum();
            let processes = kafka.processes();
            let runs = |(id, directory): &(i32, String)| {
                processes
                    .iter()
                    .any(|process| process.id == *id && process.disk.directory == *directory)
            };

            // The metadata log grows while the quorum has a leader.
            let end = {
                let mut state = kafka.state();
                if leader_id.is_some() {
                    state.records += 10;
                }
                state.records
            };

            // A static quorum has no directory ids.
            let is_static = kafka.state().features.get("kraft.version") == Some(&0);
            let replica = |key: (i32, String)| {
                let runs = runs(&key);
                ReplicaState {
                    id: key.0,
                    directory_id: if is_static { "A".repeat(22) } else { key.1 },
                    log_end_offset: if runs { end } else { 0 },
                    last_fetch_ms: None,
                    last_caught_up_ms: runs.then(|| 1_000 * clock::seconds()),
                }
            };

            let stale = kafka.state().stale_metadata.clone();
            let brokers = processes
                .iter()
                .filter(|process| !process.controller && !stale.contains(&process.id));
            let brokers = brokers.map(|process| (process.id, process.disk.directory.clone()));

            QuorumView {
                leader_id,
                leader_epoch: 1,
                high_watermark: Some(end),
                voters: voters.into_iter().map(replica).collect(),
                observers: kafka.observers().into_iter().chain(brokers).map(replica).collect(),
            }
        })
    }

    fn describe_cluster(&self, include_fenced: bool) -> AdminFuture<'_, ClusterView> {
        self.ask(Target::Brokers, move |kafka| {
            let processes = kafka.processes();
            let racks = kafka.racks();
            let up = kafka.brokers_up();
            let mut known: BTreeSet<i32> = up.iter().copied().collect();
            if include_fenced {
                known.extend(&kafka.state().registered);
            }

            ClusterView {
                cluster_id: processes.first().map_or_default(|process| process.disk.cluster.clone()),
                controller_id: None,
                brokers: known
                    .into_iter()
                    .map(|id| node(id, racks.get(&id), !up.contains(&id)))
                    .collect(),
            }
        })
    }

    fn describe_controllers(&self, target: Target) -> AdminFuture<'_, ClusterView> {
        let answer = self.ask_even_without_leader(target, move |kafka| {
            let processes = kafka.processes();
            let (voters, leader) = kafka.quorum();
            let former = kafka.state().former_leader;

            let asked = processes
                .iter()
                .find(|process| target == Target::Controller(process.id));
            let has_metadata =
                |process: &Process| leader.is_some() || voters.contains(&(process.id, process.disk.directory.clone()));
            if asked.is_some_and(|process| !has_metadata(process)) {
                return Some(None);
            }

            Some(Some(ClusterView {
                cluster_id: processes.first().map_or_default(|process| process.disk.cluster.clone()),
                // Without a majority, controllers still return the last leader.
                controller_id: leader.or(former.filter(|former| target != Target::Controller(*former))),
                brokers: kafka
                    .state()
                    .controllers
                    .keys()
                    .map(|id| node(*id, None, false))
                    .collect(),
            }))
        });
        // A controller without metadata doesn't know the `metadata.version`, so it rejects the request as unsupported.
        async move {
            answer.await?.ok_or_else(|| KafkaError::Broker {
                api: "DescribeCluster",
                address: "simulated".into(),
                error: BrokerError::new(ErrorCode::UNSUPPORTED_VERSION, None),
            })
        }
        .boxed()
    }

    fn partitions_with_elr(&self) -> AdminFuture<'_, PartitionsView> {
        self.partitions()
    }

    fn partitions(&self) -> AdminFuture<'_, PartitionsView> {
        self.ask(Target::Brokers, |kafka| {
            let mut partitions = brokers::partitions(kafka);
            let mut state = kafka.state();
            state.looks += 1;
            partitions.retain(|partition| !state.unheard.contains(&partition.topic));
            PartitionsView {
                partitions,
                ..PartitionsView::default()
            }
        })
    }

    fn query_configs(&self, resources: Vec<ConfigResource>, query: ConfigQuery) -> AdminFuture<'_, ResourceConfigs> {
        let has_endpoint = |id: &i32| {
            self.endpoints
                .brokers
                .iter()
                .any(|endpoint| endpoint.node_id == Some(*id))
        };
        for resource in &resources {
            if let ConfigResource::Broker(id) = resource
                && !has_endpoint(id)
            {
                let target = Target::Node(*id);
                return async move { Err(KafkaError::NoEndpoint { target }) }.boxed();
            }
        }

        self.ask(Target::Brokers, move |kafka| {
            let state = kafka.state();
            let wanted = |entry: &ConfigEntry| query.keys.as_ref().is_none_or(|keys| keys.contains(&entry.name));
            let described = |resource: &ConfigResource| match resource {
                // If settings are requested by name, a topic returns the cluster-wide value of those that it doesn't
                // set.
                ConfigResource::Topic(name) => {
                    let inherited = query.keys.is_some().then(|| state.defaults.clone());
                    let own = state.topics.get(name).map(|topic| topic.config.clone());
                    let mut all = entries(&inherited.unwrap_or_default(), ConfigSource::DynamicDefaultBroker);
                    let mut own = entries(&own.unwrap_or_default(), ConfigSource::DynamicTopic);
                    if query.synonyms {
                        add_inherited_retention(&mut own, &state.defaults);
                    }
                    all.retain(|entry| own.iter().all(|set| set.name != entry.name));
                    all.extend(own);
                    all
                }
                ConfigResource::Broker(id) => state.described(*id),
                ConfigResource::ClusterDefault => entries(&state.defaults, ConfigSource::DynamicDefaultBroker),
                ConfigResource::Group(name) => state.described_group(name),
                ConfigResource::Loggers(_) => Vec::new(),
            };

            resources
                .into_iter()
                .map(|resource| {
                    let entries = described(&resource).into_iter().filter(wanted).collect();
                    (resource, Ok(entries))
                })
                .collect()
        })
    }

    fn incremental_alter_configs(
        &self,
        changes: Vec<ConfigChange>,
        _: bool,
    ) -> AdminFuture<'_, Outcomes<ConfigResource>> {
        let first = self.endpoints.brokers.first().and_then(|broker| broker.node_id);
        self.order("IncrementalAlterConfigs".into(), move |state, brokers| {
            let refused: BTreeMap<ConfigResource, String> = changes
                .iter()
                .filter_map(|change| Some((change.resource.clone(), state.objection(change, first)?)))
                .collect();
            for change in changes.iter().filter(|change| !refused.contains_key(&change.resource)) {
                state.alter(change, brokers);
            }

            let verdict = |resource: ConfigResource| {
                let outcome = match refused.get(&resource) {
                    Some(why) => Err(BrokerError::new(ErrorCode::INVALID_REQUEST, Some(why.clone()))),
                    None => Ok(()),
                };
                (resource, outcome)
            };
            changes.into_iter().map(|change| verdict(change.resource)).collect()
        })
    }

    fn alter_broker_defaults(&self, via: i32, ops: Vec<ConfigOp>) -> AdminFuture<'_, Outcomes<ConfigResource>> {
        self.order("IncrementalAlterConfigs".into(), move |state, brokers| {
            let resource = ConfigResource::ClusterDefault;
            let change = ConfigChange { resource, ops };
            let verdict = match state.objection(&change, Some(via)) {
                Some(why) => Err(BrokerError::new(ErrorCode::INVALID_REQUEST, Some(why))),
                None => Ok(()),
            };

            if verdict.is_ok() {
                state.alter(&change, brokers);
            }
            Outcomes::from([(change.resource, verdict)])
        })
    }

    fn describe_loggers(&self, node: Target) -> AdminFuture<'_, ResourceConfigs> {
        self.ask_even_without_leader(node, move |kafka| {
            let id = node.node_id()?;
            Some(BTreeMap::from([(
                ConfigResource::Loggers(id),
                Ok(kafka.describe_log_levels(id)?),
            )]))
        })
    }

    fn alter_loggers(
        &self,
        node: Target,
        levels: BTreeMap<String, String>,
    ) -> AdminFuture<'_, Outcomes<ConfigResource>> {
        self.ask_even_without_leader(node, move |kafka| {
            let id = node.node_id()?;
            kafka.set_log_levels(id, levels)?;
            Some(done([ConfigResource::Loggers(id)]))
        })
    }

    fn create_topics(&self, topics: Vec<NewTopic>, _: bool) -> AdminFuture<'_, Outcomes<String>> {
        self.order("CreateTopics".into(), |state, brokers| {
            let create = |topic: NewTopic| {
                let outcome = state.create(&topic, brokers);
                (topic.name, outcome)
            };
            topics.into_iter().map(create).collect()
        })
    }

    fn create_partitions(&self, topics: Vec<NewPartitions>, _: bool) -> AdminFuture<'_, Outcomes<String>> {
        self.order("CreatePartitions".into(), |state, _| {
            let add = |new: NewPartitions| {
                let replicas = &mut state.topics.get_mut(&new.topic).unwrap().replicas;
                replicas.resize(new.count.try_into().unwrap(), replicas[0].clone());
                (new.topic, Ok(()))
            };
            topics.into_iter().map(add).collect()
        })
    }

    fn delete_topics(&self, topics: Vec<TopicId>) -> AdminFuture<'_, Outcomes<TopicId>> {
        self.order("DeleteTopics".into(), move |state, _| {
            if topics.len() > 200 {
                let count = topics.len();
                state.violations.insert(format!("{count} topics were deleted at once"));
            }

            let delete = |id: TopicId| {
                if state.keeps_topics {
                    let error = BrokerError::new(ErrorCode(73), Some("Topic deletion is disabled.".into()));
                    return (id, Err(error));
                }

                let found = state.topics.iter().find(|(_, topic)| topic.id == id);
                let Some(name) = found.map(|(name, _)| name.clone()) else {
                    return (id, Err(BrokerError::new(ErrorCode::UNKNOWN_TOPIC_ID, None)));
                };

                if !state.may_go.contains(&name) {
                    state.violations.insert(format!("topic {name} was deleted"));
                }
                state.check_is_emptied(&name);
                state.topics.remove(&name);
                (id, Ok(()))
            };

            topics.into_iter().map(delete).collect()
        })
    }

    fn describe_user_scram(&self, users: Vec<String>) -> AdminFuture<'_, BTreeMap<String, Vec<ScramCredential>>> {
        self.ask(Target::Brokers, move |kafka| {
            let state = kafka.state();
            let mut all = BTreeMap::<String, Vec<ScramCredential>>::new();
            for ((user, mechanism), stored) in &state.scram {
                all.entry(user.clone()).or_default().push(ScramCredential {
                    mechanism: *mechanism,
                    iterations: stored.iterations,
                });
            }
            all.retain(|user, _| users.is_empty() || users.contains(user));
            all
        })
    }

    fn alter_user_scram(
        &self,
        upserts: Vec<ScramUpsert>,
        deletions: Vec<ScramDeletion>,
    ) -> AdminFuture<'_, Outcomes<String>> {
        self.order("AlterUserScramCredentials".into(), move |state, _| {
            state.upserts += upserts.len();

            let touched = upserts.iter().map(|upsert| (upsert.user.clone(), upsert.mechanism));
            let touched = touched.chain(
                deletions
                    .iter()
                    .map(|deletion| (deletion.user.clone(), deletion.mechanism)),
            );
            let touched: Vec<_> = touched.collect();
            let mut users: Vec<String> = touched.iter().map(|(user, _)| user.clone()).collect();
            users.sort();
            if users.windows(2).any(|pair| pair[0] == pair[1]) {
                state
                    .violations
                    .insert("two changes of one user's credentials in one request".into());
            }

            for (user, mechanism) in &touched {
                let has_guard = state.scram.contains_key(&(GUARD.to_owned(), *mechanism));
                let is_alone = user == GUARD && touched.len() == 1;
                if !(has_guard || is_alone) {
                    state
                        .violations
                        .insert("SCRAM credentials changed while the guard was missing".into());
                }
            }

            for deletion in deletions {
                state.scram.remove(&(deletion.user, deletion.mechanism));
            }
            let written = upserts
                .into_iter()
                .map(|upsert| ((upsert.user.clone(), upsert.mechanism), upsert));
            state.scram.extend(written);

            done(touched.into_iter().map(|(user, _)| user))
        })
    }

    fn describe_acls(&self, filter: AclFilter) -> AdminFuture<'_, Vec<AclBinding>> {
        self.ask(Target::Brokers, move |kafka| {
            kafka.state().access_looks += usize::from(filter.principal.is_none());
            let matches = |acl: &&AclBinding| filter.principal.as_ref().is_none_or(|wanted| *wanted == acl.principal);
            kafka.state().acls.iter().filter(matches).cloned().collect()
        })
    }

    fn create_acls(&self, bindings: Vec<AclBinding>) -> AdminFuture<'_, Outcomes<AclBinding>> {
        self.order("CreateAcls".into(), |state, _| {
            state.acls.extend(bindings.iter().cloned());
            done(bindings)
        })
    }

    fn delete_acls(&self, bindings: Vec<AclBinding>) -> AdminFuture<'_, Outcomes<AclBinding>> {
        self.order("DeleteAcls".into(), |state, _| {
            state.acls.retain(|acl| !bindings.contains(acl));
            done(bindings)
        })
    }

    fn last_value(&self, topic: String) -> AdminFuture<'_, Option<bytes::Bytes>> {
        self.ask(Target::Brokers, move |kafka| {
            kafka.state().last_values.get(&topic).cloned()
        })
    }

    fn append_value(&self, topic: String, value: bytes::Bytes) -> AdminFuture<'_, ()> {
        self.order("Produce".into(), |state, _| {
            state.last_values.insert(topic, value);
        })
    }

    fn entries(&self, _: String, _: Vec<String>) -> AdminFuture<'_, BTreeMap<String, bytes::Bytes>> {
        self.ask(Target::Brokers, |kafka| kafka.state().connect.config_topic())
    }

    fn append_entries(&self, _: String, entries: BTreeMap<String, String>) -> AdminFuture<'_, ()> {
        self.order("Produce".into(), move |state, _| state.connect.append(&entries))
    }

    fn describe_features(&self, target: Target) -> AdminFuture<'_, FeaturesView> {
        self.ask(target, |kafka| {
            let mut finalized = BTreeMap::from([("metadata.version".to_owned(), 30), ("kraft.version".to_owned(), 1)]);
            finalized.extend(kafka.state().features.clone());
            let supports = kafka.state().supports;
            let levels = supports.map(|max| ("metadata.version".to_owned(), FeatureLevels { min: 7, max }));
            FeaturesView {
                finalized,
                supported: levels.into_iter().collect(),
                ..FeaturesView::default()
            }
        })
    }

    fn update_features(&self, changes: Vec<FeatureChange>, validate_only: bool) -> AdminFuture<'_, Outcomes<String>> {
        self.order("UpdateFeatures".into(), move |state, _| {
            let refuses = |change: &FeatureChange| {
                let mut registered = state.controllers.iter();
                let (id, max) = registered.find(|(_, max)| change.feature == METADATA && **max < change.level)?;
                Some(format!("Controller {id} only supports versions 7-{max}"))
            };

            if let Some((change, message)) = changes.iter().find_map(|change| Some((change, refuses(change)?))) {
                let error = BrokerError::new(ErrorCode::INVALID_UPDATE_VERSION, Some(message));
                return Outcomes::from([(change.feature.clone(), Err(error))]);
            }

            let levels = changes.iter().map(|change| (change.feature.clone(), change.level));
            if !validate_only {
                state.features.extend(levels);
            }
            done(changes.into_iter().map(|change| change.feature))
        })
    }

    fn elect_preferred_leaders(
        &self,
        partitions: Option<Vec<TopicPartition>>,
    ) -> AdminFuture<'_, Outcomes<TopicPartition>> {
        self.order("ElectLeaders".into(), move |state, _| {
            for id in partitions.iter().flatten() {
                replication::elect(state, id, Election::Preferred);
            }
            done(partitions.unwrap_or_default())
        })
    }

    fn alter_partition_reassignments(
        &self,
        targets: BTreeMap<TopicPartition, Option<Vec<i32>>>,
        _: bool,
    ) -> AdminFuture<'_, Outcomes<TopicPartition>> {
        self.order("AlterPartitionReassignments".into(), move |state, brokers| {
            let outcomes = targets.into_iter().map(|(id, target)| {
                let outcome = match target {
                    Some(target) => state.reassign(&id, &target, brokers),
                    None => replication::cancel(state, &id),
                };
                (id, outcome)
            });
            outcomes.collect()
        })
    }

    fn list_partition_reassignments(&self) -> AdminFuture<'_, BTreeMap<TopicPartition, Reassignment>> {
        self.ask(Target::Brokers, |kafka| {
            let state = kafka.state();
            let moving = state.moving.iter();
            moving
                .map(|(id, (reassignment, _))| (id.clone(), reassignment.clone()))
                .collect()
        })
    }

    fn describe_log_dirs(&self, brokers: Vec<i32>) -> AdminFuture<'_, BTreeMap<i32, Answer<Vec<LogDir>>>> {
        self.ask(Target::Brokers, move |kafka| {
            let running = brokers::update(kafka);
            let state = kafka.state();
            let dirs = |id: i32| {
                if running.contains(&id) {
                    Ok(replication::log_dirs(&state, id))
                } else {
                    silence()
                }
            };

            brokers.into_iter().map(|id| (id, dirs(id))).collect()
        })
    }

    fn group_lags(&self, _: LagQuery) -> AdminFuture<'_, LagReading> {
        self.ask(Target::Brokers, |kafka| LagReading {
            at: clock::now(),
            groups: kafka.state().group_lags.clone(),
            ..LagReading::default()
        })
    }

    fn readers(&self, topics: BTreeSet<String>) -> AdminFuture<'_, Readers> {
        self.ask(Target::Brokers, move |kafka| {
            let mut readers = kafka.state().readers.clone();
            readers.retain(|topic, _| topics.contains(topic));
            readers
        })
    }

    fn share_groups(&self, _: Vec<i32>) -> BoxFuture<'_, BTreeSet<String>> {
        let listed = self.ask(Target::Brokers, |kafka| -> BTreeSet<String> {
            kafka.state().share_groups.keys().cloned().collect()
        });
        listed.map(Result::unwrap_or_default).boxed()
    }

    fn passed_offsets(&self, group: String) -> AdminFuture<'_, BTreeMap<String, i64>> {
        self.ask(Target::Brokers, move |kafka| {
            kafka.state().share_groups.get(&group).cloned().unwrap_or_default()
        })
    }

    fn high_watermarks(&self, leader: i32, partitions: Vec<TopicPartition>) -> AdminFuture<'_, LogEnds> {
        self.ask(Target::Brokers, move |kafka| {
            let state = kafka.state();
            let ends = partitions.into_iter().filter_map(|id| {
                let partition = state
                    .replication
                    .partitions
                    .get(&id)
                    .filter(|partition| partition.leader == Some(leader))?;
                Some((
                    id,
                    LogEnd {
                        epoch: partition.epoch(),
                        offset: partition.acknowledged,
                    },
                ))
            });
            ends.collect()
        })
    }

    fn remote_read(&self, broker: i32, partitions: Vec<PartitionState>) -> AdminFuture<'_, RemoteRead> {
        self.ask(Target::Brokers, move |kafka| {
            kafka.state().remote_read(broker, &partitions)
        })
    }

    fn tiered_logs(&self, broker: i32, partitions: Vec<PartitionState>) -> AdminFuture<'_, Vec<TieredLog>> {
        self.ask(Target::Brokers, move |kafka| {
            kafka.state().tiered_logs(broker, &partitions)
        })
    }

    fn read_remote_record(&self, broker: i32, from: ReadFrom) -> AdminFuture<'_, RemoteRead> {
        self.ask(Target::Brokers, move |kafka| {
            kafka.state().bucket.read(broker, &from.partition)
        })
    }

    fn delete_all_records(&self, _: i32, partitions: Vec<TopicPartition>) -> AdminFuture<'_, Outcomes<TopicPartition>> {
        self.order("DeleteRecords".into(), move |state, _| {
            for id in &partitions {
                state.delete_all_records(&id.topic);
            }
            done(partitions)
        })
    }

    fn unclean_elections(&self, controller: Leader, offset: i64) -> AdminFuture<'_, ElectionPage> {
        self.ask(Target::Controller(controller.id), move |kafka| {
            let state = kafka.state();
            let next_offset = if state.withholds_metadata_log {
                offset
            } else {
                state.records
            };

            let mut changes = state.leader_changes.clone();
            changes.retain(|change| (offset..next_offset).contains(&change.offset));
            ElectionPage { changes, next_offset }
        })
    }

    fn epoch_ends(
        &self,
        _: i32,
        epochs: BTreeMap<TopicPartition, i32>,
    ) -> AdminFuture<'_, BTreeMap<TopicPartition, i64>> {
        self.ask(Target::Brokers, move |kafka| {
            let state = kafka.state();
            if state.hides_epoch_ends {
                return BTreeMap::new();
            }

            let ends = epochs.into_iter().map(|(id, epoch)| {
                let later = state.replication.partitions[&id]
                    .epoch_ends
                    .iter()
                    .skip(epoch.try_into().unwrap());
                (id, later.copied().min().unwrap_or(-1))
            });
            ends.collect()
        })
    }

    fn alter_replica_log_dirs(
        &self,
        broker: i32,
        moves: BTreeMap<TopicPartition, String>,
    ) -> AdminFuture<'_, Outcomes<TopicPartition>> {
        self.order("AlterReplicaLogDirs".into(), move |state, _| {
            let outcomes = moves.into_iter().map(|(id, path)| {
                if !state.replication.alter_log_dir(broker, id.clone(), path) {
                    return (id, Err(BrokerError::new(ErrorCode::REPLICA_NOT_AVAILABLE, None)));
                }

                let mut keys = state.broker_configs.get(&broker).into_iter().flat_map(BTreeMap::keys);
                if !keys.any(|key| key == "replica.alter.log.dirs.io.max.bytes.per.second") {
                    state.note_violation(&format!("{id} is copied to another volume without a throttle"));
                }
                (id, Ok(()))
            });
            outcomes.collect()
        })
    }

    fn describe_client_quotas(&self, _: QuotaFilter) -> AdminFuture<'_, BTreeMap<QuotaEntity, QuotaValues>> {
        self.ask(Target::Brokers, |kafka| kafka.state().quotas.clone())
    }

    fn alter_client_quotas(&self, changes: Vec<QuotaChange>, _: bool) -> AdminFuture<'_, Outcomes<QuotaEntity>> {
        self.order("AlterClientQuotas".into(), move |state, _| {
            for change in &changes {
                let values = state.quotas.entry(change.entity.clone()).or_default();
                for (key, value) in &change.ops {
                    match value {
                        Some(value) => drop(values.insert(key.clone(), *value)),
                        None => drop(values.remove(key)),
                    }
                }
            }

            state.quotas.retain(|_, values| !values.is_empty());
            done(changes.into_iter().map(|change| change.entity))
        })
    }

    fn add_raft_voter(
        &self,
        _: Target,
        _: String,
        voter: VoterKey,
        listeners: Vec<VoterEndpoint>,
    ) -> AdminFuture<'_, ()> {
        self.vote(voter, listeners.len() == 1, true)
    }

    fn remove_raft_voter(&self, _: Target, _: String, voter: VoterKey) -> AdminFuture<'_, ()> {
        self.vote(voter, true, false)
    }

    fn register_controller(&self, registration: ControllerRegistration) -> AdminFuture<'_, ()> {
        let id = registration.id;
        let votes = self.kafka.quorum().0.iter().any(|(voter, _)| *voter == id);
        let runs = self
            .kafka
            .processes()
            .iter()
            .any(|process| process.controller && process.id == id);

        self.order("ControllerRegistration".into(), move |state, _| {
            if votes || runs {
                state.note_violation(&format!("somebody spoke for controller {id}, which is there"));
            }

            let level = registration.features.get(METADATA).map_or(0, |levels| levels.max);
            state.controllers.insert(id, level);
        })
    }

    fn unregister_controller(&self, id: i32) -> AdminFuture<'_, ()> {
        let votes = self.kafka.quorum().0.iter().any(|(voter, _)| *voter == id);
        let runs = self
            .kafka
            .processes()
            .iter()
            .any(|process| process.controller && process.id == id);

        self.order("UnregisterController".into(), move |state, _| {
            if votes || runs {
                state.note_violation(&format!("controller {id} was unregistered, and it's there"));
            }
            if state.features.get(METADATA).is_none_or(|level| *level < 33) {
                state.note_violation("a controller was unregistered before Kafka can");
            }

            state.controllers.remove(&id);
        })
    }

    fn unregister_broker(&self, broker: i32) -> AdminFuture<'_, ()> {
        self.order("UnregisterBroker".into(), move |state, running| {
            if running.contains(&broker) {
                state.note_violation(&format!("broker {broker} was unregistered while it runs"));
            }
            if state.counts().contains_key(&broker) {
                state.note_violation(&format!("broker {broker} was unregistered with its replicas"));
            }
            if state.broker_configs.contains_key(&broker) {
                state.note_violation(&format!("broker {broker} was unregistered and its settings stay"));
            }

            state.registered.remove(&broker);
        })
    }
}
