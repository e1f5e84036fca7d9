//! Decisions and observations that are saved in the cluster state.

use crate::model::disks::throttled_writes::{DeniedWrites, ThrottledWrites};
use crate::model::listeners::listener_changes::ListenerRecords;
use crate::model::principals::Principals;
use crate::model::state::cluster_state::RecoveryDecision;
use crate::model::state::former_places::FormerPlaces;
use crate::model::state::observed_state::{AutomaticRebalance, DailySamples, GrownVolumes, Halt, TieredStorageState};
use crate::model::{Cluster, ClusterState, NodeVolumes};
use jiff::Timestamp;
use productionkafka_api::PodTemplate;
use std::collections::{BTreeMap, BTreeSet};

/// Each change touches only its own fields, so it stays right if another one of the same plan fails.
#[derive(Clone, Debug, PartialEq, strum::AsRefStr)]
pub enum StateChange {
    Observed {
        metadata_version: Option<i32>,
        listeners: ListenerRecords,
    },
    /// Saved before the request, because Kafka's answer may get lost.
    MetadataVersionRaised(i16),
    RolloutHalt(Option<Halt>),
    /// The quorum has a leader, so no volume is formatted with the list of initial voters again.
    QuorumFormed,
    /// When a change of voters was attempted, until Kafka has answered.
    VoterChangeAttempt(Option<Timestamp>),
    /// These controllers have no vote any more, so they can be removed.
    ControllersRetired(BTreeSet<i32>),
    ControllersUnregistered(BTreeSet<i32>),
    /// The quorum is dynamic, so the nodes need no list of voters.
    VoterListRemoved,
    /// A user has decided to continue with one controller. The others get new volumes.
    RecoveryBegun(RecoveryDecision),
    /// The chosen controller is the only voter, so the others can join again.
    RecoveryEnded,
    /// These brokers are registered in Kafka and unknown to the resource, so they're nodes again until they're empty.
    BrokersAdopted(BTreeMap<i32, NodeVolumes>),
    BrokersDrained(BTreeSet<i32>),
    /// These brokers got a replica at the last moment, so they have to be drained again.
    BrokersRefilled(BTreeSet<i32>),
    /// All objects of these nodes are deleted.
    NodesRemoved(BTreeSet<i32>),
    /// The status says what these brokers have lost with their former PVCs, if anything.
    BrokersChecked(BTreeSet<i32>),
    /// The status has the unclean leader elections before this offset of the metadata log.
    ElectionsChecked(i64),
    VolumesReplaced(i32, NodeVolumes),
    /// The node's volumes already have the StorageClass that the resource names now.
    StorageClassNamed(i32, NodeVolumes),
    /// Saved before the PVCs are enlarged, so that new ones get the same size.
    VolumesGrown(GrownVolumes),
    DailySampleTaken(DailySamples),
    /// Saved before the ACLs are created, and removed after they are deleted.
    WritesDenied(Option<DeniedWrites>),
    /// The same for the quotas.
    WritesThrottled(Option<ThrottledWrites>),
    AutomaticRebalance(Option<AutomaticRebalance>),
    RebalanceAnswered(jiff::Timestamp),
    /// Saved before a pod is removed for a stop.
    NodesStopped(BTreeSet<i32>),
    /// Saved before brokers move back in the lists of replicas, and removed once they have their places again.
    FormerPlaces(BTreeMap<i32, FormerPlaces>),
    TieredStorage(Option<TieredStorageState>),
    /// A broker runs with this pod template, so the pods beside Kafka inherit it.
    BrokerTemplate(Box<PodTemplate>),
    /// One step towards names that no client can log in under. Each step restarts every node.
    PrincipalsReserved(Principals),
}

impl StateChange {
    pub fn apply(self, state: &mut ClusterState, cluster: &Cluster) {
        match self {
            Self::Observed {
                metadata_version,
                listeners,
            } => {
                state.observed.metadata_version = metadata_version;
                state.observed.listeners = listeners;
            }
            Self::MetadataVersionRaised(level) => state.observed.metadata_version = Some(level.into()),
            Self::RolloutHalt(halt) => state.observed.halt = halt,
            Self::QuorumFormed => {
                state.bootstrapped = true;
                state.formats = BTreeMap::new();
            }
            Self::VoterChangeAttempt(at) => state.voting = at.map(|at| at.to_string()),
            Self::ControllersRetired(ids) => {
                for id in ids {
                    state.retire(id, &cluster.pools);
                }
            }
            Self::ControllersUnregistered(ids) => state.departed = &state.departed - &ids,
            Self::VoterListRemoved => state.static_voters.clear(),
            Self::RecoveryBegun(recovery) => state.abandon_others(&recovery),
            Self::RecoveryEnded => state.recovered = state.recovery.take().map(|recovery| recovery.asked),
            Self::BrokersAdopted(volumes) => {
                state.leaving.extend(volumes.keys());
                state.disks.extend(volumes);
            }
            Self::BrokersDrained(ids) => {
                state.leaving = &state.leaving - &ids;
                state.drained = &state.drained | &ids;
            }
            Self::BrokersRefilled(ids) => {
                state.leaving = &state.leaving | &ids;
                state.drained = &state.drained - &ids;
            }
            Self::NodesRemoved(ids) => state.drained = &state.drained - &ids,
            Self::BrokersChecked(ids) => state.observed.unchecked_brokers.retain(|id| !ids.contains(id)),
            Self::ElectionsChecked(offset) => state.observed.elections_checked_until = Some(offset),
            Self::VolumesReplaced(id, volumes) | Self::StorageClassNamed(id, volumes) => {
                state.disks.insert(id, volumes);
            }
            Self::VolumesGrown(grown) => state.observed.grown_volumes = grown,
            Self::DailySampleTaken(samples) => state.observed.daily_samples = samples,
            Self::WritesThrottled(throttled) => state.observed.writes.set_throttled(throttled),
            Self::WritesDenied(denied) => state.observed.writes.set_denied(denied),
            Self::AutomaticRebalance(rebalance) => state.observed.automatic_rebalance = rebalance,
            Self::RebalanceAnswered(request) => state.observed.answered_rebalance = Some(request),
            Self::NodesStopped(ids) => state.observed.stopped_nodes = ids,
            Self::FormerPlaces(places) => state.observed.former_places = places,
            Self::TieredStorage(tiered) => state.observed.tiered_storage = tiered,
            Self::BrokerTemplate(template) => state.observed.broker_template = Some(*template),
            Self::PrincipalsReserved(principals) => state.principals = principals,
        }
    }
}
