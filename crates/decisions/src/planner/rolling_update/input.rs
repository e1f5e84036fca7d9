//! Input of the planner: pods, Kafka's answers, the policy and the saved state. The caller gathers these facts.
//!
//! Before it acts, the caller must list the pods live and ask Kafka after that (`PlannerInput::pods_at`). Then every
//! pod that is ready here was ready before Kafka reported which replicas are in sync.

use super::state::State;
use crate::model::{Roles, WindowState};
use crate::planner::teams::TopicOwners;
use jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

/// Everything a decision depends on.
#[derive(Clone, Copy, Debug)]
pub struct PlannerInput<'a> {
    pub now: Timestamp,
    /// When listing the pods began, on the operator's clock.
    pub pods_at: Timestamp,
    /// `None` if Kafka can't be reached.
    pub kafka: Option<&'a KafkaView>,
    /// Every node that the resource asks for, and nodes that are being decommissioned.
    pub nodes: &'a [Node],
    pub policy: &'a Policy,
    /// The state saved in `status.rollout`.
    pub state: &'a State,
}

/// The user's policy for restarts.
#[derive(Clone, Debug)]
pub struct Policy {
    /// How many brokers of one rack may be down at once; at least 1.
    pub max_unavailable: usize,
    pub paused: bool,
    pub window: WindowState,
    pub single_replica: SingleReplica,
    pub topic_owners: TopicOwners,
    /// How long the first broker with a new revision must lead before the next one restarts. If zero, it only has
    /// to be in sync.
    pub canary_soak: SignedDuration,
    /// How long DNS caches may keep the former address of a pod.
    pub dns_cache_time: SignedDuration,
    /// How long a pod whose container has restarted must be ready before it counts as stable.
    pub min_ready_after_restart: SignedDuration,
}

/// What to do with brokers of partitions that can't stay writable during a restart, because they have no more
/// replicas than must be in sync.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SingleReplica {
    /// Wait until a user changes the topic or this policy.
    #[default]
    Block,
    /// Restart when all replicas of these partitions are in sync. The partitions are unavailable meanwhile.
    Restart,
}

/// Kafka's answers from one observation.
#[derive(Clone, Debug)]
pub struct KafkaView {
    /// When the observation began, on the operator's clock.
    pub taken_at: Timestamp,
    /// Whether the requests for the quorum, brokers, all partitions and reassignments all succeeded.
    pub complete: bool,
    pub quorum: Quorum,
    pub brokers: BTreeMap<i32, Broker>,
    pub partitions: Vec<Partition>,
}

/// The metadata quorum (`DescribeQuorum`).
#[derive(Clone, Debug, Default)]
pub struct Quorum {
    /// The active controller.
    pub leader: Option<i32>,
    pub voters: Vec<Voter>,
    /// Unfenced brokers that are behind on the metadata log.
    pub stale_brokers: BTreeSet<i32>,
}

#[derive(Clone, Copy, Debug)]
pub struct Voter {
    pub id: i32,
    /// Whether it had caught up within the last `controller.quorum.fetch.timeout.ms`, on the leader's clock.
    pub caught_up: bool,
}

/// A registered broker (`DescribeCluster`, including fenced brokers).
#[derive(Clone, Copy, Debug)]
pub struct Broker {
    pub fenced: bool,
}

/// One partition (`DescribeTopicPartitions`).
#[derive(Clone, Debug)]
pub struct Partition {
    pub topic: String,
    pub partition: i32,
    /// In order of preference: the first is the preferred leader.
    pub replicas: Vec<i32>,
    pub isr: Vec<i32>,
    /// Eligible leader replicas (KIP-966).
    pub elr: Vec<i32>,
    /// The topic's `min.insync.replicas`.
    pub min_isr: usize,
    pub leader: Option<i32>,
    pub reassigning: bool,
    /// Replicas that the reassignment adds.
    pub adding: Vec<i32>,
}

impl Partition {
    /// `topic-partition`, as Kafka's tools write it.
    pub fn name(&self) -> String {
        format!("{}-{}", self.topic, self.partition)
    }

    /// Replicas that should be in sync and aren't. Those that a reassignment is still copying don't count.
    pub(crate) fn lagging(&self) -> impl Iterator<Item = i32> {
        self.replicas
            .iter()
            .copied()
            .filter(|id| !self.isr.contains(id) && !self.adding.contains(id))
    }

    /// In-sync replicas needed for a write with `acks=all`.
    pub(crate) fn required(&self) -> usize {
        self.min_isr.max(1)
    }
}

/// One Kafka node: a StatefulSet of one pod.
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
#[derive(Clone, Debug)]
pub struct Node {
    pub id: i32,
    pub pool: String,
    /// `broker.rack`.
    pub rack: Option<String>,
    pub roles: Roles,
    /// The node is being decommissioned. Another planner removes it, and this one replaces its pod only if that fails.
    pub leaving: bool,
    /// `None` if it doesn't exist.
    pub pod: Option<Pod>,
    /// When that pod got its address, on the kubelet's clock.
    pub address_since: Option<Timestamp>,
    pub wants: Software,
    /// What happens to its disks if it restarts with the wanted revision.
    pub disks: Disks,
    /// The cluster was never bootstrapped, so none of its pods was ever ready.
    pub is_new: bool,
    /// Restart reasons that `wants` doesn't show and that a restart resolves.
    pub extra_restart_reasons: Vec<RestartReason>,
    /// When a user requested a restart by annotation. Pods created before that are due.
    pub restart_asked: Option<Timestamp>,
    /// A request for this pod alone, which may be the repair that other brokers wait for.
    pub pod_request: Option<PodRequest>,
    /// Its certificate is about to expire, so neither a closed maintenance window nor partitions without a spare
    /// replica block its restart.
    pub urgent: bool,
    /// The node certificate that its pod runs with has expired, so no new connection to or from it is accepted.
    pub ended: bool,
    /// Kubernetes' message, if it rejected a dry-run creation of the replacement pod.
    pub refused: Option<String>,
    /// Settings that its broker runs with instead of the wanted ones, as text for the user.
    pub other_settings: Option<String>,
    /// One of its volumes would be full before another broker has restarted.
    pub fills_up: bool,
    /// The start check in its pod doesn't start Kafka until it has compared the logs with those of other brokers.
    pub waits_for_brokers: bool,
    /// Only for a broker that has just restarted.
    pub remote_read: Option<RemoteReadProblem>,
    /// DNS has stopped resolving its name.
    pub is_unresolved: bool,
    pub as_leader: LeaderVerdict,
    /// It has no pod, because a user has stopped it.
    pub is_stopped: bool,
}

/// Whether a broker may get partitions to lead, according to the probe.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LeaderVerdict {
    /// The probe is off, or can't tell.
    Unknown,
    /// A check hasn't worked with this process yet, or its failure hasn't lasted yet.
    Pending,
    Passes,
    Fails(String),
}

impl LeaderVerdict {
    /// The verdict of two checks together.
    #[must_use]
    pub fn or_worse(self, other: Self) -> Self {
        match (self, other) {
            (fails @ Self::Fails(_), _) | (_, fails @ Self::Fails(_)) => fails,
            (Self::Pending, _) | (_, Self::Pending) => Self::Pending,
            (Self::Unknown, _) | (_, Self::Unknown) => Self::Unknown,
            (Self::Passes, Self::Passes) => Self::Passes,
        }
    }
}

/// Why a broker doesn't serve the records that are only in the bucket.
#[derive(Clone, Debug)]
pub struct RemoteReadProblem {
    /// The rest of a sentence that begins with the broker.
    pub message: String,
    /// It has had enough time, and other brokers don't have the problem.
    pub halts: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PodRequest {
    Restart,
    /// Also if partitions become unavailable, or a log recovery begins again.
    Force,
}

/// What happens to the disks of a pod when the pod is replaced.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Disks {
    /// The new pod uses the same disks.
    #[default]
    Kept,
    /// A disk with data is replaced by another one: the node loses the replicas on it.
    Replaced,
    /// A disk that doesn't exist any more is replaced by another one.
    Lost,
}

/// A pod as Kubernetes reports it.
#[derive(Clone, Debug)]
pub struct Pod {
    pub uid: String,
    pub created: Timestamp,
    pub runs: Software,
    pub phase: Phase,
}

/// What a pod was created from.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Software {
    /// Hash of the pod template and configuration.
    pub revision: String,
    pub image: String,
    /// Serial number of the node certificate. `None` in `Node::wants` if the certificate requires no restart.
    pub certificate: Option<String>,
}

/// How far a pod has started. The times are from the kubelet's clock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Phase {
    /// Has a deletion timestamp.
    Terminating { since: Timestamp },
    /// The Kafka process has never run: the pod isn't scheduled, or waits for volumes or init containers.
    Pending { since: Timestamp, why: String },
    /// The Kafka process runs but isn't ready.
    Starting { since: Timestamp, recovery: Recovery },
    /// `restarts`: how often the Kafka process ended and was restarted in this pod.
    Ready { since: Timestamp, restarts: u32 },
    /// The Kafka process doesn't run, and Kubernetes waits before the next try: crash loop, or an image that can't be
    /// pulled.
    Failing { why: String },
    /// The pod's Kubernetes node doesn't respond, so the state of the process is unknown.
    Lost { why: String },
}

/// Log recovery after an unclean stop.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Recovery {
    /// The node reports that it isn't recovering, or has no logs to recover.
    No,
    /// `logs_left`: partition directories that haven't been checked yet.
    Progressing { logs_left: u64 },
    /// The node doesn't report it.
    Unknown,
}

/// Why a pod should be restarted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
pub enum RestartReason {
    ImageChanged,
    ConfigChanged,
    CertificateRenewed,
    CertificateEnded,
    VolumeChanged,
    /// The file system of a volume must still grow, which happens when the next pod starts.
    FileSystemResizePending,
    /// Kafka has taken a full volume offline, and it has room again.
    OfflineVolumeEnlarged,
    /// Kubernetes signs tokens with another issuer, which the broker rejects.
    TokenIssuerChanged,
    ManualRestart,
}

impl RestartReason {
    /// Stable name for events and metrics.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl Node {
    pub(crate) fn phase(&self) -> Option<&Phase> {
        self.pod.as_ref().map(|pod| &pod.phase)
    }

    pub(crate) const fn fails_probe(&self) -> bool {
        matches!(self.as_leader, LeaderVerdict::Fails(_))
    }

    pub(crate) fn is_ready(&self) -> bool {
        matches!(self.phase(), Some(Phase::Ready { .. }))
    }
}

impl PlannerInput<'_> {
    pub(crate) fn node(&self, id: i32) -> Option<&Node> {
        self.nodes.iter().find(|node| node.id == id)
    }
}
