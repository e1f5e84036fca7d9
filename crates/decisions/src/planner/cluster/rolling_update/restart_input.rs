//! Builds the nodes and the policy for `planner::rolling_update`.

use crate::model::time::maintenance_windows;
use crate::model::{Node, Schedule, WindowState};
use crate::planner::cluster::action::Plan;
use crate::planner::cluster::certificates::certificate_reload;
use crate::planner::cluster::disks::{disk_protection, volume_growth};
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::probe::leaders;
use crate::planner::cluster::report::Report;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::planner::cluster::snapshot::pod_phase::RESTART;
use crate::planner::rolling_update::{self, Disks, PodRequest, Policy, RestartReason, SingleReplica, Software};
use crate::planner::teams::TopicOwners;
use jiff::{SignedDuration, Timestamp};
use kube::ResourceExt;
use productionkafka_api::{ProductionKafka, RolloutStatus, SingleReplicaPartitions};

/// A kubelet that can grow a file system in use does so within two minutes.
const ONLINE_RESIZE_TIMEOUT: SignedDuration = SignedDuration::from_mins(5);

/// Whether the pod may need a restart, according to the watch cache. The planner checks the live pod afterwards, so
/// this may return true too often, but must not miss a pod that needs a restart.
pub fn is_outdated(input: &ClusterInput, node: &Node<'_>, last: Option<&RolloutStatus>) -> bool {
    let Some(pod) = input.pod(node) else { return false };

    let certificates = &input.snapshot.certificates.nodes;
    let runs = pod.certificate.as_deref();
    let revision = input.revision(node);
    let serial = certificates.wanted(node.id, runs, input.now);

    let mut answers = last.into_iter().flat_map(|last| &last.answered);
    let is_new = |asked: Timestamp| {
        pod.created.is_some_and(|created| asked > created)
            && !answers.any(|answer| answer.node == node.id && answer.asked.parse().ok() == Some(asked))
    };

    revision.is_some() && revision != pod.revision.as_ref()
        || serial.is_some() && serial != runs
        || certificates.has_ended(node.id, runs, input.now)
        || !extra_restart_reasons(input, node, pod).is_empty()
        || pod.restart_asked
        || last_request(input, node).is_some_and(is_new)
}

/// Reasons to restart a pod that don't change its revision.
pub fn extra_restart_reasons(input: &ClusterInput, node: &Node<'_>, pod: &KafkaPod) -> Vec<RestartReason> {
    let resizes = &input.snapshot.volumes.resizes;
    let mut pending = node.disks.iter().filter_map(|disk| resizes.get(&disk.claim));
    let awaits_resize = pending.any(|since| {
        input.now.duration_since(*since) > ONLINE_RESIZE_TIMEOUT && pod.created.is_some_and(|created| created < *since)
    });

    let mut reasons = Vec::new();
    if certificate_reload::needs_restart(input, pod) {
        reasons.push(RestartReason::CertificateRenewed);
    }
    let keys = input.snapshot.addresses.usable_signing_keys();
    if keys.is_some_and(|keys| pod.token_issuer.as_ref().is_some_and(|issuer| *issuer != keys.issuer)) {
        reasons.push(RestartReason::TokenIssuerChanged);
    }
    if awaits_resize {
        reasons.push(RestartReason::FileSystemResizePending);
    }
    // The watch cache may still have the pod whose volume was offline.
    if volume_growth::awaits_restart(input, node) && input.pod(node).is_some_and(|cached| cached.process == pod.process)
    {
        reasons.push(RestartReason::OfflineVolumeEnlarged);
    }
    reasons
}

/// All nodes, each with its live pod.
pub fn nodes(input: &ClusterInput, plan: &mut Plan) -> Vec<rolling_update::Node> {
    let filling = disk_protection::brokers_blocking_restarts(input);
    input
        .nodes()
        .iter()
        .map(|node| planner_node(input, node, filling.contains(&node.id), plan))
        .collect()
}

fn planner_node(input: &ClusterInput, node: &Node<'_>, fills_up: bool, plan: &mut Plan) -> rolling_update::Node {
    let live = input.live.pod(&node.names.pod);
    let certificates = &input.snapshot.certificates.nodes;
    let pod = live.map(|live| &live.summary);
    let runs = pod.and_then(|pod| pod.certificate.as_deref());

    // An annotation on the pod has no time. It counts as made just after the pod was created, so it always applies to
    // that pod.
    let annotated = pod.filter(|pod| pod.restart_asked).and_then(|pod| pod.created);
    let annotated = annotated.and_then(|created| created.checked_add(SignedDuration::from_millis(1)).ok());

    let is_deleted = |claim: &&String| matches!(input.live.claims.get(*claim), Some(Some(claim)) if claim.is_deleted);
    let deleted = kept_claims(input, node).find(is_deleted);
    let rejected = input.live.replacements.get(&node.id).cloned().flatten();

    // Offline volumes are repaired as on request, because several brokers may have one.
    let extra_restart_reasons = pod.map_or_else(Vec::new, |pod| extra_restart_reasons(input, node, pod));
    let is_repair = extra_restart_reasons.contains(&RestartReason::OfflineVolumeEnlarged);
    let pod_request = match pod {
        Some(pod) if pod.restart_asked && pod.restart_forced => Some(PodRequest::Force),
        Some(pod) if pod.restart_asked || is_repair => Some(PodRequest::Restart),
        _ => None,
    };

    rolling_update::Node {
        id: node.id,
        pool: node.pool.name.clone(),
        rack: node.rack.map(str::to_owned),
        // A controller that gains the role Broker isn't a missing broker before its restart.
        roles: input.current_roles(node),
        leaving: node.leaving,
        wants: Software {
            revision: input.revision(node).cloned().unwrap_or_default(),
            image: input.cluster.image.clone(),
            certificate: certificates.wanted(node.id, runs, input.now).map(str::to_owned),
        },
        ended: certificates.has_ended(node.id, runs, input.now),
        urgent: certificates.is_pressing(node.id, runs, input.now),
        disks: pod.map_or(Disks::Kept, |pod| disks(input, node, pod, plan)),
        is_new: !input.state.bootstrapped,
        extra_restart_reasons,
        pod: live.map(|live| live.pod.clone()),
        address_since: pod.and_then(|pod| pod.address_since),
        restart_asked: last_request(input, node).max(annotated),
        pod_request,
        refused: deleted.map(|claim| deleted_claim_message(claim)).or(rejected),
        other_settings: pod.and_then(|pod| other_settings(node, pod, &plan.report)),
        fills_up,
        waits_for_brokers: pod.is_some_and(|pod| pod.start_blocked.is_some() && pod.volume_full_at.is_none()),
        remote_read: None,
        is_unresolved: leaders::is_unresolved(input, node.id),
        as_leader: leaders::verdict(input, node.id),
        is_stopped: input.cluster.maintenance.stopped.contains(&node.id),
    }
}

/// The PVCs of the live pod that the next one uses, too.
pub fn kept_claims<'a>(input: &'a ClusterInput, node: &'a Node<'_>) -> impl Iterator<Item = &'a String> {
    let pod = input.live.pod(&node.names.pod);
    let claims = node.disks.iter().map(|disk| &disk.claim);
    claims.filter(move |claim| pod.is_some_and(|pod| pod.summary.claims.contains(claim)))
}

/// A volume that is replaced counts as one with data, unless its PVC is known to be missing or was never bound.
fn disks(input: &ClusterInput, node: &Node<'_>, pod: &KafkaPod, plan: &mut Plan) -> Disks {
    let mut disks = Disks::Kept;
    let is_replaced = |claim: &&String| node.disks.iter().all(|disk| disk.claim != **claim);
    for claim in pod.claims.iter().filter(is_replaced) {
        match plan.read_claim(input, claim) {
            Some(claim) if claim.as_ref().is_none_or(|claim| !claim.may_have_data) => disks = Disks::Lost,
            _ => return Disks::Replaced,
        }
    }
    disks
}

/// The settings that the broker's current process runs with instead of the wanted ones, as text for the user.
fn other_settings(node: &Node<'_>, pod: &KafkaPod, report: &Report) -> Option<String> {
    if !node.roles.broker {
        return None;
    }

    let process = pod.process.as_ref()?;
    let check = report
        .broker_config
        .as_ref()
        .and_then(|config| config.brokers.get(&node.id));
    match check.filter(|check| check.process == *process) {
        Some(check) => check.differs.clone(),
        None => Some("hasn't reported its settings yet".to_owned()),
    }
}

/// When a user last requested a restart of the whole cluster or of this node. A time in the future doesn't count yet,
/// and must not hide an earlier request.
fn last_request(input: &ClusterInput, node: &Node<'_>) -> Option<Timestamp> {
    let of_all = input.annotation(RESTART).and_then(|time| time.parse().ok());
    let of_node = input.snapshot.restart_requests.get(&node.names.stateful_set).copied();
    of_all.into_iter().chain(of_node).filter(|at| *at <= input.now).max()
}

/// The error message for a restart request that isn't a valid time. Such a request is ignored.
pub fn unreadable_request(resource: &ProductionKafka) -> Option<String> {
    let text = resource.annotations().get(RESTART)?;
    text.parse::<Timestamp>().is_err().then(|| {
        format!(
            "metadata.annotations[{RESTART}]: {text:?} isn't a time such as 2026-01-31T12:00:00Z: nothing is restarted"
        )
    })
}

pub fn policy(input: &ClusterInput) -> Policy {
    let maintenance = &input.cluster.maintenance;
    let schedules: Vec<Schedule> = maintenance
        .windows
        .iter()
        .filter_map(|window| Schedule::parse(window).ok())
        .collect();
    let window = if maintenance.windows.is_empty() {
        WindowState::Always
    } else {
        maintenance_windows::state(&schedules, input.now)
    };

    let dns_cache_time = maintenance.dns_cache_time.unwrap_or(input.snapshot.dns_cache_time);

    Policy {
        dns_cache_time: dns_cache_time.try_into().unwrap_or(SignedDuration::MAX),
        max_unavailable: maintenance.max_unavailable,
        // A pause takes effect even if another part of the resource is invalid.
        paused: maintenance.paused || input.resource.spec.maintenance.paused,
        window,
        single_replica: match maintenance.single_replica {
            SingleReplicaPartitions::Wait => SingleReplica::Block,
            SingleReplicaPartitions::Restart => SingleReplica::Restart,
        },
        topic_owners: TopicOwners {
            teams: input.cluster.teams.clone(),
            accepted_without_spare: input.snapshot.team_topics_without_spare.clone(),
        },
        min_ready_after_restart: input.cluster.timing.min_ready_after_restart,
        canary_soak: maintenance.canary_soak.try_into().unwrap_or(SignedDuration::MAX),
    }
}

pub fn deleted_claim_message(claim: &str) -> String {
    format!(
        "PVC {claim} is being deleted: its data is lost when the pod ends. To start this node with an empty disk, \
         delete the pod"
    )
}
