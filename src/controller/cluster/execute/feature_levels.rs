//! Raises the finalized feature levels to those of the version when the planner decides so: one feature in each
//! reconciliation, validated by Kafka first. If Kafka rejects a level, its error message is reported and the level is
//! tried again later.

use super::controller_registrations;
use crate::api::UpgradeStatus;
use crate::controller::cluster::snapshot::kafka::KafkaSnapshot;
use crate::error::{ReconcileError, in_kafka};
use crate::kafka::KafkaAdmin;
use crate::kafka::errors::KafkaError;
use crate::kafka::features::{FeatureChange, FeatureUpgrade};
use crate::model::Cluster;
use crate::model::age::is_recent;
use crate::planner::feature_levels::{Decision, FeatureLevelInput, Raise, decide};
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeSet;
use std::fmt;

/// What is needed to raise a feature level.
pub struct RaiseInput<'a> {
    pub cluster: &'a Cluster,
    pub admin: &'a dyn KafkaAdmin,
    pub kafka: &'a KafkaSnapshot,
    /// Ids of the controllers that the cluster has now.
    pub controllers: &'a BTreeSet<i32>,
    pub now: Timestamp,
}

/// Minimum time between two registrations of removed controllers for the same level. They don't help if Kafka rejects
/// the level for another reason.
const RENEW_AGAIN: SignedDuration = SignedDuration::from_mins(10);

/// The decision on the feature levels.
pub enum FeatureLevelPlan {
    /// Nothing is raised now.
    Wait(Option<UpgradeStatus>),
    /// Every node runs the version for the first time.
    Begun(UpgradeStatus),
    Raise(LevelToRaise),
}

/// A feature level to raise, and the upgrade that it belongs to.
pub struct LevelToRaise {
    pub raise: Raise,
    pub status: UpgradeStatus,
}

/// How Kafka has answered.
pub enum RaiseOutcome {
    Raised,
    /// Removed controllers were registered again, because they may block the level.
    Registering,
    Rejected(String),
}

impl RaiseOutcome {
    /// Whether something has changed, so that the next reconciliation should follow soon.
    pub const fn is_progress(&self) -> bool {
        !matches!(self, Self::Rejected(_))
    }
}

impl fmt::Display for RaiseOutcome {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Raised => out.write_str("raised"),
            Self::Registering => {
                out.write_str("removed controllers are being registered with the feature levels of the others")
            }
            Self::Rejected(words) => write!(out, "Kafka rejects it: {words}"),
        }
    }
}

/// Decides on the next step. `settled`: every node runs the version and is ready. `last`: the upgrade in the last status.
pub fn plan(
    cluster: &Cluster,
    kafka: &KafkaSnapshot,
    settled: bool,
    last: Option<&UpgradeStatus>,
    now: Timestamp,
) -> FeatureLevelPlan {
    let version = cluster.version.to_string();
    let last = last.filter(|status| status.version == version);
    let supported = kafka.features.as_ref().map(|features| {
        let levels = features.supported.iter();
        levels.map(|(name, levels)| (name.clone(), levels.max)).collect()
    });
    let decision = decide(&FeatureLevelInput {
        now,
        version: cluster.version,
        settled,
        finalized: kafka.features.as_ref().map(|features| &features.finalized),
        supported: &supported.unwrap_or_default(),
        policy: cluster.upgrade.finalize,
        soak: SignedDuration::try_from(cluster.upgrade.soak).unwrap_or(SignedDuration::MAX),
        since: last.and_then(|status| status.since.parse().ok()),
    });
    let stands = |next: Option<&Raise>, message: Option<String>| UpgradeStatus {
        version: version.clone(),
        since: last.map_or_else(|| text(now), |status| status.since.clone()),
        next: next.map(ToString::to_string),
        message,
    };
    match decision {
        Decision::Current => FeatureLevelPlan::Wait(None),
        Decision::NotYet => FeatureLevelPlan::Wait(last.cloned()),
        Decision::Remember => FeatureLevelPlan::Begun(stands(None, Some("every node runs the version".into()))),
        Decision::Soak { until, next } => {
            let message = format!(
                "raised after the soak, at {}; until then you can go back to the previous version",
                text(until)
            );
            FeatureLevelPlan::Wait(Some(stands(Some(&next), Some(message))))
        }
        Decision::Manual { next } => {
            let message = "spec.upgrade.finalize is Manual: raise it with kafka-features.sh, or choose Automatic";
            FeatureLevelPlan::Wait(Some(stands(Some(&next), Some(message.into()))))
        }
        Decision::Raise(raise) => FeatureLevelPlan::Raise(LevelToRaise {
            status: stands(Some(&raise), None),
            raise,
        }),
    }
}

impl LevelToRaise {
    /// Asks Kafka whether it would raise the level. Returns its error message if not.
    pub async fn refusal(&self, admin: &dyn KafkaAdmin) -> Result<Option<String>, ReconcileError> {
        update(admin, &self.raise, true).await
    }

    /// Raises the level, unless there is a `refusal`. `renewed`: for which level removed controllers were last registered
    /// again, and when.
    pub async fn carry_out(
        &self,
        input: &RaiseInput<'_>,
        refusal: Option<String>,
        renewed: &mut Option<(String, Timestamp)>,
    ) -> Result<RaiseOutcome, ReconcileError> {
        let refusal = match refusal {
            None => update(input.admin, &self.raise, false).await?,
            refusal => refusal,
        };
        let Some(words) = refusal else {
            tracing::info!(cluster = %input.cluster.names.cluster, raise = %self.raise, "a feature level was raised");
            return Ok(RaiseOutcome::Raised);
        };
        let is_renewed = renew(input, &self.raise, renewed).await?;
        Ok(if is_renewed {
            RaiseOutcome::Registering
        } else {
            RaiseOutcome::Rejected(words)
        })
    }

    /// The state of the upgrade after Kafka has answered.
    pub fn status(&self, outcome: &RaiseOutcome) -> UpgradeStatus {
        UpgradeStatus {
            message: Some(outcome.to_string().chars().take(500).collect()),
            ..self.status.clone()
        }
    }
}

/// Registers removed controllers again, because they may block the level. Returns whether to try the level again.
async fn renew(
    input: &RaiseInput<'_>,
    raise: &Raise,
    last: &mut Option<(String, Timestamp)>,
) -> Result<bool, ReconcileError> {
    let now = input.now;
    let raise = raise.to_string();
    let is_recent = |(done, at): &(String, Timestamp)| *done == raise && is_recent(*at, RENEW_AGAIN, now);
    if last.as_ref().is_some_and(is_recent) {
        return Ok(false);
    }
    let renewed =
        controller_registrations::register_again(input.cluster, input.admin, input.kafka, input.controllers).await?;
    *last = Some((raise, now));
    Ok(renewed > 0)
}

/// Raises one level. Returns Kafka's error message if it rejects that.
async fn update(admin: &dyn KafkaAdmin, raise: &Raise, validate_only: bool) -> Result<Option<String>, ReconcileError> {
    let failed = in_kafka("raise a feature level");
    let change = FeatureChange {
        feature: raise.feature.to_owned(),
        level: raise.to,
        upgrade: FeatureUpgrade::Upgrade,
    };
    let outcomes = admin
        .update_features(vec![change], validate_only)
        .await
        .map_err(failed)?;
    Ok(outcomes
        .into_values()
        .find_map(Result::err)
        .map(|error| error.to_string()))
}

/// The upgrade of a cluster that has hibernated since `stopped`. That time doesn't count as soak.
pub fn after_hibernation(upgrade: &UpgradeStatus, stopped: Timestamp, now: Timestamp) -> UpgradeStatus {
    let since = upgrade.since.parse::<Timestamp>().ok();
    let since = since.and_then(|since| since.checked_add(now.duration_since(stopped)).ok());
    UpgradeStatus {
        since: text(since.map_or(now, |since| since.min(now))),
        ..upgrade.clone()
    }
}

fn text(time: Timestamp) -> String {
    time.strftime("%Y-%m-%dT%H:%M:%SZ").to_string()
}
