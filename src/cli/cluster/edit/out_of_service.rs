//! `demote`, `stop` and `bring-back`. People run them during an incident, so they skip the full plan, which waits for every
//! broker. They ask a healthy broker once, and check with the operator's own rules.

use super::request::Request;
use super::wait;
use crate::cli::cluster::selected::{ClusterArgs, SelectedCluster};
use crate::cli::cluster::shell;
use crate::cli::error::{CommandError, CommandResult, exit_code};
use crate::cli::kubernetes::field_managers;
use crate::cli::output::terminal::Progress;
use crate::controller::cluster::snapshot::rolling_update::partitions;
use crate::overview::text::count;
use jiff::{SignedDuration, Timestamp};
use kube::ResourceExt as _;
use productionkafka_api::ProductionKafka;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::planner::out_of_service::replica_order::{Demotion, Replicas};
use productionkafka_decisions::planner::out_of_service::stop::{Stop, StopObstacle};
use productionkafka_decisions::planner::rolling_update::KafkaView;
use productionkafka_decisions::render::labels::BROKER;
use productionkafka_runtime::telemetry::with_causes;
use std::collections::BTreeSet;

#[derive(Debug, clap::Args)]
#[command(after_help = "Exit codes: 0 requested, or with --wait done; 3 refused, or with --wait not done; 1 an error.")]
#[command(mut_arg("name", |name| name.required(true).help("The ProductionKafka resource")))]
pub struct Args {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// The id of the node.
    #[arg(long, value_name = "ID")]
    pub node: i32,
    /// Only show what would happen.
    #[arg(long)]
    dry_run: bool,
    /// Show the progress until it's done. Ending the command doesn't stop the operator.
    #[arg(long, conflicts_with = "dry_run")]
    wait: bool,
    /// How long to wait.
    #[arg(long, default_value = "1h", requires = "wait", value_name = "DURATION")]
    timeout: SignedDuration,
}

#[derive(Debug, clap::Args)]
pub struct StopArgs {
    #[command(flatten)]
    pub common: Args,
    /// Stop it even if partitions become unavailable. The quorum is still protected.
    #[arg(long)]
    force: bool,
}

impl StopArgs {
    pub const fn request(&self) -> Request {
        if self.force {
            Request::ForceStop(self.common.node)
        } else {
            Request::Stop(self.common.node)
        }
    }
}

#[derive(Default)]
struct Preview {
    effects: Vec<String>,
    /// The request isn't sent. If it stayed, it would take effect at some later moment that nobody expects.
    refusals: Vec<String>,
}

pub async fn run(request: Request, args: Args) -> CommandResult {
    let progress = Progress::start("checking the replicas and the quorum");
    let cluster = SelectedCluster::open(&args.cluster).await?;
    let mut preview = match request {
        Request::BringBack(node) => preview_return(&cluster, node).await?,
        Request::Demote(node) => preview_demotion(&cluster, node).await?,
        _ => preview_stop(&cluster, args.node, request == Request::ForceStop(args.node)).await?,
    };
    preview
        .refusals
        .extend(other_invalid_entries(&cluster, args.node).await);
    drop(progress);

    let now = Timestamp::now();
    let patch = request.patch(now);
    let warnings = field_managers::warn_about_reverts(&cluster.resource, &patch);
    let is_refused = !preview.refusals.is_empty();
    let is_sent = !is_refused && !args.dry_run;
    cluster
        .objects::<ProductionKafka>()
        .send_patch(&cluster.key.name, &patch, !is_sent)
        .await?;

    let document = serde_json::json!({
        "requested": is_sent, "patch": patch, "warnings": warnings, "effects": preview.effects, "blockedBy": preview.refusals,
    });
    args.cluster.output.print(&document, || {
        let (outcome, lines) = match (is_refused, is_sent) {
            (true, _) => ("refused", &preview.refusals),
            (false, true) => ("requested", &preview.effects),
            (false, false) => ("not requested (dry run)", &preview.effects),
        };
        format!("{outcome}: {request}\n  {}\n", lines.join("\n  "))
    });

    if args.wait && is_sent {
        return Ok(wait::report(&cluster, request, now, args.timeout.unsigned_abs()).await);
    }
    Ok(exit_code(is_refused))
}

/// The operator rejects the field as a whole, so a request beside such an entry would have no effect.
async fn other_invalid_entries(cluster: &SelectedCluster, node: i32) -> Vec<String> {
    let mut refusals = Vec::new();
    for key in cluster.resource.spec.maintenance.out_of_service.keys() {
        let problem = match key.parse::<i32>().ok().filter(|id| id.to_string() == *key) {
            Some(id) if id == node => None,
            Some(id) => cluster.stateful_set(id).await.err().map(|error| error.to_string()),
            None => Some("it isn't a node id".to_owned()),
        };
        refusals.extend(
            problem
                .map(|problem| format!("first remove the entry {key:?} of spec.maintenance.outOfService: {problem}")),
        );
    }
    refusals
}

async fn preview_return(cluster: &SelectedCluster, node: i32) -> Result<Preview, CommandError> {
    let mut preview = Preview::default();
    let mut entries = cluster.resource.status.iter().flat_map(|status| &status.out_of_service);
    if cluster.out_of_service(node).is_none() && entries.all(|entry| entry.node != node) {
        cluster.stateful_set(node).await?;
        preview
            .effects
            .push("it isn't out of service, so nothing changes".to_owned());
        return Ok(preview);
    }

    if cluster.is_stopped(node) {
        preview.effects.push("Kafka starts".to_owned());
        preview.refusals = open_shells(cluster, node).await?;
    }
    let steps = "a broker gets its partitions back in steps, while it passes the probe and its followers keep up";
    preview.effects.push(steps.to_owned());
    Ok(preview)
}

async fn open_shells(cluster: &SelectedCluster, node: i32) -> Result<Vec<String>, CommandError> {
    let pods = shell::open_beside_volumes(cluster, node).await?;
    let refusal = |pod: &String| format!("the shell in pod {pod} has its volumes: end it, or delete that pod");
    Ok(pods.iter().map(refusal).collect())
}

async fn preview_demotion(cluster: &SelectedCluster, node: i32) -> Result<Preview, CommandError> {
    if !cluster.stateful_set(node).await?.labels().contains_key(BROKER) {
        return Err(CommandError::Failed(format!(
            "node {node} is no broker, so it leads no partitions: use `stop`"
        )));
    }

    let mut preview = Preview::default();
    if cluster.is_stopped(node) {
        preview.effects.push("Kafka starts, and leads no partitions".to_owned());
        preview.refusals = open_shells(cluster, node).await?;
        return Ok(preview);
    }
    match read_kafka(cluster, node).await {
        Ok(kafka) => preview.effects.extend(describe_handover(cluster, node, &kafka)),
        Err(why) => preview.effects.push(format!("what will happen is unknown: {why}")),
    }
    Ok(preview)
}

fn describe_handover(cluster: &SelectedCluster, node: i32, kafka: &KafkaView) -> Vec<String> {
    let mut fit = cluster.ready_nodes();
    fit.retain(|id| cluster.out_of_service(*id).is_none());
    let demotion = Demotion {
        demoted: &BTreeSet::from([node]),
        fit: &fit,
    };

    let partitions: Vec<Replicas<'_>> = kafka.partitions.iter().map(Replicas::from).collect();
    let handed_over = count(demotion.reordering(&partitions).elections.len(), "partition");
    let mut lines = vec![format!(
        "other brokers take over {handed_over}, and no record is copied"
    )];

    let kept = demotion.without_successor(node, &partitions);
    if kept > 0 {
        lines.push(format!(
            "it keeps {}, because no other replica is in sync; `stop --dry-run` says whether a stop is safe",
            count(kept, "partition")
        ));
    }
    lines
}

async fn preview_stop(cluster: &SelectedCluster, node: i32, is_forced: bool) -> Result<Preview, CommandError> {
    let is_broker = cluster.stateful_set(node).await?.labels().contains_key(BROKER);
    let mut preview = Preview::default();
    preview.effects.push("its pod ends, and its volumes stay".to_owned());

    let pod = cluster.pod(node).ok();
    let is_stopped = pod.is_none() && cluster.is_stopped(node);
    if is_stopped || pod.as_ref().is_some_and(KafkaPod::cannot_run) {
        preview
            .effects
            .push("Kafka doesn't run there, so clients notice nothing".to_owned());
        return Ok(preview);
    }

    let kafka = match read_kafka(cluster, node).await {
        Ok(kafka) => kafka,
        Err(why) => {
            preview
                .refusals
                .push(format!("it's unknown whether Kafka can spare it: {why}"));
            return Ok(preview);
        }
    };
    let ready = &cluster.ready_nodes();
    let stop = |is_forced| Stop {
        node,
        is_forced,
        ready,
        kafka: &kafka,
    };

    let check = stop(false).check();
    preview.refusals = refusals(&stop(is_forced).check().obstacles, is_broker);
    if is_forced {
        preview.effects.extend(check.obstacles.iter().map(ToString::to_string));
    }

    if is_broker {
        let led = kafka
            .partitions
            .iter()
            .filter(|partition| partition.leader == Some(node));
        preview.effects.push(format!(
            "it leads {}, and hands over those that it can",
            count(led.count(), "partition")
        ));
    }
    if kafka.quorum.leader == Some(node) {
        preview
            .effects
            .push("another controller becomes the active one".to_owned());
    }
    if !check.taken_over.is_empty() {
        preview.effects.push(format!(
            "its followers have missed it, but have every record that was acknowledged with acks=all; later records with \
             acks=1 are lost: {}",
            check.taken_over
        ));
    }
    Ok(preview)
}

/// The obstacles, and then what is safe.
fn refusals(obstacles: &[StopObstacle], is_broker: bool) -> Vec<String> {
    let advice = match obstacles.first() {
        None => return Vec::new(),
        Some(StopObstacle::NoMajority { .. }) => "Bring back, repair or add other controllers first.",
        Some(StopObstacle::NoSpareReplica(_)) => {
            "Add replicas first, or accept the outage with --force. If the node hangs, use `restart --node`."
        }
        Some(_) => "Repair the other brokers or the way to them first, or accept the outage with --force.",
    };
    let demotion = if is_broker { " `demote` is always safe." } else { "" };

    let lines = obstacles.iter().map(ToString::to_string);
    lines.chain([format!("{advice}{demotion}")]).collect()
}

async fn read_kafka(cluster: &SelectedCluster, suspect: i32) -> Result<KafkaView, String> {
    let client = cluster.kafka_avoiding(Some(suspect)).await;
    let client = client.map_err(|error| with_causes(&error))?;

    let mut problem = None;
    let view = partitions::observe(&client, Timestamp::now(), &mut problem).await;
    let complete = view.filter(|view| view.complete);
    complete.ok_or_else(|| problem.unwrap_or_else(|| "Kafka hasn't described every topic".to_owned()))
}
