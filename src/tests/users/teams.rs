//! Two teams share a cluster from their own namespaces.

use super::{rights_of, told, topic, until_ready, until_rejected};
use crate::tests::simulation::{Simulation, on_one_thread, secrets};
use serde_json::{Value, json};

pub fn table() -> Value {
    crate::cli::manifests::yaml::from_str(include_str!("../../../e2e/inputs/teams/attempts.yaml")).unwrap()
}

pub fn put(simulation: &Simulation, kind: &str, name: &str, patch: &Value) {
    let mut spec = json!({"cluster": "orders", "clusterNamespace": "kafka"});
    if kind == "KafkaUser" {
        spec["authentication"] = json!({"type": "ScramSha512"});
    }
    json_patch::merge(&mut spec, patch);
    simulation.put_spec(kind, name, &spec);
}

pub fn edit(simulation: &Simulation, change: impl FnOnce(&mut Value)) {
    simulation.edit("productionkafkas", "orders", |cluster| change(&mut cluster["spec"]));
}

/// Lets several comparisons with Kafka pass.
pub async fn minutes(simulation: &mut Simulation) {
    for tick in 0..32 {
        Simulation::pass_time(if tick % 8 == 0 { 61 } else { 0 });
        simulation.tick().await;
    }
}

pub async fn shared() -> Simulation {
    let mut simulation = Simulation::ready().await;
    edit(&simulation, |spec| {
        spec["teams"] = table()["teams"].take();
        spec["defaultUserQuotas"] = json!({"producerByteRate": 1_000_000});
    });
    for (team, name) in [("shop", "shop.carts"), ("bank", "bank.accounts")] {
        put(
            &simulation,
            "KafkaTopic",
            &format!("{team}/main"),
            &json!({"topicName": name, "deletionPolicy": "Delete"}),
        );
        let acls = [topic(name, &["Write"]), topic("bank.rates", &["Read"])];
        put(
            &simulation,
            "KafkaUser",
            &format!("{team}/app"),
            &json!({"acls": acls, "authentication": {"principalName": format!("{team}-app")}}),
        );
        put(
            &simulation,
            "KafkaUser",
            &format!("{team}/{team}-mtls"),
            &json!({"acls": acls, "authentication": {"type": "Mtls"}}),
        );
    }

    minutes(&mut simulation).await;
    for team in ["shop", "bank"] {
        until_ready(&mut simulation, &format!("{team}/app")).await;
        assert!(
            simulation
                .get("secrets", &format!("{team}/app-kafka-credentials"))
                .is_some()
        );
        assert_eq!(
            simulation.condition("kafkatopics", &format!("{team}/main"), "Ready")["status"],
            "True"
        );
    }
    simulation
}

fn has_topic(simulation: &Simulation, name: &str) -> bool {
    simulation.kafka.state().topics.contains_key(name)
}

#[test]
fn no_attempt_to_reach_the_other_team_changes_kafka() {
    on_one_thread(async {
        let mut simulation = shared().await;
        let table = table();
        let kafka = |simulation: &Simulation| {
            let state = simulation.kafka.state();
            format!("{:?}", (&state.acls, &state.scram, &state.topics))
        };
        let before = kafka(&simulation);
        let attempts = table["attempts"].as_array().unwrap();
        let name = |attempt: &Value| format!("shop/{}", attempt["name"].as_str().unwrap());

        for attempt in attempts {
            put(
                &simulation,
                attempt["kind"].as_str().unwrap(),
                &name(attempt),
                &attempt["spec"],
            );
        }

        minutes(&mut simulation).await;
        simulation.stay_quiet().await.unwrap();
        assert_eq!(kafka(&simulation), before);

        for attempt in attempts {
            let plural = attempt["kind"].as_str().unwrap().to_lowercase() + "s";
            let stalled = simulation.condition(&plural, &name(attempt), "Stalled");
            assert!(
                stalled["status"] == "True" && stalled.to_string().contains(attempt["says"].as_str().unwrap()),
                "{attempt}: {stalled}"
            );

            // A team can give its resource the operator's finalizer.
            simulation.edit(&plural, &name(attempt), |resource| {
                resource["metadata"]["finalizers"] =
                    json!([format!("productionkafka.dev/{}", &plural[5..plural.len() - 1])]);
            });
            simulation.delete(&plural, &name(attempt));
        }

        minutes(&mut simulation).await;
        assert_eq!(kafka(&simulation), before);
        assert!(
            simulation.get("kafkausers", "shop/bank-app").is_none()
                && simulation.get("kafkatopics", "shop/bank.accounts").is_none()
        );
    });
}

#[test]
fn a_removed_team_loses_its_access_but_no_topic_and_returns_with_its_password() {
    on_one_thread(async {
        let mut simulation = shared().await;
        let password = |simulation: &Simulation| {
            simulation.get("secrets", "shop/app-kafka-credentials").unwrap()["data"]["password"].take()
        };
        let before = password(&simulation);

        edit(&simulation, |spec| spec["teams"] = json!([spec["teams"][1]]));
        simulation.delete("kafkatopics", "shop/main");
        minutes(&mut simulation).await;

        until_rejected(&mut simulation, "shop/app", "NotAllowed").await;
        assert!(has_topic(&simulation, "shop.carts") && simulation.get("kafkatopics", "shop/main").is_none());
        assert!(
            simulation
                .kafka
                .state()
                .acls
                .iter()
                .all(|acl| !acl.principal.contains("shop"))
        );
        assert!(
            simulation
                .kafka
                .state()
                .scram
                .keys()
                .all(|(user, _)| user != "shop-app")
        );
        simulation.stay_quiet().await.unwrap();

        edit(&simulation, |spec| spec["teams"] = table()["teams"].take());
        put(&simulation, "KafkaTopic", "shop/bank.accounts", &json!({}));
        simulation.delete("kafkatopics", "bank/main");
        minutes(&mut simulation).await;

        assert_eq!(password(&simulation), before);
        assert_eq!(
            ["User:shop-app", "User:shop-mtls", "User:shop-mtls~2"].map(|name| rights_of(&simulation, name).len()),
            [2, 0, 2]
        );
        assert!(
            !has_topic(&simulation, "bank.accounts"),
            "another team has kept the topic from being deleted"
        );
    });
}

#[test]
fn an_invalid_spec_does_not_keep_what_the_owner_takes_away() {
    on_one_thread(async {
        let mut simulation = shared().await;
        simulation.edit("kafkausers", "shop/app", |user| {
            user["spec"]["acls"][0]["hosts"] = json!(["a name"]);
        });
        until_rejected(&mut simulation, "shop/app", "Invalid").await;

        edit(&simulation, |spec| spec["teams"][0]["readableTopics"] = json!([]));
        minutes(&mut simulation).await;

        for name in ["User:shop-app", "User:shop-mtls"] {
            assert_eq!(rights_of(&simulation, name), ["Allow Write shop.carts *"]);
        }
    });
}

#[test]
fn a_team_cannot_adopt_a_user_that_may_do_more() {
    on_one_thread(async {
        let mut simulation = shared().await;
        let mut acl = simulation
            .kafka
            .state()
            .acls
            .iter()
            .find(|acl| acl.resource_name == "bank.accounts")
            .unwrap()
            .clone();
        acl.principal = "User:shop-old".into();
        simulation.kafka.state().acls.extend([acl]);

        put(&simulation, "KafkaUser", "shop/shop-old", &json!({}));
        minutes(&mut simulation).await;

        assert!(told(&simulation, "shop/shop-old").contains("existing user"));
        assert!(simulation.get("secrets", "shop/shop-old-kafka-credentials").is_none());
        assert_eq!(rights_of(&simulation, "User:shop-old").len(), 1);
    });
}

#[test]
fn invalid_teams_are_rejected_and_the_former_ones_stay() {
    on_one_thread(async {
        let mut simulation = shared().await;
        edit(&simulation, |spec| {
            spec["security"]["authorization"]["superUsers"] = json!(["User:root"]);
            spec["teams"][0] = json!({"namespace": "other", "topicPrefixes": ["bank_x"], "groupPrefixes": ["con"],
                "userPrefixes": ["ro"], "listeners": ["none"]});
        });

        simulation.kill();
        minutes(&mut simulation).await;

        let stalled = simulation
            .condition("productionkafkas", "orders", "Stalled")
            .to_string();
        assert!(
            ["of team bank", "KafkaConnects use", "super user", "no listener none"]
                .iter()
                .all(|words| stalled.contains(words)),
            "{stalled}"
        );
        assert_eq!(rights_of(&simulation, "User:shop-app").len(), 2);
        until_ready(&mut simulation, "shop/app").await;
    });
}

#[test]
fn stalled_users_and_an_edited_secret_keep_no_other_team_waiting() {
    on_one_thread(async {
        let mut simulation = shared().await;
        simulation.edit("secrets", "bank/app-kafka-credentials", |secret| {
            let mut state: Value = serde_json::from_str(&secrets::texts(secret)["rotation.json"]).unwrap();
            state["iterations"] = json!(1);
            secret["data"]["rotation.json"] = secrets::encoded(&state.to_string());
        });

        for index in 0..420 {
            let spec = if index < 210 {
                json!({"listener": "none"})
            } else {
                json!({"roles": [{"type": "Admin"}]})
            };
            put(&simulation, "KafkaUser", &format!("bank/bank-{index}"), &spec);
        }

        simulation.kill();
        put(&simulation, "KafkaUser", "shop/shop-new", &json!({}));
        until_ready(&mut simulation, "shop/shop-new").await;
    });
}

#[test]
fn removing_the_finalizer_does_not_keep_the_access() {
    on_one_thread(async {
        let mut simulation = shared().await;

        simulation.kill();
        edit(&simulation, |spec| spec["teams"] = json!([]));
        simulation.edit("kafkausers", "shop/app", |user| {
            user["metadata"]["finalizers"] = json!([]);
        });
        minutes(&mut simulation).await;

        assert_eq!(rights_of(&simulation, "User:shop-app"), [] as [String; 0]);
        simulation.stay_quiet().await.unwrap();
    });
}

#[test]
fn a_stalled_user_cannot_write_to_a_mirrored_topic() {
    on_one_thread(async {
        let mut simulation = shared().await;
        simulation.edit("kafkausers", "shop/app", |user| {
            user["spec"]["roles"] = json!([{"type": "Admin"}]);
        });

        let source = json!({"bootstrapServers": ["east:9092"], "tls": "Disabled", "authentication": {"type": "None"}});
        simulation.put_spec(
            "KafkaMirror",
            "east",
            &json!({"cluster": "orders", "source": source, "topics": [{"name": "shop.carts"}]}),
        );
        minutes(&mut simulation).await;

        assert!(rights_of(&simulation, "User:shop-app").contains(&"Deny Write shop.carts *".to_owned()));
    });
}

#[test]
fn the_cluster_reports_a_team_that_is_locked_out_and_no_stranger() {
    on_one_thread(async {
        let mut simulation = shared().await;
        let not_ready = |simulation: &Simulation| {
            simulation.get("productionkafkas", "orders").unwrap()["status"]["notReady"].take()
        };
        let shop = simulation.get("productionkafkas", "orders").unwrap()["spec"]["teams"][0].take();

        put(&simulation, "KafkaUser", "stranger/app", &json!({}));
        minutes(&mut simulation).await;
        assert_eq!(not_ready(&simulation), Value::Null);

        for (field, typing_error) in [("userPrefixes", json!(["shp-"])), ("namespace", json!("shp"))] {
            edit(&simulation, |spec| spec["teams"][0][field] = typing_error);
            minutes(&mut simulation).await;
            assert_eq!(not_ready(&simulation)["lockedOutUsers"], 2, "{field}");
            assert_eq!(not_ready(&simulation)["examples"][0], "KafkaUser shop/app: NotAllowed");
            simulation.stay_quiet().await.unwrap();

            edit(&simulation, |spec| spec["teams"][0] = shop.clone());
            minutes(&mut simulation).await;
            assert_eq!(not_ready(&simulation), Value::Null);
        }
    });
}
