//! Connects the pods of brokers with their replicas: the check before each start, and the command `elect`.

use super::kafka::{Kafka, node_id};
use super::partition::Election;
use super::replication;
use super::request::Key;
use crate::kafka::PartitionState;
use crate::model::start_check::{self, StartCheck};
use crate::planner::broker_start::{self, LocalLog, StartObstacle, WaitingReplica, WaitingReplicas};
use crate::planner::unclean_election::{self, ElectionInput};
use crate::render::labels;
use serde_json::Value;
use std::collections::BTreeSet;

/// Lets Kafka notice which brokers run, and returns them.
pub fn update(kafka: &Kafka) -> Vec<i32> {
    let running = kafka.brokers_up();

    // The brokers of a stored cluster have started earlier.
    let has_unregistered = running
        .iter()
        .any(|id| !kafka.state().replication.mounts.contains_key(id));
    if has_unregistered {
        let pods = kafka.api.state().list("pods");
        for (_, pod) in pods.iter().filter(|(_, pod)| running.contains(&node_id(pod))) {
            let volumes = volumes(kafka, pod);
            kafka.state().replication.register(node_id(pod), volumes);
        }
    }

    replication::update(&mut kafka.state(), &running);
    running
}

pub fn partitions(kafka: &Kafka) -> Vec<PartitionState> {
    let running = update(kafka);
    replication::describe(&kafka.state(), &running)
}

/// Uids of the pod's PVCs.
fn volumes(kafka: &Kafka, pod: &Value) -> Vec<String> {
    let api = kafka.api.state();
    let volumes = pod["spec"]["volumes"].as_array().unwrap().iter();
    let claims = volumes.filter_map(|volume| {
        api.get(&Key::new(
            "persistentvolumeclaims",
            volume["persistentVolumeClaim"]["claimName"].as_str()?,
        ))
    });
    claims
        .map(|claim| claim["metadata"]["uid"].as_str().unwrap().to_owned())
        .collect()
}

fn start_check(kafka: &Kafka) -> StartCheck {
    let api = kafka.api.state();
    let text = api
        .of_kind("configmaps")
        .find_map(|(_, map)| map["data"][start_check::FILE].as_str());
    serde_json::from_str(text.unwrap_or("{}")).unwrap()
}

/// What `node-init configure` does. If nothing blocks the broker, it registers.
pub fn start(kafka: &Kafka, pod: &Value) -> Result<(), StartObstacle> {
    if pod["metadata"]["labels"][labels::BROKER] != "true" {
        return Ok(());
    }

    let broker = node_id(pod);
    let check = start_check(kafka);
    let volumes = volumes(kafka, pod);
    let is_alone = update(kafka).is_empty();

    if check.applies_to(broker) {
        let is_lost = |(index, uid)| {
            check.has_used(broker, index) && !kafka.state().replication.volumes.contains_key::<String>(uid)
        };
        if !is_alone {
            compare(kafka, broker, &volumes, &check)?;
        } else if check.recreated_claims.contains(&broker) || volumes.iter().enumerate().any(is_lost) {
            return Err(StartObstacle::Unreachable {
                cause: "no broker runs".into(),
            });
        }
    }

    let mut state = kafka.state();
    state.waiting.remove(&broker);
    state.replication.register(broker, volumes);
    Ok(())
}

fn compare(kafka: &Kafka, broker: i32, volumes: &[String], check: &StartCheck) -> Result<(), StartObstacle> {
    let partitions = partitions(kafka);
    let mut state = kafka.state();
    let mut obstacles = Vec::new();
    let mut waiting = WaitingReplicas::new();

    for partition in partitions
        .iter()
        .filter(|partition| partition.replicas.contains(&broker))
    {
        let records = state.replication.records_on(volumes, &partition.id());
        let end_offset = records.unwrap_or(0);
        let may_be_stale = records.is_none() || check.recreated_claims.contains(&broker);
        let obstacle = broker_start::obstacle(
            broker,
            LocalLog {
                end_offset,
                may_be_stale,
            },
            partition,
            &state.replication.logs(partition),
        );
        waiting.insert(
            partition.id().to_string(),
            WaitingReplica {
                end_offset,
                blocks_start: obstacle.is_some(),
            },
        );
        obstacles.extend(obstacle);
    }

    state.waiting.insert(broker, waiting);
    obstacles.into_iter().min().map_or(Ok(()), Err)
}

/// What `elect --yes` does.
pub fn elect(kafka: &Kafka) {
    for partition in partitions(kafka).iter().filter(|partition| partition.leader.is_none()) {
        let mut state = kafka.state();
        let input = ElectionInput {
            running: state.replication.logs(partition),
            waiting: state.waiting.clone(),
            abandoned: BTreeSet::new(),
        };
        if let unclean_election::Election::Elect { broker } = input.choose(partition) {
            let target = unclean_election::with_first(&partition.replicas, broker);
            if replication::reassign(&mut state, &partition.id(), &target).is_ok()
                || partition.first_online() == Some(broker)
            {
                replication::elect(&mut state, &partition.id(), Election::Unclean);
            }
        }
    }
}
