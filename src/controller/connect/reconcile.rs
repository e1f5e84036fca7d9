//! Applies the workers of a `KafkaConnect`, and reads their connectors. If its spec is rejected, the workers keep their
//! pod template. Their ACLs, egress and number still follow the spec, and their connectors are still managed.

use super::cache::{ConnectCache, WorkersCache};
use super::connectors::{self, Observation};
use super::{user, worker_status};
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::queue::requeue::{PENDING_REQUEST_INTERVAL, Requeue};
use crate::controller::status::finish_status;
use crate::controller::watch::kinds;
use crate::controller::workload::{self, Pods, Secrets};
use crate::error::ReconcileError;
use kube::ResourceExt;
use productionkafka_api::{KafkaConnect, KafkaConnectStatus};
use productionkafka_decisions::model::listeners::ports;
use productionkafka_decisions::model::names::{self, ClusterKey};
use productionkafka_decisions::model::validate::workers as validate;
use productionkafka_decisions::planner::connect::access::WorkerAccess;
use productionkafka_decisions::planner::connect::settings::KafkaFacts;
use productionkafka_decisions::planner::ready_state::{self, ReadyState};
use productionkafka_decisions::planner::reasons::{ConnectReason, ConnectorReason};
use productionkafka_decisions::render::pods::workload::Group;
use productionkafka_decisions::render::workers::{self, Workers, connect as render};
use productionkafka_transfer::connect::{ConnectError, Worker};
use std::sync::Arc;
use std::time::Duration;

/// Time between two checks of the connectors.
const IDLE_INTERVAL: Duration = Duration::from_secs(5);
/// Time for a request that only reads, and the number of workers that are tried.
const READ_TIMEOUT: Duration = Duration::from_secs(5);
const MAX_WORKERS_TRIED: usize = 2;

/// Returns `None` if there's neither the resource nor a connector. `cluster_of` returns a cluster whose brokers answer.
pub async fn reconcile(
    context: &Context,
    key: &ClusterKey,
    cluster_of: impl Fn(&ClusterKey) -> Option<Arc<ClusterHandle>>,
    cache: &mut ConnectCache,
) -> Option<Result<Requeue, ReconcileError>> {
    let mut requeue = Requeue::after(IDLE_INTERVAL);
    let connect = context.stores.connects.get(&key.namespace, &key.name);
    let Some(connect) = connect.filter(|connect| connect.metadata.deletion_timestamp.is_none()) else {
        let state = ReadyState::waiting(
            ConnectorReason::ConnectNotReady,
            &format!("there is no KafkaConnect {} in this namespace", key.name),
        );
        let written = connectors::report_unknown(context, key, &state, cache).await;
        return (!cache.connectors.is_empty()).then_some(written.map(|()| requeue));
    };

    if cache.workers.uid != connect.uid() {
        cache.workers = WorkersCache {
            uid: connect.uid(),
            ..WorkersCache::default()
        };
    }

    let group = render::group(&connect);
    let pods = Pods::observe(context, &group).await;
    let reconciliation = Reconciliation {
        context,
        key,
        connect: &connect,
        group,
        pods,
    };

    let cluster_key = kinds::cluster_of(connect.as_ref());
    let written = match cluster_of(&cluster_key) {
        Some(cluster) if !context.stores.is_hibernated(&cluster_key) => {
            reconciliation
                .reconcile_workers_and_connectors(&cluster, cache, &mut requeue)
                .await
        }
        _ => reconciliation.without_cluster(&cluster_key, cache, &mut requeue).await,
    };
    Some(written.map(|()| requeue))
}

struct Reconciliation<'a> {
    context: &'a Context,
    key: &'a ClusterKey,
    connect: &'a KafkaConnect,
    group: Group,
    pods: Pods,
}

impl Reconciliation<'_> {
    async fn without_cluster(
        &self,
        cluster: &ClusterKey,
        cache: &mut ConnectCache,
        requeue: &mut Requeue,
    ) -> Result<(), ReconcileError> {
        let context = self.context;
        let group = &self.group;
        if workload::must_stop(context, cluster) {
            workload::hibernate(context, group).await?;
        }

        let Some(absence) = cache.workers.cluster_missing.note(context, cluster, requeue) else {
            return Ok(());
        };

        let state = absence.waiting(cluster);
        let written = connectors::report_unknown(context, self.key, &state, cache).await;
        self.write_status(None, &state, &cache.workers).await.and(written)
    }

    async fn reconcile_workers_and_connectors(
        &self,
        handle: &ClusterHandle,
        cache: &mut ConnectCache,
        requeue: &mut Requeue,
    ) -> Result<(), ReconcileError> {
        let context = self.context;
        cache.workers.cluster_missing.ended();

        // Before the workers are applied, because that may start them.
        let admin = handle.admin.as_ref();
        let paused = cache.offline_pause.apply(context, self.key, admin, &self.pods).await;
        let applied = Box::pin(self.run_workers(handle, &mut cache.workers)).await;

        // What has ended by now shows in the observation that follows.
        connectors::note_outcomes(context, self.key, cache);
        let observation = self
            .observe_connectors(applied.is_ok(), handle, &mut cache.workers)
            .await;
        if let Ok(observation) = &observation {
            cache
                .standstills
                .refresh(context, &self.pods, &observation.connectors)
                .await;
            cache
                .databases
                .refresh(context, &handle.cluster, &self.pods, &observation.connectors)
                .await;
        }

        let written = match &observation {
            Ok(observation) => connectors::reconcile(context, self.key, observation, cache, requeue).await,
            Err(state) => connectors::report_unknown(context, self.key, state, cache).await,
        };

        let state = match (paused.and(applied), &observation, cache.undeleted.values().next()) {
            (Err(state), ..) => state,
            _ if self.connect.spec.pods.replicas == 0 => ReadyState::ready("nothing to do: spec.replicas is 0"),
            (_, Err(state), _) => state.clone(),
            (.., Some(problem)) => ReadyState::waiting(ConnectReason::ConnectorNotDeleted, problem),
            _ => ReadyState::ready("nothing to do"),
        };
        if !state.is_ready() && !state.is_refused() {
            requeue.wait(PENDING_REQUEST_INTERVAL * 2);
        }

        self.write_status(observation.as_ref().ok(), &state, &cache.workers)
            .await
            .and(written)
    }

    async fn write_status(
        &self,
        observation: Option<&Observation<'_>>,
        state: &ReadyState,
        cache: &WorkersCache,
    ) -> Result<(), ReconcileError> {
        let context = self.context;
        let group = &self.group;

        // The `KafkaUser` comes first, and belongs to one cluster.
        let has_user = cache.user.is_some() || context.stores.users.get(&group.namespace, &group.name).is_some();
        let is_created = has_user || workload::exists(context, group);

        let status = worker_status::of(self.connect, &self.pods, observation, state, context.now());
        let status = KafkaConnectStatus {
            nothing_created: !is_created,
            ..status
        };
        finish_status(context, self.connect, status).await.map(drop)
    }

    /// Succeeds if all workers run as the spec says.
    async fn run_workers(&self, handle: &ClusterHandle, cache: &mut WorkersCache) -> Result<(), ReadyState> {
        let context = self.context;
        let group = &self.group;
        let cluster = &*handle.cluster;

        let credentials = names::credentials(&group.name);
        let checked = self
            .read_and_check_spec(&credentials, &mut cache.workload.secrets)
            .await;
        let certificate = workload::certificate(context, cluster, group, &mut cache.workload.rest_certificate).await?;
        if let Some(state) = ready_state::of_stub(self.connect) {
            return Err(state);
        }

        let secrets = &cache.workload.secrets;
        if let Err(state) = checked {
            user::take_access_away(context, self.connect, cluster, group, &mut cache.user).await?;
            workload::keep_template(context, group, Some(self.connect.spec.pods.replicas), secrets).await?;
            return Err(state);
        }

        // Kubernetes may still reject the new pod. Until then, workers that run get no further access.
        let mut user = None;
        if !self.pods.all.is_empty() {
            user = user::take_access_away(context, self.connect, cluster, group, &mut cache.user).await?;
        }
        let user = match user {
            Some(state) => state,
            None => user::apply(context, self.connect, cluster, group, &mut cache.user).await?,
        };

        // A worker that starts without its ACLs ends, and is then delayed by Kubernetes.
        if !user.is_ready() && self.pods.all.is_empty() {
            return Err(user);
        }

        let existing = secrets.facts.secrets.as_ref();
        if !existing.is_some_and(|existing| existing.contains_key(&credentials)) {
            return Err(ReadyState::waiting(
                ConnectReason::UserNotReady,
                &format!("wait: Secret {credentials} doesn't exist yet"),
            ));
        }

        let image = &context.settings.operator_image;
        let wanted = workers::objects(
            &self.desired_workers(handle),
            image,
            &certificate.credentials(&secrets.hash),
        );
        workload::apply(context, &wanted, &mut cache.workload).await?;
        let user = user::apply(context, self.connect, cluster, group, &mut cache.user).await?;
        if !user.is_ready() {
            return Err(user);
        }
        workload::check_workers(context, &self.pods, &wanted, &mut cache.workload).await
    }

    /// Reads the Secrets that the workers mount, including `credentials`, and validates the spec against them.
    async fn read_and_check_spec(&self, credentials: &str, secrets: &mut Secrets) -> Result<(), ReadyState> {
        let spec = &self.connect.spec;

        let credentials = credentials.to_owned();
        let mounted = spec
            .secrets
            .iter()
            .chain(spec.trusted_certificates.iter().map(|trusted| &trusted.secret_name))
            .chain(validate::template_secrets(spec.pods.template.as_ref()))
            .chain([&credentials])
            .collect();
        let read = workload::read_secrets(self.context, &self.group, mounted, secrets).await;

        let variables = spec.pods.template.iter().flat_map(|template| &template.env);
        let references = variables.filter_map(|variable| {
            let source = &variable.value_from.as_ref()?.secret_key_ref;
            Some(format!("${{secret:{}:{}}}", source.name, source.key))
        });
        secrets.of_workers = spec.config.values().cloned().chain(references).collect();

        read?;
        ReadyState::check(&validate::connect(spec, &secrets.facts))?;
        ReadyState::check(&secrets.check_certificates(&spec.trusted_certificates))
    }

    fn desired_workers<'w>(&'w self, handle: &'w ClusterHandle) -> Workers<'w> {
        let settings = &self.context.settings;
        render::workers(
            self.connect,
            &handle.cluster,
            &handle.state,
            settings.operator_namespace.as_deref(),
            &settings.metrics_from,
        )
    }

    fn kafka_facts<'k>(&self, handle: &'k ClusterHandle) -> KafkaFacts<'k> {
        let user = self.context.stores.users.get(&self.group.namespace, &self.group.name);
        let access = user.map(|user| WorkerAccess::of(&user, &handle.cluster.security.super_users));

        let topics = handle.kafka.partitions.as_ref().map(|view| {
            let first_partitions = view.partitions.iter().filter(|partition| partition.partition == 0);
            let described = first_partitions.map(|partition| partition.topic.as_str());
            described.chain(view.errors.keys().map(String::as_str)).collect()
        });
        KafkaFacts {
            access: access.unwrap_or_default(),
            topics,
        }
    }

    /// Asks the newest workers, because they have the latest plugins and Secrets.
    async fn observe_connectors<'s>(
        &'s self,
        is_settled: bool,
        handle: &'s ClusterHandle,
        cache: &mut WorkersCache,
    ) -> Result<Observation<'s>, ReadyState> {
        let mut why = format!("no worker of KafkaConnect {} is ready: see its status", self.key.name);
        let mut ready: Vec<_> = self.pods.ready().collect();
        ready.sort_by_key(|pod| pod.created);

        for pod in ready.into_iter().rev().take(MAX_WORKERS_TRIED) {
            // Without the Secrets, their values couldn't be removed from errors.
            let (Some(ip), Some(certificate), Some(_)) = (
                pod.host(),
                &cache.workload.rest_certificate,
                &cache.workload.secrets.facts.secrets,
            ) else {
                continue;
            };

            let worker = Worker {
                host: self.group.host(&pod.name),
                address: format!("{ip}:{}", ports::CONNECT),
            };
            let client = self
                .context
                .connections
                .worker(worker, Arc::clone(&certificate.tls), READ_TIMEOUT);

            let read = async {
                if cache.plugins_of != pod.uid {
                    cache.plugins = worker_status::limited(client.plugins().await?);
                    cache.plugins_of.clone_from(&pod.uid);
                }
                client.connectors().await
            };
            match read.await {
                Ok(connectors) => {
                    return Ok(Observation {
                        connect: self.connect,
                        pods: &self.pods,
                        is_settled,
                        are_writes_denied: handle.state.observed.writes.stops_connectors(),
                        are_writes_throttled: handle.state.observed.writes.throttled().is_some(),
                        kafka: self.kafka_facts(handle),
                        plugins: cache.plugins.clone(),
                        connectors,
                        client,
                    });
                }
                Err(error) => why = ConnectError::explain(&error),
            }
        }

        // The connectors report this state, too.
        Err(ReadyState::waiting(ConnectReason::ConnectNotReady, &why))
    }
}
