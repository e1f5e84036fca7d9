//! No text fails the write of a status, and a status that Kubernetes rejects stops no repair.

use crate::tests::simulation::{CLUSTER, Simulation, clock, on_one_thread};
use jiff::SignedDuration;
use productionkafka_api::{NodePhase, ProductionKafkaStatus};
use productionkafka_decisions::planner::cluster::status::first_start::can_wait;
use productionkafka_kafka_client::groups::lag::GroupLag;
use serde_json::{Value, json};

/// Control characters, and those that YAML takes for line breaks.
const TEXT: &str = "gr\u{c3}\u{b6}\u{c3}\u{9f}e \u{0}\u{7f}\u{85}\u{2028}\u{feff}\u{ffff}";

fn status(simulation: &Simulation) -> Value {
    simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"].take()
}

fn set_lagging_group(simulation: &Simulation, group: Option<&str>) {
    let lag = GroupLag {
        records: 20_000,
        oldest: Some(clock::now() - SignedDuration::from_hours(1)),
        ..GroupLag::default()
    };
    let lags = group.map(|group| (group.to_owned(), lag));
    simulation.kafka.state().group_lags = lags.into_iter().collect();
}

#[test]
fn any_name_of_a_consumer_group_reaches_the_status_unchanged() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;

        set_lagging_group(&simulation, Some(TEXT));

        let is_listed = |simulation: &Simulation| status(simulation)["laggingGroups"][0]["group"] == TEXT;
        assert!(simulation.until(is_listed).await, "{}", status(&simulation));
    });
}

#[test]
fn an_abandoned_group_whose_age_grows_causes_no_writes() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        set_lagging_group(&simulation, Some("abandoned"));

        let has_age = |simulation: &Simulation| status(simulation)["laggingGroups"][0]["oldestUnreadAt"].is_string();
        assert!(simulation.until(has_age).await, "{}", status(&simulation));

        simulation.stay_quiet().await.unwrap();
    });
}

#[test]
fn a_topic_and_a_user_with_any_text_get_a_status() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let acl = json!({"resource": {"type": "Group", "name": TEXT}, "operations": ["Read"]});
        let user = json!({"cluster": "orders", "authentication": {"type": "ScramSha512"}, "acls": [acl]});

        simulation.put_spec(
            "KafkaTopic",
            "odd",
            &json!({"cluster": "orders", "config": {TEXT: TEXT}}),
        );
        simulation.put_spec("KafkaUser", "odd", &user);

        for plural in ["kafkatopics", "kafkausers"] {
            let has_status = |simulation: &Simulation| !simulation.condition(plural, "odd", "Ready").is_null();
            assert!(simulation.until(has_status).await, "{plural}");
        }
    });
}

#[test]
fn a_rejected_status_stops_no_restart_and_ends_with_its_cause() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.api.state().invalid = Some(("unacceptable", "status.laggingGroups"));

        set_lagging_group(&simulation, Some("unacceptable"));
        let is_reported = |simulation: &Simulation| status(simulation)["cause"] == "Failing";
        assert!(simulation.until(is_reported).await, "{}", status(&simulation));
        let next_action = status(&simulation)["nextAction"].to_string();
        assert!(next_action.contains("rejects the full status"), "{next_action}");

        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["metadata"]["annotations"]["productionkafka.dev/restart"] = json!(clock::now().to_string());
        });
        let all_restarted = |simulation: &Simulation| simulation.disruptions().len() == 6;
        assert!(simulation.until(all_restarted).await, "{:?}", simulation.taken());

        set_lagging_group(&simulation, None);
        let is_settled = |simulation: &Simulation| status(simulation)["cause"] == "Settled";
        assert!(simulation.until(is_settled).await, "{}", status(&simulation));
        assert!(simulation.disruptions().values().all(|times| *times == 1));
        simulation.assert_no_violations();
    });
}

#[test]
fn only_the_progress_of_a_first_start_waits_for_a_later_write() {
    type Change = fn(&mut ProductionKafkaStatus);

    on_one_thread(async {
        let mut simulation = Simulation::new(None);
        simulation.create();
        assert!(
            simulation
                .until(|simulation| status(simulation)["nodes"].is_array())
                .await
        );
        let old: ProductionKafkaStatus = serde_json::from_value(status(&simulation)).unwrap();

        let cases: [(Change, i64, bool); 6] = [
            (|new| new.nodes[0].message = Some("starting".into()), 1, true),
            (|new| new.nodes[0].message = Some("starting".into()), 5, false),
            (|new| new.nodes[0].phase = NodePhase::Failing, 1, false),
            (|new| new.conditions[0].reason = "Other".into(), 1, false),
            (|new| new.observed_generation = Some(9), 1, false),
            (|new| new.cause = Some("Other".into()), 1, false),
        ];
        for (number, (change, age, expected)) in cases.into_iter().enumerate() {
            let mut new = old.clone();
            change(&mut new);
            let written_at = clock::now() - SignedDuration::from_secs(age);
            assert_eq!(
                can_wait(&new, &old, written_at, clock::now()),
                expected,
                "case {number}"
            );
        }
    });
}
