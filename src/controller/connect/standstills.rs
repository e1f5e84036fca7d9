//! Reads the recent lines of the workers' logs, and remembers the tasks that stand still according to them.

use crate::controller::context::Context;
use crate::controller::resource::is_older;
use crate::controller::workload::Pods;
use crate::error::ReconcileError;
use crate::k8s::bulk;
use crate::k8s::request::bounded;
use futures::AsyncReadExt as _;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, LogParams};
use productionkafka_decisions::model::text::log_line;
use productionkafka_decisions::planner::connect::worker_log::{self, Standstill};
use productionkafka_transfer::connect::Connector;
use std::collections::BTreeMap;
use std::mem::discriminant;
use std::time::Duration;

const READ_INTERVAL: Duration = Duration::from_secs(30);
/// A task that hasn't complained for this long runs again. Some wait a minute between two attempts.
const QUIET_PERIOD: Duration = Duration::from_secs(100);
const MAX_LINES: i64 = 2_000;
const MAX_BYTES: i64 = 512 << 10;

#[derive(Default)]
pub struct Standstills {
    read_at: Option<Timestamp>,
    /// By the name of the connector on the workers.
    seen: BTreeMap<String, Sighting>,
    /// Why a log couldn't be read the last time.
    pub problem: Option<String>,
}

struct Sighting {
    standstill: Standstill,
    is_repeated: bool,
    last: Timestamp,
}

impl Standstills {
    /// One that two readings have shown, because a single retry is normal. The first reading of a process counts alone.
    pub fn of(&self, connector: &str) -> Option<&Standstill> {
        let sighting = self.seen.get(connector)?;
        sighting.is_repeated.then_some(&sighting.standstill)
    }

    pub async fn refresh(&mut self, context: &Context, pods: &Pods, connectors: &BTreeMap<String, Connector>) {
        let now = context.now();
        if connectors.values().all(|connector| connector.tasks.is_empty()) {
            *self = Self::default();
            return;
        }
        if !is_older(self.read_at, READ_INTERVAL, now) {
            return;
        }

        // Each log is reduced at once, so that the memory doesn't grow with the number of workers.
        let mut reads = Vec::new();
        for pod in pods.ready() {
            reads.push(async move {
                let log = recent_lines(context, &pod.namespace, &pod.name).await?;
                let found = worker_log::standstills(&log).into_iter();
                let known = found.filter(|(connector, _)| connectors.contains_key(*connector));
                Ok::<Vec<_>, ReconcileError>(known.map(|(name, standstill)| (name.to_owned(), standstill)).collect())
            });
        }
        let results = bulk::send(reads).await;

        // A new process doesn't know what the log has shown before, and must not call the connector ready meanwhile.
        let is_first_reading = self.read_at.replace(now).is_none();
        self.problem = results
            .iter()
            .find_map(|result| result.as_ref().err())
            .map(ReconcileError::chain);

        for (connector, standstill) in results.into_iter().flatten().flatten() {
            let was_seen = self.seen.get(&connector).is_some_and(|before| {
                before.last != now && discriminant(&before.standstill) == discriminant(&standstill)
            });
            let is_repeated = was_seen || is_first_reading || self.of(&connector).is_some();

            let sighting = Sighting {
                standstill,
                is_repeated,
                last: now,
            };
            self.seen.insert(connector, sighting);
        }

        self.seen
            .retain(|_, sighting| !is_older(Some(sighting.last), QUIET_PERIOD, now));
    }
}

async fn recent_lines(context: &Context, namespace: &str, pod: &str) -> Result<String, ReconcileError> {
    let api: Api<Pod> = Api::namespaced(context.client.clone(), namespace);
    let recent = LogParams {
        container: Some("worker".into()),
        since_seconds: Some(READ_INTERVAL.as_secs().cast_signed()),
        tail_lines: Some(MAX_LINES),
        limit_bytes: Some(MAX_BYTES),
        ..LogParams::default()
    };

    let read = async {
        let mut bytes = Vec::new();
        let mut stream = Box::pin(api.log_stream(pod, &recent).await?);
        stream.read_to_end(&mut bytes).await.map_err(kube::Error::ReadEvents)?;
        // The limit may cut a character in two.
        Ok(log_line::all_as_text(&String::from_utf8_lossy(&bytes)))
    };
    bounded("read the log of", "Pod", namespace, pod, read).await
}
