//! How much to send or ask for at once. Large requests are faster, but would time out on a slow connection.

use std::time::Duration;

const QUICK: Duration = Duration::from_secs(1);
const SLOW: Duration = Duration::from_secs(2);

/// It begins with the least.
#[derive(Clone, Copy)]
pub struct RequestSize {
    pub present: usize,
    least: usize,
    most: usize,
}

impl RequestSize {
    pub const fn between(least: usize, most: usize) -> Self {
        Self {
            present: least,
            least,
            most,
        }
    }

    /// `took`: the time of the last request.
    pub fn adjust(&mut self, took: Duration) {
        if took < QUICK {
            self.present = self.most.min(self.present * 2);
        } else if took > SLOW {
            self.present = self.least.max(self.present / 2);
        }
    }

    pub const fn reset(&mut self) {
        self.present = self.least;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_grows_while_requests_are_quick_and_shrinks_while_they_are_slow() {
        let mut size = RequestSize::between(1, 4);
        let sizes = [0, 0, 0, 1_500, 3_000, 3_000, 3_000].map(|milliseconds| {
            size.adjust(Duration::from_millis(milliseconds));
            size.present
        });
        assert_eq!(sizes, [2, 4, 4, 4, 2, 1, 1]);
    }
}
