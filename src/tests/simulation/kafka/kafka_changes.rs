//! How the in-memory Kafka checks and applies changes of settings, new topics and reassignments.

use super::{KafkaState, replication};
use productionkafka_decisions::model::version::METADATA;
use productionkafka_kafka_client::{
    BrokerError, ConfigChange, ConfigEntry, ConfigOp, ConfigResource, ConfigSource, ErrorCode, NewTopic, TopicPartition,
};
use std::collections::BTreeMap;

const UNKNOWN_KEY: &str = "no.such.key";

fn topic_setting_problem(key: &str, value: &str) -> Option<String> {
    let is_valid = match key {
        UNKNOWN_KEY => return Some(format!("Unknown topic config name: {key}")),
        "cleanup.policy" => value
            .split(',')
            .all(|word| ["", "compact", "delete"].contains(&word.trim())),
        "retention.ms" | "retention.bytes" | "segment.ms" => value.trim().parse::<i64>().is_ok(),
        _ => true,
    };
    (!is_valid).then(|| format!("Invalid value {value} for configuration {key}"))
}

impl KafkaState {
    pub fn note_violation(&mut self, what: &str) {
        self.violations.insert(what.to_owned());
    }

    /// The settings for share consumers, which Kafka describes for any name of a group.
    pub(super) fn described_group(&self, group: &str) -> Vec<ConfigEntry> {
        const OF_GROUP: ConfigSource = ConfigSource::Other(8);

        let entry = |(key, default): (&str, &str)| {
            let own = self.group_configs.get(group).and_then(|config| config.get(key));
            ConfigEntry {
                name: key.to_owned(),
                value: Some(own.map_or(default, String::as_str).to_owned()),
                source: own.map_or(ConfigSource::Default, |_| OF_GROUP),
                read_only: false,
                sensitive: false,
                synonyms: Vec::new(),
            }
        };
        let defaults = [
            ("share.auto.offset.reset", "latest"),
            ("share.isolation.level", "read_uncommitted"),
        ];
        defaults.map(entry).to_vec()
    }

    /// Why a change is rejected. `asked`: the broker that gets a change of the cluster-wide settings, and checks it
    /// against its own thread pools.
    pub(super) fn objection(&self, change: &ConfigChange, asked: Option<i32>) -> Option<String> {
        // Below `metadata.version` 4.3-IV0, controllers reject every change of `cordoned.log.dirs`.
        let has_cordons = self.features.get(METADATA).is_none_or(|level| *level >= 30);
        if !has_cordons && change.ops.iter().any(|op| op.name() == "cordoned.log.dirs") {
            return Some("cordoned.log.dirs isn't supported".to_owned());
        }

        if change.ops.iter().any(|op| op.name() == UNKNOWN_KEY) {
            return topic_setting_problem(UNKNOWN_KEY, "");
        }

        let validating_broker = match &change.resource {
            ConfigResource::Topic(_) => {
                return change.ops.iter().find_map(|op| match op {
                    ConfigOp::Set { name, value } => topic_setting_problem(name, value),
                    ConfigOp::Delete { .. } => None,
                });
            }
            ConfigResource::Group(_) | ConfigResource::Loggers(_) => return None,
            ConfigResource::Broker(id) if !self.registered.contains(id) => return Some("no such broker".to_owned()),
            ConfigResource::Broker(id) => *id,
            ConfigResource::ClusterDefault => asked?,
        };

        let mut after = self.dynamic_of(validating_broker);
        for op in &change.ops {
            match op {
                ConfigOp::Set { name, value } => drop(after.insert(name.clone(), value.clone())),
                ConfigOp::Delete { name } => drop(after.remove(name)),
            }
        }

        self.settings.get(&validating_broker)?.problem(&after)
    }

    pub(super) fn alter(&mut self, change: &ConfigChange, brokers: &[i32]) {
        // This deletes nothing: the operator sends it to make the broker reload its certificates.
        if let ([ConfigOp::Delete { name }], ConfigResource::Broker(id)) = (change.ops.as_slice(), &change.resource)
            && name == "listener.name.replication.ssl.keystore.location"
        {
            self.read_files_again(*id);
            return;
        }

        if !matches!(change.resource, ConfigResource::Group(_)) {
            self.alterations.push(format!("{:?} {:?}", change.resource, change.ops));
        }
        if matches!(change.resource, ConfigResource::Topic(_)) {
            self.deliver_settings(brokers);
        }

        let mut nothing = BTreeMap::new();
        let values = match &change.resource {
            ConfigResource::Topic(name) => self
                .topics
                .get_mut(name)
                .map_or(&mut nothing, |topic| &mut topic.config),
            ConfigResource::Broker(id) => self.broker_configs.entry(*id).or_default(),
            ConfigResource::Group(name) => self.group_configs.entry(name.clone()).or_default(),
            ConfigResource::ClusterDefault => &mut self.defaults,
            ConfigResource::Loggers(_) => &mut nothing,
        };

        // The operator can't read the settings of a stopped broker, so it may set a value that is there already.
        let is_stopped = matches!(change.resource, ConfigResource::Broker(id) if !brokers.contains(&id));
        for op in &change.ops {
            let before = match op {
                ConfigOp::Set { name, value } => values.insert(name.clone(), value.clone()).filter(|old| old == value),
                ConfigOp::Delete { name } => values.remove(name).is_none().then(String::new),
            };
            if before.is_some() && !is_stopped {
                self.violations.insert(format!(
                    "a configuration was altered to what it was: {:?} {op:?}",
                    change.resource
                ));
            }
        }

        self.broker_configs.retain(|_, values| !values.is_empty());
    }

    /// True if a copy that is about to start is throttled (KIP-73).
    fn is_throttled(&self, id: &TopicPartition, sources: &[i32], adding: &[i32], brokers: &[i32]) -> bool {
        let config = &self.topics[&id.topic].config;
        let listed = |key: &str, ids: &[i32]| {
            let list: Vec<&str> = config.get(key).map_or_default(|list| list.split(',').collect());
            ids.iter()
                .all(|broker| list.contains(&format!("{}:{broker}", id.partition).as_str()))
        };

        let mut involved = sources.iter().chain(adding).filter(|id| brokers.contains(id));
        let rates = [
            "leader.replication.throttled.rate",
            "follower.replication.throttled.rate",
        ];
        let is_limited = |id: &i32| {
            let config = self.broker_configs.get(id);
            config.is_some_and(|config| rates.iter().all(|rate| config.contains_key(*rate)))
        };

        listed("leader.replication.throttled.replicas", sources)
            && listed("follower.replication.throttled.replicas", adding)
            && involved.all(is_limited)
    }

    pub(super) fn reassign(&mut self, id: &TopicPartition, target: &[i32], brokers: &[i32]) -> Result<(), BrokerError> {
        let sources = self.replicas_of(id).clone();
        let adding: Vec<i32> = target.iter().copied().filter(|id| !sources.contains(id)).collect();

        self.moves += 1;
        self.reassignments.push(format!("{id} {target:?}"));
        if !adding.is_empty() && !self.is_throttled(id, &sources, &adding, brokers) {
            self.note_violation(&format!("{id} is copied without a brake"));
        }

        replication::reassign(self, id, target)
    }

    pub(super) fn create(&mut self, new: &NewTopic, brokers: &[i32]) -> Result<(), BrokerError> {
        if self.topics.contains_key(&new.name) {
            self.already += 1;
            return Err(BrokerError {
                code: ErrorCode::TOPIC_ALREADY_EXISTS,
                message: None,
            });
        }
        if let Some(problem) = new
            .config
            .iter()
            .find_map(|(key, value)| topic_setting_problem(key, value))
        {
            return Err(BrokerError::new(ErrorCode::INVALID_CONFIG, Some(problem)));
        }

        let is_cordoned = |id: &&i32| {
            let config = self.broker_configs.get(id);
            config.is_some_and(|config| config.contains_key("cordoned.log.dirs"))
        };
        let mut brokers: Vec<i32> = brokers.iter().filter(|id| !is_cordoned(id)).copied().collect();
        let replicas = usize::try_from(new.replication_factor.unwrap()).unwrap();

        // Kafka uses fenced brokers if it has to (`StripedReplicaPlacer`).
        let fenced: Vec<i32> = self
            .registered
            .iter()
            .filter(|id| !is_cordoned(id) && !brokers.contains(id))
            .copied()
            .collect();
        brokers.extend(fenced.into_iter().take(replicas.saturating_sub(brokers.len())));
        if brokers.len() < replicas {
            let message = format!("The target replication factor of {replicas} cannot be reached");
            return Err(BrokerError::new(ErrorCode(38), Some(message)));
        }

        let partitions = usize::try_from(new.partitions.unwrap()).unwrap();
        let place = |partition: usize| {
            (0..replicas)
                .map(|index| brokers[(partition + index) % brokers.len()])
                .collect()
        };
        let replicas = (0..partitions).map(place).collect();
        self.put_topic(&new.name, replicas, new.config.clone());
        Ok(())
    }
}
