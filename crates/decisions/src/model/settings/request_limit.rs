//! The largest request that a broker reads.
//!
//! Kafka takes the whole size from the heap before it checks who sends a request, or whether the topic allows that size.
//! `queued.max.request.bytes` would bound the sum, but with TLS, a broker whose queue has been full can stop reading for good
//! (`KafkaChannel.isInMutableState`, Kafka 4.4.0).

use crate::model::{Cluster, Pool};

pub const KEY: &str = "socket.request.max.bytes";

const KAFKA_DEFAULT: u64 = 100 << 20;
/// This many of the largest requests have the size of the heap.
const REQUESTS_PER_HEAP: u64 = 32;
/// Batches of this size fit with any heap.
const USUAL_BATCH: u64 = 16 << 20;
/// For all that a request has besides its largest batch.
const HEADROOM: u64 = 1 << 20;

fn setting(cluster: &Cluster, key: &str) -> Option<u64> {
    cluster.config.get(key)?.trim().parse().ok()
}

/// The limit of this pool's brokers, unless the spec has one.
pub fn derived(cluster: &Cluster, pool: &Pool) -> u64 {
    let allowed_batch = setting(cluster, "message.max.bytes").unwrap_or_default();
    let by_heap = (pool.heap_mib << 20) / REQUESTS_PER_HEAP;
    let largest_batch = by_heap.max(allowed_batch).max(USUAL_BATCH);
    largest_batch.saturating_add(HEADROOM).min(KAFKA_DEFAULT)
}

/// The size of a request that every broker accepts.
pub fn of_cluster(cluster: &Cluster) -> Option<u64> {
    let brokers = cluster.pools.iter().filter(|pool| pool.roles.broker);
    setting(cluster, KEY).or_else(|| brokers.map(|pool| derived(cluster, pool)).min())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::resource::valid_cluster;

    #[test]
    fn the_limit_follows_the_heap_and_admits_what_the_spec_allows() {
        for (heap_mib, setting, expected_mib) in [
            (256, None, 17),
            (512, None, 17),
            (2048, None, 65),
            (6144, None, 100),
            (512, Some(("message.max.bytes", 50 << 20)), 51),
            (512, Some((KEY, 200 << 20)), 200),
        ] {
            let mut cluster = valid_cluster();
            for pool in &mut cluster.pools {
                pool.heap_mib = heap_mib;
            }
            let line = |(key, value): (&str, u64)| (key.to_owned(), value.to_string());
            cluster.config.extend(setting.map(line));

            assert_eq!(of_cluster(&cluster), Some(expected_mib << 20), "{heap_mib} {setting:?}");
        }
    }
}
