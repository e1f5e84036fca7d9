//! Responses about the settings of brokers and topics.

use std::collections::BTreeMap;

use kafka_protocol::messages::create_topics_response::CreatableTopicResult;
use kafka_protocol::messages::describe_configs_request::DescribeConfigsResource;
use kafka_protocol::messages::describe_configs_response::{
    DescribeConfigsResourceResult, DescribeConfigsResult, DescribeConfigsSynonym,
};
use kafka_protocol::messages::incremental_alter_configs_response::AlterConfigsResourceResponse;
use kafka_protocol::messages::{
    ApiKey, CreateTopicsRequest, CreateTopicsResponse, DescribeConfigsRequest, DescribeConfigsResponse,
    IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse,
};
use kafka_protocol::protocol::StrBytes;

use super::state::{Cluster, ConfigResource, Settings};

/// Types of resources (`ConfigResource.Type`).
pub const TOPIC: i8 = 2;
const BROKER: i8 = 4;
/// Sources of values (`DescribeConfigsResponse.ConfigSource`).
const DYNAMIC_TOPIC_CONFIG: i8 = 1;
const DYNAMIC_BROKER_CONFIG: i8 = 2;
const DYNAMIC_DEFAULT_BROKER_CONFIG: i8 = 3;
const STATIC_BROKER_CONFIG: i8 = 4;

/// The settings that a resource gets from one source.
struct Layer<'a> {
    source: i8,
    settings: Option<&'a Settings>,
}

impl Cluster {
    fn defaults(&self) -> Option<&Settings> {
        self.dynamic.get(&ConfigResource::new(BROKER, StrBytes::default()))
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

    /// The sources of a resource's settings, in their order of precedence.
    fn layers<'a>(&'a self, resource: &DescribeConfigsResource) -> Vec<Layer<'a>> {
        let key = ConfigResource::new(resource.resource_type, resource.resource_name.clone());
        let own = self.dynamic.get(&key);
        let broker = resource.resource_name.parse::<i32>().ok();

        let layer = |source: i8, settings: Option<&'a Settings>| Layer { source, settings };
        match resource.resource_type {
            TOPIC => vec![
                layer(DYNAMIC_TOPIC_CONFIG, own),
                layer(DYNAMIC_DEFAULT_BROKER_CONFIG, self.defaults()),
            ],
            BROKER if !resource.resource_name.is_empty() => vec![
                layer(DYNAMIC_BROKER_CONFIG, own),
                layer(DYNAMIC_DEFAULT_BROKER_CONFIG, self.defaults()),
                layer(STATIC_BROKER_CONFIG, broker.and_then(|id| self.own_files.get(&id))),
                layer(STATIC_BROKER_CONFIG, Some(&self.files)),
            ],
            _ => vec![layer(DYNAMIC_DEFAULT_BROKER_CONFIG, own)],
        }
    }

    fn settings_of(
        &self,
        resource: &DescribeConfigsResource,
        with_synonyms: bool,
    ) -> Vec<DescribeConfigsResourceResult> {
        let keys = resource.configuration_keys.as_ref();
        let is_asked = |key: &str| keys.is_none_or(|keys| keys.iter().any(|asked| asked.as_str() == key));

        let mut entries = BTreeMap::new();
        for layer in self.layers(resource) {
            for (key, value) in layer.settings.into_iter().flatten().filter(|(key, _)| is_asked(key)) {
                let name = StrBytes::from(key.clone());
                let value = Some(StrBytes::from(value.clone()));

                // The first source that has the key gives its value. Later ones only appear as synonyms.
                let first = DescribeConfigsResourceResult::default()
                    .with_name(name.clone())
                    .with_value(value.clone())
                    .with_config_source(layer.source);
                let entry = entries.entry(key).or_insert(first);

                if with_synonyms {
                    let synonym = DescribeConfigsSynonym::default()
                        .with_name(name)
                        .with_value(value)
                        .with_source(layer.source);
                    entry.synonyms.push(synonym);
                }
            }
        }
        entries.into_values().collect()
    }

    pub fn alter_settings(&mut self, request: IncrementalAlterConfigsRequest) -> IncrementalAlterConfigsResponse {
        let mut response = IncrementalAlterConfigsResponse::default();
        for resource in request.resources {
            let key = ConfigResource::new(resource.resource_type, resource.resource_name.clone());
            let settings = self.dynamic.entry(key).or_default();
            if !request.validate_only {
                for change in resource.configs {
                    set(settings, &change.name, change.value);
                }
            }

            let result = AlterConfigsResourceResponse::default()
                .with_resource_type(resource.resource_type)
                .with_resource_name(resource.resource_name);
            response.responses.push(result);
        }

        self.responses
            .retain(|key, _| key.api != ApiKey::DescribeConfigs as i16);
        response
    }

    pub fn create_topics(&mut self, request: CreateTopicsRequest) -> CreateTopicsResponse {
        let mut response = CreateTopicsResponse::default();
        for topic in request.topics {
            let added = self.add_topic(topic.name.0.clone(), topic.num_partitions);
            // Only the probe assigns replicas: each broker leads one partition, and the next ones follow it.
            if !topic.assignments.is_empty() {
                added.first_leader = 0;
                added.partitions = i32::try_from(topic.assignments.len()).unwrap_or_default();
            }

            let key = ConfigResource::new(TOPIC, topic.name.0.clone());
            let settings = self.dynamic.entry(key).or_default();
            for setting in topic.configs {
                set(settings, &setting.name, setting.value);
            }

            let result = CreatableTopicResult::default().with_name(topic.name);
            response.topics.push(result);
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
