//! Changes the dynamic configuration of running nodes.

use super::executor::{Executor, first_error};
use crate::controller::events::{SETTING_REVERTED, publish_event};
use crate::error::{ReconcileError, in_kafka};
use futures::future::join_all;
use kube::runtime::events::EventType;
use productionkafka_api::{KafkaResource, ProductionKafka, ResourceStatus};
use productionkafka_decisions::model::text::first_chars;
use productionkafka_decisions::planner::cluster::action::LogLevelChange;
use productionkafka_decisions::planner::cluster::settings::broker_config::result;
use productionkafka_decisions::planner::cluster::snapshot::live::BrokerSettings;
use productionkafka_decisions::planner::settings::broker_config::{describe, validating_broker};
use productionkafka_kafka_client::configs::{ConfigChange, ConfigOp, ConfigResource};
use productionkafka_kafka_client::{KafkaAdmin, KafkaError, Outcomes};
use std::collections::{BTreeMap, BTreeSet};

/// The reason of the events that say what an edit has changed in Kafka.
const SETTING_CHANGED: &str = "SettingChanged";

/// A key that the operator never sets in the dynamic configuration of a broker.
const UNUSED_KEY: &str = "listener.name.replication.ssl.keystore.location";

/// Sends all edits together. If Kafka rejects them, each is sent separately, so that one invalid value doesn't block
/// the others.
pub async fn alter(executor: &mut Executor<'_>, edits: &[ConfigOp]) -> Result<(), ReconcileError> {
    let admin = executor.admin()?;
    let input = &mut executor.input;
    let settings = input.live.broker_settings.take().unwrap_or_default();
    let keys: Vec<&str> = edits.iter().map(ConfigOp::name).collect();
    tracing::info!(cluster = %input.cluster.names.cluster, keys = keys.join(", "), "changing dynamic configuration");

    let defaults = settings.defaults.as_deref().unwrap_or_default();
    let are_applied = edits.len() > 1 && send(&*admin, &settings, edits.to_vec()).await?.is_none();

    let (type_, reason) = event_of_change(&input.resource);
    let mut refused = BTreeMap::new();
    for edit in edits {
        if !are_applied && let Some(message) = send(&*admin, &settings, vec![edit.clone()]).await? {
            refused.insert(edit.name().to_owned(), first_chars(&message, 400));
        } else {
            let note = describe(edit, defaults);
            publish_event(executor.context, &input.resource, type_, reason, &note).await;
        }
    }

    executor.is_busy |= refused.len() < edits.len();
    input.report.broker_config = Some(result(input, &settings, edits, refused));
    Ok(())
}

/// If Kafka has had the present spec already, somebody else has caused the difference.
fn event_of_change(resource: &ProductionKafka) -> (EventType, &'static str) {
    if resource.is_ready() && resource.status.as_ref().is_some_and(ResourceStatus::is_idle) {
        (EventType::Warning, SETTING_REVERTED)
    } else {
        (EventType::Normal, SETTING_CHANGED)
    }
}

fn problem_of<K>(answer: Result<Outcomes<K>, KafkaError>) -> Option<String> {
    answer.map_or_else(|error| Some(error.explain()), first_error)
}

async fn send(
    admin: &dyn KafkaAdmin,
    settings: &BrokerSettings,
    edits: Vec<ConfigOp>,
) -> Result<Option<String>, ReconcileError> {
    let defaults = settings.defaults.as_deref().unwrap_or_default();
    let Some(broker) = validating_broker(defaults, &edits, &settings.brokers) else {
        return Ok(None);
    };

    let outcomes = admin.alter_broker_defaults(broker, edits).await;
    Ok(first_error(outcomes.map_err(in_kafka("change dynamic configuration"))?))
}

/// A node that fails is checked again later.
pub async fn set_log_levels(
    executor: &mut Executor<'_>,
    changes: &BTreeMap<i32, LogLevelChange>,
) -> Result<(), ReconcileError> {
    let admin = executor.admin()?;
    let context = executor.context;
    let input = &mut executor.input;
    let set = |(id, change): (&i32, &LogLevelChange)| admin.alter_loggers(input.target(*id), change.levels.clone());
    let requests: Vec<_> = changes.iter().map(set).collect();

    for ((node, change), answer) in changes.iter().zip(join_all(requests).await) {
        let problem = problem_of(answer);
        if let (None, Some(note)) = (&problem, &change.put_back) {
            publish_event(context, &input.resource, EventType::Warning, SETTING_REVERTED, note).await;
        }
        if let (Some(problem), Some(report)) = (problem, &mut input.report.log_levels) {
            tracing::warn!(node, %problem, "can't set log levels");
            report.nodes.entry(*node).and_modify(|check| check.changes = None);
            report.on_the_way = false;
        }
    }
    Ok(())
}

pub async fn reload_certificates(executor: &mut Executor<'_>, brokers: &BTreeSet<i32>) -> Result<(), ReconcileError> {
    let admin = executor.admin()?;
    let reload = |id: &i32| {
        let resource = ConfigResource::Broker(*id);
        let name = UNUSED_KEY.to_owned();
        let ops = vec![ConfigOp::Delete { name }];
        admin.incremental_alter_configs(vec![ConfigChange { resource, ops }], false)
    };
    let requests: Vec<_> = brokers.iter().map(reload).collect();

    for (broker, answer) in brokers.iter().zip(join_all(requests).await) {
        if let Some(problem) = problem_of(answer) {
            tracing::warn!(broker, %problem, "the broker doesn't reload its certificates");
            continue;
        }

        let listeners = executor.cache.certificates.served.values_mut();
        for listener in listeners.filter(|listener| listener.node == *broker) {
            listener.reloaded = Some(executor.context.now());
        }
    }
    Ok(())
}
