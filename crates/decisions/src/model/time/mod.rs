//! When something may happen: ages, waits after failures, timers, and maintenance windows.

pub mod age;
pub mod backoff;
pub mod maintenance_windows;
pub mod timing;
