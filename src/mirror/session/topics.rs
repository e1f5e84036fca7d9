//! Creates the copies of topics, and lets their settings and their numbers of partitions follow.

use super::state::{Copies, CopyLimits, Part, SessionContext, SourceTopic, SourceTopics, pause};
use crate::kafka::views::{NewPartitions, NewTopic};
use crate::kafka::{
    BrokerError, ConfigChange, ConfigOp, ConfigQuery, ConfigResource, ErrorCode, KafkaAdmin, KafkaClient, KafkaError,
    TopicLayout,
};
use crate::mirror::overrides::{self, Overrides};
use crate::mirror::problems::{Problem, Severity};
use crate::mirror::topic_config::{self, Config, Lift, Originals, Plan};
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Time between two checks of all topics, and what each topic adds to it.
const INTERVAL: Duration = Duration::from_secs(10);
const PER_TOPIC: Duration = Duration::from_millis(10);
const SOON: Duration = Duration::from_millis(100);
/// A limit stays lifted for this time after it has last rejected a record.
const LIFTED: Duration = Duration::from_secs(30);
/// Topics whose settings are in memory at the same time.
const CHUNK: usize = 200;

/// The settings of each topic, or why they can't be read.
type Configs = BTreeMap<String, Result<Config, KafkaError>>;

struct Topics {
    shared: Arc<SessionContext>,
    /// What Kafka has stored, once it was read.
    overrides: Option<Overrides>,
    renewed: Instant,
    checked: Option<Instant>,
    problems: BTreeMap<String, Vec<Problem>>,
    /// Settings that this cluster doesn't have, and that were logged.
    unknown: BTreeSet<String>,
}

/// A topic that exists on both sides.
struct Pair<'a> {
    name: &'a str,
    copy: &'a TopicLayout,
    ours: Config,
    /// `None` if the settings of the original can't be read.
    plan: Option<Plan>,
}

pub async fn run(shared: Arc<SessionContext>) {
    let mut topics = Topics {
        shared: Arc::clone(&shared),
        overrides: None,
        renewed: Instant::now(),
        checked: None,
        problems: BTreeMap::new(),
        unknown: BTreeSet::new(),
    };
    loop {
        let known = {
            let state = shared.state();
            state.source.clone().zip(state.copies.clone())
        };
        if let Some((listing, copies)) = known {
            topics.round(&listing, &copies).await;
        }
        pause(&shared.wake.topics, SOON, INTERVAL / 5).await;
    }
}

impl Topics {
    async fn round(&mut self, listing: &SourceTopics, copies: &Copies) {
        let begun = Timestamp::now();
        let is_full = self.is_due(listing);
        let names = self.select(listing, copies, is_full);
        let mut problems = Vec::new();
        for chunk in names.chunks(CHUNK) {
            if let Err(error) = self.check(chunk, listing, copies).await {
                let what = "topics can't be created or changed here";
                problems.push(Problem::failed("settings of topics", what, &error));
                break;
            }
        }
        self.problems.retain(|name, _| listing.topics.contains_key(name));
        let mut state = self.shared.state();
        if is_full && problems.is_empty() {
            (self.checked, state.settings_at) = (Some(Instant::now()), Some(begun));
        }
        state.limits.retain(|name, _| copies.0.contains_key(name));
        problems.extend(self.problems.values().flatten().cloned());
        state.report(Part::Topics, problems);
        if !names.is_empty() {
            self.shared.wake.starter.notify_one();
        }
    }

    fn is_due(&self, listing: &SourceTopics) -> bool {
        let interval = INTERVAL + PER_TOPIC * u32::try_from(listing.topics.len()).unwrap_or(0);
        let state = self.shared.state();
        let is_awaited = state.drain.is_some_and(|(_, since)| state.settings_at < Some(since));
        is_awaited || self.checked.is_none_or(|last| last.elapsed() >= interval)
    }

    /// The topics to check now. Those with a lasting problem wait for the next check of all.
    fn select(&self, listing: &SourceTopics, copies: &Copies, is_full: bool) -> Vec<String> {
        let mut state = self.shared.state();
        let lifted = std::mem::take(&mut state.newly_lifted);
        let is_due = |name: &String, topic: &SourceTopic| {
            let mut problems = self.problems.get(name).into_iter().flatten();
            let is_stuck = problems.clone().any(|problem| problem.severity == Severity::Missing);
            let Some(copy) = copies.0.get(name) else {
                return !is_stuck;
            };
            let is_known = state.limits.get(name).is_some_and(|limits| limits.copy == copy.id);
            let has_grown = copy.partitions.len() < topic.layout.partitions.len() && !is_stuck;
            !is_known || has_grown || problems.any(|problem| problem.severity == Severity::Transient)
        };
        let topics = listing.topics.iter();
        let topics = topics.filter(|(name, topic)| is_full || lifted.contains(*name) || is_due(name, topic));
        let topics = topics.filter(|(name, _)| copies.0.contains_key(*name) || !state.delegated.contains(*name));
        topics.map(|(name, _)| name.clone()).collect()
    }

    async fn check(&mut self, names: &[String], listing: &SourceTopics, copies: &Copies) -> Result<(), KafkaError> {
        let clients = Arc::clone(&self.shared.clients);
        let topics = names.iter().filter_map(|name| listing.topics.get_key_value(name));
        let topics: Vec<(&String, &SourceTopic)> = topics.collect();
        let mut theirs = describe(&clients.source, topics.iter().map(|(_, it)| it.name.clone()).collect()).await;
        let existing = names.iter().filter(|name| copies.0.contains_key(*name));
        let mut ours = describe(&clients.target, existing.cloned().collect()).await;
        let (mut new, mut grown, mut pairs) = (Vec::new(), Vec::new(), Vec::new());
        for (name, topic) in topics {
            self.problems.remove(name);
            let theirs = self.readable(name, theirs.remove(&topic.name), "on the other cluster");
            let count = i32::try_from(topic.layout.partitions.len()).unwrap_or(i32::MAX);
            let Some(copy) = copies.0.get(name) else {
                new.extend(theirs.map(|theirs| NewTopic {
                    name: name.clone(),
                    partitions: Some(count),
                    replication_factor: None,
                    config: topic_config::initial(&theirs),
                }));
                continue;
            };
            self.compare_partitions(name, topic, copy);
            let topic_name = name.clone();
            grown.extend(
                (copy.partitions.len() < topic.layout.partitions.len()).then_some(NewPartitions {
                    topic: topic_name,
                    count,
                }),
            );
            if let Some(ours) = self.readable(name, ours.remove(name), "here") {
                let plan = theirs.map(|theirs| self.plan(name, &theirs, &ours));
                pairs.push(Pair { name, copy, ours, plan });
            }
        }
        self.create(new, grown).await?;
        self.store_originals(&pairs).await?;
        self.alter(&mut pairs, |plan| &mut plan.essential).await?;
        self.alter(&mut pairs, |plan| &mut plan.other).await?;
        self.publish(&pairs);
        Ok(())
    }

    fn note(&mut self, topic: &str, problem: Problem) {
        self.problems.entry(topic.to_owned()).or_default().push(problem);
    }

    fn readable(&mut self, name: &str, config: Option<Result<Config, KafkaError>>, place: &str) -> Option<Config> {
        let error = match config? {
            Ok(config) => return Some(config),
            Err(error) => error,
        };
        let what =
            format!("{name} isn't copied with its settings: the mirror needs DescribeConfigs to read them {place}");
        self.note(name, Problem::failed(name, &what, &error));
        None
    }

    fn compare_partitions(&mut self, name: &str, topic: &SourceTopic, copy: &TopicLayout) {
        let (ours, theirs) = (copy.partitions.len(), topic.layout.partitions.len());
        if ours > theirs {
            let text = format!(
                "{name} has {ours} partitions here and {theirs} on the other cluster, so keys would change their partitions \
                 after a takeover: add partitions there, or delete the topic here"
            );
            self.note(
                name,
                Problem::new(Severity::Difference, format!("partitions of {name}"), text),
            );
        }
    }

    fn plan(&mut self, name: &str, theirs: &Config, ours: &Config) -> Plan {
        let mut lifts = BTreeSet::<Lift>::new();
        self.shared.state().lifts.retain(|topic, known| {
            if topic == name {
                known.retain(|_, requested| requested.elapsed() < LIFTED);
                lifts.extend(known.keys());
            }
            !known.is_empty()
        });
        let plan = topic_config::plan(theirs, ours, &lifts, self.shared.clients.settings.largest_batch());
        for setting in &plan.unknown {
            if self.unknown.insert(setting.clone()) {
                tracing::info!(
                    "{setting} of topic {name} and others isn't copied: this version of Kafka has no such setting"
                );
            }
        }
        plan
    }

    async fn create(&mut self, new: Vec<NewTopic>, grown: Vec<NewPartitions>) -> Result<(), KafkaError> {
        if new.is_empty() && grown.is_empty() {
            return Ok(());
        }
        let target = &self.shared.clients.target;
        let created = target.create_topics(new, false).await?;
        let extended = target.create_partitions(grown, false).await?;
        // The last listing may be older than the last change.
        let done = [ErrorCode::TOPIC_ALREADY_EXISTS, ErrorCode::INVALID_PARTITIONS];
        for (what, outcomes, done) in [
            ("create", created, done.first()),
            ("add partitions to", extended, done.last()),
        ] {
            for (topic, outcome) in outcomes {
                if let Some(error) = outcome.err().filter(|error| Some(&error.code) != done) {
                    let text = format!("{topic} isn't copied: Kafka doesn't {what} the topic here: {error}");
                    self.note(&topic, Problem::new(severity(&error, Severity::Missing), &topic, text));
                }
            }
        }
        self.shared.wake.target.notify_one();
        Ok(())
    }

    /// Stores what a takeover has to restore, before the copies are changed.
    async fn store_originals(&mut self, pairs: &[Pair<'_>]) -> Result<(), KafkaError> {
        let clients = &self.shared.clients;
        if self.overrides.is_none() || self.renewed.elapsed() >= clients.settings.renewal() {
            let stored = overrides::read(clients).await?;
            overrides::store(clients, &stored).await?;
            (self.overrides, self.renewed) = (Some(stored), Instant::now());
        }
        let stored = self.overrides.get_or_insert_default();
        let mut changed = Overrides::new();
        for pair in pairs {
            let Some(plan) = &pair.plan else { continue };
            let is_new = self
                .shared
                .state()
                .limits
                .get(pair.name)
                .is_none_or(|limits| limits.copy != pair.copy.id);
            let before = stored.get(pair.name).cloned().unwrap_or_default();
            // What is about to be restored stays listed until that has happened.
            let pending = plan.essential.iter().chain(&plan.other).map(topic_config::setting);
            let mut wanted: Originals = pending.filter(|(name, _)| before.contains_key(name)).collect();
            wanted.extend(plan.originals.clone());
            if wanted != before || (is_new && !wanted.is_empty()) {
                changed.insert(pair.name.to_owned(), wanted);
            }
        }
        overrides::store(clients, &changed).await?;
        stored.extend(changed);
        Ok(())
    }

    /// Makes one list of changes in each copy. The list of a copy whose changes are rejected stays.
    async fn alter(
        &mut self,
        pairs: &mut [Pair<'_>],
        list: fn(&mut Plan) -> &mut Vec<ConfigOp>,
    ) -> Result<(), KafkaError> {
        let mut changes = Vec::new();
        for pair in pairs.iter_mut() {
            let ops = pair.plan.as_mut().map(list).filter(|ops| !ops.is_empty());
            let resource = ConfigResource::Topic(pair.name.to_owned());
            changes.extend(ops.map(|ops| ConfigChange {
                resource,
                ops: ops.clone(),
            }));
        }
        let mut outcomes = self
            .shared
            .clients
            .target
            .incremental_alter_configs(changes, false)
            .await?;
        for pair in pairs {
            let (name, ops) = (pair.name, pair.plan.as_mut().map(list));
            let Some((ops, outcome)) = ops.zip(outcomes.remove(&ConfigResource::Topic(name.to_owned()))) else {
                continue;
            };
            let differences = topic_config::differences(&pair.ours, ops);
            let Err(error) = outcome else {
                tracing::info!("settings of topic {name} are changed: {differences}");
                pair.ours.apply(&std::mem::take(ops));
                continue;
            };
            let advice = if error.code == ErrorCode::TOPIC_AUTHORIZATION_FAILED {
                "the mirror doesn't change a topic that a KafkaTopic manages: change its spec.config"
            } else {
                "Kafka rejects the change"
            };
            let text = format!("{name}: {differences}; {advice} ({error})");
            let about = format!("settings of {name}");
            let lasting = if topic_config::keeps_less(&pair.ours, ops) {
                Severity::Missing
            } else {
                Severity::Difference
            };
            self.note(name, Problem::new(severity(&error, lasting), about, text));
        }
        Ok(())
    }

    fn publish(&self, pairs: &[Pair<'_>]) {
        let mut state = self.shared.state();
        for Pair { name, copy, ours, plan } in pairs {
            let limits = CopyLimits {
                copy: copy.id,
                largest_batch: ours.largest_batch().unwrap_or(usize::MAX),
                min_in_sync: ours.min_in_sync().unwrap_or(1),
                follows_deletions: ours.deletes() && plan.as_ref().is_some_and(|plan| plan.essential.is_empty()),
            };
            state.limits.insert((*name).to_owned(), limits);
        }
    }
}

fn severity(error: &BrokerError, lasting: Severity) -> Severity {
    if error.code.is_transient() {
        Severity::Transient
    } else {
        lasting
    }
}

pub async fn describe(client: &KafkaClient, names: Vec<String>) -> Configs {
    let resources = names.iter().cloned().map(ConfigResource::Topic).collect();
    let mut described = client.query_configs(resources, ConfigQuery::default()).await;
    let config = |name: String| {
        let config = match described
            .as_mut()
            .map(|all| all.remove(&ConfigResource::Topic(name.clone())))
        {
            Ok(Some(entries)) => entries.map(Config::of).map_err(|error| KafkaError::Broker {
                api: "DescribeConfigs",
                address: "the cluster".to_owned(),
                error,
            }),
            Ok(None) => Err(KafkaError::missing("DescribeConfigs", &name)),
            Err(error) => Err(error.clone()),
        };
        (name, config)
    };
    names.into_iter().map(config).collect()
}
