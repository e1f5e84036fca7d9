//! Writes the statuses of users that have changed.

use super::reconciliation::Reconciliation;
use crate::controller::context::Context;
use crate::controller::events::publish_warning;
use crate::controller::queue::requeue::RECHECK_INTERVAL;
use crate::controller::status::finish_status_after;
use crate::error::ReconcileError;
use crate::k8s::{bulk, resource_status};
use kube::{Resource as _, ResourceExt};
use productionkafka_api::{ConditionType, KafkaResource, KafkaUser, TeamResource};
use productionkafka_decisions::planner::ready_state::{self, ReadyState};
use productionkafka_decisions::planner::reasons::UserReason;
use productionkafka_decisions::planner::users::applications::events;
use productionkafka_decisions::planner::users::credentials::credentials_input::rotation_overlap;
use productionkafka_decisions::planner::users::foreign_access::was_applied;
use productionkafka_decisions::planner::users::known::KnownUser;
use productionkafka_decisions::planner::users::status::{acls_pending, state_of_grants, user_status};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// A user, with the state to report.
type UserState = (Arc<KafkaUser>, ReadyState);

/// Writes the statuses that have changed, a limited number of them.
pub async fn write_statuses(
    reconciliation: &mut Reconciliation<'_>,
    mut ready_states: BTreeMap<String, ReadyState>,
    is_full: bool,
) -> Result<(), ReconcileError> {
    let work = changed_statuses(reconciliation, &mut ready_states, is_full);
    let context = reconciliation.context;
    let taken: Vec<_> = work
        .into_iter()
        .filter_map(|(user, ready_state)| {
            Some((reconciliation.cache.users.remove(&user.full_name())?, user, ready_state))
        })
        .collect();

    let tasks = taken.into_iter().map(|(mut cached, user, ready_state)| async move {
        let written = write_if_changed(context, &user, &mut cached, &ready_state, None).await;
        (user, cached, ready_state, written)
    });
    let results: Vec<_> = bulk::send(tasks.collect()).await;

    let mut problem = None;
    for (user, mut cached, ready_state, written) in results {
        cached.status.has_news = false;
        cached.status.is_settled = ready_state.is_ready() && written.is_ok() && !cached.secret.is_rotating();
        if !ready_state.is_ready() && !ready_state.is_refused() {
            reconciliation.requeue.wait(RECHECK_INTERVAL);
        }
        if cached.secret.is_rotating()
            && let Some(own) = &cached.secret.credentials
        {
            let wait = own
                .rotation
                .wait(rotation_overlap(&user), cached.access.in_place_since, context.now());
            reconciliation.requeue.sooner(wait.max(Duration::from_secs(1)));
        }

        reconciliation.cache.users.insert(user.full_name(), cached);
        problem = problem.or(written.err());
    }

    problem.map_or(Ok(()), Err)
}

/// The users whose status may have changed, with their states.
fn changed_statuses(
    reconciliation: &mut Reconciliation<'_>,
    ready_states: &mut BTreeMap<String, ReadyState>,
    is_full: bool,
) -> Vec<UserState> {
    let limit = reconciliation.chunk() * 2;
    let mut work = Vec::new();
    for user in &reconciliation.staying {
        let name = user.full_name();
        let Some(cached) = reconciliation.cache.users.get_mut(&name) else {
            continue;
        };

        let given = ready_states.remove(&name);
        // The status of a settled user is up to date. A user that wasn't processed yet is reported by the next
        // reconciliation.
        let is_current = cached.status.is_settled && !cached.status.has_news && !is_full;
        // Without Kafka, no spec is checked, so a rejected user would look ready.
        let is_processed = reconciliation.cluster.is_some() && cached.secret.inputs_hash.is_some();
        if given.is_none() && (is_current || !is_processed) {
            continue;
        }

        let in_kafka = &reconciliation.cache.acls.in_kafka;
        cached.access.is_in_kafka = cached.access.grants.iter().all(|grant| in_kafka.has(grant));

        let ready_state = given.unwrap_or_else(|| state_of_grants(&reconciliation.cache.acls, user, cached));
        // The status of a new user already reports that its ACLs aren't in Kafka yet.
        if reconciliation.requeue.again.is_zero()
            && ready_state.has_reason(UserReason::AccessRightsPending)
            && !was_ready(user)
        {
            reconciliation.requeue.wait(Duration::ZERO);
            continue;
        }

        // The changes that wait are known only after the next observation, and the status may list them already.
        if cached.access.needs_observation() && has_reported(user, &ready_state) {
            continue;
        }

        // Rejections can stay for ever, and must not use up the limit.
        let is_reported_rejection = ready_state.is_refused()
            && user.status.as_ref().is_some_and(|old| {
                cached
                    .status
                    .written_hash
                    .is_none_or(|written| written == resource_status::hash_of(old))
                    && *old == user_status(user, cached, old, &ready_state, reconciliation.context.now())
            });
        if is_reported_rejection {
            continue;
        }

        if work.len() == limit {
            reconciliation.requeue.sooner(Duration::ZERO);
            break;
        }
        work.push((Arc::clone(user), ready_state));
    }

    work
}

/// Whether the status has the reason of this state, for the present spec.
fn has_reported(user: &KafkaUser, ready_state: &ReadyState) -> bool {
    let ready = user.condition(ConditionType::Ready);
    user.observed_generation() == user.metadata.generation
        && ready.is_some_and(|ready| ready.reason == ready_state.reason())
}

fn was_ready(user: &KafkaUser) -> bool {
    user.status.as_ref().is_some_and(|status| status.secret.is_some())
}

/// Records that the operator manages the user from now on.
pub(super) async fn report_applied(
    context: &Context,
    user: &KafkaUser,
    cached: &mut KnownUser,
) -> Result<bool, ReconcileError> {
    // Between its first status and this one, the user's name can be edited. The record must not pass to another name.
    let is_editable = !was_applied(user) && user.status.as_ref().is_some_and(|status| !status.conditions.is_empty());
    let version = if is_editable { user.resource_version() } else { None };
    write_if_changed(context, user, cached, &acls_pending(), version).await
}

/// Writes the status if it has changed. Returns whether it did.
async fn write_if_changed(
    context: &Context,
    user: &KafkaUser,
    cached: &mut KnownUser,
    ready_state: &ReadyState,
    resource_version: Option<String>,
) -> Result<bool, ReconcileError> {
    let old = user.status.clone().unwrap_or_default();
    let over_limit = ready_state::of_stub(user);
    let reported = over_limit.as_ref().unwrap_or(ready_state);
    let wanted = user_status(user, cached, &old, reported, context.now());

    let hash = resource_status::hash_of(&wanted);
    if wanted == old || cached.status.written_hash == Some(hash) {
        cached.status.written_hash = Some(hash);
        return Ok(false);
    }

    let events = events::between(&old, &wanted);
    finish_status_after(context, user, None, resource_version, wanted).await?;
    cached.status.written_hash = Some(hash);

    for event in events {
        publish_warning(context, &user.object_ref(&()), event.reason, &event.note).await;
    }
    Ok(true)
}
