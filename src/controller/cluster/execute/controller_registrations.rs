//! Manages the registrations of removed controllers. Kafka keeps them, with the feature levels that the controllers
//! supported. From `metadata.version` 33 on, the operator unregisters removed controllers (KIP-1312). Before that,
//! Kafka doesn't raise a feature level that one of them didn't support, although none of them runs. In this case the
//! operator registers them again with the levels of the running controllers, as if they had been upgraded.
//!
//! Kafka isn't queried unless a controller was removed or a level was rejected. It must not change the registration of
//! a controller that runs or votes.

use super::state_change::{StateChange, StateReason};
use crate::controller::cluster::snapshot::kafka::KafkaSnapshot;
use crate::error::{ReconcileError, in_kafka};
use crate::kafka::endpoint::Target;
use crate::kafka::errors::KafkaError;
use crate::kafka::views::{BrokerState, ControllerRegistration, FeatureLevels, VoterEndpoint};
use crate::kafka::{ErrorCode, KafkaAdmin};
use crate::model::version::METADATA;
use crate::model::{Cluster, ClusterState};
use crate::render::CONTROLLER_LISTENER;
use std::collections::{BTreeMap, BTreeSet};

/// The first `metadata.version` that supports unregistering a controller, 4.4-IV2.
const FORGETS: i16 = 33;

/// Registers removed controllers again, with the feature levels that the others support. Returns their number.
pub async fn register_again(
    cluster: &Cluster,
    admin: &dyn KafkaAdmin,
    kafka: &KafkaSnapshot,
    controllers: &BTreeSet<i32>,
) -> Result<usize, ReconcileError> {
    let failed = in_kafka("renew the registration of controllers that have left");
    let Some(quorum) = &kafka.quorum else {
        return Ok(0);
    };
    let (registered, features) = futures::future::join(
        admin.describe_controllers(Target::Controllers),
        admin.describe_features(Target::Controllers),
    )
    .await;
    let features = features.map_err(failed)?.supported;
    let voters: BTreeSet<i32> = quorum.voters.iter().map(|voter| voter.id).collect();
    let registered = registered.map_err(failed)?.brokers;
    let left = registered
        .iter()
        .filter(|one| !controllers.contains(&one.id) && !voters.contains(&one.id));
    let mut renewed = 0;
    for one in left {
        admin
            .register_controller(registration(one, &features))
            .await
            .map_err(failed)?;
        tracing::info!(cluster = %cluster.names.cluster, controller = one.id, "registered a removed controller again, so that \
         it no longer blocks feature levels");
        renewed += 1;
    }
    Ok(renewed)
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

/// The removed controllers to unregister. None if Kafka doesn't support that. `alone`: each node has an up-to-date pod,
/// and there are no other Kafka pods.
pub fn to_unregister(state: &ClusterState, kafka: &KafkaSnapshot, alone: bool) -> BTreeSet<i32> {
    let features = kafka.features.as_ref();
    let level = features.and_then(|features| features.finalized.get(METADATA));
    let supported = level.is_some_and(|level| *level >= FORGETS);
    let quorum = kafka.quorum.as_ref().filter(|_| kafka.problem.is_none());
    let Some(quorum) = quorum.filter(|_| alone && supported) else {
        return BTreeSet::new();
    };
    let votes = |id: &i32| quorum.voters.iter().any(|voter| voter.id == *id);
    state.departed.iter().copied().filter(|id| !votes(id)).collect()
}

/// Unregisters these controllers. Returns the cluster state without them.
pub async fn unregister(
    admin: &dyn KafkaAdmin,
    controllers: BTreeSet<i32>,
    state: &ClusterState,
) -> Result<StateChange, ReconcileError> {
    let mut next = state.clone();
    for id in &controllers {
        if let Err(source) = admin.unregister_controller(*id).await
            && !is_unknown(&source)
        {
            return Err(in_kafka("unregister a controller that has left")(source));
        }
        next.departed.remove(id);
    }
    let why = StateReason::ControllersUnregistered(controllers);
    Ok(StateChange::new(next, why))
}

fn is_unknown(error: &KafkaError) -> bool {
    matches!(error, KafkaError::Broker { error, .. } if error.code == ErrorCode::CONTROLLER_ID_NOT_REGISTERED)
}
