//! A map with one value per cluster, which the reconciliations share.

use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_runtime::mutex::lock;
use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard};

/// The values are boxed, because some have many kilobytes, and more than half of a hash map's slots can be empty.
pub struct ByCluster<T>(Mutex<HashMap<ClusterKey, Box<T>>>);

impl<T> Default for ByCluster<T> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<T> ByCluster<T> {
    pub fn set(&self, cluster: &ClusterKey, value: T) {
        self.lock().insert(cluster.clone(), Box::new(value));
    }

    /// Removes the value and returns it.
    pub fn take(&self, cluster: &ClusterKey) -> Option<T> {
        self.lock().remove(cluster).map(|value| *value)
    }

    pub fn take_or_default(&self, cluster: &ClusterKey) -> T
    where
        T: Default,
    {
        self.take(cluster).unwrap_or_default()
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<ClusterKey, Box<T>>> {
        lock(&self.0)
    }
}

impl<T: Clone> ByCluster<T> {
    /// Returns a copy of the value.
    pub fn get(&self, cluster: &ClusterKey) -> Option<T> {
        self.lock().get(cluster).map(|value| T::clone(value))
    }

    /// Returns copies of the values of all clusters.
    pub fn all(&self) -> Vec<T> {
        self.lock().values().map(|value| T::clone(value)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn empty_slots_do_not_take_the_memory_of_a_value() {
        const CLUSTERS: usize = 120;
        const VALUE_BYTES: usize = 8 << 10;
        let values = ByCluster::default();

        let used = allocation_counter::measure(|| {
            for number in 0..CLUSTERS {
                let cluster = ClusterKey {
                    namespace: "kafka".to_owned(),
                    name: number.to_string(),
                };
                values.set(&cluster, [0_u8; VALUE_BYTES]);
            }
        });

        let used = usize::try_from(used.bytes_current).unwrap();
        assert!(used < CLUSTERS * VALUE_BYTES * 11 / 10, "{used} bytes");
    }
}
