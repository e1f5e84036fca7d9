//! Compares what the settings of a connector name with the topics and ACLs that exist.

use super::access::{WorkerAccess, missing_acl};
use crate::model::Finding;
use crate::planner::ready_state::ReadyState;
use crate::planner::reasons::ConnectorReason;
use productionkafka_kafka_client::AclOperation::{Create, Read, Write};
use productionkafka_kafka_client::AclResourceType::{Group, Topic};
use regex::RegexBuilder;
use std::collections::{BTreeMap, BTreeSet};

pub type Settings = BTreeMap<String, String>;

const DEAD_LETTERS: &str = "errors.deadletterqueue.topic.name";
const GROUP: &str = "consumer.override.group.id";
/// A larger pattern isn't checked.
const MAX_PATTERN_BYTES: usize = 256 << 10;
/// Config providers of Kafka, Strimzi and Vault, besides those that were always rejected.
const OTHER_PROVIDERS: [&str; 4] = ["configmap", "configmaps", "envvar", "vault"];

#[derive(Default)]
pub struct KafkaFacts<'a> {
    pub access: WorkerAccess,
    /// `None` if they aren't known.
    pub topics: Option<BTreeSet<&'a str>>,
}

/// A setting that can't work.
pub struct Mistake<'a> {
    pub key: &'a str,
    pub state: ReadyState,
}

impl KafkaFacts<'_> {
    pub fn lacks_topic(&self, name: &str) -> bool {
        self.topics.as_ref().is_some_and(|topics| !topics.contains(name))
    }
}

/// The value of a setting, unless the workers replace a part of it.
fn literal<'a>(settings: &'a Settings, key: &str) -> Option<&'a str> {
    let value = settings.get(key)?.trim();
    (!value.is_empty() && !value.contains("${")).then_some(value)
}

/// Settings with which records would be lost or go to the wrong place.
pub fn mistakes<'a>(settings: &'a Settings, facts: &KafkaFacts<'_>) -> Vec<Mistake<'a>> {
    let finding = |key: &str, message: String| Finding::error(format!("spec.config[{key:.249}]"), message);
    let mut all = Vec::new();

    // Kafka only logs a dead letter that it can't write, and commits its offset. Sources have none.
    let reads_topics = settings.contains_key("topics") || settings.contains_key("topics.regex");
    if reads_topics
        && let Some(topic) = literal(settings, DEAD_LETTERS)
        && facts.access.lacks_on_topic(Write, topic)
    {
        let message = format!("dead letters get lost, because {}", missing_acl(Write, Topic, topic));
        all.push(Mistake {
            key: DEAD_LETTERS,
            state: ReadyState::invalid(ConnectorReason::AclMissing, &finding(DEAD_LETTERS, message)),
        });
    }

    for (key, provider) in providers(settings) {
        if OTHER_PROVIDERS.contains(&provider.to_ascii_lowercase().as_str()) {
            let message = format!("the workers have no config provider {provider}: use ${{secret:NAME:KEY}}");
            all.push(Mistake {
                key,
                state: ReadyState::invalid(ConnectorReason::InvalidConfig, &finding(key, message)),
            });
        }
    }
    all
}

/// Some plugins have such expressions of their own, like Camel's `${date:now:yyyyMMdd}`. So this is no mistake.
pub fn unknown_provider(settings: &Settings) -> Option<String> {
    let (key, provider) = providers(settings).next()?;
    Some(format!(
        "spec.config[{key:.249}]: the workers have no config provider {provider:.63}, so the plugin gets that reference as text"
    ))
}

/// The settings with `${NAME:PATH:KEY}`, and each NAME other than `secret`.
fn providers(settings: &Settings) -> impl Iterator<Item = (&str, &str)> {
    settings.iter().flat_map(|(key, value)| {
        value.split("${").skip(1).filter_map(|rest| {
            let (reference, _) = rest.split_once('}')?;
            let (provider, path_and_key) = reference.split_once(':')?;
            let is_name = provider
                .chars()
                .all(|letter| letter.is_ascii_alphanumeric() || "-_".contains(letter));
            (is_name && provider != "secret" && path_and_key.contains(':')).then_some((key.as_str(), provider))
        })
    })
}

/// Fails if a sink can't read all that it names. Its consumer would wait for that without an error.
pub fn check_sink(settings: &Settings, facts: &KafkaFacts<'_>) -> Result<(), ReadyState> {
    let listed = literal(settings, "topics").unwrap_or_default().split(',');
    for topic in listed.map(str::trim).filter(|topic| !topic.is_empty()) {
        if facts.lacks_topic(topic) {
            let message = format!(
                "spec.config[topics]: topic {topic:.249} doesn't exist: correct the name, or create a KafkaTopic"
            );
            return Err(ReadyState::waiting(ConnectorReason::TopicMissing, &message));
        }
        if facts.access.lacks_on_topic(Read, topic) {
            return Err(ReadyState::waiting(
                ConnectorReason::AclMissing,
                &missing_acl(Read, Topic, topic),
            ));
        }
    }

    if let Some(group) = literal(settings, GROUP)
        && facts.access.lacks(Read, Group, group)
    {
        return Err(ReadyState::waiting(
            ConnectorReason::AclMissing,
            &missing_acl(Read, Group, group),
        ));
    }

    match literal(settings, "topics.regex") {
        Some(pattern) => check_pattern(pattern, facts),
        None => Ok(()),
    }
}

fn check_pattern(pattern: &str, facts: &KafkaFacts<'_>) -> Result<(), ReadyState> {
    // Java has more syntax, for example lookaheads.
    let compiled = RegexBuilder::new(&format!("^(?:{pattern})$"))
        .size_limit(MAX_PATTERN_BYTES)
        .build();
    let (Ok(compiled), Some(topics)) = (compiled, &facts.topics) else {
        return Ok(());
    };

    let mut matching = topics.iter().filter(|topic| compiled.is_match(topic)).peekable();
    let Some(first) = matching.peek().copied() else {
        let message = "spec.config[topics.regex]: no topic matches yet: correct it, or create a KafkaTopic";
        return Err(ReadyState::waiting(ConnectorReason::TopicMissing, message));
    };

    if matching.all(|topic| facts.access.lacks_on_topic(Read, topic)) {
        let message = format!(
            "spec.config[topics.regex]: it matches no topic that may be read; {}",
            missing_acl(Read, Topic, first)
        );
        return Err(ReadyState::waiting(ConnectorReason::AclMissing, &message));
    }
    Ok(())
}

/// The state of a source whose producer waits for a topic. It does so for ever, and holds up all other topics.
pub fn waiting_for_topic(topic: &str, facts: &KafkaFacts<'_>) -> ReadyState {
    let acl = if facts.access.lacks_on_topic(Create, topic) {
        " and allow Create on the topic in spec.acls of the KafkaConnect"
    } else {
        ""
    };
    let message = format!(
        "the connector waits for topic {topic:.249}, which doesn't exist: create a KafkaTopic, or set \
         topic.creation.default.partitions and topic.creation.default.replication.factor{acl}"
    );
    ReadyState::waiting(ConnectorReason::TopicMissing, &message)
}
