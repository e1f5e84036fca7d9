//! Reasons why the planner waits, as messages for people and stable names for machines. No reason grows with the size
//! of the cluster.

use jiff::Timestamp;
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

/// Why a restart must wait, or a warning about a restart.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BlockedReason {
    /// `would`: what the planner would do without the pause.
    Paused {
        would: String,
    },
    WindowClosed {
        nodes: ShortList,
        opens: Option<Timestamp>,
    },
    Unreachable,
    ViewIncomplete,
    /// `age` in seconds; negative if the clock went back.
    ViewStale {
        age: i64,
        bound: i64,
    },
    ViewOlderThanPods,
    NoActiveController,
    PodNotReady {
        node: i32,
        state: String,
    },
    /// The pod is ready, but its process restarted recently.
    Unstable {
        node: i32,
        restarts: u32,
    },
    Recovering {
        node: i32,
        logs_left: u64,
    },
    RecoveryUnknown {
        node: i32,
    },
    /// The pod is up to date or can't be replaced yet, so the planner waits until it becomes ready or fails.
    StillStarting {
        node: i32,
    },
    Unregistered {
        node: i32,
    },
    Fenced {
        node: i32,
    },
    StaleMetadata {
        node: i32,
    },
    OutOfSync {
        node: i32,
        partitions: ShortList,
    },
    /// The broker runs, but not with the wanted settings.
    OtherSettings {
        node: i32,
        settings: String,
    },
    RemoteRead {
        node: i32,
        message: String,
    },
    VolumeFillsUp {
        node: i32,
    },
    NotCaughtUp {
        node: i32,
    },
    Soaking {
        node: i32,
        seconds: i64,
    },
    AddressCached {
        node: i32,
    },
    MinIsr {
        nodes: String,
        partitions: ShortList,
    },
    LastReplica {
        nodes: String,
        partitions: ShortList,
    },
    SingleReplica {
        nodes: String,
        partitions: ShortList,
    },
    /// The restart replaces a disk, and these partitions have no spare replica.
    DiskReplaced {
        nodes: String,
        partitions: ShortList,
    },
    Reassigning {
        nodes: String,
        partitions: ShortList,
    },
    Majority {
        node: i32,
        left: usize,
        voters: usize,
        needed: usize,
    },
    ActiveLast {
        node: i32,
    },
    OneController {
        nodes: String,
    },
    ControllersFirst {
        node: i32,
    },
    BatchShape {
        nodes: String,
        allowed: usize,
    },
    Refused {
        node: i32,
        message: String,
    },
    LeadersWait {
        partitions: ShortList,
    },
    LeadersMoved,
    /// Warning: the only controller restarts, and metadata can't change meanwhile.
    SingleController {
        node: i32,
    },
    /// Warning: these partitions are unavailable meanwhile, as the policy allows.
    Unavailable {
        partitions: ShortList,
    },
    /// Warning: these partitions are unavailable meanwhile, because the certificate is about to expire.
    CertificateFirst {
        partitions: ShortList,
    },
}

impl BlockedReason {
    pub const REASSIGNING: &str = "Reassigning";
    pub const SINGLE_REPLICA: &str = "SingleReplica";

    /// Stable name for events and metrics.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Paused { .. } => "Paused",
            Self::WindowClosed { .. } => "WindowClosed",
            Self::Unreachable => "KafkaUnreachable",
            Self::ViewIncomplete => "ViewIncomplete",
            Self::ViewStale { .. } => "ViewStale",
            Self::ViewOlderThanPods => "ViewOlderThanPods",
            Self::NoActiveController => "NoActiveController",
            Self::PodNotReady { .. } => "PodNotReady",
            Self::Unstable { .. } => "PodUnstable",
            Self::Recovering { .. } => "LogRecovery",
            Self::RecoveryUnknown { .. } => "LogRecoveryUnknown",
            Self::StillStarting { .. } => "StillStarting",
            Self::Unregistered { .. } => "BrokerUnregistered",
            Self::Fenced { .. } => "BrokerFenced",
            Self::StaleMetadata { .. } => "StaleMetadata",
            Self::OutOfSync { .. } => "ReplicasOutOfSync",
            Self::OtherSettings { .. } => "SettingsNotInForce",
            Self::RemoteRead { .. } => "RemoteRecordsUnreadable",
            Self::VolumeFillsUp { .. } => "VolumeFillsUp",
            Self::NotCaughtUp { .. } => "ControllerNotCaughtUp",
            Self::Soaking { .. } => "CanarySoaking",
            Self::AddressCached { .. } => "AddressCached",
            Self::MinIsr { .. } => "WouldBreakMinIsr",
            Self::LastReplica { .. } => "LastEligibleReplica",
            Self::SingleReplica { .. } => Self::SINGLE_REPLICA,
            Self::DiskReplaced { .. } => "DiskReplaced",
            Self::Reassigning { .. } => Self::REASSIGNING,
            Self::Majority { .. } => "WouldBreakMajority",
            Self::ActiveLast { .. } => "ActiveControllerLast",
            Self::OneController { .. } => "OneControllerAtATime",
            Self::ControllersFirst { .. } => "ControllersFirst",
            Self::BatchShape { .. } => "BatchTooLarge",
            Self::Refused { .. } => "ReplacementRefused",
            Self::LeadersWait { .. } => "LeadersWaitForSync",
            Self::LeadersMoved => "LeadersMoved",
            Self::SingleController { .. } => "SingleController",
            Self::Unavailable { .. } => "PartitionsUnavailable",
            Self::CertificateFirst { .. } => "CertificateFirst",
        }
    }

    /// The unhealthy node, and how far this reason is from the cause. Of several reasons for a node, only the closest
    /// is shown.
    const fn about(&self) -> Option<(i32, u8)> {
        match self {
            Self::Recovering { node, .. } | Self::RecoveryUnknown { node } => Some((*node, 0)),
            Self::PodNotReady { node, .. } => Some((*node, 1)),
            Self::StillStarting { node } => Some((*node, 2)),
            Self::Unregistered { node }
            | Self::Fenced { node }
            | Self::StaleMetadata { node }
            | Self::OutOfSync { node, .. }
            | Self::OtherSettings { node, .. }
            | Self::NotCaughtUp { node } => Some((*node, 3)),
            _ => None,
        }
    }
}

impl fmt::Display for BlockedReason {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Paused { would } => write!(out, "paused by spec.maintenance.paused; would {would}"),
            Self::WindowClosed { nodes, opens } => {
                write!(out, "node {nodes} waits for a maintenance window")?;
                if let Some(opens) = opens {
                    write!(out, ", the next opens at {opens}")?;
                }
                Ok(())
            }
            Self::Unreachable => out.write_str("Kafka can't be reached, so no running pod restarts"),
            Self::ViewIncomplete => out.write_str("Kafka's answer is incomplete"),
            Self::ViewStale { age, bound } => {
                write!(out, "Kafka's answer is {age} s old, at most {bound} s are accepted")
            }
            Self::ViewOlderThanPods => out.write_str("Kafka's answer is older than the last change of a pod"),
            Self::NoActiveController => out.write_str("there is no active controller"),
            Self::PodNotReady { node, state } => write!(out, "pod of node {node} is {state}"),
            Self::Unstable { node, restarts } => {
                write!(
                    out,
                    "node {node} is ready, but has restarted recently (restart count {restarts})"
                )
            }
            Self::Recovering { node, logs_left } => {
                write!(
                    out,
                    "broker {node} recovers its logs after an unclean stop, {logs_left} to go"
                )
            }
            Self::RecoveryUnknown { node } => write!(
                out,
                "broker {node} is starting and doesn't report whether it recovers its logs; to replace it anyway, \
                 request its restart"
            ),
            Self::StillStarting { node } => write!(out, "node {node} is starting"),
            Self::Unregistered { node } => write!(out, "broker {node} isn't registered"),
            Self::Fenced { node } => write!(out, "broker {node} is fenced"),
            Self::StaleMetadata { node } => {
                write!(out, "broker {node} is behind on the metadata log: check its volume")
            }
            Self::OutOfSync { node, partitions } => {
                write!(out, "broker {node} isn't in sync yet: {partitions}")
            }
            Self::OtherSettings { node, settings } => write!(out, "broker {node} {settings}"),
            Self::RemoteRead { node, message } => write!(out, "broker {node} {message}"),
            Self::NotCaughtUp { node } => write!(out, "controller {node} isn't a voter that has caught up"),
            Self::Soaking { node, seconds } => {
                write!(
                    out,
                    "node {node} is the first with this revision: the operator observes it for {seconds} s"
                )
            }
            Self::AddressCached { node } => write!(
                out,
                "DNS caches may still have the former address of node {node} (maintenance.dnsCacheTime)"
            ),
            _ => self.fmt_of_a_batch(out),
        }
    }
}

impl BlockedReason {
    fn fmt_of_a_batch(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::MinIsr { nodes, partitions } => write!(out, "restarting {nodes} would leave {partitions}"),
            Self::LastReplica { nodes, partitions } => {
                write!(out, "{nodes} has the last replica that may become leader: {partitions}")
            }
            Self::SingleReplica { nodes, partitions } => write!(
                out,
                "restarting {nodes} makes partitions unavailable that have no spare replica: {partitions}; add \
                 replicas, or set maintenance.singleReplicaPartitions to Restart"
            ),
            Self::DiskReplaced { nodes, partitions } => write!(
                out,
                "{nodes} gets an empty disk, and these partitions have no spare replica: {partitions}; add replicas to \
                 them"
            ),
            Self::Reassigning { nodes, partitions } => {
                write!(out, "partitions of {nodes} are being reassigned: {partitions}")
            }
            Self::Majority {
                node,
                left,
                voters,
                needed,
            } => write!(
                out,
                "restarting controller {node} would leave {left} of {voters} voters caught up (majority {needed})"
            ),
            Self::ActiveLast { node } => write!(out, "controller {node} is the active controller and restarts last"),
            Self::OneController { nodes } => write!(out, "{nodes}: controllers restart one at a time"),
            Self::ControllersFirst { node } => {
                write!(out, "broker {node} gets its new version after the controllers")
            }
            Self::BatchShape { nodes, allowed } => {
                write!(
                    out,
                    "{nodes} may not restart together: brokers of one rack, at most {allowed}"
                )
            }
            Self::Refused { node, message } => {
                write!(out, "node {node} can't restart now: {message}")
            }
            Self::VolumeFillsUp { node } => write!(
                out,
                "a volume of broker {node} may be full before another broker has restarted; make room on it"
            ),
            Self::LeadersMoved => write!(out, "clients are connecting to the new leaders of partitions"),
            Self::LeadersWait { partitions } => {
                write!(
                    out,
                    "preferred leaders are restored when all replicas are in sync: {partitions}"
                )
            }
            Self::SingleController { node } => {
                write!(
                    out,
                    "controller {node} is the only one: metadata can't change while it restarts"
                )
            }
            Self::Unavailable { partitions } => {
                write!(out, "unavailable during the restart: {partitions}")
            }
            Self::CertificateFirst { partitions } => write!(
                out,
                "unavailable during the restart, because the broker's certificate is about to expire: {partitions}"
            ),
            _ => out.write_str(self.name()),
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

    /// One line per listed reason. The last line counts the reasons that aren't shown.
    pub fn lines(&self) -> Vec<String> {
        let mut lines: Vec<String> = self.listed().into_iter().map(ToString::to_string).collect();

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
            BlockedReason::StillStarting { node: 100 },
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
