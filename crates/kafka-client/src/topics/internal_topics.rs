//! Topics that Kafka itself creates and needs. Other topics that begin with two underscores are ordinary ones, such as
//! Debezium's heartbeats.

pub const TOPICS: [&str; 5] = [
    "__cluster_metadata",
    "__consumer_offsets",
    "__remote_log_metadata",
    "__share_group_state",
    "__transaction_state",
];

/// The topics, groups and transactional ids of the operator's mirrors, backups and restores begin with it.
pub const OPERATOR_PREFIX: &str = "__productionkafka-";

/// The client leaves this topic out of every list of all partitions, replicas or reassignments. So nothing counts it,
/// waits for it, moves it or copies it.
pub const PROBE_TOPIC: &str = "__productionkafka-probe";

/// Whether nobody may declare or delete the topic.
pub fn is_internal(topic: &str) -> bool {
    TOPICS.contains(&topic) || topic == PROBE_TOPIC
}

/// Whether the topic belongs to Kafka, or to the operator's mirrors and backups. Its records mean nothing elsewhere.
pub fn belongs_to_cluster(topic: &str) -> bool {
    // The offset syncs of a mirror have its internal name after MirrorMaker's own prefix.
    let name = topic.strip_prefix("mm2-offset-syncs.").unwrap_or(topic);
    is_internal(topic) || name.starts_with(OPERATOR_PREFIX)
}
