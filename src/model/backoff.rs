//! The wait before something that has failed is tried again.

use std::time::Duration;

/// `first`, doubled for each earlier failure in a row, and at most `longest`.
pub fn backoff(first: Duration, earlier_failures: u32, longest: Duration) -> Duration {
    first
        .saturating_mul(2_u32.saturating_pow(earlier_failures))
        .min(longest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_wait_doubles_up_to_its_limit() {
        let seconds = |failures| backoff(Duration::from_secs(10), failures, Duration::from_mins(1)).as_secs();
        assert_eq!([0, 1, 2, 3, u32::MAX].map(seconds), [10, 20, 40, 60, 60]);
    }
}
