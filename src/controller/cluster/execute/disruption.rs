//! Executes the one action that may disturb clients or the quorum. The status must name it already.

use super::executor::{Executor, first_error};
use crate::controller::cluster::pod_templates::NodeRestart;
use crate::controller::context::Context;
use crate::error::{ReconcileError, in_kafka};
use crate::k8s::pods::eviction::{self, RemovalMethod};
use productionkafka_decisions::model::listeners::ports;
use productionkafka_decisions::planner::cluster::action::{Disruption, NodeStop};
use productionkafka_decisions::planner::cluster::input::ClusterInput;
use productionkafka_decisions::planner::cluster::rolling_update::refusal::Refusal;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::planner::cluster::state::state_change::StateChange;
use productionkafka_decisions::planner::quorum::{Step, VoterId};
use productionkafka_decisions::planner::rolling_update::Restart;
use productionkafka_decisions::render::CONTROLLER_LISTENER;
use productionkafka_kafka_client::views::{VoterEndpoint, VoterKey};
use productionkafka_kafka_client::{ErrorCode, KafkaError, Target, TopicPartition};

pub async fn execute(executor: &mut Executor<'_>, disruption: Disruption) -> Result<(), ReconcileError> {
    let (nodes, refusal) = match disruption {
        Disruption::DeletePods(pods) => return delete_pods(executor, pods).await,
        Disruption::StopNode(stop) => return stop_node(executor, stop).await,
        Disruption::ChangeVoters(step) => return change_voters(executor, step).await,
        Disruption::RestartPods { restart, evict_first } => (
            restart.pods.iter().map(|pod| pod.node).collect(),
            restart_pods(executor, &restart, evict_first).await?,
        ),
        Disruption::ElectPreferredLeaders(partitions) => {
            let partitions = partitions
                .into_iter()
                .map(|(topic, id)| TopicPartition::new(topic, id))
                .collect();
            let outcomes = executor.admin()?.elect_preferred_leaders(Some(partitions)).await;
            (
                Vec::new(),
                first_error(outcomes.map_err(in_kafka("elect preferred leaders"))?),
            )
        }
    };

    let last = &mut executor.input.report.refused_restart;
    *last = refusal.map(|why| Refusal::new(last.as_ref(), nodes, why, executor.input.now));
    Ok(())
}

/// A broker that hangs or is fenced has no partitions to hand over, and a frozen JVM ignores SIGTERM. The kubelet
/// doesn't shorten a grace period once it has begun.
const HANGING_BROKER_GRACE_SECONDS: u32 = 90;
/// A broker waits five minutes for a controller to confirm its shutdown, and during a recovery of the quorum none can.
const LOST_QUORUM_GRACE_SECONDS: u32 = 10;

/// Returns the reason if Kubernetes refuses.
async fn restart_pods(
    executor: &Executor<'_>,
    restart: &Restart,
    mut evict: bool,
) -> Result<Option<String>, ReconcileError> {
    let names = &executor.input.cluster.names;
    for chosen in &restart.pods {
        let Some(node) = executor.input.node(chosen.node) else {
            continue;
        };
        tracing::info!(cluster = %names.cluster, pod = node.names.pod, evict, %restart, "evicting a pod");

        let set = if restart.as_before {
            None
        } else {
            executor
                .stateful_sets
                .iter()
                .find(|set| set.name == node.names.stateful_set)
        };
        let hangs = node.roles.broker && executor.input.pod(&node).is_some_and(|pod| pod.unready_since.is_some());

        let restart = NodeRestart {
            context: executor.context,
            namespace: &names.namespace,
            set,
            pod: &node.names.pod,
            uid: &chosen.uid,
            // The first eviction uses up the disruption budget, so the other pods are deleted.
            evict: std::mem::take(&mut evict),
            is_repair: restart.repair,
            grace_seconds: hangs.then_some(HANGING_BROKER_GRACE_SECONDS),
        };
        if let Some(refusal) = restart.execute().await? {
            return Ok(Some(refusal));
        }
    }
    Ok(None)
}

async fn remove(
    context: &Context,
    pod: &KafkaPod,
    method: RemovalMethod,
    grace_seconds: Option<u32>,
) -> Result<Option<String>, ReconcileError> {
    let pod = eviction::PodReference {
        namespace: &pod.namespace,
        name: &pod.name,
        uid: &pod.uid,
    };
    let removal = eviction::evict_or_delete(context, pod, method, grace_seconds).await?;
    Ok(removal.refusal())
}

async fn stop_node(executor: &mut Executor<'_>, stop: NodeStop) -> Result<(), ReconcileError> {
    // Without the saved decision, the node would only restart, again and again.
    if !executor.input.state.observed.stopped_nodes.contains(&stop.node) {
        return Ok(());
    }

    tracing::info!(cluster = %executor.input.cluster.names.cluster, pod = stop.pod.name, "stopping a node");
    let method = if stop.evict {
        RemovalMethod::Evict
    } else {
        RemovalMethod::Delete
    };
    let refusal = remove(executor.context, &stop.pod, method, stop.grace_seconds).await?;
    executor.input.report.refused_stop = refusal.map(|why| (stop.node, why));
    Ok(())
}

async fn delete_pods(executor: &mut Executor<'_>, pods: Vec<KafkaPod>) -> Result<(), ReconcileError> {
    executor.input.report.refused_deletion = None;
    for pod in pods {
        let grace_seconds = pod.combined.then_some(LOST_QUORUM_GRACE_SECONDS);
        if let Some(why) = remove(executor.context, &pod, RemovalMethod::Delete, grace_seconds).await? {
            let message = format!("delete pod {}: {why}", pod.name);
            executor.input.report.refused_deletion = Some(Refusal::new(None, pod.uid, message, executor.input.now));
            break;
        }
    }
    Ok(())
}

async fn change_voters(executor: &mut Executor<'_>, step: Step) -> Result<(), ReconcileError> {
    let admin = executor.admin()?;
    let now = executor.context.now();
    executor.save(StateChange::VoterChangeAttempt(Some(now))).await?;

    let input = &executor.input;
    tracing::info!(cluster = %input.cluster.names.cluster, %step, "changing the quorum");
    let cluster = input.state.cluster_id.to_string();
    let leader = input.quorum().and_then(|quorum| quorum.leader_id);
    let leader = leader.map_or(Target::Controllers, Target::Controller);

    let mut refusal = None;
    let answer = match &step {
        Step::Add(voter) => {
            let listeners = Vec::from_iter(endpoint(input, voter.id));
            admin.add_raft_voter(leader, cluster, key(voter), listeners).await
        }
        Step::Remove { voter, .. } => admin.remove_raft_voter(leader, cluster, key(voter)).await,
        Step::Resign(voter) => {
            let pod = input.node(voter.id).and_then(|node| input.pod(&node));
            if let Some(pod) = pod.filter(|pod| !pod.terminating) {
                refusal = remove(executor.context, pod, RemovalMethod::Evict, None).await?;
            }
            Ok(())
        }
        Step::Settled | Step::Hold(_) => Ok(()),
    };

    if let Err(error) = &answer {
        tracing::warn!(%step, %error, "the change wasn't confirmed; checking again");
        refusal = Some(error.to_string());
    }

    let last = &mut executor.input.report.refused_voter_change;
    *last = refusal.map(|why| Refusal::new(last.as_ref(), step, why, now));

    // The attempt stays in the cluster state as long as the change may still take effect.
    if answer.as_ref().err().is_none_or(is_final) {
        executor.save(StateChange::VoterChangeAttempt(None)).await?;
    }
    Ok(())
}

/// Exactly what the node advertises: Kafka would correct anything else again and again (KAFKA-20228).
fn endpoint(input: &ClusterInput, id: i32) -> Option<VoterEndpoint> {
    Some(VoterEndpoint {
        name: CONTROLLER_LISTENER.to_owned(),
        host: input.node(id)?.names.host,
        port: u16::try_from(ports::CONTROLLER).ok()?,
    })
}

/// Whether Kafka has rejected the change. After any other error it may still take effect.
fn is_final(error: &KafkaError) -> bool {
    let KafkaError::Broker { error, .. } = error else {
        return false;
    };
    [
        ErrorCode::DUPLICATE_VOTER,
        ErrorCode::VOTER_NOT_FOUND,
        ErrorCode::INVALID_REQUEST,
        ErrorCode::UNSUPPORTED_VERSION,
    ]
    .contains(&error.code)
}

fn key(voter: &VoterId) -> VoterKey {
    VoterKey {
        id: voter.id,
        directory_id: voter.directory.clone(),
    }
}
