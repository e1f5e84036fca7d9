//! What the planner remembers between reconciliations, and how `status.rollout` stores it. Losing it is safe: pods
//! and Kafka still show what is down, and only the first node of a target is observed again.

use super::blocked::MAX_LISTED;
use jiff::Timestamp;
use productionkafka_api::{AnsweredRestart, RolloutPhase, RolloutPod, RolloutStatus};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct State {
    pub phase: RolloutPhase,
    pub since: Option<Timestamp>,
    /// Fingerprint of what all nodes should run; empty while nothing is due.
    pub target: String,
    /// Pools whose first node restarted successfully with the target.
    pub proven: BTreeSet<String>,
    /// Nodes that this rolling update has given another revision.
    pub updated: BTreeSet<i32>,
    /// The canary that has to lead its partitions for a while, and since when it does.
    pub soaking: Option<i32>,
    pub soaking_since: Option<Timestamp>,
    pub batch: Option<Batch>,
    /// Every node that waits for its restart, in order.
    pub queue: Vec<i32>,
    pub blocked_by: Vec<String>,
    /// The names of the reasons in `blocked_by`.
    pub blocked_reasons: Vec<String>,
    /// Whether pods were replaced since preferred leaders were last restored.
    pub restore_leaders: bool,
    /// When preferred leaders were last elected since a pod was replaced.
    pub elected: Option<Timestamp>,
    /// Restart requests that the node's pod has answered, although it looks older because clocks differ.
    pub answered: BTreeMap<i32, Timestamp>,
}

/// Pods that are being replaced; saved before the first one is deleted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Batch {
    /// With the uids that they had when they were chosen.
    pub members: Vec<RolloutPod>,
    pub canary: bool,
    pub since: Timestamp,
}

impl Batch {
    pub(crate) fn ids(&self) -> Vec<i32> {
        self.members.iter().map(|member| member.node).collect()
    }
}

impl State {
    /// Reads the state from the status. Values that can't be parsed are treated as missing.
    pub fn read(status: Option<&RolloutStatus>) -> Self {
        let Some(status) = status else {
            return Self::default();
        };

        let members = status.current.clone();
        let since = parse_time(status.current_since.as_ref()).unwrap_or(Timestamp::UNIX_EPOCH);
        let answered = status.answered.iter();

        Self {
            phase: status.phase,
            since: parse_time(status.since.as_ref()),
            target: status.target.clone().unwrap_or_default(),
            proven: status.proven.iter().cloned().collect(),
            updated: status.updated.iter().copied().collect(),
            soaking: status.soaking,
            soaking_since: parse_time(status.soaking_since.as_ref()),
            batch: (!members.is_empty()).then_some(Batch {
                members,
                canary: status.canary,
                since,
            }),
            queue: status.queue.clone(),
            blocked_by: status.blocked_by.clone(),
            blocked_reasons: status.blocked_reasons.clone(),
            restore_leaders: status.restore_leaders,
            elected: parse_time(status.leaders_elected_at.as_ref()),
            answered: answered
                .filter_map(|answer| Some((answer.node, answer.asked.parse().ok()?)))
                .collect(),
        }
    }

    /// The status to write; `None` if there is nothing to show or remember.
    pub fn status(&self) -> Option<RolloutStatus> {
        if self.phase == RolloutPhase::Settled && self.answered.is_empty() && !self.restore_leaders {
            return None;
        }

        let batch = self.batch.as_ref();
        Some(RolloutStatus {
            phase: self.phase,
            since: self.since.map(|since| since.to_string()),
            target: (!self.target.is_empty()).then(|| self.target.clone()),
            proven: self.proven.iter().cloned().collect(),
            updated: self.updated.iter().copied().collect(),
            soaking: self.soaking,
            soaking_since: self.soaking_since.map(|since| since.to_string()),
            current: batch.map_or_else(Vec::new, |batch| batch.members.clone()),
            canary: batch.is_some_and(|batch| batch.canary),
            current_since: batch.map(|batch| batch.since.to_string()),
            queue: self.queue.iter().take(MAX_LISTED).copied().collect(),
            waiting: i32::try_from(self.queue.len()).unwrap_or(i32::MAX),
            blocked_by: self.blocked_by.clone(),
            blocked_reasons: self.blocked_reasons.clone(),
            restore_leaders: self.restore_leaders,
            leaders_elected_at: self.elected.map(|at| at.to_string()),
            answered: self
                .answered
                .iter()
                .map(|(node, asked)| AnsweredRestart {
                    node: *node,
                    asked: asked.to_string(),
                })
                .collect(),
        })
    }
}

fn parse_time(text: Option<&String>) -> Option<Timestamp> {
    text.and_then(|text| text.parse().ok())
}
