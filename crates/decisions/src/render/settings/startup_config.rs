//! Dynamic settings that a broker also needs in its configuration file at start. Kafka applies the cluster-wide
//! dynamic configuration before a broker serves requests. But it rejects the whole configuration if one thread pool
//! would more than double or halve. That's why a broker starts with the final sizes of its thread pools and with the
//! final `min.insync.replicas`.
//!
//! The settings are in a ConfigMap for the whole cluster, which isn't part of the revision: a change causes no
//! restart, and a broker reads it at its next start. Other dynamic settings must not be here. Once removed from the
//! spec, they would return to the value in this file.

use super::server_properties::cleaner_buffer;
use crate::model::Cluster;
use crate::model::settings::{dynamic_config, properties};
use crate::model::start_check::{self, StartCheck};
use crate::render::DesiredObject;
use crate::render::labels::{self, Component};
use std::collections::BTreeMap;

/// Key in the ConfigMap.
pub const FILE: &str = "starting.properties";
/// Key with the addresses of the brokers' Kubernetes nodes, as a JSON object.
pub const NODE_ADDRESSES: &str = "node-addresses.json";

const MIN_ISR: &str = "min.insync.replicas";
const CLEANER_THREADS: &str = "log.cleaner.threads";
/// Each cleaner thread needs more than this number of bytes of the buffer, or Kafka doesn't start.
const BYTES_PER_CLEANER: u64 = 1 << 20;

pub(crate) fn config_map(
    cluster: &Cluster,
    check: Option<&StartCheck>,
    node_addresses: &BTreeMap<String, String>,
) -> DesiredObject {
    let mut data = BTreeMap::from([(FILE.to_owned(), properties::text(&values(cluster)))]);
    if !node_addresses.is_empty() {
        data.insert(
            NODE_ADDRESSES.to_owned(),
            serde_json::to_string(node_addresses).unwrap_or_default(),
        );
    }
    if let Some(check) = check {
        data.insert(
            start_check::FILE.to_owned(),
            serde_json::to_string(check).unwrap_or_default(),
        );
    }

    let name = cluster.names.starting();
    let metadata = labels::owned(cluster, &name, labels::labels(&cluster.names, Component::Node));
    DesiredObject::config_map(metadata, data)
}

/// Whether the operator writes this key to the ConfigMap. Others with write access to ConfigMaps could add more keys.
pub fn is_known(key: &str) -> bool {
    key == MIN_ISR || dynamic_config::is_pool(key)
}

fn values(cluster: &Cluster) -> BTreeMap<String, String> {
    let mut values = cluster.dynamic_config();
    values.retain(|key, value| is_known(key) && (key == MIN_ISR || is_valid(cluster, key, value)));
    values
}

/// Whether a broker can start with this value. A running broker rejects an invalid size and continues, but a starting
/// one exits.
fn is_valid(cluster: &Cluster, key: &str, value: &str) -> bool {
    let brokers = cluster.pools.iter().filter(|pool| pool.roles.broker);
    let maximum = match key {
        CLEANER_THREADS => brokers.map(cleaner_buffer).min().unwrap_or_default() / (BYTES_PER_CLEANER + 1),
        _ => i32::MAX.unsigned_abs().into(),
    };
    value.parse().is_ok_and(|size: u64| (1..=maximum).contains(&size))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::resource::valid_cluster;

    fn text(config: &[(&str, &str)]) -> String {
        let mut cluster = valid_cluster();
        cluster.config = config
            .iter()
            .map(|(key, value)| ((*key).into(), (*value).into()))
            .collect();
        let map = config_map(&cluster, None, &BTreeMap::new()).body;
        map["data"][FILE].as_str().unwrap().to_owned()
    }

    #[test]
    fn the_file_has_only_thread_pools_and_minimum_in_sync_replicas() {
        let config = [
            ("log.retention.ms", "1000"),
            ("num.io.threads", "40"),
            ("num.partitions", "3"),
        ];
        assert_eq!(text(&config), "min.insync.replicas=2\nnum.io.threads=40\n");
    }

    /// The brokers in this test have a heap of 256 MiB, so the cleaner threads share 32 MiB.
    #[test]
    fn a_value_with_which_a_broker_cannot_start_is_left_out() {
        let minimum = "min.insync.replicas=2\n";
        for (key, value) in [
            ("num.io.threads", "0"),
            ("num.io.threads", "-1"),
            ("num.io.threads", "many"),
            ("num.io.threads", "3000000000"),
            (CLEANER_THREADS, "32"),
        ] {
            assert_eq!(text(&[(key, value)]), minimum, "{key}={value}");
        }
        assert_eq!(
            text(&[(CLEANER_THREADS, "31")]),
            format!("log.cleaner.threads=31\n{minimum}")
        );
    }
}
