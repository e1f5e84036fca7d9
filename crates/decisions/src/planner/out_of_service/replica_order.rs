//! Changes the order of replicas, which decides who leads. No record is copied for that.

use crate::model::state::former_places::{FormerPlaces, MAX_PLACES, PartitionHash};
use crate::planner::rolling_update::Partition;
use productionkafka_kafka_client::{PartitionState, TopicPartition};
use std::collections::{BTreeMap, BTreeSet};

/// One partition, from the last observation or from a live one.
#[derive(Clone, Copy)]
pub struct Replicas<'a> {
    topic: &'a str,
    partition: i32,
    order: &'a [i32],
    isr: &'a [i32],
    leader: Option<i32>,
}

impl<'a> From<&'a PartitionState> for Replicas<'a> {
    fn from(partition: &'a PartitionState) -> Self {
        Self {
            topic: &partition.topic,
            partition: partition.partition,
            order: &partition.replicas,
            isr: &partition.isr,
            leader: partition.leader,
        }
    }
}

impl<'a> From<&'a Partition> for Replicas<'a> {
    fn from(partition: &'a Partition) -> Self {
        Self {
            topic: &partition.topic,
            partition: partition.partition,
            order: &partition.replicas,
            isr: &partition.isr,
            leader: partition.leader,
        }
    }
}

impl Replicas<'_> {
    pub fn id(self) -> TopicPartition {
        TopicPartition::new(self.topic, self.partition)
    }

    fn hash(self) -> PartitionHash {
        PartitionHash::of(self.topic, self.partition)
    }

    fn place_of(self, broker: i32) -> Option<usize> {
        self.order.iter().position(|id| *id == broker)
    }
}

/// Requests to Kafka. The elections follow the new orders.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reordering {
    pub orders: BTreeMap<TopicPartition, Vec<i32>>,
    pub elections: Vec<TopicPartition>,
}

impl Reordering {
    pub fn is_empty(&self) -> bool {
        self.orders.is_empty() && self.elections.is_empty()
    }
}

pub struct Demotion<'a> {
    pub demoted: &'a BTreeSet<i32>,
    /// The brokers that may take over: they serve, and nothing speaks against them.
    pub fit: &'a BTreeSet<i32>,
}

impl Demotion<'_> {
    /// What is left to do.
    pub fn reordering(&self, partitions: &[Replicas<'_>]) -> Reordering {
        let mut reordering = Reordering::default();
        for &partition in partitions {
            if !partition.order.iter().any(|id| self.demoted.contains(id)) {
                continue;
            }

            let (mut order, last): (Vec<i32>, Vec<i32>) =
                partition.order.iter().partition(|id| !self.demoted.contains(id));
            // Kafka can only be asked to elect the first replica.
            if let Some(successor) = self.successor(partition) {
                order.sort_by_key(|id| *id != successor);
                reordering.elections.push(partition.id());
            }
            order.extend(last);

            if order != partition.order {
                reordering.orders.insert(partition.id(), order);
            }
        }
        reordering
    }

    /// The number of partitions that this demoted broker leads, and has to keep.
    pub fn without_successor(&self, broker: i32, partitions: &[Replicas<'_>]) -> usize {
        let led = partitions.iter().filter(|partition| partition.leader == Some(broker));
        led.filter(|partition| self.successor(**partition).is_none()).count()
    }

    /// `None` unless a demoted broker leads the partition, and another one can.
    fn successor(&self, partition: Replicas<'_>) -> Option<i32> {
        partition.leader.filter(|leader| self.demoted.contains(leader))?;
        let can_lead = |id: &i32| self.fit.contains(id) && !self.demoted.contains(id) && partition.isr.contains(id);
        partition.order.iter().copied().find(can_lead)
    }
}

/// Adds the places that brokers lose by these orders. That may also be a first replica which can't lead at the moment.
pub fn with_lost_places(
    mut known: BTreeMap<i32, FormerPlaces>,
    partitions: &[Replicas<'_>],
    reordering: &Reordering,
) -> BTreeMap<i32, FormerPlaces> {
    let mut lost = Vec::new();
    for partition in partitions {
        let Some(order) = reordering.orders.get(&partition.id()) else {
            continue;
        };

        let hash = partition.hash();
        // The first replica may only stand in for a broker that was demoted earlier.
        let is_lent = known.values().any(|places| places.0.get(&hash) == Some(&0));
        for (place, broker) in (0..=u8::MAX).zip(partition.order) {
            let moves_back = order.iter().position(|id| id == broker) > Some(place.into());
            if moves_back {
                lost.push((place.max(is_lent.into()), *broker, hash));
            }
        }
    }

    // If there isn't room for all, the places of leaders matter most.
    lost.sort_unstable();
    let room = MAX_PLACES.saturating_sub(known.values().map(|places| places.0.len()).sum());
    for (place, broker, hash) in lost.into_iter().take(room) {
        known.entry(broker).or_default().0.entry(hash).or_insert(place);
    }
    known
}

/// A broker that gets its former places back.
pub struct Return<'a> {
    broker: i32,
    /// The partitions that it should lead, those of applications first.
    to_lead: Vec<Replicas<'a>>,
    to_follow: Vec<(Replicas<'a>, usize)>,
}

impl<'a> Return<'a> {
    pub fn new(broker: i32, places: &FormerPlaces, partitions: &[Replicas<'a>]) -> Self {
        let mut to_lead = Vec::new();
        let mut to_follow = Vec::new();
        for &partition in partitions.iter().filter(|partition| partition.order.contains(&broker)) {
            match places.0.get(&partition.hash()) {
                Some(0) => to_lead.push(partition),
                Some(place) => to_follow.push((partition, usize::from(*place))),
                None => {}
            }
        }

        // A coordinator's partition concerns many applications, so none is risked first.
        to_lead.sort_by_key(|partition| partition.topic.starts_with("__"));
        Self {
            broker,
            to_lead,
            to_follow,
        }
    }

    fn is_back(&self, partition: Replicas<'_>) -> bool {
        partition.leader == Some(self.broker) && partition.order.first() == Some(&self.broker)
    }

    fn returned(&self) -> impl Iterator<Item = &Replicas<'a>> {
        self.to_lead.iter().filter(|partition| self.is_back(**partition))
    }

    /// How many partitions the broker leads again, and how many it should.
    pub fn progress(&self) -> (usize, usize) {
        (self.returned().count(), self.to_lead.len())
    }

    /// One of these followers that isn't in sync with a partition which the broker leads again.
    pub fn lagging_follower(&self, followers: &BTreeSet<i32>) -> Option<(i32, TopicPartition)> {
        self.returned().find_map(|partition| {
            let mut lagging = partition.order.iter().filter(|id| !partition.isr.contains(id));
            Some((*lagging.find(|id| followers.contains(id))?, partition.id()))
        })
    }

    /// The broker leads a tenth of its partitions after the first step, half after the second, and all after the third.
    /// Empty after that.
    pub fn next_leaders(&self) -> Reordering {
        let (returned, all) = self.progress();
        let mut goals = [all.div_ceil(10), all.div_ceil(2)].into_iter();
        let goal = goals.find(|goal| *goal > returned).unwrap_or(all);

        let mut reordering = Reordering::default();
        let waiting = self.to_lead.iter().filter(|partition| !self.is_back(**partition));
        for partition in waiting.take(goal - returned) {
            reordering.orders.extend(self.moved_up(*partition, 0));
            reordering.elections.push(partition.id());
        }
        reordering
    }

    /// The last step. These places decide who takes over when a leader fails.
    pub fn followers(&self) -> Reordering {
        let moved = self.to_follow.iter();
        Reordering {
            orders: moved
                .filter_map(|(partition, place)| self.moved_up(*partition, *place))
                .collect(),
            elections: Vec::new(),
        }
    }

    /// `None` if the broker has that place or a better one.
    fn moved_up(&self, partition: Replicas<'_>, place: usize) -> Option<(TopicPartition, Vec<i32>)> {
        let present = partition.place_of(self.broker).filter(|present| *present > place)?;
        let mut order = partition.order.to_vec();
        order.get_mut(place..=present)?.rotate_right(1);
        Some((partition.id(), order))
    }
}
