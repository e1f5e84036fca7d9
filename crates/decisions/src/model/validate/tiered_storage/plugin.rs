//! Rejects plugins and their settings with which brokers wouldn't start, or would be evicted.

use super::paths::{PATH, setting_path};
use crate::model::tiered_storage::{CACHE_DIRECTORY, aiven_plugin};
use crate::model::validate::findings::Findings;
use productionkafka_api::TieredStorage;
use std::path::Path;

pub(super) fn check(storage: &TieredStorage, findings: &mut Findings) {
    for (index, archive) in storage.plugin.archives.iter().enumerate() {
        if archive.sha512.bytes().all(|digit| digit == b'0') {
            findings.add(
                format!("{PATH}.plugin.archives[{index}].sha512"),
                "is a placeholder, so the brokers wouldn't start: write the archive's checksum",
            );
        }
    }

    if storage.class_name == aiven_plugin::CLASS && !storage.config.contains_key(aiven_plugin::CHUNK_SIZE) {
        findings.add(
            setting_path(aiven_plugin::CHUNK_SIZE),
            "is missing, and Aiven's plugin has no default: write 4194304",
        );
    }

    let cache = storage.config.get(aiven_plugin::CACHE_PATH);
    if cache.is_some_and(|path| Path::new(path.trim()).starts_with("/tmp")) {
        findings.add(
            setting_path(aiven_plugin::CACHE_PATH),
            format!(
                "Kubernetes evicts a broker with more than 256Mi in /tmp: set tieredStorage.cacheSize, and write \
                 {CACHE_DIRECTORY}"
            ),
        );
    }
}
