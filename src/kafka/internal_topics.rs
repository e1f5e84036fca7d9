//! Topics that Kafka itself creates and needs. Other topics that begin with two underscores are ordinary ones, such as
//! Debezium's heartbeats.

const TOPICS: [&str; 5] = [
    "__cluster_metadata",
    "__consumer_offsets",
    "__remote_log_metadata",
    "__share_group_state",
    "__transaction_state",
];

pub fn is_internal(topic: &str) -> bool {
    TOPICS.contains(&topic)
}
