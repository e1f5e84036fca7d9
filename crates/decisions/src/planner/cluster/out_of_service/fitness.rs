//! Says which brokers must get no work: no partition to lead, and no new replica.

use crate::planner::cluster::input::ClusterInput;
use crate::planner::cluster::probe::leaders;
use crate::planner::cluster::snapshot::kafka::KafkaSnapshot;
use crate::planner::cluster::snapshot::pod::KafkaPod;
use crate::planner::rolling_update::LeaderVerdict;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Copy, PartialEq, Eq, strum::Display)]
pub enum Unfit {
    #[strum(to_string = "is out of service")]
    OutOfService,
    #[strum(to_string = "is failing")]
    Failing,
    #[strum(to_string = "is returning to service")]
    Returning,
}

/// A broker that is down isn't listed for that alone, because Kafka fences it.
pub fn unfit_brokers(input: &ClusterInput) -> BTreeMap<i32, Unfit> {
    let mut unfit = BTreeMap::new();
    for node in input.nodes().iter().filter(|node| node.roles.broker) {
        let why = if input.cluster.maintenance.out_of_service.contains_key(&node.id) {
            Unfit::OutOfService
        } else if input.pod(node).is_some_and(|pod| is_failing(input, pod)) {
            Unfit::Failing
        } else if input.state.observed.former_places.contains_key(&node.id) {
            Unfit::Returning
        } else {
            continue;
        };
        unfit.insert(node.id, why);
    }
    unfit
}

/// Whether the process runs, but has turned unready or fails the probe.
pub(super) fn is_failing(input: &ClusterInput, pod: &KafkaPod) -> bool {
    let fails_probe = |id| matches!(leaders::verdict(input, id), LeaderVerdict::Fails(_));
    pod.unready_since.is_some() || pod.node_id.is_some_and(fails_probe)
}

/// The brokers that serve, and may take a partition over.
pub(super) fn fit_brokers(input: &ClusterInput) -> BTreeSet<i32> {
    let unfit = unfit_brokers(input);
    let is_fit = |id: &i32| {
        let mut pods = input.snapshot.pods.iter();
        pods.any(|pod| pod.node_id == Some(*id) && pod.serves())
            && unfit.get(id).is_none_or(|why| *why == Unfit::Returning)
    };

    let unfenced = input.kafka().into_iter().flat_map(KafkaSnapshot::all_serving);
    unfenced.filter(is_fit).collect()
}
