//! `plan`: shows what would happen if a resource were applied. Reads the file and the state of Kubernetes and Kafka,
//! and prints what the operator's own functions decide. It must not change anything: its client sends only GET
//! requests.

pub(crate) mod report;

use super::files::Files;
use super::flags::KubeFlags;
use super::port_forward::PortForward;
use super::{output, resource_file};
use crate::api::ProductionKafka;
use crate::controller::connections::Connections;
use crate::controller::dry_run::{self, Preview, Verdict};
use crate::controller::watch::cache::WatchCache;
use crate::controller::{Context, Environment, Settings};
use crate::k8s::access::Kubernetes;
use crate::k8s::applied_cache::AppliedCache;
use crate::k8s::client::{self, ClientError};
use crate::model::names::ClusterKey;
use crate::render::DEFAULT_OPERATOR_IMAGE;
use crate::render::labels::MANAGER;
use crate::runtime::lease::Fence;
use crate::runtime::metrics::Metrics;
use crate::runtime::telemetry;
use kube::runtime::events::{Recorder, Reporter};
use std::process::ExitCode;
use std::sync::Arc;

const AFTER_HELP: &str = "\
Exit codes: 0 nothing would change; 2 something would; 3 something would but is blocked, or the resource is invalid; \
1 an error.

The command connects to Kafka with the operator's certificate, through a port-forward or directly. If that isn't \
possible, it
uses the status instead and says so. It doesn't repeat the checks of the API server: use \
`kubectl apply --dry-run=server`.";

/// Arguments of `plan`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub struct Args {
    #[command(flatten)]
    files: Files,
    #[command(flatten)]
    kube: KubeFlags,
    /// For people, or for programs.
    #[arg(short, long, default_value = "text")]
    output: Output,
    /// Image of the operator that is meant; without it the one whose image the cluster's pods have.
    #[arg(long, env = "OPERATOR_IMAGE")]
    operator_image: Option<String>,
    /// DNS domain of the Kubernetes cluster.
    #[arg(long, env = "CLUSTER_DOMAIN", default_value = "cluster.local", value_parser = super::offline::domain)]
    cluster_domain: String,
    /// The operator was given the right to delete volumes.
    #[arg(long, env = "DELETE_VOLUMES")]
    delete_volumes: bool,
    /// The API server refuses to delete clusters that ask for protection.
    #[arg(long, env = "DELETION_PROTECTION")]
    deletion_protection: bool,
    /// The operator accepts security exceptions.
    #[arg(long, env = "ALLOW_SECURITY_EXCEPTIONS")]
    allow_security_exceptions: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Output {
    Text,
    Json,
}

#[derive(Debug, thiserror::Error)]
enum PlanError {
    #[error(transparent)]
    File(#[from] resource_file::FileError),
    #[error(transparent)]
    Client(#[from] ClientError),
    #[error("plan: {0}")]
    Pass(String),
    #[error("write the plan as JSON")]
    Json(#[source] serde_json::Error),
}

pub async fn run(args: Args) -> ExitCode {
    match report_of(&args).await {
        Ok((text, verdict)) => {
            output::print(text);
            ExitCode::from(report::code(verdict))
        }
        Err(error) => {
            telemetry::print_error(&error);
            ExitCode::FAILURE
        }
    }
}

async fn report_of(args: &Args) -> Result<(String, Verdict), PlanError> {
    let document = resource_file::single_cluster(args.files.documents()?)?;
    let client = args.kube.client().await?;
    let resource = resource_file::cluster(document, args.kube.namespace.as_deref(), client.default_namespace())?;

    let settings = Settings {
        operator_image: DEFAULT_OPERATOR_IMAGE.to_owned(),
        operator_namespace: None,
        cluster_domain: args.cluster_domain.clone(),
        may_delete_volumes: args.delete_volumes,
        protects: args.deletion_protection,
        allows_exceptions: args.allow_security_exceptions,
    };
    let tunnel = PortForward::new(&client, &ClusterKey::of(&resource));
    let context = context(client, settings, Arc::new(tunnel), Environment::real());
    let plan = draft(&context, &resource, args.operator_image.as_deref()).await?;

    let text = match args.output {
        Output::Text => report::text(&plan),
        Output::Json => json(&plan)?,
    };
    Ok((text, plan.verdict()))
}

async fn draft(context: &Context, resource: &ProductionKafka, image: Option<&str>) -> Result<Preview, PlanError> {
    let drafted = Box::pin(dry_run::draft(context, resource, image)).await;
    drafted.map_err(|error| PlanError::Pass(error.chain()))
}

fn json(plan: &Preview) -> Result<String, PlanError> {
    let text = serde_json::to_string_pretty(&report::Document::of(plan)).map_err(PlanError::Json)?;
    Ok(format!("{text}\n"))
}

/// The context of a process that never writes.
pub(crate) fn context(
    client: kube::Client,
    settings: Settings,
    connections: Arc<dyn Connections>,
    environment: Environment,
) -> Context {
    let client = client::read_only(client);
    let reporter = Reporter {
        controller: MANAGER.into(),
        instance: None,
    };
    let stores = Arc::new(WatchCache::default());

    Context {
        settings,
        connections,
        recorder: Recorder::new(client.clone(), reporter),
        environment,
        kubernetes: Kubernetes {
            client,
            objects: Arc::clone(&stores.objects),
            applied: AppliedCache::default(),
            metrics: Metrics::new(env!("CARGO_PKG_VERSION")),
            fence: Some(Fence::never()),
        },
        stores,
    }
}
