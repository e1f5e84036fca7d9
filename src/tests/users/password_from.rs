//! Passwords from Secrets of users. An annotation on the Secret names the users that may have the password.

use super::application::Application;
use super::{password_of, put, told, until_ready, until_rejected};
use crate::tests::simulation::{Simulation, on_one_thread};
use serde_json::{Value, json};

const PASSWORD: &str = "password-of-the-payroll-database";

fn user() -> Value {
    json!({"authentication": {"type": "ScramSha512", "passwordFrom": {"secretName": "payroll"},
        "rotation": {"overlap": "10s"}}})
}

fn password(simulation: &Simulation, name: &str) -> String {
    let secret = simulation.get("secrets", &format!("{name}-kafka-credentials")).unwrap();
    crate::tests::simulation::secrets::texts(&secret)["password"].clone()
}

#[test]
fn a_secret_for_another_user_is_not_used_and_its_content_is_not_revealed() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        put(&simulation, "team-a", &user());
        until_rejected(&mut simulation, "team-a", "PasswordUnusable").await;
        let absent = told(&simulation, "team-a");
        assert!(absent.contains("productionkafka.dev/password-of: team-a"), "{absent}");

        let with = |path: &str, value: Value| {
            let mut secret = password_of("team-a", PASSWORD);
            *secret.pointer_mut(path).unwrap() = value;
            secret
        };
        let mut token = password_of("team-a", PASSWORD);
        token["type"] = json!("kubernetes.io/service-account-token");
        let mut without_key = password_of("team-b", PASSWORD);
        without_key["data"] = json!({});
        let mut labelled = password_of("team-a", PASSWORD);
        labelled["metadata"]["labels"] = json!({"app.kubernetes.io/managed-by": "productionkafka"});
        let others = [
            with("/metadata/annotations", json!({})),
            password_of("team-b, team-aa", PASSWORD),
            password_of("team-b", "short"),
            without_key,
            token,
            labelled,
        ];

        for secret in others {
            let shown = secret["metadata"].to_string();
            simulation.put("secrets", "payroll", secret);
            for _ in 0..40 {
                simulation.tick().await;
            }

            assert_eq!(told(&simulation, "team-a"), absent, "{shown}");
            assert!(
                simulation.get("secrets", "team-a-kafka-credentials").is_none(),
                "{shown}"
            );
            simulation.delete("secrets", "payroll");
        }

        let mut shared = password_of("team-b, team-a", PASSWORD);
        shared["type"] = json!("kubernetes.io/basic-auth");
        simulation.put("secrets", "payroll", shared);
        until_ready(&mut simulation, "team-a").await;
        assert_eq!(password(&simulation, "team-a"), PASSWORD);
        simulation.assert_no_violations();
    });
}

/// Version 0.1.0 accepted Secrets without the annotation.
#[test]
fn a_secret_without_the_annotation_is_not_read_for_an_existing_user_either() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.put("secrets", "payroll", password_of("team-a", PASSWORD));
        put(&simulation, "team-a", &user());
        until_ready(&mut simulation, "team-a").await;
        simulation.settle().await.unwrap();

        simulation.kill();
        simulation.edit("kafkausers", "team-a", |user| {
            user["status"].as_object_mut().unwrap().remove("applied").unwrap();
        });
        let unnamed = |text: &str| {
            let mut secret = password_of("team-a", text);
            secret["metadata"] = json!({});
            secret
        };
        let application = Application::start(&simulation, "team-a").unwrap();
        simulation.put("secrets", "payroll", unnamed("another-password-of-the-payroll"));

        until_rejected(&mut simulation, "team-a", "PasswordUnusable").await;
        assert_eq!(password(&simulation, "team-a"), PASSWORD);
        assert!(application.principal(&simulation).is_some(), "it keeps its password");

        simulation.put("secrets", "payroll", password_of("team-a", PASSWORD));
        until_ready(&mut simulation, "team-a").await;
        simulation.assert_no_violations();
    });
}
