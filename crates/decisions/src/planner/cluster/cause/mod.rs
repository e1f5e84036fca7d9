//! The answer to "what happens next?". `nextAction`, the conditions `Ready`, `Reconciling` and `Stalled`, their events
//! and the metric `productionkafka_cluster_cause` come from it, and so does the table in docs/status.md.

use crate::model::text::first_chars;
use productionkafka_api::ProductionKafkaStatus;
use strum::{EnumIter, EnumMessage, EnumString, IntoStaticStr};

/// Why a cluster isn't settled, the most urgent first. Each description has two lines: what it means, and what to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, EnumIter, EnumMessage, EnumString, IntoStaticStr)]
pub enum Cause {
    /// The operator keeps the last valid values of the invalid fields, and applies the rest.
    /// Correct the fields that the message names.
    InvalidSpec,
    /// A Secret that the resource names doesn't exist yet. After 5 minutes, this is `InvalidSpec`.
    /// Create it, or check its issuer.
    Waiting,
    /// The ConfigMap with the cluster state is missing.
    /// [Restore it](#identitylost-the-identity-configmap-is-missing).
    IdentityLost,
    /// A request of the operator has failed.
    /// If it lasts, fix the cause that the message quotes.
    Failing,
    /// The keys of a large cluster take a while.
    /// Wait.
    CreatingCertificates,
    /// PVCs of a hibernated cluster were deleted.
    /// Restore them before you [start the cluster](restarts.md#hibernation).
    VolumesLost,
    /// The pods are stopping.
    /// Wait.
    Hibernating,
    /// No pod runs, as the resource asks.
    /// Set `spec.maintenance.hibernated` to false to start Kafka.
    Hibernated,
    /// The Secret of a CA is missing.
    /// [Restore it](#authoritylost-a-certificate-authority-is-gone).
    AuthorityLost,
    /// The quorum is being recovered with one controller.
    /// Wait.
    QuorumRecovering,
    /// Too few controllers have metadata to elect a leader.
    /// Run `kubectl productionkafka quorum` ([controllers](quorum.md)).
    QuorumLost,
    /// There is no active controller.
    /// Start the [controllers](quorum.md) that don't run.
    NoLeader,
    /// Volumes are nearly full, so `protectDisks` rejects writes.
    /// [Make room](runbooks/disk-full.md#writes-are-denied).
    WritesDenied,
    /// A restarted node doesn't become ready.
    /// Correct or revert the last edit ([restarts](restarts.md)).
    RolloutHalted,
    /// The operator adds or removes a voter.
    /// Wait.
    ChangingVoters,
    /// The operator restarts pods.
    /// Wait.
    Restarting,
    /// The operator elects preferred leaders.
    /// Wait.
    ElectingLeaders,
    /// Kubernetes rejects a restart.
    /// Check the PodDisruptionBudget or policy that the message quotes.
    EvictionBlocked,
    /// Kafka has brokers that belong to no pool.
    /// Add the pool that the message names.
    BrokersUnknown,
    /// A broker has no address for a listener yet.
    /// Check the events of its Service.
    AddressPending,
    /// A node can't run.
    /// Fix the cause that the message quotes.
    NodesFailing,
    /// A broker doesn't start, because other replicas would lose records, or its volume is full.
    /// See [lost replicas](runbooks/lost-replicas.md) or [full disks](runbooks/disk-full.md).
    StartBlocked,
    /// Restarted nodes aren't ready and in sync yet.
    /// Wait.
    Rolling,
    /// Kubernetes rejects the pod of a node.
    /// Change the quota or policy that the message quotes.
    PodRejected,
    /// A node doesn't serve yet.
    /// Wait. Don't interrupt a log recovery.
    NodesStarting,
    /// The operator can't reach Kafka, so it changes nothing there.
    /// Check network policies and certificates.
    KafkaNotObserved,
    /// Partitions have no leader.
    /// Start the brokers that have their replicas, or [elect others](runbooks/lost-replicas.md).
    PartitionsOffline,
    /// The Service of a listener has no ready endpoint.
    /// Check the labels and the readiness of the brokers' pods.
    ListenerUnreachable,
    /// An annotation is invalid, and is ignored.
    /// Correct or remove it.
    RequestUnreadable,
    /// Kafka rejects a setting or has no such logger. The old value stays in force.
    /// Correct it.
    ConfigRefused,
    /// The next restart wouldn't be safe.
    /// Fix what `rollout.blockedBy` names ([restarts](restarts.md)).
    RolloutWaiting,
    /// Restarted brokers get their partitions back.
    /// Wait.
    RestoringLeaders,
    /// Restarts are paused.
    /// Set `spec.maintenance.paused` to false.
    Paused,
    /// Restarts wait for a maintenance window.
    /// Wait, or change `spec.maintenance.windows`.
    MaintenanceWindowClosed,
    /// Stopping the pods now would lose something.
    /// See [hibernation](restarts.md#hibernation).
    HibernationBlocked,
    /// The next change of voters has to wait.
    /// If it lasts, check the [controller](quorum.md) that the message names.
    QuorumChanging,
    /// Brokers get new volumes, one at a time.
    /// If it lasts, fix what the message names.
    DisksWaiting,
    /// A [broker has started](tuning.md#brokers-that-start) with other settings.
    /// Read why in its log.
    SettingsNotInForce,
    /// Nodes are being decommissioned.
    /// If it lasts, fix what `rebalance.blockedBy` names ([scaling](scaling.md)).
    NodesLeaving,
    /// The image doesn't have the version of the spec.
    /// Correct [`spec.image`](upgrades.md#images-of-your-own).
    ImageOfAnotherVersion,
    /// Volumes are nearly full, so `protectDisks` slows producers down.
    /// [Make room](runbooks/disk-full.md#writes-are-throttled).
    WritesThrottled,
    /// Brokers can't upload to the bucket, or read from it.
    /// [Check the bucket and its keys](runbooks/tiered-storage.md).
    TieredStorageFailing,
    /// Replicas aren't in sync.
    /// If it lasts, check the brokers of `replication.worst`.
    UnderReplicated,
    /// A broker is behind on the metadata log, which blocks drains and the restarts of other brokers.
    /// If it lasts, check that broker's first volume, or restart it.
    StaleMetadata,
    /// A PVC was deleted, and its data is lost when its pod ends.
    /// See the [runbook](runbooks/deletion.md).
    VolumeDeleted,
    /// Replicas are being moved.
    /// If it lasts, fix what `rebalance.blockedBy` names.
    Rebalancing,
    /// A volume is nearly full.
    /// [Make room](runbooks/disk-full.md).
    VolumeFull,
    /// The storage provider doesn't enlarge a volume.
    /// Fix the cause that the message quotes, or [take the request back](full-disks.md#let-volumes-grow).
    VolumeCannotGrow,
    /// The storage provider doesn't apply a VolumeAttributesClass.
    /// Fix the cause that the message quotes, or name the former class.
    VolumeCannotChange,
    /// ACLs of users can't be changed.
    /// Fix the cause that the message quotes.
    AclsFailing,
    /// A listener's former address is still open.
    /// Move clients to the new one.
    ListenerChanging,
    /// Kafka has lost records or topics, or may have.
    /// Tell their owners, and [acknowledge it](runbooks/lost-replicas.md#after-a-loss).
    DataLost,
    /// The operator can't read the metadata log, which shows unclean leader elections.
    /// Check that it can reach the controllers.
    DataLossUnknown,
    /// The resource was deleted, and deletion protection keeps it.
    /// See [deletion](deletion-and-adoption.md#protection).
    DeletionHeld,
    /// The cluster matches the resource.
    /// Nothing.
    Settled,
}

/// What a cause means for `Reconciling` and `Stalled`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    Progresses,
    /// Nothing happens, as intended.
    Rests,
    /// Nothing happens until a person changes something.
    Stalls,
    /// It's about the health of the cluster, not about a change.
    None,
}

pub struct CauseProperties {
    /// The beginning of `nextAction`.
    pub prefix: &'static str,
    pub effect: Effect,
    pub allows_ready: bool,
}

const ACT: &str = "";
const WAIT: &str = "wait: ";
const FIX: &str = "fix: ";
const RETRY: &str = "retry: ";
const CORRECT: &str = "correct the resource: ";
const READY: bool = true;
const UNREADY: bool = false;

impl Cause {
    /// `None` if an earlier or a later version of the operator has written the status.
    pub fn of(status: &ProductionKafkaStatus) -> Option<Self> {
        status.cause.as_ref()?.parse().ok()
    }

    pub fn properties(self) -> CauseProperties {
        let row = |prefix, effect, allows_ready| CauseProperties {
            prefix,
            effect,
            allows_ready,
        };

        match self {
            Self::InvalidSpec => row(CORRECT, Effect::Stalls, UNREADY),
            Self::Waiting => row(CORRECT, Effect::Progresses, UNREADY),
            Self::IdentityLost => row(RETRY, Effect::Progresses, UNREADY),
            Self::Failing => row(RETRY, Effect::Progresses, READY),
            Self::CreatingCertificates
            | Self::ChangingVoters
            | Self::Restarting
            | Self::ElectingLeaders
            | Self::SettingsNotInForce => row(ACT, Effect::Progresses, READY),
            Self::VolumesLost => row(FIX, Effect::Stalls, UNREADY),
            Self::Hibernating => row(WAIT, Effect::Progresses, UNREADY),
            Self::Hibernated => row("hibernated: ", Effect::Rests, READY),
            Self::AuthorityLost
            | Self::QuorumRecovering
            | Self::NoLeader
            | Self::NodesStarting
            | Self::KafkaNotObserved
            | Self::PartitionsOffline
            | Self::ListenerUnreachable => row(WAIT, Effect::None, UNREADY),
            Self::QuorumLost | Self::NodesFailing | Self::StartBlocked | Self::PodRejected | Self::WritesDenied => {
                row(FIX, Effect::None, UNREADY)
            }
            Self::RolloutHalted => row(FIX, Effect::Stalls, READY),
            Self::EvictionBlocked
            | Self::BrokersUnknown
            | Self::AddressPending
            | Self::Rolling
            | Self::RolloutWaiting
            | Self::RestoringLeaders
            | Self::HibernationBlocked
            | Self::QuorumChanging
            | Self::DisksWaiting
            | Self::NodesLeaving => row(WAIT, Effect::Progresses, READY),
            Self::RequestUnreadable | Self::ConfigRefused => row(CORRECT, Effect::Stalls, READY),
            Self::Paused | Self::MaintenanceWindowClosed => row(WAIT, Effect::Rests, READY),
            Self::ImageOfAnotherVersion => row(CORRECT, Effect::Rests, READY),
            Self::UnderReplicated
            | Self::StaleMetadata
            | Self::Rebalancing
            | Self::ListenerChanging
            | Self::DeletionHeld => row(WAIT, Effect::None, READY),
            Self::VolumeDeleted | Self::Settled => row(ACT, Effect::None, READY),
            Self::WritesThrottled
            | Self::VolumeFull
            | Self::VolumeCannotGrow
            | Self::VolumeCannotChange
            | Self::DataLost
            | Self::TieredStorageFailing => row(FIX, Effect::None, READY),
            Self::AclsFailing | Self::DataLossUnknown => row(RETRY, Effect::None, READY),
        }
    }

    /// Whether the operator waits for Kafka, Kubernetes or a repair.
    pub fn is_wait(self) -> bool {
        matches!(self.properties().prefix, WAIT | FIX)
    }

    /// The reason of conditions and events. Some causes share one.
    pub fn reason(self) -> &'static str {
        match self {
            Self::QuorumLost => "NoLeader",
            Self::ChangingVoters => "QuorumChanging",
            Self::Restarting | Self::EvictionBlocked => "Rolling",
            Self::ElectingLeaders => "RestoringLeaders",
            Self::AddressPending => "Progressing",
            Self::PodRejected => "NodesStarting",
            cause => cause.into(),
        }
    }

    pub fn with(self, message: impl Into<String>) -> Notice {
        let message: String = message.into();
        let message = first_chars(&message, 1_100);
        Notice { cause: self, message }
    }
}

/// A cause with its details.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    pub cause: Cause,
    pub message: String,
}

/// The text of `nextAction`.
impl std::fmt::Display for Notice {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "{}{}", self.cause.properties().prefix, self.message)
    }
}
