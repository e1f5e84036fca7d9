//! Reads the settings of topics, with a result for each topic.

use super::topic_config::TopicConfig;
use crate::admin::KafkaAdmin;
use crate::client::KafkaClient;
use crate::configs::{ConfigQuery, ConfigResource};
use crate::errors::KafkaError;
use std::collections::BTreeMap;

/// The settings of each topic, or why they can't be read.
type Configs = BTreeMap<String, Result<TopicConfig, KafkaError>>;

pub async fn describe_topics(client: &KafkaClient, names: Vec<String>) -> Configs {
    let resources = names.iter().cloned().map(ConfigResource::Topic).collect();
    let mut described = client.query_configs(resources, ConfigQuery::default()).await;

    let mut configs = Configs::new();
    for name in names {
        let resource = ConfigResource::Topic(name.clone());
        let config = match described.as_mut().map(|by_resource| by_resource.remove(&resource)) {
            Ok(Some(entries)) => entries
                .map(TopicConfig::of)
                .map_err(|error| KafkaError::of_cluster("DescribeConfigs", error)),
            Ok(None) => Err(KafkaError::missing("DescribeConfigs", &name)),
            Err(error) => Err(error.clone()),
        };
        configs.insert(name, config);
    }
    configs
}
