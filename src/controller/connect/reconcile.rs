//! Applies the workers of a `KafkaConnect`, and reads their connectors. If its spec is rejected, the workers keep their
//! pod template. Their ACLs, egress and number still follow the spec, and their connectors are still managed.

use super::cache::{ConnectCache, WorkersCache};
use super::connectors::{self, Observation};
use super::{user, worker_status};
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::queue::requeue::{PENDING_REQUEST_INTERVAL, Requeue};
use crate::controller::resource::Absence;
use crate::controller::workers::{self, Pods};
use crate::error::ReconcileError;
use kube::{Resource, ResourceExt};
use productionkafka_api::KafkaConnect;
use productionkafka_decisions::model::Cluster;
use productionkafka_decisions::model::listeners::ports;
use productionkafka_decisions::model::names::{self, ClusterKey};
use productionkafka_decisions::model::validate::workers as validate;
use productionkafka_decisions::planner::connect::access::WorkerAccess;
use productionkafka_decisions::planner::connect::settings::KafkaFacts;
use productionkafka_decisions::planner::ready_state::{self, ReadyState};
use productionkafka_decisions::planner::reasons::{ConnectReason, ConnectorReason};
use productionkafka_decisions::render::workers::{Group, Workers, connect as render};
use productionkafka_transfer::connect::{Config, ConnectError, Worker};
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
        worker_status::remove_gauges(context, key);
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
    let pods = Pods::observe(context, &group, &connect.object_ref(&())).await;
    let reconciliation = Reconciliation {
        context,
        key,
        connect: &connect,
        group,
        pods,
    };

    let cluster_key = ClusterKey {
        namespace: key.namespace.clone(),
        name: connect.spec.cluster.clone(),
    };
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
        if Absence::of(context, cluster) == Absence::Hibernated {
            workers::hibernate(context, &group.namespace, &group.name, &group.owner.uid).await?;
        }

        let Some(absence) = cache.workers.cluster_missing.note(context, cluster, requeue) else {
            return Ok(());
        };

        let state = absence.waiting(cluster);
        let written = connectors::report_unknown(context, self.key, &state, cache).await;
        worker_status::write(context, self.connect, &self.pods, None, &state)
            .await
            .and(written)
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
        let applied = self.apply_workers(&handle.cluster, &mut cache.workers).await;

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

        worker_status::write(context, self.connect, &self.pods, observation.as_ref().ok(), &state)
            .await
            .and(written)
    }

    /// Succeeds if all workers run as the spec says.
    async fn apply_workers(&self, cluster: &Cluster, cache: &mut WorkersCache) -> Result<(), ReadyState> {
        let context = self.context;
        let spec = &self.connect.spec;
        let group = &self.group;

        let credentials = names::credentials(&group.name);
        let mounted = spec
            .secrets
            .iter()
            .chain(validate::template_secrets(spec.pods.template.as_ref()))
            .chain([&credentials])
            .collect();
        let secrets_read = cache.secrets.refresh(context, group, mounted).await;

        let variables = spec.pods.template.iter().flat_map(|template| &template.env);
        let references = variables.filter_map(|variable| {
            let source = &variable.value_from.as_ref()?.secret_key_ref;
            Some(format!("${{secret:{}:{}}}", source.name, source.key))
        });
        cache.secrets.of_workers = spec.config.values().cloned().chain(references).collect();

        let certificate = workers::certificate(context, cluster, group, &mut cache.certificate).await?;
        if let Some(state) = ready_state::of_stub(self.connect) {
            return Err(state);
        }
        let user = user::apply(context, self.connect, cluster, group, &mut cache.user).await?;
        let checked = secrets_read
            .map_err(ReadyState::from)
            .and_then(|()| ReadyState::check(&validate::connect(spec, &cache.secrets.facts)));
        if let Err(state) = checked {
            self.apply_beside_template(cluster, cache).await?;
            return Err(state);
        }

        // A worker that starts without its ACLs ends, and is then delayed by Kubernetes.
        if !user.is_ready() && self.pods.all.is_empty() {
            return Err(user);
        }

        let has_credentials = cache
            .secrets
            .facts
            .secrets
            .as_ref()
            .is_some_and(|secrets| secrets.contains_key(&credentials));
        if !has_credentials {
            return Err(ReadyState::waiting(
                ConnectReason::UserNotReady,
                &format!("wait: Secret {credentials} doesn't exist yet"),
            ));
        }

        let desired = self.desired_workers(cluster);
        let revision = workers::apply(context, &desired, &certificate, &cache.secrets.hash).await?;
        if !user.is_ready() {
            return Err(user);
        }

        let redacted = |state: ReadyState| {
            ReadyState::waiting(
                state.reason(),
                &cache.secrets.redact(state.message(), &Config([].into())),
            )
        };
        self.pods.check(group, desired.replicas, &revision).map_err(redacted)
    }

    fn desired_workers<'w>(&'w self, cluster: &'w Cluster) -> Workers<'w> {
        let settings = &self.context.settings;
        render::workers(
            self.connect,
            cluster,
            settings.operator_namespace.as_deref(),
            &settings.metrics_from,
        )
    }

    /// Applies those fields of a rejected spec that aren't part of the pod template, if the workers exist.
    async fn apply_beside_template(&self, cluster: &Cluster, cache: &WorkersCache) -> Result<(), ReconcileError> {
        let context = self.context;
        if !workers::exists(context, &self.group) {
            return Ok(());
        }

        let desired = self.desired_workers(cluster);
        if validate::egress(&self.connect.spec).0.is_empty() {
            workers::apply_network_policy(context, &desired).await?;
        }

        // The present template may mount a Secret that workers must not have. It gets no further pods.
        let count = i32::try_from(self.pods.all.len()).unwrap_or(i32::MAX);
        let may_grow = cache.secrets.facts.own_secrets.is_empty();
        if desired.replicas < count || (desired.replicas > count && may_grow) {
            workers::scale(context, &self.group.namespace, &self.group.name, desired.replicas).await?;
        }
        Ok(())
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
            let (Some(ip), Some(certificate), Some(_)) = (pod.host(), &cache.certificate, &cache.secrets.facts.secrets)
            else {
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
                        are_writes_denied: handle.state.observed.stops_connectors(),
                        are_writes_throttled: handle.state.observed.throttled_writes.is_some(),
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
