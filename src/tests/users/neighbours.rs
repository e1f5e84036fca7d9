//! The roles `Streams` and `Connect` reach no topic of others.

use super::{put, rights_of, teams, told, until_deleted, until_ready};
use crate::tests::cluster::security::exceptions::open_cluster;
use crate::tests::simulation::{Simulation, on_one_thread};
use productionkafka_decisions::planner::users::acl::{line, prefixes};
use productionkafka_kafka_client::{AclBinding, AclOperation, AclPatternType, AclPermission, AclResourceType};
use serde_json::{Value, json};
use std::collections::BTreeMap;

const OWN: &str = "shop-totals-changelog";
const OF_EUROPE: &str = "shop-eu-totals-changelog";

fn streams(id: &str) -> Value {
    json!({"roles": [{"type": "Streams", "applicationId": id}]})
}

/// Creates topics as an application does.
fn create(simulation: &Simulation, topics: &[&str]) {
    for topic in topics {
        let replicas = vec![vec![100, 101, 102]];
        simulation.kafka.state().put_topic(topic, replicas, BTreeMap::new());
    }
}

/// Whether an Allow lets the user read, write or delete the topic.
fn reaches(simulation: &Simulation, user: &str, topic: &str) -> bool {
    let allows = |acl: &AclBinding| {
        let has_name = match acl.pattern_type {
            AclPatternType::Literal => acl.resource_name == topic,
            AclPatternType::Prefixed => topic.starts_with(&acl.resource_name),
        };
        has_name
            && acl.principal == format!("User:{user}")
            && (acl.resource_type, acl.permission) == (AclResourceType::Topic, AclPermission::Allow)
            && [AclOperation::Read, AclOperation::Write, AclOperation::Delete].contains(&acl.operation)
    };
    simulation.kafka.state().acls.iter().any(allows)
}

/// Lets more than a minute pass, in which `shop` always has its own topic, and never one of the others.
async fn assert_only_own(simulation: &mut Simulation, others: &[&str]) {
    for _ in 0..40 {
        simulation.tick().await;
        assert!(reaches(simulation, "shop", OWN));
        for topic in others {
            assert!(!reaches(simulation, "shop", topic), "{topic}");
        }
    }
}

/// The status is lost, as after a restore from Git.
async fn restore(simulation: &mut Simulation, user: &str) {
    simulation.kill();
    simulation.edit("kafkausers", user, |user| user["status"] = json!({}));
    until_ready(simulation, user).await;
}

#[test]
fn a_new_internal_topic_is_allowed_by_the_next_reconciliation_and_without_a_job() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        put(&simulation, "shop", &streams("shop"));
        let connect = json!({"type": "Connect", "group": {"name": "sinks"}});
        put(&simulation, "sinks", &json!({"roles": [connect]}));
        until_ready(&mut simulation, "shop").await;
        simulation.settle().await.unwrap();
        assert!(!reaches(&simulation, "shop", OWN));

        let writes = simulation.writes();
        create(&simulation, &[OWN, "shop-cards", "sinks-cards"]);
        simulation.tick().await;
        assert!(reaches(&simulation, "shop", OWN));

        assert_only_own(&mut simulation, &["shop-cards"]).await;
        let trace = simulation.trace().split_off(writes);
        assert!(trace.iter().all(|write| !write.contains("jobs")), "{trace:?}");
        assert!(told(&simulation, "shop").ends_with("internal topics of the role Streams: 1"));
        assert!(reaches(&simulation, "sinks", "sinks-offsets") && !reaches(&simulation, "sinks", "sinks-cards"));

        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}

#[test]
fn the_topics_of_a_deleted_application_go_to_no_other() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        teams::edit(&simulation, |spec| {
            spec["security"]["authorization"]["prune"] = json!(true);
        });
        for id in ["shop", "shop-eu"] {
            put(&simulation, id, &streams(id));
            until_ready(&mut simulation, id).await;
        }
        create(&simulation, &[OWN, OF_EUROPE]);
        simulation.settle().await.unwrap();
        assert!(reaches(&simulation, "shop-eu", OF_EUROPE));

        simulation.delete("kafkausers", "shop-eu");
        assert_only_own(&mut simulation, &[OF_EUROPE]).await;
        assert_eq!(rights_of(&simulation, "User:shop-eu"), [] as [String; 0]);
        simulation.kill();
        assert_only_own(&mut simulation, &[OF_EUROPE]).await;
        restore(&mut simulation, "shop").await;
        assert_only_own(&mut simulation, &[OF_EUROPE]).await;

        // For a while, nobody has either role.
        until_deleted(&mut simulation, "shop").await;
        simulation.kill();
        simulation.settle().await.unwrap();
        put(&simulation, "shop", &streams("shop"));
        until_ready(&mut simulation, "shop").await;
        assert_only_own(&mut simulation, &[OF_EUROPE]).await;
        assert!(told(&simulation, "shop").contains(&format!("it leaves out {OF_EUROPE}")));
        assert!(rights_of(&simulation, "User:shop").contains(&"Deny Write shop-eu- *".to_owned()));

        simulation.kafka.state().topics.remove(OF_EUROPE);
        simulation.settle().await.unwrap();
        assert_eq!(rights_of(&simulation, &prefixes::keeper()), ["Allow Describe shop- *"]);
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}

#[test]
fn a_prefix_is_replaced_without_an_interruption_and_nothing_of_the_role_is_adopted() {
    for is_restored in [false, true] {
        on_one_thread(async {
            let mut simulation = Simulation::ready().await;
            put(&simulation, "shop", &streams("shop"));
            until_ready(&mut simulation, "shop").await;
            simulation.settle().await.unwrap();

            // What version 0.6.0 has written, and the ACL of a topic that was deleted.
            simulation.kill();
            create(&simulation, &[OWN, "shop-cards"]);
            let of_prefix = ["Delete", "DescribeConfigs", "Read", "Write"]
                .map(|operation| format!("Allow {operation} on Prefixed Topic shop- from *"));
            let of_deleted = "Allow Read on Literal Topic shop-old-changelog from *".to_owned();
            for text in of_prefix.into_iter().chain([of_deleted]) {
                let acl = line::read(&text, "User:shop").unwrap();
                simulation.kafka.state().acls.insert(acl);
            }
            if is_restored {
                simulation.edit("kafkausers", "shop", |user| user["status"] = json!({}));
            }

            assert_only_own(&mut simulation, &[]).await;
            assert_only_own(&mut simulation, &["shop-cards", "shop-old-changelog"]).await;
            until_deleted(&mut simulation, "shop").await;
            assert_eq!(rights_of(&simulation, "User:shop"), [] as [String; 0]);
            simulation.assert_no_violations();
        });
    }
}

#[test]
fn clients_without_a_login_and_teams_get_only_their_internal_topics() {
    on_one_thread(async {
        let mut simulation = open_cluster().await;
        teams::edit(&simulation, |spec| {
            spec["security"]["authorization"]["anonymous"] = streams("old");
            let prefixes = ["old-shop."];
            spec["teams"] = json!([
                {"namespace": "shop", "topicPrefixes": prefixes, "groupPrefixes": prefixes, "userPrefixes": ["shop-"]},
            ]);
        });
        teams::put(&simulation, "KafkaUser", "shop/shop-app", &streams("old-shop.carts"));
        simulation.settle().await.unwrap();

        let cases = [
            ("old-totals-changelog", [true, false]),
            ("old-cards", [false, false]),
            ("old-shop.carts-totals-changelog", [false, true]),
            ("old-shop.stock-totals-changelog", [false, false]),
        ];
        create(&simulation, &cases.map(|(topic, _)| topic));
        simulation.settle().await.unwrap();

        for (topic, expected) in cases {
            let actual = ["ANONYMOUS", "shop-app"].map(|user| reaches(&simulation, user, topic));
            assert_eq!(actual, expected, "{topic}");
        }
    });
}
