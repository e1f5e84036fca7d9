//! Finds the broker that delayed or failed checks have in common.

use jiff::Timestamp;
use std::collections::BTreeMap;

/// A check that has waited for a broker, or for the way from that leader to one follower. Either end may be the cause.
#[derive(Clone, Copy, Debug)]
pub(super) struct Delay {
    pub at: Timestamp,
    pub leader: i32,
    pub follower: Option<i32>,
}

impl Delay {
    pub fn ends(self) -> impl Iterator<Item = i32> {
        self.follower.into_iter().chain([self.leader])
    }

    pub fn involves(self, broker: i32) -> bool {
        self.ends().any(|end| end == broker)
    }
}

/// The one broker that has a part in four of five delays. A busy Kubernetes node delays every broker, so then there is none.
pub(super) fn common_broker(delays: &[Delay]) -> Option<i32> {
    let mut counts = BTreeMap::<i32, usize>::new();
    for broker in delays.iter().flat_map(|delay| delay.ends()) {
        *counts.entry(broker).or_default() += 1;
    }
    let (&broker, &most) = counts.iter().max_by_key(|(_, count)| **count)?;

    let is_alone = counts.values().filter(|count| **count == most).count() == 1;
    (is_alone && most * 5 >= delays.len() * 4).then_some(broker)
}
