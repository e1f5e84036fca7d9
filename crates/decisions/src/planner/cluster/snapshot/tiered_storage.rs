//! What is known of uploads to the bucket, and of reads from it.

use super::remote_read_turns::ReadTurns;
use super::tiered_operations::{Operation, PendingWork, listed};
use crate::model::state::observed_state::UploadedSegments;
use jiff::{SignedDuration, Timestamp};
use productionkafka_kafka_client::tiered_storage::tiered_topics::{RemoteRead, TieredTopics, Uploads};
use productionkafka_kafka_client::{AclBinding, ConfigEntry};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// One read may time out, and a broker may just have started.
const FAILED_READS_TO_REPORT: u8 = 2;
const LOADING_CHECKS_TO_REPORT: u8 = 5;
/// Consumers repeat a read that has failed, so single errors do no harm.
const CHECKS_WITH_FETCH_ERRORS_TO_REPORT: u8 = 3;

#[derive(Clone, Default)]
pub struct TieredStorageSnapshot {
    /// `None` if they aren't known.
    pub topics: Option<Arc<TieredTopics>>,
    /// Present in the reconciliation that has read it, if the topic exists.
    pub metadata_topic: Option<MetadataTopic>,
    /// The ready brokers.
    pub brokers: BTreeMap<i32, BrokerTiering>,
}

/// `__remote_log_metadata`.
#[derive(Clone)]
pub struct MetadataTopic {
    pub config: Vec<ConfigEntry>,
    pub acls_of_everyone: BTreeSet<AclBinding>,
}

/// The last checks of one Kafka process.
#[derive(Clone, Debug, Default)]
pub struct BrokerTiering {
    pub process: Option<String>,
    pub checked_at: Option<Timestamp>,
    /// Checks in a row in which the broker or its exporter hasn't answered.
    pub unanswered: u8,
    pub read: Option<RemoteRead>,
    /// Checks in a row in which it couldn't read.
    failed_reads: u8,
    /// By topic. Unlike `pending`, they also cover delayed uploads.
    uploads: BTreeMap<String, TopicUploads>,
    fetch_errors: BTreeMap<String, FetchErrors>,
    /// Which partitions the next reads try.
    pub turns: ReadTurns,
    /// Uploads, deletions and loads that are due.
    pub pending: PendingWork,
    /// `None` until the broker has reported its logs.
    pub uploaded: Option<UploadedSegments>,
}

#[derive(Clone, Copy, Debug)]
struct FetchErrors {
    count: i64,
    /// Checks in a row in which the count has risen.
    rises: u8,
}

/// A broker's metrics of one topic.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct UploadSample {
    pub bytes: f64,
    pub errors: f64,
    pub due_segments: f64,
}

#[derive(Clone, Copy, Debug)]
struct TopicUploads {
    last: UploadSample,
    state: UploadState,
    /// When something was last uploaded, or nothing was due.
    kept_up_at: Timestamp,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum UploadState {
    Working,
    /// There have been errors, and only the next sample shows whether they go on.
    Undecided,
    Failing,
    Stalled,
}

impl TieredStorageSnapshot {
    pub fn is_tiered(&self, topic: &str) -> bool {
        self.topics.as_ref().is_some_and(|topics| topics.contains_key(topic))
    }

    /// What fails or hangs on any broker.
    pub(crate) fn problems(&self, stall_timeout: SignedDuration) -> Vec<String> {
        let mut all = Vec::new();
        for (id, checks) in &self.brokers {
            let problems = checks.problems(stall_timeout);
            all.extend(problems.iter().map(|problem| format!("broker {id} {problem}")));
        }
        all
    }

    /// `None` until a broker has been checked.
    pub(crate) fn uploaded(&self) -> Option<UploadedSegments> {
        self.brokers.values().filter_map(|checks| checks.uploaded).max()
    }

    /// Why an empty replica of a tiered partition may not get in sync on this broker: it has to load the leader epochs
    /// and the state of producers from the bucket.
    pub fn obstacle_for_new_replica(&self, broker: i32) -> Option<String> {
        let problem_of = |(id, checks): (&i32, &BrokerTiering)| match &checks.read {
            Some(read) => Some(format!("broker {id} {}", read.problem()?)),
            None => Some(format!(
                "the operator hasn't checked yet that broker {id} reads from the bucket"
            )),
        };

        // A new broker has no remote records to try, so the others stand in for it.
        let own = self.brokers.get_key_value(&broker).and_then(problem_of);
        let is_proven = self
            .brokers
            .values()
            .any(|checks| checks.read == Some(RemoteRead::Succeeded));
        if own.is_some() || is_proven {
            return own;
        }
        self.brokers.iter().find_map(problem_of)
    }
}

impl BrokerTiering {
    pub fn new(process: Option<String>) -> Self {
        Self {
            process,
            ..Self::default()
        }
    }

    pub fn record_read(&mut self, read: RemoteRead) {
        self.failed_reads = match read.partition() {
            Some(_) => self.failed_reads.saturating_add(1),
            None => 0,
        };
        self.read = Some(read);
    }

    pub fn record_uploads(
        &mut self,
        samples: BTreeMap<String, UploadSample>,
        topics: &TieredTopics,
        now: Timestamp,
        stall_timeout: SignedDuration,
    ) {
        let before = std::mem::take(&mut self.uploads);
        for (topic, sample) in samples {
            if let Some(uploads) = topics.get(&topic) {
                let next = TopicUploads::after_sample(before.get(&topic), sample, *uploads, now, stall_timeout);
                self.uploads.insert(topic, next);
            }
        }
    }

    /// `counts`: Kafka's failed remote reads by topic, which include those of consumers.
    pub fn record_fetch_errors(&mut self, counts: BTreeMap<String, i64>) {
        let before = std::mem::take(&mut self.fetch_errors);
        for (topic, count) in counts {
            let rises = match before.get(&topic) {
                Some(old) if count > old.count => old.rises.saturating_add(1),
                _ => 0,
            };
            self.fetch_errors.insert(topic, FetchErrors { count, rises });
        }
    }

    /// Whether the last checks say that it works, or that it doesn't.
    pub fn is_decided(&self) -> bool {
        let is_read_decided = self.read.is_some() && (self.failed_reads == 0 || self.read_problem().is_some());
        is_read_decided
            && !self.turns.has_unread
            && self.pending.is_decided()
            && self.topics_in(UploadState::Undecided).is_empty()
    }

    pub fn has_reached_bucket(&self) -> bool {
        self.read == Some(RemoteRead::Succeeded) || self.uploads.values().any(|topic| topic.last.bytes > 0.0)
    }

    /// Each is the rest of a sentence that begins with the broker.
    pub fn problems(&self, stall_timeout: SignedDuration) -> Vec<String> {
        let other_topics = |state| {
            let mut topics = self.topics_in(state);
            topics.retain(|topic| !self.pending.reports_uploads_of(topic));
            (!topics.is_empty()).then_some(topics)
        };

        let mut problems = self.pending.problems(stall_timeout);
        problems.extend(other_topics(UploadState::Failing).map(|topics| Operation::Upload.failing(topics)));
        problems
            .extend(other_topics(UploadState::Stalled).map(|topics| Operation::Upload.stalled(topics, stall_timeout)));
        problems.extend(self.read_problem());
        problems.extend(self.fetch_problem());
        problems
    }

    fn fetch_problem(&self) -> Option<String> {
        let tried = self
            .read
            .as_ref()
            .and_then(RemoteRead::partition)
            .map(|partition| &partition.topic);
        let failing = self
            .fetch_errors
            .iter()
            .filter(|(topic, errors)| errors.rises >= CHECKS_WITH_FETCH_ERRORS_TO_REPORT && tried != Some(topic));
        let topics: Vec<String> = failing.map(|(topic, _)| topic.clone()).collect();

        (!topics.is_empty()).then(|| {
            format!(
                "can't read {} from the bucket for consumers, and its log has the cause",
                listed(topics)
            )
        })
    }

    fn read_problem(&self) -> Option<String> {
        let read = self.read.as_ref()?;
        let threshold = match read {
            RemoteRead::Loading(_) => LOADING_CHECKS_TO_REPORT,
            _ => FAILED_READS_TO_REPORT,
        };
        if self.failed_reads < threshold {
            return None;
        }
        read.problem()
    }

    fn topics_in(&self, state: UploadState) -> Vec<String> {
        let matching = self.uploads.iter().filter(|(_, uploads)| uploads.state == state);
        matching.map(|(topic, _)| topic.clone()).collect()
    }
}

impl TopicUploads {
    fn after_sample(
        before: Option<&Self>,
        last: UploadSample,
        uploads: Uploads,
        now: Timestamp,
        stall_timeout: SignedDuration,
    ) -> Self {
        let fresh = |state| Self {
            last,
            state,
            kept_up_at: now,
        };
        let Some(before) = before else {
            return fresh(if last.errors > 0.0 {
                UploadState::Undecided
            } else {
                UploadState::Working
            });
        };

        let has_uploaded = last.bytes > before.last.bytes;
        let has_failed = last.errors > before.last.errors;
        let is_due = last.due_segments > 0.0 && uploads == Uploads::AtOnce;
        if has_uploaded || !(has_failed || is_due) {
            return fresh(UploadState::Working);
        }

        // A plugin may take minutes for each failure, so a sample without one doesn't end it.
        let state = if has_failed || before.state == UploadState::Failing {
            UploadState::Failing
        } else if now.duration_since(before.kept_up_at) >= stall_timeout {
            UploadState::Stalled
        } else {
            UploadState::Working
        };
        Self { last, state, ..*before }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::time::timing::Timing;
    use productionkafka_kafka_client::TopicPartition;

    const STALL_TIMEOUT: SignedDuration = Timing::REAL.tiering_stall_timeout;

    /// The problems after samples of bytes, errors and due segments, five minutes apart.
    fn problems(uploads: Uploads, samples: &[[u8; 3]]) -> String {
        let topics = TieredTopics::from([("clicks".to_owned(), uploads)]);
        let mut broker = BrokerTiering::default();
        for (index, sample) in (0..).zip(samples) {
            let [bytes, errors, due_segments] = sample.map(f64::from);
            let sample = UploadSample {
                bytes,
                errors,
                due_segments,
            };
            let now = Timestamp::from_second(index * 300).unwrap();
            broker.record_uploads([("clicks".to_owned(), sample)].into(), &topics, now, STALL_TIMEOUT);
        }
        broker.problems(STALL_TIMEOUT).concat()
    }

    #[test]
    fn uploads_fail_from_an_error_until_the_next_success() {
        let failing = "can't upload clicks, and its log has the cause";
        for (samples, expected) in [
            (&[[5, 9, 1]][..], ""),
            (&[[5, 9, 1], [5, 9, 0]], ""),
            (&[[5, 0, 0], [6, 1, 1]], ""),
            (&[[5, 0, 0], [5, 1, 0]], failing),
            (&[[5, 0, 0], [5, 1, 1], [5, 1, 1]], failing),
            (&[[5, 0, 0], [5, 1, 1], [6, 1, 1]], ""),
            (&[[5, 0, 0], [5, 1, 1], [5, 1, 0]], ""),
        ] {
            assert_eq!(problems(Uploads::AtOnce, samples), expected, "{samples:?}");
        }
    }

    #[test]
    fn uploads_stall_only_if_segments_are_due_for_a_quarter_of_an_hour() {
        assert_eq!(problems(Uploads::AtOnce, &[[5, 0, 2]; 3]), "");
        assert!(problems(Uploads::AtOnce, &[[5, 0, 2]; 4]).contains("has uploaded nothing"));
        assert_eq!(problems(Uploads::AtOnce, &[[5, 0, 0]; 9]), "");
        assert_eq!(problems(Uploads::Delayed, &[[5, 0, 2]; 9]), "");
        assert_eq!(problems(Uploads::Disabled, &[[5, 0, 2]; 9]), "");
    }

    #[test]
    fn failed_reads_of_consumers_are_reported_if_they_go_on() {
        for (counts, is_reported) in [
            (&[1, 2, 3, 4][..], true),
            (&[1, 2, 3], false),
            (&[1, 2, 3, 4, 4], false),
        ] {
            let mut broker = BrokerTiering::default();
            for count in counts {
                broker.record_fetch_errors([("clicks".to_owned(), *count)].into());
            }

            assert_eq!(
                broker.problems(STALL_TIMEOUT).concat().contains("can't read clicks"),
                is_reported,
                "{counts:?}"
            );
        }
    }

    #[test]
    fn a_new_replica_needs_a_broker_that_reads_the_bucket() {
        let failed = RemoteRead::Failed {
            partition: TopicPartition::new("clicks", 0),
            cause: "no".into(),
        };
        let is_blocked = |target: &RemoteRead, other: &RemoteRead| {
            let mut snapshot = TieredStorageSnapshot::default();
            snapshot.brokers.entry(1).or_default().record_read(target.clone());
            snapshot.brokers.entry(2).or_default().record_read(other.clone());
            snapshot.obstacle_for_new_replica(1).is_some()
        };

        assert!(is_blocked(&failed, &RemoteRead::Succeeded));
        assert!(is_blocked(&RemoteRead::NothingRemote, &failed));
        assert!(!is_blocked(&RemoteRead::Succeeded, &failed));
        assert!(!is_blocked(&RemoteRead::NothingRemote, &RemoteRead::NothingRemote));
    }
}
