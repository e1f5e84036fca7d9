//! A topic that exists on both sides, during one check of its settings.

use crate::mirror::topic_config::Plan;
use productionkafka_kafka_client::TopicLayout;
use productionkafka_kafka_client::topics::topic_config::TopicConfig;

pub struct Pair<'a> {
    pub name: &'a str,
    pub copy: &'a TopicLayout,
    pub target_config: TopicConfig,
    /// `None` if the settings of the original can't be read, like `plan`.
    pub source_config: Option<TopicConfig>,
    pub plan: Option<Plan>,
}
