//! How Kubernetes and Kafka answer an action in a forecast: it succeeds at once.

use crate::model::version::METADATA;
use crate::model::{Cluster, ListenerAddress};
use crate::planner::cluster::action::{Plan, ReplicaMoves};
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::listeners::addresses::by_routes;
use crate::planner::cluster::quorum::kraft_version::KRAFT;
use crate::planner::cluster::rolling_update::restart_input;
use crate::planner::cluster::snapshot::kafka::{FETCH_TIMEOUT_MS, KafkaSnapshot};
use crate::planner::cluster::snapshot::live::{LivePod, ReplicaSnapshot};
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::planner::cluster::state::observed_state::as_served;
use crate::planner::cluster::state::state_change::StateChange;
use crate::planner::quorum::Step;
use crate::planner::reassignment::log_dirs::{self, LogDirMove};
use crate::planner::reassignment::{self, BrokerState, LogDirSpace, PartitionId};
use crate::planner::rolling_update::{self, Phase, SimulatedUpdate, Voter};
use crate::render;
use jiff::Timestamp;
use productionkafka_api::Reclaim;
use productionkafka_kafka_client::views::{FeaturesView, PartitionsView, QuorumView, ReplicaState};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// Starts the new nodes, and lets what Kafka is doing come to its end. If Kafka can't be reached, it is assumed to be
/// healthy, and to have no partitions.
pub fn complete(input: &mut ClusterInput, existing_nodes: &BTreeSet<i32>) {
    let is_stopped = input.snapshot.pods.is_empty();
    let is_assumed = input.kafka().is_none();
    if is_assumed {
        input.snapshot.kafka = Some(Arc::new(from_status(input)));
        input.live.kafka = Some(rolling_update::unseen(&[], None, input.now));
        input.live.replicas = Some(Ok(ReplicaSnapshot::default()));
    }

    for node in input.cluster.nodes(&input.state) {
        // A PVC that is going to be replaced isn't written any more.
        for disk in node.disks.iter().filter(|disk| disk.size.is_some()) {
            if let Some(is_delete) = input.snapshot.volumes.claims.get_mut(&disk.claim) {
                *is_delete = node.pool.reclaim == Reclaim::Delete;
            }
        }
    }

    for node in restart_input::nodes(input, &mut Plan::default()) {
        let is_new = is_stopped || !existing_nodes.contains(&node.id);
        if is_new {
            let phase = Phase::Ready {
                since: Timestamp::UNIX_EPOCH,
                restarts: 0,
            };
            let pod = rolling_update::Pod {
                uid: "new".to_owned(),
                created: input.now,
                runs: node.wants.clone(),
                phase,
            };
            add_ready_pod(input, node.id, pod);
        }

        if is_assumed || is_new {
            register_node(input, &node);
        }
    }

    edit_quorum(input, |_| {});
    if let Some(Ok(ReplicaSnapshot { input: placement, .. })) = &mut input.live.replicas {
        let ongoing = placement
            .partitions
            .iter()
            .filter(|partition| placement.ongoing.contains_key(&partition.id));
        let targets = ongoing
            .map(|partition| (partition.id.clone(), placement.target(partition)))
            .collect();
        placement.ongoing.clear();

        let within_brokers = log_dirs::ongoing(placement);
        reassign_partitions(input, &targets);
        move_within_brokers(input, &within_brokers);
    }
}

/// Gives brokers the addresses that they wait for. Returns whether some of them are placeholders.
pub fn assign_addresses(input: &mut ClusterInput) -> bool {
    let cluster = &input.cluster;
    let addresses = &mut input.snapshot.addresses;

    let former = std::mem::take(&mut addresses.former);
    addresses.brokers.retain(|key, _| !former.contains(key));

    let routes = render::routes(cluster, &input.state)
        .into_iter()
        .map(|route| route.name);
    by_routes(addresses, cluster, &input.state, Some(routes.collect()));

    let known = addresses.brokers.len();
    for node in cluster.nodes(&input.state).iter().filter(|node| node.roles.broker) {
        for listener in cluster.listeners.iter().filter(|listener| listener.is_exposed()) {
            let key = (listener.name.clone(), node.id);
            let host = Some("unknown".to_owned());
            addresses
                .brokers
                .entry(key)
                .or_insert(ListenerAddress { host, port: 0 });
        }
    }

    addresses.brokers.len() > known
}

fn from_status(input: &ClusterInput) -> KafkaSnapshot {
    let status = input.status().cloned().unwrap_or_default();
    let quorum = status.quorum.unwrap_or_default();
    let mut voters: BTreeSet<i32> = quorum.voters.iter().map(|voter| voter.id).collect();
    if voters.is_empty() {
        voters.extend(
            status
                .nodes
                .iter()
                .filter(|node| node.is_controller())
                .map(|node| node.id),
        );
    }

    let mut finalized = BTreeMap::from([(KRAFT.to_owned(), i16::from(input.state.static_voters.is_empty()))]);
    let levels = status
        .finalized_features
        .iter()
        .filter_map(|feature| feature.split_once('='));
    finalized.extend(levels.filter_map(|(name, level)| Some((name.to_owned(), level.parse().ok()?))));

    KafkaSnapshot {
        at: input.now,
        quorum: Some(QuorumView {
            leader_id: quorum.leader_id.or(voters.first().copied()),
            leader_epoch: quorum.leader_epoch,
            high_watermark: None,
            voters: voters.into_iter().map(|id| replica(id, Some(0))).collect(),
            observers: Vec::new(),
        }),
        partitions: Some(PartitionsView::default()),
        features: Some(FeaturesView {
            finalized,
            ..FeaturesView::default()
        }),
        ..KafkaSnapshot::default()
    }
}

fn replica(id: i32, caught_up: Option<i64>) -> ReplicaState {
    ReplicaState {
        id,
        directory_id: String::new(),
        log_end_offset: 0,
        last_fetch_ms: caught_up,
        last_caught_up_ms: caught_up,
    }
}

fn kafka(input: &mut ClusterInput) -> &mut KafkaSnapshot {
    Arc::make_mut(input.snapshot.kafka.get_or_insert_default())
}

/// Changes the quorum, and commits the change.
fn edit_quorum(input: &mut ClusterInput, edit: impl FnOnce(&mut QuorumView)) {
    let Some(quorum) = &mut kafka(input).quorum else { return };

    edit(quorum);
    quorum.high_watermark = Some(i64::MAX);

    let caught_up = quorum.caught_up(FETCH_TIMEOUT_MS);
    let voter = |replica: &ReplicaState| Voter {
        id: replica.id,
        caught_up: caught_up.contains(&replica.id),
    };
    let leader = quorum.leader_id;
    let voters = quorum.voters.iter().map(voter).collect();
    if let Some(live) = &mut input.live.kafka {
        live.quorum.leader = leader;
        live.quorum.voters = voters;
    }

    let mut before = kafka(input).without_partitions();
    before.at = Timestamp::MIN;
    input.snapshot.kafka_before = Some(Arc::new(before));
}

fn register_node(input: &mut ClusterInput, node: &rolling_update::Node) {
    edit_quorum(input, |quorum| {
        let now = quorum.voters.iter().filter_map(|voter| voter.last_caught_up_ms).max();
        match quorum.voters.iter_mut().find(|voter| voter.id == node.id) {
            Some(voter) => voter.last_caught_up_ms = now,
            None => quorum.observers.push(replica(node.id, now)),
        }
    });

    if node.roles.broker
        && let Some(live) = &mut input.live.kafka
    {
        live.brokers.insert(node.id, rolling_update::Broker { fenced: false });
    }

    let size = input
        .node(node.id)
        .map(|node| input.state.observed.size_of_volumes(node.pool));
    let capacity_bytes = size.map(|size| size / 100 * input.cluster.max_fill_percent());
    if node.roles.broker
        && let Some(Ok(replicas)) = &mut input.live.replicas
    {
        replicas.up.insert(node.id);
        replicas.input.brokers.retain(|broker| broker.id != node.id);
        replicas.input.brokers.push(reassignment::Broker {
            id: node.id,
            rack: node.rack.clone(),
            state: BrokerState::Serving,
            capacity_bytes,
        });
    }
}

/// Gives a node a ready pod.
fn add_ready_pod(input: &mut ClusterInput, id: i32, pod: rolling_update::Pod) {
    let Some(node) = input.node(id) else { return };
    let summary = KafkaPod {
        name: node.names.pod,
        uid: pod.uid.clone(),
        node_id: Some(id),
        claims: node.disks.into_iter().map(|disk| disk.claim).collect(),
        created: Some(pod.created),
        ready: true,
        running: true,
        revision: Some(pod.runs.revision.clone()),
        certificate: pod.runs.certificate.clone(),
        ..KafkaPod::default()
    };

    input
        .snapshot
        .certificates
        .served
        .retain(|_, listener| listener.node != id);
    input.snapshot.pods.retain(|old| old.name != summary.name);
    input.snapshot.pods.push(summary.clone());
    let pods = input.live.pods.get_or_insert_default();
    pods.insert(summary.name.clone(), LivePod { summary, pod });
}

pub fn restart_pods(input: &mut ClusterInput, update: &SimulatedUpdate) {
    for node in &update.nodes {
        let mut restarted = update.steps.iter().flat_map(|step| &step.pods);
        if restarted.any(|pod| pod.node == node.id)
            && let Some(pod) = &node.pod
        {
            add_ready_pod(input, node.id, pod.clone());
        }
    }

    edit_quorum(input, |quorum| quorum.leader_id = update.leader.or(quorum.leader_id));
    input.resource.status.get_or_insert_default().rollout = update.state.status();
    input.state.observed.halt = None;
}

pub fn end_pod(input: &mut ClusterInput, node: i32) {
    input.snapshot.pods.retain(|pod| pod.node_id != Some(node));
    if let Some(pods) = &mut input.live.pods {
        pods.retain(|_, pod| pod.summary.node_id != Some(node));
    }
}

pub fn change_voters(input: &mut ClusterInput, step: &Step) {
    edit_quorum(input, |quorum| {
        let (Step::Add(voter) | Step::Remove { voter, .. } | Step::Resign(voter)) = step else {
            return;
        };

        let is_voter = |replica: &mut ReplicaState| replica.id == voter.id && replica.directory_id == voter.directory;
        quorum.voters.extend(quorum.observers.extract_if(.., is_voter));
        if matches!(step, Step::Remove { .. }) {
            quorum.voters.retain(|replica| replica.id != voter.id);
        }

        if quorum.leader_id == Some(voter.id) {
            quorum.leader_id = quorum
                .voters
                .iter()
                .map(|replica| replica.id)
                .find(|id| *id != voter.id);
        }
    });
}

pub fn make_quorum_dynamic(input: &mut ClusterInput) {
    let features = kafka(input).features.get_or_insert_default();
    features.finalized.insert(KRAFT.to_owned(), 1);
    edit_quorum(input, |quorum| {
        for voter in &mut quorum.voters {
            voter.directory_id.clear();
        }
    });
}

pub fn move_replicas(input: &mut ClusterInput, moves: &ReplicaMoves) {
    let can_cordon = input.level(METADATA) >= Some(reassignment::config_changes::CORDON_SINCE);
    if let Some(Ok(replicas)) = &mut input.live.replicas {
        replicas.throttle = reassignment::Throttle::default();
        replicas.cordoned = &replicas.cordoned - &moves.progress.leaving;
        if can_cordon {
            replicas.cordoned.extend(&moves.goal.leaving);
        }
        for broker in &mut replicas.input.brokers {
            if broker.state == BrokerState::Cordoned && !replicas.cordoned.contains(&broker.id) {
                broker.state = BrokerState::Serving;
            }
        }
    }

    move_within_brokers(input, &moves.within_brokers);
    let targets = moves
        .batch
        .iter()
        .map(|movement| (movement.id.clone(), movement.to.clone()));
    reassign_partitions(input, &targets.collect());
}

fn move_within_brokers(input: &mut ClusterInput, moves: &[LogDirMove]) {
    let Some(Ok(replicas)) = &mut input.live.replicas else {
        return;
    };

    for next in moves {
        let Some(dirs) = replicas.input.log_dirs.get_mut(&next.broker) else {
            continue;
        };
        let bytes = dirs.iter_mut().find_map(|dir| take_replica(dir, &next.id));
        if let Some(dir) = dirs.iter_mut().find(|dir| dir.path == next.to) {
            dir.incoming.remove(&next.id);
            put_replica(dir, &next.id, bytes.unwrap_or_default());
        }
    }
}

fn take_replica(dir: &mut LogDirSpace, id: &PartitionId) -> Option<u64> {
    let bytes = dir.replicas.remove(id)?;
    dir.free = dir.free.saturating_add(bytes);
    Some(bytes)
}

fn put_replica(dir: &mut LogDirSpace, id: &PartitionId, bytes: u64) {
    dir.replicas.insert(id.clone(), bytes);
    dir.free = dir.free.saturating_sub(bytes);
}

/// A new replica gets the directory with the most room.
fn follow_log_dirs(log_dirs: &mut BTreeMap<i32, Vec<LogDirSpace>>, partition: &reassignment::Partition) {
    for (broker, dirs) in log_dirs.iter_mut().filter(|(_, dirs)| dirs.len() > 1) {
        let holder = dirs.iter_mut().find(|dir| dir.replicas.contains_key(&partition.id));
        match (holder, partition.replicas.contains(broker)) {
            (Some(dir), false) => drop(take_replica(dir, &partition.id)),
            (None, true) => {
                if let Some(dir) = dirs.iter_mut().max_by_key(|dir| dir.free) {
                    put_replica(dir, &partition.id, partition.bytes);
                }
            }
            _ => {}
        }
    }
}

/// Gives partitions other replicas, which are all in sync.
fn reassign_partitions(input: &mut ClusterInput, targets: &BTreeMap<PartitionId, Vec<i32>>) {
    let target_of = |topic: &str, partition| {
        let topic = topic.to_owned();
        targets.get(&PartitionId { topic, partition })
    };

    for partition in kafka(input).partitions.iter_mut().flat_map(|view| &mut view.partitions) {
        if let Some(target) = target_of(&partition.topic, partition.partition) {
            partition.replicas.clone_from(target);
            partition.isr.clone_from(target);
            partition.leader = target.first().copied();
        }
    }
    for partition in input.live.kafka.iter_mut().flat_map(|view| &mut view.partitions) {
        if let Some(target) = target_of(&partition.topic, partition.partition) {
            partition.replicas.clone_from(target);
            partition.isr.clone_from(target);
            partition.leader = target.first().copied();
            partition.reassigning = false;
            partition.adding.clear();
        }
    }

    if let Some(Ok(replicas)) = &mut input.live.replicas {
        let factors = std::mem::take(&mut input.snapshot.replication_factors);
        replicas.left = 0;
        for partition in &mut replicas.input.partitions {
            if let Some(target) = target_of(&partition.id.topic, partition.id.partition) {
                partition.replicas.clone_from(target);
                partition.isr.clone_from(target);
                follow_log_dirs(&mut replicas.input.log_dirs, partition);
            }

            if let Some(&factor) = factors.get(&partition.id.topic)
                && factor != partition.replicas.len()
            {
                input
                    .snapshot
                    .replication_factors
                    .insert(partition.id.topic.clone(), factor);
            }
        }
    }
}

pub fn remove_nodes(input: &mut ClusterInput, ids: BTreeSet<i32>) {
    if let Some(live) = &mut input.live.kafka {
        live.brokers.retain(|id, _| !ids.contains(id));
    }
    if let Some(Ok(replicas)) = &mut input.live.replicas {
        replicas.input.brokers.retain(|broker| !ids.contains(&broker.id));
        replicas.up = &replicas.up - &ids;
    }

    StateChange::NodesRemoved(ids).apply(&mut input.state, &input.cluster);
}

/// Lets `maintenance.listenerOverlap` pass. Returns whether a former address has ended.
pub fn end_listener_overlap(input: &mut ClusterInput, spec: &Cluster) -> bool {
    let listeners = &mut input.state.observed.listeners;
    let before = listeners.clone();
    listeners.begin_overlap(true, input.now);
    listeners.follow(&spec.listeners, true, Duration::ZERO, input.now);
    *listeners != before
}

/// Gives every node another certificate, if there is such a round.
pub fn issue_certificates(input: &mut ClusterInput, round: Option<usize>) -> bool {
    let Some(round) = round else { return false };

    let certificates = &mut input.snapshot.certificates.nodes;
    certificates.formers.clear();
    for serial in certificates.serials.values_mut() {
        *serial = format!("rotation {round}");
    }
    true
}

/// Lets removals and the hibernation happen although they are blocked.
pub fn pass_blocks(input: &mut ClusterInput, spec: &Arc<Cluster>) {
    let state = &mut input.state;
    StateChange::ControllersRetired(state.retiring.clone()).apply(state, spec);
    StateChange::BrokersDrained(state.leaving.clone()).apply(state, spec);
    StateChange::NodesRemoved(state.drained.clone()).apply(state, spec);

    input.cluster = as_served(Arc::clone(spec), state, &input.snapshot.pods);
    let nodes: BTreeSet<i32> = input.nodes().iter().map(|node| node.id).collect();
    input
        .snapshot
        .pods
        .retain(|pod| pod.node_id.is_none_or(|id| nodes.contains(&id)));
}
