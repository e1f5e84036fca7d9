//! The thresholds that several stages share.

use crate::planner::capacity::units::Seconds;
use std::time::Duration;

/// Volumes that are full within this time are read at the short interval.
pub const WATCH_BEFORE: Seconds = Seconds(3_600);
pub const WATCH_INTERVAL: Duration = Duration::from_secs(5);

pub const ENDANGERED_PERCENT: i32 = 97;
/// However fast a volume fills, a burst of writes is likely to end before it is full if it is below this.
pub const MIN_ENDANGERED_PERCENT: i32 = 85;
pub const THROTTLE_BEFORE: Seconds = Seconds(600);
pub const DENY_BEFORE: Seconds = Seconds(120);

/// A volume that lasts this long lets a broker return from a restart or a drain.
pub const RESTART_TIME: Seconds = Seconds(600);

/// The names of the denied topics and of the throttled users are saved in a ConfigMap, which holds 1 MiB.
pub const MAX_NAME_BYTES: usize = 128 << 10;
