//! A topic with no more replicas than must be in sync blocks every restart of its brokers. The cluster's owner may have
//! one, and is warned. A team may not.

use crate::model::{Cluster, Finding};
use crate::planner::ready_state::ReadyState;
use crate::planner::reasons::TopicReason;
use productionkafka_api::{KafkaTopic, SingleReplicaPartitions, TeamResource};

pub const MINIMUM: &str = "min.insync.replicas";

/// The warning for a topic in the cluster's own namespace.
pub fn warning(topic: &KafkaTopic, cluster: &Cluster) -> Option<Finding> {
    if topic.team().is_some() {
        return None;
    }
    let replicas = topic.spec.replication_factor.unwrap_or(cluster.replication_factor);
    missing_spare(topic, cluster, replicas)
}

/// Rejects a team's topic that would have no spare replica with its spec, or has none already. `present`: the least
/// number of replicas of its partitions, if it exists.
pub fn team_rejection(topic: &KafkaTopic, cluster: &Cluster, present: Option<i32>) -> Option<ReadyState> {
    let cluster_has_spare = cluster.replication_factor > cluster.min_in_sync_replicas;
    if topic.team().is_none() || !cluster_has_spare {
        return None;
    }

    let reachable = topic
        .spec
        .replication_factor
        .filter(|wanted| *wanted <= cluster.brokers());
    let replicas = reachable.or(present).unwrap_or(cluster.replication_factor);
    let finding = missing_spare(topic, cluster, replicas)?;
    Some(ReadyState::invalid(
        TopicReason::NoSpareReplica,
        &Finding::error(finding.path, finding.message),
    ))
}

fn missing_spare(topic: &KafkaTopic, cluster: &Cluster, replicas: i32) -> Option<Finding> {
    let own_minimum = topic.spec.config.get(MINIMUM);
    let minimum = own_minimum.map_or(Some(cluster.min_in_sync_replicas), |text| text.trim().parse().ok())?;
    if replicas > minimum || cluster.maintenance.single_replica == SingleReplicaPartitions::Restart {
        return None;
    }

    // If all topics of a cluster are like this, the mistake is the cluster's, and `validate` warns of it there.
    let field = match own_minimum {
        Some(_) => "spec.config[min.insync.replicas]",
        None if replicas < cluster.replication_factor => "spec.replicationFactor",
        None => return None,
    };
    let harm = if topic.team().is_some() {
        "the topic needs to stay available while a broker restarts"
    } else {
        "blocks every restart and upgrade of the topic's brokers"
    };
    let message = format!(
        "a replication factor of {replicas} and a minimum of {minimum} in sync leave no spare replica, which {harm}: \
         raise the factor, or lower the minimum"
    );
    Some(Finding::warning("BlocksRestarts", field, message))
}
