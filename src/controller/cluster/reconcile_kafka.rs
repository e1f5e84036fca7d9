//! The part of a reconciliation that needs Kafka. It runs once the Kubernetes objects are applied.

use super::cache::ClusterCache;
use super::certificates::served;
use super::execute::executor::Executor;
use super::observe::{EarlierSteps, Readings};
use super::problems::{Problems, notice_of};
use super::snapshot::certificate_expiry::ListenerCertificates;
use super::snapshot::kafka::KafkaReading;
use super::snapshot::live::LiveReader;
use super::{execute, status_writer};
use crate::controller::context::Context;
use crate::controller::events::publish_event;
use crate::controller::queue::requeue::{Requeue, retry};
use crate::error::ReconcileError;
use crate::k8s::apply::{self, HashedObject};
use kube::runtime::events::EventType;
use productionkafka_api::{ConditionType, ProductionKafka, ProductionKafkaStatus, conditions};
use productionkafka_decisions::planner::cluster::action::{Disruption, Event, Plan};
use productionkafka_decisions::planner::cluster::certificates::bundle::ClusterCertificates;
use productionkafka_decisions::planner::cluster::input::{BaseInput, ClusterInput};
use productionkafka_decisions::planner::cluster::listeners::public_trust;
use productionkafka_decisions::planner::cluster::plan::{confirm_restart, next_interval, plan};
use productionkafka_decisions::planner::cluster::snapshot::live::LiveState;
use productionkafka_decisions::planner::cluster::snapshot::{CertificateSnapshot, ServedCertificates};
use productionkafka_decisions::planner::cluster::status::shortened::shortened;
use productionkafka_decisions::planner::cluster::{spec, status};
use productionkafka_kafka_client::LogEnds;
use productionkafka_runtime::metrics::Outcome;
use std::sync::Arc;
use std::time::Duration;

/// Runs the observers. Also returns the high watermarks, if they were read just now.
pub async fn observe(
    context: &Context,
    base: &BaseInput<'_>,
    certs: &ClusterCertificates,
    earlier_steps: EarlierSteps,
    cache: &mut ClusterCache,
) -> (Readings, Option<Arc<LogEnds>>) {
    cache.public_listeners = public_trust::listeners(base, certs.cluster_ca.public().unwrap_or_default());

    let (kafka, served) = if base.hibernation.is_resting() {
        cache.kafka.disconnect();
        (KafkaReading::NOT_READ, ServedCertificates::new())
    } else {
        let kafka = Box::pin(cache.kafka.observe(context, base, certs)).await;
        cache.certificates.served = served::observe(context, base, certs, &cache.certificates.served).await;
        (kafka, cache.certificates.served.clone())
    };
    let pods = Box::pin(cache.pods.observe(context, base)).await;

    // Requests to a cluster in trouble take seconds.
    let base = &BaseInput {
        now: context.now(),
        ..*base
    };
    let listeners = ListenerCertificates {
        files: cache.listeners.broker_files(),
        served: &served,
    };
    let checks = Box::pin(cache.certificate_expiry.observe(context, base, certs, listeners)).await;
    let (measurements, high_watermarks) = Box::pin(cache.monitors.observe(context, base, &kafka, &pods)).await;

    let readings = Readings {
        kafka,
        pods,
        certificates: CertificateSnapshot {
            nodes: certs.running.clone(),
            served,
            public_listeners: cache.public_listeners.clone(),
            checks: Some(checks),
        },
        measurements: Some(measurements),
        earlier_steps: Some(earlier_steps),
    };
    (readings, high_watermarks)
}

/// Plans, executes the actions, writes the status, and then executes the disruption that it names.
pub async fn reconcile(
    executor: &mut Executor<'_>,
    high_watermarks: Option<&Arc<LogEnds>>,
    mut problems: Problems,
) -> Result<Requeue, ReconcileError> {
    let context = executor.context;

    let mut plan = plan_with_live_reads(executor, plan, &mut problems).await?;
    let has_acted = act(executor, &mut plan, &mut problems).await?;
    if has_acted && matches!(plan.disruption, Some(Disruption::RestartPods { .. })) {
        // The actions have changed the cluster, so the restart is decided again from new reads.
        executor.input.live = LiveState::default();
        executor.is_busy = true;
        let events = plan.events;
        plan = plan_with_live_reads(executor, confirm_restart, &mut problems).await?;
        plan.events.extend(events);
        act(executor, &mut plan, &mut problems).await?;
    }

    let status = status_with_budgets(executor, &mut problems).await?;
    executor.cache.status.unobserved_since = None;
    let is_ready = conditions::is_true(&status.conditions, ConditionType::Ready);
    let again = next_interval(&executor.input, &plan, &status, executor.is_busy);

    let has_intent = plan.disruption.is_some();
    if !Box::pin(write_status(executor, status, has_intent, &mut problems)).await? {
        plan.events.clear();
        plan.restart_events.clear();
    } else if let Some(disruption) = plan.disruption {
        Box::pin(execute::disruption::execute(executor, disruption)).await?;
    }

    let input = &executor.input;
    if input.report.refused_restart.is_some() {
        plan.restart_events.clear();
    }
    for event in plan.events.into_iter().chain(plan.restart_events) {
        let Event {
            is_warning,
            reason,
            note,
        } = event;
        let kind = if is_warning {
            EventType::Warning
        } else {
            EventType::Normal
        };
        publish_event(context, &input.resource, kind, reason, &note).await;
    }

    let admin = executor.cache.kafka.admin();
    let monitors = &mut executor.cache.monitors;
    monitors
        .read_ahead(context, input, admin.as_ref(), high_watermarks)
        .await;

    Ok(requeue_of(&problems, is_ready, again, executor.cache))
}

/// Asks the planner until it has everything that it wants to read.
async fn plan_with_live_reads(
    executor: &mut Executor<'_>,
    planner: fn(&ClusterInput) -> Plan,
    problems: &mut Problems,
) -> Result<Plan, ReconcileError> {
    let mut reader = LiveReader::new(executor.context, executor.cache.kafka.admin(), executor.stateful_sets);
    executor.input.now = executor.context.now();

    loop {
        let plan = if executor.input.live.replicas.is_some() {
            // Placing the replicas of 100,000 partitions takes up to a second of CPU time.
            let input = executor.input.clone();
            let result = tokio::task::spawn_blocking(move || planner(&input)).await;
            result.map_err(|_| ReconcileError::NotLeading)?
        } else {
            planner(&executor.input)
        };
        if !reader.read(&plan.reads, &mut executor.input, problems).await? {
            return Ok(plan);
        }
    }
}

/// Executes the actions, and returns whether there were any.
async fn act(executor: &mut Executor<'_>, plan: &mut Plan, problems: &mut Problems) -> Result<bool, ReconcileError> {
    executor.input.report = std::mem::take(&mut plan.report);

    let has_actions = !plan.actions.is_empty();
    for action in plan.actions.drain(..) {
        problems.or(Box::pin(execute::action(executor, action)).await, ())?;
    }
    Ok(has_actions)
}

/// Builds the status. The disruption budgets follow from it, and also apply to the operator's own restarts.
async fn status_with_budgets(
    executor: &Executor<'_>,
    problems: &mut Problems,
) -> Result<ProductionKafkaStatus, ReconcileError> {
    let input = &executor.input;
    let names = &input.cluster.names;
    let mut notices = spec::notices(&input.resource, executor.cache.spec.refused.as_ref(), input.now);
    let status = status::status(input, notices.clone());

    if !input.snapshot.hibernation.is_resting() {
        let budgets = status::budgets(input, Some(&status)).into_iter();
        let budgets: Vec<HashedObject> = budgets.map(HashedObject::from).collect();
        problems.or(apply::all(executor.context, &names.namespace, &budgets).await, ())?;
    }

    let Some(error) = problems.first() else {
        return Ok(status);
    };
    tracing::warn!(
        namespace = %names.namespace,
        name = %names.cluster,
        problem = error.chain(),
        "one step failed; continuing with the others"
    );
    notices.push(notice_of(error));
    Ok(status::status(input, notices))
}

/// Returns whether a status is stored, and with it the intent. A failure doesn't end the reconciliation: the readings that
/// follow may be what removes its cause.
async fn write_status(
    executor: &mut Executor<'_>,
    status: ProductionKafkaStatus,
    has_intent: bool,
    problems: &mut Problems,
) -> Result<bool, ReconcileError> {
    let context = executor.context;
    let input = &executor.input;
    let cache = &mut *executor.cache;

    let error = match try_write(context, &input.resource, cache, status.clone(), has_intent).await {
        Ok(is_stored) => return Ok(is_stored),
        Err(error) => error,
    };
    let names = &input.cluster.names;
    let cause = error.chain();
    tracing::warn!(namespace = %names.namespace, name = %names.cluster, error = cause, "can't write the status");

    let may_shorten = error.is_about_content();
    problems.or(Err(error), ())?;
    if !may_shorten {
        return Ok(false);
    }

    let shortened = shortened(status, &input.resource, &cause, input.now);
    problems.or(
        try_write(context, &input.resource, cache, shortened, has_intent).await,
        false,
    )
}

async fn try_write(
    context: &Context,
    resource: &ProductionKafka,
    cache: &mut ClusterCache,
    status: ProductionKafkaStatus,
    has_intent: bool,
) -> Result<bool, ReconcileError> {
    if has_intent {
        return Box::pin(status_writer::write_intent(context, resource, cache, status)).await;
    }
    Box::pin(status_writer::write(context, resource, cache, status)).await?;
    Ok(true)
}

/// The result of a reconciliation. Errors that repeat are retried more and more rarely.
fn requeue_of(problems: &Problems, is_ready: bool, again: Duration, cache: &mut ClusterCache) -> Requeue {
    let Some(problem) = problems.first() else {
        cache.status.failures = 0;
        let outcome = if cache.spec.refused.is_some() {
            Outcome::Rejected
        } else if is_ready {
            Outcome::Completed
        } else {
            Outcome::Waiting
        };
        return Requeue { outcome, again };
    };

    let again = again.min(retry(problem.first_retry(), cache.status.failures));
    cache.status.failures = cache.status.failures.saturating_add(1);
    Requeue {
        outcome: Outcome::Failed,
        again,
    }
}
