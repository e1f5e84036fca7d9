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

#[test]
fn a_share_group_behind_a_prefix_is_configured_once_listed_and_what_it_has_skipped_is_reported() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let group = json!({"name": "app-", "patternType": "Prefixed"});
        let consumer = json!({"type": "Consumer", "topic": {"name": "payments"}, "group": group});
        put(&simulation, "app", &json!({"roles": [consumer]}));
        until_ready(&mut simulation, "app").await;
        simulation.settle().await.unwrap();

        simulation.kafka.state().share_groups = serde_json::from_value(json!({
            "app-in-time": {}, "app-late": {"payments": 1000}, "of-a-super-user": {"payments": 7},
        }))
        .unwrap();
        simulation.tick().await;
        let settings = json!({"share.auto.offset.reset": "earliest", "share.isolation.level": "read_committed"});
        assert_eq!(
            json!(simulation.kafka.state().group_configs),
            json!({"app-in-time": settings, "app-late": settings})
        );

        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();
        let mut events = simulation.api.state().events.clone();
        events.retain(|event| event["reason"] == "ShareGroupSkippedRecords");
        assert_eq!(events.len(), 1, "{events:?}");
        assert_eq!(events[0]["regarding"]["name"], "app");
        let note = events[0]["note"].as_str().unwrap();
        assert!(note.starts_with("share group app-late ") && note.contains("up to 1000 records of topic payments"));
    });
}
