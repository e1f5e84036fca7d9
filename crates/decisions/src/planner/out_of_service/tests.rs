use super::replica_order::{Demotion, Reordering, Replicas, Return, with_lost_places};
use super::stop::{Stop, StopObstacle};
use crate::model::state::former_places::{FormerPlaces, MAX_PLACES};
use crate::planner::rolling_update::{KafkaView, Partition, Quorum, Voter};
use productionkafka_kafka_client::TopicPartition;
use proptest::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

/// It is led by its first in-sync replica, and needs two of them.
fn partition(number: i32, replicas: &[i32], isr: &[i32]) -> Partition {
    Partition {
        topic: "payments".to_owned(),
        partition: number,
        replicas: replicas.to_vec(),
        isr: isr.to_vec(),
        elr: Vec::new(),
        min_isr: 2,
        leader: isr.first().copied(),
        reassigning: false,
        adding: Vec::new(),
    }
}

#[derive(Default)]
struct Cluster {
    partitions: Vec<Partition>,
    places: BTreeMap<i32, FormerPlaces>,
}

impl Cluster {
    fn of(partitions: Vec<Partition>) -> Self {
        Self {
            partitions,
            ..Self::default()
        }
    }

    fn replicas(&self) -> Vec<Replicas<'_>> {
        self.partitions.iter().map(Replicas::from).collect()
    }

    fn orders(&self) -> Vec<Vec<i32>> {
        self.partitions
            .iter()
            .map(|partition| partition.replicas.clone())
            .collect()
    }

    fn leaders(&self) -> Vec<i32> {
        self.partitions
            .iter()
            .filter_map(|partition| partition.leader)
            .collect()
    }

    fn apply(&mut self, reordering: &Reordering) {
        let elections: BTreeSet<&TopicPartition> = reordering.elections.iter().collect();
        for partition in &mut self.partitions {
            let id = Replicas::from(&*partition).id();
            if let Some(order) = reordering.orders.get(&id) {
                let set = |ids: &[i32]| ids.iter().copied().collect::<BTreeSet<i32>>();
                assert_eq!(set(order), set(&partition.replicas), "records would be copied");
                partition.replicas.clone_from(order);
            }
            if elections.contains(&id) && partition.isr.contains(&partition.replicas[0]) {
                partition.leader = Some(partition.replicas[0]);
            }
        }
    }

    fn demote(&mut self, demoted: &[i32]) {
        let demotion = Demotion {
            demoted: &demoted.iter().copied().collect(),
            fit: &(0..6).collect(),
        };
        let reordering = demotion.reordering(&self.replicas());
        self.places = with_lost_places(self.places.clone(), &self.replicas(), &reordering);
        self.apply(&reordering);

        assert!(demotion.reordering(&self.replicas()).is_empty());
    }

    /// Returns the number of elections in each step.
    fn bring_back(&mut self, broker: i32) -> Vec<usize> {
        let places = self.places.remove(&broker).unwrap_or_default();
        let mut steps = Vec::new();
        loop {
            let step = Return::new(broker, &places, &self.replicas()).next_leaders();
            if step.is_empty() {
                break;
            }
            steps.push(step.elections.len());
            self.apply(&step);
        }

        let last = Return::new(broker, &places, &self.replicas()).followers();
        self.apply(&last);
        steps
    }
}

#[test]
fn leaders_return_in_three_steps() {
    let mut cluster = Cluster::of(
        (0..40)
            .map(|number| partition(number, &[0, 1, 2], &[0, 1, 2]))
            .collect(),
    );

    cluster.demote(&[0]);
    assert_eq!(cluster.leaders(), [1; 40]);
    assert_eq!(cluster.bring_back(0), [4, 16, 20]);
    assert_eq!(cluster.leaders(), [0; 40]);
}

#[test]
fn a_dead_broker_is_passed_over_and_gets_its_place_back() {
    let mut cluster = Cluster::of(vec![
        partition(0, &[0, 1, 2], &[0, 2]),
        partition(1, &[1, 0, 2], &[0, 2]),
        partition(2, &[0, 1, 2], &[0]),
    ]);
    let before = cluster.orders();

    cluster.demote(&[0]);
    assert_eq!(cluster.leaders(), [2, 2, 0]);

    for partition in &mut cluster.partitions {
        partition.isr = vec![0, 1, 2];
    }
    cluster.bring_back(1);
    cluster.bring_back(0);
    assert_eq!(cluster.leaders(), [0, 1, 0]);
    assert_eq!(cluster.orders()[1..], before[1..]);
}

#[test]
fn the_places_of_leaders_are_kept_if_there_are_too_many() {
    let orders = [[0, 1, 2], [1, 0, 2]];
    let partitions = (0..60_000).zip(orders.iter().cycle());
    let mut cluster = Cluster::of(
        partitions
            .map(|(number, order)| partition(number, order, order))
            .collect(),
    );

    cluster.demote(&[0]);

    let places = &cluster.places[&0];
    assert!(places.0.len() <= MAX_PLACES && String::from(places.clone()).len() < 350_000);
    assert!(places.0.values().filter(|place| **place == 0).count() > 29_990);
}

proptest! {
    #[test]
    fn every_leader_returns_in_whatever_order_brokers_are_brought_back(
        orders in prop::collection::vec((Just(vec![0, 1, 2, 3, 4]).prop_shuffle(), 1..=4_usize), 1..30),
        returns in Just(vec![0, 1]).prop_shuffle(),
        is_second_demoted: bool,
    ) {
        let partitions = (0..).zip(&orders).map(|(number, (order, factor))| partition(number, &order[..*factor], &order[..*factor]));
        let mut cluster = Cluster::of(partitions.collect());
        let (leaders, orders) = (cluster.leaders(), cluster.orders());

        let mut demoted = if is_second_demoted { vec![0, 1] } else { vec![0] };
        cluster.demote(&[0]);
        cluster.demote(&demoted);
        for partition in &cluster.partitions {
            let has_other = partition.replicas.iter().any(|id| !demoted.contains(id));
            prop_assert_eq!(demoted.contains(&partition.leader.unwrap()), !has_other);
        }

        for broker in returns {
            demoted.retain(|id| *id != broker);
            cluster.demote(&demoted);
            cluster.bring_back(broker);
        }
        prop_assert_eq!(cluster.leaders(), leaders);
        prop_assert!(is_second_demoted || cluster.orders() == orders);
    }
}

/// What stopping node 0 does, in one word.
fn outcome(partitions: Vec<Partition>, ready: &[i32], voters: &[i32], is_forced: bool) -> &'static str {
    let voters = voters.iter().map(|id| Voter {
        id: *id,
        caught_up: true,
    });
    let kafka = KafkaView {
        taken_at: jiff::Timestamp::UNIX_EPOCH,
        complete: true,
        quorum: Quorum {
            voters: voters.collect(),
            ..Quorum::default()
        },
        brokers: BTreeMap::new(),
        partitions,
    };
    let stop = Stop {
        node: 0,
        is_forced,
        ready: &ready.iter().copied().collect(),
        kafka: &kafka,
    };

    let check = stop.check();
    match check.obstacles.first() {
        Some(StopObstacle::NoMajority { .. }) => "no majority",
        Some(StopObstacle::OnlyCopy(_)) => "only copy",
        Some(StopObstacle::BelowMinimum(_)) => "below minimum",
        Some(StopObstacle::NoSpareReplica(_)) => "no spare",
        Some(StopObstacle::StaleMetadata(_)) => "stale",
        None if !check.after_demotion.is_empty() => "after demotion",
        None if !check.taken_over.is_empty() => "taken over",
        None => "harmless",
    }
}

#[test]
fn a_stop_costs_no_partition_its_minimum() {
    const ALL: &[i32] = &[0, 1, 2];
    let with = |isr: &[i32], elr: &[i32]| Partition {
        elr: elr.to_vec(),
        ..partition(0, ALL, isr)
    };

    for (case, partitions, ready, expected) in [
        ("healthy", vec![with(ALL, &[])], ALL, "harmless"),
        ("it is behind", vec![with(&[1, 2], &[])], ALL, "harmless"),
        ("another has just died", vec![with(ALL, &[])], &[0, 1], "below minimum"),
        ("another is dead", vec![with(&[0, 1], &[])], &[0, 1], "below minimum"),
        ("it is awaited", vec![with(&[1], &[])], &[1], "below minimum"),
        ("two replicas", vec![partition(0, &[0, 1], &[0, 1])], ALL, "no spare"),
        (
            "one follower can't reach it",
            vec![with(&[0, 1], &[])],
            ALL,
            "after demotion",
        ),
        (
            "that follower is slow",
            vec![with(&[0, 1], &[]), with(&[1, 0], &[])],
            ALL,
            "below minimum",
        ),
        ("no follower reaches it", vec![with(&[0], &[1, 2])], ALL, "taken over"),
        ("none of them is eligible", vec![with(&[0], &[])], ALL, "only copy"),
        ("the eligible one is dead", vec![with(&[0], &[1])], &[0, 2], "only copy"),
    ] {
        assert_eq!(outcome(partitions.clone(), ready, &[], false), expected, "{case}");
        assert_eq!(outcome(partitions, ready, &[], true), "harmless", "{case}, by force");
    }
}

#[test]
fn not_even_a_forced_stop_costs_the_quorum() {
    assert_eq!(outcome(Vec::new(), &[0, 1, 2], &[0, 1, 2], true), "harmless");
    assert_eq!(outcome(Vec::new(), &[0, 1], &[0, 1, 2], true), "no majority");
    assert_eq!(outcome(Vec::new(), &[0], &[0], true), "no majority");
}
