//! Answers the kubelet at `/startup`, `/ready` and `/live`.
//!
//! Where NetworkPolicies aren't enforced, any pod can ask. So an answer has no text, and no number of requests causes more
//! than one check a second. The reason for a failure goes to the container's log.

use super::connections::Connections;
use super::node::{Args, Kind, Verdict};
use axum::Router;
use axum::extract::State;
use axum::http::StatusCode;
use axum::routing::get;
use productionkafka_decisions::model::listeners::ports;
use productionkafka_runtime::server::{AdminServer, ServerError};
use productionkafka_runtime::telemetry::{self, LogFormat, TelemetryError};
use std::net::Ipv6Addr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

/// For this long, a verdict also answers further requests. It's shorter than the period of any probe.
const VERDICT_AGE: Duration = Duration::from_secs(1);

/// The client's own warnings would repeat the reason with each check.
const LOG_FILTER: &str = concat!(module_path!(), "=warn");

#[derive(Debug, clap::Args)]
pub struct ServerArgs {
    #[command(flatten)]
    node: Args,
    /// Format of the log, which Kafka writes to as well.
    #[arg(long, default_value = "text")]
    log_format: LogFormat,
}

#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error(transparent)]
    Telemetry(#[from] TelemetryError),
    #[error(transparent)]
    Server(#[from] ServerError),
}

/// Runs until the container ends.
pub async fn run(args: ServerArgs) -> Result<(), StartError> {
    telemetry::install(args.log_format, LOG_FILTER)?;
    let server = AdminServer::bind((Ipv6Addr::UNSPECIFIED, ports::PROBES).into()).await?;
    server.serve_routes(routes(&args.node), CancellationToken::new()).await;
    Ok(())
}

pub(super) fn routes(args: &Args) -> Router {
    let mut routes = Router::new();
    for kind in [Kind::Startup, Kind::Ready, Kind::Live] {
        let probe = Arc::new(Mutex::new(Probe::new(args.clone(), kind)));
        routes = routes.route(&format!("/{kind}"), get(answer).with_state(probe));
    }
    routes
}

async fn answer(State(probe): State<Arc<Mutex<Probe>>>) -> StatusCode {
    match probe.lock().await.verdict().await {
        Verdict::Yes => StatusCode::OK,
        Verdict::NotYet | Verdict::No(_) => StatusCode::SERVICE_UNAVAILABLE,
    }
}

struct Probe {
    args: Args,
    kind: Kind,
    connections: Connections,
    last: Option<(Instant, Verdict)>,
}

impl Probe {
    fn new(args: Args, kind: Kind) -> Self {
        Self {
            args,
            kind,
            connections: Connections::default(),
            last: None,
        }
    }

    async fn verdict(&mut self) -> Verdict {
        if let Some((at, last)) = &self.last
            && at.elapsed() < VERDICT_AGE
        {
            return last.clone();
        }

        let verdict = super::verdict(&self.args, self.kind, &mut self.connections).await;
        let former = self.last.replace((Instant::now(), verdict.clone()));
        if let Verdict::No(why) = &verdict
            && former.is_none_or(|(_, former)| former != verdict)
        {
            tracing::warn!("the kubelet's probe /{} fails: {why}", self.kind);
        }
        verdict
    }
}
