//! Builds the planner's input for nodes and policy from the resource, the pods and the rendered objects.

use super::rolling_update::RollingUpdate;
use crate::api::{RolloutStatus, SingleReplicaPartitions};
use crate::controller::cluster::snapshot::deleted_volumes;
use crate::model::{Node, Schedule, WindowState, maintenance_windows};
use crate::planner::cluster::snapshot::pod::{KafkaPod, process};
use crate::planner::cluster::snapshot::pod_phase::{self, RESTART};
use crate::planner::rolling_update::{self, Disks, Policy, Recovery, SingleReplica, Software};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;

impl RollingUpdate<'_> {
    /// Whether the pod may need a restart, according to the watch cache. The planner checks the live pod afterwards, so
    /// this may return true too often, but must not miss a pod that needs a restart.
    pub(crate) fn is_outdated(&self, node: &Node<'_>, pod: &KafkaPod, last: Option<&RolloutStatus>) -> bool {
        let revision = self.revisions.get(&node.names.stateful_set);
        let runs = pod.certificate.as_deref();
        let serial = self.running.wanted(node.id, runs, self.context.now());
        let differs = |wanted: Option<&String>, runs: &Option<String>| wanted.is_some() && wanted != runs.as_ref();
        let answers = last.into_iter().flat_map(|last| &last.answered);
        let mut answers = answers.filter(|answer| answer.node == node.id);
        let asked_anew = |asked: Timestamp| {
            pod.created.is_some_and(|created| asked > created)
                && !answers.any(|answer| {
                    answer
                        .asked
                        .parse::<Timestamp>()
                        .is_ok_and(|answered| answered == asked)
                })
        };
        differs(revision, &pod.revision)
            || serial.is_some() && serial != runs
            || self.running.has_ended(node.id, runs, self.context.now())
            || self.extra_restart_reasons.contains_key(&pod.uid)
            || pod.restart_asked
            || self.last_request(node).is_some_and(asked_anew)
    }

    /// All nodes, each with its pod.
    pub fn nodes(&self, live: &[Pod]) -> Vec<rolling_update::Node> {
        let nodes = self.cluster.nodes(self.state);
        nodes.iter().map(|node| self.node(node, live)).collect()
    }

    fn node(&self, node: &Node<'_>, live: &[Pod]) -> rolling_update::Node {
        let now = self.context.now();
        let found = live.iter().find(|pod| pod.name_any() == node.names.pod);
        let delay = self.delays.get(&node.names.pod);
        // Only a broker has logs that take long to recover.
        let usual = if node.roles.broker {
            Recovery::Unknown
        } else {
            Recovery::No
        };
        let recovery = delay.map_or(usual, |delay| delay.recovery);
        let lost = delay.and_then(|delay| delay.lost.clone());
        let revision = self.revisions.get(&node.names.stateful_set).cloned();
        let pod = found.map(|pod| pod_phase::pod(pod, lost.clone(), recovery, now));
        let runs = pod.as_ref().and_then(|pod| pod.runs.certificate.as_deref());
        let certificate = self.running.wanted(node.id, runs, now).map(str::to_owned);
        let extra_restart_reasons = pod
            .as_ref()
            .and_then(|pod| self.extra_restart_reasons.get(&pod.uid))
            .cloned();
        rolling_update::Node {
            id: node.id,
            pool: node.pool.name.clone(),
            rack: node.rack.map(str::to_owned),
            roles: node.roles,
            leaving: node.leaving,
            wants: Software {
                revision: revision.unwrap_or_default(),
                image: self.cluster.image.clone(),
                certificate,
            },
            ended: self.running.has_ended(node.id, runs, now),
            urgent: self.running.is_pressing(node.id, runs, now),
            disks: found.map_or(Disks::Kept, |pod| deleted_volumes::disks(node, pod)),
            is_new: !self.state.bootstrapped,
            extra_restart_reasons: extra_restart_reasons.unwrap_or_default(),
            pod,
            restart_asked: self.last_request(node).into_iter().chain(asked_of(found)).max(),
            refused: None,
            other_settings: self.other_settings(node, found),
        }
    }

    /// The settings that the broker's current process runs with instead of the wanted ones, as text for the user.
    fn other_settings(&self, node: &Node<'_>, pod: Option<&Pod>) -> Option<String> {
        let known = self.settings.as_ref().filter(|_| node.roles.broker)?;
        let process = process(pod?)?;
        match known.get(&node.id).filter(|standing| standing.process == process) {
            Some(standing) => standing.differs.clone(),
            None => Some("hasn't reported its settings yet".to_owned()),
        }
    }

    /// When a user last requested a restart of the whole cluster or of this node. A time in the future doesn't count yet, and
    /// must not hide an earlier request.
    fn last_request(&self, node: &Node<'_>) -> Option<Timestamp> {
        let of_all = self
            .resource
            .annotations()
            .get(RESTART)
            .and_then(|time| time.parse().ok());
        let of_node = self.restart_requests.get(&node.names.stateful_set).copied();
        of_all
            .into_iter()
            .chain(of_node)
            .filter(|time| *time <= self.context.now())
            .max()
    }

    /// The error message for a restart request that isn't a valid time. Such a request is ignored.
    pub fn unreadable_request(&self) -> Option<String> {
        let text = self.resource.annotations().get(RESTART)?;
        let unreadable = text.parse::<Timestamp>().is_err();
        unreadable.then(|| {
            format!("metadata.annotations[{RESTART}]: {text:?} isn't a time such as 2026-01-31T12:00:00Z: nothing is restarted")
        })
    }

    pub fn policy(&self) -> Policy {
        let maintenance = &self.cluster.maintenance;
        let schedules: Vec<Schedule> = maintenance
            .windows
            .iter()
            .filter_map(|window| Schedule::parse(window).ok())
            .collect();
        let window = if maintenance.windows.is_empty() {
            WindowState::Always
        } else {
            maintenance_windows::state(&schedules, self.context.now())
        };
        Policy {
            max_unavailable: maintenance.max_unavailable,
            // A pause takes effect even if another part of the resource is invalid.
            paused: maintenance.paused || self.resource.spec.maintenance.paused,
            window,
            single_replica: match maintenance.single_replica {
                SingleReplicaPartitions::Wait => SingleReplica::Block,
                SingleReplicaPartitions::Restart => SingleReplica::Restart,
            },
            canary_soak: SignedDuration::ZERO,
        }
    }
}

/// When a restart was requested with an annotation on the pod itself. The time of the request isn't known, so it's the
/// moment after the pod was created: such a request always applies to this pod.
fn asked_of(pod: Option<&Pod>) -> Option<Timestamp> {
    let pod = pod.filter(|pod| pod_phase::restart_asked(pod))?;
    let made = pod.creation_timestamp()?.0;
    made.checked_add(SignedDuration::from_millis(1)).ok()
}
