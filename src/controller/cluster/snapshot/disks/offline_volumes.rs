//! Finds out which offline volumes are full. Kafka reports neither their size nor the error, so this searches the
//! broker's log.

use crate::controller::context::Context;
use crate::error::ReconcileError;
use crate::k8s::request::bounded;
use futures::AsyncBufReadExt as _;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, LogParams};
use productionkafka_decisions::model::state::observed_state::VolumeId;
use productionkafka_decisions::model::text::log_line;
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::planner::capacity::Usage;
use productionkafka_decisions::planner::cluster::input::BaseInput;
use productionkafka_decisions::planner::cluster::snapshot::kafka::KafkaSnapshot;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::render;
use std::collections::BTreeMap;

const RETRY_INTERVAL: SignedDuration = SignedDuration::from_mins(2);
/// By default, the kubelet keeps 10 MiB in a container's current log.
const MAX_LOG_BYTES: i64 = 16 << 20;
/// `ENOSPC`, and `EDQUOT` in the words of glibc and of musl.
const ERRORS: [&str; 3] = ["No space left on device", "Disk quota exceeded", "Quota exceeded"];

#[derive(Clone, Default)]
pub struct OfflineVolumes(BTreeMap<VolumeId, Diagnosis>);

#[derive(Clone)]
struct Diagnosis {
    /// A volume stays offline until this Kafka process ends.
    process: Option<String>,
    read_at: Timestamp,
    full_at: Option<Timestamp>,
}

impl OfflineVolumes {
    /// Returns the full ones, with the time of their failure.
    pub async fn observe(
        &mut self,
        context: &Context,
        input: &BaseInput<'_>,
        kafka: Option<&KafkaSnapshot>,
        usage: Option<&Usage>,
    ) -> BTreeMap<VolumeId, Timestamp> {
        let mut before = std::mem::take(&mut self.0);
        let mut has_read = false;

        for node in input.nodes() {
            let Some((pod, dirs)) = input.pod(&node).zip(KafkaSnapshot::offline_dirs(kafka, usage, node.id)) else {
                continue;
            };
            let is_valid = |known: &Diagnosis| {
                known.process == pod.process
                    && (known.full_at.is_some() || is_recent(known.read_at, RETRY_INTERVAL, input.now))
            };

            for index in (0..node.disks.len()).filter(|index| dirs.contains(&render::log_dir(*index))) {
                let id = VolumeId { node: node.id, index };
                if let Some(known) = before.remove(&id).filter(is_valid) {
                    self.0.insert(id, known);
                } else if pod.ready && !has_read {
                    // A log can take seconds, so the next one is left to the next reconciliation.
                    has_read = true;
                    self.0.insert(id, diagnose(context, pod, index).await);
                }
            }
        }
        self.0
            .iter()
            .filter_map(|(id, known)| Some((*id, known.full_at?)))
            .collect()
    }
}

async fn diagnose(context: &Context, pod: &KafkaPod, index: usize) -> Diagnosis {
    let full_at = search_log(context, pod, &render::log_dir(index))
        .await
        .unwrap_or_else(|error| {
            tracing::warn!(
                error = error.chain(),
                "can't find out whether an offline volume is full"
            );
            None
        });

    // With a time in the future, the volume would still count as full after it has grown.
    let now = context.now();
    Diagnosis {
        process: pod.process.clone(),
        read_at: now,
        full_at: full_at.map(|at| at.min(now)),
    }
}

async fn search_log(context: &Context, pod: &KafkaPod, directory: &str) -> Result<Option<Timestamp>, ReconcileError> {
    let api: Api<Pod> = Api::namespaced(context.client.clone(), &pod.namespace);
    let params = LogParams {
        container: Some("kafka".into()),
        limit_bytes: Some(MAX_LOG_BYTES),
        ..LogParams::default()
    };

    let read = async {
        let mut stream = Box::pin(api.log_stream(&pod.name, &params).await?);
        let mut search = LogSearch::default();
        let mut line = Vec::new();

        while stream
            .read_until(b'\n', &mut line)
            .await
            .map_err(kube::Error::ReadEvents)?
            > 0
        {
            if let Some(at) = search.full_at(&String::from_utf8_lossy(&line), directory) {
                return Ok(Some(at));
            }
            line.clear();
        }
        Ok(None)
    };
    bounded("read the log of", "Pod", &pod.namespace, &pod.name, read).await
}

/// An entry of the log begins with its time, and has its exception on the following lines.
#[derive(Default)]
struct LogSearch {
    entry_at: Option<Timestamp>,
    names_directory: bool,
}

impl LogSearch {
    fn full_at(&mut self, line: &str, directory: &str) -> Option<Timestamp> {
        let line = log_line::as_text(line);
        if let Some(time) = line.split(' ').next().and_then(|word| word.parse().ok()) {
            self.entry_at = Some(time);
            self.names_directory = false;
        }
        self.names_directory |= line.contains(directory);

        let is_full = self.names_directory && ERRORS.iter().any(|error| line.contains(error));
        if is_full { self.entry_at } else { None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_lack_of_space_in_that_directory_counts() {
        let log = [
            "2026-01-05T09:00:00.000Z ERROR can't append in /data-1/kafka-log",
            "java.io.IOException: Input/output error",
            "2026-01-05T09:00:07.000Z ERROR can't append in /data-2/kafka-log",
            "java.io.IOException: No space left on device",
        ];
        let full_at = |directory| {
            let mut search = LogSearch::default();
            log.iter().find_map(|line| search.full_at(line, directory))
        };

        assert_eq!(full_at("/data-1/kafka-log"), None);
        assert_eq!(
            full_at("/data-2/kafka-log"),
            Some("2026-01-05T09:00:07Z".parse().unwrap())
        );
    }
}
