//! Whether a controller takes part in its quorum: it leads, or it follows a leader and has all of its metadata log.
//!
//! A disruption budget counts ready pods. If a controller were ready as soon as it starts, the next controller could be
//! evicted before this one has caught up, and the quorum would be without both.
//!
//! If the role can't be determined, the controller stays ready, because a leader that doesn't answer this probe may
//! still work. If it doesn't, and the others can elect a new leader, that one is known within seconds
//! (`controller.quorum.fetch.timeout.ms`). If they can't, each controller keeps reporting the last leader (KIP-996) and
//! counts as ready. The disruption budget still protects these controllers, because the failed ones already use it up.

use super::connections::Connections;
use super::node::{Args, Node, ProbeError, Verdict};
use productionkafka_kafka_client::{ClusterView, Endpoint, ErrorCode, KafkaAdmin, QuorumView, Target};
use tokio::time::{Instant, timeout_at};

/// How many milliseconds a replica may be behind the one that was caught up last. This is five times the limit after
/// which a follower abandons its leader (`controller.quorum.fetch.timeout.ms`, 2 s), so that one slow fetch makes no
/// controller unready.
const CAUGHT_UP_MS: i64 = 10_000;

/// The role of a controller, as the controller and its leader report it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Role {
    /// The controller has no metadata yet, so it doesn't know the `metadata.version` and answers `UNSUPPORTED_VERSION`.
    Mute,
    /// The controller doesn't answer in time, or the leader doesn't report its followers. Both may still work on a busy
    /// Kubernetes node.
    Untold,
    Leaderless,
    Leads,
    Follows(QuorumView),
}

/// Asks the controller for its leader, and the leader for its followers.
pub(super) async fn role(
    args: &Args,
    node: Node,
    own: &dyn KafkaAdmin,
    connections: &mut Connections,
    until: Instant,
) -> Result<Role, ProbeError> {
    let controllers = match timeout_at(until, own.describe_controllers(Target::Controllers)).await {
        Ok(Ok(controllers)) => controllers,
        Ok(Err(error)) if error.code() == Some(ErrorCode::UNSUPPORTED_VERSION) => return Ok(Role::Mute),
        Ok(Err(_)) | Err(_) => return Ok(Role::Untold),
    };

    let leader = match leader(node, &controllers) {
        Leader::Nobody => return Ok(Role::Leaderless),
        Leader::Own => return Ok(Role::Leads),
        Leader::Unknown => return Ok(Role::Untold),
        Leader::Other(endpoint) => endpoint,
    };

    let leader = connections.to(args, leader).await?;
    match timeout_at(until, leader.describe_quorum(Target::Controllers)).await {
        Ok(Ok(quorum)) => Ok(Role::Follows(quorum)),
        Ok(Err(_)) | Err(_) => Ok(Role::Untold),
    }
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Leader {
    Nobody,
    Own,
    /// The leader hasn't registered its endpoints yet.
    Unknown,
    Other(Endpoint),
}

pub(crate) fn leader(node: Node, controllers: &ClusterView) -> Leader {
    let Some(leader) = controllers.controller_id else {
        return Leader::Nobody;
    };
    if leader == node.id {
        return Leader::Own;
    }

    let Some(controller) = controllers.brokers.iter().find(|controller| controller.id == leader) else {
        return Leader::Unknown;
    };
    Leader::Other(Endpoint {
        node_id: None,
        address: format!("{}:{}", controller.host, controller.port),
        server_name: controller.host.clone(),
    })
}

pub(crate) fn judge(id: i32, role: &Role) -> Verdict {
    match role {
        Role::Untold | Role::Leads => Verdict::Yes,
        Role::Mute => Verdict::No(format!("controller {id} has no metadata yet")),
        Role::Leaderless => Verdict::No(format!("controller {id} knows no leader")),
        Role::Follows(view) => follower(id, view),
    }
}

/// Checks whether the controller has caught up with its leader. After a disk was lost, there are two replicas with this
/// id, and the one on the lost disk will never catch up.
fn follower(id: i32, view: &QuorumView) -> Verdict {
    let replicas = view.voters.iter().chain(&view.observers);
    let own: Vec<_> = replicas.filter(|replica| replica.id == id).collect();
    if own.iter().any(|replica| view.is_caught_up(replica, CAUGHT_UP_MS)) {
        return Verdict::Yes;
    }

    let Some(furthest) = own.iter().map(|replica| replica.log_end_offset).max() else {
        return Verdict::No(format!("the leader doesn't know controller {id} yet"));
    };
    let log_end_offset = view
        .voters
        .iter()
        .map(|voter| voter.log_end_offset)
        .max()
        .unwrap_or(furthest);
    let lag = log_end_offset.saturating_sub(furthest);
    Verdict::No(format!("controller {id} is {lag} records behind the leader"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use productionkafka_kafka_client::{BrokerState, ReplicaState};

    const NODE: Node = Node {
        id: 2,
        broker: false,
        controller: true,
    };

    fn replica(id: i32, offset: i64, caught_up_ms: i64) -> ReplicaState {
        ReplicaState {
            id,
            directory_id: format!("disk of {id}"),
            log_end_offset: offset,
            last_fetch_ms: None,
            last_caught_up_ms: Some(caught_up_ms),
        }
    }

    fn quorum(voters: Vec<ReplicaState>, observers: Vec<ReplicaState>) -> Role {
        Role::Follows(QuorumView {
            leader_id: Some(0),
            leader_epoch: 7,
            high_watermark: Some(500),
            voters,
            observers,
        })
    }

    #[test]
    fn a_controller_is_ready_if_it_leads_or_has_caught_up() {
        let no = |why: &str| Verdict::No(why.to_owned());
        let leader = || replica(0, 500, 100_000);
        let cases = [
            (Role::Untold, Verdict::Yes),
            (Role::Leads, Verdict::Yes),
            (Role::Mute, no("controller 2 has no metadata yet")),
            (Role::Leaderless, no("controller 2 knows no leader")),
            (quorum(vec![leader(), replica(2, 500, 99_000)], vec![]), Verdict::Yes),
            (quorum(vec![leader()], vec![replica(2, 500, 99_000)]), Verdict::Yes),
            // The controller's former disk is still a voter.
            (
                quorum(vec![leader(), replica(2, 90, 1_000)], vec![replica(2, 500, 99_000)]),
                Verdict::Yes,
            ),
            (
                quorum(vec![leader(), replica(2, 90, 1_000)], vec![replica(2, 40, 0)]),
                no("controller 2 is 410 records behind the leader"),
            ),
            (
                quorum(vec![leader()], vec![]),
                no("the leader doesn't know controller 2 yet"),
            ),
        ];

        for (role, expected) in cases {
            assert_eq!(judge(2, &role), expected, "{role:?}");
        }
    }

    #[test]
    fn the_leader_is_verified_by_its_own_host_name() {
        let view = |controller_id| ClusterView {
            cluster_id: "TEgxAmaTT0OrL3bKwUBMwg".to_owned(),
            controller_id,
            brokers: vec![BrokerState {
                id: 1,
                host: "orders-controllers-1.orders-nodes.kafka.svc".to_owned(),
                port: 9090,
                rack: None,
                fenced: false,
            }],
        };

        assert_eq!(leader(NODE, &view(None)), Leader::Nobody);
        assert_eq!(leader(NODE, &view(Some(2))), Leader::Own);
        assert_eq!(leader(NODE, &view(Some(0))), Leader::Unknown);

        let Leader::Other(endpoint) = leader(NODE, &view(Some(1))) else {
            panic!("another one leads")
        };
        assert_eq!(endpoint.address, "orders-controllers-1.orders-nodes.kafka.svc:9090");
        assert_eq!(endpoint.server_name, "orders-controllers-1.orders-nodes.kafka.svc");
    }
}
