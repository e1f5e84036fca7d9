//! `quorum`: explains the quorum of a cluster, and the options if it has no active controller. Shows what the operator
//! has written to the resource's status, and sends no requests to Kafka.
//!
//! This command only requests the recovery with a single controller, and only with the flag that accepts the data loss.
//! The operator repeats the checks and does the recovery. This command must not choose the controller by itself.

use super::error::CommandError;
use super::flags::{KubeFlags, OutputFlag};
use super::kubernetes::cluster_name::ClusterName;
use crate::cli::kubernetes::field_managers;
use crate::k8s::client::ClientError;
use kube::api::{Api, Patch};
use productionkafka_api::{ConditionType, NodePhase, NodeStatus, ProductionKafka, ProductionKafkaStatus};
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::planner::cluster::quorum::unsafe_recovery::ANNOTATION;
use productionkafka_kafka_client::unsafe_recovery::checks::{LogEnd, LostQuorum, objections};
use serde_json::json;
use std::collections::BTreeSet;
use std::fmt::Write as _;

/// Arguments of `quorum`.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    name: ClusterName,
    #[command(flatten)]
    kube: KubeFlags,
    #[command(flatten)]
    output: OutputFlag,
    /// Continue with this controller as the only voter, because the majority of controllers is lost for good.
    #[arg(long, value_name = "ID", requires = "accept_metadata_loss")]
    go_on_with: Option<i32>,
    /// Accept the loss of all topics, ACLs and settings that were acknowledged but never reached this controller.
    #[arg(long, requires = "go_on_with")]
    accept_metadata_loss: bool,
}

#[derive(Debug, thiserror::Error)]
pub enum QuorumError {
    #[error(transparent)]
    Client(#[from] ClientError),
    #[error(transparent)]
    Name(#[from] CommandError),
    #[error("read ProductionKafka {0}")]
    Read(String, #[source] kube::Error),
    #[error("ask for it on ProductionKafka {0}")]
    Write(String, #[source] kube::Error),
    #[error("not requested: {0}")]
    Refused(String),
}

pub async fn run(args: Args) -> Result<(), QuorumError> {
    let client = args.kube.client().await?;
    let name = &args.name.resolve(&client).await?;
    let api: Api<ProductionKafka> = Api::default_namespaced(client);
    let resource = api
        .get(name)
        .await
        .map_err(|source| QuorumError::Read(name.clone(), source))?;

    let status = resource.status.clone().unwrap_or_default();
    let key = ClusterKey::of(&resource);
    let explanation = report(&key, &status);
    let document = json!({
        "quorum": status.quorum,
        "controllers": controllers(&status).collect::<Vec<_>>(),
        "explanation": explanation,
    });
    args.output.print(&document, || explanation);

    let Some(id) = args.go_on_with else { return Ok(()) };
    let chosen = checked_survivor(&status, id).map_err(QuorumError::Refused)?;

    let patch = json!({"metadata": {"annotations": {ANNOTATION: chosen.to_string()}}});
    let patched = api
        .patch(name, &field_managers::patch_params(), &Patch::Merge(patch))
        .await;
    patched.map_err(|source| QuorumError::Write(name.clone(), source))?;

    args.output.progress(format_args!(
        "requested: {ANNOTATION}={chosen}; the operator carries it out, see `kubectl get pk {name} -n {} -o wide`\n",
        key.namespace
    ));
    Ok(())
}

/// The explanation for the user.
pub(super) fn report(cluster: &ClusterKey, status: &ProductionKafkaStatus) -> String {
    let healthy = status
        .conditions
        .iter()
        .find(|condition| condition.is(ConditionType::QuorumHealthy));
    let verdict = healthy.map_or("the operator hasn't observed the quorum yet", |condition| {
        condition.message.as_str()
    });
    let mut text = format!("{}: {verdict}\n", cluster.name);

    let quorum = status.quorum.clone().unwrap_or_default();
    for node in controllers(status) {
        let vote = quorum.voters.iter().find(|voter| voter.id == node.id);
        let survivor = quorum.survivors.iter().find(|survivor| survivor.id == node.id);
        let standing = match (vote, survivor) {
            (Some(vote), _) if vote.caught_up => format!("votes with disk {}", vote.directory_id),
            (Some(vote), _) => {
                let since = vote.last_caught_up.as_deref().unwrap_or("an unknown time");
                format!("votes with disk {}, behind since {since}", vote.directory_id)
            }
            (None, Some(survivor)) => format!(
                "has epoch {} up to offset {}, committed {}",
                survivor.epoch, survivor.log_end_offset, survivor.high_watermark
            ),
            (None, None) if quorum.leader_id.is_some() => "has no vote".to_owned(),
            (None, None) => "says nothing".to_owned(),
        };

        let message = node.message.as_ref().map_or_default(|why| format!(" ({why})"));
        let _ = writeln!(text, "  controller {}: {}{message}, {standing}", node.id, node.phase);
    }

    if healthy.is_some_and(|condition| condition.reason == "NoLeader") {
        text.push_str(&recovery_options(cluster, status));
    }
    text
}

fn controllers(status: &ProductionKafkaStatus) -> impl Iterator<Item = &NodeStatus> {
    status.nodes.iter().filter(|node| node.is_controller())
}

/// The options without an active controller, the safest first.
fn recovery_options(cluster: &ClusterKey, status: &ProductionKafkaStatus) -> String {
    let ClusterKey { namespace, name } = cluster;
    let survivors = || status.quorum.iter().flat_map(|quorum| &quorum.survivors);
    // Without a leader, no controller is ready. One that reports a log runs with its disk.
    let has_log = |id: i32| survivors().any(|survivor| survivor.id == id && survivor.log_end_offset > 0);
    let not_running: Vec<String> = controllers(status)
        .filter(|node| node.phase != NodePhase::Running && !has_log(node.id))
        .map(|node| format!("{} ({})", node.id, node.pod))
        .collect();

    let mut text = format!(
        "what you can do, the safest first:\n1. start controllers with their disks again: {}. The quorum goes on by \
         itself, and nothing is lost.\n",
        not_running.join(", ")
    );

    match survivors().map(|survivor| survivor.id).find(|id| has_log(*id)) {
        Some(id) => {
            let next_step = match checked_survivor(status, id) {
                Ok(_) => format!(
                    "kubectl productionkafka quorum {name} -n {namespace} --go-on-with {id} --accept-metadata-loss"
                ),
                Err(objections) => format!("not possible yet: {objections}"),
            };
            let records = if controllers(status).any(NodeStatus::is_broker) {
                "Records on the remaining volumes stay."
            } else {
                "Records in partitions stay."
            };
            let _ = writeln!(
                text,
                "2. if the disks are lost for good: continue with controller {id}, whose log is the longest. What only \
                 the others had\n   is lost: topics, ACLs and settings that were acknowledged. {records}\n     {next_step}"
            );
        }
        None => text.push_str(
            "2. continue with one controller: none has reported where its log ends (the operator reads it from their \
             metrics, which must be on)\n",
        ),
    }
    text
}

/// The user's decision for this controller, or the objections that the status shows.
fn checked_survivor(status: &ProductionKafkaStatus, id: i32) -> Result<LogEnd, String> {
    let reports_no_leader = |condition: &&productionkafka_api::Condition| {
        condition.is(ConditionType::QuorumHealthy) && condition.reason == "NoLeader"
    };
    let standing: Vec<LogEnd> = status
        .quorum
        .iter()
        .flat_map(|quorum| &quorum.survivors)
        .map(|survivor| LogEnd {
            id: survivor.id,
            epoch: survivor.epoch,
            offset: survivor.log_end_offset,
        })
        .collect();
    let nodes = || controllers(status);
    let is_absent = |node: &&NodeStatus| node.phase == NodePhase::Missing || node.phase == NodePhase::Pending;
    let lost_quorum = LostQuorum {
        leaderless: status.conditions.iter().find(reports_no_leader).is_some(),
        controllers: &nodes().map(|node| node.id).collect(),
        brokers: &nodes().filter(|node| node.is_broker()).map(|node| node.id).collect(),
        empty: &status
            .quorum
            .iter()
            .flat_map(|quorum| &quorum.empty_nodes)
            .copied()
            .collect(),
        running: &nodes()
            .filter(|node| !is_absent(node))
            .map(|node| node.id)
            .collect::<BTreeSet<i32>>(),
        standing: &standing,
    };

    let chosen = standing.iter().copied().find(|log_end| log_end.id == id);
    let chosen = chosen.unwrap_or(LogEnd {
        id,
        epoch: 0,
        offset: 0,
    });

    let against = objections(&lost_quorum, &chosen);
    if against.is_empty() {
        return Ok(chosen);
    }

    Err(against.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn orders() -> ClusterKey {
        ClusterKey {
            namespace: "kafka".into(),
            name: "orders".into(),
        }
    }

    fn status(leader: bool) -> ProductionKafkaStatus {
        let node = |id: i32, roles: &str, phase: &str| {
            let pod = format!("orders-controllers-{id}-0");
            json!({"id": id, "pool": "nodes", "roles": roles, "pod": pod, "phase": phase})
        };
        let (quorum, reason, message) = if leader {
            let voter = |id: i32, caught_up: bool| {
                let mut voter = json!({"id": id, "directoryId": format!("disk-{id}"), "caughtUp": caught_up});
                if !caught_up {
                    voter["lastCaughtUp"] = json!("2026-01-31T12:00:00Z");
                }
                voter
            };
            let voters = [voter(0, false), voter(1, true), voter(2, true)];
            (
                json!({"leaderId": 2, "leaderEpoch": 7, "voters": voters}),
                "VotersBehind",
                "controller 0 is behind",
            )
        } else {
            let survivors = [json!({"id": 2, "epoch": 7, "logEndOffset": 500, "highWatermark": 490})];
            (
                json!({"leaderEpoch": 7, "survivors": survivors}),
                "NoLeader",
                "there is no active controller",
            )
        };

        let condition = json!({
            "type": "QuorumHealthy", "status": "False", "reason": reason, "message": message,
            "lastTransitionTime": "2026-01-31T12:00:00Z",
        });
        serde_json::from_value(json!({
            "conditions": [condition],
            "quorum": quorum,
            "nodes": [
                node(0, "Controller", "Pending"),
                node(1, "Controller", "Missing"),
                node(2, "Controller", if leader { "Running" } else { "Starting" }),
                node(100, "Broker", "Running"),
            ],
        }))
        .unwrap()
    }

    #[test]
    fn a_quorum_with_a_leader_is_told_by_its_votes() {
        insta::assert_snapshot!(report(&orders(), &status(true)), @r"
        orders: controller 0 is behind
          controller 0: Pending, votes with disk disk-0, behind since 2026-01-31T12:00:00Z
          controller 1: Missing, votes with disk disk-1
          controller 2: Running, votes with disk disk-2
        ");
        assert!(
            checked_survivor(&status(true), 2)
                .unwrap_err()
                .contains("may still have a leader")
        );
    }

    #[test]
    fn with_both_roles_the_command_is_advised_only_if_it_would_be_accepted() {
        let mut status = status(false);
        for node in &mut status.nodes[..3] {
            node.roles = "Controller,Broker".into();
        }

        status.quorum.as_mut().unwrap().empty_nodes = vec![0];
        let advice = report(&orders(), &status);
        assert!(
            advice.contains("not possible yet: node 1 is a broker too") && !advice.contains("--go-on-with"),
            "{advice}"
        );

        status.quorum.as_mut().unwrap().empty_nodes = vec![0, 1];
        assert!(report(&orders(), &status).contains("--go-on-with 2"));
        assert!(checked_survivor(&status, 2).is_ok());
    }

    #[test]
    fn without_a_leader_it_says_what_helps_and_what_it_costs() {
        insta::assert_snapshot!(report(&orders(), &status(false)), @r"
        orders: there is no active controller
          controller 0: Pending, says nothing
          controller 1: Missing, says nothing
          controller 2: Starting, has epoch 7 up to offset 500, committed 490
        what you can do, the safest first:
        1. start controllers with their disks again: 0 (orders-controllers-0-0), 1 (orders-controllers-1-0). The quorum goes on by itself, and nothing is lost.
        2. if the disks are lost for good: continue with controller 2, whose log is the longest. What only the others had
           is lost: topics, ACLs and settings that were acknowledged. Records in partitions stay.
             kubectl productionkafka quorum orders -n kafka --go-on-with 2 --accept-metadata-loss
        ");
        assert_eq!(
            checked_survivor(&status(false), 2).unwrap().to_string(),
            "controller=2 epoch=7 offset=500"
        );
        assert!(
            checked_survivor(&status(false), 1)
                .unwrap_err()
                .contains("controller 1 doesn't report")
        );
    }
}
