use std::time::Duration;

use axum::body::Body;
use http::Request;
use http_body_util::BodyExt;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tower::ServiceExt;

use super::*;
use crate::scrape::text;

async fn get(health: &Health, path: &str) -> (StatusCode, Option<String>, String) {
    let router = routes(health.clone(), Metrics::new("1.2.3"));
    let response = router
        .oneshot(Request::get(path).body(Body::empty()).unwrap())
        .await
        .unwrap();

    let content_type = response
        .headers()
        .get(header::CONTENT_TYPE)
        .map(|value| value.to_str().unwrap().to_owned());
    let status = response.status();
    let body = response.into_body().collect().await.unwrap().to_bytes();
    (status, content_type, String::from_utf8(body.to_vec()).unwrap())
}

#[tokio::test]
async fn liveness_follows_the_heartbeat() {
    let health = Health::default();
    assert_eq!(get(&health, "/healthz").await.0, StatusCode::OK);

    let never_late = health.heartbeat("lease", Duration::from_hours(1));
    let always_late = health.heartbeat("watch", Duration::ZERO);
    let (status, _, body) = get(&health, "/healthz").await;
    assert_eq!(status, StatusCode::SERVICE_UNAVAILABLE);
    assert!(body.starts_with("watch: no progress for "), "{body}");
    assert!(!body.contains("lease"), "{body}");

    never_late.beat();
    always_late.beat();
}

#[tokio::test]
async fn a_beat_makes_a_stale_heartbeat_fresh() {
    let health = Health::default();
    let heartbeat = health.heartbeat("watch", Duration::from_millis(200));
    tokio::time::sleep(Duration::from_millis(250)).await;
    assert_eq!(health.failing_liveness().len(), 1);

    heartbeat.beat();
    assert_eq!(health.failing_liveness(), [] as [String; 0]);
}

#[tokio::test]
async fn readiness_needs_every_gate() {
    let health = Health::default();
    let caches = health.readiness_gate("caches");
    let crds = health.readiness_gate("crds");

    caches.set(true);
    let (status, _, body) = get(&health, "/readyz").await;
    assert_eq!(
        (status, body.as_str()),
        (StatusCode::SERVICE_UNAVAILABLE, "crds: not ready\n")
    );
    assert_eq!(get(&health, "/healthz").await.0, StatusCode::OK);

    crds.set(true);
    assert_eq!(get(&health, "/readyz").await.0, StatusCode::OK);

    caches.set(false);
    assert_eq!(get(&health, "/readyz").await.0, StatusCode::SERVICE_UNAVAILABLE);
}

#[tokio::test]
async fn metrics_are_openmetrics() {
    let (status, content_type, body) = get(&Health::default(), "/metrics").await;
    assert_eq!(status, StatusCode::OK);
    assert_eq!(
        content_type.unwrap(),
        "application/openmetrics-text; version=1.0.0; charset=utf-8"
    );
    assert!(
        body.contains("productionkafka_build_info") && body.ends_with("# EOF\n"),
        "{body}"
    );
}

#[tokio::test]
async fn the_server_stops_on_request() {
    let server = AdminServer::bind("127.0.0.1:0".parse().unwrap()).await.unwrap();
    let taken = AdminServer::bind(server.local_addr().unwrap()).await.unwrap_err();
    assert!(matches!(taken, ServerError::Bind { .. }), "{taken}");

    let shutdown = CancellationToken::new();
    let trigger = shutdown.clone();
    let running = tokio::spawn(server.serve(Health::default(), Metrics::new("1"), shutdown));
    trigger.cancel();
    tokio::time::timeout(Duration::from_secs(5), running)
        .await
        .unwrap()
        .unwrap();
}

/// Each unfinished request uses memory and a connection for as long as the client likes.
#[tokio::test]
async fn unfinished_requests_do_not_block_other_clients() {
    let server = AdminServer::bind("127.0.0.1:0".parse().unwrap()).await.unwrap();
    let address = server.local_addr().unwrap();
    let shutdown = CancellationToken::new();
    let trigger = shutdown.clone();
    let running = tokio::spawn(server.serve(Health::default(), Metrics::new("1"), shutdown));

    let mut held = Vec::new();
    for _ in 0..4 * CONNECTIONS {
        let mut stream = tokio::net::TcpStream::connect(address).await.unwrap();
        // Headers without an end. The server may have closed the connection already.
        let _ = stream.write_all(b"GET /metrics HTTP/1.1\r\nX: ").await;
        let _ = stream.write_all(&[b'x'; 8_000]).await;
        held.push(stream);
    }

    let answer = text(&address.to_string(), "/healthz", Duration::from_secs(4)).await;
    assert_eq!(answer.as_deref(), Some("ok\n"));

    let mut oldest = held.remove(0);
    let closed = tokio::time::timeout(Duration::from_secs(4), oldest.read(&mut [0; 64])).await;
    assert!(closed.is_ok(), "the oldest connection is still open");

    trigger.cancel();
    running.await.unwrap();
}
