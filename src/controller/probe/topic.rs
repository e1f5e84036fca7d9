//! Reads the leaders of the probe's topic, and applies `planner::topics::probe_topic`.

use super::state::{Shared, State};
use crate::controller::internal_acls;
use crate::error::ReconcileError;
use productionkafka_decisions::planner::topics::probe_topic::{ProbeTopic, TopicChange, config_change, denial};
use productionkafka_kafka_client::probe::client::ProbeClient;
use productionkafka_kafka_client::topics::internal_topics::PROBE_TOPIC;
use productionkafka_kafka_client::{
    ConfigChange, ConfigResource, ErrorCode, KafkaAdmin, KafkaError, NewPartitions, Outcomes, PartitionState, Target,
};
use std::sync::Arc;
use std::time::Duration;

const INTERVAL: Duration = Duration::from_secs(10);
const SHORTEST_INTERVAL: Duration = Duration::from_millis(200);
/// How long brokers get to learn of a change.
const PROPAGATION_TIME: Duration = Duration::from_secs(2);
/// After this time, a rejected change is reported, and a partition without a leader is taken as lost.
const LASTING: Duration = Duration::from_mins(1);
/// The denial and the settings are put back after this time if somebody has changed them.
const REPAIR_INTERVAL: Duration = Duration::from_mins(1);
const TOPIC_DELETION_DISABLED: ErrorCode = ErrorCode(73);

/// If the probe is off, this ends once the topic is gone.
pub async fn run(shared: Arc<Shared>, is_on: bool) {
    let mut keeper = Keeper {
        shared: &shared,
        is_on,
        may_delete: true,
        leaderless_since: None,
        rejected_since: None,
        denied_at: None,
        configured_at: None,
    };

    loop {
        let access = shared.access();
        let partitions = access.client.partitions(source(&shared)).await;
        shared.state().results.at = Some(shared.now().at);

        match partitions {
            Ok(partitions) if partitions.is_empty() && !is_on => return,
            Ok(partitions) => {
                if keeper.keep(&access.client, partitions).await {
                    shared.refresh.notify_one();
                }
            }
            Err(error) => tracing::debug!(error = error.explain(), "can't read the probe's topic"),
        }

        tokio::time::sleep(SHORTEST_INTERVAL).await;
        let _ = tokio::time::timeout(INTERVAL, shared.refresh.notified()).await;
    }
}

/// A broker that is cut off from the controllers keeps naming former leaders. One whose writes work is a better source.
fn source(shared: &Shared) -> Target {
    let working = shared.state().working.first().copied();
    working.map_or(Target::Brokers, Target::Node)
}

/// A new process is checked before it leads anything else, so that a restart can halt in time.
fn wanted_topic(state: &State) -> ProbeTopic {
    let has_led = |id: &i32| {
        let checks = state.results.brokers.get(id);
        checks.is_some_and(|checks| checks.write.has_worked)
    };

    let mut topic = state.targets.topic.clone();
    topic.displaced_brokers.retain(has_led);
    topic
}

struct Keeper<'a> {
    shared: &'a Shared,
    is_on: bool,
    /// With `delete.topic.enable=false` the topic stays, so it must still follow the brokers.
    may_delete: bool,
    /// Since when a partition has had no leader although all brokers are ready.
    leaderless_since: Option<Duration>,
    rejected_since: Option<Duration>,
    /// When Kafka was last known to deny the topic to applications.
    denied_at: Option<Duration>,
    /// When the topic was last known to have the right settings.
    configured_at: Option<Duration>,
}

impl Keeper<'_> {
    /// Returns whether the topic was changed.
    async fn keep(&mut self, client: &ProbeClient, partitions: Vec<PartitionState>) -> bool {
        let mut change = self.next_change(&partitions);
        let exists = !partitions.is_empty();
        self.shared.state().partitions = partitions;
        if self.shared.state().targets.only_measures {
            return false;
        }
        if change.is_none() && exists {
            change = self.config_change(client).await;
        }

        // An application must not see the topic at any time.
        if let Err(error) = self.keep_denial(client).await {
            tracing::debug!(error = error.chain(), "can't deny the probe's topic to applications");
            if matches!(change, Some(TopicChange::Create(_))) {
                self.report(Some(format!("topic {PROBE_TOPIC} isn't created: {}", error.chain())));
                return false;
            }
        }

        let Some(change) = change else {
            self.report(None);
            return false;
        };
        let is_election = matches!(change, TopicChange::Elect(_));
        let result = apply(client, change).await;

        match &result {
            Err(error) if error.code() == Some(TOPIC_DELETION_DISABLED) => self.may_delete = false,
            // Of a cluster that doesn't answer, the status says more than this could.
            Err(KafkaError::Broker { error, .. }) if !is_election && !error.code.is_transient() => {
                self.report(Some(format!("Kafka rejects a change to topic {PROBE_TOPIC}: {error}")));
            }
            Err(error) => tracing::debug!(error = error.explain(), "can't change the probe's topic"),
            Ok(()) => {}
        }

        // The writes follow an election at once.
        if !is_election {
            tokio::time::sleep(PROPAGATION_TIME).await;
        }
        result.is_ok()
    }

    async fn keep_denial(&mut self, client: &ProbeClient) -> Result<(), ReconcileError> {
        let now = self.shared.now().elapsed;
        if !self.is_on || self.denied_at.is_some_and(|at| now < at + REPAIR_INTERVAL) {
            return Ok(());
        }

        internal_acls::ensure(&client.admin, denial()).await?;
        self.denied_at = Some(now);
        Ok(())
    }

    async fn config_change(&mut self, client: &ProbeClient) -> Option<TopicChange> {
        let now = self.shared.now().elapsed;
        if !self.is_on || self.configured_at.is_some_and(|at| now < at + REPAIR_INTERVAL) {
            return None;
        }

        let change = match client.own_settings().await {
            Ok(own) => config_change(&own),
            Err(error) => {
                tracing::debug!(error = error.explain(), "can't read the settings of the probe's topic");
                None
            }
        };
        self.configured_at = change.is_none().then_some(now);
        change
    }

    fn next_change(&mut self, partitions: &[PartitionState]) -> Option<TopicChange> {
        let now = self.shared.now().elapsed;
        let topic = wanted_topic(&self.shared.state());

        let is_leaderless = topic.are_all_ready() && partitions.iter().any(|partition| partition.leader.is_none());
        self.leaderless_since = is_leaderless.then(|| self.leaderless_since.unwrap_or(now));
        // Its records are worthless, and an unclean election would be counted as a loss.
        let is_lost = self.leaderless_since.is_some_and(|since| now >= since + LASTING);

        match partitions.first() {
            Some(first) if self.may_delete && (is_lost || !self.is_on) => Some(TopicChange::Delete(first.topic_id)),
            _ => topic.next_change(partitions),
        }
    }

    fn report(&mut self, rejection: Option<String>) {
        let now = self.shared.now().elapsed;
        self.rejected_since = rejection.is_some().then(|| self.rejected_since.unwrap_or(now));

        let has_lasted = self.rejected_since.is_some_and(|since| now >= since + LASTING);
        self.shared.state().results.problem = rejection.filter(|_| has_lasted);
    }
}

async fn apply(client: &ProbeClient, change: TopicChange) -> Result<(), KafkaError> {
    let admin = &client.admin;
    match change {
        TopicChange::Create(replicas) => first_error("CreateTopics", client.create_topic(replicas).await?),
        TopicChange::Grow(count) => {
            let grown = NewPartitions {
                topic: PROBE_TOPIC.to_owned(),
                count: i32::try_from(count).unwrap_or_default(),
            };
            first_error("CreatePartitions", admin.create_partitions(vec![grown], false).await?)
        }
        TopicChange::Move(targets) => {
            let outcomes = admin.alter_partition_reassignments(targets, true).await?;
            first_error("AlterPartitionReassignments", outcomes)
        }
        TopicChange::Elect(partitions) => {
            first_error("ElectLeaders", admin.elect_preferred_leaders(Some(partitions)).await?)
        }
        TopicChange::Configure(ops) => {
            let resource = ConfigResource::Topic(PROBE_TOPIC.to_owned());
            let outcomes = admin.incremental_alter_configs(vec![ConfigChange { resource, ops }], false);
            first_error("IncrementalAlterConfigs", outcomes.await?)
        }
        TopicChange::Delete(id) => first_error("DeleteTopics", admin.delete_topics(vec![id]).await?),
    }
}

fn first_error<K>(api: &'static str, outcomes: Outcomes<K>) -> Result<(), KafkaError> {
    let result: Result<(), _> = outcomes.into_values().collect();
    result.map_err(|error| KafkaError::of_topic(api, PROBE_TOPIC, error))
}
