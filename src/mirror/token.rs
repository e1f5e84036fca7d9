//! Requests a token from an OAuth provider, with the grant for clients (RFC 6749, section 4.4).

use crate::kafka::Secret;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http::{Request, StatusCode, Uri, header};
use http_body_util::{BodyExt, Full, Limited};
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use rustls::ClientConfig;
use rustls_pki_types::ServerName;
use serde::Deserialize;
use std::sync::Arc;
use std::time::Duration;
use thiserror::Error;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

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
    let host = uri.host().ok_or("it has no host")?.to_owned();
    let tcp = TcpStream::connect((host.as_str(), uri.port_u16().unwrap_or(443))).await;
    let name = ServerName::try_from(host.clone()).map_err(|error| text(&error))?;
    let tls = TlsConnector::from(config)
        .connect(name, tcp.map_err(|error| text(&error))?)
        .await;
    let stream = TokioIo::new(tls.map_err(|error| text(&error))?);
    let (mut sender, connection) = http1::handshake(stream).await.map_err(|error| text(&error))?;
    let login = STANDARD.encode([id.as_bytes(), b":", secret.expose()].concat());
    let request = Request::post(uri.path_and_query().map_or("/", |path| path.as_str()))
        .header(header::HOST, host)
        .header(header::AUTHORIZATION, format!("Basic {login}"))
        .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
        .body(Full::new(Bytes::from_static(b"grant_type=client_credentials")))
        .map_err(|error| text(&error))?;
    let answer = async move {
        let response = sender.send_request(request).await.map_err(|error| text(&error))?;
        let status = response.status();
        let body = Limited::new(response.into_body(), LARGEST).collect().await;
        let body = body.map_err(|error| error.to_string())?.to_bytes();
        if status != StatusCode::OK {
            return Err(format!("{status}: {}", String::from_utf8_lossy(&body)));
        }
        let answer: Answer = serde_json::from_slice(&body).map_err(|error| text(&error))?;
        Ok(Secret::new(answer.access_token))
    };
    // The connection must be polled while the response is read. It ends when its sender is dropped.
    let (answer, _) = tokio::join!(answer, connection);
    answer
}
