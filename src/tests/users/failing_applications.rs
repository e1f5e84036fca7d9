//! An application that can't log in, is throttled or has a deadline shows in the statuses, which are written once for it.

use super::{put, until_ready};
use crate::overview::dependents::Dependent;
use crate::overview::entry::{Entry, Health, Topic};
use crate::overview::snapshot::{Observed, Overview};
use crate::tests::simulation::{Simulation, clock, on_one_thread};
use serde_json::{Value, json};
use std::sync::Arc;

const FAILING: &str = r#"kafka_server_socket_server_metrics_failed_authentication_rate{listener="SCRAM"} 0.1
kafka_server_socket_server_metrics_failed_authentication_total{listener="SCRAM"} 7.0
kafka_server_quota_throttle_time_ms{quota="Produce",user="app"} 800.0"#;

/// Runs for this many reconciliations of the users, while the brokers log a wrong password or not.
async fn run(simulation: &mut Simulation, rounds: usize, is_failing: bool) {
    for _ in 0..rounds {
        Simulation::pass_time(20);
        let line = format!(
            "{} INFO [SocketServer listenerType=BROKER, nodeId=100] Failed authentication with /10.9.9.7 (channelId=a) \
             (Authentication failed) (org.apache.kafka.common.network.Selector)",
            clock::now()
        );
        simulation.api.state().pod_log = if is_failing { line } else { String::new() };
        simulation.kafka.state().client_metrics = is_failing.then(|| FAILING.to_owned());
        simulation.tick().await;
    }
}

fn status(simulation: &Simulation, plural: &str, name: &str) -> Value {
    simulation.get(plural, name).unwrap()["status"].clone()
}

fn events(simulation: &Simulation, reason: &str) -> usize {
    let state = simulation.api.state();
    state.events.iter().filter(|event| event["reason"] == reason).count()
}

/// What `status` shows in a namespace that has only the user.
fn overview_of_team(simulation: &Simulation) -> Entry {
    let user = serde_json::from_value(simulation.get("kafkausers", "app").unwrap()).unwrap();
    let observed = Observed::Dependent(Arc::new(Dependent::of_user(&user)));
    Overview::of(&[observed], clock::now()).items.remove(0)
}

fn details(entry: &Entry, topic: Topic) -> String {
    let facts = entry.facts.iter().filter(|fact| fact.topic == topic);
    facts.map(|fact| fact.details.concat()).collect()
}

#[test]
fn lasting_problems_of_an_application_are_written_once_and_leave_the_cluster_healthy() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        put(&simulation, "app", &json!({}));
        until_ready(&mut simulation, "app").await;
        run(&mut simulation, 10, true).await;

        let entry = simulation.overview();
        assert_eq!(entry.diagnosis.health, Health::Healthy);
        assert!(details(&entry, Topic::Logins).starts_with("address 10.9.9.7: wrong credentials"));
        for entry in [entry, overview_of_team(&simulation)] {
            assert!(details(&entry, Topic::Quotas).starts_with("user app exceeds its producerByteRate"));
        }
        let metrics = simulation.metrics();
        assert!(metrics.contains(r#"client="address 10.9.9.7",reason="Credentials"} 1"#));
        assert!(metrics.contains(r#"user="app",quota="producerByteRate"} 1"#));

        let writes = simulation.writes();
        run(&mut simulation, 5, true).await;
        simulation.kill();
        run(&mut simulation, 7, true).await;
        assert_eq!(simulation.trace().split_off(writes), Vec::<String>::new());
        assert_eq!(events(&simulation, "Throttled"), 1);

        run(&mut simulation, 20, false).await;
        assert!(status(&simulation, "productionkafkas", "orders")["applications"].is_null());
        assert!(status(&simulation, "kafkausers", "app")["throttled"].is_null());
    });
}

#[test]
fn an_outage_of_the_brokers_ends_no_problem_of_an_application() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        run(&mut simulation, 10, true).await;
        let logins = |simulation: &Simulation| {
            status(simulation, "productionkafkas", "orders")["applications"]["failedLogins"].clone()
        };
        let before = logins(&simulation);
        assert!(before.is_array());

        simulation.kafka.state().dead.extend(100..103);
        for round in 0..16 {
            if round == 10 {
                simulation.kafka.state().dead.clear();
            }
            run(&mut simulation, 1, true).await;
            assert_eq!(logins(&simulation), before, "round {round}");
        }
    });
}

#[test]
fn a_rotation_announces_its_deadline_once() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        put(&simulation, "app", &json!({}));
        until_ready(&mut simulation, "app").await;

        simulation.edit("kafkausers", "app", |user| {
            user["spec"]["authentication"]["rotation"] = json!({"request": "next", "overlap": "1h"});
        });
        let deadline = |simulation: &Simulation| status(simulation, "kafkausers", "app")["rotation"]["until"].clone();
        assert!(simulation.until(|simulation| deadline(simulation).is_string()).await);
        simulation.kill();
        run(&mut simulation, 3, false).await;

        let until = deadline(&simulation);
        let expected = format!("the old credentials of app end at {}", until.as_str().unwrap());
        assert_eq!(details(&overview_of_team(&simulation), Topic::Rotations), expected);
        assert_eq!(events(&simulation, "RotationDeadline"), 1);
    });
}
