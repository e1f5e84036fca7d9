//! Everything that a reconciliation does to a running Kafka cluster, in which order, and why.

use super::broker_config::BrokerConfigPlan;
use super::decommission::EmptyBroker;
use super::feature_levels::LevelToRaise;
use super::log_levels::LogLevelCheck;
use super::reassignment::ReplicaMoves;
use super::rolling_update::PlannedRestart;
use super::state_change::StateChange;
use super::unsafe_recovery::PodsToDelete;
use super::volume_reclaim::ReplacedVolume;
use crate::controller::cluster::snapshot::Snapshot;
use crate::model::ClusterState;
use crate::planner::quorum::Step;
use std::collections::BTreeSet;

/// What actions are about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Subject {
    Bootstrap,
    LogLevels,
    BrokerConfig,
    FeatureLevels,
    ReplacedVolumes,
    Quorum,
    Decommission,
    Reassignment,
    Volumes,
    Principals,
}

impl Subject {
    /// The order of the actions. Replaced volumes are deleted before the cluster state changes, because the revisions of the
    /// pods were rendered from it.
    pub const ORDER: [Self; 10] = [
        Self::Bootstrap,
        Self::LogLevels,
        Self::BrokerConfig,
        Self::FeatureLevels,
        Self::ReplacedVolumes,
        Self::Quorum,
        Self::Decommission,
        Self::Reassignment,
        Self::Volumes,
        Self::Principals,
    ];
}

/// What the actions of this reconciliation have led to so far.
pub(crate) struct Progress {
    pub state: ClusterState,
    /// Something isn't complete, so the next reconciliation follows soon.
    pub open: bool,
    /// The voters have just changed, or may have, so no pod is restarted.
    pub voters_changed: bool,
    /// The action that has to wait until the status names it.
    pub announced: Option<Action>,
}

impl Progress {
    pub fn new(state: ClusterState) -> Self {
        Self {
            state,
            open: false,
            voters_changed: false,
            announced: None,
        }
    }

    /// Chooses the one action that may disturb clients or the quorum. No pod restarts while the voters change.
    pub fn choose(&mut self, restart: Option<PlannedRestart>) -> Option<Action> {
        let restart = restart.filter(|restart| !(self.voters_changed && restart.is_disruptive()));
        let restart = restart.map(|restart| Action::UpdatePods(Box::new(restart)));
        self.announced.take().or(restart)
    }
}

/// What an action was planned from.
#[derive(Clone, Copy)]
pub(crate) struct Basis<'a> {
    pub state: &'a ClusterState,
    pub snapshot: &'a Snapshot,
}

/// One change, with its reason.
pub(crate) enum Action {
    /// Save a decision in the cluster state. The nodes that it concerns restart in a rolling update.
    SaveState(StateChange),
    /// Compare the log levels of running nodes with the resource, and set those that differ.
    SetLogLevels(LogLevelCheck),
    /// Alter settings that the brokers apply without a restart.
    AlterBrokerConfig(Box<BrokerConfigPlan>),
    RaiseFeatureLevel(LevelToRaise),
    DeleteVolumes(Vec<ReplacedVolume>),
    /// Raise `kraft.version`, so that the voters can be changed.
    MakeQuorumDynamic,
    /// Unregister removed controllers, so that they don't block feature levels.
    UnregisterControllers(BTreeSet<i32>),
    /// Move replicas to other brokers, or set the cordons and throttles for that.
    MoveReplicas(Box<ReplicaMoves>),
    /// Delete the settings of brokers that have no replicas left, and have them removed.
    ReleaseBrokers(BTreeSet<i32>),
    /// Delete the pods, registrations and objects of such brokers.
    RemoveBrokers(Vec<EmptyBroker>),
    /// Delete pods to recover a quorum that has lost its majority.
    DeletePods(PodsToDelete),
    ChangeVoters(Step),
    /// Restart pods or restore preferred leaders. The decision may also be to wait.
    UpdatePods(Box<PlannedRestart>),
}

impl Action {
    /// Whether the action may disturb clients or the quorum. At most one such action is carried out in a reconciliation, once
    /// the status names it.
    pub fn is_disruptive(&self) -> bool {
        match self {
            Self::DeletePods(_) | Self::ChangeVoters(_) => true,
            Self::UpdatePods(planned) => planned.is_disruptive(),
            Self::SaveState(_)
            | Self::SetLogLevels(_)
            | Self::AlterBrokerConfig(_)
            | Self::RaiseFeatureLevel(_)
            | Self::DeleteVolumes(_)
            | Self::MakeQuorumDynamic
            | Self::UnregisterControllers(_)
            | Self::MoveReplicas(_)
            | Self::ReleaseBrokers(_)
            | Self::RemoveBrokers(_) => false,
        }
    }
}
