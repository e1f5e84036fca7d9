//! What can happen to a cluster. Every event is possible at any time: one that doesn't apply does nothing, so that a
//! history stays valid when it is shrunk.

use crate::tests::simulation::{Fault, GreyFailure};
use serde_json::Value;
use std::fmt;

/// An event, and what the history waits for before the next one.
#[derive(Clone, Debug)]
pub struct Step {
    pub event: Event,
    pub wait: Wait,
}

#[derive(Clone, Copy, Debug)]
pub enum Wait {
    Ticks(usize),
    /// Until the operator has saved this many decisions in the cluster state.
    Decisions(usize),
}

/// A number selects one of the objects that exist at that time.
#[derive(Clone, Debug)]
pub enum Event {
    /// Sets a field of the spec, by its path.
    Edit(&'static str, Value),
    /// The same with a value that must be rejected. The next edit takes it back.
    InvalidEdit(&'static str, Value),
    Trial(super::ways_back::Trial),
    ImageThatWorks,
    ImageThatFails,
    /// An edit to a version that can't read the metadata.
    Downgrade,
    /// Sets an annotation to the present time.
    Request(&'static str),
    InvalidAnnotation(&'static str),
    /// `kubectl rollout restart` of a StatefulSet.
    RolloutRestart(usize),
    /// A third listener with the external addresses of the Kubernetes nodes is added, or removed again.
    ToggleNodePort,
    /// The same for a listener without TLS and login, together with `autoCreateTopics`.
    ToggleExceptions,
    Resource(ResourceEvent),
    Connect(super::connect::ConnectEvent),
    Backup(super::backup::BackupEvent),
    Records(super::records::RecordEvent),
    Capacity(super::capacity::CapacityEvent),
    Tiered(super::tiered_storage::TieredEvent),
    Team(super::teams::TeamEvent),
    Certificate(super::certificates::CertificateEvent),
    Trouble(Trouble),
    /// A person runs the command for a sick broker that the status advises.
    FollowAdvice,
    /// The resource is deleted and created again.
    Recreate(Restore),
    LoseVolume(usize),
    /// Most controllers lose their volumes. A person recovers the quorum when the history ends.
    LoseQuorum,
    PassDays(i64),
    /// An autoscaler removes the Kubernetes nodes of a hibernated cluster, and adds them again once a pod needs them.
    RemoveWorkerNodes,
    DeleteVolumesWhileHibernated,
}

/// What happens to the brokers' PVCs while the cluster has no resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Restore {
    Nothing,
    FromSnapshots,
    FromSnapshotsLarger,
    FromSnapshotsInAnotherClass,
}

/// Events of users, by name, and of a topic.
#[derive(Clone, Debug)]
pub enum ResourceEvent {
    /// Creates the user, or corrects it.
    PutUser(&'static str),
    DeleteUser(&'static str),
    Rotate(&'static str),
    InvalidUser(&'static str),
    /// The mTLS user names its listener.
    ChooseListener,
    /// The user's Secret is deleted while no operator runs.
    LoseSecret(&'static str),
    /// A second resource for the SCRAM user's principal, with this authentication.
    PutTwin(&'static str),
    PutTopic {
        retention: u32,
    },
    DeleteTopic,
}

#[derive(Clone, Debug)]
pub enum Trouble {
    RestartOperator,
    /// A fault at one of the next writes.
    AtWrite(usize, Fault),
    /// A fault at the next write of this kind.
    At(&'static str, Fault),
    DeletePod(usize),
    DeleteBrokerPod(usize),
    CrashBroker(usize),
    Crash(usize),
    DeleteObject(usize),
    DeleteObjectWithoutOperator(usize),
    DeleteBrokerSet(usize),
    DeleteRecordOfUsers,
    /// An admission webhook rejects one object.
    Deny(usize),
    DenyBrokerEvictions,
    DenyNewPods,
    /// The API server doesn't list pods for a few seconds.
    Overload,
    KafkaUnreachable,
    SilentWatches,
    /// No pod of this Kafka node starts.
    DeadWorkerNode(i32),
    /// All brokers but the first fall behind.
    Lag,
    /// It replaces the former one.
    Grey(GreyFailure),
    /// Everything that still lasts ends.
    End,
}

impl fmt::Display for Step {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.event {
            Event::Edit(path, value) | Event::InvalidEdit(path, value) => write!(out, "spec/{path} = {value}")?,
            event => write!(out, "{event:?}")?,
        }
        write!(out, ", then {:?}", self.wait)
    }
}
