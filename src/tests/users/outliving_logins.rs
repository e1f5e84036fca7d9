//! A login belongs to the resource that it was issued for, however that resource goes: with its finalizer, while Kafka
//! is away, or because somebody has removed the finalizer.

use super::application::Application;
use super::{put, rights_of, teams, told, topic, until_deleted, until_ready, until_rejected};
use crate::tests::incidents::{created_again, ticks};
use crate::tests::simulation::{CLUSTER, Fault, Simulation, on_one_thread, sample};
use productionkafka_decisions::planner::users::credentials::open_connections::key_of;
use serde_json::{Value, json};

const USERS: &str = "kafkausers";
const READS_NEWS: &str = "Allow Read news *";
const ACCOUNT: &str = "system:serviceaccount:kafka:app";

fn reading(kind: &str, topics: &[&str]) -> Value {
    let acls: Vec<Value> = topics.iter().map(|name| topic(name, &["Read"])).collect();
    json!({"authentication": {"type": kind}, "acls": acls})
}

fn principal(kind: &str) -> String {
    format!("User:{}", if kind == "ServiceAccount" { ACCOUNT } else { "app" })
}

/// The user `app`, which reads `news`.
async fn with_user(kind: &str) -> Simulation {
    let mut simulation = Simulation::ready().await;
    if kind == "ServiceAccount" {
        simulation.api.state().signing_keys = vec!["first"];
        teams::edit(&simulation, |spec| {
            let listener = json!({"name": "tokens", "port": 9099, "authentication": {"type": kind}});
            spec["listeners"].as_array_mut().unwrap().push(listener);
        });
        teams::minutes(&mut simulation).await;
    }

    put(&simulation, "app", &reading(kind, &["news"]));
    simulation.settle().await.unwrap();
    until_ready(&mut simulation, "app").await;
    simulation
}

async fn hibernate(simulation: &mut Simulation) {
    teams::edit(simulation, |spec| spec["maintenance"]["hibernated"] = json!(true));
    let is_hibernated =
        |simulation: &Simulation| simulation.condition(CLUSTER.0, CLUSTER.1, "Ready")["reason"] == "Hibernated";
    assert!(simulation.until(is_hibernated).await);
}

async fn wake(simulation: &mut Simulation) {
    teams::edit(simulation, |spec| spec["maintenance"]["hibernated"] = json!(false));
    ticks(simulation, 60).await;
}

/// Removes the finalizer and the resource while no operator runs.
fn vanish(simulation: &mut Simulation, name: &str) {
    simulation.kill();
    simulation.edit(USERS, name, |user| user["metadata"]["finalizers"] = json!([]));
    simulation.delete(USERS, name);
    simulation.tick_without_operator();
}

#[derive(Clone, Copy, Debug)]
enum Way {
    Deleted,
    DeletedInHibernation,
    DeletedWithCluster,
    Vanished,
}

const WAYS: [Way; 4] = [
    Way::Deleted,
    Way::DeletedInHibernation,
    Way::DeletedWithCluster,
    Way::Vanished,
];

/// The user `app` goes, and one with this spec is created as early as possible.
async fn replace(simulation: &mut Simulation, way: Way, spec: &Value) {
    match way {
        Way::Deleted => until_deleted(simulation, "app").await,
        Way::DeletedInHibernation => {
            hibernate(simulation).await;
            until_deleted(simulation, "app").await;
            teams::edit(simulation, |spec| spec["maintenance"]["hibernated"] = json!(false));
        }
        Way::DeletedWithCluster => created_again(simulation, |simulation, _| simulation.delete(USERS, "app")).await,
        Way::Vanished => vanish(simulation, "app"),
    }
    put(simulation, "app", spec);
}

#[test]
fn no_login_gets_the_further_acls_of_the_next_user() {
    for kind in ["ScramSha512", "Mtls", "ServiceAccount", "External"] {
        for way in WAYS {
            on_one_thread(async {
                let mut simulation = with_user(kind).await;
                let old = Application::start(&simulation, "app");
                replace(&mut simulation, way, &reading(kind, &["news", "salaries"])).await;

                for _ in 0..80 {
                    simulation.tick().await;
                    let acls = rights_of(&simulation, &principal(kind));
                    assert!(acls.iter().all(|acl| acl == READS_NEWS), "{kind} {way:?}: {acls:?}");
                }

                let kept = rights_of(&simulation, &principal(kind));
                assert_eq!(kept.len(), usize::from(kind != "Mtls"), "{kind} {way:?}");
                if kind == "ScramSha512" {
                    assert_eq!(old.unwrap().principal(&simulation), None, "{way:?}");
                }
                assert_eq!(simulation.get("configmaps", "orders-deleted-users"), None);
            });
        }
    }
}

#[test]
fn the_name_of_a_service_account_stays_reserved_until_it_is_released() {
    on_one_thread(async {
        let mut simulation = with_user("ServiceAccount").await;
        let mut next = reading("External", &["salaries"]);
        next["authentication"]["principalName"] = json!(ACCOUNT);
        replace(&mut simulation, Way::Deleted, &next).await;

        Simulation::pass_time(2 * 86_400);
        ticks(&mut simulation, 20).await;
        until_rejected(&mut simulation, "app", "NameTaken").await;
        assert_eq!(rights_of(&simulation, &principal("ServiceAccount")), [""; 0]);

        let key = key_of(ACCOUNT);
        assert!(told(&simulation, "app").contains(&format!("remove {key} from ConfigMap orders-former-users")));
        simulation.edit("configmaps", "orders-former-users", |map| {
            map["data"].as_object_mut().unwrap().remove(&key).unwrap();
        });
        until_ready(&mut simulation, "app").await;
    });
}

#[test]
fn a_user_that_comes_back_with_the_same_acls_is_ready() {
    for way in WAYS {
        on_one_thread(async {
            let mut simulation = with_user("External").await;
            replace(&mut simulation, way, &reading("External", &["news"])).await;
            until_ready(&mut simulation, "app").await;

            simulation.settle().await.unwrap();
            simulation.stay_quiet().await.unwrap();
            assert_eq!(rights_of(&simulation, "User:app"), [READS_NEWS], "{way:?}");
        });
    }
}

#[test]
fn a_user_that_is_restored_with_its_secret_works_without_an_interruption() {
    for kind in ["ScramSha512", "Mtls"] {
        on_one_thread(async {
            let mut simulation = with_user(kind).await;
            let application = Application::start(&simulation, "app").unwrap();
            let mut secret = simulation.get("secrets", "app-kafka-credentials").unwrap();
            secret["metadata"] = json!({"labels": secret["metadata"]["labels"]});

            replace(&mut simulation, Way::Vanished, &reading(kind, &["news"])).await;
            simulation.put("secrets", "app-kafka-credentials", secret);
            for _ in 0..40 {
                simulation.tick().await;
                assert!(application.works(&simulation, &[READS_NEWS.to_owned()]), "{kind}");
            }
            until_ready(&mut simulation, "app").await;
        });
    }
}

/// Each run kills the operator at another write of the revocation.
#[test]
fn a_user_that_has_vanished_loses_its_access_and_reserves_its_name() {
    let run = async |fault: Option<(usize, Fault)>| {
        let mut simulation = with_user("External").await;
        let before = simulation.writes();
        vanish(&mut simulation, "app");
        if let Some(fault) = fault {
            simulation.arm_fault(fault);
        }
        ticks(&mut simulation, 30).await;
        let writes = before + 1..=simulation.writes();
        assert_eq!(rights_of(&simulation, "User:app"), [""; 0], "{fault:?}");

        put(&simulation, "app", &reading("External", &["salaries"]));
        until_rejected(&mut simulation, "app", "NameTaken").await;
        writes
    };

    for write in sample(on_one_thread(run(None)), 1) {
        on_one_thread(run(Some((write, Fault::KillAfter))));
    }
}

#[test]
fn a_resource_without_its_status_adopts_nothing_of_its_former_spec() {
    for (name, former_acls) in [("app", vec!["Allow Read ads *"]), ("other", vec![])] {
        on_one_thread(async {
            let mut simulation = with_user("External").await;
            simulation.kill();
            simulation.edit(USERS, "app", |user| {
                user["status"] = json!({});
                user["spec"]["acls"] = json!([topic("ads", &["Read"])]);
                user["spec"]["authentication"]["principalName"] = json!(name);
            });

            until_ready(&mut simulation, "app").await;
            assert_eq!(rights_of(&simulation, "User:app"), former_acls);
        });
    }
}

#[test]
fn a_user_is_released_while_no_broker_answers_and_revoked_afterwards() {
    on_one_thread(async {
        let mut simulation = with_user("ScramSha512").await;
        let old = Application::start(&simulation, "app").unwrap();

        simulation.kafka.state().cut_off = true;
        simulation.kill();
        until_deleted(&mut simulation, "app").await;

        simulation.kafka.state().cut_off = false;
        assert!(simulation.until(|simulation| old.principal(simulation).is_none()).await);
        assert_eq!(rights_of(&simulation, "User:app"), [""; 0]);
    });
}

#[test]
fn a_user_that_changes_its_login_and_is_deleted_in_a_hibernation_keeps_nothing() {
    on_one_thread(async {
        let mut simulation = with_user("Mtls").await;
        hibernate(&mut simulation).await;

        simulation.edit(USERS, "app", |user| {
            user["spec"]["authentication"] = json!({"type": "External", "principalName": "other"});
        });
        until_deleted(&mut simulation, "app").await;
        wake(&mut simulation).await;

        assert_eq!(rights_of(&simulation, "User:app"), [""; 0]);
    });
}

fn add_acl_by_hand(simulation: &Simulation, like: &str, principal: &str) {
    let mut kafka = simulation.kafka.state();
    let mut acl = kafka.acls.iter().find(|acl| acl.principal == like).unwrap().clone();
    acl.principal = principal.into();
    kafka.acls.insert(acl);
}

#[test]
fn a_team_that_leaves_during_a_hibernation_keeps_nothing() {
    on_one_thread(async {
        let mut simulation = teams::shared().await;
        add_acl_by_hand(&simulation, "User:bank-app", "User:bank-by-hand");
        hibernate(&mut simulation).await;

        until_deleted(&mut simulation, "bank/bank-mtls").await;
        vanish(&mut simulation, "bank/app");
        teams::edit(&simulation, |spec| spec["teams"] = json!([spec["teams"][0]]));
        wake(&mut simulation).await;

        for name in ["User:bank-app", "User:bank-mtls", "User:bank-by-hand"] {
            assert_eq!(rights_of(&simulation, name), [""; 0], "{name}");
        }
        assert!(
            simulation
                .kafka
                .state()
                .scram
                .keys()
                .all(|(user, _)| user != "bank-app")
        );
        assert_eq!(rights_of(&simulation, "User:shop-app").len(), 2);
        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();
    });
}

/// A typing error in `spec.teams` has locked the user out. Its logins are still its own.
#[test]
fn a_user_whose_team_returns_can_get_further_acls() {
    on_one_thread(async {
        let mut simulation = teams::shared().await;
        teams::put(
            &simulation,
            "KafkaUser",
            "shop/shop-web",
            &reading("External", &["shop.carts"]),
        );
        until_ready(&mut simulation, "shop/shop-web").await;

        for prefix in ["shp-", "shop-"] {
            teams::edit(&simulation, |spec| spec["teams"][0]["userPrefixes"] = json!([prefix]));
            teams::minutes(&mut simulation).await;
        }
        simulation.edit(USERS, "shop/shop-web", |user| {
            user["spec"]["acls"] = json!([topic("shop.orders", &["Read"])]);
        });
        until_ready(&mut simulation, "shop/shop-web").await;
    });
}
