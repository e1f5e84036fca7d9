//! Certificates of deleted users are still valid. A later user with the same name must not give them any ACLs.

use super::application::Application;
use super::{put, rights_of, told, topic, until_deleted, until_ready, until_rejected};
use crate::tests::simulation::{Fault, Simulation, on_one_thread, sample};
use serde_json::{Value, json};

fn user(kind: &str) -> Value {
    json!({"authentication": {"type": kind}, "acls": [topic("payments", &["Read"])]})
}

/// The certificate of a deleted user, which somebody has kept.
async fn kept(simulation: &mut Simulation) -> Application {
    put(simulation, "app", &user("Mtls"));
    until_ready(simulation, "app").await;
    let kept = Application::start(simulation, "app").unwrap();
    until_deleted(simulation, "app").await;
    kept
}

fn may_nothing(simulation: &Simulation, application: &Application) -> bool {
    let principal = application.principal(simulation).unwrap();
    rights_of(simulation, &principal).is_empty()
}

#[test]
fn a_new_user_gives_an_old_certificate_no_acls() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let mut old = Vec::new();
        for round in 0..3 {
            old.push(kept(&mut simulation).await);
            if round == 1 {
                simulation.kill();
            }

            put(&simulation, "app", &user("Mtls"));
            until_ready(&mut simulation, "app").await;

            let new = Application::start(&simulation, "app").unwrap();
            assert!(new.works(&simulation, &["Allow Read payments *".to_owned()]));
            for application in &old {
                assert!(
                    may_nothing(&simulation, application),
                    "{:?}",
                    application.principal(&simulation)
                );
            }

            simulation.settle().await.unwrap();
            simulation.stay_quiet().await.unwrap();
            until_deleted(&mut simulation, "app").await;
        }

        simulation.assert_no_violations();
    });
}

/// The operator is killed at the writes after the deletion, another one in each run.
#[test]
fn a_kill_of_the_operator_gives_an_old_certificate_no_acls() {
    let again = async |simulation: &mut Simulation| {
        simulation.delete("kafkausers", "app");
        assert!(
            simulation
                .until(|simulation| simulation.get("kafkausers", "app").is_none())
                .await
        );
        put(simulation, "app", &user("Mtls"));
        until_ready(simulation, "app").await;
    };
    let ready = async || {
        let mut simulation = Simulation::ready().await;
        put(&simulation, "app", &user("Mtls"));
        until_ready(&mut simulation, "app").await;
        simulation
    };

    let writes = on_one_thread(async {
        let mut simulation = ready().await;
        let before = simulation.writes();
        again(&mut simulation).await;
        before + 1..=simulation.writes()
    });

    for fault in [Fault::KillBefore, Fault::KillUnanswered, Fault::KillAfter] {
        for write in sample(writes.clone(), 3) {
            on_one_thread(async {
                let mut simulation = ready().await;
                let old = Application::start(&simulation, "app").unwrap();

                simulation.arm_fault((write, fault));
                again(&mut simulation).await;

                assert!(may_nothing(&simulation, &old), "{fault:?} at write {write}");
                simulation.assert_no_violations();
            });
        }
    }
}

/// The first certificate was replaced because somebody else had its key.
#[test]
fn a_lost_secret_gives_an_old_certificate_no_acls() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        put(&simulation, "app", &user("Mtls"));
        until_ready(&mut simulation, "app").await;
        let old = Application::start(&simulation, "app").unwrap();

        simulation.edit("kafkausers", "app", |user| {
            user["spec"]["authentication"]["rotation"] = json!({"request": "1", "overlap": "2s"});
        });
        assert!(simulation.until(|simulation| may_nothing(simulation, &old)).await);
        simulation.settle().await.unwrap();

        simulation.kill();
        simulation.delete("secrets", "app-kafka-credentials");
        assert!(
            simulation
                .until(|simulation| Application::start(simulation, "app").is_some())
                .await
        );
        simulation.settle().await.unwrap();

        let new = Application::start(&simulation, "app").unwrap();
        assert!(new.works(&simulation, &["Allow Read payments *".to_owned()]));
        assert!(may_nothing(&simulation, &old));
        simulation.assert_no_violations();
    });
}

#[test]
fn a_user_with_another_authentication_type_waits_until_the_old_certificate_expires() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let old = kept(&mut simulation).await;
        put(&simulation, "app", &user("ScramSha512"));
        let mut external = user("External");
        external["authentication"]["principalName"] = json!("app");
        put(&simulation, "other", &external);

        until_rejected(&mut simulation, "app", "NameTaken").await;
        let says = told(&simulation, "app");
        assert!(
            says.contains("2026-08-30") && says.contains("orders-former-users"),
            "{says}"
        );
        for _ in 0..60 {
            simulation.tick().await;
            assert!(may_nothing(&simulation, &old));
        }

        // An administrator knows that nobody else has the key, and removes the entry.
        simulation.edit("configmaps", "orders-former-users", |map| {
            map["data"].as_object_mut().unwrap().remove("app").unwrap();
        });
        until_ready(&mut simulation, "app").await;
        simulation.assert_no_violations();
    });
}
