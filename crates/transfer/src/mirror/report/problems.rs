//! What isn't copied, and what somebody has to do about it.

use productionkafka_kafka_client::{KafkaError, TopicPartition};
use productionkafka_runtime::mutex::lock;
use std::sync::{Mutex, MutexGuard};

/// Losses that a report lists. The log has all of them.
const MAX_LISTED_LOSSES: usize = 100;

/// What a problem is about.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Subject {
    /// A topic, a group, or a part of the mirror.
    Named(String),
    /// The topics whose names begin like this. The mirror may not see all of them.
    TopicPrefix(String),
    /// The source can't be reached.
    Source,
}

impl<T: Into<String>> From<T> for Subject {
    fn from(name: T) -> Self {
        Self::Named(name.into())
    }
}

/// Something that isn't copied, or differs. Unlike a loss, it is only reported while it lasts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// Only the first problem about the same thing is reported.
    pub about: Subject,
    pub text: String,
    pub severity: Severity,
    /// It concerns one partition of the topic that it is about.
    pub is_of_partition: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// Something is missing here, or may be. It blocks a planned switch.
    Missing,
    /// The same, for a reason that usually ends within seconds. It is reported if it doesn't.
    Transient,
    /// The clusters differ, but a switch would lose nothing.
    Difference,
}

impl Problem {
    pub fn new(severity: Severity, about: impl Into<Subject>, text: String) -> Self {
        Self {
            about: about.into(),
            text,
            severity,
            is_of_partition: false,
        }
    }

    pub fn of_partition(severity: Severity, id: &TopicPartition, text: String) -> Self {
        Self {
            is_of_partition: true,
            ..Self::new(severity, &id.topic, text)
        }
    }

    /// A request has failed. `what` says what didn't happen because of that.
    pub fn failed(about: impl Into<Subject>, what: &str, error: &KafkaError) -> Self {
        let severity = if error.is_transient() {
            Severity::Transient
        } else {
            Severity::Missing
        };
        Self::new(severity, about, format!("{what}: {}", error.explain()))
    }

    pub fn blocks_switch(&self) -> bool {
        self.severity != Severity::Difference
    }
}

/// Records that are missing on one of the clusters for good. They are listed until somebody acknowledges them.
#[derive(Default)]
pub struct Losses(Mutex<LossList>);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LossList {
    /// The oldest come first.
    pub texts: Vec<String>,
    /// Number of later ones.
    pub more: usize,
    /// Number of those that a stored report has.
    pub saved: usize,
}

impl LossList {
    pub const fn count(&self) -> usize {
        self.texts.len() + self.more
    }
}

impl Losses {
    fn lock(&self) -> MutexGuard<'_, LossList> {
        lock(&self.0)
    }

    /// Continues with the losses of an earlier process.
    pub fn restore(&self, texts: Vec<String>, more: usize) {
        let saved = texts.len() + more;
        *self.lock() = LossList { texts, more, saved };
    }

    pub fn add(&self, text: String) {
        let mut list = self.lock();
        if list.texts.contains(&text) {
            return;
        }

        tracing::warn!("{text}");
        if list.texts.len() < MAX_LISTED_LOSSES {
            list.texts.push(text);
        } else {
            list.more += 1;
        }
    }

    pub fn list(&self) -> LossList {
        self.lock().clone()
    }

    /// A report with this many losses is stored.
    pub fn note_saved(&self, count: usize) {
        self.lock().saved = count;
    }

    /// Whether a stored report has all losses. Until then no position may move past a loss, or the next process would
    /// know nothing of it.
    pub fn are_saved(&self) -> bool {
        let list = self.lock();
        list.saved >= list.count()
    }
}

/// The message for the other cluster, or one of its brokers, if a request fails.
pub fn no_answer(who: &str, error: &KafkaError) -> String {
    format!(
        "{who} doesn't answer: {}; check its address and credentials in spec.source, firewalls, and that \
         spec.source.morePorts lists the other ports of its brokers",
        error.explain()
    )
}
