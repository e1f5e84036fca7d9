//! Brokers leave and enter service in any order, between faults and restarts. Once all are back, each partition has its
//! former leader.

use super::events::{Event, Step, Trouble, Wait};
use super::themes::{FAULTS, Start};
use super::world::World;
use super::{number, runner};
use crate::tests::simulation::{Simulation, on_one_thread};
use proptest::prelude::*;
use proptest::sample::select;
use proptest::strategy::ValueTree as _;
use serde_json::json;
use std::collections::BTreeMap;

const SAMPLE: u64 = 4;

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let entries = prop::collection::btree_map(
        select(vec!["100", "101", "102"]),
        select(vec!["Demoted", "Stopped"]),
        0..3,
    );
    let troubles = vec![
        Trouble::RestartOperator,
        Trouble::KafkaUnreachable,
        Trouble::Lag,
        Trouble::End,
    ];
    let event = prop_oneof![
        5 => entries.prop_map(|entries| Event::Edit("maintenance/outOfService", json!(entries))),
        2 => select(troubles).prop_map(Event::Trouble),
        2 => (1..8_usize, select(FAULTS.to_vec())).prop_map(|(ahead, fault)| Event::Trouble(Trouble::AtWrite(ahead, fault))),
        1 => (0..3_usize).prop_map(|index| Event::Trouble(Trouble::DeleteBrokerPod(index))),
        1 => Just(Event::Request("restart")),
    ];

    let step = (event, 0..40_usize).prop_map(|(event, ticks)| Step {
        event,
        wait: Wait::Ticks(ticks),
    });
    prop::collection::vec(step, 2..9)
}

fn leaders(simulation: &Simulation) -> Vec<Option<i32>> {
    let kafka = simulation.kafka.state();
    kafka
        .replication
        .partitions
        .values()
        .map(|partition| partition.leader)
        .collect()
}

#[test]
fn every_partition_gets_its_leader_back() {
    let first = number("HISTORY").unwrap_or(0);
    for history in first..first + number("HISTORIES").unwrap_or(SAMPLE) {
        let steps = steps().new_tree(&mut runner(history)).unwrap().current();
        let story: String = steps.iter().map(|step| format!("\n  {step}")).collect();

        on_one_thread(async {
            let start = Start {
                has_both_roles: history % 2 == 1,
                ..Start::default()
            };
            let mut world = World::new(start).await;
            let orders = vec![
                vec![100, 101, 102],
                vec![101, 100, 102],
                vec![101, 102, 100],
                vec![102, 101, 100],
            ];
            world
                .simulation
                .kafka
                .state()
                .put_topic("uneven", orders, BTreeMap::new());
            Simulation::pass_time(30);
            world.ticks(3).await.unwrap();
            let before = leaders(&world.simulation);

            // The end of a history takes all requests back.
            let played = Box::pin(world.play(&steps)).await;
            assert_eq!(played, Ok(()), "HISTORY={history}{story}");
            assert_eq!(leaders(&world.simulation), before, "HISTORY={history}{story}");
        });
    }
}
