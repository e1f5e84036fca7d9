//! Errors of a reconciliation, their categories for metrics and logs, and the wait before the next attempt.

use productionkafka_decisions::pki::PkiError;
use productionkafka_kafka_client::errors::KafkaError;
use std::time::Duration;

/// Why a reconciliation couldn't be completed.
#[derive(Debug, thiserror::Error)]
pub enum ReconcileError {
    #[error("{verb} {kind} {namespace}/{name}")]
    Kubernetes {
        verb: &'static str,
        kind: &'static str,
        namespace: String,
        name: String,
        #[source]
        source: Box<kube::Error>,
    },
    #[error("{verb} {kind} {namespace}/{name}: no answer in time")]
    Timeout {
        verb: &'static str,
        kind: &'static str,
        namespace: String,
        name: String,
    },
    #[error("read {kind} {namespace}/{name}: {problem}")]
    Content {
        kind: &'static str,
        namespace: String,
        name: String,
        problem: String,
    },
    #[error("ConfigMap {namespace}/{name} is missing: {problem}")]
    IdentityLost {
        namespace: String,
        name: String,
        problem: String,
    },
    #[error(
        "{kind} {namespace}/{name} exists already and isn't this resource's (its owner: {owner}): delete that object, \
         or rename the resource"
    )]
    Foreign {
        kind: &'static str,
        namespace: String,
        name: String,
        owner: String,
    },
    #[error(
        "{kind} {namespace}/{name} belongs to cluster {cluster} (label productionkafka.dev/cluster): give this \
         resource or its node pool another name"
    )]
    OtherCluster {
        kind: &'static str,
        namespace: String,
        name: String,
        cluster: String,
    },
    #[error(
        "wait until Kubernetes has deleted {kind} {namespace}/{name}, which belongs to a deleted resource of this name"
    )]
    Former {
        kind: &'static str,
        namespace: String,
        name: String,
    },
    #[error("the operator can't read the {kind} {name} that it has rendered: report this as a bug")]
    CachedObject { kind: &'static str, name: String },
    #[error("make a certificate for {what}")]
    Certificate {
        what: String,
        #[source]
        source: PkiError,
    },
    #[error("{what} in Kafka")]
    Kafka {
        what: &'static str,
        #[source]
        source: Box<KafkaError>,
    },
    #[error("no Kafka pod has an address, or the operator's certificate can't be used")]
    NoKafkaClient,
    #[error("the system returned no random bytes")]
    Randomness,
    #[error("this process is no longer the leader")]
    NotLeading,
}

/// The kind of an error. Metrics and logs have its name in snake case.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum ErrorCategory {
    Forbidden,
    Conflict,
    Invalid,
    Apiserver,
    Connection,
    Timeout,
    Content,
    IdentityLost,
    Foreign,
    Former,
    Certificate,
    Kafka,
    Randomness,
    NotLeading,
}

/// Adds to an error of Kafka what the operator has tried, for `map_err`.
pub fn in_kafka(what: &'static str) -> impl Fn(KafkaError) -> ReconcileError + Copy {
    move |source| ReconcileError::Kafka {
        what,
        source: Box::new(source),
    }
}

impl ReconcileError {
    /// What this object contains can't be used.
    pub fn content(kind: &'static str, namespace: &str, name: &str, problem: impl Into<String>) -> Self {
        Self::Content {
            kind,
            namespace: namespace.to_owned(),
            name: name.to_owned(),
            problem: problem.into(),
        }
    }

    /// Whether the API server doesn't know the kind or the object.
    pub fn is_unknown_kind(&self) -> bool {
        let Self::Kubernetes { source, .. } = self else {
            return false;
        };
        matches!(source.as_ref(), kube::Error::Api(status) if status.code == 404)
    }

    /// Whether the API server rejects the object as it is.
    pub fn is_rejection(&self) -> bool {
        matches!(self.category(), ErrorCategory::Forbidden | ErrorCategory::Invalid)
    }

    /// Whether the API server can't parse, store or validate what a request contains. Other content could succeed.
    pub(crate) fn is_about_content(&self) -> bool {
        let Self::Kubernetes { source, .. } = self else {
            return false;
        };
        matches!(source.as_ref(), kube::Error::Api(status) if matches!(status.code, 400 | 413 | 422))
    }

    /// Whether the reconciliation must stop: this process isn't the leader, the data that it read is out of date, the
    /// API server can't be reached, or the system returns no random bytes.
    pub fn ends_reconciliation(&self) -> bool {
        matches!(
            self.category(),
            ErrorCategory::Conflict | ErrorCategory::Connection | ErrorCategory::NotLeading | ErrorCategory::Randomness
        )
    }

    pub fn category(&self) -> ErrorCategory {
        match self {
            Self::Kubernetes { source, .. } => match source.as_ref() {
                kube::Error::Api(status) if status.code == 403 => ErrorCategory::Forbidden,
                kube::Error::Api(status) if status.code == 409 => ErrorCategory::Conflict,
                kube::Error::Api(status) if status.code == 422 => ErrorCategory::Invalid,
                kube::Error::Api(_) => ErrorCategory::Apiserver,
                _ => ErrorCategory::Connection,
            },
            Self::Timeout { .. } => ErrorCategory::Timeout,
            Self::Content { .. } | Self::CachedObject { .. } => ErrorCategory::Content,
            Self::IdentityLost { .. } => ErrorCategory::IdentityLost,
            Self::Foreign { .. } | Self::OtherCluster { .. } => ErrorCategory::Foreign,
            Self::Former { .. } => ErrorCategory::Former,
            Self::Certificate { .. } => ErrorCategory::Certificate,
            Self::Kafka { .. } | Self::NoKafkaClient => ErrorCategory::Kafka,
            Self::Randomness => ErrorCategory::Randomness,
            Self::NotLeading => ErrorCategory::NotLeading,
        }
    }

    /// Wait before the first retry. The caller doubles it with each further failure of the same object.
    pub fn first_retry(&self) -> Duration {
        match self.category() {
            ErrorCategory::Conflict => Duration::from_millis(100),
            ErrorCategory::Kafka => Duration::from_secs(2),
            ErrorCategory::Forbidden
            | ErrorCategory::Invalid
            | ErrorCategory::Content
            | ErrorCategory::IdentityLost => Duration::from_secs(10),
            _ => Duration::from_secs(1),
        }
    }

    /// The error with its causes, each text once, because kube repeats the sources in its own texts. Of a response of
    /// the API server, only the message is added.
    pub fn chain(&self) -> String {
        let mut text = self.to_string();
        if let Self::Kubernetes { source, .. } = self
            && let kube::Error::Api(status) = source.as_ref()
        {
            return format!("{text}: {}", status.message);
        }

        let mut source = std::error::Error::source(self);
        while let Some(cause) = source {
            let cause_text = cause.to_string();
            if !text.contains(&cause_text) {
                text.push_str(": ");
                text.push_str(&cause_text);
            }
            source = cause.source();
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use kube::core::Status;

    #[test]
    fn the_message_of_the_api_server_is_quoted_alone() {
        let status = Status::failure("no labels", "Forbidden").with_code(403);
        let error = ReconcileError::Kubernetes {
            verb: "apply",
            kind: "Service",
            namespace: "kafka".into(),
            name: "orders".into(),
            source: Box::new(kube::Error::Api(Box::new(status))),
        };

        assert_eq!(error.chain(), "apply Service kafka/orders: no labels");
    }
}
