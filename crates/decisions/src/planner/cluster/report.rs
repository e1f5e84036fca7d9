//! How far each subject is, and what it waits for. The status is built from it, and the next plan starts with it.
//! Losing it costs time, never data.

use super::cause::Notice;
use super::rolling_update::refusal::Refusal;
use crate::planner::feature_levels::Raise;
use crate::planner::quorum::Step;
use crate::planner::reassignment::PartitionId;
use crate::planner::reassignment::adaptive_throttle::AdaptiveThrottle;
use crate::planner::reassignment::spread::Spread;
use crate::planner::reassignment::stalls::CopySample;
use crate::planner::settings::log_levels::Levels;
use jiff::Timestamp;
use productionkafka_api::{OutOfServiceStatus, RebalanceStatus, RolloutStatus, UpgradeStatus};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Clone, Default)]
pub struct Report {
    /// The next change of the quorum.
    pub quorum: Option<Notice>,
    /// Why the request to recover the quorum is rejected.
    pub recovery: Option<Notice>,
    pub adoption: Option<Notice>,
    pub decommission: Option<Notice>,
    pub volumes: Option<Notice>,
    pub restarts: Option<Notice>,
    pub rollout: Option<RolloutStatus>,
    /// A read has failed, so `rollout` is that of the last status.
    pub is_rollout_stale: bool,
    /// Names of the reasons that block the rolling update, so that each event is published once.
    pub blocked_by: Vec<&'static str>,
    pub rebalance: Option<RebalanceStatus>,
    /// Since when the load is uneven, or when it was last found that moves wouldn't help.
    pub uneven_since: Option<Timestamp>,
    /// An event has said that moves wouldn't help, and the load has been uneven since.
    pub(crate) has_skipped_rebalance: bool,
    /// The plan of the present rebalance.
    pub spread: Option<RequestedSpread>,
    /// Partitions that are copied between the directories of a broker. Restarts wait for them.
    pub moving_within_brokers: BTreeSet<PartitionId>,
    pub throttle: AdaptiveThrottle,
    /// The least that was left to copy to each broker.
    pub copies: BTreeMap<i32, CopySample>,
    pub rejected_moves: BTreeMap<PartitionId, RejectedMove>,
    pub out_of_service: Vec<OutOfServiceStatus>,
    /// The node whose pod ends now.
    pub stopping: Option<i32>,
    /// Brokers that are out of service or returning, and lead nothing.
    pub idle_brokers: BTreeSet<i32>,
    /// By broker.
    pub returns: BTreeMap<i32, LeaderReturn>,
    /// Why Kubernetes didn't end the pod of this node.
    pub refused_stop: Option<(i32, String)>,
    /// Why Kafka didn't change the order of some replicas.
    pub refused_reordering: Option<String>,
    pub upgrade: Option<UpgradeStatus>,
    pub broker_config: Option<BrokerConfigState>,
    pub log_levels: Option<LogLevels>,
    /// Brokers that still serve their previous certificate to clients.
    pub reloading: BTreeSet<i32>,
    /// The restart of these nodes, or the election of preferred leaders if there are none.
    pub refused_restart: Option<Refusal<Vec<i32>>>,
    pub refused_voter_change: Option<Refusal<Step>>,
    /// The deletion of the pod with this uid.
    pub refused_deletion: Option<Refusal<String>>,
    /// The last feature level for which removed controllers were looked for, to register them again.
    pub refused_level: Option<Refusal<Raise>>,
}

/// The last step of a broker that returns to service.
#[derive(Clone)]
pub enum LeaderReturn {
    /// Its followers have kept up since then.
    Observed { since: Timestamp },
    /// It is demoted again for a while.
    WentBack { at: Timestamp, why: String },
}

#[derive(Clone)]
pub struct RequestedSpread {
    pub request: Option<Timestamp>,
    pub plan: Arc<Spread>,
}

/// Such a move is left out for a while, so that it doesn't take the place of others.
#[derive(Clone)]
pub struct RejectedMove {
    pub at: Timestamp,
    pub message: String,
}

impl Report {
    /// What still holds while a cluster hibernates.
    #[must_use]
    pub fn without_pods(&self) -> Self {
        Self {
            log_levels: self.log_levels.clone(),
            ..Self::default()
        }
    }

    pub fn notices(&self) -> impl Iterator<Item = &Notice> {
        let of_nodes = [&self.adoption, &self.decommission, &self.volumes];
        [&self.restarts, &self.quorum, &self.recovery]
            .into_iter()
            .chain(of_nodes)
            .flatten()
    }
}

/// The last check of the brokers' dynamic configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokerConfigState {
    pub at: Timestamp,
    pub generation: i64,
    /// Settings were changed, so the next check follows soon. The size of a thread pool can only be doubled or halved
    /// at a time, so it may need several steps.
    pub on_the_way: bool,
    /// Settings that Kafka rejected, with its messages.
    pub refused: BTreeMap<String, String>,
    pub brokers: BTreeMap<i32, BrokerCheck>,
}

/// The result of the check of one broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokerCheck {
    /// The process that was checked.
    pub process: String,
    /// What the broker runs with instead of the wanted settings, as text for the user; `None` if all of them are in
    /// effect.
    pub differs: Option<String>,
    /// The broker doesn't run with the cluster-wide settings that Kafka has stored.
    pub has_rejected: bool,
}

impl BrokerConfigState {
    /// If this broker has rejected the cluster-wide settings: what it runs with instead, as text for the user.
    pub fn rejected_by(&self, id: i32) -> Option<&str> {
        let check = self.brokers.get(&id).filter(|check| check.has_rejected)?;
        check.differs.as_deref()
    }
}

/// The last check of the log levels.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogLevels {
    pub at: Timestamp,
    pub generation: i64,
    pub nodes: BTreeMap<i32, LogLevelCheck>,
    /// Names of loggers whose levels the operator has set. A name that was removed from the resource stays until all
    /// nodes have their former levels back.
    pub set: Vec<String>,
    /// Names in the resource that stand for no logger of any node.
    pub unknown: Vec<String>,
    /// An annotation has asked the authorizer to log allowed requests.
    pub is_audited: bool,
    /// Levels were changed, so the next check follows soon.
    pub on_the_way: bool,
}

/// The result of the check of one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogLevelCheck {
    /// The process that was checked.
    pub process: String,
    /// `None`: the node didn't answer.
    pub changes: Option<Levels>,
    /// Names in the resource for which the node has a logger.
    pub known: BTreeSet<String>,
}
