//! What decisions need to know about a Kafka pod, taken from the watch. The rest of the pod isn't remembered.

use super::container_status::{self, pod_condition};
use super::pod_phase::{FORCE, RESTART};
use crate::model::start_check::{ACCEPT_DATA_LOSS, StartBlock};
use crate::model::version::KAFKA_VERSION;
use crate::render::{LISTENERS, labels};
use k8s_openapi::api::core::v1::{ContainerState, Pod, PodSpec, PodStatus};
use kube::ResourceExt;

/// Longest annotation that is kept, in bytes. The operator writes hashes and serial numbers of at most 64.
const LONGEST_ANNOTATION: usize = 1024;

/// A kubelet reports the end of a pod within seconds.
const TERMINATION_TIMEOUT: jiff::SignedDuration = jiff::SignedDuration::from_secs(60);

/// A Kafka pod as it was last observed.
#[expect(clippy::struct_excessive_bools, reason = "independent facts, as Kubernetes has them")]
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KafkaPod {
    pub namespace: String,
    pub name: String,
    pub uid: String,
    pub cluster: Option<String>,
    pub node_id: Option<i32>,
    /// The pod was created for a node that is both controller and broker.
    pub combined: bool,
    pub ip: Option<String>,
    /// When it got that address.
    pub address_since: Option<jiff::Timestamp>,
    /// Address of its Kubernetes node.
    pub host_ip: Option<String>,
    /// Ports that Kafka listens on, with their names.
    pub ports: Vec<(String, i32)>,
    /// PVCs with Kafka's data.
    pub claims: Vec<String>,
    /// Annotation that changes with the files of client listeners, as the pod was created with it.
    pub listener_files: Option<String>,
    /// Keys that the pod mounts from the Secret with the files of client listeners.
    pub listener_keys: Vec<String>,
    pub delegation_key: Option<String>,
    /// `None` if its broker has no listener for ServiceAccounts, or an operator before 0.7.0 has created it.
    pub token_issuer: Option<String>,
    pub has_tiered_storage: bool,
    pub created: Option<jiff::Timestamp>,
    /// Somebody has asked for this pod to be replaced.
    pub restart_asked: bool,
    pub restart_forced: bool,
    /// Its Kubernetes node. Once the pod has one, Kubernetes doesn't delete any of its PVCs (`pvc-protection`).
    pub worker_node: Option<String>,
    /// Condition `Ready`.
    pub ready: bool,
    /// When a Kafka process that had been ready became unready.
    pub unready_since: Option<jiff::Timestamp>,
    /// A container runs, whether it's ready or not.
    pub running: bool,
    /// Identifies the Kafka process. It changes when the container restarts.
    pub process: Option<String>,
    pub terminating: bool,
    /// When the grace period of its deletion ends, if the pod is being deleted.
    pub ends: Option<jiff::Timestamp>,
    /// Hash of everything that a restart would change, from when the pod was created.
    pub revision: Option<String>,
    /// Serial number of the node certificate, from when the pod was created.
    pub certificate: Option<String>,
    /// Kafka version of its image; `None` if an older operator created the pod, or if it hasn't started yet.
    pub kafka_version: Option<String>,
    /// ConfigMaps that the pod mounts.
    pub config_maps: Vec<String>,
    /// What the pod waits for, in the words of Kubernetes, if that needs no action.
    pub waiting: Option<String>,
    /// Why the pod isn't running, in the words of Kubernetes.
    pub trouble: Option<String>,
    /// That is only a killed process, which the kubelet restarts without a delay.
    pub was_killed_once: bool,
    /// The scheduler has rejected it.
    pub is_unschedulable: bool,
    /// Kubernetes can't start one of its containers, for example because the image doesn't exist.
    pub unstartable: bool,
    /// The init container that keeps Kafka from starting.
    pub failed_init_container: Option<String>,
    /// Why the pod's own check doesn't let Kafka start.
    pub start_blocked: Option<String>,
    /// The same for programs.
    pub start_block: Option<StartBlock>,
    /// When that check has found a volume full.
    pub volume_full_at: Option<jiff::Timestamp>,
    /// Identifies a consent to lose records. It changes with the pod, and with the value of the annotation.
    pub loss_consent: Option<String>,
}

impl KafkaPod {
    pub fn of(pod: &Pod) -> Self {
        let annotation = |name: &str| {
            let value = pod.annotations().get(name);
            value.filter(|value| value.len() <= LONGEST_ANNOTATION).cloned()
        };
        let consent = annotation(ACCEPT_DATA_LOSS);
        let consent = consent.filter(|value| value == "true" || value.parse::<jiff::Timestamp>().is_ok());
        let status = pod.status.as_ref();
        let spec = pod.spec.as_ref();

        Self {
            namespace: pod.namespace().unwrap_or_default(),
            name: pod.name_any(),
            uid: pod.uid().unwrap_or_default(),
            cluster: pod.labels().get(labels::CLUSTER).cloned(),
            node_id: pod.labels().get(labels::NODE_ID).and_then(|id| id.parse().ok()),
            combined: [labels::BROKER, labels::CONTROLLER]
                .iter()
                .all(|role| pod.labels().contains_key(*role)),
            ip: status.and_then(|status| status.pod_ip.clone()),
            address_since: address_since(pod),
            host_ip: status.and_then(|status| status.host_ip.clone()),
            ports: spec.map_or_default(ports),
            claims: spec.map_or_default(claims),
            listener_files: annotation(labels::LISTENER_FILES),
            listener_keys: spec.map_or_default(listener_keys),
            delegation_key: annotation(labels::DELEGATION_KEY),
            token_issuer: annotation(labels::TOKEN_ISSUER),
            has_tiered_storage: annotation(labels::TIERED_STORAGE).is_some(),
            created: pod.creation_timestamp().map(|time| time.0),
            restart_asked: super::pod_phase::restart_asked(pod),
            restart_forced: annotation(RESTART).is_some_and(|value| value == FORCE),
            worker_node: spec.and_then(|spec| spec.node_name.clone()),
            ready: status.is_some_and(is_ready),
            unready_since: status.and_then(unready_since),
            running: status.is_some_and(is_running),
            process: process(pod),
            terminating: pod.metadata.deletion_timestamp.is_some(),
            ends: pod.metadata.deletion_timestamp.as_ref().map(|time| time.0),
            revision: annotation(labels::REVISION),
            certificate: annotation(labels::CERTIFICATE),
            kafka_version: status.and_then(kafka_version),
            config_maps: spec
                .and_then(|spec| spec.volumes.as_ref())
                .into_iter()
                .flatten()
                .filter_map(|volume| Some(volume.config_map.as_ref()?.name.clone()))
                .collect(),
            waiting: status
                .and_then(unscheduled_reason)
                .filter(|why| is_waiting_for_volume(why))
                .or_else(|| status.and_then(container_status::orderly_exit)),
            trouble: status.and_then(trouble),
            was_killed_once: status.is_some_and(container_status::is_single_kill),
            is_unschedulable: status.and_then(unscheduled_reason).is_some(),
            unstartable: status.is_some_and(container_status::unstartable),
            failed_init_container: status.and_then(container_status::failed_init_container),
            start_blocked: status.and_then(container_status::start_blocked),
            start_block: status.and_then(container_status::start_block),
            volume_full_at: status.and_then(container_status::volume_full_at),
            loss_consent: consent.map(|value| format!("{} {value}", pod.uid().unwrap_or_default())),
        }
    }

    /// Whether any of these pods is both controller and broker. The resource doesn't tell that, because pods keep their
    /// roles until they are replaced.
    pub fn any_combined(pods: &[Self]) -> bool {
        pods.iter().any(|pod| pod.combined)
    }

    /// Whether the pod is ready, and isn't being deleted.
    pub const fn serves(&self) -> bool {
        self.ready && !self.terminating
    }

    /// Whether the pod still exists long after it should have ended.
    pub fn is_overdue(&self, now: jiff::Timestamp) -> bool {
        self.ends
            .is_some_and(|ends| now.duration_since(ends) > TERMINATION_TIMEOUT)
    }

    /// Whether Kafka keeps crashing, or can't start at all.
    pub const fn cannot_run(&self) -> bool {
        let is_stuck = self.trouble.is_some() && !self.was_killed_once || self.volume_full_at.is_some();
        is_stuck && !self.ready && self.unready_since.is_none()
    }

    /// Whether the pod serves, and was created with this revision.
    pub fn runs(&self, revision: Option<&String>) -> bool {
        self.serves() && self.revision.as_ref() == revision
    }

    /// The port on which the pod has a client listener.
    pub fn port_of(&self, listener: &str) -> Option<i32> {
        self.ports
            .iter()
            .find_map(|(name, port)| (name == listener).then_some(*port))
    }

    /// Its IP address as it's written before a port: an IPv6 address is in brackets (RFC 3986 §3.2.2).
    pub fn host(&self) -> Option<String> {
        let ip = self.ip.as_deref()?;
        Some(if ip.contains(':') {
            format!("[{ip}]")
        } else {
            ip.to_owned()
        })
    }
}

/// Identifies the Kafka process in the pod. Each new process has read its settings again.
pub fn process(pod: &Pod) -> Option<String> {
    let kafka = container_status::kafka(pod.status.as_ref()?)?;
    let running = kafka.state.as_ref()?.running.as_ref()?;
    let since = running.started_at.as_ref().map(|time| time.0.to_string());
    Some(format!("{} {}", pod.uid()?, since.unwrap_or_default()))
}

/// A pod gets an address with its sandbox, so also when its Kubernetes node has restarted.
fn address_since(pod: &Pod) -> Option<jiff::Timestamp> {
    let status = pod.status.as_ref().filter(|status| status.pod_ip.is_some())?;

    let sandbox = pod_condition(status, "PodReadyToStartContainers");
    let since = sandbox.and_then(|sandbox| sandbox.last_transition_time.clone());
    since.or_else(|| pod.creation_timestamp()).map(|time| time.0)
}

fn kafka_version(status: &PodStatus) -> Option<String> {
    let mut containers = status.init_container_statuses.iter().flatten();
    let format = containers.find(|container| container.name == "format")?;
    let termination_message = format.state.as_ref()?.terminated.as_ref()?.message.as_ref()?;
    termination_message.strip_prefix(KAFKA_VERSION).map(str::to_owned)
}

fn ports(spec: &PodSpec) -> Vec<(String, i32)> {
    let containers = spec.containers.iter().flat_map(|container| &container.ports);
    containers
        .flatten()
        .filter_map(|port| Some((port.name.clone()?, port.container_port)))
        .collect()
}

/// The PVCs with Kafka's data.
pub fn claims(spec: &PodSpec) -> Vec<String> {
    let data = spec
        .volumes
        .iter()
        .flatten()
        .filter(|volume| volume.name.starts_with("data-"));
    data.filter_map(|volume| Some(volume.persistent_volume_claim.as_ref()?.claim_name.clone()))
        .collect()
}

fn listener_keys(spec: &PodSpec) -> Vec<String> {
    let volumes = spec.volumes.iter().flatten();
    let secrets = volumes.filter(|volume| volume.name == LISTENERS);
    let items = secrets.flat_map(|volume| volume.secret.iter().flat_map(|secret| secret.items.iter().flatten()));
    items.map(|item| item.key.clone()).collect()
}

fn is_ready(status: &PodStatus) -> bool {
    pod_condition(status, "Ready").is_some_and(|ready| ready.status == "True")
}

fn unready_since(status: &PodStatus) -> Option<jiff::Timestamp> {
    let kafka = container_status::kafka(status).filter(|container| container.started == Some(true))?;
    let started = kafka.state.as_ref()?.running.as_ref()?.started_at.as_ref()?.0;

    let unready = pod_condition(status, "Ready").filter(|ready| ready.status != "True")?;

    // A quick restart can be noticed after the next process has started. Three failed probes take longer.
    let since = unready.last_transition_time.as_ref()?.0;
    (since.duration_since(started).as_secs() > 10).then_some(since)
}

fn is_running(status: &PodStatus) -> bool {
    let running = |state: &Option<ContainerState>| state.as_ref().is_some_and(|state| state.running.is_some());
    status
        .container_statuses
        .iter()
        .flatten()
        .any(|container| running(&container.state))
}

/// Why the pod has no Kubernetes node.
fn unscheduled_reason(status: &PodStatus) -> Option<String> {
    let condition = pod_condition(status, "PodScheduled").filter(|scheduled| scheduled.status == "False")?;
    let why = condition.message.as_deref().or(condition.reason.as_deref())?;

    // After this the scheduler describes what preemption would do, which doesn't help anybody.
    let cause = [" no new claims to deallocate", " preemption: "]
        .iter()
        .fold(why, |cause, end| cause.split(end).next().unwrap_or(cause));

    // Kubernetes 1.34 appends these words to a complete sentence.
    let sentence = cause.strip_suffix(" not found").filter(|rest| rest.ends_with('.'));
    let cause = sentence.unwrap_or(cause);

    let cause = cause
        .split_once(" nodes are available: ")
        .map_or(cause, |(_, cause)| cause);
    let cause = cause.replace("were unschedulable", "were cordoned");
    Some(format!("no Kubernetes node can take the pod: {cause}"))
}

/// Whether the scheduler waits for a volume that is still being provisioned.
fn is_waiting_for_volume(why: &str) -> bool {
    let is_claim_missing = why.contains("persistentvolumeclaim \"") && why.contains("not found");
    is_claim_missing || why.contains("unbound immediate PersistentVolumeClaims")
}

/// The first reason why the pod doesn't run: it can't be scheduled, or a container is waiting or has failed.
fn trouble(status: &PodStatus) -> Option<String> {
    if let Some(why) = unscheduled_reason(status) {
        return (!is_waiting_for_volume(&why)).then_some(why);
    }
    container_status::last_failure(status)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn unscheduled_because(message: &str) -> KafkaPod {
        let condition =
            json!({"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message});
        let pod = json!({"metadata": {"name": "p"}, "status": {"conditions": [condition]}});
        KafkaPod::of(&serde_json::from_value(pod).unwrap())
    }

    #[test]
    fn a_volume_that_is_being_provisioned_is_not_a_problem() {
        for message in [
            "persistentvolumeclaim \"data-0-orders-brokers-100-0\" not found",
            "0/3 nodes are available: persistentvolumeclaim \"data-0-orders-brokers-100-0\" not found.",
            "0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims.",
        ] {
            let pod = unscheduled_because(message);
            assert!(pod.trouble.is_none() && pod.waiting.is_some(), "{message}");
        }
    }

    #[test]
    fn the_scheduler_message_is_reported_without_its_preemption_part() {
        let pod = unscheduled_because(
            "0/3 nodes are available: 1 node(s) were unschedulable, 2 node(s) didn't match PersistentVolume's node \
             affinity. preemption: 0/3 nodes are available: 3 Preemption is not helpful for scheduling.",
        );
        let expected = "no Kubernetes node can take the pod: 1 node(s) were cordoned, \
                        2 node(s) didn't match PersistentVolume's node affinity.";
        assert_eq!((pod.trouble.as_deref(), pod.waiting), (Some(expected), None));

        let pod =
            unscheduled_because("0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims. not found");
        let expected = "no Kubernetes node can take the pod: pod has unbound immediate PersistentVolumeClaims.";
        assert_eq!(pod.waiting.as_deref(), Some(expected));

        let pod = unscheduled_because(
            "0/1 nodes are available: 1 Insufficient cpu. no new claims to deallocate, preemption: 0/1 nodes are \
             available: 1 Preemption is not helpful for scheduling.",
        );
        let expected = "no Kubernetes node can take the pod: 1 Insufficient cpu.";
        assert_eq!(pod.trouble.as_deref(), Some(expected));
    }
}
