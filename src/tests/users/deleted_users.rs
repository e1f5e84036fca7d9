//! Deleted users lose their access at once, and no user waits for another one's keys or ACL Job.

use super::{is_ready, put, rights_of, topic, until_ready, until_rejected};
use crate::tests::incidents::created_again;
use crate::tests::simulation::{CLUSTER, Simulation, clock, on_one_thread};
use serde_json::json;

const USER_COUNT: usize = 50;

fn name(number: usize) -> String {
    format!("app-{number}")
}

/// Half of the users have passwords, the others certificates.
async fn with_many_users() -> Simulation {
    let mut simulation = Simulation::ready().await;
    for number in 0..USER_COUNT {
        let kind = if number % 2 == 0 { "ScramSha512" } else { "Mtls" };
        let spec = json!({"authentication": {"type": kind}, "acls": [topic("payments", &["Read"])]});
        put(&simulation, &name(number), &spec);
    }

    let all_ready = |simulation: &Simulation| (0..USER_COUNT).all(|number| is_ready(simulation, &name(number)));
    assert!(simulation.until(all_ready).await);
    simulation
}

fn have_access(simulation: &Simulation) -> usize {
    let with_acls = (0..USER_COUNT).filter(|number| !rights_of(simulation, &format!("User:app-{number}")).is_empty());
    let acl_count = with_acls.count();
    let state = simulation.kafka.state();
    acl_count + state.scram.keys().filter(|(user, _)| user.starts_with("app-")).count()
}

#[test]
fn deleted_users_lose_their_access_in_one_reconciliation() {
    on_one_thread(async {
        let mut simulation = with_many_users().await;
        assert_eq!(have_access(&simulation), USER_COUNT + USER_COUNT / 2);

        let before = simulation.trace().len();
        for number in 0..USER_COUNT {
            simulation.delete("kafkausers", &name(number));
        }
        simulation.tick().await;
        assert_eq!(have_access(&simulation), 0);

        simulation.tick().await;
        assert!((0..USER_COUNT).all(|number| simulation.get("kafkausers", &name(number)).is_none()));

        let trace = simulation.trace().split_off(before);
        let jobs = trace.iter().filter(|call| call.starts_with("PATCH jobs/"));
        assert_eq!(jobs.count(), 0, "no pod has to start for it");

        simulation.settle().await.unwrap();
        simulation.assert_no_violations();
    });
}

/// Kafka rejects nothing, but a Job may still be writing the ACLs of the user.
#[test]
fn a_user_that_is_deleted_during_its_acl_job_keeps_no_acls() {
    for ticks in 0..5 {
        on_one_thread(async {
            let mut simulation = Simulation::ready().await;
            put(
                &simulation,
                "app",
                &json!({"authentication": {"type": "Mtls"}, "acls": [topic("payments", &["Read"])]}),
            );
            for _ in 0..ticks {
                simulation.tick().await;
            }

            simulation.delete("kafkausers", "app");
            assert!(
                simulation
                    .until(|simulation| simulation.get("kafkausers", "app").is_none())
                    .await
            );

            simulation.settle().await.unwrap();
            assert!(
                rights_of(&simulation, "User:app").is_empty(),
                "deleted after {ticks} ticks"
            );
            simulation.assert_no_violations();
        });
    }
}

#[test]
fn a_new_user_does_not_wait_for_the_acl_job_of_others() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let spec = json!({"acls": [topic("payments", &["Read"])]});
        for (count, name) in ["first", "second"].into_iter().enumerate() {
            put(&simulation, name, &spec);
            simulation.work_without_kubernetes(6).await;
            assert_eq!(simulation.running_jobs(), count + 1);
        }

        simulation.edit("kafkausers", "first", |user| {
            user["spec"]["acls"] = json!([topic("payments", &["Write"])]);
        });
        simulation.work_without_kubernetes(6).await;
        assert_eq!(simulation.running_jobs(), 2, "two Jobs never change the same user");

        until_ready(&mut simulation, "first").await;
        until_ready(&mut simulation, "second").await;
        assert_eq!(rights_of(&simulation, "User:first"), ["Allow Write payments *"]);
        simulation.settle().await.unwrap();
        simulation.assert_no_violations();
    });
}

#[test]
fn a_restarted_operator_starts_no_job_beside_unknown_ones() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let spec = json!({"acls": [topic("payments", &["Read"])]});
        put(&simulation, "first", &spec);
        simulation.work_without_kubernetes(6).await;

        simulation.kill();
        put(&simulation, "second", &spec);
        simulation.work_without_kubernetes(6).await;
        assert_eq!(simulation.running_jobs(), 1);

        until_ready(&mut simulation, "second").await;
        simulation.settle().await.unwrap();
        simulation.assert_no_violations();
    });
}

#[test]
fn users_whose_keys_take_several_reconciliations_get_their_certificates() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        clock::slow_keys();
        simulation.kill();

        for number in 0..5 {
            put(&simulation, &name(number), &json!({"authentication": {"type": "Mtls"}}));
        }

        let all_ready = |simulation: &Simulation| (0..5).all(|number| is_ready(simulation, &name(number)));
        assert!(simulation.until(all_ready).await);
        simulation.settle().await.unwrap();
        simulation.assert_no_violations();
    });
}

/// Kubernetes reports the end of a pod seconds later, and may run the pod again.
#[test]
fn a_user_is_ready_before_its_job_has_ended_and_that_job_cannot_undo_its_deletion() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        simulation.put_like("kafkausers", "payments-app", "twin");
        for _ in 0..10 {
            if simulation.running_jobs() == 0 {
                simulation.work_without_kubernetes(1).await;
            }
        }

        let is_ready =
            |simulation: &Simulation| simulation.condition("kafkausers", "twin", "Ready")["status"] == "True";
        assert!(!is_ready(&simulation));

        let mut acls = simulation.kafka.state().acls.clone();
        acls.retain(|acl| acl.principal == "User:payments-app");
        for mut acl in acls {
            acl.principal = "User:twin".into();
            simulation.kafka.state().acls.insert(acl);
        }
        simulation.work_without_kubernetes(2).await;
        assert_eq!(simulation.running_jobs(), 1);
        assert!(is_ready(&simulation));

        simulation.delete("kafkausers", "twin");
        simulation.work_without_kubernetes(2).await;
        simulation.settle().await.unwrap();

        assert!(simulation.get("kafkausers", "twin").is_none());
        assert!(
            simulation
                .kafka
                .state()
                .acls
                .iter()
                .all(|acl| acl.principal != "User:twin")
        );
    });
}

#[test]
fn users_that_were_deleted_with_their_cluster_lose_their_access_and_can_be_created_again() {
    on_one_thread(async {
        let mut simulation = with_many_users().await;
        created_again(&mut simulation, |simulation, _| {
            for number in 0..USER_COUNT {
                simulation.delete("kafkausers", &name(number));
            }
        })
        .await;
        simulation.kill();
        put(&simulation, "app-0", &json!({"acls": [topic("payments", &["Write"])]}));
        // The old password has worked from the start of the brokers until it was revoked.
        until_rejected(&mut simulation, "app-0", "NameTaken").await;
        Simulation::pass_time(3_700);
        until_ready(&mut simulation, "app-0").await;
        simulation.settle().await.unwrap();

        assert_eq!(rights_of(&simulation, "User:app-0"), ["Allow Write payments *"]);
        assert_eq!(have_access(&simulation), 2, "the ACLs and the password of app-0");
        assert!(simulation.get("configmaps", "orders-deleted-users").is_none());
        simulation.assert_no_violations();
    });
}

#[test]
fn a_user_that_was_deleted_with_its_cluster_keeps_the_acls_of_others() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let mut foreign = simulation.kafka.state().acls.last().unwrap().clone();
        foreign.principal = "User:shop".into();
        simulation.kafka.state().acls.insert(foreign);
        let before = rights_of(&simulation, "User:shop");
        put(&simulation, "shop", &json!({"acls": [topic("carts", &["Read"])]}));
        until_ready(&mut simulation, "shop").await;

        created_again(&mut simulation, |simulation, _| simulation.delete("kafkausers", "shop")).await;
        simulation.settle().await.unwrap();

        assert_eq!(rights_of(&simulation, "User:shop"), before);
    });
}

/// The user `app-0` was deleted after its cluster, whose new resource the operator hasn't seen yet.
async fn before_the_adoption() -> Simulation {
    let mut simulation = Simulation::ready().await;
    put(&simulation, "app-0", &json!({}));
    until_ready(&mut simulation, "app-0").await;
    let cluster = simulation.get(CLUSTER.0, CLUSTER.1).unwrap();

    simulation.delete(CLUSTER.0, CLUSTER.1);
    for _ in 0..10 {
        simulation.tick().await;
    }
    simulation.delete("kafkausers", "app-0");
    assert!(
        simulation
            .until(|simulation| simulation.get("kafkausers", "app-0").is_none())
            .await
    );

    simulation.put_spec("ProductionKafka", CLUSTER.1, &cluster["spec"]);
    simulation
}

#[test]
fn a_successor_with_a_password_ends_the_record_of_a_deleted_user() {
    on_one_thread(async {
        let mut simulation = before_the_adoption().await;
        let secret = json!({
            "apiVersion": "v1", "kind": "Secret", "data": {"password": "b25seS1mb3ItdGhpcy10ZXN0LTRmOWMxZDdlMmIw"},
            "metadata": {"annotations": {"productionkafka.dev/password-of": "app-0"}},
        });
        simulation.put("secrets", "vault", secret);
        let authentication = json!({"type": "ScramSha512", "passwordFrom": {"secretName": "vault"}});
        put(&simulation, "app-0", &json!({"authentication": authentication}));

        until_ready(&mut simulation, "app-0").await;
        assert!(
            simulation
                .until(|simulation| simulation.get("configmaps", "orders-deleted-users").is_none())
                .await
        );
    });
}

#[test]
fn a_rejected_successor_does_not_keep_the_password_of_a_user_that_was_deleted_with_its_cluster() {
    on_one_thread(async {
        let mut simulation = before_the_adoption().await;
        assert_eq!(have_access(&simulation), 1);

        let authentication = json!({"type": "ScramSha512", "passwordFrom": {"secretName": "missing"}});
        put(&simulation, "app-0", &json!({"authentication": authentication}));

        assert!(simulation.until(|simulation| have_access(simulation) == 0).await);
    });
}

#[test]
fn the_status_names_an_unreadable_record_of_a_deleted_user() {
    on_one_thread(async {
        let mut simulation = before_the_adoption().await;
        simulation.edit("configmaps", "orders-deleted-users", |map| {
            map["data"]["edited"] = json!("{");
        });

        let is_reported = |simulation: &Simulation| {
            let cluster = simulation.get(CLUSTER.0, CLUSTER.1).unwrap();
            cluster["status"]["nextAction"]
                .to_string()
                .contains("the entry edited of ConfigMap")
        };
        assert!(
            simulation
                .until(|simulation| is_reported(simulation) && have_access(simulation) == 0)
                .await
        );

        simulation.delete("configmaps", "orders-deleted-users");
        assert!(simulation.until(|simulation| !is_reported(simulation)).await);
    });
}

#[test]
fn a_forged_record_lifts_no_acl_of_all_users() {
    on_one_thread(async {
        let mut simulation = before_the_adoption().await;
        let denial = productionkafka_decisions::planner::cluster::disks::disk_protection::denial("ledger");
        simulation.kafka.state().acls.insert(denial.clone());
        simulation.edit("configmaps", "orders-deleted-users", |map| {
            map["data"]["forged"] = json!(r#"{"name": "*", "type": "External"}"#);
        });

        assert!(simulation.until(|simulation| have_access(simulation) == 0).await);
        assert!(simulation.kafka.state().acls.contains(&denial));
    });
}
