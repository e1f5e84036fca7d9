//! Names of Kafka's settings for tiered storage.

pub mod aiven_plugin;

pub const METADATA_TOPIC: &str = "__remote_log_metadata";
/// Beginning of the broker settings that Kafka passes to the plugin.
pub const PLUGIN_PREFIX: &str = "rsm.config.";
/// Beginning of the names of a broker's volumes for the plugin.
pub const VOLUME_PREFIX: &str = "tiered-storage-";
/// Where a broker has the volume of `tieredStorage.cacheSize`.
pub(crate) const CACHE_DIRECTORY: &str = "/var/lib/kafka/plugin-cache";
/// The key in the Secret of `tieredStorage.caSecretName`.
pub const CA_KEY: &str = "ca.crt";
/// A file with options for the JVM, beside the configuration that a broker starts with.
pub const TRUST_STORE_OPTIONS: &str = "trust-store.options";
/// The default of `local.retention.ms`.
pub const DEFAULT_LOCAL_RETENTION: &str = "log.local.retention.ms";
