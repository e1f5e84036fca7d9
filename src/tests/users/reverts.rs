//! What the operator puts back in Kafka gets an event, and an edit of a resource doesn't.

use super::{put, topic, until_ready};
use crate::tests::simulation::{Simulation, on_one_thread};
use productionkafka_decisions::planner::users::quotas;
use productionkafka_kafka_client::AclBinding;
use serde_json::json;

/// The notes of the events about reverted changes, sorted.
fn reverts(simulation: &Simulation) -> Vec<String> {
    let state = simulation.api.state();
    let of_reverts = state.events.iter().filter(|event| {
        let reason = event["reason"].as_str();
        reason.is_some_and(|reason| reason.ends_with("Reverted"))
    });
    let mut notes: Vec<String> = of_reverts.map(|event| event["note"].to_string()).collect();
    notes.sort();
    notes
}

#[test]
fn only_a_change_in_kafka_gets_an_event_and_it_has_both_values() {
    on_one_thread(async {
        let mut simulation = Simulation::ready().await;
        put(&simulation, "app", &json!({}));
        for (name, number) in [("carts", 1_000), ("payments", 2_000)] {
            simulation.edit("kafkausers", "app", |user| {
                user["spec"]["acls"] = json!([topic(name, &["Read"])]);
                user["spec"]["quotas"] = json!({"producerByteRate": number});
            });
            simulation.edit("kafkatopics", "payments", |topic| {
                topic["spec"]["config"]["retention.ms"] = json!(number.to_string());
            });
            until_ready(&mut simulation, "app").await;
            simulation.settle().await.unwrap();
        }
        assert_eq!(reverts(&simulation), Vec::<String>::new());

        {
            let mut kafka = simulation.kafka.state();
            let config = &mut kafka.topics.get_mut("payments").unwrap().config;
            config.insert("retention.ms".into(), "-1".into());
            kafka.quotas.remove(&quotas::entity("app"));
            kafka.scram.retain(|(user, _), _| user != "app");

            let own = kafka.acls.iter().find(|acl| acl.principal == "User:app").cloned();
            let own = kafka.acls.take(&own.unwrap()).unwrap();
            kafka.acls.insert(AclBinding {
                resource_name: "salaries".into(),
                ..own
            });
        }
        let are_reported = simulation.until(|simulation| reverts(simulation).len() >= 4).await;
        assert!(are_reported, "{:?}", reverts(&simulation));
        simulation.settle().await.unwrap();

        let expected = [
            "producer_byte_rate of user app was unset in Kafka, and is 2000 again",
            "retention.ms was -1 in Kafka, and is 2000 again",
            "removes [Allow Read on Literal Topic salaries from *] and adds [Allow Read on Literal Topic payments from *]",
            "password of user app was changed in Kafka",
        ];
        let notes = reverts(&simulation);
        assert_eq!(notes.len(), expected.len(), "{notes:?}");
        for text in expected {
            assert!(notes.iter().any(|note| note.contains(text)), "{text}: {notes:?}");
        }
    });
}
