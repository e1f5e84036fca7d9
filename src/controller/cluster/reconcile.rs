//! One reconciliation of a `ProductionKafka`: validate, render, apply, then the steps with Kafka. It never sleeps. If
//! it has to wait, it writes why to the status and returns when to run again.

use super::accepted_spec::AcceptedSpec;
use super::cache::ClusterCache;
use super::certificates::{self, CertificateCache};
use super::effective_spec::SpecReview;
use super::execute::executor::Executor;
use super::observe::{EarlierSteps, Start, render_input};
use super::problems::{Problems, notice_of};
use super::render_cache::RenderedCluster;
use super::state::{self, StateCache};
use super::{
    deletion_protection, format_permissions, listeners, observe, pod_templates, prune, reconcile_kafka, status_writer,
};
use crate::controller::context::Context;
use crate::controller::queue::requeue::Requeue;
use crate::error::ReconcileError;
use crate::k8s::apply::applied_cache::ObjectKey;
use crate::k8s::apply::{self, HashedObject};
use kube::ResourceExt;
use productionkafka_api::ProductionKafka;
use productionkafka_decisions::model::names::{self, ClusterKey};
use productionkafka_decisions::model::time::age::is_recent;
use productionkafka_decisions::model::{Cluster, ClusterState, ObservedListeners, Zones, validate};
use productionkafka_decisions::planner::cluster::action::IDLE_INTERVAL;
use productionkafka_decisions::planner::cluster::cause::{Cause, Notice};
use productionkafka_decisions::planner::cluster::certificates::annotations::RotationRequests;
use productionkafka_decisions::planner::cluster::input::BaseInput;
use productionkafka_decisions::planner::cluster::rolling_update::carried_revisions::cluster_before_edit;
use productionkafka_decisions::planner::cluster::rolling_update::pod_templates::postponed;
use productionkafka_decisions::planner::cluster::snapshot::objects::KubernetesView;
use productionkafka_decisions::planner::cluster::snapshot::pod::KafkaPod;
use productionkafka_decisions::planner::cluster::snapshot::users::UsersReport;
use productionkafka_decisions::planner::cluster::spec;
use productionkafka_decisions::planner::cluster::spec::EffectiveSpec;
use productionkafka_decisions::planner::cluster::spec::deletion_protection::{is_deletion_blocked, is_managed};
use productionkafka_decisions::planner::cluster::state::with_listeners;
use productionkafka_decisions::planner::cluster::status::summary;
use productionkafka_decisions::render::{self, DisruptionsAllowed, ObjectKind};
use productionkafka_runtime::metrics::Outcome;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// Interval between checks of a rejected resource. A missing Secret or storage class may have been created.
const REJECTED_INTERVAL: Duration = Duration::from_secs(30);

/// Interval between checks while the finalizer blocks a deletion or can't be updated.
const FINALIZER_CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// If reconciliations end before they observe Kafka for this long, the status says that it's out of date. A single
/// failure changes no condition.
const MAX_UNOBSERVED_TIME: jiff::SignedDuration = jiff::SignedDuration::from_secs(30);

/// What is wrong with the resource's metadata. The status reports it, and the reconciliation continues.
struct MetadataProblems {
    /// What is wrong with annotations that are ignored for that reason.
    invalid_requests: Option<String>,
    finalizer_failed: bool,
}

/// The result of updating the finalizer for deletion protection.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Protection {
    UpToDate,
    /// The finalizer couldn't be added or removed.
    Failed,
    /// The resource is being deleted, and nothing blocks that.
    Released,
}

/// Runs one reconciliation and writes the status.
pub async fn reconcile(
    context: &Context,
    resource: &ProductionKafka,
    users: &UsersReport,
    cache: &mut ClusterCache,
) -> Result<Requeue, ReconcileError> {
    let uid = resource.uid().unwrap_or_default();
    if cache.uid != uid {
        *cache = ClusterCache {
            uid,
            state: StateCache {
                stored: cache.state.stored.take(),
                recalled: None,
            },
            certificates: CertificateCache {
                known: cache.certificates.known.take(),
                ..CertificateCache::default()
            },
            probe: cache.probe.take(),
            ..ClusterCache::default()
        };
    }

    let corrected = validate::without_invalid_requests(resource);
    let resource = corrected.as_ref().map_or(resource, |(corrected, _)| corrected);

    let protection = ensure_protection(context, resource).await?;
    if protection == Protection::Released {
        return Ok(Requeue::after(IDLE_INTERVAL));
    }

    let metadata = MetadataProblems {
        invalid_requests: corrected.as_ref().map(|(_, problems)| problems.clone()),
        finalizer_failed: protection == Protection::Failed,
    };
    let result = Box::pin(reconcile_objects(context, resource, users, metadata, cache)).await;
    let result = result.map(|requeue| Requeue {
        again: interval_with_finalizer(requeue.again, resource, protection),
        ..requeue
    });

    if let Err(error) = &result
        && let Err(write_error) = write_last_status(context, resource, cache, Some(notice_of(error))).await
    {
        tracing::warn!(error = %write_error.chain(), "can't write the status");
    }
    result
}

/// Updates the finalizer. A failure doesn't stop the reconciliation of a cluster that is still managed.
async fn ensure_protection(context: &Context, resource: &ProductionKafka) -> Result<Protection, ReconcileError> {
    match deletion_protection::reconcile_finalizer(context, resource).await {
        Ok(true) => Ok(Protection::UpToDate),
        Ok(false) => Ok(Protection::Released),
        Err(ReconcileError::NotLeading) => Err(ReconcileError::NotLeading),
        Err(problem) if is_managed(resource) => {
            tracing::warn!(error = %problem.chain(), "can't update the finalizer for deletion protection");
            Ok(Protection::Failed)
        }
        Err(problem) => Err(problem),
    }
}

/// No event reports that the finalizer can be updated now, or that the namespace is being deleted, so check sooner.
fn interval_with_finalizer(interval: Duration, resource: &ProductionKafka, protection: Protection) -> Duration {
    if protection == Protection::Failed || is_deletion_blocked(resource) {
        interval.min(FINALIZER_CHECK_INTERVAL)
    } else {
        interval
    }
}

/// The steps up to the Kubernetes objects, then those with Kafka.
async fn reconcile_objects(
    context: &Context,
    resource: &ProductionKafka,
    users: &UsersReport,
    metadata: MetadataProblems,
    cache: &mut ClusterCache,
) -> Result<Requeue, ReconcileError> {
    let key = ClusterKey::of(resource);
    let effective = Box::pin(effective_spec(context, resource, &key, cache)).await?;
    let Some(EffectiveSpec { cluster, zones }) = effective else {
        write_last_status(context, resource, cache, None).await?;
        return Ok(Requeue {
            outcome: Outcome::Rejected,
            again: REJECTED_INTERVAL,
        });
    };

    let mut problems = Problems::default();
    let state = next_state(context, &cluster, &zones, cache, &mut problems).await?;
    let mut start = Box::pin(Start::observe(
        context,
        with_last_status(resource, cache),
        cluster,
        state,
    ))
    .await?;
    let view = start.view(context.now());

    let addresses = Box::pin(ensure_listeners(context, view, cache, &mut problems)).await?;

    let known = &mut cache.certificates;
    let written = certificates::ensure(context, view, &addresses, RotationRequests::of(resource), known).await;
    let has_keys_left = written.as_ref().is_ok_and(|written| written.has_keys_left);
    let certs = written.map(|written| written.certs);
    if let Ok(certs) = &certs {
        known.written = Some(Arc::clone(certs));
    }
    let certs = problems.or_last(certs, known.written.clone())?;
    if certs.missing > 0 {
        return create_certificates(context, resource, certs.missing, cache).await;
    }

    let (state, withheld) = format_permissions::permit_format(context, view, &mut cache.state).await?;
    start.state = state;

    let render = |view: KubernetesView<'_>, known| {
        let input = render_input(view, &addresses, &context.settings, &certs.running.serials, &withheld);
        RenderedCluster::of(&input, known)
    };
    let known = render(start.view(context.now()), cache.rendered.take());
    cache.rendered = Some(Arc::clone(&known));
    let carried = carry_revisions(
        context,
        &start,
        |view| render(view, Some(Arc::clone(&known))),
        cache,
        &mut problems,
    );
    let rendered = if let Some(state) = Box::pin(carried).await? {
        start.state = state;
        Arc::clone(cache.rendered.insert(render(start.view(context.now()), None)))
    } else {
        known
    };

    let base = start.base(&addresses, &rendered.revisions, context.now());
    let objects = ObjectsToApply {
        rendered: &rendered,
        lost_claims: &start.lost_claims,
    };
    let postponed = Box::pin(apply_objects(context, &base, objects, cache, &mut problems)).await?;
    cache.cluster = Some(Arc::clone(&start.served.cluster));

    let earlier_steps = EarlierSteps {
        users: users.clone(),
        probe: cache.probe.clone(),
        encryption: cache.spec.at_rest.clone(),
        failed_controls: rendered.failed_controls.clone(),
        postponed,
        invalid_requests: metadata.invalid_requests,
        finalizer_failed: metadata.finalizer_failed,
        apply_failed: problems.first().is_some(),
        is_spec_rejected: cache.spec.refused.is_some(),
    };
    let (readings, high_watermarks) =
        Box::pin(reconcile_kafka::observe(context, &base, &certs, earlier_steps, cache)).await;
    let input = observe::input(context, &start, &base, readings, std::mem::take(&mut cache.report));

    let mut executor = Executor {
        context,
        input,
        cache,
        stateful_sets: &rendered.stateful_sets,
        is_busy: false,
    };
    let result = Box::pin(reconcile_kafka::reconcile(
        &mut executor,
        high_watermarks.as_ref(),
        problems,
    ))
    .await;
    executor.cache.report = executor.input.report;

    let mut requeue = result?;
    if has_keys_left {
        requeue.again = Duration::ZERO;
    }
    Ok(requeue)
}

/// Returns the addresses of the listeners. After a failure, those that the last objects were rendered with stay in use.
async fn ensure_listeners(
    context: &Context,
    view: KubernetesView<'_>,
    cache: &mut ClusterCache,
    problems: &mut Problems,
) -> Result<ObservedListeners, ReconcileError> {
    let listeners = listeners::ensure(context, view, &mut cache.listeners).await;
    let before = cache.rendered.is_some().then(|| cache.listeners.addresses.clone());
    let addresses = problems.or_last(listeners.addresses, before)?;

    cache.listeners.addresses.clone_from(&addresses);
    if listeners.has_unusable_secret {
        // Validation reports it, but reads Secrets only once for each generation.
        cache.spec.facts = None;
    }
    Ok(addresses)
}

/// If Kubernetes rejects the next state, the stored one stays in use.
async fn next_state(
    context: &Context,
    cluster: &Cluster,
    zones: &Zones,
    cache: &mut ClusterCache,
    problems: &mut Problems,
) -> Result<ClusterState, ReconcileError> {
    let claims = cache.spec.facts.as_ref().map(|(_, facts)| facts.claims.as_slice());
    let state = state::ensure(context, cluster, zones, claims.unwrap_or_default(), &mut cache.state).await;
    // A cluster that has never started may have to start over, and its former voters must not form a quorum meanwhile.
    let stored = cache.state.state().filter(|stored| !stored.has_never_started());
    let stored = stored.map(|stored| with_listeners(stored.clone(), cluster, context.now()));
    problems.or_before(state, stored)
}

/// After an upgrade of the operator, saves and returns the state in which the pods keep their revisions.
async fn carry_revisions(
    context: &Context,
    start: &Start,
    render: impl FnOnce(KubernetesView<'_>) -> Arc<RenderedCluster>,
    cache: &mut ClusterCache,
    problems: &mut Problems,
) -> Result<Option<ClusterState>, ReconcileError> {
    let facts = cache.spec.facts.as_ref();
    let before = facts.and_then(|(_, facts)| cluster_before_edit(&start.resource, facts));
    let is_edited = before
        .as_ref()
        .is_some_and(|before| before.generation != start.served.cluster.generation);
    let is_stored = cache.spec.refused.is_some() || is_edited;
    let Some(carried) = start.with_carried_revisions(context, before, is_stored, render).await? else {
        return Ok(None);
    };

    // If this write fails, the hashes in the pod templates restore the result.
    let saved = state::commit(context, &start.served.cluster, &mut cache.state, carried.clone()).await;
    problems.or(saved, carried).map(Some)
}

/// Ends the reconciliation. The next ones create the missing certificates. That may take minutes, so the objects
/// through which clients reach the running nodes are repaired meanwhile.
async fn create_certificates(
    context: &Context,
    resource: &ProductionKafka,
    missing: usize,
    cache: &mut ClusterCache,
) -> Result<Requeue, ReconcileError> {
    let last = cache.rendered.iter().flat_map(|rendered| &rendered.before);
    let network = last.filter(|object| matches!(object.kind, ObjectKind::Service | ObjectKind::NetworkPolicy));
    let network: Vec<HashedObject> = network.cloned().collect();
    if let Err(error) = apply::all(context, &resource.namespace().unwrap_or_default(), &network).await {
        tracing::warn!(
            error = %error.chain(),
            "can't repair a Service or NetworkPolicy; continuing with the certificates"
        );
    }

    let message = format!("{missing} certificates are missing; the operator is creating them");
    write_last_status(
        context,
        resource,
        cache,
        Some(Cause::CreatingCertificates.with(message)),
    )
    .await?;
    Ok(Requeue::after(Duration::ZERO))
}

async fn effective_spec(
    context: &Context,
    resource: &ProductionKafka,
    key: &ClusterKey,
    cache: &mut ClusterCache,
) -> Result<Option<EffectiveSpec>, ReconcileError> {
    let review = SpecReview {
        context,
        resource,
        key,
        kafka: cache.kafka.last.as_deref(),
        listeners: &cache.listeners.addresses,
    };
    Box::pin(review.effective_spec(&mut cache.spec, &mut cache.state)).await
}

/// The watch cache may not have the last status yet.
fn with_last_status(resource: &ProductionKafka, cache: &ClusterCache) -> ProductionKafka {
    ProductionKafka {
        metadata: resource.metadata.clone(),
        spec: resource.spec.clone(),
        status: cache.status.written.as_ref().or(resource.status.as_ref()).cloned(),
    }
}

/// Writes the last status, with what keeps this reconciliation from the rest. `None`: no spec was ever valid.
async fn write_last_status(
    context: &Context,
    resource: &ProductionKafka,
    cache: &mut ClusterCache,
    notice: Option<Notice>,
) -> Result<(), ReconcileError> {
    let resource = with_last_status(resource, cache);
    let mut status = resource.status.clone().unwrap_or_default();
    let mut notices = spec::notices(&resource, cache.spec.refused.as_ref(), context.now());
    let since = *cache.status.unobserved_since.get_or_insert(context.now());
    match notice {
        Some(notice) if is_recent(since, MAX_UNOBSERVED_TIME, context.now()) => notices.push(notice),
        Some(notice) => {
            notices.push(notice);
            summary::mark_outdated(
                &mut status,
                "the operator doesn't get as far as observing Kafka; status.nextAction says why",
            );
        }
        None => summary::forget_kafka(&mut status),
    }

    let status = summary::summarize(status, &resource, notices, context.now());
    Box::pin(status_writer::write(context, &resource, cache, status)).await
}

struct ObjectsToApply<'a> {
    rendered: &'a RenderedCluster,
    /// These PVCs aren't created again.
    lost_claims: &'a BTreeSet<String>,
}

/// Applies all objects, the StatefulSets last. If that succeeds, deletes the objects that are no longer needed. Returns
/// the StatefulSets that have to wait, and why.
async fn apply_objects(
    context: &Context,
    input: &BaseInput<'_>,
    ObjectsToApply { rendered, lost_claims }: ObjectsToApply<'_>,
    cache: &ClusterCache,
    problems: &mut Problems,
) -> Result<BTreeMap<String, String>, ReconcileError> {
    let key = names::cluster_key(&input.cluster.names);

    let key_of = |name: &str| ObjectKey::new(ObjectKind::StatefulSet, &key.namespace, name);
    let postponed = postponed(input, |name| context.objects.has_child(&key_of(name)));
    let before = rendered.before_without(lost_claims);
    problems.or(apply::all(context, &key.namespace, &before).await, ())?;

    let certificates = cache.certificates.written.as_ref();
    let sets = rendered.mountable(
        |desired| apply::is_written(context, &key.namespace, desired),
        |secret| certificates.is_some_and(|written| written.leaves.contains_key(secret)),
    );
    let sets: Vec<&HashedObject> = sets.filter(|desired| !postponed.contains_key(&desired.name)).collect();
    problems.or(pod_templates::apply(context, input, &sets).await, ())?;

    if problems.first().is_none() {
        let accepted = cache.spec.accepted.as_ref().map(AcceptedSpec::child);
        // Only the names of the budgets matter here. Their content is decided once Kafka was observed.
        let closed = DisruptionsAllowed {
            brokers: false,
            controllers: false,
        };
        let budgets = render::budgets(input.cluster, closed, KafkaPod::any_combined(input.pods));
        let budgets: Vec<HashedObject> = budgets.into_iter().map(Into::into).collect();
        let kept: Vec<&HashedObject> = rendered.children().chain(&budgets).chain(accepted).collect();
        problems.or(prune::run(context, input.cluster, &kept).await, ())?;
    }

    Ok(postponed)
}
