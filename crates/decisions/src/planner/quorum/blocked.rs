//! Reasons why the planner waits, as messages for people and stable names for machines.

/// Why the voter set can't be changed now.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BlockedReason {
    /// There is no active controller, or Kafka can't be reached.
    #[error("the quorum has no leader, or it doesn't answer")]
    NoLeader,
    /// `kraft.version` is 0, so the voters can't be changed.
    #[error("the quorum is static (kraft.version 0): its voters can't be changed")]
    Static,
    /// An earlier change may still take effect, for this many seconds.
    #[error("an earlier change of voters may still take effect, for {seconds} s")]
    Pending { seconds: i64 },
    /// The current voter set isn't known to be committed.
    #[error("Kafka hasn't confirmed the last change of voters yet")]
    Unsettled,
    /// The controller isn't part of the quorum yet, not even as an observer.
    #[error("controller {id} doesn't follow the quorum yet")]
    Missing { id: i32 },
    /// The controller is missing records, or hasn't fetched recently.
    #[error("controller {id} is {lag} records behind in the metadata log")]
    CatchingUp { id: i32, lag: i64 },
    /// After the change, the caught-up voters would be no majority.
    #[error("with controller {id} changed, {caught_up} of {voters} voters would be caught up, which is no majority")]
    Majority { id: i32, caught_up: usize, voters: usize },
    /// A voter that stays isn't caught up, so the voter to remove is still needed.
    #[error("controller {id} stays and isn't caught up")]
    Behind { id: i32 },
}
