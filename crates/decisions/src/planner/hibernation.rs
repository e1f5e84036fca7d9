//! Decides how a cluster hibernates: brokers stop first, because they hand their partitions over to an active
//! controller; controllers stop last. Everything else that is in progress continues after the cluster is started again:
//! Kafka stores partition reassignments, and a CA rotation waits for all nodes.
//!
//! | blocked by                           | because                                                               |
//! |--------------------------------------|-----------------------------------------------------------------------|
//! | a PVC that somebody has deleted      | Kubernetes deletes the volume once its pod ends                       |
//! | a change of voters without an answer | the stopped controllers may not agree on who votes                    |
//! | a recovery with one controller       | it has the only copy of the metadata until the others get new volumes |
//! | a node that is being removed         | its pod stops only when the removal ends, which needs Kafka           |

use std::collections::BTreeSet;

/// What the decision depends on.
pub struct PlannerInput<'a> {
    /// The resource asks for hibernation.
    pub asked: bool,
    /// Number of pods that are only brokers.
    pub brokers: usize,
    /// Number of all other Kafka pods.
    pub controllers: usize,
    /// PVCs that are being deleted and still exist.
    pub leaving: &'a BTreeSet<String>,
    /// The operator has requested a change of voters, and Kafka hasn't answered.
    pub voting: bool,
    /// The quorum is being recovered with one controller.
    pub recovering: bool,
    /// A node that was decommissioned and still has objects.
    pub removing: Option<i32>,
}

/// How far the cluster is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Stage {
    /// It runs, or is being started.
    #[default]
    Awake,
    /// It should hibernate, but would lose something.
    Blocked(BlockedReason),
    StoppingBrokers,
    StoppingControllers,
    Hibernated,
}

/// Why the cluster can't stop now.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BlockedReason {
    #[error(
        "PVC {0} was deleted, and its volume is lost once the pod stops (docs/runbooks/deletion.md says what to do)"
    )]
    VolumeLost(String),
    #[error("Kafka hasn't confirmed the last change of voters yet")]
    VotersChange,
    #[error("the quorum is being recovered with one controller")]
    Recovery,
    #[error("node {0} is being removed")]
    Removal(i32),
}

impl Stage {
    /// Why the cluster doesn't hibernate although it should.
    pub fn blocked(&self) -> Option<String> {
        match self {
            Self::Blocked(reason) => Some(format!("the cluster can't hibernate yet: {reason}")),
            _ => None,
        }
    }

    /// Whether pods stop or have stopped.
    pub const fn is_resting(&self) -> bool {
        matches!(
            self,
            Self::StoppingBrokers | Self::StoppingControllers | Self::Hibernated
        )
    }
}

pub fn stage(input: &PlannerInput<'_>) -> Stage {
    if !input.asked {
        return Stage::Awake;
    }
    if input.brokers + input.controllers == 0 {
        return Stage::Hibernated;
    }

    if let Some(claim) = input.leaving.first() {
        return Stage::Blocked(BlockedReason::VolumeLost(claim.clone()));
    }
    if input.recovering {
        return Stage::Blocked(BlockedReason::Recovery);
    }
    if input.voting {
        return Stage::Blocked(BlockedReason::VotersChange);
    }
    if let Some(node) = input.removing {
        return Stage::Blocked(BlockedReason::Removal(node));
    }

    // Brokers need an active controller to hand their partitions over.
    if input.brokers > 0 {
        Stage::StoppingBrokers
    } else {
        Stage::StoppingControllers
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn brokers_stop_first_and_nothing_stops_while_it_would_lose_something() {
        let none = BTreeSet::new();
        let deleted = BTreeSet::from(["data-0-orders-brokers-100-0".to_owned()]);
        let input = |brokers, controllers| PlannerInput {
            asked: true,
            brokers,
            controllers,
            leaving: &none,
            voting: false,
            recovering: false,
            removing: None,
        };
        let lost = BlockedReason::VolumeLost("data-0-orders-brokers-100-0".to_owned());

        for (input, expected) in [
            (
                PlannerInput {
                    asked: false,
                    ..input(3, 3)
                },
                Stage::Awake,
            ),
            (
                PlannerInput {
                    asked: false,
                    ..input(0, 0)
                },
                Stage::Awake,
            ),
            (input(3, 3), Stage::StoppingBrokers),
            (input(1, 3), Stage::StoppingBrokers),
            (input(0, 3), Stage::StoppingControllers),
            (input(0, 0), Stage::Hibernated),
            (
                PlannerInput {
                    leaving: &deleted,
                    ..input(3, 3)
                },
                Stage::Blocked(lost),
            ),
            (
                PlannerInput {
                    leaving: &deleted,
                    ..input(0, 0)
                },
                Stage::Hibernated,
            ),
            (
                PlannerInput {
                    voting: true,
                    ..input(3, 3)
                },
                Stage::Blocked(BlockedReason::VotersChange),
            ),
            (
                PlannerInput {
                    recovering: true,
                    ..input(3, 1)
                },
                Stage::Blocked(BlockedReason::Recovery),
            ),
        ] {
            assert_eq!(stage(&input), expected);
        }
    }
}
