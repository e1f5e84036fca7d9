//! The operator's timers that take minutes. End-to-end tests shorten them, so that they don't spend hours waiting.

use jiff::SignedDuration;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timing {
    /// How long a pod whose container has restarted must be ready before it counts as stable.
    pub min_ready_after_restart: SignedDuration,
    /// Time between two readings of a broker's load. The first waits as long, so that it doesn't slow down a start.
    pub load_interval: SignedDuration,
    /// Time between two readings of the disk usage. For each one, a broker goes through all its logs.
    pub disk_interval: SignedDuration,
    /// Time between two checks of a broker's uploads and remote reads.
    pub tiering_interval: SignedDuration,
    /// Work of a storage plugin that hasn't advanced for this long hangs. A transaction keeps its segments local, and may
    /// be open for as long (`transaction.max.timeout.ms`).
    pub tiering_stall_timeout: SignedDuration,
}

impl Timing {
    pub const REAL: Self = Self {
        min_ready_after_restart: SignedDuration::from_mins(2),
        load_interval: SignedDuration::from_mins(2),
        disk_interval: SignedDuration::from_secs(55),
        tiering_interval: SignedDuration::from_secs(55),
        tiering_stall_timeout: SignedDuration::from_mins(15),
    };

    pub const FOR_TESTS: Self = Self {
        min_ready_after_restart: SignedDuration::from_secs(30),
        load_interval: SignedDuration::from_secs(25),
        disk_interval: SignedDuration::from_secs(25),
        tiering_interval: SignedDuration::from_secs(25),
        tiering_stall_timeout: SignedDuration::from_mins(3),
    };
}

impl Default for Timing {
    fn default() -> Self {
        Self::REAL
    }
}
