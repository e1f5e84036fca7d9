//! How long a suite has taken, and how much of that it has computed and waited. Pure.

use serde::{Deserialize, Serialize};
use std::fmt;
use std::num::NonZeroU32;
use std::time::Duration;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Times {
    pub seconds: u64,
    /// Of all cores together.
    pub cpu_seconds: u64,
    /// The time that the suite would save if it kept all cores busy.
    pub waiting_seconds: u64,
}

impl Times {
    pub fn new(took: Duration, cpu_time: Duration, cores: NonZeroU32) -> Self {
        Self {
            seconds: took.as_secs(),
            cpu_seconds: cpu_time.as_secs(),
            waiting_seconds: took.saturating_sub(cpu_time / cores.get()).as_secs(),
        }
    }
}

impl fmt::Display for Times {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            seconds,
            cpu_seconds,
            waiting_seconds,
        } = self;
        write!(
            formatter,
            "{seconds} s, CPU {cpu_seconds} s, waiting {waiting_seconds} s"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_suite_waits_for_the_time_that_its_work_on_all_cores_does_not_explain() {
        for (cpu_seconds, expected) in [
            (0, "100 s, CPU 0 s, waiting 100 s"),
            (120, "100 s, CPU 120 s, waiting 40 s"),
            (202, "100 s, CPU 202 s, waiting 0 s"),
        ] {
            let cores = NonZeroU32::new(2).unwrap();
            let times = Times::new(Duration::from_secs(100), Duration::from_secs(cpu_seconds), cores);
            assert_eq!(times.to_string(), expected);
        }
    }
}
