//! Requests a token from an OAuth provider, with the grant for clients (RFC 6749, section 4.4).

#[cfg(test)]
mod tests;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::{HeaderMap, HeaderValue, StatusCode, header};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use productionkafka_kafka_client::Secret;
use productionkafka_runtime::http_client::{self, describe};
use reqwest::redirect::Policy;
use reqwest::{Proxy, Response};
use rustls::ClientConfig;
use serde::Deserialize;
use std::sync::Arc;
use std::time::Duration;
use thiserror::Error;
use tokio::sync::Mutex;
use tokio::time::Instant;

/// Time for the whole request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// New connections use the same token for this time, or for half of its life if that is shorter.
const MAX_REUSE: Duration = Duration::from_mins(1);
/// The same if the provider doesn't say when the token expires.
const DEFAULT_REUSE: Duration = Duration::from_secs(10);
/// Maximum size of the response, in bytes.
const MAX_RESPONSE_BYTES: usize = 64 * 1024;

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

impl Answer {
    fn lifetime(&self) -> Option<Duration> {
        let seconds = match self.expires_in.as_str() {
            Some(text) => text.parse::<u64>().ok()?,
            None => self.expires_in.as_u64()?,
        };
        Some(Duration::from_secs(seconds))
    }
}

pub struct TokenRequest<'a> {
    pub endpoint: &'a str,
    pub scope: Option<&'a str>,
    pub id: &'a str,
    pub secret: &'a Secret,
    pub tls: Arc<ClientConfig>,
    pub proxy: Option<Proxy>,
}

/// The proxy to the provider, from the environment variables that `variable` reads.
pub fn proxy(variable: impl Fn(&str) -> Option<String>) -> Option<Proxy> {
    http_client::proxy(&["HTTPS_PROXY"], variable)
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
        // The lock is held during the request, so that other connections wait for its token.
        let mut cached = self.0.lock().await;
        let now = Instant::now();
        if let Some(token) = cached.as_ref()
            && token.usable_until > now
        {
            return Ok(token.value.clone());
        }

        let answer = tokio::time::timeout(REQUEST_TIMEOUT, send_token_request(&request))
            .await
            .unwrap_or_else(|_| Err(format!("no answer within {REQUEST_TIMEOUT:?}")))
            .map_err(|problem| TokenError {
                endpoint: request.endpoint.to_owned(),
                problem,
            })?;

        let reuse = match answer.lifetime() {
            Some(lifetime) => MAX_REUSE.min(lifetime / 2),
            None => DEFAULT_REUSE,
        };
        let token = cached.insert(Token {
            value: Secret::new(answer.access_token),
            usable_until: now + reuse,
        });
        Ok(token.value.clone())
    }
}

async fn send_token_request(request: &TokenRequest<'_>) -> Result<Answer, String> {
    // The client's secret is only for the endpoint in the spec, and only for TLS.
    let client = http_client::builder(ClientConfig::clone(&request.tls), request.proxy.clone())
        .redirect(Policy::none())
        .https_only(true)
        .build()
        .map_err(describe)?;

    let scope = request
        .scope
        .map(|scope| format!("&scope={}", utf8_percent_encode(scope, NON_ALPHANUMERIC)));
    let form = format!("grant_type=client_credentials{}", scope.unwrap_or_default());

    let post = client.post(request.endpoint).headers(headers(request)?).body(form);
    let response = post.send().await.map_err(describe)?;
    let status = response.status();
    let body = read_body(response).await?;

    if status != StatusCode::OK {
        return Err(format!("{status}: {:.300}", String::from_utf8_lossy(&body)));
    }
    // The parser's error could quote the token.
    serde_json::from_slice(&body).map_err(|_| "the answer isn't a JSON object with an access_token".to_owned())
}

fn headers(request: &TokenRequest<'_>) -> Result<HeaderMap, String> {
    let login = STANDARD.encode([request.id.as_bytes(), b":", request.secret.expose()].concat());
    let mut authorization = HeaderValue::from_str(&format!("Basic {login}")).map_err(|error| error.to_string())?;
    authorization.set_sensitive(true);

    let mut headers = HeaderMap::new();
    headers.insert(header::AUTHORIZATION, authorization);
    headers.insert(
        header::CONTENT_TYPE,
        HeaderValue::from_static("application/x-www-form-urlencoded"),
    );
    Ok(headers)
}

async fn read_body(mut response: Response) -> Result<Vec<u8>, String> {
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(describe)? {
        if body.len() + chunk.len() > MAX_RESPONSE_BYTES {
            return Err(format!("the answer has more than {MAX_RESPONSE_BYTES} bytes"));
        }
        body.extend_from_slice(&chunk);
    }
    Ok(body)
}
