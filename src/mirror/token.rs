//! Requests a token from an OAuth provider, with the grant for clients (RFC 6749, section 4.4).

use crate::kafka::Secret;
use crate::runtime::http::{connect_tls, exchange};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http::{Request, StatusCode, Uri, header};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use rustls::ClientConfig;
use serde::Deserialize;
use std::sync::Arc;
use std::time::Duration;
use thiserror::Error;
use tokio::sync::Mutex;
use tokio::time::Instant;

/// Time for the whole request.
const LIMIT: Duration = Duration::from_secs(10);
/// New connections use the same token for this time, or for half of its life if that is shorter.
const REUSE: Duration = Duration::from_mins(1);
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
    /// Seconds. Some providers send them as text.
    #[serde(default)]
    expires_in: serde_json::Value,
}

pub struct TokenRequest<'a> {
    pub endpoint: &'a str,
    pub scope: Option<&'a str>,
    pub id: &'a str,
    pub secret: &'a Secret,
    pub tls: Arc<ClientConfig>,
}

struct Token {
    value: Secret,
    usable_until: Instant,
}

/// Remembers the last token, so that the connections to many brokers don't cause a request each.
#[derive(Default)]
pub struct Tokens(Mutex<Option<Token>>);

impl Tokens {
    /// Returns an access token.
    pub async fn current(&self, request: TokenRequest<'_>) -> Result<Secret, TokenError> {
        let mut last = self.0.lock().await;
        let now = Instant::now();
        if let Some(token) = last.as_ref().filter(|token| token.usable_until > now) {
            return Ok(token.value.clone());
        }
        let answer = tokio::time::timeout(LIMIT, send(&request)).await;
        let answer = answer.unwrap_or_else(|_| Err(format!("no answer within {LIMIT:?}")));
        let answer = answer.map_err(|problem| TokenError {
            endpoint: request.endpoint.to_owned(),
            problem,
        })?;
        let seconds = answer.expires_in.as_u64();
        let seconds = seconds.or_else(|| answer.expires_in.as_str()?.parse().ok());
        let token = last.insert(Token {
            value: Secret::new(answer.access_token),
            usable_until: now + seconds.map_or(LIMIT, |seconds| REUSE.min(Duration::from_secs(seconds) / 2)),
        });
        Ok(token.value.clone())
    }
}

async fn send(request: &TokenRequest<'_>) -> Result<Answer, String> {
    let TokenRequest {
        endpoint, id, secret, ..
    } = request;
    let scope = request
        .scope
        .map(|scope| format!("&scope={}", utf8_percent_encode(scope, NON_ALPHANUMERIC)));
    let form = format!("grant_type=client_credentials{}", scope.unwrap_or_default());
    let text = |error: &dyn std::fmt::Display| error.to_string();
    let uri: Uri = endpoint.parse().map_err(|error| text(&error))?;
    let host = uri.host().ok_or("it has no host")?;
    let stream = connect_tls((host, uri.port_u16().unwrap_or(443)), host, Arc::clone(&request.tls))
        .await
        .map_err(|error| text(&error))?;
    let login = STANDARD.encode([id.as_bytes(), b":", secret.expose()].concat());
    let request = Request::post(uri.path_and_query().map_or("/", |path| path.as_str()))
        .header(header::HOST, host)
        .header(header::AUTHORIZATION, format!("Basic {login}"))
        .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
        .body(Bytes::from(form))
        .map_err(|error| text(&error))?;
    let response = exchange(stream, request, LARGEST).await.map_err(|error| text(&error))?;
    let (status, body) = (response.status(), response.body());
    if status != StatusCode::OK {
        return Err(format!("{status}: {:.300}", String::from_utf8_lossy(body)));
    }
    serde_json::from_slice(body).map_err(|error| text(&error))
}
