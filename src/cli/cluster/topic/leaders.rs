//! Follows the leaders of a topic's partitions while brokers restart.

use crate::cli::cluster::retry::Failure;
use crate::cli::cluster::session::{Session, SessionArgs};
use crate::cli::error::CommandError;
use crate::cli::output;
use productionkafka_kafka_client::TopicPartition;
use productionkafka_kafka_client::log::log_client::Log;
use productionkafka_runtime::telemetry::with_causes;
use std::time::{Duration, Instant};

const PAUSE: Duration = Duration::from_millis(500);

pub struct Leaders<'a> {
    args: &'a SessionArgs,
    topic: &'a str,
    /// Empty for all partitions.
    partitions: &'a [i32],
    session: Session,
    /// Empty until the first step.
    logs: Vec<Log>,
    has_failed: bool,
}

impl<'a> Leaders<'a> {
    pub async fn connect(args: &'a SessionArgs, topic: &'a str, partitions: &'a [i32]) -> Result<Self, CommandError> {
        Ok(Self {
            args,
            topic,
            partitions,
            session: Box::pin(Session::open(args)).await?,
            logs: Vec::new(),
            has_failed: false,
        })
    }

    /// Runs a step, and repeats it with the current leaders after a transient failure.
    pub async fn with_retries<T>(
        &mut self,
        mut step: impl AsyncFnMut(&Session, &[Log]) -> Result<T, Failure>,
    ) -> Result<T, CommandError> {
        let start = Instant::now();
        let mut has_retried = false;

        loop {
            let result = match self.refresh().await {
                Ok(()) => step(&self.session, &self.logs).await,
                Err(failure) => Err(failure),
            };
            match result {
                Ok(value) => return Ok(value),
                Err(failure) => {
                    let cause = failure.allow_retry(start, Instant::now())?;
                    if !std::mem::replace(&mut has_retried, true) {
                        output::note(format_args!("trying again: {}", with_causes(&cause)));
                    }
                }
            }

            self.has_failed = true;
            tokio::time::sleep(PAUSE).await;
        }
    }

    async fn refresh(&mut self) -> Result<(), Failure> {
        // A session knows only the pods and the brokers that existed when it was opened.
        if self.has_failed {
            self.session = Box::pin(Session::open(self.args)).await?;
            self.logs.clear();
            self.has_failed = false;
        }

        if self.logs.is_empty() {
            self.logs = self.session.try_logs(self.topic, self.partitions).await?;
        }
        Ok(())
    }
}

pub fn log_of<'a>(logs: &'a [Log], id: &TopicPartition) -> Result<&'a Log, CommandError> {
    let found = logs.iter().find(|log| log.partition == *id);
    found.ok_or_else(|| CommandError::Failed(format!("partition {id} doesn't exist")))
}
