//! Creates the copies of topics, and lets their settings and their numbers of partitions follow.

mod alter;
mod pair;
mod saved;

use super::state::{Copies, CopyLimits, Drain, Part, SessionContext, SourceTopic, SourceTopics, State, pause};
use crate::mirror::report::problems::{Problem, Severity};
use crate::mirror::topic_config::{self, Lift, Plan};
use crate::mirror::{retention, tombstones};
use jiff::Timestamp;
use pair::Pair;
use productionkafka_kafka_client::topics::topic_config::{TopicConfig, change};
use productionkafka_kafka_client::topics::topic_descriptions::describe_topics;
use productionkafka_kafka_client::views::{NewPartitions, NewTopic};
use productionkafka_kafka_client::{BrokerError, ConfigOp, ErrorCode, KafkaAdmin, KafkaError, Outcomes, TopicLayout};
use saved::Saved;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Time between two checks of all topics, and what each topic adds to it.
const FULL_CHECK_INTERVAL: Duration = Duration::from_secs(10);
const INTERVAL_PER_TOPIC: Duration = Duration::from_millis(10);
/// Time between two rounds, which check only the topics that are due: at most, and at least.
const ROUND_INTERVAL: Duration = Duration::from_secs(2);
const MIN_ROUND_INTERVAL: Duration = Duration::from_millis(100);
/// The same while a takeover waits for the source to reject writes, because that time adds to the pause of producers.
const AWAITED_ROUND_INTERVAL: Duration = Duration::from_millis(500);
/// A limit stays lifted for this time after it has last rejected a record.
const LIFT_DURATION: Duration = Duration::from_secs(30);
/// Topics whose settings are in memory at the same time.
pub const TOPICS_PER_CHUNK: usize = 200;

struct Topics {
    shared: Arc<SessionContext>,
    saved: Saved,
    checked_at: Option<Instant>,
    problems: BTreeMap<String, Vec<Problem>>,
    /// Settings that this cluster doesn't have, and that were logged.
    unknown: BTreeSet<String>,
    /// The topics whose originals rejected all writes at their last check.
    closed: BTreeSet<String>,
}

pub async fn run(shared: Arc<SessionContext>) {
    let mut topics = Topics {
        shared: Arc::clone(&shared),
        saved: Saved::default(),
        checked_at: None,
        problems: BTreeMap::new(),
        unknown: BTreeSet::new(),
        closed: BTreeSet::new(),
    };

    loop {
        let known = {
            let state = shared.state();
            state.source.clone().zip(state.copies.clone())
        };
        if let Some((listing, copies)) = known {
            topics.run_round(&listing, &copies).await;
        }

        let interval = if awaits_write_block(&shared.state()) {
            AWAITED_ROUND_INTERVAL
        } else {
            ROUND_INTERVAL
        };
        pause(&shared.wake.topics, MIN_ROUND_INTERVAL, interval).await;
    }
}

fn awaits_write_block(state: &State) -> bool {
    matches!(state.drain, Some((Drain::RejectsWrites, _)))
}

impl Topics {
    async fn run_round(&mut self, listing: &SourceTopics, copies: &Copies) {
        let begun = Timestamp::now();
        let is_full = self.is_full_check_due(listing);
        let names = self.select(listing, copies, is_full);

        let mut problems = Vec::new();
        for chunk in names.chunks(TOPICS_PER_CHUNK) {
            if let Err(error) = self.reconcile_copies(chunk, listing, copies).await {
                let what = "topics can't be created or changed here";
                problems.push(Problem::failed("settings of topics", what, &error));
                break;
            }
        }
        self.closed.retain(|name| listing.topics.contains_key(name));
        self.problems.retain(|name, _| listing.topics.contains_key(name));

        let mut state = self.shared.state();
        if is_full && problems.is_empty() {
            self.checked_at = Some(Instant::now());
            state.settings_at = Some(begun);
        }
        self.note_write_block(&mut state, listing);
        state.limits.retain(|name, _| copies.0.contains_key(name));

        if awaits_write_block(&state) && problems.is_empty() {
            problems.extend(self.still_open(listing));
        }
        problems.extend(self.problems.values().flatten().cloned());
        state.report(Part::Topics, problems);
        if !names.is_empty() {
            self.shared.wake.starter.notify_one();
        }
    }

    fn note_write_block(&self, state: &mut State, listing: &SourceTopics) {
        // A source without topics would accept writes to a new one.
        if self.closed.is_empty() || self.closed.len() < listing.topics.len() {
            state.rejects_writes_since = None;
        } else if state.rejects_writes_since.is_none() {
            state.rejects_writes_since = Some(Timestamp::now());
            self.shared.wake.source.notify_one();
            self.shared.wake.groups.notify_one();
        }
    }

    /// Names a topic for which a takeover waits.
    fn still_open(&self, listing: &SourceTopics) -> Option<Problem> {
        let (_, topic) = listing.topics.iter().find(|(name, _)| !self.closed.contains(*name))?;
        let text = format!(
            "topic {} still accepts writes on the source cluster, so this cluster doesn't take over: stop the \
             producers, and set max.message.bytes=0 for all mirrored topics there",
            topic.name
        );
        Some(Problem::new(Severity::Difference, "writes to the source cluster", text))
    }

    /// Notes whether the original rejects writes, and returns the settings that its copy follows.
    fn source_config(&mut self, name: &str, described: Option<Result<TopicConfig, KafkaError>>) -> Option<TopicConfig> {
        self.closed.remove(name);
        let mut config = self.readable(name, described, "on the source cluster")?;
        if config.largest_batch() == Some(0) {
            self.closed.insert(name.to_owned());
        }

        config.ignore_write_block();
        Some(config)
    }

    fn is_full_check_due(&self, listing: &SourceTopics) -> bool {
        let interval = FULL_CHECK_INTERVAL + INTERVAL_PER_TOPIC * u32::try_from(listing.topics.len()).unwrap_or(0);

        // A takeover needs settings that were compared after it began to wait.
        let state = self.shared.state();
        let is_awaited = state.drain.is_some_and(|(_, since)| state.settings_at < Some(since));
        is_awaited || awaits_write_block(&state) || self.checked_at.is_none_or(|last| last.elapsed() >= interval)
    }

    /// The topics to check now.
    fn select(&self, listing: &SourceTopics, copies: &Copies, is_full: bool) -> Vec<String> {
        let mut state = self.shared.state();
        let newly_lifted = std::mem::take(&mut state.newly_lifted);

        let mut names = Vec::new();
        for (name, topic) in &listing.topics {
            // MirrorMaker would continue in a new copy where it was, and leave out the earlier records.
            let copy = copies.0.get(name);
            if copy.is_none() && state.delegated.contains(name) {
                continue;
            }

            if is_full || newly_lifted.contains(name) || self.is_due(&state, name, topic, copy) {
                names.push(name.clone());
            }
        }
        names
    }

    /// A topic with a lasting problem waits for the next check of all.
    fn is_due(&self, state: &State, name: &str, topic: &SourceTopic, copy: Option<&TopicLayout>) -> bool {
        let is_stuck = self.has_problem(name, Severity::Missing);
        let Some(copy) = copy else {
            return !is_stuck;
        };

        let has_grown = copy.partitions.len() < topic.layout.partitions.len();
        !state.has_limits(name, copy.id) || (has_grown && !is_stuck) || self.has_problem(name, Severity::Transient)
    }

    fn has_problem(&self, name: &str, severity: Severity) -> bool {
        let mut problems = self.problems.get(name).into_iter().flatten();
        problems.any(|problem| problem.severity == severity)
    }

    async fn reconcile_copies(
        &mut self,
        names: &[String],
        listing: &SourceTopics,
        copies: &Copies,
    ) -> Result<(), KafkaError> {
        let clients = Arc::clone(&self.shared.clients);
        self.saved.read_if_due(&clients).await?;

        let topics: Vec<(&String, &SourceTopic)> = names
            .iter()
            .filter_map(|name| listing.topics.get_key_value(name))
            .collect();

        let source_names = topics.iter().map(|(_, topic)| topic.name.clone()).collect();
        let target_names = names
            .iter()
            .filter(|name| copies.0.contains_key(*name))
            .cloned()
            .collect();
        let mut source_configs = describe_topics(&clients.source, source_names).await;
        let mut target_configs = describe_topics(&clients.target, target_names).await;

        let mut new = Vec::new();
        let mut grown = Vec::new();
        let mut pairs = Vec::new();
        for (name, topic) in topics {
            self.problems.remove(name);
            let source_config = self.source_config(name, source_configs.remove(&topic.name));
            let count = i32::try_from(topic.layout.partitions.len()).unwrap_or(i32::MAX);

            let Some(copy) = copies.0.get(name) else {
                // With this cluster's defaults, a copy could delete records that the source keeps.
                if let Some(source_config) = source_config {
                    let mut config = topic_config::initial(&source_config);
                    if clients.settings.has_tiered_storage {
                        config.extend(source_config.tiering());
                    }
                    new.push(NewTopic {
                        name: name.clone(),
                        partitions: Some(count),
                        replication_factor: None,
                        config,
                    });
                }
                continue;
            };

            self.compare_partitions(name, topic, copy);
            if copy.partitions.len() < topic.layout.partitions.len() {
                grown.push(NewPartitions {
                    topic: name.clone(),
                    count,
                });
            }

            if let Some(target_config) = self.readable(name, target_configs.remove(name), "here") {
                let plan = source_config
                    .as_ref()
                    .map(|source| self.plan_settings(name, source, &target_config));
                pairs.push(Pair {
                    name,
                    copy,
                    target_config,
                    source_config,
                    plan,
                });
            }
        }

        self.create(new, grown).await?;
        self.saved.store_originals(&self.shared, &pairs).await?;
        self.alter_settings(&mut pairs, |plan| &mut plan.essential).await?;
        self.alter_settings(&mut pairs, |plan| &mut plan.other).await?;
        self.saved.store_shared_values(&self.shared, &pairs).await?;
        self.publish(&pairs);
        Ok(())
    }

    fn note(&mut self, topic: &str, problem: Problem) {
        self.problems.entry(topic.to_owned()).or_default().push(problem);
    }

    fn readable(
        &mut self,
        name: &str,
        config: Option<Result<TopicConfig, KafkaError>>,
        place: &str,
    ) -> Option<TopicConfig> {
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
        let in_target = copy.partitions.len();
        let in_source = topic.layout.partitions.len();
        if in_target <= in_source {
            return;
        }

        let text = format!(
            "{name} has {in_target} partitions here and {in_source} on the source cluster, so keys would change their \
             partitions after a takeover: add partitions there, or delete the topic here"
        );
        let about = format!("partitions of {name}");
        self.note(name, Problem::new(Severity::Difference, about, text));
    }

    /// The limits of a copy that stay lifted. Forgets those that have expired.
    fn current_lifts(&self, name: &str) -> BTreeSet<Lift> {
        let mut state = self.shared.state();
        let Some(requests) = state.lifts.get_mut(name) else {
            return BTreeSet::new();
        };

        requests.retain(|_, requested_at| requested_at.elapsed() < LIFT_DURATION);
        let lifts: BTreeSet<Lift> = requests.keys().copied().collect();
        if lifts.is_empty() {
            state.lifts.remove(name);
        }
        lifts
    }

    /// The source's settings, without those that would shorten the copy although nobody has asked for that.
    fn followed_config(&mut self, name: &str, source: &TopicConfig, target: &TopicConfig) -> TopicConfig {
        let kept = self.saved.kept_values(name, source, target);
        let mut followed = source.clone();
        followed.apply(&kept);
        if kept.is_empty() {
            return followed;
        }

        let of_source = |op: &ConfigOp| {
            let (name, _) = topic_config::setting(op);
            let value = source.get(&name).map(str::to_owned);
            change(name, value)
        };
        let withheld: Vec<ConfigOp> = kept.iter().map(of_source).collect();
        let text = format!(
            "{name}: {}; that would delete records, and the source's topic only inherits the value, or somebody has \
             set the one here: set the same value for the topic on both clusters",
            topic_config::differences(&followed, &withheld)
        );

        let severity = severity_of_difference(&followed, &withheld);
        self.note(name, Problem::new(severity, format!("retention of {name}"), text));
        followed
    }

    fn plan_settings(&mut self, name: &str, source_config: &TopicConfig, target_config: &TopicConfig) -> Plan {
        let lifts = self.current_lifts(name);
        let largest_batch = self.shared.clients.settings.largest_batch();
        let followed = self.followed_config(name, source_config, target_config);
        let mut plan = topic_config::plan(&followed, target_config, &lifts, largest_batch);

        if self.shared.clients.settings.has_tiered_storage {
            plan.add_tiering(source_config, target_config);
        } else if source_config.offloads() {
            let text = format!(
                "{name} is tiered on the source cluster, and all its records are on the volumes here: give this \
                 cluster spec.tieredStorage, or volumes for the whole retention"
            );
            self.note(
                name,
                Problem::new(Severity::Difference, format!("tiering of {name}"), text),
            );
        }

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
        self.note_rejections("create", created, ErrorCode::TOPIC_ALREADY_EXISTS);
        self.note_rejections("add partitions to", extended, ErrorCode::INVALID_PARTITIONS);

        self.shared.wake.target.notify_one();
        Ok(())
    }

    /// `already_done`: the error for a change that was made before.
    fn note_rejections(&mut self, what: &str, outcomes: Outcomes<String>, already_done: ErrorCode) {
        for (topic, outcome) in outcomes {
            if let Err(error) = outcome
                && error.code != already_done
            {
                let text = format!("{topic} isn't copied: Kafka doesn't {what} the topic here: {error}");
                self.note(&topic, Problem::new(severity(&error, Severity::Missing), &topic, text));
            }
        }
    }

    fn publish(&self, pairs: &[Pair<'_>]) {
        let mut state = self.shared.state();
        for pair in pairs {
            // Essential changes that remain were rejected: a KafkaTopic may keep the copy longer on purpose.
            let config = &pair.target_config;
            let is_applied = pair.plan.as_ref().is_some_and(|plan| plan.essential.is_empty());
            let keeps_more = |source: &TopicConfig| retention::source_keeps_less(source, config);
            let has_same_retention = is_applied && !pair.source_config.as_ref().is_some_and(keeps_more);

            let limits = CopyLimits {
                copy: pair.copy.id,
                largest_batch: config.largest_batch().unwrap_or(usize::MAX),
                min_in_sync: config.min_in_sync().unwrap_or(1),
                follows_deletions: config.deletes() && has_same_retention,
                tombstone_retention: pair.source_config.as_ref().and_then(tombstones::retention_of),
            };
            state.limits.insert(pair.name.to_owned(), limits);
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

/// A copy that keeps less than its original may have lost records, so it blocks a planned switch.
fn severity_of_difference(config: &TopicConfig, missing: &[ConfigOp]) -> Severity {
    if topic_config::keeps_less(config, missing) {
        Severity::Missing
    } else {
        Severity::Difference
    }
}
