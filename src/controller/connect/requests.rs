//! Requests that change connectors. They run beside the reconciliation, one for each connector, because a plugin's
//! validation can hang for minutes.

use super::decide::Action;
use crate::controller::resource::is_older;
use futures::FutureExt;
use futures::future::BoxFuture;
use http::StatusCode;
use jiff::Timestamp;
use productionkafka_transfer::connect::{Config, ConfigProblem, ConnectClient, ConnectError};
use std::collections::BTreeMap;
use std::time::Duration;

/// Workers give up after 90 s themselves.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(100);
/// Requests that run at the same time, not counting those that are slow.
const MAX_RECENT_REQUESTS: usize = 8;
/// Requests that run at the same time, including those that are slow.
const MAX_REQUESTS: usize = 64;
const SLOW_AFTER: Duration = Duration::from_secs(2);

pub enum Refusal {
    /// The plugin doesn't accept the settings.
    Invalid(Vec<ConfigProblem>),
    Request(ConnectError),
}

impl From<ConnectError> for Refusal {
    fn from(error: ConnectError) -> Self {
        Self::Request(error)
    }
}

struct Request {
    action: Action,
    begun: Timestamp,
    /// Dropping it cancels the request.
    response: BoxFuture<'static, Result<(), Refusal>>,
}

pub struct Outcome {
    pub connector: String,
    pub action: Action,
    pub result: Result<(), Refusal>,
}

/// By the name of the connector on the workers.
#[derive(Default)]
pub struct Requests(BTreeMap<String, Request>);

impl Requests {
    pub fn has(&self, connector: &str) -> bool {
        self.0.contains_key(connector)
    }

    /// Number of requests that should end in a moment.
    pub fn recent(&self, now: Timestamp) -> usize {
        self.0
            .values()
            .filter(|request| !is_older(Some(request.begun), SLOW_AFTER, now))
            .count()
    }

    pub fn has_room_for(&self, connector: &str, now: Timestamp) -> bool {
        !self.has(connector) && self.0.len() < MAX_REQUESTS && self.recent(now) < MAX_RECENT_REQUESTS
    }

    pub fn cancel(&mut self, connector: &str) {
        self.0.remove(connector);
    }

    pub fn start(&mut self, client: &ConnectClient, connector: &str, action: Action, now: Timestamp) {
        tracing::info!(connector, action = action.verb(), "changing a connector");

        let mut request =
            send_connector_action(client.with_limit(REQUEST_TIMEOUT), connector.to_owned(), action.clone()).boxed();
        let response = if let Some(result) = (&mut request).now_or_never() {
            std::future::ready(result).boxed()
        } else {
            let (task, response) = request.remote_handle();
            tokio::spawn(task);
            response.boxed()
        };

        self.0.insert(
            connector.to_owned(),
            Request {
                action,
                begun: now,
                response,
            },
        );
    }

    pub fn take_finished(&mut self) -> Vec<Outcome> {
        let mut finished = Vec::new();
        for (connector, mut request) in std::mem::take(&mut self.0) {
            match (&mut request.response).now_or_never() {
                Some(result) => finished.push(Outcome {
                    connector,
                    action: request.action,
                    result,
                }),
                None => {
                    self.0.insert(connector, request);
                }
            }
        }

        finished
    }
}

async fn send_connector_action(client: ConnectClient, name: String, action: Action) -> Result<(), Refusal> {
    match action {
        Action::Create(config, state) => {
            validate(&client, &config).await?;
            match client.create(&name, &config, state).await {
                // Workers don't list a connector that none of them has started.
                Err(error) if error.status() == Some(StatusCode::CONFLICT) && client.exists(&name).await? => {
                    client.configure(&name, &config).await?;
                }
                created => created?,
            }
        }
        Action::Configure(config) => {
            validate(&client, &config).await?;
            client.configure(&name, &config).await?;
        }
        Action::SetState(state) => client.set_state(&name, state).await?,
        Action::Restart => client.restart_failed(&name).await?,
        Action::Delete => match client.delete(&name).await {
            Err(error) if error.status() == Some(StatusCode::NOT_FOUND) => {}
            deleted => deleted?,
        },
    }

    Ok(())
}

async fn validate(client: &ConnectClient, config: &Config) -> Result<(), Refusal> {
    let class = config.0.get("connector.class").map_or_default(String::as_str);
    let problems = client.validate(class, config).await?;
    if problems.is_empty() {
        Ok(())
    } else {
        Err(Refusal::Invalid(problems))
    }
}
