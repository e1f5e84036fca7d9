//! One status entry per Kafka node: the phase of its pod, and what the pod doesn't run yet.

use super::balance;
use crate::model::start_check::StartBlock;
use crate::model::time::age::is_recent;
use crate::model::{MountedVolume, Node, names};
use crate::planner::capacity::Volume;
use crate::planner::cluster::disks::volume_growth;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::probe::notices;
use crate::planner::cluster::rolling_update::restart_input;
use crate::planner::cluster::snapshot::kafka::KafkaSnapshot;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::planner::rolling_update::{POD_START_TIMEOUT, Recovery, RestartReason};
use crate::render;
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::{NodePhase, NodeReason, NodeStatus, ProductionKafkaStatus, VolumeStatus};
use productionkafka_kafka_client::PartitionState;

/// Most volumes are provisioned within this time.
const PROVISIONING_TIMEOUT: SignedDuration = SignedDuration::from_secs(60);
/// The operator doesn't delete a pod by force: two processes on one disk or with one node id are worse than a missing
/// node. Kubernetes does so once it knows that the Kubernetes node is gone.
const DECLARE_OFF: &str = "If that Kubernetes node is off for good, delete its Node object, or taint it with \
                           node.kubernetes.io/out-of-service=nodeshutdown:NoExecute: only then does Kubernetes delete \
                           the pod";

/// Returns all nodes by id.
pub fn nodes(input: &ClusterInput) -> Vec<NodeStatus> {
    let wanted = input.nodes();
    let mut nodes: Vec<NodeStatus> = wanted.iter().map(|node| node_status(input, node)).collect();
    nodes.sort_by_key(|node| node.id);
    nodes
}

/// The nodes that the status lists. If there are too many, it prefers controllers, then brokers that don't run, then
/// those that wait for a restart.
pub fn listed(mut nodes: Vec<NodeStatus>) -> Vec<NodeStatus> {
    nodes.sort_by_key(|node| {
        (
            !node.is_controller(),
            node.phase == NodePhase::Running,
            node.pending_reasons.is_empty(),
        )
    });
    nodes.truncate(ProductionKafkaStatus::LISTED_NODES);

    nodes.sort_by_key(|node| node.id);
    nodes
}

fn node_status(input: &ClusterInput, node: &Node<'_>) -> NodeStatus {
    let pod = input.pod(node);
    let (phase, message) = node_phase(input, node, pod);
    let volume = |(index, disk): (usize, &MountedVolume)| VolumeStatus {
        name: names::volume(index),
        used_percent: match input.offline_full_at(node.id, index) {
            Some(_) => Some(100),
            None => input.volume_usage(node.id, index).map(Volume::percent),
        },
        size: input
            .snapshot
            .volumes
            .sizes
            .get(&disk.claim)
            .map(|size| size.capacity.clone()),
    };

    NodeStatus {
        id: node.id,
        pool: node.pool.name.clone(),
        roles: node.roles.display().to_owned(),
        rack: node.rack.map(str::to_owned),
        pod: node.names.pod.clone(),
        leaving: node.leaving,
        phase,
        message,
        reason: pod.and_then(|pod| node_reason(input, pod)),
        revision: pod.and_then(|pod| pod.revision.clone()),
        pending_reasons: pod.map_or_default(|pod| pending_restart_reasons(input, node, pod)),
        volumes: node.disks.iter().enumerate().map(volume).collect(),
        load: balance::of_broker(input, node.id),
    }
}

fn node_phase(input: &ClusterInput, node: &Node<'_>, pod: Option<&KafkaPod>) -> (NodePhase, Option<String>) {
    let Some(pod) = pod else {
        if input.cluster.maintenance.stopped.contains(&node.id) {
            return (NodePhase::Stopped, Some("it is out of service".to_owned()));
        }

        let delay = input.snapshot.delays.get(&node.names.pod);
        let rejected = delay.and_then(|delay| delay.rejected.as_ref());
        let rejected = rejected.map(|why| format!("Kubernetes rejects the pod: {why}"));
        let why = rejected.or_else(|| input.snapshot.postponed.get(&node.names.stateful_set).cloned());
        return (
            NodePhase::Missing,
            Some(why.unwrap_or_else(|| "the pod doesn't exist yet".to_owned())),
        );
    };

    // Whatever else the pod says is from before. Kubernetes marks it for deletion after five minutes, and then waits.
    if let Some(lost) = lost_kubernetes_node(input, &pod.name) {
        let why = if pod.terminating {
            format!("{lost}. {DECLARE_OFF}")
        } else {
            format!(
                "{lost}; if it stays dead, run {}",
                input.command("replace", &format!("--node {}", node.id))
            )
        };
        return (NodePhase::Failing, Some(why));
    }

    if pod.terminating {
        return match overdue(pod, input.now) {
            Some(why) => (NodePhase::Failing, Some(why)),
            None => (NodePhase::Pending, Some("the pod is being deleted".into())),
        };
    }

    if let Some(why) = start_blocked(input, pod) {
        let mut why = why.clone();
        if input.state.observed.used_consents.contains_key(&node.id) {
            why.push_str("; the pod's annotation accept-data-loss has counted once: give it a new time as its value");
        }
        return (NodePhase::Failing, Some(why));
    }

    if !pod.running {
        if let Some(trouble) = &pod.trouble {
            let phase = if pod.was_killed_once {
                NodePhase::Starting
            } else {
                NodePhase::Failing
            };
            return (phase, Some(with_zone(trouble, node, pod)));
        }
        let claim = node.disks.first().map(|disk| disk.claim.as_str());
        let why = not_running(input.now, &input.cluster.names.namespace, claim, pod);
        return (NodePhase::Pending, Some(with_new_pod(why, input, node, pod)));
    }

    if !pod.ready {
        return unready_pod_phase(input, node, pod);
    }

    if let Some(dirs) = input.failed_dirs(node.id) {
        return (NodePhase::Failing, Some(failed_disk(input, node, dirs)));
    }

    let fenced = input
        .kafka()
        .and_then(|kafka| kafka.brokers.as_ref())
        .and_then(|view| view.brokers.iter().find(|broker| broker.id == node.id))
        .is_some_and(|broker| broker.fenced);
    if node.roles.broker && fenced {
        let why = format!("Kafka fences the broker; if that lasts, {}", cure(input, node));
        return (NodePhase::Fenced, Some(why));
    }

    let deleted_disk = node
        .disks
        .iter()
        .find(|disk| input.snapshot.volumes.deleted.contains(&disk.claim));
    let settings = input
        .report
        .broker_config
        .as_ref()
        .and_then(|settings| settings.rejected_by(node.id));
    let message = deleted_disk.map(|disk| restart_input::deleted_claim_message(&disk.claim));
    let mut entries = input.report.out_of_service.iter();
    let service = entries
        .find(|entry| entry.node == node.id)
        .map(|entry| entry.phase.to_string().to_lowercase());
    (NodePhase::Running, message.or(settings.map(str::to_owned)).or(service))
}

fn node_reason(input: &ClusterInput, pod: &KafkaPod) -> Option<NodeReason> {
    if lost_kubernetes_node(input, &pod.name).is_some() {
        return Some(NodeReason::KubernetesNodeLost);
    }
    if pod.terminating {
        return None;
    }
    if start_blocked(input, pod).is_none() {
        return pod.is_unschedulable.then_some(NodeReason::Unschedulable);
    }

    Some(match pod.start_block.as_ref()? {
        StartBlock::VolumeFull(_) => NodeReason::VolumeFull,
        StartBlock::RecordsAtRisk => NodeReason::RecordsAtRisk,
        StartBlock::BrokerAbsent => NodeReason::BrokerAbsent,
        StartBlock::QuorumRecovering => NodeReason::QuorumRecovering,
    })
}

/// Says so if the Kubernetes node of the pod with this name doesn't answer.
pub(super) fn lost_kubernetes_node<'a>(input: &'a ClusterInput, pod: &str) -> Option<&'a String> {
    input.snapshot.delays.get(pod)?.lost.as_ref()
}

/// The pod keeps the message until Kafka has started, but a log recovery shows that the block has ended.
pub(super) fn start_blocked<'a>(input: &ClusterInput, pod: &'a KafkaPod) -> Option<&'a String> {
    match input.snapshot.delays.get(&pod.name).map(|delay| delay.recovery) {
        Some(Recovery::Progressing { .. }) => None,
        _ => pod.start_blocked.as_ref(),
    }
}

/// Why a pod doesn't run yet. If it waits for its volume for longer than usual, the scheduler doesn't say why there is
/// no volume, and for up to ten minutes it may say nothing at all. `claim`: the PVC of the first volume.
fn not_running(now: Timestamp, namespace: &str, claim: Option<&str>, pod: &KafkaPod) -> String {
    let is_late = || {
        pod.created
            .is_some_and(|created| now.duration_since(created) > PROVISIONING_TIMEOUT)
    };
    match claim {
        Some(claim) if pod.worker_node.is_none() && is_late() => {
            format!(
                "the pod waits for its volume. If it isn't created soon, `kubectl describe pvc {claim} -n {namespace}` says why"
            )
        }
        _ => pod.waiting.as_deref().unwrap_or("the pod is being started").to_owned(),
    }
}

/// Names the cause of a start if a broker that has served gets a new pod, so that it doesn't look like a crash.
fn with_new_pod(why: String, input: &ClusterInput, node: &Node<'_>, pod: &KafkaPod) -> String {
    let has_served = input.state.observed.served_claims.contains_key(&node.id);
    let is_new = pod
        .created
        .is_some_and(|created| is_recent(created, POD_START_TIMEOUT, input.now));
    if !has_served || !is_new || pod.waiting.is_some() || pod.unready_since.is_some() {
        return why;
    }

    let rollout = input.status().and_then(|status| status.rollout.as_ref());
    if rollout.is_some_and(|rollout| rollout.current.iter().any(|current| current.node == node.id)) {
        format!("{why}, after a planned restart")
    } else if input.report.out_of_service.iter().any(|entry| entry.node == node.id) {
        format!("{why}, after a stop")
    } else {
        format!("{why}, after the previous pod was deleted")
    }
}

/// Adds the node's zone to the scheduler's message, which doesn't name it.
fn with_zone(trouble: &str, node: &Node<'_>, pod: &KafkaPod) -> String {
    match node.rack {
        Some(zone) if pod.worker_node.is_none() => {
            format!("{} (it must run in zone {zone})", trouble.trim_end_matches('.'))
        }
        _ => trouble.to_owned(),
    }
}

/// Phase of a pod that runs and isn't ready.
fn unready_pod_phase(input: &ClusterInput, node: &Node<'_>, pod: &KafkaPod) -> (NodePhase, Option<String>) {
    let delay = input.snapshot.delays.get(&pod.name);
    if let Some(Recovery::Progressing { logs_left }) = delay.map(|delay| delay.recovery) {
        let why = format!("Kafka recovers its logs after an unclean stop, {logs_left} to go");
        return (NodePhase::Starting, Some(why));
    }

    // A controller is also unready while there is no quorum.
    if let Some(since) = pod.unready_since
        && node.roles.broker
        && input.quorum().is_some()
    {
        return (NodePhase::Failing, Some(unready_broker(input, node, since)));
    }

    let starting = || {
        if let Some(since) = pod.unready_since {
            return format!("its process runs, but isn't ready since {since}");
        }
        let why = pod.waiting.as_deref().unwrap_or("Kafka is starting or not ready");
        with_new_pod(why.to_owned(), input, node, pod)
    };
    let why = pod.trouble.clone().unwrap_or_else(starting);
    // Between two crashes, the process runs for a moment.
    let has_served = input.state.observed.served_claims.contains_key(&node.id);
    let has_crashed = pod.trouble.is_some() && !pod.was_killed_once;
    let is_outage = has_served && has_crashed && input.partitions().is_none();
    let phase = if is_outage {
        NodePhase::Failing
    } else {
        NodePhase::Starting
    };
    (phase, Some(why))
}

/// A broker that keeps up doesn't hang, and a restart would do harm: without DNS, it couldn't start again.
/// A restart doesn't cure a bad disk or Kubernetes node, but only other brokers can take over.
fn cure(input: &ClusterInput, node: &Node<'_>) -> String {
    let run = |subcommand| format!("run {}", input.command(subcommand, &format!("--node {}", node.id)));
    if input.cluster.brokers() <= 1 {
        run("restart")
    } else if input
        .status()
        .is_none_or(|status| notices::can_be_spared(status, node.id))
    {
        run("stop")
    } else {
        "check its CPU, volumes and network".to_owned()
    }
}

fn unready_broker(input: &ClusterInput, node: &Node<'_>, since: Timestamp) -> String {
    let is_slow = input
        .snapshot
        .probe
        .as_ref()
        .is_some_and(|probe| probe.slow_broker == Some(node.id));
    let cure = cure(input, node);

    if is_slow {
        return format!("the broker is slow, and writes wait for it; {cure}");
    }
    if input.kafka().is_some_and(|kafka| keeps_up(kafka, node.id)) {
        return format!(
            "the broker is in sync, but its readiness probe fails since {since}; check DNS and the events of pod {}",
            node.names.pod
        );
    }
    format!("the broker hangs or is fenced since {since}; if that lasts, {cure}")
}

/// Whether the broker isn't fenced, has all its replicas in sync, and follows the metadata log. Idle replicas stay in
/// sync on a volume that hangs, but that log is never idle.
fn keeps_up(kafka: &KafkaSnapshot, broker: i32) -> bool {
    let Some(view) = &kafka.partitions else { return false };
    let is_behind =
        |partition: &PartitionState| partition.replicas.contains(&broker) && !partition.isr.contains(&broker);
    kafka.all_serving().any(|id| id == broker)
        && !kafka.stale_brokers().contains(&broker)
        && !view.partitions.iter().any(is_behind)
}

fn restart_command(input: &ClusterInput, node: &Node<'_>) -> String {
    input.command("restart", &format!("--node {}", node.id))
}

/// Kafka keeps running without a failed disk, and uses it again only after a restart.
fn failed_disk(input: &ClusterInput, node: &Node<'_>, dirs: &[String]) -> String {
    let claim = |dir: &String| {
        let is_mounted_there = |(index, _): &(usize, &MountedVolume)| *dir == render::log_dir(*index);
        let disk = node.disks.iter().enumerate().find(is_mounted_there);
        disk.map_or_else(|| dir.clone(), |(_, disk)| format!("{dir} (claim {})", disk.claim))
    };
    let named: Vec<String> = dirs.iter().map(claim).collect();
    let which = if named.is_empty() {
        "a log directory".to_owned()
    } else {
        named.join(", ")
    };

    if let Some(index) = (0..node.disks.len()).find(|index| input.offline_full_at(node.id, *index).is_some()) {
        let remedy = if node
            .pool
            .volumes
            .get(index)
            .is_some_and(|volume| volume.max_size.is_some())
        {
            let obstacle = volume_growth::obstacle(input, &[]);
            obstacle.unwrap_or_else(|| "the operator enlarges it, and then restarts the broker".to_owned())
        } else {
            format!("raise its size, and then run {}", restart_command(input, node))
        };
        return format!(
            "Kafka has taken {which} offline, because {} is full; {remedy}",
            names::volume(index)
        );
    }

    format!(
        "Kafka has taken {which} offline after an error. The replicas on it are offline; other disks work. Enlarge the \
         volume if it is full, or else repair the disk, and run {}; or use `replace` to start with an empty one",
        restart_command(input, node)
    )
}

/// Explains what to do about a pod that should have ended. The operator may not be allowed to read its Kubernetes node.
fn overdue(pod: &KafkaPod, now: Timestamp) -> Option<String> {
    let worker_node = pod.worker_node.as_deref().unwrap_or("its Kubernetes node");
    pod.is_overdue(now)
        .then(|| format!("the pod should have ended and {worker_node} doesn't confirm it. {DECLARE_OFF}"))
}

/// Why the pod doesn't match the resource, derived from the pod itself.
fn pending_restart_reasons(input: &ClusterInput, node: &Node<'_>, pod: &KafkaPod) -> Vec<String> {
    let mut reasons = Vec::new();
    let wanted = input.revision(node);
    if wanted.is_some() && pod.revision.as_ref() != wanted {
        reasons.push("the pod runs an older configuration".to_owned());
    }

    let runs = pod.certificate.as_deref();
    let serial = input.snapshot.certificates.nodes.wanted(node.id, runs, input.now);
    if serial.is_some() && serial != runs {
        reasons.push("the pod was started with an older certificate".to_owned());
    }

    let disks = input.state.disks.get(&node.id);
    if disks.is_some_and(|disks| disks.differs(&node.pool.volumes)) {
        reasons.push("the resource asks for other volumes".to_owned());
    }

    if restart_input::extra_restart_reasons(input, node, pod).contains(&RestartReason::FileSystemResizePending) {
        reasons.push("the file system of a volume grows when the pod is replaced".to_owned());
    }

    if pod.restart_asked {
        reasons.push("a restart of the pod was requested".to_owned());
    }

    reasons
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::partitions::offline;
    use productionkafka_kafka_client::{BrokerState, ClusterView, PartitionsView};
    use serde_json::json;

    #[test]
    fn an_unready_broker_counts_as_hanging_only_if_it_is_fenced_or_behind() {
        for (fenced, isr, expected) in [
            (false, Some(vec![1, 2]), true),
            (false, Some(vec![2, 3]), false),
            (true, Some(vec![1, 2, 3]), false),
            (false, None, false),
        ] {
            let broker = BrokerState {
                id: 1,
                host: String::new(),
                port: 9091,
                rack: None,
                fenced,
            };
            let kafka = KafkaSnapshot {
                brokers: Some(ClusterView {
                    cluster_id: String::new(),
                    controller_id: None,
                    brokers: vec![broker],
                }),
                partitions: isr.clone().map(|isr| PartitionsView {
                    partitions: vec![PartitionState { isr, ..offline() }],
                    ..PartitionsView::default()
                }),
                ..KafkaSnapshot::default()
            };

            assert_eq!(keeps_up(&kafka, 1), expected, "fenced: {fenced}, in sync: {isr:?}");
        }
    }

    #[test]
    fn a_pod_that_waits_long_for_its_volume_names_the_pvc() {
        let message = "0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims. not found";
        let unbound = json!({"type": "PodScheduled", "status": "False", "message": message});
        for conditions in [json!([unbound]), json!([])] {
            let pod = json!({"metadata": {"name": "p", "creationTimestamp": "2026-01-01T00:00:00Z"},
                "status": {"conditions": conditions}});
            let pod = KafkaPod::of(&serde_json::from_value(pod).unwrap());

            let says = |time: &str| not_running(time.parse().unwrap(), "kafka", Some("data-0"), &pod);
            assert!(!says("2026-01-01T00:00:30Z").contains("describe pvc"));
            assert!(says("2026-01-01T00:02:00Z").contains("`kubectl describe pvc data-0 -n kafka`"));
        }
    }
}
