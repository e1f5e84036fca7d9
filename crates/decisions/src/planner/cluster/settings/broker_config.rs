//! Applies the resource's settings to the brokers' cluster-wide dynamic configuration, and checks which settings each
//! broker really runs with: a broker may have rejected all of them when it started. A setting that Kafka rejects keeps
//! its value, and Kafka's error message is reported.
//!
//! Each broker is checked when its process has changed, and all of them every few minutes.

use crate::model::time::age::is_recent;
use crate::planner::cluster::action::{Action, Plan};
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::report::{BrokerCheck, BrokerConfigState};
use crate::planner::cluster::snapshot::kafka::KafkaSnapshot;
use crate::planner::cluster::snapshot::live::{BrokerSettings, Read};
use crate::planner::settings::{broker_config, broker_config_difference};
use jiff::SignedDuration;
use productionkafka_kafka_client::configs::{ConfigEntry, ConfigOp};
use std::collections::{BTreeMap, BTreeSet};

/// Interval of the checks while all brokers run with the wanted settings.
const CHECK_INTERVAL: SignedDuration = SignedDuration::from_mins(5);

/// Interval of the checks while a broker runs with other settings.
const RETRY_INTERVAL: SignedDuration = SignedDuration::from_secs(10);

pub fn plan(input: &ClusterInput, plan: &mut Plan) {
    let brokers = serving_brokers(input);
    let last = input.report.broker_config.as_ref();
    if brokers.is_empty() || last.is_some_and(|last| is_valid(last, input, &brokers)) {
        return;
    }

    let read = Read::BrokerSettings(brokers.into_keys().collect());
    let Some(settings) = plan.read(read, input.live.broker_settings.as_ref()) else {
        return;
    };

    let edits = match &settings.defaults {
        Some(defaults) if !settings.brokers.is_empty() => {
            let mut edits = broker_config::edits(&input.cluster, defaults, &settings.brokers);
            edits.retain(
                |edit| !matches!(edit, ConfigOp::Set { name, value } if must_wait(input, name, value, defaults)),
            );
            edits
        }
        _ => Vec::new(),
    };

    plan.report.broker_config = Some(result(input, settings, &edits, BTreeMap::new()));
    if !edits.is_empty() {
        plan.actions.push(Action::AlterBrokerConfig(edits));
    }
}

/// While an edit is rejected, nothing shortens the retention. Kafka may have a longer one than the last valid spec, from an
/// earlier rejected edit.
fn must_wait(input: &ClusterInput, name: &str, value: &str, defaults: &[ConfigEntry]) -> bool {
    let is_rejected = input.cluster.generation != generation(input);
    is_rejected && broker_config::lowers_retention(name, value, defaults)
}

/// Whether the resource and each broker's process are the same, and the check is recent.
fn is_valid(last: &BrokerConfigState, input: &ClusterInput, brokers: &BTreeMap<i32, String>) -> bool {
    let is_checked = |(id, process): (&i32, &String)| {
        let check = last.brokers.get(id).filter(|check| check.process == *process);
        check.is_some_and(|check| {
            let interval = if check.differs.is_none() {
                CHECK_INTERVAL
            } else {
                RETRY_INTERVAL
            };
            is_recent(last.at, interval, input.now)
        })
    };

    last.generation == generation(input) && !last.on_the_way && brokers.iter().all(is_checked)
}

/// That of the resource, because a rejected edit can raise the retention, too.
fn generation(input: &ClusterInput) -> i64 {
    input.resource.metadata.generation.unwrap_or_default()
}

/// The serving brokers, each with its process.
fn serving_brokers(input: &ClusterInput) -> BTreeMap<i32, String> {
    let kafka = input.kafka().filter(|kafka| kafka.partitions.is_some());
    let serving: BTreeSet<i32> = kafka.into_iter().flat_map(KafkaSnapshot::all_serving).collect();
    let pods = input.snapshot.pods.iter().filter(|pod| !pod.terminating);
    let processes = pods.filter_map(|pod| Some((pod.node_id?, pod.process.clone()?)));
    processes.filter(|(id, _)| serving.contains(id)).collect()
}

/// What the brokers run with, after Kafka has `refused` some of the edits.
pub fn result(
    input: &ClusterInput,
    settings: &BrokerSettings,
    edits: &[ConfigOp],
    refused: BTreeMap<String, String>,
) -> BrokerConfigState {
    let defaults = settings.defaults.as_deref().unwrap_or_default();
    let mut wanted = input.cluster.dynamic_config();
    wanted.retain(|key, value| !refused.contains_key(key) && !must_wait(input, key, value, defaults));

    let check = |(id, process)| {
        let entries = settings.brokers.get(&id);
        let differences = entries.map(|entries| broker_config_difference::differences(&wanted, entries));
        let differs = match (&differences, settings.errors.get(&id)) {
            (Some(differences), _) => broker_config_difference::sentence(differences),
            (None, error) => error.map(|why| format!("doesn't report its settings: {why}")),
        };
        let has_rejected = differences
            .iter()
            .flatten()
            .any(|difference| difference.is_rejected(defaults));
        (
            id,
            BrokerCheck {
                process,
                differs,
                has_rejected,
            },
        )
    };

    BrokerConfigState {
        at: input.now,
        generation: generation(input),
        on_the_way: edits.len() > refused.len(),
        brokers: serving_brokers(input).into_iter().map(check).collect(),
        refused,
    }
}
