//! The requests. Any worker accepts all of them, and forwards those that another worker must handle. Nothing is
//! retried.

use super::connectors::{Config, ConfigProblem, Connector, Instance, Offset, TargetState, Task};
use super::error::{ConnectError, Failure};
use super::transport::{Direct, Transport, Worker};
use bytes::Bytes;
use http::{Method, Request, header};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use productionkafka_api::InstalledPlugin;
use rustls::ClientConfig;
use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

/// Characters of a worker's error message that are kept.
const MAX_MESSAGE_CHARS: usize = 1000;
/// Characters that are escaped in a path: all but the unreserved ones of RFC 3986.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

#[derive(Clone)]
pub struct ConnectClient {
    host: String,
    transport: Arc<dyn Transport>,
    limit: Duration,
}

impl ConnectClient {
    /// `limit` is the time for each request. Workers give up after 90 s themselves.
    pub fn new(worker: Worker, tls: Arc<ClientConfig>, limit: Duration) -> Self {
        Self::over(worker.host.clone(), Arc::new(Direct { worker, tls }), limit)
    }

    /// `host`: a name in the worker's certificate.
    pub const fn over(host: String, transport: Arc<dyn Transport>, limit: Duration) -> Self {
        Self { host, transport, limit }
    }

    /// The same client with another time for each request.
    #[must_use]
    pub fn with_limit(&self, limit: Duration) -> Self {
        Self { limit, ..self.clone() }
    }

    /// The connector classes that the worker has.
    pub async fn plugins(&self) -> Result<Vec<InstalledPlugin>, ConnectError> {
        self.ask(Method::GET, "/connector-plugins", None).await
    }

    /// Succeeds if the worker has joined its group and handles requests (KIP-1017).
    pub async fn health(&self) -> Result<(), ConnectError> {
        self.send(Method::GET, "/health", None).await
    }

    /// All connectors by name. One that no worker has started yet is missing.
    pub async fn connectors(&self) -> Result<BTreeMap<String, Connector>, ConnectError> {
        #[derive(Deserialize)]
        struct Expanded {
            info: Info,
            status: Status,
        }
        #[derive(Deserialize)]
        struct Info {
            config: Config,
            #[serde(rename = "type")]
            kind: Option<String>,
        }
        #[derive(Deserialize)]
        struct Status {
            connector: Instance,
            tasks: Vec<Task>,
        }

        let path = "/connectors?expand=info&expand=status";
        let all: BTreeMap<String, Expanded> = self.ask(Method::GET, path, None).await?;

        let connector = |Expanded { info, status }| Connector {
            config: info.config,
            is_sink: info.kind.as_deref() == Some("sink"),
            instance: status.connector,
            tasks: status.tasks,
        };
        Ok(all
            .into_iter()
            .map(|(name, expanded)| (name, connector(expanded)))
            .collect())
    }

    pub async fn exists(&self, name: &str) -> Result<bool, ConnectError> {
        match self.send(Method::GET, &path(name, ""), None).await {
            Err(error) if error.status() == Some(http::StatusCode::NOT_FOUND) => Ok(false),
            found => found.map(|()| true),
        }
    }

    /// Lets the connector class check the settings, which must include `name` and `connector.class`. Changes nothing.
    pub async fn validate(&self, class: &str, config: &Config) -> Result<Vec<ConfigProblem>, ConnectError> {
        #[derive(Deserialize)]
        struct Validation {
            configs: Vec<Setting>,
        }
        #[derive(Deserialize)]
        struct Setting {
            value: Option<ConfigProblem>,
        }

        let path = format!(
            "/connector-plugins/{}/config/validate",
            utf8_percent_encode(class, RESERVED)
        );
        let checked: Validation = self.ask(Method::PUT, &path, Some(json!(config))).await?;

        let values = checked.configs.into_iter().filter_map(|setting| setting.value);
        Ok(values.filter(|value| !value.errors.is_empty()).collect())
    }

    /// Creates a connector. Create it stopped to set its offsets before it reads anything (KIP-980).
    pub async fn create(&self, name: &str, config: &Config, state: TargetState) -> Result<(), ConnectError> {
        let body = json!({"name": name, "config": config, "initial_state": state});
        self.send(Method::POST, "/connectors", Some(body)).await
    }

    /// Replaces all settings. This restarts the connector even if they are the same.
    pub async fn configure(&self, name: &str, config: &Config) -> Result<(), ConnectError> {
        self.send(Method::PUT, &path(name, "/config"), Some(json!(config)))
            .await
    }

    /// Requests a state. The connector reaches it later.
    pub async fn set_state(&self, name: &str, state: TargetState) -> Result<(), ConnectError> {
        let action = match state {
            TargetState::Running => "/resume",
            TargetState::Paused => "/pause",
            TargetState::Stopped => "/stop",
        };
        self.send(Method::PUT, &path(name, action), None).await
    }

    /// Restarts the connector if it has failed, and its failed tasks (KIP-745).
    pub async fn restart_failed(&self, name: &str) -> Result<(), ConnectError> {
        let path = path(name, "/restart?includeTasks=true&onlyFailed=true");
        self.send(Method::POST, &path, None).await
    }

    /// The committed offsets.
    pub async fn offsets(&self, name: &str) -> Result<Vec<Offset>, ConnectError> {
        #[derive(Deserialize)]
        struct Offsets {
            offsets: Vec<Offset>,
        }

        let all: Offsets = self.ask(Method::GET, &path(name, "/offsets"), None).await?;
        Ok(all.offsets)
    }

    /// Sets these offsets of a stopped connector. Other partitions keep theirs.
    pub async fn set_offsets(&self, name: &str, offsets: &[Offset]) -> Result<(), ConnectError> {
        let body = json!({"offsets": offsets});
        self.send(Method::PATCH, &path(name, "/offsets"), Some(body)).await
    }

    /// Deletes all offsets of a stopped connector.
    pub async fn reset_offsets(&self, name: &str) -> Result<(), ConnectError> {
        self.send(Method::DELETE, &path(name, "/offsets"), None).await
    }

    /// Deletes a connector. Its offsets stay.
    pub async fn delete(&self, name: &str) -> Result<(), ConnectError> {
        self.send(Method::DELETE, &path(name, ""), None).await
    }

    async fn send(&self, method: Method, path: &str, body: Option<Value>) -> Result<(), ConnectError> {
        self.ask(method, path, body).await.map(|_: IgnoredAny| ())
    }

    async fn ask<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &str,
        body: Option<Value>,
    ) -> Result<T, ConnectError> {
        let response = tokio::time::timeout(self.limit, self.response(&method, path, body)).await;
        let response = response.unwrap_or(Err(Failure::Timeout(self.limit)));
        response.and_then(|body| parse(&body)).map_err(|failure| ConnectError {
            worker: self.host.clone(),
            request: format!("{method} {path}"),
            failure,
        })
    }

    async fn response(&self, method: &Method, path: &str, body: Option<Value>) -> Result<Bytes, Failure> {
        let request = Request::builder()
            .method(method)
            .uri(path)
            .header(header::HOST, &self.host)
            .header(header::CONTENT_TYPE, "application/json")
            .body(body.map_or_default(|body| Bytes::from(body.to_string())))
            .map_err(io::Error::other)?;

        let response = self.transport.send(request).await?;
        if response.status().is_success() {
            return Ok(response.into_body());
        }

        Err(Failure::Rejected {
            status: response.status(),
            message: message(response.body()),
        })
    }
}

fn path(connector: &str, rest: &str) -> String {
    format!("/connectors/{}{rest}", utf8_percent_encode(connector, RESERVED))
}

fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T, Failure> {
    let mut json = serde_json::Deserializer::from_slice(if body.is_empty() { b"null" } else { body });
    serde_path_to_error::deserialize(&mut json).map_err(|error| Failure::Unreadable(error.path().to_string()))
}

/// Connect reports errors as JSON, its HTTP server as HTML.
fn message(body: &[u8]) -> String {
    #[derive(Deserialize)]
    struct Rejection {
        message: String,
    }

    let text = parse(body).map_or_else(
        |_| String::from_utf8_lossy(body),
        |Rejection { message }| message.into(),
    );
    text.chars().take(MAX_MESSAGE_CHARS).collect()
}
