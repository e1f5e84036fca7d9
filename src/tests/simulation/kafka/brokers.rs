//! Connects the pods of brokers with their replicas: the check before each start, and the command `elect`.

use super::partition::Election;
use super::replicas::Replication;
use super::{Kafka, KafkaState, node_id, replication};
use crate::tests::simulation::clock;
use crate::tests::simulation::request::Key;
use productionkafka_decisions::model::start_check::{self, StartCheck};
use productionkafka_decisions::planner::start_check::broker_start::{LocalLog, StartObstacle, WaitingReplicas};
use productionkafka_decisions::planner::start_check::start_decision::{
    KafkaFacts, KnownLogs, Peer, StartInput, StoredLog, StoredLogs, TIME_LIMIT, VolumeFacts,
};
use productionkafka_decisions::planner::unclean_election::{self, ElectionInput};
use productionkafka_decisions::render::labels;
use productionkafka_kafka_client::PartitionState;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The check in a pod whose broker doesn't start yet.
#[derive(Clone, Default)]
pub struct WaitingPod {
    uid: String,
    since: i64,
    known: KnownLogs,
    replicas: WaitingReplicas,
}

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

    if lacks_quorum(kafka) {
        kafka.state().replication.active = running.iter().copied().collect();
    } else {
        replication::update(&mut kafka.state(), &running);
    }
    running
}

fn lacks_quorum(kafka: &Kafka) -> bool {
    let has_both_roles = kafka.state().replication.has_both_roles;
    has_both_roles && kafka.quorum().1.is_none()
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
    let running = update(kafka);

    if check.applies_to(broker) {
        compare(kafka, pod, &volumes, &check)?;
    }

    let mut state = kafka.state();
    state.waiting.remove(&broker);
    state.full_volumes.remove(&broker);
    if state.replication.has_both_roles {
        // Once there is a quorum, it fences the former process before it registers this one.
        replication::update(&mut state, &running);
    }
    state.replication.register(broker, volumes);
    Ok(())
}

fn compare(kafka: &Kafka, pod: &Value, volumes: &[String], check: &StartCheck) -> Result<(), StartObstacle> {
    let broker = node_id(pod);
    forget_ended_pods(kafka);
    let facts = kafka_facts(kafka, broker);
    let mut state = kafka.state();

    let is_used = |uid: &String| state.replication.volumes.contains_key(uid);
    let volume_facts = VolumeFacts {
        has_crashed: state.replication.crashed.contains(&broker) && volumes.iter().any(is_used),
        may_be_snapshot: check.recreated_claims.contains(&broker),
        has_lost_one: (0..)
            .zip(volumes)
            .any(|(index, uid)| check.has_used(broker, index) && !is_used(uid)),
    };
    let mut waiting = state.waiting.remove(&broker).unwrap_or_else(|| WaitingPod {
        uid: pod["metadata"]["uid"].as_str().unwrap().to_owned(),
        since: clock::seconds(),
        ..WaitingPod::default()
    });
    let input = StartInput {
        broker,
        brokers: check.brokers_with_records(),
        abandoned: check.abandoned.clone(),
        volumes: volume_facts,
        kafka: facts.as_ref().ok_or("no broker runs"),
        is_first_controller: false,
        waited: Duration::from_secs((clock::seconds() - waiting.since).unsigned_abs()),
    };

    waiting.known.own = stored_logs(&state, broker, volumes, volume_facts);
    if volume_facts.lacks_only_ends() {
        catch_up(&mut state, broker, volumes, &mut waiting.known);
    }
    let decision = input.decide(&waiting.known, |partition| {
        let records = state.replication.records_on(volumes, &partition.id());
        let end = records.map(|records| state.replication.log_end(broker, &partition.id(), records));
        Some(end.map_or(LocalLog::MISSING, |end| LocalLog {
            end_offset: end.offset,
            epoch: end.epoch,
            may_be_stale: volume_facts.may_be_snapshot,
        }))
    });

    if input.waited >= TIME_LIMIT {
        let Replication { active, abandoned, .. } = &mut state.replication;
        let absent = input.brokers.iter().filter(|id| !waiting.known.peers.contains_key(id));
        abandoned.extend(absent.filter(|id| **id != broker && !active.contains(id)));
    }
    if volume_facts.has_crashed
        && let Some(facts) = &facts
    {
        abandon_dead_ineligible_replicas(&mut state, broker, &facts.partitions);
    }
    for election in &decision.elections {
        force_leader(&mut state, &election.partition, election.broker);
    }

    waiting.replicas = decision.without_leader;
    state.waiting.insert(broker, waiting);
    decision.obstacles.into_iter().min().map_or(Ok(()), Err)
}

/// A limit that the runbook names: the last leader doesn't wait for a dead broker that Kafka wouldn't elect.
fn abandon_dead_ineligible_replicas(state: &mut KafkaState, broker: i32, partitions: &[PartitionState]) {
    for partition in partitions {
        if partition.waits_for().or(partition.leader) != Some(broker) {
            continue;
        }

        let is_eligible = |id: &i32| partition.isr.contains(id) || partition.elr.iter().flatten().any(|elr| elr == id);
        let dead = partition.replicas.iter().filter(|id| state.dead.contains(id));
        state.replication.abandoned.extend(dead.filter(|id| !is_eligible(id)));
    }
}

fn forget_ended_pods(kafka: &Kafka) {
    let pods = kafka.api.state().list("pods");
    let mut state = kafka.state();
    let dead = state.dead.clone();
    state.waiting.retain(|broker, waiting| {
        !dead.contains(broker) && pods.iter().any(|(_, pod)| pod["metadata"]["uid"] == waiting.uid)
    });
}

/// `None` if no broker runs.
fn kafka_facts(kafka: &Kafka, broker: i32) -> Option<KafkaFacts> {
    let mut partitions = partitions(kafka);
    partitions.retain(|partition| partition.replicas.contains(&broker));
    let running = kafka.brokers_up();
    let lacks_quorum = lacks_quorum(kafka);
    let state = kafka.state();

    // A broker that has crashed doesn't wait for one that only lags, because that one reports its logs.
    let mut answering = state.replication.active.clone();
    if state.replication.crashed.contains(&broker) {
        answering.extend(running.iter().copied().filter(|id| state.lagging.contains(id)));
    }
    let logs = partitions
        .iter()
        .flat_map(|partition| state.replication.logs_of(partition, &answering))
        .collect();

    let replicas = partitions.iter().flat_map(|partition| &partition.replicas);
    let starting = replicas.filter(|id| !answering.contains(id) && !state.dead.contains(id));
    let starting = starting.copied().collect();

    (!running.is_empty()).then_some(KafkaFacts {
        partitions,
        logs,
        lacks_quorum,
        serving: state.replication.active.clone(),
        starting,
        recovering: BTreeSet::new(),
    })
}

fn stored_logs(state: &KafkaState, broker: i32, volumes: &[String], facts: VolumeFacts) -> StoredLogs {
    let replicas = volumes.iter().filter_map(|uid| state.replication.volumes.get(uid));
    let logs = replicas.flatten().filter_map(|(id, &offset)| {
        let log = StoredLog {
            topic_id: state.topics.get(&id.topic)?.id.to_string(),
            end: state.replication.log_end(broker, id, offset),
            accepts_copies: facts.lacks_only_ends()
                && !state.replication.uncommitted.contains_key(&(broker, id.clone())),
        };
        Some((id.to_string(), log))
    });
    logs.collect()
}

/// What `LogExchange::catch_up` does.
fn catch_up(state: &mut KafkaState, broker: i32, volumes: &[String], known: &mut KnownLogs) {
    let peer = |logs: &StoredLogs| Peer {
        logs: logs.clone(),
        is_waiting: true,
    };
    known.peers.values_mut().for_each(|peer| peer.is_waiting = false);
    let waiting = state.waiting.iter();
    known.peers.extend(waiting.map(|(id, pod)| (*id, peer(&pod.known.own))));

    for missing in known.copies() {
        known.own.get_mut(&missing.partition).unwrap().end = missing.end;
        let own = state
            .replication
            .volumes
            .iter_mut()
            .filter(|(uid, _)| volumes.contains(uid));
        let mut replicas = own.flat_map(|(_, replicas)| replicas);
        let (_, records) = replicas.find(|(id, _)| id.to_string() == missing.partition).unwrap();
        *records = missing.end.offset;
    }

    for pod in state.waiting.values_mut() {
        pod.known.peers.insert(broker, peer(&known.own));
    }
}

/// What `elect --yes` does.
pub fn elect(kafka: &Kafka) {
    for partition in partitions(kafka).iter().filter(|partition| partition.leader.is_none()) {
        let mut state = kafka.state();
        let waiting: BTreeMap<_, _> = state
            .waiting
            .iter()
            .map(|(id, pod)| (*id, pod.replicas.clone()))
            .collect();
        let input = ElectionInput {
            running: state.replication.logs(partition),
            waiting,
            abandoned: BTreeSet::new(),
        };
        if let unclean_election::Election::Elect { broker } = input.choose(partition) {
            force_leader(&mut state, partition, broker);
        }
    }
}

fn force_leader(state: &mut KafkaState, partition: &PartitionState, broker: i32) {
    let target = unclean_election::with_first(&partition.replicas, broker);
    if replication::reassign(state, &partition.id(), &target).is_ok() || partition.first_online() == Some(broker) {
        replication::elect(state, &partition.id(), Election::Unclean);
    }
}
