//! Raises feature levels, each after Kafka has validated it.

use super::executor::{Executor, first_error};
use crate::error::{ReconcileError, in_kafka};
use productionkafka_api::conditions;
use productionkafka_decisions::model::version::METADATA;
use productionkafka_decisions::planner::cluster::cause::Cause;
use productionkafka_decisions::planner::cluster::feature_levels::plan_registrations;
use productionkafka_decisions::planner::cluster::input::ClusterInput;
use productionkafka_decisions::planner::cluster::quorum::kraft_version::KRAFT;
use productionkafka_decisions::planner::cluster::rolling_update::refusal::Refusal;
use productionkafka_decisions::planner::cluster::state::state_change::StateChange;
use productionkafka_decisions::planner::feature_levels::Raise;
use productionkafka_kafka_client::features::FeatureChange;
use productionkafka_kafka_client::views::ControllerRegistration;
use productionkafka_kafka_client::{KafkaAdmin, Target};

const RENEW: &str = "renew the registration of controllers that have left";

pub async fn raise(executor: &mut Executor<'_>, raise: Raise, may_register: bool) -> Result<(), ReconcileError> {
    let admin = executor.admin()?;
    let now = executor.context.now();

    let mut refusal = update(&*admin, raise.feature, raise.to, true).await?;
    if refusal.is_none() {
        // The level is saved before the request, because Kafka's answer may get lost.
        if raise.feature == METADATA {
            executor.save(StateChange::MetadataVersionRaised(raise.to)).await?;
        }
        refusal = update(&*admin, raise.feature, raise.to, false).await?;
    }

    let input = &mut executor.input;
    let mut message = "raised".to_owned();
    let mut is_progress = true;
    if let Some(why) = refusal {
        message = conditions::bounded(&format!("Kafka rejects it: {why}"));
        is_progress = false;
        if may_register {
            let removed = removed_controllers(&*admin, input).await?;
            register_again(&*admin, input, &removed).await?;
            is_progress = !removed.is_empty();
            input.report.refused_level = Some(Refusal::new(None, raise, why, now));
        }
        if is_progress {
            message = "removed controllers are being registered with the feature levels of the others".into();
        }
    } else {
        tracing::info!(cluster = %input.cluster.names.cluster, %raise, "a feature level was raised");
    }

    input.report.upgrade.get_or_insert_default().message = Some(message);
    executor.is_busy |= is_progress;
    Ok(())
}

/// Raises nothing: Kafka only validates the level. That shows whether the registrations are outdated, because no request
/// returns their features.
pub async fn unblock(executor: &mut Executor<'_>, raise: Raise) -> Result<(), ReconcileError> {
    let admin = executor.admin()?;
    let now = executor.context.now();
    let input = &mut executor.input;

    let removed = removed_controllers(&*admin, input).await?;
    let mut refusal = None;
    if !removed.is_empty() {
        refusal = update(&*admin, raise.feature, raise.to, true).await?;
    }
    if refusal.is_some() {
        register_again(&*admin, input, &removed).await?;
    }

    input.report.refused_level = Some(Refusal::new(None, raise, refusal.unwrap_or_default(), now));
    Ok(())
}

pub async fn make_quorum_dynamic(executor: &mut Executor<'_>) -> Result<(), ReconcileError> {
    for validate_only in [true, false] {
        if let Some(why) = update(&*executor.admin()?, KRAFT, 1, validate_only).await? {
            executor.input.report.quorum =
                Some(Cause::Failing.with(format!("Kafka doesn't make the quorum dynamic: {why}")));
            return Ok(());
        }
    }

    tracing::info!(cluster = %executor.input.cluster.names.cluster, "the quorum was made dynamic");
    Ok(())
}

/// Returns Kafka's message if it rejects the level.
async fn update(
    admin: &dyn KafkaAdmin,
    feature: &str,
    level: i16,
    validate_only: bool,
) -> Result<Option<String>, ReconcileError> {
    let change = FeatureChange {
        feature: feature.to_owned(),
        level,
    };
    let outcomes = admin.update_features(vec![change], validate_only).await;
    outcomes.map(first_error).map_err(in_kafka("raise a feature level"))
}

/// New registrations for the removed controllers that Kafka still lists.
async fn removed_controllers(
    admin: &dyn KafkaAdmin,
    input: &ClusterInput,
) -> Result<Vec<ControllerRegistration>, ReconcileError> {
    let registered = admin.describe_controllers(Target::Controllers).await;
    let registered = registered.map_err(in_kafka(RENEW))?.brokers;
    let features = admin.describe_features(Target::Controllers).await;
    let features = features.map_err(in_kafka(RENEW))?.supported;
    Ok(plan_registrations(input, registered, &features))
}

async fn register_again(
    admin: &dyn KafkaAdmin,
    input: &ClusterInput,
    removed: &[ControllerRegistration],
) -> Result<(), ReconcileError> {
    for registration in removed {
        let answer = admin.register_controller(registration.clone()).await;
        answer.map_err(in_kafka(RENEW))?;
        tracing::info!(
            cluster = %input.cluster.names.cluster,
            controller = registration.id,
            "registered a removed controller again, so that it no longer blocks feature levels"
        );
    }
    Ok(())
}
