//! Why something can't be saved or restored. The status quotes these messages.

use productionkafka_kafka_client::KafkaError;
use productionkafka_kafka_client::client::bootstrap::ConnectionError;
use std::time::Duration;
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
    /// A problem that retries don't solve, such as a wrong setting.
    #[error("{0}")]
    Invalid(String),
}

/// Why a pod doesn't begin its work.
#[derive(Debug, Error)]
pub enum StartError {
    #[error(transparent)]
    Connection(#[from] ConnectionError),
    #[error("can't read the last report in topic {topic}, which a newer version may have written")]
    UnreadableReport { topic: String, source: serde_json::Error },
}

impl BackupError {
    pub(super) fn storage(verb: &'static str, url: String, error: &object_store::Error) -> Self {
        let mut innermost: &dyn std::error::Error = error;
        while let Some(source) = innermost.source() {
            innermost = source;
        }

        let cause = summary(&innermost.to_string());
        let remedy = remedy_for(verb, &cause);
        Self::Storage {
            verb,
            url,
            cause,
            remedy,
        }
    }

    pub(super) fn timeout(verb: &'static str, url: String, limit: Duration) -> Self {
        Self::Storage {
            verb,
            url,
            cause: format!("timed out after {} s", limit.as_secs()),
            remedy: "check the endpoint and the network, and whether spec.storage.proxy is needed",
        }
    }

    /// Whether the bucket has answered with this HTTP status.
    pub fn has_status(&self, status: &str) -> bool {
        matches!(self, Self::Storage { cause, .. } if cause.starts_with(status))
    }

    /// Whether an object is missing or damaged, as opposed to a failed request.
    pub const fn is_lost_object(&self) -> bool {
        matches!(self, Self::Missing(_) | Self::Damaged(_))
    }
}

fn remedy_for(verb: &str, cause: &str) -> &'static str {
    let mentions = |signs: &[&str]| signs.iter().any(|sign| cause.contains(sign));

    if mentions(&["CaUsedAsEndEntity"]) {
        "the server's certificate is a CA itself: give the server one with basicConstraints CA:FALSE, and put its \
         issuer into ca.crt of the Secret, or into --ca"
    } else if mentions(&["UnknownIssuer"]) {
        "put the CA that has signed the server's certificate into ca.crt of the Secret, or into --ca"
    } else if mentions(&["invalid peer certificate"]) {
        "check the names and the dates of the server's certificate"
    } else if verb == "delete" && mentions(&["403 ", "409 ", "AccessDenied"]) {
        "allow the keys to delete, or raise spec.retention to the time for which the bucket locks objects"
    } else if verb == "write" && mentions(&["403 "]) && !mentions(&["Signature", "InvalidAccessKeyId"]) {
        "check the keys and their permissions, and whether the bucket's policy demands spec.storage.kmsKeyId"
    } else if mentions(&["507 ", "Quota", "StorageFull", "NoSpace"]) {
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
