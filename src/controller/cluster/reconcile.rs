//! One reconciliation of a `ProductionKafka`: validate, render, apply, then the steps with Kafka. It never sleeps. If it has
//! to wait, it writes why to the status and returns when to run again.

use super::accepted_spec::AcceptedSpec;
use super::cache::ClusterCache;
use super::certificates::{self, CertificateCache, Subjects};
use super::effective_spec::{EffectiveSpec, SpecReview};
use super::execute::quorum_bootstrap;
use super::pod_templates::Templates;
use super::problems::{Problem, Problems};
use super::reconcile_kafka::{IDLE_INTERVAL, KafkaReconcile};
use super::render_cache::RenderedCluster;
use super::snapshot::volumes_in_use;
use super::state::{self, StateCache};
use super::{argo_cd, deletion_protection, hibernation, listeners, notices, prune, status};
use crate::api::ProductionKafka;
use crate::controller::context::Context;
use crate::controller::queue::requeue::Requeue;
use crate::error::ReconcileError;
use crate::k8s::applied_cache::ObjectKey;
use crate::k8s::apply::{self, HashedObject};
use crate::model::names::{self, ClusterKey};
use crate::model::{ObservedListeners, validate};
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::planner::cluster::snapshot::users::UsersReport;
use crate::render::input::Input;
use crate::render::{self, DisruptionsAllowed, ObjectKind};
use crate::runtime::metrics::Outcome;
use kube::ResourceExt;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// Interval between checks of a rejected resource. A missing Secret or storage class may have been created.
const STALLED: Duration = Duration::from_secs(30);

/// Interval between checks while the finalizer blocks a deletion or can't be updated.
const FINALIZER_CHECK: Duration = Duration::from_secs(5);

/// Runs one reconciliation and writes the status.
pub async fn reconcile(
    context: &Context,
    resource: &ProductionKafka,
    users: &UsersReport,
    cache: &mut ClusterCache,
) -> Result<Requeue, ReconcileError> {
    let key = ClusterKey::of(resource);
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
            ..ClusterCache::default()
        };
    }
    let corrected = validate::without_invalid_requests(resource);
    cache.status.invalid_requests = corrected.as_ref().map(|(_, problems)| problems.clone());
    let resource = corrected.as_ref().map_or(resource, |(corrected, _)| corrected);
    if !ensure_protection(context, resource, cache).await? {
        return Ok(Requeue {
            outcome: Outcome::Completed,
            again: IDLE_INTERVAL,
        });
    }
    cache.observed.deleted_pvcs = context.objects.leaving_claims(&key);
    let result = Box::pin(reconcile_objects(context, resource, users, &key, cache)).await;
    let has_keys_left = std::mem::take(&mut cache.certificates.is_unfinished);
    let result = result.map(|ended| Requeue {
        again: if has_keys_left {
            Duration::ZERO
        } else {
            again(ended.again, resource, cache)
        },
        ..ended
    });
    if let Err(error) = &result {
        cache.status.problem = Some(Problem::of(error));
        let status = notices::last_status(cache, resource).cloned().unwrap_or_default();
        let status = notices::with_notices(status, resource, cache, context.now());
        let written = notices::write(context, resource, cache, status).await;
        if let Err(second) = written {
            tracing::warn!(error = %second.chain(), "can't write the status");
        }
    }
    result
}

/// Updates the finalizer, and returns whether the cluster is still managed. A failure doesn't stop the reconciliation.
async fn ensure_protection(
    context: &Context,
    resource: &ProductionKafka,
    cache: &mut ClusterCache,
) -> Result<bool, ReconcileError> {
    match deletion_protection::reconcile_finalizer(context, resource).await {
        Ok(served) => {
            cache.status.finalizer_failed = false;
            Ok(served)
        }
        Err(ReconcileError::NotLeading) => Err(ReconcileError::NotLeading),
        Err(problem) if deletion_protection::is_managed(resource) => {
            tracing::warn!(error = %problem.chain(), "can't update the finalizer for deletion protection");
            cache.status.finalizer_failed = true;
            Ok(true)
        }
        Err(problem) => Err(problem),
    }
}

/// No event reports that the finalizer can be updated now, or that the namespace is being deleted, so check sooner.
fn again(calm: Duration, resource: &ProductionKafka, cache: &ClusterCache) -> Duration {
    if cache.status.finalizer_failed || deletion_protection::is_deletion_blocked(resource) {
        calm.min(FINALIZER_CHECK)
    } else {
        calm
    }
}

/// The steps up to the Kubernetes objects, then those with Kafka.
async fn reconcile_objects(
    context: &Context,
    resource: &ProductionKafka,
    users: &UsersReport,
    key: &ClusterKey,
    cache: &mut ClusterCache,
) -> Result<Requeue, ReconcileError> {
    cache.status.problem = None;
    let effective = Box::pin(effective_spec(context, resource, key, cache)).await?;
    let Some(EffectiveSpec { cluster, zones }) = effective else {
        return without_spec(context, resource, cache).await;
    };
    let mut problems = Problems::default();
    let claims = cache.spec.facts.as_ref().map(|(_, facts)| facts.claims.as_slice());
    let state = state::ensure(context, &cluster, &zones, claims, &mut cache.state).await;
    let state = problems.or_before(state, state::last_stored(&cluster, &cache.state, context.now()))?;
    let pods = context.stores.pods_of(key);
    let stage = hibernation::stage_of(&cluster, &state, &pods, &cache.observed.deleted_pvcs, context.now());
    let cluster = listeners::as_served(hibernation::rendered_as(cluster, &stage), &state, &pods);
    // While no pod needs them, deleted PVCs aren't created again, so that a person can restore them under their names.
    cache.observed.lost_pvcs = if stage.is_resting() {
        volumes_in_use::lost(context, &cluster, &state).await?
    } else {
        BTreeSet::new()
    };
    cache.status.hibernation_blocked = stage.blocked();
    let addresses = listeners::ensure(context, &cluster, &state, &pods, &mut cache.listeners).await;
    let before = cache.rendered.is_some().then(|| cache.listeners.addresses.clone());
    let addresses = problems.or_before(addresses, before)?;
    cache.listeners.addresses.clone_from(&addresses);
    let known = &mut cache.certificates;
    let subjects = Subjects {
        cluster: &cluster,
        state: &state,
        addresses: &addresses,
    };
    let certs = certificates::ensure(context, resource, subjects, known).await;
    if let Ok(certs) = &certs {
        known.written = Some(Arc::clone(certs));
    }
    let certs = problems.or_before(certs, known.written.clone())?;
    if certs.missing > 0 {
        return create_certificates(context, resource, certs.missing, cache).await;
    }
    let (state, withheld) = quorum_bootstrap::permit_format(context, &cluster, state, &pods, &mut cache.state).await?;
    let input = Input {
        cluster: &cluster,
        state: &state,
        operator_image: &context.settings.operator_image,
        operator_namespace: context.settings.operator_namespace.as_deref(),
        certificates: &certs.running.serials,
        withhold_voters: &withheld,
        addresses: &addresses,
    };
    let rendered = RenderedCluster::of(&input, cache.rendered.take());
    cache.rendered = Some(Arc::clone(&rendered));
    let templates = Templates {
        context,
        cluster: &cluster,
        state: &state,
        pods: &pods,
        revisions: &rendered.revisions,
        status: notices::last_status(cache, resource),
    };
    let mut postponed = not_created(&templates, &addresses);
    postponed.extend(hibernation::held_back(&cluster, &state, &stage));
    apply_objects(&templates, &rendered, &postponed, cache, &mut problems).await?;
    cache.cluster = Some(cluster.clone());
    let steps = KafkaReconcile {
        context,
        resource,
        users,
        cluster: &cluster,
        certs: &certs,
        pods: &pods,
        revisions: &rendered.revisions,
        sets: &rendered.stateful_sets,
        failed_controls: &rendered.failed_controls,
        postponed: &postponed,
    };
    if stage.is_resting() {
        return steps.rest(&stage, &state, problems, cache).await;
    }
    hibernation::resume_soak(resource, cache, context.now());
    Box::pin(steps.reconcile(state, problems, cache)).await
}

/// Ends the reconciliation of a resource that is rejected and has no earlier spec to work with.
async fn without_spec(
    context: &Context,
    resource: &ProductionKafka,
    cache: &mut ClusterCache,
) -> Result<Requeue, ReconcileError> {
    let last = notices::last_status(cache, resource).cloned().unwrap_or_default();
    let status = notices::with_notices(status::unobserved(last, context.now()), resource, cache, context.now());
    notices::write(context, resource, cache, status).await?;
    Ok(Requeue {
        outcome: Outcome::Rejected,
        again: STALLED,
    })
}

/// Ends the reconciliation. The next ones create the missing certificates. That may take minutes, so the objects through
/// which clients reach the running nodes are repaired meanwhile.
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
        tracing::warn!(error = %error.chain(), "can't repair a Service or NetworkPolicy; continuing with the certificates");
    }
    cache.status.problem = Some(Problem {
        reason: status::CREATING_CERTIFICATES,
        text: format!("{missing} certificates are missing; the operator is creating them"),
    });
    write_last_status(context, resource, cache).await?;
    Ok(Requeue {
        outcome: Outcome::Completed,
        again: Duration::ZERO,
    })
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
        kafka: cache.observed.kafka.as_deref(),
        listeners: &cache.listeners.addresses,
    };
    review.effective_spec(&mut cache.spec, &mut cache.state).await
}

/// Writes the last status, with what keeps this reconciliation from the rest.
async fn write_last_status(
    context: &Context,
    resource: &ProductionKafka,
    cache: &mut ClusterCache,
) -> Result<(), ReconcileError> {
    let status = notices::last_status(cache, resource).cloned().unwrap_or_default();
    let status = notices::with_notices(status, resource, cache, context.now());
    notices::write(context, resource, cache, status).await
}

/// StatefulSets that have to wait before they're created, and why: for their address, or for another node that tries a new
/// revision. A node that runs goes on without the listener until the address is there.
fn not_created(templates: &Templates<'_>, addresses: &ObservedListeners) -> BTreeMap<String, String> {
    let (context, cluster) = (templates.context, templates.cluster);
    let missing = addresses.missing(cluster, templates.state);
    let is_new = |name: &String| {
        let key = ObjectKey::new(ObjectKind::StatefulSet, &cluster.names.namespace, name);
        !context.objects.has_child(&key)
    };
    let why = |id: i32| {
        let after = templates.begins_after(id);
        let trial = after.map(|first| format!("it starts once node {first} runs the new revision"));
        missing.get(&id).cloned().or(trial)
    };
    let nodes = cluster.nodes(templates.state).into_iter();
    let new = nodes.filter(|node| is_new(&node.names.stateful_set));
    new.filter_map(|node| Some((node.names.stateful_set.clone(), why(node.id)?)))
        .collect()
}

/// Applies all objects, the StatefulSets last. If that succeeds, deletes the objects that are no longer needed.
async fn apply_objects(
    templates: &Templates<'_>,
    rendered: &RenderedCluster,
    postponed: &BTreeMap<String, String>,
    cache: &ClusterCache,
    problems: &mut Problems,
) -> Result<(), ReconcileError> {
    let (context, cluster, pods) = (templates.context, templates.cluster, templates.pods);
    let key = names::cluster_key(&cluster.names);
    let before = rendered.before_without(&cache.observed.lost_pvcs);
    problems.or(apply::all(context, &key.namespace, &before).await, ())?;
    let sets = rendered.mountable(|desired| apply::is_written(context, &key.namespace, desired));
    let sets: Vec<&HashedObject> = sets.filter(|desired| !postponed.contains_key(&desired.name)).collect();
    problems.or(templates.apply(&sets).await, ())?;
    if problems.first().is_some() {
        return Ok(());
    }
    let accepted = cache.spec.accepted.as_ref().map(AcceptedSpec::child);
    // Only the names of the budgets matter here. Their content is decided once Kafka was observed.
    let spare = DisruptionsAllowed {
        brokers: true,
        controllers: true,
    };
    let budgets = render::budgets(cluster, spare, KafkaPod::any_combined(pods));
    let budgets: Vec<HashedObject> = budgets.into_iter().map(HashedObject::from).collect();
    let kept: Vec<&HashedObject> = rendered.children().chain(&budgets).chain(accepted).collect();
    argo_cd::keep_claims(context, &key, &kept).await;
    problems.or(prune::run(context, &key, &cluster.uid, &kept, pods).await, ())
}
