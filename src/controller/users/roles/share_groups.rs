//! Gives the groups of consumers the settings that a share group needs: a named one before its user gets ACLs, and one behind
//! a prefix as soon as Kafka lists it. Each group is read once after a start of the operator. A failure holds back nothing
//! else of a user.

use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::events::publish_warning;
use crate::controller::queue::requeue::RECHECK_INTERVAL;
use crate::controller::resource::is_older;
use crate::controller::users::cache::ShareGroupsCache;
use crate::controller::users::reconciliation::{Reconciliation, cluster_facts};
use kube::Resource as _;
use productionkafka_decisions::planner::users::roles::listings::share_group_interval;
use productionkafka_decisions::planner::users::roles::share_groups::{
    JoinableGroups, SETTINGS, START, edits, late_start_warning,
};
use productionkafka_kafka_client::{ConfigChange, ConfigQuery, ConfigResource, KafkaAdmin, KafkaError};
use std::collections::BTreeSet;
use std::time::Duration;

/// Groups that one reconciliation reads at most. The rest follows at once in the next one.
const MAX_GROUPS: usize = 1_000;
/// The same for those that may have run already, each of which takes several requests.
const MAX_LISTED_GROUPS: usize = 10;

pub async fn configure(reconciliation: &mut Reconciliation<'_>, handle: &ClusterHandle) {
    let joinable = JoinableGroups::of(reconciliation.users(), &cluster_facts(handle));
    list(reconciliation, handle, &joinable).await;

    let ShareGroupsCache { configured, listed, .. } = &mut reconciliation.cache.share_groups;
    configured.retain(|group| joinable.named.contains(group) || listed.contains(group));
    let of_prefixes = listed.difference(configured).take(MAX_LISTED_GROUPS);
    let named = joinable.named.difference(configured).take(MAX_GROUPS);
    let batch: BTreeSet<String> = of_prefixes.chain(named).cloned().collect();
    if batch.is_empty() {
        return;
    }

    let attempt = match set_missing(handle.admin.as_ref(), &batch).await {
        Ok(attempt) => attempt,
        Err(error) => {
            tracing::warn!(%error, "can't give groups their settings for share consumers; trying again");
            reconciliation.requeue.wait(RECHECK_INTERVAL);
            return;
        }
    };
    for group in attempt.with_new_start.intersection(listed) {
        report_late_start(reconciliation.context, handle, &joinable, group).await;
    }

    if attempt.is_postponed {
        reconciliation.requeue.wait(RECHECK_INTERVAL);
        return;
    }
    configured.extend(batch);
    if !listed.is_subset(configured) || !joinable.named.is_subset(configured) {
        reconciliation.requeue.sooner(Duration::ZERO);
    }
}

async fn list(reconciliation: &mut Reconciliation<'_>, handle: &ClusterHandle, joinable: &JoinableGroups) {
    let known = &mut reconciliation.cache.share_groups;
    if !joinable.has_prefixes() {
        known.listed.clear();
        return;
    }

    let interval = share_group_interval(reconciliation.staying.len());
    reconciliation.requeue.sooner(interval);
    let now = reconciliation.context.now();
    if is_older(known.listed_at, interval, now) {
        known.listed = handle.admin.share_groups(handle.kafka.all_serving().collect()).await;
        known.listed.retain(|group| joinable.is_behind_prefix(group));
        known.listed_at = Some(now);
    }
}

/// Its position is read after the change, so that no partition can have begun at the end unseen.
async fn report_late_start(context: &Context, handle: &ClusterHandle, joinable: &JoinableGroups, group: &str) {
    let passed = handle.admin.passed_offsets(group.to_owned()).await;
    let Some(note) = late_start_warning(group, passed.as_ref().ok()) else {
        return;
    };
    tracing::warn!(note, "a share group has started without its settings");

    let of_user = joinable.user_of(group).map(|user| user.object_ref(&()));
    let cluster = context.stores.clusters.get(&handle.key.namespace, &handle.key.name);
    if let Some(object) = of_user.or_else(|| cluster.map(|cluster| cluster.object_ref(&()))) {
        publish_warning(context, &object, "ShareGroupSkippedRecords", &note).await;
    }
}

struct Attempt {
    /// The groups that have begun at the end of a partition until now.
    with_new_start: BTreeSet<String>,
    /// Kafka has rejected a group for a reason that passes.
    is_postponed: bool,
}

/// A group that Kafka rejects for good is only logged.
async fn set_missing(admin: &dyn KafkaAdmin, groups: &BTreeSet<String>) -> Result<Attempt, KafkaError> {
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

    let mut with_new_start = BTreeSet::new();
    for change in &changes {
        if let ConfigResource::Group(group) = &change.resource
            && change.ops.iter().any(|op| op.name() == START)
        {
            with_new_start.insert(group.clone());
        }
    }
    if !changes.is_empty() {
        for (resource, outcome) in admin.incremental_alter_configs(changes, false).await? {
            errors.extend(outcome.err().map(|error| (resource, error)));
        }
    }

    for (resource, error) in &errors {
        tracing::warn!(%resource, %error, "Kafka rejects the settings for share consumers");
        if let ConfigResource::Group(group) = resource {
            with_new_start.remove(group);
        }
    }
    Ok(Attempt {
        with_new_start,
        is_postponed: errors.iter().any(|(_, error)| error.code.is_retriable()),
    })
}
