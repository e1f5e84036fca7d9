//! Log levels of the resource apply while Kafka runs, and again after each restart.

use super::take_changes;
use crate::tests::simulation::{CLUSTER, Simulation, clock, on_one_thread};
use productionkafka_api::AUDIT_UNTIL;
use productionkafka_decisions::model::settings::log_levels::AUTHORIZER;
use serde_json::json;

const RAFT: &str = "org.apache.kafka.raft.KafkaRaftClient";
const REQUESTS: &str = "kafka.request.logger";

/// The level of a logger on each of these nodes.
fn levels(simulation: &Simulation, logger: &str, nodes: &[i32]) -> Vec<String> {
    let level = |id: &i32| simulation.kafka.log_levels(*id).unwrap()[logger].clone();
    nodes.iter().map(level).collect()
}

fn want(simulation: &Simulation, loggers: &serde_json::Value) {
    simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
        cluster["spec"]["logging"] = json!({"loggers": loggers});
    });
}

#[test]
fn levels_change_without_a_restart_and_survive_one() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let pods = simulation.pod_uids();

        want(
            &simulation,
            &json!({"org.apache.kafka.raft": "DEBUG", REQUESTS: "INFO"}),
        );
        simulation.settle().await.unwrap();
        assert_eq!(levels(&simulation, RAFT, &[0, 100]), ["DEBUG", "DEBUG"]);
        assert_eq!(levels(&simulation, REQUESTS, &[100, 102]), ["INFO", "INFO"]);
        assert_eq!(simulation.pod_uids(), pods);
        simulation.stay_quiet().await.unwrap();

        simulation.delete("pods", "orders-brokers-100-0");
        simulation.settle().await.unwrap();
        assert_eq!(levels(&simulation, RAFT, &[100]), ["DEBUG"]);

        simulation.kill();
        want(&simulation, &json!({REQUESTS: "INFO"}));
        simulation.settle().await.unwrap();
        assert_eq!(levels(&simulation, RAFT, &[0, 100, 101]), ["INFO", "INFO", "INFO"]);
        assert_eq!(levels(&simulation, REQUESTS, &[100]), ["INFO"]);

        want(&simulation, &json!({}));
        simulation.settle().await.unwrap();
        assert_eq!(levels(&simulation, REQUESTS, &[100]), ["WARN"]);
        let status = simulation.get(CLUSTER.0, CLUSTER.1).unwrap()["status"].take();
        assert_eq!(status["loggers"], json!(null));
        simulation.assert_no_violations();
    });
}

#[test]
fn the_authorizer_logs_allowed_requests_only_until_the_time_of_the_annotation() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let pods = simulation.pod_uids();
        let has_level = |simulation: &Simulation, level: &str| levels(simulation, AUTHORIZER, &[0, 100]) == [level; 2];

        let until = clock::now() + jiff::SignedDuration::from_hours(1);
        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["metadata"]["annotations"][AUDIT_UNTIL] = json!(until);
        });
        assert!(simulation.until(|simulation| has_level(simulation, "DEBUG")).await);

        // The operator ends before its status has the logger.
        simulation.kill();
        simulation.edit(CLUSTER.0, CLUSTER.1, |cluster| {
            cluster["status"].as_object_mut().unwrap().remove("loggers");
        });
        Simulation::pass_time(3600);
        assert!(simulation.until(|simulation| has_level(simulation, "INFO")).await);

        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();
        assert_eq!(simulation.pod_uids(), pods);
    });
}

#[test]
fn only_a_level_that_is_put_back_gets_an_event() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        take_changes(&simulation);
        want(&simulation, &json!({REQUESTS: "INFO"}));
        simulation.settle().await.unwrap();
        simulation.delete("pods", "orders-brokers-100-0");
        simulation.settle().await.unwrap();
        assert_eq!(take_changes(&simulation), Vec::<String>::new());

        let by_hand = [(REQUESTS.to_owned(), "TRACE".to_owned())];
        simulation.kafka.set_log_levels(101, by_hand.into()).unwrap();
        Simulation::pass_time(300);
        assert!(
            simulation
                .until(|simulation| levels(simulation, REQUESTS, &[101]) == ["INFO"])
                .await
        );

        let expected = format!("log levels of node 101: changed {REQUESTS} from TRACE to INFO to match the resource");
        assert_eq!(take_changes(&simulation), [expected]);
    });
}

#[test]
fn a_name_without_a_logger_is_reported() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        want(&simulation, &json!({"org.apache.kafka.rafts": "DEBUG"}));

        let is_reported = |simulation: &Simulation| {
            let stalled = simulation.condition(CLUSTER.0, CLUSTER.1, "Stalled");
            let message = stalled["message"].as_str().unwrap_or_default();
            message.contains("spec.logging.loggers[org.apache.kafka.rafts]")
        };
        assert!(simulation.until(is_reported).await);
        simulation.assert_no_violations();
    });
}
