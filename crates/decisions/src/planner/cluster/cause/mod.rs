//! The answer to "what happens next?". `nextAction`, the conditions `Ready`, `Reconciling` and `Stalled`, their events
//! and the metric `productionkafka_cluster_cause` come from it, and so does the table in docs/status.md.

mod properties;

use crate::model::text::first_chars;
use productionkafka_api::ProductionKafkaStatus;
pub use properties::{Advice, CauseProperties, Effect, Health, Runbook};
use strum::{EnumIter, EnumMessage, EnumString, IntoStaticStr};

/// Why a cluster isn't settled, the most urgent first. Each description has two lines: what it means, and what to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, EnumIter, EnumMessage, EnumString, IntoStaticStr)]
pub enum Cause {
    /// An expired certificate locks clients out.
    /// [Renew it](runbooks/certificate-expiry.md).
    CertificateExpired,
    /// The cluster keeps running with its last valid spec.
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
    /// The operator ends the pod of a node that you have stopped.
    /// Wait.
    StoppingNode,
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
    /// A broker leads partitions, but doesn't answer writes.
    /// [Stop it](runbooks/probe.md).
    BrokerHangs,
    /// The followers of a broker can't reach it, so writes to it fail.
    /// [Stop it](runbooks/probe.md), and repair the network.
    LeaderIsolated,
    /// The names of brokers don't resolve, so new clients can't connect.
    /// [Repair DNS](runbooks/probe.md), and restart no broker.
    DnsFailing,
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
    /// A listener of a running broker fails the probe.
    /// [Fix what the message names](runbooks/probe.md).
    ListenerFailing,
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
    /// A node can't be demoted or stopped, or doesn't get its partitions back.
    /// [Fix what the message names](out-of-service.md), or take the request back.
    OutOfServiceBlocked,
    /// A node is being demoted or stopped.
    /// Wait.
    LeavingService,
    /// A broker starts, and gets its partitions back in steps.
    /// Wait.
    ReturningToService,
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
    /// Writes wait for one broker.
    /// [Stop it](runbooks/slow-requests.md), and check its CPU, disk and network.
    BrokerSlow,
    /// Short outages keep coming back.
    /// [Stop the broker](runbooks/probe.md) that the message names.
    ClientsInterrupted,
    /// The probe can't reach a broker or listener that seems to work for others.
    /// [Check the operator's way](runbooks/probe.md) to the listeners.
    ProbeCutOff,
    /// Replicas aren't in sync.
    /// If it lasts, check the brokers of `replication.worst`.
    UnderReplicated,
    /// A broker is behind on the metadata log, which blocks drains and the restarts of other brokers.
    /// If it lasts, [stop that broker](out-of-service.md#stop-a-node), and check its CPU and first volume.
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
    /// A node is demoted or stopped, as the resource asks.
    /// [Bring it back](out-of-service.md#bring-it-back).
    OutOfService,
    /// The cluster matches the resource.
    /// Nothing.
    Settled,
}

impl Cause {
    /// `None` if an earlier or a later version of the operator has written the status.
    pub fn of(status: &ProductionKafkaStatus) -> Option<Self> {
        status.cause.as_ref()?.parse().ok()
    }

    /// The columns are the fields of [`CauseProperties`], in their order.
    #[rustfmt::skip]
    #[expect(clippy::match_same_arms, reason = "one row for each cause")]
    pub const fn properties(self) -> CauseProperties {
        use Advice::{Act, Correct, Fix, Retry, Sleep, Wait};
        use Effect::{NoChange, Progresses, Rests, Stalls};
        use Health::{Critical, Healthy, Paused, Progressing, Unknown, Warning};
        use Runbook as R;
        const READY: bool = true;
        const UNREADY: bool = false;
        const BLOCKS: bool = true;
        const USUAL: bool = true;
        const NO: bool = false;

        let (advice, effect, allows_ready, blocks_restarts, is_usual_at_start, health, runbook) = match self {
            Self::CertificateExpired      => (Fix,     Rests,      UNREADY, NO,     NO,    Critical,    Some(R::CertificateExpiry)),
            Self::InvalidSpec             => (Correct, Stalls,     UNREADY, NO,     NO,    Warning,     None),
            Self::Waiting                 => (Correct, Progresses, UNREADY, NO,     NO,    Warning,     None),
            Self::IdentityLost            => (Retry,   Progresses, UNREADY, NO,     NO,    Critical,    Some(R::Deletion)),
            Self::Failing                 => (Retry,   Progresses, READY,   NO,     NO,    Warning,     Some(R::OperatorDown)),
            Self::CreatingCertificates    => (Act,     Progresses, READY,   NO,     NO,    Progressing, None),
            Self::VolumesLost             => (Fix,     Stalls,     UNREADY, BLOCKS, NO,    Critical,    Some(R::Deletion)),
            Self::Hibernating             => (Wait,    Progresses, UNREADY, BLOCKS, NO,    Progressing, None),
            Self::Hibernated              => (Sleep,   Rests,      READY,   NO,     NO,    Paused,      None),
            Self::AuthorityLost           => (Wait,    NoChange,   UNREADY, BLOCKS, NO,    Critical,    Some(R::CertificateExpiry)),
            Self::QuorumRecovering        => (Wait,    NoChange,   UNREADY, BLOCKS, NO,    Critical,    Some(R::QuorumLoss)),
            Self::QuorumLost              => (Fix,     NoChange,   UNREADY, BLOCKS, NO,    Critical,    Some(R::QuorumLoss)),
            Self::NoLeader                => (Wait,    NoChange,   UNREADY, BLOCKS, USUAL, Critical,    Some(R::QuorumLoss)),
            Self::WritesDenied            => (Fix,     NoChange,   UNREADY, BLOCKS, NO,    Critical,    Some(R::DiskFull)),
            Self::RolloutHalted           => (Fix,     Stalls,     READY,   NO,     NO,    Warning,     Some(R::Upgrade)),
            Self::ChangingVoters          => (Act,     Progresses, READY,   NO,     NO,    Progressing, None),
            Self::Restarting              => (Act,     Progresses, READY,   NO,     NO,    Progressing, None),
            Self::StoppingNode            => (Act,     Progresses, READY,   NO,     NO,    Progressing, None),
            Self::ElectingLeaders         => (Act,     Progresses, READY,   NO,     NO,    Progressing, None),
            Self::EvictionBlocked         => (Wait,    Progresses, READY,   BLOCKS, NO,    Warning,     Some(R::Upgrade)),
            Self::BrokersUnknown          => (Wait,    Progresses, READY,   BLOCKS, NO,    Warning,     None),
            Self::AddressPending          => (Wait,    Progresses, READY,   BLOCKS, NO,    Progressing, None),
            Self::BrokerHangs             => (Fix,     NoChange,   UNREADY, BLOCKS, NO,    Critical,    Some(R::Probe)),
            Self::LeaderIsolated          => (Fix,     NoChange,   UNREADY, BLOCKS, NO,    Critical,    Some(R::Probe)),
            Self::DnsFailing              => (Fix,     NoChange,   UNREADY, NO,     NO,    Warning,     Some(R::Probe)),
            Self::NodesFailing            => (Fix,     NoChange,   UNREADY, BLOCKS, NO,    Warning,     Some(R::BrokerFailure)),
            Self::StartBlocked            => (Fix,     NoChange,   UNREADY, BLOCKS, NO,    Critical,    Some(R::LostReplicas)),
            Self::Rolling                 => (Wait,    Progresses, READY,   BLOCKS, NO,    Progressing, None),
            Self::PodRejected             => (Fix,     NoChange,   UNREADY, BLOCKS, NO,    Warning,     Some(R::BrokerFailure)),
            Self::NodesStarting           => (Wait,    NoChange,   UNREADY, BLOCKS, USUAL, Warning,     Some(R::BrokerFailure)),
            Self::KafkaNotObserved        => (Wait,    NoChange,   UNREADY, BLOCKS, USUAL, Unknown,     Some(R::OperatorDown)),
            Self::PartitionsOffline       => (Wait,    NoChange,   UNREADY, BLOCKS, USUAL, Critical,    Some(R::UnderReplicatedPartitions)),
            Self::ListenerUnreachable     => (Wait,    NoChange,   UNREADY, BLOCKS, USUAL, Critical,    Some(R::BrokerFailure)),
            Self::ListenerFailing         => (Fix,     NoChange,   UNREADY, NO,     NO,    Critical,    Some(R::Probe)),
            Self::RequestUnreadable       => (Correct, Stalls,     READY,   NO,     NO,    Warning,     None),
            Self::ConfigRefused           => (Correct, Stalls,     READY,   NO,     NO,    Warning,     None),
            Self::RolloutWaiting          => (Wait,    Progresses, READY,   BLOCKS, NO,    Warning,     Some(R::Upgrade)),
            Self::RestoringLeaders        => (Wait,    Progresses, READY,   BLOCKS, NO,    Progressing, None),
            Self::Paused                  => (Wait,    Rests,      READY,   NO,     NO,    Paused,      None),
            Self::MaintenanceWindowClosed => (Wait,    Rests,      READY,   NO,     NO,    Paused,      None),
            Self::HibernationBlocked      => (Wait,    Progresses, READY,   BLOCKS, NO,    Warning,     None),
            Self::QuorumChanging          => (Wait,    Progresses, READY,   BLOCKS, NO,    Progressing, None),
            Self::DisksWaiting            => (Wait,    Progresses, READY,   BLOCKS, NO,    Progressing, None),
            Self::SettingsNotInForce      => (Act,     Progresses, READY,   NO,     NO,    Warning,     None),
            Self::OutOfServiceBlocked     => (Fix,     Progresses, READY,   NO,     NO,    Warning,     Some(R::BrokerFailure)),
            Self::LeavingService          => (Wait,    Progresses, READY,   BLOCKS, NO,    Progressing, None),
            Self::ReturningToService      => (Wait,    Progresses, READY,   NO,     NO,    Progressing, None),
            Self::NodesLeaving            => (Wait,    Progresses, READY,   BLOCKS, NO,    Progressing, None),
            Self::ImageOfAnotherVersion   => (Correct, Rests,      READY,   NO,     NO,    Warning,     Some(R::Upgrade)),
            Self::WritesThrottled         => (Fix,     NoChange,   READY,   NO,     NO,    Critical,    Some(R::DiskFull)),
            Self::TieredStorageFailing    => (Fix,     NoChange,   READY,   NO,     NO,    Warning,     Some(R::TieredStorage)),
            Self::BrokerSlow              => (Fix,     NoChange,   READY,   NO,     NO,    Warning,     Some(R::SlowRequests)),
            Self::ClientsInterrupted      => (Fix,     NoChange,   READY,   NO,     NO,    Warning,     Some(R::Probe)),
            Self::ProbeCutOff             => (Fix,     NoChange,   READY,   NO,     NO,    Warning,     Some(R::Probe)),
            Self::UnderReplicated         => (Wait,    NoChange,   READY,   BLOCKS, USUAL, Warning,     Some(R::UnderReplicatedPartitions)),
            Self::StaleMetadata           => (Wait,    NoChange,   READY,   BLOCKS, USUAL, Warning,     Some(R::BrokerFailure)),
            Self::VolumeDeleted           => (Act,     NoChange,   READY,   NO,     NO,    Warning,     Some(R::Deletion)),
            Self::Rebalancing             => (Wait,    NoChange,   READY,   BLOCKS, NO,    Progressing, None),
            Self::VolumeFull              => (Fix,     NoChange,   READY,   BLOCKS, NO,    Critical,    Some(R::DiskFull)),
            Self::VolumeCannotGrow        => (Fix,     NoChange,   READY,   NO,     NO,    Warning,     Some(R::DiskFull)),
            Self::VolumeCannotChange      => (Fix,     NoChange,   READY,   NO,     NO,    Warning,     None),
            Self::AclsFailing             => (Retry,   NoChange,   READY,   NO,     NO,    Warning,     Some(R::OperatorDown)),
            Self::ListenerChanging        => (Wait,    NoChange,   READY,   NO,     NO,    Progressing, None),
            Self::DataLost                => (Fix,     NoChange,   READY,   NO,     NO,    Critical,    Some(R::LostReplicas)),
            Self::DataLossUnknown         => (Retry,   NoChange,   READY,   NO,     NO,    Warning,     Some(R::OperatorDown)),
            Self::DeletionHeld            => (Wait,    NoChange,   READY,   NO,     NO,    Warning,     Some(R::Deletion)),
            Self::OutOfService            => (Act,     NoChange,   READY,   NO,     NO,    Paused,      None),
            Self::Settled                 => (Act,     NoChange,   READY,   NO,     NO,    Healthy,     None),
        };
        CauseProperties { advice, effect, allows_ready, blocks_restarts, is_usual_at_start, health, runbook }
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
        Notice {
            cause: self,
            message,
            object: None,
        }
    }
}

/// A cause with its details.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    pub cause: Cause,
    pub message: String,
    /// The name of the Kubernetes object for which a request has failed.
    pub object: Option<String>,
}

impl Notice {
    #[must_use]
    pub fn about(self, object: &str) -> Self {
        Self {
            object: Some(object.to_owned()),
            ..self
        }
    }
}

/// The text of `nextAction`.
impl std::fmt::Display for Notice {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "{}{}", self.cause.properties().advice.prefix(), self.message)
    }
}
