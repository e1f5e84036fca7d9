//! The result of planning: everything that the operator can do to a running Kafka cluster.

use super::cause::Cause;
use super::input::ClusterInput;
use super::report::Report;
use super::snapshot::live::{LiveClaim, Read};
use super::snapshot::pod::KafkaPod;
use super::state::state_change::StateChange;
use crate::model::disks::throttled_writes::{DeniedWrites, ThrottledWrites};
use crate::model::state::former_places::FormerPlaces;
use crate::planner::feature_levels::Raise;
use crate::planner::out_of_service::replica_order::Reordering;
use crate::planner::quorum::Step;
use crate::planner::reassignment::goal::RequestedGoal;
use crate::planner::reassignment::log_dirs::LogDirMove;
use crate::planner::reassignment::{self, Move};
use crate::planner::rolling_update::{KafkaView, Restart};
use crate::planner::settings::log_levels::Levels;
use productionkafka_kafka_client::configs::{ConfigChange, ConfigOp};
use productionkafka_kafka_client::{AclBinding, QuotaChange, TopicPartition};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// A change that needs no restart.
pub enum Action {
    /// The objects are rendered from the cluster state, so a rolling update may follow.
    SaveState(StateChange),
    /// Ask these brokers to read the certificates of their client listeners again.
    ReloadCertificates(BTreeSet<i32>),
    SetLogLevels(BTreeMap<i32, LogLevelChange>),
    /// Alter settings that the brokers apply without a restart.
    AlterBrokerConfig(Vec<ConfigOp>),
    RaiseFeatureLevel {
        raise: Raise,
        /// If Kafka rejects the level, register removed controllers again.
        may_register: bool,
    },
    /// A user is to raise this level. If removed controllers would block that, register them again.
    UnblockFeatureLevel(Raise),
    /// Delete a PVC that the node doesn't use any more.
    DeleteVolume {
        node: i32,
        claim: String,
    },
    /// Note on a PVC whether a node still uses it.
    MarkVolume {
        claim: String,
        is_unused: bool,
    },
    /// Raise `kraft.version`, so that the voters can be changed.
    MakeQuorumDynamic,
    /// Unregister removed controllers, so that they don't block feature levels.
    UnregisterControllers(BTreeSet<i32>),
    MoveReplicas(Box<ReplicaMoves>),
    /// Demote brokers, or give one its places back. No record is copied.
    ReorderReplicas {
        /// The former places to save first.
        before: Option<BTreeMap<i32, FormerPlaces>>,
        reordering: Reordering,
        /// Those to save once Kafka has answered.
        after: Option<BTreeMap<i32, FormerPlaces>>,
    },
    /// Save this state, and then change the quotas.
    ThrottleWrites {
        throttled: ThrottledWrites,
        changes: Vec<QuotaChange>,
    },
    /// Restore the quotas, and then remove the state.
    UnthrottleWrites(Vec<QuotaChange>),
    /// Save this state, and then create the ACLs for those of its topics that are `missing`.
    DenyWrites {
        denied: DeniedWrites,
        missing: BTreeSet<String>,
    },
    /// Delete the ACLs for these topics, and then the state.
    AllowWrites(BTreeSet<String>),
    /// Give `__remote_log_metadata` the settings and ACLs that it is missing.
    ProtectRemoteLogMetadata {
        settings: Vec<ConfigOp>,
        acls: BTreeSet<AclBinding>,
    },
    /// Delete the settings of brokers that have no replicas left, and have them removed.
    ReleaseBrokers(BTreeSet<i32>),
    /// Delete the pods, registrations and objects of such nodes.
    RemoveNodes(BTreeSet<i32>),
}

/// A change that may disturb clients or the quorum. The status names it before it is made.
pub enum Disruption {
    /// Delete controllers to recover a lost quorum. They can't be evicted, because no broker is known to be in sync.
    DeletePods(Vec<KafkaPod>),
    ChangeVoters(Step),
    /// The first pod is evicted if it's ready and in sync, which respects PodDisruptionBudgets and other tools' drains.
    /// That uses up the budget, so all other pods are deleted.
    RestartPods {
        restart: Restart,
        evict_first: bool,
    },
    ElectPreferredLeaders(Vec<(String, i32)>),
    StopNode(NodeStop),
}

/// Ends the pod of a node that the cluster state lists as stopped.
pub struct NodeStop {
    pub node: i32,
    pub pod: Box<KafkaPod>,
    /// An eviction respects PodDisruptionBudgets and other tools' drains.
    pub evict: bool,
    /// Replaces the pod's own grace period.
    pub grace_seconds: Option<u32>,
}

/// The log levels to set on one node.
pub struct LogLevelChange {
    pub levels: Levels,
    /// The note of an event, if this undoes what somebody else has set.
    pub put_back: Option<String>,
}

/// One step of a reassignment.
pub struct ReplicaMoves {
    pub goal: RequestedGoal,
    pub progress: reassignment::status::Step,
    /// Cordons or throttles. They are set first.
    pub settings: Vec<Vec<ConfigChange>>,
    pub cancellations: Vec<reassignment::PartitionId>,
    /// Where the brokers create the replicas of `batch`.
    pub log_dirs: reassignment::admission::TargetLogDirs,
    /// The moves to begin now.
    pub batch: Vec<Move>,
    /// These moves and all later ones.
    pub remaining: Vec<Move>,
    /// Moves between the directories of one broker that begin now, or are cancelled.
    pub within_brokers: Vec<LogDirMove>,
    /// Partitions whose new preferred leader doesn't lead yet. Kafka would elect it up to five minutes later.
    pub elections: Vec<TopicPartition>,
}

impl ReplicaMoves {
    pub fn has_requests(&self) -> bool {
        let moves = self.batch.len() + self.cancellations.len() + self.within_brokers.len();
        self.settings.len() + moves + self.elections.len() > 0
    }
}

pub struct Event {
    pub is_warning: bool,
    pub reason: &'static str,
    pub note: String,
}

/// What to do now, and why the rest has to wait.
#[derive(Default)]
pub struct Plan {
    /// What decisions depend on. The caller reads each of these once, and plans again.
    pub reads: BTreeSet<Read>,
    /// In order. If one fails, the others are still executed.
    pub actions: Vec<Action>,
    pub disruption: Option<Disruption>,
    pub events: Vec<Event>,
    /// Published unless Kubernetes rejects the restart.
    pub restart_events: Vec<Event>,
    pub report: Report,
    /// When to plan again, if something is in progress.
    pub(super) again: Option<Duration>,
    /// The voters change or a node stops, so no pod may restart.
    pub(super) blocks_restarts: bool,
}

/// Interval between reconciliations while something is in progress.
pub(super) const BUSY_INTERVAL: Duration = Duration::from_secs(2);

/// Interval between reconciliations of a healthy cluster.
pub const IDLE_INTERVAL: Duration = Duration::from_secs(30);

impl Plan {
    pub(super) fn after(input: &ClusterInput) -> Self {
        Self {
            report: input.report.clone(),
            ..Self::default()
        }
    }

    pub(super) fn again_in(&mut self, interval: Duration) {
        self.again = Some(self.again.map_or(interval, |again| again.min(interval)));
    }

    /// Adds an action that the next plan builds on.
    pub(super) fn push(&mut self, action: Action) {
        self.actions.push(action);
        self.again_in(BUSY_INTERVAL);
    }

    pub(super) fn save(&mut self, change: StateChange) {
        self.push(Action::SaveState(change));
    }

    pub(super) fn report_quorum(&mut self, cause: Cause, message: impl Into<String>) {
        self.report.quorum = Some(cause.with(message));
        self.again_in(BUSY_INTERVAL);
    }

    /// Returns a part of the live state, and asks for it.
    pub(super) fn read<T>(&mut self, read: Read, answer: Option<T>) -> Option<T> {
        self.reads.insert(read);
        answer
    }

    /// Kafka's brokers and partitions, if it has reported all of them just now.
    pub(super) fn read_kafka<'a>(&mut self, input: &'a ClusterInput) -> Option<&'a KafkaView> {
        self.read(Read::Kafka, input.live.kafka.as_ref().filter(|kafka| kafka.complete))
    }

    pub(super) fn read_claim<'a>(&mut self, input: &'a ClusterInput, name: &str) -> Option<&'a Option<LiveClaim>> {
        self.read(Read::Claim(name.to_owned()), input.live.claims.get(name))
    }
}
