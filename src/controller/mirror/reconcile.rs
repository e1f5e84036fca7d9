//! Reconciles all `KafkaMirror`s of a cluster. A failure of one doesn't affect the others.

use super::cache::{LastReport, MirrorCache, MirrorsCache};
use super::ownership::{self, Ownership};
use super::snapshot::MirrorSnapshot;
use super::write_access::{still_denied, writers};
use super::{gauges, mirror_maker, permissions, pod_settings, read_only_topics, rejected_edit, reports, status};
use crate::controller::cluster::handle::ClusterHandle;
use crate::controller::context::Context;
use crate::controller::internal_acls::{self, Grant, GrantCache};
use crate::controller::queue::requeue::Requeue;
use crate::controller::resource::Absence;
use crate::controller::workload::{self, Pods};
use crate::error::ReconcileError;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::request;
use crate::k8s::resource_cache::Completeness;
use kube::ResourceExt;
use productionkafka_api::{CREDENTIALS_OF, KafkaMirror, MirrorRole, MirrorWrites, PromotionLoss};
use productionkafka_decisions::model::names::ClusterKey;
use productionkafka_decisions::model::principals::MIRROR;
use productionkafka_decisions::model::stars;
use productionkafka_decisions::model::text::changed_fields::paths_between_specs;
use productionkafka_decisions::planner::cluster::certificates::desired::of_helper;
use productionkafka_decisions::planner::ready_state::ReadyState;
use productionkafka_decisions::planner::reasons::{CommonReason, MirrorReason};
use productionkafka_decisions::planner::topics::name_of;
use productionkafka_decisions::render::mirror::MirrorInput;
use productionkafka_decisions::render::pods::workload::WorkloadObjects;
use productionkafka_decisions::render::{ObjectKind, mirror as render, workers};
use productionkafka_kafka_client::secret::SecretData;
use productionkafka_runtime::metrics::Outcome;
use productionkafka_transfer::mirror::report::Report;
use productionkafka_transfer::mirror::roles::State;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Time between two checks of the reports, and while a role changes.
const IDLE_INTERVAL: Duration = Duration::from_secs(10);
const ROLE_CHANGE_INTERVAL: Duration = Duration::from_secs(1);

/// Runs one reconciliation. Returns `None` if the cluster has no mirrors and never had any. `cluster` is `None` while
/// no broker answers.
pub async fn reconcile(
    context: &Context,
    key: &ClusterKey,
    cluster: Option<&ClusterHandle>,
    cache: &mut MirrorsCache,
) -> Option<Result<Requeue, ReconcileError>> {
    let mirrors = ownership::of(&context.stores.mirrors_of(key));
    note_changes(&mirrors, cache);

    let may_have_deleted = match cluster {
        Some(handle) => reports::find_deleted(context, handle, cache),
        None if Absence::of(context, key) != Absence::NotFound => true,
        None => {
            cache.granted = GrantCache::default();
            cache.deleted.clear();
            false
        }
    };
    if mirrors.is_empty() && cache.deleted.is_empty() {
        return may_have_deleted.then_some(Ok(Requeue {
            outcome: Outcome::Waiting,
            again: IDLE_INTERVAL,
        }));
    }

    Some(reconcile_mirrors(context, key, cluster, &mirrors, cache).await)
}

/// Notes which mirrors are new, and which were deleted.
fn note_changes(mirrors: &[Ownership], cache: &mut MirrorsCache) {
    let names: BTreeSet<String> = mirrors.iter().map(|owner| owner.mirror.name_any()).collect();
    for (name, _) in cache.mirrors.extract_if(|name, _| !names.contains(name)) {
        cache.deleted.insert(name, LastReport::Unchecked);
    }

    for name in names {
        cache.deleted.remove(&name);
        cache.mirrors.entry(name).or_default();
    }
}

async fn reconcile_mirrors(
    context: &Context,
    key: &ClusterKey,
    cluster: Option<&ClusterHandle>,
    mirrors: &[Ownership],
    cache: &mut MirrorsCache,
) -> Result<Requeue, ReconcileError> {
    let mut requeue = Requeue::after(IDLE_INTERVAL);
    let cluster = cluster.filter(|_| !context.stores.is_hibernated(key));
    let granted = match cluster {
        Some(handle) => grant_mirror_acls(context, handle, mirrors, cache).await,
        None => Ok(()),
    };
    let without_acls = granted.as_ref().err().map(|error| {
        let why = error.chain();
        format!("the ACLs of the mirror's pod may be out of date: {why}; the operator tries again")
    });

    let mut written = Ok(());
    for owner in mirrors {
        let mirror = owner.mirror.as_ref();
        let cached = cache.mirrors.entry(mirror.name_any()).or_default();
        let group = render::group(mirror);
        let stuck = Pods::observe(context, &group).await.stuck;
        let mut seen = observe(context, key, cluster, owner, cached).await;
        seen.problems.extend(stuck);
        seen.problems.extend(owner.rejection.as_ref().map(ToString::to_string));
        seen.problems.extend(without_acls.clone());

        if seen.is_changing(mirror) {
            requeue.wait(ROLE_CHANGE_INTERVAL);
        }
        gauges::note(context, mirror, &seen);
        let is_created = cached.pod.is_applied || workload::exists(context, &group);
        written = written.and(status::write(context, owner, &seen, is_created, cached).await);
    }

    if let (Some(handle), Ok(())) = (cluster, &granted) {
        reports::retire_deleted(context, handle, cache).await;
    }

    // After an error the next attempt can be a minute later. That must not delay mirrors, and their status has the
    // problem.
    let unreported = if mirrors.is_empty() { granted } else { Ok(()) };
    written.and(unreported).map(|()| requeue)
}

/// Gives the pods of all mirrors their ACLs.
async fn grant_mirror_acls(
    context: &Context,
    handle: &ClusterHandle,
    mirrors: &[Ownership],
    cache: &mut MirrorsCache,
) -> Result<(), ReconcileError> {
    let topics = context.stores.select_topics(&handle.cluster);
    let mut managed: Vec<String> = topics.objects.iter().map(|topic| name_of(topic)).collect();
    if topics.completeness == Completeness::Unknown {
        // A `KafkaTopic` that can't be read may manage any of the topics that are protected now.
        for principal in handle.state.principals.of(MIRROR) {
            managed.extend(internal_acls::denied_names(handle.admin.as_ref(), principal).await?);
        }
    }

    let with_acls = |principal: String| Grant {
        acls: permissions::bindings(mirrors, &managed, &principal),
        principal,
    };
    let wanted = handle.state.principals.of(MIRROR).into_iter().map(with_acls).collect();
    cache.granted.keep(handle.admin.as_ref(), wanted, context.now()).await
}

/// Applies the objects of a mirror, unless something prevents that, and reads its report.
async fn observe(
    context: &Context,
    key: &ClusterKey,
    cluster: Option<&ClusterHandle>,
    owner: &Ownership,
    cached: &mut MirrorCache,
) -> MirrorSnapshot {
    if workload::must_stop(context, key)
        && let Err(error) = hibernate(context, &owner.mirror).await
    {
        return MirrorSnapshot::waiting(failed(&error));
    }

    let taken = |finding| ReadyState::invalid(MirrorReason::TopicTaken, finding);
    let rejection = owner.rejection.as_ref().map(taken);

    // A mirror without topics has no ACLs, so a pod that it still has copies nothing.
    if owner.topics.is_empty()
        && let Some(rejection) = rejection
    {
        return MirrorSnapshot::waiting(rejection);
    }

    let rejection = rejection.or_else(|| ReadyState::check_stars(&stars::of_mirror(&owner.mirror.spec)).err());
    let Some(handle) = cluster else {
        return MirrorSnapshot::waiting(rejection.unwrap_or_else(|| Absence::of(context, key).waiting(key)));
    };
    Box::pin(reconcile_mirror(context, handle, owner, rejection, cached))
        .await
        .unwrap_or_else(|error| MirrorSnapshot::waiting(failed(&error)))
}

async fn hibernate(context: &Context, mirror: &KafkaMirror) -> Result<(), ReconcileError> {
    workload::hibernate(context, &render::group(mirror)).await?;
    workload::hibernate(context, &workers::mirror_maker::group(mirror)).await
}

fn failed(error: &ReconcileError) -> ReadyState {
    ReadyState::waiting(CommonReason::Failed, &error.chain())
}

async fn reconcile_mirror(
    context: &Context,
    handle: &ClusterHandle,
    owner: &Ownership,
    rejection: Option<ReadyState>,
    cached: &mut MirrorCache,
) -> Result<MirrorSnapshot, ReconcileError> {
    let mirror = &owner.effective();
    let report = reports::read(handle, &mirror.name_any()).await?;
    let leads = report.as_ref().is_some_and(|report| report.mark.state == State::Leads);
    let hands_over = mirror.spec.role == MirrorRole::Standby && leads;
    if hands_over {
        // The pod says that this cluster is closed as soon as it knows its new role, so Kafka has to reject writes
        // first.
        let writers = writers(context, handle, mirror).await?;
        if !writers.is_empty() {
            let text = format!("wait: Kafka is about to reject writes of {}", first_few(&writers));
            let state = ReadyState::waiting(MirrorReason::Closing, &text);
            return Ok(MirrorSnapshot::waiting_for_acls(report, MirrorWrites::Closing, state));
        }
    }

    let is_idle = leads && !hands_over;
    let fallback = Mode {
        is_idle,
        waits_for_workers: false,
    };
    let as_written = Mode {
        waits_for_workers: mirror.spec.role == MirrorRole::Standby && workload::exists(context, &render::group(mirror)),
        ..fallback
    };
    let result = match rejection {
        Some(rejection) => Err(rejection),
        None => Box::pin(apply_objects(context, handle, mirror, as_written, cached)).await,
    };
    let (applied, problem) = match result {
        Ok((applied, of_workers)) if mirror.spec.role == MirrorRole::Standby => (Some(applied), of_workers),
        // A problem of the workers must not block a takeover, so only a standby reports it.
        Ok((applied, _)) => (Some(applied), None),
        Err(mut problem) => {
            let mut instead = None;
            if problem.rejects_spec() {
                instead = rejected_edit::instead_of(context, owner).await?;
            }

            // If this fails too, the first problem still says why.
            let mut has_role = false;
            if let Some(instead) = &instead {
                problem = problem.with_waiting_changes(&paths_between_specs(&instead.spec, &owner.mirror.spec));
                has_role = Box::pin(apply_objects(context, handle, instead, fallback, cached))
                    .await
                    .is_ok();
            }

            let Some(report) = &report else {
                return Ok(MirrorSnapshot::waiting(problem));
            };
            if !has_role && changes_role_alone(mirror, report) {
                let role_only = role_only(instead.as_ref().unwrap_or(mirror));
                let _also_failed = Box::pin(apply_objects(context, handle, &role_only, fallback, cached)).await;
            }
            (None, Some(problem))
        }
    };

    let mut seen = with_writes(context, handle, mirror, report, hands_over).await?;
    if let Some(problem) = problem {
        seen.state = problem;
    } else if let Some(applied) = applied
        && seen.state.has_reason(MirrorReason::PodNotRunning)
        && let Err(state) = workload::check_created(context, &applied, &mut cached.pod).await
    {
        seen.state = state;
    }
    Ok(seen)
}

/// Whether the pod has yet to get a role for which it needs nothing from the other cluster.
fn changes_role_alone(mirror: &KafkaMirror, report: &Report) -> bool {
    match (mirror.spec.role, mirror.spec.promotion.loss) {
        (MirrorRole::Standby, _) => report.open,
        (MirrorRole::Primary, PromotionLoss::Accept) => report.mark.state != State::Leads,
        (MirrorRole::Primary, PromotionLoss::Drill) => !report.open,
        (MirrorRole::Primary, PromotionLoss::Refuse) => false,
    }
}

/// The mirror without the fields that can keep its pod from being applied. A failover must not wait for a Secret that
/// was lost with the other site.
fn role_only(mirror: &KafkaMirror) -> KafkaMirror {
    let mut mirror = mirror.clone();
    mirror.spec.source.authentication.secret_name = None;
    mirror.spec.resources = None;
    mirror
}

#[derive(Clone, Copy)]
struct Mode {
    /// There's nothing to copy.
    is_idle: bool,
    /// If the workers reject the spec, the pod doesn't get it either.
    waits_for_workers: bool,
}

/// Applies the pod and its workers. Also returns the problem of the workers, if they have one.
async fn apply_objects(
    context: &Context,
    handle: &ClusterHandle,
    mirror: &KafkaMirror,
    mode: Mode,
    cached: &mut MirrorCache,
) -> Result<(WorkloadObjects, Option<ReadyState>), ReadyState> {
    let source = source_secret(context, mirror).await?;

    let group = render::group(mirror);
    let wanted = of_helper(&handle.cluster, MIRROR.common_name(), &group.name);
    let serial = workload::client_certificate(context, handle, &group, &wanted, &mut cached.pod).await?;

    let mut settings = pod_settings::of(mirror, &handle.cluster, &handle.state);
    let input = mirror_maker::Input {
        mirror,
        handle,
        source: &source,
        is_idle: mode.is_idle,
    };
    let workers = mirror_maker::apply(context, &input, cached).await;
    let workers = workers.map_err(|error| failed(&error))?;
    let of_workers = workers.as_ref().and_then(|workers| workers.problem.as_ref());
    if let Some(problem) = of_workers.filter(|problem| mode.waits_for_workers && problem.rejects_spec()) {
        return Err(problem.clone());
    }
    settings.mirror_maker = workers.as_ref().and_then(|workers| workers.settings.clone());

    let input = MirrorInput {
        mirror,
        cluster: &handle.cluster,
        state: &handle.state,
        operator_image: &context.settings.operator_image,
        settings: serde_json::to_string(&settings).unwrap_or_default(),
        certificate: &serial,
        workers: workers
            .is_some()
            .then(|| workers::mirror_maker::group(mirror).tls_secret()),
    };
    let objects = render::objects(&input);
    workload::apply(context, &objects, &mut cached.pod).await?;

    Ok((objects, workers.and_then(|workers| workers.problem)))
}

/// Adds to the report whether applications may write. `hands_over`: Kafka is known to reject their writes.
async fn with_writes(
    context: &Context,
    handle: &ClusterHandle,
    mirror: &KafkaMirror,
    report: Option<Report>,
    hands_over: bool,
) -> Result<MirrorSnapshot, ReconcileError> {
    let was_open = mirror.status.as_ref().and_then(|status| status.writes) == Some(MirrorWrites::Allowed);
    if !was_open && mirror.spec.role == MirrorRole::Primary && report.as_ref().is_some_and(|report| report.open) {
        let denied = still_denied(context, handle, mirror).await?;
        if !denied.is_empty() {
            let text = format!("wait: Kafka is about to accept writes of {}", first_few(&denied));
            let state = ReadyState::waiting(MirrorReason::Opening, &text);
            return Ok(MirrorSnapshot::waiting_for_acls(report, MirrorWrites::Opening, state));
        }
    }

    let pod = context.stores.pod(&handle.key.namespace, &render::group(mirror).pod(0));
    let mut writes = read_only_topics::writes(mirror, report.as_ref().map(|report| report.open));
    // If the ACLs can't be read, the status must still say `Closing`: that is what creates the denials.
    let is_denied = async || {
        writers(context, handle, mirror)
            .await
            .is_ok_and(|writers_left| writers_left.is_empty())
    };
    if writes == MirrorWrites::Closing && (hands_over || is_denied().await) {
        writes = MirrorWrites::Denied;
    }

    Ok(MirrorSnapshot {
        writes: Some(writes),
        ..MirrorSnapshot::of(mirror, report, pod.as_ref(), context.now())
    })
}

/// The credentials for the other cluster. The Secret of somebody else must not be sent to a server that the mirror
/// names.
async fn source_secret(context: &Context, mirror: &KafkaMirror) -> Result<SecretData, ReadyState> {
    let namespace = mirror.namespace().unwrap_or_default();
    let name = mirror.name_any();
    let Some(secret) = &mirror.spec.source.authentication.secret_name else {
        return Ok(SecretData(BTreeMap::new()));
    };

    let field = "spec.source.authentication.secretName";
    let found = request::get(context, &ObjectKey::new(ObjectKind::Secret, &namespace, secret)).await;
    let Some(found) = found.map_err(|error| failed(&error))? else {
        let message =
            format!("{field}: there's no Secret {secret}: create it with the credentials for the source cluster");
        return Err(ReadyState::waiting(CommonReason::SecretMissing, &message));
    };

    let allowed = found.annotations().get(CREDENTIALS_OF);
    let is_allowed = allowed.is_some_and(|names| names.split(',').any(|listed| listed.trim() == name));
    if !is_allowed {
        let message = format!(
            "{field}: Secret {secret} doesn't allow this mirror to use it: run `kubectl -n {namespace} annotate secret \
             {secret} {CREDENTIALS_OF}={name}`"
        );
        return Err(ReadyState::refused(MirrorReason::SecretNotAllowed, &message));
    }

    Ok(SecretData::decoded(&found.data))
}

/// The first few principals, for a message.
fn first_few(principals: &BTreeSet<String>) -> String {
    let first: Vec<&str> = principals.iter().map(String::as_str).take(5).collect();
    first.join(", ")
}
