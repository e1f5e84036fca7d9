//! What roles need for the topics and groups that their applications create. Kafka tells nobody of those, so it's asked
//! often, but only while a role can have some.

pub(super) mod internal_topics;
pub(super) mod share_groups;
