//! Incidents in which two or three things happen to a user. Each test says what must happen.

use super::application::Application;
use super::{password_of, put, rights_of, told, topic, until_deleted, until_ready, until_rejected};
use crate::controller::users::reconciliation::CHUNK;
use crate::k8s::resource_cache::OVER_LIMIT_REASON;
use crate::tests::incidents::{created_again, restart_short_of_memory, ticks};
use crate::tests::simulation::{Fault, Simulation, on_one_thread, secrets};
use productionkafka_kafka_client::ScramMechanism;
use serde_json::{Value, json};

const READS: &str = "Allow Read payments *";

fn user(kind: &str) -> Value {
    json!({"authentication": {"type": kind}, "acls": [topic("payments", &["Read"])]})
}

fn many_acls() -> Value {
    let read_rule = |number: usize| topic(&format!("shop-{number:0240}"), &["Read"]);
    (0..250).map(read_rule).collect()
}

fn rotate(simulation: &Simulation, name: &str) {
    simulation.edit("kafkausers", name, |user| {
        user["spec"]["authentication"]["rotation"] = json!({"request": "1", "overlap": "2s"});
    });
}

/// The user `shop`, whose certificate was rotated, and an application with the second certificate.
async fn rotated() -> (Simulation, Application) {
    let mut simulation = Simulation::ready().await;
    put(&simulation, "shop", &user("Mtls"));
    until_ready(&mut simulation, "shop").await;

    rotate(&simulation, "shop");
    assert!(
        simulation
            .until(|simulation| rights_of(simulation, "User:shop").is_empty())
            .await
    );
    simulation.settle().await.unwrap();

    let application = Application::start(&simulation, "shop").unwrap();
    assert_eq!(application.principal(&simulation).unwrap(), "User:shop~2");
    assert!(application.works(&simulation, &[READS.to_owned()]));
    (simulation, application)
}

/// An edit of `shop` is rejected. Later the operator restarts.
async fn reject_and_restart(simulation: &mut Simulation) {
    simulation.edit("kafkausers", "shop", |user| {
        user["spec"]["acls"][0]["hosts"] = json!(["10.0.0.0/8"]);
    });
    until_rejected(simulation, "shop", "Invalid").await;

    simulation.kill();
    ticks(simulation, 40).await;
}

/// A cluster has more users than one reconciliation reads Secrets of. A restart of the operator must change no ACL.
#[test]
fn a_restart_of_the_operator_takes_no_acls_from_a_rotated_certificate() {
    on_one_thread(async {
        let (mut simulation, application) = rotated().await;
        for number in 0..CHUNK {
            let spec = json!({"authentication": {"type": "External"}});
            put(&simulation, &format!("app-{number}"), &spec);
        }
        simulation.settle().await.unwrap();

        simulation.kill();
        let mut locked_out = Vec::new();
        for tick in 0..40 {
            simulation.tick().await;
            if !application.works(&simulation, &[READS.to_owned()]) {
                locked_out.push(tick);
            }
        }

        assert!(locked_out.is_empty(), "it has no ACLs in the ticks {locked_out:?}");
    });
}

/// The same user is deleted and created again. Its last certificate must get no ACLs.
#[test]
fn the_last_certificate_of_a_rejected_user_is_recorded() {
    on_one_thread(async {
        let (mut simulation, old) = rotated().await;
        reject_and_restart(&mut simulation).await;
        let reported = simulation.get("kafkausers", "shop").unwrap()["status"]["principal"].clone();

        until_deleted(&mut simulation, "shop").await;
        ticks(&mut simulation, 5).await;
        put(&simulation, "shop", &user("Mtls"));
        until_ready(&mut simulation, "shop").await;

        assert!(
            old.works(&simulation, &[]),
            "the old certificate may {:?}; the status had the principal {reported}",
            rights_of(&simulation, "User:shop~2")
        );
    });
}

/// Deletes a user while the pod of its ACL Job hasn't started yet. Then the pod runs.
async fn delete_before_its_job_runs(simulation: &mut Simulation, name: &str) {
    assert_eq!(simulation.running_jobs(), 1);

    simulation.delete("kafkausers", name);
    simulation.work_without_kubernetes(6).await;
    assert!(
        simulation
            .until(|simulation| simulation.get("kafkausers", name).is_none())
            .await
    );
    ticks(simulation, 100).await;
}

/// The API server creates an ACL Job, but its answer is lost. A user that is deleted before the Job has run must keep
/// no ACLs: its certificate is still valid.
#[test]
fn a_job_whose_creation_was_not_confirmed_gives_a_deleted_user_no_acls() {
    on_one_thread(async {
        let last_job = |simulation: &Simulation| {
            let trace = simulation.trace();
            trace.iter().rposition(|call| call.starts_with("PATCH jobs/")).unwrap()
        };

        let mut undisturbed = Simulation::ready().await;
        put(&undisturbed, "shop", &user("Mtls"));
        undisturbed.work_without_kubernetes(6).await;

        let mut simulation = Simulation::ready().await;
        simulation.arm_fault((last_job(&undisturbed) + 1, Fault::LoseAnswer));
        put(&simulation, "shop", &user("Mtls"));
        simulation.work_without_kubernetes(6).await;
        assert!(
            Application::start(&simulation, "shop").is_some(),
            "it has a certificate"
        );

        delete_before_its_job_runs(&mut simulation, "shop").await;
        assert_eq!(rights_of(&simulation, "User:shop"), [""; 0]);
    });
}

/// A second resource with the same `principalName` was rejected. The first one is deleted because its password has
/// leaked. That password must stop working, at the latest when no resource is left.
#[test]
fn a_rejected_twin_does_not_keep_the_password_of_a_deleted_user() {
    let mut found = Vec::new();
    for kind in ["ScramSha512", "External"] {
        on_one_thread(async {
            let mut simulation = Simulation::ready().await;
            put(&simulation, "shop", &user("ScramSha512"));
            until_ready(&mut simulation, "shop").await;
            let leaked = Application::start(&simulation, "shop").unwrap();

            let mut twin = user(kind);
            twin["authentication"]["principalName"] = json!("shop");
            put(&simulation, "twin", &twin);
            until_rejected(&mut simulation, "twin", "NameTaken").await;

            until_deleted(&mut simulation, "shop").await;
            ticks(&mut simulation, 40).await;
            let reason = simulation.condition("kafkausers", "twin", "Ready")["reason"].clone();
            let before = leaked.works(&simulation, &[READS.to_owned()]);

            until_deleted(&mut simulation, "twin").await;
            ticks(&mut simulation, 40).await;
            if leaked.principal(&simulation).is_some() {
                let rights = rights_of(&simulation, "User:shop");
                found.push(format!(
                    "{kind} twin says {reason}, the password works: {before}; \
                     without any resource it logs in and may {rights:?}"
                ));
            }
        });
    }

    assert!(found.is_empty(), "{found:#?}");
}

/// The older twin would get the name, and can't take over. The younger one could, but doesn't get the name.
#[test]
fn two_twins_do_not_keep_the_password_of_a_deleted_user() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        put(&simulation, "shop", &user("ScramSha512"));
        until_ready(&mut simulation, "shop").await;
        let leaked = Application::start(&simulation, "shop").unwrap();

        let mut twin = user("ScramSha512");
        twin["authentication"]["principalName"] = json!("shop");
        put(&simulation, "first-twin", &twin);
        until_rejected(&mut simulation, "first-twin", "NameTaken").await;

        simulation.put(
            "secrets",
            "brought",
            password_of("second-twin", "another-password-0123456789"),
        );
        twin["authentication"]["passwordFrom"] = json!({"secretName": "brought", "key": "password"});
        put(&simulation, "second-twin", &twin);
        until_rejected(&mut simulation, "second-twin", "NameTaken").await;

        until_deleted(&mut simulation, "shop").await;
        assert_eq!(leaked.principal(&simulation), None);
        until_ready(&mut simulation, "first-twin").await;
    });
}

#[test]
fn a_rotation_that_is_requested_during_another_one_follows_it() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        for (request, count) in [("1", 2), ("2", 90)] {
            simulation.edit("kafkausers", "payments-mtls", |user| {
                user["spec"]["authentication"]["rotation"] = json!({"request": request, "overlap": "10s"});
            });
            ticks(&mut simulation, count).await;
        }

        let user = simulation.get("kafkausers", "payments-mtls").unwrap();
        assert_eq!(user["status"]["principal"], "User:payments-mtls~3");
    });
}

/// A running operator puts a deleted Secret back with its password. One that has restarted can't, but it must not
/// replace the password that applications use without a request.
#[test]
fn a_lost_secret_does_not_replace_the_password_unasked() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let application = Application::start(&simulation, "payments-app").unwrap();

        simulation.kill();
        simulation.delete("secrets", "payments-app-kafka-credentials");
        ticks(&mut simulation, 20).await;

        assert!(
            application.principal(&simulation).is_some(),
            "the application can't log in; the user says: {}",
            told(&simulation, "payments-app")
        );

        rotate(&simulation, "payments-app");
        until_ready(&mut simulation, "payments-app").await;
        assert!(
            Application::start(&simulation, "payments-app")
                .unwrap()
                .principal(&simulation)
                .is_some(),
            "a request brings a new one"
        );
    });
}

/// The message of a user that is over the limit says "delete some of them". A deleted user must lose its access.
#[test]
fn an_edit_over_the_limit_is_reported_and_the_user_can_be_deleted() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        put(&simulation, "shop", &user("ScramSha512"));
        until_ready(&mut simulation, "shop").await;
        let application = Application::start(&simulation, "shop").unwrap();

        restart_short_of_memory(&mut simulation, "kafkausers");
        ticks(&mut simulation, 5).await;
        until_ready(&mut simulation, "shop").await;

        simulation.edit("kafkausers", "shop", |user| user["spec"]["acls"] = many_acls());
        until_rejected(&mut simulation, "shop", OVER_LIMIT_REASON).await;
        simulation.kill();
        ticks(&mut simulation, 20).await;
        assert!(
            application.works(&simulation, &[READS.to_owned()]),
            "it keeps what it has"
        );

        until_deleted(&mut simulation, "shop").await;
        assert_eq!(
            (
                application.principal(&simulation),
                rights_of(&simulation, "User:shop").len()
            ),
            (None, 0)
        );
    });
}

#[test]
fn a_rejected_user_keeps_the_acls_of_its_rotated_certificate() {
    on_one_thread(async {
        let (mut simulation, application) = rotated().await;
        reject_and_restart(&mut simulation).await;
        assert!(application.works(&simulation, &[READS.to_owned()]));
    });
}

#[test]
fn a_job_that_prepares_a_rotation_gives_a_deleted_user_no_acls() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        put(&simulation, "shop", &user("Mtls"));
        simulation.settle().await.unwrap();

        rotate(&simulation, "shop");
        simulation.work_without_kubernetes(3).await;
        delete_before_its_job_runs(&mut simulation, "shop").await;

        assert_eq!(rights_of(&simulation, "User:shop~2"), [""; 0]);
    });
}

#[test]
fn the_certificate_of_a_user_that_was_deleted_without_its_cluster_is_recorded() {
    on_one_thread(async {
        let (mut simulation, old) = rotated().await;

        created_again(&mut simulation, |simulation, _| simulation.delete("kafkausers", "shop")).await;
        put(&simulation, "shop", &user("Mtls"));
        simulation.settle().await.unwrap();

        assert!(
            old.works(&simulation, &[]),
            "{:?}",
            rights_of(&simulation, "User:shop~2")
        );
    });
}

#[test]
fn the_record_of_deleted_users_is_restored() {
    on_one_thread(async {
        let (mut simulation, _) = rotated().await;
        until_deleted(&mut simulation, "shop").await;

        let record = |simulation: &Simulation| {
            simulation
                .get("configmaps", "orders-former-users")
                .map(|map| map["data"].clone())
        };
        let before = record(&simulation).unwrap();

        simulation.delete("configmaps", "orders-former-users");
        ticks(&mut simulation, 15).await;

        assert_eq!(record(&simulation), Some(before));
    });
}

#[test]
fn a_new_password_from_a_secret_works_with_sha_512_at_once() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let reference =
            json!({"type": "ScramSha512", "passwordFrom": {"secretName": "shop-password", "key": "password"}});
        put(&simulation, "shop", &json!({"authentication": reference}));

        for password in [
            "first-password-0123456789",
            "second-password-0123456789",
            "third-password-0123456789",
        ] {
            simulation.put("secrets", "shop-password", password_of("shop", password));
            // The Secret is read once a minute.
            ticks(&mut simulation, 50).await;
            assert!(
                secrets::opens_by(&simulation.kafka.state(), ScramMechanism::Sha512, "shop", password),
                "{password}"
            );
        }
    });
}

/// Such an application has SCRAM-SHA-512 in its own settings.
#[test]
fn an_application_that_reads_only_the_password_survives_every_rotation() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        for request in ["1", "2"] {
            let before = Application::start(&simulation, "payments-app").unwrap();
            simulation.edit("kafkausers", "payments-app", |user| {
                user["spec"]["authentication"]["rotation"] =
                    json!({"request": request, "overlap": "40s", "keepMechanism": true});
            });

            let mut locked_out = 0;
            for _ in 0..70 {
                simulation.tick().await;
                let started = Application::start(&simulation, "payments-app").unwrap();
                assert!(
                    started.principal(&simulation).is_some(),
                    "the settings in the Secret always work"
                );
                locked_out += usize::from(!started.opens_by(&simulation, ScramMechanism::Sha512));
            }

            assert!(
                locked_out <= 5,
                "only while the brokers get the new password: {locked_out} ticks"
            );
            assert_eq!(before.principal(&simulation), None, "the former password is gone");
        }
    });
}
