//! The groups of consumers get the settings that keep a share group from skipping records.

use super::{put, until_ready};
use crate::tests::simulation::{Simulation, on_one_thread};
use serde_json::json;

#[test]
fn a_named_group_gets_the_settings_that_nobody_has_set_and_is_read_only_once() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let by_hand = [("share.auto.offset.reset".to_owned(), "latest".to_owned())];
        simulation
            .kafka
            .state()
            .group_configs
            .insert("live".into(), by_hand.into());

        let consumer = |group| json!({"type": "Consumer", "topic": {"name": "payments"}, "group": {"name": group}});
        put(
            &simulation,
            "app",
            &json!({"roles": [consumer("jobs"), consumer("live")]}),
        );
        until_ready(&mut simulation, "app").await;

        for (group, start) in [("jobs", "earliest"), ("live", "latest")] {
            assert_eq!(
                json!(simulation.kafka.state().group_configs[group]),
                json!({"share.auto.offset.reset": start, "share.isolation.level": "read_committed"})
            );
        }

        // Another read would find the settings missing, and write them again.
        simulation.settle().await.unwrap();
        let settings = simulation.kafka.state().group_configs.remove("jobs").unwrap();
        for _ in 0..60 {
            simulation.tick().await;
        }
        assert!(!simulation.kafka.state().group_configs.contains_key("jobs"));

        simulation.kafka.state().group_configs.insert("jobs".into(), settings);
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}
