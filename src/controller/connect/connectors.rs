//! Reconciles the `KafkaConnector`s of a `KafkaConnect`.
//!
//! They have no finalizer. The name of a connector on the workers shows that it belongs to a resource, so it's also
//! deleted if that has disappeared while no worker ran.

use super::cache::ConnectCache;
use super::connector_status::{self as status, ObservedConnector, Report};
use super::decide::{self, Action, Desired, History};
use super::orphans;
use super::requests::Outcome;
use super::suspension::Suspension;
use crate::controller::context::Context;
use crate::controller::queue::requeue::{PENDING_REQUEST_INTERVAL, Requeue};
use crate::controller::workload::{Pods, Secrets};
use crate::error::ReconcileError;
use kube::ResourceExt;
use productionkafka_api::{InstalledPlugin, KafkaConnect, KafkaConnector};
use productionkafka_decisions::model::connect::ConnectNames;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::model::validate::workers as validate;
use productionkafka_decisions::planner::connect::settings::{self, KafkaFacts};
use productionkafka_decisions::planner::connect::writers::drops_delayed_records;
use productionkafka_decisions::planner::ready_state::{self, ReadyState};
use productionkafka_decisions::planner::reasons::ConnectorReason;
use productionkafka_transfer::connect::{Config, ConnectClient, Connector, TargetState};
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::time::Duration;

/// Wait while requests run.
const REQUEST_POLL_INTERVAL: Duration = Duration::from_millis(300);
/// Connectors without a resource that one reconciliation checks.
const MAX_ORPHANS: usize = 50;

/// What a worker has reported.
pub struct Observation<'a> {
    pub connect: &'a KafkaConnect,
    pub pods: &'a Pods,
    /// All workers run as the spec says.
    pub is_settled: bool,
    /// `protectDisks` denies writes, or is about to.
    pub are_writes_denied: bool,
    pub are_writes_throttled: bool,
    pub kafka: KafkaFacts<'a>,
    pub plugins: Vec<InstalledPlugin>,
    pub connectors: BTreeMap<String, Connector>,
    pub client: ConnectClient,
}

/// Returns the `KafkaConnector`s of these workers, and drops the history and requests of deleted and edited ones.
fn sync_connector_histories(context: &Context, key: &ClusterKey, cache: &mut ConnectCache) -> Vec<Arc<KafkaConnector>> {
    let all = context
        .stores
        .connectors
        .select(&key.namespace, |connector| connector.spec.connect == key.name)
        .objects;

    let names = ConnectNames(&key.name);
    let mut before = std::mem::take(&mut cache.connectors);
    for resource in &all {
        let name = resource.name_any();
        let uid = resource.uid();
        let generation = resource.metadata.generation;
        let history = before
            .remove(&name)
            .filter(|known| known.uid == uid && known.generation == generation);
        let history = history.unwrap_or_else(|| {
            cache.requests.cancel(&names.connector(&name));
            let restarts = resource.status.as_ref().and_then(|status| status.restarts).unwrap_or(0);
            History {
                uid,
                generation,
                restarts,
                ..History::default()
            }
        });
        cache.connectors.insert(name, history);
    }

    for name in before.into_keys() {
        cache.requests.cancel(&names.connector(&name));
    }

    all
}

/// Reports that the state of the connectors isn't known, and why.
pub async fn report_unknown(
    context: &Context,
    key: &ClusterKey,
    why: &ReadyState,
    cache: &mut ConnectCache,
) -> Result<(), ReconcileError> {
    let reports = sync_connector_histories(context, key, cache)
        .into_iter()
        .map(|resource| Report::unknown(resource, why.clone()));
    status::write(context, reports.collect()).await
}

pub fn note_outcomes(context: &Context, key: &ClusterKey, cache: &mut ConnectCache) {
    for Outcome {
        connector,
        action,
        result,
    } in cache.requests.take_finished()
    {
        let result = result.map_err(|refusal| status::refused(&refusal, &action, &cache.workers.workload.secrets));
        let history = ConnectNames(&key.name)
            .resource(&connector)
            .and_then(|name| cache.connectors.get_mut(name));
        match (history, result) {
            (Some(history), result) => history.note(&action, result, context.now()),
            (None, Err(state)) => note_undeleted(cache, &connector, state.message()),
            (None, Ok(())) => {}
        }
    }
}

fn note_undeleted(cache: &mut ConnectCache, connector: &str, why: &str) {
    let message = format!("connector {connector} has no KafkaConnector, and isn't deleted yet: {why}");
    cache.undeleted.insert(connector.to_owned(), message);
}

pub async fn reconcile(
    context: &Context,
    key: &ClusterKey,
    observation: &Observation<'_>,
    cache: &mut ConnectCache,
    requeue: &mut Requeue,
) -> Result<(), ReconcileError> {
    let now = context.now();
    let workers = observation.revision();
    let mut reports = Vec::new();

    for resource in sync_connector_histories(context, key, cache) {
        let name = ConnectNames(&key.name).connector(&resource.name_any());
        let live = observation.connectors.get(&name);
        let secrets = &cache.workers.workload.secrets;
        let config = observation.checked_config(&name, &resource, secrets);
        let history = cache.connectors.entry(resource.name_any()).or_default();
        history.observe(live, workers, now);

        let must_stop = observation.are_writes_denied
            || observation.are_writes_throttled && drops_delayed_records(&resource, observation.connect);
        let suspension = Suspension::of(&resource, live, must_stop);
        history.set_suspended(suspension == Some(Suspension::Lasts));
        let mut desired = Desired {
            settings: config.as_ref(),
            state: decide::target(resource.spec.state),
        };
        match (suspension, live) {
            (Some(Suspension::Lasts), _) => desired.state = TargetState::Stopped,
            (Some(Suspension::Ends), Some(live)) => desired.settings = Ok(&live.config),
            _ => {}
        }
        if let Some(action) = history.next(desired, live, now)
            && context.leads()
            && cache.requests.has_room_for(&name, now)
        {
            cache.requests.start(&observation.client, &name, action, now);
        }

        let report = ObservedConnector {
            live,
            config,
            suspension: suspension.map(|suspension| suspension.state(&observation.connect.spec.cluster)),
            history,
            pods: observation.pods,
            secrets,
            kafka: &observation.kafka,
            standstill: cache.standstills.of(&name),
            database: cache.databases.of(&name),
            unread_log: cache.standstills.problem.as_deref(),
            now,
        }
        .report(resource);
        if history.is_propagating(now) {
            requeue.sooner(REQUEST_POLL_INTERVAL * 2);
        } else if cache.requests.has(&name) || report.is_changing() {
            requeue.wait(PENDING_REQUEST_INTERVAL);
        }
        reports.push(report);
    }

    delete_orphans(context, key, observation, cache).await;
    if cache.requests.recent(now) > 0 && cache.undeleted.is_empty() {
        requeue.sooner(REQUEST_POLL_INTERVAL);
    }

    status::write(context, reports).await
}

/// Deletes the connectors whose resource is gone, according to the API server itself.
async fn delete_orphans(context: &Context, key: &ClusterKey, observation: &Observation<'_>, cache: &mut ConnectCache) {
    let orphans: BTreeMap<&String, &str> = observation
        .connectors
        .keys()
        .filter_map(|connector| Some((connector, ConnectNames(&key.name).resource(connector)?)))
        .filter(|(_, name)| !cache.connectors.contains_key(*name) && orphans::is_name(name))
        .take(MAX_ORPHANS)
        .collect();
    cache.undeleted.retain(|connector, _| orphans.contains_key(connector));

    for (connector, name) in orphans {
        if !cache.requests.has_room_for(connector, context.now()) {
            continue;
        }

        match orphans::is_gone(context, key, name).await {
            Ok(true) if context.leads() => {
                cache
                    .requests
                    .start(&observation.client, connector, Action::Delete, context.now());
            }
            Ok(_) => {}
            Err(error) => return note_undeleted(cache, connector, &error.chain()),
        }
    }
}

impl Observation<'_> {
    /// Changes with the workers' spec and pods.
    fn revision(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        (self.connect.metadata.generation, self.is_settled).hash(&mut hasher);
        for pod in self.pods.ready() {
            pod.uid.hash(&mut hasher);
        }
        hasher.finish()
    }

    /// A mistake that the connector runs with already is only reported, so that it can still be edited and resumed.
    fn check_changed_settings(&self, name: &str, config: &Config) -> Result<(), ReadyState> {
        let live = self.connectors.get(name).map(|live| &live.config.0);
        let mut mistakes = settings::mistakes(&config.0, &self.kafka).into_iter();

        match mistakes.find(|mistake| live.and_then(|live| live.get(mistake.key)) != config.0.get(mistake.key)) {
            Some(mistake) => Err(mistake.state),
            None => Ok(()),
        }
    }

    fn checked_config(&self, name: &str, resource: &KafkaConnector, secrets: &Secrets) -> Result<Config, ReadyState> {
        if let Some(state) = ready_state::of_stub(resource) {
            return Err(state);
        }
        ReadyState::check(&validate::connector(&resource.spec, &self.connect.spec, &secrets.facts))?;

        let class = &resource.spec.class;
        let connect = &resource.spec.connect;
        let installed: Vec<&str> = self.plugins.iter().map(|plugin| plugin.class.as_str()).collect();
        if installed.contains(&class.as_str()) {
            let config = decide::config(name, resource);
            self.check_changed_settings(name, &config)?;
            return Ok(config);
        }

        let installed = if installed.is_empty() {
            "none".to_owned()
        } else {
            installed.join(", ")
        };
        let message = format!(
            "spec.class: KafkaConnect {connect} has no class {class}: add its plugin there; installed are \
             {installed:.1000}"
        );

        // Workers that are being replaced may bring it.
        if !self.is_settled {
            return Err(ReadyState::waiting(ConnectorReason::UnknownClass, &message));
        }
        Err(ReadyState::refused(ConnectorReason::UnknownClass, &message))
    }
}
