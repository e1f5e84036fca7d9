//! Decisions that are saved in the cluster state, each with its reason. The objects are rendered from the cluster state, so
//! nodes that a decision concerns get another pod template, and a rolling update restarts them.

use crate::model::ClusterState;
use std::collections::BTreeSet;
use std::fmt;

/// A cluster state to save.
pub struct StateChange {
    pub next: Box<ClusterState>,
    pub why: StateReason,
}

impl StateChange {
    pub fn new(next: ClusterState, why: StateReason) -> Self {
        let next = Box::new(next);
        Self { next, why }
    }
}

/// What has been decided.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StateReason {
    /// The quorum has a leader, so no volume is formatted with the list of initial voters again.
    QuorumFormed,
    /// These controllers have no vote any more, so they can be removed.
    ControllersRetired(BTreeSet<i32>),
    /// Kafka has forgotten the registrations of these removed controllers.
    ControllersUnregistered(BTreeSet<i32>),
    /// The clock was ahead when the last change of voters was recorded. Its time is corrected, because it would block every
    /// change until then.
    ChangeDateCorrected,
    /// The quorum is dynamic, so the nodes need no list of voters.
    VoterListRemoved,
    /// A user has decided to continue with this controller alone. The others get new volumes.
    RecoveryBegun(i32),
    /// The chosen controller is the only voter, so the others can join again.
    RecoveryEnded(i32),
    /// These brokers are registered in Kafka and unknown to the resource, so they're nodes again until they're empty.
    BrokersAdopted(BTreeSet<i32>),
    /// These brokers have no replicas left, so they can be removed.
    BrokersDrained(BTreeSet<i32>),
    /// These brokers got a replica at the last moment, so they have to be drained again.
    BrokersRefilled(BTreeSet<i32>),
    /// All objects of these brokers are deleted.
    BrokersRemoved(BTreeSet<i32>),
    /// This node gets other volumes.
    VolumesReplaced(i32),
    /// Volumes have the storage class that the resource has named since.
    StorageClassNamed(BTreeSet<i32>),
    /// Nodes and the operator get names that no client can log in under.
    PrincipalsReserved,
}

impl StateReason {
    /// Whether the voters have just changed.
    pub const fn changes_voters(&self) -> bool {
        matches!(self, Self::ControllersRetired(_))
    }

    /// The nodes that the decision is about. Empty: the whole cluster.
    pub fn nodes(&self) -> BTreeSet<i32> {
        match self {
            Self::VolumesReplaced(id) | Self::RecoveryBegun(id) | Self::RecoveryEnded(id) => BTreeSet::from([*id]),
            Self::ControllersRetired(ids)
            | Self::ControllersUnregistered(ids)
            | Self::BrokersAdopted(ids)
            | Self::BrokersDrained(ids)
            | Self::BrokersRefilled(ids)
            | Self::BrokersRemoved(ids)
            | Self::StorageClassNamed(ids) => ids.clone(),
            Self::QuorumFormed | Self::ChangeDateCorrected | Self::VoterListRemoved | Self::PrincipalsReserved => {
                BTreeSet::new()
            }
        }
    }
}

impl fmt::Display for StateReason {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self {
            Self::QuorumFormed => "the quorum has formed",
            Self::ControllersRetired(_) => "no longer vote",
            Self::ControllersUnregistered(_) => "removed controllers are unregistered",
            Self::ChangeDateCorrected => "correcting the time of the last change of voters",
            Self::VoterListRemoved => "removing the list of voters from the configuration",
            Self::RecoveryBegun(_) => "continuing with one controller",
            Self::RecoveryEnded(_) => "the other controllers join again",
            Self::BrokersAdopted(_) => "decommissioning brokers of an earlier resource",
            Self::BrokersDrained(_) => "brokers have no replicas left",
            Self::BrokersRefilled(_) => "brokers have replicas again and must be drained",
            Self::BrokersRemoved(_) => "decommissioned nodes are removed",
            Self::VolumesReplaced(_) => "replacing volumes",
            Self::StorageClassNamed(_) => "saving the storage class of existing volumes",
            Self::PrincipalsReserved => "reserving the names of nodes",
        })
    }
}
