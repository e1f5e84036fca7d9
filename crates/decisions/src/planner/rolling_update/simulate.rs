//! Simulates a rolling update: calls the planner again and again, as if every pod that it restarts were ready at once
//! with the wanted revision. Pure.
//!
//! When the planner waits, the simulation records the decision and removes the obstacle: first a pause, then a closed
//! maintenance window, then all other problems. So the result shows the full order, and before which pod the planner
//! would wait. The simulation must not decide anything itself: order, batches and reasons come from the planner.

use super::blocked::BlockedReason;
use super::decision::{Decision, PodToRestart, Restart};
use super::index::Index;
use super::input::{
    Broker, Disks, KafkaView, Node, Partition, Phase, PlannerInput, Pod, Policy, Quorum, SingleReplica, Voter,
};
use super::plan::plan;
use super::restart_reasons;
use super::state::State;
use crate::model::WindowState;
use crate::planner::teams::TopicOwners;
use jiff::Timestamp;
use std::collections::BTreeMap;

/// The result of a simulated rolling update.
#[derive(Clone, Debug)]
pub struct SimulatedUpdate {
    /// The restarts in order; the pods of one step restart together.
    pub steps: Vec<Restart>,
    pub holds: Vec<BlockedStep>,
    /// Pods that are due but stay blocked even in a healthy cluster.
    pub left: Vec<PodToRestart>,
    /// The nodes after the update.
    pub nodes: Vec<Node>,
    pub state: State,
    pub leader: Option<i32>,
}

/// A decision to wait, and the number of steps before it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlockedStep {
    pub after: usize,
    pub decision: Decision,
}

/// Simulates the rolling update that follows if only the planner changes the cluster.
pub fn simulate(input: &PlannerInput<'_>) -> SimulatedUpdate {
    let mut simulation = Simulation::of(input);
    let mut paused_before = false;
    let mut steps = Vec::new();
    let mut holds = Vec::new();

    // Each restart is followed by an election and a pause, and each of the three kinds of obstacle is removed once.
    for _ in 0..3 * input.nodes.len() + 8 {
        let pause_just_lifted = paused_before && !simulation.policy.paused;
        paused_before = simulation.policy.paused;

        let (decision, state) = plan(&simulation.input());
        simulation.state = state;
        match decision {
            Decision::Settled => break,
            Decision::Restart(restart) => {
                simulation.bring_back(&restart);
                steps.push(restart);
            }
            Decision::ElectPreferredLeaders { .. } => simulation.give_leaders_back(),
            // This pause ends by itself.
            Decision::Hold { reasons, .. } if reasons.shown == [BlockedReason::LeadersMoved] => {
                simulation.state.elected = None;
                simulation.state.restore_leaders = false;
            }
            held => {
                let after = steps.len();
                // A pause has already reported what would happen without it.
                if !pause_just_lifted {
                    holds.push(BlockedStep { after, decision: held });
                }
                if !simulation.lift_next_obstacle() {
                    break;
                }
            }
        }
    }

    // A wait after the last restart delays none, such as that for the replicas of the restarted broker.
    let left = simulation.left();
    if left.is_empty() && !steps.is_empty() {
        holds.retain(|hold| hold.after < steps.len());
    }

    SimulatedUpdate {
        steps,
        holds,
        left,
        leader: simulation.kafka.and_then(|kafka| kafka.quorum.leader),
        state: simulation.state,
        nodes: simulation.nodes,
    }
}

/// A healthy Kafka, for use if the real one can't be reached: every node votes and serves, and there are no partitions.
pub fn unseen(nodes: &[Node], leader: Option<i32>, at: Timestamp) -> KafkaView {
    let mut view = KafkaView {
        taken_at: at,
        complete: true,
        quorum: Quorum::default(),
        brokers: BTreeMap::new(),
        partitions: Vec::new(),
    };
    view.quorum.leader = leader;
    make_healthy(&mut view, nodes);
    view
}

/// The simulated cluster.
struct Simulation {
    now: Timestamp,
    kafka: Option<KafkaView>,
    nodes: Vec<Node>,
    policy: Policy,
    state: State,
    is_healed: bool,
}

impl Simulation {
    fn of(input: &PlannerInput<'_>) -> Self {
        let kafka = input.kafka.cloned().map(|kafka| KafkaView {
            taken_at: kafka.taken_at.max(input.pods_at),
            ..kafka
        });

        Self {
            now: input.now,
            kafka,
            nodes: input.nodes.to_vec(),
            // These waits end by themselves.
            policy: Policy {
                topic_owners: TopicOwners::default(),
                dns_cache_time: jiff::SignedDuration::ZERO,
                canary_soak: jiff::SignedDuration::ZERO,
                ..input.policy.clone()
            },
            state: input.state.clone(),
            is_healed: false,
        }
    }

    fn input(&self) -> PlannerInput<'_> {
        PlannerInput {
            now: self.now,
            pods_at: self.kafka.as_ref().map_or(self.now, |kafka| kafka.taken_at),
            kafka: self.kafka.as_ref(),
            nodes: &self.nodes,
            policy: &self.policy,
            state: &self.state,
        }
    }

    /// Makes the restarted pods ready with the wanted revision. If the active controller restarted, another one
    /// becomes active.
    fn bring_back(&mut self, restart: &Restart) {
        let ids: Vec<i32> = restart.pods.iter().map(|chosen| chosen.node).collect();
        let since = self.long_ago();

        for node in self.nodes.iter_mut().filter(|node| ids.contains(&node.id)) {
            let before = node.pod.take();
            let mut pod = up_to_date_pod(node, before.as_ref(), self.now, since);
            if restart.as_before
                && let Some(before) = before
            {
                pod.runs.revision = before.runs.revision;
                pod.runs.image = before.runs.image;
            } else {
                node.disks = Disks::Kept;
            }

            node.pod = Some(pod);
            node.extra_restart_reasons.clear();
            node.pod_request = None;
            node.other_settings = None;
            node.ended = false;
        }

        let Some(kafka) = &mut self.kafka else { return };
        if kafka.quorum.leader.is_some_and(|leader| ids.contains(&leader)) {
            let mut voters = kafka.quorum.voters.iter();
            let other = voters.find(|voter| voter.caught_up && !ids.contains(&voter.id));
            kafka.quorum.leader = other.map(|voter| voter.id).or(kafka.quorum.leader);
        }

        // A repaired pod was fenced and out of sync only because it didn't run.
        if restart.repair {
            let repaired: Vec<Node> = self
                .nodes
                .iter()
                .filter(|node| ids.contains(&node.id))
                .cloned()
                .collect();
            register(kafka, &repaired);
            for partition in &mut kafka.partitions {
                catch_up(partition, |id| ids.contains(&id));
            }
        }
    }

    fn give_leaders_back(&mut self) {
        for partition in self.kafka.iter_mut().flat_map(|kafka| &mut kafka.partitions) {
            partition.leader = partition.replicas.first().copied();
        }
    }

    /// Removes the next obstacle; false if there is none left.
    fn lift_next_obstacle(&mut self) -> bool {
        if self.policy.paused {
            self.policy.paused = false;
            return true;
        }

        if !self.policy.window.is_open() {
            self.policy.window = WindowState::Always;
            return true;
        }

        if self.is_healed {
            return false;
        }

        self.is_healed = true;
        self.policy.single_replica = SingleReplica::Restart;

        let since = self.long_ago();
        for node in self.nodes.iter_mut().filter(|node| !node.leaving) {
            recover(node, self.now, since);
            node.other_settings = None;
        }

        let view = self.kafka.get_or_insert_with(|| unseen(&self.nodes, None, self.now));
        view.taken_at = self.now;
        view.complete = true;
        make_healthy(view, &self.nodes);
        true
    }

    /// A time so long ago that a pod that has been ready since then needs no further observation.
    fn long_ago(&self) -> Timestamp {
        self.now
            .checked_sub(self.policy.min_ready_after_restart)
            .unwrap_or(Timestamp::UNIX_EPOCH)
    }

    fn left(&self) -> Vec<PodToRestart> {
        let input = self.input();
        let due = restart_reasons::outdated_pods(&Index::of(&input), &self.state);
        let chosen = |due: restart_reasons::OutdatedPod<'_>| PodToRestart {
            node: due.node.id,
            uid: due.pod.uid.clone(),
            why: due.why,
        };
        due.into_iter().map(chosen).collect()
    }
}

/// A ready pod that runs what the node wants.
fn up_to_date_pod(node: &Node, before: Option<&Pod>, now: Timestamp, since: Timestamp) -> Pod {
    let before = before.map_or_default(|pod| pod.uid.as_str());
    Pod {
        uid: format!("{before}+"),
        created: now,
        runs: node.wants.clone(),
        phase: Phase::Ready { since, restarts: 0 },
    }
}

/// Makes a starting pod ready, and replaces one that is terminating or missing.
fn recover(node: &mut Node, now: Timestamp, since: Timestamp) {
    match &mut node.pod {
        Some(pod) if !matches!(pod.phase, Phase::Terminating { .. }) => pod.phase = Phase::Ready { since, restarts: 0 },
        before => {
            let before = before.take();
            node.pod = Some(up_to_date_pod(node, before.as_ref(), now, since));
        }
    }
}

/// Makes every node registered, caught up and in sync.
fn make_healthy(view: &mut KafkaView, nodes: &[Node]) {
    register(view, nodes);

    let quorum = &mut view.quorum;
    let is_known_node = |id: i32| nodes.iter().any(|node| node.id == id);
    if !quorum.leader.is_some_and(is_known_node) {
        quorum.leader = quorum.voters.first().map(|voter| voter.id);
    }

    for partition in &mut view.partitions {
        catch_up(partition, |_| true);
        partition.reassigning = false;
        partition.adding.clear();
    }
}

/// Puts the replicas on these brokers in sync.
fn catch_up(partition: &mut Partition, is_selected: impl Fn(i32) -> bool) {
    let is_out_of_sync = |id: &i32| is_selected(*id) && !partition.isr.contains(id);
    let out_of_sync: Vec<i32> = partition.replicas.iter().copied().filter(is_out_of_sync).collect();
    partition.isr.extend(out_of_sync);
}

/// Registers these nodes as voters and unfenced brokers, each in its roles.
fn register(view: &mut KafkaView, nodes: &[Node]) {
    for node in nodes {
        if node.roles.broker {
            view.brokers.insert(node.id, Broker { fenced: false });
            view.quorum.stale_brokers.remove(&node.id);
        }

        if !node.roles.controller {
            continue;
        }
        match view.quorum.voters.iter_mut().find(|voter| voter.id == node.id) {
            Some(voter) => voter.caught_up = true,
            None => view.quorum.voters.push(Voter {
                id: node.id,
                caught_up: true,
            }),
        }
    }
}
