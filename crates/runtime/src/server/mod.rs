//! HTTP endpoints of the operator: `/healthz`, `/readyz`, `/metrics`.
//!
//! Plain HTTP, without routes that change anything. Responses come from memory and never cause requests to Kubernetes
//! or Kafka.
//!
//! Every pod may connect, so the number of connections, their duration and the size of a request are limited.

use std::collections::VecDeque;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use axum::Router;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::net::{TcpListener, TcpSocket};
use tokio::task::{AbortHandle, JoinSet};
use tokio_util::sync::CancellationToken;

use super::metrics::Metrics;

mod health;

pub use health::{Gate, Health, Heartbeat};

#[derive(Debug, thiserror::Error)]
pub enum ServerError {
    #[error("listen on {address}")]
    Bind {
        address: SocketAddr,
        #[source]
        source: std::io::Error,
    },
}

/// Maximum number of connections. One more closes the oldest: health checks and scrapes take only milliseconds.
const CONNECTIONS: usize = 64;
/// Maximum size of the request headers, in bytes.
const MAX_HEADER_BYTES: usize = 16 * 1024;
/// Timeout for the request headers.
const HEADER_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum duration of a connection, including the response.
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(30);
/// Pause after a failed `accept`, which usually means that there are no free file descriptors.
const ACCEPT_RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// A server that is bound to its address but doesn't accept connections yet.
#[derive(Debug)]
pub struct AdminServer {
    listener: TcpListener,
}

impl AdminServer {
    /// Binds to `address`. Port 0 selects a free port.
    pub async fn bind(address: SocketAddr) -> Result<Self, ServerError> {
        let bound = if address.ip() == Ipv6Addr::UNSPECIFIED {
            match on_both_families(address) {
                // The kernel has no IPv6.
                Err(_) => TcpListener::bind((Ipv4Addr::UNSPECIFIED, address.port())).await,
                bound => bound,
            }
        } else {
            TcpListener::bind(address).await
        };

        match bound {
            Ok(listener) => Ok(Self { listener }),
            Err(source) => Err(ServerError::Bind { address, source }),
        }
    }

    /// For a protocol other than HTTP.
    pub fn into_listener(self) -> TcpListener {
        self.listener
    }

    pub fn local_addr(&self) -> std::io::Result<SocketAddr> {
        self.listener.local_addr()
    }

    /// Serves requests until a shutdown is requested.
    pub async fn serve(self, health: Health, metrics: Metrics, shutdown: CancellationToken) {
        self.serve_routes(routes(health, metrics), shutdown).await;
    }

    /// Serves other routes, with the same limits.
    pub async fn serve_routes(self, routes: Router, shutdown: CancellationToken) {
        let service = TowerToHyperService::new(routes);
        let mut http = http1::Builder::new();
        http.timer(TokioTimer::new())
            .header_read_timeout(HEADER_TIMEOUT)
            .max_buf_size(MAX_HEADER_BYTES)
            .keep_alive(false);

        let mut open = OpenConnections::default();
        loop {
            let accepted = tokio::select! {
                accepted = self.listener.accept() => accepted,
                () = shutdown.cancelled() => return,
            };
            let Ok((stream, _)) = accepted else {
                tokio::time::sleep(ACCEPT_RETRY_INTERVAL).await;
                continue;
            };

            let connection = http.serve_connection(TokioIo::new(stream), service.clone());
            open.add(async move {
                // Clients that are too slow or send invalid requests get no response.
                let _ = tokio::time::timeout(CONNECTION_TIMEOUT, connection).await;
            });
        }
    }
}

/// The kubelet probes the pod's first address, which may be of either family.
fn on_both_families(address: SocketAddr) -> std::io::Result<TcpListener> {
    let socket = TcpSocket::new_v6()?;
    socket2::SockRef::from(&socket).set_only_v6(false)?;
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(1024)
}

/// Open connections. Dropping this closes them.
#[derive(Default)]
struct OpenConnections {
    tasks: JoinSet<()>,
    oldest: VecDeque<AbortHandle>,
}

impl OpenConnections {
    fn add(&mut self, connection: impl Future<Output = ()> + Send + 'static) {
        while self.tasks.try_join_next().is_some() {}
        self.oldest.retain(|task| !task.is_finished());

        if self.oldest.len() >= CONNECTIONS
            && let Some(oldest) = self.oldest.pop_front()
        {
            oldest.abort();
        }

        self.oldest.push_back(self.tasks.spawn(connection));
    }
}

fn routes(health: Health, metrics: Metrics) -> Router {
    let probes = Router::new()
        .route("/healthz", get(healthz))
        .route("/readyz", get(readyz))
        .with_state(health);
    Router::new()
        .route("/metrics", get(openmetrics))
        .with_state(metrics)
        .merge(probes)
}

async fn healthz(State(health): State<Health>) -> Response {
    answer(&health.failing_liveness())
}

async fn readyz(State(health): State<Health>) -> Response {
    answer(&health.closed_gates())
}

fn answer(problems: &[String]) -> Response {
    if problems.is_empty() {
        (StatusCode::OK, "ok\n").into_response()
    } else {
        (StatusCode::SERVICE_UNAVAILABLE, format!("{}\n", problems.join("\n"))).into_response()
    }
}

async fn openmetrics(State(metrics): State<Metrics>) -> Response {
    match metrics.encode() {
        Ok(text) => {
            let content_type = "application/openmetrics-text; version=1.0.0; charset=utf-8";
            ([(header::CONTENT_TYPE, content_type)], text).into_response()
        }
        Err(_) => (StatusCode::INTERNAL_SERVER_ERROR, "metrics cannot be encoded\n").into_response(),
    }
}

#[cfg(test)]
mod tests;
