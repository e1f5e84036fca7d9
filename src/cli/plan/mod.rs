//! `plan`: shows what would happen if a resource were applied. Reads the file and the state of Kubernetes and Kafka,
//! and prints what the operator's own functions decide. It must not change anything: its client sends only GET
//! requests.

mod changed_defaults;
mod changes;
mod kept_fields;
pub(crate) mod lasting_edits;
mod operator_settings;
mod problems;
pub(crate) mod report;
mod spec_changes;
mod summary;
mod topics_and_users;

use super::flags::KubeFlags;
use super::kubernetes::port_forward::PortForward;
use super::manifests::files::Files;
use super::manifests::{Manifests, resource_file};
use super::output;
use super::validate::Validation;
use super::validate::api_server::ApiServer;
use super::validate::resources::set_default_namespace;
use crate::controller::connections::Connections;
use crate::controller::dry_run::{self, Preview, Verdict};
use crate::controller::watch::cache::WatchCache;
use crate::controller::{Context, Environment, Settings};
use crate::k8s::access::Kubernetes;
use crate::k8s::apply::applied_cache::AppliedCache;
use crate::k8s::client::{self, ClientError};
use kube::runtime::events::{Recorder, Reporter};
use operator_settings::OperatorFlags;
use productionkafka_api::ProductionKafka;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::render::DEFAULT_OPERATOR_IMAGE;
use productionkafka_decisions::render::labels::MANAGER;
use productionkafka_runtime::lease::Fence;
use productionkafka_runtime::metrics::Metrics;
use report::Detail;
use serde_json::Value;
use std::collections::BTreeSet;
use std::process::ExitCode;
use std::sync::Arc;
use summary::{ClusterPlan, Summary};

const DEFAULT_DOMAIN: &str = "cluster.local";

const AFTER_HELP: &str = "\
Exit codes: 0 nothing would change; 2 something would; 3 something would but is blocked, or the resource is invalid; \
1 an error.

The command first checks the input as `validate` does. It connects to Kafka with the operator's certificate, through a \
port-forward or directly. If that isn't possible, it uses the status instead and says so.";

/// Arguments of `plan`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub struct Args {
    #[command(flatten)]
    files: Files,
    #[command(flatten)]
    kube: KubeFlags,
    /// For people, or for programs.
    #[arg(short, long, default_value = "text")]
    output: Output,
    /// Also list the objects that change.
    #[arg(short, long)]
    verbose: bool,
    /// Image of the operator that is meant; without it the one whose image the cluster's pods have.
    #[arg(long, env = "OPERATOR_IMAGE")]
    operator_image: Option<String>,
    /// DNS domain of the Kubernetes cluster.
    #[arg(long, env = "CLUSTER_DOMAIN", default_value = DEFAULT_DOMAIN, value_parser = super::manifests::offline::domain)]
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
    #[error("the input has no ProductionKafka, KafkaTopic or KafkaUser: {0}")]
    Empty(String),
}

pub async fn run(args: Args) -> ExitCode {
    match Box::pin(plan_manifests(&args)).await {
        Ok(summary) => {
            match args.output {
                Output::Text => output::print(summary.text(if args.verbose { Detail::Full } else { Detail::Brief })),
                Output::Json => output::json(&summary.json()),
            }
            ExitCode::from(report::code(summary.verdict()))
        }
        Err(error) => output::exit(Err(error)),
    }
}

/// The resources for which there can be a plan.
#[derive(Default)]
struct Input {
    clusters: Vec<ProductionKafka>,
    topics_and_users: Vec<Value>,
    skipped_kinds: BTreeSet<String>,
}

async fn plan_manifests(args: &Args) -> Result<Summary, PlanError> {
    let mut manifests = Manifests::read(&args.files)?;
    let client = args.kube.client().await?;
    let read_only = client::read_only(client.clone());
    let mut api_server = ApiServer::new();

    let mut documents: Vec<&mut Value> = manifests
        .resources
        .iter_mut()
        .map(|found| &mut found.resource)
        .collect();
    kept_fields::add(&read_only, &mut documents).await;
    let validation = Validation::of(&manifests, &mut api_server, client.default_namespace());
    let input = sort_by_kind(args, &client, &api_server, &manifests, &validation)?;

    let mut summary = Summary {
        problems: problems::before_plan(&manifests, &validation),
        skipped_kinds: input.skipped_kinds,
        ..Summary::default()
    };
    if input.clusters.is_empty() && input.topics_and_users.is_empty() && summary.verdict() != Verdict::Held {
        summary.problems.iter().for_each(output::note);
        let kinds = Vec::from_iter(summary.skipped_kinds);
        return Err(PlanError::Empty(resource_file::describe_contents(&kinds)));
    }

    for cluster in &input.clusters {
        let key = ClusterKey::of(cluster);
        let operator = OperatorFlags::find(&client, &key.namespace).await;
        let preview = preview_cluster(args, &client, cluster, &operator).await?;

        let version = operator.ok().and_then(|operator| operator.version);
        if preview.exists && version.as_deref().is_some_and(changed_defaults::has_former_defaults) {
            let lines = Box::pin(changed_defaults::of(&read_only, cluster)).await.into_iter();
            let named = lines.map(|line| format!("{}/{}: {line}", key.namespace, key.name));
            summary.changed_defaults.extend(named);
        }

        summary.clusters.push(ClusterPlan {
            preview,
            spec_changes: spec_changes::of(&read_only, cluster)
                .await
                .map_err(|error| PlanError::Pass(error.chain()))?,
        });
    }
    if !input.topics_and_users.is_empty() {
        match topics_and_users::compare(&read_only, &mut api_server, input.topics_and_users, input.clusters).await {
            Ok(comparison) => summary.others = Some(comparison),
            // An account that was made for the plans of clusters still gets those.
            Err(error) if error.is_rejection() && !summary.clusters.is_empty() => {
                output::note(format_args!("warning: {}", error.chain()));
                summary
                    .skipped_kinds
                    .extend(["KafkaTopic", "KafkaUser"].map(str::to_owned));
            }
            Err(error) => return Err(PlanError::Pass(error.chain())),
        }
    }

    problems::add_those_of_plan(&mut summary, &validation);
    Ok(summary)
}

/// Leaves out the clusters that the API server would reject.
fn sort_by_kind(
    args: &Args,
    client: &kube::Client,
    api_server: &ApiServer,
    manifests: &Manifests,
    validation: &Validation,
) -> Result<Input, PlanError> {
    let namespace = client.default_namespace();
    let resources = manifests.resources.iter().map(|manifest| &manifest.resource);
    let (own, foreign): (Vec<&Value>, Vec<&Value>) = resources.partition(|resource| api_server.is_own(resource));

    let mut input = Input::default();
    let foreign_kinds = foreign.into_iter().filter_map(resource_file::kind_of);
    input.skipped_kinds.extend(foreign_kinds.map(str::to_owned));

    for (id, resource) in own.into_iter().enumerate() {
        let mut document = resource.clone();
        match resource_file::kind_of(resource) {
            Some("ProductionKafka") if validation.is_rejected_by_api_server(id) => {}
            Some("ProductionKafka") => {
                let cluster = resource_file::cluster(document, args.kube.namespace.as_deref(), namespace)?;
                input.clusters.push(cluster);
            }
            Some("KafkaTopic" | "KafkaUser") => {
                set_default_namespace(&mut document, namespace);
                input.topics_and_users.push(document);
            }
            kind => input.skipped_kinds.extend(kind.map(str::to_owned)),
        }
    }
    Ok(input)
}

async fn preview_cluster(
    args: &Args,
    client: &kube::Client,
    resource: &ProductionKafka,
    found: &Result<OperatorFlags, String>,
) -> Result<Preview, PlanError> {
    let key = ClusterKey::of(resource);
    let defaults = OperatorFlags::chart_defaults();
    let flags = found.as_ref().unwrap_or(&defaults);

    let cluster_domain = match flags.cluster_domain() {
        Some(domain) if args.cluster_domain == DEFAULT_DOMAIN => domain,
        _ => &args.cluster_domain,
    };
    let settings = Settings {
        operator_image: DEFAULT_OPERATOR_IMAGE.to_owned(),
        operator_namespace: None,
        lease: None,
        metrics_from: flags.metrics_from.clone(),
        cluster_domain: cluster_domain.to_owned(),
        may_delete_volumes: args.delete_volumes || flags.has("--delete-volumes"),
        protects: args.deletion_protection || flags.has("--deletion-protection"),
        allows_exceptions: args.allow_security_exceptions || flags.has("--allow-security-exceptions"),
    };
    let tunnel = PortForward::new(client, &key);
    let context = context(client.clone(), settings, Arc::new(tunnel), Environment::real());

    let drafted = Box::pin(dry_run::draft(&context, resource, args.operator_image.as_deref())).await;
    let mut plan = drafted.map_err(|error| PlanError::Pass(error.chain()))?;
    if let Err(why) = found {
        plan.notes.push(format!(
            "the operator's settings, so the chart's defaults are assumed; if it has --delete-volumes or \
             --allow-security-exceptions, pass them here: {why}"
        ));
    }
    Ok(plan)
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
