//! Writes the status if it has changed, and publishes an event for each condition that changed. A status that announces
//! an action is written with the resourceVersion that was read, so that two processes can't both perform the action.

use super::cache::ClusterCache;
use crate::controller::context::Context;
use crate::controller::events::publish_event;
use crate::controller::status::{Finished, finish_status_after};
use crate::error::{ErrorCategory, ReconcileError};
use crate::k8s::request::bounded;
use kube::ResourceExt;
use kube::api::Api;
use kube::runtime::events::EventType;
use productionkafka_api::{
    Condition, ConditionStatus, ConditionType, ProductionKafka, ProductionKafkaStatus, RolloutPhase,
};
use productionkafka_decisions::planner::cluster::cause::Cause;
use productionkafka_decisions::planner::cluster::certificates::expiry::EXPIRES_SOON;
use productionkafka_decisions::planner::cluster::certificates::external_ca::CA_EXPIRING;
use productionkafka_decisions::planner::cluster::status::first_start;
use productionkafka_decisions::stored;
use std::collections::BTreeSet;

/// Writes `wanted` as the status of the resource. The metrics get the same values.
pub async fn write(
    context: &Context,
    resource: &ProductionKafka,
    cache: &mut ClusterCache,
    wanted: ProductionKafkaStatus,
) -> Result<(), ReconcileError> {
    cache.status.computed = Some(wanted.clone());

    let can_wait = |old| first_start::can_wait(&wanted, old, cache.status.written_at, context.now());
    if cache.status.written.as_ref().is_some_and(can_wait) {
        return Ok(());
    }
    write_at(context, resource, cache, wanted, None).await
}

/// With a `resource_version`, the write fails if the resource has changed since.
async fn write_at(
    context: &Context,
    resource: &ProductionKafka,
    cache: &mut ClusterCache,
    wanted: ProductionKafkaStatus,
    resource_version: Option<String>,
) -> Result<(), ReconcileError> {
    let old = cache.status.written.as_ref().or(resource.status.as_ref());

    let Finished { status, is_written } = finish_status_after(context, resource, old, resource_version, wanted).await?;
    if is_written {
        publish_events(context, resource, old, &status).await;
        cache.status.written_at = context.now();
    }
    cache.status.written = Some(status);
    Ok(())
}

/// Writes what the operator is about to do, so that a process that takes over knows it. The resource is read live
/// first, and the status is only written if it hasn't changed since. Returns false if it has: then the action must not
/// be performed.
pub async fn write_intent(
    context: &Context,
    resource: &ProductionKafka,
    cache: &mut ClusterCache,
    wanted: ProductionKafkaStatus,
) -> Result<bool, ReconcileError> {
    cache.status.computed = Some(wanted.clone());

    let namespace = resource.namespace().unwrap_or_default();
    let name = resource.name_any();
    let api: Api<ProductionKafka> = Api::namespaced(context.client.clone(), &namespace);
    let live = bounded("get", "ProductionKafka", &namespace, &name, api.get(&name)).await?;

    let old = cache.status.written.as_ref().or(resource.status.as_ref());
    let rollout = |status: Option<&ProductionKafkaStatus>| status.and_then(|status| status.rollout.clone());
    let is_unchanged = live.uid() == resource.uid()
        && live.metadata.generation == resource.metadata.generation
        && live.metadata.deletion_timestamp == resource.metadata.deletion_timestamp
        && rollout(live.status.as_ref()) == rollout(old);
    if !is_unchanged {
        cache.status.written = live.status;
        return Ok(false);
    }

    context.ensure_leader()?;
    match write_at(context, resource, cache, wanted, live.metadata.resource_version).await {
        Err(error) if error.category() == ErrorCategory::Conflict => Ok(false),
        result => result.map(|()| true),
    }
}

/// Conditions that report a problem when they're true.
const WARNINGS: [ConditionType; 3] = [
    ConditionType::Stalled,
    ConditionType::DeletionHeld,
    ConditionType::PodEvicted,
];

/// The nodes of a new cluster start one after the other.
const UNMET_DURING_FIRST_START: [ConditionType; 2] = [ConditionType::QuorumHealthy, ConditionType::FullyReplicated];

/// Whether somebody has to renew or correct a certificate. The condition is still true at the first warning.
fn asks_for_a_certificate(condition: &Condition) -> bool {
    let is_due = [EXPIRES_SOON, CA_EXPIRING].contains(&condition.reason.as_str());
    condition.is(ConditionType::CertificatesValid) && (is_due || condition.status == ConditionStatus::False)
}

/// Publishes an event for each condition whose status or reason has changed. Nothing is said twice: `Reconciling` only
/// repeats `Ready`, a halt has an event of its own, and two conditions can have the same message.
async fn publish_events(
    context: &Context,
    resource: &ProductionKafka,
    old: Option<&ProductionKafkaStatus>,
    new: &ProductionKafkaStatus,
) {
    let former_loss = old.and_then(stored::data_loss::read);
    if let Some(loss) = &new.data_loss
        && former_loss.is_none_or(|former| former.entries != loss.entries)
    {
        let reason = Cause::DataLost.reason();
        publish_event(context, resource, EventType::Warning, reason, &loss.message).await;
    }

    let is_rolling = new
        .rollout
        .as_ref()
        .is_some_and(|rollout| rollout.phase == RolloutPhase::Rolling);
    let is_first_start = old.is_some_and(|old| first_start::is_first_start(old, context.now()));
    let is_news = |condition: &&Condition| {
        !condition.is(ConditionType::Reconciling) && condition.reason != Cause::RolloutHalted.reason()
    };
    let mut published = BTreeSet::new();
    for condition in new.conditions.iter().filter(is_news) {
        let before = old.and_then(|old| old.conditions.iter().find(|before| before.kind == condition.kind));
        // Each further eviction has a time of its own.
        let is_same = |before: &Condition| {
            before.status == condition.status
                && before.reason == condition.reason
                && (before.last_transition_time == condition.last_transition_time
                    || !before.is(ConditionType::PodEvicted))
        };
        if before.is_some_and(is_same) {
            continue;
        }

        let is_bad_if_true = condition.is_any(&WARNINGS);
        let is_good = is_bad_if_true == (condition.status == ConditionStatus::False);
        // A planned restart takes replicas out of sync for a while.
        let is_hibernating = condition.reason == Cause::Hibernating.reason();
        let is_expected = is_hibernating
            || (is_rolling && condition.is(ConditionType::FullyReplicated))
            || (is_first_start && condition.is_any(&UNMET_DURING_FIRST_START));
        let has_worsened = before.is_some() && !is_good && !is_expected && condition.status != ConditionStatus::Unknown;
        let is_warning = (is_bad_if_true && !is_good) || asks_for_a_certificate(condition);
        if before.is_none() && !is_warning && !condition.is(ConditionType::Ready) {
            continue;
        }

        let type_ = if has_worsened || is_warning {
            EventType::Warning
        } else {
            EventType::Normal
        };
        if published.insert((&condition.reason, &condition.message)) {
            publish_event(context, resource, type_, &condition.reason, &condition.message).await;
        }
    }
}
