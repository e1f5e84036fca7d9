//! What reconciliations have read for the gauges, as far as no status has it: live numbers would cause writes.

use jiff::Timestamp;
use kube::ResourceExt;
use productionkafka_runtime::mutex::lock;
use std::collections::HashMap;
use std::sync::{Arc, Mutex};

#[derive(Default)]
pub struct Readings {
    pub mirrors: ByUid<MirrorReading>,
    /// The last known `completeUntil`, which a new partition doesn't reset.
    pub backups: ByUid<Option<Timestamp>>,
    /// `None` while the workers can't be asked.
    pub connectors: ByUid<Option<TaskCounts>>,
}

impl Readings {
    /// Frees the memory for a resource that was deleted.
    pub fn forget(&self, uid: &str) {
        lock(&self.mirrors.0).remove(uid);
        lock(&self.backups.0).remove(uid);
        lock(&self.connectors.0).remove(uid);
    }
}

/// The numbers in the last report of a mirror. `None`: unknown, or it doesn't apply to the mirror's role.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MirrorReading {
    /// Everything that was written before this time is copied, in seconds since 1970.
    pub complete_until: Option<i64>,
    /// `spec.toleratedDelay` in seconds.
    pub tolerated_delay: Option<i64>,
    pub missing_records: Option<i64>,
    pub is_source_reachable: Option<bool>,
    pub is_primary: Option<bool>,
    /// Number of problems and losses, including those for which the status has no room.
    pub problems: Option<i64>,
}

/// Counts all tasks of a connector, of which its status lists only the first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TaskCounts {
    pub running: usize,
    /// With the connector itself, if it has failed.
    pub failed: usize,
}

/// The last reading of each resource. One that is created again with the same name starts without.
pub struct ByUid<T>(Mutex<HashMap<String, T>>);

impl<T> Default for ByUid<T> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<T: Copy + Default> ByUid<T> {
    pub fn note(&self, resource: &impl ResourceExt, reading: T) {
        lock(&self.0).insert(resource.uid().unwrap_or_default(), reading);
    }

    /// Pairs all resources of the kind with their readings. Other readings are dropped, because a watch that was
    /// interrupted doesn't report each deletion.
    pub(super) fn of_all<K: ResourceExt>(&self, all: impl FnOnce() -> Vec<Arc<K>>) -> Vec<(Arc<K>, T)> {
        // Locked first, so that the reading of a resource that is newer than the list isn't dropped.
        let mut readings = lock(&self.0);
        let mut former = std::mem::take(&mut *readings);

        let mut pairs = Vec::new();
        for resource in all() {
            let noted = former.remove_entry(&resource.uid().unwrap_or_default());
            pairs.push((resource, noted.as_ref().map_or_default(|(_, reading)| *reading)));
            readings.extend(noted);
        }
        pairs
    }
}
