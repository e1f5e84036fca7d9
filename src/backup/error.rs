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
        let mut innermost: &dyn std::error::Error = error;
        while let Some(source) = innermost.source() {
            innermost = source;
        }

        let cause = summary(&innermost.to_string());
        let remedy = remedy_for(&cause);
        Self::Storage {
            verb,
            url,
            cause,
            remedy,
        }
    }
}

fn remedy_for(cause: &str) -> &'static str {
    let mentions = |signs: &[&str]| signs.iter().any(|sign| cause.contains(sign));

    if mentions(&["507 ", "Quota", "StorageFull", "NoSpace"]) {
        "the bucket is full: give it more room, or lower spec.retention"
    } else if mentions(&["401 ", "403 "]) {
        "check the keys, and their permissions for the bucket"
    } else if mentions(&["404 "]) {
        "create the bucket, or correct the url"
    } else if mentions(&["500 ", "503 "]) {
        "check the storage server, and whether it is full"
    } else {
        "check the endpoint, the region and the network"
    }
}

/// The status, code and message of a response. The rest changes with each request, and may repeat a token.
fn summary(text: &str) -> String {
    let status = text.split(['<', '?', '\n']).next().unwrap_or_default();
    let mut parts = vec![status.trim_end_matches([':', ' '])];
    parts.extend(xml_element(text, "Code"));
    parts.extend(xml_element(text, "Message"));

    let joined = parts.join(": ");
    let shortened = joined.trim_start_matches("Server returned non-2xx status code: ");
    format!("{shortened:.400}")
}

/// The first line of an element's text.
fn xml_element<'a>(xml: &'a str, name: &str) -> Option<&'a str> {
    let (_, content) = xml.split_once(&format!("<{name}>"))?;
    content.split(['<', '\n']).next()
}

/// Everything that is in the way of a restore.
pub struct Obstacles(pub Vec<String>);

impl Obstacles {
    pub fn unless_empty(obstacles: Vec<String>) -> Result<(), Self> {
        if obstacles.is_empty() {
            Ok(())
        } else {
            Err(Self(obstacles))
        }
    }
}

impl<E: Into<BackupError>> From<E> for Obstacles {
    fn from(error: E) -> Self {
        Self(vec![error.into().to_string()])
    }
}
