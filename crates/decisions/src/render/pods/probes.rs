//! The kubelet asks a process that runs beside Kafka in its container. Starting one for each probe would take a sixth of
//! an idle cluster's CPU time, and delay Kafka's requests.

use crate::model::listeners::ports;
use k8s_openapi::api::core::v1::{HTTPGetAction, Probe};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

/// Succeeds once Kafka serves requests. The period is short, because a rolling update waits for this probe. It may
/// fail for up to a day, because log recovery starts from the beginning if the broker is killed.
pub fn startup() -> Probe {
    Probe {
        initial_delay_seconds: Some(3),
        period_seconds: Some(2),
        timeout_seconds: Some(5),
        failure_threshold: Some(43_200),
        ..probe("startup")
    }
}

/// Whether clients should connect to the node. Connect workers have the same timing.
pub fn readiness() -> Probe {
    Probe {
        period_seconds: Some(10),
        timeout_seconds: Some(5),
        failure_threshold: Some(2),
        ..probe("ready")
    }
}

/// Fails only if the process can't recover by itself, regardless of the state of the cluster.
pub fn liveness() -> Probe {
    Probe {
        period_seconds: Some(30),
        timeout_seconds: Some(10),
        failure_threshold: Some(5),
        ..probe("live")
    }
}

fn probe(what: &str) -> Probe {
    Probe {
        http_get: Some(HTTPGetAction {
            path: Some(format!("/{what}")),
            port: IntOrString::Int(ports::PROBES.into()),
            ..HTTPGetAction::default()
        }),
        ..Probe::default()
    }
}
