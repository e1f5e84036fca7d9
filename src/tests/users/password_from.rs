//! Passwords from Secrets of users. An annotation on the Secret names the users that may have the password.

use super::application::Application;
use super::{is_ready, password_of, put, told, topic, until_ready, until_rejected};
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
fn a_reference_to_a_secret_without_the_annotation_works_until_it_is_edited() {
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
        simulation.put("secrets", "payroll", unnamed(PASSWORD));

        let application = Application::start(&simulation, "team-a").unwrap();
        let warns =
            |simulation: &Simulation| told(simulation, "team-a").contains("productionkafka.dev/password-of: team-a");
        assert!(
            simulation
                .until(|simulation| warns(simulation) && is_ready(simulation, "team-a"))
                .await
        );
        assert_eq!(Application::start(&simulation, "team-a"), Some(application));
        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();

        simulation.put("secrets", "payroll", unnamed("another-password-of-the-payroll"));
        simulation.edit("kafkausers", "team-a", |user| {
            user["spec"]["acls"] = json!([topic("payments", &["Read"])]);
        });
        let follows = |simulation: &Simulation| password(simulation, "team-a") == "another-password-of-the-payroll";
        assert!(simulation.until(follows).await);
        until_ready(&mut simulation, "team-a").await;

        simulation.put("secrets", "vault", unnamed("a-password-out-of-the-vault"));
        simulation.edit("kafkausers", "team-a", |user| {
            user["spec"]["authentication"]["passwordFrom"]["secretName"] = json!("vault");
        });
        until_rejected(&mut simulation, "team-a", "PasswordUnusable").await;

        simulation.edit("kafkausers", "team-a", |user| {
            user["spec"]["authentication"]["passwordFrom"]["secretName"] = json!("payroll");
        });
        until_rejected(&mut simulation, "team-a", "PasswordUnusable").await;
        assert!(follows(&simulation), "it keeps its password");

        // The owner of the Secret can add the annotation, and remove it again.
        simulation.put(
            "secrets",
            "payroll",
            password_of("team-a", "another-password-of-the-payroll"),
        );
        until_ready(&mut simulation, "team-a").await;
        assert!(!warns(&simulation));

        simulation.put("secrets", "payroll", unnamed("a-third-password-of-the-payroll"));
        until_rejected(&mut simulation, "team-a", "PasswordUnusable").await;
        simulation.assert_no_violations();
    });
}
