//! Finds the pods that should restart, with reasons and in order. Only the pods themselves count: a pod that is up to
//! date is never due, unless a user requests a restart.

use super::index::Index;
use super::input::{Disks, Node, Phase, PlannerInput, Pod, Recovery, RestartReason};
use super::state::State;
use jiff::{SignedDuration, Timestamp};

/// How long a pod may take to start before it counts as stuck. A pod that recovers its logs or still serves is never
/// deleted for that.
pub const POD_START_TIMEOUT: SignedDuration = SignedDuration::from_mins(5);

/// A pod that should be replaced.
#[derive(Clone, Debug)]
pub(crate) struct OutdatedPod<'a> {
    pub node: &'a Node,
    pub pod: &'a Pod,
    pub why: Vec<RestartReason>,
}

impl OutdatedPod<'_> {
    /// Whether the restart doesn't wait for a maintenance window: a user requested it, the certificate is about to
    /// expire, or replicas are offline or logins fail until then.
    pub fn is_urgent(&self) -> bool {
        let repairs = [RestartReason::OfflineVolumeEnlarged, RestartReason::TokenIssuerChanged];
        self.node.urgent || self.is_manual() || repairs.iter().any(|reason| self.why.contains(reason))
    }

    pub fn changes_revision(&self) -> bool {
        self.pod.runs.revision != self.node.wants.revision
    }

    pub fn is_manual(&self) -> bool {
        self.why.contains(&RestartReason::ManualRestart)
    }

    /// Whether a maintenance window is open, or the restart needs none.
    pub fn may_begin(&self, input: &PlannerInput<'_>) -> bool {
        input.policy.window.is_open() || self.is_urgent()
    }
}

/// All pods that are due, in restart order: pods that aren't ready, unhealthy brokers, controllers (the active one
/// last), other brokers.
pub(crate) fn outdated_pods<'a>(index: &Index<'a>, state: &State) -> Vec<OutdatedPod<'a>> {
    let staying = index.input.nodes.iter().filter(|node| !node.leaving);
    let mut found: Vec<OutdatedPod<'a>> = staying
        .filter_map(|node| outdated(index.input.now, node, state))
        .collect();
    found.sort_by_key(|due| (rank(index, due), due.node.id));
    found
}

/// Outdated pods of nodes that are being decommissioned. They are replaced only if they fail.
pub(crate) fn outdated_leaving_pods<'a>(input: &PlannerInput<'a>, state: &State) -> Vec<OutdatedPod<'a>> {
    let leaving = input.nodes.iter().filter(|node| node.leaving);
    leaving.filter_map(|node| outdated(input.now, node, state)).collect()
}

fn outdated<'a>(now: Timestamp, node: &'a Node, state: &State) -> Option<OutdatedPod<'a>> {
    let pod = node.pod.as_ref()?;
    let why = reasons(now, node, pod, state);
    let replaceable = !why.is_empty() && !matches!(pod.phase, Phase::Terminating { .. });
    replaceable.then_some(OutdatedPod { node, pod, why })
}

fn rank(index: &Index<'_>, due: &OutdatedPod<'_>) -> u8 {
    let is_active_controller = index.input.kafka.and_then(|kafka| kafka.quorum.leader) == Some(due.node.id);
    match due.node {
        node if !node.is_ready() => u8::from(!node.roles.controller),
        node if node.roles.controller => 3 + u8::from(is_active_controller),
        node if index.behind(node.id) => 2,
        _ => 5,
    }
}

/// Why `pod` should be restarted; empty if it is up to date.
pub(super) fn reasons(now: Timestamp, node: &Node, pod: &Pod, state: &State) -> Vec<RestartReason> {
    let mut why = node.extra_restart_reasons.clone();

    // The revision covers the image. The image alone decides nothing, since admission webhooks may rewrite it.
    if node.wants.revision != pod.runs.revision {
        why.push(if node.wants.image == pod.runs.image {
            RestartReason::ConfigChanged
        } else {
            RestartReason::ImageChanged
        });
        if node.disks != Disks::Kept {
            why.push(RestartReason::VolumeChanged);
        }
    }

    if node.wants.certificate.is_some() && node.wants.certificate != pod.runs.certificate {
        why.push(RestartReason::CertificateRenewed);
    }
    if node.ended {
        why.push(RestartReason::CertificateEnded);
    }
    if has_new_request(now, node, pod, state) {
        why.push(RestartReason::ManualRestart);
    }

    why.sort_unstable();
    why.dedup();
    why
}

/// Whether a user's request applies to this pod. A request counts once per pod, and not before its time: a date in
/// the future would restart the pod again and again.
fn has_new_request(now: Timestamp, node: &Node, pod: &Pod, state: &State) -> bool {
    let answered = state.answered.get(&node.id).copied();
    node.restart_asked
        .is_some_and(|asked| asked > pod.created && asked <= now && answered.is_none_or(|answered| asked > answered))
}

/// Whether the pod has been starting for too long, and isn't recovering its logs.
pub(crate) fn is_stuck(now: Timestamp, phase: &Phase) -> bool {
    match phase {
        Phase::Starting {
            recovery: Recovery::Progressing { .. },
            ..
        } => false,
        Phase::Starting { since, .. } | Phase::Pending { since, .. } => now.duration_since(*since) > POD_START_TIMEOUT,
        _ => false,
    }
}

/// Fingerprint of what all nodes should run (FNV-1a, 64 bits: the same in every build).
pub(crate) fn target(nodes: &[Node]) -> String {
    let mut wanted: Vec<&Node> = nodes.iter().filter(|node| !node.leaving).collect();
    wanted.sort_by_key(|node| node.id);

    let mut hash: u64 = 0xcbf2_9ce4_8422_2325;
    for node in wanted {
        let certificate = node.wants.certificate.as_deref().unwrap_or_default();
        let line = format!(
            "{} {} {} {certificate}\n",
            node.id, node.wants.revision, node.wants.image
        );
        for byte in line.bytes() {
            hash = (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
        }
    }

    format!("{hash:016x}")
}
