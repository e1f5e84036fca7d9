//! Converts the pods of a live list to what the rollout planner needs: what each was created from, and its phase.

use super::container_status::{self, pod_condition};
use crate::planner::rolling_update::{Phase, Pod as RolloutPod, Recovery, Software};
use crate::render::labels;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::{Pod, PodStatus};
use kube::ResourceExt;

/// Annotation that requests a restart. On the resource it's an RFC 3339 time: pods created before it are restarted. On
/// a pod any value counts.
pub const RESTART: &str = "productionkafka.dev/restart";
/// With this value on a pod, partitions don't block its restart.
pub const FORCE: &str = "force";
/// The container that runs Kafka.
const KAFKA: &str = "kafka";

/// Converts a pod for the planner. `lost`: why its Kubernetes node doesn't answer.
pub fn pod(pod: &Pod, lost: Option<String>, recovery: Recovery, now: Timestamp) -> RolloutPod {
    let created = pod.creation_timestamp().map_or(now, |time| time.0);
    RolloutPod {
        uid: pod.uid().unwrap_or_default(),
        created,
        runs: software(pod),
        phase: pod_phase(pod, lost, recovery, created, now),
    }
}

/// Whether a restart of this pod was requested.
pub fn restart_asked(pod: &Pod) -> bool {
    pod.annotations().contains_key(RESTART)
}

fn software(pod: &Pod) -> Software {
    let annotation = |name: &str| pod.annotations().get(name).cloned();
    let containers = pod.spec.iter().flat_map(|spec| &spec.containers);
    // Pods that were created by an early version of the operator don't have the annotation.
    let image = annotation(labels::IMAGE).or_else(|| {
        containers
            .filter(|container| container.name == KAFKA)
            .find_map(|container| container.image.clone())
    });

    Software {
        revision: annotation(labels::REVISION).unwrap_or_default(),
        image: image.unwrap_or_default(),
        certificate: annotation(labels::CERTIFICATE),
    }
}

fn pod_phase(pod: &Pod, lost: Option<String>, recovery: Recovery, created: Timestamp, now: Timestamp) -> Phase {
    if let Some(since) = &pod.metadata.deletion_timestamp {
        return Phase::Terminating { since: since.0 };
    }
    if let Some(why) = lost {
        return Phase::Lost { why };
    }
    let Some(status) = &pod.status else {
        return pending(created, "its status isn't known yet");
    };

    let kafka = container_status::kafka(status);
    let running = kafka.and_then(|status| Some((status, status.state.as_ref()?.running.as_ref()?)));

    if !matches!(recovery, Recovery::Progressing { .. }) && container_status::start_blocked(status).is_some() {
        // The revision isn't the cause, so this pod neither halts a rolling update nor is replaced by one.
        return Phase::Starting { since: now, recovery };
    }

    match running {
        Some((container, running)) => match ready_since(status) {
            Some(since) => Phase::Ready {
                since,
                restarts: u32::try_from(container.restart_count).unwrap_or(0),
            },
            None => Phase::Starting {
                since: running.started_at.as_ref().map_or(created, |time| time.0),
                // A broker that has answered has recovered its logs.
                recovery: if container.started == Some(true) {
                    Recovery::No
                } else {
                    recovery
                },
            },
        },
        // The kubelet restarts the process at once, with the revision that it had.
        None if kafka.is_some_and(container_status::has_ended_once) => Phase::Starting { since: now, recovery },
        None => not_running(status, created),
    }
}

fn ready_since(status: &PodStatus) -> Option<Timestamp> {
    let ready = pod_condition(status, "Ready").filter(|ready| ready.status == "True")?;
    ready.last_transition_time.as_ref().map(|time| time.0)
}

/// A pod whose container has failed or is blocked by Kubernetes is failing. Any other pod is still starting.
fn not_running(status: &PodStatus, created: Timestamp) -> Phase {
    if let Some(why) = container_status::not_running_reason(status) {
        return Phase::Failing { why };
    }

    let why = pod_condition(status, "PodScheduled")
        .filter(|condition| condition.status == "False")
        .and_then(|condition| condition.message.clone());

    pending(created, why.as_deref().unwrap_or("the pod is being started"))
}

fn pending(since: Timestamp, why: &str) -> Phase {
    Phase::Pending {
        since,
        why: why.to_owned(),
    }
}
