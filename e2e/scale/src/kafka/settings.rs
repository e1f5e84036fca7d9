//! Responses about the settings of brokers and topics.

use std::collections::BTreeMap;

use kafka_protocol::messages::create_topics_response::CreatableTopicResult;
use kafka_protocol::messages::describe_configs_request::DescribeConfigsResource;
use kafka_protocol::messages::describe_configs_response::{
    DescribeConfigsResourceResult, DescribeConfigsResult, DescribeConfigsSynonym,
};
use kafka_protocol::messages::incremental_alter_configs_response::AlterConfigsResourceResponse;
use kafka_protocol::messages::{
    CreateTopicsRequest, CreateTopicsResponse, DescribeConfigsRequest, DescribeConfigsResponse,
    IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse,
};
use kafka_protocol::protocol::StrBytes;

use super::state::{Cluster, Settings};

/// Types of resources (`ConfigResource.Type`).
const TOPIC: i8 = 2;
const BROKER: i8 = 4;
/// Sources of values (`DescribeConfigsResponse.ConfigSource`).
const OF_TOPIC: i8 = 1;
const OF_BROKER: i8 = 2;
const OF_CLUSTER: i8 = 3;
const OF_FILE: i8 = 4;

impl Cluster {
    fn defaults(&self) -> Option<&Settings> {
        self.dynamic.get(&(BROKER, StrBytes::default()))
    }

    /// A dynamic setting of all brokers.
    pub fn default_setting(&self, key: &str) -> Option<&String> {
        self.defaults()?.get(key)
    }

    pub fn describe_settings(&self, request: &DescribeConfigsRequest) -> DescribeConfigsResponse {
        let results = request.resources.iter().map(|resource| {
            DescribeConfigsResult::default()
                .with_resource_type(resource.resource_type)
                .with_resource_name(resource.resource_name.clone())
                .with_configs(self.settings_of(resource, request.include_synonyms))
        });
        DescribeConfigsResponse::default().with_results(results.collect())
    }

    fn settings_of(
        &self,
        resource: &DescribeConfigsResource,
        with_synonyms: bool,
    ) -> Vec<DescribeConfigsResourceResult> {
        let own = self
            .dynamic
            .get(&(resource.resource_type, resource.resource_name.clone()));
        let sources = match (resource.resource_type, resource.resource_name.is_empty()) {
            (TOPIC, _) => vec![(OF_TOPIC, own), (OF_CLUSTER, self.defaults())],
            (BROKER, false) => vec![
                (OF_BROKER, own),
                (OF_CLUSTER, self.defaults()),
                (OF_FILE, Some(&self.files)),
            ],
            _ => vec![(OF_CLUSTER, own)],
        };
        let keys = resource.configuration_keys.as_ref();
        let is_asked = |key: &str| keys.is_none_or(|keys| keys.iter().any(|asked| asked.as_str() == key));
        let mut entries = BTreeMap::new();
        for (source, settings) in sources {
            for (key, value) in settings.into_iter().flatten().filter(|(key, _)| is_asked(key)) {
                let (name, value) = (StrBytes::from(key.clone()), Some(StrBytes::from(value.clone())));
                let first = DescribeConfigsResourceResult::default()
                    .with_name(name.clone())
                    .with_value(value.clone());
                let entry = entries.entry(key).or_insert(first.with_config_source(source));
                if with_synonyms {
                    entry.synonyms.push(
                        DescribeConfigsSynonym::default()
                            .with_name(name)
                            .with_value(value)
                            .with_source(source),
                    );
                }
            }
        }
        entries.into_values().collect()
    }

    pub fn alter_settings(&mut self, request: IncrementalAlterConfigsRequest) -> IncrementalAlterConfigsResponse {
        let mut response = IncrementalAlterConfigsResponse::default();
        for resource in request.resources {
            let settings = self
                .dynamic
                .entry((resource.resource_type, resource.resource_name.clone()))
                .or_default();
            for change in resource.configs.into_iter().filter(|_| !request.validate_only) {
                set(settings, &change.name, change.value);
            }
            let result = AlterConfigsResourceResponse::default().with_resource_type(resource.resource_type);
            response
                .responses
                .push(result.with_resource_name(resource.resource_name));
        }
        self.responses
            .retain(|key, _| key.api != kafka_protocol::messages::ApiKey::DescribeConfigs as i16);
        response
    }

    pub fn create_topics(&mut self, request: CreateTopicsRequest) -> CreateTopicsResponse {
        let mut response = CreateTopicsResponse::default();
        for topic in request.topics {
            self.add_topic(topic.name.0.clone(), topic.num_partitions);
            let settings = self.dynamic.entry((TOPIC, topic.name.0.clone())).or_default();
            for setting in topic.configs {
                set(settings, &setting.name, setting.value);
            }
            response
                .topics
                .push(CreatableTopicResult::default().with_name(topic.name));
        }
        response
    }
}

fn set(settings: &mut Settings, key: &str, value: Option<StrBytes>) {
    match value {
        Some(value) => settings.insert(key.to_owned(), value.to_string()),
        None => settings.remove(key),
    };
}
