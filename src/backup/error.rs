//! Why something can't be saved or restored. The status quotes these messages.

use crate::kafka::KafkaError;
use thiserror::Error;

#[derive(Debug, Error)]
pub enum BackupError {
    #[error("can't {verb} {url}: {cause}; {remedy}")]
    Storage {
        verb: &'static str,
        url: String,
        cause: String,
        remedy: &'static str,
    },
    #[error("object {0} is missing")]
    Missing(String),
    #[error("object {0} is damaged")]
    Damaged(String),
    #[error("{}", .0.explain())]
    Kafka(#[from] KafkaError),
    /// Only a person can correct it.
    #[error("{0}")]
    Invalid(String),
}

impl BackupError {
    pub(super) fn storage(verb: &'static str, url: String, error: &object_store::Error) -> Self {
        let innermost = std::iter::successors(Some(error as &dyn std::error::Error), |error| error.source()).last();
        let cause = summary(&innermost.unwrap_or(error).to_string());
        let has = |signs: &[&str]| signs.iter().any(|sign| cause.contains(sign));
        let remedy = if has(&["507 ", "Quota", "StorageFull", "NoSpace"]) {
            "the bucket is full: give it more room, or lower spec.retention"
        } else if has(&["401 ", "403 "]) {
            "check the keys, and their permissions for the bucket"
        } else if has(&["404 "]) {
            "create the bucket, or correct the url"
        } else if has(&["500 ", "503 "]) {
            "check the storage server, and whether it is full"
        } else {
            "check the endpoint, the region and the network"
        };
        Self::Storage {
            verb,
            url,
            cause,
            remedy,
        }
    }
}

/// The status, code and message of a response. The rest changes with each request, and may repeat a token.
fn summary(text: &str) -> String {
    let element = |name: &str| text.split_once(&format!("<{name}>"))?.1.split(['<', '\n']).next();
    let head = text
        .split(['<', '?', '\n'])
        .next()
        .map(|head| head.trim_end_matches([':', ' ']));
    let parts: Vec<&str> = [head, element("Code"), element("Message")]
        .into_iter()
        .flatten()
        .collect();
    format!(
        "{:.400}",
        parts
            .join(": ")
            .trim_start_matches("Server returned non-2xx status code: ")
    )
}

/// Everything that is in the way of a restore.
pub struct Obstacles(pub Vec<String>);

impl Obstacles {
    pub fn unless_empty(all: Vec<String>) -> Result<(), Self> {
        if all.is_empty() { Ok(()) } else { Err(Self(all)) }
    }
}

impl<E: Into<BackupError>> From<E> for Obstacles {
    fn from(error: E) -> Self {
        Self(vec![error.into().to_string()])
    }
}
