//! Gives the traffic that the leader has measured to the preview of a rebalance, so that both plan the same moves.

use super::cache::ClusterCache;
use crate::controller::by_cluster::ByCluster;
use axum::Router;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::routing::get;
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_runtime::server::AdminServer;
use productionkafka_runtime::telemetry::with_causes;
use std::net::Ipv4Addr;
use std::sync::Arc;
use tokio_util::sync::CancellationToken;

/// Only on the pod's loopback address, so it takes the permission to forward a port: the answer has the names of topics.
pub const PORT: u16 = 8082;

type Caches = Arc<ByCluster<Arc<ClusterCache>>>;

pub fn path(cluster: &ClusterKey) -> String {
    format!("/traffic/{}/{}", cluster.namespace, cluster.name)
}

pub async fn serve(caches: Caches, shutdown: CancellationToken) {
    let routes = Router::new().route("/traffic/{namespace}/{name}", get(traffic));
    match AdminServer::bind((Ipv4Addr::LOCALHOST, PORT).into()).await {
        Ok(server) => server.serve_routes(routes.with_state(caches), shutdown).await,
        Err(error) => tracing::warn!(
            error = with_causes(&error),
            "previews will measure the traffic themselves"
        ),
    }
}

/// `null` until the traffic was measured for long enough.
async fn traffic(
    State(caches): State<Caches>,
    Path([namespace, name]): Path<[String; 2]>,
) -> Result<String, StatusCode> {
    let cache = caches
        .get(&ClusterKey { namespace, name })
        .ok_or(StatusCode::NOT_FOUND)?;
    serde_json::to_string(&cache.monitors.disk_usage.rates.traffic()).map_err(|_| StatusCode::INTERNAL_SERVER_ERROR)
}
