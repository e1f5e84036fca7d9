//! Names of Kafka's settings for tiered storage.

pub const METADATA_TOPIC: &str = "__remote_log_metadata";
/// Beginning of the broker settings that Kafka passes to the plugin.
pub const PLUGIN_PREFIX: &str = "rsm.config.";
/// Beginning of the names of a broker's volumes for the plugin.
pub const VOLUME_PREFIX: &str = "tiered-storage-";
/// The default of `local.retention.ms`.
pub const DEFAULT_LOCAL_RETENTION: &str = "log.local.retention.ms";
