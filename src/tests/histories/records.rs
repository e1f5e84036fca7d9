//! Events of brokers that hold records, and what the person on call does about them.

use crate::tests::simulation::kafka::{brokers, replication};
use crate::tests::simulation::{CLUSTER, Simulation, clock, metadata_claim};
use productionkafka_api::ACKNOWLEDGE_DATA_LOSS;
use productionkafka_decisions::model::start_check::ACCEPT_DATA_LOSS;
use productionkafka_kafka_client::TopicPartition;
use proptest::prelude::*;
use serde_json::{Value, json};

#[derive(Clone, Copy, Debug)]
pub enum RecordEvent {
    /// With a request to rebalance.
    Scale(u8),
    CancelRebalance,
    StallCopies,
    /// All brokers crash, this one last.
    PowerFailure {
        last: usize,
        volume: VolumeFate,
    },
    /// All brokers crash, and each loses another unflushed end of its logs.
    PowerCut {
        last: usize,
        /// Chooses the broker that keeps all records of each partition.
        fullest: usize,
        /// This broker stays down for longer than the others wait.
        dead: Option<i32>,
    },
    /// The first broker has the longest logs, of an earlier epoch. Then the last leader loses its volume.
    DeposedLeader,
    /// All brokers but this one crash, and lose their second volume.
    LoseDataVolumes {
        except: usize,
    },
}

/// What happens to the first volume of the broker that crashes last.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VolumeFate {
    Intact,
    Lost,
    OlderSnapshot,
}

pub fn events() -> impl Strategy<Value = RecordEvent> {
    let fates = prop::sample::select(vec![VolumeFate::Intact, VolumeFate::Lost, VolumeFate::OlderSnapshot]);
    prop_oneof![
        6 => (3..5_u8).prop_map(RecordEvent::Scale),
        1 => Just(RecordEvent::CancelRebalance),
        1 => Just(RecordEvent::StallCopies),
        2 => (0..4_usize, fates).prop_map(|(last, volume)| RecordEvent::PowerFailure { last, volume }),
        3 => power_cuts(),
        1 => Just(RecordEvent::DeposedLeader),
    ]
}

/// For three nodes with both roles and two volumes.
pub fn events_with_both_roles() -> impl Strategy<Value = RecordEvent> {
    prop_oneof![
        power_cuts(),
        (0..3_usize).prop_map(|except| RecordEvent::LoseDataVolumes { except })
    ]
}

fn power_cuts() -> impl Strategy<Value = RecordEvent> {
    let dead = prop::option::weighted(0.3, 100..103);
    (0..4_usize, 0..3_usize, dead).prop_map(|(last, fullest, dead)| RecordEvent::PowerCut { last, fullest, dead })
}

pub fn produce(simulation: &Simulation, records: i64) {
    brokers::update(&simulation.kafka);
    replication::produce(&mut simulation.kafka.state(), "payments", records);
}

fn broker_pods(simulation: &Simulation) -> Vec<(String, Value)> {
    let pods = simulation.api.state().list("pods").into_iter();
    pods.map(|(key, pod)| (key.name, pod))
        .filter(|(name, _)| name.contains("brokers"))
        .collect()
}

pub fn power_failure(simulation: &Simulation, last: usize, volume: VolumeFate) {
    let mut pods = broker_pods(simulation);
    let (name, pod) = pods.remove(last % pods.len());
    let claim = metadata_claim(&pod).unwrap().name;

    let uid = || {
        simulation.get("persistentvolumeclaims", &claim).unwrap()["metadata"]["uid"]
            .as_str()
            .unwrap()
            .to_owned()
    };
    let old = uid();
    let snapshot = simulation.kafka.state().replication.volumes[&old].clone();
    produce(simulation, 10);

    for crashing in pods.iter().map(|(name, _)| name).chain([&name]) {
        simulation.end_process(crashing);
        simulation.renew_sandbox(crashing);
        brokers::update(&simulation.kafka);
    }

    if volume != VolumeFate::Intact {
        simulation.replace_claim(&claim);
        simulation.delete("pods", &name);
    }
    if volume == VolumeFate::OlderSnapshot {
        let new = uid();
        simulation.kafka.state().replication.volumes.insert(new, snapshot);
    }
}

pub fn power_cut(simulation: &Simulation, last: usize, fullest: usize) {
    power_failure(simulation, last, VolumeFate::Intact);

    let mut state = simulation.kafka.state();
    state.replication.abandoned.clear();
    for (partition, replicas) in (0..).zip(state.topics["payments"].replicas.clone()) {
        let id = TopicPartition::new("payments", partition);
        let rotation = fullest + usize::try_from(partition).unwrap();

        for (lost, broker) in (0..)
            .step_by(4)
            .zip(replicas.iter().cycle().skip(rotation).take(replicas.len()))
        {
            if let Some(records) = state.replication.records(*broker, &id) {
                state.replication.store(*broker, &id, (records - lost).max(0));
            }
        }
    }
}

pub fn depose_leader(simulation: &Simulation) {
    simulation.end_process("orders-brokers-100-0");
    brokers::update(&simulation.kafka);

    let mut state = simulation.kafka.state();
    for (partition, replicas) in (0..).zip(state.topics["payments"].replicas.clone()) {
        if replicas.first() == Some(&100) {
            state
                .replication
                .uncommitted
                .insert((100, TopicPartition::new("payments", partition)), 800);
        }
    }
    drop(state);

    power_failure(simulation, 2, VolumeFate::Lost);
}

pub fn lose_data_volumes(simulation: &Simulation, except: usize) {
    let mut pods = broker_pods(simulation);
    pods.remove(except);

    for (name, _) in pods {
        simulation.end_process(&name);
        simulation.replace_claim(&format!("data-1-{name}"));
        simulation.delete("pods", &name);
    }
}

/// Follows the runbook for lost replicas, if the status asks for that.
pub fn repair(simulation: &Simulation) {
    let status = &simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"];
    if status["cause"] == "DataLost" {
        acknowledge(simulation, status["dataLoss"]["message"].as_str().unwrap());
    }
    if status["cause"] != "StartBlocked" {
        return;
    }
    brokers::elect(&simulation.kafka);

    let pods = broker_pods(simulation);
    if pods
        .iter()
        .all(|(_, pod)| pod["status"].to_string().contains("Unreachable"))
    {
        for (name, _) in pods {
            simulation.edit("pods", &name, |pod| {
                pod["metadata"]["annotations"][ACCEPT_DATA_LOSS] = json!("true");
            });
        }
    }
}

/// A loss that the faults don't explain stays, so that the history fails.
fn acknowledge(simulation: &Simulation, message: &str) {
    let state = simulation.kafka.state();
    let is_explained = if message.contains("has lost") {
        !state.replication.abandoned.is_empty()
    } else {
        state.unclean_elections() > 0
    };
    drop(state);

    if is_explained {
        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["metadata"]["annotations"][ACKNOWLEDGE_DATA_LOSS] = json!(clock::now());
        });
    }
}
