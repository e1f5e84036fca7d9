//! Collects what topics need in Kafka, and sends it in few requests. If Kafka rejects a change of one topic, the others
//! aren't affected.

use super::budget;
use super::cache::{RejectedChange, TopicsCache};
use super::reconciliation::{MAX_TOPICS_PER_RECONCILIATION, Reconciliation};
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::queue::requeue::PENDING_REQUEST_INTERVAL;
use crate::error::{ReconcileError, in_kafka};
use crate::k8s::resource_cache::Completeness;
use productionkafka_api::{KafkaResource, KafkaTopic, RestorePhase, TeamResource};
use productionkafka_decisions::model::KafkaVersion;
use productionkafka_decisions::model::settings::broker_keys;
use productionkafka_decisions::model::settings::config_values::is_same;
use productionkafka_decisions::model::settings::retention::RetentionSetting;
use productionkafka_decisions::model::time::backoff::{backoff, is_waiting};
use productionkafka_decisions::planner::ready_state::{self, ReadyState};
use productionkafka_decisions::planner::reasons::TopicReason;
use productionkafka_decisions::planner::topics::applied::AppliedConfig;
use productionkafka_decisions::planner::topics::{self, ExistingTopic, Owners, Step, TopicChange, topic_tiering};
use productionkafka_kafka_client::admin::KafkaAdmin;
use productionkafka_kafka_client::configs::{ConfigChange, ConfigOp, ConfigResource};
use productionkafka_kafka_client::errors::{BrokerError, ErrorCode};
use productionkafka_kafka_client::views::{NewPartitions, NewTopic};
use productionkafka_transfer::backup::settings::UNFINISHED_MARKER;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::mem::take;
use std::sync::Arc;
use std::time::Duration;

const FIRST_RETRY: Duration = Duration::from_secs(10);
const LONGEST_RETRY: Duration = Duration::from_mins(5);

/// The changes that one reconciliation makes in Kafka, and Kafka's answers.
#[derive(Default)]
pub struct Steps {
    create: Vec<NewTopic>,
    partitions: Vec<NewPartitions>,
    configure: Vec<ConfigChange>,
    /// The edits that are sent one by one if Kafka rejects all of a topic's together, by the topic's name.
    keeping_more: HashMap<String, Vec<ConfigOp>>,
    /// The resource of each topic, by the topic's name in Kafka.
    of: HashMap<String, Arc<KafkaTopic>>,
    /// The topics whose resources don't fit them.
    unfit: BTreeSet<String>,
    outcomes: Vec<Outcome>,
}

struct Outcome {
    name: String,
    result: Result<(), BrokerError>,
    /// Reason of the condition until Kafka reports the change.
    doing: TopicReason,
    edits: Vec<ConfigOp>,
    /// This change created the topic.
    is_new: bool,
}

impl Outcome {
    fn new(name: String, result: Result<(), BrokerError>, doing: TopicReason) -> Self {
        Self {
            name,
            result,
            doing,
            edits: Vec::new(),
            is_new: false,
        }
    }
}

impl Steps {
    fn add_change(&mut self, name: String, change: TopicChange) {
        self.partitions.extend(change.partitions);
        if change.settings.len() > 1 {
            self.keeping_more.insert(name.clone(), change.keeping_more);
        }
        if !change.settings.is_empty() {
            self.configure.push(ConfigChange {
                resource: ConfigResource::Topic(name),
                ops: change.settings,
            });
        }
    }

    /// Sends the changes to Kafka. After an error, the outcomes so far still count.
    pub async fn carry_out(&mut self, admin: &dyn KafkaAdmin) -> Result<(), ReconcileError> {
        if !self.create.is_empty() {
            let mut edits: HashMap<String, Vec<ConfigOp>> = self.create.iter().map(settings).collect();
            let created = admin.create_topics(take(&mut self.create), false).await;
            for (name, result) in created.map_err(in_kafka("create topics"))? {
                let is_new = result.is_ok();
                let edits = if is_new { edits.remove(&name) } else { None };

                // The broker that reports partitions may not know a topic yet that the controller has created. Creating
                // the topic again then fails, because it exists.
                self.outcomes.push(Outcome {
                    name,
                    result: result.or_else(accept_existing),
                    doing: TopicReason::Creating,
                    edits: edits.unwrap_or_default(),
                    is_new,
                });
            }
        }

        if !self.partitions.is_empty() {
            let added = admin.create_partitions(take(&mut self.partitions), false).await;
            for (name, result) in added.map_err(in_kafka("add partitions"))? {
                let outcome = Outcome::new(name, result, TopicReason::AddingPartitions);
                self.outcomes.push(outcome);
            }
        }

        let mut one_by_one = Vec::new();
        for outcome in configure(admin, take(&mut self.configure)).await? {
            if outcome.result.is_err() {
                one_by_one.extend(self.keeping_more.remove_entry(&outcome.name));
            }
            self.outcomes.push(outcome);
        }

        loop {
            let next_edit = |(name, ops): &mut (String, Vec<ConfigOp>)| {
                Some(ConfigChange {
                    resource: ConfigResource::Topic(name.clone()),
                    ops: vec![ops.pop()?],
                })
            };
            let changes: Vec<ConfigChange> = one_by_one.iter_mut().filter_map(next_edit).collect();
            if changes.is_empty() {
                return Ok(());
            }

            // The rejection of the whole is reported.
            let results = configure(admin, changes).await?;
            self.outcomes
                .extend(results.into_iter().filter(|outcome| outcome.result.is_ok()));
        }
    }
}

async fn configure(admin: &dyn KafkaAdmin, changes: Vec<ConfigChange>) -> Result<Vec<Outcome>, ReconcileError> {
    if changes.is_empty() {
        return Ok(Vec::new());
    }

    let answer = admin.incremental_alter_configs(changes.clone(), false).await;
    let mut results = answer.map_err(in_kafka("configure topics"))?;

    let mut outcomes = Vec::new();
    for ConfigChange { resource, ops } in changes {
        let result = results.remove(&resource).unwrap_or(Ok(()));
        if let ConfigResource::Topic(name) = resource {
            let outcome = Outcome::new(name, result, TopicReason::Configuring);
            outcomes.push(Outcome { edits: ops, ..outcome });
        }
    }
    Ok(outcomes)
}

/// The topics whose resource sets or removes a setting for retention.
pub(crate) fn with_other_retention(reconciliation: &Reconciliation<'_>) -> Vec<String> {
    let cache = &reconciliation.cache;
    let has_edit = |topic: &KafkaTopic, current: &BTreeMap<String, String>| {
        RetentionSetting::topic_keys().any(|key| match (topic.spec.config.get(key), current.get(key)) {
            (Some(wanted), Some(value)) => !is_same(wanted, value),
            (Some(_), None) => true,
            (None, Some(_)) => cache.applied(topic).config.contains(key),
            (None, None) => false,
        })
    };

    let edited = reconciliation.staying.iter().filter_map(|topic| {
        let name = topics::name_of(topic);
        let current = cache.snapshot.topics.get(&name)?.config.as_ref()?;
        has_edit(topic, current).then_some(name)
    });
    Vec::from_iter(edited.collect::<BTreeSet<String>>())
}

/// Whether the resource is new, its topic isn't, and a resource that can't be read may manage that topic.
fn may_belong_to_another(reconciliation: &Reconciliation<'_>, topic: &KafkaTopic) -> bool {
    let has_created = reconciliation
        .cache
        .resources
        .get(&topic.full_name())
        .is_some_and(|cached| cached.created.is_some() || cached.applied.is_some());

    reconciliation.completeness == Completeness::Unknown
        && !topics::was_applied(topic)
        && !has_created
        && reconciliation
            .cache
            .snapshot
            .topics
            .contains_key(&topics::name_of(topic))
}

/// Collects the next step of each topic. The states of topics that need nothing are added to `ready_states`. Returns an
/// error if this process isn't the leader any more.
pub(crate) fn steps(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
    owners: &Owners,
    learnt: bool,
    ready_states: &mut BTreeMap<String, ReadyState>,
) -> Result<Steps, ReconcileError> {
    let mut steps = Steps::default();
    let mut over_budget = budget::rejections(reconciliation, &handle.cluster, owners);
    for topic in reconciliation.staying.clone() {
        if may_belong_to_another(reconciliation, &topic) {
            ready_states.insert(topic.full_name(), ready_state::owner_unknown());
            continue;
        }

        let rejection = over_budget.remove(&topic.full_name()).map(Step::Report);
        match rejection.or_else(|| next_step(reconciliation, &topic, handle, owners, learnt)) {
            None => continue,
            // Before the finalizer is in place, nothing is reported except why it can't be written.
            Some(Step::Report(_) | Step::InPlace(_)) if !reconciliation.is_held(&topic) => continue,
            Some(Step::InPlace(ready_state)) => {
                let found = reconciliation.cache.snapshot.topics.get(&topics::name_of(&topic));
                let applied = found.map(|found| AppliedConfig::all(&topic, found));
                let cached = reconciliation.cache.of(&topic);
                cached.applied = applied;
                cached.created = None;
                ready_states.insert(topic.full_name(), ready_state);
                continue;
            }
            Some(Step::Report(ready_state)) => {
                let ready_state = with_waiting_changes(reconciliation.cache, &topic, ready_state);
                ready_states.insert(topic.full_name(), ready_state);
                continue;
            }
            Some(_) if steps.of.len() >= MAX_TOPICS_PER_RECONCILIATION => {
                reconciliation.requeue.sooner(Duration::ZERO);
                continue;
            }
            // The topic would stay behind if the resource were deleted before it has its finalizer.
            Some(Step::Create(_)) if !reconciliation.is_held(&topic) => continue,
            Some(Step::Create(new)) => steps.create.push(new),
            Some(Step::Change(change)) => steps.add_change(topics::name_of(&topic), change),
            Some(Step::KeepMore(change)) => {
                steps.unfit.insert(topics::name_of(&topic));
                steps.add_change(topics::name_of(&topic), change);
            }
        }
        budget::note_sent(reconciliation, &handle.cluster, &topic);
        steps.of.insert(topics::name_of(&topic), topic);
    }

    if steps.of.is_empty() {
        return Ok(steps);
    }

    reconciliation.context.ensure_leader()?;
    reconciliation.cache.pending = true;
    reconciliation.requeue.wait(PENDING_REQUEST_INTERVAL);
    Ok(steps)
}

fn with_waiting_changes(cache: &TopicsCache, topic: &KafkaTopic, state: ReadyState) -> ReadyState {
    let found = cache.snapshot.topics.get(&topics::name_of(topic));
    match found.filter(|_| state.is_refused() && topics::was_applied(topic)) {
        Some(found) => state.with_waiting_changes(&topics::waiting_fields(topic, found, &cache.applied(topic).config)),
        None => state,
    }
}

/// The next step for a topic; `None` if nothing new is known of it.
fn next_step(
    reconciliation: &mut Reconciliation<'_>,
    topic: &KafkaTopic,
    handle: &ClusterHandle,
    owners: &Owners,
    learnt: bool,
) -> Option<Step> {
    let generation = topic.metadata.generation;
    let cached = reconciliation.cache.of(topic);
    if !learnt && cached.settled.is_some() && cached.settled == generation {
        return None;
    }

    if let Some(refusal) = topics::ownership_rejection(topic, owners) {
        return Some(Step::Report(refusal));
    }

    let now = reconciliation.context.now();
    let refused = cached.refused.as_ref();
    let refused =
        refused.filter(|refused| refused.generation == generation && is_waiting(refused.retry, LONGEST_RETRY, now));
    if let Some(refused) = refused {
        return Some(Step::Report(ReadyState::refused(
            TopicReason::KafkaRefused,
            &refused.problem,
        )));
    }

    if !learnt && cached.asked {
        reconciliation.cache.pending = true;
        reconciliation.requeue.wait(PENDING_REQUEST_INTERVAL);
        return None;
    }

    let found = reconciliation.cache.snapshot.topics.get(&topics::name_of(topic));
    if found.is_some_and(|found| reconciliation.cache.deleted.contains(&found.id)) {
        let message = format!(
            "topic {} is being deleted with an earlier KafkaTopic; it's created again afterwards",
            topics::name_of(topic)
        );
        return Some(Step::Report(ReadyState::waiting(TopicReason::Deleting, &message)));
    }

    // Its settings could replace the timestamps of restored records, or delete them before they're all there.
    if let Some(restore) = found.and_then(|found| restore_in_progress(reconciliation, found)) {
        let message = format!("wait: KafkaRestore {restore} writes to the topic; spec.config is applied afterwards");
        return Some(Step::Report(ReadyState::waiting(TopicReason::Restoring, &message)));
    }

    let current = found.and_then(|found| found.config.as_ref());
    let missing_storage = topic_tiering::missing_storage(&topic.spec.config, current, &handle.cluster, &handle.state);
    let applied = reconciliation.cache.applied(topic).config;
    let step = topics::next_step(topic, &handle.cluster, found, &applied, missing_storage);
    if current.is_some() && matches!(step, Step::InPlace(_) | Step::Report(_)) {
        reconciliation.cache.of(topic).in_place = generation;
    }
    Some(step)
}

/// The name of the restore that has given the topic its temporary settings, unless that has ended or was deleted.
fn restore_in_progress(reconciliation: &Reconciliation<'_>, found: &ExistingTopic) -> Option<String> {
    if found.config.as_ref()?.get("max.message.bytes")? != UNFINISHED_MARKER {
        return None;
    }

    let key = reconciliation.key;
    let running = reconciliation
        .context
        .stores
        .restores
        .select(&key.namespace, |restore| {
            let phase = restore.status.as_ref().and_then(|status| status.phase);
            restore.spec.cluster == key.name && !restore.spec.dry_run && phase != Some(RestorePhase::Succeeded)
        });
    running.objects.first()?.metadata.name.clone()
}

/// The settings that were put back after somebody had changed them in Kafka, each with its resource and a description.
/// The difference is somebody's change only if the topic has had the present spec before.
pub(crate) fn reverts(cache: &TopicsCache, steps: &Steps) -> Vec<(Arc<KafkaTopic>, String)> {
    let of_outcome = |outcome: &Outcome| {
        let topic = steps.of.get(&outcome.name)?;
        let current = cache.snapshot.topics.get(&outcome.name)?.config.as_ref()?;
        let in_place = cache.resources.get(&topic.full_name())?.in_place;
        if !topic.is_ready() && in_place != topic.metadata.generation {
            return None;
        }

        let notes = cache.applied(topic).reverts(&outcome.edits, current);
        let with_resource = notes.into_iter().map(|note| (Arc::clone(topic), note));
        Some(with_resource.collect::<Vec<_>>())
    };
    let accepted = steps.outcomes.iter().filter(|outcome| outcome.result.is_ok());
    accepted.filter_map(of_outcome).flatten().collect()
}

/// Remembers the result of each change. Returns the states to report.
pub(crate) fn note_changes(
    reconciliation: &mut Reconciliation<'_>,
    mut steps: Steps,
    version: KafkaVersion,
) -> BTreeMap<String, ReadyState> {
    let was_asked = |topic: &&Arc<KafkaTopic>| reconciliation.cache.of(topic).asked;
    let asked = steps.of.values().filter(was_asked);
    let repeated: BTreeSet<String> = asked.map(|topic| topic.full_name()).collect();

    // A topic can have several outcomes, and its status reports the last one.
    steps.outcomes.sort_by_key(|outcome| outcome.result.is_err());
    let mut ready_states = BTreeMap::new();
    for outcome in steps.outcomes {
        let Some(topic) = steps.of.get(&outcome.name) else {
            continue;
        };

        // An accepted change is reported when Kafka shows it, and earlier only if it had to be sent again.
        let fits = !steps.unfit.contains(&outcome.name);
        let ready_state = note_outcome(reconciliation, topic, outcome, fits, version);
        if ready_state.is_refused() || repeated.contains(&topic.full_name()) {
            ready_states.insert(topic.full_name(), ready_state);
        }
    }
    ready_states
}

/// Remembers the result of one change. It only counts as applied by a resource that `fits` the topic.
fn note_outcome(
    reconciliation: &mut Reconciliation<'_>,
    topic: &KafkaTopic,
    outcome: Outcome,
    fits: bool,
    version: KafkaVersion,
) -> ReadyState {
    let Outcome { name, doing, .. } = outcome;
    let Err(error) = outcome.result else {
        let mut applied = reconciliation.cache.applied(topic);
        applied.note(topic, &outcome.edits);

        let found = reconciliation.cache.snapshot.topics.get_mut(&name);
        if let Some(config) = found.and_then(|found| found.config.as_mut()) {
            edit(config, &outcome.edits);
        }

        let now = reconciliation.context.now();
        let cached = reconciliation.cache.of(topic);
        if fits {
            cached.applied = Some(applied);
        }
        if outcome.is_new {
            cached.created = Some(now);
        }
        cached.refused = None;
        cached.asked = true;
        return ReadyState::waiting(doing, "Kafka has accepted it; waiting until brokers report it");
    };

    let what = match doing {
        TopicReason::Creating => "create topic",
        TopicReason::AddingPartitions => "add partitions to",
        _ => "configure topic",
    };
    let problem = match invalid_setting(topic, version) {
        Some(advice) if error.code == ErrorCode::INVALID_CONFIG => format!("{what} {name}: {error}; {advice}"),
        _ => format!("{what} {name}: {error}"),
    };
    let now = reconciliation.context.now();
    let generation = topic.metadata.generation;
    let cached = reconciliation.cache.of(topic);
    let count = cached
        .refused
        .as_ref()
        .filter(|refused| refused.generation == generation)
        .map_or(0, |refused| refused.count);
    let wait = backoff(FIRST_RETRY, count, LONGEST_RETRY);
    cached.refused = Some(RejectedChange {
        generation,
        problem: problem.clone(),
        count: count.saturating_add(1),
        retry: now.checked_add(wait).unwrap_or(now),
    });

    ReadyState::refused(TopicReason::KafkaRefused, &problem)
}

/// What `validate` says about the first wrong setting. Kafka's own message suggests no other name.
fn invalid_setting(topic: &KafkaTopic, version: KafkaVersion) -> Option<String> {
    topic.spec.config.iter().find_map(|(name, value)| {
        let why = broker_keys::topic_problem(name, value, version)?;
        Some(format!("spec.config[{name}]: {why}"))
    })
}

/// The topic's name, and the settings with which it's created.
fn settings(new: &NewTopic) -> (String, Vec<ConfigOp>) {
    let set = |(name, value): (&String, &String)| ConfigOp::Set {
        name: name.clone(),
        value: value.clone(),
    };
    (new.name.clone(), new.config.iter().map(set).collect())
}

/// Treats a topic that exists already as created.
fn accept_existing(error: BrokerError) -> Result<(), BrokerError> {
    if error.code == ErrorCode::TOPIC_ALREADY_EXISTS {
        Ok(())
    } else {
        Err(error)
    }
}

fn edit(config: &mut BTreeMap<String, String>, ops: &[ConfigOp]) {
    for op in ops {
        match op {
            ConfigOp::Set { name, value } => {
                config.insert(name.clone(), value.clone());
            }
            ConfigOp::Delete { name } => {
                config.remove(name);
            }
        }
    }
}
