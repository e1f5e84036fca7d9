//! The conditions for deleting pods. Each guard adds its reasons, and a batch may restart if there are none. The same
//! guards check a new batch and one that an earlier operator process saved in the status.

use super::blocked::{BlockedReason, BlockedReasons};
use super::decision::node_list;
use super::index::Index;
use super::input::{
    Disks, KafkaView, LeaderVerdict, Node, Phase, PlannerInput, PodRequest, Recovery, RestartReason, SingleReplica,
};
use super::partition_availability;
use super::partition_availability::UnavailabilityPolicy;
use super::restart_reasons::OutdatedPod;
use crate::model::text::first_chars;
use jiff::SignedDuration;

/// Maximum age of Kafka's answer.
pub const VIEW_BOUND: SignedDuration = SignedDuration::from_secs(30);

/// Pods to delete, and nodes of the same batch that are already down.
#[derive(Clone, Debug)]
pub(crate) struct Proposal<'p, 'a> {
    pub go: Vec<&'p OutdatedPod<'a>>,
    pub down: Vec<i32>,
}

impl Proposal<'_, '_> {
    /// All nodes that are down once the proposal is carried out.
    fn ids(&self) -> Vec<i32> {
        let down = self.down.iter().copied();
        self.go.iter().map(|due| due.node.id).chain(down).collect()
    }
}

/// What can block the restart of a broker, the strictest first. If every unhealthy broker blocked all others, two of
/// them could never be repaired.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum GuardScope {
    WholeCluster,
    /// The broker is behind itself, so others may be, too. Their pods must be ready.
    OtherPods,
    /// A user has requested it. No partition may fall below its minimum through it.
    OwnPartitions,
    QuorumOnly,
}

fn guard_scope(index: &Index<'_>, proposal: &Proposal<'_, '_>) -> GuardScope {
    let [due] = proposal.go.as_slice() else {
        return GuardScope::WholeCluster;
    };

    let node = due.node;
    // Kafka notices a stopped voter only after seconds.
    let risks_quorum = node.roles.controller
        && index
            .input
            .nodes
            .iter()
            .any(|other| other.roles.controller && other.id != node.id && !other.is_ready());
    if !node.roles.broker || node.disks == Disks::Replaced || risks_quorum {
        return GuardScope::WholeCluster;
    }

    // If such a broker stops uncleanly, it is no longer eligible to lead.
    let is_awaited = || {
        index
            .hosted_by(&[node.id])
            .any(|partition| partition.isr.is_empty() && partition.elr.contains(&node.id))
    };
    // A broker that has only just started is catching up, and a restart would delay that.
    let has_just_started = matches!(
        node.phase(),
        Some(Phase::Ready { since, .. }) if index.input.now.duration_since(*since) < index.input.policy.min_ready_after_restart
    );

    match (node.pod_request, index.health.get(&node.id)) {
        (Some(PodRequest::Force), _) => GuardScope::QuorumOnly,
        (Some(PodRequest::Restart), _) => GuardScope::OwnPartitions,
        (None, Some(BlockedReason::OutOfSync { .. })) if !has_just_started && !is_awaited() => GuardScope::OtherPods,
        (None, _) => GuardScope::WholeCluster,
    }
}

/// Reasons against a proposal, and warnings in case it is carried out.
#[derive(Default)]
struct Verdict {
    against: BlockedReasons,
    warnings: Vec<BlockedReason>,
}

/// Checks a proposal. `due`: all pods that should be replaced. `Ok` carries warnings.
pub(crate) fn judge(
    index: &Index<'_>,
    due: &[OutdatedPod<'_>],
    proposal: &Proposal<'_, '_>,
) -> Result<Vec<BlockedReason>, BlockedReasons> {
    let input = index.input;
    let ids = proposal.ids();
    let mut verdict = Verdict::default();
    let against = &mut verdict.against;

    if guard_scope(index, proposal) < GuardScope::OwnPartitions {
        check_other_pods(input, &ids, against);
    }
    check_batch_shape(input, &ids, against);
    check_probe(input, proposal, against);
    for outdated in &proposal.go {
        check_own_pod(outdated, against);
    }
    // A node stays down if Kubernetes rejects its next pod, and loses its records if its PVC is being deleted.
    for reason in due.iter().filter_map(|due| refusal(due.node)) {
        against.push(reason);
    }

    match view(input) {
        Err(reason) => against.push(reason),
        Ok(kafka) => {
            check_brokers(index, due, proposal, &mut verdict);

            let nodes = proposal.go.iter().map(|due| due.node);
            for node in nodes.filter(|node| node.roles.controller) {
                check_controller(input, kafka, due, node, &mut verdict);
            }
        }
    }

    if verdict.against.is_empty() {
        Ok(verdict.warnings)
    } else {
        Err(verdict.against)
    }
}

/// Returns Kafka's answer if it is safe to act on: present, complete, recent, and with an active controller. It must
/// also be newer than the list of pods, so that it reflects every restart that is already over.
pub(crate) fn view<'a>(input: &PlannerInput<'a>) -> Result<&'a KafkaView, BlockedReason> {
    let kafka = input.kafka.ok_or(BlockedReason::Unreachable)?;
    let age = input.now.duration_since(kafka.taken_at);

    if !kafka.complete {
        Err(BlockedReason::ViewIncomplete)
    } else if age > VIEW_BOUND || age.is_negative() {
        Err(BlockedReason::ViewStale {
            age: age.as_secs(),
            bound: VIEW_BOUND.as_secs(),
        })
    } else if kafka.taken_at < input.pods_at {
        Err(BlockedReason::ViewOlderThanPods)
    } else if kafka.quorum.leader.is_none() {
        Err(BlockedReason::NoActiveController)
    } else {
        Ok(kafka)
    }
}

/// Requires that no pod outside the batch is down or restarted recently.
fn check_other_pods(input: &PlannerInput<'_>, batch: &[i32], against: &mut BlockedReasons) {
    for node in input.nodes.iter().filter(|node| !batch.contains(&node.id)) {
        match node.phase() {
            Some(Phase::Ready { since, restarts }) => {
                if *restarts > 0 && input.now.duration_since(*since) < input.policy.min_ready_after_restart {
                    against.push(BlockedReason::Unstable {
                        node: node.id,
                        restarts: *restarts,
                    });
                }
            }
            None if node.leaving => {}
            _ => against.push(not_ready(node)),
        }
    }
}

/// Requires that no restart adds to a failure that the probe has found. That of a failing broker may be the cure, and an
/// expired certificate would be worse than either.
fn check_probe(input: &PlannerInput<'_>, proposal: &Proposal<'_, '_>, against: &mut BlockedReasons) {
    let nodes = proposal.go.iter().map(|due| due.node);
    let mut can_wait = nodes.filter(|node| !node.urgent && node.pod_request != Some(PodRequest::Force));

    if can_wait.clone().next().is_some() && input.nodes.iter().any(|node| node.is_unresolved) {
        against.push(BlockedReason::DnsFailing);
    }
    if !can_wait.any(|node| node.roles.broker && node.is_ready() && !node.fails_probe()) {
        return;
    }

    let ids = proposal.ids();
    for other in input
        .nodes
        .iter()
        .filter(|node| node.is_ready() && !ids.contains(&node.id))
    {
        let node = other.id;
        match &other.as_leader {
            LeaderVerdict::Fails(why) => against.push(BlockedReason::ProbeFailing {
                node,
                why: bounded(why),
            }),
            LeaderVerdict::Pending => against.push(BlockedReason::WriteUnconfirmed { node }),
            LeaderVerdict::Passes | LeaderVerdict::Unknown => {}
        }
    }
}

/// The reason for a node whose pod isn't ready.
pub(crate) fn not_ready(node: &Node) -> BlockedReason {
    let state = match node.phase() {
        None if node.is_stopped => "stopped by maintenance.outOfService".to_owned(),
        None => "missing".to_owned(),
        Some(Phase::Terminating { .. }) => "being deleted".to_owned(),
        Some(Phase::Pending { why, .. }) => format!("pending: {}", bounded(why)),
        Some(Phase::Starting {
            recovery: Recovery::Progressing { logs_left },
            ..
        }) => {
            return BlockedReason::Recovering {
                node: node.id,
                logs_left: *logs_left,
            };
        }
        Some(Phase::Starting { .. }) => "starting".to_owned(),
        Some(Phase::Failing { why }) => format!("failing: {}", bounded(why)),
        Some(Phase::Lost { why }) => format!("out of reach: {}", bounded(why)),
        Some(Phase::Ready { .. }) => "ready".to_owned(),
    };
    BlockedReason::PodNotReady { node: node.id, state }
}

/// External text, cut to 300 characters.
pub(crate) fn bounded(text: &str) -> String {
    first_chars(text, 300)
}

/// Requires a batch of one pod, or of brokers of one rack up to the limit.
fn check_batch_shape(input: &PlannerInput<'_>, ids: &[i32], against: &mut BlockedReasons) {
    let allowed = input.policy.max_unavailable.max(1);
    if ids.len() < 2 {
        return;
    }

    let nodes: Vec<&Node> = ids.iter().filter_map(|id| input.node(*id)).collect();
    if nodes.iter().any(|node| node.roles.controller) {
        against.push(BlockedReason::OneController { nodes: node_list(ids) });
    }

    let rack = nodes.first().and_then(|node| node.rack.as_ref());
    let is_one_rack = rack.is_some() && nodes.iter().all(|node| node.rack.as_ref() == rack);
    if !is_one_rack || ids.len() > allowed {
        against.push(BlockedReason::BatchShape {
            nodes: node_list(ids),
            allowed,
        });
    }
}

/// Requires that the pod itself doesn't recover its logs, and that its Kubernetes node responds.
fn check_own_pod(due: &OutdatedPod<'_>, against: &mut BlockedReasons) {
    let node = due.node.id;
    // An interrupted log recovery begins again, so a broker that is restarted for being slow might never finish it.
    match &due.pod.phase {
        Phase::Starting { recovery, .. } if due.node.pod_request != Some(PodRequest::Force) => match recovery {
            Recovery::Progressing { logs_left } => against.push(BlockedReason::Recovering {
                node,
                logs_left: *logs_left,
            }),
            Recovery::Unknown if due.node.roles.broker && !due.is_manual() => {
                against.push(BlockedReason::RecoveryUnknown { node });
            }
            _ => {}
        },
        Phase::Lost { .. } => against.push(not_ready(due.node)),
        _ => {}
    }
}

/// The reason if Kubernetes rejected the dry-run creation of the replacement pod.
pub(crate) fn refusal(node: &Node) -> Option<BlockedReason> {
    node.refused.as_ref().map(|message| BlockedReason::Refused {
        node: node.id,
        message: bounded(message),
    })
}

/// Requires that the replicas of all other brokers are in sync, that enough stay in sync without the batch, and that
/// a new version reaches the controllers first.
fn check_brokers(index: &Index<'_>, due: &[OutdatedPod<'_>], proposal: &Proposal<'_, '_>, verdict: &mut Verdict) {
    let input = index.input;
    if !proposal.go.iter().any(|due| due.node.roles.broker) {
        return;
    }

    let ids = proposal.ids();
    let scope = guard_scope(index, proposal);

    for (id, reason) in &index.health {
        let blocks = match reason {
            BlockedReason::OutOfSync { .. } => scope == GuardScope::WholeCluster,
            // The ISRs may come from that broker.
            BlockedReason::StaleMetadata { .. } => scope != GuardScope::QuorumOnly,
            _ => scope < GuardScope::OwnPartitions,
        };
        if blocks && !ids.contains(id) {
            verdict.against.push(reason.clone());
        }
    }

    if scope != GuardScope::QuorumOnly {
        check_filling_volumes(index, proposal, &mut verdict.against);

        let is_repair = scope != GuardScope::WholeCluster;
        let is_urgent = proposal
            .go
            .iter()
            .all(|due| due.is_urgent() && due.node.disks != Disks::Replaced);

        let (problems, costs) =
            partition_availability::restart_impact(index, &ids, unavailability_policy(input, proposal), is_repair);
        for reason in problems {
            // A restart delays a move, but doesn't harm it.
            let is_waived = matches!(reason, BlockedReason::Reassigning { .. }) && (is_urgent || is_repair);
            if !is_waived {
                verdict.against.push(reason);
            }
        }
        verdict.warnings.extend(costs);
    }

    let changes_image = |due: &OutdatedPod<'_>| due.why.contains(&RestartReason::ImageChanged);
    let controllers_await_image = due.iter().any(|due| due.node.roles.controller && changes_image(due));
    if controllers_await_image {
        for due in &proposal.go {
            if !due.node.roles.controller && changes_image(due) {
                verdict
                    .against
                    .push(BlockedReason::ControllersFirst { node: due.node.id });
            }
        }
    }
}

/// Without a second broker, `protectDisks` would have to limit all producers. The cluster doesn't count on a broker that is
/// unhealthy or fills up itself, so that one may restart.
fn check_filling_volumes(index: &Index<'_>, proposal: &Proposal<'_, '_>, against: &mut BlockedReasons) {
    let is_needed = |node: &Node| !node.fills_up && !index.health.contains_key(&node.id);
    if proposal.go.iter().any(|due| is_needed(due.node)) {
        for node in index.input.nodes.iter().filter(|node| node.fills_up) {
            against.push(BlockedReason::VolumeFillsUp { node: node.id });
        }
    }
}

/// How to treat partitions without a spare replica.
fn unavailability_policy(input: &PlannerInput<'_>, proposal: &Proposal<'_, '_>) -> UnavailabilityPolicy {
    let mut nodes = proposal.go.iter().map(|due| due.node);
    if nodes.clone().any(|node| node.disks == Disks::Replaced) {
        UnavailabilityPolicy::BlockDataLoss
    } else if input.policy.single_replica == SingleReplica::Restart {
        UnavailabilityPolicy::Allow
    } else if nodes.all(|node| node.urgent) {
        UnavailabilityPolicy::AllowForCertificate
    } else {
        UnavailabilityPolicy::Block
    }
}

/// Requires that a majority of the voters is caught up without this one. The active controller restarts after all
/// other controllers.
fn check_controller(
    input: &PlannerInput<'_>,
    kafka: &KafkaView,
    due: &[OutdatedPod<'_>],
    node: &Node,
    verdict: &mut Verdict,
) {
    let id = node.id;
    let voters = &kafka.quorum.voters;

    // A single voter has no majority without itself, so waiting for one would block its restart for ever.
    if let [only] = voters.as_slice()
        && only.id == id
    {
        verdict.warnings.push(BlockedReason::SingleController { node: id });
        return;
    }

    let left = voters.iter().filter(|voter| voter.caught_up && voter.id != id).count();
    let needed = voters.len() / 2 + 1;
    if left < needed {
        verdict.against.push(BlockedReason::Majority {
            node: id,
            left,
            voters: voters.len(),
            needed,
        });
    }

    // If the active controller restarted earlier, its successor might still be due, which costs a second election.
    // But the others wait for one that fails the probe.
    let is_other_controller =
        |due: &OutdatedPod<'_>| due.node.roles.controller && due.node.id != id && due.may_begin(input);
    if kafka.quorum.leader == Some(id) && !node.fails_probe() && due.iter().any(is_other_controller) {
        verdict.against.push(BlockedReason::ActiveLast { node: id });
    }
}
