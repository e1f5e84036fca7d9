//! The role `Streams` doesn't reach the declared topics of others.

use super::{put, rights_of, told, until_deleted, until_ready};
use crate::tests::simulation::{Simulation, on_one_thread};
use serde_json::json;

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
        assert!(rights_of(&simulation, "User:streams").is_empty());
        simulation.assert_no_violations();
    });
}
