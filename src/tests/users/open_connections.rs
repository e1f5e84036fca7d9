//! Connections of a deleted SCRAM user stay open for an hour. They must not get the ACLs of the next user of that name.

use super::{put, rights_of, told, topic, until_deleted, until_ready, until_rejected};
use crate::tests::simulation::{CLUSTER, Simulation, on_one_thread};
use serde_json::{Value, json};

const READS_NEWS: &str = "Allow Read news *";

fn reading(topics: &[&str]) -> Value {
    json!({"acls": topics.iter().map(|name| topic(name, &["Read"])).collect::<Vec<_>>()})
}

async fn with_deleted_user() -> Simulation {
    let mut simulation = Simulation::ready().await;
    put(&simulation, "reports", &reading(&["news"]));
    until_ready(&mut simulation, "reports").await;
    until_deleted(&mut simulation, "reports").await;
    simulation.kill();
    simulation
}

async fn gets_only_news_for_an_hour(simulation: &mut Simulation) {
    until_rejected(simulation, "reports", "NameTaken").await;
    for _ in 0..40 {
        simulation.tick().await;
        assert!(
            rights_of(simulation, "User:reports")
                .iter()
                .all(|acl| acl == READS_NEWS)
        );
    }
    assert_eq!(rights_of(simulation, "User:reports"), [READS_NEWS]);
    simulation.stay_quiet().await.unwrap();

    Simulation::pass_time(3_700);
    until_ready(simulation, "reports").await;
    assert_eq!(
        rights_of(simulation, "User:reports"),
        [READS_NEWS, "Allow Read salaries *"]
    );
    simulation.assert_no_violations();
}

#[test]
fn a_new_user_of_the_same_name_gets_further_acls_after_an_hour() {
    for kind in ["ScramSha512", "Mtls"] {
        on_one_thread(async {
            let mut simulation = with_deleted_user().await;
            let mut spec = reading(&["news", "salaries"]);
            spec["authentication"] = json!({"type": kind});
            put(&simulation, "reports", &spec);
            gets_only_news_for_an_hour(&mut simulation).await;
        });
    }
}

#[test]
fn the_same_user_is_ready_at_once_but_an_edit_gives_it_no_more() {
    on_one_thread(async {
        let mut simulation = with_deleted_user().await;
        put(&simulation, "reports", &reading(&["news"]));
        until_ready(&mut simulation, "reports").await;

        simulation.edit("kafkausers", "reports", |user| {
            user["spec"]["acls"] = reading(&["news", "salaries"])["acls"].take();
        });
        gets_only_news_for_an_hour(&mut simulation).await;
    });
}

#[test]
fn an_unreadable_entry_is_reported_and_blocks_only_its_name() {
    on_one_thread(async {
        let mut simulation = with_deleted_user().await;
        simulation.edit("configmaps", "orders-former-users", |map| {
            map["data"]["app"] = json!("{");
        });
        put(&simulation, "app", &json!({"authentication": {"type": "Mtls"}}));
        put(&simulation, "other", &json!({}));

        until_rejected(&mut simulation, "app", "NameTaken").await;
        assert!(told(&simulation, "app").contains("the entry app of ConfigMap orders-former-users can't be read"));
        until_ready(&mut simulation, "other").await;
        until_deleted(&mut simulation, "other").await;

        let is_reported = |simulation: &Simulation| {
            let cluster = simulation.get(CLUSTER.0, CLUSTER.1).unwrap();
            cluster["status"]["nextAction"].to_string().contains("the entry app of")
        };
        assert!(simulation.until(is_reported).await);

        simulation.edit("configmaps", "orders-former-users", |map| {
            map["data"].as_object_mut().unwrap().remove("app").unwrap();
        });
        until_ready(&mut simulation, "app").await;
    });
}
