//! Tells a problem that lasts from a single event. Applications retry at their own pace, from many times a second to once
//! in five minutes in a crash loop. So a problem has ended when it stays away for much longer than it has so far.

use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

/// Seconds in which sightings count as one occasion, because one start of a client makes several attempts.
const OCCASION: i64 = 10;
/// A problem lasts if it has this many occasions, spread over at least `MIN_SPAN` seconds.
const MIN_OCCASIONS: usize = 3;
const MIN_SPAN: i64 = 30;
/// Seconds without a sighting after which a problem has ended at the earliest.
const MIN_SILENCE: i64 = 90;
/// The pace of a problem is taken from this many of its last pauses.
const RECENT_PAUSES: usize = 6;
/// Seconds after which a sighting is forgotten.
pub(super) const MEMORY: i64 = 15 * 60;
/// Problems that are followed at a time. Later ones wait for room.
const MAX_PROBLEMS: usize = 100;

#[derive(Clone, Debug)]
pub(super) struct Sightings<K>(BTreeMap<K, History>);

#[derive(Clone, Debug, Default)]
struct History {
    /// In seconds since 1970. Brokers are read one after the other, so sightings come in any order, and twice.
    occasions: BTreeSet<i64>,
    /// Since when the problem lasts. `None` while that isn't certain.
    since: Option<Timestamp>,
}

impl<K> Default for Sightings<K> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<K: Ord> Sightings<K> {
    pub fn note(&mut self, problem: K, at: Timestamp) {
        if self.0.len() < MAX_PROBLEMS || self.0.contains_key(&problem) {
            let occasion = at.as_second() / OCCASION * OCCASION;
            self.0.entry(problem).or_default().occasions.insert(occasion);
        }
    }

    /// Continues with a problem that an earlier process has reported, so that a new process doesn't write the same again.
    pub fn resume(&mut self, problem: K, since: Timestamp, now: Timestamp) {
        if self.0.len() < MAX_PROBLEMS {
            let history = History {
                occasions: [now.as_second()].into(),
                since: Some(since),
            };
            self.0.insert(problem, history);
        }
    }

    /// Decides which problems last, and forgets those that have ended. All brokers were read up to `checked_until`.
    pub fn judge(&mut self, checked_until: Timestamp) {
        self.0.retain(|_, history| history.judge(checked_until.as_second()));
    }

    /// The problems that last, the oldest first.
    pub fn lasting(&self) -> Vec<(&K, Timestamp)> {
        let all = self.0.iter();
        let mut lasting: Vec<_> = all.filter_map(|(key, history)| Some((key, history.since?))).collect();
        lasting.sort_by_key(|(_, since)| *since);
        lasting
    }

    /// Whether anything was seen so recently that it may still go on.
    pub fn is_active(&self, now: Timestamp) -> bool {
        let mut latest = self.0.values().filter_map(|history| history.occasions.last());
        latest.any(|second| now.as_second() - second <= MIN_SILENCE)
    }
}

impl History {
    /// Returns whether the problem is still worth remembering.
    fn judge(&mut self, checked_until: i64) -> bool {
        // A sighting far in the future means that the clock was set back.
        self.occasions.retain(|second| (checked_until - second).abs() <= MEMORY);
        let Some((first, last)) = self.occasions.first().copied().zip(self.occasions.last().copied()) else {
            return false;
        };

        if self.since.is_none() && self.occasions.len() >= MIN_OCCASIONS && last - first >= MIN_SPAN {
            self.since = Timestamp::from_second(first).ok();
        }

        let latest_first = self.occasions.iter().rev();
        let pairs = latest_first.clone().zip(latest_first.skip(1)).take(RECENT_PAUSES);
        let longest_pause = pairs.map(|(later, earlier)| later - earlier).max().unwrap_or_default();
        self.since.is_none() || checked_until - last <= MIN_SILENCE.max(3 * longest_pause)
    }
}
