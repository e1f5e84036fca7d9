//! How an attempt of the probe has failed.

use crate::errors::{ErrorCode, KafkaError};
use rustls::CertificateError;
use std::io;

const NOT_ENOUGH_REPLICAS_AFTER_APPEND: ErrorCode = ErrorCode(20);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultKind {
    Dns,
    Connection,
    NoAnswer,
    Certificate,
    /// The broker has rejected the client's certificate.
    Login,
    /// The leader has answered, but too few followers have confirmed the record.
    NotReplicated,
    /// The broker doesn't lead the partition. A client would ask for the new leader.
    NotLeader,
    Error,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    pub kind: FaultKind,
    /// It has no times or addresses of pods, so it stays the same while the fault lasts.
    pub detail: String,
}

impl Fault {
    /// `step`: what was tried, such as `the TLS handshake`.
    pub(super) fn of_step(kind: FaultKind, step: &str, error: &io::Error) -> Self {
        let tls = error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>());
        let (kind, cause) = match tls {
            // The texts of these two have the present time.
            Some(rustls::Error::InvalidCertificate(CertificateError::ExpiredContext { .. })) => {
                (FaultKind::Certificate, "the certificate has expired".to_owned())
            }
            Some(rustls::Error::InvalidCertificate(CertificateError::NotValidYetContext { .. })) => {
                (FaultKind::Certificate, "the certificate isn't valid yet".to_owned())
            }
            // With TLS 1.3, the verdict on a client's certificate arrives in place of the first response.
            Some(rustls::Error::AlertReceived(_)) => (FaultKind::Login, error.to_string()),
            Some(_) => (FaultKind::Certificate, error.to_string()),
            None if error.kind() == io::ErrorKind::UnexpectedEof => (kind, "the connection was closed".to_owned()),
            None => (kind, error.to_string()),
        };

        Self {
            kind,
            detail: format!("{step}: {cause}"),
        }
    }

    pub(super) fn of_request(step: &str, error: &KafkaError) -> Self {
        let (kind, cause) = match error {
            KafkaError::Connect { source, .. } => return Self::of_step(FaultKind::Connection, step, source),
            KafkaError::Tls { source, .. } | KafkaError::Disconnected { source, .. } => {
                return Self::of_step(FaultKind::NoAnswer, step, source);
            }
            KafkaError::Timeout { .. } => (FaultKind::NoAnswer, "timed out".to_owned()),
            KafkaError::NoEndpoint { .. } => (FaultKind::Connection, "the broker's pod doesn't run".to_owned()),
            KafkaError::Broker { error, .. } => (kind_of(error.code), error.code.to_string()),
            other => (FaultKind::Error, other.category().replace('_', " ")),
        };

        Self {
            kind,
            detail: format!("{step}: {cause}"),
        }
    }
}

fn kind_of(code: ErrorCode) -> FaultKind {
    match code {
        ErrorCode::REQUEST_TIMED_OUT | ErrorCode::NOT_ENOUGH_REPLICAS | NOT_ENOUGH_REPLICAS_AFTER_APPEND => {
            FaultKind::NotReplicated
        }
        ErrorCode::NOT_LEADER_OR_FOLLOWER
        | ErrorCode::LEADER_NOT_AVAILABLE
        | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
        | ErrorCode::UNKNOWN_TOPIC_ID => FaultKind::NotLeader,
        _ => FaultKind::Error,
    }
}
