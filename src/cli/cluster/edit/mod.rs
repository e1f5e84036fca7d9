//! `restart`, `pause`, `resume`, `hibernate`, `wake`, `rebalance` and `renew`. Each sends the edit that a user could
//! write by hand, and prints what the planner makes of it. The operator does the work.

mod holds;
pub mod out_of_service;
pub mod request;
mod wait;

use super::selected::{ClusterArgs, SelectedCluster};
use crate::cli::error::{CommandError, CommandResult, exit_code};
use crate::cli::kubernetes::field_managers;
use crate::cli::kubernetes::port_forward::PortForward;
use crate::cli::manifests::offline;
use crate::cli::output::terminal::Progress;
use crate::cli::plan;
use crate::controller::dry_run::{self, Preview};
use crate::controller::{Environment, Settings};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Pod;
use productionkafka_api::ProductionKafka;
use productionkafka_decisions::render::DEFAULT_OPERATOR_IMAGE;
use request::Request;
use std::sync::Arc;

const EXIT_CODES: &str =
    "Exit codes: 0 requested, or with --wait done; 3 requested but blocked, or with --wait not done; 1 an error.";

#[derive(Debug, clap::Args)]
#[command(after_help = EXIT_CODES)]
// These commands act without a question. Somebody who types `hibernate` to see its usage must not stop a cluster.
#[command(mut_arg("name", |name| name.required(true).help("The ProductionKafka resource")))]
pub struct EditArgs {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// Only show what would happen.
    #[arg(long)]
    dry_run: bool,
    /// Show the progress until it's done. Ending the command doesn't stop the operator.
    #[arg(long, conflicts_with = "dry_run")]
    wait: bool,
    /// How long to wait.
    #[arg(long, default_value = "1h", requires = "wait", value_name = "DURATION")]
    timeout: SignedDuration,
    /// DNS domain of the Kubernetes cluster.
    #[arg(long, env = "CLUSTER_DOMAIN", default_value = "cluster.local", value_parser = offline::domain)]
    cluster_domain: String,
}

#[derive(Debug, clap::Args)]
pub struct RestartArgs {
    /// Restart only this node.
    #[arg(long, value_name = "ID")]
    pub node: Option<i32>,
    /// Restart it even if partitions become unavailable. The quorum is still protected.
    #[arg(long, requires = "node")]
    pub force: bool,
    #[command(flatten)]
    pub edit: EditArgs,
}

impl RestartArgs {
    pub fn request(&self) -> Request {
        match self.node {
            Some(node) if self.force => Request::ForceRestart(node),
            Some(node) => Request::RestartNode(node),
            None => Request::Restart,
        }
    }
}

#[derive(Debug, clap::Args)]
pub struct RebalanceArgs {
    /// Withdraw the request, and cancel the moves that it has begun.
    #[arg(long)]
    pub cancel: bool,
    #[command(flatten)]
    pub edit: EditArgs,
}

pub async fn run(request: Request, args: EditArgs) -> CommandResult {
    let cluster = SelectedCluster::open(&args.cluster).await?;
    let format = args.cluster.output;
    let now = Timestamp::from_second(Timestamp::now().as_second()).unwrap_or_default();

    let warnings = match request.node() {
        Some(_) => Vec::new(),
        None => field_managers::warn_about_reverts(&cluster.resource, &request.patch(now)),
    };

    // A pause must not wait for the plan. Other requests are sent afterwards, or the plan would miss the operator's
    // first step.
    let is_urgent = request == Request::Pause && !args.dry_run;
    let edited = send_patch(&cluster, request, now, !is_urgent).await?;
    let preview = Box::pin(preview_edit(&cluster, &edited, request, &args)).await;
    if !args.dry_run && !is_urgent {
        send_patch(&cluster, request, now, false).await?;
    }

    let document = serde_json::json!({
        "requested": !args.dry_run, "patch": request.patch(now), "warnings": warnings,
        "plan": preview.as_ref().ok().map(plan::report::Document::of), "planError": preview.as_ref().err(),
    });
    format.print(&document, || {
        let plan = match &preview {
            Ok(preview)
                if preview.verdict() == dry_run::Verdict::Nothing
                    && preview.holds.is_empty()
                    && preview.loads.is_empty()
                    && preview.notes.is_empty() =>
            {
                String::new()
            }
            Ok(preview) => plan::report::text(preview),
            Err(why) => format!("what will happen is unknown: {why}\n"),
        };
        format!(
            "{}: {request}\n{plan}",
            if args.dry_run {
                "not requested (dry run)"
            } else {
                "requested"
            }
        )
    });

    if args.wait {
        return Ok(wait::report(&cluster, request, now, args.timeout.unsigned_abs()).await);
    }

    let is_blocked = |plan: Preview| !plan.findings.is_empty() || (request != Request::Pause && !plan.holds.is_empty());
    Ok(exit_code(preview.is_ok_and(is_blocked)))
}

/// Returns the resource with the edit.
async fn send_patch(
    cluster: &SelectedCluster,
    request: Request,
    now: Timestamp,
    dry_run: bool,
) -> Result<ProductionKafka, CommandError> {
    let patch = request.patch(now);
    let Some(node) = request.node() else {
        return cluster.objects().send_patch(&cluster.key.name, &patch, dry_run).await;
    };

    let pod = cluster.pod(node)?.name;
    cluster.objects::<Pod>().send_patch(&pod, &patch, dry_run).await?;
    Ok(cluster.resource.clone())
}

async fn preview_edit(
    cluster: &SelectedCluster,
    edited: &ProductionKafka,
    request: Request,
    args: &EditArgs,
) -> Result<Preview, String> {
    let _progress = Progress::start("planning");
    // These edits change nothing that depends on the last three settings.
    let settings = Settings {
        operator_image: DEFAULT_OPERATOR_IMAGE.to_owned(),
        operator_namespace: None,
        lease: None,
        metrics_from: Vec::new(),
        cluster_domain: args.cluster_domain.clone(),
        may_delete_volumes: true,
        protects: true,
        allows_exceptions: true,
    };
    let tunnel = Arc::new(PortForward::new(&cluster.clients.watches, &cluster.key));
    let context = plan::context(cluster.clients.calls.clone(), settings, tunnel, Environment::real());

    let restart = request.node().map(|node| dry_run::RestartRequest {
        node,
        is_forced: request == Request::ForceRestart(node),
    });
    let mut preview = Box::pin(dry_run::draft_with_request(&context, edited, None, restart))
        .await
        .map_err(|error| error.chain())?;

    if let Some(node) = request.node() {
        holds::keep_those_before(node, &mut preview);
    }
    Ok(preview)
}
