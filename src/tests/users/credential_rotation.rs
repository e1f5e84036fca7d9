//! Rotation of credentials: applications that read the Secret before it can work until the overlap ends, and those that
//! read it afterwards can work immediately.

use super::application::Application;
use super::{is_ready, password_of, put, rights_of, topic, until_ready};
use crate::tests::simulation::{Fault, Simulation, on_one_thread, sample, secrets};
use productionkafka_decisions::stored::passwords::derived_iterations;
use productionkafka_kafka_client::users::scram;
use productionkafka_kafka_client::{ScramMechanism, Secret};
use serde_json::{Value, json};
use std::collections::HashMap;

const OVERLAP: i64 = 60;

/// A ready user, and its ACLs.
async fn ready(kind: &str) -> (Simulation, Vec<String>) {
    let mut simulation = Simulation::ready().await;
    put(
        &simulation,
        "app",
        &json!({"authentication": {"type": kind}, "acls": [topic("payments", &["Read", "Write"])]}),
    );
    until_ready(&mut simulation, "app").await;

    let rights = rights_of(&simulation, "User:app");
    assert_eq!(rights.len(), 2);
    (simulation, rights)
}

fn ask(simulation: &Simulation, request: &str) {
    simulation.edit("kafkausers", "app", |user| {
        user["spec"]["authentication"]["rotation"] = json!({"request": request, "overlap": format!("{OVERLAP}s")});
    });
}

/// Rotates the credentials once. At any time, an application that starts at that moment must work, and the one that
/// started first must work until the overlap ends.
async fn turn(simulation: &mut Simulation, rights: &[String]) -> (Application, Application) {
    let first = Application::start(simulation, "app").unwrap();
    ask(simulation, "1");

    let mut second = first.clone();
    let mut changed_at = None;
    for tick in 0..400 {
        simulation.tick().await;
        let now = Application::start(simulation, "app").unwrap();
        assert!(now.works(simulation, rights), "a new application after {tick} ticks");

        if now != first && changed_at.is_none() {
            second = now.clone();
            changed_at = Some(tick);
        }

        let overlaps = changed_at.is_none_or(|changed| (tick - changed) * 2 < OVERLAP);
        if overlaps {
            assert!(
                first.works(simulation, rights),
                "the first application after {tick} ticks"
            );
        }
        assert!(
            second.works(simulation, rights),
            "the second application after {tick} ticks"
        );

        let is_over = simulation.get("kafkausers", "app").unwrap()["status"]["rotation"].is_null();
        if changed_at.is_some() && is_over && is_ready(simulation, "app") {
            return (first, second);
        }
    }

    panic!("it never ends");
}

#[test]
fn a_password_opens_the_second_mechanism_only_while_the_spec_asks_for_both() {
    on_one_thread(async {
        let (mut simulation, _) = ready("ScramSha512").await;
        let secret = simulation.get("secrets", "app-kafka-credentials").unwrap();
        let password = secrets::texts(&secret)["password"].clone();

        for has_both in [true, false] {
            simulation.edit("kafkausers", "app", |user| {
                user["spec"]["authentication"]["bothMechanisms"] = has_both.into();
            });
            simulation.tick().await;
            until_ready(&mut simulation, "app").await;

            let opens = |mechanism| secrets::opens_by(&simulation.kafka.state(), mechanism, "app", &password);
            assert!(opens(ScramMechanism::Sha512));
            assert_eq!(opens(ScramMechanism::Sha256), has_both);
        }
    });
}

#[test]
fn a_password_is_rotated_while_applications_run() {
    on_one_thread(async {
        let (mut simulation, rights) = ready("ScramSha512").await;
        let (first, second) = turn(&mut simulation, &rights).await;

        assert_eq!(first.principal(&simulation), None, "the old password is out");
        let third = Application::start(&simulation, "app").unwrap();
        assert_eq!(second, third, "it doesn't have to read the Secret twice");
        for mechanism in [ScramMechanism::Sha256, ScramMechanism::Sha512] {
            assert!(
                third.opens_by(&simulation, mechanism),
                "{mechanism:?}: once the old one is out, by both"
            );
        }

        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();

        simulation.edit("kafkausers", "app", |user| {
            user["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
        });
        let gone = |simulation: &Simulation| !simulation.kafka.state().scram.keys().any(|(user, _)| user == "app");
        assert!(simulation.until(gone).await, "both credentials go with the user");
        assert!(
            !simulation
                .violations()
                .iter()
                .any(|violation| violation.contains("two changes"))
        );
    });
}

/// Kafka can't revoke a certificate, but its principal can lose all ACLs.
#[test]
fn a_former_certificate_loses_its_acls() {
    on_one_thread(async {
        let (mut simulation, rights) = ready("Mtls").await;

        let (first, second) = turn(&mut simulation, &rights).await;
        assert_eq!(first.principal(&simulation).as_deref(), Some("User:app"));
        assert_eq!(
            rights_of(&simulation, "User:app"),
            Vec::<String>::new(),
            "the old certificate may do nothing"
        );
        assert_eq!(second.principal(&simulation).as_deref(), Some("User:app~2"));
        let status = simulation.get("kafkausers", "app").unwrap()["status"].clone();
        assert_eq!(status["principal"], "User:app~2");

        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}

/// The operator is killed at the writes of a rotation, another one in each run. No application may be affected.
#[test]
fn a_kill_during_a_rotation_does_not_affect_applications() {
    for kind in ["ScramSha512", "Mtls"] {
        let writes = on_one_thread(async {
            let (mut simulation, rights) = ready(kind).await;
            let before = simulation.writes();
            turn(&mut simulation, &rights).await;
            before + 1..=simulation.writes()
        });

        for fault in [Fault::KillBefore, Fault::KillUnanswered, Fault::KillAfter] {
            for write in sample(writes.clone(), 2) {
                on_one_thread(async {
                    let (mut simulation, rights) = ready(kind).await;
                    simulation.arm_fault((write, fault));
                    turn(&mut simulation, &rights).await;
                    simulation.assert_no_violations();
                });
            }
        }
    }
}

#[test]
fn a_password_from_a_secret_is_applied_and_so_are_its_changes() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let secret = |text: &str| password_of("app", text);
        let spec = json!({"authentication": {"type": "ScramSha512", "passwordFrom": {"secretName": "mine"},
            "rotation": {"overlap": format!("{OVERLAP}s")}}, "acls": [topic("payments", &["Read"])]});

        put(&simulation, "app", &spec);
        for _ in 0..5 {
            simulation.tick().await;
        }

        let says = simulation.condition("kafkausers", "app", "Stalled");
        assert_eq!(
            (&says["status"], &says["reason"]),
            (&json!("True"), &json!("PasswordUnusable")),
            "{says}"
        );
        assert!(
            says["message"]
                .as_str()
                .unwrap()
                .contains("spec.authentication.passwordFrom"),
            "{says}"
        );

        simulation.put("secrets", "mine", secret("a-password-of-mine\n"));
        assert!(
            simulation
                .until(|simulation| {
                    let says = simulation.condition("kafkausers", "app", "Stalled");
                    says["message"]
                        .as_str()
                        .unwrap_or_default()
                        .contains("trailing newline")
                })
                .await
        );

        simulation.put("secrets", "mine", secret("a-password-of-mine"));
        until_ready(&mut simulation, "app").await;
        let rights = rights_of(&simulation, "User:app");
        let first = Application::start(&simulation, "app").unwrap();
        assert!(first.works(&simulation, &rights));

        simulation.put("secrets", "mine", secret("another-password-of-mine"));
        for _ in 0..45 {
            simulation.tick().await;
            let current = Application::start(&simulation, "app").unwrap();
            assert!(current.works(&simulation, &rights));
            if current != first && current.opens_by(&simulation, ScramMechanism::Sha512) {
                break;
            }
        }

        let second = Application::start(&simulation, "app").unwrap();
        assert_ne!(first, second);
        assert!(second.works(&simulation, &rights) && second.opens_by(&simulation, ScramMechanism::Sha512));
        assert!(
            first.opens_by(&simulation, ScramMechanism::Sha256),
            "the old one works with the other mechanism"
        );

        for _ in 0..100 {
            simulation.tick().await;
        }
        assert_eq!(first.principal(&simulation), None);
        simulation.assert_no_violations();
    });
}

/// Two passwords that version 0.1.0 considered equal, because it only compared some bits of their hashes.
fn alike() -> (String, String) {
    let mut seen = HashMap::new();
    let mut passwords = (0..).map(|number| format!("a-password-of-mine-{number}"));
    passwords
        .find_map(|password| {
            Some((
                seen.insert(derived_iterations(&password, false), password.clone())?,
                password,
            ))
        })
        .unwrap()
}

/// Rotates to a password that looks equal, until both are valid. Returns both, and an application with the old one.
async fn overlapping() -> (Simulation, (String, String), Application) {
    let mut simulation = Simulation::ready().await;
    let (old, new) = alike();
    let spec = json!({"authentication": {"type": "ScramSha512", "passwordFrom": {"secretName": "mine"},
        "rotation": {"overlap": format!("{OVERLAP}s")}}});
    simulation.put("secrets", "mine", password_of("app", &old));
    put(&simulation, "app", &spec);
    until_ready(&mut simulation, "app").await;
    let first = Application::start(&simulation, "app").unwrap();

    simulation.put("secrets", "mine", password_of("app", &new));
    let overlaps = |simulation: &Simulation| {
        simulation.get("kafkausers", "app").unwrap()["status"]["rotation"]["phase"] == "Overlapping"
    };
    assert!(simulation.until(overlaps).await);

    (simulation, (old, new), first)
}

async fn ends(mut simulation: Simulation, first: &Application) {
    for _ in 0..OVERLAP {
        simulation.tick().await;
    }

    let second = Application::start(&simulation, "app").unwrap();
    for mechanism in [ScramMechanism::Sha256, ScramMechanism::Sha512] {
        let opens = [first, &second].map(|application| application.opens_by(&simulation, mechanism));
        assert_eq!(opens, [false, true], "{mechanism:?}: the old password, the new one");
    }

    simulation.settle().await.unwrap();
    simulation.stay_quiet().await.unwrap();
    simulation.assert_no_violations();
}

#[test]
fn the_old_password_becomes_invalid_even_if_the_new_one_looks_equal() {
    on_one_thread(async {
        let (simulation, _, first) = overlapping().await;
        ends(simulation, &first).await;
    });
}

#[test]
fn the_old_password_becomes_invalid_even_if_version_0_1_0_started_the_rotation() {
    on_one_thread(async {
        let (mut simulation, (old, new), first) = overlapping().await;
        simulation.kill();

        simulation.edit("secrets", "app-kafka-credentials", |secret| {
            let mut rotation: Value = serde_json::from_str(&secrets::texts(secret)["rotation.json"]).unwrap();
            rotation.as_object_mut().unwrap().remove("iterations").unwrap();
            secret["data"]["rotation.json"] = secrets::encoded(&rotation.to_string());
        });
        for (mechanism, password) in [(ScramMechanism::Sha512, &old), (ScramMechanism::Sha256, &new)] {
            let salt = scram::random_salt().unwrap();
            let iterations = derived_iterations(password, false);
            let stored = scram::credential(mechanism, "app", &Secret::new(password.clone()), salt, iterations);
            let mut kafka = simulation.kafka.state();
            kafka.scram.insert(("app".to_owned(), mechanism), stored.unwrap());
        }

        ends(simulation, &first).await;
    });
}
