//! Applies the resource's settings to the brokers' cluster-wide dynamic configuration, and checks which settings each
//! broker really runs with: a broker may have rejected all of them when it started. A setting that Kafka rejects keeps
//! its value, and Kafka's error message is reported.
//!
//! Each broker is checked when its process has changed, and all of them every few minutes.

use crate::controller::cluster::snapshot::kafka::KafkaSnapshot;
use crate::error::{ReconcileError, in_kafka};
use crate::kafka::KafkaAdmin;
use crate::kafka::configs::{ConfigEntry, ConfigOp, ConfigQuery, ConfigResource};
use crate::kafka::errors::KafkaError;
use crate::model::age::is_recent;
use crate::model::{Cluster, dynamic_config};
use crate::planner::broker_config::{self, Brokers};
use crate::planner::broker_config_difference;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use jiff::{SignedDuration, Timestamp};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// Interval of the checks while all brokers run with the wanted settings.
const CHECK: SignedDuration = SignedDuration::from_mins(5);
/// Interval of the checks while a broker runs with other settings.
const AGAIN: SignedDuration = SignedDuration::from_secs(10);

/// The result of the last check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokerConfigState {
    pub at: Timestamp,
    pub generation: i64,
    /// Settings were changed, so the next check follows soon. The size of a thread pool can only be doubled or halved
    /// at a time, so it may need several steps.
    pub on_the_way: bool,
    /// Settings that Kafka rejected.
    pub refused: Vec<RejectedConfig>,
    pub brokers: BTreeMap<i32, BrokerCheck>,
}

/// The result of the check of one broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokerCheck {
    /// The process that was checked.
    pub process: String,
    /// What the broker runs with instead of the wanted settings, as text for the user; `None` if all of them are in
    /// effect.
    pub differs: Option<String>,
    /// The broker doesn't run with the cluster-wide settings that Kafka has stored.
    pub has_rejected: bool,
}

/// A setting that Kafka rejected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RejectedConfig {
    pub key: String,
    pub words: String,
}

impl fmt::Display for RejectedConfig {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "spec.tuning.config[{}]: Kafka says: {}",
            self.key, self.words
        )
    }
}

impl BrokerConfigState {
    /// Whether this result is still valid: the resource and each broker's process are the same, and the check is
    /// recent.
    pub fn holds(&self, cluster: &Cluster, brokers: &BTreeMap<i32, String>, now: Timestamp) -> bool {
        let standing = |(id, process): (&i32, &String)| self.brokers.get(id).filter(|known| known.process == *process);
        let known: Vec<Option<&BrokerCheck>> = brokers.iter().map(standing).collect();
        let in_force = known.iter().flatten().all(|known| known.differs.is_none());
        let bound = if in_force { CHECK } else { AGAIN };
        self.generation == cluster.generation
            && !self.on_the_way
            && known.iter().all(Option::is_some)
            && is_recent(self.at, bound, now)
    }

    /// If this broker has rejected the cluster-wide settings: what it runs with instead, as text for the user.
    pub fn rejected_by(&self, id: i32) -> Option<&str> {
        let standing = self.brokers.get(&id).filter(|standing| standing.has_rejected)?;
        standing.differs.as_deref()
    }

    /// The first broker that has rejected the cluster-wide settings, and what it runs with instead, as text for the
    /// user.
    pub fn rejected(&self) -> Option<String> {
        let mut brokers = self.brokers.keys();
        brokers.find_map(|id| Some(format!("broker {id} {}", self.rejected_by(*id)?)))
    }
}

/// The serving brokers, each with its process.
pub fn serving_brokers(pods: &[KafkaPod], kafka: &KafkaSnapshot) -> BTreeMap<i32, String> {
    let serving: BTreeSet<i32> = kafka.all_serving().collect();
    let process = |pod: &KafkaPod| Some((pod.node_id?, pod.process.clone()?));
    let staying = pods.iter().filter(|pod| !pod.terminating).filter_map(process);
    staying.filter(|(id, _)| serving.contains(id)).collect()
}

/// The settings as they are, and the changes to make.
pub struct BrokerConfigPlan {
    at: Timestamp,
    brokers: BTreeMap<i32, String>,
    seen: BrokerSettings,
    edits: Vec<ConfigOp>,
}

impl BrokerConfigPlan {
    /// Checks the settings of these brokers.
    pub async fn new(
        cluster: &Cluster,
        admin: &dyn KafkaAdmin,
        brokers: BTreeMap<i32, String>,
        now: Timestamp,
    ) -> Result<Self, ReconcileError> {
        let seen = BrokerSettings::observe(cluster, admin, brokers.keys().copied()).await?;
        Ok(Self {
            at: now,
            edits: seen.edits(cluster),
            brokers,
            seen,
        })
    }

    /// Whether every setting is as the resource asks.
    pub fn is_empty(&self) -> bool {
        self.edits.is_empty()
    }

    /// Makes the changes.
    pub async fn carry_out(
        &self,
        cluster: &Cluster,
        admin: &dyn KafkaAdmin,
    ) -> Result<BrokerConfigState, ReconcileError> {
        let refused = send(cluster, admin, &self.seen, &self.edits).await?;
        Ok(self.result(cluster, refused))
    }

    /// What the brokers run with, after Kafka has rejected these changes.
    pub fn result(&self, cluster: &Cluster, refused: Vec<RejectedConfig>) -> BrokerConfigState {
        let mut wanted = cluster.dynamic_config();
        wanted.retain(|key, _| refused.iter().all(|refused| refused.key != *key));
        let standing = |(id, process): (&i32, &String)| (*id, self.seen.standing(*id, process, &wanted));
        BrokerConfigState {
            at: self.at,
            generation: cluster.generation,
            on_the_way: self.edits.len() > refused.len(),
            brokers: self.brokers.iter().map(standing).collect(),
            refused,
        }
    }

    /// The changes, with the final value of settings that change in steps. Sensitive values are hidden.
    pub fn preview(&self, cluster: &Cluster) -> Vec<ConfigEdit> {
        let wanted = cluster.dynamic_config();
        let edit = |edit: &ConfigOp| {
            let key = broker_config::key(edit).to_owned();
            let entry = self.seen.entry(&key);
            let hidden = |value: String| {
                let sensitive = entry.is_some_and(|entry| entry.sensitive);
                if sensitive { "(hidden)".to_owned() } else { value }
            };
            ConfigEdit {
                old: entry.and_then(|entry| entry.value.clone()).map(hidden),
                new: wanted.get(&key).cloned().map(hidden),
                key,
            }
        };
        self.edits.iter().map(edit).collect()
    }
}

/// The settings that Kafka has stored, and those that the brokers run with.
struct BrokerSettings {
    /// The cluster-wide settings; `None` if Kafka returned an error for them.
    held: Option<Vec<ConfigEntry>>,
    brokers: Brokers,
    /// Why the other brokers didn't report their settings.
    silent: BTreeMap<i32, String>,
}

impl BrokerSettings {
    /// Queries all brokers at the same time, for the wanted keys and all thread pools.
    async fn observe(
        cluster: &Cluster,
        admin: &dyn KafkaAdmin,
        ids: impl Iterator<Item = i32>,
    ) -> Result<Self, ReconcileError> {
        let mut keys: Vec<String> = cluster.dynamic_config().into_keys().collect();
        keys.extend(dynamic_config::POOLS.map(str::to_owned));
        let query = ConfigQuery {
            keys: Some(keys),
            synonyms: true,
        };
        let asked = ids.map(|id| {
            let answer = admin.query_configs(vec![ConfigResource::Broker(id)], query.clone());
            async move { (id, answer.await) }
        });
        let held = admin.describe_configs(vec![ConfigResource::ClusterDefault]);
        let (held, answers) = futures::future::join(held, futures::future::join_all(asked)).await;
        let mut seen = Self {
            held: held.map_err(failed)?.into_values().find_map(Result::ok),
            brokers: Brokers::new(),
            silent: BTreeMap::new(),
        };
        for (id, answer) in answers {
            let entries = answer.map(|described| described.into_values().next());
            let why = match entries {
                Ok(Some(Ok(entries))) => {
                    seen.brokers.insert(id, entries);
                    continue;
                }
                Ok(Some(Err(error))) => error.to_string(),
                Ok(None) => "the answer is empty".to_owned(),
                Err(error) => error.to_string(),
            };
            seen.silent.insert(id, why);
        }
        Ok(seen)
    }

    /// The changes to make. There are none if no broker has responded.
    fn edits(&self, cluster: &Cluster) -> Vec<ConfigOp> {
        let held = self.held.as_ref().filter(|_| !self.brokers.is_empty());
        held.map_or_else(Vec::new, |held| broker_config::edits(cluster, held, &self.brokers))
    }

    /// The present value of a setting. The size of a thread pool is only known to the brokers.
    fn entry(&self, key: &str) -> Option<&ConfigEntry> {
        let held = self.held.iter().flatten();
        let pools = self.brokers.values().flatten().filter(|_| dynamic_config::is_pool(key));
        held.chain(pools).find(|entry| entry.name == key)
    }

    fn standing(&self, id: i32, process: &str, wanted: &BTreeMap<String, String>) -> BrokerCheck {
        let held = self.held.as_deref().unwrap_or_default();
        let found = self
            .brokers
            .get(&id)
            .map(|entries| broker_config_difference::differences(wanted, entries));
        let differs = match &found {
            Some(found) => broker_config_difference::sentence(found),
            None => self
                .silent
                .get(&id)
                .map(|why| format!("doesn't report its settings: {why}")),
        };
        BrokerCheck {
            process: process.to_owned(),
            differs,
            has_rejected: found.iter().flatten().any(|one| one.is_rejected(held)),
        }
    }
}

/// A setting before and after a change; `None` means Kafka's default.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigEdit {
    pub key: String,
    pub old: Option<String>,
    pub new: Option<String>,
}

/// Sends all changes together. If Kafka rejects them, each is sent separately, so that one invalid value doesn't block
/// the others. Returns the rejected ones.
async fn send(
    cluster: &Cluster,
    admin: &dyn KafkaAdmin,
    seen: &BrokerSettings,
    edits: &[ConfigOp],
) -> Result<Vec<RejectedConfig>, ReconcileError> {
    let keys: Vec<&str> = edits.iter().map(broker_config::key).collect();
    tracing::info!(cluster = %cluster.names.cluster, ?keys, "changing dynamic configuration");
    let Some(words) = alter(admin, seen, edits.to_vec()).await? else {
        return Ok(Vec::new());
    };
    if let [edit] = edits {
        return Ok(vec![refused(edit, &words)]);
    }
    let mut all = Vec::new();
    for edit in edits {
        if let Some(words) = alter(admin, seen, vec![edit.clone()]).await? {
            all.push(refused(edit, &words));
        }
    }
    Ok(all)
}

/// Sends the changes in one request. Returns Kafka's error message if it rejects them.
async fn alter(
    admin: &dyn KafkaAdmin,
    seen: &BrokerSettings,
    edits: Vec<ConfigOp>,
) -> Result<Option<String>, ReconcileError> {
    let held = seen.held.as_deref().unwrap_or_default();
    let Some(via) = broker_config::validating_broker(held, &edits, &seen.brokers) else {
        return Ok(None);
    };
    let outcomes = admin.alter_broker_defaults(via, edits).await.map_err(failed)?;
    let refusal = outcomes.into_values().find_map(Result::err);
    Ok(refusal.map(|error| error.to_string()))
}

fn refused(edit: &ConfigOp, words: &str) -> RejectedConfig {
    RejectedConfig {
        key: broker_config::key(edit).to_owned(),
        words: words.chars().take(400).collect(),
    }
}

fn failed(source: KafkaError) -> ReconcileError {
    in_kafka("change dynamic configuration")(source)
}
