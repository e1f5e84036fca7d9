//! Raises the finalized feature levels to those of the version when the planner decides so: one feature in each
//! reconciliation, validated by Kafka first. If Kafka rejects a level, its error message is reported and the level is
//! tried again later.
//!
//! Before `metadata.version` 33, Kafka keeps the registrations of removed controllers, and raises no level that one of
//! them didn't support. The operator then registers them again with the levels of the running controllers, as if they
//! had been upgraded, also if a user raises the levels. It must not change the registration of a controller that runs or votes.

use super::action::{Action, BUSY_INTERVAL, Plan};
use super::hibernation;
use super::input::ClusterInput;
use crate::model::time::age::is_recent;
use crate::model::version::METADATA;
use crate::planner::feature_levels::{Decision, FeatureLevelInput, Raise, behind, decide};
use crate::render::CONTROLLER_LISTENER;
use jiff::{SignedDuration, Timestamp};
use productionkafka_api::conditions::rfc3339;
use productionkafka_api::{Finalize, UpgradeStatus, default_version};
use productionkafka_kafka_client::views::{ControllerRegistration, VoterEndpoint};
use productionkafka_kafka_client::{BrokerState, FeatureLevels};
use std::collections::BTreeMap;

/// Minimum time between two registrations of removed controllers for the same level. They don't help if Kafka rejects
/// the level for another reason.
const REGISTRATION_INTERVAL: SignedDuration = SignedDuration::from_mins(10);

const MANUAL: &str = "spec.upgrade.finalize is Manual: raise it with kafka-features.sh, or choose Automatic";
const UNREQUESTED: &str = "the resource was created with the default version over volumes of an older Kafka: to go back, \
                           write that version into spec.version; to keep this one, raise the level with kafka-features.sh";

pub fn plan(input: &ClusterInput, plan: &mut Plan) {
    let cluster = &input.cluster;
    let version = cluster.version.to_string();

    let mut last = input.status().and_then(|status| status.upgrade.clone());
    if let (Some(upgrade), Some(stopped)) = (&mut last, input.status().and_then(hibernation::stopped_since)) {
        // The time without pods doesn't count as soak.
        let since = upgrade.since.parse::<Timestamp>().ok();
        let since = since.and_then(|since| since.checked_add(input.now.duration_since(stopped)).ok());
        upgrade.since = rfc3339(since.map_or(input.now, |since| since.min(input.now)));
    }

    if input.partitions().is_none() {
        plan.report.upgrade = last;
        return;
    }

    let last = last.filter(|status| status.version == version);
    let supported = input.features().into_iter().flat_map(|features| &features.supported);
    let unrequested = is_unrequested(input, last.as_ref());
    let decision = decide(&FeatureLevelInput {
        now: input.now,
        version: cluster.version,
        settled: input.is_settled(),
        finalized: input.features().map(|features| &features.finalized),
        supported: &supported.map(|(name, levels)| (name.clone(), levels.max)).collect(),
        policy: if unrequested {
            Finalize::Manual
        } else {
            cluster.upgrade.finalize
        },
        soak: SignedDuration::try_from(cluster.upgrade.soak).unwrap_or(SignedDuration::MAX),
        since: last.as_ref().and_then(|status| status.since.parse().ok()),
    });

    let since = last.clone().map_or_else(|| rfc3339(input.now), |last| last.since);
    let status = |next: Option<Raise>, message: &str| {
        Some(UpgradeStatus {
            version,
            since,
            next: next.as_ref().map(ToString::to_string),
            message: Some(message.to_owned()),
            unrequested,
        })
    };

    plan.report.upgrade = match decision {
        Decision::Current => None,
        // The first edit may come before all nodes run, and would make the upgrade look requested.
        Decision::NotYet if unrequested && last.is_none() => status(None, UNREQUESTED),
        Decision::NotYet => last,
        Decision::Remember => {
            plan.again_in(BUSY_INTERVAL);
            status(None, "every node runs the version")
        }
        Decision::Soak { until, next } => {
            let until = rfc3339(until);
            status(
                Some(next),
                &format!("raised after the soak, at {until}; until then you can go back to the previous version"),
            )
        }
        Decision::Manual { next } => {
            if may_register(input, &next) {
                plan.actions.push(Action::UnblockFeatureLevel(next.clone()));
            }
            status(Some(next), if unrequested { UNREQUESTED } else { MANUAL })
        }
        Decision::Raise(raise) => {
            plan.actions.push(Action::RaiseFeatureLevel {
                raise: raise.clone(),
                may_register: may_register(input, &raise),
            });
            status(Some(raise), "being raised")
        }
    };
}

/// Whether the version may come from the schema's default: a manifest without `version` gets a newer Kafka when it is
/// applied again over retained volumes. An upgrade that nobody has asked for must not become irreversible.
fn is_unrequested(input: &ClusterInput, last: Option<&UpgradeStatus>) -> bool {
    let cluster = &input.cluster;
    if cluster.upgrade.finalize == Finalize::Manual {
        return false;
    }

    let is_behind = input
        .features()
        .is_some_and(|features| behind(cluster.version, &features.finalized).any(|raise| raise.feature == METADATA));
    let is_new_with_default = cluster.generation == 1 && cluster.version.to_string() == default_version();
    is_behind && is_new_with_default || last.is_some_and(|last| last.unrequested)
}

fn may_register(input: &ClusterInput, raise: &Raise) -> bool {
    let last = input.report.refused_level.as_ref();
    last.is_none_or(|last| last.request != *raise || !is_recent(last.asked, REGISTRATION_INTERVAL, input.now))
}

/// The new registrations of those `registered` controllers that were removed. `features`: what the running ones
/// support.
pub fn plan_registrations(
    input: &ClusterInput,
    mut registered: Vec<BrokerState>,
    features: &BTreeMap<String, FeatureLevels>,
) -> Vec<ControllerRegistration> {
    let Some(quorum) = input.quorum() else {
        return Vec::new();
    };

    registered.retain(|controller| {
        !input.state.controllers.contains(&controller.id) && quorum.voters.iter().all(|voter| voter.id != controller.id)
    });
    registered
        .iter()
        .map(|controller| registration(controller, features))
        .collect()
}

fn registration(controller: &BrokerState, features: &BTreeMap<String, FeatureLevels>) -> ControllerRegistration {
    ControllerRegistration {
        id: controller.id,
        listeners: vec![VoterEndpoint {
            name: CONTROLLER_LISTENER.to_owned(),
            host: controller.host.clone(),
            port: u16::try_from(controller.port).unwrap_or_default(),
        }],
        features: features.clone(),
    }
}
