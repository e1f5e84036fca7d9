//! The role `Streams` doesn't reach the topics of others.

use super::{put, rights_of, told, until_deleted, until_ready};
use crate::tests::simulation::{Simulation, on_one_thread};
use serde_json::json;
use std::collections::BTreeMap;

fn denials(simulation: &Simulation) -> Vec<String> {
    let mut acls = rights_of(simulation, "User:streams");
    acls.retain(|acl| acl.starts_with("Deny"));
    acls.sort();
    acls
}

#[test]
fn a_declared_topic_with_the_prefix_of_streams_needs_a_role_of_its_own() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        let streams = json!({"type": "Streams", "applicationId": "billing"});
        put(&simulation, "streams", &json!({"roles": [streams]}));
        until_ready(&mut simulation, "streams").await;

        for topic in ["billing-cards", "billing-totals-changelog"] {
            simulation.put_spec("KafkaTopic", topic, &json!({"cluster": "orders"}));
        }
        assert!(
            simulation
                .until(|simulation| told(simulation, "streams").contains("billing-cards"))
                .await
        );
        assert_eq!(denials(&simulation), ["Deny All billing-cards *"]);
        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();

        // The status is lost, as after a restore from Git. The denial must not pass for somebody else's.
        simulation.kill();
        simulation.edit("kafkausers", "streams", |user| user["status"] = json!({}));
        until_ready(&mut simulation, "streams").await;

        let consumer = json!({"type": "Consumer", "topic": {"name": "billing-cards"}, "group": {"name": "billing"}});
        simulation.edit("kafkausers", "streams", |user| {
            user["spec"]["roles"] = json!([streams, consumer]);
        });
        until_ready(&mut simulation, "streams").await;
        let expected = ["Create", "Delete", "DescribeConfigs", "Write"]
            .map(|operation| format!("Deny {operation} billing-cards *"));
        assert_eq!(denials(&simulation), expected);

        until_deleted(&mut simulation, "streams").await;
        assert_eq!(rights_of(&simulation, "User:streams"), [] as [String; 0]);
        simulation.assert_no_violations();
    });
}

#[test]
fn another_application_and_a_topic_without_a_resource_are_denied() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        for (name, id) in [("streams", "shop"), ("europe", "shop-eu")] {
            let role = json!({"type": "Streams", "applicationId": id});
            put(&simulation, name, &json!({"roles": [role]}));
            until_ready(&mut simulation, name).await;
        }
        for topic in ["shop-cards", "shop-totals-changelog", "shop-eu-totals-changelog"] {
            let replicas = vec![vec![100, 101, 102]];
            simulation.kafka.state().put_topic(topic, replicas, BTreeMap::new());
        }

        // The prefix is denied for topics and for transactional ids.
        let expected = ["Deny All shop-cards *", "Deny All shop-eu- *", "Deny All shop-eu- *"];
        let is_denied = simulation.until(|simulation| denials(simulation) == expected).await;
        assert!(is_denied, "{:?}", denials(&simulation));
        let of_europe = rights_of(&simulation, "User:europe");
        assert!(of_europe.iter().all(|acl| acl.starts_with("Allow")), "{of_europe:?}");

        simulation.settle().await.unwrap();
        simulation.stay_quiet().await.unwrap();
        simulation.assert_no_violations();
    });
}
