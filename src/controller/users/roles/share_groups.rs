//! Gives the groups of consumers the settings that a share group needs. Each group is read once after a start of the
//! operator, so an idle cluster causes no request. A failure holds back nothing else of a user.

use super::reconciliation::{Reconciliation, cluster_facts};
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::queue::requeue::RECHECK_INTERVAL;
use productionkafka_decisions::planner::users::share_groups::{SETTINGS, edits, named_groups};
use productionkafka_kafka_client::{ConfigChange, ConfigQuery, ConfigResource, KafkaAdmin, KafkaError};
use std::collections::BTreeSet;
use std::time::Duration;

/// Groups that one reconciliation reads at most. The rest follows at once in the next one.
const MAX_GROUPS: usize = 1_000;

pub(super) async fn configure(reconciliation: &mut Reconciliation<'_>, handle: &ClusterHandle) {
    let named = named_groups(reconciliation.users(), &cluster_facts(handle));
    let (configured, due): (BTreeSet<String>, BTreeSet<String>) = named
        .into_iter()
        .map(str::to_owned)
        .partition(|group| reconciliation.cache.configured_groups.contains(group));
    reconciliation.cache.configured_groups = configured;
    if due.is_empty() {
        return;
    }

    let has_more = due.len() > MAX_GROUPS;
    let batch: Vec<String> = due.into_iter().take(MAX_GROUPS).collect();
    match set_missing(handle.admin.as_ref(), &batch).await {
        Ok(Attempt::Done) => {
            reconciliation.cache.configured_groups.extend(batch);
            if has_more {
                reconciliation.requeue.sooner(Duration::ZERO);
            }
        }
        Ok(Attempt::Postponed) => reconciliation.requeue.wait(RECHECK_INTERVAL),
        Err(error) => {
            tracing::warn!(%error, "can't give groups their settings for share consumers; trying again");
            reconciliation.requeue.wait(RECHECK_INTERVAL);
        }
    }
}

enum Attempt {
    Done,
    /// Kafka has rejected a group for a reason that passes.
    Postponed,
}

/// A group that Kafka rejects for good is only logged.
async fn set_missing(admin: &dyn KafkaAdmin, groups: &[String]) -> Result<Attempt, KafkaError> {
    let query = ConfigQuery {
        keys: Some(SETTINGS.iter().map(|(key, _)| (*key).to_owned()).collect()),
        synonyms: false,
    };
    let resources: Vec<ConfigResource> = groups.iter().cloned().map(ConfigResource::Group).collect();

    let mut changes = Vec::new();
    let mut errors = Vec::new();
    for (resource, described) in admin.query_configs(resources, query).await? {
        match described.map(|entries| edits(&entries)) {
            Ok(ops) if ops.is_empty() => {}
            Ok(ops) => changes.push(ConfigChange { resource, ops }),
            Err(error) => errors.push((resource, error)),
        }
    }
    if !changes.is_empty() {
        for (resource, outcome) in admin.incremental_alter_configs(changes, false).await? {
            errors.extend(outcome.err().map(|error| (resource, error)));
        }
    }

    for (resource, error) in &errors {
        tracing::warn!(%resource, %error, "Kafka rejects the settings for share consumers");
    }
    let may_pass = errors.iter().any(|(_, error)| error.code.is_retriable());
    Ok(if may_pass { Attempt::Postponed } else { Attempt::Done })
}
