//! Reasons why the planner waits, as messages for people and stable names for machines.

use std::fmt;

/// Why the voter set can't be changed now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BlockedReason {
    /// There is no active controller, or Kafka can't be reached.
    NoLeader,
    /// `kraft.version` is 0, so the voters can't be changed.
    Static,
    /// An earlier change may still take effect, for this many seconds.
    Pending { seconds: i64 },
    /// The current voter set isn't known to be committed.
    Unsettled,
    /// The controller isn't part of the quorum yet, not even as an observer.
    Missing { id: i32 },
    /// The controller is missing records, or hasn't fetched recently.
    CatchingUp { id: i32, lag: i64 },
    /// After the change, the caught-up voters would be no majority.
    Majority { id: i32, caught_up: usize, voters: usize },
    /// A voter that stays isn't caught up, so the voter to remove is still needed.
    Behind { id: i32 },
}

impl fmt::Display for BlockedReason {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoLeader => out.write_str("the quorum has no leader, or it doesn't answer"),
            Self::Static => out.write_str("the quorum is static (kraft.version 0): its voters can't be changed"),
            Self::Pending { seconds } => {
                write!(
                    out,
                    "an earlier change of voters may still take effect, for {seconds} s"
                )
            }
            Self::Unsettled => out.write_str("Kafka hasn't confirmed the last change of voters yet"),
            Self::Missing { id } => write!(out, "controller {id} doesn't follow the quorum yet"),
            Self::CatchingUp { id, lag } => write!(out, "controller {id} is {lag} records behind in the metadata log"),
            Self::Majority { id, caught_up, voters } => write!(
                out,
                "with controller {id} changed, {caught_up} of {voters} voters would be caught up, which is no majority"
            ),
            Self::Behind { id } => write!(out, "controller {id} stays and isn't caught up"),
        }
    }
}
