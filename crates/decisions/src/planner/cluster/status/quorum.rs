//! The controller quorum in the status, and the condition `QuorumHealthy`.
//!
//! | Reason                      | `QuorumHealthy` | When                                                               |
//! |-----------------------------|-----------------|--------------------------------------------------------------------|
//! | LeaderElected               | True            | there is a leader, and every voter is caught up                    |
//! | RackHoldsMajority           | True            | the same, but the loss of one rack would end the quorum            |
//! | KubernetesNodeHoldsMajority | True            | the same, but the loss of one Kubernetes node would end the quorum |
//! | VotersBehind                | False           | some voters are missing records or don't answer                    |
//! | VotersMissing               | False           | there are fewer voters than the resource asks for                  |
//! | NoLeader                    | False           | controllers answer, and there is no active controller              |
//! | NotObserved                 | Unknown         | no controller could be asked                                       |
//!
//! The lag of a voter changes with every record, so it's a metric. The status only has the time since when the voter is
//! behind.

use super::verdict::Verdict;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::quorum::unsafe_recovery;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use jiff::Timestamp;
use productionkafka_api::conditions::rfc3339;
use productionkafka_api::{NodeStatus, ObserverStatus, QuorumStatus, SurvivorStatus, VoterStatus};
use productionkafka_kafka_client::views::{QuorumView, ReplicaState};
use std::collections::BTreeMap;

/// Reasons of `QuorumHealthy`.
pub const VOTERS_BEHIND: &str = "VotersBehind";
pub const VOTERS_MISSING: &str = "VotersMissing";
pub const RACK_HOLDS_MAJORITY: &str = "RackHoldsMajority";
pub const NODE_HOLDS_MAJORITY: &str = "KubernetesNodeHoldsMajority";

/// A voter counts as caught up if it was so within this many milliseconds of the newest one. That's five times the
/// fetch timeout (`controller.quorum.fetch.timeout.ms`, 2 s), so that one slow fetch doesn't change the status.
const CAUGHT_UP_MS: i64 = 10_000;
/// Maximum number of observers in a status.
const MAX_OBSERVERS: usize = 100;

/// Returns the voters and observers by id, or `None` if there is no active controller.
pub fn status(view: &QuorumView, input: &ClusterInput) -> Option<QuorumStatus> {
    let leader_id = view.leader_id?;

    let caught_up = view.caught_up(CAUGHT_UP_MS);
    let voter = |voter: &ReplicaState| {
        let is_caught_up = caught_up.contains(&voter.id);
        VoterStatus {
            id: voter.id,
            directory_id: voter.directory_id.clone(),
            caught_up: is_caught_up,
            last_caught_up: if is_caught_up {
                None
            } else {
                voter.last_caught_up_ms.and_then(time)
            },
        }
    };
    let mut voters: Vec<VoterStatus> = view.voters.iter().map(voter).collect();
    voters.sort_by_key(|voter| voter.id);

    Some(QuorumStatus {
        leader_id: Some(leader_id),
        leader_epoch: view.leader_epoch,
        tolerates: tolerates(&voters),
        voters,
        observers: observers(view, input),
        survivors: Vec::new(),
        empty_nodes: Vec::new(),
    })
}

/// Returns the end of each controller's log while there is no active controller, the highest first.
pub fn without_leader(input: &ClusterInput) -> Option<QuorumStatus> {
    let mut survivors: Vec<SurvivorStatus> = input
        .snapshot
        .controller_logs()
        .map(|log| SurvivorStatus {
            id: log.id,
            epoch: log.epoch,
            log_end_offset: log.log_end,
            high_watermark: log.committed,
        })
        .collect();
    survivors.sort_by_key(|survivor| std::cmp::Reverse((survivor.epoch, survivor.log_end_offset, -survivor.id)));

    Some(QuorumStatus {
        leader_epoch: i32::try_from(survivors.first()?.epoch).ok()?,
        survivors,
        empty_nodes: unsafe_recovery::empty_nodes(input).into_iter().collect(),
        ..QuorumStatus::default()
    })
}

/// Only controllers without a vote are reported: brokers always observe.
fn observers(view: &QuorumView, input: &ClusterInput) -> Vec<ObserverStatus> {
    let nodes = input.nodes();
    let is_broker = |id: i32| nodes.iter().any(|node| node.id == id && node.roles.broker);
    let status = |replica: &ReplicaState| ObserverStatus {
        id: replica.id,
        caught_up: view.is_caught_up(replica, CAUGHT_UP_MS),
    };

    let controllers = view.observers.iter().filter(|observer| !is_broker(observer.id));
    let mut observers: Vec<ObserverStatus> = controllers.map(status).collect();
    observers.sort_by_key(|observer| observer.id);
    observers.truncate(MAX_OBSERVERS);
    observers
}

/// Milliseconds since the epoch as RFC 3339, to the second.
fn time(ms: i64) -> Option<String> {
    let time = Timestamp::from_millisecond(ms).ok()?;
    Some(rfc3339(time))
}

/// How many voters may fail: those that are caught up, beyond a majority of all voters.
fn tolerates(voters: &[VoterStatus]) -> i32 {
    let caught_up = voters.iter().filter(|voter| voter.caught_up).count();
    i32::try_from(caught_up.saturating_sub(majority(voters.len()))).unwrap_or(i32::MAX)
}

pub(super) const fn majority(voters: usize) -> usize {
    voters / 2 + 1
}

/// The condition `QuorumHealthy`.
pub fn healthy(quorum: Option<&QuorumStatus>, nodes: &[NodeStatus], input: &ClusterInput) -> Verdict {
    let Some((quorum, leader)) = quorum.and_then(|quorum| Some((quorum, quorum.leader_id?))) else {
        return verdict_without_quorum(quorum, input);
    };

    let behind: Vec<String> = quorum
        .voters
        .iter()
        .filter(|voter| !voter.caught_up)
        .map(behind)
        .collect();
    let margin = match quorum.tolerates {
        0 => "no other controller may fail".to_owned(),
        more => format!("tolerates the loss of {more}"),
    };
    if !behind.is_empty() {
        let message = format!("{}; {margin}", behind.join(", "));
        return Verdict::no(VOTERS_BEHIND, message);
    }

    let wanted = input.state.wanted_controllers(&input.cluster.pools);
    // This condition controls the disruption budget, so it must allow the restart after which a broker can vote.
    let missing: Vec<String> = wanted
        .difference(&input.future_controllers())
        .filter(|id| quorum.voters.iter().all(|voter| voter.id != **id))
        .map(|id| format!("controller {id} has no vote"))
        .collect();
    if !missing.is_empty() {
        let message = format!("{}; {margin}", missing.join(", "));
        return Verdict::no(VOTERS_MISSING, message);
    }

    let fixed = if input.state.static_voters.is_empty() {
        ""
    } else {
        ", which can't be changed (kraft.version 0)"
    };
    let message = match quorum.voters.len() {
        1 => format!("controller {leader} is the only voter of the quorum{fixed}"),
        voters => format!("controller {leader} leads {voters} voters{fixed}; {margin}"),
    };

    if let Some(rack) = heaviest_rack(quorum, nodes) {
        let message = format!("{message}; rack {rack} holds the majority, and without it there is no quorum");
        return Verdict::yes(RACK_HOLDS_MAJORITY, message);
    }
    if let Some(worker_node) = heaviest_kubernetes_node(quorum, &input.snapshot.pods) {
        let message =
            format!("{message}; Kubernetes node {worker_node} runs the majority, and without it there is no quorum");
        return Verdict::yes(NODE_HOLDS_MAJORITY, message);
    }
    Verdict::yes("LeaderElected", message)
}

fn behind(voter: &VoterStatus) -> String {
    match &voter.last_caught_up {
        Some(since) => format!("controller {} is behind since {since}", voter.id),
        None => format!("controller {} is behind", voter.id),
    }
}

fn verdict_without_quorum(quorum: Option<&QuorumStatus>, input: &ClusterInput) -> Verdict {
    let kafka = input.kafka();
    // Before the first election, a missing leader isn't a problem.
    if input.state.bootstrapped && kafka.is_some_and(|kafka| kafka.leaderless) {
        let all = input.state.controllers.len();
        let describe = |survivor: &SurvivorStatus| {
            let SurvivorStatus {
                id,
                epoch,
                log_end_offset,
                high_watermark,
            } = survivor;
            format!("controller {id} has epoch {epoch} up to offset {log_end_offset}, committed {high_watermark}")
        };

        let mut parts: Vec<String> = quorum
            .iter()
            .flat_map(|quorum| &quorum.survivors)
            .map(describe)
            .collect();
        parts.insert(
            0,
            format!(
                "there is no active controller: of {all} controllers, {} must run with their disks",
                majority(all)
            ),
        );
        return Verdict::no("NoLeader", parts.join("; "));
    }

    let why = kafka.and_then(|kafka| kafka.problem.clone());
    let message = why.unwrap_or_else(|| "the operator hasn't observed the quorum yet".into());
    Verdict::not_observed(message)
}

/// The rack without which there would be no majority. `None` for a quorum of one or two voters, where that can't be
/// avoided.
fn heaviest_rack<'a>(quorum: &QuorumStatus, nodes: &'a [NodeStatus]) -> Option<&'a str> {
    heaviest(quorum, |voter| {
        nodes.iter().find(|node| node.id == voter)?.rack.as_deref()
    })
}

fn heaviest_kubernetes_node<'a>(quorum: &QuorumStatus, pods: &'a [KafkaPod]) -> Option<&'a str> {
    heaviest(quorum, |voter| {
        pods.iter()
            .find(|pod| pod.node_id == Some(voter))?
            .worker_node
            .as_deref()
    })
}

/// The place without which there would be no majority. `None` also if the place of a voter is unknown.
fn heaviest<'a>(quorum: &QuorumStatus, place: impl Fn(i32) -> Option<&'a str>) -> Option<&'a str> {
    let mut places: BTreeMap<&str, usize> = BTreeMap::new();
    for voter in &quorum.voters {
        *places.entry(place(voter.id)?).or_default() += 1;
    }

    let all = quorum.voters.len();
    if all < 3 {
        return None;
    }
    let heavy = places.into_iter().find(|(_, held)| all - held < majority(all));
    heavy.map(|(place, _)| place)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn voters(caught_up: &[bool]) -> Vec<VoterStatus> {
        let voter = |(id, caught_up): (i32, &bool)| VoterStatus {
            id,
            directory_id: format!("disk of {id}"),
            caught_up: *caught_up,
            last_caught_up: None,
        };
        (0..).zip(caught_up).map(voter).collect()
    }

    #[test]
    fn caught_up_voters_beyond_a_majority_of_all_may_fail() {
        let cases: [(&[bool], i32); 7] = [
            (&[true], 0),
            (&[true, true], 0),
            (&[true, true, true], 1),
            (&[true, true, false], 0),
            (&[true, false, false], 0),
            (&[true, true, true, true, true], 2),
            (&[true, true, true, true, false], 1),
        ];
        for (caught_up, expected) in cases {
            assert_eq!(tolerates(&voters(caught_up)), expected, "{caught_up:?}");
        }
    }

    #[test]
    fn a_rack_or_kubernetes_node_with_the_majority_is_reported() {
        let cases: [(&[Option<&str>], Option<&str>); 6] = [
            (&[Some("a"), Some("b"), Some("c")], None),
            (&[Some("a"), Some("b"), Some("b")], Some("b")),
            (&[Some("a"), Some("a"), Some("b"), Some("b"), Some("c")], None),
            (&[Some("a"), Some("a"), Some("a"), Some("b"), Some("c")], Some("a")),
            (&[Some("a")], None),
            (&[Some("a"), Some("a"), None], None),
        ];
        for (racks, expected) in cases {
            let node = |(id, rack): (i32, Option<&str>)| NodeStatus {
                id,
                rack: rack.map(str::to_owned),
                ..NodeStatus::default()
            };
            let nodes: Vec<NodeStatus> = (0..).zip(racks.iter().copied()).map(node).collect();
            let quorum = QuorumStatus {
                voters: voters(&vec![true; racks.len()]),
                ..QuorumStatus::default()
            };

            assert_eq!(heaviest_rack(&quorum, &nodes), expected, "{racks:?}");

            let pod = |(id, worker_node): (i32, Option<&str>)| KafkaPod {
                node_id: Some(id),
                worker_node: worker_node.map(str::to_owned),
                ..KafkaPod::default()
            };
            let pods: Vec<KafkaPod> = (0..).zip(racks.iter().copied()).map(pod).collect();
            assert_eq!(heaviest_kubernetes_node(&quorum, &pods), expected, "{racks:?}");
        }
    }

    #[test]
    fn a_time_is_shown_to_the_second() {
        assert_eq!(time(1_700_000_000_999).as_deref(), Some("2023-11-14T22:13:20Z"));
    }
}
