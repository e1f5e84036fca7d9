//! Workers and connectors that come, change, fail and go.

use crate::tests::simulation::Simulation;
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::{Value, json};
use std::collections::BTreeMap;

const NAMES: [&str; 2] = ["one", "two"];

#[derive(Clone, Debug)]
pub enum ConnectEvent {
    Workers(i32),
    DeleteWorkers,
    /// An object of the workers, by its plural and name.
    Delete(&'static str, &'static str),
    /// With one setting. It also creates the workers.
    Put {
        name: &'static str,
        state: &'static str,
        setting: &'static str,
    },
    FailTasks,
    /// The workers log that a task retries, until the faults end.
    Retry,
}

pub fn events() -> impl Strategy<Value = ConnectEvent> {
    let put = (
        select(&NAMES[..]),
        select(&["Running", "Paused", "Stopped"][..]),
        select(&["a", "b", "invalid", "fails", "hangs"][..]),
    );
    let objects = vec![
        ("kafkaconnectors", "one"),
        ("kafkaconnectors", "two"),
        ("kafkausers", "connect-pipes"),
        ("statefulsets", "connect-pipes"),
        ("pods", "connect-pipes-0"),
        ("secrets", "connect-pipes-rest-tls"),
        ("secrets", "connect-pipes-worker-config"),
    ];
    prop_oneof![
        6 => put.prop_map(|(name, state, setting)| ConnectEvent::Put { name, state, setting }),
        3 => select(objects).prop_map(|(plural, name)| ConnectEvent::Delete(plural, name)),
        1 => (0..4).prop_map(ConnectEvent::Workers),
        1 => Just(ConnectEvent::DeleteWorkers),
        1 => Just(ConnectEvent::FailTasks),
        1 => Just(ConnectEvent::Retry),
    ]
}

pub fn happen(simulation: &Simulation, event: &ConnectEvent) {
    match *event {
        ConnectEvent::Workers(replicas) => simulation.put_spec(
            "KafkaConnect",
            "pipes",
            &json!({"cluster": "orders", "replicas": replicas}),
        ),
        ConnectEvent::DeleteWorkers => simulation.delete("kafkaconnects", "pipes"),
        ConnectEvent::Delete(plural, name) => simulation.delete(plural, name),
        ConnectEvent::Put { name, state, setting } => {
            happen(simulation, &ConnectEvent::Workers(2));
            simulation.put_spec(
                "KafkaConnector",
                name,
                &json!({"connect": "pipes", "class": "Sink", "state": state, "config": {setting: "x"}}),
            );
        }
        ConnectEvent::Retry => {
            let line = "2026-12-01T09:00:00.000Z ERROR [pipes.one|task-0] RetriableException from SinkTask:";
            simulation.api.state().pod_log = line.into();
        }
        ConnectEvent::FailTasks => {
            for connector in simulation.kafka.state().connect.all.values_mut() {
                connector.has_failed = true;
            }
        }
    }
}

/// Corrects the connectors, and gives them workers.
pub fn correct(simulation: &Simulation) {
    // Brokers and workers share one log here.
    if simulation.kafka.state().full_volumes.is_empty() {
        simulation.api.state().pod_log.clear();
    }

    let resources = simulation.api.state().list("kafkaconnectors");
    let has_connectors = !simulation.kafka.state().connect.all.is_empty();
    if has_connectors || !resources.is_empty() {
        happen(simulation, &ConnectEvent::Workers(2));
    }

    for (key, _) in resources {
        simulation.edit(&key.plural, &key.name, |resource| {
            resource["spec"]["config"]
                .as_object_mut()
                .unwrap()
                .retain(|setting, _| setting.len() == 1);
        });
    }
}

/// The workers have exactly the connectors that have a resource, with its state and settings.
pub fn check(simulation: &Simulation) -> Result<(), String> {
    let essence =
        |state: &str, config: &Value| json!([state.to_uppercase(), config["a"], config["b"], config["fails"]]);

    let resources = simulation.api.state().list("kafkaconnectors").into_iter();
    let wanted: BTreeMap<_, _> = resources
        .map(|(key, resource)| {
            (
                format!("pipes.{}", key.name),
                essence(resource["spec"]["state"].as_str().unwrap(), &resource["spec"]["config"]),
            )
        })
        .collect();

    let live = simulation.kafka.state().connect.all.clone().into_iter();
    let live: BTreeMap<_, _> = live
        .map(|(name, connector)| (name, essence(&connector.state, &connector.config)))
        .collect();

    if live == wanted {
        Ok(())
    } else {
        Err(format!("other connectors: {live:?} instead of {wanted:?}"))
    }
}
