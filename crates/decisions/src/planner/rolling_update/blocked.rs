//! Reasons why the planner waits, as messages for people and stable names for machines. No reason grows with the size
//! of the cluster.

use jiff::Timestamp;
use std::collections::BTreeSet;
use std::fmt;

/// How many names of a long list are shown.
pub const MAX_LISTED: usize = 10;

/// The first names of a list, and its full length.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ShortList {
    pub shown: Vec<String>,
    pub total: usize,
}

impl ShortList {
    pub fn push(&mut self, name: impl FnOnce() -> String) {
        if self.shown.len() < MAX_LISTED {
            self.shown.push(name());
        }
        self.total += 1;
    }

    pub const fn is_empty(&self) -> bool {
        self.total == 0
    }
}

impl fmt::Display for ShortList {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.shown.join(", "))?;
        match self.total.saturating_sub(self.shown.len()) {
            0 => Ok(()),
            more => write!(out, " and {more} more"),
        }
    }
}

/// Why a restart must wait, or a warning about a restart. Events and the status have the names, so these must not change.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, strum::IntoStaticStr)]
pub enum BlockedReason {
    /// `would`: what the planner would do without the pause.
    #[error("paused by spec.maintenance.paused; would {would}")]
    Paused { would: String },
    #[error("node {nodes} waits for a maintenance window{}", next_window(.opens.as_ref()))]
    WindowClosed { nodes: ShortList, opens: Option<Timestamp> },
    #[error("Kafka can't be reached, so no running pod restarts")]
    #[strum(serialize = "KafkaUnreachable")]
    Unreachable,
    #[error("Kafka's answer is incomplete")]
    ViewIncomplete,
    /// `age` in seconds; negative if the clock went back.
    #[error("Kafka's answer is {age} s old, at most {bound} s are accepted")]
    ViewStale { age: i64, bound: i64 },
    #[error("Kafka's answer is older than the last change of a pod")]
    ViewOlderThanPods,
    #[error("there is no active controller")]
    NoActiveController,
    #[error("pod of node {node} is {state}")]
    PodNotReady { node: i32, state: String },
    /// The pod is ready, but its process restarted recently.
    #[error("node {node} is ready, but has restarted recently (restart count {restarts})")]
    #[strum(serialize = "PodUnstable")]
    Unstable { node: i32, restarts: u32 },
    #[error("broker {node} recovers its logs after an unclean stop, {logs_left} to go")]
    #[strum(serialize = "LogRecovery")]
    Recovering { node: i32, logs_left: u64 },
    #[error(
        "broker {node} is starting and doesn't report whether it recovers its logs; to replace it anyway, request \
         its restart"
    )]
    #[strum(serialize = "LogRecoveryUnknown")]
    RecoveryUnknown { node: i32 },
    #[error("broker {node} isn't registered")]
    #[strum(serialize = "BrokerUnregistered")]
    Unregistered { node: i32 },
    #[error("broker {node} is fenced")]
    #[strum(serialize = "BrokerFenced")]
    Fenced { node: i32 },
    #[error("broker {node} is behind on the metadata log: check its volume")]
    StaleMetadata { node: i32 },
    #[error("broker {node} isn't in sync yet: {partitions}")]
    #[strum(serialize = "ReplicasOutOfSync")]
    OutOfSync { node: i32, partitions: ShortList },
    /// The broker runs, but not with the wanted settings.
    #[error("broker {node} {settings}")]
    #[strum(serialize = "SettingsNotInForce")]
    OtherSettings { node: i32, settings: String },
    #[error("broker {node} {message}")]
    #[strum(serialize = "RemoteRecordsUnreadable")]
    RemoteRead { node: i32, message: String },
    #[error("a volume of broker {node} may be full before another broker has restarted; make room on it")]
    VolumeFillsUp { node: i32 },
    #[error("controller {node} isn't a voter that has caught up")]
    #[strum(serialize = "ControllerNotCaughtUp")]
    NotCaughtUp { node: i32 },
    #[error("node {node} is the first with this revision: the operator observes it for {seconds} s")]
    #[strum(serialize = "CanarySoaking")]
    Soaking { node: i32, seconds: i64 },
    #[error("{why}, so no other broker restarts")]
    ProbeFailing { node: i32, why: String },
    #[error("DNS doesn't resolve the brokers' names, and a new pod can't start without it")]
    DnsFailing,
    #[error("DNS caches may still have the former address of node {node} (maintenance.dnsCacheTime)")]
    AddressCached { node: i32 },
    #[error("restarting {nodes} would leave {partitions}")]
    #[strum(serialize = "WouldBreakMinIsr")]
    MinIsr { nodes: String, partitions: ShortList },
    #[error("{nodes} has the last replica that may become leader: {partitions}")]
    #[strum(serialize = "LastEligibleReplica")]
    LastReplica { nodes: String, partitions: ShortList },
    #[error("restarting {nodes} makes partitions unavailable that have no spare replica: {partitions}")]
    SingleReplica { nodes: String, partitions: ShortList },
    /// The restart replaces a disk, and these partitions have no spare replica.
    #[error("{nodes} gets an empty disk, and these partitions have no spare replica: {partitions}")]
    DiskReplaced { nodes: String, partitions: ShortList },
    #[error("partitions of {nodes} are being reassigned: {partitions}")]
    Reassigning { nodes: String, partitions: ShortList },
    #[error("restarting controller {node} would leave {left} of {voters} voters caught up (majority {needed})")]
    #[strum(serialize = "WouldBreakMajority")]
    Majority {
        node: i32,
        left: usize,
        voters: usize,
        needed: usize,
    },
    #[error("controller {node} is the active controller and restarts last")]
    #[strum(serialize = "ActiveControllerLast")]
    ActiveLast { node: i32 },
    #[error("{nodes}: controllers restart one at a time")]
    #[strum(serialize = "OneControllerAtATime")]
    OneController { nodes: String },
    #[error("broker {node} gets its new version after the controllers")]
    ControllersFirst { node: i32 },
    #[error("{nodes} may not restart together: brokers of one rack, at most {allowed}")]
    #[strum(serialize = "BatchTooLarge")]
    BatchShape { nodes: String, allowed: usize },
    #[error("node {node} can't restart now: {message}")]
    #[strum(serialize = "ReplacementRefused")]
    Refused { node: i32, message: String },
    #[error("preferred leaders are restored when all replicas are in sync: {partitions}")]
    #[strum(serialize = "LeadersWaitForSync")]
    LeadersWait { partitions: ShortList },
    #[error("broker {node} hasn't passed the probe yet")]
    WriteUnconfirmed { node: i32 },
    #[error("clients are connecting to the new leaders of partitions")]
    LeadersMoved,
    /// Warning: the only controller restarts, and metadata can't change meanwhile.
    #[error("controller {node} is the only one: metadata can't change while it restarts")]
    SingleController { node: i32 },
    /// Warning: these partitions are unavailable meanwhile, as the policy allows.
    #[error("unavailable during the restart: {partitions}")]
    #[strum(serialize = "PartitionsUnavailable")]
    Unavailable { partitions: ShortList },
    /// Warning: these partitions are unavailable meanwhile, because the certificate is about to expire.
    #[error("unavailable during the restart, because the broker's certificate is about to expire: {partitions}")]
    CertificateFirst { partitions: ShortList },
}

fn next_window(opens: Option<&Timestamp>) -> String {
    opens.map_or_else(String::new, |opens| format!(", the next opens at {opens}"))
}

impl BlockedReason {
    pub const REASSIGNING: &str = "Reassigning";
    pub const SINGLE_REPLICA: &str = "SingleReplica";

    pub fn name(&self) -> &'static str {
        self.into()
    }

    /// What to do, if several nodes can be blocked for this reason at once.
    const fn remedy(&self) -> Option<&'static str> {
        match self {
            Self::SingleReplica { .. } => Some("add replicas, or set maintenance.singleReplicaPartitions to Restart"),
            Self::DiskReplaced { .. } => Some("add replicas to them"),
            _ => None,
        }
    }

    /// The unhealthy node, and how far this reason is from the cause. Of several reasons for a node, only the closest
    /// is shown.
    const fn about(&self) -> Option<(i32, u8)> {
        match self {
            Self::Recovering { node, .. } | Self::RecoveryUnknown { node } => Some((*node, 0)),
            Self::PodNotReady { node, .. } => Some((*node, 1)),
            Self::Unregistered { node }
            | Self::Fenced { node }
            | Self::StaleMetadata { node }
            | Self::OutOfSync { node, .. }
            | Self::OtherSettings { node, .. }
            | Self::ProbeFailing { node, .. }
            | Self::NotCaughtUp { node } => Some((*node, 2)),
            _ => None,
        }
    }
}

/// Reasons without duplicates: the first ten, and the total number.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BlockedReasons {
    pub shown: Vec<BlockedReason>,
    pub total: usize,
}

impl BlockedReasons {
    pub(crate) fn push(&mut self, reason: BlockedReason) {
        if self.shown.contains(&reason) {
            return;
        }

        if self.shown.len() < MAX_LISTED {
            self.shown.push(reason);
        }
        self.total += 1;
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.shown.is_empty()
    }

    pub(crate) fn add(&mut self, others: Self) {
        let unseen = others.total.saturating_sub(others.shown.len());
        for reason in others.shown {
            self.push(reason);
        }
        self.total += unseen;
    }

    pub(crate) fn of(reason: BlockedReason) -> Self {
        Self {
            shown: vec![reason],
            total: 1,
        }
    }

    /// The reasons that get a line.
    pub fn listed(&self) -> Vec<&BlockedReason> {
        let has_closer_reason = |(id, distance): (i32, u8)| {
            let mut others = self.shown.iter().filter_map(BlockedReason::about);
            others.any(|(node, other_distance)| node == id && other_distance < distance)
        };
        // `ActiveLast` is only worth showing if nothing else blocks the restart.
        let is_worth_showing = |reason: &&BlockedReason| match reason {
            BlockedReason::ActiveLast { .. } => self.total == 1,
            _ => !reason.about().is_some_and(has_closer_reason),
        };

        self.shown.iter().filter(is_worth_showing).collect()
    }

    /// One line per listed reason. A remedy follows only the first reason that needs it. The last line counts the
    /// reasons that aren't shown.
    pub fn lines(&self) -> Vec<String> {
        let mut remedies = BTreeSet::new();
        let line = |reason: &BlockedReason| match reason.remedy() {
            Some(remedy) if remedies.insert(remedy) => format!("{reason}; {remedy}"),
            _ => reason.to_string(),
        };
        let mut lines: Vec<String> = self.listed().into_iter().map(line).collect();

        let more = self.total.saturating_sub(self.shown.len());
        if more > 0 {
            lines.push(format!("and {more} more"));
        }
        lines
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_remedy_is_given_once() {
        let mut reasons = BlockedReasons::default();
        for id in 100..103 {
            reasons.push(BlockedReason::SingleReplica {
                nodes: format!("broker {id}"),
                partitions: ShortList::default(),
            });
        }

        let has_remedy = reasons
            .lines()
            .into_iter()
            .map(|line| line.contains("singleReplicaPartitions"));
        assert_eq!(has_remedy.collect::<Vec<_>>(), [true, false, false]);
    }

    #[test]
    fn for_a_starting_broker_only_the_cause_is_shown() {
        let mut reasons = BlockedReasons::default();
        let settings = "hasn't reported its settings yet".to_owned();
        for reason in [
            BlockedReason::ActiveLast { node: 0 },
            BlockedReason::Fenced { node: 101 },
            BlockedReason::PodNotReady {
                node: 100,
                state: "starting".into(),
            },
            BlockedReason::OtherSettings { node: 100, settings },
        ] {
            reasons.push(reason);
        }

        assert_eq!(reasons.lines(), ["broker 101 is fenced", "pod of node 100 is starting"]);

        reasons.push(BlockedReason::Recovering {
            node: 100,
            logs_left: 7,
        });
        assert_eq!(
            reasons.lines(),
            [
                "broker 101 is fenced",
                "broker 100 recovers its logs after an unclean stop, 7 to go"
            ]
        );
    }
}
