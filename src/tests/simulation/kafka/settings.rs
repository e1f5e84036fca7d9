//! What each broker runs with: the files that its process read at start, and the dynamic settings that it accepted. A
//! broker accepts a set of dynamic settings as a whole or not at all.

use super::{Kafka, KafkaState};
use crate::tests::simulation::apiserver::Apiserver;
use crate::tests::simulation::request::Key;
use productionkafka_kafka_client::{ConfigEntry, ConfigSource, ConfigSynonym};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

pub type Values = BTreeMap<String, String>;

pub const MINIMUM: &str = "min.insync.replicas";
pub const RETENTION: &str = "log.retention.ms";

/// Kafka's defaults.
const DEFAULTS: [(&str, &str); 9] = [
    ("background.threads", "10"),
    ("log.cleaner.threads", "1"),
    (RETENTION, "604800000"),
    ("message.max.bytes", "1048588"),
    (MINIMUM, "1"),
    ("num.io.threads", "8"),
    ("num.network.threads", "3"),
    ("num.recovery.threads.per.data.dir", "2"),
    ("num.replica.fetchers", "1"),
];
/// Sizes of thread pools. A change may at most double or halve them.
const POOLS: [&str; 6] = [
    "background.threads",
    "log.cleaner.threads",
    "num.io.threads",
    "num.network.threads",
    "num.recovery.threads.per.data.dir",
    "num.replica.fetchers",
];

/// Settings of one broker's process.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    file: Values,
    /// Dynamic settings in force.
    applied: Values,
    /// Dynamic settings that the broker received last, accepted or not.
    told: Values,
}

impl Settings {
    pub fn get(&self, key: &str) -> Option<&str> {
        let known = DEFAULTS.iter().find(|(name, _)| *name == key);
        let set = self.applied.get(key).or(self.file.get(key));
        set.map(String::as_str).or(known.map(|(_, value)| *value))
    }

    /// The settings that somebody has written, without Kafka's defaults.
    pub fn in_force(&self) -> Values {
        self.file.clone().into_iter().chain(self.applied.clone()).collect()
    }

    /// Why the broker would reject this set of dynamic settings.
    pub fn problem(&self, dynamic: &Values) -> Option<String> {
        let after = Self {
            applied: dynamic.clone(),
            ..self.clone()
        };
        let size = |settings: &Self, pool: &str| settings.get(pool).unwrap().parse().unwrap_or(0_u32);

        let mut pools = POOLS.iter();
        let pool = pools.find(|pool| {
            let now = size(self, pool);
            let new = size(&after, pool);
            new == 0 || new > 2 * now || new < now / 2
        })?;
        Some(format!("{pool} would more than double or halve"))
    }

    fn tell(&mut self, dynamic: &Values) {
        if self.told != *dynamic {
            self.told.clone_from(dynamic);
            if self.problem(dynamic).is_none() {
                self.applied.clone_from(dynamic);
            }
        }
    }
}

impl KafkaState {
    /// Dynamic settings of a broker: the cluster-wide ones, overridden by its own.
    pub fn dynamic_of(&self, id: i32) -> Values {
        let mut all = self.defaults.clone();
        all.extend(self.broker_configs.get(&id).cloned().unwrap_or_default());
        all
    }

    /// Brokers apply the metadata log in its order, so they have these settings before any later change of a topic.
    pub(super) fn deliver_settings(&mut self, brokers: &[i32]) {
        for id in brokers {
            let dynamic = self.dynamic_of(*id);
            if let Some(settings) = self.settings.get_mut(id) {
                settings.tell(&dynamic);
            }
        }
    }

    /// The broker's configuration, as it returns it to an admin client.
    pub fn described(&self, id: i32) -> Vec<ConfigEntry> {
        let settings = self.settings.get(&id).cloned().unwrap_or_default();
        let own = self.broker_configs.get(&id).cloned().unwrap_or_default();
        let known = DEFAULTS.iter().map(|(key, _)| (*key).to_owned());
        let keys = known
            .chain(settings.file.keys().cloned())
            .chain(self.dynamic_of(id).into_keys());

        let entry = |name: String| ConfigEntry {
            value: settings.get(&name).map(str::to_owned),
            source: if own.contains_key(&name) {
                ConfigSource::DynamicBroker
            } else if self.defaults.contains_key(&name) {
                ConfigSource::DynamicDefaultBroker
            } else if settings.file.contains_key(&name) {
                ConfigSource::StaticBroker
            } else {
                ConfigSource::Default
            },
            read_only: false,
            sensitive: false,
            synonyms: DEFAULTS
                .iter()
                .filter(|(key, _)| *key == name)
                .map(|(key, value)| ConfigSynonym {
                    name: (*key).to_owned(),
                    value: Some((*value).to_owned()),
                    source: ConfigSource::Default,
                })
                .collect(),
            name,
        };

        keys.collect::<BTreeSet<String>>().into_iter().map(entry).collect()
    }
}

impl Kafka {
    /// Starts a broker's process. Before it serves clients, it reads its files, then an old metadata snapshot if there
    /// is one, then the current dynamic settings.
    pub fn start_with_settings(&self, pod: &Value, id: i32) {
        let file = files(&self.api, pod);
        let mut state = self.state();
        let mut settings = Settings {
            file,
            applied: state.snapshot.clone(),
            told: Values::new(),
        };
        settings.tell(&state.dynamic_of(id));
        state.settings.insert(id, settings);
        state.bucket.start_broker(id, pod);
    }

    /// Delivers dynamic settings to the running brokers. Reports a broker that serves clients with a lower
    /// `min.insync.replicas` or another retention than wanted.
    pub fn judge_settings(&self, running: &[i32]) {
        let resource = self.api.state().get(&Key::new("productionkafkas", "orders")).cloned();
        let asked = resource.map(|resource| {
            let asked = &resource["spec"]["highAvailability"]["minInSyncReplicas"];
            asked.as_u64().unwrap_or(2)
        });

        let mut state = self.state();
        let in_force = state.defaults.get(MINIMUM).and_then(|in_force| in_force.parse().ok());
        let least = in_force.into_iter().chain(asked).min().unwrap_or_default();
        let retention = state.defaults.get(RETENTION).cloned();

        for id in running {
            let dynamic = state.dynamic_of(*id);
            let settings = state.settings.entry(*id).or_default();
            settings.tell(&dynamic);

            let minimum = settings.get(MINIMUM).unwrap();
            let keeps = settings.get(RETENTION);
            let mut problems = Vec::new();
            if minimum.parse::<u64>().unwrap() < least {
                problems.push(format!("{MINIMUM}={minimum}, wanted {least}"));
            }
            if retention.is_some() && keeps != retention.as_deref() {
                problems.push(format!("{RETENTION}={keeps:?}, wanted {retention:?}"));
            }
            for problem in problems {
                state.note_violation(&format!("broker {id} serves with {problem}"));
            }
        }
    }
}

/// Properties in the files that the Kafka container's command names. Later files override earlier ones.
fn files(api: &Apiserver, pod: &Value) -> Values {
    let containers = pod["spec"]["containers"].as_array().unwrap();
    let kafka = containers
        .iter()
        .find(|container| container["name"] == "kafka")
        .unwrap();
    let command = kafka["command"].to_string();

    let state = api.state();
    let mut found = BTreeMap::new();
    for mount in kafka["volumeMounts"].as_array().unwrap() {
        let mut volumes = pod["spec"]["volumes"].as_array().unwrap().iter();
        let volume = volumes.find(|volume| volume["name"] == mount["name"]).unwrap();
        let map = volume["configMap"]["name"].as_str();
        let map = map.and_then(|name| state.get(&Key::new("configmaps", name)));
        for (key, text) in map.and_then(|map| map["data"].as_object()).into_iter().flatten() {
            let path = format!("{}/{key}", mount["mountPath"].as_str().unwrap());
            if let Some(position) = command.find(&path) {
                found.insert(position, text.as_str().unwrap());
            }
        }
    }

    let lines = found.values().flat_map(|text| text.lines());
    let pairs = lines.filter_map(|line| line.split_once('='));
    pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
}
