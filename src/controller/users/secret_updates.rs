//! Checks the Secrets of the users that are due, and writes a limited number of Secrets.

use super::credentials::{self, ClusterUser};
use super::reconciliation::{CHUNK, Reconciliation, cluster_facts};
use super::status;
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::queue::requeue::{LONGEST_RETRY, RECHECK_INTERVAL};
use crate::error::ReconcileError;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::bulk;
use crate::k8s::request::bounded;
use kube::ResourceExt;
use kube::api::Api;
use productionkafka_api::{KafkaUser, TeamResource, UserAuthenticationType};
use productionkafka_decisions::model::names;
use productionkafka_decisions::planner::cluster::snapshot::users::SecretsReport;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::UserReason;
use productionkafka_decisions::planner::users::credentials::credentials_input::ObservedUser;
use productionkafka_decisions::planner::users::credentials::due_secrets::{
    DueInput, due_secrets, first_outdated_secret, in_place_since,
};
use productionkafka_decisions::planner::users::credentials::{CredentialsAction, DesiredSecret};
use productionkafka_decisions::planner::users::foreign_access::Others;
use productionkafka_decisions::planner::users::known::PartialSpec;
use productionkafka_decisions::planner::users::known::{KnownSecret, KnownUser};
use productionkafka_decisions::planner::users::ownership;
use productionkafka_decisions::planner::users::principals::name_of;
use productionkafka_decisions::planner::users::snapshot::UsersSnapshot;
use productionkafka_decisions::planner::users::succession;
use productionkafka_decisions::render::{self, ObjectKind};
use productionkafka_kafka_client::ScramCredential;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Keys of users get this part of the time for keys of nodes: 3 s. Deleted users keep their access meanwhile.
const KEY_TIME_DIVISOR: u32 = 15;

/// A user whose Secret was checked.
struct SecretCheck {
    user: Arc<KafkaUser>,
    cached: KnownUser,
    result: Result<Option<ReadyState>, ReconcileError>,
}

/// Updates the users' Secrets, a limited number of them. Returns the states of users that can't go on.
pub async fn prepare(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
    refused: &HashMap<String, ReadyState>,
    is_full: bool,
) -> Result<BTreeMap<String, ReadyState>, ReconcileError> {
    let due = due_users(reconciliation, handle, is_full);
    let checks = carry_out(reconciliation, handle, due).await;

    let mut ready_states: BTreeMap<String, ReadyState> = refused.clone().into_iter().collect();
    for check in checks {
        note_secret(reconciliation, handle, check, &mut ready_states)?;
    }

    for user in &reconciliation.staying {
        let name = user.full_name();
        let Some(cached) = reconciliation.cache.users.get_mut(&name) else {
            continue;
        };
        // A user that isn't managed yet reports what keeps it from that instead.
        if let Some(partial) = &cached.access.partial
            && cached.ownership.others.is_some()
        {
            ready_states.insert(name.clone(), partial.state.clone());
        }

        let is_of_spec = |state: &&ReadyState| {
            state.has_reason(UserReason::NoListener) || state.has_reason(UserReason::PasswordUnusable)
        };
        if let Some(state) = ready_states.get(&name).filter(is_of_spec).cloned() {
            cached.access.partial.get_or_insert(PartialSpec { state, acls: None });
        }

        cached.succession.rejection = ready_states.get(&name).and_then(succession::lasting_obstacle);
        if cached.succession.rejection.is_some() || cached.access.partial.is_some() {
            cached.status.is_settled = false;
        }
    }

    reconciliation.cache.report.secrets = secrets_report(reconciliation, handle);
    Ok(ready_states)
}

/// Reads the Secrets of new users, once for each resource whose user exists in Kafka, or may exist. A Secret from a
/// backup names an owner that doesn't exist any more, so Kubernetes deletes it within seconds. It's therefore read
/// before anything else, even while the cluster can't be reached.
pub async fn rescue(reconciliation: &mut Reconciliation<'_>) {
    let context = reconciliation.context;
    let snapshot = reconciliation.cache.snapshot.as_ref();
    let may_exist = |user: &KafkaUser| snapshot.is_none_or(|snapshot| snapshot.scram.contains_key(&name_of(user)));
    let new = reconciliation.staying.iter().filter(|user| {
        let cached = reconciliation.cache.users.get(&user.full_name());
        let is_new = cached.is_some_and(|cached| {
            cached.ownership.others.is_none() && cached.secret.credentials.is_none() && !cached.secret.was_rescued
        });
        is_new && user.spec.authentication.kind != UserAuthenticationType::External && may_exist(user)
    });
    let new: Vec<Arc<KafkaUser>> = new.take(CHUNK).cloned().collect();

    let reads = new.into_iter().map(|user| async move {
        let own = credentials::stored(context, &user).await;
        (user.full_name(), own)
    });
    let read: Vec<_> = bulk::send(reads.collect()).await;

    for (name, own) in read {
        if let (Some(cached), Ok(stored)) = (reconciliation.cache.users.get_mut(&name), own) {
            cached.secret.credentials = stored.flatten();
            cached.secret.was_rescued = true;
        }
    }
}

/// Reads in parallel, decides one after the other, and writes in parallel.
async fn carry_out(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
    due: Vec<Arc<KafkaUser>>,
) -> Vec<SecretCheck> {
    let context = reconciliation.context;
    let prunes = reconciliation.prunes(handle);
    let predecessors = ownership::predecessors_by_name(reconciliation.users());
    let taken: Vec<_> = due
        .into_iter()
        .filter_map(|user| {
            let snapshot = reconciliation.cache.snapshot.as_ref();
            let before = ownership::access_before(reconciliation.users(), &user, snapshot, &predecessors, prunes);
            let credentials = scram_credentials(snapshot, &user);
            let cached = reconciliation.cache.users.remove(&user.full_name())?;
            let seen = ObservedUser {
                in_place_since: cached.access.in_place_since,
                before,
                credentials,
            };
            Some((user, cached, seen))
        })
        .collect();

    let reads = taken.into_iter().map(|(user, mut cached, seen)| async move {
        let gathered = credentials::gather(context, &user, &mut cached.secret).await;
        (user, cached, seen, gathered)
    });
    let read: Vec<_> = bulk::send(reads.collect()).await;

    let mut decided = Vec::new();
    let began = Instant::now();
    for (user, cached, seen, gathered) in read {
        if !decided.is_empty() && began.elapsed() >= context.environment.keys_for / KEY_TIME_DIVISOR {
            // Keys take long: those of this user are generated by the next reconciliation.
            reconciliation.cache.users.insert(user.full_name(), cached);
            reconciliation.requeue.sooner(Duration::ZERO);
            continue;
        }

        let action = match gathered {
            Ok(existing) => {
                let owner = ClusterUser { handle, user: &user };
                let deleted_generation = cached.succession.deleted_generation;
                credentials::next_action(context, owner, &existing, &seen, deleted_generation).await
            }
            Err(error) => Err(error),
        };
        decided.push((user, cached, seen.before, action));
    }

    let writes = decided
        .into_iter()
        .map(|(user, mut cached, before, action)| async move {
            let owner = ClusterUser { handle, user: &user };
            let result = match action {
                Ok(action) => write_secret_and_ownership(context, owner, &mut cached, before, action).await,
                Err(error) => Err(error),
            };
            SecretCheck { user, cached, result }
        });
    bulk::send(writes.collect()).await
}

/// Users whose Secret has to be checked.
fn due_users(reconciliation: &mut Reconciliation<'_>, handle: &ClusterHandle, is_full: bool) -> Vec<Arc<KafkaUser>> {
    note_rotations(reconciliation);

    let context = reconciliation.context;
    let snapshot = reconciliation.cache.snapshot.as_ref();
    let input = DueInput {
        users: reconciliation.users(),
        facts: cluster_facts(handle),
        snapshot,
        is_full,
        has_deletion_markers: &|user, secret| has_deletion_markers(context, user, secret),
        longest_retry: LONGEST_RETRY,
        now: context.now(),
    };
    let due = due_secrets(&input, reconciliation.chunk());

    if due.has_more {
        reconciliation.requeue.sooner(Duration::ZERO);
    }
    if due.has_unobserved {
        let pause = snapshot.map_or(RECHECK_INTERVAL, UsersSnapshot::pause);
        reconciliation.requeue.wait(pause);
    }
    due.users
}

/// Notes for each rotation since when Kafka has everything that its current phase needs.
fn note_rotations(reconciliation: &mut Reconciliation<'_>) {
    let now = reconciliation.context.now();
    let cache = &mut *reconciliation.cache;
    for user in &reconciliation.staying {
        if let Some(cached) = cache.users.get_mut(&user.full_name())
            && cached.secret.is_rotating()
        {
            cached.access.in_place_since = in_place_since(user, cached, cache.snapshot.as_ref(), &cache.acls, now);
        }
    }
}

/// The user's credentials in Kafka.
fn scram_credentials(snapshot: Option<&UsersSnapshot>, user: &KafkaUser) -> Vec<ScramCredential> {
    snapshot
        .and_then(|snapshot| snapshot.scram.get(&name_of(user)))
        .cloned()
        .unwrap_or_default()
}

/// While a listener changes: whether every Secret has the address that users get now.
fn secrets_report(reconciliation: &Reconciliation<'_>, handle: &ClusterHandle) -> Option<SecretsReport> {
    let records = &handle.state.observed.listeners;
    if !records.is_changing() {
        return None;
    }

    Some(SecretsReport {
        addresses: render::client_addresses(&handle.cluster, records, &handle.addresses),
        outdated: first_outdated_secret(reconciliation.users(), &cluster_facts(handle)),
    })
}

/// Remembers the result for one user, and adds the state to report to `ready_states`.
fn note_secret(
    reconciliation: &mut Reconciliation<'_>,
    handle: &ClusterHandle,
    SecretCheck {
        user,
        mut cached,
        result,
    }: SecretCheck,
    ready_states: &mut BTreeMap<String, ReadyState>,
) -> Result<(), ReconcileError> {
    let name = user.full_name();
    match result {
        Ok(problem) => {
            cached.retries.failures = 0;
            cached.retries.next_at = None;
            if let Some(ready_state) = problem {
                cached.secret.inputs_hash = None;
                ready_states.insert(name.clone(), ready_state);
            } else {
                cached.secret.inputs_hash = Some(cluster_facts(handle).secret_inputs_hash(&user));
            }
        }
        Err(ReconcileError::NotLeading) => return Err(ReconcileError::NotLeading),
        Err(error) => {
            let text = error.chain();
            tracing::warn!(user = name, error = text, "can't store the credentials of a user");
            cached
                .retries
                .note_failure(error.first_retry(), LONGEST_RETRY, reconciliation.context.now());
            cached.secret.inputs_hash = None;
            ready_states.insert(name.clone(), ReadyState::waiting(UserReason::CredentialsFailed, &text));
        }
    }

    cached.retries.stuck_at = cached
        .secret
        .inputs_hash
        .is_none()
        .then(|| reconciliation.context.now());
    cached.status.is_settled = false;
    reconciliation.cache.users.insert(name, cached);
    Ok(())
}

/// Whether the ConfigMaps exist that Kubernetes deletes together with the user's Secret and with its copy.
fn has_deletion_markers(context: &Context, user: &KafkaUser, known: &KnownSecret) -> bool {
    let has_marker = |secret: &String| {
        let name = render::deletion_marker_name(secret);
        let key = ObjectKey::new(ObjectKind::ConfigMap, &user.namespace().unwrap_or_default(), &name);
        context.objects.has_child(&key)
    };

    has_marker(&names::credentials(&user.name_any()))
        && (known.pending_alias.is_some() || user.spec.secret_alias.iter().all(has_marker))
}

/// Writes the Secret. If the operator doesn't manage the user yet, the status then records that it does, and which ACLs
/// and quotas don't belong to the resource. Only after that anything of the user is changed in Kafka. Returns the
/// state of a user that can't go on.
async fn write_secret_and_ownership(
    context: &Context,
    ClusterUser { handle, user }: ClusterUser<'_>,
    cached: &mut KnownUser,
    before: Option<Others>,
    action: CredentialsAction,
) -> Result<Option<ReadyState>, ReconcileError> {
    match action {
        CredentialsAction::Report(ready_state) => return Ok(Some(ready_state)),
        CredentialsAction::NoSecret => {}
        CredentialsAction::Write(secret) => {
            let DesiredSecret { next, texts } = *secret;
            if let Some(phase) = next.entered_phase {
                tracing::info!(user = user.name_any(), %phase, "continuing to rotate credentials");
            }

            // Remembered even if the write fails, because the Secret may have them all the same.
            cached.secret.credentials = Some(next.credentials);
            credentials::keep(context, handle, user, &mut cached.secret, &texts).await?;
        }
    }

    let Some(before) = before else { return Ok(None) };
    // What Kafka has may already belong to the resource: the watch may not have delivered the status that says so.
    let recorded = if before.is_empty() {
        None
    } else {
        live_others(context, user).await?
    };

    cached.ownership.others = Some(recorded.unwrap_or(before));
    let written = status::report_applied(context, user, cached).await;
    if written.is_err() {
        cached.ownership.others = None;
    }
    written.map(|_| None)
}

/// What doesn't belong to the resource, according to its status in the API server instead of the cache.
async fn live_others(context: &Context, user: &KafkaUser) -> Result<Option<Others>, ReconcileError> {
    let namespace = user.namespace().unwrap_or_default();
    let name = user.name_any();
    let api: Api<KafkaUser> = Api::namespaced(context.client.clone(), &namespace);
    let live = bounded("get", "KafkaUser", &namespace, &name, api.get_opt(&name)).await?;

    // A resource with another uid has only the same name, and its status isn't about this user.
    let live = live.filter(|live| live.uid() == user.uid());
    Ok(live.as_ref().and_then(Others::recorded))
}
