//! Raises feature levels, each after Kafka has validated it.
//!
//! Before `metadata.version` 33, Kafka keeps the registrations of removed controllers, and raises no level that one of them didn't
//! support. The operator then registers them again with the levels of the running controllers, as if they had been upgraded. It must
//! not change the registration of a controller that runs or votes.

use super::executor::{Executor, first_error};
use crate::api::conditions;
use crate::error::{ReconcileError, in_kafka};
use crate::kafka::features::{FeatureChange, FeatureUpgrade};
use crate::kafka::views::{ControllerRegistration, VoterEndpoint};
use crate::kafka::{BrokerState, FeatureLevels, KafkaAdmin, KafkaError, Target};
use crate::model::age::is_recent;
use crate::model::version::METADATA;
use crate::planner::cluster::cause::Cause;
use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::kraft_version::KRAFT;
use crate::planner::cluster::refusal::Refusal;
use crate::planner::cluster::state_change::StateChange;
use crate::planner::feature_levels::Raise;
use crate::render::CONTROLLER_LISTENER;
use jiff::SignedDuration;
use std::collections::BTreeMap;

/// Minimum time between two registrations of removed controllers for the same level. They don't help if Kafka rejects
/// the level for another reason.
const RENEW_AGAIN: SignedDuration = SignedDuration::from_mins(10);

pub async fn raise(executor: &mut Executor<'_>, raise: Raise) -> Result<(), ReconcileError> {
    let (admin, now) = (executor.admin()?, executor.context.now());
    let mut refusal = update(&*admin, raise.feature, raise.to, true).await?;
    if refusal.is_none() {
        if raise.feature == METADATA {
            executor.save(StateChange::MetadataVersionRaised(raise.to)).await?;
        }
        refusal = update(&*admin, raise.feature, raise.to, false).await?;
    }
    let input = &mut executor.input;
    let (mut message, mut is_progress) = ("raised".to_owned(), true);
    if let Some(why) = refusal {
        (message, is_progress) = (conditions::bounded(&format!("Kafka rejects it: {why}")), false);
        let last = input.report.refused_level.as_ref();
        if last.is_none_or(|last| last.request != raise || !is_recent(last.asked, RENEW_AGAIN, now)) {
            is_progress = register_again(&*admin, input)
                .await
                .map_err(in_kafka("renew the registration of controllers that have left"))?;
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
        upgrade: FeatureUpgrade::Upgrade,
    };
    let outcomes = admin.update_features(vec![change], validate_only).await;
    outcomes.map(first_error).map_err(in_kafka("raise a feature level"))
}

/// Returns whether there were removed controllers.
async fn register_again(admin: &dyn KafkaAdmin, input: &ClusterInput) -> Result<bool, KafkaError> {
    let Some(quorum) = input.quorum() else { return Ok(false) };
    let mut removed = admin.describe_controllers(Target::Controllers).await?.brokers;
    let features = admin.describe_features(Target::Controllers).await?.supported;
    removed.retain(|one| {
        !input.state.controllers.contains(&one.id) && quorum.voters.iter().all(|voter| voter.id != one.id)
    });
    for one in &removed {
        admin.register_controller(registration(one, &features)).await?;
        tracing::info!(cluster = %input.cluster.names.cluster, controller = one.id, "registered a removed controller again, so that \
             it no longer blocks feature levels");
    }
    Ok(!removed.is_empty())
}

fn registration(one: &BrokerState, features: &BTreeMap<String, FeatureLevels>) -> ControllerRegistration {
    ControllerRegistration {
        id: one.id,
        listeners: vec![VoterEndpoint {
            name: CONTROLLER_LISTENER.to_owned(),
            host: one.host.clone(),
            port: u16::try_from(one.port).unwrap_or_default(),
        }],
        features: features.clone(),
    }
}
