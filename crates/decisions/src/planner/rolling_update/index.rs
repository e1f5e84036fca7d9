//! The planner's input, with derived facts that several guards need and that are computed once.

use super::blocked::{BlockedReason, ShortList};
use super::input::{KafkaView, Node, Partition, PlannerInput};
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet, HashMap};

pub(crate) struct Index<'a> {
    pub input: &'a PlannerInput<'a>,
    /// Unhealthy brokers of this cluster, and why. Healthy brokers aren't listed.
    pub health: BTreeMap<i32, BlockedReason>,
    /// Positions of the partitions in Kafka's answer, by the brokers that have them. Many brokers may be checked in one
    /// decision, so none of these checks goes through all partitions.
    hosted: OnceCell<HashMap<i32, Vec<usize>>>,
}

impl<'a> Index<'a> {
    pub fn of(input: &'a PlannerInput<'a>) -> Self {
        Self {
            input,
            health: input.kafka.map_or_default(|kafka| unhealthy_brokers(input, kafka)),
            hosted: OnceCell::new(),
        }
    }

    pub fn behind(&self, id: i32) -> bool {
        self.health.contains_key(&id)
    }

    /// The partitions with replicas on any of these brokers, in the order of Kafka's answer.
    pub fn hosted_by(&self, brokers: &[i32]) -> impl Iterator<Item = &'a Partition> {
        let partitions = self.input.kafka.map_or(&[][..], |kafka| kafka.partitions.as_slice());
        let positions_by_broker = self.hosted.get_or_init(|| partitions_by_broker(partitions));

        let positions = brokers.iter().filter_map(|id| positions_by_broker.get(id)).flatten();
        let positions: BTreeSet<usize> = positions.copied().collect();
        positions.into_iter().filter_map(|position| partitions.get(position))
    }
}

fn partitions_by_broker(partitions: &[Partition]) -> HashMap<i32, Vec<usize>> {
    let mut positions_by_broker: HashMap<i32, Vec<usize>> = HashMap::new();
    for (position, partition) in partitions.iter().enumerate() {
        for id in partition.replicas.iter().chain(&partition.isr) {
            let positions = positions_by_broker.entry(*id).or_default();
            if positions.last() != Some(&position) {
                positions.push(position);
            }
        }
    }

    positions_by_broker
}

/// Whether Kafka relies on the node, whatever Kubernetes reports about its pod.
pub(crate) fn serves(kafka: &KafkaView, node: &Node) -> bool {
    let id = node.id;
    let unfenced = kafka.brokers.get(&id).is_some_and(|broker| !broker.fenced);
    let in_sync = || kafka.partitions.iter().any(|partition| partition.isr.contains(&id));
    let votes = || {
        kafka
            .quorum
            .voters
            .iter()
            .any(|voter| voter.id == id && voter.caught_up)
    };

    (node.roles.broker && (unfenced || in_sync())) || (node.roles.controller && votes())
}

/// Finds brokers that are unregistered, fenced, out of sync, or run without the wanted settings. Brokers outside this
/// cluster are ignored here; only `partition_availability` considers their replicas.
fn unhealthy_brokers(input: &PlannerInput<'_>, kafka: &KafkaView) -> BTreeMap<i32, BlockedReason> {
    let brokers = input
        .nodes
        .iter()
        .filter(|node| node.roles.broker && (node.pod.is_some() || !node.leaving));

    let mut unhealthy = BTreeMap::new();
    let mut lagging: BTreeMap<i32, ShortList> = BTreeMap::new();
    for node in brokers.clone() {
        match kafka.brokers.get(&node.id) {
            None => {
                unhealthy.insert(node.id, BlockedReason::Unregistered { node: node.id });
            }
            Some(broker) if broker.fenced => {
                unhealthy.insert(node.id, BlockedReason::Fenced { node: node.id });
            }
            Some(_) if kafka.quorum.stale_brokers.contains(&node.id) => {
                unhealthy.insert(node.id, BlockedReason::StaleMetadata { node: node.id });
            }
            Some(_) => {
                lagging.insert(node.id, ShortList::default());
            }
        }
    }

    for partition in &kafka.partitions {
        for id in partition.lagging() {
            if let Some(partitions) = lagging.get_mut(&id) {
                partitions.push(|| partition.name());
            }
        }
    }
    let lagging = lagging.into_iter().filter(|(_, partitions)| !partitions.is_empty());
    unhealthy.extend(lagging.map(|(node, partitions)| (node, BlockedReason::OutOfSync { node, partitions })));

    for (node, settings) in brokers.filter_map(|node| Some((node.id, node.other_settings.clone()?))) {
        unhealthy
            .entry(node)
            .or_insert(BlockedReason::OtherSettings { node, settings });
    }

    unhealthy
}
