//! `run`: the operator. Starts the watches, waits for leadership, then reconciles. Exits if it loses the lease.

use crate::controller::cluster::traffic_server;
use crate::controller::connections::Network;
use crate::controller::gauges::scrape;
use crate::controller::probe;
use crate::controller::queue::work_queue::{self, WorkQueue};
use crate::controller::reconcilers::Reconcilers;
use crate::controller::watch::cache::WatchCache;
use crate::controller::watch::fencing_poll;
use crate::controller::{Context, Environment, Settings, start};
use crate::k8s::access::Kubernetes;
use crate::k8s::apply::applied_cache::AppliedCache;
use crate::k8s::client::{self, ClientError, Clients};
use crate::k8s::definitions;
use crate::k8s::limits::MemoryLimit;
use crate::overview::runbook::Manual;
use crate::overview::server::{Access, PageServer};
use crate::overview::snapshot::Overview;
use k8s_openapi::api::coordination::v1::Lease;
use kube::runtime::events::{Recorder, Reporter};
use productionkafka_api::NetworkPeer;
use productionkafka_api::Quantity;
use productionkafka_decisions::model::quantities;
use productionkafka_decisions::model::time::timing::Timing;
use productionkafka_decisions::planner::teams::report::LeaseName;
use productionkafka_decisions::render::DEFAULT_OPERATOR_IMAGE;
use productionkafka_decisions::render::labels::MANAGER;
use productionkafka_runtime::lease::config::{LeaseConfig, LeaseError};
use productionkafka_runtime::lease::{LeaderElection, Leadership, Outcome};
use productionkafka_runtime::memory_limit;
use productionkafka_runtime::metrics::Metrics;
use productionkafka_runtime::server::{AdminServer, Health, Heartbeat, ServerError};
use productionkafka_runtime::telemetry::{self, LogFormat, TelemetryError, print_error};
use productionkafka_runtime::version::VERSION;
use std::net::SocketAddr;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;
use tokio_util::sync::CancellationToken;

const CRD_CHECK_INTERVAL: Duration = Duration::from_secs(10);

/// Arguments of `run`; each can be given by its environment variable.
#[derive(Debug, clap::Args)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct Args {
    /// Namespaces to watch, separated by commas; none: all.
    #[arg(long, env = "WATCH_NAMESPACES", value_delimiter = ',')]
    watch_namespaces: Vec<String>,
    /// Namespace of the operator itself, where its Lease is and from where Kafka's network policies let it in. Without it the Lease
    /// is in `default`, and operators of every namespace are let in.
    #[arg(long, env = "POD_NAMESPACE")]
    operator_namespace: Option<String>,
    /// Who may read the metrics of all clusters, as a JSON list of NetworkPolicy peers. Default: the namespace `monitoring`.
    #[arg(long, env = "METRICS_FROM", value_parser = peers)]
    metrics_from: Option<Peers>,
    /// Name of the Lease. Operators with the same Lease are replicas of each other: one works, and the others wait.
    #[arg(long, env = "LEASE", default_value = MANAGER)]
    lease: String,
    /// Name of this process in the Lease: the pod's.
    #[arg(long, env = "POD_NAME", default_value = "productionkafka-local")]
    identity: String,
    /// Image of this operator, which init containers and ACL Jobs run.
    #[arg(long, env = "OPERATOR_IMAGE", default_value = DEFAULT_OPERATOR_IMAGE)]
    image: String,
    /// DNS domain of the Kubernetes cluster.
    #[arg(long, env = "CLUSTER_DOMAIN", default_value = "cluster.local", value_parser = super::manifests::offline::domain)]
    cluster_domain: String,
    /// Delete volumes that no Kafka node uses any more, for resources that ask for it.
    #[arg(long, env = "DELETE_VOLUMES")]
    delete_volumes: bool,
    /// The API server refuses to delete clusters that ask for protection (an admission policy of the chart).
    #[arg(long, env = "DELETION_PROTECTION")]
    deletion_protection: bool,
    /// Accept listeners without TLS or login, and topics that are created by writing.
    #[arg(long, env = "ALLOW_SECURITY_EXCEPTIONS")]
    allow_security_exceptions: bool,
    /// ServiceAccount in whose annotation an admission policy of the chart reads who leads; none: there's no such policy.
    #[arg(long, env = "LEADER_ANNOUNCEMENT")]
    leader_announcement: Option<String>,
    /// Memory that the operator may use, such as `1Gi`. Default: the limit of its container, or 256Mi without one.
    #[arg(long, env = "MEMORY_LIMIT", value_parser = bytes)]
    memory_limit: Option<usize>,
    #[arg(long, env = "LOG_FORMAT", default_value = "text")]
    log_format: LogFormat,
    /// What is logged, for example `info` or `productionkafka=debug`.
    #[arg(long, env = "LOG", default_value = "info")]
    log: String,
    /// Where health and metrics are served. `[::]` stands for all IPv6 and IPv4 addresses.
    #[arg(long, env = "HTTP_ADDRESS", default_value = "[::]:8080")]
    http_address: SocketAddr,
    /// Where the read-only status page is served, without authentication. By default, nowhere.
    #[arg(long, env = "STATUS_PAGE_ADDRESS")]
    status_page_address: Option<SocketAddr>,
    #[command(flatten)]
    manual: Manual,
    /// Lead only while holding the Lease. Off is for one process alone.
    #[arg(long, env = "LEADER_ELECT", default_value_t = true, action = clap::ArgAction::Set)]
    leader_elect: bool,
    /// For end-to-end tests only: the operator waits less after a crash, and reads the brokers more often.
    #[arg(long, hide = true)]
    short_timers: bool,
}

/// One value for clap, which would take a `Vec` as a repeated flag.
#[derive(Clone, Debug)]
struct Peers(Vec<NetworkPeer>);

fn peers(text: &str) -> Result<Peers, serde_json::Error> {
    serde_json::from_str(text).map(Peers)
}

fn bytes(text: &str) -> Result<usize, &'static str> {
    let bytes = quantities::bytes(&Quantity(text.to_owned())).filter(|bytes| *bytes >= 32 * quantities::MIB);
    bytes
        .and_then(|bytes| bytes.try_into().ok())
        .ok_or("write a size of at least 32Mi, such as 512Mi or 1Gi")
}

#[derive(Debug, thiserror::Error)]
enum RunError {
    #[error(transparent)]
    Telemetry(#[from] TelemetryError),
    #[error("listen for signals")]
    Signals(#[source] std::io::Error),
    #[error(transparent)]
    Server(#[from] ServerError),
    #[error(transparent)]
    Client(#[from] ClientError),
    #[error(transparent)]
    Lease(#[from] LeaseError),
    #[error("LEADER_ANNOUNCEMENT needs leader election: remove it, or remove LEADER_ELECT=false")]
    Unannounced,
    #[error("the lease was lost: another process may be the leader now, so this one exits")]
    Lost,
}

/// Runs the operator until the process is told to stop.
pub async fn run(args: Args) -> ExitCode {
    match run_operator(args).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            print_error(&error);
            ExitCode::FAILURE
        }
    }
}

async fn run_operator(args: Args) -> Result<(), RunError> {
    if args.leader_announcement.is_some() && !args.leader_elect {
        return Err(RunError::Unannounced);
    }

    telemetry::install(args.log_format, &args.log)?;
    // Kubernetes and Kafka connections share one TLS provider. Fails if it's already installed, which is harmless.
    let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
    let shutdown = productionkafka_runtime::shutdown::on_signals().map_err(RunError::Signals)?;

    let health = Health::default();
    let metrics = Metrics::new(VERSION.as_str());
    let server = AdminServer::bind(args.http_address).await?;
    let heartbeat = health.heartbeat("queue", Duration::from_mins(5));
    let synced = health.readiness_gate("watches");
    let serving = tokio::spawn(server.serve(health, metrics.clone(), shutdown.clone()));

    let clients = client::connect().await?;
    tokio::select! {
        () = wait_for_crds(&clients.calls, &heartbeat) => {}
        () = shutdown.cancelled() => return Ok(()),
    }

    let memory = MemoryLimit(args.memory_limit.or_else(memory_limit::read));
    let stores = Arc::new(WatchCache::new(memory));
    let triggers = WorkQueue::default();
    let namespaces: Vec<String> = args
        .watch_namespaces
        .iter()
        .filter(|name| !name.is_empty())
        .cloned()
        .collect();
    start(&clients.watches, &namespaces, &stores, &triggers);
    let watched = Arc::clone(&stores);
    metrics.export(move || scrape::of_watches(&watched));

    tokio::select! {
        () = stores.wait_ready() => synced.set(true),
        () = shutdown.cancelled() => return Ok(()),
    }
    tracing::info!(version = VERSION.as_str(), "watches are complete");

    start_status_page(&args, &stores, &shutdown).await?;

    let leadership = match acquire_leadership(&args, &clients, &shutdown, heartbeat.clone()).await {
        Err(LeaseError::ShuttingDown) => return Ok(()),
        outcome => outcome?,
    };
    metrics.set_leader(true);
    tracing::info!("leading");

    let fence = leadership.as_ref().map(Leadership::fence);
    let reconcilers = Arc::new(Reconcilers::new(reconciler_context(
        &args,
        &clients,
        stores,
        metrics.clone(),
        fence,
    )));
    tokio::spawn(traffic_server::serve(
        Arc::clone(&reconcilers.clusters),
        shutdown.clone(),
    ));
    let polling = tokio::spawn(fencing_poll::run(
        Arc::clone(&reconcilers),
        triggers.clone(),
        shutdown.clone(),
    ));
    let probing = probe::supervisor::start(Arc::clone(&reconcilers), triggers.clone(), shutdown.clone());
    let working = tokio::spawn(work_queue::run(
        reconcilers,
        triggers,
        shutdown.clone(),
        heartbeat.clone(),
    ));

    let drained = async {
        let _ = working.await;
    };
    let outcome = if let Some(leadership) = leadership {
        leadership.hold(drained).await
    } else {
        drained.await;
        Outcome::Released
    };

    polling.abort();
    if let (Outcome::Lost, Some(lease)) = (outcome, args.lease_name()) {
        metrics.set_leader(false);
        let keep_alive_task = keep_alive(heartbeat);
        shutdown
            .run_until_cancelled(wait_for_api_server(&clients.calls, &lease))
            .await;
        keep_alive_task.abort();
    }
    probing.abort();
    serving.abort();
    match outcome {
        Outcome::Released => Ok(()),
        Outcome::Lost => Err(RunError::Lost),
    }
}

async fn start_status_page(
    args: &Args,
    stores: &Arc<WatchCache>,
    shutdown: &CancellationToken,
) -> Result<(), RunError> {
    let Some(address) = args.status_page_address else {
        return Ok(());
    };

    let stores = Arc::clone(stores);
    let overview =
        Box::new(move || Overview::with_pods(&stores.observed(), stores.pod_summaries(), jiff::Timestamp::now()));
    let page = PageServer {
        overview,
        access: Access::Open,
        manual: args.manual.clone(),
    };
    let server = AdminServer::bind(address).await?;
    tokio::spawn(server.serve_routes(page.routes(), shutdown.clone()));
    Ok(())
}

/// A new process couldn't find the clusters without the API server, so this one stays, and its probes go on.
async fn wait_for_api_server(client: &kube::Client, lease: &LeaseName) {
    const INTERVAL: Duration = Duration::from_secs(2);
    const TIMEOUT: Duration = Duration::from_secs(5);

    let leases = kube::Api::<Lease>::namespaced(client.clone(), &lease.namespace);
    for attempt in 0_u32.. {
        match tokio::time::timeout(TIMEOUT, leases.get(&lease.name)).await {
            Ok(Ok(_)) => return,
            Ok(Err(kube::Error::Api(status))) if status.code < 500 => return,
            _ if attempt == 0 => tracing::warn!("the API server doesn't answer; until it does, only the probes go on"),
            _ => {}
        }
        tokio::time::sleep(INTERVAL).await;
    }
}

/// Waits while the CRDs are older than this version. Meanwhile the pod isn't ready, so the former version keeps running.
async fn wait_for_crds(client: &kube::Client, heartbeat: &Heartbeat) {
    let wanted = super::crd::all();
    let mut missing = Vec::new();

    loop {
        // After a failed read, the last answer still counts.
        match definitions::missing_fields(client, &wanted).await {
            Ok(fields) => missing = fields,
            Err(error) => tracing::warn!(error = %error.chain(), "can't check whether the CRDs are current"),
        }
        let fields = match missing.as_slice() {
            [] => return,
            [only] => only.clone(),
            [first, second] => format!("{first} and {second}"),
            [first, others @ ..] => format!("{first} and {} more fields", others.len()),
        };

        tracing::error!(
            "the CRDs are older than operator {}, so it waits: they lack {fields}; upgrade the chart \
             productionkafka-crds (docs/upgrade-the-operator.md)",
            VERSION.as_str()
        );
        heartbeat.beat();
        tokio::time::sleep(CRD_CHECK_INTERVAL).await;
    }
}

/// Waits until this process leads. Returns `None` if leader election is off.
async fn acquire_leadership(
    args: &Args,
    clients: &Clients,
    shutdown: &CancellationToken,
    heartbeat: Heartbeat,
) -> Result<Option<Leadership>, LeaseError> {
    let Some(lease) = args.lease_name() else {
        return Ok(None);
    };

    let config = LeaseConfig {
        announced_in: args.leader_announcement.clone(),
        ..LeaseConfig::new(&lease.namespace, &lease.name, &args.identity)
    };

    let keep_alive_task = keep_alive(heartbeat);
    let election = LeaderElection::new(clients.calls.clone(), config)?;
    let acquired = election.acquire(shutdown).await;
    keep_alive_task.abort();
    acquired.map(Some)
}

impl Args {
    fn lease_name(&self) -> Option<LeaseName> {
        self.leader_elect.then(|| LeaseName {
            namespace: self.operator_namespace.as_deref().unwrap_or("default").to_owned(),
            name: self.lease.clone(),
        })
    }
}

/// Keeps a standby process alive: it has no work queue yet that could report progress.
fn keep_alive(heartbeat: Heartbeat) -> tokio::task::JoinHandle<()> {
    tokio::spawn(async move {
        loop {
            heartbeat.beat();
            tokio::time::sleep(Duration::from_secs(10)).await;
        }
    })
}

fn reconciler_context(
    args: &Args,
    clients: &Clients,
    stores: Arc<WatchCache>,
    metrics: Metrics,
    fence: Option<productionkafka_runtime::lease::Fence>,
) -> Context {
    let reporter = Reporter {
        controller: MANAGER.into(),
        instance: Some(args.identity.clone()),
    };
    let kubernetes = Kubernetes {
        client: clients.calls.clone(),
        objects: Arc::clone(&stores.objects),
        applied: AppliedCache::default(),
        metrics: metrics.clone(),
        fence,
    };

    Context {
        kubernetes,
        settings: Settings {
            operator_image: args.image.clone(),
            operator_namespace: args.operator_namespace.clone().filter(|name| !name.is_empty()),
            lease: args.lease_name(),
            metrics_from: args.metrics_from.clone().map_or_default(|Peers(peers)| peers),
            cluster_domain: args.cluster_domain.clone(),
            may_delete_volumes: args.delete_volumes,
            protects: args.deletion_protection,
            allows_exceptions: args.allow_security_exceptions,
        },
        stores,
        connections: Arc::new(Network(metrics)),
        recorder: Recorder::new(clients.calls.clone(), reporter),
        environment: Environment {
            timing: if args.short_timers {
                Timing::FOR_TESTS
            } else {
                Timing::REAL
            },
            ..Environment::real()
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::Parser as _;

    #[derive(clap::Parser)]
    struct Line {
        #[command(flatten)]
        args: Args,
    }

    #[test]
    fn the_memory_limit_is_a_quantity_and_a_forgotten_unit_is_rejected() {
        assert_eq!(bytes("1Gi"), Ok(1 << 30));
        for wrong in ["512", "512m", "1 GB", ""] {
            assert!(bytes(wrong).is_err(), "{wrong}");
        }
    }

    #[tokio::test]
    async fn a_leader_announcement_without_leader_election_is_rejected() {
        let line = Line::try_parse_from([
            "run",
            "--leader-elect=false",
            "--leader-announcement=productionkafka-leader",
        ]);
        let refused = run_operator(line.unwrap().args).await;
        assert!(matches!(refused, Err(RunError::Unannounced)), "{refused:?}");
    }

    /// Whether the operator starts within an hour if it can read old CRDs this often, and all later reads fail.
    async fn starts_after_reading_old_crds(times: usize) -> bool {
        const OLD: &str = r#"{"components": {"schemas": {"dev.productionkafka.v1alpha1.KafkaTopic": {}}}}"#;

        let mut answers = std::iter::repeat_n(OLD, times);
        let service = tower::service_fn(move |_: http::Request<kube::client::Body>| {
            let response = answers
                .next()
                .map(|answer| http::Response::new(kube::client::Body::from(answer.as_bytes().to_vec())))
                .ok_or_else(|| std::io::Error::from(std::io::ErrorKind::ConnectionRefused));
            std::future::ready(response)
        });
        let client = kube::Client::new(service, "default");
        let heartbeat = Health::default().heartbeat("queue", Duration::from_mins(5));

        let waiting = wait_for_crds(&client, &heartbeat);
        tokio::time::timeout(Duration::from_hours(1), waiting).await.is_ok()
    }

    #[tokio::test(start_paused = true)]
    async fn a_failed_read_does_not_end_the_wait_for_newer_crds() {
        assert!(!starts_after_reading_old_crds(1).await);
        assert!(starts_after_reading_old_crds(0).await);
    }

    #[tokio::test]
    async fn the_default_address_accepts_ipv4_and_ipv6() {
        let mut address = Line::try_parse_from(["run"]).unwrap().args.http_address;
        address.set_port(0);
        let server = AdminServer::bind(address).await.unwrap();
        let port = server.local_addr().unwrap().port();

        let exists = |host: &&str| std::net::TcpListener::bind((*host, 0)).is_ok();
        for host in ["127.0.0.1", "::1"].into_iter().filter(exists) {
            assert!(std::net::TcpStream::connect((host, port)).is_ok(), "{host}");
        }
    }
}
