//! Requests a token from an OAuth provider, with the grant for clients (RFC 6749, section 4.4).

use crate::kafka::Secret;
use crate::runtime::http::{connect_tls, exchange};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http::{Request, StatusCode, Uri, header};
use rustls::ClientConfig;
use serde::Deserialize;
use std::sync::Arc;
use std::time::Duration;
use thiserror::Error;

/// Time for the whole request.
const LIMIT: Duration = Duration::from_secs(10);
/// Maximum size of the response, in bytes.
const LARGEST: usize = 64 * 1024;

#[derive(Debug, Error)]
#[error("get a token from {endpoint}: {problem}")]
pub struct TokenError {
    endpoint: String,
    problem: String,
}

#[derive(Deserialize)]
struct Answer {
    access_token: String,
}

/// Returns an access token.
pub async fn request(
    endpoint: &str,
    id: &str,
    secret: &Secret,
    config: Arc<ClientConfig>,
) -> Result<Secret, TokenError> {
    let asked = tokio::time::timeout(LIMIT, ask(endpoint, id, secret, config)).await;
    let answer = asked.unwrap_or_else(|_| Err(format!("no answer within {LIMIT:?}")));
    answer.map_err(|problem| TokenError {
        endpoint: endpoint.to_owned(),
        problem,
    })
}

async fn ask(endpoint: &str, id: &str, secret: &Secret, config: Arc<ClientConfig>) -> Result<Secret, String> {
    let text = |error: &dyn std::fmt::Display| error.to_string();
    let uri: Uri = endpoint.parse().map_err(|error| text(&error))?;
    let host = uri.host().ok_or("it has no host")?;
    let stream = connect_tls((host, uri.port_u16().unwrap_or(443)), host, config)
        .await
        .map_err(|error| text(&error))?;
    let login = STANDARD.encode([id.as_bytes(), b":", secret.expose()].concat());
    let request = Request::post(uri.path_and_query().map_or("/", |path| path.as_str()))
        .header(header::HOST, host)
        .header(header::AUTHORIZATION, format!("Basic {login}"))
        .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
        .body(Bytes::from_static(b"grant_type=client_credentials"))
        .map_err(|error| text(&error))?;
    let response = exchange(stream, request, LARGEST).await.map_err(|error| text(&error))?;
    let (status, body) = (response.status(), response.body());
    if status != StatusCode::OK {
        return Err(format!("{status}: {}", String::from_utf8_lossy(body)));
    }
    let answer: Answer = serde_json::from_slice(body).map_err(|error| text(&error))?;
    Ok(Secret::new(answer.access_token))
}
