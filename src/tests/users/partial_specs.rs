//! Of a user's rejected edit, only what takes access away is applied.

use super::application::Application;
use super::{put, rights_of, told, topic, until_ready, until_rejected};
use crate::tests::simulation::{Simulation, on_one_thread, secrets};
use serde_json::{Value, json};

/// Removes a role and adds a Deny and a quota, together with a mistake, and waits for all three.
async fn narrow_despite(simulation: &mut Simulation, name: &str, reason: &str, mistake: fn(&mut Value)) {
    simulation.edit("kafkausers", name, |user| {
        let spec = &mut user["spec"];
        let mut denial = topic("cards", &["Read"]);
        denial["permission"] = json!("Deny");
        spec["roles"] = json!([]);
        spec["acls"] = json!([topic("news", &["Read"]), denial, topic("waits", &["Read"])]);
        spec["quotas"] = json!({"requestPercentage": 50});
        mistake(spec);
    });
    until_rejected(simulation, name, reason).await;

    let is_narrowed = |simulation: &Simulation| {
        let has_quota = format!("{:?}", simulation.kafka.state().quotas).contains(name);
        has_quota && rights_of(simulation, &format!("User:{name}")) == ["Deny Read cards *", "Allow Read news *"]
    };
    let narrowed = simulation.until(is_narrowed).await;
    assert!(narrowed, "{name}: {:?}", rights_of(simulation, &format!("User:{name}")));
}

async fn with_user(simulation: &mut Simulation, name: &str, kind: &str) {
    let role = json!({"type": "Producer", "topic": {"name": "salaries"}});
    let spec = json!({"authentication": {"type": kind}, "roles": [role], "acls": [topic("news", &["Read"])]});
    put(simulation, name, &spec);
    until_ready(simulation, name).await;
}

#[test]
fn a_rejected_user_is_not_ready_while_kafka_is_briefly_away() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        with_user(&mut simulation, "app", "ScramSha512").await;
        let wrong_host = |spec: &mut Value| spec["acls"][0]["hosts"] = json!(["db.local"]);
        narrow_despite(&mut simulation, "app", "Invalid", wrong_host).await;
        simulation.settle().await.unwrap();

        for id in 100..103 {
            simulation.delete("pods", &format!("orders-brokers-{id}-0"));
        }

        for _ in 0..30 {
            simulation.tick().await;
            let ready = simulation.condition("kafkausers", "app", "Ready");
            assert_eq!(ready["status"], "False", "{ready}");
        }
    });
}

#[test]
fn a_removed_role_and_a_new_deny_take_effect_beside_a_mistake() {
    type Mistake = fn(&mut Value);
    let cases: [(&str, &str, &str, Mistake); 4] = [
        ("wrong-host", "ScramSha512", "Invalid", |spec| {
            spec["acls"][0]["hosts"] = json!(["db.local"]);
        }),
        ("wrong-overlap", "Mtls", "Invalid", |spec| {
            spec["authentication"]["rotation"] = json!({"overlap": "soon"});
        }),
        ("wrong-listener", "Mtls", "NoListener", |spec| {
            spec["listener"] = json!("none");
        }),
        ("no-password", "ScramSha512", "PasswordUnusable", |spec| {
            spec["authentication"]["passwordFrom"] = json!({"secretName": "missing"});
        }),
    ];

    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        for (name, kind, reason, mistake) in cases {
            with_user(&mut simulation, name, kind).await;
            narrow_despite(&mut simulation, name, reason, mistake).await;
        }

        simulation.kill();
        for _ in 0..20 {
            simulation.tick().await;
        }
        simulation.stay_quiet().await.unwrap();
        for (name, ..) in cases {
            let status = simulation.get("kafkausers", name).unwrap()["status"].take();
            assert_eq!(
                status["acls"],
                json!(["Deny Read Topic cards from *", "Allow Read Topic news from *"])
            );
        }
        simulation.assert_no_violations();
    });
}

#[test]
fn a_leaked_password_is_replaced_beside_an_invalid_acl() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        with_user(&mut simulation, "app", "ScramSha512").await;
        let thief = Application::start(&simulation, "app").unwrap();

        simulation.edit("kafkausers", "app", |user| {
            user["spec"]["acls"][0]["hosts"] = json!(["db.local"]);
            user["spec"]["authentication"]["rotation"] = json!({"request": "leaked", "overlap": "1s"});
        });
        assert!(
            simulation
                .until(|simulation| thief.principal(simulation).is_none())
                .await
        );
        assert!(
            Application::start(&simulation, "app")
                .unwrap()
                .principal(&simulation)
                .is_some()
        );
    });
}

#[test]
fn an_unreadable_rotation_is_reported_and_changes_no_credentials() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        with_user(&mut simulation, "app", "Mtls").await;
        let first = Application::start(&simulation, "app").unwrap();
        simulation.edit("kafkausers", "app", |user| {
            user["spec"]["authentication"]["rotation"] = json!({"request": "1", "overlap": "1s"});
        });
        assert!(simulation.until(|simulation| first.works(simulation, &[])).await);
        simulation.settle().await.unwrap();
        let second = Application::start(&simulation, "app").unwrap();
        let acls = rights_of(&simulation, "User:app~2");

        simulation.kill();
        simulation.edit("secrets", "app-kafka-credentials", |secret| {
            secret["data"]["rotation.json"] = json!(secrets::encoded("{"));
        });
        assert!(
            simulation
                .until(|simulation| told(simulation, "app").contains("rotation.json can't be read"))
                .await
        );
        assert!(second.works(&simulation, &acls) && first.works(&simulation, &[]));

        // The message advises this.
        simulation.edit("secrets", "app-kafka-credentials", |secret| {
            secret["data"].as_object_mut().unwrap().remove("rotation.json");
        });
        simulation.edit("kafkausers", "app", |user| {
            user["spec"]["authentication"] = json!({"type": "Mtls"});
        });
        until_ready(&mut simulation, "app").await;
        assert!(second.works(&simulation, &acls) && first.works(&simulation, &[]));
    });
}
