//! If Kafka can't be reached from here, the status is used instead, and the preview says so.

use super::Preview;
use jiff::Timestamp;
use productionkafka_api::{NodePhase, ProductionKafkaStatus};
use productionkafka_decisions::planner::cluster::forecast::{Forecast, blocks_in};
use productionkafka_decisions::planner::cluster::input::ClusterInput;

/// Adds what blocks the steps of the forecast according to the status.
pub fn add_status(input: &ClusterInput, why: &str, forecast: &Forecast, preview: &mut Preview) {
    let status = input.status().cloned().unwrap_or_default();
    let as_of = as_of(&status).map_or_else(|| "an unknown time".to_owned(), |time| time.to_string());
    preview.notes.insert(
        0,
        format!(
            "Kafka can't be reached from here: {why}. What blocks changes is taken from the status, as of {as_of}, and \
         moves of replicas aren't listed"
        ),
    );

    // The failure of a node doesn't block the restart that repairs it.
    let first_restart = forecast.restarts.first().and_then(|restart| restart.pods.first());
    let restarted = first_restart.map(|pod| pod.node);
    let is_repair = status
        .nodes
        .iter()
        .any(|node| Some(node.id) == restarted && node.phase == NodePhase::Failing);
    if is_repair {
        return;
    }

    // The operator writes objects whatever the state of Kafka is.
    let removes_nodes = !input.state.leaving.is_empty();
    let is_disruptive = restarted.is_some() || !forecast.voters.is_empty() || removes_nodes;
    let blocks = if is_disruptive {
        blocks_in(status, &input.cluster)
    } else {
        status.rebalance.unwrap_or_default().blocked_by
    };

    for why in blocks {
        preview.hold(why);
    }
}

/// The time of the last change in the status.
fn as_of(status: &ProductionKafkaStatus) -> Option<Timestamp> {
    let rollout = status.rollout.as_ref().and_then(|rollout| rollout.since.clone());
    let conditions = status
        .conditions
        .iter()
        .map(|condition| &condition.last_transition_time);
    let times = conditions
        .chain(&rollout)
        .filter_map(|time| time.parse::<Timestamp>().ok());
    times.max()
}
