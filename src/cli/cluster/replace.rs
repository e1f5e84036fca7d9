//! `replace`: deletes the PVCs and then the pod of a node, so that it starts with empty disks.
//!
//! A pod on a dead Kubernetes node is deleted by force. That is safe even if that only seems dead: the next pod
//! shares no volume with it, and Kafka lets only one process register with a node id.

use super::selected::{ClusterArgs, SelectedCluster};
use crate::cli::error::{CommandError, CommandResult, exit_code};
use crate::cli::output::terminal::Progress;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::ResourceExt as _;
use kube::api::{DeleteParams, Preconditions};
use productionkafka_api::{NodeReason, RolloutPhase};
use productionkafka_decisions::planner::cluster::cause::Cause;
use productionkafka_decisions::planner::cluster::snapshot::pod::{self, KafkaPod};
use productionkafka_decisions::planner::disk_replacement::DiskReplacement;
use productionkafka_decisions::render::labels::ALLOW_DELETION;
use productionkafka_kafka_client::{KafkaAdmin as _, KafkaClient, KafkaError, PartitionState, Target};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Exit codes: 0 deleted, or without --yes safe to delete; 3 it isn't safe, and nothing was deleted; \
                  1 an error."
)]
pub struct Args {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// The node whose data is deleted.
    #[arg(long, value_name = "ID")]
    node: i32,
    /// Only this volume, counted from 0 as in the name of its PVC. By default, all.
    #[arg(long, value_name = "INDEX")]
    volume: Option<usize>,
    /// Delete. Without it, the command only checks. It needs the cluster's name.
    #[arg(long, requires = "name")]
    yes: bool,
}

pub async fn run(args: Args) -> CommandResult {
    let progress = Progress::start("checking the replicas and the quorum");
    let cluster = SelectedCluster::open(&args.cluster).await?;
    let pod = cluster.pod(args.node).ok();
    let claims = read_chosen_pvcs(&cluster, pod.as_ref(), &args).await?;
    let deletion = Deletion {
        is_host_lost: is_host_lost(&cluster, pod.as_ref()),
        claims: &claims,
        pod: pod.as_ref(),
    };
    if deletion.is_host_lost && pod.as_ref().is_some_and(|pod| claims.len() < pod.claims.len()) {
        return Err(CommandError::Failed(format!(
            "the Kubernetes node of node {} doesn't answer, and may still write to the other volumes: leave out --volume",
            args.node
        )));
    }

    // A missing permission must not stop it halfway.
    deletion.try_out(&cluster).await?;

    let obstacles = find_replacement_obstacles(&cluster, args.node, deletion.is_host_lost).await?;
    let is_deleted = args.yes && obstacles.is_empty();
    if is_deleted {
        deletion.send(&cluster).await?;
    }
    drop(progress);

    let names: Vec<String> = claims.iter().map(PersistentVolumeClaim::name_any).collect();
    let pod = pod.as_ref().map(|pod| &pod.name);
    let how = if deletion.is_host_lost { ", by force" } else { "" };
    let and_pod = pod.map_or_default(|pod| format!(" and pod {pod}{how}"));
    let objects = format!("PVC {}{and_pod}", names.join(", "));
    let when = if cluster.is_stopped(args.node) {
        "After `bring-back`, the"
    } else {
        "The"
    };
    let document = json!({"deleted": is_deleted, "claims": names, "pod": pod, "blockedBy": obstacles});
    args.cluster
        .output
        .print(&document, || match obstacles.split_at(obstacles.len().min(5)) {
            ([], _) if is_deleted => format!(
                "deleted {objects}\n{when} node copies its data from the others; `status --watch` shows the progress.\n"
            ),
            ([], _) => format!(
                "the other nodes have all data of node {}: add --yes to delete {objects}\n",
                args.node
            ),
            (first, []) => format!("nothing was deleted:\n  {}\n", first.join("\n  ")),
            (first, more) => format!(
                "nothing was deleted:\n  {}\n  and {} more (-o json)\n",
                first.join("\n  "),
                more.len()
            ),
        });
    Ok(exit_code(!obstacles.is_empty()))
}

/// The operator has read the Node object, which needs a permission that few users have.
fn is_host_lost(cluster: &SelectedCluster, pod: Option<&KafkaPod>) -> bool {
    let mut nodes = cluster.resource.status.iter().flat_map(|status| &status.nodes);
    pod.is_some_and(|pod| {
        !pod.ready && nodes.any(|node| node.pod == pod.name && node.reason == Some(NodeReason::KubernetesNodeLost))
    })
}

async fn read_chosen_pvcs(
    cluster: &SelectedCluster,
    pod: Option<&KafkaPod>,
    args: &Args,
) -> Result<Vec<PersistentVolumeClaim>, CommandError> {
    let names = if let Some(pod) = pod {
        pod.claims.clone()
    } else {
        let set = cluster.stateful_set(args.node).await?;
        let template = set.spec.and_then(|spec| spec.template.spec);
        template.as_ref().map_or_default(pod::claims)
    };

    let is_chosen = |name: &str| {
        args.volume
            .is_none_or(|index| name.starts_with(&format!("data-{index}-")))
    };
    let mut claims = Vec::new();
    for name in names.iter().filter(|name| is_chosen(name)) {
        claims.push(cluster.objects().get(name).await?);
    }

    if claims.is_empty() {
        return Err(CommandError::Failed(format!(
            "node {} has no such volume, only {}",
            args.node,
            names.join(", ")
        )));
    }
    Ok(claims)
}

async fn find_replacement_obstacles(
    cluster: &SelectedCluster,
    node: i32,
    is_host_lost: bool,
) -> Result<Vec<String>, CommandError> {
    let kafka = cluster.kafka_avoiding(Some(node)).await?;
    let topics: BTreeSet<String> = kafka
        .partitions()
        .await?
        .partitions
        .into_iter()
        .map(|partition| partition.topic)
        .collect();
    let topics: Vec<String> = topics.into_iter().collect();
    let minima = kafka.min_in_sync_replicas(topics.clone()).await?;
    let bucket_problem = match cluster.resource.spec.tiered_storage {
        Some(_) => bucket_problem(&kafka, cluster, topics, node).await?,
        None => None,
    };
    let features = kafka.describe_features(Target::Brokers).await?;

    // What changes quickly is read last.
    let quorum = &kafka.describe_quorum(Target::Brokers).await?;
    let partitions = &kafka.partitions().await?;
    let live = SelectedCluster::read(cluster.clients.clone(), &cluster.key.name).await?;

    let replacement = DiskReplacement {
        node,
        quorum,
        partitions,
        ready: live.ready_nodes(),
        min_in_sync: minima
            .into_iter()
            .filter_map(|(topic, minimum)| Some((topic, minimum.ok()?)))
            .collect(),
    };

    let mut obstacles: Vec<String> = replacement.obstacles().iter().map(ToString::to_string).collect();
    obstacles.extend(bucket_problem);
    if is_host_lost {
        let brokers = kafka.describe_cluster(false).await?.brokers;
        if replacement.is_caught_up() || brokers.iter().any(|broker| broker.id == node) {
            obstacles.push(format!(
                "the Kubernetes node doesn't answer, but Kafka still hears from node {node}: repair the kubelet, or switch the \
                 Kubernetes node off"
            ));
        }
    }
    let is_voter = quorum.voters.iter().any(|voter| voter.id == node);
    let is_static_quorum = features.finalized.get("kraft.version") < Some(&1);
    if is_voter && is_static_quorum {
        obstacles.push(
            "the quorum is static, so the empty disk would take over the vote of this one (docs/quorum.md)".into(),
        );
    }

    let status = live.resource.status.unwrap_or_default();
    let is_applied = status.observed_generation == live.resource.metadata.generation
        && Cause::of(&status) == Some(Cause::RolloutHalted);
    let rollout = status.rollout.unwrap_or_default();
    let is_paused = rollout.phase == RolloutPhase::Paused || (live.resource.spec.maintenance.paused && is_applied);
    let may_restart = rollout.waiting > 0 && !is_paused && replacement.ready.contains(&node);
    if may_restart || rollout.current.iter().any(|pod| pod.node != node) {
        obstacles.push("the operator could restart another node at the same time: run `pause --wait` first".into());
    }

    Ok(obstacles)
}

/// An empty replica of a tiered partition needs the bucket. The node itself may be down, so other replicas are asked.
async fn bucket_problem(
    kafka: &KafkaClient,
    cluster: &SelectedCluster,
    topics: Vec<String>,
    node: i32,
) -> Result<Option<String>, KafkaError> {
    let tiered = kafka.tiered_topics(topics).await?;

    let mut by_broker: BTreeMap<i32, Vec<PartitionState>> = BTreeMap::new();
    for partition in kafka.partitions().await?.partitions {
        let is_affected = tiered.contains_key(&partition.topic) && partition.replicas.contains(&node);
        if let Some(other) = partition.isr.iter().copied().find(|id| is_affected && *id != node) {
            by_broker.entry(other).or_default().push(partition);
        }
    }

    // The reads below may come from the plugin's cache. The node's own problems count too, unless it is down: the status
    // has only those of ready brokers.
    let status = cluster
        .resource
        .status
        .as_ref()
        .and_then(|status| status.tiered_storage.as_ref());
    if let Some(problem) = status.and_then(|status| status.problems.first())
        && !by_broker.is_empty()
    {
        return Ok(Some(format!(
            "empty replicas of tiered topics need the bucket, and {problem}"
        )));
    }

    for (broker, partitions) in by_broker {
        if let Some(problem) = kafka.remote_read(broker, partitions).await?.problem() {
            return Ok(Some(format!(
                "empty replicas of tiered topics need the bucket, and broker {broker} {problem}"
            )));
        }
    }
    Ok(None)
}

struct Deletion<'a> {
    claims: &'a [PersistentVolumeClaim],
    pod: Option<&'a KafkaPod>,
    /// No kubelet would confirm the end of the pod.
    is_host_lost: bool,
}

impl Deletion<'_> {
    /// The admission policy would reject a dry run of a PVC's deletion, because that of the annotation stores nothing.
    async fn try_out(&self, cluster: &SelectedCluster) -> Result<(), CommandError> {
        let pvcs = cluster.objects::<PersistentVolumeClaim>();
        for claim in self.claims {
            let patch = consent(claim, Some(&cluster.key.name));
            pvcs.send_patch(&claim.name_any(), &patch, true).await?;
        }
        self.delete_pod(cluster, true).await
    }

    async fn send(&self, cluster: &SelectedCluster) -> Result<(), CommandError> {
        let pvcs = cluster.objects::<PersistentVolumeClaim>();
        let claims = self.claims.iter();
        for claim in claims.filter(|claim| claim.metadata.deletion_timestamp.is_none()) {
            let name = claim.name_any();
            pvcs.patch(&name, consent(claim, Some(&cluster.key.name))).await?;

            if let Err(error) = pvcs.delete(claim, DeleteParams::default()).await {
                // A PVC that stays must stay protected.
                pvcs.patch(&name, consent(claim, None)).await?;
                return Err(error);
            }
        }
        self.delete_pod(cluster, false).await
    }

    async fn delete_pod(&self, cluster: &SelectedCluster, dry_run: bool) -> Result<(), CommandError> {
        let Some(pod) = self.pod else { return Ok(()) };
        let params = DeleteParams {
            dry_run,
            grace_period_seconds: self.is_host_lost.then_some(0),
            preconditions: Some(Preconditions {
                uid: Some(pod.uid.clone()),
                resource_version: None,
            }),
            ..DeleteParams::default()
        };
        cluster.objects::<Pod>().delete_named(&pod.name, &params).await
    }
}

/// The patch that allows the deletion, or without a cluster takes that back. With the uid, it fails for a PVC that was
/// recreated under the same name.
fn consent(claim: &PersistentVolumeClaim, cluster: Option<&str>) -> Value {
    json!({"metadata": {"uid": claim.uid(), "annotations": {ALLOW_DELETION: cluster}}})
}
