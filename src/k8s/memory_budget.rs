//! Limits the memory that one namespace takes in the operator. Teams share the operator, and whoever may create resources
//! chooses their size and number. Everything that the operator remembers for a resource counts.
//!
//! | memory for        | is granted                                                           | is taken back                         |
//! |-------------------|----------------------------------------------------------------------|---------------------------------------|
//! | a running cluster | always                                                               | never                                 |
//! | a new cluster     | if its namespace then has no more for clusters than others could get | never                                 |
//! | users, topics     | while some is left, or if their namespace uses less than its share   | from the namespace that uses the most |
//!
//! What is in use already, such as an answer of Kafka, is only counted.

use serde::Serialize;
use std::collections::HashMap;
use std::io::{self, Write};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// Memory of each value in an object beside its text, in bytes: pointers, lengths, and what the allocator adds.
const PER_VALUE: usize = 40;

/// The whole memory if the operator's own limit isn't known, in bytes: half of the chart's default limit.
const DEFAULT: usize = 128 << 20;

/// What memory is needed for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    RunningCluster,
    NewCluster,
    Other,
}

/// A request for memory.
#[derive(Clone, Copy)]
pub struct Claim<'a> {
    pub namespace: &'a str,
    pub purpose: Purpose,
    pub bytes: usize,
    /// Bytes that become free in return: those of the older version of the same object.
    pub replaced: usize,
}

/// The memory for resources and for what is remembered of them, in bytes, and how much of it each namespace uses.
pub struct MemoryBudget {
    total: usize,
    used: Mutex<HashMap<String, Usage>>,
}

/// Memory that a namespace uses, in bytes.
#[derive(Clone, Copy, Default)]
struct Usage {
    clusters: usize,
    others: usize,
}

impl Usage {
    const fn all(self) -> usize {
        self.clusters.saturating_add(self.others)
    }

    fn part(&mut self, purpose: Purpose) -> &mut usize {
        match purpose {
            Purpose::Other => &mut self.others,
            Purpose::RunningCluster | Purpose::NewCluster => &mut self.clusters,
        }
    }
}

/// Memory that a namespace has to give back.
#[derive(Debug, PartialEq, Eq)]
pub struct Excess {
    pub namespace: String,
    pub bytes: usize,
}

impl Default for MemoryBudget {
    fn default() -> Self {
        Self::of(DEFAULT)
    }
}

impl MemoryBudget {
    pub fn of(total: usize) -> Self {
        Self {
            total,
            used: Mutex::default(),
        }
    }

    /// Half of the memory that the operator's container may use.
    pub fn of_container(limit: Option<usize>) -> Self {
        limit.map_or_else(Self::default, |limit| Self::of(limit / 2))
    }

    /// Reserves memory; `None`: the namespace uses too much already.
    pub fn reserve(self: &Arc<Self>, claim: &Claim<'_>) -> Option<Reservation> {
        let mut used = self.used();
        self.fits(&used, claim)
            .then(|| self.taken(&mut used, claim.namespace, claim.purpose, claim.bytes))
    }

    /// Counts memory that is in use already.
    pub fn count(self: &Arc<Self>, namespace: &str, bytes: usize) -> Reservation {
        self.taken(&mut self.used(), namespace, Purpose::Other, bytes)
    }

    fn taken(
        self: &Arc<Self>,
        used: &mut HashMap<String, Usage>,
        namespace: &str,
        purpose: Purpose,
        bytes: usize,
    ) -> Reservation {
        let part = used.entry(namespace.to_owned()).or_default().part(purpose);
        *part = part.saturating_add(bytes);
        Reservation {
            budget: Arc::clone(self),
            namespace: namespace.to_owned(),
            purpose,
            bytes,
        }
    }

    /// Whether the memory would be granted now.
    pub fn has_room(&self, claim: &Claim<'_>) -> bool {
        self.fits(&self.used(), claim)
    }

    /// What has to be given back so that the limit is kept. The namespace that uses the most has to, down to its share.
    pub fn excess(&self) -> Option<Excess> {
        let used = self.used();
        let over = sum(&used, Usage::all).saturating_sub(self.total);
        let share = self.total / used.len().max(1);
        let most = used.iter().filter(|(_, own)| own.others > 0);
        let (namespace, own) = most.max_by_key(|(_, own)| own.all())?;
        let bytes = over.min(own.all().saturating_sub(share)).min(own.others);
        (bytes > 0).then(|| Excess {
            namespace: namespace.clone(),
            bytes,
        })
    }

    #[cfg(test)]
    pub fn in_use(&self) -> usize {
        sum(&self.used(), Usage::all)
    }

    fn used(&self) -> MutexGuard<'_, HashMap<String, Usage>> {
        self.used.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn fits(&self, used: &HashMap<String, Usage>, claim: &Claim<'_>) -> bool {
        let known = used.get(claim.namespace).copied();
        let own = known.unwrap_or_default();
        let more = |before: usize| before.saturating_sub(claim.replaced).saturating_add(claim.bytes);
        match claim.purpose {
            Purpose::RunningCluster => true,
            Purpose::NewCluster => {
                let others = sum(used, |own| own.clusters).saturating_sub(own.clusters);
                let free = (self.total / 4 * 3).saturating_sub(others);
                more(own.clusters) <= free / 2
            }
            Purpose::Other => {
                let namespaces = used.len() + usize::from(known.is_none());
                more(sum(used, Usage::all)) <= self.total || more(own.all()) <= self.total / namespaces
            }
        }
    }
}

fn sum(used: &HashMap<String, Usage>, part: impl Fn(Usage) -> usize) -> usize {
    used.values().fold(0, |all, own| all.saturating_add(part(*own)))
}

/// Memory that is in use. Dropping it gives the memory back.
pub struct Reservation {
    budget: Arc<MemoryBudget>,
    namespace: String,
    purpose: Purpose,
    pub bytes: usize,
}

impl Drop for Reservation {
    fn drop(&mut self) {
        let mut used = self.budget.used();
        if let Some(own) = used.get_mut(&self.namespace) {
            let part = own.part(self.purpose);
            *part = part.saturating_sub(self.bytes);
            if own.all() == 0 {
                used.remove(&self.namespace);
            }
        }
    }
}

/// Estimates the memory of an object, in bytes, from its JSON.
pub fn estimate(object: &impl Serialize) -> usize {
    let mut size = Size(0);
    match serde_json::to_writer(&mut size, object) {
        Ok(()) => size.0,
        Err(_) => usize::MAX,
    }
}

struct Size(usize);

impl Write for Size {
    fn write(&mut self, json: &[u8]) -> io::Result<usize> {
        let values = json
            .iter()
            .filter(|byte| matches!(byte, b',' | b':' | b'{' | b'['))
            .count();
        self.0 = self.0.saturating_add(json.len() + values * PER_VALUE);
        Ok(json.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn claim(namespace: &str, purpose: Purpose, bytes: usize) -> Claim<'_> {
        Claim {
            namespace,
            purpose,
            bytes,
            replaced: 0,
        }
    }

    /// Reserves 10 bytes at a time until there are no more.
    fn all(budget: &Arc<MemoryBudget>, namespace: &str, purpose: Purpose) -> Vec<Reservation> {
        std::iter::from_fn(|| budget.reserve(&claim(namespace, purpose, 10))).collect()
    }

    #[test]
    fn one_namespace_keeps_no_other_from_its_share() {
        let budget = Arc::new(MemoryBudget::of(1_000));
        let mut large = all(&budget, "large", Purpose::Other);
        assert_eq!(large.len(), 100);
        let small = all(&budget, "small", Purpose::Other);
        assert_eq!(small.len(), 50, "half of the memory is its share");
        let excess = budget.excess().unwrap();
        assert_eq!((excess.namespace.as_str(), excess.bytes), ("large", 500));
        large.truncate(50);
        assert_eq!(budget.excess(), None);
        assert!(!budget.has_room(&claim("large", Purpose::Other, 10)));
        large.truncate(40);
        assert!(budget.has_room(&claim("large", Purpose::Other, 10)));
        drop((large, small));
        assert!(budget.used().is_empty());
    }

    #[test]
    fn new_clusters_leave_room_for_those_of_others_and_running_ones_are_always_served() {
        let budget = Arc::new(MemoryBudget::of(1_000));
        let first = all(&budget, "first", Purpose::NewCluster);
        let second = all(&budget, "second", Purpose::NewCluster);
        assert_eq!((first.len(), second.len()), (37, 19), "of the 75 that clusters get");
        let others = all(&budget, "third", Purpose::Other);
        assert!(others.len() >= 33, "at least its share: {}", others.len());
        let running = budget.reserve(&claim("second", Purpose::RunningCluster, 700));
        assert!(running.is_some());
        let excess = budget.excess().unwrap();
        assert_eq!(excess.namespace, "third", "only clusters are never taken back");
    }

    #[test]
    fn a_new_version_needs_only_the_memory_that_the_old_one_has_not() {
        let budget = Arc::new(MemoryBudget::of(1_000));
        let _old = budget.reserve(&claim("kafka", Purpose::Other, 900)).unwrap();
        let new = claim("kafka", Purpose::Other, 1_000);
        assert!(budget.reserve(&new).is_none());
        assert!(budget.reserve(&Claim { replaced: 900, ..new }).is_some());
    }

    #[test]
    fn many_small_values_count_for_more_than_their_text() {
        let text = estimate(&"x".repeat(10_000));
        let values = estimate(&vec![1; 5_000]);
        assert!((10_000..10_100).contains(&text), "{text}");
        assert!(values > 5_000 * PER_VALUE, "{values}");
    }
}
