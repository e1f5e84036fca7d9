//! Statuses of users and topics up to version 0.1.0. They recorded only whether a resource was ready, and not what it had
//! applied.

use productionkafka_api::{ConditionType, KafkaTopic, KafkaTopicStatus, KafkaUserStatus, conditions};
use std::collections::{BTreeMap, BTreeSet};

/// `status.applied`, which such a status doesn't have.
pub fn is_user_applied(status: &KafkaUserStatus) -> bool {
    status.applied || status.secret.is_some() || conditions::is_true(&status.conditions, ConditionType::Ready)
}

/// Whether the resource has a topic, although its status has no `topicId`.
pub fn has_topic_without_id(status: &KafkaTopicStatus) -> bool {
    status.topic_id.is_none() && conditions::is_true(&status.conditions, ConditionType::Ready)
}

/// `status.appliedConfig` of such a resource. It was ready only if the topic had no settings except those in the spec. So
/// if the spec has changed since, all of the topic's own settings, `current`, count as set by the resource.
pub fn applied_config(topic: &KafkaTopic, current: Option<&BTreeMap<String, String>>) -> BTreeSet<String> {
    let observed = topic.status.as_ref().and_then(|status| status.observed_generation);
    match current {
        Some(current) if observed != topic.metadata.generation => current.keys().cloned().collect(),
        _ => topic.spec.config.keys().cloned().collect(),
    }
}
