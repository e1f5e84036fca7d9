//! Remembers which objects this process last applied, and their version on the API server. While neither the desired
//! nor the live object has changed, nothing is read or written. It's only a cache: losing it costs reads, but never
//! causes a wrong write. So its size is limited, and what hasn't been needed for longest is lost first.

use crate::error::ReconcileError;
use productionkafka_decisions::render::ObjectKind;
use productionkafka_runtime::mutex::lock;
use std::collections::HashMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};
use std::sync::Mutex;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ObjectKey {
    pub kind: ObjectKind,
    pub namespace: String,
    pub name: String,
}

impl ObjectKey {
    pub fn new(kind: ObjectKind, namespace: &str, name: &str) -> Self {
        Self {
            kind,
            namespace: namespace.to_owned(),
            name: name.to_owned(),
        }
    }

    /// The error for this object if its content can't be used.
    pub fn unusable(&self, problem: impl Into<String>) -> ReconcileError {
        ReconcileError::content(self.kind.as_str(), &self.namespace, &self.name, problem)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AppliedObject {
    /// Hash of the desired object.
    pub hash: u64,
    pub uid: String,
    /// Generation or resourceVersion after the write.
    pub version: String,
}

/// Objects in each half of the cache. Both halves together take about 20 MB. 10,000 users have 20,000 objects.
const HALF_CAPACITY: usize = 40_000;

#[derive(Default)]
pub struct AppliedCache(Mutex<Halves>);

/// Whatever is needed moves to the recent half. When that is full, the former half is dropped.
#[derive(Default)]
struct Halves {
    recent: HashMap<ObjectKey, AppliedObject>,
    former: HashMap<ObjectKey, AppliedObject>,
}

impl Halves {
    fn insert(&mut self, key: ObjectKey, entry: AppliedObject) {
        if self.recent.len() >= HALF_CAPACITY {
            self.former = std::mem::take(&mut self.recent);
        }
        self.recent.insert(key, entry);
    }
}

impl AppliedCache {
    pub fn get(&self, key: &ObjectKey) -> Option<AppliedObject> {
        let mut halves = self.lock();
        if let Some((key, entry)) = halves.former.remove_entry(key) {
            halves.insert(key, entry);
        }
        halves.recent.get(key).cloned()
    }

    pub fn record(&self, key: ObjectKey, entry: AppliedObject) {
        let mut halves = self.lock();
        halves.former.remove(&key);
        halves.insert(key, entry);
    }

    pub fn forget(&self, key: &ObjectKey) {
        let mut halves = self.lock();
        halves.former.remove(key);
        halves.recent.remove(key);
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, Halves> {
        lock(&self.0)
    }
}

/// The [`local_hash`] of a desired object's JSON text.
pub fn content_hash(body: &serde_json::Value) -> u64 {
    local_hash(body.to_string())
}

/// A hash that is only compared within this process.
pub fn local_hash(value: impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn deleted_objects_are_forgotten_in_the_end_and_those_in_use_are_not() {
        let cache = AppliedCache::default();
        let key = |number: usize| ObjectKey::new(ObjectKind::ConfigMap, "kafka", &number.to_string());
        let entry = AppliedObject {
            hash: 1,
            uid: "u".into(),
            version: "v".into(),
        };

        for number in 0..HALF_CAPACITY * 5 {
            cache.record(key(number), entry.clone());
            assert!(cache.get(&key(0)).is_some(), "{number}");
        }

        assert!(cache.get(&key(1)).is_none());
        let halves = cache.lock();
        assert!(halves.recent.len() + halves.former.len() <= 2 * HALF_CAPACITY);
    }
}
